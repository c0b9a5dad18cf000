//! Helpers that several tests need.

mod blob;
#[cfg(unix)]
pub(crate) mod killed;
pub(crate) use treewarden_test_support::seeds;

pub(crate) use self::blob::Blob;

use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::{Store, StoreOptions};
use treewarden_runtime::System;
use treewarden_runtime::protection::MetricValue;
use treewarden_supervisor::{Child, Supervisor, Tree};

/// Opens a store that works with a paused clock.
pub(crate) fn open_inline(disk: &SimulatedDisk) -> Store {
    let options = StoreOptions::new().inline();
    options.open_blocking(disk.storage()).expect("it opens")
}

/// Starts a tree that stops at the first crash of a child.
pub(crate) async fn start_strict(system: &System, children: Vec<Child>) -> Tree {
    let supervisor = Supervisor::one_for_one("app").intensity(0, std::time::Duration::from_secs(1));
    let supervisor = children.into_iter().fold(supervisor, Supervisor::child);
    supervisor.start(system).await.expect("the tree starts")
}

/// Returns a value of the only protection of this kind.
pub(crate) fn figure(system: &System, kind: &str, name: &str) -> MetricValue {
    let mut all = system.protections().snapshot();
    all.retain(|protection| protection.kind == kind);
    assert_eq!(all.len(), 1, "{all:?}");
    let found = all[0].figures.iter().find(|figure| figure.0 == name);
    found.expect("it has this value").1
}
