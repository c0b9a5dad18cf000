//! [`Admission`]: limits gossip and links to the boots that an authority knows.

use std::fmt::Debug;
use std::sync::Arc;

use crate::membership::NodeId;
use crate::partition::{PartitionPolicy, Verdict, View};

/// Decides which holders of the cluster key are peers. Not part of the public API.
#[doc(hidden)]
pub trait Admission: Debug + Send + Sync {
    /// Returns whether this boot belongs to the cluster. It must not block.
    fn admits(&self, node: &NodeId) -> bool;
}

/// Adds an admission to a policy, which is where gossip asks for it.
#[derive(Debug)]
pub(super) struct Admitting {
    pub(super) policy: Box<dyn PartitionPolicy>,
    pub(super) admission: Arc<dyn Admission>,
}

impl PartitionPolicy for Admitting {
    fn decide(&self, view: &View) -> Verdict {
        self.policy.decide(view)
    }

    fn needs_lease(&self) -> bool {
        self.policy.needs_lease()
    }

    fn is_advisory(&self) -> bool {
        self.policy.is_advisory()
    }

    fn admits(&self, sender: &NodeId) -> bool {
        self.admission.admits(sender)
    }
}
