//! How an actor with running tasks ends for a planned restart.
//!
//! The actor first pauses, because new messages could start new tasks without end. A task may
//! however run for long, or need a reply from this actor. After [`PAUSE_MAX`], the renewal is
//! therefore *deferred*: the actor handles messages again, and exits as soon as no task runs.

use std::{future::poll_fn, task::Poll, time::Duration};

use tokio::time::timeout;

use super::{Core, command};

/// The longest time for which a renewal keeps an actor from handling messages.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// Waits until no task runs, another request ends the actor, or the renewal is deferred.
pub(super) async fn pause(core: &Core) {
    const ENDS: u32 = command::STOP | command::SHUTDOWN | command::DRAIN;

    // Each request and the end of each task wake the run loop, so this registers no waker.
    let is_over = poll_fn(|_| {
        if core.commands() & ENDS != 0 || core.is_to_fail() || core.running_tasks().is_none() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    });
    if timeout(PAUSE_MAX, is_over).await.is_err() {
        core.send_command(command::DEFERRED);
        let path = core.path();
        tracing::warn!(%path, "{path} has a task that is still running; its recycling is deferred until no task runs");
    }
}
