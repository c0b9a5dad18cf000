//! The metrics of a host. Its actors are shown like the children of a supervisor at `/NAME`.

use std::{
    pin::Pin,
    sync::{Arc, Weak, atomic::Ordering},
};

use treewarden_cluster::{internal::BUCKETS, remote::RemoteMessage};
use treewarden_runtime::{
    Inspect, MetricFamily, NodeReading, Slice, TotalsByGroup, TreeSnapshot,
    plumbing::{Root, RootAttachment},
};

use super::host::Host;

/// Publishes the metrics until the result is dropped.
pub(super) fn publish<M: RemoteMessage>(host: &Arc<Host<M>>) -> (RootAttachment, Arc<dyn Root>) {
    let system = host.settings.node.system();
    let weak = Arc::downgrade(host);
    system.metrics().add(move || families(&weak));

    let root: Arc<dyn Root> = Arc::new(Shown {
        path: format!("/{}", host.settings.name).into(),
        host: host.clone(),
    });
    (system.attach_root(Arc::downgrade(&root)), root)
}

fn families<M: RemoteMessage>(host: &Weak<Host<M>>) -> Option<Vec<MetricFamily>> {
    let host = host.upgrade()?;
    let provider = &host.settings.provider;
    let buckets = host.buckets();
    let open = buckets.iter().filter(|bucket| bucket.is_open()).count();
    let actors: usize = buckets.iter().map(|bucket| bucket.actors.count()).sum();
    let dead_letters = provider.dead_letters.load(Ordering::Relaxed);

    let values = [
        (
            MetricFamily::gauge("keyed_actors", "Actors of a keyed set on this node."),
            actors as f64,
        ),
        (
            MetricFamily::gauge("keyed_buckets", "Buckets of keys on this node, of 128."),
            open as f64,
        ),
        (
            MetricFamily::counter(
                "keyed_dead_letters_total",
                "Messages that the actors of a keyed set did not handle.",
            ),
            dead_letters as f64,
        ),
    ];
    let name = || [("name", provider.name.to_string().into())];
    let families = values.map(|(family, value)| family.sample(name(), value));
    Some(families.into_iter().chain(provider.lost_states()).collect())
}

struct Shown<M: RemoteMessage> {
    path: Arc<str>,
    host: Arc<Host<M>>,
}

impl<M: RemoteMessage> Inspect for Shown<M> {
    fn inspect(&self) -> TreeSnapshot {
        let mut snapshot = TreeSnapshot::new(self.path.clone(), "keyed", "running");
        for bucket in self.host.buckets() {
            snapshot.children.extend(bucket.actors.snapshots());
        }
        snapshot
    }

    fn figures(&self) -> NodeReading {
        NodeReading::new(self.path.clone(), "keyed", "running")
    }

    /// Reads the bucket with the number `from`.
    fn read(&self, from: usize) -> Slice {
        let mut slice = Slice::of(self.path.clone());
        self.host.read_bucket(from, |bucket, ended| {
            slice.left = ended;
            if let Some(bucket) = bucket {
                bucket.actors.read(&mut slice);
            }
        });
        if from + 1 < BUCKETS {
            slice.set_next(from + 1);
        }
        slice
    }
}

impl<M: RemoteMessage> Root for Shown<M> {
    /// The host stops its actors in the turn of its child.
    fn shutdown(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        Box::pin(async {})
    }

    fn totals(self: Arc<Self>) -> TotalsByGroup {
        TotalsByGroup::below(self)
    }

    fn found_at(&self) -> Option<Arc<str>> {
        Some(self.path.clone())
    }
}
