//! Three Treewarden voters, and a fourth node that runs the clients.

use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_consensus::{ConsensusError, VoterReport, VoterState};
use treewarden_tests::nodes::{Cluster, Hosts, Said};
use treewarden_tests::voters::{Part, VOTERS};

use crate::load::{Client, Kind, Outcome, timed};

const READY_WITHIN: Duration = Duration::from_secs(30);

pub(crate) struct Treewarden {
    cluster: Cluster,
    clients: Part,
}

impl Treewarden {
    pub(crate) async fn start() -> Outcome<Self> {
        let program = std::env::current_exe()?.display().to_string();
        let hosts = Hosts::Loopback { nodes: 4 };
        let mut cluster = Cluster::new(hosts, vec![program, "--node".into()], "consensus-bench")?;
        for voter in 0..VOTERS.len() {
            cluster.start(voter)?;
            let is_up = |said: &Said| matches!(said, Said::Started { .. });
            let is_up = cluster.watch_until(READY_WITHIN, |log| {
                log.iter()
                    .any(|line| line.node == voter && is_up(&line.said))
            });
            if !is_up {
                return Err("a voter did not start".into());
            }
        }
        let clients = Part::start(&cluster.settings(VOTERS.len())).await;
        let clients = clients.map_err(|why| why.to_string())?;
        let begun = Instant::now();
        while let Err(error) = clients.consensus.put("ready", "yes").await {
            if begun.elapsed() > READY_WITHIN {
                return Err(error.into());
            }
        }
        Ok(Self { cluster, clients })
    }

    pub(crate) fn clients(&self, count: usize) -> Vec<TreewardenClient> {
        let client = |number: usize| TreewardenClient {
            consensus: self.clients.consensus.clone(),
            leases: self.clients.consensus.leases(),
            name: format!("bench/{number}"),
        };
        (0..count).map(client).collect()
    }

    async fn leader(&self) -> Outcome<usize> {
        let leader = self.clients.consensus.report().await?.leader;
        let leader = leader.ok_or("there is no leader")?;
        let place = VOTERS.iter().position(|voter| *voter == leader);
        place.ok_or_else(|| "the leader is none of the voters".into())
    }

    /// Kills the leader, and returns how long writes were unavailable. Restarts it afterwards.
    pub(crate) async fn failover(&mut self) -> Outcome<Duration> {
        let leader = self.leader().await?;
        let begun = Instant::now();
        self.cluster.kill(leader)?;
        while self
            .clients
            .consensus
            .put("failover", [7; 64])
            .await
            .is_err()
        {
            if begun.elapsed() > READY_WITHIN {
                return Err("there is no new leader".into());
            }
        }
        let took = begun.elapsed();
        self.cluster.start(leader)?;
        let begun = Instant::now();
        // Wait until the restarted voter has caught up. Otherwise it could not be elected, and the
        // next failover would measure a cluster of two voters.
        let is_late = |voter: &VoterReport| match voter.state {
            VoterState::Follows { behind } => behind > 0,
            _ => false,
        };
        while !self
            .clients
            .consensus
            .report()
            .await
            .is_ok_and(|report| report.is_healthy() && !report.voters.iter().any(is_late))
        {
            if begun.elapsed() > READY_WITHIN {
                return Err("the old leader did not come back".into());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok(took)
    }

    pub(crate) fn processes(&self) -> Vec<u32> {
        (0..VOTERS.len())
            .filter_map(|voter| self.cluster.pid(voter))
            .collect()
    }
}

pub(crate) struct TreewardenClient {
    consensus: treewarden_consensus::Consensus,
    leases: Arc<dyn treewarden_base::lease::Lease>,
    name: String,
}

const TTL: Duration = Duration::from_secs(60);

impl Client for TreewardenClient {
    async fn ask(&mut self, kind: Kind) -> Outcome<Duration> {
        match kind {
            Kind::Put => {
                let put = self.consensus.put(&self.name, [7; 64]);
                let (put, took): (Result<u64, ConsensusError>, _) = timed(put).await;
                put?;
                Ok(took)
            }
            Kind::Lease | Kind::Renew => {
                let acquire = self.leases.acquire(&self.name, "bench", TTL);
                let (token, took) = timed(acquire).await;
                let token = token?;
                if kind == Kind::Lease {
                    self.leases.release(&self.name, "bench", token).await?;
                }
                Ok(took)
            }
            Kind::Failover | Kind::Idle => Err("that is no question".into()),
        }
    }
}
