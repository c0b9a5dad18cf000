//! Decides whether a removal may change the voters (sans-I/O).

use std::collections::{BTreeMap, BTreeSet};

use super::Removal;
use crate::{Report, VoterState};

/// Fewer voters tolerate no failure.
const VOTERS_MIN: usize = 3;

/// The current voters, and whether each takes part.
pub(super) struct Voters(BTreeMap<String, bool>);

impl Voters {
    pub(super) fn of(report: &Report) -> Result<Self, String> {
        if report.leader.is_none() || report.no_majority_for.is_some() {
            return Err("the Raft store has no leader; see `treewarden voters status`".into());
        }
        let mut voters = BTreeMap::new();
        for voter in &report.voters {
            // While its disk is being replaced, a node has two voters.
            *voters.entry(voter.node.clone()).or_insert(true) &=
                !matches!(voter.state, VoterState::Missing { .. });
        }
        Ok(Self(voters))
    }

    /// Returns whether the old node still has a voter to give up, or why `me` must not remove it.
    pub(super) fn must_change(&self, removal: &Removal, me: &str) -> Result<bool, String> {
        let old = &removal.old;
        // The map has each current voter, and whether that voter takes part in the store.
        match self.0.get(old) {
            None => return Ok(false),
            // The voter takes part, so it is not on the lost disk.
            Some(true) if removal.is_new_disk() => return Ok(false),
            Some(_) => {}
        }

        let running_others = self
            .0
            .iter()
            .filter(|(name, is_up)| *name != old && **is_up);
        let running_others: Vec<&str> = running_others.map(|(name, _)| &**name).collect();

        match &removal.new {
            None if self.0.len() <= VOTERS_MIN => Err(format!(
                "{old} is a voter, and a cluster needs {VOTERS_MIN} voters to tolerate a failure; \
                 start another node, and run `treewarden nodes replace {old} NEW`"
            )),
            // One voter fewer remains, so half of the current number is a majority of the rest.
            None if 2 * running_others.len() < self.0.len() => Err(format!(
                "without {old}, the running voters would not be a majority; first remove or \
                 restart the missing ones"
            )),
            Some(new) if new != old && self.0.contains_key(new) => Err(format!(
                "{new} is a voter already; name a new node, or run `treewarden nodes remove {old}`"
            )),
            // The ID of the new voter is obtained through the voter of the node that carries out
            // the removal. A plain removal needs no such ID.
            Some(_) if self.0.get(me) != Some(&true) => Err(format!(
                "only a voter can replace a voter; send this command to one of {}",
                running_others.join(", ")
            )),
            _ => Ok(true),
        }
    }

    /// Describes a finished removal, and the steps that are left to the operator.
    pub(super) fn summary(&self, removal: &Removal, configured: &[String]) -> String {
        let old = &removal.old;
        if removal.is_new_disk() {
            return format!("the cluster no longer depends on the previous disk of {old}");
        }
        let mut voters: BTreeSet<&String> = self.0.keys().collect();
        if voters.remove(old) {
            voters.extend(&removal.new);
        }
        let mut text = format!(
            "{old} has no voter, replica or range; make sure that its process stays stopped"
        );
        if voters.len() == VOTERS_MIN + 1 {
            text += ", and remove another voter before you change the files of the other nodes, \
                     because a node does not start with a list of four voters";
        } else if voters != configured.iter().collect() {
            let voters: Vec<_> = voters.into_iter().collect();
            text += &format!(", and set voters = {voters:?} in the files of all other nodes");
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each letter is a voter. Capital letters are missing.
    fn voters(letters: &str) -> Voters {
        let voter = |letter: char| (letter.to_lowercase().collect(), letter.is_lowercase());
        Voters(letters.chars().map(voter).collect())
    }

    fn removal(old: &str, new: Option<&str>) -> Removal {
        let old = old.into();
        let new = new.map(Into::into);
        Removal { old, new }
    }

    #[test]
    fn voter_is_removed_only_if_three_with_a_majority_remain() {
        let remove = |letters, old| voters(letters).must_change(&removal(old, None), "a");
        assert_eq!(remove("abc", "d"), Ok(false));
        assert_eq!(remove("abcD", "d"), Ok(true));
        assert_eq!(remove("abcD", "a"), Ok(true));
        assert_eq!(remove("abcDE", "e"), Ok(true));
        assert!(
            remove("abC", "c")
                .unwrap_err()
                .contains("nodes replace c NEW")
        );
        assert!(
            remove("abcDE", "a")
                .unwrap_err()
                .contains("not be a majority")
        );
    }

    #[test]
    fn voter_is_replaced_once_and_only_by_a_working_voter() {
        let replace = |letters, new, me| voters(letters).must_change(&removal("c", Some(new)), me);
        assert_eq!(replace("abC", "d", "a"), Ok(true));
        assert_eq!(replace("abc", "d", "c"), Ok(true));
        assert_eq!(replace("abd", "d", "a"), Ok(false));
        assert_eq!(replace("abC", "c", "a"), Ok(true));
        assert_eq!(replace("abc", "c", "a"), Ok(false));
        assert!(
            replace("abC", "b", "a")
                .unwrap_err()
                .contains("a voter already")
        );
        assert!(
            replace("abC", "c", "c")
                .unwrap_err()
                .ends_with("one of a, b")
        );
    }

    #[test]
    fn summary_does_not_suggest_a_list_that_nodes_reject() {
        let configured = ["a", "b", "c", "d", "e"].map(String::from);
        let text = voters("abcde").summary(&removal("e", None), &configured);
        assert!(text.contains("remove another voter"), "{text}");
        assert!(!text.contains("voters ="), "{text}");
        let text = voters("abcd").summary(&removal("d", None), &configured);
        assert!(text.contains(r#"voters = ["a", "b", "c"]"#), "{text}");
    }

    #[test]
    fn summary_names_the_voters_if_the_configuration_is_outdated() {
        let configured = ["c", "b", "a"].map(String::from);
        for letters in ["abc", "abd"] {
            let text = voters(letters).summary(&removal("c", Some("d")), &configured);
            assert!(text.contains(r#"voters = ["a", "b", "d"]"#), "{text}");
        }
        let text = voters("abc").summary(&removal("d", Some("e")), &configured);
        assert!(!text.contains("voters ="), "{text}");
    }
}
