//! The commands read the results of actions as data.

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
async fn pages_of_keys_are_followed() {
    let path = "entities/users";
    let arguments = ["entities", "users", "--keys"];
    let pages = &[
        ("", r#"{"lines":["1"],"next":"1"}"#),
        ("1", r#"{"lines":["2"],"next":null}"#),
    ];
    let actions = vec![
        replying(path, "keys", &[("", "a text with new wording")]),
        replying(path, "keys.json", pages).for_programs(),
    ];
    assert_eq!(output(actions, &arguments), "1\n2\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn end_of_a_removal_is_recognized() {
    let done = &[("c", r#"{"is_done":true,"text":"c has left"}"#)];
    let actions = vec![
        replying("nodes", "remove", &[("c", "started")]),
        replying("nodes", "progress.json", done).for_programs(),
    ];
    let text = output(actions, &["nodes", "remove", "c", "--yes"]);
    assert_eq!(text, "started\ndone: c has left\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_is_followed_until_it_is_done() {
    const DONE: &str = r#"{
        "is_done": true, "text": "took the full backup b1",
        "journals": 3, "bytes": 0, "dir": "/my backups"
    }"#;
    let path = "backup/shop";
    let actions = vec![
        replying(path, "start", &[]),
        replying(path, "start.json", &[("incremental", r#"{"run":"7"}"#)]).for_programs(),
        replying(path, "progress.json", &[("7", DONE)]).for_programs(),
    ];
    let text = output(actions, &["backup"]);
    assert!(
        text.starts_with("took the full backup b1 in /my backups\n"),
        "{text}"
    );
    assert!(text.ends_with("journals: 3\n"), "{text}");
}
