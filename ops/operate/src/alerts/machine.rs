//! Which alerts fire. Pure: the history and `now` in, what has changed out. An alert fires and ends as in Prometheus.

use std::{
    collections::BTreeMap,
    time::{Duration, SystemTime},
};

use super::{
    Expr, Needs, Rule,
    eval::evaluate,
    history::{History, Labels},
};

/// An alert that began to fire, or ended.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Notice {
    /// The name of the rule.
    pub rule: &'static str,
    /// For which series, with `severity`.
    pub labels: BTreeMap<String, String>,
    /// What was measured when it began.
    pub value: f64,
    /// One sentence.
    pub summary: &'static str,
    /// Since when it has fired.
    pub since: SystemTime,
    /// When it was over. `None`: it fires.
    pub over: Option<SystemTime>,
}

/// Evaluates [rules](super::rules()) over what `/metrics` says, for services without Prometheus.
///
/// Give it the text of `/metrics` every 15 s, and then let it [judge](Self::judge).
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
    /// Since when it would be over, but for the time that it stays.
    fades: Option<SystemTime>,
}

impl Evaluator {
    /// For those rules that do not need more than is there: figures of one node, those of all, or also what Prometheus itself has.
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

    /// Keeps what is read for at least so long, for expressions that are not those of a rule.
    #[must_use]
    pub fn keep(mut self, time: Duration) -> Self {
        self.keep = self.keep.max(time);
        self
    }

    /// Forgets the figures of a node that does not answer any more.
    pub fn forget(&mut self, node: &str) {
        self.history.forget_node(node);
    }

    /// What an expression is now, for each series that it has.
    #[must_use]
    pub fn value(&self, expr: &Expr, now: SystemTime) -> BTreeMap<BTreeMap<String, String>, f64> {
        evaluate(expr, &self.history, now)
    }

    /// Adds what `/metrics` said at `now`; of one of several nodes with its name.
    pub fn read(&mut self, now: SystemTime, node: Option<&str>, metrics: &str) {
        self.history.add(now, node, metrics);
    }

    /// What has changed.
    pub fn judge(&mut self, now: SystemTime) -> Vec<Notice> {
        self.history.forget(now, self.keep);
        let mut notices = Vec::new();
        for rule in &self.rules {
            let found = evaluate(&rule.expr, &self.history, now);
            for (labels, value) in &found {
                let key = (rule.name, labels.clone());
                let active = self.active.entry(key).or_insert(Active {
                    since: now,
                    value: *value,
                    fires: None,
                    fades: None,
                });
                active.fades = None;
                active.value = *value;
                let lasted = now.duration_since(active.since).unwrap_or_default();
                if active.fires.is_none() && lasted >= rule.lasts {
                    active.fires = Some(now);
                    notices.push(notice(rule, labels, active, now, None));
                }
            }
            self.active.retain(|(name, labels), active| {
                if *name != rule.name || found.contains_key(labels) {
                    return true;
                }
                let Some(fires) = active.fires else {
                    return false;
                };
                let fades = *active.fades.get_or_insert(now);
                if now.duration_since(fades).unwrap_or_default() < rule.stays {
                    return true;
                }
                notices.push(notice(rule, labels, active, fires, Some(now)));
                false
            });
        }
        notices
    }

    /// The names and series of all alerts that fire.
    pub fn firing(&self) -> impl Iterator<Item = (&'static str, &BTreeMap<String, String>)> {
        let firing = self
            .active
            .iter()
            .filter(|(_, active)| active.fires.is_some());
        firing.map(|((name, labels), _)| (*name, labels))
    }

    /// How many values were left out, because there were more than 20 000 series.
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
