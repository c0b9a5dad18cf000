//! The state of the nodes, as they have reported it to the coordinator.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use treewarden_base::env::HashMap;

use crate::table::{Owner, Range};

/// Whether a node accepts ranges. The order of the variants is the wire format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Availability {
    Active,
    /// The node keeps its ranges, and gets no new ones.
    Cordoned,
    /// The node gives up all its ranges.
    Draining,
}

/// A node that has a session. The order of the fields is the wire format.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) owner: Owner,
    pub(crate) availability: Availability,
    /// The version of the application.
    pub(crate) version: String,
    pub(crate) zone: String,
    /// Its capacity relative to other nodes, from 0 to 100.
    pub(crate) health_percent: u8,
    /// Its open ranges, with their fencing tokens.
    pub(crate) open: HashMap<Range, u64>,
    /// The messages per second of each range that has any.
    pub(crate) busy: HashMap<Range, f32>,
    /// The ranges whose data is on its own disk, regardless of their owner.
    pub(crate) near: BTreeSet<Range>,
    /// Ranges whose store it refuses to open. It is sent in a trailing field of the status.
    #[serde(skip)]
    pub(crate) refused: BTreeSet<Range>,
    /// Ranges for which it waits for a previous owner. It is sent in a trailing field of the
    /// status.
    #[serde(skip)]
    pub(crate) awaited: BTreeSet<Range>,
    /// The ranges whose writes pass through this node, regardless of their owner. It is sent in a
    /// trailing field of the status.
    #[serde(skip)]
    pub(crate) primary: BTreeSet<Range>,
    /// Set by the coordinator for a node that it drains because of a [broken link](super::links).
    #[serde(skip)]
    pub(crate) has_broken_link: bool,
}

impl Member {
    /// Creates an active member without ranges.
    pub(crate) fn active(owner: Owner) -> Self {
        Self {
            owner,
            availability: Availability::Active,
            version: String::new(),
            zone: String::new(),
            health_percent: 100,
            open: HashMap::default(),
            busy: HashMap::default(),
            near: BTreeSet::new(),
            refused: BTreeSet::new(),
            awaited: BTreeSet::new(),
            primary: BTreeSet::new(),
            has_broken_link: false,
        }
    }

    pub(crate) fn is_to_be_emptied(&self) -> bool {
        self.availability == Availability::Draining || self.health_percent == 0
    }

    pub(crate) fn refuses(&self, range: Range) -> bool {
        self.refused.contains(&range)
    }

    pub(crate) fn takes_ranges(&self) -> bool {
        self.availability == Availability::Active && self.health_percent > 0
    }
}

/// All members, and the sessions that have ended.
#[derive(Debug, Default)]
pub(crate) struct View {
    members: BTreeMap<Owner, Member>,
    /// The sessions whose lease the coordinator has acquired, which proves that they have ended.
    over: BTreeSet<Owner>,
}

impl View {
    pub(crate) fn new(members: impl IntoIterator<Item = Member>, over: BTreeSet<Owner>) -> Self {
        let members = members
            .into_iter()
            .map(|member| (member.owner.clone(), member));
        Self {
            members: members.collect(),
            over,
        }
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    pub(crate) fn member(&self, owner: &Owner) -> Option<&Member> {
        self.members.get(owner)
    }

    /// Returns the node through which the writes of a range pass, if exactly one claims that.
    pub(crate) fn primary(&self, range: Range) -> Option<&Owner> {
        let mut claimants = self
            .members()
            .filter(|member| member.primary.contains(&range));
        let first = claimants.next()?;
        claimants.next().is_none().then_some(&first.owner)
    }

    /// Returns whether a session is known to have ended, or its node has a later one.
    pub(crate) fn is_over(&self, owner: &Owner) -> bool {
        let has_later = |member: &Member| {
            member.owner.node.name == owner.node.name && member.owner.session > owner.session
        };
        self.over.contains(owner) || self.members.values().any(has_later)
    }

    pub(crate) fn has_opened(&self, owner: &Owner, range: Range, token: u64) -> bool {
        let member = self.members.get(owner);
        member.is_some_and(|member| member.open.get(&range) == Some(&token))
    }

    pub(crate) fn has_several_versions(&self) -> bool {
        let mut versions = self.members.values().map(|member| &member.version);
        let first = versions.next();
        versions.any(|version| Some(version) != first)
    }

    /// Returns the nodes that can get ranges: among those that accept ranges, the nodes with the
    /// newest version of the application.
    ///
    /// A version is as old as its oldest session. An old node that restarts during a rolling update
    /// therefore does not make its version the newest.
    pub(crate) fn candidates(&self) -> Vec<&Member> {
        let mut began: BTreeMap<&str, u64> = BTreeMap::new();
        for member in self.members.values() {
            let first = began.entry(&member.version).or_insert(u64::MAX);
            *first = (*first).min(member.owner.session);
        }
        let taking = self.members.values().filter(|member| member.takes_ranges());
        let taking: Vec<&Member> = taking.collect();
        let newest = taking.iter().map(|member| began[&*member.version]).max();
        let is_newest = |member: &&Member| Some(began[&*member.version]) == newest;
        taking.into_iter().filter(is_newest).collect()
    }
}
