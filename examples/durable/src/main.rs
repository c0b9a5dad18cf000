//! Durable counters on a cluster of three nodes: the program that
//! `ops/operate/deploy/kubernetes.yaml` runs.
//!
//! `POST /counters/KEY` increments a counter and returns the total once a majority of the replicas
//! has it on disk. `GET /counters/KEY` returns the total. All configuration comes from the
//! environment variables in the manifest.

use std::{env, net::SocketAddr, path::PathBuf, process::ExitCode, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{Path, State},
    routing::get,
};
use serde::{Deserialize, Serialize};
use treewarden::{
    cluster::{Node, NodeConfig, remote::RemoteMessage},
    config::{Config, Sources},
    consensus::{Consensus, ConsensusConfig},
    entities::{Entities, Kind},
    operate::{self, Listen, Operate, logs::Logs},
    persistence::actor::{CodecError, StateEffects, StateStored, Stored},
    prelude::*,
    sharding::{Sharding, ShardingConfig, Stores},
    supervisor::run,
    volumes::{Volumes, VolumesConfig},
};

const NAME: &str = "shop";

/// The variables `SHOP__*`. None has a default, so that data never goes to an unplanned place.
#[derive(Serialize, Deserialize)]
struct Settings {
    /// The directory for this node's replicas.
    volumes: PathBuf,
    volume_count: u16,
    listen: SocketAddr,
    probes: SocketAddr,
    dashboard: SocketAddr,
}

/// Runs a node until it receives `SIGTERM`.
#[tokio::main]
async fn main() -> ExitCode {
    let mut logs = None; // Dropping it flushes the log, so it must outlive the tree.
    run(async {
        logs = Some(Logs::builder(NAME).levels("info")?.install()?);
        start().await
    })
    .await
}

/// Assembles the node, and starts its supervision tree.
async fn start() -> Result<Tree, Failure> {
    let settings: Config<Settings> = Sources::new().env("SHOP").read()?;
    let node_config = env::var("NODE_CONFIG")
        .map_err(|error| Failure::permanent(format!("failed to read NODE_CONFIG: {error}")))?;

    let system = System::new(NAME);
    // The edge counts the HTTP requests, and makes the node unready when it starts to shut down.
    let edge = Operate::attach(&system).edge(NAME);
    let node = Arc::new(Node::start(&system, NodeConfig::from_toml(&node_config)?).await?);
    let consensus = Consensus::new(node.clone(), ConsensusConfig::of(&node)?)?;
    let volumes = VolumesConfig::new(NAME, &consensus, &settings.volumes);
    let volumes = Volumes::new(node.clone(), volumes.volumes(settings.volume_count));
    let sharding = Sharding::new(node.clone(), ShardingConfig::new(NAME, &consensus))?;

    // Each range of counters has its own store in a replicated folder, which the range's next owner
    // can open on another node.
    let storage = volumes.clone();
    let stores = Stores::new(move |range| storage.storage(format!("counters/{range}")));
    let kind = Kind::state_stored_in("counters", stores.by_shard(), |_key: String, _init| async {
        Ok(Counter)
    });
    let routes = Router::new()
        .route("/counters/{key}", get(total).post(increment))
        .with_state(sharding.kind_with_stores(kind, &stores)?);
    let http = edge.child("http", settings.listen, move |_| {
        std::future::ready(Ok(routes.clone()))
    });

    // Children stop in reverse order: requests drain first, and the probes respond until the end.
    let probes = Listen::from(settings.probes).page(settings.dashboard);
    let tree = Supervisor::one_for_one(NAME)
        .intensity(10, Duration::from_secs(10))
        .child(operate::child(probes))
        .child(retire_on_shutdown(node))
        .child(consensus.child())
        .child(volumes.child())
        .child(sharding.child())
        .child(http);
    Ok(tree.start(&system).await?)
}

/// Leaves the cluster when the tree stops, so that the other nodes need not detect a failure.
fn retire_on_shutdown(node: Arc<Node>) -> Child {
    let child = Child::task("node", move |cx| {
        let node = node.clone();
        async move {
            cx.ready();
            cx.cancelled().await;
            node.retire(Duration::from_secs(10)).await;
            Ok::<_, Failure>(())
        }
    });
    child.shutdown(Shutdown::Timeout(Duration::from_secs(30)))
}

type Counters = State<Entities<String, Command>>;

async fn increment(State(counters): Counters, Path(key): Path<String>) -> Result<String, AskError> {
    Ok(counters.ask(&key, Command::Increment).await?.to_string())
}

async fn total(State(counters): Counters, Path(key): Path<String>) -> Result<String, AskError> {
    Ok(counters.ask(&key, Command::Total).await?.to_string())
}

#[derive(Serialize, Deserialize)]
enum Command {
    Increment(Reply<u64>),
    Total(Reply<u64>),
}

impl RemoteMessage for Command {
    const NAME: &'static str = "counter";
    const VERSION: u32 = 1;
}

struct Counter;

impl StateStored for Counter {
    type Msg = Command;
    type State = Count;
    type Error = Failure;

    async fn handle(
        &mut self,
        command: Command,
        &Count(count): &Count,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        match command {
            Command::Increment(reply) => {
                cx.persist(Count(count + 1));
                cx.reply(reply, count + 1);
            }
            Command::Total(reply) => cx.reply(reply, count),
        }
        Ok(())
    }
}

#[derive(Clone, Default)]
struct Count(u64);

impl Stored for Count {
    fn format(&self) -> (&'static str, u32) {
        ("count", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_name: &str, _version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}
