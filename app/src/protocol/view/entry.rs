//! The entries of a view's indexes. Each is a journal, whose name ends with `INDEX/PLACE`.
//!
//! A *place* is the secondary key in hexadecimal, a period, and the entity's key. The order of the
//! names is therefore that of the index. Both keys are cut to fit into a name. The state of an entry
//! is the entity's key if that was cut, and empty otherwise.
//!
//! A row that an index cannot take is *set aside*: its only place starts with [`ASIDE`], which no query
//! reaches.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden_runtime::{Failure, Panic};

use super::{RowData, hex, shortened};

/// Entries keep one more byte of a secondary key, so they are on the correct side of every bound up
/// to this size. A query with a longer bound compares the keys of the rows.
pub(crate) const KEY_BYTES_MAX: usize = 256;
pub(crate) const ENTITY_BYTES_MAX: usize = 256;
const KEYS_MAX: usize = 1000;
/// It sorts after the period and all hexadecimal digits.
pub(crate) const HIGHEST: &str = "~";
pub(crate) const ASIDE: &str = "~.";

/// Returns the encoded secondary keys of a row.
pub(crate) type Keys = dyn Fn(&RowData) -> Result<Vec<Vec<u8>>, Failure> + Send + Sync;

/// An index without its Rust types.
#[derive(Clone)]
pub(crate) struct Definition {
    pub(crate) name: String,
    pub(crate) keys: Arc<Keys>,
}

impl Definition {
    /// Returns the keys of a row, or the reason to set it aside. Fails if it cannot be decoded.
    pub(crate) fn keys_of(
        &self,
        row: &RowData,
    ) -> Result<Result<BTreeSet<Vec<u8>>, String>, Failure> {
        let keys = match catch_unwind(AssertUnwindSafe(|| (self.keys)(row))) {
            Ok(keys) => keys?.into_iter().collect::<BTreeSet<_>>(),
            Err(panic) => return Ok(Err(format!("panic: {}", Panic::from_payload(panic)))),
        };
        Ok(match keys.len() {
            ..=KEYS_MAX => Ok(keys),
            count => Err(format!("it has {count} keys, and the limit is {KEYS_MAX}")),
        })
    }

    /// Returns the places of a row's keys for which `is_wanted` is true.
    pub(crate) fn places(
        &self,
        row: &RowData,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) -> Result<BTreeSet<String>, Failure> {
        let entity = shortened(row.key(), ENTITY_BYTES_MAX);
        let Ok(keys) = self.keys_of(row)? else {
            return Ok([[ASIDE, &entity].concat()].into());
        };
        let place = |key: Vec<u8>| hex(key.into_iter().take(KEY_BYTES_MAX + 1)) + "." + &entity;
        Ok(keys
            .into_iter()
            .filter(|key| is_wanted(key))
            .map(place)
            .collect())
    }
}

/// Returns `INDEX/PLACE` for each entry of a row.
pub(crate) fn entries(
    indexes: &[Definition],
    row: Option<&RowData>,
) -> Result<BTreeSet<String>, Failure> {
    let mut entries = BTreeSet::new();
    for index in indexes {
        let places = row.map(|row| index.places(row, |_| true)).transpose()?;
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
    /// Returns the span of the first entries from a place on, including rows that were set aside.
    pub(crate) fn starting_at(index: &str, above: &str, limit: usize) -> Self {
        Self {
            index: index.into(),
            above: above.into(),
            below: HIGHEST.repeat(2),
            is_descending: false,
            limit,
        }
    }

    /// Returns the cursor of a place. Cursors ascend in either direction, and suit a URL.
    pub(crate) fn cursor(&self, place: &str) -> String {
        if self.is_descending {
            hex(place.bytes().map(|byte| !byte)) + HIGHEST
        } else {
            hex(place.bytes())
        }
    }

    /// Returns the rest of this span after a cursor, or `None` if the cursor is invalid. The cursor
    /// can be outside the span, whose bounds may have moved since the previous page.
    pub(crate) fn after(&self, cursor: &str) -> Option<Self> {
        let (digits, mask) = if self.is_descending {
            (cursor.strip_suffix(HIGHEST)?, 0xff)
        } else {
            (cursor, 0)
        };
        let byte = |at| Some(u8::from_str_radix(digits.get(at..at + 2)?, 16).ok()? ^ mask);
        let bytes: Option<_> = (0..digits.len()).step_by(2).map(byte).collect();
        let place = String::from_utf8(bytes?).ok()?;
        let is_valid = place.contains('.') && place.len() <= 1024;
        let mut rest = self.clone();
        if self.is_descending {
            rest.below = place.min(rest.below);
        } else {
            rest.above = place.max(rest.above);
        }
        is_valid.then_some(rest)
    }
}
