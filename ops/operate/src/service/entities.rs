//! The entity types of this node, and the lookup of a key.

use std::{collections::BTreeSet, time::Duration};

use serde::Serialize;
use treewarden_runtime::Failure;

use super::{
    ROWS_MAX, count, label,
    overviews::{self, Overviews, records},
    samples, values,
};
use crate::{Operate, Reading};

/// No rate is computed from counters that are older than this.
const RATE_AGE_MAX: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, Serialize)]
pub(super) struct EntityType {
    name: String,
    active: u64,
    queued: u64,
    handled: u64,
    failed: u64,
    down: u64,
    /// Messages per second since the previous result.
    rate: Option<f64>,
    /// The latency of recent asks in seconds, if there were any.
    median: Option<f64>,
    p99: Option<f64>,
    hot_keys: Vec<HotKey>,
}

#[derive(Clone, Debug, Serialize)]
struct HotKey {
    key: String,
    percent: u8,
}

/// `before` is the previous result, and the time since its counters were read.
pub(super) fn types(
    reading: &Reading,
    overviews: &Overviews,
    before: Option<(Duration, &[EntityType])>,
) -> Vec<EntityType> {
    let names = samples(reading, "entities_awake").map(|sample| label(sample, "kind"));
    let names: BTreeSet<_> = names.filter(|name| !name.starts_with('$')).collect();
    let before = before.filter(|(elapsed, _)| !elapsed.is_zero() && *elapsed < RATE_AGE_MAX);
    let entity_type = |name: &str| {
        let labels = [("kind", name)];
        let count = |metric| count(reading, metric, &labels);
        let seconds = |metric| {
            let measured = values(reading, metric, &labels).filter(|seconds| *seconds > 0.0);
            measured.reduce(f64::max)
        };
        let handled = count("entities_handled_total");
        let rate = before.and_then(|(elapsed, types)| {
            let earlier = types.iter().find(|other| other.name == name)?;
            let rate = handled.saturating_sub(earlier.handled) as f64 / elapsed.as_secs_f64();
            Some((10.0 * rate).round() / 10.0)
        });
        let overview = overviews.below("entities/").find(|(of, _)| *of == name);
        let hot_keys = records(overview.map_or("", |(_, text)| text));
        let hot_keys = hot_keys.filter_map(|[percent, key]| {
            let (key, percent) = (key.to_owned(), percent.parse().ok()?);
            Some(HotKey { key, percent })
        });
        EntityType {
            name: name.to_owned(),
            active: count("entities_awake"),
            queued: count("entities_queued_messages"),
            handled,
            failed: count("entities_failed_total"),
            down: count("entities_down"),
            rate,
            median: seconds("entities_ask_median_seconds"),
            p99: seconds("entities_ask_p99_seconds"),
            hot_keys: hot_keys.collect(),
        }
    };
    names.into_iter().take(ROWS_MAX).map(entity_type).collect()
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
        .find(|it| it.verb == "find" && is_find(&it.path))?;
    let is_locate = |path: &str| {
        let sharding = path.strip_prefix("sharding/");
        let sharding = sharding.and_then(|rest| rest.strip_suffix(entity_type)?.strip_suffix('/'));
        // The name of one type can be the end of another's, as in `old/carts`.
        let parent = sharding.map(|sharding| format!("sharding/{sharding}"));
        parent.is_some_and(|parent| actions.iter().any(|action| *action.path == parent))
    };
    let locate = actions
        .iter()
        .find(|it| it.verb == "locate" && is_locate(&it.path));
    let mut lines = Vec::new();
    for action in locate.into_iter().chain([find]) {
        match overviews::run(operate, action.clone(), key).await {
            Ok(line) => lines.push(line),
            Err(error) => return Some(Err(error)),
        }
    }
    Some(Ok(lines))
}
