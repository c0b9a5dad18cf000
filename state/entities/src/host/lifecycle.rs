//! The lifecycle of one entity: activation, messages and stopping.
//!
//! [`serve`](Lifecycle::serve) runs an entity until it has no more work or has to wait. Work that
//! needs the host's context, such as setting timers, is deferred until the host has handled its
//! current message.
//!
//! | Stage | On a message | Next stage |
//! |---|---|---|
//! | passivated | it starts | idle, or retrying if the start fails |
//! | idle | it runs the handler | idle, waiting, or passivated after a stop or failure |
//! | waiting | the message is queued | as for idle, when the handler completes |
//! | retrying | the message is queued | passivated, after the pause |
//! | down | the message is rejected | passivated, after the period |

use std::collections::VecDeque;
use std::future::Future;
use std::mem;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::{self, Guest, Travelling};
use treewarden_runtime::{ActorRef, DeadLetterReason, ExitReason, Failure, Panic, System};

use super::handlers::{Done, DoneTask, Handlers, Task, Work};
use super::message::HostMessage;
use super::overload::Overload;
use super::pace::TURN_MAX;
use super::requests::cancel;
use super::resident::{Resident, Stage};
use crate::config::Config;
use crate::contain::{self, ContainedKey};
use crate::context::{EntityContext, NewTimer, Requests};
use crate::entity::{EndReason, Entity};
use crate::gate::Gates;
use crate::handle::{Entities, SharedHost};
use crate::internal::{Envelope, Session};
use crate::kind::{Callbacks, ShardChange};
use crate::metrics::HostMetrics;
use crate::protection::Protection;
use crate::ticket::Ticket;

/// An entity handles this many messages in a row before others run.
const BURST_MAX: usize = 64;

pub(super) type EnvelopeOf<E> = Envelope<<E as Entity>::Key, <E as Entity>::Msg>;

/// The state that a host needs to run its entities.
pub(super) struct Lifecycle<E: Entity, F, R> {
    pub(super) handlers: Handlers<E, F, R>,
    pub(super) config: Arc<Config>,
    callbacks: Callbacks<E>,
    entities: Entities<E::Key, E::Msg>,
    /// A handle that is lent to the next handler, which saves two atomic operations.
    lent: Option<Entities<E::Key, E::Msg>>,
    host: usize,
    pub(super) system: System,
    /// The session under which the shards were opened, if they can expire.
    pub(super) session: Option<Arc<dyn Session>>,
    /// Whether entities handle only one message per turn.
    pub(super) takes_turns: bool,
    /// Its uses also test `E::FORWARDS`, so that they are not compiled for plain entities.
    pub(super) protection: Option<Protection<E::Msg>>,
    pub(super) overload: Overload<EnvelopeOf<E>>,
    /// When the current turn began, if it is measured.
    pub(super) turn_began: Option<Instant>,
    /// The hashes of the entities that may have no data, the oldest first.
    pub(super) without_data: VecDeque<u64>,
    pub(super) deferred: Vec<Deferred<E>>,
    /// The entities that have work and wait for their turn.
    pub(super) run_queue: VecDeque<(u64, ContainedKey<E::Key>)>,
    /// The hashes of the entities that were activated since the limits were last checked.
    pub(super) activated: Vec<u64>,
    has_limits: bool,
    /// Whether an entity's memory has grown since then.
    pub(super) has_grown: bool,
    /// The number of evicted entities that are still stopping.
    leaving: usize,
    /// The memory that they still use.
    leaving_bytes: u64,
    /// The number of messages in the queues of all entities.
    pub(super) queued: usize,
    /// Whether the gate of the host is closed.
    pub(super) is_closed: bool,
    /// The current tick.
    pub(super) now: u16,
}

/// Work that needs the host's context.
pub(super) enum Deferred<E: Entity> {
    SetTimer(u64, ContainedKey<E::Key>, NewTimer<E::Msg>),
    RestFor(Duration, u64, ContainedKey<E::Key>),
    /// Starts the periodic check for idle entities.
    Tick,
    /// Starts the periodic check of waiting requests.
    CheckBacklogs,
    /// Repeats an eviction after which a limit is still exceeded.
    EvictLater,
}

impl<E: Entity, F, R> Lifecycle<E, F, R> {
    /// Calls the user's shard watcher.
    pub(super) fn report_shard(&self, change: ShardChange) {
        if let Some(watch) = &self.callbacks.watch_shards
            && let Err(panic) = contain::attempt(|| watch(change))
        {
            tracing::error!(kind = %self.entities.kind(), ?change, %panic, "the shard watcher panicked");
        }
    }

    /// Returns the state that this host shares with senders.
    #[inline]
    pub(super) fn shared_host(&self) -> &SharedHost<E::Key, E::Msg> {
        &self.entities.inner.shared_hosts[self.host]
    }

    #[inline]
    pub(super) fn metrics(&self) -> &HostMetrics {
        &self.shared_host().metrics
    }

    pub(super) fn gates(&self) -> &Gates {
        &self.shared_host().gates
    }

    pub(super) fn entities(&self) -> &Entities<E::Key, E::Msg> {
        &self.entities
    }

    /// Returns whether another node may own the shards of this host by now.
    #[inline]
    fn has_expired(&self) -> bool {
        self.session
            .as_ref()
            .is_some_and(|session| !session.is_valid())
    }

    /// Returns whether the entity has queued messages that it may handle now.
    pub(super) fn is_runnable(&self, resident: &Resident<E>) -> bool {
        resident.is_runnable() && !self.has_expired()
    }

    /// Makes a message a dead letter.
    #[cold]
    pub(super) fn discard(&self, envelope: EnvelopeOf<E>, reason: DeadLetterReason) {
        let Envelope {
            key,
            message,
            travelling,
            ..
        } = envelope;
        let path = || self.entities.path_of(&key);
        guest::discard(&self.system, path, message, travelling, reason);
        contain::drop_key(key);
    }

    pub(super) fn discard_all(&self, mut queue: VecDeque<EnvelopeOf<E>>, reason: DeadLetterReason) {
        while let Some(envelope) = queue.pop_front() {
            self.discard(envelope, reason);
        }
    }

    /// Drops an entry that may still have a state and messages. They become dead letters.
    #[cold]
    pub(super) fn abandon(&self, mut resident: Resident<E>) {
        let path = || self.entities.path_of(&resident.key);
        if let Some(extra) = &mut resident.extra {
            self.discard_all(mem::take(&mut extra.stash), DeadLetterReason::Stopped);
            self.discard_all(extra.take_queue(), DeadLetterReason::Stopped);
            for (_, timer) in extra.timers.drain(..) {
                cancel(&path, timer);
            }
            contain::drop_value(&path, extra.ends.take());
        }
        if let Stage::Idle(entity) = resident.stage {
            contain::drop_value(&path, entity);
        }
        contain::drop_key(resident.key);
    }
}

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    /// Creates the state of the host with the index `host` in its entity type.
    pub(super) fn new(
        run: R,
        myself: ActorRef<HostMessage<E::Key, E::Msg>>,
        (entities, host): (Entities<E::Key, E::Msg>, usize),
        config: Arc<Config>,
        callbacks: Callbacks<E>,
    ) -> Self {
        let system = myself.system().clone();
        let remote = entities.inner.remote.as_ref();
        let session = remote.and_then(|remote| remote.session());
        // A protected type, which is one that sheds load, can get a memory budget at any time. It
        // therefore has limits even if none is configured.
        let has_limits = config.active_max.is_some()
            || config.memory_max.is_some()
            || callbacks.protection.is_some();

        Self {
            session,
            handlers: Handlers::new(run, myself),
            has_limits,
            protection: callbacks.protection,
            overload: Overload::new(),
            turn_began: None,
            without_data: VecDeque::new(),
            config,
            callbacks,
            entities,
            lent: None,
            host,
            system,
            takes_turns: false,
            deferred: Vec::new(),
            run_queue: VecDeque::new(),
            activated: Vec::new(),
            has_grown: false,
            leaving: 0,
            leaving_bytes: 0,
            queued: 0,
            is_closed: false,
            now: 0,
        }
    }

    /// Runs an entity until it has to wait or has no more work. `next` is a newly arrived message.
    ///
    /// `token` is the fencing token of its shard. An entity that has work left after its turn is
    /// added to the run queue.
    #[inline]
    pub(super) fn serve(
        &mut self,
        resident: &mut Resident<E>,
        token: Token,
        mut next: Option<EnvelopeOf<E>>,
    ) {
        // The queued messages arrived earlier.
        if resident.has_queue()
            && let Some(envelope) = next.take()
        {
            self.enqueue(resident, envelope);
        }

        // Any handler may have to wait, so none starts while the limit on those is reached.
        if !self.is_crowded() {
            // An activation counts as a separate turn.
            let mut left = if self.takes_turns {
                1 + usize::from(matches!(resident.stage, Stage::Passivated))
            } else {
                BURST_MAX
            };
            while left > 0 && self.step(resident, token, &mut next) {
                left -= 1;
                // Only the turns of a protected type have a time limit. `E::FORWARDS` is true for
                // entities that are actors, and no others can be protected.
                if E::FORWARDS && resident.has_queue() && self.is_turn_over() {
                    break;
                }
            }
        }

        // If no step has taken the new message, it waits in the queue.
        if let Some(envelope) = next {
            self.enqueue(resident, envelope);
        }

        // `extra` holds the queue and any pending stop, so an entity without it has no work left.
        // `tidy` frees it if it is empty.
        if resident.extra.is_some() {
            if self.is_runnable(resident) {
                self.schedule(resident);
            }
            resident.tidy();
        }
    }

    /// Starts to measure a turn of a protected type.
    #[inline]
    pub(super) fn begin_turn(&mut self) {
        if E::FORWARDS
            && self
                .protection
                .is_some_and(|protection| protection.uses_real_time)
        {
            self.turn_began = Some(Instant::now());
        }
    }

    /// Returns whether the host must return to its mailbox, and let other tasks run.
    #[inline]
    pub(super) fn is_turn_over(&self) -> bool {
        E::FORWARDS
            && self
                .turn_began
                .is_some_and(|began| began.elapsed() >= TURN_MAX)
    }

    /// Returns whether the limit on waiting handlers is reached.
    #[inline]
    pub(super) fn is_crowded(&self) -> bool {
        self.handlers.waiting() >= self.config.waiting_max
    }

    /// Runs one task of an entity. Returns `false` if it cannot do more now.
    ///
    /// `next` is a newly arrived message, which is taken only if this step handles or discards it.
    #[inline]
    fn step(
        &mut self,
        resident: &mut Resident<E>,
        token: Token,
        next: &mut Option<EnvelopeOf<E>>,
    ) -> bool {
        match &resident.stage {
            Stage::Waiting | Stage::Retrying | Stage::Down => return false,
            Stage::Passivated => {
                let has_work = next.is_some() || resident.has_queue();
                // The start does not take the message, which a later step handles. No entity starts
                // while it is suspended, or while another node may own its shard.
                return has_work
                    && !self.has_expired()
                    && !resident.is_suspended()
                    && self.start(resident, token);
            }
            Stage::Idle(_) => {}
        }

        // A pending stop comes before the next message.
        if let Some(extra) = &mut resident.extra
            && let Some(reason) = extra.take_end()
        {
            // Otherwise the message that caused the activation would cause the next one.
            if mem::take(&mut extra.stopped_at_start)
                && let Some(envelope) = next.take().or_else(|| self.dequeue(resident))
            {
                self.discard(envelope, DeadLetterReason::Stopped);
            }
            return self.end(resident, token, reason);
        }

        // The state may be unusable, for example because its store was reopened. The message is not
        // taken, so it activates the entity again after this stop.
        if (next.is_some() || resident.has_queue())
            && let Stage::Idle(entity) = &mut resident.stage
            && entity.needs_reactivation()
        {
            return self.end(resident, token, EndReason::Stopped);
        }

        // The messages stay queued until the shard is closed, and then move to its next owner.
        if self.session.is_some() && (next.is_some() || resident.has_queue()) && self.has_expired()
        {
            return false;
        }

        let envelope = match next.take() {
            Some(envelope) => envelope,
            None => match self.dequeue(resident) {
                Some(envelope) => envelope,
                None => return false,
            },
        };
        if envelope.travelling.is_expired() {
            self.discard(envelope, DeadLetterReason::Expired);
            return true;
        }

        // A reminder carries a ticket. `Ticket::start` claims it, and fails if the scheduler has
        // withdrawn the delivery. An entity that forwards messages to an actor leaves the claim
        // until the actor receives the message.
        let ticket = Ticket::of(envelope.travelling.get()).filter(|_| !E::FORWARDS);
        if ticket.as_ref().is_some_and(|ticket| !ticket.start()) {
            self.discard(envelope, DeadLetterReason::Stale);
            return true;
        }

        let Envelope {
            key,
            message,
            travelling,
            guard,
        } = envelope;
        if let Some(session) = &self.session {
            // The caller's guard checks this session again before it releases the reply, because
            // another node may own the shard by then.
            guard.bind(session, travelling.get());
        }

        let Stage::Idle(entity) = mem::replace(&mut resident.stage, Stage::Waiting) else {
            unreachable!("the stage was checked above");
        };
        let protection = self.protection.as_ref().filter(|_| E::FORWARDS);
        let id = protection.and_then(|protection| (protection.id_of)(&message));
        let task = match ticket {
            None => Task::Handle(message),
            Some(_) => Task::Remind(message),
        };

        let is_done = self.begin(resident, entity, token, (key, travelling), task);
        // While the handler waits, `admit` recognizes repetitions of its request by this ID.
        if !is_done && id.is_some() {
            resident.extra().running = id;
        }
        is_done
    }

    #[cold]
    fn start(&mut self, resident: &mut Resident<E>, token: Token) -> bool {
        match contain::attempt(|| (self.callbacks.factory)(&resident.key)) {
            Ok(entity) => {
                resident.stage = Stage::Waiting;
                let key = (resident.key.clone(), Travelling::default());
                self.begin(resident, entity, token, key, Task::Start)
            }
            Err(panic) => {
                self.failed(resident, Work::Starting, ExitReason::Panicked(panic));
                true
            }
        }
    }

    /// Activates an entity without a message.
    pub(super) fn wake(&mut self, resident: &mut Resident<E>, token: Token) {
        if matches!(resident.stage, Stage::Passivated) && !resident.is_suspended() {
            self.start(resident, token);
            self.serve(resident, token, None);
        }
    }

    /// Lets an idle entity recover from a failure of its background work.
    #[cold]
    pub(super) fn repair(&mut self, resident: &mut Resident<E>, token: Token, failure: Failure) {
        let Stage::Idle(entity) = mem::replace(&mut resident.stage, Stage::Waiting) else {
            unreachable!("the caller has checked the stage");
        };
        let key = (resident.key.clone(), Travelling::default());
        self.begin(resident, entity, token, key, Task::Repair(failure));
        self.serve(resident, token, None);
    }

    /// Stops an idle entity now, or a waiting one after its handler. Returns whether it has
    /// stopped.
    pub(super) fn end(
        &mut self,
        resident: &mut Resident<E>,
        token: Token,
        reason: EndReason,
    ) -> bool {
        match mem::replace(&mut resident.stage, Stage::Waiting) {
            Stage::Idle(entity) => {
                let key = (resident.key.clone(), Travelling::default());
                self.begin(resident, entity, token, key, Task::End(reason))
            }
            stage => {
                if matches!(stage, Stage::Waiting) {
                    self.end_later(resident, reason);
                }
                resident.stage = stage;
                false
            }
        }
    }

    /// Stops an idle entity that has no message left, or whose stop is pending. Unlike
    /// [`serve`](Self::serve), it does so on a crowded host too.
    pub(super) fn end_if_done(
        &mut self,
        resident: &mut Resident<E>,
        token: Token,
        reason: EndReason,
    ) {
        if !matches!(resident.stage, Stage::Idle(_)) {
            return;
        }
        let pending = resident.extra.as_mut().and_then(|extra| extra.take_end());
        if pending.is_some() || !resident.has_queue() {
            self.end(resident, token, pending.unwrap_or(reason));
            resident.tidy();
        }
    }

    /// Makes an entity stop before its next message.
    pub(super) fn end_later(&self, resident: &mut Resident<E>, reason: EndReason) {
        let replaced = resident.extra().ends.replace(reason);
        contain::drop_value(&|| self.entities.path_of(&resident.key), replaced);
    }

    /// Starts a task, and returns `false` if it has to wait.
    ///
    /// The caller has set the stage to `Waiting`. A task that completes at once is settled here,
    /// even if it has failed. The host settles any other task when it completes.
    #[inline]
    fn begin(
        &mut self,
        resident: &mut Resident<E>,
        entity: E,
        token: Token,
        (key, travelling): (E::Key, Travelling),
        task: Task<E::Msg>,
    ) -> bool {
        let stashed = resident
            .extra
            .as_deref()
            .map_or(0, |extra| extra.stash.len());
        // The task runs as a guest of the host, which catches its panics.
        let guest = Guest::new(self.entities.guest(resident.hash), &travelling);
        let cx = EntityContext {
            key,
            entities: self.lent.take().unwrap_or_else(|| self.entities.clone()),
            travelling,
            token,
            // The stash has the same limit as the queue, and earlier handlers have used a part of
            // it.
            stash_capacity: self.config.queue.saturating_sub(stashed) as u32,
            requests: None,
            background: None,
        };

        let work = task.work(&cx);
        let handler = (resident.hash, &resident.key, work);
        match self.handlers.begin(handler, guest, entity, cx, task) {
            Some(done) => {
                self.settle(resident, work, done);
                true
            }
            None => {
                self.metrics().waiting.set(self.handlers.waiting() as u64);
                if work == Work::Evicting {
                    self.leaving += 1;
                    self.leaving_bytes += u64::from(resident.memory_bytes);
                }
                false
            }
        }
    }

    /// Updates the counters after a suspended handler has completed or was cancelled.
    #[inline]
    pub(super) fn note_wait_ended(&mut self, resident: &Resident<E>, work: Work) {
        self.metrics().waiting.set(self.handlers.waiting() as u64);
        if work == Work::Evicting {
            self.leaving -= 1;
            self.leaving_bytes -= u64::from(resident.memory_bytes);
        }
    }

    /// Applies the result of a task.
    #[inline]
    pub(super) fn settle(
        &mut self,
        resident: &mut Resident<E>,
        work: Work,
        done: Result<Done<E>, Panic>,
    ) {
        let Done {
            mut entity,
            cx,
            task,
        } = match done {
            Ok(done) => done,
            Err(panic) => {
                // An entity that was starting has not been counted as active yet.
                if work != Work::Starting {
                    self.forget_state(resident);
                }
                return self.failed(resident, work, ExitReason::Panicked(panic));
            }
        };

        let EntityContext {
            key,
            entities,
            travelling,
            requests,
            background,
            ..
        } = cx;
        contain::drop_key(key);
        self.lent = Some(entities);
        // Background work, such as waiting for a write, continues even if the task has failed.
        if let Some(work) = background {
            self.handlers.add_background(resident.hash, work);
        }

        match task {
            DoneTask::Handled(Ok(())) => {
                travelling.handled();
                self.metrics().handled.add(1);
                resident.note_use(self.now);
                self.weigh(resident, &mut entity);
                resident.stage = Stage::Idle(entity);
            }
            DoneTask::Handled(Err(failure)) => {
                // The state is kept for the `stopped` hook. The failure policy applies after that
                // hook, under `DoneTask::Ended`.
                self.end_later(resident, EndReason::Failed(failure));
                resident.extra().failed_at = Some(work);
                resident.stage = Stage::Idle(entity);
            }
            DoneTask::Started(Ok(())) => {
                self.note_started(resident);

                // `step` then discards one message. Otherwise that message would activate the
                // entity again and again.
                if requests.as_ref().is_some_and(|requests| requests.stops) {
                    resident.extra().stopped_at_start = true;
                }
                self.weigh(resident, &mut entity);
                resident.stage = Stage::Idle(entity);
            }
            // The entity was never active, so its `stopped` hook does not run.
            DoneTask::Started(Err(failure)) => {
                self.drop_state(&resident.key, entity, requests);
                return self.failed(resident, work, ExitReason::Failed(failure));
            }
            DoneTask::Repaired => {
                self.weigh(resident, &mut entity);
                resident.stage = Stage::Idle(entity);
            }
            DoneTask::Ended(reason) => {
                self.drop_state(&resident.key, entity, requests);
                self.forget_state(resident);
                return match reason {
                    EndReason::Failed(failure) => {
                        // The failure belongs to the task that caused the stop, not to the hook.
                        let work = resident.extra().failed_at.take().unwrap_or(work);
                        self.failed(resident, work, ExitReason::Failed(failure));
                    }
                    reason => {
                        self.metrics().note_end(&reason);
                        resident.stage = Stage::Passivated;
                    }
                };
            }
        }

        // The timers, stashing and stop that the task has requested apply only to an entity that is
        // still active. The other cases have returned above.
        if let Some(requests) = requests {
            self.apply_requests(resident, *requests);
        }
    }

    fn note_started(&mut self, resident: &mut Resident<E>) {
        let metrics = self.metrics();
        metrics.started.add(1);
        metrics.awake.add(1);
        let is_first = metrics.awake.get() == 1;
        resident.used_at = self.now;
        resident.uses = 0;
        if let Some(extra) = &mut resident.extra {
            extra.failures.record_start();
        }
        if is_first && self.config.idle_after.is_some() {
            self.deferred.push(Deferred::Tick);
        }
        if self.has_limits {
            self.activated.push(resident.hash);
        }
    }

    #[inline]
    fn weigh(&mut self, resident: &mut Resident<E>, entity: &mut E) {
        if E::FORWARDS && self.protection.is_some() {
            let was_listed = mem::replace(&mut resident.has_no_data, entity.has_no_data());
            if resident.has_no_data && !was_listed {
                self.without_data.push_back(resident.hash);
                self.has_grown = true;
            }
        }
        let bytes = match contain::attempt(|| entity.memory()) {
            Ok(bytes) => u32::try_from(bytes).unwrap_or(u32::MAX),
            Err(panic) => {
                let path = self.entities.path_of(&resident.key);
                return contain::report(&path, "`Entity::memory`", &panic);
            }
        };
        if bytes != resident.memory_bytes {
            let before = mem::replace(&mut resident.memory_bytes, bytes);
            self.has_grown |=
                bytes > before && (self.config.memory_max.is_some() || self.protection.is_some());
            let memory = &self.metrics().memory_bytes;
            memory.add(bytes.into());
            memory.subtract(before.into());
        }
    }

    /// Releases the timers, stash and metrics of an incarnation that has ended.
    pub(super) fn forget_state(&mut self, resident: &mut Resident<E>) {
        let metrics = self.metrics();
        metrics.awake.subtract(1);
        let bytes = mem::take(&mut resident.memory_bytes);
        metrics.memory_bytes.subtract(bytes.into());
        let Some(extra) = &mut resident.extra else {
            return;
        };
        extra.stopped_at_start = false;
        for (_, timer) in extra.timers.drain(..) {
            cancel(&|| self.entities.path_of(&resident.key), timer);
        }
        self.discard_all(mem::take(&mut extra.stash), DeadLetterReason::Stashed);
    }

    /// Drops the state of an entity, and the requests of its last task.
    fn drop_state(&self, key: &E::Key, entity: E, requests: Option<Box<Requests<E::Msg>>>) {
        let path = || self.entities.path_of(key);
        contain::drop_value(&path, entity);
        if let Some(requests) = requests {
            requests.abandon(&path);
        }
    }

    /// Returns whether the host has work left from its current message.
    #[inline]
    pub(super) fn has_more(&self) -> bool {
        self.handlers.is_woken() || !self.deferred.is_empty() || self.needs_limit_check()
    }

    /// Returns whether the limits on active entities need to be checked.
    #[inline]
    pub(super) fn needs_limit_check(&self) -> bool {
        self.has_limits && (self.has_grown || !self.activated.is_empty())
    }

    /// Returns the number of evicted entities that are still stopping, if they alone exceed a limit.
    pub(super) fn leaving_above_limit(&self) -> Option<u64> {
        let leaving = self.leaving as u64;
        (leaving > 1 && self.config.is_exceeded(leaving, self.leaving_bytes)).then_some(leaving)
    }

    /// Returns whether entities must be evicted to meet the limits. Those that are already stopping
    /// do not count, so a slow or hung `stopped` hook delays no other eviction.
    pub(super) fn is_over(&self) -> bool {
        let config = &self.config;
        let metrics = self.metrics();
        let awake = metrics.awake.get().saturating_sub(self.leaving as u64);
        let staying = |bytes: u64| bytes.saturating_sub(self.leaving_bytes);
        let memory = staying(metrics.memory_bytes.get());

        // A host can exceed its share of the budget while the others leave theirs unused.
        let budget = self.shared_host().memory_budget.load(Ordering::Relaxed);
        let is_over_budget =
            memory > budget && config.part(staying(self.entities.memory_bytes())) > budget;

        // A host keeps one entity, however large it is.
        awake > 1 && (is_over_budget || config.is_exceeded(awake, memory))
    }
}
