//! Whether a voter has its place in a store, and who begins a new one: [`standing`]. Pure: what everybody said in, what follows out.
//!
//! - A store is begun once. The first voter of the list begins it, and only when *all* voters of the list have said that they have nothing, and
//!   have the same list. A majority isn't enough: two wiped disks of three would found a second store beside the one that the third still has.
//! - Nor does it when anybody else in the cluster has a store already: a list of other nodes in a file isn't a way to begin anew.
//! - A node whose files are damaged still counts as having a store. Otherwise damage on all voters
//!   would silently bootstrap an empty one.
//! - Each data folder has an id of its own. A node that comes back with another folder isn't the voter that it was, because that one has promised
//!   things which this one doesn't remember.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// What a node says of its part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// Of its data folder.
    pub(crate) id: u64,
    /// The voters that its settings name.
    pub(crate) list: Vec<String>,
    /// The store that it has a part of. `None`: its folder is empty.
    pub(crate) store: Option<Store>,
}

/// A store, as one of its voters knows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Store {
    /// Rises when a store is recovered from one survivor, and with each change of its voters. Of two the higher one is in force.
    pub(crate) version: (u64, u64),
    /// Ids of folders, and the nodes that they are on.
    pub(crate) voters: BTreeMap<u64, String>,
}

impl Store {
    /// Returns the placeholder of a node that has been part of a store but cannot name its voters.
    /// Earlier releases take it for a store too, and do not bootstrap another one.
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

/// What a voter may do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// It belongs to the store.
    Votes,
    /// It begins a store with these.
    Begins(BTreeMap<u64, String>),
    /// Not yet.
    Waits(Waits),
    /// A person has to do something.
    Refused(Refused),
}

/// What a voter waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Waits {
    /// These have not said yet what they have.
    For(Vec<String>),
    /// The first of the list begins the store.
    Beginning {
        /// Who.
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
                "no store is begun before all voters are there, and {} did not answer yet",
                silent.join(", ")
            ),
            Self::Beginning { by } => write!(f, "{by} is about to begin the store"),
            Self::Survivor { witness } => write!(
                f,
                "no new store is bootstrapped, because {witness} has been part of an earlier one; \
                 start a voter that still has it, or run `treewarden voters recover`"
            ),
        }
    }
}

/// Why a node that is to vote doesn't.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refused {
    /// The store has a voter on this node, with another data folder. It has promised things that this one doesn't know of.
    LostDisk {
        /// This node.
        node: String,
    },
    /// There is a store, and this node is none of its voters.
    NotAdded {
        /// This node.
        node: String,
        /// The voters in force.
        voters: Vec<String>,
    },
    /// This node has an older state of the store than that which goes on: its voters were changed, or recovered from another one, without it.
    Superseded {
        /// This node.
        node: String,
        /// The voters in force.
        voters: Vec<String>,
    },
    /// Nobody has a store yet, and the settings of the voters differ.
    ListsDiffer {
        /// Another voter.
        node: String,
        /// Its list.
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
                "{node} has lost its disk, or has another folder than before, and may not vote in the place of the old one; replace it: \
                 run `treewarden voters replace {node}` on another voter"
            ),
            Self::NotAdded { node, voters } => write!(
                f,
                "the voters are {}, and {node} is none of them, whatever its settings say; run `treewarden voters add {node}` on one of them, or \
                 `treewarden voters replace OLD {node}`",
                voters.join(", ")
            ),
            Self::Superseded { node, voters } => write!(
                f,
                "the store has gone on without what {node} has: its voters are {}. Move its folder away, start it again, and run \
                 `treewarden voters replace {node}` (or `add`) on one of them",
                voters.join(", ")
            ),
            Self::ListsDiffer { node, theirs, ours } => write!(
                f,
                "no store is begun: the settings here say voters = [{}], and those of {node} say [{}]; make them the same on all nodes",
                ours.join(", "),
                theirs.join(", ")
            ),
        }
    }
}

/// What follows for `me`, the node with the greeting `own`, from what others have said. `heard` may hold nodes that are on no list.
pub(crate) fn standing(me: &str, own: &Greeting, heard: &BTreeMap<String, Greeting>) -> Standing {
    let stores = heard
        .values()
        .chain([own])
        .filter_map(Greeting::known_store);
    if let Some(newest) = stores.max_by_key(|store| store.version) {
        return in_force(me, own, newest);
    }
    let all = heard.iter().map(|(node, one)| (node.as_str(), one));
    if let Some((witness, _)) = all.chain([(me, own)]).find(|(_, one)| one.store.is_some()) {
        let witness = witness.to_owned();
        return Standing::Waits(Waits::Survivor { witness });
    }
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
    let silent: Vec<String> = others()
        .filter(|voter| !heard.contains_key(*voter))
        .cloned()
        .collect();
    if !silent.is_empty() {
        return Standing::Waits(Waits::For(silent));
    }
    let first = own.list.first().map_or(me, String::as_str);
    if first != me {
        return Standing::Waits(Waits::Beginning {
            by: first.to_owned(),
        });
    }
    let others = others().map(|voter| (heard[voter].id, voter.clone()));
    Standing::Begins(others.chain([(own.id, me.to_owned())]).collect())
}

/// There is a store. Does this node belong to it?
fn in_force(me: &str, own: &Greeting, newest: &Store) -> Standing {
    if newest.voters.contains_key(&own.id) {
        return Standing::Votes;
    }
    let node = me.to_owned();
    let mut voters: Vec<String> = newest.voters.values().cloned().collect();
    voters.sort_unstable();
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
    fn the_first_of_the_list_begins_when_all_are_empty_and_agree_and_nobody_else_does() {
        let said = heard(&[("b", empty(2)), ("c", empty(3))]);
        let all = ALL.map(|(id, name)| (id, name.to_owned())).into();
        assert_eq!(standing("a", &empty(1), &said), Standing::Begins(all));
        let said = heard(&[("a", empty(1)), ("c", empty(3))]);
        let by = "a".to_owned();
        assert_eq!(
            standing("b", &empty(2), &said),
            Standing::Waits(Waits::Beginning { by })
        );
    }

    #[test]
    fn a_majority_of_empty_voters_begins_nothing() {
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
    fn different_lists_begin_nothing() {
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
    fn a_voter_with_another_folder_is_not_the_old_one() {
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
        // One that has the store is enough, also if others have lost their disks as well.
        let others = heard(&[("b", empty(8)), ("c", with_store(3, (0, 1), &ALL))]);
        assert!(matches!(
            standing("a", &empty(9), &others),
            Standing::Refused(Refused::LostDisk { .. })
        ));
    }

    #[test]
    fn other_names_in_the_files_found_no_second_store() {
        let list = ["d", "e", "f"];
        let mut others = heard(&[("e", with_list(5, &list)), ("f", with_list(6, &list))]);
        let new = with_list(4, &list);
        assert!(matches!(standing("d", &new, &others), Standing::Begins(_)));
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
        // What was recovered from one survivor is newer than whatever the others have agreed on before.
        let survivor = heard(&[("a", with_store(1, (1, 2), &[(1, "a")]))]);
        assert!(matches!(
            standing("c", &old, &survivor),
            Standing::Refused(_)
        ));
    }
}
