//! The driver of a [`Ledger`]: makes its attempts, records their outcomes, and compacts its journal.

use std::convert::Infallible;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::{
    self, AfterFailure, Begin, DONE, Letter, Outcome, QUEUED, TRIED, Unwritten, VERSION, numbers,
};
use treewarden_persistence::outbox::{NotDelivered, Outbox};
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent};
use treewarden_resilience::Dice;
use treewarden_runtime::{AskError, Failure, Panic};

use super::ledger::{Kind, Ledger};
use super::range::RangeState;
use super::receipts::Progress;
use super::records::{self, Message, Record, TimerSet};
use super::session::Origin;
use super::table::Followed;
use super::upkeep::delete_to;
use crate::CallError;
use crate::entity::{ask_once, deadline};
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

/// The outcome of an attempt, and whether a failure will not pass without a change.
type Attempted = (Outcome, bool);

struct Courier<'a> {
    shared: &'a Arc<Shared>,
    range: Range,
    ledger: &'a Followed<Ledger>,
    kind: Kind,
    journals: Outbox<()>,
    dice: Dice,
    attempts: JoinSet<(u64, Attempted)>,
    unwritten: Unwritten,
    delete_at: Option<Instant>,
}

/// Delivers the letters of a ledger. It returns only after an error of the store.
pub(super) async fn run(
    shared: &Arc<Shared>,
    state: &RangeState,
    ledger: &Followed<Ledger>,
) -> Failure {
    let kind = ledger.with(|ledger, _| {
        ledger.restart(Instant::now().into_std());
        ledger.kind.clone()
    });
    let mut courier = Courier {
        shared,
        range: state.range,
        ledger,
        journals: state.journals_of(&kind),
        kind,
        dice: Dice::unseeded(),
        attempts: JoinSet::new(),
        unwritten: Unwritten::default(),
        delete_at: None,
    };
    let Err(error) = courier.serve().await;
    error
}

impl Courier<'_> {
    async fn serve(&mut self) -> Result<Infallible, Failure> {
        self.ledger.settle().await?;
        if let Kind::Outbox(_) = self.kind {
            let dead = plumbing::count_dead(&self.journals).await?;
            self.ledger.with(|ledger, _| ledger.dead_letters = dead);
        }
        loop {
            self.begin().await?;
            plumbing::write(&mut self.unwritten, &self.journals, Instant::now());
            self.compact().await?;
            let next_at = self.ledger.with(|ledger, _| ledger.queue.next_at());
            let next_at = next_at.map(Instant::from_std);
            let times = [next_at, self.unwritten.next_at(), self.delete_at];
            let wake_at = times.into_iter().flatten().min();
            let nap = async { sleep_until(wake_at.unwrap_or_else(Instant::now)).await };
            tokio::select! {
                Some(ended) = self.attempts.join_next() => {
                    let (id, attempted) = ended?;
                    self.ended(id, attempted).await?;
                }
                written = self.unwritten.written() => match written {
                    Err(AppendError::Full(_)) => self.unwritten.wait_until(Instant::now() + PAUSE),
                    written => {
                        written?;
                        self.ledger.catch_up().await?;
                    }
                },
                () = self.ledger.woken() => self.ledger.settle().await?,
                () = nap, if wake_at.is_some() => {}
            }
        }
    }

    /// Starts all attempts that may start now.
    async fn begin(&mut self) -> Result<(), Failure> {
        loop {
            let (now, random) = (Instant::now().into_std(), self.dice.roll());
            let next = self.ledger.with(|ledger, _| ledger.begin(now, random));
            let Some((begin, progress)) = next else {
                return Ok(());
            };
            let Some(queued) = self.payload(begin.id).await? else {
                continue;
            };
            let (shared, kind, range) = (self.shared.clone(), self.kind.clone(), self.range);
            let from = (range, self.ledger.journal.store().timeline());
            self.attempts.spawn(async move {
                let attempt = attempt(&shared, &kind, from, begin, progress, queued);
                let attempted = AssertUnwindSafe(attempt).catch_unwind().await;
                let attempted = attempted.unwrap_or_else(|panic| {
                    failure(format!("panic: {}", Panic::from_payload(panic)), false)
                });
                (begin.id, attempted)
            });
        }
    }

    /// Returns the payload of a letter's `queued` event, or `None` if the letter has ended.
    async fn payload(&mut self, id: u64) -> Result<Option<Arc<[u8]>>, Failure> {
        let place = match self.ledger.with(|ledger, _| ledger.queue.find(id)) {
            None => return Ok(None),
            Some((_, Some(queued))) => return Ok(Some(queued)),
            Some((place, None)) => place,
        };
        let mut replay = self.ledger.journal.replay(place..=place + READ_AHEAD);
        let events = replay.next().await?;
        let Some((events, first)) = events.and_then(|it| Some((it, it.iter().next()?))) else {
            return Err(self.ledger.unreadable(place, &"it is missing".into()));
        };
        self.ledger.with(|ledger, _| {
            for event in events.iter() {
                ledger.queue.remember(event.sequence, event.payload);
            }
        });
        Ok(Some(first.payload.into()))
    }

    async fn ended(&mut self, id: u64, (outcome, is_certain): Attempted) -> Result<(), Failure> {
        let (now, random) = (Instant::now().into_std(), self.dice.roll());
        let (kind, unwritten) = (&self.kind, &mut self.unwritten);
        let given_up = self.ledger.with(|ledger, _| {
            // The letter may have been cancelled or discarded during the attempt.
            if !ledger.queue.contains(id) {
                return None;
            }
            match outcome {
                Outcome::Delivered => {
                    match kind {
                        // An outside receiver may see duplicates, but none out of order. So the
                        // next letter waits until the `done` event has been read back.
                        Kind::Outbox(_) => ledger.queue.delivered(id),
                        Kind::Messages | Kind::Timers => ledger.end(id, now),
                    }
                    // An entity records the end of its timer with its own events.
                    if *kind != Kind::Timers {
                        unwritten.push(DONE, numbers(&[id]));
                    }
                }
                Outcome::HeldBack(wait) => {
                    ledger.put_back(id, now);
                    ledger.queue.pause(now + wait.unwrap_or(PAUSE));
                }
                Outcome::ProbeFailed(error) => {
                    ledger.put_back(id, now);
                    let (failed, _) = plumbing::parts_of(error);
                    ledger.queue.put_off(id, failed, now, random);
                }
                Outcome::Failed(error) => {
                    let (failed, error) = plumbing::parts_of(error);
                    let (after, has_become_stuck) =
                        ledger.failed(id, (failed, &error), is_certain, now, random);
                    if has_become_stuck && ledger.stuck_count() <= LOGGED_MAX {
                        tracing::warn!(
                            target: "treewarden::app",
                            id = format_args!("{}:{id}", self.range), what = ledger.target(id), error,
                            "a delivery keeps failing; it is retried until it succeeds or is discarded"
                        );
                    }
                    match after {
                        AfterFailure::GiveUp { attempts } => return Some((attempts, error)),
                        AfterFailure::Retry { attempts } if matches!(kind, Kind::Outbox(_)) => {
                            unwritten.push(TRIED, numbers(&[id, attempts.into()]));
                        }
                        AfterFailure::Retry { .. } => {}
                    }
                }
            }
            None
        });
        if let Some((attempts, error)) = given_up
            && let Some(queued) = self.payload(id).await?
        {
            let letter = records::letter(&queued).map_err(Failure::boxed)?;
            tracing::warn!(
                target: "treewarden::app",
                outbox = self.kind.name(),
                key = format_args!("{:032x}", letter.key),
                attempts,
                error,
                "a message was not delivered, and is now a dead letter"
            );
            let letter = Letter { attempts, ..letter };
            self.unwritten.push_dead(id, &letter, &error);
            self.ledger.with(|ledger, _| ledger.dead_letters += 1);
        }
        Ok(())
    }

    /// Copies the letters that keep old events alive, and deletes the events that are not needed.
    async fn compact(&mut self) -> Result<(), Failure> {
        let journal = &self.ledger.journal;
        let copies = self.copies().await?;
        if !copies.is_empty() {
            append(journal, QUEUED, &copies).await?;
            self.ledger.catch_up().await?;
            // There may be more to copy, and letters may have arrived.
            self.ledger.wake();
        }
        let (stale, needless) = self.ledger.with(|ledger, read| {
            let stale = ledger.stale_copies.iter().map(|&id| numbers(&[id]));
            let stale: Vec<_> = stale.collect();
            (stale, ledger.queue.first_needed(read) - 1)
        });
        if !stale.is_empty() {
            append(journal, DONE, &stale).await?;
            let written = ..stale.len();
            self.ledger
                .with(|ledger, _| drop(ledger.stale_copies.drain(written)));
        }
        let (count, now) = (
            (needless + 1).saturating_sub(journal.first_sequence()),
            Instant::now(),
        );
        let is_purging = journal.first_sequence() <= self.ledger.with(|ledger, _| ledger.purge_to);
        if count == 0 {
            self.delete_at = None;
        } else if is_purging
            || count >= DELETE_AFTER.0
            || self.delete_at.is_some_and(|at| at <= now)
        {
            delete_to(journal, needless).await?;
            self.delete_at = None;
        } else {
            self.delete_at.get_or_insert(now + DELETE_AFTER.1);
        }
        Ok(())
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
        let mut replay = self.ledger.journal.replay(first.0..=last.0);
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                let Ok(at) = old.binary_search_by_key(&event.sequence, |old| old.0) else {
                    continue;
                };
                let (_, id, attempts) = old[at];
                let letter = records::letter(event.payload).map_err(Failure::boxed)?;
                let mut copy = Vec::with_capacity(event.payload.len() + 8);
                Letter {
                    id,
                    attempts,
                    ..letter
                }
                .put(&mut copy);
                bytes += copy.len();
                copies.push(copy);
                if bytes >= COPIED_BYTES {
                    return Ok(copies);
                }
            }
        }
        Ok(copies)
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

fn failure(error: impl std::fmt::Display, is_certain: bool) -> Attempted {
    (Outcome::Failed(NotDelivered::transient(error)), is_certain)
}

async fn attempt(
    shared: &Shared,
    kind: &Kind,
    (range, timeline): (Range, Option<u64>),
    begin: Begin,
    progress: Progress,
    queued: Arc<[u8]>,
) -> Attempted {
    if let Kind::Outbox(name) = kind {
        return match shared.messaging().outboxes.named(name) {
            Some(outbox) => ((outbox.attempt)(queued, begin.attempt).await, false),
            None => failure(
                "this program has no such outbox; add it with App::outbox",
                true,
            ),
        };
    }
    let request = || -> Result<_, CodecError> {
        let (letter, id) = (records::letter(&queued)?, begin.id);
        if *kind == Kind::Messages {
            let (from, command) = (range.0, Message::of_letter(&letter)?.command);
            let origin = Origin::Message {
                from,
                id,
                progress,
                timeline,
            };
            return Ok((letter.order.to_owned(), command, origin));
        }
        let timer = TimerSet::of_letter(&letter)?;
        let origin = Origin::Timer {
            name: timer.name,
            id,
            due_ms: letter.queued_ms,
            period_ms: timer.period_ms,
            timeline,
        };
        Ok((timer.entity, timer.command, origin))
    };
    let (entity, command, origin) = match request() {
        Ok(request) => request,
        Err(error) => return failure(error, true),
    };
    let (entity_type, key) = entity.split_once('/').unwrap_or_default();
    let deadline = deadline(shared.call_timeout);
    let response = ask_once(shared, entity_type, &key.into(), command, &origin, deadline).await;
    match response {
        Ok(Ok(_)) => (Outcome::Delivered, false),
        Ok(Err(refusal)) => failure(&refusal.cause, !refusal.is_overload()),
        Err(error @ (CallError::Rejected(_) | CallError::Ask(AskError::Incompatible))) => {
            failure(error, true)
        }
        Err(error) => failure(error, false),
    }
}
