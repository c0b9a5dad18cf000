//! One simulated process of a node.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use treewarden_cluster::membership::{BootUid, NodeId, NodeName};

use super::store::Time;
use crate::allocator::{Allocator, Availability, Limits, Member};
use crate::holdings::{Holdings, Stage};
use crate::session::machine::Machine;
use crate::table::{Owner, Range, Table};

pub(super) const TTL: Time = 2800;

pub(super) const LIMITS: Limits = Limits {
    moves_max: 32,
    step_max: Duration::from_secs(3),
    calm: Duration::from_secs(1),
};

pub(super) struct Node {
    pub(super) name: &'static str,
    pub(super) boot: u64,
    pub(super) is_up: bool,
    pub(super) paused_until: Time,
    pub(super) is_draining: bool,
    pub(super) session: Machine,
    pub(super) sessions: u64,
    /// The next session starts when all ranges are closed.
    pub(super) is_session_over: bool,
    pub(super) owner: Option<Owner>,
    pub(super) table: Table,
    pub(super) holdings: Holdings,
    /// The previous owners that have handed off each range that is being taken over.
    pub(super) taking: HashMap<(Range, u64), HashSet<Owner>>,
    pub(super) allocator: Allocator,
}

impl Node {
    pub(super) fn new(name: &'static str, boot: u64) -> Self {
        Self {
            name,
            boot,
            is_up: true,
            paused_until: 0,
            is_draining: false,
            session: Machine::new(Duration::from_millis(TTL)),
            sessions: 1,
            is_session_over: false,
            owner: None,
            table: Table::default(),
            holdings: Holdings::default(),
            taking: HashMap::new(),
            allocator: Allocator::new(LIMITS),
        }
    }

    pub(super) fn id(&self) -> NodeId {
        NodeId {
            name: NodeName::new(self.name).unwrap(),
            boot: BootUid(self.boot),
        }
    }

    pub(super) fn lease(&self) -> (String, String) {
        let owner = format!("{}/{}", self.id(), self.sessions);
        (self.name.to_owned(), owner)
    }

    pub(super) fn member(&self) -> Option<Member> {
        Some(Member {
            availability: if self.is_draining {
                Availability::Draining
            } else {
                Availability::Active
            },
            open: self.holdings.open().collect(),
            ..Member::active(self.owner.clone()?)
        })
    }

    /// Returns the ranges that can write, with their fencing tokens. That includes closing ranges.
    pub(super) fn writes(&self) -> impl Iterator<Item = (Range, u64)> {
        Range::all().filter_map(|range| match self.holdings.stage(range) {
            Stage::Open(token) => Some((range, token)),
            // It is not known whether the range was open, so assume that it was.
            Stage::Closing(token) => Some((range, token)),
            Stage::Away | Stage::Taken(_) => None,
        })
    }
}
