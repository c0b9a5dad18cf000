//! A state-stored counter on three nodes in one process, under `App` and assembled by hand.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Stored};
use treewarden::cluster::node::ConsensusSettings;
use treewarden::cluster::remote::RemoteMessage;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::consensus::{Consensus, ConsensusConfig};
use treewarden::entities::Kind;
use treewarden::persistence::actor::{StateEffects, StateStored};
use treewarden::prelude::*;
use treewarden::sharding::{Sharding, ShardingConfig, Stores};
use treewarden::volumes::{Volumes, VolumesConfig};

use crate::cluster::{CALLERS, callers, data_directory, settings, until_settled};

pub(crate) const NAMES: [&str; 3] = ["a", "b", "c"];
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter {
    total: u64,
}

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self, n: u64) -> u64 {
        self.total += n;
        self.total
    }
}

struct ByHand;

#[derive(Serialize, Deserialize)]
struct Add(u64, Reply<u64>);

impl RemoteMessage for Add {
    const NAME: &'static str = "bench/add";
    const VERSION: u32 = 1;
}

impl StateStored for ByHand {
    type Msg = Add;
    type State = Counter;
    type Error = Failure;

    async fn handle(
        &mut self,
        Add(n, reply): Add,
        counter: &Counter,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        let total = counter.total + n;
        cx.persist(Counter { total });
        cx.reply(reply, total);
        Ok(())
    }
}

pub(crate) fn node_config(
    name: &str,
    seed: Option<SocketAddr>,
    dir: &Path,
) -> Result<NodeConfig, Failure> {
    let voters = ConsensusSettings::new(NAMES, dir.join("consensus"))?;
    Ok(settings(name, seed).consensus(voters))
}

/// Returns the commands per second.
async fn measure<F>(
    keys: u64,
    call: impl Fn(u64) -> F + Clone + Send + 'static,
) -> Result<f64, Failure>
where
    F: Future<Output = Result<(), Failure>> + Send,
{
    callers(1, call.clone()).await?;
    let begun = Instant::now();
    let each = keys / 2 / CALLERS;
    callers(each, call).await?;
    Ok((each * CALLERS) as f64 / begun.elapsed().as_secs_f64())
}

pub(crate) async fn with_app(keys: u64) -> Result<f64, Failure> {
    let data = data_directory()?;
    let mut seed = None;
    let mut nodes = Vec::new();
    for name in NAMES {
        let system = System::new(name);
        let dir = data.path().join(name);
        let config = AppConfig::new("bench").node(node_config(name, seed, &dir)?);
        let mut app = App::open(&system, config.data_dir(dir)).await?;
        seed = app.node().map(|node| node.local_addr());
        let sharding = app.sharding().cloned().expect("it is a cluster");
        let counters = app.entities::<Counter>()?;
        let tree = Supervisor::one_for_one("bench").child(app.child());
        nodes.push((counters, sharding, tree.start(&system).await?));
    }
    until_settled(&nodes[0].1, NAMES.len()).await?;
    let counters = nodes[0].0.clone();
    measure(keys, move |key| {
        let add = counters.of(key).add(1);
        async move { Ok(add.await.map(drop)?) }
    })
    .await
}

pub(crate) async fn by_hand(keys: u64) -> Result<f64, Failure> {
    let data = data_directory()?;
    let mut seed = None;
    let mut nodes = Vec::new();
    for name in NAMES {
        let system = System::new(name);
        let dir = data.path().join(name);
        let node = Arc::new(Node::start(&system, node_config(name, seed, &dir)?).await?);
        seed = Some(node.local_addr());
        let consensus = Consensus::new(node.clone(), ConsensusConfig::of(&node)?)?;
        let config = VolumesConfig::new("bench", &consensus, dir.join("volumes"));
        let volumes = Volumes::new(node.clone(), config);
        let sharding = Sharding::new(node, ShardingConfig::new("bench", &consensus))?;
        let tree = Supervisor::one_for_one("bench")
            .child(consensus.child())
            .child(volumes.child());
        let stores = Stores::new(move |range| volumes.storage(format!("ranges/{range}")));
        let new = |_: u64, _| async { Ok(ByHand) };
        let kind = Kind::state_stored_in("counters", stores.by_shard(), new);
        let counters = sharding.kind_with_stores(kind, &stores)?;
        let tree = tree.child(sharding.child()).start(&system).await?;
        nodes.push((counters, sharding, tree));
    }
    until_settled(&nodes[0].1, NAMES.len()).await?;
    let counters = nodes[0].0.clone();
    measure(keys, move |key| {
        let counters = counters.clone();
        async move {
            let add = counters.ask(&key, |reply| Add(1, reply));
            Ok(add.timeout(TIMEOUT).await.map(drop)?)
        }
    })
    .await
}
