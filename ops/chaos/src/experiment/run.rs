//! The driver of an experiment. It polls all nodes once a second, feeds the [state
//! machine](super::machine), and executes its commands.

use std::{
    collections::BTreeMap,
    thread,
    time::{Duration, Instant, SystemTime},
};

use treewarden_base::random::fresh_seed;
use treewarden_operate::alerts::{Evaluator, Expr, Needs, series};
use treewarden_operate::api_client::redacted;

use super::{
    Experiment,
    history::History,
    machine::{Command, Machine, Phase, Seen, Terms, rounded},
    report::{FaultReport, MeasureReport, Moment, Report, Spread},
    service::{NodeEvent, PollResult},
};
use crate::{fields::in_words, order::Fault};

/// The interval at which the nodes are polled and the faults are renewed.
const EVERY: Duration = Duration::from_secs(1);

/// How often a node is polled again before the start, if it still reports an active fault.
const LOOKS_MAX: u32 = 2;

/// The longest time range of a rate.
const RANGE_MAX: Duration = Duration::from_secs(10 * 60);

/// The maximum number of events in a report.
const EVENTS_MAX: usize = 1000;

/// The reason why an experiment did not start. No fault was injected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The experiment's time window is closed.
    #[error("the experiment may only run {window}")]
    Closed {
        /// The window in which it may run.
        window: String,
    },
    /// A node's dashboard did not respond as expected.
    #[error(
        "no answer from node {node}: {why}; set the address of its dashboard in [nodes] or with --at (by default, the port after the metrics port, on loopback)"
    )]
    Away {
        /// The node's name and address.
        node: String,
        /// The cause.
        why: String,
    },
    /// Fault injection is disabled on a node.
    #[error(
        "fault injection is disabled on node {node}; start it with TREEWARDEN_CHAOS=on, and make sure that it calls `Chaos::attach`"
    )]
    Off {
        /// The node's name.
        node: String,
    },
    /// Another fault is active on a node.
    #[error(
        "another fault is active on node {node} and would distort the result; wait until it ends, or end it with `treewarden chaos stop`"
    )]
    Busy {
        /// The node's name.
        node: String,
    },
}

/// What the faults of an experiment would affect now.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Preview {
    /// One line for each fault on each node.
    pub text: String,
    /// Whether every fault would start.
    pub would_start: bool,
}

impl Experiment {
    /// Returns a description of what each fault would affect now. It changes nothing.
    ///
    /// # Errors
    ///
    /// Returns [`RunError::Away`] if a node does not respond.
    pub fn plan(&self) -> Result<String, RunError> {
        self.preview().map(|preview| preview.text)
    }

    /// Like [`plan`](Self::plan), and also returns whether every fault would start.
    ///
    /// # Errors
    ///
    /// Returns [`RunError::Away`] if a node does not respond.
    pub fn preview(&self) -> Result<Preview, RunError> {
        let mut text = String::new();
        let mut would_start = true;
        for (number, planned) in self.faults.iter().enumerate() {
            let order = self.order_of(number, "plan");
            for node in self.nodes_of(number) {
                let place = &self.nodes[node];
                place.look(None).map_err(|why| away(place, why))?;
                let said = place.order("plan", &order.to_string(), "");
                would_start &= said.is_ok();
                let said = said.unwrap_or_else(|why| format!("would not start: {why}"));
                let at = planned.at.as_secs();
                text += &format!("{at:>4} s  {}  {said}\n", place.name);
            }
        }
        Ok(Preview { text, would_start })
    }

    /// Runs the experiment, and blocks until it is over. `by` names the operator in the service's
    /// events, and `tell` receives each line of progress.
    ///
    /// If the calling process is killed, the faults expire within five seconds.
    ///
    /// # Errors
    ///
    /// Fails if the experiment cannot start. No fault was injected in that case.
    pub fn run(&self, by: &str, tell: &mut dyn FnMut(&str)) -> Result<Report, RunError> {
        if let Some(window) = &self.window
            && !window.is_open()
        {
            return Err(RunError::Closed {
                window: window.to_string(),
            });
        }
        let mut run = Run::begin(self, by)?;
        tell(&format!(
            "{}: waits for the steady state to hold for {}",
            self.name,
            in_words(self.before)
        ));
        if let Some(day) = &self.day {
            tell(&day.story);
            day.roles.iter().for_each(|role| tell(&format!("- {role}")));
        }
        loop {
            let looked_at = Instant::now();
            run.look(tell);
            if run.machine.phase == Phase::Over {
                return Ok(run.report());
            }
            thread::sleep(EVERY.saturating_sub(looked_at.elapsed()));
        }
    }
}

fn away(place: &super::Endpoint, why: String) -> RunError {
    RunError::Away {
        node: format!("{} ({})", place.name, redacted(&place.addr)),
        why,
    }
}

type Values = BTreeMap<BTreeMap<String, String>, f64>;

struct Run<'e> {
    experiment: &'e Experiment,
    by: String,
    /// The ID of the run, with which its faults are renewed.
    id: String,
    begun: Instant,
    begun_at: SystemTime,
    machine: Machine,
    evaluator: Evaluator,
    /// The events that were seen on each node.
    histories: Vec<History>,
    faults: Vec<FaultReport>,
    measures: Vec<MeasureReport>,
    /// The effect counters at the start of each fault, or `None` if it has not started.
    effect_counts_before: Vec<Option<Values>>,
    /// The latest value of each loss counter, including those of nodes that no longer respond.
    lost_before: Values,
    /// The losses since the start of the run, by reason or outcome.
    lost: BTreeMap<String, u64>,
    events: Vec<Moment>,
    events_left_out: u64,
    hints_given: usize,
}

impl<'e> Run<'e> {
    /// Checks that every node is ready for the experiment, and takes the baseline of its events and
    /// counters. It injects no fault.
    fn begin(experiment: &'e Experiment, by: &str) -> Result<Self, RunError> {
        // The evaluator gets no alert rules. It only stores samples and computes queries over them.
        let mut evaluator = Evaluator::new(Vec::new(), Needs::Cluster).keep(RANGE_MAX);
        let mut histories = Vec::new();

        // Every node must allow faults and have none active. A node without the metric has faults
        // disabled.
        for place in &experiment.nodes {
            let mut retries = 0;
            loop {
                let now = SystemTime::now();
                let polled = place.look(None).map_err(|why| away(place, why))?;
                evaluator.read(now, Some(&place.name), &polled.metrics);
                let active = evaluator.value(&series("faults_active").last(), now);
                // The evaluator also has the samples of the nodes that were checked before this
                // one.
                let here = active
                    .iter()
                    .filter(|(labels, _)| labels.get("instance") == Some(&place.name));
                let here: Vec<f64> = here.map(|(_, active)| *active).collect();

                let node = place.name.clone();
                if here.is_empty() {
                    return Err(RunError::Off { node });
                }
                if here.iter().all(|active| *active == 0.0) {
                    let mut history = History::default();
                    // The result is discarded, so that earlier events do not count for this run.
                    history.update(polled.events);
                    histories.push(history);
                    break;
                }

                if retries == LOOKS_MAX {
                    return Err(RunError::Busy { node });
                }
                // Metrics are cached for a second, so the fault may have ended already.
                retries += 1;
                thread::sleep(EVERY);
            }
        }

        let now = SystemTime::now();
        let steady = experiment.steady.iter();
        let measure = |steady: &super::Steady| MeasureReport {
            name: steady.condition.name.clone(),
            measure: steady.condition.measure.to_string(),
            bound: steady.condition.bound.to_string(),
            before: None,
            during: None,
            after: None,
        };

        Ok(Self {
            by: by.into(),
            id: format!("{:016x}", fresh_seed()),
            begun: Instant::now(),
            begun_at: now,
            machine: Machine::new(experiment.terms()),
            histories,
            faults: Vec::new(),
            measures: steady.map(measure).collect(),
            effect_counts_before: vec![None; experiment.faults.len()],
            lost_before: lost(&evaluator, now),
            lost: BTreeMap::new(),
            evaluator,
            events: Vec::new(),
            events_left_out: 0,
            hints_given: 0,
            experiment,
        })
    }

    /// Polls all nodes once, and executes the resulting commands.
    fn look(&mut self, tell: &mut dyn FnMut(&str)) {
        // A poll with the ID of the run also renews its faults, which would otherwise expire.
        let run = (self.machine.phase == Phase::During).then_some(&*self.id);
        let nodes = &self.experiment.nodes;

        // The nodes are polled in parallel, so that a paused one does not delay the others.
        let polled: Vec<Result<PollResult, String>> = thread::scope(|scope| {
            let looks: Vec<_> = nodes
                .iter()
                .map(|place| scope.spawn(move || place.look(run)))
                .collect();
            let looks = looks.into_iter().map(|look| look.join());
            looks
                .map(|look| look.unwrap_or_else(|_| Err("the request panicked".into())))
                .collect()
        });

        let now = SystemTime::now();
        let at = self.begun.elapsed();
        let mut seen = Seen::default();
        for (number, polled) in polled.into_iter().enumerate() {
            self.read(number, polled, now, &mut seen);
        }
        // The evaluator has no rules, so this only removes old samples.
        self.evaluator.evaluate(now);
        self.measure(now, &mut seen);

        // The change to `During` needs no line here, because each fault prints one when it starts.
        let previous_phase = self.machine.phase;
        let commands = self.machine.look(at, &seen);
        self.obey(commands, now, at, tell);
        if self.machine.phase != previous_phase {
            match self.machine.phase {
                Phase::After => tell(&format!("{:>4} s  all faults are over", at.as_secs())),
                Phase::Over => {
                    if let Some(verdict) = &self.machine.verdict {
                        tell(&format!("{:>4} s  {verdict}", at.as_secs()));
                    }
                }
                Phase::Before | Phase::During => {}
            }
        }

        self.hint(at, tell);
    }

    fn read(
        &mut self,
        number: usize,
        polled: Result<PollResult, String>,
        now: SystemTime,
        seen: &mut Seen,
    ) {
        let name = &self.experiment.nodes[number].name;
        let Ok(polled) = polled else {
            // The node's last metrics are stale now.
            self.evaluator.forget(name);
            self.evaluator.read(now, Some(name), "up 0");
            seen.has_trouble = true;
            return;
        };
        self.evaluator.read(now, Some(name), &polled.metrics);
        self.evaluator.read(now, Some(name), "up 1");
        let changes = self.histories[number].update(polled.events);
        if polled.has_more {
            self.events_left_out += changes.skipped;
        }
        for event in changes.events {
            let is_ours = event.kind.starts_with("fault.") || event.kind.starts_with("action.");
            seen.has_trouble |= event.is_trouble && !is_ours;
            seen.events.push(event.kind.clone());
            self.note(name.clone(), event);
        }
    }

    fn note(&mut self, node: String, event: NodeEvent) {
        if self.events.len() >= EVENTS_MAX {
            self.events_left_out += 1;
            return;
        }
        let begun = self.begun_at.duration_since(SystemTime::UNIX_EPOCH);
        let begun_ms = begun.unwrap_or_default().as_millis() as f64;
        self.events.push(Moment {
            at_seconds: (event.at as f64 - begun_ms) / 1000.0,
            node,
            kind: event.kind,
            path: event.path,
            text: event.text,
        });
    }

    /// Evaluates the conditions and the effects of the faults into `seen`, and adds the measured
    /// values to the report's statistics for the current phase. It also adds up the losses.
    fn measure(&mut self, now: SystemTime, seen: &mut Seen) {
        let phase = self.machine.phase;
        for (steady, measure) in self.experiment.steady.iter().zip(&mut self.measures) {
            let measured = steady.condition.measured(&self.evaluator, now);
            seen.steady.push(measured);
            let into = match phase {
                Phase::Before => &mut measure.before,
                Phase::During => &mut measure.during,
                Phase::After | Phase::Over => &mut measure.after,
            };
            if let Some(value) = measured.value() {
                Spread::add(into, value);
            }
        }

        // Losses are added up at every poll, because a node's counters are forgotten when it does
        // not respond, and start from 0 when it restarts.
        let lost_now = lost(&self.evaluator, now);
        for (what, count) in difference(&self.lost_before, &lost_now) {
            *self.lost.entry(what).or_default() += count;
        }
        self.lost_before.extend(lost_now);

        // Unlike a steady-state condition, an abort condition triggers when it holds.
        seen.abort = self.experiment.aborts.iter().find_map(|abort| {
            let value = abort.met(&self.evaluator, now)?;
            Some(format!("{} was {}", abort.name, rounded(value)))
        });

        // The counters are cumulative, so a fault had an effect if one of its kind has risen since
        // the fault began.
        let counts = effect_counts(&self.evaluator, now);
        let faults = self.effect_counts_before.iter().enumerate();
        seen.had_effect = faults
            .map(|(number, before)| {
                let fault = &self.experiment.faults[number].order.fault;
                let had_effect = |before: &Values| {
                    // A paused or killed process cannot report the effect.
                    matches!(fault, Fault::Pause | Fault::Kill)
                        || counts.iter().any(|(labels, times)| {
                            labels.get("fault").is_some_and(|kind| kind == fault.kind())
                                && *times > before.get(labels).copied().unwrap_or(0.0)
                        })
                };
                // A fault that has not started has no earlier counts, and no effect.
                before.as_ref().is_some_and(had_effect)
            })
            .collect();
    }

    fn obey(
        &mut self,
        commands: Vec<Command>,
        now: SystemTime,
        at: Duration,
        tell: &mut dyn FnMut(&str),
    ) {
        for command in commands {
            match command {
                Command::EndAll => {
                    for place in &self.experiment.nodes {
                        // If a node does not respond, its faults expire because they are not
                        // renewed.
                        let _ = place.order("end", &self.id, &self.by);
                    }
                }
                Command::Begin(fault) => {
                    self.effect_counts_before[fault] = Some(effect_counts(&self.evaluator, now));
                    if let Err(why) = self.begin_fault(fault, at, tell) {
                        let commands = self.machine.refuse(fault, &why);
                        return self.obey(commands, now, at, tell);
                    }
                }
            }
        }
    }

    fn begin_fault(
        &mut self,
        fault: usize,
        at: Duration,
        tell: &mut dyn FnMut(&str),
    ) -> Result<(), String> {
        let order = self.experiment.order_of(fault, &self.id);
        for node in self.experiment.nodes_of(fault) {
            let place = &self.experiment.nodes[node];
            let text = place.order("begin", &order.to_string(), &self.by)?;
            tell(&format!("{:>4} s  {}: {text}", at.as_secs(), place.name));
            self.faults.push(FaultReport {
                order: self.experiment.faults[fault].order.to_string(),
                node: place.name.clone(),
                text,
                at,
                lasts: order.lasts,
            });
        }
        Ok(())
    }

    /// Prints the hints that are due, and the solution at the end.
    fn hint(&mut self, at: Duration, tell: &mut dyn FnMut(&str)) {
        let (Some(day), Some(begun)) = (&self.experiment.day, self.machine.faults_at) else {
            return;
        };
        while let Some((after, text)) = day.hints.get(self.hints_given)
            && self.machine.phase == Phase::During
            && at >= begun + *after
        {
            self.hints_given += 1;
            tell(&format!("{:>4} s  hint: {text}", at.as_secs()));
        }
        if self.machine.phase == Phase::Over && !day.solution.is_empty() {
            tell(&day.solution);
        }
    }

    /// Builds the report of a run that is over.
    fn report(self) -> Report {
        let Machine {
            verdict,
            events_missing,
            faults_at,
            over_at,
            noticed_at,
            well_at,
            ..
        } = self.machine;

        let between = |from: Option<Duration>, to: Option<Duration>| {
            let (from, to) = from.zip(to)?;
            Some(to.saturating_sub(from))
        };
        let expected = self.experiment.events.iter();
        let expected = expected.map(|kind| (kind.clone(), !events_missing.contains(kind)));
        let nodes = self.experiment.nodes.iter();
        // An experiment that is not a game day gets an empty story, and no roles or hints.
        let day = self.experiment.day.clone().unwrap_or_default();

        Report {
            story: day.story,
            roles: day.roles,
            hints_given: day
                .hints
                .into_iter()
                .take(self.hints_given)
                .map(|(_, text)| text)
                .collect(),
            solution: day.solution,
            name: self.experiment.name.clone(),
            verdict: verdict.unwrap_or_else(|| {
                super::Conclusion::Inconclusive("the experiment did not finish".into())
            }),
            begun: humantime::format_rfc3339_seconds(self.begun_at).to_string(),
            by: self.by,
            seed: self.experiment.seed,
            // The addresses need no redaction. The client rejects an address with credentials, and
            // `begin` has reached every node.
            nodes: nodes
                .map(|place| (place.name.clone(), place.addr.clone()))
                .collect(),
            took: self.begun.elapsed(),
            faults: self.faults,
            measures: self.measures,
            events_expected: expected.collect(),
            noticed_after: between(faults_at, noticed_at),
            // `over_at` is the end of the faults, not of the run.
            well_again_after: between(over_at, well_at),
            lost: self.lost,
            events: self.events,
            events_left_out: self.events_left_out,
        }
    }
}

impl Experiment {
    fn terms(&self) -> Terms {
        let steady = self.steady.iter();
        let faults = self.faults.iter();
        Terms {
            before: self.before,
            after: self.after,
            well_again_within: self.well_again_within,
            steady: steady
                .map(|steady| (steady.condition.name.clone(), steady.grace))
                .collect(),
            faults: faults
                .map(|planned| {
                    let name = planned.order.fault.to_string();
                    let lasts = match planned.order.fault {
                        // The kill happens after a second, and its consequences take more time.
                        Fault::Kill => Duration::from_secs(3),
                        _ => planned.order.lasts,
                    };
                    (name, planned.at, lasts)
                })
                .collect(),
            events: self.events.clone(),
        }
    }
}

fn effect_counts(evaluator: &Evaluator, now: SystemTime) -> Values {
    evaluator.value(&series("faults_felt_total").last(), now)
}

/// Returns the counters of dead letters, and of failed or refused requests.
fn lost(evaluator: &Evaluator, now: SystemTime) -> Values {
    let requests: Expr = series("requests_total")
        .with("outcome", &["error", "refused"])
        .last();
    let mut lost = evaluator.value(&series("dead_letters_total").last(), now);
    lost.extend(evaluator.value(&requests, now));
    lost
}

/// Returns the increase of the counters, by reason or outcome.
fn difference(before: &Values, now: &Values) -> BTreeMap<String, u64> {
    let mut lost = BTreeMap::new();
    for (labels, value) in now {
        let before = before.get(labels).copied().unwrap_or(0.0);
        // A restarted process counts from 0.
        let risen = if *value >= before {
            value - before
        } else {
            *value
        };
        let what = match (labels.get("reason"), labels.get("outcome")) {
            (Some(reason), _) => format!("messages {reason}"),
            (None, Some(outcome)) if outcome == "error" => "failed requests".into(),
            (None, Some(outcome)) => format!("{outcome} requests"),
            (None, None) => continue,
        };
        *lost.entry(what).or_default() += risen as u64;
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_are_counter_increases_even_across_a_restart() {
        let values = |stale: f64, shed: f64| {
            let labels = |reason: &str| BTreeMap::from([("reason".to_owned(), reason.to_owned())]);
            Values::from([(labels("stale"), stale), (labels("shed"), shed)])
        };
        let lost = difference(&values(5.0, 7.0), &values(8.0, 2.0));
        let expected = [("messages stale", 3), ("messages shed", 2)];
        assert_eq!(
            lost,
            expected.map(|(what, count)| (what.into(), count)).into()
        );
    }

    fn experiment() -> Experiment {
        let text = r#"
[[steady]]
name = "up"
measure = "sum(up)"
equals = 1

[[fault]]
kind = "kill"
"#;
        let mut experiment = Experiment::from_toml(text).unwrap();
        experiment.before = Duration::ZERO;
        experiment.events = vec!["child.exited".into(), "member.joined".into()];
        experiment
    }

    /// Returns the report of a run whose only node has these poll results. It sends no requests.
    fn report_after(polls: impl IntoIterator<Item = Result<PollResult, String>>) -> Report {
        let experiment = experiment();
        let without_nodes = Experiment {
            nodes: Vec::new(),
            ..experiment.clone()
        };
        let mut run = Run::begin(&without_nodes, "test").unwrap();
        run.experiment = &experiment;
        run.histories.push(History::default());

        let polls = Vec::from_iter(polls);
        let start = SystemTime::now() - EVERY * polls.len() as u32;
        for (second, polled) in (0..).zip(polls) {
            let at = EVERY * second;
            let mut seen = Seen::default();
            run.read(0, polled, start + at, &mut seen);
            run.measure(start + at, &mut seen);
            run.machine.look(at, &seen);
        }
        run.report()
    }

    #[test]
    fn expected_event_before_the_faults_is_not_reported_as_seen() {
        let poll = |number: u64, kind: &str| {
            let event = NodeEvent {
                number,
                at: number,
                last_at: number,
                count: 1,
                kind: kind.into(),
                path: String::new(),
                text: String::new(),
                is_trouble: false,
            };
            Ok(PollResult {
                metrics: String::new(),
                events: vec![event],
                has_more: false,
            })
        };
        // The faults begin after the first poll.
        let report = report_after([poll(1, "child.exited"), poll(2, "member.joined")]);
        assert!(!report.events_expected["child.exited"]);
        assert!(report.events_expected["member.joined"]);
    }

    #[test]
    fn losses_of_a_node_are_kept_when_it_stops_responding() {
        // Each poll has the node's count of dead letters, or `None` if the node does not respond.
        let lost = |counts: &[Option<u64>]| {
            let polls = counts.iter().map(|count| {
                let count = count.ok_or("no response")?;
                Ok(PollResult {
                    metrics: format!("treewarden_dead_letters_total{{reason=\"shed\"}} {count}\n"),
                    events: Vec::new(),
                    has_more: false,
                })
            });
            report_after(polls).lost.get("messages shed").copied()
        };
        assert_eq!(lost(&[Some(2), Some(5)]), Some(5));
        assert_eq!(lost(&[Some(2), Some(5), None]), Some(5), "killed");
        assert_eq!(lost(&[Some(5), None, Some(6)]), Some(6), "paused");
        assert_eq!(lost(&[Some(5), None, Some(2)]), Some(7), "restarted");
    }
}
