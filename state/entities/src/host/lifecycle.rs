//! What a host does for one entity at a time: start it, give it its messages, let it end, and look after it when it has failed.
//!
//! [`serve`](Lifecycle::serve) goes on until the entity has nothing more to do or has to wait. What needs the host itself (timers) is put on the agenda, which
//! is gone through when the message of the host has been handled.
//!
//! | stage | when something comes | next |
//! |---|---|---|
//! | asleep | it starts | idle; retrying, if the start failed |
//! | idle | it handles the message | idle; waiting, if the handler has to wait; asleep, if it ended or failed |
//! | waiting | the message is queued | what it was before, when the handler can go on |
//! | retrying | the message is queued | asleep, when the pause is over |
//! | down | the sender gets it back | asleep, when the time is over |

use std::collections::VecDeque;
use std::future::Future;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::{self, Guest, Travelling};
use treewarden_runtime::{
    ActorRef, DeadLetterReason, ExitReason, Occurrence, Panic, Severity, System, Timer,
};

use super::handlers::{Done, DoneTask, Handlers, Task, Work};
use super::order::Order;
use super::resident::{Resident, Stage};
use crate::config::Config;
use crate::context::{EntityContext, EntityTimer, NewTimer, Wishes};
use crate::entity::{EndReason, Entity};
use crate::failures::Recovery;
use crate::figures::Figures;
use crate::gate::Gates;
use crate::handle::{Entities, Station};
use crate::kind::{Behaviour, ShardChange};
use crate::plumbing::{Letter, ReplyGuard, Session};
use crate::ticket::Ticket;

/// An entity handles so many messages in a row; then others have their turn.
const IN_A_ROW: usize = 64;
/// When so many messages wait in the queues of all entities of a host, senders wait until half of them have gone.
const QUEUED_MAX: usize = 64 << 10;

type LetterOf<E> = Letter<<E as Entity>::Key, <E as Entity>::Msg>;

/// See the [module](self).
pub(super) struct Lifecycle<E: Entity, F, R> {
    pub(super) handlers: Handlers<E, F, R>,
    pub(super) config: Arc<Config>,
    behaviour: Behaviour<E>,
    entities: Entities<E::Key, E::Msg>,
    /// Lent to the handler that comes next, which spares two atomic operations.
    lent: Option<Entities<E::Key, E::Msg>>,
    host: usize,
    pub(super) system: System,
    /// The session under which the shards were opened, if they can expire.
    pub(super) session: Option<Arc<dyn Session>>,
    /// Whether entities handle one message at a turn.
    pub(super) takes_turns: bool,
    pub(super) agenda: Vec<Deferred<E>>,
    /// Those who have something to do, but too many handlers wait.
    pub(super) line: VecDeque<(u64, E::Key)>,
    /// Hashes of those who have started since the limits were looked at.
    pub(super) newcomers: Vec<u64>,
    has_limits: bool,
    /// Whether some take more memory than before.
    pub(super) has_grown: bool,
    /// How many are on their way to sleep, to make room.
    pub(super) leaving: usize,
    queued: usize,
    is_closed: bool,
    /// The current tick.
    pub(super) now: u16,
}

/// What only the host itself can do.
pub(super) enum Deferred<E: Entity> {
    SetTimer(u64, E::Key, NewTimer<E::Msg>),
    LookAfter(Duration, u64, E::Key),
    /// Looks for idle ones from now on.
    Tick,
}

impl<E: Entity, F, R> Lifecycle<E, F, R> {
    /// Tells the user that a shard has come or gone.
    pub(super) fn tell_of_shard(&self, change: ShardChange) {
        if let Some(watch) = &self.behaviour.watch_shards
            && catch_unwind(AssertUnwindSafe(|| watch(change))).is_err()
        {
            tracing::error!(kind = %self.entities.kind(), ?change, "what watches shards panicked");
        }
    }

    /// What senders know of this host.
    #[inline]
    pub(super) fn station(&self) -> &Station<E::Key, E::Msg> {
        &self.entities.inner.stations[self.host]
    }

    #[inline]
    pub(super) fn figures(&self) -> &Figures {
        &self.station().figures
    }

    pub(super) fn gates(&self) -> &Gates {
        &self.station().gates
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
    pub(super) fn can_go_on(&self, of: &Resident<E>) -> bool {
        of.can_go_on() && !self.has_expired()
    }

    /// Makes a dead letter of a message.
    #[cold]
    pub(super) fn discard(&self, letter: LetterOf<E>, reason: DeadLetterReason) {
        let Letter {
            key,
            message,
            travelling,
            ..
        } = letter;
        let path = || self.entities.path_of(&key);
        guest::discard(&self.system, path, message, travelling, reason);
    }
}

impl<E, F, R> Lifecycle<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    pub(super) fn new(
        run: R,
        myself: ActorRef<Order<E::Key, E::Msg>>,
        (entities, host): (Entities<E::Key, E::Msg>, usize),
        config: Arc<Config>,
        behaviour: Behaviour<E>,
    ) -> Self {
        let system = myself.system().clone();
        let elsewhere = entities.inner.elsewhere.as_ref();
        Self {
            session: elsewhere.and_then(|elsewhere| elsewhere.session()),
            handlers: Handlers::new(run, myself),
            has_limits: config.awake_max.is_some() || config.memory_max.is_some(),
            config,
            behaviour,
            entities,
            lent: None,
            host,
            system,
            takes_turns: false,
            agenda: Vec::new(),
            line: VecDeque::new(),
            newcomers: Vec::new(),
            has_grown: false,
            leaving: 0,
            queued: 0,
            is_closed: false,
            now: 0,
        }
    }

    /// Has an entity do what there is for it, until it has to wait or nothing is left. `next` is a message that has just come.
    #[inline]
    pub(super) fn serve(
        &mut self,
        of: &mut Resident<E>,
        token: Token,
        mut next: Option<LetterOf<E>>,
    ) {
        // Those in the queue came before it.
        if of.has_queue()
            && let Some(letter) = next.take()
        {
            self.enqueue(of, letter);
        }
        if !self.is_crowded() {
            // The start of an entity is a turn of its own.
            let mut left = match self.takes_turns {
                true => 1 + usize::from(matches!(of.stage, Stage::Asleep)),
                false => IN_A_ROW,
            };
            while left > 0 && self.step(of, token, &mut next) {
                left -= 1;
            }
        }
        if let Some(letter) = next {
            self.enqueue(of, letter);
        }
        if of.extra.is_some() {
            if self.can_go_on(of) {
                self.line_up(of);
            }
            of.tidy();
        }
    }

    /// Has a message wait for the turn of its entity.
    pub(super) fn defer(&mut self, of: &mut Resident<E>, letter: LetterOf<E>) {
        self.enqueue(of, letter);
        if of.can_go_on() {
            self.line_up(of);
        }
    }

    /// Whether as many handlers wait as may.
    #[inline]
    pub(super) fn is_crowded(&self) -> bool {
        self.handlers.waiting() >= self.config.waiting_max
    }

    /// Has it do one thing. `false`: there is nothing that it could do now.
    #[inline]
    fn step(&mut self, of: &mut Resident<E>, token: Token, next: &mut Option<LetterOf<E>>) -> bool {
        match &of.stage {
            Stage::Waiting | Stage::Retrying | Stage::Down => return false,
            Stage::Asleep => {
                let has_work = next.is_some() || of.has_queue();
                return has_work && !self.has_expired() && self.start(of, token);
            }
            Stage::Idle(_) => {}
        }
        if let Some(extra) = &mut of.extra
            && let Some(reason) = extra.ends.take()
        {
            // Otherwise the message that caused the activation would cause the next one.
            if mem::take(&mut extra.stopped_at_start)
                && let Some(letter) = next.take().or_else(|| self.dequeue(of))
            {
                self.discard(letter, DeadLetterReason::Stopped);
            }
            return self.end(of, token, reason);
        }
        // The messages stay queued until the shard is closed, and then move to its next owner.
        if self.session.is_some() && (next.is_some() || of.has_queue()) && self.has_expired() {
            return false;
        }
        let letter = match next.take() {
            Some(letter) => letter,
            None => match self.dequeue(of) {
                Some(letter) => letter,
                None => return false,
            },
        };
        if letter.travelling.is_expired() {
            self.discard(letter, DeadLetterReason::Expired);
            return true;
        }
        // The ticket of a forwarded message is claimed when the actor receives it.
        let ticket = Ticket::of(letter.travelling.get()).filter(|_| !E::FORWARDS);
        if ticket.as_ref().is_some_and(|ticket| !ticket.start()) {
            self.discard(letter, DeadLetterReason::Stale);
            return true;
        }
        let Letter {
            key,
            message,
            travelling,
            guard,
        } = letter;
        if let Some(session) = &self.session {
            guard.bind(session);
        }
        let Stage::Idle(entity) = mem::replace(&mut of.stage, Stage::Waiting) else {
            unreachable!("it was looked at above");
        };
        let task = match ticket {
            None => Task::Handle(message),
            Some(_) => Task::Remind(message),
        };
        self.begin(of, entity, token, (key, travelling), task)
    }

    #[cold]
    fn start(&mut self, of: &mut Resident<E>, token: Token) -> bool {
        match catch_unwind(AssertUnwindSafe(|| (self.behaviour.factory)(&of.key))) {
            Ok(entity) => {
                of.stage = Stage::Waiting;
                let key = (of.key.clone(), Travelling::default());
                self.begin(of, entity, token, key, Task::Start)
            }
            Err(payload) => {
                let reason = ExitReason::Panicked(Panic::from_payload(payload));
                self.failed(of, Work::Starting, reason);
                true
            }
        }
    }

    /// Starts an entity without a message.
    pub(super) fn wake(&mut self, of: &mut Resident<E>, token: Token) {
        if matches!(of.stage, Stage::Asleep) {
            self.start(of, token);
            self.serve(of, token, None);
        }
    }

    /// Ends an entity that has nothing in hand; one that has ends after that.
    pub(super) fn end(&mut self, of: &mut Resident<E>, token: Token, reason: EndReason) -> bool {
        match mem::replace(&mut of.stage, Stage::Waiting) {
            Stage::Idle(entity) => {
                let key = (of.key.clone(), Travelling::default());
                self.begin(of, entity, token, key, Task::End(reason))
            }
            stage => {
                if matches!(stage, Stage::Waiting) {
                    of.extra().ends = Some(reason);
                }
                of.stage = stage;
                false
            }
        }
    }

    /// `false`: it has to wait.
    #[inline]
    fn begin(
        &mut self,
        of: &mut Resident<E>,
        entity: E,
        token: Token,
        (key, travelling): (E::Key, Travelling),
        task: Task<E::Msg>,
    ) -> bool {
        let stashed = of.extra.as_deref().map_or(0, |extra| extra.stash.len());
        let guest = Guest::new(self.entities.guest(of.hash), &travelling);
        let cx = EntityContext {
            key,
            entities: self.lent.take().unwrap_or_else(|| self.entities.clone()),
            travelling,
            token,
            stash_room: self.config.queue.saturating_sub(stashed) as u32,
            wishes: None,
        };
        let work = task.work::<E>();
        let whose = (of.hash, &of.key);
        match self.handlers.begin(whose, guest, entity, cx, task) {
            Some(done) => {
                self.settle(of, work, done);
                true
            }
            None => {
                self.figures().waiting.set(self.handlers.waiting() as u64);
                false
            }
        }
    }

    /// An entity has done something: what follows.
    #[inline]
    pub(super) fn settle(
        &mut self,
        of: &mut Resident<E>,
        work: Work,
        done: Result<Done<E>, Panic>,
    ) {
        let Done { entity, cx, task } = match done {
            Ok(done) => done,
            Err(panic) => {
                if work != Work::Starting {
                    self.forget_state(of);
                }
                return self.failed(of, work, ExitReason::Panicked(panic));
            }
        };
        let EntityContext {
            entities,
            travelling,
            wishes,
            ..
        } = cx;
        self.lent = Some(entities);
        match task {
            DoneTask::Handled(Ok(())) => {
                travelling.handled();
                self.figures().handled.add(1);
                of.note_use(self.now);
                self.weigh(of, &entity);
                of.stage = Stage::Idle(entity);
            }
            DoneTask::Handled(Err(failure)) => {
                let extra = of.extra();
                extra.ends = Some(EndReason::Failed(failure));
                extra.failed_at = Some(work);
                of.stage = Stage::Idle(entity);
            }
            DoneTask::Started(Ok(())) => {
                self.has_started(of);
                if wishes.as_ref().is_some_and(|wishes| wishes.stops) {
                    of.extra().stopped_at_start = true;
                }
                self.weigh(of, &entity);
                of.stage = Stage::Idle(entity);
            }
            DoneTask::Started(Err(failure)) => {
                self.drop_state(entity);
                return self.failed(of, work, ExitReason::Failed(failure));
            }
            DoneTask::Ended(reason) => {
                self.drop_state(entity);
                self.forget_state(of);
                return match reason {
                    EndReason::Failed(failure) => {
                        let work = of.extra().failed_at.take().unwrap_or(work);
                        self.failed(of, work, ExitReason::Failed(failure));
                    }
                    reason => {
                        self.figures().note_end(&reason);
                        of.stage = Stage::Asleep;
                    }
                };
            }
        }
        if let Some(wishes) = wishes {
            self.grant(of, *wishes);
        }
    }

    fn has_started(&mut self, of: &mut Resident<E>) {
        let figures = self.figures();
        figures.started.add(1);
        figures.awake.add(1);
        let is_first = figures.awake.get() == 1;
        (of.used_at, of.uses) = (self.now, 0);
        if let Some(extra) = &mut of.extra {
            extra.failures.has_started();
        }
        if is_first && self.config.idle_after.is_some() {
            self.agenda.push(Deferred::Tick);
        }
        if self.has_limits {
            self.newcomers.push(of.hash);
        }
    }

    #[inline]
    fn weigh(&mut self, of: &mut Resident<E>, entity: &E) {
        let bytes = u32::try_from(entity.memory()).unwrap_or(u32::MAX);
        if bytes != of.memory_bytes {
            let before = mem::replace(&mut of.memory_bytes, bytes);
            self.has_grown |= bytes > before && self.config.memory_max.is_some();
            let memory = &self.figures().memory_bytes;
            memory.add(bytes.into());
            memory.subtract(before.into());
        }
    }

    /// Its state is gone, and what belonged to that ends with it.
    pub(super) fn forget_state(&mut self, of: &mut Resident<E>) {
        let figures = self.figures();
        figures.awake.subtract(1);
        let bytes = mem::take(&mut of.memory_bytes);
        figures.memory_bytes.subtract(bytes.into());
        let Some(extra) = &mut of.extra else {
            return;
        };
        extra.stopped_at_start = false;
        for (_, timer) in extra.timers.drain(..) {
            cancel(timer);
        }
        for letter in mem::take(&mut extra.stash) {
            self.discard(letter, DeadLetterReason::Stashed);
        }
    }

    /// Drops the user's state; its destructor may panic.
    fn drop_state(&self, entity: E) {
        if let Err(payload) = catch_unwind(AssertUnwindSafe(|| drop(entity))) {
            let panic = Panic::from_payload(payload);
            tracing::error!(kind = %self.entities.kind(), %panic, "the state of an entity panicked when it was dropped");
        }
    }

    /// An entity failed, and has no state any more.
    #[cold]
    fn failed(&mut self, of: &mut Resident<E>, work: Work, reason: ExitReason) {
        let limit = self.config.failures;
        let is_permanent = matches!(&reason, ExitReason::Failed(failure) if failure.is_permanent());
        let (now, was_starting) = (Instant::now(), work == Work::Starting);
        let extra = of.extra();
        let verdict = match work {
            // A reminder has its own limit, and must not make the entity unavailable.
            Work::Reminding(_) => Recovery::StartAnew,
            _ => extra.failures.note(now, limit, was_starting, is_permanent),
        };
        self.figures().failed.add(1);
        let look_after = match verdict {
            Recovery::StartAnew => {
                of.stage = Stage::Asleep;
                limit.within
            }
            Recovery::TryAgainAfter(pause) => {
                extra.rests_until = Some(now + pause);
                of.stage = Stage::Retrying;
                pause
            }
            Recovery::Down(time) => {
                extra.rests_until = Some(now + time);
                of.stage = Stage::Down;
                self.take_down(of);
                time
            }
        };
        self.tell_of_failure(&of.key, work, &reason, verdict);
        let look = Deferred::LookAfter(look_after, of.hash, of.key.clone());
        self.agenda.push(look);
    }

    /// Nothing is taken for it for a time.
    fn take_down(&mut self, of: &mut Resident<E>) {
        self.gates().shut(of.hash);
        self.figures().down.add(1);
        let queue = mem::take(&mut of.extra().queue);
        of.extra().is_full = false;
        self.note_dequeued(queue.len());
        for letter in queue {
            self.discard(letter, DeadLetterReason::Stopped);
        }
    }

    /// Forgets the failures of an inactive entity whose shard is closing. They would keep its entry
    /// in the table, and so the shard open, until the deadline.
    pub(super) fn forget_failures(&mut self, of: &mut Resident<E>) {
        match of.stage {
            Stage::Idle(_) | Stage::Waiting => return,
            Stage::Down => {
                self.gates().open(of.hash);
                self.figures().down.subtract(1);
            }
            Stage::Asleep | Stage::Retrying => {}
        }
        (of.stage, of.extra) = (Stage::Asleep, None);
    }

    /// The time has come to look at one that failed.
    pub(super) fn look_at(&mut self, of: &mut Resident<E>, token: Token) {
        let (now, limit) = (Instant::now(), self.config.failures);
        let extra = of.extra();
        // It has failed again since, and is looked at later.
        if extra.rests_until.is_some_and(|until| now < until) {
            return;
        }
        extra.rests_until = None;
        extra.failures.forget(now, limit);
        match of.stage {
            Stage::Down => {
                self.gates().open(of.hash);
                self.figures().down.subtract(1);
                of.stage = Stage::Asleep;
            }
            Stage::Retrying => of.stage = Stage::Asleep,
            Stage::Asleep | Stage::Idle(_) | Stage::Waiting => {}
        }
        self.serve(of, token, None);
    }

    /// Does what a handler has called for.
    #[cold]
    fn grant(&mut self, of: &mut Resident<E>, wishes: Wishes<E::Msg>) {
        let (hash, key) = (of.hash, of.key.clone());
        let extra = of.extra();
        if wishes.stops && extra.ends.is_none() {
            extra.ends = Some(EndReason::Stopped);
        }
        for cancelled in wishes.cancelled {
            take_timer(&mut extra.timers, cancelled);
        }
        for new in wishes.timers {
            extra.timers.push((new.timer, None));
            self.agenda.push(Deferred::SetTimer(hash, key.clone(), new));
        }
        let stashed = wishes.stashed.into_iter();
        let mut stashed: VecDeque<_> = stashed
            .map(|(message, travelling)| Letter {
                key: key.clone(),
                message,
                travelling,
                // It was bound when the entity received the message.
                guard: ReplyGuard::default(),
            })
            .collect();
        if let Some(count) = wishes.unstash {
            let later = stashed.split_off(count);
            extra.stash.append(&mut stashed);
            stashed = later;
            let unstashed = mem::take(&mut extra.stash);
            self.queued += unstashed.len();
            for letter in unstashed.into_iter().rev() {
                extra.queue.push_front(letter);
            }
        }
        extra.stash.append(&mut stashed);
    }

    /// Has a message wait until the entity can handle it.
    pub(super) fn enqueue(&mut self, of: &mut Resident<E>, letter: LetterOf<E>) {
        let (hash, capacity) = (of.hash, self.config.queue);
        if matches!(of.stage, Stage::Down) {
            // It had been sent before the gate was shut.
            return self.discard(letter, DeadLetterReason::Stopped);
        }
        let extra = of.extra();
        extra.queue.push_back(letter);
        if extra.queue.len() >= capacity && !extra.is_full {
            extra.is_full = true;
            self.gates().close(hash);
        }
        self.queued += 1;
        self.figures().queued.set(self.queued as u64);
        if self.queued >= QUEUED_MAX && !self.is_closed {
            self.is_closed = true;
            self.gates().close_host();
        }
    }

    fn dequeue(&mut self, of: &mut Resident<E>) -> Option<LetterOf<E>> {
        let extra = of.extra.as_mut()?;
        let letter = extra.queue.pop_front()?;
        if extra.is_full {
            if extra.queue.is_empty() {
                extra.is_full = false;
                self.gates().open(of.hash);
            } else {
                let has_room = extra.queue.len() < self.config.queue;
                self.gates().note_taken(of.hash, has_room);
            }
        }
        self.note_dequeued(1);
        Some(letter)
    }

    pub(super) fn note_dequeued(&mut self, count: usize) {
        self.queued -= count;
        self.figures().queued.set(self.queued as u64);
        if self.is_closed && self.queued <= QUEUED_MAX / 2 {
            self.is_closed = false;
            self.gates().open_host();
        }
    }

    /// Whether a message has left something to do for the host.
    #[inline]
    pub(super) fn has_more(&self) -> bool {
        self.handlers.is_woken() || !self.agenda.is_empty() || self.needs_room()
    }

    /// Whether more may be awake than is allowed.
    #[inline]
    pub(super) fn needs_room(&self) -> bool {
        self.has_limits && (self.has_grown || !self.newcomers.is_empty())
    }

    /// Whether others have to go to sleep.
    pub(super) fn is_over(&self) -> bool {
        let (config, figures) = (&self.config, self.figures());
        let leaving = self.leaving as u64;
        let awake = figures.awake.get().saturating_sub(leaving);
        let is_above =
            |limit: Option<u64>, value| limit.is_some_and(|limit| value > config.part(limit));
        let has_others = awake > 1;
        is_above(config.awake_max.map(|max| max as u64), awake)
            || (has_others
                && leaving == 0
                && is_above(config.memory_max, figures.memory_bytes.get()))
    }

    fn line_up(&mut self, of: &mut Resident<E>) {
        let extra = of.extra();
        if !mem::replace(&mut extra.is_lined_up, true) {
            self.line.push_back((of.hash, of.key.clone()));
            if !self.is_crowded() {
                self.handlers.raise_alarm();
            }
        }
    }

    fn tell_of_failure(&self, key: &E::Key, work: Work, reason: &ExitReason, verdict: Recovery) {
        let path = self.entities.path_of(key);
        let (while_, label) = match work {
            Work::Starting => ("while it started", None),
            Work::Handling(label) | Work::Reminding(label) => ("in a handler", Some(label)),
            Work::Ending => ("while it ended", None),
        };
        let follows = match verdict {
            Recovery::StartAnew => "it starts anew with its next message".into(),
            Recovery::TryAgainAfter(pause) => format!("it tries again in {pause:?}"),
            Recovery::Down(time) => {
                format!("it failed too often and takes no messages for {time:?}")
            }
        };
        tracing::warn!(%path, %reason, handling = label, "an entity failed {while_}; {follows}");
        self.system.tell_event(|| {
            let text = format!("{reason}; {follows}");
            let mut occurrence = Occurrence::new(path, "entity.failed", text)
                .severity(Severity::Warn)
                .reason(reason.kind());
            occurrence.handling = label;
            occurrence
        });
    }
}

/// Cancels a timer, if it is there.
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

fn cancel(timer: Option<Timer>) {
    if let Some(timer) = timer {
        timer.cancel();
    }
}
