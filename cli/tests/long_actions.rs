//! `treewarden act` waits for a long action, and reports its true result.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpListener},
    process::Stdio,
    sync::Arc,
    thread,
};

use tokio::sync::Notify;
use treewarden_operate::{Operate, report_progress};
use treewarden_runtime::{Action, Failure, System};
use treewarden_test_support::soon;

use crate::common::{self, said};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn long_action_shows_its_progress_and_then_its_result() {
    let system = System::new("shop");
    let finish = Arc::new(Notify::new());
    let finished = finish.clone();
    let purge = Action::new("app", "purge", "Takes long.", move |order| {
        let finished = finished.clone();
        async move {
            report_progress("purged 3 stores");
            soon(finished.notified()).await;
            match &*order.value {
                "succeed" => Ok("all stores are purged".into()),
                _ => Err(Failure::msg("a disk has failed")),
            }
        }
    });
    let purge = purge.input("its outcome", "");
    system.actions().add(move || Some(vec![purge.clone()]));
    let server = Operate::attach(&system).serve(SocketAddr::from(([127, 0, 0, 1], 0)));
    let page = server.unwrap().page_addr().unwrap().to_string();
    for (value, code, end) in [
        ("succeed", 0, "all stores are purged\n"),
        ("fail", 1, "a disk has failed\n"),
    ] {
        let mut command = common::command();
        command.args(["act", "app", "purge", value, "--yes", "--at", &page]);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut errors = BufReader::new(child.stderr.take().unwrap());
        let mut lines = errors.by_ref().lines();
        let has_progress = lines.any(|line| line.unwrap().ends_with(" s: purged 3 stores"));
        finish.notify_one();
        let mut text = String::new();
        errors.read_to_string(&mut text).unwrap();
        let (out, status) = said(&child.wait_with_output().unwrap());
        text += &out;
        assert!(
            has_progress && text.ends_with(end) && status == Some(code),
            "{text}"
        );
    }
}

struct MockReply {
    status: u16,
    body: &'static str,
}

/// Runs an action against a server that sends these statuses and bodies. Status 0 closes the
/// connection. Returns the output, the exit code and the number of times that the action was sent.
fn act_against(replies: &'static [MockReply]) -> (String, Option<i32>, usize) {
    const OFFER: MockReply = MockReply {
        status: 200,
        body: r#"{"actions":[{"path":"app","verb":"purge"}]}"#,
    };
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let (sender, requests) = std::sync::mpsc::channel();
    thread::spawn(move || {
        for MockReply { status, body } in [OFFER].iter().chain(replies) {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = String::new();
            BufReader::new(&stream).read_line(&mut request).unwrap();
            sender.send(request).unwrap();
            if *status != 0 {
                let length = body.len();
                write!(
                    stream,
                    "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\n\r\n{body}"
                )
                .unwrap();
                // Closing with unread bytes would reset the connection.
                let _ = stream.read_to_end(&mut Vec::new());
            }
        }
    });
    let arguments = ["act", "app", "purge", "--yes", "--at", &address];
    let (text, code) = said(&common::command().args(arguments).output().unwrap());
    let starts = requests
        .try_iter()
        .filter(|request| request.starts_with("POST /api/actions?"));
    (text, code, starts.count())
}

const RUNNING: MockReply = MockReply {
    status: 202,
    body: r#"{"run":"7","progress":""}"#,
};

#[test]
fn failed_polls_are_retried_without_repeating_the_action() {
    let (text, code, starts) = act_against(&[
        RUNNING,
        MockReply {
            status: 0,
            body: "",
        },
        MockReply {
            status: 502,
            body: "",
        },
        MockReply {
            status: 200,
            body: r#"{"done":"purged"}"#,
        },
    ]);
    assert!(text.starts_with("purged\n"), "{text}");
    assert_eq!((code, starts), (Some(0), 1));
}

#[test]
fn unknown_result_is_not_reported_as_a_failed_action() {
    for replies in [
        &[
            RUNNING,
            MockReply {
                status: 410,
                body: r#"{"error":"restarted"}"#,
            },
        ][..],
        &[MockReply {
            status: 504,
            body: "",
        }],
    ] {
        let (text, code, starts) = act_against(replies);
        assert!(text.contains("may still have been done"), "{text}");
        assert_eq!((code, starts), (Some(1), 1));
    }
}
