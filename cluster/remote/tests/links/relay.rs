//! Links through a relay, under mutual TLS. The simulated tests of `App` cover the timing.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::watch,
    time::sleep,
};
use treewarden_certs::Authority;
use treewarden_membership::swim::NodeId;
use treewarden_remote::{
    Directory, LinkIdentity, LinkKeys, Links, Location,
    transport::{Gate, GatedLinks, Tls},
};

use super::support::{Msg, Node, Recorder, Spec, World, id, soon, until};
use super::tls::credentials_of;

struct WithRelays(World);

impl Directory for WithRelays {
    fn locate(&self, node: &NodeId) -> Location {
        self.0.locate(node)
    }

    fn has_relays(&self) -> bool {
        true
    }

    fn relays_to(&self, _: &NodeId) -> Vec<NodeId> {
        vec![id("plain", 1), id("relay", 1)]
    }
}

/// Nodes whose certificates have one CA.
struct Cluster {
    world: World,
    authority: Authority,
}

impl Cluster {
    fn new() -> Self {
        Self {
            world: World::default(),
            authority: Authority::generate("test", 1).unwrap(),
        }
    }

    /// Starts a node that knows no relays.
    async fn plain(&self, name: &str) -> Node {
        let spec = Spec {
            credentials: Some(credentials_of(&self.authority, "test", name)),
            ..Spec::default()
        };
        Node::start_with(&self.world, id(name, 1), spec).await
    }

    async fn relaying(&self, name: &str, gate: Gate) -> Links {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let location = Location::At(listener.local_addr().unwrap());
        self.world.place(&id(name, 1), location);
        let tls = Tls::new(listener, credentials_of(&self.authority, "test", name));
        let identity = LinkIdentity {
            id: id(name, 1),
            cluster: "test".into(),
            keys: LinkKeys::derive([[1; 32]]),
        };
        let config = Spec::default().config;
        let directory = Arc::new(WithRelays(self.world.clone()));
        Links::start(GatedLinks::new(tls, gate), identity, config, directory).unwrap()
    }

    /// Starts the node "dialer", and cuts its connection to `target` so that it uses the relay.
    async fn relayed_dialer(&self, target: &Node) -> Links {
        let gate = Gate::new();
        let dialer = self.relaying("dialer", gate.clone()).await;
        let recorder = dialer.remote::<Msg>(&target.id, "r");
        soon(recorder.ask(Msg::Noted)).await.unwrap();

        gate.cut(target.links.local_addr());
        soon(recorder.ask(Msg::Noted)).await.unwrap_err();
        until(|| dialer.relayed().get(&target.id) == Some(&id("relay", 1))).await;
        dialer
    }
}

#[tokio::test]
async fn link_passes_a_relay_to_a_node_that_knows_no_relays() {
    let cluster = Cluster::new();
    let target = cluster.plain("target").await;
    let _plain = cluster.plain("plain").await;
    let _relay = cluster.relaying("relay", Gate::new()).await;
    target.expose("r", Recorder::default());
    let dialer = cluster.relayed_dialer(&target).await;

    let recorder = dialer.remote::<Msg>(&target.id, "r");
    let long = "x".repeat(1 << 20);
    let echo = soon(recorder.ask(|reply| Msg::Echo(long.clone(), reply))).await;
    assert_eq!(echo.unwrap(), long);
}

/// Starts a proxy that reads from `behind` only while `is_flowing` is true. Returns its address.
async fn slow_return_path(behind: SocketAddr, is_flowing: watch::Receiver<bool>) -> SocketAddr {
    let forward = move |mut near: TcpStream, mut is_flowing: watch::Receiver<bool>| async move {
        let mut far = TcpStream::connect(behind).await.unwrap();
        let (mut from_near, mut to_near) = near.split();
        let (mut from_far, mut to_far) = far.split();
        let outward = async {
            let _ = tokio::io::copy(&mut from_near, &mut to_far).await;
            let _ = to_far.shutdown().await;
        };
        let back = async {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = from_far.read(&mut buffer).await
                && is_flowing.wait_for(|is_flowing| *is_flowing).await.is_ok()
                && to_near.write_all(&buffer[..length]).await.is_ok()
            {}
            let _ = to_near.shutdown().await;
        };
        tokio::join!(outward, back);
    };

    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(forward(near, is_flowing.clone()));
        }
    });
    addr
}

#[tokio::test]
async fn last_reply_of_a_leaving_node_passes_the_relay() {
    let cluster = Cluster::new();
    let target = cluster.plain("target").await;
    let relay = cluster.relaying("relay", Gate::new()).await;
    let (flow, is_flowing) = watch::channel(true);
    let slow = slow_return_path(relay.local_addr(), is_flowing).await;
    cluster.world.place(&id("relay", 1), Location::At(slow));
    let actor = target.expose("r", Recorder::default());
    let dialer = cluster.relayed_dialer(&target).await;
    let recorder = dialer.remote::<Msg>(&target.id, "r");
    soon(recorder.ask(Msg::Noted)).await.unwrap();

    // The reply is still in the relay's socket when the target has left.
    flow.send_replace(false);
    let long = "x".repeat(512 * 1024);
    let echo = recorder.ask(|reply| Msg::Echo(long.clone(), reply));
    let leave = async {
        recorder.tell(Msg::Note(1)).await.unwrap();
        while actor.ask(Msg::Noted).await.unwrap().is_empty() {
            sleep(Duration::from_millis(1)).await;
        }
        target.links.shutdown().await;

        // A closed socket would answer this with a reset, which discards its unsent bytes.
        recorder.tell(Msg::Note(2)).await.unwrap();
        sleep(Duration::from_millis(50)).await;
        flow.send_replace(true);
    };
    let (echo, ()) = soon(async { tokio::join!(echo.into_future(), leave) }).await;
    assert_eq!(echo.map(|echo| echo.len()), Ok(long.len()));
}
