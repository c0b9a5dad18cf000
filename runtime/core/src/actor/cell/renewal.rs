//! How an actor with running tasks or streams ends for a planned restart.
//!
//! The actor first pauses, because new messages could start new tasks without end. A task may
//! however run for long, or need a reply from this actor. After [`PAUSE_MAX`], the renewal is
//! therefore *deferred*: the actor handles messages again, and exits as soon as no task runs.
//!
//! Once no task runs, the actor holds its streams, and handles messages until no item of theirs is
//! left. The next incarnation must not get those items, because it may read its source again from
//! the last handled one. If the items start tasks, the actor pauses again.

use std::{future::poll_fn, task::Poll, time::Duration};

use tokio::time::timeout;

use super::{Core, command};

/// The longest time for which a renewal keeps an actor from handling messages.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// The next action of an actor that has been asked to renew.
pub(super) enum Step {
    /// Handle a message as usual.
    Serve,
    Pause,
    Exit,
}

pub(super) fn next_step(core: &Core) -> Step {
    let gate = core.stream_gate();
    if core.running_tasks().is_none() {
        if gate.is_some_and(|gate| !gate.try_close()) {
            return Step::Serve;
        }

        // The flag is set here, because a drain that arrives from now on has not been performed.
        core.send_command(command::RENEWED);
        return Step::Exit;
    }

    match gate.filter(|gate| gate.is_held()) {
        Some(held) if held.has_unhandled() => Step::Serve,
        // Even a deferred renewal pauses, because the pause limits how long the streams stay held.
        Some(_) => Step::Pause,
        None if core.is_renewal_deferred() => Step::Serve,
        None => Step::Pause,
    }
}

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
        if let Some(gate) = core.stream_gate() {
            gate.reopen();
        }
        let path = core.path();
        tracing::warn!(%path, "{path} has a task that is still running; its recycling is deferred until no task runs");
    }
}
