//! [`GroupRouter`], a single address for the members of a group on any nodes.
//!
//! This file has the [`GroupRouter`], and `builder` has the [`GroupRouterBuilder`]. `member` adapts
//! a group member to a routing target, and `members` caches the list of them.
//!
//! Selection, ejection, asks, gathers and broadcasts are shared with [local
//! routers](treewarden_runtime::Router). They use only what this node can measure: its own pending
//! asks, their latencies and outcomes, and the queue depth of local members.

mod builder;
mod member;
mod members;

use std::{
    fmt,
    hash::Hash,
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    Broadcast, Gather, Gathered, Reply, RoutedAsk, TooFew,
    plumbing::routing::{
        Balancer, Routes, Target, Targets, Unrouted, broadcast, hash_of, report, tell, try_tell,
    },
};

use self::{member::Member, members::Members};
use super::{
    directory::ClusterGroups,
    entry::Address,
    reference::ClusterTellError,
    route_error::{GroupAskError, GroupRouteError},
};
use crate::remote::{RemoteAskError, RemoteMessage};

pub use self::builder::GroupRouterBuilder;

/// A router that sends messages to one member of a group, to all members, or to the owner of a key.
///
/// [`ClusterGroups::router`] creates it. It is cheap to clone, and clones share their state. To call
/// any one member, convert it with `From` into the actor's generated client. Use the router directly
/// to send by key or to all members.
///
/// The router skips members on nodes that are unreachable,
/// [draining](crate::membership::Metadata::is_draining) or
/// [cordoned](crate::membership::Metadata::is_cordoned). It also skips members that are draining,
/// stopped or [ejected](GroupRouterBuilder::eject), and local members that are restarting. After the
/// link to a node has failed, the router prefers other members until a new link is established.
///
/// Messages without a key stay in the router's own zone, unless its members are all full or
/// ineligible. Messages with a key ignore zones, so all nodes send a key to the same member as long
/// as they see the same members and have ejected none.
///
/// Round robin, least loaded and power of two choices work as for local routers.
/// [`Routing::Rendezvous`](treewarden_runtime::Routing::Rendezvous) routes by key, and randomly
/// without one. The router cannot see the mailboxes of other nodes. The load of a remote member
/// therefore includes its pending asks, but not its tells until its credit is used up.
///
/// ```no_run
/// # use std::time::Duration;
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, groups::GroupRouter, remote::RemoteMessage};
/// # use treewarden_runtime::{ActorRef, Failure, Reply, Routing};
/// # #[derive(Serialize, Deserialize)] enum Words { Count(String, Reply<u64>), Forget }
/// # impl RemoteMessage for Words { const NAME: &'static str = "words"; const VERSION: u32 = 1; }
/// # async fn run(node: &Node, worker: ActorRef<Words>) -> Result<(), Failure> {
/// node.groups().join("workers", &worker)?;
/// let workers: GroupRouter<Words> = node.groups().router("workers", Routing::LeastLoaded);
/// workers.tell(Words::Forget).await?;
/// let second = Duration::from_secs(1);
/// let count = workers.ask(|reply| Words::Count("one two".into(), reply)).timeout(second).await?;
/// let always_there = workers.ask_by("tenant-17", |reply| Words::Count("three".into(), reply)).timeout(second).await?;
/// # Ok(())
/// # }
/// ```
pub struct GroupRouter<M> {
    inner: Arc<Inner<M>>,
}

struct Inner<M> {
    groups: ClusterGroups,
    group: String,
    balancer: Balancer,
    members: Mutex<Members<M>>,
}

/// A request to one member, created by [`GroupRouter::ask`]. It is not retried; see
/// [`GroupAskError::is_safe_to_retry`].
pub type GroupAsk<'a, M, T, F> = RoutedAsk<'a, M, T, F, GroupRouter<M>>;

/// A request to all members in all zones, created by [`GroupRouter::ask_all`].
///
/// An ineligible member is not asked, and counts as failed. A quorum therefore refers to all
/// members that this node knows, including unreachable ones. During a membership change or a
/// partition, nodes can count different members.
pub type GroupGather<'a, M, T, F> = Gather<'a, M, T, F, GroupRouter<M>>;

/// The result of a [`GroupGather`].
pub type GroupGathered<T> = Gathered<T, Address, GroupAskError>;

/// The error of a [`GroupGather`] that got too few replies.
pub type GroupTooFew<T> = TooFew<T, Address, GroupAskError>;

impl<M: RemoteMessage> GroupRouter<M> {
    /// Sends `message` to the next member that has capacity.
    ///
    /// If all members are full, the router waits for its first choice. It chooses again if that
    /// member stops, or is restarting while another one runs. It cannot see the restart of a remote
    /// member, so it leaves a full one after 100 ms if there is another member. That time doubles
    /// with each move of the message. Messages to different members can overtake each other.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`GroupRouteError`].
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the message is either already queued or dropped.
    pub async fn tell(&self, message: M) -> Result<(), GroupRouteError<M>> {
        Ok(tell(self, None, message).await?)
    }

    /// Sends `message` to the member that owns `key`, and waits if it is full. While that member is
    /// ineligible, another member owns the key.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`GroupRouteError`].
    pub async fn tell_by<K: Hash + Sync + ?Sized>(
        &self,
        key: &K,
        message: M,
    ) -> Result<(), GroupRouteError<M>> {
        Ok(tell(self, Some(hash_of(key)), message).await?)
    }

    /// Like [`tell`](Self::tell), but never waits.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`GroupRouteError`].
    pub fn try_tell(&self, message: M) -> Result<(), GroupRouteError<M>> {
        Ok(try_tell(self, None, message)?)
    }

    /// Creates a request to the next member. An actor that asks its own group is never chosen
    /// itself.
    pub fn ask<T, F>(&self, question: F) -> GroupAsk<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, None, question)
    }

    /// Creates a request to the member that owns `key`.
    pub fn ask_by<K, T, F>(&self, key: &K, question: F) -> GroupAsk<'_, M, T, F>
    where
        K: Hash + ?Sized,
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, Some(hash_of(key)), question)
    }

    /// Creates a request to every eligible member. `question` builds one message for each. See
    /// [`GroupGather`].
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use serde::{Deserialize, Serialize};
    /// # use treewarden_cluster::{groups::GroupRouter, remote::RemoteMessage};
    /// # use treewarden_runtime::{Failure, Reply};
    /// # #[derive(Serialize, Deserialize)] enum Replica { Version(Reply<u64>) }
    /// # impl RemoteMessage for Replica { const NAME: &'static str = "replica"; const VERSION: u32 = 1; }
    /// # async fn run(replicas: GroupRouter<Replica>) -> Result<(), Failure> {
    /// let versions = replicas.ask_all(Replica::Version).quorum(2).timeout(Duration::from_secs(1)).await?;
    /// let newest = versions.answers.into_iter().max();
    /// # Ok(())
    /// # }
    /// ```
    pub fn ask_all<T, F>(&self, question: F) -> GroupGather<'_, M, T, F>
    where
        T: Send + 'static,
        F: Fn(Reply<T>) -> M,
    {
        Gather::new(self, question)
    }

    /// Sends a clone of `message` to every eligible member in all zones, and returns how many
    /// accepted it.
    ///
    /// The router waits for all full members concurrently, so none delays another. The call returns
    /// when the slowest member has accepted the message, exited or lost its node.
    ///
    /// # Cancel safety
    ///
    /// Dropping the future skips the members that are still full, so it is safe to use a timeout.
    pub async fn broadcast(&self, message: M) -> Broadcast
    where
        M: Clone,
    {
        broadcast(self, message).await
    }

    /// Returns the members with their load.
    #[must_use]
    pub fn members(&self) -> Vec<MemberLoad> {
        let balancer = self.balancer();
        let load = |member: &Member<M>| MemberLoad {
            address: member.address.clone(),
            in_flight: member.measured.in_flight(),
            queued: member.queued(),
            latency: balancer.latency(&member.measured),
            is_eligible: balancer.is_eligible(member),
            is_ejected: member.measured.is_ejected(),
        };
        self.targets().iter().map(load).collect()
    }

    /// Ejects a member for `length`, or with `None` until it is [readmitted](Self::readmit). Other
    /// routers, on this or other nodes, are not affected. Returns `false` if the member is unknown.
    pub fn eject(&self, member: &Address, length: Option<Duration>) -> bool {
        self.with_member(member, |member| {
            self.balancer().eject(&member.measured, length);
        })
    }

    /// Readmits an ejected member immediately, and clears its failures. Returns `false` if the
    /// member is unknown.
    pub fn readmit(&self, member: &Address) -> bool {
        self.with_member(member, |member| self.balancer().readmit(&member.measured))
    }

    /// Reports an outcome that the router cannot observe, such as a reply that contains an error,
    /// or the result of a tell. It counts like the outcome of an ask. Returns `false` if the member
    /// is unknown.
    pub fn report(&self, member: &Address, went_well: bool) -> bool {
        self.with_member(member, |member| report(self, member, went_well))
    }

    pub(super) fn groups(&self) -> &ClusterGroups {
        &self.inner.groups
    }

    /// Returns the name of the group.
    pub(super) fn group(&self) -> &str {
        &self.inner.group
    }

    fn with_member(&self, address: &Address, act: impl FnOnce(&Member<M>)) -> bool {
        let members = self.targets();
        let found = members::position(&members, address);
        found.map(|index| act(&members[index])).is_ok()
    }
}

impl<M: RemoteMessage> Routes for GroupRouter<M> {
    type Target = Member<M>;
    type AskError = GroupAskError;

    fn balancer(&self) -> &Balancer {
        &self.inner.balancer
    }

    fn targets(&self) -> Targets<Member<M>> {
        let inner = &*self.inner;
        inner
            .members
            .locked()
            .current(&inner.groups, &inner.group, &inner.balancer)
    }

    fn ask_error(error: Option<RemoteAskError>) -> GroupAskError {
        let error = error.map(RemoteAskError::without_not_connected);
        error.map_or(GroupAskError::NobodyEligible, GroupAskError::Failed)
    }

    fn ejected(&self, member: &Member<M>) {
        tracing::warn!(
            group = %self.inner.group,
            member = %member.address,
            "failed too often in a row; ejected from its router for a time"
        );
    }
}

/// A group router whose asks fail with the member's own error, or with `None` if no member is
/// eligible.
pub(super) struct WithMemberErrors<M>(pub(super) GroupRouter<M>);

impl<M: RemoteMessage> Routes for WithMemberErrors<M> {
    type Target = Member<M>;
    type AskError = Option<RemoteAskError>;

    fn balancer(&self) -> &Balancer {
        self.0.balancer()
    }

    fn targets(&self) -> Targets<Member<M>> {
        self.0.targets()
    }

    fn ask_error(error: Option<RemoteAskError>) -> Self::AskError {
        error
    }

    fn ejected(&self, member: &Member<M>) {
        self.0.ejected(member);
    }
}

impl<M> From<Unrouted<M, ClusterTellError<M>>> for GroupRouteError<M> {
    fn from(unrouted: Unrouted<M, ClusterTellError<M>>) -> Self {
        match unrouted {
            Unrouted::NobodyEligible(message) => Self::NobodyEligible(message),
            Unrouted::Full(message) => Self::Full(message),
            Unrouted::Failed(error) => Self::Failed(error),
        }
    }
}

/// The current state of a group member in one router.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MemberLoad {
    /// The address of the member.
    pub address: Address,
    /// The number of pending asks through this router.
    pub in_flight: usize,
    /// The number of messages in the member's mailbox from all senders, or `None` for a remote
    /// member.
    pub queued: Option<usize>,
    /// The expected reply time. It is known only with
    /// [`Routing::PowerOfTwo`](treewarden_runtime::Routing::PowerOfTwo), after the first reply.
    pub latency: Option<Duration>,
    /// Whether the member can get messages.
    pub is_eligible: bool,
    /// Whether the member is ejected.
    pub is_ejected: bool,
}

impl<M> Clone for GroupRouter<M> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
        }
    }
}

impl<M> fmt::Debug for GroupRouter<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GroupRouter")
            .field("group", &self.inner.group)
            .field("routing", &self.inner.balancer.routing())
            .finish_non_exhaustive()
    }
}
