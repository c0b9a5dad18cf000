//! Tests of wrong clocks and suspended hosts. Clock skew applies only to the test's own thread.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use treewarden_test_support::until_async;

use super::{Agent, AgentConfig, AgentHandle, Preset, Seed, skew};
use crate::datagram::Key;
use crate::swim::{DownReason, Event, State};

const LIMIT: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 3600);

/// Returns a key that is unique to the test's thread.
///
/// Members keep contacting the port of a departed member, and a concurrent test may reuse that
/// port. With a shared key, the two clusters would merge.
fn key() -> Key {
    let test = BuildHasherDefault::<DefaultHasher>::default().hash_one(std::thread::current().id());
    let mut bytes = [1; 32];
    bytes[..8].copy_from_slice(&test.to_le_bytes());
    Key::from_bytes(bytes)
}

async fn start(node: &str, bind: SocketAddr, seeds: &[&AgentHandle]) -> AgentHandle {
    let mut config = AgentConfig::new("test", node, bind, key(), Preset::Local);
    config.seeds = seeds.iter().map(|seed| Seed::Addr(seed.addr())).collect();
    Agent::start(config).await.expect("the agent starts")
}

fn any_port() -> SocketAddr {
    (Ipv4Addr::LOCALHOST, 0).into()
}

/// Returns whether `node` sees the current boot of `other` as alive.
fn knows(node: &AgentHandle, other: &AgentHandle) -> bool {
    let row = node.member(other.id().name.as_str());
    row.is_some_and(|row| row.id == other.id() && row.state == State::Alive)
}

async fn until_all_know_each_other(nodes: &[&AgentHandle]) {
    let all_know = || {
        let pairs = nodes
            .iter()
            .flat_map(|a| nodes.iter().map(move |b| (*a, *b)));
        let mut others = pairs.filter(|(a, b)| a.id().name != b.id().name);
        others.all(|(a, b)| knows(a, b))
    };
    until_async("all know each other", async || all_know()).await;
}

/// Waits until the node has received `packets` more packets.
async fn hear(node: &AgentHandle, packets: u64) {
    let heard = async || node.stats().await.unwrap().membership.packets_received;
    let enough = heard().await + packets;
    until_async("it has heard more", async || heard().await >= enough).await;
}

#[tokio::test]
async fn node_whose_clock_was_ahead_restarts_with_a_greater_boot() {
    let a = start("a", any_port(), &[]).await;
    let b = start("b", any_port(), &[&a]).await;
    for (leaves, moves) in [(false, false), (true, false), (false, true)] {
        skew::AHEAD.set(DAY);
        let c = start("c", any_port(), &[&a]).await;
        until_all_know_each_other(&[&a, &b, &c]).await;
        skew::AHEAD.set(Duration::ZERO);
        let before = c.id();
        let addr = c.addr();
        if leaves {
            c.leave().await.unwrap();
        } else {
            c.shutdown().await;
        }
        let bind = if moves { any_port() } else { addr };
        let c = start("c", bind, &[&a]).await;
        assert!(c.id().boot < before.boot, "its clock is right again");
        until_all_know_each_other(&[&a, &b, &c]).await;
        assert!(c.id().boot > before.boot, "leaves {leaves}, moves {moves}");
        c.leave().await.unwrap();
        // The next iteration must start with a greater boot than this one.
        let is_known = |node: &AgentHandle| node.member("c").is_some_and(|row| row.state.is_down());
        until_async("its leave is known", async || is_known(&a) && is_known(&b)).await;
    }
}

#[tokio::test]
async fn a_node_is_kept_out_for_as_long_as_another_process_of_its_name_lives() {
    let a = start("a", any_port(), &[]).await;
    let b = start("b", any_port(), &[&a]).await;
    skew::AHEAD.set(DAY);
    let first = start("c", any_port(), &[&a]).await;
    until_all_know_each_other(&[&a, &b, &first]).await;
    skew::AHEAD.set(Duration::ZERO);
    let second = start("c", any_port(), &[&a]).await;
    let replaced = State::Down(DownReason::Replaced);
    until_async("it hears of the other", async || second.state() == replaced).await;
    hear(&second, 20).await;
    assert_eq!(second.state(), replaced);
    assert!(knows(&a, &first) && first.state() == State::Alive);
    first.shutdown().await;
    until_all_know_each_other(&[&a, &b, &second]).await;
}

#[tokio::test]
async fn a_process_that_was_replaced_does_not_come_back_when_its_successor_ends() {
    let a = start("a", any_port(), &[]).await;
    let b = start("b", any_port(), &[&a]).await;
    let first = start("c", any_port(), &[&a]).await;
    until_all_know_each_other(&[&a, &b, &first]).await;
    hear(&first, 20).await;
    let second = start("c", any_port(), &[&a]).await;
    until_all_know_each_other(&[&a, &b, &second]).await;
    let replaced = State::Down(DownReason::Replaced);
    until_async("it is replaced", async || first.state() == replaced).await;
    second.leave().await.unwrap();
    hear(&first, 20).await;
    assert_eq!(first.state(), replaced);
}

#[tokio::test]
async fn a_suspended_machine_is_noticed_at_the_next_timer() {
    let a = start("a", any_port(), &[]).await;
    let mut events = a.subscribe();
    hear(&a, 0).await;
    skew::SUSPENDED.set(DAY);
    let paused = async {
        loop {
            if let Event::Paused { late } = events.next().await.expect("the agent runs") {
                return late;
            }
        }
    };
    let late = tokio::time::timeout(LIMIT, paused).await.unwrap();
    assert!(late > DAY / 2, "{late:?}");
}
