//! The sans-I/O state machine of the circuit breaker.
//!
//! Invariants of the shared state:
//! - `word` decides whether a call is admitted. Every call loads it, and it changes to another
//!   *state* only under the lock of `round`.
//! - Probe permits are taken and returned without the lock, by a compare-and-swap on the whole
//!   word, which fails if the generation has changed. A state change may overwrite such an update,
//!   because the permit belonged to the generation that ends.
//! - The window is cleared before the word becomes closed, so that new calls are not added to old
//!   counts.
//! - Listeners are called after the lock is released.

use std::fmt;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use super::config::check_failure_ratio;
use super::permit::{Permit, Role};
use super::sync::atomic::{AtomicU64, Ordering};
use super::sync::{Mutex, lock};
use super::window::{Counts, Sample, Window};
use super::word::Word;
use super::{BreakerConfig, Cause, State, Transition};
use crate::bounds::ConfigError;
use crate::padded::Padded;

/// A circuit breaker, shared by reference. Built by [`BreakerConfig::build`].
#[derive(Debug)]
pub struct Breaker {
    word: Padded<AtomicU64>,
    config: BreakerConfig,
    /// The failure ratio as `f64` bits. It can be changed, and is read only after a bad call.
    failure_ratio: AtomicU64,
    window: Window,
    /// The first `now` that was needed. Times in the word are relative to it.
    epoch: OnceLock<Instant>,
    round: Mutex<Round>,
}

/// The state that only transitions use.
#[derive(Debug, Default)]
struct Round {
    transitions: u64,
    /// How often the breaker has opened since it was last closed.
    opened_in_a_row: u32,
    /// How often calls have opened the breaker. Forced openings are not counted.
    opened: u64,
    /// When the state changed last.
    changed_at: Option<Instant>,
    probes: Counts,
    /// How many rounds have timed out since the breaker became half-open.
    lost_in_a_row: u16,
}

/// A snapshot of a breaker's state and history.
#[derive(Clone, Copy, Debug)]
pub(crate) struct History {
    pub(crate) state: State,
    /// `None` if it never changed.
    pub(crate) since: Option<Duration>,
    /// How often calls have opened the breaker.
    pub(crate) opened: u64,
    /// Whether the breaker is open and its wait has elapsed, so that the next call is a probe.
    pub(crate) probes_next: bool,
}

/// The call was not made. It may be tried again after `retry_after`, if that is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Rejected {
    /// The state of the breaker: open, forced open, or half-open with all probes in flight.
    pub state: State,
    /// The time until the breaker admits a probe, or `None` if that depends on other probes or on
    /// an operator.
    pub retry_after: Option<Duration>,
    /// How long a retry waits for the outcome of the probes, if the breaker is half-open.
    pub(crate) probes_wait: Option<Duration>,
}

impl fmt::Display for Rejected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the breaker is {}: the call was not made", self.state)?;
        match self.retry_after {
            Some(wait) => write!(f, "; try again in {wait:?}"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Rejected {}

impl Breaker {
    pub(super) fn new(config: BreakerConfig, window: Window) -> Self {
        Self {
            word: Padded(AtomicU64::new(Word::CLOSED.0)),
            failure_ratio: AtomicU64::new(config.failure_ratio.to_bits()),
            config,
            window,
            epoch: OnceLock::new(),
            round: Mutex::new(Round::default()),
        }
    }

    /// Returns the state. An open breaker becomes half-open only at the first call after its wait.
    #[must_use]
    pub fn state(&self) -> State {
        self.load().state()
    }

    /// Returns the share of failed calls at which the breaker opens.
    #[must_use]
    pub fn failure_ratio(&self) -> f64 {
        f64::from_bits(self.failure_ratio.load(Ordering::Relaxed))
    }

    /// Changes the share of failed calls at which the breaker opens, from 0.001 to 1. It applies
    /// from the next failed call, and does not close an open breaker.
    ///
    /// # Errors
    ///
    /// Fails if the value is out of bounds. Nothing is changed then.
    pub fn set_failure_ratio(&self, ratio: f64) -> Result<(), ConfigError> {
        check_failure_ratio(ratio)?;
        self.failure_ratio.store(ratio.to_bits(), Ordering::Relaxed);
        Ok(())
    }

    /// Returns the counts in the window at `now`.
    #[must_use]
    pub fn counts(&self, now: Instant) -> Counts {
        self.window.counts(|| self.ms(now))
    }

    /// Returns a snapshot for monitoring.
    pub(crate) fn history(&self, now: Instant) -> History {
        let (changed_at, opened, word) = {
            let round = lock(&self.round);
            (round.changed_at, round.opened, self.load())
        };
        let is_open = word.state() == State::Open;
        History {
            state: word.state(),
            since: changed_at.map(|at| now.saturating_duration_since(at)),
            opened,
            probes_next: is_open && word.time_ms() <= self.ms(now),
        }
    }

    /// Returns a permit for one call at `now`, or the reason for the rejection.
    #[inline]
    pub fn try_acquire(&self, now: Instant) -> Result<Permit<'_>, Rejected> {
        self.try_acquire_with(|| now)
    }

    /// Like [`try_acquire`](Breaker::try_acquire), but calls `now` only if the time is needed. A
    /// closed breaker needs it only to detect slow calls.
    #[inline]
    pub(super) fn try_acquire_with(
        &self,
        now: impl Fn() -> Instant,
    ) -> Result<Permit<'_>, Rejected> {
        let word = self.load();
        match word.state() {
            State::Closed => Ok(self.permit(word, Role::Counted, &now)),
            _ => self.try_acquire_unless_closed(word, &now),
        }
    }

    /// Rejects all calls until [`release`](Breaker::release).
    pub fn force_open(&self, now: Instant) {
        self.force(State::ForcedOpen, now);
    }

    /// Admits all calls, and counts none, until [`release`](Breaker::release).
    pub fn force_closed(&self, now: Instant) {
        self.force(State::ForcedClosed, now);
    }

    /// Closes the breaker from a forced or any other state, and resets its counts. A breaker that
    /// is already closed keeps its counts.
    pub fn release(&self, now: Instant) {
        self.force(State::Closed, now);
    }

    /// Admits or rejects a call at a breaker whose `word` was not closed. A *round* is one
    /// half-open period, in which a limited number of calls are admitted as probes.
    ///
    /// The time in the word is the end of the wait while the breaker is open, and the timeout of
    /// the round while it is half-open.
    fn try_acquire_unless_closed(
        &self,
        mut word: Word,
        now: &dyn Fn() -> Instant,
    ) -> Result<Permit<'_>, Rejected> {
        loop {
            match word.state() {
                // Another thread may have closed the breaker since an earlier iteration.
                State::Closed => return Ok(self.permit(word, Role::Counted, &now)),
                State::ForcedClosed => return Ok(self.permit(word, Role::Uncounted, &now)),
                State::ForcedOpen => return Err(self.rejected(word, None)),

                State::Open => {
                    let now = now();
                    let until_ms = word.time_ms();
                    let left_ms = until_ms.saturating_sub(self.ms(now));
                    if left_ms > 0 {
                        return Err(self.rejected(word, Some(Duration::from_millis(left_ms))));
                    }
                    self.begin_round(word, Cause::WaitOver, now);
                }

                State::HalfOpen if word.permits() > 0 => {
                    // Probes can arrive slowly, so each one restarts the timeout of the round.
                    let until_ms = self.ms_after(now(), self.config.probe_timeout);
                    let taken = word.take_permit().postpone(until_ms).0;
                    // Acquire: a probe sees the writes of the thread that started the round.
                    let exchange = self.word.compare_exchange(
                        word.0,
                        taken,
                        Ordering::AcqRel,
                        Ordering::Acquire,
                    );
                    if exchange.is_ok() {
                        return Ok(self.permit(word, Role::Probe, &now));
                    }
                }

                // All probe permits are taken. If their results are overdue, a new round begins.
                State::HalfOpen => {
                    let now = now();
                    // The probes may end at any moment, so `retry_after` is unknown.
                    if self.ms(now) < word.time_ms() {
                        return Err(self.rejected(word, None));
                    }
                    self.begin_round(word, Cause::ProbesLost, now);
                }
            }

            // This thread or another one has changed the word, so the decision starts over.
            word = self.load();
        }
    }

    fn rejected(&self, word: Word, retry_after: Option<Duration>) -> Rejected {
        // If the probes fail, the breaker stays open for longer than this anyway. If they hang, a
        // new round begins after their timeout.
        let probes_wait = self.config.open_for.min(self.config.probe_timeout);
        Rejected {
            state: word.state(),
            retry_after,
            probes_wait: (word.state() == State::HalfOpen).then_some(probes_wait),
        }
    }

    #[inline]
    fn permit(&self, word: Word, role: Role, now: &impl Fn() -> Instant) -> Permit<'_> {
        Permit {
            breaker: self,
            generation: word.generation(),
            role,
            started: self.config.slow.map(|_| now()),
        }
    }

    pub(super) fn is_slow(&self, started: Instant, now: Instant) -> bool {
        let after = self.config.slow.map_or(Duration::MAX, |slow| slow.after);
        now.saturating_duration_since(started) >= after
    }

    /// Counts the outcome of a call admitted while closed.
    #[inline]
    pub(super) fn record(&self, generation: u16, outcome: Sample, now: impl Fn() -> Instant) {
        if self.load().generation() != generation {
            return;
        }
        self.window.record(outcome, || self.ms(now()));
        if outcome.is_bad() {
            self.judge(generation, now());
        }
    }

    #[cold]
    fn judge(&self, generation: u16, now: Instant) {
        let counts = self.counts(now);
        if counts.calls < u64::from(self.config.min_calls) {
            return;
        }
        if let Some(cause) = self.too_bad(counts, counts.calls) {
            self.transition(now, |word, round| {
                (word.generation() == generation).then(|| self.open(word, round, cause, now))
            });
        }
    }

    /// Counts the outcome of a probe, and ends the round as soon as the remaining probes cannot
    /// change its result.
    pub(super) fn record_probe(&self, generation: u16, outcome: Sample, now: Instant) {
        self.transition(now, |word, round| {
            // The probes of lost rounds count too. Otherwise calls that are slower than the probe
            // timeout could never close the breaker.
            let rounds_ago = word.generations_since(generation);
            if word.state() != State::HalfOpen || rounds_ago > round.lost_in_a_row {
                return None;
            }

            round.probes.calls += 1;
            round.probes.failed += u64::from(outcome.failed);
            round.probes.slow += u64::from(outcome.slow);
            let probes = u64::from(self.config.probes);
            if self.too_bad(round.probes, probes).is_some() {
                return Some(self.open(word, round, Cause::ProbesFailed, now));
            }
            (round.probes.calls >= probes).then(|| {
                round.opened_in_a_row = 0;
                (word.next(State::Closed, 0, 0), Cause::ProbesPassed)
            })
        });
    }

    /// Releases the permit of a cancelled probe, so that another call can use it.
    pub(super) fn return_probe(&self, generation: u16) {
        let give_back = |word: u64| {
            let word = Word(word);
            (word.generation() == generation).then(|| word.return_permit().0)
        };
        // An error means that the round is over.
        let _ = self
            .word
            .try_update(Ordering::AcqRel, Ordering::Acquire, give_back);
    }

    /// Returns the cause for opening, if the failed or slow calls reach their ratio of `calls`.
    fn too_bad(&self, counts: Counts, calls: u64) -> Option<Cause> {
        // 7 / 100 rounds to the same value as 0.07, whereas 0.07 * 100 is more than 7.
        let reaches = |bad: u64, ratio: f64| bad > 0 && bad as f64 / calls as f64 >= ratio;
        let slow = self.config.slow;
        if reaches(counts.failed, self.failure_ratio()) {
            Some(Cause::Failures)
        } else if slow.is_some_and(|slow| reaches(counts.slow, slow.ratio)) {
            Some(Cause::SlowCalls)
        } else {
            None
        }
    }

    fn open(&self, word: Word, round: &mut Round, cause: Cause, now: Instant) -> (Word, Cause) {
        let doublings = round.opened_in_a_row.min(31);
        round.opened_in_a_row = round.opened_in_a_row.saturating_add(1);
        round.opened += 1;
        let open_for = self.config.open_for.saturating_mul(1 << doublings);
        let until_ms = self.ms_after(now, open_for.min(self.config.open_for_max));
        (word.next(State::Open, 0, until_ms), cause)
    }

    /// Starts a round of probes after the wait or a probe timeout, unless another thread already
    /// has.
    fn begin_round(&self, seen: Word, cause: Cause, now: Instant) {
        self.transition(now, |word, round| {
            (word.generation() == seen.generation()).then(|| {
                round.probes = Counts::default();
                round.lost_in_a_row = match cause {
                    Cause::ProbesLost => round.lost_in_a_row.saturating_add(1),
                    _ => 0,
                };
                let patience_ms = self.ms_after(now, self.config.probe_timeout);
                (
                    word.next(State::HalfOpen, self.config.probes, patience_ms),
                    cause,
                )
            })
        });
    }

    fn force(&self, state: State, now: Instant) {
        self.transition(now, |word, round| {
            round.opened_in_a_row = 0;
            (word.state() != state).then(|| (word.next(state, 0, 0), Cause::Operator))
        });
    }

    /// Applies the state that `change` returns, if any, under the lock. Then notifies the listener.
    fn transition(
        &self,
        now: Instant,
        change: impl FnOnce(Word, &mut Round) -> Option<(Word, Cause)>,
    ) {
        let transition = {
            let mut round = lock(&self.round);
            let before = self.load();
            let Some((after, cause)) = change(before, &mut round) else {
                return;
            };

            // The window is cleared first, so that new calls are not added to old counts.
            if after.state() == State::Closed {
                self.window.clear();
            }
            // A swap instead of a store, so that it is totally ordered with the updates of permits.
            self.word.swap(after.0, Ordering::AcqRel);

            round.transitions += 1;
            // A new round after lost probes goes from half-open to half-open, which is not a change
            // of state.
            if before.state() != after.state() {
                round.changed_at = Some(now);
            }
            Transition {
                number: round.transitions,
                from: before.state(),
                to: after.state(),
                cause,
                at: now,
            }
        };

        // The lock is released, so the listener can use the breaker.
        if let Some(listener) = &self.config.listener {
            listener(transition);
        }
    }

    #[inline]
    fn load(&self) -> Word {
        Word(self.word.load(Ordering::Acquire))
    }

    /// Milliseconds since the epoch, rounded down.
    #[inline]
    fn ms(&self, now: Instant) -> u64 {
        let epoch = *self.epoch.get_or_init(|| now);
        // `as_millis` needs a 128-bit division, and this runs for every rejected call.
        let since_epoch = now.saturating_duration_since(epoch);
        since_epoch.as_secs() * 1000 + u64::from(since_epoch.subsec_millis())
    }

    /// Returns `now + wait` in milliseconds since the epoch, rounded up so that it is never early.
    fn ms_after(&self, now: Instant, wait: Duration) -> u64 {
        let epoch = *self.epoch.get_or_init(|| now);
        let since_epoch = now.saturating_duration_since(epoch).saturating_add(wait);
        u64::try_from(since_epoch.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
    }
}
