//! Applies the requests of a handler: timers, stashing and stopping.

use std::collections::VecDeque;
use std::mem;

use treewarden_runtime::Timer;

use super::handlers::{Done, Task};
use super::lifecycle::{Deferred, Lifecycle};
use super::resident::Resident;
use crate::context::{EntityContext, EntityTimer, Requests};
use crate::entity::{EndReason, Entity};
use crate::internal::{Envelope, ReplyGuard};

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    /// Applies the requests that a handler has made through its context.
    #[cold]
    pub(super) fn apply_requests(
        &mut self,
        resident: &mut Resident<E>,
        requests: Requests<E::Msg>,
    ) {
        let (hash, key) = (resident.hash, resident.key.clone());
        let extra = resident.extra();
        if requests.stops && extra.ends.is_none() {
            extra.ends = Some(EndReason::Stopped);
        }
        for cancelled in requests.cancelled {
            take_timer(&mut extra.timers, cancelled);
        }
        for new in requests.timers {
            extra.timers.push((new.timer, None));
            self.deferred
                .push(Deferred::SetTimer(hash, key.clone(), new));
        }
        let stashed = requests.stashed.into_iter();
        let mut stashed: VecDeque<_> = stashed
            .map(|(message, travelling)| Envelope {
                key: key.clone(),
                message,
                travelling,
                // It was bound when the entity received the message.
                guard: ReplyGuard::default(),
            })
            .collect();
        if let Some(count) = requests.unstash {
            let later = stashed.split_off(count);
            extra.stash.append(&mut stashed);
            stashed = later;
            let unstashed = mem::take(&mut extra.stash);
            self.queued += unstashed.len();
            for envelope in unstashed.into_iter().rev() {
                extra.queue.push_front(envelope);
            }
        }
        extra.stash.append(&mut stashed);
    }
}

/// Removes and cancels a timer, and returns whether it existed.
pub(super) fn take_timer(
    timers: &mut Vec<(EntityTimer, Option<Timer>)>,
    wanted: EntityTimer,
) -> bool {
    let Some(at) = timers.iter().position(|(timer, _)| *timer == wanted) else {
        return false;
    };
    let (_, timer) = timers.swap_remove(at);
    cancel(timer);
    true
}

pub(super) fn cancel(timer: Option<Timer>) {
    if let Some(timer) = timer {
        timer.cancel();
    }
}
