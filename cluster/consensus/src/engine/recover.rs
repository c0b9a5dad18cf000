//! Recovers a store from one surviving voter after the permanent loss of the majority.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use treewarden_base::random::fresh_seed;
use treewarden_persistence::storage::Storage;

use super::applied::Image;
use super::{OpenError, VoterId};
use crate::log::{self, DurableState, Journal, Salvaged};
use crate::raft::{Content, Member, Membership, Vote};

/// How much a recovery raises the token base. This is more than the lost voters can have granted
/// without the survivor.
const TOKENS_ABOVE: u64 = 1 << 32;

/// The result of [`recover`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Recovered {
    /// The previous voters. None of them can take part in the new store.
    pub voters: BTreeMap<VoterId, String>,
    /// The number of log entries that the survivor had.
    pub entries: u64,
    /// The number of leases that are held.
    pub leases: usize,
    /// The number of keys in the map.
    pub keys: usize,
    /// A number that is below all new fencing tokens.
    pub token_base: u64,
}

/// Creates a store in the empty storage `new` from the survivor's log in `old`, with `me` as its
/// only voter.
///
/// Grants and writes that were committed without the survivor are lost. New fencing tokens are
/// higher than all earlier ones. The new store rejects the voters of the old one. `old` is not
/// changed.
///
/// This function blocks. The survivor must be stopped.
///
/// # Errors
///
/// See [`OpenError`]. To try again, empty `new`.
pub fn recover(
    mut old: impl Storage,
    new: impl Storage,
    me: VoterId,
    name: &str,
) -> Result<Recovered, OpenError> {
    let Salvaged { kept, damage } = log::salvage(&mut old)?;
    match (damage, kept) {
        (Some(damage), _) => Err(damage),
        (None, None) => Err(OpenError::Failed(
            "the storage holds no log of a voter".into(),
        )),
        (None, Some(kept)) => recover_from(kept, new, me, name),
    }
}

/// Like [`recover`], for a log that has been read. `kept` is its content, which may be only the
/// readable part of a damaged log.
pub(crate) fn recover_from(
    kept: DurableState,
    new: impl Storage,
    me: VoterId,
    name: &str,
) -> Result<Recovered, OpenError> {
    let mut image = replay(kept)?;
    let Some(last) = image.last else {
        return Err(OpenError::Failed("the log of the survivor is empty".into()));
    };

    // The lost voters may have granted fencing tokens that the survivor has never seen.
    let token_base = image.state.token_base() + TOKENS_ABOVE;
    image.state.raise_token_base(token_base);

    // `membership` is a pair of the entry that set the members, and the members.
    let old_membership = std::mem::take(&mut image.membership.1);
    let member = Member {
        name: name.to_owned(),
        token_base,
    };
    let only = Membership {
        voters: vec![BTreeSet::from([me.0])],
        members: BTreeMap::from([(me.0, member)]),
    };
    image.membership = (Some(last), only);

    // The new log consists of one snapshot. Its new store ID keeps the old voters out.
    let bytes = image
        .to_bytes()
        .map_err(|error| OpenError::Failed(error.to_string()))?;
    let new_log = DurableState {
        // The lowest bit is set because the ID 0 means "no store".
        store: Some(fresh_seed() | 1),
        // In Raft, a voter's term is never below that of its last entry.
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
    Journal::create(Box::new(new), me.0, new_log)?;

    let voters = old_membership.voters.into_iter().flatten().map(|id| {
        let member = old_membership.members.get(&id);
        (
            VoterId(id),
            member.map_or(String::new(), |member| member.name.clone()),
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

/// Returns the state after the snapshot and all entries of a log.
fn replay(kept: DurableState) -> Result<Image, OpenError> {
    let mut image = match &kept.snapshot {
        Some(snapshot) => Image::from_bytes(&snapshot.bytes).map_err(OpenError::Failed)?,
        None => Image::default(),
    };

    // Some entries may be uncommitted. All are applied, so that no committed entry is lost.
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
    Ok(image)
}
