//! Tests that nodes find each other over UDP when their sockets, advertised addresses and peers use
//! different address families.

use std::net::{SocketAddr, UdpSocket};

use tokio::task::{JoinSet, LocalSet};
use treewarden_membership::agent::{Agent, AgentConfig, AgentHandle, AgentStats, Preset, Seed};
use treewarden_membership::datagram::Key;
use treewarden_membership::swim::State;
use treewarden_test_support::{skip, until_async};

async fn start(
    node: &str,
    bind: &str,
    advertise: Option<&str>,
    seeds: &[&AgentHandle],
) -> AgentHandle {
    let addr = |text: &str| text.parse::<SocketAddr>().expect("an address");
    let key = Key::from_bytes([46; 32]);
    let mut config = AgentConfig::new("test", node, addr(bind), key, Preset::Local);
    config.advertise = advertise.map(addr);
    config.seeds = seeds.iter().map(|seed| Seed::Addr(seed.addr())).collect();
    Agent::start(config).await.expect("the agent starts")
}

fn is_alive(node: &AgentHandle, name: &str) -> bool {
    node.member(name)
        .is_some_and(|row| row.state == State::Alive)
}

#[tokio::test]
async fn a_node_is_found_whatever_it_listens_at_and_announces() {
    let table = [
        // Columns: the first node's bind address, the second's, and its advertised address.
        ("127.0.0.1:0", "[::]:0", Some("127.0.0.1:0")),
        ("127.0.0.1:0", "[::ffff:127.0.0.1]:0", None),
        ("127.0.0.1:0", "0.0.0.0:0", Some("127.0.0.1:0")),
        ("127.0.0.1:0", "0.0.0.0:0", Some("127.0.0.2:0")),
        ("127.0.0.1:0", "[::]:0", Some("[::ffff:127.0.0.1]:0")),
        ("[::1]:0", "[::]:0", Some("[::1]:0")),
    ];
    let local = LocalSet::new();
    let mut cases = JoinSet::new();
    for (first, second, advertise) in table {
        let needed = [Some(first), Some(second), advertise];
        let missing = needed
            .into_iter()
            .flatten()
            .find(|addr| UdpSocket::bind(addr).is_err());
        if let Some(missing) = missing {
            skip(&format!("the local address {missing}"));
            continue;
        }
        let a = start("a", first, None, &[]).await;
        let b = start("b", second, advertise, &[&a]).await;
        let case = format!("{second} as {advertise:?}");
        cases.spawn_local_on(assert_in_contact(a, b, case), &local);
    }
    local.run_until(cases.join_all()).await;
}

async fn assert_in_contact(a: AgentHandle, b: AgentHandle, case: String) {
    until_async(&case, async || is_alive(&a, "b") && is_alive(&b, "a")).await;
    let both = async || [a.stats().await.unwrap(), b.stats().await.unwrap()];
    let heard = |stats: &AgentStats| stats.membership.packets_received;
    until_async("they have talked", async || {
        both().await.iter().all(|stats| heard(stats) >= 60)
    })
    .await;
    for stats in both().await {
        // A few datagrams are rejected during the handshake.
        assert!(stats.refusals.unproven < 15, "{case}: {stats:?}");
        assert_eq!(stats.send_errors, 0, "{case}");
    }
    assert!(is_alive(&a, "b") && is_alive(&b, "a"), "{case}");
}
