//! The driver of a [`Ledger`]: makes its attempts, records their outcomes, and compacts its journal.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesOrdered;
use futures_util::{FutureExt, StreamExt};
use tokio::task::JoinSet;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep_until};
use treewarden_persistence::outbox::Outbox;
use treewarden_persistence::outbox::plumbing::{
    self, AfterFailure, Begin, DONE, Letter, QUEUED, TRIED, Unwritten, VERSION, numbers,
};
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent};
use treewarden_resilience::Dice;
use treewarden_runtime::Failure;

use super::activities::{Link, MOVED_LEASE, without_input};
use super::attempt::{Attempt, Attempted, Cause, failure};
use super::backlog::sender_id;
use super::damage;
use super::delivered::Delivered;
use super::distant::Mover;
use super::drain::{Busy, Phase};
use super::handover;
use super::holds::Holds;
use super::ledger::{Kind, Ledger};
use super::pipeline::Round;
use super::range::{Departure, RangeState};
use super::receipts::Progress;
use super::records::{self, Message, Record};
use super::schedules::CHECK_CLOCK_EVERY;
use super::senders::Note;
use super::table::{Followed, Now};
use super::upkeep::delete_to;
use crate::ranges::Range;
use crate::shared::Shared;

/// The pause after a full disk, or after an open breaker that names no time.
const PAUSE: Duration = Duration::from_secs(1);
/// Finished events are deleted when there are this many, or after this time.
const DELETE_AFTER: (u64, Duration) = (1024, Duration::from_secs(60));
/// The number of events that are read ahead with a letter that is not in memory.
const READ_AHEAD: u64 = 63;
/// The size at which one round of compaction stops copying letters.
const COPIED_BYTES: usize = 1 << 20;
/// The number of stuck letters that are logged for each queue of a range.
const LOGGED_MAX: usize = 3;
/// A round takes no further message once it has this size.
const ROUND_BYTES: usize = 64 << 10;

/// The attempts of a round, in order. They send their requests when they are first polled.
type Outcomes = FuturesOrdered<BoxFuture<'static, (u64, Attempted)>>;

/// A round with its next outcome, and its other attempts if it has several.
type Step = (Round, (u64, Attempted), Option<Outcomes>);

async fn next_step(round: Round, mut outcomes: Outcomes) -> Step {
    // Requests that yield to the scheduler could be sent out of order, and would be declined.
    let next = unconstrained(outcomes.next()).await;
    let next = next.expect("each message of a round has an attempt");
    (round, next, Some(outcomes))
}

struct Courier<'a> {
    shared: &'a Arc<Shared>,
    range: Range,
    state: &'a RangeState,
    ledger: &'a Arc<Followed<Ledger>>,
    timers: &'a Arc<Followed<Ledger>>,
    holds: &'a Arc<Holds>,
    departure: &'a Departure,
    /// It is set while an outbox has calls whose outcomes are not durable.
    busy: Option<Busy>,
    kind: Kind,
    journals: Outbox<()>,
    /// Only the courier of the timers has one.
    mover: Option<Mover<'a>>,
    dice: Dice,
    /// The attempts of timers or of an outbox. Those of messages are part of `rounds`.
    attempts: JoinSet<(u64, Attempted)>,
    rounds: JoinSet<Step>,
    delivered: Delivered,
    unwritten: Unwritten,
    /// The first sequence number of the journal, which only the courier changes.
    first: u64,
    delete_at: Option<Instant>,
    check_clock_at: Option<Instant>,
}

/// Delivers the letters of a ledger until the store fails, or an outbox has been handed over.
pub(super) async fn run(
    shared: &Arc<Shared>,
    state: &RangeState,
    ledger: &Arc<Followed<Ledger>>,
    departure: &Departure,
) -> Result<(), Failure> {
    let kind = ledger.with(|ledger, _| {
        ledger.restart(Instant::now().into_std());
        ledger.kind.clone()
    });
    let mut courier = Courier {
        shared,
        range: state.range,
        state,
        ledger,
        timers: &state.timers,
        holds: &state.holds,
        departure,
        busy: None,
        journals: state.journals_of(ledger),
        mover: (kind == Kind::Timers).then(|| Mover::new(shared, state)),
        kind,
        dice: Dice::unseeded(),
        attempts: JoinSet::new(),
        rounds: JoinSet::new(),
        delivered: Delivered::default(),
        unwritten: Unwritten::default(),
        first: 1,
        delete_at: None,
        check_clock_at: None,
    };
    courier.serve().await
}

/// Submits the deferred events, so that the next owner need not repeat their messages.
impl Drop for Courier<'_> {
    fn drop(&mut self) {
        let ids = std::mem::take(&mut self.delivered.ids);
        if !ids.is_empty() {
            self.write(ids, Instant::now());
        }
    }
}

impl Courier<'_> {
    async fn serve(&mut self) -> Result<(), Failure> {
        self.holds.load().await?;
        self.ledger.settle().await?;
        self.first = self.ledger.journal.first_sequence();
        let (drain, is_outbox) = (&self.shared.messaging().drain, self.kind.is_outbox());
        let is_activity = self.kind.is_activity();
        if is_outbox && !is_activity {
            match plumbing::count_dead(&self.journals).await {
                Ok(dead) => self.ledger.with(|ledger, _| ledger.dead_letters = dead),
                // The pending letters do not need the dead ones.
                Err(error) => damage::report_dead(self.state, &self.kind, error)?,
            }
        }
        // Its deadline rarely changes, so it is not registered again in each iteration.
        let mut nap = Box::pin(sleep_until(Instant::now()));
        let mut upgraded = Box::pin(self.shared.formats.upgraded());
        loop {
            if is_outbox && self.departure.has_started() {
                return Box::pin(self.hand_over()).await;
            }
            let is_draining = is_outbox && drain.has_started();
            let is_paused = is_outbox
                && self
                    .holds
                    .read(|it| it.stored.paused.contains(self.kind.name()));
            let may_begin = !is_draining && !is_paused;
            if may_begin {
                self.begin().await?;
            }
            let now = Instant::now();
            let delivered = self.delivered.take_due(now);
            self.write(delivered, now);
            let (move_at, awaits_upgrade) = match &mut self.mover {
                Some(mover) => (mover.step(self.dice.roll()).await?, !mover.may_evict),
                None => (None, false),
            };
            match self.compact().await {
                Err(_) if self.has_long_attempts() => self.delete_at = Some(Instant::now() + PAUSE),
                compacted => compacted?,
            }
            if self.attempts.is_empty() && !self.unwritten.is_writing() {
                self.busy = None;
            }
            let next_at = self.ledger.with(|ledger, _| ledger.queue.next_at());
            let next_at = next_at.filter(|_| may_begin).map(Instant::from_std);
            let times = [
                next_at,
                move_at,
                self.delivered.due_at(),
                self.unwritten.next_at(),
                self.delete_at,
                self.check_clock_at,
            ];
            let wake_at = times.into_iter().flatten().min();
            if let Some(at) = wake_at.filter(|at| *at != nap.deadline()) {
                nap.as_mut().reset(at);
            }
            tokio::select! {
                Some(ended) = self.attempts.join_next() => {
                    let (id, attempted) = ended?;
                    self.ended(id, attempted).await?;
                }
                Some(step) = self.rounds.join_next() => self.continue_round(step?).await?,
                written = self.unwritten.written() => match written {
                    Err(AppendError::Full(_)) => self.unwritten.wait_until(Instant::now() + PAUSE),
                    written => {
                        written?;
                        self.ledger.catch_up().await?;
                        if is_outbox {
                            self.forget_handovers().await;
                        }
                    }
                },
                () = self.ledger.woken() => {
                    self.ledger.settle().await?;
                    // An entity ends the letters of its activities.
                    if is_activity {
                        self.forget_handovers().await;
                    }
                }
                () = &mut upgraded, if awaits_upgrade => {}
                () = &mut nap, if wake_at.is_some() => {}
                () = self.departure.started(), if is_outbox => {}
                () = drain.until(|phase| phase == Phase::Running), if is_draining => {}
            }
        }
    }

    /// Starts to write the pending outcomes, including those of the `delivered` messages.
    fn write(&mut self, delivered: Vec<u64>, now: Instant) {
        for id in delivered {
            self.unwritten.push(DONE, numbers(&[id]));
        }
        plumbing::write(&mut self.unwritten, &self.journals, now);
    }

    /// Returns whether an error must not end this courier yet, because that would drop activities.
    fn has_long_attempts(&self) -> bool {
        self.kind.is_activity()
            && !self.attempts.is_empty()
            && !self.ledger.journal.store().has_failed()
    }

    /// Writes what the next owner needs in order not to repeat a call. The calls continue.
    async fn hand_over(&mut self) -> Result<(), Failure> {
        let (messaging, name) = (self.shared.messaging(), self.kind.name());
        let outbox = messaging.outboxes.named(name);
        let limit = match self.kind.is_activity() {
            true => MOVED_LEASE,
            false => outbox.map_or(Duration::ZERO, |it| plumbing::timeout_of(&it.options)),
        };
        let mut own = self.ledger.with(|ledger, _| ledger.in_flight());
        self.holds
            .change(|holds| own.retain(|&id| holds.hand_over(name, id, limit)));
        let outcomes = async {
            while self.unwritten.is_writing() {
                plumbing::write(&mut self.unwritten, &self.journals, Instant::now());
                self.unwritten.written().await?;
            }
            Ok(())
        };
        // After an error the calls are cancelled, because the next owner does not wait for them.
        tokio::try_join!(self.holds.save(), outcomes)?;
        tokio::spawn(handover::finish(
            self.shared.clone(),
            (self.range, name.into()),
            own,
            std::mem::take(&mut self.attempts),
            messaging.drain.calling(),
        ));
        Ok(())
    }

    /// Removes the handovers of letters that have ended.
    async fn forget_handovers(&mut self) {
        let name = self.kind.name();
        if self.kind.is_activity() && self.holds.read(|it| it.stored.handovers.is_empty()) {
            return;
        }
        self.ledger.with(|ledger, _| {
            let is_needed =
                |it: &handover::Handover| it.outbox != name || ledger.queue.contains(it.id);
            if !self
                .holds
                .read(|it| it.stored.handovers.iter().all(is_needed))
            {
                self.holds
                    .change(|it| it.stored.handovers.retain(is_needed));
            }
        });
        // The next write includes this change.
        drop(Box::pin(self.holds.save()).await);
    }

    /// Starts all attempts that may start now.
    async fn begin(&mut self) -> Result<(), Failure> {
        loop {
            let (now, random) = (Instant::now().into_std(), self.dice.roll());
            let next = self.ledger.with(|ledger, _| {
                self.check_clock_at = (!ledger.wall_timers.is_empty()).then(|| {
                    ledger.follow_clock(Now::read());
                    let planned = self.check_clock_at.filter(|at| at.into_std() > now);
                    planned.unwrap_or(Instant::from_std(now) + CHECK_CLOCK_EVERY)
                });
                let (begin, progress) = ledger.begin(now, random)?;
                // A resume takes the ledger's lock too, so it cannot miss this letter.
                let entity = ledger.entity(begin.id);
                if entity.is_some_and(|entity| self.holds.read(|it| it.is_paused(entity))) {
                    ledger.park(begin.id, now);
                    return Some(None);
                }
                Some(Some((
                    begin,
                    progress,
                    ledger.suspicion(begin.id),
                    (ledger.sender(begin.id), ledger.run(begin.id).cloned()),
                    ledger.start_round(begin.id, now),
                )))
            });
            let Some(next) = next else {
                return Ok(());
            };
            let Some((begin, progress, suspicion, (sender, run), round)) = next else {
                tokio::task::coop::consume_budget().await;
                continue;
            };
            let queued = match payload(self.ledger, begin.id).await {
                Err(error) if self.has_long_attempts() => {
                    self.ended(begin.id, failure(Cause::Waiting, error)).await?;
                    continue;
                }
                Ok(queued) if run.is_some() => queued.map(without_input),
                queued => queued?,
            };
            let Some(queued) = queued else {
                if let Some((round, _)) = round {
                    self.continue_round((round, (begin.id, Attempted::Cancelled), None))
                        .await?;
                }
                continue;
            };
            if self.kind.is_outbox() && self.busy.is_none() {
                self.busy = Some(self.shared.messaging().drain.calling());
            }
            let attempt = Attempt {
                shared: self.shared.clone(),
                holds: self.holds.clone(),
                kind: self.kind.clone(),
                timeline: self.ledger.journal.store().timeline(),
                departure: self.departure.clone(),
                begin,
                suspicion,
                queued,
                sender,
                after: None,
                activity: run.map(|run| Link {
                    run,
                    queue: Arc::downgrade(self.ledger),
                    timers: Arc::downgrade(self.timers),
                }),
            };
            match round {
                None => drop(self.attempts.spawn(attempt.run(progress))),
                Some(round) => self.start_round(attempt, progress, round).await?,
            }
        }
    }

    /// Sends the first message of a round, and as many of the others as fit.
    async fn start_round(
        &mut self,
        first: Attempt,
        progress: Progress,
        (mut round, ahead): (Round, Vec<Progress>),
    ) -> Result<(), Failure> {
        if round.ahead.is_empty() {
            // The future is large, and spawning would copy it several times.
            let attempt = Box::pin(first.run(progress));
            self.rounds.spawn(attempt.map(|ended| (round, ended, None)));
            return Ok(());
        }
        let (mut after, mut bytes) = (first.begin.id, first.queued.len());
        let mut outcomes = Outcomes::from_iter([first.clone().run(progress).boxed()]);
        for (&id, progress) in round.ahead.iter().zip(ahead) {
            if bytes >= ROUND_BYTES {
                break;
            }
            let Some(queued) = payload(self.ledger, id).await? else {
                break;
            };
            bytes += queued.len();
            let attempt = Attempt {
                begin: Begin { id, attempt: 1 },
                queued,
                after: Some(std::mem::replace(&mut after, id)),
                ..first.clone()
            };
            outcomes.push_back(attempt.run(progress).boxed());
        }
        round.ahead.truncate(outcomes.len() - 1);
        self.rounds.spawn(next_step(round, outcomes));
        Ok(())
    }

    /// Applies the outcomes of a round that are known, and leaves the others to a task.
    async fn continue_round(&mut self, step: Step) -> Result<(), Failure> {
        let (mut round, (mut id, mut last), mut outcomes) = step;
        loop {
            self.ended(id, last.clone()).await?;
            let (timeout, now) = (self.shared.call_timeout, Instant::now().into_std());
            let next = self
                .ledger
                .with(|ledger, _| ledger.continue_round(&mut round, &last, timeout, now));
            let Some(mut rest) = next.and(outcomes) else {
                return Ok(());
            };
            let Some(known) = unconstrained(rest.next()).now_or_never().flatten() else {
                self.rounds.spawn(next_step(round, rest));
                return Ok(());
            };
            ((id, last), outcomes) = (known, Some(rest));
        }
    }

    async fn ended(&mut self, id: u64, attempted: Attempted) -> Result<(), Failure> {
        let mut sender = 0;
        if let Attempted::Failed(Cause::Blocked(_), ..) = attempted
            && let Some(queued) = payload(self.ledger, id).await?
        {
            let message = records::letter(&queued).and_then(|it| Message::of_letter(&it));
            sender = sender_id(&message.map_err(Failure::boxed)?.from);
        }
        let (now, random) = (Instant::now().into_std(), self.dice.roll());
        let (kind, unwritten) = (&self.kind, &mut self.unwritten);
        let given_up = self.ledger.with(|ledger, _| {
            // The letter may have been cancelled or discarded during the attempt.
            if !ledger.queue.contains(id) {
                return None;
            }
            match attempted {
                Attempted::Delivered => {
                    match kind {
                        // An outside receiver may see duplicates, but none out of order. So the
                        // next letter waits until the `done` event is durable.
                        Kind::Outbox(_) => ledger.queue.delivered(id),
                        Kind::Messages | Kind::Timers => ledger.end(id, now),
                    }
                    match kind {
                        // In a cluster each suspect needs a lease, so more would slow a failover.
                        Kind::Messages if !self.shared.messaging().is_cluster => {
                            self.delivered.ids.push(id);
                        }
                        Kind::Messages | Kind::Outbox(_) => unwritten.push(DONE, numbers(&[id])),
                        // An entity records the end of its timer with its own events.
                        Kind::Timers => {}
                    }
                }
                Attempted::NotStarted | Attempted::Cancelled => ledger.put_back(id, now),
                Attempted::Paused => ledger.paused(id, now, random),
                Attempted::BreakerOpen(wait) => {
                    ledger.put_back(id, now);
                    ledger.queue.pause(now + wait.unwrap_or(PAUSE));
                }
                Attempted::Failed(cause @ Cause::Probe, _, wait) => {
                    ledger.put_back(id, now);
                    ledger.queue.put_off(id, cause.failed(wait), now, random);
                }
                Attempted::Failed(cause, error, wait) => {
                    let before = ledger.queue.attempts(id);
                    let (after, has_become_stuck) = ledger.failed(id, (cause, &error, wait), now, random);
                    if let Cause::Blocked(distance) = cause {
                        ledger.blocked(id, sender, distance, now);
                    }
                    if has_become_stuck && ledger.stuck_count() <= LOGGED_MAX {
                        tracing::warn!(
                            target: "treewarden::app",
                            id = format_args!("{}:{id}", self.range), what = ledger.target(id), error,
                            "a delivery keeps failing; it is retried until it succeeds or is discarded"
                        );
                    }
                    match after {
                        AfterFailure::GiveUp { attempts } => return Some((attempts, error)),
                        AfterFailure::Retry { attempts } if kind.is_outbox() && attempts > before => {
                            unwritten.push(TRIED, numbers(&[id, attempts.into()]));
                        }
                        AfterFailure::Retry { .. } => {}
                    }
                }
            }
            None
        });
        if let Some((attempts, error)) = given_up
            && let Some(queued) = payload(self.ledger, id).await?
        {
            let letter = records::letter(&queued).map_err(Failure::boxed)?;
            let sender = self.ledger.with(|ledger, _| ledger.sender(id));
            tracing::warn!(
                target: "treewarden::app",
                outbox = self.kind.name(),
                sender = sender.as_ref().map(|it| &*it.from),
                key = format_args!("{:032x}", letter.key),
                attempts,
                error,
                "a message was not delivered, and is now a dead letter"
            );
            let letter = Letter { attempts, ..letter };
            let reason = sender.map(|it| it.reason(&error)).unwrap_or(error);
            self.unwritten.push_dead(id, &letter, &reason);
            self.ledger.with(|ledger, _| ledger.dead_letters += 1);
        }
        Ok(())
    }

    /// Copies the letters that keep old events alive, and deletes the events that are not needed.
    async fn compact(&mut self) -> Result<(), Failure> {
        let journal = &self.ledger.journal;
        let copies = self.copies().await?;
        if !copies.is_empty() {
            let note = self.note_for(&copies).encode();
            let events = copies.iter().map(|it| NewEvent::new(QUEUED, VERSION, it));
            let events = events.chain(note.iter().map(|it| NewEvent::new(TRIED, VERSION, it)));
            let events: Vec<_> = events.collect();
            journal.append(Expected::Any, &events).await?;
            self.ledger.catch_up().await?;
            // There may be more to copy, and letters may have arrived.
            self.ledger.wake();
        }
        let (stale, needless) = self.ledger.with(|ledger, read| {
            let stale = ledger.stale_copies.iter().map(|&id| numbers(&[id]));
            let stale: Vec<_> = stale.collect();
            (stale, ledger.first_needed(read) - 1)
        });
        if !stale.is_empty() {
            append(journal, DONE, &stale).await?;
            let written = ..stale.len();
            self.ledger
                .with(|ledger, _| drop(ledger.stale_copies.drain(written)));
        }
        let (count, now) = ((needless + 1).saturating_sub(self.first), Instant::now());
        let is_urgent = self.ledger.with(|ledger, _| {
            std::mem::take(&mut ledger.distant.has_evicted) || self.first <= ledger.purge_to
        });
        if count == 0 {
            self.delete_at = None;
        } else if is_urgent || count >= DELETE_AFTER.0 || self.delete_at.is_some_and(|at| at <= now)
        {
            delete_to(journal, needless).await?;
            self.first = journal.first_sequence();
            self.delete_at = None;
        } else {
            self.delete_at.get_or_insert(now + DELETE_AFTER.1);
        }
        Ok(())
    }

    fn note_for(&self, copies: &[Vec<u8>]) -> Note {
        self.ledger.with(|ledger, _| {
            let senders = copies.iter().filter_map(|copy| {
                let tag = Letter::take(copy)?.key as u64;
                Some((ledger.senders.get(tag)?.as_ref().clone(), vec![tag]))
            });
            Note(senders.collect())
        })
    }

    async fn copies(&mut self) -> Result<Vec<Vec<u8>>, Failure> {
        let old: Vec<(u64, u64, u32)> = self.ledger.with(|ledger, read| {
            let queue = &ledger.queue;
            let mut old = queue.to_carry(read);
            if old.is_empty() {
                old = queue.to_carry_past(ledger.purge_to);
            }
            let old = old.into_iter();
            old.filter_map(|id| Some((queue.find(id)?.0, id, queue.attempts(id))))
                .collect()
        });
        let (mut copies, mut bytes) = (Vec::new(), 0);
        let (Some(first), Some(last)) = (old.first(), old.last()) else {
            return Ok(copies);
        };
        let mut failure = None;
        let mut copy = |sequence: u64, payload: Result<&[u8], Failure>| {
            let Ok(at) = old.binary_search_by_key(&sequence, |old| old.0) else {
                return true;
            };
            let ((_, id, attempts), mut copy) = (old[at], Vec::new());
            match payload.and_then(|it| records::letter(it).map_err(Failure::boxed)) {
                Ok(letter) => Letter {
                    id,
                    attempts,
                    ..letter
                }
                .put(&mut copy),
                Err(error) => failure = Some(error),
            }
            bytes += copy.len();
            copies.push(copy);
            failure.is_none() && bytes < COPIED_BYTES
        };
        let (ledger, journal) = (self.ledger, &self.ledger.journal);
        journal
            .replay_past_damage(first.0..=last.0, &mut |piece| match piece {
                Ok(events) => events.iter().all(|it| copy(it.sequence, Ok(it.payload))),
                Err((sequence, error)) => {
                    let letter = old.iter().find(|old| old.0 == sequence);
                    let kept = letter.and_then(|old| ledger.with(|it, _| it.queue.find(old.1))?.1);
                    copy(
                        sequence,
                        kept.as_deref()
                            .ok_or_else(|| damage::failure(journal, error)),
                    )
                }
            })
            .await?;
        failure.map_or(Ok(copies), Err)
    }
}

pub(super) async fn append(
    journal: &Journal,
    name: &str,
    payloads: &[Vec<u8>],
) -> Result<(), AppendError> {
    let events = payloads.iter();
    let events: Vec<_> = events.map(|it| NewEvent::new(name, VERSION, it)).collect();
    journal.append(Expected::Any, &events).await.map(drop)
}

/// Returns the payload of a letter's `queued` event, or `None` if the letter has ended.
pub(super) async fn payload(
    ledger: &Followed<Ledger>,
    id: u64,
) -> Result<Option<Arc<[u8]>>, Failure> {
    let place = match ledger.with(|ledger, _| ledger.queue.find(id)) {
        None => return Ok(None),
        Some((_, Some(queued))) => return Ok(Some(queued)),
        Some((place, None)) => place,
    };
    let mut replay = ledger.journal.replay(place..=place + READ_AHEAD);
    let mut single = ledger.journal.replay(place..=place);
    let events = match replay.next().await {
        Err(error) if error.is_damage() => single.next().await,
        events => events,
    };
    let events = events.map_err(|error| damage::failure(&ledger.journal, error))?;
    let Some((events, first)) = events.and_then(|it| Some((it, it.iter().next()?))) else {
        return Err(ledger.unreadable(place, &"it is missing".into()));
    };
    ledger.with(|ledger, _| {
        for event in events.iter() {
            ledger.queue.remember(event.sequence, event.payload);
        }
    });
    Ok(Some(first.payload.into()))
}
