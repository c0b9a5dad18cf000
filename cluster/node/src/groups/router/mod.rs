//! [`GroupRouter`]: one address for the members of a group, wherever they are.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`GroupRouter`]: who the members are |
//! | `builder` | [`GroupRouterBuilder`] |
//! | `member` | a member as a target: what it is sent, and what is believed of it |
//!
//! How it is chosen among them, who is left out, asks, gathering and broadcasts are those of
//! [local routers](treewarden_runtime::Router). What is known of a member is what this node knows: asks of its own that are not answered, how
//! long answers took, how they ended, and, for members of this node, what is queued.

mod builder;
mod member;

use std::{
    fmt,
    hash::Hash,
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    Broadcast, Gather, Gathered, Reply, RoutedAsk, TooFew,
    routing::{
        AskTerms, Balancer, Outcome, Routes, Target, Targets, Unrouted, ask, broadcast, hash_of,
        note, tell, try_tell,
    },
};

use self::member::Member;
use super::{
    entry::{Address, Found},
    handle::ClusterGroups,
    reference::ClusterTellError,
    route_error::{GroupAskError, GroupRouteError},
};
use crate::remote::{RemoteAskError, RemoteMessage};

pub use self::builder::GroupRouterBuilder;

/// Passes messages on to one member of a group, to all, or to the one that a key belongs to. Made by
/// [`ClusterGroups::router`]; cheap to clone, and clones are the same router.
///
/// Nothing goes to members on nodes that are unreachable, that [drain](crate::membership::Metadata::is_draining) or are
/// [cordoned](crate::membership::Metadata::is_cordoned), to members of this node that are restarting or stopped, nor to those that are
/// [ejected](GroupRouterBuilder::eject). While its own zone has members that can take messages, messages without a key stay in
/// the zone; when those have no room, or there are none, others get them. Messages with a key go by the key alone, so that all nodes
/// send a key to the same member as long as they see the same members and have ejected none.
///
/// Round robin, least loaded and power of two choices are as for local routers; [`Routing::Rendezvous`](treewarden_runtime::Routing::Rendezvous) is
/// by key, and by lot without one. Of what is queued on other nodes nothing is known: there, asks count, and tells do not, until the credit
/// of the mailbox is used up.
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
/// let count = workers.request(|reply| Words::Count("one two".into(), reply)).timeout(second).await?;
/// let always_there = workers.request_by("tenant-17", |reply| Words::Count("three".into(), reply)).timeout(second).await?;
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
    /// As of which generation of the directory they are.
    members: Mutex<(Option<u64>, Targets<Member<M>>)>,
}

/// An ask of one member. Made by [`GroupRouter::request`]. It is asked once; see [`GroupAskError::is_safe_to_retry`].
pub type GroupAsk<'a, M, T, F> = RoutedAsk<'a, M, T, F, GroupRouter<M>>;

/// An ask of all members, in all zones. Made by [`GroupRouter::request_all`].
///
/// A member that cannot be given anything is not asked, and counts as one that failed: so a quorum is one of all members that this node knows
/// of, those that are unreachable included. During a change, or in a partition, nodes can count different ones.
pub type GroupGather<'a, M, T, F> = Gather<'a, M, T, F, GroupRouter<M>>;

/// What came of a [`GroupGather`].
pub type GroupGathered<T> = Gathered<T, Address, GroupAskError>;

/// There were not enough answers to a [`GroupGather`].
pub type GroupTooFew<T> = TooFew<T, Address, GroupAskError>;

impl<M: RemoteMessage> GroupRouter<M> {
    /// Passes `message` on to the member that is next and has room. If nobody has, it waits at its first choice; should that one end
    /// meanwhile, at another. The messages of one sender can overtake each other on their way to different members.
    ///
    /// Cancel safety: dropping the future either leaves the message queued, or drops it.
    ///
    /// # Errors
    ///
    /// See [`GroupRouteError`]; the message is handed back.
    pub async fn tell(&self, message: M) -> Result<(), GroupRouteError<M>> {
        Ok(tell(self, None, message).await?)
    }

    /// Passes `message` on to the member that `key` belongs to, and waits there if it has no room. While that one cannot be given
    /// anything, the key belongs to another.
    ///
    /// # Errors
    ///
    /// See [`GroupRouteError`]; the message is handed back.
    pub async fn tell_by<K: Hash + Sync + ?Sized>(
        &self,
        key: &K,
        message: M,
    ) -> Result<(), GroupRouteError<M>> {
        Ok(tell(self, Some(hash_of(key)), message).await?)
    }

    /// [`tell`](Self::tell) that never waits.
    ///
    /// # Errors
    ///
    /// See [`GroupRouteError`]; the message is handed back.
    pub fn try_tell(&self, message: M) -> Result<(), GroupRouteError<M>> {
        Ok(try_tell(self, None, message)?)
    }

    /// Asks the member that is next. An actor that asks through a router over its own group is never chosen itself.
    pub fn request<T, F>(&self, question: F) -> GroupAsk<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, None, question)
    }

    /// Asks the member that `key` belongs to.
    pub fn request_by<K, T, F>(&self, key: &K, question: F) -> GroupAsk<'_, M, T, F>
    where
        K: Hash + ?Sized,
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        RoutedAsk::new(self, Some(hash_of(key)), question)
    }

    /// Asks every member that can be given anything, each with a message that `question` makes. See [`GroupGather`].
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use serde::{Deserialize, Serialize};
    /// # use treewarden_cluster::{groups::GroupRouter, remote::RemoteMessage};
    /// # use treewarden_runtime::{Failure, Reply};
    /// # #[derive(Serialize, Deserialize)] enum Replica { Version(Reply<u64>) }
    /// # impl RemoteMessage for Replica { const NAME: &'static str = "replica"; const VERSION: u32 = 1; }
    /// # async fn run(replicas: GroupRouter<Replica>) -> Result<(), Failure> {
    /// let versions = replicas.request_all(Replica::Version).quorum(2).timeout(Duration::from_secs(1)).await?;
    /// let newest = versions.answers.into_iter().max();
    /// # Ok(())
    /// # }
    /// ```
    pub fn request_all<T, F>(&self, question: F) -> GroupGather<'_, M, T, F>
    where
        T: Send + 'static,
        F: Fn(Reply<T>) -> M,
    {
        Gather::new(self, question)
    }

    /// [`request`](Self::request) with a timeout, which counts from when this is awaited.
    ///
    /// # Errors
    ///
    /// See [`GroupAskError`].
    #[deprecated(since = "0.1.0", note = "use `request(question).timeout(timeout)`")]
    pub async fn ask<T, F>(&self, timeout: Duration, question: F) -> Result<T, GroupAskError>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M + Send + Unpin,
    {
        ask(self, None, within(timeout), question).await
    }

    /// [`request_by`](Self::request_by) with a timeout, which counts from when this is awaited.
    ///
    /// # Errors
    ///
    /// See [`GroupAskError`].
    #[deprecated(
        since = "0.1.0",
        note = "use `request_by(key, question).timeout(timeout)`"
    )]
    pub async fn ask_by<K, T, F>(
        &self,
        key: &K,
        timeout: Duration,
        question: F,
    ) -> Result<T, GroupAskError>
    where
        K: Hash + Sync + ?Sized,
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M + Send + Unpin,
    {
        ask(self, Some(hash_of(key)), within(timeout), question).await
    }

    /// [`request_all`](Self::request_all) with a timeout from now.
    #[deprecated(since = "0.1.0", note = "use `request_all(question).timeout(timeout)`")]
    pub fn gather<T, F>(&self, timeout: Duration, question: F) -> GroupGather<'_, M, T, F>
    where
        T: Send + 'static,
        F: Fn(Reply<T>) -> M,
    {
        self.request_all(question).timeout(timeout)
    }

    /// Passes a clone of `message` on to every member that can be given anything, in all zones, and says how many took it. Those that
    /// have no room are waited for, all at once: none of them delays another. So it takes as long as the slowest of them, or until that one
    /// ends or its node is lost; a timeout around it is safe.
    ///
    /// Cancel safety: dropping the future leaves out those that have no room yet.
    pub async fn broadcast(&self, message: M) -> Broadcast
    where
        M: Clone,
    {
        broadcast(self, message).await
    }

    /// The members, and what is known of them.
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

    /// Leaves a member out for a time, or, with `None`, until it is [readmitted](Self::readmit). This router alone does so: those of
    /// other nodes, and others of this one, go on. False: it is not there.
    pub fn eject(&self, member: &Address, length: Option<Duration>) -> bool {
        self.with_member(member, |member| {
            self.balancer().eject(&member.measured, length);
        })
    }

    /// Lets a member that is ejected come back now, and forgets its failures. False: it is not there.
    pub fn readmit(&self, member: &Address) -> bool {
        self.with_member(member, |member| self.balancer().readmit(&member.measured))
    }

    /// Tells the router how something went that it cannot see: an answer that is an error, or what became of a tell. It counts like
    /// the end of an ask. False: the member is not there.
    pub fn report(&self, member: &Address, went_well: bool) -> bool {
        let outcome = match went_well {
            true => Outcome::Answered,
            false => Outcome::Failed,
        };
        self.with_member(member, |member| note(self, member, outcome))
    }

    fn with_member(&self, address: &Address, act: impl FnOnce(&Member<M>)) -> bool {
        let members = self.targets();
        let found = members.iter().find(|member| member.address == *address);
        found.map(act).is_some()
    }
}

fn within(timeout: Duration) -> AskTerms {
    let mut terms = AskTerms::default();
    terms.timeout(timeout);
    terms
}

impl<M: RemoteMessage> Routes for GroupRouter<M> {
    type Target = Member<M>;
    type AskError = GroupAskError;

    fn balancer(&self) -> &Balancer {
        &self.inner.balancer
    }

    /// The members as the directory has them now.
    fn targets(&self) -> Targets<Member<M>> {
        let inner = &*self.inner;
        let generation = inner.groups.generation();
        let mut cached = inner.members.locked();
        if cached.0 != Some(generation) {
            let zone = inner.groups.zone();
            let known = cached.1.clone();
            let member = |found: Found| {
                let before = known.iter().find(|known| known.address == found.address);
                let measured = before.map(|known| known.measured.clone());
                let reference = inner.groups.reference(&found)?;
                Some(Member::new(found, reference, &zone, measured))
            };
            let found = inner.groups.addresses(&inner.group);
            let members = found.into_iter().filter_map(member).collect();
            *cached = (Some(generation), members);
        }
        cached.1.clone()
    }

    fn ask_error(error: Option<RemoteAskError>) -> GroupAskError {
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

impl<M> From<Unrouted<M, ClusterTellError<M>>> for GroupRouteError<M> {
    fn from(unrouted: Unrouted<M, ClusterTellError<M>>) -> Self {
        match unrouted {
            Unrouted::NobodyEligible(message) => Self::NobodyEligible(message),
            Unrouted::Full(message) => Self::Full(message),
            Unrouted::Failed(error) => Self::Failed(error),
        }
    }
}

/// A member of a group, as a router of this node knows it now.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MemberLoad {
    /// Who it is.
    pub address: Address,
    /// Asks through this router that have not ended.
    pub in_flight: usize,
    /// Messages in its mailbox, from wherever they come; `None` on other nodes, of which that is not known.
    pub queued: Option<usize>,
    /// How long an answer is expected to take, under [`Routing::PowerOfTwo`](treewarden_runtime::Routing::PowerOfTwo) and once there was one.
    pub latency: Option<Duration>,
    /// Whether it may be given anything.
    pub is_eligible: bool,
    /// Whether it is left out for a time.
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
