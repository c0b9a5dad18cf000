//! The background work of this node: durable messages, outboxes, timers and read models.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use treewarden_runtime::protection::{MetricValue, Passage, ProtectionSnapshot};

use super::{
    ROWS_MAX, count, label, samples, values,
    whole::{Row, highest},
};
use crate::{Reading, keys, verdict::LATE_SECONDS};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Queue {
    name: String,
    /// The path of its actions.
    path: String,
    pending: u64,
    /// The attempts of activities that are running.
    running: u64,
    /// The age of the oldest delivery that is due, in seconds, if the component reports it.
    lag: Option<f64>,
    /// Whether the lag is a problem.
    is_late: bool,
    failing: u64,
    dead_letters: u64,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ReadModel {
    name: String,
    state: String,
    is_failing: bool,
    /// Events and appends that it has not processed.
    backlog: u64,
    /// The age of the oldest event that it is processing, in seconds. It is unknown while a failing
    /// read model waits for its next attempt.
    lag: Option<u64>,
    /// The number of queries of each index of a view.
    indexes: BTreeMap<String, u64>,
}

impl Row for Queue {
    fn id(&self) -> &str {
        &self.path
    }

    fn add(&mut self, other: Self) {
        self.pending += other.pending;
        self.running += other.running;
        self.lag = highest(self.lag, other.lag);
        self.is_late |= other.is_late;
        self.failing += other.failing;
        self.dead_letters += other.dead_letters;
    }
}

impl Row for ReadModel {
    fn id(&self) -> &str {
        &self.name
    }

    /// The state is that of a failing node, or else of one that is further behind.
    fn add(&mut self, other: Self) {
        if (other.is_failing, other.backlog) > (self.is_failing, self.backlog) {
            self.state = other.state;
            self.is_failing = other.is_failing;
        }
        self.backlog += other.backlog;
        for (index, queries) in other.indexes {
            *self.indexes.entry(index).or_default() += queries;
        }
        self.lag = self.lag.zip(other.lag).map(|(own, theirs)| own.max(theirs));
    }
}

/// Returns one row for each queue of an app, and then one for the reminders of each entity type.
pub(super) fn queues(reading: &Reading) -> Vec<Queue> {
    let pending = samples(reading, keys::app_queue::PENDING);
    let app_queues: BTreeSet<_> = pending
        .map(|sample| {
            (
                label(sample, keys::app_queue::APP),
                label(sample, keys::app_queue::QUEUE),
            )
        })
        .collect();
    let of_apps = app_queues.into_iter().map(|(app, name)| {
        let labels = [(keys::app_queue::APP, app), (keys::app_queue::QUEUE, name)];
        let lag = values(reading, keys::app_queue::OLDEST_SECONDS, &labels).reduce(f64::max);
        Queue {
            name: name.to_owned(),
            path: format!("app/{app}/{name}"),
            pending: count(reading, keys::app_queue::PENDING, &labels),
            running: count(reading, keys::app_queue::ACTIVITY_RUNNING, &labels),
            lag,
            is_late: lag.is_some_and(|lag| lag >= LATE_SECONDS),
            failing: count(reading, keys::app_queue::STUCK, &labels),
            dead_letters: count(reading, keys::app_queue::DEAD_LETTERS, &labels),
        }
    });

    let types = samples(reading, keys::entities::REMINDERS)
        .map(|sample| label(sample, keys::entities::TYPE));
    let reminders = types
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|name| Queue {
            name: format!("reminders/{name}"),
            path: format!("reminders/{name}"),
            pending: count(
                reading,
                keys::entities::REMINDERS,
                &[(keys::entities::TYPE, name)],
            ),
            // Reminders have no metrics for the next four fields.
            running: 0,
            lag: None,
            is_late: false,
            failing: 0,
            dead_letters: count(
                reading,
                keys::entities::REMINDERS_DEAD,
                &[(keys::entities::TYPE, name)],
            ),
        });

    of_apps.chain(reminders).take(ROWS_MAX).collect()
}

pub(super) fn read_models(reading: &Reading) -> Vec<ReadModel> {
    let projections = reading.protections.iter();
    let projections = projections.filter(|projection| {
        projection.kind == keys::projection::KIND && !projection.name.starts_with('$')
    });
    let read_model = |projection: &ProtectionSnapshot| ReadModel {
        name: projection.name.to_string(),
        state: projection.state.to_string(),
        is_failing: projection.passage == Passage::Blocked,
        backlog: gauge(projection, keys::projection::EXISTING)
            + gauge(projection, keys::projection::APPENDS),
        lag: Some(gauge(projection, keys::projection::AGE_SECONDS))
            .filter(|age| *age > 0 || projection.passage != Passage::Blocked),
        indexes: indexes(reading, &projection.name),
    };
    let mut read_models: Vec<_> = projections.map(read_model).collect();
    read_models.sort_by(|a, b| (!a.is_failing, &a.name).cmp(&(!b.is_failing, &b.name)));
    read_models.truncate(ROWS_MAX);
    read_models
}

fn indexes(reading: &Reading, view: &str) -> BTreeMap<String, u64> {
    use keys::index_queries::{INDEX, METRIC, VIEW};
    let own = samples(reading, METRIC).filter(|sample| label(sample, VIEW) == view);
    let queries = |index| count(reading, METRIC, &[(VIEW, view), (INDEX, index)]);
    let names = own.map(|sample| label(sample, INDEX));
    names.map(|index| (index.into(), queries(index))).collect()
}

fn gauge(snapshot: &ProtectionSnapshot, name: &str) -> u64 {
    match snapshot.figures.iter().find(|(metric, _)| *metric == name) {
        Some((_, MetricValue::Gauge(value))) => *value as u64,
        _ => 0,
    }
}
