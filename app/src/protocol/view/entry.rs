//! The entries of a view's indexes. Each is a journal, whose name ends with `INDEX/PLACE`.
//!
//! A *place* is the secondary key in hexadecimal, a period, and the entity's key. The order of the
//! names is therefore that of the index. Both keys are cut to fit into a name. The state of an entry
//! is the entity's key if that was cut, and empty otherwise.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_runtime::Failure;

use super::{RowData, hex, shortened};

/// A query can have a secondary key of this size. Entries keep one more byte, so a longer key is
/// on the correct side of every bound.
pub(crate) const KEY_BYTES_MAX: usize = 256;
pub(crate) const ENTITY_BYTES_MAX: usize = 256;
const KEYS_MAX: usize = 1000;
/// It sorts after the period and all hexadecimal digits.
pub(crate) const HIGHEST: &str = "~";

/// Returns the encoded secondary keys of a row.
pub(crate) type Keys = dyn Fn(&RowData) -> Result<Vec<Vec<u8>>, Failure> + Send + Sync;

/// An index without its Rust types.
#[derive(Clone)]
pub(crate) struct Definition {
    pub(crate) name: String,
    pub(crate) keys: Arc<Keys>,
}

impl Definition {
    pub(crate) fn places(&self, row: &RowData) -> Result<BTreeSet<String>, Failure> {
        let keys = BTreeSet::from_iter((self.keys)(row)?);
        let entity = shortened(row.key(), ENTITY_BYTES_MAX);
        if keys.len() > KEYS_MAX {
            return Err(Failure::msg(format!(
                "the row of {entity:?} has {} keys in the index {}; the limit is {KEYS_MAX}",
                keys.len(),
                self.name
            )));
        }
        let place = |key: Vec<u8>| hex(key.into_iter().take(KEY_BYTES_MAX + 1)) + "." + &entity;
        Ok(keys.into_iter().map(place).collect())
    }
}

/// Returns `INDEX/PLACE` for each entry of a row.
pub(crate) fn entries(
    indexes: &[Definition],
    row: Option<&RowData>,
) -> Result<BTreeSet<String>, Failure> {
    let mut entries = BTreeSet::new();
    for index in indexes {
        let places = row.map(|row| index.places(row)).transpose()?;
        let places = places.into_iter().flatten();
        entries.extend(places.map(|place| format!("{}/{place}", index.name)));
    }
    Ok(entries)
}

/// Asks a store for the entries between two places, both of which are excluded.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Span {
    pub(crate) index: String,
    pub(crate) above: String,
    pub(crate) below: String,
    pub(crate) is_descending: bool,
    pub(crate) limit: usize,
}

impl Span {
    /// Returns the cursor of a place. Cursors ascend in either direction, and suit a URL.
    pub(crate) fn cursor(&self, place: &str) -> String {
        match self.is_descending {
            true => hex(place.bytes().map(|byte| !byte)) + HIGHEST,
            false => hex(place.bytes()),
        }
    }

    /// Returns the rest of this span after a cursor, or `None` if the cursor is invalid.
    pub(crate) fn after(&self, cursor: &str) -> Option<Self> {
        let (digits, mask) = match self.is_descending {
            true => (cursor.strip_suffix(HIGHEST)?, 0xff),
            false => (cursor, 0),
        };
        let byte = |at| Some(u8::from_str_radix(digits.get(at..at + 2)?, 16).ok()? ^ mask);
        let bytes: Option<_> = (0..digits.len()).step_by(2).map(byte).collect();
        let place = String::from_utf8(bytes?).ok()?;
        let is_valid = self.above < place && place < self.below && place.len() <= 1024;
        let mut rest = self.clone();
        match self.is_descending {
            true => rest.below = place,
            false => rest.above = place,
        }
        is_valid.then_some(rest)
    }
}
