//! The cluster side of a node.

use std::net::SocketAddr;
use std::sync::Mutex;

use treewarden::cluster::NodeConfig;
use treewarden::cluster::node::Key;
use treewarden::cluster::transport::{Credentials, Direction, Gate, Impairment};
use treewarden::consensus::Consensus;
use treewarden::prelude::Failure;
use treewarden::sharding::Sharding;
use treewarden::volumes::Volumes;

use treewarden_tests::nodes::NodeSettings;

pub(crate) const VOTERS: [&str; 3] = ["n00", "n01", "n02"];

/// The links of a node, which the driver can break.
pub(crate) struct Network {
    gate: Gate,
    broken_links: Mutex<Vec<(SocketAddr, Direction)>>,
}

impl Network {
    /// Returns the network, and the configuration of a node that uses it.
    pub(crate) fn new(settings: &NodeSettings) -> Result<(Self, NodeConfig), Failure> {
        let gate = Gate::new();
        let config = NodeConfig::new("lab", &settings.name)
            .listen(settings.listen)
            .seeds(settings.seeds.iter().copied())
            .key(Key::from_file(settings.dir.join("gossip.key"))?)
            .credentials(Credentials::from_dir(&settings.dir, &settings.name)?)
            .gate(gate.clone());
        let broken_links = Mutex::default();
        Ok((Self { gate, broken_links }, config))
    }

    pub(crate) fn cut(&self, incoming: &[SocketAddr], outgoing: &[SocketAddr]) {
        let mut broken = self.broken_links.lock().expect("no holder panics");
        for (peer, direction) in broken.drain(..) {
            self.gate.impair(peer, direction, Impairment::default());
        }
        broken.extend(incoming.iter().map(|peer| (*peer, Direction::In)));
        broken.extend(outgoing.iter().map(|peer| (*peer, Direction::Out)));
        let cut = Impairment {
            is_cut: true,
            ..Impairment::default()
        };
        for (peer, direction) in &*broken {
            self.gate.impair(*peer, *direction, cut);
        }
    }
}

/// Returns what keeps a cluster of this many nodes from being fully replicated.
pub(crate) async fn problems(
    consensus: Option<&Consensus>,
    volumes: Option<&Volumes>,
    sharding: &Sharding,
    nodes: usize,
) -> Vec<String> {
    let mut problems = Vec::new();
    if let Some(consensus) = consensus {
        match consensus.report().await {
            Ok(voters) if voters.is_healthy() => {}
            Ok(voters) => problems.push(format!("voters: {voters}")),
            Err(error) => problems.push(format!("voters: {error}")),
        }
    }
    if let Some(volumes) = volumes {
        let report = volumes.report().await;
        let mut volumes = report.volumes.values();
        if report.volumes.is_empty()
            || !volumes.all(|volume| {
                volume.leader.is_some() && !volume.is_changing && volume.missing() == 0
            })
        {
            problems.push(format!("volumes: {report}"));
        }
    }
    let ranges = sharding.report();
    if !ranges.has_session || ranges.unowned > 0 || ranges.nodes.len() < nodes {
        problems.push(format!("ranges: {ranges}"));
    }
    problems
}
