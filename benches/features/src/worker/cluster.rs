//! The two nodes, each in its own process. `near` makes the calls, and `far` has the actors that they
//! need on another node. Each node also hosts a `Keyed` and a singleton of its own.

use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden::keyed::KeyedHandle;
use treewarden::prelude::*;
use treewarden::runtime::SlowSubscriber;

use super::job::callers;
use super::security::Security;
use crate::actors::listener::Listener;
use crate::actors::witness::Witness;
use crate::actors::{Sink, SinkClient, SinkMsg, floor};

/// The numbers of subscribers in the topics of `far`.
pub(crate) const TOPIC_SIZES: [u64; 2] = [1, 1000];

/// The numbers of members in the groups of `far`.
pub(crate) const GROUP_SIZES: [u64; 2] = [4, 1000];

/// The number of keys that run in each `Keyed` before a measurement.
pub(crate) const ROOMS: u64 = 1000;

/// What `near` needs to know of `far`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) process: u32,
    seed: SocketAddr,
    floor: SocketAddr,
    security: Security,
}

/// The cluster, as `near` sees it.
pub(crate) struct Cluster {
    pub(crate) node: Arc<Node>,
    /// The address of the floor's server in the other process.
    pub(crate) floor: SocketAddr,
}

impl Cluster {
    /// Starts `near`, and waits until the keys and the singletons of both nodes answer.
    pub(crate) async fn join(hello: Hello) -> Cluster {
        let node = hello.security.start_node("near", Some(hello.seed)).await;
        host(&node, "near").await;

        for name in ["near", "far"] {
            running_keys(&node, name).await;
        }
        for name in ["near-one", "far-one", "sink"] {
            let sink = SinkClient::from(node.groups().named::<SinkMsg>(name));
            sink.take().await.unwrap();
        }
        Cluster {
            node,
            floor: hello.floor,
        }
    }

    /// Returns the client of one actor, which it reaches by reference, by name or by key.
    pub(crate) fn sink(&self, on: &str) -> SinkClient {
        let groups = self.node.groups();
        match on {
            "direct" => groups.find::<SinkMsg>("sink").unwrap().into(),
            "near-one" | "far-one" => groups.named::<SinkMsg>(on).into(),
            "near" | "far" => groups.keyed::<SinkMsg>(on).of("payloads").into(),
            _ => panic!("no such system: {on}"),
        }
    }
}

/// Starts `far`, which then runs until the process ends.
pub(crate) async fn start_far(security: Security) -> Hello {
    let node = security.start_node("far", None).await;
    host(&node, "far").await;

    let (system, groups) = (node.system(), node.groups());
    for subscribers in TOPIC_SIZES {
        let topic = node.topic::<String>(&topic_name(subscribers)).unwrap();
        for _ in 0..subscribers {
            let listener = system.spawn(Listener::default());
            topic
                .subscribe(listener.recipient(), SlowSubscriber::Wait)
                .unwrap();
        }
    }
    for members in GROUP_SIZES {
        for _ in 0..members {
            let member = system.spawn(Sink::default());
            groups.join(&group_name(members), &member).unwrap();
        }
    }

    // `near` waits for the sink, so that name is the last entry.
    groups
        .register("witness", &system.spawn(Witness::new(&node)))
        .unwrap();
    groups
        .register("sink", &system.spawn(Sink::default()))
        .unwrap();

    Hello {
        process: std::process::id(),
        seed: node.local_addr(),
        floor: floor::listen().await,
        security,
    }
}

pub(crate) fn topic_name(subscribers: u64) -> String {
    format!("news-{subscribers}")
}

pub(crate) fn group_name(members: u64) -> String {
    format!("workers-{members}")
}

/// Runs the `Keyed` `name` and the singleton `name-one` on a node, until the process ends.
pub(crate) async fn host(node: &Arc<Node>, name: &str) {
    let keyed = Keyed::new(name, node, |_| async { Ok(Sink::default()) });
    let singleton = Singleton::new(&format!("{name}-one"), node, |_| async {
        Ok(Sink::default())
    });
    let supervisor = Supervisor::one_for_one("features")
        .child(keyed)
        .child(singleton);
    std::mem::forget(supervisor.start(node.system()).await.unwrap());
}

/// Returns the handle of a `Keyed`, once its [`ROOMS`] run.
pub(crate) async fn running_keys(node: &Node, name: &str) -> KeyedHandle<SinkMsg> {
    let keys = node.groups().keyed::<SinkMsg>(name);
    let job = callers!(50, [keys], |number| room(&keys, number)
        .take()
        .await
        .unwrap());
    job(ROOMS).await;
    keys
}

/// Returns the client of one of the [`ROOMS`]. Successive numbers get different rooms.
pub(crate) fn room(keys: &KeyedHandle<SinkMsg>, number: u64) -> SinkClient {
    SinkClient::from(keys.of(format_args!("room-{}", number % ROOMS)))
}
