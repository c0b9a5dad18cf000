//! Pings members until a majority has responded, for the [contact check](super::quorum_contact).
//!
//! The pings go out in batches, because the responses of hundreds of members at once would overflow
//! the socket's buffer. A roll call ends as soon as it has a majority, so it pings about half of a
//! healthy cluster. Otherwise it pings each member once, so that a crashed minority cannot take up
//! the attempts.

use std::time::Duration;

use super::{Life, Machine};
use crate::swim::table::RowIndex;
use crate::swim::timers::Timer;

/// The minimum size of a batch. In a small cluster, the first batch has all members.
pub(super) const BATCH_LEAST: usize = 8;
/// The maximum number of batches in a roll call.
const BATCHES_MAX: usize = 20;
/// The pause between two batches is the contact period divided by this number. A roll call then
/// takes at most an eighth of the period, and ends before a singleton's next check.
const PAUSES_IN_PERIOD: u32 = 8 * BATCHES_MAX as u32;
/// The maximum pause, so that a long period does not delay the first contact.
const PAUSE_MAX: Duration = Duration::from_millis(10);

/// The latest roll call. It is in progress while [`Timer::RollCall`] is set.
#[derive(Debug, Default)]
pub(super) struct RollCall {
    /// The contact period of the check that started it.
    within: Duration,
    /// The members that have not been pinged yet, in random order.
    waiting: Vec<RowIndex>,
    batch_size: usize,
}

impl Machine {
    /// Starts a roll call if a majority's responses are about to become older than `within`.
    pub(super) fn start_roll_call(&mut self, within: Duration) {
        // All callers share a roll call, so their number does not multiply the pings. The responses
        // for a shorter period also serve a longer one.
        let is_in_progress = self.timers.get(Timer::RollCall).is_some();
        if is_in_progress && self.roll_call.within <= within {
            return;
        }
        let Some(mut waiting) = self.members_to_call(within) else {
            return;
        };

        self.rng.shuffle(&mut waiting);
        self.roll_call = RollCall {
            within,
            batch_size: waiting.len().div_ceil(BATCHES_MAX).max(BATCH_LEAST),
            waiting,
        };
        self.ping_batch();
    }

    /// Handles the timer of the roll call: pings the next batch, unless a majority has responded.
    pub(super) fn continue_roll_call(&mut self) {
        if matches!(self.life, Life::Up) && self.members_to_call(self.roll_call.within).is_some() {
            self.ping_batch();
        }
    }

    /// Returns the live members without a recent response, or `None` if a majority has responded.
    ///
    /// A response is recent for half of the period, so that the next one arrives before it ends.
    fn members_to_call(&self, within: Duration) -> Option<Vec<RowIndex>> {
        let silent = self.silent_since(self.start_of(within / 2, within));
        let present = self.live_count() - silent.len();
        (present * 2 <= self.cluster_size()).then_some(silent)
    }

    fn ping_batch(&mut self) {
        let size = self.roll_call.batch_size.min(self.roll_call.waiting.len());
        let batch: Vec<RowIndex> = self.roll_call.waiting.drain(..size).collect();
        for slot in batch {
            self.ping(slot);
        }

        if self.roll_call.waiting.is_empty() {
            self.timers.clear(Timer::RollCall);
        } else {
            let pause = (self.roll_call.within / PAUSES_IN_PERIOD).min(PAUSE_MAX);
            self.timers.set(Timer::RollCall, self.now + pause);
        }
    }
}
