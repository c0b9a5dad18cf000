//! Counts the failures of outside calls, and keeps what their next owner needs in order to continue.
//!
//! Messages and timers have no limit and no requested delay, so nothing is stored about their retries.

use std::time::{Duration, Instant};

use treewarden_persistence::actor::cbor;
use treewarden_persistence::outbox::plumbing::{AfterFailure, numbers};

use super::{Pending, STUCK_LONG_AFTER};
use crate::base::{DELAY_MAX, Now};
use crate::protocol::{Cause, Retry};

/// The longest delay that a receiver can request.
const REQUESTED_MAX: Duration = Duration::from_secs(24 * 3600);
/// An outbox has no total timeout, so further requested delays count as failures.
const OUTBOX_DELAYS_MAX: u32 = 1000;
/// A record is stuck once stops have interrupted this many attempts in a row.
const INTERRUPTIONS_MAX: u32 = 3;

#[derive(Default)]
pub(super) struct Retrying {
    /// Its times are set only when it is encoded.
    pub(super) stored: Retry,
    pub(super) due: Option<Instant>,
    /// The `since` of an earlier owner, with which this one continues.
    pub(super) inherited_since: Option<Instant>,
}

impl Pending {
    /// Returns the number of failed attempts that count toward the limit.
    pub(crate) fn failures(&self, id: u64) -> u32 {
        let excused = self
            .retries
            .get(&id)
            .map_or(0, |retry| retry.stored.excused);
        self.records.attempts(id).saturating_sub(excused)
    }

    /// Returns the error of an activity's last attempt, unless it has made progress since.
    pub(crate) fn attempt_error(&self, id: u64) -> Option<String> {
        self.retries.get(&id)?.stored.error.clone()
    }

    /// Like [`attempt_error`](Self::attempt_error), and `None` if that attempt has timed out.
    pub(crate) fn returned_error(&self, id: u64) -> Option<String> {
        self.retries.get(&id)?.stored.returned_error().cloned()
    }

    /// Returns whether an operator has requested the current or next attempt ahead of its time.
    pub(crate) fn has_extra_attempt(&self, id: u64) -> bool {
        let retry = self.retries.get(&id);
        retry.is_some_and(|retry| retry.stored.has_extra_attempt)
    }

    /// Returns the end of an outside call's backoff, unless it has passed.
    pub(crate) fn retry_due(&self, id: u64, now: Instant) -> Option<Instant> {
        self.retries.get(&id)?.due.filter(|due| *due > now)
    }

    /// Returns the state of a record for a change, which the dispatcher then writes.
    pub(super) fn change_retry(&mut self, id: u64) -> &mut Retrying {
        self.unsaved.insert(id);
        self.retries.entry(id).or_default()
    }

    /// Counts a failed outside call, and schedules the next one or gives up.
    ///
    /// `requested` is the delay that the receiver has asked for, and `random` determines the
    /// jitter. An attempt is *excused*, and does not count toward `attempts_max`, if it ends with
    /// such a request or if an operator has started it ahead of its time (an *extra* attempt).
    pub(super) fn call_failed(
        &mut self,
        id: u64,
        cause: Cause,
        requested: Option<Duration>,
        now: Instant,
        random: u64,
    ) -> AfterFailure {
        let attempts = self.records.attempts(id).saturating_add(1);
        let earlier_failures = self.failures(id);
        let is_extra = self.has_extra_attempt(id);

        // The difference counts the excused attempts and this one. An activity (`is_long`) has a
        // total timeout. An outbox has none, so its requested delays count as failures beyond a
        // limit.
        let may_request_delay =
            self.terms.is_long || attempts - earlier_failures <= OUTBOX_DELAYS_MAX;
        let is_excused = is_extra || (requested.is_some() && may_request_delay);
        let failures = earlier_failures.saturating_add(u32::from(!is_excused));
        if cause == Cause::Permanent || failures >= self.records.attempts_max(id) {
            // The queue does not know which attempts are excused, so this function applies the
            // limit. A permanent failure makes the queue give up, whatever its own count is.
            return self
                .records
                .failed(id, Cause::Permanent.failed(None), now, random);
        }

        // The backoff grows with the failures that count. Without any, the first delay applies.
        let mut delays = self.rules.backoff.delays();
        let backoff = (0..failures.max(1)).fold(Duration::ZERO, |_, _| delays.next(random));

        // An extra attempt leaves the schedule as it was, unless the receiver requests a delay.
        let due = match self.retry_due(id, now) {
            Some(planned) if is_extra && requested.is_none() => planned,
            _ => now + requested.unwrap_or_default().min(REQUESTED_MAX) + backoff,
        };

        self.records.tried(id, attempts);
        self.records.retry_at(id, due);
        let retry = self.change_retry(id);
        retry.due = Some(due);
        retry.stored.excused = attempts - failures;
        // This attempt has run to its end, which breaks a series of interruptions by stops.
        retry.stored.interruptions = 0;
        retry.stored.has_extra_attempt = false;
        AfterFailure::Retry { attempts }
    }

    /// Notes that an activity has saved new progress. Returns whether the dispatcher must write that.
    pub(crate) fn note_progress(&mut self, id: u64, now: Instant) -> bool {
        if let Some(tried) = self.tried.get_mut(&id) {
            self.stuck -= usize::from(tried.stuck.take().is_some());
            tried.since = now;
        }
        let cleared = Retry {
            excused: self.records.attempts(id),
            ..Retry::default()
        };
        let has_changed = self
            .retries
            .get(&id)
            .map_or(cleared.excused > 0, |retry| retry.stored != cleared);
        if has_changed {
            *self.change_retry(id) = Retrying {
                stored: cleared,
                ..Retrying::default()
            };
        }
        has_changed
    }

    /// Notes that a stop has cancelled an outside call.
    pub(crate) fn note_interruption(&mut self, id: u64) {
        if !self.terms.is_external || !self.records.contains(id) {
            return;
        }
        let retry = &mut self.change_retry(id).stored;
        retry.interruptions += 1;
        if let count @ INTERRUPTIONS_MAX.. = retry.interruptions {
            let error =
                format!("stops have interrupted {count} attempts in a row, without progress");
            let error = retry.stuck.insert(error.into()).clone();
            if let Some(tried) = self.tried.get_mut(&id) {
                self.stuck += usize::from(tried.stuck.replace(error).is_none());
            }
        }
    }

    /// Returns the payload of a record's `tried` event, if it needs one.
    pub(crate) fn tried_event(&self, id: u64, now: Now) -> Option<Vec<u8>> {
        let retrying = self.retries.get(&id)?;
        let since = self.tried.get(&id).map(|tried| tried.since);
        let since_ms = since.or(retrying.inherited_since).map(|since| {
            let elapsed = now.instant.saturating_duration_since(since);
            now.unix_ms.saturating_sub(elapsed.as_millis() as u64)
        });

        let wait = retrying.due.map_or(Duration::ZERO, |due| {
            due.saturating_duration_since(now.instant)
        });
        let wait_ms = wait.as_millis() as u64;
        let retry = Retry {
            wait_ms,
            due_ms: now.unix_ms + wait_ms,
            since_ms,
            ..retrying.stored.clone()
        };
        let mut bytes = numbers(&[id, self.records.attempts(id).into()]);
        cbor::encode(&retry, &mut bytes).expect("plain data can be encoded");
        Some(bytes)
    }

    /// Takes the `tried` events of the records that have changed.
    pub(crate) fn take_unsaved(&mut self, now: Now) -> Vec<Vec<u8>> {
        let ids = std::mem::take(&mut self.unsaved).into_iter();
        ids.filter_map(|id| self.tried_event(id, now)).collect()
    }

    /// Applies the rest of a `tried` event of an earlier owner. A stored event can lack it.
    pub(super) fn inherit_retry(&mut self, id: u64, rest: &[u8], now: Now) {
        if !self.is_loaded()
            && self.records.contains(id)
            && let Ok(stored) = cbor::decode::<Retry>(rest)
        {
            let wait_ms = stored
                .due_ms
                .saturating_sub(now.unix_ms)
                .min(stored.wait_ms);
            let due = Some(now.instant + Duration::from_millis(wait_ms).min(DELAY_MAX));
            let inherited_since = stored.since_ms.and_then(|since_ms| {
                let elapsed = Duration::from_millis(now.unix_ms.saturating_sub(since_ms));
                now.instant.checked_sub(elapsed.min(STUCK_LONG_AFTER))
            });
            let retrying = Retrying {
                stored,
                due,
                inherited_since,
            };
            self.retries.insert(id, retrying);
        }
    }

    /// Puts a record off that has just begun, if it has inherited a later time. Returns whether it has.
    pub(super) fn continue_wait(&mut self, id: u64, now: Instant) -> bool {
        let due = self
            .retry_due(id, now)
            .filter(|_| !self.has_extra_attempt(id));
        let Some((due, tried)) = due.zip(self.tried.get_mut(&id)) else {
            return false;
        };
        tried.is_in_flight = false;
        tried.is_suspect = false;
        self.shares.remove(id);
        self.records.retry_at(id, due);
        true
    }

    /// Makes a record that has failed ready at once, for an operator.
    pub(super) fn end_wait(&mut self, id: u64, now: Instant) {
        if self.retry_due(id, now).is_some() {
            self.change_retry(id).stored.has_extra_attempt = true;
        }
        self.records.schedule(id, now);
    }
}
