//! Compares the entity types of a release with those in a store, before the release serves it.

use std::collections::BTreeSet;

use treewarden_persistence::{AppendError, Expected, Journal, NewEvent, ReadError, Scan, Store};
use treewarden_runtime::Failure;

use crate::base::{AppError, Range};
use crate::protocol::{KnownTypes, Record};

/// Returns the entity types in a store, with one lookup for each.
pub(crate) async fn stored_types(store: &Store) -> Result<BTreeSet<String>, ReadError> {
    // The name of a type starts with a lower-case letter, and those of other journals with `$`.
    let mut scan = Scan::prefix("", 1).after("a");
    let mut types = BTreeSet::new();
    while let Some(journal) = store.scan(scan.clone()).await?.pop() {
        let name = journal.split('/').next().unwrap_or_default();
        // `0` is the character after `/`.
        scan = scan.after(&format!("{name}0"));
        types.insert(name.to_owned());
    }
    Ok(types)
}

fn record_in(store: &Store) -> Journal {
    store.journal(Range(0).journal(KnownTypes::NAME))
}

/// Records the types of a release in the store of a single process, or fails permanently if the
/// release may have renamed one.
pub(super) async fn admit(release: &KnownTypes, store: &Store) -> Result<(), Failure> {
    let journal = record_in(store);
    let known = match journal.snapshot(u64::MAX).await {
        Ok(Some(saved)) => KnownTypes::decode(&saved.name, saved.version, &saved.payload)
            .map_err(Failure::boxed)?,
        Err(failed) if !failed.error.is_damage() => return Err(failed.into()),
        // Without the record, each type that has no entities counts as added.
        _ => KnownTypes::default(),
    };
    let updated = known.with(release);
    if updated == known {
        return Ok(());
    }

    let checked = known.check(release, &stored_types(store).await?);
    checked.map_err(|refusal| Failure::permanent(AppError::OtherData(refusal)))?;

    let record = updated.encode();
    let state = NewEvent::new(KnownTypes::NAME, 1, &record);
    match journal.put(Expected::Any, state).await {
        // A full service must still start. The next start writes the record.
        Ok(_) | Err(AppendError::Full(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Deletes the record if the app has stored nothing else, because a restore needs an empty store.
pub(super) async fn forget_if_unused(store: &Store) -> Result<(), Failure> {
    // Such a store has the record and the marker of its format level.
    let journal = record_in(store);
    let names = store.scan(Scan::prefix("", 3)).await?;
    if names.len() < 3 && names.contains(journal.name()) {
        journal.delete(Expected::Any).await?;
    }
    Ok(())
}
