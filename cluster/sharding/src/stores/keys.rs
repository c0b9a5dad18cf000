//! Checks the key types of entity types against the stores of all ranges.

use std::any::TypeId;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex};

use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::sync::MutexExt;
use treewarden_entities::internal::{KeyCheck, KeyEvidence};
use treewarden_entities::{Key, KeyTypeError, ShardId};
use treewarden_persistence::backup::StoreView;

use super::Stores;
use super::probes::{Probes, Surveyed};
use super::registry::{Marker, SAMPLES};
use crate::table::Range;

/// The key type of one entity type.
#[derive(Clone)]
pub(super) struct KeyType {
    pub(super) kind: Arc<str>,
    pub(super) id: TypeId,
    /// See [`Key::encoding`].
    encoding: String,
    /// Whether it is a persistent type, which never calls [`Stores::journal`].
    pub(super) has_named_journals: bool,
    /// For entities that get their journal from [`Stores::journal_of`] or [`Stores::journal`].
    pub(super) check: Arc<KeyCheck>,
    add: fn(&mut KeyEvidence, &StoreView, Range),
    verdict: fn(&KeyEvidence) -> Result<(), KeyTypeError>,
}

impl KeyType {
    pub(super) fn of<K: Key>(kind: &Arc<str>, has_named_journals: bool) -> Self {
        Self {
            kind: kind.clone(),
            id: TypeId::of::<K>(),
            encoding: K::encoding().into_owned(),
            has_named_journals,
            check: Arc::new(KeyCheck::new(kind.clone(), true)),
            add: |evidence, store, range| {
                evidence.add::<K>(store, &|shard: ShardId| Range::of(shard) == range);
            },
            verdict: KeyEvidence::verdict::<K>,
        }
    }

    /// Returns its entry in a [`Marker`].
    pub(super) fn marked(&self) -> (String, String) {
        (self.kind.to_string(), self.encoding.clone())
    }
}

/// What the inspected stores show about one key type.
struct Inspected {
    key: KeyType,
    evidence: KeyEvidence,
    /// The number of stores whose [`Marker`] has this key type.
    markers: usize,
}

impl Stores {
    /// Inspects stores, starting with that of `first`, until they confirm or refute the key types.
    ///
    /// A type with little data may have a record in only a few stores. It also counts as confirmed
    /// if [`SAMPLES`] stores were last opened by nodes that had verified the same key type.
    pub(super) async fn inspect_keys(
        &self,
        probes: &Probes,
        types: &[KeyType],
        first: Range,
    ) -> Result<(), KeyTypeError> {
        let new = |key: &KeyType| Inspected {
            key: key.clone(),
            evidence: KeyEvidence::new(key.kind.clone()),
            markers: 0,
        };
        let evidence: Arc<Mutex<Vec<_>>> = Arc::new(Mutex::new(types.iter().map(new).collect()));

        let gathered = evidence.clone();
        let visit = move |store: &StoreView, range| {
            let marked_keys = Marker::read(store).map_or_else(Vec::new, |marker| marker.keys);
            // The survey stops when this visitor returns `true`, so it does that only once every
            // type has enough evidence.
            let mut is_conclusive = true;
            for Inspected {
                key,
                evidence,
                markers,
            } in &mut *gathered.locked()
            {
                (key.add)(evidence, store, range);
                *markers += usize::from(marked_keys.contains(&key.marked()));
                is_conclusive &= evidence.is_conclusive() || *markers >= SAMPLES;
            }
            is_conclusive
        };

        // Stores that cannot be read do not fail the check. The verdict uses the evidence so far.
        if self.survey(probes, first, visit).await != Surveyed::Enough {
            let kind = &*types[0].kind;
            tracing::warn!(
                kind,
                "failed to inspect some stores; a change of the key type may go unnoticed in ranges without data"
            );
        }

        // An inspection that is still running may hold the lock during a read, so the verdict waits
        // for it on a blocking thread.
        let judge = move || {
            evidence
                .locked()
                .iter()
                .try_for_each(|Inspected { key, evidence, .. }| (key.verdict)(evidence))
        };
        spawn_blocking(judge)
            .await
            .unwrap_or_else(|error| match error.try_into_panic() {
                Ok(panic) => resume_unwind(panic),
                // The runtime is shutting down, so no store can be opened.
                Err(_) => Ok(()),
            })
    }
}
