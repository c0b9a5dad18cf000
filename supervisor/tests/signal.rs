//! The signals that end a program.

use std::future::Future;
use std::process::Command;

use treewarden_supervisor::{Signal, terminated};
use treewarden_test_support::{in_own_process, soon};

#[tokio::test]
async fn a_signal_resolves_what_waits_for_it_and_ends_nothing_by_itself() {
    if !in_own_process() {
        return;
    }
    for (name, expected) in [("TERM", Signal::Terminate), ("INT", Signal::Interrupt)] {
        let mut waiting = Box::pin(terminated());
        // From its first poll on it is listened to.
        std::future::poll_fn(|cx| {
            assert!(waiting.as_mut().poll(cx).is_pending());
            std::task::Poll::Ready(())
        })
        .await;
        let sent = Command::new("kill")
            .args(["-s", name, &std::process::id().to_string()])
            .status();
        assert!(sent.expect("there is a kill").success());
        assert_eq!(soon(waiting).await.expect("it is handled"), expected);
    }
}
