//! What is seen of entities from outside: figures, and where a key lives.

use std::borrow::Cow;
use std::sync::{Arc, Weak};

use treewarden_runtime::{Action, ActionOrder, Failure, MetricFamily, System};

use crate::figures::Figures;
use crate::handle::{Entities, Inner};
use crate::key::{Key, SHARDS, ShardId, abbreviated};

/// Shows them for as long as somebody holds them.
pub(crate) fn show<K: Key, M: Send + 'static>(entities: &Entities<K, M>, system: &System) {
    let shown = Arc::downgrade(&entities.inner);
    system.metrics().add(move || {
        let inner = shown.upgrade()?;
        Some(read(&inner))
    });
    let shown = Arc::downgrade(&entities.inner);
    let actions = system.actions();
    actions.add(move || {
        let inner = shown.upgrade()?;
        Some(offered(&inner))
    });
}

fn read<K, M>(inner: &Inner<K, M>) -> Vec<MetricFamily> {
    let kind = || ("kind", Cow::from(inner.kind.to_string()));
    let sum = |of: fn(&Figures) -> u64| {
        let figures = inner.stations.iter().map(|station| of(&station.figures));
        figures.sum::<u64>() as f64
    };
    let gauge = |name: &'static str, help, of: fn(&Figures) -> u64| {
        MetricFamily::gauge(name, help).sample([kind()], sum(of))
    };
    let counter = |name: &'static str, help, of: fn(&Figures) -> u64| {
        MetricFamily::counter(name, help).sample([kind()], sum(of))
    };
    let shards = ShardId::all().filter(|shard| inner.token_here(*shard).is_some());
    let mut ended = MetricFamily::counter("entities_ended_total", "Entities that ended.");
    for (at, reason) in Figures::REASONS.into_iter().enumerate() {
        let stations = inner.stations.iter();
        let count: u64 = stations.map(|station| station.figures.ended(at)).sum();
        ended.push([kind(), ("reason", reason.into())], count as f64);
    }
    vec![
        gauge("entities_awake", "Entities in memory.", |f| f.awake.get()),
        gauge(
            "entities_waiting",
            "Entities whose handler waits for something.",
            |f| f.waiting.get(),
        ),
        gauge(
            "entities_queued_messages",
            "Messages in the queues of entities.",
            |f| f.queued.get(),
        ),
        gauge(
            "entities_down",
            "Entities that take nothing for a time, because they failed too often.",
            |f| f.down.get(),
        ),
        gauge(
            "entities_memory_bytes",
            "What the entities that are awake say that they take.",
            |f| f.memory_bytes.get(),
        ),
        MetricFamily::gauge("entities_shards", "Shards in this process.")
            .sample([kind()], shards.count() as f64),
        counter(
            "entities_handled_total",
            "Messages that entities have handled.",
            |f| f.handled.get(),
        ),
        counter("entities_started_total", "Entities that started.", |f| {
            f.started.get()
        }),
        counter("entities_failed_total", "Failures of entities.", |f| {
            f.failed.get()
        }),
        ended,
    ]
}

/// What people can ask: how the kind is, and where a key lives. Neither changes anything.
fn offered<K: Key, M: Send + 'static>(inner: &Arc<Inner<K, M>>) -> Vec<Action> {
    let path = format!("entities/{}", inner.kind);
    let weak: Weak<Inner<K, M>> = Arc::downgrade(inner);
    let known = move || {
        let inner = weak.upgrade();
        inner.ok_or_else(|| Failure::msg("the entities are gone"))
    };
    let shown = known.clone();
    let show = move |_| {
        let inner = shown();
        async move {
            let inner = inner?;
            let mut said = summary(&inner);
            let busiest = Entities { inner }.busiest().await;
            for (at, busy) in busiest.iter().take(5).enumerate() {
                let before = if at == 0 { "; busiest: " } else { ", " };
                let percent = (100.0 * busy.share).round();
                said += &format!("{before}{} ({percent} %)", abbreviated(&busy.key.text()));
            }
            Ok(said)
        }
    };
    let find = move |order: ActionOrder| {
        let inner = known();
        async move {
            let inner = inner?;
            let key = K::parse(&order.value).ok_or_else(|| {
                let text = abbreviated(&order.value);
                Failure::msg(format!("{text:?} is no key of {}", inner.kind))
            })?;
            Ok(Entities { inner }.locate(&key).await.to_string())
        }
    };
    let says = "Says how many are awake, and what they do; changes nothing.";
    let finds = "Says where the entity with a key lives and how it is; changes nothing.";
    vec![
        Action::new(&*path, "show", says, show),
        Action::new(&*path, "find", finds, find).input("its key", ""),
    ]
}

fn summary<K, M>(inner: &Inner<K, M>) -> String {
    let sum = |of: fn(&Figures) -> u64| {
        let figures = inner.stations.iter().map(|station| of(&station.figures));
        figures.sum::<u64>()
    };
    let shards = ShardId::all().filter(|shard| inner.token_here(*shard).is_some());
    format!(
        "{} awake, {} of them wait in a handler; {:.1} MB; {} messages queued, {} handled; {} failures, {} take nothing for a time; {} of {SHARDS} shards are here",
        sum(|figures| figures.awake.get()),
        sum(|figures| figures.waiting.get()),
        sum(|figures| figures.memory_bytes.get()) as f64 / 1e6,
        sum(|figures| figures.queued.get()),
        sum(|figures| figures.handled.get()),
        sum(|figures| figures.failed.get()),
        sum(|figures| figures.down.get()),
        shards.count(),
    )
}
