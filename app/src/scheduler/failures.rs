//! Decides what follows the outcome of an attempt, and when failed and paused records run again.

use std::time::{Duration, Instant};

use treewarden_persistence::outbox::plumbing::AfterFailure;

use super::{Blocked, Scheduler, Tried};
use crate::base::DELAY_MAX;
use crate::protocol::{Attempted, Cause};

/// A message that has failed for this long is stuck. A failover is usually faster.
const STUCK_AFTER: Duration = Duration::from_secs(30);
/// One long attempt can take more time than that, so its record also needs this many failures.
const STUCK_LONG_ATTEMPTS: u32 = 3;
/// After this time without progress, one failure less suffices, because the attempts may hang.
pub(super) const STUCK_LONG_AFTER: Duration = Duration::from_secs(600);
/// After this many attempts, a receiver that is only unavailable is retried at a steady interval,
/// so that deliveries resume soon after an outage.
const STEADY_RETRY_AFTER: u32 = 5;
/// The range from which that interval is drawn.
const STEADY_RETRY_MS: std::ops::Range<u64> = 1500..3000;
/// Only another release can run unsupported work, and that one starts without this delay.
const UNSUPPORTED_RETRY: Duration = Duration::from_secs(3600);
const ERROR_BYTES_MAX: usize = 512;

/// The pause after an open breaker that names no time.
const BREAKER_PAUSE: Duration = Duration::from_secs(1);
/// The number of stuck records that are logged for each queue of a range.
const LOGGED_MAX: usize = 3;

/// Returns for how long an activity with this many failures must have been failing to be stuck.
fn activity_stuck_after(failures: u32) -> Option<Duration> {
    match STUCK_LONG_ATTEMPTS.saturating_sub(failures) {
        0 => Some(STUCK_AFTER),
        1 => Some(STUCK_LONG_AFTER),
        _ => None,
    }
}

/// What the dispatcher must do after an attempt.
#[derive(Default)]
pub(crate) struct Decision {
    pub(crate) store: Option<ToStore>,
    /// The error to log, if the record has just become stuck.
    pub(crate) stuck: Option<String>,
}

pub(crate) enum ToStore {
    /// With `may_wait`, the event only saves an attempt after a restart.
    Done {
        may_wait: bool,
    },

    Dead {
        attempts: u32,
        error: String,
    },
}

/// The state of a record after a failed attempt.
struct RecordedFailure {
    after: AfterFailure,
    has_become_stuck: bool,
}

impl Scheduler {
    /// Applies the outcome of an attempt. `sender` is the [ID](super::backlog::sender_id) of a
    /// blocked message's sender.
    pub(crate) fn finish(
        &mut self,
        id: u64,
        attempted: Attempted,
        sender: u32,
        now: Instant,
        random: u64,
    ) -> Decision {
        let terms = self.terms;
        let mut decision = Decision::default();
        self.shares.remove(id);

        match attempted {
            // The record may have been cancelled or discarded during the attempt.
            _ if !self.records.contains(id) => {}
            // An outside receiver may see duplicates, but none out of order. So the next record
            // waits until the `done` event is durable.
            Attempted::Delivered if terms.is_external => {
                self.records.delivered(id);
                decision.store = Some(ToStore::Done { may_wait: false });
            }
            Attempted::Delivered => {
                // The receiver recognizes a repeat, so the next record does not wait for the `done`
                // event. A timer needs no such event, because its entity stores the end.
                self.end(id, now);
                let done = ToStore::Done { may_wait: true };
                decision.store = (!terms.is_ended_by_receiver).then_some(done);
            }

            Attempted::NotStarted => self.put_back(id, now),
            Attempted::Cancelled => {
                self.put_back(id, now);
                self.note_interruption(id);
            }
            // The receiver's range does not announce the end of its pause.
            Attempted::Paused => {
                self.park(id, now);
                self.retry_steadily(id, now, random);
            }
            Attempted::BreakerOpen(wait) => {
                self.put_back(id, now);
                self.records.pause(now + wait.unwrap_or(BREAKER_PAUSE));
            }

            // A failed probe of a circuit breaker says nothing about the record, so it is not
            // recorded as the record's failure.
            Attempted::Failed(cause @ Cause::Probe, _, wait) => {
                self.put_back(id, now);
                self.records.put_off(id, cause.failed(wait), now, random);
            }
            Attempted::Failed(cause, error, wait) => {
                let RecordedFailure {
                    after,
                    has_become_stuck,
                } = self.record_failure(id, cause, &error, wait, now, random);
                if let Cause::Blocked(distance) = cause {
                    self.blocked(id, sender, distance, now);
                }

                // An outage makes many records stuck at once, so only the first few are logged.
                if has_become_stuck && self.stuck <= LOGGED_MAX {
                    decision.stuck = Some(error.clone());
                }
                if let AfterFailure::GiveUp { attempts } = after {
                    decision.store = Some(ToStore::Dead { attempts, error });
                }
            }
        }
        decision
    }

    /// Records a failed attempt of a record that has not ended.
    ///
    /// It schedules the retry unless the record is given up, and decides whether the record is
    /// *stuck*, which reports it to the operator. `retry_after` is a delay that the receiver has
    /// requested.
    ///
    /// `terms.is_external` marks a queue of outside calls, and `terms.is_long` one of activities.
    fn record_failure(
        &mut self,
        id: u64,
        cause: Cause,
        error: &str,
        retry_after: Option<Duration>,
        now: Instant,
        random: u64,
    ) -> RecordedFailure {
        // A record that was held has not run, and must not use up its attempts.
        let is_held = matches!(
            cause,
            Cause::Waiting | Cause::Quarantined | Cause::Unsupported
        );

        // An ordinary retry is not expected to change these failures.
        let is_certain = matches!(
            cause,
            Cause::Certain | Cause::Quarantined | Cause::Looping | Cause::Unsupported
        );

        let terms = self.terms;
        let attempts = self.records.attempts(id);
        let after = if is_held {
            AfterFailure::Retry { attempts }
        } else if terms.is_external {
            self.call_failed(id, cause, retry_after, now, random)
        } else {
            self.records
                .failed(id, cause.failed(retry_after), now, random)
        };

        let mut has_become_stuck = false;
        let error = &error[..error.floor_char_boundary(ERROR_BYTES_MAX)];
        // Requested delays use no attempts, but are reported if they do not end.
        let failures = retry_after.map_or(self.failures(id), |_| attempts + 1);
        if let AfterFailure::Retry { .. } = after
            && let Some(tried) = self.pending.tried.get_mut(&id)
        {
            tried.is_in_flight = false;
            tried.was_quarantined = cause == Cause::Quarantined;

            // Such a record only waits for other deliveries or for the cluster, so a discard of all
            // stuck records spares it.
            tried.is_waiting = matches!(cause, Cause::Waiting | Cause::Blocked(_) | Cause::Looping);

            // A record is suspect if its last run may have ended with its process. An unavailable
            // entity gives no evidence either way. An outside call that has returned an error, or
            // an activity that has timed out, has left its process alive.
            tried.is_suspect = match cause {
                Cause::Transient => tried.is_suspect && !terms.is_external,
                Cause::Unsupported => false,
                Cause::Interrupted if terms.is_long => false,
                _ => is_held || cause == Cause::Interrupted,
            };

            // A failure that is certain to repeat is reported at once, and any other only if it
            // lasts.
            let stuck_after = if terms.is_long && !is_held {
                activity_stuck_after(failures)
            } else {
                Some(STUCK_AFTER)
            };
            let is_lasting = stuck_after.is_some_and(|after| now >= tried.since + after);
            if is_certain || tried.stuck.is_some() || is_lasting {
                has_become_stuck = tried.stuck.replace(error.into()).is_none();
                self.pending.stuck += usize::from(has_become_stuck);
            }

            // Only the failures of outside calls are stored, so that the next owner continues from
            // them.
            if terms.is_external && !is_held {
                let stuck = tried.stuck.clone();
                let retry = &mut self.change_retry(id).stored;
                retry.stuck = stuck;
                retry.error = terms.is_long.then(|| error.into());
                retry.is_timeout = terms.is_long.then_some(cause == Cause::Interrupted);
                self.plan_stuck_check(id);
            }

            // These replace the usual backoff. A held record has no retry time yet. An outside
            // system keeps its backoff, as does a failure that is certain to repeat.
            if cause == Cause::Unsupported {
                self.records.retry_at(id, now + UNSUPPORTED_RETRY);
            } else if is_held
                || (attempts >= STEADY_RETRY_AFTER && !is_certain && !terms.is_external)
            {
                self.retry_steadily(id, now, random);
            }
        }

        // In the queue of timers, this lets the entity's next timer fire.
        self.policy.release(&mut self.pending, id, now);
        RecordedFailure {
            after,
            has_become_stuck,
        }
    }

    /// Returns when an activity becomes stuck unless it makes progress.
    fn stuck_at(&self, id: u64) -> Option<Instant> {
        let tried = self.tried.get(&id)?;
        let after = activity_stuck_after(self.failures(id))?;
        (self.terms.is_long && tried.stuck.is_none()).then(|| tried.since + after)
    }

    /// The next failure of an activity can be minutes away, so its report must not wait for that.
    pub(super) fn plan_stuck_check(&mut self, id: u64) {
        if let Some(at) = self.stuck_at(id) {
            self.stuck_checks.insert((at, id));
        }
    }

    /// Marks the activities that have become stuck since their last failure. Returns the IDs and the
    /// errors of those to log.
    pub(crate) fn check_stuck(&mut self, now: Instant) -> Vec<(u64, String)> {
        let mut to_log = Vec::new();
        while let Some(&(at, id)) = self.stuck_checks.first()
            && at <= now
        {
            self.stuck_checks.pop_first();
            if self.stuck_at(id).is_some_and(|at| at <= now)
                && let Some(error) = self.attempt_error(id)
                && let Some(tried) = self.pending.tried.get_mut(&id)
            {
                tried.stuck = Some(error.as_str().into());
                self.stuck += 1;
                to_log.extend((self.stuck <= LOGGED_MAX).then_some((id, error)));
            }
        }
        to_log
    }

    fn retry_steadily(&mut self, id: u64, now: Instant, random: u64) {
        let interval = STEADY_RETRY_MS;
        let pause = interval.start + random % (interval.end - interval.start);
        self.records
            .retry_at(id, now + Duration::from_millis(pause));
    }

    /// Counts a message as blocked by backpressure, until it ends.
    fn blocked(&mut self, id: u64, sender: u32, distance: u8, now: Instant) {
        let flow = self.tag(id).flow;
        let pending = &mut self.pending;
        let account = Blocked { flow, sender };
        let backlog = &pending.backlog;
        if let (Some(tried), Some(receiver)) =
            (pending.tried.get_mut(&id), pending.records.order(id))
        {
            backlog.block(receiver, account, distance, now);
            if let Some(before) = tried.blocked.replace(account) {
                backlog.unblock(before);
            }
        }
    }

    /// Sets a record aside until [`resume`](Self::resume). A timer keeps the slot of its entity.
    pub(super) fn park(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            tried.is_in_flight = false;
            tried.is_parked = true;
        }
        self.records.schedule(id, now + DELAY_MAX);
    }

    /// Makes the parked records ready. Those that are still paused are parked again.
    pub(crate) fn resume(&mut self, now: Instant) {
        let parked = self.tried.iter_mut().filter(|(_, tried)| tried.is_parked);
        let unpark = |(&id, tried): (&u64, &mut Tried)| {
            tried.is_parked = false;
            tried.since = now;
            id
        };
        for id in parked.map(unpark).collect::<Vec<_>>() {
            self.policy.resume(&mut self.pending, id, now);
        }
    }

    /// Notes that an activity runs again. If it was stuck only by waiting, it no longer is.
    pub(crate) fn stop_waiting(&mut self, id: u64) {
        if let Some(tried) = self
            .pending
            .tried
            .get_mut(&id)
            .filter(|tried| tried.is_waiting)
        {
            self.pending.stuck -= usize::from(tried.stuck.take().is_some());
        }
    }

    /// Ends the backoff of all records that have failed, and returns their number.
    pub(crate) fn retry_now(&mut self, now: Instant) -> usize {
        let tried = self
            .tried
            .iter()
            .filter(|(_, tried)| !tried.was_quarantined);
        let waiting = tried.filter(|(_, tried)| !tried.is_in_flight && !tried.is_parked);
        let waiting: Vec<u64> = waiting.map(|(&id, _)| id).collect();
        for &id in &waiting {
            self.end_wait(id, now);
        }
        waiting.len()
    }

    /// Returns whether a quarantine has refused a record's last attempt.
    pub(crate) fn was_quarantined(&self, id: u64) -> bool {
        self.tried
            .get(&id)
            .is_some_and(|tried| tried.was_quarantined)
    }

    /// Ends the backoff of one record. Returns whether it is now ready or running.
    pub(crate) fn retry_one(&mut self, id: u64, now: Instant) -> bool {
        let tried = self.tried.get(&id).filter(|tried| !tried.is_parked);
        let is_in_flight = tried.map(|tried| tried.is_in_flight);
        if is_in_flight == Some(false) {
            self.end_wait(id, now);
        }
        is_in_flight.is_some()
    }
}
