//! The host: an ordinary actor in which many entities live.
//!
//! A kind has some hosts, each with its part of the [shards](crate::ShardId). A message for an entity comes through the mailbox of its host, and is handled
//! there and then if the entity is free. A handler that has to wait is set aside, and the others go on.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the actor: what it does with each of its messages |
//! | `order` | what these messages are |
//! | `shards` | which entities there are |
//! | `resident` | what is kept of one |
//! | `lifecycle` | the life of one: its start, its messages, its end, its failures |
//! | `handlers` | handlers at work, and those that wait |
//! | `pace` | whether entities take turns, because their handlers take long |
//! | `passivation` | who goes to sleep |
//! | `moving` | shards that come and go |
//!
//! Rules:
//!
//! - An entity is in one of two places: in the table, or in the future of its handler. So it does one thing at a time, and nobody sees it half done.
//! - The host never waits for an entity, and takes from its mailbox whatever happens. So entities of one host can write to each other.
//! - A message that was accepted is handled, handed over to the next owner of its shard, or a dead letter with a reason.
//! - All code of users runs as a [guest](treewarden_runtime::plumbing::guest), where a panic is caught.

mod handlers;
mod lifecycle;
mod moving;
mod order;
mod pace;
mod passivation;
mod resident;
mod shards;

use std::future::Future;
use std::mem;
use std::sync::Arc;
use std::time::Instant;

use treewarden_base::random;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{
    Actor, ActorRef, Context, DeadLetterReason, ExitReason, Failure, MissedTicks, Panic,
};

use self::handlers::{Done, Task, Whose, Work};
use self::lifecycle::{Deferred, Lifecycle, take_timer};
use self::pace::Pace;
use self::passivation::Sweep;
use self::resident::Stage;
use self::shards::Shards;
use crate::busiest::Busiest;
use crate::config::Config;
use crate::context::{Due, EntityContext, EntityTimer, NewTimer};
use crate::entity::{EndReason, Entity};
use crate::eviction::Eviction;
use crate::handle::Entities;
use crate::key::ShardId;
use crate::kind::Behaviour;
use crate::locate::EntityState;
use crate::plumbing::{Letter, ReplyGuard};

pub(crate) use self::handlers::run;
pub use self::order::{Order, Own};

/// So many handlers that waited go on at a time; then messages have their turn.
const GO_ON_MAX: usize = 64;
/// So many messages are put into the queues of entities before one has its turn, while entities take turns.
const MESSAGES_PER_TURN: u32 = 16;

/// See the [module](self). `F` is the future that `R` ([`run`]) makes.
pub(crate) struct Host<E: Entity, F, R> {
    shards: Shards<E>,
    lifecycle: Lifecycle<E, F, R>,
    eviction: Eviction,
    sweep: Sweep,
    busiest: Busiest<E::Key>,
    pace: Pace,
    /// How many messages came since an entity had its turn.
    since_turn: u32,
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    /// The host with the number `host` of its kind.
    pub(crate) fn new(
        run: R,
        myself: ActorRef<Order<E::Key, E::Msg>>,
        (entities, host): (Entities<E::Key, E::Msg>, usize),
        config: Arc<Config>,
        behaviour: Behaviour<E>,
    ) -> Self {
        let system = myself.system();
        let seed = match system.has_task_scheduler() {
            true => system.seed(),
            false => random::fresh_seed(),
        };
        let token_of = |shard| entities.inner.token_here(shard);
        let shards = Shards::new(host, config.hosts, seed, token_of);
        Self {
            shards,
            lifecycle: Lifecycle::new(run, myself, (entities, host), config, behaviour),
            eviction: Eviction::default(),
            sweep: Sweep::default(),
            busiest: Busiest::default(),
            pace: Pace::default(),
            since_turn: 0,
        }
    }

    /// A message for an entity has come.
    #[inline]
    fn receive(&mut self, hash: u64, letter: Letter<E::Key, E::Msg>) {
        if let Some(load) = self
            .lifecycle
            .entities()
            .inner
            .load_of(ShardId::of_hash(hash))
        {
            load.add(1);
        }
        if !self.shards.of(hash).is_open() {
            return self.pass_on(hash, letter);
        }
        let stands_for = self.pace.look();
        if stands_for.is_some() || self.pace.is_slow() {
            return self.receive_with_care(hash, letter, stands_for);
        }
        let (resident, token) = self.shards.resident(hash, &letter.key);
        self.lifecycle.serve(resident, token, Some(letter));
        if resident.is_gone() {
            self.shards.remove_gone(hash);
        }
    }

    /// Looks who it is for and how long it takes; if handlers take long, it waits for its turn.
    #[cold]
    fn receive_with_care(
        &mut self,
        hash: u64,
        letter: Letter<E::Key, E::Msg>,
        stands_for: Option<u32>,
    ) {
        if let Some(stands_for) = stands_for {
            self.busiest.note(hash, &letter.key, stands_for);
        }
        let (resident, token) = self.shards.resident(hash, &letter.key);
        if self.pace.is_slow() {
            return self.lifecycle.defer(resident, letter);
        }
        let begun = Instant::now();
        self.lifecycle.serve(resident, token, Some(letter));
        self.note_pace(begun);
        self.shards.remove_gone(hash);
    }

    fn note_pace(&mut self, begun: Instant) {
        // A schedule that is replayed knows no real time.
        if !self.lifecycle.system.has_task_scheduler() {
            self.pace.note(begun.elapsed());
            self.lifecycle.takes_turns = self.pace.is_slow();
        }
    }

    #[cold]
    fn receive_own(&mut self, own: Own<E::Key, E::Msg>, cx: &mut Context<Self>) {
        match own {
            Own::Guarded {
                hash,
                key,
                message,
                guard,
            } => {
                let travelling = Travelling::take(cx);
                self.receive(
                    hash,
                    Letter {
                        key,
                        message,
                        travelling,
                        guard,
                    },
                );
            }
            Own::Woken => {
                self.lifecycle.handlers.note_woken();
                self.since_turn = MESSAGES_PER_TURN;
            }
            Own::Tick => self.tick(cx),
            Own::Sweep => self.sweep_on(cx),
            Own::Timer {
                timer,
                is_last,
                hash,
                key,
                message,
            } => {
                self.ring(timer, is_last, hash, Letter::new(key, message, None));
            }
            Own::Wake(hash, key, reply) => {
                if self.shards.of(hash).is_open() {
                    let (resident, token) = self.shards.resident(hash, &key);
                    self.lifecycle.wake(resident, token);
                    self.after(hash);
                }
                reply.send(());
            }
            Own::ActorStopped(hash, key) => {
                if let Some((resident, token)) = self.shards.find(hash, &key)
                    && resident.is_at_rest()
                    && matches!(&resident.stage, Stage::Idle(entity) if entity.has_stopped())
                {
                    self.lifecycle.end(resident, token, EndReason::Stopped);
                    self.after(hash);
                }
            }
            Own::Look(hash, key) => {
                if let Some((resident, token)) = self.shards.find(hash, &key) {
                    self.lifecycle.look_at(resident, token);
                    self.after(hash);
                }
            }
            Own::Busiest(counted, reply) => {
                let (messages, counts) = self.busiest.counts();
                counted.locked().extend(counts);
                reply.send(messages);
            }
            Own::Inspect(hash, key, reply) => reply.send(self.inspect(hash, &key)),
            Own::Open(shard, token, reply) => reply.send(self.open(shard, token)),
            Own::Close(shard, deadline, reply) => self.close(shard, deadline, reply, cx),
            Own::CutOff(shard) => self.cut_off(shard),
            Own::Mark(hash, mark, reply) => {
                let station = self.lifecycle.entities().inner.station(hash);
                station.stragglers.pass(mark);
                if let Some(reply) = reply {
                    reply.send(());
                }
            }
        }
    }

    /// The timer of an entity is due.
    fn ring(
        &mut self,
        timer: EntityTimer,
        is_last: bool,
        hash: u64,
        letter: Letter<E::Key, E::Msg>,
    ) {
        let Some((resident, token)) = self.shards.find(hash, &letter.key) else {
            return self.lifecycle.discard(letter, DeadLetterReason::Stale);
        };
        let timers = resident.extra.as_mut().map(|extra| &mut extra.timers);
        let is_set = timers.is_some_and(|timers| match is_last {
            true => take_timer(timers, timer),
            false => timers.iter().any(|(set, _)| *set == timer),
        });
        if !is_set {
            return self.lifecycle.discard(letter, DeadLetterReason::Stale);
        }
        self.lifecycle.serve(resident, token, Some(letter));
        self.after(hash);
    }

    fn inspect(&mut self, hash: u64, key: &E::Key) -> EntityState {
        let Some((resident, _)) = self.shards.find(hash, key) else {
            return EntityState::default();
        };
        let extra = resident.extra.as_deref();
        EntityState {
            stage: match resident.stage {
                Stage::Asleep => "asleep",
                Stage::Idle(_) => "idle",
                Stage::Waiting => "waiting in a handler",
                Stage::Retrying => "retrying its start",
                Stage::Down => "down: it failed too often",
            },
            queued: extra.map_or(0, |extra| extra.queue.len()),
            stashed: extra.map_or(0, |extra| extra.stash.len()),
            timers: extra.map_or(0, |extra| extra.timers.len()),
        }
    }

    /// Does what a message has left to do.
    #[cold]
    fn catch_up(&mut self, cx: &mut Context<Self>) {
        if self.lifecycle.handlers.is_woken() {
            self.go_on();
        }
        if self.lifecycle.needs_room() {
            self.make_room();
        }
        if !self.lifecycle.agenda.is_empty() {
            self.carry_out(cx);
        }
        if self.lifecycle.handlers.is_woken() {
            // There is more, but others have their turn first.
            self.lifecycle.handlers.look_later();
        }
    }

    /// Handlers that waited go on.
    #[cold]
    fn go_on(&mut self) {
        // While entities take turns, messages go to their queues first, but not for ever. The alarm stays raised.
        self.since_turn += 1;
        if self.pace.is_slow() && self.since_turn < MESSAGES_PER_TURN {
            return;
        }
        self.since_turn = 0;
        self.lifecycle.handlers.lower_alarm();
        let mut left = GO_ON_MAX;
        while left > 0
            && let Some((whose, done)) = self.lifecycle.handlers.next()
        {
            self.resume(whose, done);
            left -= 1;
        }
        self.serve_line();
        if left == 0 || (!self.lifecycle.line.is_empty() && !self.lifecycle.is_crowded()) {
            self.lifecycle.handlers.raise_alarm();
        }
    }

    /// A handler that had been set aside has ended.
    fn resume(&mut self, whose: Whose<E::Key>, done: Result<Done<E>, Panic>) {
        let figures = self.lifecycle.figures();
        figures
            .waiting
            .set(self.lifecycle.handlers.waiting() as u64);
        if whose.work == Work::Ending {
            self.lifecycle.leaving = self.lifecycle.leaving.saturating_sub(1);
        }
        let is_closing = self.shards.of(whose.hash).closing.is_some();
        let found = self.shards.find(whose.hash, &whose.key);
        let (resident, token) = found.expect("an entity stays in its table while it waits");
        self.lifecycle.settle(resident, whose.work, done);
        self.lifecycle.serve(resident, token, None);
        if is_closing && !resident.has_queue() {
            self.lifecycle.forget_failures(resident);
        }
        self.after(whose.hash);
    }

    /// Serves those who have had to wait for their turn: each once, or one if handlers take long.
    fn serve_line(&mut self) {
        let most = if self.pace.is_slow() { 1 } else { usize::MAX };
        for _ in 0..self.lifecycle.line.len().min(most) {
            if self.lifecycle.is_crowded() {
                return;
            }
            let Some((hash, key)) = self.lifecycle.line.pop_front() else {
                return;
            };
            if let Some((resident, token)) = self.shards.find(hash, &key) {
                let begun = Instant::now();
                resident.extra().is_lined_up = false;
                self.lifecycle.serve(resident, token, None);
                self.note_pace(begun);
                self.after(hash);
            }
        }
    }

    /// An entity was served: forgets it if nothing is left of it, and with the last one of a shard that is given up, the shard.
    fn after(&mut self, hash: u64) {
        self.shards.remove_gone(hash);
        self.finish_closing(ShardId::of_hash(hash));
    }

    /// Does what only the host can.
    #[cold]
    fn carry_out(&mut self, cx: &mut Context<Self>) {
        for deed in mem::take(&mut self.lifecycle.agenda) {
            match deed {
                Deferred::SetTimer(hash, key, new) => self.set_timer(hash, key, new, cx),
                Deferred::LookAfter(time, hash, key) => {
                    if let Some((resident, _)) = self.shards.find(hash, &key) {
                        let look = Order::own(Own::Look(hash, key));
                        resident.extra().set_look(cx.send_after(time, look));
                    }
                }
                Deferred::Tick => self.start_ticking(cx),
            }
        }
    }

    fn set_timer(&mut self, hash: u64, key: E::Key, new: NewTimer<E::Msg>, cx: &mut Context<Self>) {
        let Some((resident, _)) = self.shards.find(hash, &key) else {
            return;
        };
        let wanted = new.timer;
        let timers = resident.extra.as_mut().map(|extra| &mut extra.timers);
        // It may have ended since.
        let place = timers.and_then(|timers| timers.iter_mut().find(|(set, _)| *set == wanted));
        let Some((_, place)) = place else {
            return;
        };
        *place = Some(match new.due {
            Due::Once(at, message) => {
                let due = Own::Timer {
                    timer: wanted,
                    is_last: true,
                    hash,
                    key,
                    message,
                };
                cx.send_at(at, Order::own(due))
            }
            Due::Every(period, mut make) => cx.send_every(period, MissedTicks::Skip, move || {
                Order::own(Own::Timer {
                    timer: wanted,
                    is_last: false,
                    hash,
                    key: key.clone(),
                    message: make(),
                })
            }),
        });
    }

    /// Finishes what entities have in hand and in their queues, and ends them.
    async fn end_all(&mut self) {
        loop {
            for place in 0..self.shards.len() {
                let (_, shard) = self.shards.at(place);
                let token = shard.token.unwrap_or_default();
                for resident in shard.table.iter_mut() {
                    if let Some(extra) = &mut resident.extra {
                        extra.stop_looking();
                    }
                    while self.lifecycle.can_go_on(resident) && !self.lifecycle.is_crowded() {
                        self.lifecycle.serve(resident, token, None);
                    }
                    if matches!(resident.stage, Stage::Idle(_)) && !resident.has_queue() {
                        self.lifecycle.end(resident, token, EndReason::Shutdown);
                    }
                }
                shard.table.retain(|resident| !resident.is_gone());
                // Others have their turn.
                tokio::task::yield_now().await;
            }
            let mut has_waited = false;
            while let Some((whose, done)) = self.lifecycle.handlers.finish_one().await {
                has_waited = true;
                self.resume(whose, done);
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
    type Msg = Order<E::Key, E::Msg>;
    type Error = Failure;

    async fn handle(&mut self, order: Self::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match order {
            Order::Message { hash, key, message } => {
                let travelling = Travelling::take(cx);
                let letter = Letter {
                    key,
                    message,
                    travelling,
                    guard: ReplyGuard::default(),
                };
                self.receive(hash, letter);
            }
            Order::Own(own) => {
                self.receive_own(*own, cx);
            }
        }
        if self.lifecycle.has_more() {
            self.catch_up(cx);
        }
        Ok(())
    }

    async fn stopped(&mut self, _reason: &ExitReason, _cx: &mut Context<Self>) {
        self.stop_ticking();
        self.end_all().await;
    }

    fn label(order: &Self::Msg) -> &'static str {
        match order {
            Order::Message { message, .. } => E::label(message),
            Order::Own(own) => match &**own {
                Own::Guarded { message, .. } => E::label(message),
                _ => "the host's own",
            },
        }
    }
}

impl<E: Entity, F, R> Drop for Host<E, F, R> {
    /// It may have been killed. What waits for its entities is lost then, and counted.
    fn drop(&mut self) {
        let station = self.lifecycle.station();
        station.gates.open_all();
        station.figures.clear();
        for shard in self.shards.iter_mut() {
            for resident in shard.table.iter_mut() {
                let Some(mut extra) = resident.extra.take() else {
                    continue;
                };
                let (stash, queue) = (mem::take(&mut extra.stash), mem::take(&mut extra.queue));
                for letter in stash.into_iter().chain(queue) {
                    self.lifecycle.discard(letter, DeadLetterReason::Stopped);
                }
            }
        }
    }
}
