//! The sans-I/O state machine that fires and resolves alerts as Prometheus does.

use std::{
    collections::BTreeMap,
    time::{Duration, SystemTime},
};

use super::{
    Expr, Needs, Rule,
    eval::evaluate,
    history::{History, Labels},
};

/// A notification that an alert has fired or resolved.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Notice {
    /// The name of the rule.
    pub rule: &'static str,
    /// The labels of the affected series, and `severity`.
    pub labels: BTreeMap<String, String>,
    /// The latest value of the rule's expression.
    pub value: f64,
    /// A one-sentence description of the alert.
    pub summary: &'static str,
    /// When the alert fired.
    pub since: SystemTime,
    /// When the alert resolved, or `None` if it is still firing.
    pub over: Option<SystemTime>,
}

/// An evaluator of alert [rules](super::rules()), for services without Prometheus.
///
/// Every 15 seconds, pass the text of `/metrics` to [`read`](Self::read), and then call
/// [`evaluate`](Self::evaluate).
#[derive(Debug)]
pub struct Evaluator {
    rules: Vec<Rule>,
    history: History,
    keep: Duration,
    active: BTreeMap<(&'static str, Labels), Active>,
}

#[derive(Debug)]
struct Active {
    since: SystemTime,
    value: f64,
    fires: Option<SystemTime>,
    /// When the condition ended, while the alert keeps firing because of `keep_firing_for`.
    fades: Option<SystemTime>,
}

impl Evaluator {
    /// Creates an evaluator for those `rules` that need no more data than `has`.
    #[must_use]
    pub fn new(rules: Vec<Rule>, has: Needs) -> Self {
        let is_known = |rule: &Rule| rule.needs <= has;
        let rules: Vec<_> = rules.into_iter().filter(is_known).collect();
        let ranges = rules.iter().map(|rule| rule.expr.range());
        Self {
            keep: ranges.max().unwrap_or_default(),
            rules,
            history: History::default(),
            active: BTreeMap::new(),
        }
    }

    /// Retains samples for at least `time`, for expressions with longer ranges than the rules.
    #[must_use]
    pub fn keep(mut self, time: Duration) -> Self {
        self.keep = self.keep.max(time);
        self
    }

    /// Removes the series of a node that no longer responds.
    pub fn forget(&mut self, node: &str) {
        self.history.forget_node(node);
    }

    /// Evaluates an expression at `now`, and returns its value for each label set.
    #[must_use]
    pub fn value(&self, expr: &Expr, now: SystemTime) -> BTreeMap<BTreeMap<String, String>, f64> {
        evaluate(expr, &self.history, now)
    }

    /// Adds a scrape that was taken at `now`. If `node` is given, it becomes the `instance` label.
    pub fn read(&mut self, now: SystemTime, node: Option<&str>, metrics: &str) {
        self.history.add(now, node, metrics);
    }

    /// Evaluates all rules, and returns the alerts that have fired or resolved since the last call.
    pub fn evaluate(&mut self, now: SystemTime) -> Vec<Notice> {
        self.history.forget(now, self.keep);

        let mut notices = Vec::new();
        for rule in &self.rules {
            let matching = evaluate(&rule.expr, &self.history, now);

            // An alert is pending until its condition has held for `rule.lasts`, and then fires.
            for (labels, value) in &matching {
                let key = (rule.name, labels.clone());
                let active = self.active.entry(key).or_insert(Active {
                    since: now,
                    value: *value,
                    fires: None,
                    fades: None,
                });
                // If the condition returns within `rule.stays`, the alert keeps firing without a
                // new notice.
                active.fades = None;
                active.value = *value;
                let lasted = now.duration_since(active.since).unwrap_or_default();
                if active.fires.is_none() && lasted >= rule.lasts {
                    active.fires = Some(now);
                    let resolved_at = None;
                    notices.push(notice(rule, labels, active, now, resolved_at));
                }
            }

            // Once its condition no longer holds, a pending alert is forgotten. A firing one is
            // resolved only after `rule.stays`, so that it does not flap.
            self.active.retain(|(name, labels), active| {
                if *name != rule.name || matching.contains_key(labels) {
                    return true;
                }
                let Some(fired_at) = active.fires else {
                    return false;
                };
                let condition_ended_at = *active.fades.get_or_insert(now);
                if now.duration_since(condition_ended_at).unwrap_or_default() < rule.stays {
                    return true;
                }
                notices.push(notice(rule, labels, active, fired_at, Some(now)));
                false
            });
        }

        notices
    }

    /// Returns the name and labels of each firing alert.
    pub fn firing(&self) -> impl Iterator<Item = (&'static str, &BTreeMap<String, String>)> {
        let firing = self
            .active
            .iter()
            .filter(|(_, active)| active.fires.is_some());
        firing.map(|((name, labels), _)| (*name, labels))
    }

    /// Returns how many samples were dropped because of the limit of 20,000 series.
    #[must_use]
    pub fn left_out(&self) -> u64 {
        self.history.left_out()
    }
}

fn notice(
    rule: &Rule,
    labels: &Labels,
    active: &Active,
    since: SystemTime,
    over: Option<SystemTime>,
) -> Notice {
    let mut labels = labels.clone();
    labels.insert("severity".to_owned(), rule.severity.kind().to_owned());
    Notice {
        rule: rule.name,
        labels,
        value: active.value,
        summary: rule.summary,
        since,
        over,
    }
}
