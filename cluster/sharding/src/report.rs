//! [`Report`] and [`EntityLocation`].

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_base::plural::counted;
use treewarden_entities::ShardId;

use crate::shared::Shared;
use crate::state::NodeState;
use crate::table::{Ownership, Range, Why};

/// The location of an entity: its shard, its range and the owner of that range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EntityLocation {
    /// The entity's shard, from 0 to 4095.
    pub shard: u16,
    /// The shard's range, from 0 to 255.
    pub range: u16,
    /// The name of the owner, which may not have opened the range yet. `None` if no node could be
    /// assigned.
    pub owner: Option<String>,
    /// The owner's fencing token.
    pub token: u64,
    /// The previous owners that have not finished the handoff yet.
    pub from: Vec<String>,
    /// The reason why the range was assigned to its owner.
    pub why: Why,
}

impl EntityLocation {
    fn new(shard: ShardId, place: &Ownership) -> Self {
        Self {
            shard: shard.get(),
            range: Range::of(shard).0,
            owner: place.owner.as_ref().map(ToString::to_string),
            token: place.token,
            from: place.from.iter().map(ToString::to_string).collect(),
            why: place.why,
        }
    }
}

impl fmt::Display for EntityLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let range = self.range;
        let Some(owner) = &self.owner else {
            return write!(f, "no owner yet: no node accepts range {range}");
        };
        write!(f, "on {owner}: range {range}, ")?;
        f.write_str(match self.why {
            Why::Free => "assigned when it had no owner",
            Why::Lost => "taken over from a lost node",
            Why::Drain => "moved from a drained node",
            Why::Balance => "moved to balance the load",
            Why::Overdue => "reassigned because another node did not open it",
            Why::Done => "assigned to it",
        })?;
        if !self.from.is_empty() {
            write!(f, ", still moving from {}", self.from.join(", "))?;
        }
        write!(f, " (token {})", self.token)
    }
}

/// One node in a [`Report`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeReport {
    /// The number of ranges that are assigned to the node.
    pub ranges: usize,
    /// The number of those ranges that are still moving to it.
    pub arriving: usize,
}

/// One entity type in a [`Report`], on the reporting node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KindReport {
    /// The number of ranges that are open on this node.
    pub ranges: usize,
    /// The number of messages that the entities of those ranges have received on this node.
    pub messages: u64,
}

/// The state of a sharding, as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// The name of the sharding.
    pub name: String,
    /// The name of the reporting node.
    pub node: String,
    /// Whether that node has a session, and so can own ranges.
    pub has_session: bool,
    /// The version of the latest assignment that it knows.
    pub version: u64,
    /// The nodes that own ranges, by name.
    pub nodes: BTreeMap<String, NodeReport>,
    /// The number of ranges without an owner.
    pub unowned: usize,
    /// The entity types, by name.
    pub kinds: BTreeMap<String, KindReport>,
    /// The location of the first shard of each range.
    pub ranges: Vec<EntityLocation>,
}

/// Formats a table of the owners, followed by the state of the reporting node.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The first column is at least as wide as its heading, "node".
        let width = self.nodes.keys().map(String::len).max().unwrap_or(0).max(4);
        writeln!(f, "{:<width$}  ranges  arriving", "node")?;
        for (name, node) in &self.nodes {
            writeln!(
                f,
                "{name:<width$}  {:>6}  {:>8}",
                node.ranges, node.arriving
            )?;
        }
        if self.unowned > 0 {
            writeln!(
                f,
                "{} without an owner: no node accepts ranges",
                counted_ranges(self.unowned)
            )?;
        }

        writeln!(f, "\non {}:", self.node)?;
        if !self.has_session {
            writeln!(
                f,
                "no session: the node has just started, or cannot reach the lease provider"
            )?;
        }
        for (name, kind) in &self.kinds {
            writeln!(
                f,
                "{name}: {}, {}",
                counted_ranges(kind.ranges),
                counted(kind.messages, "message", "messages")
            )?;
        }
        Ok(())
    }
}

pub(crate) fn locate(state: &NodeState, shard: ShardId) -> EntityLocation {
    EntityLocation::new(shard, state.table().place(Range::of(shard)))
}

/// Summarizes the assignment that this node knows, and its own entity types. It asks no other node.
pub(crate) fn report(shared: &Shared) -> Report {
    let state = &shared.state;
    let table = state.table();

    let mut nodes: BTreeMap<String, NodeReport> = BTreeMap::new();
    let mut unowned = 0;
    for (_, place) in table.places() {
        let Some(owner) = &place.owner else {
            unowned += 1;
            continue;
        };
        let node = nodes.entry(owner.to_string()).or_default();
        node.ranges += 1;
        // `from` lists the previous owners that have not finished the handoff.
        node.arriving += usize::from(!place.from.is_empty());
    }

    let kinds = shared.kinds().into_iter().map(|kind| {
        let loads = kind.loads();
        let report = KindReport {
            ranges: kind.open().len(),
            messages: loads.iter().map(|(_, count)| count).sum(),
        };
        (kind.name().to_owned(), report)
    });

    let ranges = table.places();
    Report {
        name: state.config.name.clone(),
        node: state.name.to_string(),
        has_session: state.session().is_some(),
        version: table.version(),
        nodes,
        unowned,
        kinds: kinds.collect(),
        ranges: ranges
            .filter_map(|(range, place)| Some(EntityLocation::new(range.shards().next()?, place)))
            .collect(),
    }
}

/// Returns a text such as `1 range` or `2 ranges`.
pub(crate) fn counted_ranges(count: usize) -> String {
    counted(count as u64, "range", "ranges")
}
