//! One process of one node.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use treewarden_cluster::membership::{BootUid, NodeId, NodeName};

use super::store::Time;
use crate::holdings::{Holdings, Stage};
use crate::planner::{Member, Pace, Planner, Standing};
use crate::session::machine::Machine;
use crate::table::{Owner, Range, Table};

pub(super) const TTL: Time = 2800;

pub(super) const PACE: Pace = Pace {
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
    /// The next one begins when nothing of it is left.
    pub(super) is_session_over: bool,
    pub(super) owner: Option<Owner>,
    pub(super) table: Table,
    pub(super) holdings: Holdings,
    /// Who has handed over what it takes.
    pub(super) taking: HashMap<(Range, u64), HashSet<Owner>>,
    pub(super) planner: Planner,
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
            planner: Planner::new(PACE),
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
            owner: self.owner.clone()?,
            standing: match self.is_draining {
                true => Standing::Draining,
                false => Standing::Active,
            },
            version: String::new(),
            zone: String::new(),
            health_percent: 100,
            open: self.holdings.open().collect(),
            busy: HashMap::new(),
            near: Default::default(),
            refused: Some(Default::default()),
        })
    }

    /// What may write, and by which token: also what is being closed.
    pub(super) fn writes(&self) -> impl Iterator<Item = (Range, u64)> {
        Range::all().filter_map(|range| match self.holdings.stage(range) {
            Stage::Open(token) => Some((range, token)),
            // Whether it had been open is not known any more; if not, nothing was.
            Stage::Closing(token) => Some((range, token)),
            Stage::Away | Stage::Taken(_) => None,
        })
    }
}
