//! What components report about themselves: events, metrics, health, configuration, actions and
//! snapshots. A [`System`](crate::System) owns one registry of each kind.

pub(crate) mod action;
pub(crate) mod event;
pub(crate) mod health;
pub(crate) mod metric;
pub mod protection;
pub(crate) mod setup;
pub(crate) mod snapshot;

use std::{
    collections::HashSet,
    sync::{Arc, Mutex},
};

use treewarden_base::sync::MutexExt;

/// Removes the `ended` entries from a registry in one pass. `source_of` identifies an entry.
///
/// The caller still holds these entries, so their destructors do not run under the lock.
fn unregister<T, S: ?Sized>(registry: &Mutex<Vec<T>>, ended: &[T], source_of: fn(&T) -> &Arc<S>) {
    let address = |entry: &T| Arc::as_ptr(source_of(entry)).addr();
    let ended: HashSet<_> = ended.iter().map(address).collect();
    if !ended.is_empty() {
        let mut entries = registry.locked();
        entries.retain(|entry| !ended.contains(&address(entry)));
    }
}
