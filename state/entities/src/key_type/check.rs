//! [`KeyCheck`]: compares the key type of an entity type with one store, and records it there.

use std::collections::HashMap;
use std::fmt;
use std::panic::catch_unwind;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use tokio::sync::OnceCell;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::Stored;
use treewarden_persistence::{Journal, Scan, Store};
use treewarden_runtime::Failure;

use super::KeyTypeError;
use super::record::{Record, journal_of, key_of};
use crate::key::Key;

/// How many unreachable journals are read to find out whether they belong to the entity type.
const SAMPLES: usize = 16;
/// The number of names that are listed at a time.
const PAGE: usize = 4096;

/// Checks each store of one entity type once per process.
pub struct KeyCheck {
    kind: Arc<str>,
    /// Whether the shard of a key selects the store.
    by_shard: bool,
    /// The stores by their history.
    checked: Mutex<HashMap<u64, Arc<Checked>>>,
}

/// The progress of the check in one store.
#[derive(Default)]
struct Checked {
    /// Set once the record is durable.
    recorded: OnceCell<()>,
    /// Until then: a revision of the record, and whether the key type may replace that revision.
    /// Reaching this verdict lists all journals, which must not be repeated for each activation.
    verdict: Mutex<Option<(u64, Result<(), Failure>)>>,
}

impl KeyCheck {
    /// Creates the check for the entity type `kind`.
    #[must_use]
    pub fn new(kind: Arc<str>, by_shard: bool) -> Self {
        Self {
            kind,
            by_shard,
            checked: Mutex::default(),
        }
    }

    /// Checks that the entity with this key may be activated from `store`. `E` is the type of its
    /// events, or of its state.
    ///
    /// # Errors
    ///
    /// A permanent failure with a [`KeyTypeError`], or a failure to read the store.
    pub async fn run<K: Key, E: Stored>(&self, store: &Store, key: &K) -> Result<(), Failure> {
        self.check_nested(store, &key.text())?;

        // The ID of the history changes when a store is restored or replaced, so such a store is
        // checked again.
        let checked = self
            .checked
            .locked()
            .entry(store.history())
            .or_default()
            .clone();

        // Only `Ok` ends the checks of this store. `Err(None)` allows this activation, and leaves
        // the record to a later one.
        let check = async || {
            // The last verdict holds until the record changes, which saves scanning the keys again.
            let revision = store.journal(journal_of(&self.kind)).last_sequence();
            let cached = checked.verdict.locked().clone();
            let verdict = match cached {
                Some((judged_revision, verdict)) if judged_revision == revision => verdict,
                _ => match self.is_recorded::<K, E>(store, key).await {
                    Ok(true) => return Ok(()),
                    // A transient failure is not cached, so the next activation retries.
                    Err(failure) if !failure.is_permanent() => return Err(Some(failure)),
                    // `K` is either safe to record or permanently rejected.
                    verdict => verdict.map(drop),
                },
            };
            *checked.verdict.locked() = Some((revision, verdict.clone()));
            verdict.map_err(Some)?;

            // Reads must keep working on a full disk. The next activation tries again.
            let written = Record::new(Some(key)).write(store, &self.kind).await;
            written.map_err(|error| {
                tracing::debug!(kind = %self.kind, %error, "failed to record the key type");
                None
            })
        };

        match checked.recorded.get_or_try_init(check).await {
            Err(Some(failure)) => Err(failure),
            Ok(()) | Err(None) => Ok(()),
        }
    }

    /// Rejects a key such as `carts/7` of the type `shop` if the store has a type `shop/carts`.
    fn check_nested(&self, store: &Store, key: &str) -> Result<(), Failure> {
        for (end, _) in key.match_indices('/') {
            let other = format!("{}/{}", self.kind, &key[..end]);
            if store.journal(journal_of(&other)).last_sequence() > 0 {
                return Err(Failure::permanent(KeyTypeError::shared(
                    &self.kind, key, &other,
                )));
            }
        }
        Ok(())
    }

    /// Returns `true` if the store records `K`, and `false` if `K` is safe to record.
    ///
    /// Fails permanently if `K` would hide stored entities, or if the record cannot be decoded.
    async fn is_recorded<K: Key, E: Stored>(
        &self,
        store: &Store,
        key: &K,
    ) -> Result<bool, Failure> {
        // The record is stored as a snapshot, and `u64::MAX` selects the newest one.
        let stored = store
            .journal(journal_of(&self.kind))
            .snapshot(u64::MAX)
            .await?;
        let Some(stored) = stored else {
            // A type that cannot parse keys gives no evidence.
            if key_of::<K>(&key.text()).is_some() {
                // This fails if the names of the journals point to another key type.
                self.infer::<K, E>(store).await?;
            }
            return Ok(false);
        };

        let record = Record::decode(&self.kind, &stored).map_err(Failure::permanent)?;
        let Err(error) = record.check::<K>(&self.kind, self.by_shard) else {
            return Ok(true);
        };

        // The record names another key type. In a single store only the texts matter, so `u32` can
        // become `u64`, for example, if every stored name is the text of a `K`. With a store for
        // each shard, the new type could look for a key in another store.
        let mut is_reachable = !self.by_shard;
        if is_reachable {
            let mut check = |text: &str| is_reachable &= key_of::<K>(text).is_some();
            self.for_each_key(store, &mut check).await?;
        }
        if is_reachable {
            Ok(false)
        } else {
            Err(Failure::permanent(error))
        }
    }

    /// Judges a store without a record by the names of its journals.
    ///
    /// Programs can keep other journals under the same prefix. So the key type is rejected only if
    /// at least half of the names are unreachable, and one of those holds data of this entity type.
    ///
    /// A name is *unreachable* if no key of type `K` has it as its text.
    async fn infer<K: Key, E: Stored>(&self, store: &Store) -> Result<(), Failure> {
        let mut reachable = 0_u64;
        let mut unreachable = 0_u64;
        let mut samples = Vec::new();
        let mut count = |text: &str| {
            // A name with another `/` may belong to a nested entity type, such as `shop/carts`
            // under `shop`, so it is no evidence.
            if !text.contains('/') {
                if key_of::<K>(text).is_some() {
                    reachable += 1;
                } else {
                    unreachable += 1;
                    samples.extend((samples.len() < SAMPLES).then(|| text.to_owned()));
                }
            }
        };
        self.for_each_key(store, &mut count).await?;

        for text in samples {
            let journal = store.journal(format!("{}/{text}", self.kind));
            if !holds::<E>(&journal).await? {
                continue;
            }

            let evidence = format!("no such key selects the journal {:?}", journal.name());
            if unreachable >= reachable {
                return Err(Failure::permanent(KeyTypeError::hidden::<K>(
                    &self.kind, evidence,
                )));
            }
            // Most names are reachable, so the key type is accepted. The counts are the same for
            // all samples, so further ones cannot change that.
            tracing::warn!(kind = %self.kind, "the key type may have changed: {evidence}");
            break;
        }

        Ok(())
    }

    fn for_each_key<'a>(
        &'a self,
        store: &'a Store,
        visit: &'a mut (dyn FnMut(&str) + Send),
    ) -> Pin<Box<dyn Future<Output = Result<(), Failure>> + Send + 'a>> {
        Box::pin(async move {
            let prefix = format!("{}/", self.kind);
            let mut next = Some(Scan::prefix(&prefix, PAGE));
            while let Some(scan) = next {
                let names = store.scan(scan.clone()).await?;
                names.iter().for_each(|name| visit(&name[prefix.len()..]));
                next = names.get(PAGE - 1).map(|last| scan.after(last));
            }
            Ok(())
        })
    }
}

/// Returns whether the last event of `journal`, or its state, decodes as an `E`.
async fn holds<E: Stored>(journal: &Journal) -> Result<bool, Failure> {
    // The decoder may not expect the bytes of another type.
    let decodes = |name: &str, version, bytes: &[u8]| {
        catch_unwind(|| E::decode(name, version, bytes).is_ok()).unwrap_or(false)
    };
    if let Some(state) = journal.snapshot(u64::MAX).await?
        && decodes(&state.name, state.version, &state.payload)
    {
        return Ok(true);
    }
    let last = journal.load().await?.max(journal.first_sequence());
    let mut replay = journal.replay(last..);
    let Some(events) = replay.next().await? else {
        return Ok(false);
    };
    Ok(events
        .iter()
        .any(|event| decodes(event.name, event.version, event.payload)))
}

impl fmt::Debug for KeyCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeyCheck({})", self.kind)
    }
}
