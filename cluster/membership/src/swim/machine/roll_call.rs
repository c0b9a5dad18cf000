//! Renews the responses on which the [contact check](super::quorum_contact) rests.
//!
//! The pings go out in batches, because the responses of hundreds of members at once would overflow
//! the socket's buffer. A roll call ends as soon as it has a quorum, so it pings about half of a
//! healthy cluster. Otherwise it pings each member once, so that a crashed minority cannot take up
//! the attempts.
//!
//! A silence ends the contact only if it outlasts the rest of the period. A small cluster therefore
//! renews its responses early, and repeats its pings quickly just before they expire.

use std::time::Duration;

use super::{Life, Machine};
use crate::swim::table::RowIndex;
use crate::swim::timers::Timer;

/// The minimum size of a batch. In a small cluster, the first batch has all members.
pub(super) const BATCH_LEAST: usize = 8;
/// The maximum number of batches in a roll call.
const BATCHES_MAX: usize = 20;
/// The pause between two batches is the contact period divided by this number. A roll call then
/// takes at most an eighth of the period.
const PAUSES_IN_PERIOD: u32 = 8 * BATCHES_MAX as u32;
/// The maximum pause, so that a long period does not delay the first contact.
const PAUSE_MAX: Duration = Duration::from_millis(10);

/// The number of roll calls in each period, in a cluster that fits into one batch.
const ROLL_CALLS_MAX: u32 = 9;
/// The number in a large cluster. In between, the number of pings stays the same.
const ROLL_CALLS_MIN: u32 = 2;
/// The pause between the last attempts is the contact period divided by this number.
const LAST_ATTEMPTS_DIVISOR: u32 = 50;

/// The renewal of the responses. It is active while [`Timer::RollCall`] is set.
#[derive(Debug, Default)]
pub(super) struct RollCall {
    /// The shortest contact period of the recent checks.
    within: Duration,
    /// When the renewal ends, unless a check with that period follows.
    until: Duration,
    /// The members that have not been pinged yet, with the next ones at the end.
    waiting: Vec<RowIndex>,
    batch_size: usize,
    /// Whether this member has been in contact since the renewal began, and whether it still is.
    had_contact: bool,
    has_contact: bool,
}

impl Machine {
    /// Returns whether work has needed contact with a quorum, and has lost it.
    pub fn has_lost_contact(&self) -> bool {
        let is_active = self.timers.get(Timer::RollCall).is_some();
        is_active && self.roll_call.had_contact && !self.roll_call.has_contact
    }

    /// Renews the responses for the next period of `within`.
    pub(super) fn keep_responses_fresh(&mut self, within: Duration) {
        // All callers share the roll calls, so their number does not multiply the pings. The
        // responses for a shorter period also serve a longer one.
        let is_active = self.timers.get(Timer::RollCall).is_some();
        if is_active && self.roll_call.within < within {
            return;
        }

        self.roll_call.had_contact &= is_active;
        self.roll_call.until = self.now.saturating_add(within);
        if !is_active || within < self.roll_call.within {
            self.roll_call.within = within;
            self.roll_call.waiting.clear();
            self.continue_roll_call();
        }
    }

    /// Handles the timer of the roll call: pings the next batch, unless the responses are fresh.
    pub(super) fn continue_roll_call(&mut self) {
        let RollCall { within, until, .. } = self.roll_call;
        if !matches!(self.life, Life::Up) || self.now > until {
            return;
        }

        let age = self.contact_at(within).map_or(within, |at| self.now - at);
        self.roll_call.has_contact = age < within;
        self.roll_call.had_contact |= self.roll_call.has_contact;

        let renewal_age = self.renewal_age(within);
        if age < renewal_age {
            self.roll_call.waiting.clear();
            return self.continue_roll_call_after(renewal_age - age);
        }

        if self.roll_call.waiting.is_empty() {
            self.begin_roll_call(renewal_age);

            // One absent seed is no reason for further packets while the others respond.
            if self.seeds.lacks_live_majority(&self.table) || age > within / 2 + within / 8 {
                self.look_for_seeds();
            }
        }
        let RollCall {
            waiting,
            batch_size,
            ..
        } = &mut self.roll_call;
        for slot in waiting.split_off(waiting.len().saturating_sub(*batch_size)) {
            self.ping(slot);
        }

        let pause = if self.roll_call.waiting.is_empty() {
            pause_before_retry(within, age)
        } else {
            (within / PAUSES_IN_PERIOD).min(PAUSE_MAX)
        };
        self.continue_roll_call_after(pause);
    }

    fn continue_roll_call_after(&mut self, pause: Duration) {
        let pause = pause.max(Duration::from_millis(1));
        self.timers.set(Timer::RollCall, self.now + pause);
    }

    /// Returns the age at which the responses are renewed.
    fn renewal_age(&self, within: Duration) -> Duration {
        let batches = self.cluster_size().max(BATCH_LEAST) as f64 / BATCH_LEAST as f64;
        let roll_calls = f64::from(ROLL_CALLS_MAX) / batches;
        within.div_f64(roll_calls.max(f64::from(ROLL_CALLS_MIN)))
    }

    /// Lists the live members without a fresh response. The seeds come first, because the quorum
    /// may need most of them.
    fn begin_roll_call(&mut self, renewal_age: Duration) {
        let fresh_since = self.start_of(renewal_age / 2, self.roll_call.within);
        let mut waiting = self.silent_since(fresh_since);
        self.rng.shuffle(&mut waiting);
        waiting.sort_by_cached_key(|slot| {
            let member = self.table.get(*slot);
            member.is_some_and(|member| self.seeds.has_member(member))
        });

        self.roll_call.batch_size = waiting.len().div_ceil(BATCHES_MAX).max(BATCH_LEAST);
        self.roll_call.waiting = waiting;
    }
}

/// Returns the pause after a roll call that began when the responses had this age.
fn pause_before_retry(within: Duration, age: Duration) -> Duration {
    let usual = within / ROLL_CALLS_MAX;
    let left = within.saturating_sub(age);
    if left.is_zero() {
        return usual;
    }
    left.saturating_sub(usual)
        .clamp(within / LAST_ATTEMPTS_DIVISOR, usual)
}
