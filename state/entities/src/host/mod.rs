//! The host: an ordinary actor that runs many entities.
//!
//! An entity type has several hosts, each with a subset of the [shards](crate::ShardId). A message
//! arrives in the mailbox of its entity's host, and is handled at once if the entity is idle. A
//! handler that has to wait is suspended, and other entities continue.
//!
//! Invariants:
//!
//! - An entity is either in the table or in the future of its handler. So it runs one task at a
//!   time, and no other code sees its state during a task.
//! - The host never waits for an entity, and always drains its mailbox. So the entities of one host
//!   can send to each other.
//! - An accepted message is handled, handed off to the next owner of its shard, or counted as a
//!   dead letter with a reason.
//! - All user code runs as a [guest](treewarden_runtime::plumbing::guest) or through [`contain`],
//!   which both catch panics.

mod background;
mod failure;
mod handlers;
mod handoff;
mod lifecycle;
mod message;
mod overload;
mod pace;
mod passivation;
mod queue;
mod requests;
mod resident;
mod shards;
mod suspension;

use std::any::type_name;
use std::future::Future;
use std::mem;
use std::sync::Arc;
use std::time::Instant;

use futures_util::future::BoxFuture;
use tokio::task::JoinSet;
use treewarden_base::random;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, ExitReason, Failure, MissedTicks, Panic,
};

use self::handlers::{Done, Ended, HandlerId, Task, Work};
use self::lifecycle::{Deferred, Lifecycle};
use self::pace::Pace;
use self::passivation::Sweep;
use self::requests::take_timer;
use self::resident::{Resident, Stage};
use self::shards::Shards;
use crate::busiest::Busiest;
use crate::config::Config;
use crate::contain::{self, ContainedKey};
use crate::context::{Due, EntityContext, EntityTimer, NewTimer};
use crate::entity::{EndReason, Entity};
use crate::eviction::Eviction;
use crate::handle::Entities;
use crate::internal::{Envelope, ReplyGuard};
use crate::key::ShardId;
use crate::kind::Callbacks;
use crate::locate::EntityState;

pub(crate) use self::handlers::run;
pub use self::message::{Control, HostMessage};

/// This many suspended handlers are resumed before the host returns to its mailbox.
const RESUME_MAX: usize = 64;
/// While entities take turns, this many messages are queued between two turns.
const MESSAGES_PER_TURN: u32 = 16;
/// The same for a protected type, which can refuse a request only after it has left the mailbox.
const REQUESTS_PER_TURN: u32 = 1024;

/// The host actor. `F` is the future that `R`, which is [`run`], returns.
pub(crate) struct Host<E: Entity, F, R> {
    shards: Shards<E>,
    lifecycle: Lifecycle<E, F, R>,
    eviction: Eviction,
    sweep: Sweep,
    busiest: Busiest<E::Key>,
    pace: Pace,
    /// The number of messages since an entity last had its turn.
    since_turn: u32,
    /// Whether the host handles no more messages, and only finishes the work of its entities.
    is_stopping: bool,
    /// Work for the whole entity type, which is cancelled when this host stops.
    task: Option<JoinSet<()>>,
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    /// Creates the host with the index `host` in its entity type.
    pub(crate) fn new(
        run: R,
        myself: ActorRef<HostMessage<E::Key, E::Msg>>,
        (entities, host): (Entities<E::Key, E::Msg>, usize),
        config: Arc<Config>,
        callbacks: Callbacks<E>,
    ) -> Self {
        let system = myself.system();
        let seed = if system.has_task_scheduler() {
            system.seed()
        } else {
            random::fresh_seed()
        };
        let token_of = |shard| entities.inner.token_here(shard);
        let shards = Shards::new(host, config.hosts, seed, token_of);
        Self {
            shards,
            lifecycle: Lifecycle::new(run, myself, (entities, host), config, callbacks),
            eviction: Eviction::default(),
            sweep: Sweep::default(),
            busiest: Busiest::default(),
            pace: Pace::default(),
            since_turn: 0,
            is_stopping: false,
            task: None,
        }
    }

    /// Runs `task` until this host stops.
    pub(crate) fn with_task(mut self, task: Option<BoxFuture<'static, ()>>) -> Self {
        self.task = task.map(|task| JoinSet::from_iter([task]));
        self
    }

    /// Delivers a message to an entity.
    #[inline]
    fn receive(&mut self, hash: u64, envelope: Envelope<E::Key, E::Msg>) {
        if let Some(load) = self
            .lifecycle
            .entities()
            .inner
            .load_of(ShardId::of_hash(hash))
        {
            load.add(1);
        }
        if !self.shards.of(hash).is_open() {
            return self.pass_on(hash, envelope);
        }
        let weight = self.pace.sample();
        if weight.is_some() || self.pace.is_slow() {
            return self.receive_sampled(hash, envelope, weight);
        }
        let (resident, token) = self.shards.resident(hash, &envelope.key);
        self.lifecycle.begin_turn();
        self.lifecycle.serve(resident, token, Some(envelope));
        if resident.is_gone() {
            self.shards.remove_gone(hash);
        }
        self.end_turn();
    }

    /// Delivers a sampled message and measures its handler. If handlers are slow, only queues it.
    #[cold]
    fn receive_sampled(
        &mut self,
        hash: u64,
        envelope: Envelope<E::Key, E::Msg>,
        weight: Option<u32>,
    ) {
        if let Some(weight) = weight {
            self.busiest.note(hash, &envelope.key, weight);
        }
        let (resident, token) = self.shards.resident(hash, &envelope.key);
        if self.pace.is_slow() {
            return self.lifecycle.defer(resident, envelope);
        }
        let begun = Instant::now();
        self.lifecycle.begin_turn();
        self.lifecycle.serve(resident, token, Some(envelope));
        self.note_pace(begun);
        self.end_turn();
        self.shards.remove_gone(hash);
    }

    #[inline]
    fn end_turn(&mut self) {
        if E::FORWARDS
            && let Some(began) = self.lifecycle.turn_began.take()
        {
            self.pace.note_turn(began.elapsed());
            self.lifecycle.takes_turns = self.pace.is_slow();
        }
    }

    fn note_pace(&mut self, begun: Instant) {
        // A replayed schedule must not depend on real time.
        if !self.lifecycle.system.has_task_scheduler() && !treewarden_base::env::is_simulated() {
            self.pace.note(begun.elapsed());
            self.lifecycle.takes_turns = self.pace.is_slow();
        }
    }

    /// Handles the boxed, less frequent messages of the host. A key is wrapped in a `ContainedKey`,
    /// which catches a panic of its destructor.
    #[cold]
    fn receive_control(&mut self, control: Control<E::Key, E::Msg>, cx: &mut Context<Self>) {
        match control {
            // This is an ordinary message with a guard, which lets its reply count only while this
            // node's session is valid.
            Control::Guarded {
                hash,
                key,
                message,
                guard,
            } => {
                let travelling = Travelling::take(cx);
                let envelope = Envelope {
                    key,
                    message,
                    travelling,
                    guard,
                };
                self.receive(hash, envelope);
            }

            Control::Tick => self.tick(cx),
            Control::Sweep => self.sweep_on(cx),
            Control::CheckBacklogs => {
                // Only entities that are actors can have backlogs, so the check is not compiled for
                // other types.
                if E::FORWARDS {
                    self.check_backlogs(cx);
                }
            }
            Control::Evict => self.evict(),
            Control::EvictAgain => self.evict_again(),
            Control::HasWork(reply) => {
                reply.send(self.lifecycle.queued + self.lifecycle.handlers.waiting() > 0)
            }

            Control::Timer {
                timer,
                is_last,
                hash,
                key,
                message,
            } => {
                self.fire_timer(timer, is_last, hash, Envelope::new(key, message, None));
            }
            Control::TimerPanicked(hash, key, timer, panic) => {
                self.fail_timer(hash, &ContainedKey::new(key), timer, &panic);
            }

            Control::Wake(hash, key, reply) => {
                let key = ContainedKey::new(key);
                // Unlike a message, an activation is not passed on if its shard has left.
                if self.shards.of(hash).is_open() {
                    let (resident, token) = self.shards.resident(hash, &key);
                    self.lifecycle.wake(resident, token);
                    self.after(hash);
                }
                reply.send(());
            }
            Control::ActorStopped(hash, key) => {
                let key = ContainedKey::new(key);
                // The entity may have received more work since its actor sent this notice.
                if let Some((resident, token)) = self.shards.find(hash, &key)
                    && resident.is_at_rest()
                    && matches!(&resident.stage, Stage::Idle(entity) if entity.has_stopped())
                {
                    self.lifecycle.end(resident, token, EndReason::Stopped);
                    self.after(hash);
                }
            }
            // The pause or the downtime after a failure has ended, or old failures can be
            // forgotten.
            Control::RestOver(hash, key) => {
                let key = ContainedKey::new(key);
                if let Some((resident, token)) = self.shards.find(hash, &key) {
                    self.lifecycle.end_rest(resident, token);
                    self.after(hash);
                }
            }

            Control::Busiest(counted, reply) => {
                let (messages, counts) = self.busiest.counts();
                counted.locked().extend(counts);
                reply.send(messages);
            }
            Control::Inspect(hash, key, reply) => {
                reply.send(self.inspect(hash, &ContainedKey::new(key)))
            }

            Control::Suspend(hash, key, id, reply) => {
                reply.send(self.suspend(hash, &ContainedKey::new(key), id))
            }
            Control::Resume(hash, key, id, reply) => {
                let was_suspended = self.end_suspension(hash, &ContainedKey::new(key), id);
                if let Some(reply) = reply {
                    reply.send(was_suspended);
                }
            }

            Control::Open(shard, token, reply) => reply.send(self.open(shard, token)),
            Control::Close(shard, deadline, reply) => self.close(shard, deadline, reply, cx),
            Control::CutOff(shard) => self.cut_off(shard),

            // The messages that were queued before this mark have been forwarded to their shards'
            // new owners, so senders can bypass the mailbox without overtaking them.
            Control::Mark(hash, mark, reply) => {
                let shared_host = self.lifecycle.entities().inner.shared_host(hash);
                shared_host.stragglers.pass(mark);
                if let Some(reply) = reply {
                    reply.send(());
                }
            }
        }
    }

    /// Delivers the message of an entity's timer.
    fn fire_timer(
        &mut self,
        timer: EntityTimer,
        is_last: bool,
        hash: u64,
        envelope: Envelope<E::Key, E::Msg>,
    ) {
        let Some((resident, token)) = self.shards.find(hash, &envelope.key) else {
            return self.lifecycle.discard(envelope, DeadLetterReason::Stale);
        };
        let timers = resident.extra.as_mut().map(|extra| &mut extra.timers);
        let path = || self.lifecycle.entities().path_of(&envelope.key);
        let is_set = timers.is_some_and(|timers| {
            if is_last {
                take_timer(&path, timers, timer)
            } else {
                timers.iter().any(|(set, _)| *set == timer)
            }
        });
        if !is_set {
            return self.lifecycle.discard(envelope, DeadLetterReason::Stale);
        }
        self.lifecycle.serve(resident, token, Some(envelope));
        self.after(hash);
    }

    /// Fails an entity whose timer could not create its message.
    fn fail_timer(&mut self, hash: u64, key: &E::Key, timer: EntityTimer, panic: &Panic) {
        let path = || self.lifecycle.entities().path_of(key);
        if let Some((resident, token)) = self.shards.find(hash, key)
            && let Some(extra) = &mut resident.extra
            && take_timer(&path, &mut extra.timers, timer)
        {
            extra.failed_at = Some(Work::Handling("timer"));
            let failure = Failure::msg(format!("the function of a timer panicked: {panic}"));
            self.lifecycle
                .end_later(resident, EndReason::Failed(failure));
            self.lifecycle.serve(resident, token, None);
            self.after(hash);
        } else {
            contain::report(&path(), "the function of a cancelled timer", panic);
        }
    }

    fn inspect(&mut self, hash: u64, key: &E::Key) -> EntityState {
        let Some((resident, _)) = self.shards.find(hash, key) else {
            return EntityState::default();
        };
        let extra = resident.extra.as_deref();
        EntityState {
            stage: match resident.stage {
                Stage::Passivated => "asleep",
                Stage::Idle(_) => "idle",
                Stage::Waiting => "waiting in a handler",
                Stage::Retrying => "retrying its start",
                Stage::Down => "down: it failed too often",
            },
            queued: extra.map_or(0, |extra| extra.queued()),
            stashed: extra.map_or(0, |extra| extra.stash.len()),
            timers: extra.map_or(0, |extra| extra.timers.len()),
        }
    }

    /// Does the work that is left from the current message.
    #[cold]
    fn catch_up(&mut self, cx: &mut Context<Self>) {
        if self.lifecycle.handlers.is_woken() {
            self.resume_handlers();
        }
        if self.lifecycle.needs_limit_check() {
            self.evict();
        }
        if !self.lifecycle.deferred.is_empty() {
            self.run_deferred(cx);
        }
        if self.lifecycle.handlers.is_woken() {
            // The remaining handlers run after the messages in the mailbox.
            self.lifecycle.handlers.poll_later();
        }
    }

    /// Resumes the handlers that were woken.
    #[cold]
    fn resume_handlers(&mut self) {
        // While entities take turns, a bounded number of messages is queued first. The alarm stays
        // raised in the meantime.
        self.since_turn += 1;
        let protection = self.lifecycle.protection.filter(|_| E::FORWARDS);
        let per_turn = protection.map_or(MESSAGES_PER_TURN, |_| REQUESTS_PER_TURN);
        if self.pace.is_slow() && self.since_turn < per_turn {
            return;
        }
        self.since_turn = 0;
        match protection.filter(|_| self.pace.is_computing()) {
            Some(protection) => (protection.compute)(&mut || self.take_turn()),
            None => self.take_turn(),
        }
    }

    /// Resumes the handlers that were woken, and serves the run queue. Raising the alarm requests
    /// another turn. A host is crowded if it has reached its limit on waiting handlers.
    fn take_turn(&mut self) {
        self.lifecycle.begin_turn();
        // The alarm is lowered before polling, so that a wake during this turn raises it again.
        self.lifecycle.handlers.lower_alarm();

        // Both loops are bounded, so that the host returns to its mailbox. A count of 0 afterwards
        // means that more work may be ready.
        let mut background_left = RESUME_MAX;
        while background_left > 0
            && let Some(hash) = self.lifecycle.handlers.next_background()
        {
            self.background_ended(hash);
            background_left -= 1;
        }
        if background_left == 0 {
            self.lifecycle.handlers.raise_alarm();
        }

        let mut handlers_left = RESUME_MAX;
        while handlers_left > 0
            && let Some((handler, done)) = self.lifecycle.handlers.next()
        {
            self.resume(handler, done);
            handlers_left = if self.lifecycle.is_turn_over() {
                0
            } else {
                handlers_left - 1
            };
        }

        // While the handlers are CPU-bound, the run queue waits until all woken handlers are
        // resumed. A handler that has started cannot be refused, whereas a queued request can.
        if handlers_left > 0 || !(E::FORWARDS && self.pace.is_computing()) {
            self.serve_run_queue();
        }
        self.end_turn();

        // Leftover work needs another turn. A crowded host cannot serve its run queue until a
        // handler completes, and that handler raises the alarm itself.
        if handlers_left == 0
            || (!self.lifecycle.run_queue.is_empty() && !self.lifecycle.is_crowded())
        {
            self.lifecycle.handlers.raise_alarm();
        }
    }

    /// Applies the result of a suspended handler that has completed.
    fn resume(&mut self, handler: HandlerId<E::Key>, done: Result<Done<E>, Panic>) {
        let found = self.shards.find(handler.hash, &handler.key);
        let (resident, token) = found.expect("an entity stays in its table while it waits");
        self.lifecycle.note_wait_ended(resident, handler.work);

        // `running` is the ID of the request in progress. From here on, a repetition of that
        // request is admitted like any other request.
        if let Some(extra) = &mut resident.extra {
            extra.running = None;
        }
        self.lifecycle.settle(resident, handler.work, done);

        // If the next command ran here, the other woken entities would wait for it outside the run
        // queue, where their calls are neither measured nor refused.
        if E::FORWARDS && self.pace.is_computing() && self.lifecycle.is_runnable(resident) {
            let was_scheduled = resident.extra().is_scheduled;
            self.lifecycle.schedule(resident);
            if handler.work == Work::Starting && !was_scheduled {
                // The entity has already waited for its turn, so it moves from the back of the run
                // queue to the front.
                self.lifecycle.run_queue.rotate_right(1);
            }
        } else {
            self.lifecycle.serve(resident, token, None);
        }

        // This removes the entity if it has no state left, which may finish closing its shard.
        self.after(handler.hash);
    }

    /// Serves each entity in the run queue once, or only the first if handlers are slow. A measured
    /// turn is limited by time instead.
    fn serve_run_queue(&mut self) {
        let most = if self.pace.is_slow() && self.lifecycle.turn_began.is_none() {
            1
        } else {
            usize::MAX
        };
        for _ in 0..self.lifecycle.run_queue.len().min(most) {
            if self.lifecycle.is_crowded() {
                return;
            }
            let Some((hash, key)) = self.lifecycle.run_queue.pop_front() else {
                return;
            };
            if let Some((resident, token)) = self.shards.find(hash, &key) {
                let begun = Instant::now();
                resident.extra().is_scheduled = false;
                self.lifecycle.serve(resident, token, None);
                self.note_pace(begun);
                self.after(hash);
            }
            if self.lifecycle.is_turn_over() {
                return;
            }
        }
    }

    /// Removes an entity that has no state left, and closes a closing shard that has become empty.
    fn after(&mut self, hash: u64) {
        if self.is_stopping || self.shards.of(hash).closing.is_some() {
            self.end_finished(hash);
        }
        self.shards.remove_gone(hash);
        self.finish_closing(ShardId::of_hash(hash));
    }

    /// Stops an entity of a closing shard or a stopping host as soon as its own work is done. If it
    /// waited for other entities, one that hangs would keep it from running its `stopped` hook.
    #[cold]
    fn end_finished(&mut self, hash: u64) {
        let is_closing = self.shards.of(hash).closing.is_some();
        let is_settled = |resident: &Resident<E>| !matches!(resident.stage, Stage::Waiting);
        let Some((resident, token)) = self.shards.find_by(hash, &is_settled) else {
            return;
        };
        if !is_closing {
            return self
                .lifecycle
                .end_if_done(resident, token, EndReason::Shutdown);
        }

        self.lifecycle
            .end_if_done(resident, token, EndReason::Moved);
        // Recorded failures would keep the entry in the table, and so the shard open.
        if !resident.has_queue() {
            self.lifecycle.forget_failures(resident);
        }
    }

    /// Does the work that needs the host's context.
    #[cold]
    fn run_deferred(&mut self, cx: &mut Context<Self>) {
        for work in mem::take(&mut self.lifecycle.deferred) {
            match work {
                Deferred::SetTimer(hash, key, new) => self.set_timer(hash, &key, new, cx),
                Deferred::RestFor(time, hash, key) => {
                    if let Some((resident, _)) = self.shards.find(hash, &key) {
                        let rest_timer =
                            HostMessage::control(Control::RestOver(hash, (*key).clone()));
                        resident
                            .extra()
                            .set_rest_timer(cx.send_after(time, rest_timer));
                    }
                }
                Deferred::CheckBacklogs => self.check_backlogs_later(cx),
                Deferred::EvictLater => self.evict_later(cx),
                Deferred::Tick => self.start_ticking(cx),
            }
        }
    }

    /// Starts a timer that a handler has requested, and stores its handle in the entry that
    /// `apply_requests` has reserved in the entity's list of timers.
    fn set_timer(
        &mut self,
        hash: u64,
        key: &E::Key,
        new: NewTimer<E::Msg>,
        cx: &mut Context<Self>,
    ) {
        let wanted = new.timer;
        let found = self.shards.find(hash, key);
        let extra = found.and_then(|(resident, _)| resident.extra.as_mut());
        // The entry is gone if the entity has stopped or has cancelled the timer in the meantime.
        let handle =
            extra.and_then(|extra| extra.timers.iter_mut().find(|(set, _)| *set == wanted));
        let Some((_, handle)) = handle else {
            return contain::drop_value(&|| self.lifecycle.entities().path_of(key), new);
        };

        *handle = Some(match new.due {
            Due::Once(at, message) => {
                let due = Control::Timer {
                    timer: wanted,
                    // `fire_timer` then removes the entry.
                    is_last: true,
                    hash,
                    key: key.clone(),
                    message,
                };
                cx.send_at(at, HostMessage::control(due))
            }
            Due::Every(period, mut make) => {
                let held = ContainedKey::new(key.clone());
                cx.send_every(period, MissedTicks::Skip, move || {
                    let key = (*held).clone();
                    // `make` is the user's code. Its panic must fail the entity, not the host.
                    HostMessage::control(match contain::attempt(&mut make) {
                        Ok(message) => Control::Timer {
                            timer: wanted,
                            is_last: false,
                            hash,
                            key,
                            message,
                        },
                        Err(panic) => Control::TimerPanicked(hash, key, wanted, panic),
                    })
                })
            }
        });
    }

    /// Lets all entities finish their handlers and queues, and stops them.
    async fn end_all(&mut self) {
        self.is_stopping = true;
        loop {
            for index in 0..self.shards.len() {
                let (_, shard) = self.shards.at(index);
                if shard.table.is_empty() {
                    continue;
                }
                let token = shard.token.unwrap_or_default();
                for resident in shard.table.iter_mut() {
                    if let Some(extra) = &mut resident.extra {
                        // The host handles no more messages, so it cannot end a pause after a
                        // failure.
                        extra.cancel_rest_timer();
                    }
                    // `serve` handles a limited number of messages per call. It handles none while
                    // too many handlers wait, and the run queue then continues.
                    while self.lifecycle.is_runnable(resident) && !self.lifecycle.is_crowded() {
                        self.lifecycle.serve(resident, token, None);
                    }
                    self.lifecycle
                        .end_if_done(resident, token, EndReason::Shutdown);
                }
                shard.remove_all_gone();
                // Lets other tasks run.
                tokio::task::yield_now().await;
            }

            // A handler may never end, so no entity is left for the next pass. That pass only
            // confirms that nothing is waiting any more.
            let mut has_waited = false;
            while let Some(ended) = self.lifecycle.handlers.finish_one().await {
                has_waited = true;
                match ended {
                    Ended::Handler((handler, done)) => self.resume(handler, done),
                    Ended::Background(hash) => self.background_ended(hash),
                }
                while !self.lifecycle.run_queue.is_empty() && !self.lifecycle.is_crowded() {
                    self.serve_run_queue();
                }
            }
            if !has_waited {
                return;
            }
        }
    }
}

impl<E, F, R> Actor for Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    type Msg = HostMessage<E::Key, E::Msg>;
    type Error = Failure;

    async fn handle(&mut self, command: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match command {
            HostMessage::Message { hash, key, message } => {
                let travelling = Travelling::take(cx);
                let envelope = Envelope {
                    key,
                    message,
                    travelling,
                    guard: ReplyGuard::default(),
                };
                self.receive(hash, envelope);
            }
            HostMessage::Woken => {
                self.lifecycle.handlers.note_woken();
                self.since_turn = REQUESTS_PER_TURN;
            }
            HostMessage::Control(control) => {
                self.receive_control(*control, cx);
            }
        }
        if self.lifecycle.has_more() {
            self.catch_up(cx);
        }
        Ok(())
    }

    async fn stopped(&mut self, _reason: &ExitReason, _cx: &mut Context<Self>) {
        self.task = None;
        self.stop_ticking();
        self.lifecycle.overload.stop();
        self.end_all().await;
    }

    fn label(command: &Self::Msg) -> &'static str {
        let message = match command {
            HostMessage::Message { message, .. } => message,
            HostMessage::Woken => return "host command",
            HostMessage::Control(control) => match &**control {
                Control::Guarded { message, .. } => message,
                _ => return "host command",
            },
        };
        // The panic is reported when the entity receives the message.
        contain::attempt(|| E::label(message)).unwrap_or(type_name::<E::Msg>())
    }
}

impl<E: Entity, F, R> Drop for Host<E, F, R> {
    /// If the host was killed, the queued messages of its entities become dead letters.
    fn drop(&mut self) {
        let shared_host = self.lifecycle.shared_host();
        shared_host.gates.open_all();
        shared_host.metrics.clear();
        for shard in self.shards.iter_mut() {
            for resident in shard.table.drain() {
                self.lifecycle.abandon(resident);
            }
        }
        for work in mem::take(&mut self.lifecycle.deferred) {
            if let Deferred::SetTimer(_, key, new) = work {
                contain::drop_value(&|| self.lifecycle.entities().path_of(&key), new);
            }
        }
    }
}
