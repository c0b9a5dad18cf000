//! One node, which runs as a standby or as the primary and prints its progress.

use std::io::BufRead;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;
use treewarden_cluster::node::Key;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_persistence::{Expected, NewEvent, Store, StoreOptions};
use treewarden_runtime::{Failure, System};
use treewarden_standby::Replica;
use treewarden_supervisor::{Child, Supervisor};

use crate::Outcome;

/// The arguments of a node's process.
pub(crate) struct Settings {
    pub(crate) name: String,
    pub(crate) directory: PathBuf,
    /// Whether replication is synchronous.
    pub(crate) waits: bool,
    /// Whether a singleton chooses the primary.
    pub(crate) by_itself: bool,
    /// The address of another node. The first node has none, because this example never restarts a
    /// node. In a deployment, every node needs seeds.
    pub(crate) seed: Option<SocketAddr>,
}

impl Settings {
    pub(crate) fn to_args(&self) -> Vec<String> {
        let seed = self.seed.map(|seed| seed.to_string());
        let mut args = vec![
            "--node".to_owned(),
            self.name.clone(),
            self.directory.display().to_string(),
            self.waits.to_string(),
            self.by_itself.to_string(),
        ];
        args.extend(seed);
        args
    }

    pub(crate) fn from_args(args: &[String]) -> Outcome<Self> {
        let [name, directory, waits, by_itself, seed @ ..] = args else {
            return Err("a node is: NAME DIRECTORY WAITS BY_ITSELF [SEED]".into());
        };
        Ok(Self {
            name: name.clone(),
            directory: directory.into(),
            waits: waits.parse()?,
            by_itself: by_itself.parse()?,
            seed: seed.first().map(|seed| seed.parse()).transpose()?,
        })
    }
}

/// Runs until its input is closed, which happens when the parent process exits.
pub(crate) fn run(settings: Settings) -> Outcome {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    runtime.enable_all().build()?.block_on(serve(settings))
}

/// Runs the node. The parent process parses each line that it prints.
async fn serve(settings: Settings) -> Outcome {
    let system = System::new(settings.name.as_str());
    let config = NodeConfig::new("orders", &settings.name)
        .key(Key::from_bytes([7; 32]))
        .plaintext_links_on_loopback()
        .seeds(settings.seed);
    let node = Arc::new(Node::start(&system, config).await?);
    println!("at {}", node.local_addr());

    let options = StoreOptions::new();
    let options = if settings.waits {
        // With `None`, a write waits for a standby without a time limit.
        options.standby(None)
    } else {
        options.asynchronous_standby()
    };
    let replica = Replica::with(node, "orders", settings.directory, options);
    let app = Supervisor::one_for_one("app");
    let app = if settings.by_itself {
        app.child(replica.child(SingletonConfig::default(), |store, _| {
            let store = store.clone();
            let writer = Child::task("writer", move |cx| {
                let store = store.clone();
                async move {
                    cx.ready();
                    write(&store).await
                }
            });
            Supervisor::one_for_one("work").child(writer)
        }))
    } else {
        app.child(replica.follower())
    };
    let _tree = app.start(&system).await?;

    let following = replica.clone();
    // A standby knows its lag once it has reached the primary.
    tokio::spawn(async move {
        while following.status().await.lag.is_none() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        println!("follows");
    });

    // In a manual failover, the parent sends an epoch. Otherwise this only waits for the input to
    // close.
    let mut orders = orders();
    while let Some(epoch) = orders.recv().await {
        let store = replica.open(epoch).await?;
        tokio::spawn(async move { write(&store).await });
    }
    Ok(())
}

/// Reads the epochs in which this node must take over.
fn orders() -> mpsc::UnboundedReceiver<u64> {
    let (order, orders) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        let lines = std::io::stdin().lock().lines();
        for epoch in lines.map_while(|line| line.ok()?.parse().ok()) {
            let _ = order.send(epoch);
        }
    });
    orders
}

/// Writes events one at a time, and prints those that are acknowledged.
async fn write(store: &Store) -> Result<(), Failure> {
    let journal = store.journal("orders");
    println!("has {}", journal.last_sequence());
    loop {
        let event = [NewEvent::new("ordered", 1, &[7; 100])];
        let answered = journal.append(Expected::Any, &event).await?;
        println!("answered {}", answered.sequence);
    }
}
