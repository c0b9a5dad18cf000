//! Lets a sender that waits for the start or the handover of an actor learn that this actor waits
//! for the sender. Neither could continue, so the sender then delivers its message to that actor.

use std::{future::poll_fn, sync::Arc, task::Poll};

use super::{Registration, Target, Wait};
use crate::{actor::reference::ActorRef, message::scope};

/// Returns whether the calling code is an actor or one of its tasks, whose waits the detector sees.
#[must_use]
pub fn can_be_awaited() -> bool {
    scope::waiter().is_some()
}

/// Resolves when `actor` is found to wait for the calling handler or task, also through other actors.
///
/// It probes `actor` once, and can miss a wait that begins later. The caller therefore repeats it.
pub async fn until_awaited_by<M: Send + 'static>(actor: &ActorRef<M>) {
    let target: Arc<dyn Target> = actor.cell.clone();
    let mut registration = None;

    // The probe registers the actor's waits. Whichever wait is registered last closes the cycle.
    target.probe();
    poll_fn(|cx| {
        let targets = vec![target.clone()];
        Registration::report(&mut registration, Wait::Transition, targets, cx.waker());
        match &registration {
            Some(wait) if wait.cycle_to_break(cx.waker()).is_some() => Poll::Ready(()),
            _ => Poll::Pending,
        }
    })
    .await;
}
