//! The timers of the state machine, and a clock that stops while the process is paused.

use std::collections::BTreeSet;
use std::num::NonZeroU64;
use std::time::Duration;

use super::table::RowIndex;

/// A point in running time. It is half the size of a `Duration`, because each row stores several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Moment(NonZeroU64);

impl From<Duration> for Moment {
    fn from(time: Duration) -> Self {
        let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX); // 584 years
        Self(NonZeroU64::MIN.saturating_add(nanos))
    }
}

impl From<Moment> for Duration {
    fn from(moment: Moment) -> Self {
        Self::from_nanos(moment.0.get() - 1)
    }
}

/// The timers that exist at most once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timer {
    /// Next step of the probe in progress, or the next probe.
    Probe,
    /// Next round of gossip.
    Gossip,
    /// Next attempt to reach the dead and the seeds.
    Contact,
    /// Next evaluation of the partition policy.
    Policy,
    /// Next pings that confirm the majority for a member that wants to rejoin.
    Majority,
    /// Next pings for the contact check.
    RollCall,
    /// End of leaving.
    Leave,
}

const TIMERS: [Timer; 7] = [
    Timer::Probe,
    Timer::Gossip,
    Timer::Contact,
    Timer::Policy,
    Timer::Majority,
    Timer::RollCall,
    Timer::Leave,
];

/// An expired timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Due {
    Timer(Timer),
    Suspicion(RowIndex),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    single: [Option<Duration>; TIMERS.len()],
    suspicions: BTreeSet<(Duration, RowIndex)>,
}

impl Timers {
    pub(super) fn set(&mut self, timer: Timer, at: Duration) {
        self.single[timer as usize] = Some(at);
    }

    /// Sets a timer, unless it is already due earlier.
    pub(super) fn set_at_latest(&mut self, timer: Timer, at: Duration) {
        self.set(timer, self.get(timer).map_or(at, |due| due.min(at)));
    }

    pub(super) fn clear(&mut self, timer: Timer) {
        self.single[timer as usize] = None;
    }

    pub(super) fn get(&self, timer: Timer) -> Option<Duration> {
        self.single[timer as usize]
    }

    pub(super) fn add_suspicion(&mut self, at: Duration, slot: RowIndex) {
        self.suspicions.insert((at, slot));
    }

    pub(super) fn remove_suspicion(&mut self, at: Duration, slot: RowIndex) {
        self.suspicions.remove(&(at, slot));
    }

    /// Iterates over the members that are suspect in the local view.
    pub(super) fn suspects(&self) -> impl Iterator<Item = RowIndex> {
        self.suspicions.iter().map(|(_, slot)| *slot)
    }

    pub(super) fn clear_all(&mut self) {
        *self = Self::default();
    }

    /// The earliest deadline.
    pub(super) fn next(&self) -> Option<Duration> {
        let single = self.single.iter().flatten().min().copied();
        let suspicion = self.suspicions.first().map(|(at, _)| *at);
        [single, suspicion].into_iter().flatten().min()
    }

    /// Removes and returns the earliest expired timer. At equal deadlines suspicions come last, so
    /// that anything that could refute them runs first.
    pub(super) fn pop(&mut self, now: Duration) -> Option<(Duration, Due)> {
        let single = TIMERS
            .into_iter()
            .filter_map(|timer| Some((self.get(timer)?, timer)))
            .min_by_key(|(at, _)| *at);
        let suspicion = self.suspicions.first().copied();
        match (single, suspicion) {
            (Some((at, timer)), other)
                if at <= now && other.is_none_or(|(suspicion_at, _)| at <= suspicion_at) =>
            {
                self.clear(timer);
                Some((at, Due::Timer(timer)))
            }
            (_, Some((at, slot))) if at <= now => {
                self.remove_suspicion(at, slot);
                Some((at, Due::Suspicion(slot)))
            }
            _ => None,
        }
    }
}

/// Converts the driver's time to running time, which excludes pauses of the process.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunningClock {
    lost: Duration,
    latest: Duration,
}

impl RunningClock {
    /// Returns the running time for the driver's `now`, and the delay if a pause was detected.
    ///
    /// The process was paused if the earliest timer, due at `due`, is more than `threshold` late.
    /// The clock is then set to `grace` before that timer, so that the packets that arrived during
    /// the pause are handled before any deadline expires.
    pub(super) fn observe(
        &mut self,
        now: Duration,
        due: Option<Duration>,
        threshold: Duration,
        grace: Duration,
    ) -> (Duration, Option<Duration>) {
        let running = now.saturating_sub(self.lost);
        let late = due
            .map(|due| running.saturating_sub(due))
            .filter(|late| *late > threshold);
        match (late, due) {
            (Some(late), Some(due)) => {
                self.latest = self.latest.max(due.saturating_sub(grace));
                self.lost = now.saturating_sub(self.latest);
                (self.latest, Some(late))
            }
            _ => {
                self.latest = self.latest.max(running);
                (self.latest, None)
            }
        }
    }

    pub(super) fn shell_time(&self, running: Duration) -> Duration {
        running + self.lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn a_pause_does_not_count_as_running_time() {
        let mut clock = RunningClock::default();
        assert_eq!(
            clock.observe(MS * 100, Some(MS * 110), MS * 50, MS * 5),
            (MS * 100, None)
        );
        assert_eq!(
            clock.observe(MS * 150, Some(MS * 110), MS * 50, MS * 5),
            (MS * 150, None)
        );
        assert_eq!(
            clock.observe(MS * 5000, Some(MS * 200), MS * 50, MS * 5),
            (MS * 195, Some(MS * 4800))
        );
        assert_eq!(clock.shell_time(MS * 200), MS * 5005);
        assert_eq!(
            clock.observe(MS * 5005, Some(MS * 200), MS * 50, MS * 5),
            (MS * 200, None)
        );
    }

    #[test]
    fn running_time_never_goes_back() {
        let mut clock = RunningClock::default();
        clock.observe(MS * 100, None, MS * 50, MS);
        assert_eq!(clock.observe(MS * 90, None, MS * 50, MS).0, MS * 100);
    }

    #[test]
    fn at_the_same_time_suspicions_come_last() {
        let mut timers = Timers::default();
        let mut table = super::super::table::Table::new();
        let update = super::super::claim::Update {
            name: super::super::identity::NodeName::new("a").unwrap(),
            boot: super::super::identity::BootUid(1),
            incarnation: 0,
            claim: super::super::claim::Claim::Alive,
            record: None,
            unknown: [].into(),
        };
        let record = super::super::metadata::Record {
            version: 0,
            addr: "127.0.0.1:1".parse().unwrap(),
            metadata: Default::default(),
            versions: super::super::wire::Versions::FIRST,
            unknown: [].into(),
        };
        let slot = table.insert(&update, record.into(), MS);
        timers.add_suspicion(MS * 10, slot);
        timers.set(Timer::Gossip, MS * 10);
        assert_eq!(timers.pop(MS * 9), None);
        assert_eq!(
            timers.pop(MS * 10),
            Some((MS * 10, Due::Timer(Timer::Gossip)))
        );
        assert_eq!(timers.pop(MS * 10), Some((MS * 10, Due::Suspicion(slot))));
        assert_eq!(timers.next(), None);
    }
}
