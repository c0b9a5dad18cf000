//! Decides when the failed, blocked and paused letters of a ledger run again.

use std::time::{Duration, Instant};

use treewarden_persistence::outbox::plumbing::AfterFailure;

use super::{DELAY_MAX, Kind, Ledger, Tried};
use crate::messaging::attempt::Cause;

/// A message that has failed for this long is stuck. A failover is usually faster.
const STUCK_AFTER: Duration = Duration::from_secs(30);
/// One attempt of an activity can take longer than that, so it also needs this many failures.
const STUCK_ACTIVITY_ATTEMPTS: u32 = 3;
/// After this many attempts, a receiver that is only unavailable is retried at a steady interval
/// in this range of milliseconds, so that deliveries resume soon after an outage.
const STEADY_RETRY: (u32, std::ops::Range<u64>) = (5, 1500..3000);
/// Only another release can run an unsupported activity, and that one starts without this delay.
const UNSUPPORTED_RETRY: Duration = Duration::from_secs(3600);
const ERROR_BYTES_MAX: usize = 512;

impl Ledger {
    /// Records a failed attempt of a letter that has not ended. Also returns whether the letter has
    /// just become stuck.
    pub(in crate::messaging) fn failed(
        &mut self,
        id: u64,
        (cause, error, retry_after): (Cause, &str, Option<Duration>),
        now: Instant,
        random: u64,
    ) -> (AfterFailure, bool) {
        // A letter that was held has not run, and must not use up its attempts.
        let is_held = matches!(
            cause,
            Cause::Waiting | Cause::Quarantined | Cause::Unsupported
        );
        let is_certain = matches!(
            cause,
            Cause::Certain | Cause::Quarantined | Cause::Looping | Cause::Unsupported
        );
        let attempts = self.queue.attempts(id);
        let after = match is_held {
            true => AfterFailure::Retry { attempts },
            false => self
                .queue
                .failed(id, cause.failed(retry_after), now, random),
        };
        let mut has_become_stuck = false;
        if let AfterFailure::Retry { .. } = after
            && let Some(tried) = self.tried.get_mut(&id)
        {
            tried.is_in_flight = false;
            tried.is_waiting = matches!(cause, Cause::Waiting | Cause::Blocked(_) | Cause::Looping);
            tried.is_suspect = match cause {
                Cause::Transient => tried.is_suspect && !self.kind.is_outbox(),
                Cause::Unsupported => false,
                _ => is_held || cause == Cause::Interrupted,
            };
            let is_lasting = now >= tried.since + STUCK_AFTER
                && (!self.kind.is_activity() || is_held || attempts + 1 >= STUCK_ACTIVITY_ATTEMPTS);
            if is_certain || tried.stuck.is_some() || is_lasting {
                let error = &error[..error.floor_char_boundary(ERROR_BYTES_MAX)];
                has_become_stuck = tried.stuck.replace(error.into()).is_none();
                self.stuck += usize::from(has_become_stuck);
            }
            if cause == Cause::Unsupported {
                self.queue.retry_at(id, now + UNSUPPORTED_RETRY);
            } else if is_held
                || (attempts >= STEADY_RETRY.0 && !is_certain && !self.kind.is_outbox())
            {
                self.retry_steadily(id, now, random);
            }
        }
        self.release_entity(id, now);
        (after, has_become_stuck)
    }

    fn retry_steadily(&mut self, id: u64, now: Instant, random: u64) {
        let (_, interval) = STEADY_RETRY;
        let pause = interval.start + random % (interval.end - interval.start);
        self.queue.retry_at(id, now + Duration::from_millis(pause));
    }

    /// Counts a message as blocked by backpressure, until it ends.
    pub(in crate::messaging) fn blocked(
        &mut self,
        id: u64,
        sender: u32,
        distance: u8,
        now: Instant,
    ) {
        let account = (self.tag(id).flow, sender);
        if let (Some(tried), Some(receiver)) = (self.tried.get_mut(&id), self.queue.order(id)) {
            self.backlog.block(receiver, account, distance, now);
            if let Some(before) = tried.blocked.replace(account) {
                self.backlog.unblock(before);
            }
        }
    }

    /// Sets a letter aside until [`resume`](Self::resume). A timer keeps the slot of its entity.
    pub(in crate::messaging) fn park(&mut self, id: u64, now: Instant) {
        if let Some(tried) = self.tried.get_mut(&id) {
            (tried.is_in_flight, tried.is_parked) = (false, true);
        }
        self.queue.schedule(id, now + DELAY_MAX);
    }

    /// Notes that the receiver is paused. Its range does not announce the end of that.
    pub(in crate::messaging) fn paused(&mut self, id: u64, now: Instant, random: u64) {
        self.park(id, now);
        self.retry_steadily(id, now, random);
    }

    /// Makes the parked letters ready. Those that are still paused are parked again.
    pub(in crate::messaging) fn resume(&mut self, now: Instant) {
        let parked = self.tried.iter_mut().filter(|(_, tried)| tried.is_parked);
        let unpark = |(&id, tried): (&u64, &mut Tried)| {
            (tried.is_parked, tried.since) = (false, now);
            id
        };
        for id in parked.map(unpark).collect::<Vec<_>>() {
            match self.kind {
                Kind::Timers => self.fire_earliest(id, true, now),
                _ => self.queue.schedule(id, now),
            }
        }
    }

    /// Notes that an activity runs again. If it was stuck only by waiting, it no longer is.
    pub(in crate::messaging) fn stop_waiting(&mut self, id: u64) {
        if let Some(tried) = self.tried.get_mut(&id).filter(|it| it.is_waiting) {
            self.stuck -= usize::from(tried.stuck.take().is_some());
        }
    }

    /// Ends the backoff of all letters that have failed, and returns their number.
    pub(in crate::messaging) fn retry_now(&mut self, now: Instant) -> usize {
        let waiting = self
            .tried
            .iter()
            .filter(|(_, it)| !it.is_in_flight && !it.is_parked);
        let waiting: Vec<u64> = waiting.map(|(&id, _)| id).collect();
        waiting.iter().for_each(|&id| self.queue.schedule(id, now));
        waiting.len()
    }

    /// Ends the backoff of one letter. Returns whether it is now ready or running.
    pub(in crate::messaging) fn retry_one(&mut self, id: u64, now: Instant) -> bool {
        let tried = self.tried.get(&id).filter(|it| !it.is_parked);
        if tried.is_some_and(|it| !it.is_in_flight) {
            self.queue.schedule(id, now);
        }
        tried.is_some()
    }
}
