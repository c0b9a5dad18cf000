//! [`Layout`]: which entity types share their stores. Sans-I/O.
//!
//! A type whose stores have changed would find no journals, and its entities would start empty. The
//! layout reveals such a change. It also gives each set of stores a name in the catalog that stays
//! the same when types are added, removed or reordered.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// New fields go to the end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Layout {
    /// Counts the changes.
    pub(super) revision: u64,
    /// The name of the stores of each type. A removed type stays, because its data does.
    names: BTreeMap<String, String>,
}

/// Why the stores of a program do not fit its data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum LayoutError {
    #[error(
        "the entity types {0:?} and {1:?} were stored separately, but now use the same Stores, \
         which would hide stored entities; give each type its previous Stores, or run the action \
         accept-store-loss for the type whose data is to be given up"
    )]
    Merged(String, String),
    #[error(
        "the entity types {0:?} and {1:?} were stored together, but now use separate Stores, which \
         would hide stored entities; pass the same Stores to both, or run the action \
         accept-store-loss for the type whose data is to be given up"
    )]
    Split(String, String),
    #[error(
        "an earlier release has run this sharding, and the shared stores have no data of the \
         entity types {0:?}; if these types had their own Stores, keep those; if they are new, run \
         the action accept-store-loss for one of them"
    )]
    Unknown(Vec<String>),
}

impl LayoutError {
    /// Returns the types whose data is given up if an operator accepts the loss for `kind`.
    pub(super) fn given_up_with(&self, kind: &str) -> Option<Vec<String>> {
        match self {
            Self::Merged(a, b) | Self::Split(a, b) => {
                (kind == a || kind == b).then(|| vec![kind.to_owned()])
            }
            Self::Unknown(kinds) => kinds.iter().any(|one| one == kind).then(|| kinds.clone()),
        }
    }
}

impl Layout {
    /// Returns the layout with `groups` added, each of which lists the types of one `Stores`. The
    /// previous stores of the types in `given_up` are ignored.
    pub(super) fn with(
        &self,
        groups: &[Vec<String>],
        given_up: &BTreeSet<String>,
    ) -> Result<Self, LayoutError> {
        let mut names = self.names.clone();
        names.retain(|kind, _| !given_up.contains(kind));

        // This maps each name of stores that is taken to one of its types, which the error for a
        // split reports.
        let mut kind_by_name: BTreeMap<String, &String> = BTreeMap::new();
        for group in groups {
            // The known types of a group must all have used the same stores.
            let mut known = group
                .iter()
                .filter_map(|kind| Some((kind, names.get(kind)?)));
            let (kind, name) = match known.next() {
                Some((kind, name)) => match known.find(|other| other.1 != name) {
                    Some((other, _)) => {
                        return Err(LayoutError::Merged(kind.clone(), other.clone()));
                    }
                    None => (kind, name.clone()),
                },
                None => {
                    // New stores are named after their first type, but old ones may have that name.
                    let mut name = group[0].clone();
                    while names.values().any(|taken| *taken == name) {
                        name.push_str("/new");
                    }
                    (&group[0], name)
                }
            };

            // Two groups with one name would divide types that were stored together.
            if let Some(other) = kind_by_name.insert(name.clone(), kind) {
                return Err(LayoutError::Split(other.clone(), kind.clone()));
            }
            names.extend(group.iter().map(|kind| (kind.clone(), name.clone())));
        }

        // The revision changes only with the names, so an equal layout need not be written again.
        let revision = self.revision + u64::from(names != self.names);
        Ok(Self { revision, names })
    }

    /// Returns each type that has ever used the stores.
    pub(crate) fn into_kinds(self) -> BTreeSet<String> {
        self.names.into_keys().collect()
    }

    /// Returns the name of the stores of a type.
    pub(super) fn name_of(&self, kind: &str) -> Option<&str> {
        self.names.get(kind).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(layout: &Layout, groups: &[&str], given_up: &str) -> Result<Layout, LayoutError> {
        let group = |kinds: &&str| kinds.chars().map(String::from).collect();
        let groups: Vec<_> = groups.iter().map(group).collect();
        layout.with(&groups, &given_up.chars().map(String::from).collect())
    }

    #[test]
    fn stores_keep_their_name_when_types_are_added_or_removed() {
        let first = with(&Layout::default(), &["b"], "").unwrap();
        let added = with(&first, &["abc"], "").unwrap();
        let removed = with(&added, &["ca"], "").unwrap();
        assert_eq!(removed, added);
        assert_eq!(
            ["a", "b", "c"].map(|one| added.name_of(one)),
            [Some("b"); 3]
        );
        assert!(added.revision > first.revision);
    }

    #[test]
    fn merged_or_split_stores_are_refused_until_a_type_is_given_up() {
        let separate = with(&Layout::default(), &["a", "b"], "").unwrap();
        let merged = LayoutError::Merged("a".into(), "b".into());
        assert_eq!(with(&separate, &["ab"], ""), Err(merged));
        let shared = with(&separate, &["ab"], "b").unwrap();
        assert_eq!(shared.name_of("b"), Some("a"));

        let split = LayoutError::Split("a".into(), "b".into());
        assert_eq!(with(&shared, &["a", "b"], ""), Err(split));
        let again = with(&shared, &["a", "b"], "a").unwrap();
        assert_eq!(again.name_of("b"), Some("a"));
        assert_ne!(again.name_of("a"), Some("a"));
    }
}
