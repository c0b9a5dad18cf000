//! The metrics, health check and operator actions of an entity type.

use std::borrow::Cow;
use std::sync::{Arc, Weak};

use futures_util::future::BoxFuture;
use treewarden_base::plural::counted;
use treewarden_runtime::{Action, ActionOrder, Failure, HealthProblem, MetricFamily, System};
use treewarden_supervisor::keys;

use crate::handle::{Entities, Inner};
use crate::key::{Key, SHARDS, ShardId, abbreviated};
use crate::latency::Latency;
use crate::locate::{BusyKey, Location};
use crate::metrics::HostMetrics;

/// An entity type without its key and message types, so that this module is compiled once.
trait Monitored: Send + Sync {
    fn kind(&self) -> &str;
    /// Returns the sum of a metric of all hosts.
    fn sum(&self, of: &dyn Fn(&HostMetrics) -> u64) -> u64;
    fn has_shard(&self, shard: ShardId) -> bool;
    fn latency(&self) -> &Latency;
    /// Returns the texts of the busiest keys.
    fn busiest(self: Arc<Self>) -> BoxFuture<'static, Vec<BusyKey<String>>>;
    /// Returns `None` if the text is not a key.
    fn locate(self: Arc<Self>, key: &str) -> BoxFuture<'_, Option<Location>>;
}

impl<K: Key, M: Send + 'static> Monitored for Inner<K, M> {
    fn kind(&self) -> &str {
        &self.kind
    }

    fn sum(&self, of: &dyn Fn(&HostMetrics) -> u64) -> u64 {
        let mut sum = 0;
        for shared_host in &self.shared_hosts {
            sum += of(&shared_host.metrics);
        }
        sum
    }

    fn has_shard(&self, shard: ShardId) -> bool {
        self.token_here(shard).is_some()
    }

    fn latency(&self) -> &Latency {
        &self.latency
    }

    fn busiest(self: Arc<Self>) -> BoxFuture<'static, Vec<BusyKey<String>>> {
        Box::pin(async move {
            let entities = Entities { inner: self };
            let mut texts = Vec::new();
            for busy in &entities.busiest().await {
                texts.push(BusyKey {
                    key: busy.key.text().into_owned(),
                    share: busy.share,
                });
            }
            texts
        })
    }

    fn locate(self: Arc<Self>, key: &str) -> BoxFuture<'_, Option<Location>> {
        Box::pin(async move {
            let entities = Entities { inner: self };
            let key = entities.parse_key(key)?;
            Some(entities.locate(&key).await)
        })
    }
}

/// Registers the metrics, the health check and the actions. They exist as long as a handle to the
/// entities does.
pub(crate) fn register<K: Key, M: Send + 'static>(entities: &Entities<K, M>, system: &System) {
    let weak = Arc::downgrade(&entities.inner);
    register_erased(weak, system);
}

fn register_erased(weak: Weak<dyn Monitored>, system: &System) {
    let measured = weak.clone();
    system
        .metrics()
        .add(move || Some(read(&*measured.upgrade()?)));
    let checked = weak.clone();
    system
        .health()
        .add(move || Some(Vec::from_iter(problem(&*checked.upgrade()?))));
    system
        .actions()
        .add(move || Some(list_actions(&weak.upgrade()?)));
}

fn problem(inner: &dyn Monitored) -> Option<HealthProblem> {
    let count = inner.sum(&|metrics| metrics.lingering.get());
    (count > 0).then(|| {
        let reason = format!("evicted entities that are still stopping: {count}");
        let detail = "they exceed active_max or memory_max; give their stopped hook a timeout";
        HealthProblem::degraded(format!("entities/{}", inner.kind()), reason).with_detail(detail)
    })
}

fn shards_here(inner: &dyn Monitored) -> usize {
    ShardId::all()
        .filter(|shard| inner.has_shard(*shard))
        .count()
}

/// Returns the metrics of an entity type in this process, summed over its hosts.
fn read(inner: &dyn Monitored) -> Vec<MetricFamily> {
    let kind = || (keys::entities::TYPE, Cow::from(inner.kind().to_string()));
    let sum = |of: fn(&HostMetrics) -> u64| inner.sum(&of) as f64;
    let gauge = |name: &'static str, help, of: fn(&HostMetrics) -> u64| {
        MetricFamily::gauge(name, help).sample([kind()], sum(of))
    };
    let counter = |name: &'static str, help, of: fn(&HostMetrics) -> u64| {
        MetricFamily::counter(name, help).sample([kind()], sum(of))
    };

    let mut ended =
        MetricFamily::counter("entities_ended_total", "Entities that stopped, by reason.");
    for (at, reason) in HostMetrics::REASONS.into_iter().enumerate() {
        let count = inner.sum(&|metrics| metrics.ended(at));
        ended.push([kind(), ("reason", reason.into())], count as f64);
    }

    let latency = |name: &'static str, help, quantile| {
        let seconds = inner.latency().quantile(quantile).as_secs_f64();
        MetricFamily::gauge(name, help).sample([kind()], seconds)
    };

    vec![
        gauge(keys::entities::AWAKE, "Active entities.", |f| f.awake.get()),
        gauge(
            "entities_waiting",
            "Entities whose handler is waiting.",
            |f| f.waiting.get(),
        ),
        gauge(
            keys::entities::QUEUED_MESSAGES,
            "Messages in the queues of entities.",
            |f| f.queued.get(),
        ),
        gauge(
            keys::entities::DOWN,
            "Entities that reject messages because they failed too often.",
            |f| f.down.get(),
        ),
        gauge(
            "entities_memory_bytes",
            "Memory that the active entities report.",
            |f| f.memory_bytes.get(),
        ),
        MetricFamily::gauge("entities_shards", "Shards in this process.")
            .sample([kind()], shards_here(inner) as f64),
        counter(
            keys::entities::HANDLED,
            "Messages that entities have handled.",
            |f| f.handled.get(),
        ),
        counter("entities_started_total", "Activations of entities.", |f| {
            f.started.get()
        }),
        counter(keys::entities::FAILED, "Failures of entities.", |f| {
            f.failed.get()
        }),
        counter(
            "entities_shed_total",
            "Requests that busy entities have refused before they started.",
            |f| f.shed.get(),
        ),
        ended,
        latency(
            keys::entities::ASK_MEDIAN_SECONDS,
            "Median latency of the recent asks from this process, or 0 if there were none.",
            0.5,
        ),
        latency(
            keys::entities::ASK_P99_SECONDS,
            "99th percentile latency of the recent asks from this process, or 0 if there were none.",
            0.99,
        ),
    ]
}

/// Returns the read-only actions that summarize the entity type and locate a key.
fn list_actions(inner: &Arc<dyn Monitored>) -> Vec<Action> {
    let path = format!("entities/{}", inner.kind());
    // An action must not keep the entity type alive, so each call upgrades a weak reference.
    let weak = Arc::downgrade(inner);
    let upgrade = move || {
        let inner = weak.upgrade();
        inner.ok_or_else(|| Failure::msg("the entity type no longer exists"))
    };

    let upgrade_for_show = upgrade.clone();
    let show = move |_| {
        let inner = upgrade_for_show();
        async move {
            let inner = inner?;
            let mut text = summary(&*inner);
            let busiest = inner.busiest().await;
            for (at, busy) in busiest.iter().take(5).enumerate() {
                let before = if at == 0 { "; busiest: " } else { ", " };
                let percent = (100.0 * busy.share).round();
                text += &format!("{before}{} ({percent} %)", abbreviated(&busy.key));
            }
            Ok(text)
        }
    };

    // For the dashboard: one line for each hot key, with its percentage before a tab.
    let upgrade_for_overview = upgrade.clone();
    let overview = move |_| {
        let inner = upgrade_for_overview();
        async move {
            let busiest = inner?.busiest().await;
            let lines = busiest.iter().take(5).map(|busy| {
                let percent = (100.0 * busy.share).round();
                format!("{percent}\t{}\n", abbreviated(&busy.key))
            });
            Ok(lines.collect())
        }
    };

    let find = move |order: ActionOrder| {
        let inner = upgrade();
        async move {
            let inner = inner?;
            let location = inner.clone().locate(&order.value).await;
            let location = location.ok_or_else(|| {
                let text = abbreviated(&order.value);
                Failure::msg(format!("{text:?} is not a valid key of {}", inner.kind()))
            })?;
            Ok(location.to_string())
        }
    };

    let shows = "Shows the number and state of the active entities. Changes nothing.";
    let finds = "Shows the location and state of the entity with a key. Changes nothing.";
    vec![
        Action::new(&*path, "show", shows, show).read_only(),
        Action::new(&*path, "find", finds, find)
            .read_only()
            .input("its key", ""),
        // This action is hidden from operators, so it needs no description.
        Action::new(&*path, "overview", "", overview).for_programs(),
    ]
}

fn summary(inner: &dyn Monitored) -> String {
    let sum = |of: fn(&HostMetrics) -> u64| inner.sum(&of);
    format!(
        "{} active, {} of them wait in a handler; {:.1} MB; {} queued, {} handled; {}, {} down after failures; {:.1}% of the key space is here",
        sum(|metrics| metrics.awake.get()),
        sum(|metrics| metrics.waiting.get()),
        sum(|metrics| metrics.memory_bytes.get()) as f64 / 1e6,
        counted(sum(|metrics| metrics.queued.get()), "message", "messages"),
        sum(|metrics| metrics.handled.get()),
        counted(sum(|metrics| metrics.failed.get()), "failure", "failures"),
        sum(|metrics| metrics.down.get()),
        100.0 * shards_here(inner) as f64 / SHARDS as f64,
    )
}
