//! Verifies the rows of a store that this process does not own.

use super::RowBackend;
use super::findings::damage;
use super::header::Header;
use super::integrity::{Integrity, Purpose};
use super::totals::{Slot, Totals};
use crate::common::results::Checked;
use crate::storage::{StorageError, StorageErrorKind};

/// The backend must show one snapshot of the database, and place no journal in a range.
pub(crate) async fn check(backend: &dyn RowBackend) -> Result<Checked, StorageError> {
    let missing = || StorageError::new(StorageErrorKind::Failed, "find the store in store_head");
    let mut header = Header::read(backend).await?.ok_or_else(missing)?;
    // Only the app knows the range of a journal.
    header.totals = header.totals.map(|by_range| {
        let mut merged = Totals::default();
        by_range.iter().for_each(|(slot, sum)| match slot {
            Slot::Range(_) => merged.add(Slot::Range(None), sum),
            _ => merged.add(slot, sum),
        });
        merged
    });
    let integrity = Integrity::new(&header);
    let bytes = integrity.pass(backend, Purpose::Check, &|_| {}).await?;
    let findings = integrity.findings.borrow();
    Ok(Checked {
        bytes,
        opens: true,
        damages: findings.describe().map(|text| damage(0, &text)).collect(),
        ..Checked::default()
    })
}
