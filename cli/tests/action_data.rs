//! The commands read the results of actions as data, and convert the texts of earlier releases.

use std::net::SocketAddr;

use treewarden_operate::Operate;
use treewarden_runtime::{Action, Failure, System};

use crate::common::{self, said};

/// An action with a reply for each value.
fn replying(path: &str, verb: &'static str, replies: &'static [(&str, &str)]) -> Action {
    let action = Action::new(path, verb, "", async |order| {
        let reply = replies.iter().find(|(value, _)| *value == order.value);
        let reply = reply.ok_or_else(|| Failure::msg(format!("no reply to {:?}", order.value)))?;
        Ok(reply.1.into())
    });
    action.input("a value", "")
}

/// Runs a command against a service with these actions, and returns its output.
fn output(actions: Vec<Action>, arguments: &[&str]) -> String {
    let system = System::new("shop");
    system.actions().add(move || Some(actions.clone()));
    let server = Operate::attach(&system).serve(SocketAddr::from(([127, 0, 0, 1], 0)));
    let server = server.unwrap();
    let page = server.page_addr().unwrap().to_string();

    let mut command = common::command();
    let (text, code) = said(
        &command
            .args(arguments)
            .args(["--at", &page])
            .output()
            .unwrap(),
    );
    assert_eq!(code, Some(0), "{text}");
    text
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_of_keys_are_followed_in_both_forms() {
    let path = "entities/users";
    let arguments = ["entities", "users", "--keys"];
    let released = replying(path, "keys", &[("", "1\nnext: 1"), ("1", "2")]);
    assert_eq!(output(vec![released], &arguments), "1\n2\n");

    let pages = &[
        ("", r#"{"lines":["1"],"next":"1"}"#),
        ("1", r#"{"lines":["2"],"next":null}"#),
    ];
    let current = vec![
        replying(path, "keys", &[("", "a text with new wording")]),
        replying(path, "keys.json", pages).for_programs(),
    ];
    assert_eq!(output(current, &arguments), "1\n2\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn end_of_a_removal_is_recognized_in_both_forms() {
    for progress in [
        replying("nodes", "progress", &[("c", "done: c has left")]),
        replying(
            "nodes",
            "progress.json",
            &[("c", r#"{"is_done":true,"text":"c has left"}"#)],
        ),
    ] {
        let remove = replying("nodes", "remove", &[("c", "started")]);
        let actions = vec![remove, progress.for_programs()];
        let text = output(actions, &["nodes", "remove", "c", "--yes"]);
        assert_eq!(text, "started\ndone: c has left\n");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_of_an_earlier_release_is_followed() {
    let actions = vec![
        replying(
            "backup/shop",
            "start",
            &[("incremental", "started the run 7")],
        ),
        replying(
            "backup/shop",
            "progress",
            &[("7", "done b1 full 3 0 /my backups")],
        ),
    ];
    let text = output(actions, &["backup"]);
    assert!(
        text.starts_with("took the full backup b1 in /my backups\n"),
        "{text}"
    );
    assert!(text.ends_with("journals: 3\n"), "{text}");
}
