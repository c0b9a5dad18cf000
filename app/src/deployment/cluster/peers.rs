//! [`Peers`]: the services through which a node works with the others, and its agreement.

use std::sync::{Arc, Mutex, Weak};

use futures_util::future::BoxFuture;
use tokio::time::{Instant, sleep_until};
use treewarden_base::lease::Token;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{MemberInfo, State};
use treewarden_runtime::Failure;
use treewarden_sharding::{Authority, Sharding};
use treewarden_volumes::Volumes;

use super::entity_types::ReleaseTypes;
use crate::base::{Formats, Layout, Range};
use crate::node::{Agreement, Profile, Shared, TURN_MAX};
use crate::protocol::Suspect;

/// The suspects that other nodes have announced, each with the time and its range.
pub(super) type Announced = Mutex<Vec<(Instant, Range, Suspect)>>;

pub(crate) struct Peers {
    pub(super) app: String,
    pub(crate) node: Arc<Node>,
    pub(crate) authority: Arc<dyn Authority>,
    pub(crate) sharding: Sharding,
    pub(crate) volumes: Option<Volumes>,
    pub(super) formats: Formats,
    /// Whether the database has stores. The service is then not new, even if its Raft store is.
    pub(super) has_data: bool,
    pub(super) announced: Arc<Announced>,
    pub(super) types: ReleaseTypes,
}

impl Peers {
    /// Returns a few alive members, whose names follow that of this node.
    pub(super) fn neighbors(&self) -> Vec<MemberInfo> {
        let mut members = self.node.members();
        members.retain(|member| member.state == State::Alive);
        let own = self.node.id().name;
        members.sort_by_key(|member| (member.id.name < own, member.id.name.clone()));
        members.truncate(treewarden_cluster::NEIGHBORS);
        members
    }
}

pub(super) const PROFILE: Profile = Profile {
    layout: Layout::StorePerRange,
    // Each suspect needs a lease, so more of them would slow a failover.
    defers_done: false,
    records_cancelled_calls: true,
    leases_slots: true,
    short_turn: TURN_MAX,
    limits_admission: true,
    drains_commands: false,
    repeats_calls: true,
};

/// Agrees through the authority. Only the app's children keep the node alive.
pub(super) struct ClusterAgreement(pub(super) Weak<Peers>);

impl Agreement for ClusterAgreement {
    fn owner(&self, range: Range) -> String {
        let peers = self.0.upgrade();
        let owner = peers.and_then(|peers| peers.sharding.locate(&range.key()).owner);
        owner.map_or_else(|| "no node".into(), |node| format!("node {node}"))
    }

    fn failover(&self, range: Range) -> BoxFuture<'static, ()> {
        match self.0.upgrade() {
            Some(peers) => peers.sharding.failover(range.0),
            None => Box::pin(std::future::pending()),
        }
    }

    fn until_exclusive(&self, range: Range) -> BoxFuture<'static, ()> {
        let peers = self.0.upgrade();
        match peers.and_then(|peers| peers.sharding.exclusive_at(range.0)) {
            Some(at) => Box::pin(sleep_until(at)),
            None => Box::pin(std::future::ready(())),
        }
    }

    fn expects_owners(&self) -> bool {
        let peers = self.0.upgrade();
        peers.is_some_and(|peers| peers.sharding.is_running())
    }

    fn upgrade_formats<'a>(
        &'a self,
        _: &'a Shared,
        ignored: &'a [&str],
    ) -> BoxFuture<'a, Result<Option<String>, Failure>> {
        Box::pin(async move {
            let peers = self.0.upgrade();
            let peers = peers.ok_or_else(|| Failure::msg("the node has stopped"))?;
            peers.upgrade_formats(ignored).await
        })
    }

    fn take_turn(&self) -> BoxFuture<'_, Result<Option<Token>, String>> {
        Box::pin(async move {
            let peers = self.0.upgrade().ok_or("the node is stopping")?;
            peers.acquire_lease().await.map(Some)
        })
    }

    fn end_turn(&self, lease: Token) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            if let Some(peers) = self.0.upgrade() {
                peers.release_lease(lease).await;
            }
        })
    }

    fn announce<'a>(&'a self, range: Range, suspect: &'a Suspect) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            if let Some(peers) = self.0.upgrade() {
                peers.send_notice(range, suspect).await;
            }
        })
    }

    fn take_announced(&self, range: Range) -> Vec<Suspect> {
        let peers = self.0.upgrade();
        peers.map_or_else(Vec::new, |peers| peers.take_announced(range))
    }
}
