//! Partition policies, which decide about members that stay unreachable. They are also known as
//! split brain resolvers.
//!
//! A policy is a pure function from one member's view of the cluster to a verdict. Its safety rests
//! on the same view giving the same verdict on every member. Views can differ while gossip is in
//! flight, so these policies are best effort. Use consensus for mutual exclusion.
//!
//! | Policy | Surviving side |
//! |---|---|
//! | [`KeepMajority`] (default) | The side with more members. With two nodes, it depends on [`OfTwo`]. |
//! | [`StaticQuorum`] | A side with at least a fixed number of members, if that is a majority of the cluster |
//! | [`KeepOldest`] | The side with the oldest process |
//! | [`LeaseMajority`] | The side that acquires an external lease. The majority asks first. |
//! | [`DownAll`] | None |
//! | [`DownAfter`] | Every side, as a separate cluster |
//!
//! The names and most of the semantics are those of the split brain resolver in Akka and Pekko.
//!
//! # Which members vote
//!
//! After a partition, the lost members are detected one at a time, and an undetected one must not
//! be counted. So a member counts for a side only if it has responded since the last change *and
//! has the same view*. Each packet carries a fingerprint of its sender's view for this purpose.
//! Otherwise both sides would count a member that is in contact with both. If the vote is
//! undecided, the silent members are pinged.
//!
//! A vote can become outdated, because a lost member recovers or the voter changes sides. Before a
//! member declares others down or requests the lease, it therefore pings the voters once more.
//!
//! Members that joined after the first loss do not vote. Otherwise a process could be counted on
//! one side, crash, restart on the other side, and be counted again.
//!
//! A process is itself such a newcomer if one of the unreachable members was already lost when it
//! joined. It waits four times as long, so that the members that saw the loss decide first, and
//! then counts all members that it knows. Otherwise members that joined through a side that then
//! went down would have no votes for each other, and would go down and rejoin in turns forever.
//!
#![doc = include_str!("../../docs/partitions.md")]

mod advisory;
mod down_after;
mod down_all;
mod keep_majority;
mod keep_oldest;
mod lease;
mod lease_majority;
mod stability;
mod static_quorum;
mod tally;
#[cfg(test)]
mod tests;
mod view;

use std::fmt::Debug;
use std::time::Duration;

#[doc(hidden)]
pub use advisory::{Advisory, Dispensable};
pub use down_after::DownAfter;
pub use down_all::DownAll;
pub use keep_majority::{KeepMajority, OfTwo};
pub use keep_oldest::KeepOldest;
pub use lease::{Lease, LeaseAnswer, LeaseFuture, SideLease};
pub use lease_majority::LeaseMajority;
pub use stability::{OnFlapping, StabilityWindow};
pub use static_quorum::StaticQuorum;
pub use view::{Peer, Unreachable, View};

/// The decision of a partition policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// Do nothing until this much more time has passed or the view has changed.
    WaitFor(Duration),
    /// Ping the silent members, and then consult the policy again.
    Ask,
    /// Request the [`Lease`], and then consult the policy again with the result in the view.
    AskLease,
    /// Declare every unreachable member down.
    DownUnreachable,
    /// Declare this member itself down, because it is on the losing side.
    DownMyself,
    /// Leave the members unreachable until they return, the view changes, or an operator decides.
    Undecided(Undecided),
}

/// The reason why a policy leaves the decision to an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Undecided {
    /// Two nodes have lost contact, and neither has a majority. Configure [`KeepMajority::of_two`],
    /// add a third node, or declare the lost node down manually.
    TwoNodes,
}

/// A policy that decides about unreachable members.
pub trait PartitionPolicy: Debug + Send {
    /// Returns the verdict for a view. It is called again after each wait and each change of the
    /// members, their reachability or their roles.
    ///
    /// [`Verdict::DownUnreachable`] and [`Verdict::AskLease`] are applied only if a second call
    /// returns the same verdict. In its view, the other members are silent until they have confirmed
    /// the view in response to a new ping.
    ///
    /// A member that is down also calls it before it rejoins with a majority of downed members. It
    /// passes a long stable view of that majority, and then the view of the other members. The
    /// majority rejoins if the first verdict is [`Verdict::DownUnreachable`] or the second one is
    /// [`Verdict::DownMyself`]. Neither verdict is applied.
    fn decide(&self, view: &View) -> Verdict;

    /// Returns whether the policy can return [`Verdict::AskLease`]. If so, an agent does not start
    /// without a lease.
    fn needs_lease(&self) -> bool {
        false
    }

    /// Returns the period from which the TTL of the lease is derived, if it is known. Every side must
    /// request the lease within a few such periods of a stable view.
    #[doc(hidden)]
    fn requests_lease_after(&self) -> Option<Duration> {
        None
    }

    /// Returns whether a quorum of the seeds overrules this policy, and is needed to hold work.
    #[doc(hidden)]
    fn follows_seeds(&self) -> bool {
        false
    }

    /// Returns whether another authority decides which members serve. A member that was declared
    /// down then rejoins without a quorum, and lost members are contacted more often.
    #[doc(hidden)]
    fn is_advisory(&self) -> bool {
        false
    }

    /// Returns whether that authority knows this boot. The packets of any other one are rejected.
    #[doc(hidden)]
    fn admits(&self, _sender: &crate::swim::NodeId) -> bool {
        true
    }
}
