//! A store from its last survivor, after the majority was lost for good.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use treewarden_base::random::fresh_seed;
use treewarden_persistence::storage::Storage;

use super::applied::Image;
use super::{OpenError, VoterId};
use crate::log::{self, Journal, Kept, Salvaged};
use crate::raft::{Content, Member, Membership, Vote};

/// By how much the base of the tokens is raised: more than the lost voters can have granted after the survivor heard of them last.
const TOKENS_ABOVE: u64 = 1 << 32;

/// What came out of a [`recover`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Recovered {
    /// Who had been voters. None of them can take part any more.
    pub voters: BTreeMap<VoterId, String>,
    /// How many entries of the log the survivor had.
    pub entries: u64,
    /// How many leases are taken.
    pub leases: usize,
    /// How many keys have a value.
    pub keys: usize,
    /// All new tokens are above this.
    pub token_base: u64,
}

/// Founds a store anew in `new`, which is empty, with all that the survivor in `old` knows, and `me` as its only voter.
///
/// What the others had agreed on without the survivor is gone: grants that were answered, and changes of the map. Old tokens stay lower than all new ones.
/// Voters of the old store are refused by the new one. `old` is left as it is.
///
/// Blocks, and is meant for a command: the survivor must have ended.
///
/// # Errors
///
/// See [`OpenError`]. Nothing was changed that matters: `new` can be emptied and used again.
pub fn recover(
    mut old: impl Storage,
    new: impl Storage,
    me: VoterId,
    name: &str,
) -> Result<Recovered, OpenError> {
    let Salvaged { kept, damage } = log::salvage(&mut old)?;
    match (damage, kept) {
        (Some(damage), _) => Err(damage),
        (None, None) => Err(OpenError::Failed("there are no files of a voter".into())),
        (None, Some(kept)) => recover_from(kept, new, me, name),
    }
}

/// Like [`recover`], for a log that has been read.
pub(crate) fn recover_from(
    kept: Kept,
    new: impl Storage,
    me: VoterId,
    name: &str,
) -> Result<Recovered, OpenError> {
    let mut image = match &kept.snapshot {
        Some(snapshot) => Image::from_bytes(&snapshot.bytes).map_err(OpenError::Failed)?,
        None => Image::default(),
    };
    // Some may not have been agreed on. But all that were, and that it has, must stay.
    for entry in kept.entries {
        if image.last.is_some_and(|last| last.index >= entry.at.index) {
            continue;
        }
        match entry.content {
            Content::Blank => {}
            Content::Command(command) => {
                image.state.apply(entry.at.index, &command);
            }
            Content::Membership(membership) => {
                for member in membership.members.values() {
                    image.state.raise_token_base(member.token_base);
                }
                image.membership = (Some(entry.at), *membership);
            }
        }
        image.last = Some(entry.at);
    }
    let Some(last) = image.last else {
        return Err(OpenError::Failed("there is no store in these files".into()));
    };
    let token_base = image.state.token_base() + TOKENS_ABOVE;
    image.state.raise_token_base(token_base);
    let before = std::mem::take(&mut image.membership.1);
    let member = Member {
        name: name.to_owned(),
        token_base,
    };
    let only = Membership {
        voters: vec![BTreeSet::from([me.0])],
        members: BTreeMap::from([(me.0, member)]),
    };
    image.membership = (Some(last), only);
    let bytes = image
        .to_bytes()
        .map_err(|error| OpenError::Failed(error.to_string()))?;
    let kept = Kept {
        store: Some(fresh_seed() | 1),
        vote: Some(Vote {
            term: last.term,
            candidate: last.leader,
            is_elected: true,
        }),
        purged: Some(last),
        snapshot: Some(log::Snapshot {
            last: Some(last),
            bytes: bytes.into(),
        }),
        entries: VecDeque::new(),
    };
    Journal::create(Box::new(new), me.0, kept)?;
    let voters = before.voters.into_iter().flatten().map(|id| {
        let member = before.members.get(&id);
        (
            VoterId(id),
            member.map_or(String::new(), |m| m.name.clone()),
        )
    });
    Ok(Recovered {
        voters: voters.collect(),
        entries: last.index + 1,
        leases: image.state.leases().len(),
        keys: image.state.items("").count(),
        token_base,
    })
}
