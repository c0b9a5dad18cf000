//! Runs experiments at random times during working hours.
//!
//! The [`Schedule`] depends only on the time and a seed. Each wait is drawn separately, so the
//! experiments do not recur at a fixed time of day. The monkey stops after a failure.

use std::{
    thread,
    time::{Duration, Instant},
};

use treewarden_base::random::{Random, fresh_seed};

use crate::{
    Experiment, Window,
    experiment::{Conclusion, Report, RunError},
};

/// The interval at which the clock is polled.
const LOOK: Duration = Duration::from_secs(10);

/// A chaos monkey: it runs randomly chosen experiments at random times within a [`Window`].
#[derive(Debug)]
pub struct Monkey {
    experiments: Vec<Experiment>,
    window: Window,
    every: Duration,
    seed: u64,
    times: Option<u32>,
}

/// The reason why a [`Monkey`] did not start, or stopped early.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MonkeyError {
    /// The list of experiments is empty.
    #[error("the monkey needs at least one experiment")]
    Nothing,
    /// An experiment could not start.
    #[error(transparent)]
    Run(RunError),
}

/// The sans-I/O schedule. It decides which experiment to run from the elapsed time and from whether
/// the window is open.
#[derive(Debug)]
struct Schedule {
    random: Random,
    count: usize,
    every: Duration,
    next: Option<Duration>,
}

impl Schedule {
    fn new(count: usize, every: Duration, seed: u64) -> Self {
        Self {
            random: Random::new(seed),
            count,
            every,
            next: None,
        }
    }

    /// Returns the index of the experiment to run now, if one is due.
    fn look(&mut self, now: Duration, is_open: bool) -> Option<usize> {
        if !is_open {
            self.next = None;
            return None;
        }
        let next = *self.next.get_or_insert_with(|| {
            // The wait is 0.5 to 1.5 times the mean.
            now + self.every / 2 + self.random.duration_below(self.every)
        });
        if now < next {
            return None;
        }
        self.next = None;
        Some(self.random.below(self.count))
    }
}

impl Monkey {
    /// Creates a monkey that runs one of the experiments about once an hour, Monday to Friday from
    /// 09:00 to 16:00 local time.
    #[must_use]
    pub fn new(experiments: Vec<Experiment>) -> Self {
        Self {
            experiments,
            window: Window::office_hours(),
            every: Duration::from_secs(3600),
            seed: fresh_seed(),
            times: None,
        }
    }

    /// Sets the hours in which experiments may start.
    #[must_use]
    pub fn window(mut self, window: Window) -> Self {
        self.window = window;
        self
    }

    /// Sets the mean wait between experiments. Each wait is 0.5 to 1.5 times as long.
    #[must_use]
    pub fn every(mut self, time: Duration) -> Self {
        self.every = time;
        self
    }

    /// Sets the seed that selects the experiments and their times.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self
    }

    /// Stops the monkey after this number of experiments. By default there is no limit.
    #[must_use]
    pub fn times(mut self, times: u32) -> Self {
        self.times = Some(times);
        self
    }

    /// Blocks until an experiment fails or the limit is reached. `tell` receives each line of
    /// progress, and `report` each report.
    ///
    /// # Errors
    ///
    /// Fails if there are no experiments, or if a node is unreachable or has faults disabled. If
    /// another fault is active, the monkey tries again later.
    pub fn run(
        &self,
        by: &str,
        tell: &mut dyn FnMut(&str),
        report: &mut dyn FnMut(Report),
    ) -> Result<(), MonkeyError> {
        if self.experiments.is_empty() {
            return Err(MonkeyError::Nothing);
        }

        let mut schedule = Schedule::new(self.experiments.len(), self.every, self.seed);
        let begun = Instant::now();
        let mut left = self.times;
        let mut seed = self.seed;
        tell(&format!(
            "running experiments at random during {}",
            self.window
        ));

        while left != Some(0) {
            let Some(number) = schedule.look(begun.elapsed(), self.window.is_open()) else {
                // A short mean wait needs more frequent polls, or they would lengthen it
                // noticeably.
                thread::sleep(LOOK.min(self.every / 10));
                continue;
            };

            // A new seed selects different targets each time.
            seed = seed.wrapping_add(1);
            let experiment = self.experiments[number].clone().seed(seed);
            match experiment.run(by, tell) {
                Ok(ran) => {
                    let verdict = ran.verdict.clone();
                    report(ran);
                    left = left.map(|left| left - 1);
                    // An inconclusive experiment has shown no weakness, so the monkey continues. A
                    // failed one is not an error of the monkey: the caller has its report.
                    if matches!(verdict, Conclusion::Failed(_)) {
                        tell("stopping, because an experiment failed");
                        return Ok(());
                    }
                }
                // Both errors are temporary: another fault is active, or the experiment's own
                // window is closed. A skipped experiment does not count toward the limit.
                Err(error @ (RunError::Busy { .. } | RunError::Closed { .. })) => {
                    tell(&format!("skipped: {error}"));
                }
                Err(error) => return Err(MonkeyError::Run(error)),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);
    const MINUTE: Duration = Duration::from_secs(60);

    #[test]
    fn experiments_run_about_hourly_within_the_window() {
        let mut schedule = Schedule::new(3, HOUR, 7);
        let mut ran = Vec::new();
        let mut which = [0; 3];
        for minute in 0..30 * 24 * 60 {
            let is_open = (9 * 60..16 * 60).contains(&(minute % (24 * 60)));
            if let Some(number) = schedule.look(minute * MINUTE, is_open) {
                assert!(is_open);
                ran.push(minute);
                which[number] += 1;
            }
        }
        // The window is open for seven hours on thirty days, and the wait restarts each morning.
        assert!((150..=210).contains(&ran.len()), "{}", ran.len());
        assert!(which.iter().all(|times| *times > 20), "{which:?}");
        let gaps = ran.windows(2).map(|pair| pair[1] - pair[0]);
        assert!(gaps.min().is_some_and(|gap| gap >= 30));
        let mut minutes: Vec<_> = ran.iter().map(|minute| minute % 60).collect();
        minutes.sort_unstable();
        minutes.dedup();
        assert!(
            minutes.len() > 30,
            "not always at the same minute: {minutes:?}"
        );
    }

    #[test]
    fn same_seed_gives_the_same_schedule() {
        let ran = |seed| {
            let mut schedule = Schedule::new(5, HOUR, seed);
            let looks = (0..1000).filter_map(|minute| {
                let number = schedule.look(minute * MINUTE, true)?;
                Some((minute, number))
            });
            looks.collect::<Vec<_>>()
        };
        assert_eq!(ran(1), ran(1));
        assert_ne!(ran(1), ran(2));
    }
}
