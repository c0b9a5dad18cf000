//! Where the singletons, keys and names of a cluster are, and which links are broken, as this node
//! sees it.

use serde::Serialize;

use super::overviews::{Overviews, records};

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Directory {
    entries: Vec<Entry>,
    /// The number of names that are not listed.
    omitted: u64,
}

#[derive(Clone, Debug, Serialize)]
struct Entry {
    /// `link`, `singleton`, `keyed` or `name`.
    kind: String,
    name: String,
    /// The nodes that hold it, or the state of a link. It is empty for a singleton without a holder.
    place: String,
}

impl Directory {
    pub(super) fn of(overviews: &Overviews) -> Self {
        let mut directory = Self::default();
        for [kind, name, place] in overviews
            .below("directory")
            .flat_map(|(_, text)| records(text))
        {
            if kind == "omitted" {
                directory.omitted += place.parse().unwrap_or(0);
                continue;
            }
            directory.entries.push(Entry {
                kind: kind.to_owned(),
                name: name.to_owned(),
                place: place.to_owned(),
            });
        }
        directory
    }
}
