//! The cluster set-up: membership, the Raft store, replicated storage and sharding.

use std::{net::SocketAddr, sync::Arc};

use treewarden::cluster::remote::RemoteMessage;
use treewarden::cluster::{Node, NodeConfig, node::Key, transport::Credentials};
use treewarden::consensus::{Consensus, ConsensusConfig};
use treewarden::sharding::{Sharding, ShardingConfig, Stores};
use treewarden::volumes::{Volumes, VolumesConfig};
use treewarden::{entities::Kind, persistence::actor::PersistentOptions, prelude::*};

use crate::http::Items;
use crate::item::{Item, ItemMsg};

impl RemoteMessage for ItemMsg {
    const NAME: &'static str = "stockroom/item";
    const VERSION: u32 = 1;
}

pub(crate) fn localhost(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

/// Joins the cluster as node 1, 2 or 3. The caller must start the returned supervisor.
pub(crate) async fn join(
    system: &System,
    number: u16,
) -> Result<(Arc<Node>, Supervisor, Items), Failure> {
    let name = format!("node{number}");
    let config = NodeConfig::new("stockroom", &name)
        .listen(localhost(7000 + number))
        .seeds([7001, 7002, 7003].map(localhost))
        .key(Key::from_file("certs/gossip.key")?)
        .credentials(Credentials::from_dir("certs", &name)?);
    let node = Arc::new(Node::start(system, config).await?);

    let voters = ["node1", "node2", "node3"];
    let config = ConsensusConfig::new(voters, format!("data/{name}/consensus"));
    let consensus = Consensus::new(node.clone(), config)?;

    let config = VolumesConfig::new("stockroom", &consensus, format!("data/{name}/volumes"));
    let volumes = Volumes::new(node.clone(), config.volumes(3));
    let stores = Stores::new({
        let volumes = volumes.clone();
        move |range| volumes.storage(format!("items/{range}"))
    });

    let sharding = Sharding::new(node.clone(), ShardingConfig::new("stockroom", &consensus))?;
    let factory = |_name: String, _| async { Ok(Item) };
    let options = PersistentOptions::new();
    let kind = Kind::persistent_in("items", stores.by_shard(), options, factory);
    let items = sharding.kind_with_stores(kind, &stores)?;

    let supervisor = Supervisor::one_for_one("cluster")
        .child(consensus.child())
        .child(volumes.child())
        .child(sharding.child());
    Ok((node, supervisor, items))
}
