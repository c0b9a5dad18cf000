//! Keeps a suspect from costing a cluster its majority.
//!
//! A suspect runs in a turn, which needs all voters and replicas, and a lease in the Raft store.
//! An aborting node also sends its suspects to its peers, in case it can no longer write.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;
use treewarden_base::join::join_all;
use treewarden_base::lease::{LeaseError, Token};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::internal::Server;
use treewarden_consensus::VoterState;
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use super::peers::{Announced, Peers};
use crate::base::Range;
use crate::node::{AGREEMENT_TIMEOUT, TAKEN, TURN_MAX};
use crate::protocol::{Notice, Record, Suspect};

/// How long a node keeps the notice of an aborting node, in case it gets that node's range.
const NOTICE_KEPT: Duration = Duration::from_secs(120);

impl Peers {
    /// Returns the name of the lease, and of the actor that receives notices.
    fn quarantine_name(&self) -> String {
        format!("app/{}/quarantine", self.app)
    }

    pub(crate) fn suspects_child(self: Arc<Self>, on_start: fn() -> io::Result<()>) -> Child {
        Child::task("$quarantine", move |cx| {
            let peers = self.clone();
            let name = self.quarantine_name();
            async move {
                let announced = peers.announced.clone();
                let server = Server::new(move |notice| receive(&announced, notice));
                let _serving = server.expose(&peers.node, &name, &name)?;
                on_start()?;
                cx.ready();
                cx.cancelled().await;
                Ok::<_, Failure>(())
            }
        })
    }

    pub(super) fn take_announced(&self, range: Range) -> Vec<Suspect> {
        let mut announced = self.announced.locked();
        let taken = announced.extract_if(.., |notice| notice.1 == range);
        taken
            .filter(|notice| notice.0.elapsed() < NOTICE_KEPT)
            .map(|notice| notice.2)
            .collect()
    }

    pub(super) async fn release_lease(&self, token: Token) {
        let leases = self.authority.leases();
        let me = self.node.id().name;
        let _ = leases
            .release(&self.quarantine_name(), me.as_str(), token)
            .await;
    }

    pub(super) async fn acquire_lease(&self) -> Result<Token, String> {
        if let Some(node) = self.missing_node().await? {
            return Err(format!(
                "the cluster cannot risk another node until {node} is back or removed"
            ));
        }
        let leases = self.authority.leases();
        let me = self.node.id().name;
        let name = self.quarantine_name();
        let acquired = leases.acquire(&name, me.as_str(), TURN_MAX).await;
        acquired.map_err(|error| match error {
            LeaseError::Held => TAKEN.into(),
            other => other.to_string(),
        })
    }

    /// Returns a voter or a holder of a replica that does not take part.
    async fn missing_node(&self) -> Result<Option<String>, String> {
        let Some(raft) = self.authority.raft() else {
            return Ok(None);
        };
        let raft = raft.report().await.map_err(|error| error.to_string())?;
        let is_present =
            |state: &VoterState| matches!(state, VoterState::Leads | VoterState::Follows { .. });
        if let Some(voter) = raft
            .voters
            .into_iter()
            .find(|voter| !is_present(&voter.state))
        {
            return Ok(Some(voter.node));
        }
        let Some(volumes) = &self.volumes else {
            return Ok(None);
        };
        let volumes = volumes.report().await.volumes.into_values();
        let mut replicas = volumes.flat_map(|volume| volume.copies);
        Ok(replicas.find_map(|(node, lag)| lag.is_none().then_some(node)))
    }

    pub(super) async fn send_notice(&self, range: Range, suspect: &Suspect) {
        let mut peers = self.node.members();
        let suspect = &Bytes::from(suspect.encode());
        peers.retain(|peer| peer.state.is_reachable());
        let name = &self.quarantine_name();
        let asks = peers.into_iter().map(|peer| async move {
            let server = self.node.remote(&peer.id, name);
            let ask = server.ask(|reply| Notice(range, suspect.clone(), reply));
            ask.timeout(AGREEMENT_TIMEOUT).await
        });
        join_all(asks).await;
    }
}

fn receive(announced: &Announced, notice: Notice) {
    let Notice(range, suspect, reply) = notice;
    if let Ok(suspect) = Suspect::decode(Suspect::NAME, 1, &suspect) {
        let doing = if suspect.has_aborted {
            "aborting"
        } else {
            "allocating much memory"
        };
        tracing::warn!(
            target: "treewarden::app",
            what = %suspect.subject, "another node is {doing} inside this work"
        );
        let mut announced = announced.locked();
        announced.retain(|notice| notice.0.elapsed() < NOTICE_KEPT);
        announced.push((Instant::now(), range, suspect));
        drop(announced);
        reply.send(());
    }
}
