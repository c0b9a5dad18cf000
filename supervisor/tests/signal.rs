//! Termination signals.

use std::future::Future;
use std::process::Command;

use treewarden_supervisor::{Signal, terminated};
use treewarden_test_support::{in_own_process, soon};

#[tokio::test]
async fn signal_resolves_terminated_without_ending_the_process() {
    if !in_own_process() {
        return;
    }
    for (name, expected) in [("TERM", Signal::Terminate), ("INT", Signal::Interrupt)] {
        let mut waiting = Box::pin(terminated());
        // The first poll installs the handler.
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
