//! Checks the key types of entity types against the stores of all ranges.

use std::any::TypeId;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use tokio::task::spawn_blocking;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_entities::internal::{KeyCheck, KeyEvidence};
use treewarden_entities::{Key, KeyTypeError, ShardId};
use treewarden_persistence::backup::{BackupError, StoreFiles, StoreView};

use super::Stores;
use crate::table::Range;

/// How many stores are inspected at a time.
const CONCURRENCY: usize = 8;
/// How long the inspection may delay the first store of a process.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The key type of one entity type.
#[derive(Clone)]
pub(super) struct KeyType {
    pub(super) kind: Arc<str>,
    pub(super) id: TypeId,
    /// For entities that get their journal from [`Stores::journal`].
    pub(super) check: Arc<KeyCheck>,
    add: fn(&mut KeyEvidence, &StoreView, Range),
    verdict: fn(&KeyEvidence) -> Result<(), KeyTypeError>,
}

impl KeyType {
    pub(super) fn of<K: Key>(kind: &Arc<str>) -> Self {
        Self {
            kind: kind.clone(),
            id: TypeId::of::<K>(),
            check: Arc::new(KeyCheck::new(kind.clone(), true)),
            add: |evidence, store, range| {
                evidence.add::<K>(store, &|shard: ShardId| Range::of(shard) == range);
            },
            verdict: KeyEvidence::verdict::<K>,
        }
    }
}

impl Stores {
    /// Inspects stores, starting with that of `first`, until they confirm or refute the key types.
    /// It reads them without opening them, so their owners are not disturbed.
    pub(super) async fn inspect_keys(
        &self,
        types: &[KeyType],
        first: Range,
    ) -> Result<(), KeyTypeError> {
        let new = |key: &KeyType| (key.clone(), KeyEvidence::new(key.kind.clone()));
        let evidence: Arc<Mutex<Vec<_>>> = Arc::new(Mutex::new(types.iter().map(new).collect()));
        let inspect = |range: Range| {
            let (mut files, evidence) = (StoreFiles::on((self.0.probe)(range.0)), evidence.clone());
            // Every use of the storage may block, including the reads of a `StoreView`.
            spawn_blocking(move || {
                let store = match files.last_token().and_then(|_| files.view()) {
                    Err(BackupError::NoStore) => return Ok(false),
                    store => store?,
                };
                let mut evidence = evidence.locked();
                for (key, evidence) in &mut *evidence {
                    (key.add)(evidence, &store, range);
                }
                Ok::<_, BackupError>(
                    evidence
                        .iter()
                        .all(|(_, evidence)| evidence.is_conclusive()),
                )
            })
        };
        let others = stream::iter(Range::all().filter(|range| *range != first));
        let others = others.map(inspect).buffer_unordered(CONCURRENCY);
        let mut inspections = stream::once(inspect(first)).chain(others).boxed();
        let inspect_all = async {
            let mut is_complete = true;
            while let Some(is_conclusive) = inspections.next().await {
                match is_conclusive {
                    Ok(Ok(true)) => return true,
                    Ok(Ok(false)) => {}
                    _ => is_complete = false,
                }
            }
            is_complete
        };
        if timeout(TIMEOUT, inspect_all).await != Ok(true) {
            let kind = &*types[0].kind;
            tracing::warn!(
                kind,
                "failed to inspect some stores; a change of the key type may go unnoticed in ranges without data"
            );
        }
        drop(inspections);
        // An inspection that is still running may hold the lock during a read.
        let judge = move || {
            evidence
                .locked()
                .iter()
                .try_for_each(|(key, evidence)| (key.verdict)(evidence))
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
