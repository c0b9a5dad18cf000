//! [`Monkey`]: runs one of some small experiments now and then, while people are at work, so that nobody forgets how it is.
//!
//! Rules. It decides from the time and a seed alone ([`Schedule`]). It never begins twice at the same time of the day, for the wait is drawn anew each
//! time. When something did not hold it stops: somebody has to look first.

use std::{
    fmt, thread,
    time::{Duration, Instant},
};

use treewarden_base::random::{Random, fresh_seed};

use crate::{
    Experiment, Window,
    experiment::{Conclusion, Report, RunError},
};

/// How often it looks at the clock.
const LOOK: Duration = Duration::from_secs(10);

/// Runs experiments at random.
#[derive(Debug)]
pub struct Monkey {
    experiments: Vec<Experiment>,
    window: Window,
    every: Duration,
    seed: u64,
    times: Option<u32>,
}

/// Why it stopped, or did not begin.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MonkeyError {
    /// There is nothing to run.
    Nothing,
    /// The service can't be asked, or does not want to.
    Run(RunError),
}

impl fmt::Display for MonkeyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("it needs at least one experiment"),
            Self::Run(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for MonkeyError {}

/// What comes next. Pure: the time since the beginning and whether people are at work in; what to run out.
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

    /// The number of the experiment to run now, if it is time for one.
    fn look(&mut self, now: Duration, is_open: bool) -> Option<usize> {
        if !is_open {
            self.next = None;
            return None;
        }
        let next = *self.next.get_or_insert_with(|| {
            // From half to one and a half of it.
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
    /// One of these about once an hour, from Monday to Friday, 9 to 16 o'clock on this machine.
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

    /// When people are at work.
    #[must_use]
    pub fn window(mut self, window: Window) -> Self {
        self.window = window;
        self
    }

    /// How long it waits between two, about.
    #[must_use]
    pub fn every(mut self, time: Duration) -> Self {
        self.every = time;
        self
    }

    /// What it does when follows from this.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self
    }

    /// It stops after so many.
    #[must_use]
    pub fn times(mut self, times: u32) -> Self {
        self.times = Some(times);
        self
    }

    /// Goes on until one does not hold, or it has run as often as it was told. Each report is given to `report`.
    ///
    /// # Errors
    ///
    /// See [`MonkeyError`]. That a fault is under way already is no reason to stop: it tries again later.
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
        tell(&format!("waits; people are at work {}", self.window));
        while left != Some(0) {
            let Some(number) = schedule.look(begun.elapsed(), self.window.is_open()) else {
                thread::sleep(LOOK.min(self.every / 10));
                continue;
            };
            // Others are hit each time.
            seed = seed.wrapping_add(1);
            let experiment = self.experiments[number].clone().seed(seed);
            match experiment.run(by, tell) {
                Ok(ran) => {
                    let verdict = ran.verdict.clone();
                    report(ran);
                    left = left.map(|left| left - 1);
                    if matches!(verdict, Conclusion::Failed(_)) {
                        tell("stops here: somebody has to look first");
                        return Ok(());
                    }
                }
                Err(error @ (RunError::Busy { .. } | RunError::Closed { .. })) => {
                    tell(&format!("not now: {error}"));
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
    fn it_runs_about_once_an_hour_while_people_are_at_work_and_each_in_turn() {
        let mut schedule = Schedule::new(3, HOUR, 7);
        let (mut ran, mut which) = (Vec::new(), [0; 3]);
        for minute in 0..30 * 24 * 60 {
            let is_open = (9 * 60..16 * 60).contains(&(minute % (24 * 60)));
            if let Some(number) = schedule.look(minute * MINUTE, is_open) {
                assert!(is_open);
                ran.push(minute);
                which[number] += 1;
            }
        }
        // Seven hours on thirty days, and the wait begins anew each morning.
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
    fn the_same_seed_does_the_same() {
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
