//! The entity types of this node, and the lookup of a key.

use std::{collections::BTreeSet, time::Duration};

use serde::{Deserialize, Serialize};
use treewarden_runtime::{Action, Failure};

use super::{
    ROWS_MAX, count, label,
    overviews::{self, Overviews, records},
    samples, values,
    whole::{Row, highest},
};
use crate::{Operate, Reading, keys};

/// No rate is computed from counters that are older than this.
const RATE_AGE_MAX: Duration = Duration::from_secs(60);
/// An app limits each of the three steps of an entity's report to five seconds.
const STATUS_TIMEOUT: Duration = Duration::from_secs(20);
const HOT_KEYS_MAX: usize = 5;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct EntityType {
    name: String,
    active: u64,
    queued: u64,
    handled: u64,
    failed: u64,
    down: u64,
    subscriptions: u64,
    /// The subscriptions that cannot reach the owner of their entity.
    interrupted: u64,
    /// The active entities that have transient state.
    transient: u64,
    /// Messages per second since the previous result.
    rate: Option<f64>,
    /// The latency of recent asks in seconds, if there were any.
    median: Option<f64>,
    p99: Option<f64>,
    hot_keys: Vec<HotKey>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct HotKey {
    key: String,
    percent: u8,
}

impl Row for EntityType {
    fn id(&self) -> &str {
        &self.name
    }

    /// Adds another node's share. Quantiles cannot be added, so the latency is that of the slowest
    /// node.
    fn add(&mut self, mut other: Self) {
        // A key's percentage refers to the traffic of its own side, so it is scaled to the total.
        // Without usable rates, the total message counts serve as the weights.
        let (own, theirs) = match self.rate.zip(other.rate) {
            Some((own, theirs)) if own + theirs > 0.0 => (own, theirs),
            _ => (self.handled as f64, other.handled as f64),
        };
        for (keys, weight) in [(&mut self.hot_keys, own), (&mut other.hot_keys, theirs)] {
            for hot in keys {
                hot.percent = (f64::from(hot.percent) * weight / (own + theirs)).round() as u8;
            }
        }

        // Several nodes report a key whose range has moved.
        for hot in other.hot_keys {
            match self.hot_keys.iter_mut().find(|known| known.key == hot.key) {
                Some(known) => known.percent = known.percent.saturating_add(hot.percent).min(100),
                None => self.hot_keys.push(hot),
            }
        }
        self.hot_keys.retain(|hot| hot.percent > 0);
        self.hot_keys
            .sort_by_key(|hot| std::cmp::Reverse(hot.percent));
        self.hot_keys.truncate(HOT_KEYS_MAX);

        self.active += other.active;
        self.queued += other.queued;
        self.handled += other.handled;
        self.failed += other.failed;
        self.down += other.down;
        self.subscriptions += other.subscriptions;
        self.interrupted += other.interrupted;
        self.transient += other.transient;
        self.rate = self.rate.zip(other.rate).map(|(own, theirs)| own + theirs);
        self.median = highest(self.median, other.median);
        self.p99 = highest(self.p99, other.p99);
    }
}

/// Returns one row for each entity type. `before` is the previous result, and the time since its
/// counters were read.
pub(super) fn types(
    reading: &Reading,
    overviews: &Overviews,
    before: Option<(Duration, &[EntityType])>,
) -> Vec<EntityType> {
    let names =
        samples(reading, keys::entities::AWAKE).map(|sample| label(sample, keys::entities::TYPE));
    // A leading `$` marks one of Treewarden's internal names.
    let names: BTreeSet<_> = names.filter(|name| !name.starts_with('$')).collect();
    // Callers can get the same cached reading twice, in which case no time has elapsed.
    let before = before.filter(|(elapsed, _)| !elapsed.is_zero() && *elapsed < RATE_AGE_MAX);

    let entity_type = |name: &str| {
        let labels = [(keys::entities::TYPE, name)];
        let count = |metric| count(reading, metric, &labels);
        let seconds = |metric| {
            // A latency of 0 means that there were no recent asks.
            let measured = values(reading, metric, &labels).filter(|seconds| *seconds > 0.0);
            measured.reduce(f64::max)
        };

        let handled = count(keys::entities::HANDLED);
        let rate = before.and_then(|(elapsed, types)| {
            let earlier = types.iter().find(|other| other.name == name)?;
            let rate = handled.saturating_sub(earlier.handled) as f64 / elapsed.as_secs_f64();
            Some((10.0 * rate).round() / 10.0)
        });

        let overview = overviews.below("entities/").find(|(of, _)| *of == name);
        let hot_keys = records(overview.map_or("", |(_, text)| text));
        let hot_keys = hot_keys.filter_map(|[percent, key]| {
            let key = key.to_owned();
            let percent = percent.parse().ok()?;
            Some(HotKey { key, percent })
        });

        EntityType {
            name: name.to_owned(),
            active: count(keys::entities::AWAKE),
            queued: count(keys::entities::QUEUED_MESSAGES),
            handled,
            // An app's entity survives the failure of its handler, so its host counts none.
            failed: count(keys::entities::FAILED) + count(keys::app_entities::HANDLERS_FAILED),
            down: count(keys::entities::DOWN),
            subscriptions: count(keys::app_entities::SUBSCRIPTIONS),
            interrupted: count(keys::app_entities::SUBSCRIPTIONS_INTERRUPTED),
            transient: count(keys::app_entities::TRANSIENT_STATES),
            rate,
            median: seconds(keys::entities::ASK_MEDIAN_SECONDS),
            p99: seconds(keys::entities::ASK_P99_SECONDS),
            hot_keys: hot_keys.collect(),
        }
    };

    names.into_iter().take(ROWS_MAX).map(entity_type).collect()
}

/// Returns the entity types that report on single entities, each with its action.
pub(super) fn with_pages(operate: &Operate) -> impl Iterator<Item = (String, Action)> {
    let actions = operate.system().actions().all().into_iter();
    let actions = actions.filter(|action| action.is_for_programs && action.verb == "status");
    actions.filter_map(|action| Some((action.path.strip_prefix("entities/")?.to_owned(), action)))
}

/// Returns the report on an entity without its payloads, or `None` if its type has no reports.
pub(crate) async fn status(
    operate: &Operate,
    entity_type: &str,
    key: &str,
) -> Option<Result<serde_json::Value, Failure>> {
    let (_, action) = with_pages(operate).find(|(name, _)| name == entity_type)?;
    let report = overviews::run_within(operate, action, key, STATUS_TIMEOUT).await;
    Some(report.and_then(|json| Ok(json.parse()?)))
}

/// Describes the owner of a key and the state of its entity, without activating it.
///
/// Returns `None` if there is no such entity type.
pub(crate) async fn look_up(
    operate: &Operate,
    entity_type: &str,
    key: &str,
) -> Option<Result<Vec<String>, Failure>> {
    let actions = operate.system().actions().all();
    let is_find = |path: &str| path.strip_prefix("entities/") == Some(entity_type);
    let find = actions
        .iter()
        .find(|action| action.verb == "find" && is_find(&action.path))?;
    let is_locate = |path: &str| {
        let sharding = path.strip_prefix("sharding/");
        let sharding = sharding.and_then(|rest| rest.strip_suffix(entity_type)?.strip_suffix('/'));
        // The name of one type can be the end of another's, as in `old/carts`.
        let parent = sharding.map(|sharding| format!("sharding/{sharding}"));
        parent.is_some_and(|parent| actions.iter().any(|action| *action.path == parent))
    };
    let locate = actions
        .iter()
        .find(|action| action.verb == "locate" && is_locate(&action.path));
    let mut lines = Vec::new();
    for action in locate.into_iter().chain([find]) {
        match overviews::run(operate, action.clone(), key).await {
            Ok(line) => lines.push(line),
            Err(error) => return Some(Err(error)),
        }
    }
    Some(Ok(lines))
}
