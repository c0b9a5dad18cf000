//! Decides whether the store that a node finds for a range is the one that the range has had.

use std::fmt;

use treewarden_entities::KeyTypeError;
use treewarden_persistence::backup::StoreFiles;
use treewarden_persistence::storage::FileInfo;

use super::layout::LayoutError;
use crate::catalog::Entry;

/// What a node finds in the storage of a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Found {
    Nothing,
    /// A store that was never opened with a fencing token. An operator has restored it.
    Restored,
    /// A store that was last opened with this fencing token.
    Opened(u64),
}

impl Found {
    pub(super) fn among(files: &[FileInfo]) -> Self {
        match StoreFiles::last_token_in(files) {
            Ok(Some(token)) => Self::Opened(token.0),
            Ok(None) => Self::Restored,
            Err(_) => Self::Nothing,
        }
    }
}

/// Why a node does not open the store of a range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Missing,
    /// The store is left over from an earlier ownership.
    Outdated {
        found: u64,
        expected: u64,
    },
    /// The store has another ID. Opening it has set its token to `found`.
    Foreign {
        found: u64,
        expected: u128,
    },
    KeyType(KeyTypeError),
    Layout(LayoutError),
}

impl Refusal {
    /// Compares the storage with the catalog, as far as that is possible without opening the store.
    ///
    /// `entry` must have been read before the storage was listed, because a store gets a token
    /// before the catalog does. `earlier` is this node's previous refusal.
    pub(super) fn of(entry: Option<Entry>, found: Found, earlier: Option<&Self>) -> Option<Self> {
        let entry = entry?;
        match found {
            Found::Nothing => Some(Self::Missing),
            Found::Restored => None,
            Found::Opened(found) if found < entry.token => Some(Self::Outdated {
                found,
                expected: entry.token,
            }),
            Found::Opened(found) => {
                let foreign = entry
                    .store
                    .map(|expected| Self::Foreign { found, expected });
                foreign.filter(|foreign| Some(foreign) == earlier)
            }
        }
    }

    /// Like [`of`](Self::of), for an attempt to open the store.
    ///
    /// A store that was refused for its ID is not opened again, because an operator may be about to
    /// replace it with a backup. The exception is the catalog's own token, which the right store has
    /// too, so that only the ID can show whether it is back.
    pub(super) fn before_opening(
        entry: Option<Entry>,
        found: Found,
        earlier: Option<&Self>,
    ) -> Option<Self> {
        let may_be_back = found == Found::Opened(entry?.token);
        Self::of(entry, found, earlier.filter(|_| !may_be_back))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing => f.write_str("the range has had a store, but this node finds none")?,
            Self::Outdated { found, expected } => write!(
                f,
                "this node finds an outdated copy, last opened with token {found} instead of {expected}"
            )?,
            Self::Foreign { .. } => {
                f.write_str("this node finds another store than the range has had")?
            }
            Self::KeyType(error) => return error.fmt(f),
            Self::Layout(error) => return error.fmt(f),
        }
        f.write_str(
            "; give all nodes the same storage, start the node that has the store, restore a \
             backup, or run the action accept-store-loss",
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENTRY: Option<Entry> = Some(Entry {
        token: 7,
        revision: 0,
        store: Some(1),
    });

    #[test]
    fn only_a_missing_or_outdated_store_is_refused() {
        let of = |entry, found| Refusal::of(entry, found, None);
        assert_eq!(of(None, Found::Nothing), None);
        assert_eq!(of(ENTRY, Found::Nothing), Some(Refusal::Missing));
        assert_eq!(
            of(ENTRY, Found::Opened(6)),
            Some(Refusal::Outdated {
                found: 6,
                expected: 7
            })
        );
        assert_eq!(of(ENTRY, Found::Opened(7)), None);
        assert_eq!(
            of(ENTRY, Found::Opened(8)),
            None,
            "the catalog can lag behind the store"
        );
        assert_eq!(of(ENTRY, Found::Restored), None);
    }

    #[test]
    fn a_foreign_store_stays_refused_until_it_is_replaced() {
        let earlier = Refusal::Foreign {
            found: 9,
            expected: 1,
        };
        assert_eq!(
            Refusal::of(ENTRY, Found::Opened(9), Some(&earlier)),
            Some(earlier.clone())
        );
        assert_eq!(Refusal::of(ENTRY, Found::Opened(7), Some(&earlier)), None);
    }
}
