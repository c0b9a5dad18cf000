//! What people see: [`Report`] and [`Whereabouts`].

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use treewarden_entities::ShardId;

use crate::shared::Shared;
use crate::space::Space;
use crate::table::{Ownership, Range, Why};

/// Where an entity lives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Whereabouts {
    /// Its shard, of 4096.
    pub shard: u16,
    /// The range that the shard moves with, of 256.
    pub range: u16,
    /// The node that has it, or is about to. `None`: nobody could be given it yet.
    pub owner: Option<String>,
    /// By which token.
    pub token: u64,
    /// Nodes that may have it until they hand it over.
    pub from: Vec<String>,
    /// Why it went there.
    pub why: Why,
}

impl Whereabouts {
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

impl fmt::Display for Whereabouts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { shard, range, .. } = self;
        let Some(owner) = &self.owner else {
            return write!(
                f,
                "nowhere yet: no node takes range {range}, in which shard {shard} is"
            );
        };
        write!(f, "on {owner}: shard {shard} is in range {range}, which ")?;
        f.write_str(match self.why {
            Why::Free => "it got when nobody had it",
            Why::Lost => "it got when its owner before was lost",
            Why::Drain => "it got from a node that was drained",
            Why::Balance => "it got from a node that had more to do",
            Why::Overdue => "it got when another node didn't take it in time",
            Why::Done => "it has",
        })?;
        if !self.from.is_empty() {
            write!(f, ", and still moves there from {}", self.from.join(", "))?;
        }
        write!(f, " (token {})", self.token)
    }
}

/// One node in a [`Report`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NodeReport {
    /// Ranges that it has, or is about to.
    pub ranges: usize,
    /// Of these, those that still move to it.
    pub arriving: usize,
}

/// One kind in a [`Report`], on the node that was asked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KindReport {
    /// Its ranges that are open here.
    pub ranges: usize,
    /// Messages that its entities have had here.
    pub messages: u64,
}

/// A sharding as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// Its name.
    pub name: String,
    /// The node that was asked.
    pub node: String,
    /// Whether it can own anything now.
    pub has_session: bool,
    /// The version of the assignment that it knows.
    pub version: u64,
    /// Nodes by name.
    pub nodes: BTreeMap<String, NodeReport>,
    /// Ranges that nobody could be given.
    pub unowned: usize,
    /// Kinds by name.
    pub kinds: BTreeMap<String, KindReport>,
    /// Where each range is.
    pub ranges: Vec<Whereabouts>,
}

/// For people: who has how much, and what is unusual.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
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
                "{} ranges have no owner: no node takes them",
                self.unowned
            )?;
        }
        writeln!(f, "\non {}:", self.node)?;
        if !self.has_session {
            writeln!(
                f,
                "it has no session: whoever grants leases can't be reached, or it has just started"
            )?;
        }
        for (name, kind) in &self.kinds {
            writeln!(
                f,
                "{name}: {} ranges, {} messages",
                kind.ranges, kind.messages
            )?;
        }
        Ok(())
    }
}

pub(crate) fn locate(space: &Space, shard: ShardId) -> Whereabouts {
    Whereabouts::new(shard, space.table().place(Range::of(shard)))
}

pub(crate) fn report(shared: &Shared) -> Report {
    let space = &shared.space;
    let table = space.table();
    let mut nodes: BTreeMap<String, NodeReport> = BTreeMap::new();
    let mut unowned = 0;
    for (_, place) in table.places() {
        let Some(owner) = &place.owner else {
            unowned += 1;
            continue;
        };
        let node = nodes.entry(owner.to_string()).or_default();
        node.ranges += 1;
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
        name: space.config.name.clone(),
        node: space.name.to_string(),
        has_session: space.session().is_some(),
        version: table.version(),
        nodes,
        unowned,
        kinds: kinds.collect(),
        ranges: ranges
            .filter_map(|(range, place)| Some(Whereabouts::new(range.shards().next()?, place)))
            .collect(),
    }
}
