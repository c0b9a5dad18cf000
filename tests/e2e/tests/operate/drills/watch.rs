//! [`Watch`] evaluates the metrics of a real service on a simulated clock. It shows which alerts
//! would fire if the metrics stayed the same for minutes or days.

use std::{
    sync::Arc,
    time::{Duration, SystemTime},
};

use treewarden_operate::{
    Operate, Reading,
    alerts::{Evaluator, Needs, rules},
    metrics,
};
use treewarden_runtime::{EventSink, System, SystemEvent};
use treewarden_test_support::until_async;

use crate::operate::common::samples;

/// The scrape interval.
const STEP: Duration = Duration::from_secs(15);

/// The comment that ends a scrape if the verdict has no finding at that time.
const ALL_WELL: &str = "# The verdict is well.\n";

/// The alerts of which these drills cannot expect a finding.
const WITHOUT_FINDING: [&str; 12] = [
    // The verdict takes these from events, which the systems of the drills discard.
    "ActivitiesFailed",
    "CrashLoop",
    "GaveUp",
    "Unreachable",
    "ViewsDiffer",
    // These are problems only if they last, and the drills make up the time or the size.
    "BackupOverdue",
    "CopyMissing",
    "DiskSpaceLow",
    "ReadModelBehind",
    "SingletonCount",
    // These keep firing after the repair, so that an operator replaces the disk.
    "ReplicaDamaged",
    "VoterDamaged",
];

pub(super) struct Watch {
    evaluator: Evaluator,
    now: SystemTime,
    /// Whether the verdict of each node was well at its latest scrape.
    is_well: bool,
}

impl Watch {
    pub(super) fn new() -> Self {
        Self {
            evaluator: Evaluator::new(rules(), Needs::Prometheus),
            now: SystemTime::now(),
            is_well: false,
        }
    }

    /// Advances the clock by `minutes`, with the same metrics in every scrape.
    pub(super) fn pass(&mut self, minutes: u32, text: &str) {
        self.pass_for_all(minutes, &[("", text)]);
    }

    /// Like `pass`, with the metrics of several nodes.
    pub(super) fn pass_for_all(&mut self, minutes: u32, texts: &[(&str, &str)]) {
        for _ in 0..4 * minutes {
            self.read(STEP, texts);
        }
    }

    /// Advances the clock by `later`, adds one scrape of each node, and evaluates the rules.
    pub(super) fn read(&mut self, later: Duration, texts: &[(&str, &str)]) {
        self.now += later;
        for (node, text) in texts {
            let node = Some(*node).filter(|node| !node.is_empty());
            self.evaluator.read(self.now, node, text);
        }
        self.evaluator.evaluate(self.now);
        self.is_well = texts.iter().all(|(_, text)| text.ends_with(ALL_WELL));
    }

    /// Returns whether an alert fires. It also checks that the verdict does not contradict it.
    pub(super) fn fires(&self, name: &str) -> bool {
        let fires = self.evaluator.firing().any(|(firing, _)| firing == name);
        assert!(
            !(fires && self.is_well) || WITHOUT_FINDING.contains(&name),
            "{name} fires, but the verdict is well"
        );
        fires
    }
}

struct Nobody;

impl EventSink for Nobody {
    fn record(&self, _: SystemEvent) {}
}

/// Returns a system whose readings are never cached. Another sink takes its events, so each
/// `Operate::attach` creates new state.
pub(super) fn system(name: &str) -> System {
    let system = System::new(name);
    system.event_sink_or(|| Arc::new(Nobody));
    system
}

/// Returns the current text of `/metrics`.
pub(super) async fn figures(system: &System) -> String {
    let operate = Operate::attach(system);
    operate.mark_started();
    let text = metrics::text(&*operate.reading().await);
    let is_well = operate.verdict().await.is_well();
    text + if is_well { ALL_WELL } else { "" }
}

/// Waits until `sample` satisfies `is_so`, and returns the text of `/metrics`.
///
/// A scrape reads its series one after the other, so the first one with the awaited value can have
/// earlier values in other series. The text is therefore that of a second scrape.
pub(super) async fn figures_when(
    system: &System,
    sample: &str,
    is_so: impl Fn(f64) -> bool,
) -> String {
    let holds = |text: &str| samples(text).get(sample).copied().is_some_and(&is_so);
    let mut text = String::new();
    until_async(sample, async || {
        if !holds(&figures(system).await) {
            return false;
        }
        text = figures(system).await;
        holds(&text)
    })
    .await;
    text
}

/// Like [`figures_when`], for a drill that judges the alert `Degraded`. That alert counts every
/// health problem, and an app also has one if the machine that runs the test is short of disk space.
/// The text therefore counts only the problems of `component`.
pub(super) async fn figures_of_component_when(
    system: &System,
    component: &str,
    sample: &str,
    is_so: impl Fn(f64) -> bool,
) -> String {
    figures_when(system, sample, is_so).await;
    let mut reading = Reading::clone(&*Operate::attach(system).reading().await);
    reading
        .problems
        .retain(|problem| problem.component == component);
    metrics::text(&reading)
}
