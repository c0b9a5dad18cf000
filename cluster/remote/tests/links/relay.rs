//! Links through a relay, under mutual TLS. The simulated tests of `App` cover the timing.

use std::sync::Arc;

use tokio::net::TcpListener;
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

#[tokio::test]
async fn link_passes_a_relay_to_a_node_that_knows_no_relays() {
    let world = World::default();
    let authority = Authority::generate("test", 1).unwrap();
    let plain = async |name| {
        let spec = Spec {
            credentials: Some(credentials_of(&authority, "test", name)),
            ..Spec::default()
        };
        Node::start_with(&world, id(name, 1), spec).await
    };
    let relaying = async |name, gate| {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        world.place(&id(name, 1), Location::At(listener.local_addr().unwrap()));
        let tls = Tls::new(listener, credentials_of(&authority, "test", name));
        let identity = LinkIdentity {
            id: id(name, 1),
            cluster: "test".into(),
            keys: LinkKeys::derive([[1; 32]]),
        };
        let config = Spec::default().config;
        let directory = Arc::new(WithRelays(world.clone()));
        Links::start(GatedLinks::new(tls, gate), identity, config, directory).unwrap()
    };
    let target = plain("target").await;
    let _plain = plain("plain").await;
    let gate = Gate::new();
    let _relay = relaying("relay", Gate::new()).await;
    let dialer = relaying("dialer", gate.clone()).await;
    target.expose("r", Recorder::default());
    let recorder = dialer.remote::<Msg>(&target.id, "r");
    soon(recorder.ask(Msg::Noted)).await.unwrap();

    gate.cut(target.links.local_addr());
    soon(recorder.ask(Msg::Noted)).await.unwrap_err();
    until(|| dialer.relayed().get(&target.id) == Some(&id("relay", 1))).await;
    let long = "x".repeat(1 << 20);
    let echo = soon(recorder.ask(|reply| Msg::Echo(long.clone(), reply))).await;
    assert_eq!(echo.unwrap(), long);
}
