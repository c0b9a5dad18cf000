//! Applies the requests of a handler: timers, stashing and stopping.

use treewarden_runtime::Timer;

use super::handlers::{Done, Task};
use super::lifecycle::{Deferred, Lifecycle};
use super::resident::Resident;
use crate::contain::{self, ContainedKey, PathOf};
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
        let hash = resident.hash;
        let key = &resident.key;
        let extra = resident.extra.get_or_insert_default();
        // A pending stop keeps its reason, which may be the failure of this handler.
        if requests.stops && extra.ends.is_none() {
            extra.ends = Some(EndReason::Stopped);
        }

        for cancelled in requests.cancelled {
            let path = || self.entities().path_of(key);
            take_timer(&path, &mut extra.timers, cancelled);
        }
        for new in requests.timers {
            // `Host::set_timer` fills in the handle, because that needs the host's context.
            extra.timers.push((new.timer, None));
            self.deferred.push(Deferred::SetTimer(
                hash,
                ContainedKey::new(key.clone()),
                new,
            ));
        }

        // `unstash` covers the earlier stash, and the `own` messages that this handler had stashed
        // before that call.
        let replayed = requests.unstash.map_or(0, |own| extra.stash.len() + own);
        for (message, travelling) in requests.stashed {
            extra.stash.push_back(Envelope {
                key: key.clone(),
                message,
                travelling,
                // It was bound when the entity received the message.
                guard: ReplyGuard::default(),
            });
        }

        // The messages that were stashed after the call of `unstash` move to the front, and stay.
        extra.stash.rotate_left(replayed);
        self.queued += replayed;
        // The replayed messages are at the back of the stash after the rotation. Taking the last
        // one first puts them before the queued messages in their original order.
        for _ in 0..replayed {
            if let Some(envelope) = extra.stash.pop_back() {
                extra.queue.push_front(envelope);
            }
        }
    }
}

/// Removes and cancels a timer, and returns whether it existed.
pub(super) fn take_timer(
    path: PathOf<'_>,
    timers: &mut Vec<(EntityTimer, Option<Timer>)>,
    wanted: EntityTimer,
) -> bool {
    let Some(at) = timers.iter().position(|(timer, _)| *timer == wanted) else {
        return false;
    };
    let (_, timer) = timers.swap_remove(at);
    cancel(path, timer);
    true
}

/// Cancels a timer. Its message or its function is dropped with the handle.
pub(super) fn cancel(path: PathOf<'_>, timer: Option<Timer>) {
    if let Some(timer) = timer {
        timer.cancel();
        contain::drop_value(path, timer);
    }
}
