//! [`Mover`]: evicts, sweeps and returns the timers of a range.
//!
//! - An *eviction* moves distant timers from the scheduler, which is in memory, into rows on disk.
//! - A *return* moves them back shortly before they are due.
//! - A *sweep* deletes the *dead* rows, whose timers have been cancelled or replaced.
//!
//! Rows are grouped into *lanes*, within which they are ordered by their due times.
//!
//! It runs within the dispatcher of the timers, so no timer is fired or copied during a move.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::{DONE, VERSION, numbers};
use treewarden_persistence::{AppendError, Expected, NewEvent, Transaction};
use treewarden_runtime::Failure;

use super::DiskTimers;
use super::rows::Row;
use crate::base::Now;
use crate::node::Shared;
use crate::protocol::{
    Envelope, Lane, MOVED_MAX, Place, RETURNED, Record, TimerSet, Unreadable, envelope,
};
use crate::scheduler::CHECK_CLOCK_EVERY;
use crate::tables::{Messaging, Queue, RangeState, payload_ahead};

/// The most ranges of a process that evict at a time, so that a migration leaves time for calls.
pub(crate) const EVICTIONS_MAX: usize = 8;
/// The longest pause of a range that waits for its turn to evict.
const TURN_PAUSE_MS: u64 = 100;
/// A return starts once a row is due within this time.
const RETURN_STARTS_WITHIN: Duration = Duration::from_secs(60);
/// A return takes the rows that are due within this time.
const RETURN_TAKES_WITHIN: Duration = Duration::from_secs(600);
/// How long dead rows are collected for one sweep.
const SWEEP_AFTER: Duration = Duration::from_secs(1);
const CONCURRENT_LOOKUPS: usize = 16;
/// A move takes no further timer once it has this size.
const PAGE_BYTES: usize = 256 << 10;
const RETRY_AFTER: Duration = Duration::from_secs(2);
/// The pause before an unreadable row is read again.
const UNREADABLE_RETRY_AFTER: Duration = Duration::from_secs(20);
/// The most unreadable rows that a range passes.
const UNREADABLE_MAX: usize = 4096;

pub(crate) struct Mover<'a> {
    shared: &'a Shared,
    state: &'a RangeState,
    is_loaded: bool,
    /// Whether the store is known to record a format level that has timers on disk.
    is_marked: bool,
    /// Whether the format level allows evictions.
    pub(crate) may_evict: bool,
    evict_at: Instant,
    sweep_at: Option<Instant>,
    retry_at: Option<Instant>,
    check_clock_at: Instant,
}

/// When each kind of move is due.
struct Plan {
    returning: Option<(Instant, (u8, Lane))>,
    sweeping: Option<Instant>,
    evicting: Option<Instant>,
}

impl<'a> Mover<'a> {
    /// Returns the mover that runs with a queue. Only the timers have one.
    pub(crate) fn of(
        shared: &'a Shared,
        state: &'a RangeState,
        queue: &Arc<Queue>,
    ) -> Option<Self> {
        Arc::ptr_eq(queue, &state.timers).then(|| Self {
            shared,
            state,
            is_loaded: false,
            is_marked: false,
            may_evict: false,
            evict_at: Instant::now(),
            sweep_at: None,
            retry_at: None,
            check_clock_at: Instant::now(),
        })
    }

    /// Makes the moves that are due, and returns when to call it again at the latest, or `None` if
    /// no move is planned. `random` spreads the evictions of different ranges.
    ///
    /// It fails only if the store has failed or is closed, or if the scheduler cannot read its
    /// journal. After another error, the timers in memory keep firing, and the move is retried.
    pub(crate) async fn step(&mut self, random: u64) -> Result<Option<Instant>, Failure> {
        let now = Now::read();
        let instant = Instant::from_std(now.instant);

        // Rows need format level 2. `migrates_to` separates the timers from before the upgrade, so
        // that the progress of their migration can be reported.
        if !self.may_evict && self.shared.formats.is_upgraded() {
            self.may_evict = true;
            self.state
                .timers
                .with(|queue, read| queue.tracker().migrates_to = Some(read));
        }

        // A plan needs the lanes, which a move loads. Without them, a move is due at once, or after
        // the pause that follows an error.
        let next = if self.is_loaded {
            self.next_at(now)
        } else {
            self.retry_at.or(Some(instant))
        };
        if next.is_none_or(|at| at > instant) {
            return Ok(next);
        }

        // After a failed move the lanes in memory may be stale, so they count as not loaded.
        let moved = Box::pin(self.move_timers(random)).await;
        self.is_loaded = moved.is_ok();
        self.retry_at = moved.is_err().then(|| Instant::now() + RETRY_AFTER);

        let journal = self.state.disk_timers.journal.name();
        let store = &self.state.store;
        match moved {
            Ok(()) => drop(self.state.problems.locked().remove(journal)),
            Err(error) if store.has_failed() || store.is_closed() => return Err(error),
            // A full disk is reported elsewhere, and is not a problem of this journal.
            Err(error) if matches!(error.downcast_ref(), Some(AppendError::Full(_))) => {}
            Err(error) => self.state.report(journal, &error),
        }

        if !self.is_loaded {
            // A compaction must not copy timers that have left.
            self.state.timers.catch_up().await?;
        }
        Ok(self.retry_at.or_else(|| self.next_at(Now::read())))
    }

    fn next_at(&mut self, now: Now) -> Option<Instant> {
        let plan = self.plan(now);
        if self.check_clock_at.into_std() <= now.instant {
            self.check_clock_at = Instant::from_std(now.instant) + CHECK_CLOCK_EVERY;
        }
        let checking = self
            .state
            .disk_timers
            .lanes
            .locked()
            .follows_wall_clock()
            .then_some(self.check_clock_at);
        [
            plan.returning.map(|returning| returning.0),
            plan.sweeping,
            plan.evicting,
            checking,
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Returns when each kind of move is due. The lanes must have been loaded.
    fn plan(&mut self, now: Now) -> Plan {
        let instant = Instant::from_std(now.instant);
        let next_lane = self.state.disk_timers.lanes.locked().next(now);
        self.state.timers.with(|queue, read| {
            let purge_to = queue.purge_to;
            let tracker = queue.tracker();
            // These changes are needed only during the first read of the journal, which has ended.
            tracker.replayed.clear();

            // Without a lane there are no rows, so no change has left a dead one.
            if next_lane.is_none() {
                tracker.swept(read);
            }

            // A sweep is delayed to batch changes, unless a purge waits for it or the batch is
            // full.
            self.sweep_at = tracker.first_unswept().map(|first| {
                if first <= purge_to || tracker.changes.len() >= MOVED_MAX {
                    instant
                } else {
                    self.sweep_at.unwrap_or(instant + SWEEP_AFTER)
                }
            });

            // No more rows return while a full batch of returned timers is due before them, because
            // they would only queue behind those in memory. The margin covers the rounding of equal
            // due times.
            let is_busy = |wait| {
                wait <= RETURN_STARTS_WITHIN
                    && tracker.is_busy_until(now.instant + wait + Duration::from_millis(10))
            };
            Plan {
                returning: next_lane
                    .filter(|&(_, wait)| !is_busy(wait))
                    .map(|(lane, wait)| {
                        (instant + wait.saturating_sub(RETURN_STARTS_WITHIN), lane)
                    }),
                sweeping: self.sweep_at,
                evicting: (self.may_evict && tracker.has_batch()).then_some(self.evict_at),
            }
        })
    }

    async fn move_timers(&mut self, random: u64) -> Result<(), Failure> {
        let disk_timers = &self.state.disk_timers;
        let _moves = disk_timers.moves.lock().await;
        drop(disk_timers.steady().await?);
        // A backup with rows raises the level of the service that it is restored into.
        if !self.may_evict && disk_timers.is_used() {
            self.mark_store().await?;
        }
        let plan = self.plan(Now::read());
        let mut result = Ok(());
        let is_due = |at: Instant| at <= Instant::now();
        // An error must not stop the other kinds of moves.
        if plan.sweeping.is_some_and(is_due) {
            self.sweep_at = None;
            result = disk_timers.sweep().await;
        }
        if let Some((_, (number, lane))) = plan.returning.filter(|returning| is_due(returning.0)) {
            result = result.and(disk_timers.return_rows(number, lane).await);
        }
        if plan.evicting.is_some_and(is_due) {
            result = result.and(self.evict(random).await);
        }
        result
    }

    async fn mark_store(&mut self) -> Result<(), Failure> {
        if !self.is_marked {
            self.shared.formats.record(&self.state.store).await?;
            self.is_marked = true;
        }
        Ok(())
    }

    async fn evict(&mut self, random: u64) -> Result<(), Failure> {
        let pause = match self.shared.get::<Messaging>().evictions.try_acquire() {
            _ if self.shared.write_gate.is_any_closed() => RETRY_AFTER,
            Err(_) => Duration::from_millis(1 + random % TURN_PAUSE_MS),
            Ok(_turn) => {
                self.mark_store().await?;
                return self.state.disk_timers.evict().await;
            }
        };
        self.evict_at = Instant::now() + pause;
        Ok(())
    }
}

/// The caller of these functions holds `moves`.
impl DiskTimers {
    /// Moves the oldest distant timers from the scheduler into rows.
    async fn evict(&self) -> Result<(), Failure> {
        // `steady` reloads the lanes if they are stale. Its read guard is dropped at once, because
        // `commit` takes the write lock.
        drop(self.steady().await?);
        let candidates = self.timers.with(|queue, _| {
            let oldest = queue.tracker().candidates.iter().take(MOVED_MAX);
            let oldest: Vec<_> = oldest.map(|(&id, &due)| (id, due)).collect();

            // A timer that is cancelled or replaced during the move can still get a row. `leaving`
            // makes the tracker note that change, so that a sweep deletes the row.
            queue.tracker().leaving = oldest.iter().map(|&(id, _)| id).collect();
            oldest
        });

        // One transaction adds the rows and ends the records, so a crash neither loses nor
        // duplicates a timer.
        let mut transaction = self.store().transaction();
        let mut lanes = self.lanes.locked().clone();
        let mut done = Vec::new();
        let mut total = 0;
        for (id, deadline) in candidates {
            // The timer may have ended since it was selected.
            let Some(queued) = payload_ahead(&self.timers, id).await? else {
                continue;
            };
            let record = envelope(&queued).map_err(Failure::boxed)?;
            let timer = TimerSet::of_envelope(&record).map_err(Failure::boxed)?;
            let due_ms = record.queued_ms;
            let Some(lane) = lanes.add(&timer, due_ms, deadline, Now::read()) else {
                // No lane fits this timer, so it stays in memory and is no longer a candidate.
                self.timers.with(|queue, _| queue.tracker().remove(id));
                continue;
            };

            // The original record has its sequence number as its ID. The row must store that ID, so
            // that the timer keeps it when it returns.
            let mut copy = Vec::new();
            Envelope { id, ..record }.put(&mut copy);
            let place = Place {
                lane,
                due_ms,
                id,
                bytes: copy.len(),
            };
            let row = Row::new(&timer, place);
            transaction = self.rows.put(transaction, &row, &copy);
            done.push(numbers(&[id]));
            total += copy.len();
            if total >= PAGE_BYTES {
                break;
            }
        }

        if !done.is_empty() {
            self.commit(self.append(transaction, DONE, &done), lanes)
                .await?;
        }
        self.timers.with(|queue, _| {
            // An error above skips this, because a commit with an unknown outcome can still have
            // created the rows.
            queue.tracker().leaving.clear();
            // The events of the evicted timers are no longer needed, and a new owner should not
            // have to read them.
            queue.is_compaction_urgent = true;
        });
        Ok(())
    }

    /// Deletes the dead rows of the oldest changes.
    async fn sweep(&self) -> Result<(), Failure> {
        let changes: Vec<_> = self.timers.with(|queue, _| {
            let oldest = queue.tracker().changes.iter().take(MOVED_MAX);
            oldest
                .map(|(&sequence, name)| (sequence, name.clone()))
                .collect()
        });
        let mut dead = Vec::new();
        for changes in changes.chunks(CONCURRENT_LOOKUPS) {
            let mut lookups = Vec::new();
            for (_, (entity, name)) in changes {
                lookups.push(self.rows.of(entity, Some(name)));
            }
            dead.extend(try_join_all(lookups).await?.into_iter().flatten());
        }
        self.timers
            .with(|queue, _| dead.retain(|row| !row.is_live(queue)));
        self.delete(&dead).await?;
        let last = changes.last().map_or(0, |change| change.0);
        self.timers.with(|queue, _| queue.tracker().swept(last));
        Ok(())
    }

    /// Moves the first rows of the lane `number` into the scheduler, and deletes the dead ones
    /// among them. An unreadable row stays on disk and is tried again later, so it does not block
    /// the rest.
    async fn return_rows(&self, number: u8, lane: Lane) -> Result<(), Failure> {
        // This reloads stale lanes. The read guard is dropped because `commit` takes the write
        // lock.
        drop(self.steady().await?);
        let mut lanes = self.lanes.locked().clone();

        // Unreadable rows may be skipped, and one further row shows where the lane continues.
        let wanted = lanes.unreadable.len() + MOVED_MAX + 1;
        let mut places = self.rows.first(number, lane.first_ms, wanted).await?;
        let now = Now::read();
        places.retain(|place| {
            lanes
                .unreadable
                .get(&place.id)
                .is_none_or(|timer| timer.retry_at <= now.instant)
        });

        // The capacity is checked before a row is counted, so a row larger than a page still
        // returns.
        let mut total = 0;
        let is_taken = |place: &&Place| {
            let has_capacity = total < PAGE_BYTES;
            total += place.bytes;
            has_capacity && lane.wait(place.due_ms, now) <= RETURN_TAKES_WITHIN
        };
        let taken = places.iter().take(MOVED_MAX).take_while(is_taken).count();
        let (near, later) = places.split_at(taken);

        let mut transaction = self.store().transaction();
        let mut records = Vec::new();
        for (&place, read) in near.iter().zip(self.rows.read(near).await) {
            let (timer, record) = match read {
                Ok(read) => read,
                Err(error) if lanes.unreadable.len() >= UNREADABLE_MAX => return Err(error),
                Err(error) => {
                    let retry_at = now.instant + UNREADABLE_RETRY_AFTER;
                    let error = format!("{error:#}");
                    let unreadable = Unreadable {
                        place,
                        retry_at,
                        error,
                    };
                    lanes.unreadable.insert(place.id, unreadable);
                    continue;
                }
            };

            let row = Row::new(&timer, place);
            let mut due = lane.deadline(place.due_ms, now);
            transaction = self.rows.delete(transaction, &row);
            lanes.remove(place);
            self.timers.with(|queue, _| {
                // An inherited timer was set before this owner opened the store. Its due time may
                // be from a wrong clock, so it waits at most its whole delay after that opening.
                if let Some(delay_ms) = timer
                    .delay_ms
                    .filter(|_| place.id <= queue.inherited.last_id)
                {
                    due = due.min(self.opened.instant + Duration::from_millis(delay_ms));
                }

                // `arriving` passes the deadline to the scheduler, which reads the returned record
                // during the commit.
                if row.is_live(queue) {
                    queue.tracker().arriving.insert(place.id, due);
                    records.push(record);
                }
            });
        }

        // `plan` starts a return `RETURN_STARTS_WITHIN` early, so the pause for unreadable rows
        // must include that time.
        lanes.continue_at(
            number,
            later.first().map(|place| place.due_ms),
            RETURN_STARTS_WITHIN + UNREADABLE_RETRY_AFTER,
            now,
        );
        self.commit(self.append(transaction, RETURNED, &records), lanes)
            .await?;
        self.timers
            .with(|queue, _| queue.tracker().arriving.clear());
        Ok(())
    }

    fn append(&self, transaction: Transaction, name: &str, payloads: &[Vec<u8>]) -> Transaction {
        let events: Vec<_> = payloads
            .iter()
            .map(|payload| NewEvent::new(name, VERSION, payload))
            .collect();
        if events.is_empty() {
            transaction
        } else {
            transaction.append(&self.timers.journal, Expected::Any, &events)
        }
    }
}
