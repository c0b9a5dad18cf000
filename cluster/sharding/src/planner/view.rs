//! What is known of the nodes, as they say it themselves.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use crate::table::{Owner, Range};

/// What a node wants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Standing {
    /// It takes ranges.
    Active,
    /// It keeps what it has, and gets nothing new.
    Cordoned,
    /// It is to be emptied.
    Draining,
}

/// One node with a session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) owner: Owner,
    pub(crate) standing: Standing,
    /// Of its application.
    pub(crate) version: String,
    pub(crate) zone: String,
    /// How much it wants to do beside others, from 0 to 100.
    pub(crate) health_percent: u8,
    /// What it has, and by which tokens.
    pub(crate) open: HashMap<Range, u64>,
    /// Messages a second, where there are any.
    pub(crate) busy: HashMap<Range, f32>,
    /// Ranges whose state it has on its own disk, whoever owns them.
    pub(crate) near: BTreeSet<Range>,
    /// Ranges whose store it refuses to open. `None` for a node of an earlier release, which would
    /// start such a range empty. It is sent as the last field of the status.
    #[serde(skip)]
    pub(crate) refused: Option<BTreeSet<Range>>,
}

impl Member {
    pub(crate) fn is_to_be_emptied(&self) -> bool {
        self.standing == Standing::Draining || self.health_percent == 0
    }

    pub(crate) fn refuses(&self, range: Range) -> bool {
        self.refused
            .as_ref()
            .is_some_and(|refused| refused.contains(&range))
    }

    pub(super) fn takes_ranges(&self) -> bool {
        self.standing == Standing::Active && self.health_percent > 0
    }
}

/// All of them.
#[derive(Debug, Default)]
pub(crate) struct View {
    members: BTreeMap<Owner, Member>,
    /// Sessions that are over for certain.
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

    /// Returns whether `member` is expected to find the store of a range. A node that cannot report
    /// a missing store is trusted only while no other node reports one.
    pub(crate) fn finds_store(&self, member: &Member, range: Range) -> bool {
        match member.refused {
            Some(_) => !member.refuses(range),
            None => !self.members().any(|other| other.refuses(range)),
        }
    }

    /// Whether this session can own nothing any more: it was found so, or its node has a later one.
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

    /// Who can be given something: nodes of the version that came last, if there are any, or else all that take ranges.
    ///
    /// A version came when the oldest session with it began. So an old node that restarts in the middle of an update changes nothing.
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
