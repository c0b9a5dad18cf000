//! [`Dispatcher`]: the driver of a scheduler. It makes the attempts and stores their outcomes.
//!
//! A queue is *external* if its attempts call an outside system, as those of outboxes and
//! activities do. It is also *long* if they can run for hours, as those of activities can. A
//! *round* is an attempt of a receiver's oldest message, with later ones that are sent ahead.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{AbortHandle, abortable};
use futures_util::stream::FuturesOrdered;
use futures_util::{FutureExt, StreamExt};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep_until};
use treewarden_base::task;
use treewarden_persistence::AppendError;
use treewarden_persistence::outbox::Outbox;
use treewarden_persistence::outbox::plumbing::{self, Begin, DONE, TRIED, Unwritten, numbers};
use treewarden_resilience::Dice;
use treewarden_runtime::Failure;

use super::attempt::{Attempt, Departure};
use super::compaction::Compactor;
use super::handover;
use super::kinds::{Attempting, Work, work_of};
use crate::base::Now;
use crate::node::Shared;
use crate::protocol::{
    Attempted, Cause, Envelope, Handover, Message, Progress, Record, Sender, envelope, failure,
};
use crate::scheduler::{Delivered, Next, Round, Selected, Terms, ToStore, sender_id};
use crate::tables::{Busy, Messaging, Mover, Phase, Queue, RangeState, damage, payload_ahead};

/// The pause after a full disk.
const PAUSE: Duration = Duration::from_secs(1);
/// A round takes no further message once it has this size.
const ROUND_BYTES: usize = 64 << 10;
/// What the log says about an outside call that keeps failing.
const LIMITED_RETRIES: &str = "is retried within the limits of its options";

/// The attempts of a round, in order. They send their requests when they are first polled.
type Attempts = FuturesOrdered<Attempting>;

/// The next outcome of a round.
struct Step {
    round: Round,
    id: u64,
    attempted: Attempted,
    /// The other attempts, if the round has several.
    rest: Option<Attempts>,
}

impl Step {
    fn only(round: Round, id: u64, attempted: Attempted) -> Self {
        Self {
            round,
            id,
            attempted,
            rest: None,
        }
    }

    async fn next(round: Round, id: u64, mut rest: Attempts) -> Self {
        // Requests that yield to the runtime could be sent out of order, and would be declined.
        let next = unconstrained(rest.next()).await;
        let attempted = next.expect("each message of a round has an attempt");
        Self {
            rest: Some(rest),
            ..Self::only(round, id, attempted)
        }
    }
}

struct Dispatcher<'a> {
    shared: &'a Arc<Shared>,
    state: &'a RangeState,
    queue: &'a Arc<Queue>,
    departure: &'a Departure,
    name: Arc<str>,
    terms: Terms,
    work: &'static dyn Work,
    /// It is set while there are outside calls whose outcomes are not durable.
    busy: Option<Busy>,
    journals: Outbox<()>,
    dice: Dice,
    /// The attempts that are not part of `rounds`.
    attempts: JoinSet<(u64, Attempted)>,
    /// They let an operator interrupt the outside calls among those.
    aborts: BTreeMap<u64, AbortHandle>,
    /// Until when the attempt of each activity that has ended can still run on an earlier owner.
    orphans: BTreeMap<u64, Instant>,
    rounds: JoinSet<Step>,
    delivered: Delivered,
    unwritten: Unwritten,
}

/// Delivers the records of a queue until the store fails, or its calls have been handed over.
pub(super) async fn run(
    shared: &Arc<Shared>,
    state: &RangeState,
    queue: &Arc<Queue>,
    departure: &Departure,
) -> Result<(), Failure> {
    // The scheduler outlives its dispatchers. `restart` makes the records ready again whose
    // attempts were dropped with the previous one.
    let (kind, name, terms) = queue.with(|queue, _| {
        queue.restart(Instant::now().into_std());
        (queue.kind, queue.name.clone(), queue.terms)
    });

    let mut dispatcher = Dispatcher {
        shared,
        state,
        queue,
        departure,
        name,
        terms,
        work: work_of(kind),
        busy: None,
        journals: state.journals_of(queue),
        dice: Dice::unseeded(),
        attempts: JoinSet::new(),
        aborts: BTreeMap::new(),
        orphans: BTreeMap::new(),
        rounds: JoinSet::new(),
        delivered: Delivered::default(),
        unwritten: Unwritten::default(),
    };
    dispatcher.serve(Mover::of(shared, state, queue)).await
}

/// Submits the deferred events, so that the next owner need not repeat their messages.
impl Drop for Dispatcher<'_> {
    fn drop(&mut self) {
        let ids = std::mem::take(&mut self.delivered.ids);
        if !ids.is_empty() {
            self.write(ids, Instant::now());
        }
    }
}

impl Dispatcher<'_> {
    /// Starts the attempts that are due and stores their outcomes, until an error or the handover
    /// of an external queue. Only the queue of timers has a `mover`, which moves timers to and from
    /// disk.
    async fn serve(&mut self, mut mover: Option<Mover<'_>>) -> Result<(), Failure> {
        let queue = self.queue;
        let holds = &self.state.holds;
        let is_external = self.terms.is_external;

        // No attempt may start before the pauses and handovers are known, and before the writes of
        // an earlier dispatcher have been applied.
        holds.load().await?;
        queue.settle().await?;

        let mut compactor = Compactor {
            queue,
            first: queue.journal.first_sequence(),
            delete_at: None,
        };
        self.count_dead_letters().await?;

        // The store does not fence outside calls, and an evicted owner may still be making some.
        if is_external {
            tokio::select! {
                biased;
                () = self.shared.agreement.until_exclusive(self.state.range) => {}
                () = self.departure.started() => {}
            }
        }

        let drain = &self.shared.get::<Messaging>().drain;
        // Its deadline rarely changes, so it is not registered again in each iteration.
        let mut timer = Box::pin(sleep_until(Instant::now()));
        let mut upgraded = Box::pin(self.shared.formats.upgraded());
        loop {
            // The changes are applied before the handover, so that the next owner gets the latest
            // retries. Only an external queue is handed over. The worker drops the dispatchers of
            // the other queues when the range leaves.
            if is_external {
                self.apply_changes();
            }
            if is_external && self.departure.has_started() {
                return Box::pin(self.hand_over()).await;
            }

            // Messages and timers continue during a drain. Their pauses apply to entities, and
            // `begin` checks those for each record.
            let is_draining = is_external && drain.has_started();
            let is_paused =
                is_external && holds.read(|holds| holds.stored.paused.contains(&*self.name));
            let may_begin = !is_draining && !is_paused;
            if may_begin {
                self.begin().await?;
                let now = Instant::now().into_std();
                for (id, error) in queue.with(|queue, _| queue.check_stuck(now)) {
                    self.log_stuck(id, &error, LIMITED_RETRIES);
                }
            }

            let now = Instant::now();
            let delivered = self.delivered.take_due(now);
            self.write(delivered, now);
            let (move_at, awaits_upgrade) = match &mut mover {
                Some(mover) => (mover.step(self.dice.roll()).await?, !mover.may_evict),
                None => (None, false),
            };

            // Returning the error would drop the running activities, so compaction is retried
            // later.
            match compactor.compact().await {
                Err(_) if self.has_long_attempts() => {
                    compactor.delete_at = Some(Instant::now() + PAUSE)
                }
                compacted => compacted?,
            }

            // A drain waits for `busy`, so it is held until the outcomes of all calls are durable.
            if self.attempts.is_empty() && !self.unwritten.is_writing() {
                self.busy = None;
            }

            // A record that may not start must not set the timer, or the loop would spin.
            let next_at = queue.with(|queue, _| queue.next_at());
            let next_at = next_at.filter(|_| may_begin).map(Instant::from_std);
            let write_at = [self.delivered.due_at(), self.unwritten.next_at()];
            let times = [next_at, move_at, compactor.delete_at];
            let wake_at = times.into_iter().chain(write_at).flatten().min();
            if let Some(at) = wake_at.filter(|at| *at != timer.deadline()) {
                timer.as_mut().reset(at);
            }

            tokio::select! {
                Some(ended) = self.attempts.join_next() => {
                    let (id, attempted) = ended?;
                    self.aborts.remove(&id);
                    self.finish(id, attempted).await?;
                }
                Some(step) = self.rounds.join_next() => self.continue_round(step?).await?,
                written = self.unwritten.written() => match written {
                    Err(AppendError::Full(_)) => self.unwritten.wait_until(Instant::now() + PAUSE),
                    written => {
                        written?;
                        queue.catch_up().await?;
                        if is_external {
                            self.forget_handovers().await;
                        }
                    }
                },
                () = queue.woken() => {
                    queue.settle().await?;

                    // An activity ends with an event of its entity, and not with a write of this
                    // dispatcher.
                    if self.terms.is_long {
                        self.forget_handovers().await;
                    }
                }

                // The remaining branches only repeat the loop. The mover needs the upgraded format
                // before it can move timers to disk.
                () = &mut upgraded, if awaits_upgrade => {}
                () = &mut timer, if wake_at.is_some() => {}
                () = self.departure.started(), if is_external => {}
                // The drain returns to this phase if its child is restarted.
                () = drain.until(|phase| phase == Phase::Running), if is_draining => {}
            }
        }
    }

    /// Reads the number of dead letters, if this kind of queue has any.
    async fn count_dead_letters(&mut self) -> Result<(), Failure> {
        let queue = self.queue;
        if self.terms.has_dead_letters {
            match plumbing::count_dead(&self.journals).await {
                Ok(dead) => queue.with(|queue, _| queue.dead_letters = dead),
                // The pending records do not need the dead letters.
                Err(error) => damage::report_dead(self.state, &self.name, error)?,
            }
        }
        Ok(())
    }

    /// Queues the changed retries for writing, and drops the calls that an operator has interrupted.
    fn apply_changes(&mut self) {
        let (events, interrupted) = self.queue.with(|pending, _| {
            (
                pending.take_unsaved(Now::read()),
                std::mem::take(&mut pending.interrupted),
            )
        });
        for event in events {
            self.unwritten.push(TRIED, event);
        }
        interrupted
            .iter()
            .filter_map(|id| self.aborts.get(id))
            .for_each(AbortHandle::abort);
    }

    /// Starts to write the pending outcomes, including those of the `delivered` messages.
    fn write(&mut self, delivered: Vec<u64>, now: Instant) {
        for id in delivered {
            self.unwritten.push(DONE, numbers(&[id]));
        }
        plumbing::write(&mut self.unwritten, &self.journals, now);
    }

    /// Returns whether an error must not end this dispatcher yet, because that would drop attempts.
    fn has_long_attempts(&self) -> bool {
        self.terms.is_long && !self.attempts.is_empty() && !self.queue.journal.store().has_failed()
    }

    /// Writes what the next owner needs in order not to repeat a call. The calls continue.
    async fn hand_over(&mut self) -> Result<(), Failure> {
        let holds = &self.state.holds;
        let name = &*self.name;
        let limit = self.work.handover_limit(self.shared, name);

        let mut own = Vec::new();
        for id in self.queue.with(|queue, _| queue.in_flight()) {
            own.extend(holds.change(|holds| holds.hand_over(name, id, limit)));
        }
        if self.terms.is_long {
            handover::pass_on_leases(holds, self.queue, name, &own);
        }

        // The task starts before the write. If the write fails or this future is dropped, the
        // handovers may still be stored, and the task must withdraw them.
        let (stored, is_stored) = oneshot::channel();
        let calls = handover::Calls {
            shared: self.shared.clone(),
            range: self.state.range,
            outbox: name.into(),
            own,
            attempts: std::mem::take(&mut self.attempts),
        };
        task::spawn(calls.finish(is_stored, self.shared.get::<Messaging>().drain.calling()));

        let outcomes = async {
            while self.unwritten.is_writing() {
                plumbing::write(&mut self.unwritten, &self.journals, Instant::now());
                self.unwritten.written().await?;
            }
            Ok(())
        };
        tokio::try_join!(holds.save(), outcomes)?;
        // The task has ended if there are no calls.
        let _ = stored.send(());
        Ok(())
    }

    /// Removes the handovers of records that have ended. The cancellation of an activity needs its
    /// handover until the attempt has stopped.
    async fn forget_handovers(&mut self) {
        let holds = &self.state.holds;
        let name = &*self.name;
        if self.terms.is_long && holds.read(|holds| holds.stored.handovers.is_empty()) {
            return;
        }
        let now = Instant::now();
        let limit = self.work.handover_limit(self.shared, name);
        self.queue.with(|queue, _| {
            let mut is_needed = |handover: &Handover| {
                handover.outbox != name
                    || queue.records.contains(handover.id)
                    || (self.terms.is_long
                        && handover.outcome.is_none()
                        && now < *self.orphans.entry(handover.id).or_insert(now + limit))
            };
            if !holds.read(|holds| holds.stored.handovers.iter().all(&mut is_needed)) {
                holds.change(|holds| holds.stored.handovers.retain(is_needed));
            }
        });
        // The next write includes this change.
        drop(Box::pin(holds.save()).await);
    }

    /// Starts all attempts that may start now.
    async fn begin(&mut self) -> Result<(), Failure> {
        let queue = self.queue;
        let holds = &self.state.holds;
        loop {
            // A resume takes the queue's lock too, so it cannot miss a record that is being parked.
            let is_paused = |entity: &str| holds.read(|holds| holds.is_paused(entity));
            let random = self.dice.roll();
            match queue.with(|queue, _| queue.next(Now::read(), random, is_paused)) {
                Next::Attempt(selected) => self.start(selected).await?,
                Next::Parked => tokio::task::coop::consume_budget().await,
                Next::Idle => return Ok(()),
            }
        }
    }

    /// Reads the payload of a selected record and spawns its attempt, or the attempts of its round.
    async fn start(&mut self, selected: Selected) -> Result<(), Failure> {
        let id = selected.begin.id;
        let queued = match payload_ahead(self.queue, id).await {
            // Returning the error would drop the running activities, so only this record waits.
            Err(error) if self.has_long_attempts() => {
                return self.finish(id, failure(Cause::Waiting, error)).await;
            }
            queued => queued?,
        };
        let Some(queued) = queued else {
            // The record has ended, but the scheduler has begun its round, which needs an outcome.
            if let Some((round, ..)) = selected.round {
                let step = Step::only(round, id, Attempted::Cancelled);
                self.continue_round(step).await?;
            }
            return Ok(());
        };

        if self.terms.is_external && self.busy.is_none() {
            self.busy = Some(self.shared.get::<Messaging>().drain.calling());
        }
        let attempt = Attempt {
            shared: self.shared.clone(),
            holds: self.state.holds.clone(),
            queue: self.name.clone(),
            timeline: self.queue.journal.store().timeline(),
            departure: self.departure.clone(),
            begin: selected.begin,
            failures: selected.failures,
            suspicion: selected.suspicion,
            queued,
            sender: selected.sender,
            after: None,
            progress: Progress::default(),
        };

        match selected.round {
            Some((round, progress, ahead)) => {
                self.start_round(attempt, round, progress, ahead).await?
            }
            // An operator can interrupt an outside call, for which `apply_changes` uses `aborts`.
            // `NotStarted` makes its record ready again without counting a failure.
            None if self.terms.is_external => {
                let (attempt, abort) = abortable(self.work.attempt(attempt, self.state));
                self.aborts.insert(id, abort);
                self.attempts.spawn(
                    attempt.map(move |outcome| (id, outcome.unwrap_or(Attempted::NotStarted))),
                );
            }
            None => {
                let attempt = self.work.attempt(attempt, self.state);
                self.attempts
                    .spawn(attempt.map(move |outcome| (id, outcome)));
            }
        }
        Ok(())
    }

    /// Sends the first message of a round, and as many of the others as fit.
    ///
    /// Each message tells its receiver which messages to record as finished, so that it recognizes
    /// repeats. That is `progress` for the first message, and `ahead` has it for each ID in
    /// `round.ahead`.
    async fn start_round(
        &mut self,
        first: Attempt,
        mut round: Round,
        progress: Progress,
        ahead: Vec<Progress>,
    ) -> Result<(), Failure> {
        let id = first.begin.id;
        let work = self.work;
        let state = self.state;
        let prepare = |attempt| work.attempt(attempt, state);

        if round.ahead.is_empty() {
            let attempt = prepare(Attempt { progress, ..first });
            self.rounds
                .spawn(attempt.map(move |outcome| Step::only(round, id, outcome)));
            return Ok(());
        }

        // Each message names its predecessor, so the receiver can decline one that arrives early.
        let mut after = id;
        let mut bytes = first.queued.len();
        let mut attempts = Attempts::new();
        attempts.push_back(prepare(Attempt {
            progress,
            ..first.clone()
        }));
        for (&id, progress) in round.ahead.iter().zip(ahead) {
            if bytes >= ROUND_BYTES {
                break;
            }

            // A message that has ended cannot be a predecessor, so the round stops before it.
            let Some(queued) = payload_ahead(self.queue, id).await? else {
                break;
            };
            bytes += queued.len();
            attempts.push_back(prepare(Attempt {
                begin: Begin { id, attempt: 1 },
                queued,
                after: Some(std::mem::replace(&mut after, id)),
                progress,
                ..first.clone()
            }));
        }

        // The round must not wait for the outcomes of messages that did not fit.
        round.ahead.truncate(attempts.len() - 1);
        self.rounds.spawn(Step::next(round, id, attempts));
        Ok(())
    }

    /// Applies the outcomes of a round that are known, and leaves the others to a task.
    async fn continue_round(&mut self, mut step: Step) -> Result<(), Failure> {
        loop {
            self.finish(step.id, step.attempted.clone()).await?;
            let timeout = self.shared.call_timeout;
            let now = Instant::now().into_std();
            let round = &mut step.round;
            let last = &step.attempted;
            let next = self
                .queue
                .with(|queue, _| queue.continue_round(round, last, timeout, now));
            let Some((id, mut rest)) = next.zip(step.rest) else {
                return Ok(());
            };
            let Some(known) = unconstrained(rest.next()).now_or_never().flatten() else {
                self.rounds.spawn(Step::next(step.round, id, rest));
                return Ok(());
            };
            step.id = id;
            step.attempted = known;
            step.rest = Some(rest);
        }
    }

    /// Gives the scheduler the outcome of an attempt, and carries out its decision.
    async fn finish(&mut self, id: u64, attempted: Attempted) -> Result<(), Failure> {
        // The backlog counts a blocked message against its sender, which only the payload names.
        // The scheduler ignores `sender` after any other outcome.
        let mut sender = 0;
        if let Attempted::Failed(Cause::Blocked(_), ..) = attempted
            && let Some(queued) = payload_ahead(self.queue, id).await?
        {
            let message = envelope(&queued).and_then(|envelope| Message::of_envelope(&envelope));
            sender = sender_id(&message.map_err(Failure::boxed)?.from);
        }

        let consequence = match attempted {
            Attempted::Failed(Cause::Unsupported, ..) => "waits for a release that can run it",
            Attempted::Failed(Cause::Quarantined, ..) => "waits until an operator releases it",
            _ if self.terms.is_external => LIMITED_RETRIES,
            _ => "is retried until it succeeds or is discarded",
        };
        let now = Instant::now().into_std();
        let random = self.dice.roll();
        let decision = self
            .queue
            .with(|queue, _| queue.finish(id, attempted, sender, now, random));
        if let Some(error) = decision.stuck {
            self.log_stuck(id, &error, consequence);
        }
        match decision.store {
            None => {}
            // A receiver recognizes a repeated message, so its `done` event only saves an attempt
            // after a restart, and can wait for a larger write. The event of an outside call cannot
            // wait, because the next call in order starts only once it is durable.
            Some(ToStore::Done { may_wait: true }) if self.shared.profile.defers_done => {
                self.delivered.ids.push(id)
            }
            Some(ToStore::Done { .. }) => self.unwritten.push(DONE, numbers(&[id])),

            Some(ToStore::Dead { attempts, error }) => self.give_up(id, attempts, error).await?,
        }
        Ok(())
    }

    fn log_stuck(&self, id: u64, error: &str, consequence: &str) {
        let (what, sender) = self
            .queue
            .with(|queue, _| (queue.target(id), queue.sender(id)));
        let trace_id = sender.and_then(|sender| sender.trace?.id());
        tracing::warn!(
            target: "treewarden::app",
            id = format_args!("{}:{id}", self.state.range), what, error, trace_id,
            "a delivery keeps failing; it {consequence}"
        );
    }

    /// Turns a record into a dead letter.
    async fn give_up(&mut self, id: u64, attempts: u32, error: String) -> Result<(), Failure> {
        let Some(queued) = payload_ahead(self.queue, id).await? else {
            return Ok(());
        };
        let record = envelope(&queued).map_err(Failure::boxed)?;
        let sender = self.queue.with(|queue, _| queue.sender(id));
        tracing::warn!(
            target: "treewarden::app",
            outbox = &*self.name, sender = sender.as_ref().map(|sender| &*sender.from),
            key = format_args!("{:032x}", record.key), attempts, error,
            "a message was not delivered, and is now a dead letter"
        );
        let reason = Sender::reason(sender.as_deref(), &error);
        self.unwritten
            .push_dead(id, &Envelope { attempts, ..record }, &reason);
        self.queue.with(|queue, _| queue.dead_letters += 1);
        Ok(())
    }
}
