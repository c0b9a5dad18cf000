//! What to do about members that stay unreachable: pure policies, asked by the membership machine.
//!
//! A policy sees one member's view of the cluster and gives a verdict. It has no memory, clock or network, so the same view gives the same
//! verdict everywhere; that is all that its safety rests on. Views can differ for as long as news travel, so these policies are best
//! effort: mutual exclusion is the work of consensus.
//!
//! | policy | who goes on after a split |
//! |---|---|
//! | [`KeepMajority`] (default) | the side with more members; of two nodes nobody decides unless told how |
//! | [`StaticQuorum`] | a side with at least so many members, if there are no more members than such a quorum can rule |
//! | [`KeepOldest`] | the side with the oldest process |
//! | [`LeaseMajority`] | the side that gets a lease from a third party; the majority asks first |
//! | [`DownAll`] | nobody |
//! | [`DownAfter`] | every side for itself |
//!
//! The names and most of the semantics are those of Akka's and Pekko's split brain resolver. What differs is written at each policy.
//!
//! | file | subject |
//! |---|---|
//! | `view` | what a policy sees |
//! | `patience` | when a view counts as settled |
//! | `tally` | counting votes |
//! | `lease` | the seam to the third party, and [`SideLease`]: any lease decides |
//! | one file for each policy | its rule as one `match` |
//! | `tests` | the decisions as a table, side by side |
//!
//! # Who has a vote
//!
//! After a split the lost members are found one after another, and one that is not found yet must not lend its vote. So a member counts for this side
//! only if it was heard from after the last change *and saw the cluster in the same way*: each packet carries a fingerprint of its sender's view.
//! Otherwise both sides would count a member that is in contact with both. If the vote is open, silent members are asked.
//!
//! Members that joined after the first loss have no vote: a process counted on one side could crash, start again on the other side, and be counted
//! there too. A process that found one of the unreachable members lost when it joined is such a newcomer itself. It waits four times as long, because
//! those who saw the loss decide first and may yield, and then counts all that it knows. Otherwise members that joined through one that then yielded
//! would have no votes for each other, and would yield and return in turns for ever.

mod down_after;
mod down_all;
mod keep_majority;
mod keep_oldest;
mod lease;
mod lease_majority;
mod patience;
mod static_quorum;
mod tally;
#[cfg(test)]
mod tests;
mod view;

use std::fmt::Debug;
use std::time::Duration;

pub use down_after::DownAfter;
pub use down_all::DownAll;
pub use keep_majority::{KeepMajority, OfTwo};
pub use keep_oldest::KeepOldest;
pub use lease::{Lease, LeaseAnswer, LeaseFuture, SideLease};
pub use lease_majority::LeaseMajority;
pub use patience::{OnFlapping, Patience};
pub use static_quorum::StaticQuorum;
pub use view::{Peer, Unreachable, View};

/// The earlier name of [`OnFlapping`]. It is no deprecated type alias, because variants can't be imported through one.
#[doc(hidden)]
pub use self::patience::OnFlapping as Restless;

/// What a policy wants done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Verdict {
    /// Nothing before so much more time has passed or the view has changed.
    WaitFor(Duration),
    /// Ask the silent members for a sign of life, and then this policy again.
    Ask,
    /// Ask for the [`Lease`], and then this policy again, with the answer in the view.
    AskLease,
    /// Declare every unreachable member down.
    DownUnreachable,
    /// Declare this member itself down: it is on the side that has to yield.
    DownMyself,
    /// Neither: the unreachable stay so until they come back, the view changes, or an operator decides.
    Undecided(Undecided),
}

/// Why a policy leaves the decision to an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Undecided {
    /// Two nodes, of which one lost the other, have no majority. Say how to decide with [`KeepMajority::of_two`], add a third node, or
    /// declare the lost one down by hand.
    TwoNodes,
}

/// Decides about unreachable members.
pub trait PartitionPolicy: Debug + Send {
    /// The verdict on a view. Asked again after a wait and after each change.
    fn decide(&self, view: &View) -> Verdict;

    /// Whether it may say [`Verdict::AskLease`]: then an agent does not start without a lease.
    fn needs_lease(&self) -> bool {
        false
    }
}
