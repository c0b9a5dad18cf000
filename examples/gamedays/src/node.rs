//! One node of the shop: its dashboard, its cluster membership, and its faults.

use std::{
    fs::OpenOptions,
    io::Write,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use treewarden::{
    chaos::{Chaos, Settings},
    cluster::{
        Node, NodeConfig,
        agent::Seed,
        node::{Key, Preset},
    },
    operate::{Listen, Operate},
    persistence::{Store, storage::Files},
    prelude::*,
};

use crate::{certificates, customers, neighbours, payments};

/// The name of the cluster.
pub(crate) const CLUSTER: &str = "gamedays";

/// Returns the seed file. Each node appends its address and reads those of the others.
pub(crate) fn seeds(dir: &Path) -> PathBuf {
    dir.join("seeds")
}

/// Returns the configuration of a node that reads these seed files.
pub(crate) fn config(name: &str, dir: &Path, seeds: &[PathBuf]) -> Result<NodeConfig, Failure> {
    Ok(NodeConfig::new(CLUSTER, name)
        .preset(Preset::Local)
        .key(Key::from_bytes([7; 32]))
        .credentials(certificates::of(dir, name)?)
        .seeds(seeds.iter().cloned().map(Seed::File)))
}

/// Runs a node until it is asked to stop. `page` is the port of its dashboard, and `dir` is the
/// directory that all nodes share.
pub(crate) async fn run(name: &str, page: u16, dir: &Path) -> Result<(), Failure> {
    let system = System::new(format!("shop-{name}"));
    let operate = Operate::attach(&system);
    // Only the dashboard needs a known port. Port 0 gives the probes and metrics any free one.
    let anywhere = SocketAddr::from(([127, 0, 0, 1], 0));
    let page = SocketAddr::from(([127, 0, 0, 1], page));
    operate.serve(Listen::from(anywhere).page(page))?;
    // These settings suit an exercise. A real service calls `Settings::from_env`.
    let chaos = Chaos::attach(&system, Settings::on());

    let seeds = seeds(dir);
    let config = config(name, dir, std::slice::from_ref(&seeds))?;
    // `gated` and `node` together let faults cut, delay and throttle the links of this node.
    let node = Node::start(&system, chaos.gated(config)).await?;
    chaos.node(&node);
    let mut seed_file = OpenOptions::new().append(true).open(seeds)?;
    writeln!(seed_file, "{}", node.local_addr())?;

    // These register custom faults. `storage` exposes the store to disk faults.
    neighbours::offer(&chaos, dir)?;
    certificates::offer(&chaos, dir);
    let store = Store::open(chaos.storage("orders", Files::at(dir.join(name)))).await?;
    let payments = payments::workers(&system, &chaos)?;
    // The experiments crash workers on purpose, so the supervisor tolerates many restarts.
    let tree = Supervisor::one_for_one("shop")
        .intensity(1000, Duration::from_secs(10))
        .child(payments)
        .start(&system)
        .await?;
    // The customers look up the payment workers in the tree, so they are added after its start.
    let customers = customers::child(&operate, &chaos, &tree, &store)?;
    tree.start_child(customers).await?;
    // The supervising process waits for this line before it considers the node ready.
    println!("{name} is open");

    // The node and the store are closed even if the tree has failed.
    let ended = tree.run_until(treewarden::supervisor::terminated()).await;
    node.shutdown().await;
    store.close().await?;
    ended?;
    Ok(())
}
