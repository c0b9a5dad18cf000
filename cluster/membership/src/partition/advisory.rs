//! The policy of a cluster in which another authority, such as a Raft store, decides who serves.
//!
//! Such a cluster needs no split brain resolver. Members are still declared down, so that lost ones
//! do not accumulate and singletons fail over, but only after the authority has moved their work.

use std::fmt;
use std::time::Duration;

use super::{PartitionPolicy, Unreachable, Verdict, View};
use crate::swim::NodeName;

/// The authority sends no notifications, so it is polled.
const POLL: Duration = Duration::from_secs(1);
/// After this time, a side gives up on lost members even if it has lost the vote.
const GIVE_UP_AFTER: Duration = Duration::from_secs(3600);

/// Returns whether this node is in contact with the authority, and a member has no work there.
pub struct Dispensable(pub Box<dyn Fn(&NodeName) -> bool + Send + Sync>);

/// Restricts a policy so that it never interrupts a member that serves.
#[derive(Debug)]
pub struct Advisory {
    /// The policy whose verdicts are restricted.
    pub inner: Box<dyn PartitionPolicy>,
    /// The view of the authority.
    pub dispensable: Dispensable,
}

impl PartitionPolicy for Advisory {
    fn decide(&self, view: &View) -> Verdict {
        let is_dispensable = |lost: &Unreachable| self.dispensable.0(&lost.peer.id.name);
        if !view.unreachable.iter().all(is_dispensable) {
            return Verdict::WaitFor(POLL);
        }
        let is_gone = |lost: &Unreachable| lost.refused || lost.for_duration >= GIVE_UP_AFTER;
        match self.inner.decide(view) {
            Verdict::DownMyself | Verdict::Undecided(_) => {
                if view.unreachable.iter().all(is_gone) {
                    Verdict::DownUnreachable
                } else {
                    Verdict::WaitFor(POLL)
                }
            }
            verdict => verdict,
        }
    }

    fn needs_lease(&self) -> bool {
        self.inner.needs_lease()
    }

    fn is_advisory(&self) -> bool {
        true
    }
}

impl fmt::Debug for Dispensable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Dispensable").finish_non_exhaustive()
    }
}
