//! Entities on several nodes, over loopback without TLS.

use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use treewarden_cluster::node::Key;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef};
use treewarden_cluster::{Node, NodeConfig};
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_entities::{Entities, Entity, EntityContext, Kind};
use treewarden_persistence::{Expected, NewEvent};
use treewarden_runtime::{Failure, Reply, System};
use treewarden_sharding::{Sharding, ShardingConfig, Stores};
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_volumes::{Volumes, VolumesConfig};

use crate::account::{Account, Msg};
use crate::measure::{Accounts, Workload, measure};
use crate::systems;

pub(crate) const CALLERS: u64 = 1000;
const EVENT: [u8; 100] = [7; 100];
const PATIENCE: Duration = Duration::from_secs(60);

/// Creates a temporary directory beside this program, and so on a disk.
pub(crate) fn data_directory() -> std::io::Result<tempfile::TempDir> {
    let beside = std::env::current_exe()?.with_file_name("");
    tempfile::TempDir::with_prefix_in("entities-", beside)
}

pub(crate) fn settings(name: &str, seed: Option<SocketAddr>) -> NodeConfig {
    NodeConfig::new("bench", name)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(seed)
}

/// Runs `CALLERS` concurrent callers. Each makes `each` sequential calls with its own number.
pub(crate) async fn callers<F>(
    each: u64,
    call: impl Fn(u64) -> F + Clone + Send + 'static,
) -> Result<(), Failure>
where
    F: Future<Output = Result<(), Failure>> + Send,
{
    let mut all = JoinSet::new();
    for caller in 0..CALLERS {
        let call = call.clone();
        all.spawn(async move {
            for _ in 0..each {
                call(caller).await?;
            }
            Ok(())
        });
    }
    all.join_all().await.into_iter().collect()
}

struct Member<M> {
    node: Arc<Node>,
    sharding: Sharding,
    entities: Entities<u64, M>,
    _tree: Tree,
}

/// Starts the nodes, and waits until each owns its share of the ranges.
async fn start<E: Entity<Key = u64, Msg: RemoteMessage>>(
    names: &[&str],
    folder: &tempfile::TempDir,
    make: fn(&Stores) -> E,
) -> Result<Vec<Member<E::Msg>>, Failure> {
    let mut members: Vec<Member<E::Msg>> = Vec::new();
    for &name in names {
        let system = System::new(name);
        let dir = folder.path().join(name);
        let seed = members.first().map(|first| first.node.local_addr());
        let node = Arc::new(Node::start(&system, settings(name, seed)).await?);
        let consensus = Consensus::new(
            node.clone(),
            ConsensusConfig::new([names[0]], dir.join("voter")),
        )?;
        let volumes = Volumes::new(
            node.clone(),
            VolumesConfig::new("bench", &consensus, dir.join("volumes")),
        );
        let sharding = Sharding::new(node.clone(), ShardingConfig::new("bench", &consensus))?;
        let app = Supervisor::one_for_one("bench")
            .child(consensus.child())
            .child(volumes.child());
        let stores = Stores::new(move |range| volumes.storage(range.to_string()));
        let own = stores.clone();
        let entities =
            sharding.kind_with_stores(Kind::new("accounts", move |_| make(&own)), &stores)?;
        let _tree = app.child(sharding.child()).start(&system).await?;
        members.push(Member {
            node,
            sharding,
            entities,
            _tree,
        });
    }
    until_settled(&members[0].sharding, names.len()).await?;
    Ok(members)
}

/// Waits until all nodes own ranges, and the assignment has stopped changing.
pub(crate) async fn until_settled(sharding: &Sharding, nodes: usize) -> Result<(), Failure> {
    let begun = Instant::now();
    let mut version = 0;
    while begun.elapsed() < PATIENCE {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let report = sharding.report();
        if report.nodes.len() == nodes && report.version == version {
            return Ok(());
        }
        version = report.version;
    }
    Err(Failure::msg("the ranges do not come to rest"))
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "bench/account";
    const VERSION: u32 = 1;
}

impl Accounts for Entities<u64, Msg> {
    async fn tell(&mut self, key: u64, msg: Msg) {
        Entities::tell(self, &key, msg).await.expect("it takes it");
    }
}

impl Accounts for RemoteRef<Msg> {
    async fn tell(&mut self, _: u64, msg: Msg) {
        RemoteRef::tell(self, msg).await.expect("it takes it");
    }
}

/// Measures the nanoseconds per tell from one node to the other in a two-node cluster.
pub(crate) async fn remote(system: systems::System, keys: u64) -> Result<f64, Failure> {
    let folder = data_directory()?;
    let members = start(&["a", "b"], &folder, |_| Account::default()).await?;
    let here = &members[0];
    let there = &members[1].node;
    if here.sharding.drain(PATIENCE).await > 0 {
        return Err(Failure::msg("some entities are not on the other node"));
    }
    there.expose("account", &there.system().spawn(Account::default()))?;
    let actor = here.node.remote::<Msg>(&there.id(), "account");
    Ok(match system {
        systems::System::Entities => {
            measure(here.entities.clone(), Workload::Remote, keys / 5).await
        }
        _ => measure(actor, Workload::Remote, keys / 5).await,
    })
}

struct Writer(Stores);

#[derive(Serialize, Deserialize)]
struct Write(Reply<()>);

impl RemoteMessage for Write {
    const NAME: &'static str = "bench/write";
    const VERSION: u32 = 1;
}

impl Entity for Writer {
    type Key = u64;
    type Msg = Write;
    type Error = Failure;

    async fn handle(
        &mut self,
        Write(reply): Write,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        let journal = self.0.journal(cx.key(), cx.token()).await?;
        journal
            .append(Expected::Any, &[NewEvent::new("written", 1, &EVENT)])
            .await?;
        reply.send(());
        Ok(())
    }
}

/// Measures the commands per second when their events are stored in volumes.
pub(crate) async fn durable(keys: u64) -> Result<f64, Failure> {
    let folder = data_directory()?;
    let members = start(&["a", "b", "c"], &folder, |stores| Writer(stores.clone())).await?;
    let entities = members[0].entities.clone();
    let call = move |key| {
        let entities = entities.clone();
        async move { Ok(entities.ask(&key, Write).timeout(PATIENCE).await?) }
    };
    callers(1, call.clone()).await?;
    let begun = Instant::now();
    let each = keys / 10 / CALLERS;
    callers(each, call).await?;
    Ok((each * CALLERS) as f64 / begun.elapsed().as_secs_f64())
}

/// Measures the baseline in events per second. Each batch has one event per caller, overwrites the
/// same blocks, and is synced once.
pub(crate) fn file(keys: u64) -> Result<f64, Failure> {
    let folder = data_directory()?;
    let file = File::create_new(folder.path().join("events"))?;
    let group = EVENT.repeat(CALLERS as usize);
    let begun = Instant::now();
    for _ in 0..keys / CALLERS {
        file.write_all_at(&group, 0)?;
        file.sync_data()?;
    }
    Ok(keys as f64 / begun.elapsed().as_secs_f64())
}
