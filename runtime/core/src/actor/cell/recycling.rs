//! Recycling: the run loop replaces the instance of a healthy actor.
//!
//! That is no exit. The address stays running, as during one long handler, so routers and
//! supervisors need no state for it. Only monitors see the end of the old instance.
//!
//! The actor first pauses, because new messages could start new tasks without end. A task may
//! however run for long, or need a reply from this actor. After [`PAUSE_MAX`], the recycling is
//! therefore *deferred*: the actor handles messages again, until no task runs.
//!
//! Once no task runs, the actor suspends its streams, and handles messages until no item of theirs is
//! left. The next incarnation must not get those items, because it may read its source again from
//! the last handled one. If the items start tasks, the actor pauses again.

use std::{future::poll_fn, task::Poll, time::Duration};

use tokio::time::timeout;

use super::{
    Core,
    lifecycle::{Input, Phase, Want},
};
use crate::actor::host::RecyclingStep;

/// The longest time for which recycling keeps an actor from handling messages.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// What becomes of the task results that an incarnation has not handled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TaskResults {
    Discard,
    /// They are discarded, and the observer learns of that.
    Report,
    /// The next incarnation handles them.
    Keep,
}

/// The next action of an actor that has been asked to recycle.
pub(super) enum Step {
    /// Handle a message as usual.
    Serve,
    Pause,
    /// Leave the message loop.
    End,
}

pub(super) fn next_step(core: &Core) -> Step {
    let gate = core.stream_gate();
    if core.running_tasks().is_none() {
        if gate.is_some_and(|gate| !gate.try_close()) {
            return Step::Serve;
        }

        // Another request may have overtaken this one. Only a drain needs the message loop then.
        let lifecycle = core.apply(Input::Replace);
        let ends = lifecycle.phase == Phase::Replacing || lifecycle.stops();
        return if ends { Step::End } else { Step::Serve };
    }

    match gate.filter(|gate| gate.is_suspended()) {
        Some(gate) if gate.has_unhandled() => Step::Serve,
        // Even a deferred recycling pauses, because the pause limits how long the streams stay suspended.
        Some(_) => Step::Pause,
        None if core.lifecycle().want == Want::RecycleLater => Step::Serve,
        None => Step::Pause,
    }
}

/// Waits until no task runs, another request ends the actor, or the recycling is deferred.
pub(super) async fn pause(core: &Core) {
    // Each request and the end of each task wake the run loop, so this registers no waker.
    let is_over = poll_fn(|_| {
        if !core.lifecycle().recycles() || core.is_to_fail() || core.running_tasks().is_none() {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    });
    if timeout(PAUSE_MAX, is_over).await.is_err() {
        core.apply(Input::Ask(Want::RecycleLater));
        core.report_recycling(RecyclingStep::Deferred);
        if let Some(gate) = core.stream_gate() {
            gate.reopen();
        }
        let path = core.path();
        tracing::warn!(%path, "{path} has a task that is still running; its recycling is deferred until no task runs");
    }
}
