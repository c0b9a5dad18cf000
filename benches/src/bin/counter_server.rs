//! The server of the `counter` benchmark: a durable counter by key behind HTTP, assembled by hand.
//!
//! Without its call of `Postgres::store`, this file also builds with the release 8f7e94e. The
//! arguments are `DIR PORT NODE NODES TYPES [POSTGRES_URL SCHEMA]`. `NODES` is 0 for one plain
//! store. Node `n` serves HTTP on `PORT + n`, and the cluster on `PORT + 10 + n`.

use std::net::SocketAddr;
use std::path::Path as FilePath;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Path;
use axum::routing::post;
use axum::serve::ListenerExt;
use serde::{Deserialize, Serialize};
use treewarden::cluster::node::Key;
use treewarden::cluster::remote::RemoteMessage;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::consensus::{Consensus, ConsensusConfig};
use treewarden::entities::{Entities, Kind};
use treewarden::persistence::Store;
use treewarden::persistence::actor::{CodecError, StateEffects, StateStored, Stored};
use treewarden::persistence::storage::{Files, Postgres};
use treewarden::prelude::*;
use treewarden::sharding::{Sharding, ShardingConfig, Stores};
use treewarden::volumes::{Volumes, VolumesConfig};

struct Counter;

#[derive(Serialize, Deserialize)]
enum Msg {
    Add(Reply<u64>),
    Reminder,
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "counter";
    const VERSION: u32 = 1;
}

impl From<()> for Msg {
    fn from((): ()) -> Self {
        Self::Reminder
    }
}

#[derive(Clone, Default)]
struct Total(u64);

impl Stored for Total {
    fn format(&self) -> (&'static str, u32) {
        ("total", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend(self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

impl StateStored for Counter {
    type Msg = Msg;
    type State = Total;
    type Error = Failure;

    async fn handle(
        &mut self,
        msg: Msg,
        total: &Total,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        if let Msg::Add(reply) = msg {
            cx.persist(Total(total.0 + 1));
            cx.reply(reply, total.0 + 1);
        }
        Ok(())
    }
}

/// The URL and the schema.
type Database = Option<(String, String)>;

fn loopback(port: u16) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], port))
}

fn routes(counters: Entities<String, Msg>) -> Router {
    let add = async move |Path(key): Path<String>| {
        let total = counters.ask(&key, Msg::Add).await?;
        Ok::<_, AskError>(total.to_string())
    };
    Router::new().route("/counters/{key}", post(add))
}

async fn single(dir: &FilePath, database: Database) -> Result<(Tree, Router), Failure> {
    let store = match database {
        Some((url, schema)) => Store::open(Postgres::at(url).schema(&schema)).await?,
        None => Store::open(Files::at(dir)).await?,
    };
    let kind = Kind::state_stored("counters", &store, |_: String, _| async { Ok(Counter) });
    let (counters, child) = kind.child();
    let tree = Supervisor::one_for_one("app").child(child);
    Ok((tree.start(&System::new("single")).await?, routes(counters)))
}

async fn node(
    dir: &FilePath,
    port: u16,
    (number, nodes): (u16, u16),
    types: u16,
    database: Database,
) -> Result<(Tree, Router), Failure> {
    let name = format!("n{number}");
    let system = System::new(name.as_str());
    let dir = dir.join(&name);
    let others = (0..nodes).filter(|other| *other != number);
    let config = NodeConfig::new("bench", name)
        .listen(loopback(port + 10 + number))
        .seeds(others.map(|other| loopback(port + 10 + other)))
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback();
    let node = Arc::new(Node::start(&system, config).await?);
    let voters = (0..nodes).map(|voter| format!("n{voter}"));
    let config = ConsensusConfig::new(voters, dir.join("consensus"));
    let consensus = Consensus::new(node.clone(), config)?;
    let mut tree = Supervisor::one_for_one("app").child(consensus.child());
    let stores = match database {
        Some((url, schema)) => Stores::new(move |range| {
            Postgres::at(&*url)
                .schema(&schema)
                .store(format!("ranges/{range}"))
        }),
        None => {
            let config = VolumesConfig::new("bench", &consensus, dir.join("volumes"));
            let volumes = Volumes::new(node.clone(), config);
            tree = tree.child(volumes.child());
            Stores::new(move |range| volumes.storage(format!("ranges/{range}")))
        }
    };
    let sharding = Sharding::new(node, ShardingConfig::new("bench", &consensus))?;
    let mut first = None;
    for number in 0..types {
        let new = |_: String, _| async { Ok(Counter) };
        let kind = Kind::state_stored_in(format!("counters{number}"), stores.by_shard(), new);
        let counters = sharding.kind_with_stores(kind, &stores)?;
        if types > 1 {
            sharding.reminders::<_, _, ()>(&counters, &stores);
        }
        first.get_or_insert(counters);
    }
    let tree = tree.child(sharding.child()).start(&system).await?;
    let draining = sharding.clone();
    let reporting = sharding;
    let drain = async move || draining.drain(Duration::from_secs(60)).await.to_string();
    let owners = async move || {
        let report = reporting.report();
        let settled = report.nodes.values().filter(|node| node.arriving == 0);
        format!("{} {}", settled.count(), report.version)
    };
    let routes = routes(first.ok_or(Failure::msg("TYPES is 0"))?)
        .route("/drain", post(drain))
        .route("/owners", post(owners));
    Ok((tree, routes))
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let [dir, port, number, nodes, types, database @ ..] = &args[..] else {
        return Err(Failure::msg("the `counter` benchmark starts this program"));
    };
    let port = port.parse()?;
    let number = number.parse()?;
    let nodes = nodes.parse()?;
    let database = match database {
        [url, schema] => Some((url.clone(), schema.clone())),
        _ => None,
    };
    let (_tree, routes) = match nodes {
        0 => single(dir.as_ref(), database).await?,
        _ => {
            node(
                dir.as_ref(),
                port,
                (number, nodes),
                types.parse()?,
                database,
            )
            .await?
        }
    };
    let listener = tokio::net::TcpListener::bind(loopback(port + number)).await?;
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    Ok(axum::serve(listener, routes).await?)
}
