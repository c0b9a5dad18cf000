//! Tests the log message of a node that finds no other member.

use std::time::Duration;

use tokio::net::UdpSocket;
use tracing::Level;
use treewarden_membership::agent::{Agent, AgentConfig, AgentHandle, Preset, Seed};
use treewarden_membership::datagram::Key;
use treewarden_testkit::LogCapture;

async fn start(node: &str, key: u8, seeds: Vec<Seed>) -> AgentHandle {
    let bind = ([127, 0, 0, 1], 0).into();
    let key = Key::from_bytes([key; 32]);
    let mut config = AgentConfig::new("test", node, bind, key, Preset::Local);
    config.seeds = seeds;
    Agent::start(config).await.unwrap()
}

#[tokio::test]
async fn isolated_node_logs_the_reason_once() {
    let warnings = LogCapture::start(Level::WARN);
    let mute = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let _lonely = start("lonely", 1, vec![Seed::Addr(mute.local_addr().unwrap())]).await;
    let founder = start("founder", 1, Vec::new()).await;
    let _stranger = start("stranger", 2, vec![Seed::Addr(founder.addr())]).await;
    let of = |node: &str| {
        let all = warnings.lines().into_iter().map(|line| line.to_string());
        all.filter(|line| line.contains(node)).collect::<Vec<_>>()
    };
    let all_told = async {
        while ["lonely#", "founder#", "stranger#"]
            .iter()
            .any(|node| of(node).is_empty())
        {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let told = tokio::time::timeout(Duration::from_secs(60), all_told).await;
    assert!(told.is_ok(), "{warnings:?}");
    let check = |node: &str, why: &str| {
        let lines = of(node);
        assert!(lines.len() == 1 && lines[0].contains(why), "{lines:?}");
    };
    check("lonely#", "the seeds do not respond");
    check("founder#", "sealed with another key");
}
