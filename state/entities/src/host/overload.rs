//! Drives the [backlogs](crate::shedding) of a [protected](Protection) entity type.
//!
//! An entity with a backlog uses its ordinary queue only for the repetitions of its current
//! request. A periodic check refuses requests while their entity is busy, and detects the overload
//! of the whole host. It runs only while requests are waiting.

use std::mem;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::{Context, DeadLetterReason, MessageContext, Timer};

use super::Host;
use super::handlers::{Done, Task};
use super::lifecycle::{Deferred, EnvelopeOf, Lifecycle};
use super::message::{Control, HostMessage};
use super::resident::{Extra, Resident};
use crate::context::EntityContext;
use crate::entity::Entity;
use crate::protection::Protection;
use crate::shedding::{Backlog, Congestion, Terms};

const CHECK_EVERY: Duration = Duration::from_millis(50);
/// The most backlogs that a host keeps for reuse. Each takes about 1 KB.
const SPARE_MAX: usize = 64;

/// The state of the periodic check.
pub(super) struct Overload<T> {
    /// The hashes of the entities that may have a backlog. The timer is set while there are any.
    waiting: Vec<u64>,
    timer: Option<Timer>,
    /// The state of the run queue.
    congestion: Congestion,
    /// Empty backlogs. While entities take turns, nearly each request needs one for a moment.
    #[allow(clippy::vec_box, reason = "the boxes are reused too")]
    spare: Vec<Box<Backlog<T>>>,
}

impl<T> Overload<T> {
    pub(super) fn new() -> Self {
        Self {
            waiting: Vec::new(),
            timer: None,
            congestion: Congestion::default(),
            spare: Vec::new(),
        }
    }

    pub(super) fn stop(&mut self) {
        if let Some(timer) = self.timer.take() {
            timer.cancel();
        }
    }

    fn take_waiting(&mut self) -> Vec<u64> {
        self.waiting.sort_unstable();
        self.waiting.dedup();
        mem::take(&mut self.waiting)
    }
}

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    /// Queues or refuses a request.
    ///
    /// A *backlog* orders the waiting requests of one entity and decides which to refuse. Adding a
    /// request can also refuse an earlier, less critical one.
    pub(super) fn admit(
        &mut self,
        resident: &mut Resident<E>,
        mut envelope: EnvelopeOf<E>,
        protection: Protection<E::Msg>,
    ) {
        // Every request is counted first, because `refuse` subtracts each one that it refuses.
        self.note_enqueued();
        let hash = resident.hash;
        let extra = resident.extra();
        let id = (protection.id_of)(&envelope.message);

        // A repetition of the running request skips the backlog, if the ordinary queue has capacity
        // for it once the expired repetitions at its front are gone.
        if id.is_some() && id == extra.running {
            while extra
                .queue
                .front()
                .is_some_and(|waiting| waiting.travelling.is_expired())
                && let Some(expired) = extra.queue.pop_front()
            {
                self.note_dequeued(1);
                self.discard(expired, DeadLetterReason::Expired);
            }
            if extra.queue.len() < self.config.queue {
                (protection.join)(&mut envelope.message);
                return extra.queue.push_back(envelope);
            }
        }

        let now = Instant::now().into_std();
        let context = envelope.travelling.get();
        let criticality = context.map(MessageContext::criticality).unwrap_or_default();
        let terms = Terms {
            // `None` marks a durable delivery, which is not refused because of overload.
            criticality: (!(protection.is_delivery)(&envelope.message)).then_some(criticality),
            deadline: context
                .and_then(MessageContext::deadline)
                .map(Instant::into_std),
            id,
            bytes: (protection.bytes_of)(&envelope.message),
        };

        let backlog = extra.backlog.get_or_insert_with(|| {
            // If another entity is listed, the periodic check is already running.
            if self.overload.waiting.is_empty() {
                self.deferred.push(Deferred::CheckBacklogs);
            }
            self.overload.waiting.push(hash);
            match self.overload.spare.pop() {
                Some(mut spare) => {
                    spare.reset(now);
                    spare
                }
                None => Box::new(Backlog::new(now, self.config.queue)),
            }
        });

        let mut shed = Vec::new();
        backlog.push(now, envelope, terms, &mut shed);
        self.refuse(extra, shed);
    }

    /// Takes the next request from a backlog, and queues its repetitions.
    pub(super) fn next_admitted(&mut self, extra: &mut Extra<E>) -> Option<EnvelopeOf<E>> {
        let join = self.protection?.join;
        let mut shed = Vec::new();
        let next = extra
            .backlog
            .as_mut()?
            .pop(Instant::now().into_std(), &mut shed);
        self.refuse(extra, shed);
        let (envelope, joined) = next?;
        for mut repeated in joined {
            join(&mut repeated.message);
            extra.queue.push_back(repeated);
        }
        self.note_dequeued(1);
        Some(envelope)
    }

    /// Refuses requests that have left a backlog, and removes the backlog if it is empty.
    fn refuse(&mut self, extra: &mut Extra<E>, shed: Vec<EnvelopeOf<E>>) {
        if let Some(emptied) = extra.backlog.take_if(|backlog| backlog.is_empty())
            && emptied.is_small()
            && self.overload.spare.len() < SPARE_MAX
        {
            self.overload.spare.push(emptied);
        }

        for envelope in shed {
            self.note_dequeued(1);
            self.metrics().shed.add(1);
            self.discard(envelope, DeadLetterReason::Shed);
        }
    }
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    pub(super) fn check_backlogs_later(&mut self, cx: &mut Context<Self>) {
        let check = HostMessage::control(Control::CheckBacklogs);
        self.lifecycle.overload.timer = Some(cx.send_after(CHECK_EVERY, check));
    }

    /// Refuses the requests that have waited too long, updates the overload state of the host, and
    /// repeats the check later if any backlog remains.
    pub(super) fn check_backlogs(&mut self, cx: &mut Context<Self>) {
        let now = Instant::now().into_std();
        let is_overloaded = self.lifecycle.overload.congestion.is_overloaded();

        // These cover the entities that wait for the host, and not for their own handlers.
        let mut longest_wait = None;
        let mut calls = 0;
        let mut refused = 0;
        for hash in self.lifecycle.overload.take_waiting() {
            let Some((resident, _)) = self.shards.find_by(hash, &Resident::has_queue) else {
                continue;
            };
            let extra = resident.extra();
            let mut shed = Vec::new();
            let Some(backlog) = &mut extra.backlog else {
                continue;
            };

            // `is_scheduled` means that the entity is in the run queue. The overload of the host
            // does not delay any other entity, so it is no reason to refuse their calls.
            backlog.shed(now, is_overloaded && extra.is_scheduled, &mut shed);
            if extra.is_scheduled {
                longest_wait = longest_wait.max(backlog.note_runnable(now));
                calls += backlog.calls();
                refused += shed.len();
            }

            self.lifecycle.refuse(extra, shed);
            if extra.backlog.is_some() {
                self.lifecycle.overload.waiting.push(hash);
            } else {
                resident.tidy();
                self.after(hash);
            }
        }

        let overload = &mut self.lifecycle.overload;
        // Without a call that waits for the host, the host is not congested. The patience of a call
        // is the longest time that it may wait under overload.
        match longest_wait {
            None => overload.congestion = Congestion::default(),
            Some((waited, patience)) => {
                overload.congestion.note_refused(now, refused);
                overload.congestion.observe(now, waited, patience);
                overload.congestion.measure(now, calls);
            }
        }

        if !overload.waiting.is_empty() {
            self.check_backlogs_later(cx);
        }
    }
}
