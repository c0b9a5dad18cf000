//! The timers of one actor and their due times. Sans-I/O: the caller passes in the time.
//!
//! The wall clock is used when timers are loaded, because nothing else shows how long the process
//! was down. From then on, the monotonic clock is used. A jump of the wall clock therefore cannot
//! make a timer fire early, or keep it from firing.
//!
//! The stored format is the next ID, followed by each timer's ID, name, due time, delay and period.
//! Numbers are varints, and times are milliseconds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::common::varint;

/// A due timer is offered to the actor again after this time, if the actor has not taken it.
const OFFERED: Duration = Duration::from_secs(30);
/// After a crash of the actor, no timer is offered for this long. Otherwise a timer whose handler
/// always fails would exhaust the supervisor's restart intensity, and stop other children too.
const AFTER_A_CRASH: Duration = Duration::from_secs(10);
/// The maximum number of timers of an actor. It is limited because each change writes them all.
pub(crate) const TIMERS_MAX: usize = 1000;

/// A reading of the monotonic clock and the wall clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct Now {
    pub(super) at: Instant,
    /// The wall clock, in Unix milliseconds.
    pub(super) wall_ms: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    next_id: u64,
    timers: BTreeMap<Arc<str>, Timer>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Timer {
    id: u64,
    due_ms: u64,
    /// The time from when it was set, or from the previous tick, to `due_ms`.
    delay_ms: u64,
    /// The period, or 0 for a timer that fires once.
    period_ms: u64,
    /// When it is due on the monotonic clock. `late` is how overdue it already was at that instant.
    at: Instant,
    late: Duration,
    /// The earliest time of the next offer. It is later than `at` after an offer that was not
    /// taken, and after a crash.
    offer_at: Instant,
}

/// The details of a timer that has fired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Firing {
    pub(super) name: Arc<str>,
    pub(super) due_ms: u64,
    pub(super) late_by: Duration,
    pub(super) missed: u64,
}

impl Schedule {
    /// Decodes stored timers. Returns `None` if the bytes are malformed.
    ///
    /// If `is_after_crash` is set, no timer is offered until [`AFTER_A_CRASH`] has passed.
    pub(super) fn decode(mut bytes: &[u8], now: Now, is_after_crash: bool) -> Option<Self> {
        let next_id = varint::take(&mut bytes)?;
        let mut timers = BTreeMap::new();
        while !bytes.is_empty() {
            let id = varint::take(&mut bytes)?;
            let name = std::str::from_utf8(varint::take_bytes(&mut bytes)?).ok()?;
            let due_ms = varint::take(&mut bytes)?;
            let delay_ms = varint::take(&mut bytes)?;
            let period_ms = varint::take(&mut bytes)?;

            // A wall clock that is behind must not extend the wait beyond the original delay.
            let left_ms = due_ms.saturating_sub(now.wall_ms).min(delay_ms);
            let at = later(now.at, Duration::from_millis(left_ms));
            // Without this delay, a timer whose handler always fails would exhaust the supervisor's
            // restart intensity.
            let offer_at = if is_after_crash {
                at.max(now.at + AFTER_A_CRASH)
            } else {
                at
            };

            let timer = Timer {
                id,
                due_ms,
                delay_ms,
                period_ms,
                at,
                late: Duration::from_millis(now.wall_ms.saturating_sub(due_ms)),
                offer_at,
            };
            timers.insert(name.into(), timer);
        }
        Some(Self { next_id, timers })
    }

    /// Returns whether stored timers are more than their next ID.
    pub(super) fn has_timers(mut bytes: &[u8]) -> bool {
        varint::take(&mut bytes).is_some() && !bytes.is_empty()
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(8 + 32 * self.timers.len());
        varint::put(&mut bytes, self.next_id);
        for (name, timer) in &self.timers {
            varint::put(&mut bytes, timer.id);
            varint::put_bytes(&mut bytes, name.as_bytes());
            for number in [timer.due_ms, timer.delay_ms, timer.period_ms] {
                varint::put(&mut bytes, number);
            }
        }
        bytes
    }

    /// Sets a timer, and replaces any timer with the same name. Returns `false` if there are too
    /// many timers.
    pub(super) fn set(
        &mut self,
        name: Arc<str>,
        delay: Duration,
        period: Option<Duration>,
        now: Now,
    ) -> bool {
        if self.timers.len() >= TIMERS_MAX && !self.timers.contains_key(&name) {
            return false;
        }
        let delay_ms = millis(delay);
        self.next_id += 1;
        let timer = Timer {
            id: self.next_id,
            due_ms: now.wall_ms.saturating_add(delay_ms),
            delay_ms,
            period_ms: period.map_or(0, |period| millis(period).max(1)),
            at: later(now.at, delay),
            late: Duration::ZERO,
            offer_at: later(now.at, delay),
        };
        self.timers.insert(name, timer);
        true
    }

    /// Cancels a timer. Returns `false` if there is none with this name.
    pub(super) fn cancel(&mut self, name: &str) -> bool {
        self.timers.remove(name).is_some()
    }

    pub(super) fn get(&self, name: &str) -> Option<Timer> {
        self.timers.get(name).copied()
    }

    pub(super) fn name_of(&self, id: u64) -> Option<Arc<str>> {
        let (name, _) = self.timers.iter().find(|(_, timer)| timer.id == id)?;
        Some(name.clone())
    }

    /// Reverts a change: `name` gets the timer that [`get`](Self::get) returned before it.
    pub(super) fn restore(&mut self, name: Arc<str>, before: Option<Timer>) {
        match before {
            Some(timer) => self.timers.insert(name, timer),
            None => self.timers.remove(&name),
        };
    }

    /// Returns the IDs of the timers to offer to the actor now, and the time of the next offer.
    pub(super) fn offer(&mut self, now: Instant) -> (Vec<u64>, Option<Instant>) {
        let mut due = Vec::new();
        let mut next: Option<Instant> = None;
        for timer in self.timers.values_mut() {
            if timer.offer_at <= now {
                timer.offer_at = now + OFFERED;
                due.push((timer.at, timer.id));
            }
            next = Some(next.map_or(timer.offer_at, |next| next.min(timer.offer_at)));
        }
        due.sort_unstable();
        (due.into_iter().map(|(_, id)| id).collect(), next)
    }

    /// Fires a timer that was offered. Returns `None` if it was cancelled or replaced, or has
    /// already fired.
    ///
    /// A timer that fires once is removed. A periodic timer moves to its next tick.
    pub(super) fn take(&mut self, id: u64, now: Instant) -> Option<Firing> {
        let (name, timer) = self.timers.iter_mut().find(|(_, timer)| timer.id == id)?;

        // A periodic timer keeps its ID, so a repeated offer of a tick that has already fired finds
        // the next tick here.
        if now < timer.at {
            return None;
        }

        let name = name.clone();
        let late_by = timer.late + (now - timer.at);
        let mut firing = Firing {
            name,
            due_ms: timer.due_ms,
            late_by,
            missed: 0,
        };
        if timer.period_ms == 0 {
            self.timers.remove(&firing.name);
            return Some(firing);
        }

        // Missed ticks do not fire. The next tick is a whole number of periods after the due time,
        // so a late handler does not shift the schedule.
        let late_ms = millis_down(late_by);
        let period_ms = timer.period_ms;
        firing.missed = late_ms / period_ms;
        let next_ms = period_ms.saturating_mul(firing.missed + 1);
        let next_in = Duration::from_millis(next_ms).saturating_sub(late_by);
        let at = later(now, next_in);
        *timer = Timer {
            due_ms: timer.due_ms.saturating_add(next_ms),
            delay_ms: period_ms,
            at,
            late: Duration::ZERO,
            offer_at: at,
            ..*timer
        };
        Some(firing)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.timers.is_empty()
    }

    /// Returns the name and the due time of each timer.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Arc<str>, u64)> {
        self.timers.iter().map(|(name, timer)| (name, timer.due_ms))
    }
}

/// Converts to milliseconds, rounding up so that no timer fires early.
fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}

fn millis_down(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Adds a delay of at most a hundred years, because `Instant` could overflow.
fn later(now: Instant, delay: Duration) -> Instant {
    const FAR: Duration = Duration::from_secs(100 * 365 * 24 * 3600);
    now + delay.min(FAR)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    /// A monotonic clock and a wall clock that can diverge.
    struct Clocks(Now);

    impl Clocks {
        fn new() -> Self {
            Self(Now {
                at: Instant::now(),
                wall_ms: 1_800_000_000_000,
            })
        }

        fn pass(&mut self, time: Duration) -> Now {
            self.0.at += time;
            self.jump(millis_down(time) as i64)
        }

        fn jump(&mut self, ms: i64) -> Now {
            self.0.wall_ms = self.0.wall_ms.saturating_add_signed(ms);
            self.0
        }
    }

    fn hours(count: i64) -> i64 {
        count * HOUR.as_millis() as i64
    }

    fn restart(schedule: &Schedule, now: Now) -> Schedule {
        Schedule::decode(&schedule.encode(), now, false).expect("it reads")
    }

    #[test]
    fn wall_clock_jump_does_not_move_a_timer() {
        for jump in [-24, -1, 1, 24] {
            let mut clocks = Clocks::new();
            let mut schedule = Schedule::default();
            assert!(schedule.set("unpaid".into(), HOUR, None, clocks.0));
            clocks.jump(hours(jump));
            let before = clocks.pass(HOUR - Duration::from_millis(1));
            assert!(schedule.offer(before.at).0.is_empty());
            assert_eq!(schedule.take(1, before.at), None);
            let now = clocks.pass(Duration::from_millis(1));
            assert_eq!(schedule.offer(now.at).0, [1]);
            assert_eq!(schedule.take(1, now.at).map(|ring| ring.missed), Some(0));
            assert_eq!(schedule.take(1, now.at), None, "once");
        }
    }

    #[test]
    fn slow_clock_after_a_restart_does_not_extend_the_delay() {
        let mut clocks = Clocks::new();
        let mut schedule = Schedule::default();
        schedule.set("unpaid".into(), HOUR, None, clocks.0);
        let mut schedule = restart(&schedule, clocks.jump(hours(-1000)));
        let now = clocks.pass(HOUR);
        assert_eq!(schedule.offer(now.at).0, [1]);
    }

    #[test]
    fn missed_ticks_fire_once_and_keep_the_period_aligned() {
        let mut clocks = Clocks::new();
        let mut schedule = Schedule::default();
        schedule.set("report".into(), HOUR, Some(HOUR), clocks.0);
        let first_ms = clocks.0.wall_ms + hours(1) as u64;
        let now = clocks.pass(HOUR * 5 + HOUR / 4);
        let mut schedule = restart(&schedule, now);
        assert_eq!(schedule.offer(now.at).0, [1]);
        let ring = schedule.take(1, now.at).expect("it is due");
        let expected = Firing {
            name: "report".into(),
            due_ms: first_ms,
            late_by: HOUR * 4 + HOUR / 4,
            missed: 4,
        };
        assert_eq!(ring, expected);
        assert_eq!(schedule.take(1, now.at), None);
        let (due, next) = schedule.offer(now.at);
        assert!(due.is_empty());
        assert_eq!(next, Some(now.at + HOUR * 3 / 4));
    }

    #[test]
    fn untaken_offer_is_repeated() {
        let clocks = Clocks::new();
        let mut schedule = Schedule::default();
        schedule.set("unpaid".into(), Duration::ZERO, None, clocks.0);
        let now = clocks.0.at;
        assert_eq!(schedule.offer(now), (vec![1], Some(now + OFFERED)));
        assert_eq!(schedule.offer(now), (vec![], Some(now + OFFERED)));
        assert_eq!(schedule.offer(now + OFFERED).0, [1]);
    }

    #[test]
    fn replacing_a_timer_invalidates_its_old_offer() {
        let clocks = Clocks::new();
        let mut schedule = Schedule::default();
        schedule.set("unpaid".into(), Duration::ZERO, None, clocks.0);
        schedule.set("unpaid".into(), Duration::ZERO, None, clocks.0);
        assert_eq!(schedule.take(1, clocks.0.at), None);
        assert!(schedule.cancel("unpaid") && !schedule.cancel("unpaid"));
        assert_eq!(schedule.take(2, clocks.0.at), None);
        for number in 0..TIMERS_MAX {
            let name = number.to_string().into();
            assert!(schedule.set(name, Duration::MAX, None, clocks.0));
        }
        assert!(!schedule.set("one more".into(), HOUR, None, clocks.0));
        assert!(schedule.set("7".into(), HOUR, None, clocks.0));
        let again = restart(&schedule, clocks.0);
        assert!(again.iter().eq(schedule.iter()));
    }
}
