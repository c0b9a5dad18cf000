//! The sans-I/O state machine of an experiment. Its inputs are observations and the elapsed time,
//! and its outputs are commands and a verdict.
//!
//! ```text
//! before: steady state holds ── during: faults run ── after: steady state returns and holds
//!    │ it does not hold           │ a violation lasts too long, or an abort condition holds
//!    └ inconclusive               └ all faults end at once: failed
//! ```

use std::time::Duration;

use super::{condition::Measured, report::Conclusion};

/// The extra time that the initial steady state gets to hold, because a rate needs two samples.
const GRACE_PERIOD: Duration = Duration::from_secs(20);

/// The parameters of an experiment that the state machine needs.
#[derive(Clone, Debug)]
pub(super) struct Terms {
    pub(super) before: Duration,
    pub(super) after: Duration,
    pub(super) well_again_within: Duration,
    /// The name of each condition, and how long it may be violated continuously.
    pub(super) steady: Vec<(String, Duration)>,
    /// The name, start offset and duration of each fault.
    pub(super) faults: Vec<(String, Duration, Duration)>,
    /// The event kinds that must occur.
    pub(super) events: Vec<String>,
}

/// The observations of one poll.
#[derive(Clone, Debug, Default)]
pub(super) struct Seen {
    pub(super) steady: Vec<Measured>,
    /// The reason to abort the experiment, if an abort condition holds.
    pub(super) abort: Option<String>,
    /// The kinds of the new events.
    pub(super) events: Vec<String>,
    /// Whether a warning or an error has occurred, or a node did not respond.
    pub(super) has_trouble: bool,
    /// Whether each fault has had an effect so far.
    pub(super) had_effect: Vec<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Command {
    /// Start the fault with this index.
    Begin(usize),
    /// End all faults.
    EndAll,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Before,
    During,
    After,
    Over,
}

/// The state of one run; see the [module](self).
#[derive(Debug)]
pub(super) struct Machine {
    terms: Terms,
    pub(super) phase: Phase,
    /// Since when each condition has been violated.
    broken: Vec<Option<Duration>>,
    /// Since when all conditions have held.
    well_since: Option<Duration>,
    has_begun: Vec<bool>,
    had_effect: Vec<bool>,
    /// The expected event kinds that have not occurred since the faults began.
    pub(super) events_missing: Vec<String>,
    /// When the faults began and ended.
    pub(super) faults_at: Option<Duration>,
    pub(super) over_at: Option<Duration>,
    /// When the first sign of a problem appeared.
    pub(super) noticed_at: Option<Duration>,
    /// When the steady state was restored after the faults.
    pub(super) well_at: Option<Duration>,
    pub(super) verdict: Option<Conclusion>,
}

impl Machine {
    pub(super) fn new(terms: Terms) -> Self {
        Self {
            phase: Phase::Before,
            broken: vec![None; terms.steady.len()],
            well_since: None,
            has_begun: vec![false; terms.faults.len()],
            had_effect: vec![false; terms.faults.len()],
            events_missing: terms.events.clone(),
            faults_at: None,
            over_at: None,
            noticed_at: None,
            well_at: None,
            verdict: None,
            terms,
        }
    }

    /// Handles the result of polling the nodes.
    pub(super) fn look(&mut self, now: Duration, seen: &Seen) -> Vec<Command> {
        self.note(now, seen);
        match self.phase {
            Phase::Before => self.before(now, seen),
            Phase::During => self.during(now, seen),
            Phase::After => self.after(now, seen),
            Phase::Over => Vec::new(),
        }
    }

    /// Handles a fault that failed to start, which makes the experiment inconclusive.
    pub(super) fn refuse(&mut self, fault: usize, why: &str) -> Vec<Command> {
        let name = &self.terms.faults[fault].0;
        self.end(Conclusion::Inconclusive(format!(
            "{name} did not begin: {why}"
        )))
    }

    fn note(&mut self, now: Duration, seen: &Seen) {
        for (broken, measured) in self.broken.iter_mut().zip(&seen.steady) {
            *broken = match measured {
                Measured::Within(_) => None,
                Measured::Beyond(_) | Measured::Nothing => Some(broken.unwrap_or(now)),
            };
        }
        self.well_since = if self.broken.iter().all(Option::is_none) {
            Some(self.well_since.unwrap_or(now))
        } else {
            None
        };
        if self.phase == Phase::Before {
            return;
        }
        for (had_effect, now) in self.had_effect.iter_mut().zip(&seen.had_effect) {
            *had_effect |= *now;
        }
        self.events_missing
            .retain(|wanted| !seen.events.contains(wanted));
        if self.noticed_at.is_none() && (seen.has_trouble || self.well_since.is_none()) {
            self.noticed_at = Some(now);
        }
    }

    fn before(&mut self, now: Duration, seen: &Seen) -> Vec<Command> {
        if let Some(why) = &seen.abort {
            let why = format!("it did not begin: {why} before any fault");
            return self.end(Conclusion::Inconclusive(why));
        }
        if self
            .well_since
            .is_some_and(|since| now - since >= self.terms.before)
        {
            self.phase = Phase::During;
            self.faults_at = Some(now);
            return self.during(now, &Seen::default());
        }
        if now >= self.terms.before + GRACE_PERIOD {
            let why = match self.first_broken(seen) {
                Some(what) => format!("it did not begin: {what}"),
                None => "it did not begin: the steady state never held for long enough".into(),
            };
            return self.end(Conclusion::Inconclusive(why));
        }
        Vec::new()
    }

    fn during(&mut self, now: Duration, seen: &Seen) -> Vec<Command> {
        if let Some(failed) = self.failed(now, seen, false) {
            return failed;
        }
        let since = now - self.faults_at.unwrap_or(now);
        let mut commands = Vec::new();
        let mut is_over = true;
        for (number, (_, at, lasts)) in self.terms.faults.iter().enumerate() {
            is_over &= since >= *at + *lasts && self.has_begun[number];
            if since >= *at && !self.has_begun[number] {
                self.has_begun[number] = true;
                commands.push(Command::Begin(number));
            }
        }
        if is_over {
            self.phase = Phase::After;
            self.over_at = Some(now);
            commands.push(Command::EndAll);
        }
        commands
    }

    /// Handles a poll after the faults have ended, and reaches a verdict once the steady state has
    /// held for `terms.after`.
    fn after(&mut self, now: Duration, seen: &Seen) -> Vec<Command> {
        let is_after = true;
        if let Some(failed) = self.failed(now, seen, is_after) {
            return failed;
        }

        // The steady state must hold without interruption, and only time after the faults counts.
        let Some(since) = self.well_since else {
            // `failed` ends the experiment if the recovery takes too long.
            self.well_at = None;
            return Vec::new();
        };
        let over_at = self.over_at.unwrap_or(now);
        let well_at = *self.well_at.get_or_insert(since.max(over_at));
        if now - well_at < self.terms.after {
            return Vec::new();
        }

        // It proves nothing unless every fault had an effect and every expected event was seen.
        let without_effect = self.had_effect.iter().position(|had| !had);
        let lacks_evidence = without_effect.is_some() || !self.events_missing.is_empty();
        if lacks_evidence && now - over_at < self.terms.well_again_within {
            // The effects of a fault may be delayed.
            return Vec::new();
        }

        let verdict = match (self.events_missing.first(), without_effect) {
            (Some(event), _) => Conclusion::Inconclusive(format!(
                "the steady state held, but the event {event} was expected and never seen: the fault had no effect"
            )),
            (None, Some(fault)) => Conclusion::Inconclusive(format!(
                "the steady state held, but nothing was affected by {}: is there any load?",
                self.terms.faults[fault].0
            )),
            (None, None) => Conclusion::Held,
        };
        self.end(verdict)
    }

    /// Fails the experiment if an abort condition holds or a violation has lasted too long.
    fn failed(&mut self, now: Duration, seen: &Seen, is_after: bool) -> Option<Vec<Command>> {
        if let Some(why) = &seen.abort {
            let why = format!("stopped at once: {why}");
            return Some(self.end(Conclusion::Failed(why)));
        }
        let over_at = self.over_at.unwrap_or(now);
        let late = now.saturating_sub(over_at) > self.terms.well_again_within;
        let broken = self.broken.iter().zip(&self.terms.steady).enumerate();
        let mut too_long = broken.filter_map(|(number, (broken, (_, grace)))| {
            let time = now - (*broken)?;
            // After the faults, the recovery time applies instead of the grace period.
            let is_too_long = if is_after { late } else { time > *grace };
            is_too_long.then_some(number)
        });
        let number = too_long.next()?;
        let what = self.described(number, seen);
        let why = if is_after {
            format!(
                "did not recover within {}: {what}",
                crate::fields::in_words(self.terms.well_again_within)
            )
        } else {
            what
        };
        Some(self.end(Conclusion::Failed(why)))
    }

    fn first_broken(&self, seen: &Seen) -> Option<String> {
        let number = self.broken.iter().position(Option::is_some)?;
        Some(self.described(number, seen))
    }

    fn described(&self, number: usize, seen: &Seen) -> String {
        let name = &self.terms.steady[number].0;
        match seen
            .steady
            .get(number)
            .and_then(|measured| measured.value())
        {
            Some(value) => format!("{name} was {}", rounded(value)),
            None => format!(
                "{name} could not be measured: the metric does not exist, or has no samples"
            ),
        }
    }

    fn end(&mut self, verdict: Conclusion) -> Vec<Command> {
        self.phase = Phase::Over;
        self.verdict = Some(verdict);
        vec![Command::EndAll]
    }
}

/// Rounds to three decimal places for display.
pub(super) fn rounded(value: f64) -> f64 {
    (value * 1000.0).round() / 1000.0
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn machine(grace: u32, events: &[&str]) -> Machine {
        Machine::new(Terms {
            before: 3 * SECOND,
            after: 3 * SECOND,
            well_again_within: 5 * SECOND,
            steady: vec![("errors".into(), grace * SECOND)],
            faults: vec![
                ("slow".into(), Duration::ZERO, 10 * SECOND),
                ("crash".into(), 4 * SECOND, Duration::ZERO),
            ],
            events: events.iter().map(|event| (*event).to_owned()).collect(),
        })
    }

    /// Polls once a second until the experiment ends, and returns each command with its second.
    /// `broken` returns whether the condition is violated in a given second.
    fn run(
        machine: &mut Machine,
        broken: impl Fn(u32) -> bool,
        change: impl Fn(u32, &mut Seen),
    ) -> Vec<(u32, Command)> {
        let mut commands = Vec::new();
        for second in 0..100 {
            let measured = if broken(second) {
                Measured::Beyond(0.5)
            } else {
                Measured::Within(0.0)
            };
            let mut seen = Seen {
                steady: vec![measured],
                had_effect: vec![true; 2],
                ..Seen::default()
            };
            change(second, &mut seen);
            let told = machine.look(second * SECOND, &seen);
            commands.extend(told.into_iter().map(|command| (second, command)));
            if machine.phase == Phase::Over {
                return commands;
            }
        }
        panic!("it never ends: {machine:?}");
    }

    fn verdict(machine: &Machine) -> String {
        format!("{:?}", machine.verdict.as_ref().expect("it is over"))
    }

    #[test]
    fn faults_start_after_steady_state_and_run_ends_after_recovery() {
        let mut machine = machine(2, &["child.exited"]);
        // The fault is detected, and the service recovers two seconds after it ends.
        let broken = |second| (13..15).contains(&second);
        let commands = run(&mut machine, broken, |second, seen| {
            if second == 8 {
                seen.events.push("child.exited".into());
            }
        });
        assert_eq!(
            commands,
            [
                (3, Command::Begin(0)),
                (7, Command::Begin(1)),
                (13, Command::EndAll),
                (18, Command::EndAll),
            ]
        );
        assert_eq!(machine.verdict, Some(Conclusion::Held));
        assert_eq!(machine.noticed_at, Some(13 * SECOND));
        assert_eq!(machine.well_at, Some(15 * SECOND));
    }

    #[test]
    fn faults_do_not_start_without_a_steady_state() {
        let mut machine = machine(2, &[]);
        let commands = run(&mut machine, |_| true, |_, _| {});
        assert_eq!(commands, [(23, Command::EndAll)]);
        assert!(verdict(&machine).contains("Inconclusive(\"it did not begin: errors was 0.5"));
    }

    #[test]
    fn long_violation_ends_all_faults_immediately() {
        let mut machine = machine(2, &[]);
        let commands = run(&mut machine, |second| second >= 5, |_, _| {});
        assert_eq!(
            commands,
            [
                (3, Command::Begin(0)),
                (7, Command::Begin(1)),
                (8, Command::EndAll)
            ]
        );
        assert!(verdict(&machine).contains("Failed(\"errors was 0.5"));
    }

    #[test]
    fn abort_ends_all_faults_regardless_of_the_conditions() {
        let mut machine = machine(2, &[]);
        let commands = run(
            &mut machine,
            |_| false,
            |second, seen| {
                seen.abort = (second == 6).then(|| "lag was 3".into());
            },
        );
        assert_eq!(commands, [(3, Command::Begin(0)), (6, Command::EndAll)]);
        assert!(verdict(&machine).contains("Failed(\"stopped at once: lag was 3"));
    }

    #[test]
    fn a_service_that_does_not_recover_has_failed() {
        let mut machine = machine(100, &[]);
        run(&mut machine, |second| second > 5, |_, _| {});
        assert!(verdict(&machine).contains("did not recover within 5s"));
    }

    #[test]
    fn expected_event_may_arrive_after_the_fault() {
        let mut machine = machine(2, &["member.joined"]);
        let commands = run(
            &mut machine,
            |_| false,
            |second, seen| {
                if second == 17 {
                    seen.events.push("member.joined".into());
                }
            },
        );
        assert_eq!(commands.last(), Some(&(17, Command::EndAll)));
        assert_eq!(machine.verdict, Some(Conclusion::Held));
    }

    #[test]
    fn fault_without_an_effect_is_inconclusive() {
        let mut unseen = machine(2, &["child.exited"]);
        run(&mut unseen, |_| false, |_, _| {});
        assert!(verdict(&unseen).contains("child.exited was expected"));
        let mut without_effect = machine(2, &[]);
        run(
            &mut without_effect,
            |_| false,
            |_, seen| seen.had_effect[1] = false,
        );
        assert!(verdict(&without_effect).contains("nothing was affected by crash"));
        let mut refused = machine(2, &[]);
        assert_eq!(refused.refuse(0, "it is the last one"), [Command::EndAll]);
        assert!(verdict(&refused).contains("slow did not begin: it is the last one"));
    }
}
