//! Decides whether a voter belongs to a store, and which voter bootstraps a new one (sans-I/O).
//!
//! - A store is bootstrapped once, by the first listed voter, and only when *all* listed voters
//!   report that they are empty and have the same list. A majority is not enough: two wiped disks
//!   out of three would create a second store beside the one on the third.
//! - No store is bootstrapped while any other node has one. Listing other voters in the
//!   configuration does not start over.
//! - A node whose files are damaged still counts as having a store. Otherwise damage on all voters
//!   would silently bootstrap an empty one.
//! - Each data directory has its own ID. A node that returns with another directory is a different
//!   voter, because it does not remember the votes and entries of the old one.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// What a voter reports about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// The ID of its data directory.
    pub(crate) id: u64,
    /// The voters in its configuration.
    pub(crate) list: Vec<String>,
    /// The store that it belongs to, or `None` if its directory is empty.
    pub(crate) store: Option<Store>,
}

/// One voter's view of a store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Store {
    /// The token base, which increases with a recovery, and the applied index. The view with the
    /// higher version is the current one.
    pub(crate) version: (u64, u64),
    /// The ID and the node name of each voter.
    pub(crate) voters: BTreeMap<u64, String>,
}

impl Store {
    /// Returns the placeholder of a node that has been part of a store but cannot name its voters.
    /// It counts as a store, so that no node bootstraps another one.
    pub(crate) fn unknown() -> Self {
        Self::default()
    }
}

impl Greeting {
    /// Returns the store, unless there is none or it is [unknown](Store::unknown).
    pub(crate) fn known_store(&self) -> Option<&Store> {
        self.store.as_ref().filter(|store| !store.voters.is_empty())
    }
}

/// The relation of a voter to the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// The voter belongs to the store.
    Votes,
    /// The voter is to bootstrap a store with these voters.
    Bootstraps(BTreeMap<u64, String>),
    /// The voter has to wait.
    Waits(Waits),
    /// An operator has to act.
    Refused(Refused),
}

/// What a voter waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Waits {
    /// These voters have not reported their state yet.
    For(Vec<String>),
    /// The first listed voter is about to bootstrap the store.
    Bootstrap {
        /// The name of that voter.
        by: String,
    },
    /// A store has existed, but no reachable node has it.
    Survivor {
        /// A node that has been part of that store.
        witness: String,
    },
}

impl fmt::Display for Waits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::For(silent) if silent.is_empty() => f.write_str("it has just started"),
            Self::For(silent) => write!(
                f,
                "the store is not bootstrapped before all voters are reachable, and {} did not \
                 answer yet",
                silent.join(", ")
            ),
            Self::Bootstrap { by } => write!(f, "{by} is about to bootstrap the store"),
            Self::Survivor { witness } => write!(
                f,
                "no new store is bootstrapped, because {witness} has been part of an earlier one; \
                 start a voter that still has it, or run `treewarden voters recover`"
            ),
        }
    }
}

/// The reason why a node that is configured as a voter does not vote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refused {
    /// The store has a voter on this node, but with another data directory. This directory lacks
    /// the votes and entries of that voter.
    LostDisk {
        /// The name of this node.
        node: String,
    },
    /// A store exists, and this node is not one of its voters.
    NotAdded {
        /// The name of this node.
        node: String,
        /// The current voters of the store.
        voters: Vec<String>,
    },
    /// This node has an outdated state. The voters were changed, or the store was recovered,
    /// without it.
    Superseded {
        /// The name of this node.
        node: String,
        /// The current voters of the store.
        voters: Vec<String>,
    },
    /// No store exists yet, and the voters are configured with different lists.
    ListsDiffer {
        /// The name of another voter.
        node: String,
        /// The list of that voter.
        theirs: Vec<String>,
        /// The list of this node.
        ours: Vec<String>,
    },
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LostDisk { node } => write!(
                f,
                "{node} has lost its disk or uses a different directory, so it must not vote as \
                 the old voter; check the mount, then run `treewarden voters replace {node}` on \
                 another voter"
            ),
            Self::NotAdded { node, voters } => write!(
                f,
                "the voters are {}, and {node} is not one of them although its configuration \
                 lists it; run `treewarden voters add {node}` or `treewarden voters replace OLD \
                 {node}` on a voter",
                voters.join(", ")
            ),
            Self::Superseded { node, voters } => write!(
                f,
                "the data of {node} is outdated, because the store has changed without it and the \
                 voters are {}; move its directory away, restart it, and run \
                 `treewarden voters replace {node}` (or `add`) on a voter",
                voters.join(", ")
            ),
            Self::ListsDiffer { node, theirs, ours } => write!(
                f,
                "the store is not bootstrapped, because the settings of this node say voters = \
                 [{}], but those of {node} say [{}]; use the same list on all nodes",
                ours.join(", "),
                theirs.join(", ")
            ),
        }
    }
}

/// Returns the standing of the node `me`, whose greeting is `own`. `heard` holds the greetings of
/// other nodes, which need not be voters.
pub(crate) fn standing(me: &str, own: &Greeting, heard: &BTreeMap<String, Greeting>) -> Standing {
    // If any node has a store, the newest view of it decides, because this node's own view may
    // predate a change of the voters or a recovery.
    let stores = heard
        .values()
        .chain([own])
        .filter_map(Greeting::known_store);
    if let Some(newest) = stores.max_by_key(|store| store.version) {
        return standing_in_store(me, own, newest);
    }

    // A node with damaged files cannot name the voters, but proves that a store has existed.
    let all = heard.iter().map(|(node, one)| (node.as_str(), one));
    if let Some((witness, _)) = all.chain([(me, own)]).find(|(_, one)| one.store.is_some()) {
        let witness = witness.to_owned();
        return Standing::Waits(Waits::Survivor { witness });
    }

    // All nodes that responded are empty. With different lists, two of them could each bootstrap a
    // store.
    let others = || own.list.iter().filter(|voter| *voter != me);
    let differing = others().find(|voter| {
        let theirs = heard.get(*voter);
        theirs.is_some_and(|theirs| theirs.list != own.list)
    });
    if let Some(node) = differing {
        return Standing::Refused(Refused::ListsDiffer {
            node: node.clone(),
            theirs: heard[node].list.clone(),
            ours: own.list.clone(),
        });
    }

    // A majority of empty voters is not enough, because a silent one may have the store.
    let silent: Vec<String> = others()
        .filter(|voter| !heard.contains_key(*voter))
        .cloned()
        .collect();
    if !silent.is_empty() {
        return Standing::Waits(Waits::For(silent));
    }

    // All voters have the same list, so they agree on the one that bootstraps.
    let first = own.list.first().map_or(me, String::as_str);
    if first != me {
        return Standing::Waits(Waits::Bootstrap {
            by: first.to_owned(),
        });
    }
    let other_voters = others().map(|voter| (heard[voter].id, voter.clone()));
    Standing::Bootstraps(other_voters.chain([(own.id, me.to_owned())]).collect())
}

/// Returns the standing of a node when a store exists.
fn standing_in_store(me: &str, own: &Greeting, newest: &Store) -> Standing {
    if newest.voters.contains_key(&own.id) {
        return Standing::Votes;
    }
    let node = me.to_owned();
    let mut voters: Vec<String> = newest.voters.values().cloned().collect();
    voters.sort();
    Standing::Refused(match own.known_store() {
        Some(_) => Refused::Superseded { node, voters },
        None if newest.voters.values().any(|voter| voter == me) => Refused::LostDisk { node },
        None => Refused::NotAdded { node, voters },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: [&str; 3] = ["a", "b", "c"];

    fn empty(id: u64) -> Greeting {
        with_list(id, &LIST)
    }

    fn with_list(id: u64, list: &[&str]) -> Greeting {
        Greeting {
            id,
            list: list.iter().map(|name| (*name).to_owned()).collect(),
            store: None,
        }
    }

    fn with_store(id: u64, version: (u64, u64), voters: &[(u64, &str)]) -> Greeting {
        let voters = voters.iter().map(|(id, name)| (*id, (*name).to_owned()));
        Greeting {
            store: Some(Store {
                version,
                voters: voters.collect(),
            }),
            ..empty(id)
        }
    }

    fn heard(all: &[(&str, Greeting)]) -> BTreeMap<String, Greeting> {
        let owned = all
            .iter()
            .map(|(name, said)| ((*name).to_owned(), said.clone()));
        owned.collect()
    }

    const ALL: [(u64, &str); 3] = [(1, "a"), (2, "b"), (3, "c")];

    #[test]
    fn only_first_voter_bootstraps_when_all_are_empty_and_agree() {
        let said = heard(&[("b", empty(2)), ("c", empty(3))]);
        let all = ALL.map(|(id, name)| (id, name.to_owned())).into();
        assert_eq!(standing("a", &empty(1), &said), Standing::Bootstraps(all));
        let said = heard(&[("a", empty(1)), ("c", empty(3))]);
        let by = "a".to_owned();
        assert_eq!(
            standing("b", &empty(2), &said),
            Standing::Waits(Waits::Bootstrap { by })
        );
    }

    #[test]
    fn majority_of_empty_voters_does_not_bootstrap() {
        let said = heard(&[("b", empty(2))]);
        let silent = vec!["c".to_owned()];
        assert_eq!(
            standing("a", &empty(1), &said),
            Standing::Waits(Waits::For(silent))
        );
    }

    #[test]
    fn a_damaged_voter_prevents_a_new_store() {
        let damaged = Greeting {
            store: Some(Store::unknown()),
            ..empty(3)
        };
        let said = heard(&[("b", empty(2)), ("c", damaged)]);
        let witness = "c".to_owned();
        assert_eq!(
            standing("a", &empty(1), &said),
            Standing::Waits(Waits::Survivor { witness })
        );
    }

    #[test]
    fn different_voter_lists_prevent_a_bootstrap() {
        let said = heard(&[("b", empty(2)), ("c", with_list(3, &["c", "b", "a"]))]);
        let Standing::Refused(refused) = standing("a", &empty(1), &said) else {
            panic!("it begins");
        };
        let said = refused.to_string();
        assert!(
            said.contains("[a, b, c]") && said.contains("c say [c, b, a]"),
            "{said}"
        );
    }

    #[test]
    fn voter_with_a_new_directory_is_a_different_voter() {
        let others = heard(&[
            ("b", with_store(2, (0, 1), &ALL)),
            ("c", with_store(3, (0, 1), &ALL)),
        ]);
        let refused = Refused::LostDisk { node: "a".into() };
        assert_eq!(
            standing("a", &empty(9), &others),
            Standing::Refused(refused)
        );
        assert_eq!(standing("a", &empty(1), &others), Standing::Votes);
        // One voter with the store is enough, even if the others have also lost their disks.
        let others = heard(&[("b", empty(8)), ("c", with_store(3, (0, 1), &ALL))]);
        assert!(matches!(
            standing("a", &empty(9), &others),
            Standing::Refused(Refused::LostDisk { .. })
        ));
    }

    #[test]
    fn changed_voter_list_does_not_bootstrap_a_second_store() {
        let list = ["d", "e", "f"];
        let mut others = heard(&[("e", with_list(5, &list)), ("f", with_list(6, &list))]);
        let new = with_list(4, &list);
        assert!(matches!(
            standing("d", &new, &others),
            Standing::Bootstraps(_)
        ));
        others.insert("a".into(), with_store(1, (0, 1), &ALL));
        assert!(matches!(
            standing("d", &new, &others),
            Standing::Refused(Refused::NotAdded { .. })
        ));
    }

    #[test]
    fn a_voter_that_was_replaced_while_it_was_away_learns_it() {
        let old = with_store(3, (0, 1), &ALL);
        let others = heard(&[("a", with_store(1, (0, 7), &[(1, "a"), (2, "b"), (4, "d")]))]);
        let Standing::Refused(refused) = standing("c", &old, &others) else {
            panic!("it votes");
        };
        assert!(
            refused.to_string().contains("voters are a, b, d"),
            "{refused}"
        );
        // A recovered store is newer than any state of the old voters.
        let survivor = heard(&[("a", with_store(1, (1, 2), &[(1, "a")]))]);
        assert!(matches!(
            standing("c", &old, &survivor),
            Standing::Refused(_)
        ));
    }
}
