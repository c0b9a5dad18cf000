//! The type configuration for openraft, and conversions between its types and ours.

use std::any::Any;
use std::cmp::Ordering;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;

use openraft::impls::leader_id_adv::LeaderId;
use openraft::impls::{BoxedErrorSource, InlineBatch, OneshotResponder};
use openraft::vote::RaftLeaderId;
use openraft::{AsyncRuntime, ChangeMembers, OptionalSend, RaftTypeConfig};

use super::{Append, Content, Entry, Member, Membership, Outcome, Position, Vote};

/// A term and its leader.
pub type Leader = LeaderId<u64, u64>;
pub(super) type RaftVote = openraft::impls::Vote<Leader>;
pub(super) type LogId = openraft::LogId<Leader>;
pub(super) type Payload = openraft::EntryPayload<Proposal, RaftMembership>;
pub(super) type RaftEntry = openraft::Entry<Leader, Payload>;
pub(super) type RaftMembership = openraft::Membership<u64, Member>;

/// A command for the state machine of a group. Its `Display` output must not contain user data.
pub trait Command: Any + fmt::Debug + fmt::Display + Send + Sync {
    /// Returns the approximate size of the command in bytes.
    fn size(&self) -> usize;
}

/// A command as openraft holds it. The log and several queues share one allocation.
#[derive(Clone, Debug)]
pub struct Proposal(pub Arc<dyn Command>);

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}

/// The type configuration of all groups on the runtime `R`, which is tokio or a simulation.
pub struct Types<R>(PhantomData<fn(R)>);

impl<R: AsyncRuntime> RaftTypeConfig for Types<R> {
    type D = Proposal;
    type R = Outcome;
    type NodeId = u64;
    type Node = Member;
    type Term = u64;
    type LeaderId = Leader;
    type Vote = RaftVote;
    type Membership = RaftMembership;
    type MembershipEdit = ChangeMembers<u64, Member>;
    type Payload = Payload;
    type Entry = RaftEntry;
    type AsyncRuntime = R;
    type Responder<T>
        = OneshotResponder<Self, T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type ErrorSource = BoxedErrorSource;
}

// Deriving these traits would require them of `R`.
impl<R> fmt::Debug for Types<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Types")
    }
}

impl<R> Clone for Types<R> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R> Copy for Types<R> {}

impl<R> Default for Types<R> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<R> PartialEq for Types<R> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<R> Eq for Types<R> {}

impl<R> PartialOrd for Types<R> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<R> Ord for Types<R> {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}

impl From<LogId> for Position {
    fn from(id: LogId) -> Self {
        Self {
            term: id.leader_id.term,
            leader: id.leader_id.node_id,
            index: id.index,
        }
    }
}

impl From<Position> for LogId {
    fn from(at: Position) -> Self {
        Self::new(Leader::new(at.term, at.leader), at.index)
    }
}

impl From<RaftVote> for Vote {
    fn from(vote: RaftVote) -> Self {
        Self {
            term: vote.leader_id.term,
            candidate: vote.leader_id.node_id,
            is_elected: vote.committed,
        }
    }
}

impl From<Vote> for RaftVote {
    fn from(vote: Vote) -> Self {
        Self {
            leader_id: Leader::new(vote.term, vote.candidate),
            committed: vote.is_elected,
        }
    }
}

impl Membership {
    fn from_raft(membership: &RaftMembership) -> Self {
        let members = membership.nodes().map(|(id, member)| (*id, member.clone()));
        Self {
            voters: membership.get_joint_config().clone(),
            members: members.collect(),
        }
    }

    /// Converts a membership that has passed [`check`](Self::check).
    pub(super) fn into_raft(self) -> RaftMembership {
        if self.voters.is_empty() {
            RaftMembership::default()
        } else {
            RaftMembership::new(self.voters, self.members)
                .expect("the membership was checked when it was decoded")
        }
    }
}

impl<C: ?Sized> Entry<C> {
    fn map<D: ?Sized>(self, convert: impl FnOnce(Arc<C>) -> Arc<D>) -> Entry<D> {
        let content = match self.content {
            Content::Blank => Content::Blank,
            Content::Command(command) => Content::Command(convert(command)),
            Content::Membership(membership) => Content::Membership(membership),
        };
        Entry {
            at: self.at,
            content,
        }
    }
}

impl<C: Command> Entry<C> {
    /// Erases the type of the command.
    pub fn erase(self) -> Entry<dyn Command> {
        self.map(|command| command as Arc<dyn Command>)
    }
}

impl Entry<dyn Command> {
    /// Restores the type of the command, which must be the command type of the group.
    pub fn downcast<C: Command>(self) -> Entry<C> {
        self.map(|command| {
            let command: Arc<dyn Any + Send + Sync> = command;
            command.downcast().expect("a group has one command type")
        })
    }

    /// Returns the approximate size of the entry in bytes.
    pub fn size(&self) -> usize {
        match &self.content {
            Content::Command(command) => ENTRY_OVERHEAD + command.size(),
            Content::Blank | Content::Membership(_) => ENTRY_OVERHEAD,
        }
    }

    pub(super) fn from_raft(entry: &RaftEntry) -> Self {
        let content = match &entry.payload {
            Payload::Blank => Content::Blank,
            Payload::Normal(proposal) => Content::Command(proposal.0.clone()),
            Payload::Membership(membership) => {
                Content::Membership(Box::new(Membership::from_raft(membership)))
            }
        };
        Self {
            at: entry.log_id.into(),
            content,
        }
    }

    pub(super) fn to_raft(&self) -> RaftEntry {
        let payload = match &self.content {
            Content::Blank => Payload::Blank,
            Content::Command(command) => Payload::Normal(Proposal(command.clone())),
            Content::Membership(membership) => Payload::Membership(membership.clone().into_raft()),
        };
        RaftEntry {
            log_id: self.at.into(),
            payload,
        }
    }
}

/// The approximate size of an entry without its command, in bytes.
const ENTRY_OVERHEAD: usize = 64;

impl<C: ?Sized> Append<C> {
    /// Converts the entries, with [`Entry::erase`] or [`Entry::downcast`].
    pub fn map<D: ?Sized>(self, convert: fn(Entry<C>) -> Entry<D>) -> Append<D> {
        Append {
            vote: self.vote,
            previous: self.previous,
            entries: self.entries.into_iter().map(convert).collect(),
            committed: self.committed,
        }
    }
}
