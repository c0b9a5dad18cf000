//! A node releases its ports when it is dropped, refuses what it cannot run with, and keeps its
//! secrets out of errors and `Debug` output.

use std::{net::SocketAddr, time::Duration};

use tokio::runtime::Builder;
use treewarden_certs::Authority;
use treewarden_cluster::{
    Node, NodeConfig, NodeError,
    agent::{Agent, AgentCallError, AgentConfig, AgentError, Gate, Preset},
    node::Key,
    remote::{LinkConfig, LinkConfigError},
    singleton::SingletonConfig,
    transport::{Credentials, Identity},
};
use treewarden_runtime::System;
use treewarden_test_support::{free_port, soon};

use crate::key;

fn config(name: &str) -> NodeConfig {
    let config = NodeConfig::new("test", name).preset(Preset::Local);
    config.key(key()).plaintext_links_on_loopback()
}

fn agent_config(bind: SocketAddr) -> AgentConfig {
    AgentConfig::new("test", "a", bind, key(), Preset::Local)
}

/// The PEM texts of a CA, and of the certificate and private key of node `a`.
fn pem_texts() -> [String; 3] {
    let authority = Authority::generate("test", 1).unwrap();
    let issued = authority
        .issue(&Identity::new("test", "a").unwrap(), 1)
        .unwrap();
    [
        authority.issued().certificate.clone(),
        issued.certificate,
        issued.key,
    ]
}

fn credentials([authority, certificate, key]: &[String; 3]) -> Credentials {
    Credentials::from_pem(authority.as_bytes(), certificate.as_bytes(), key.as_bytes()).unwrap()
}

// These tests run on one thread, so no task of the dropped node runs before the next bind.

#[tokio::test]
async fn dropped_node_releases_its_ports_immediately() {
    let system = System::new("a");
    let addr = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let plain = || config("a").listen(addr);
    let tls = plain().credentials(credentials(&pem_texts()));
    let mut leftovers = Vec::new();
    for config in [plain(), tls, plain().gate(Gate::new()), plain()] {
        let node = Node::start(&system, config).await.unwrap();
        tokio::task::yield_now().await;
        // An application can keep all of these longer than the node.
        let election = node.singleton("work", SingletonConfig::new(Duration::from_secs(3)));
        leftovers.push((node.agent().clone(), node.groups(), election));
    }
    for (agent, ..) in leftovers {
        assert_eq!(soon(agent.stats()).await, Err(AgentCallError::Stopped));
    }
}

#[tokio::test]
async fn dropped_agent_releases_its_ports_immediately() {
    let addr = SocketAddr::from(([127, 0, 0, 1], free_port()));
    for _ in 0..3 {
        let _agent = Agent::start(agent_config(addr)).await.unwrap();
        tokio::task::yield_now().await;
    }
}

#[test]
fn node_and_agent_are_refused_without_timers_or_io() {
    let without_io = Builder::new_current_thread().enable_time().build();
    let without_timers = Builder::new_current_thread().enable_io().build();
    for (runtime, remedy) in [(without_io, "enable_io"), (without_timers, "enable_time")] {
        runtime.unwrap().block_on(async {
            let node = Node::start(&System::new("a"), config("a")).await;
            let error = node.unwrap_err().to_string();
            assert!(error.contains(remedy), "{error}");
            let agent = Agent::start(agent_config(([127, 0, 0, 1], 0).into())).await;
            assert!(matches!(
                agent,
                Err(AgentError::NoIo | AgentError::NoTimers)
            ));
        });
    }
}

#[tokio::test]
async fn longest_names_and_largest_limits_work_and_a_longer_name_is_refused() {
    #[derive(Debug, serde::Serialize, serde::Deserialize)]
    struct Note;
    impl treewarden_cluster::remote::RemoteMessage for Note {
        const NAME: &'static str = "test/note";
        const VERSION: u32 = 1;
    }
    let system = System::new("a");
    let start = |cluster_bytes| {
        let mut unlimited = LinkConfig::default();
        unlimited.queue_bytes_max = usize::MAX;
        unlimited.handshakes_max = usize::MAX;
        unlimited.close_timeout = Duration::MAX;
        let config = NodeConfig::new("c".repeat(cluster_bytes), "n".repeat(64));
        let config = config.key(key()).plaintext_links_on_loopback();
        Node::start(&system, config.links(unlimited))
    };
    let node = start(768).await.unwrap();
    let mut probe = treewarden_testkit::Probe::<Note>::nameless(&system);
    node.expose("probe", &probe.actor_ref()).unwrap();
    node.remote(&node.id(), "probe").try_tell(Note).unwrap();
    probe.expect(treewarden_test_support::DEADLINE).await;
    soon(node.shutdown()).await;
    let too_long = LinkConfigError::ClusterName { bytes: 769 };
    assert!(matches!(start(769).await, Err(NodeError::Links(error)) if error == too_long));

    let check = |cluster_bytes| {
        let config = NodeConfig::new("c".repeat(cluster_bytes), "n");
        config.key(key()).plaintext_links_on_loopback().check()
    };
    check(768).unwrap();
    assert!(matches!(check(769), Err(NodeError::Links(error)) if error == too_long));
}

#[test]
fn pem_text_is_read_as_tolerantly_as_a_file() {
    let pasted =
        pem_texts().map(|text| format!("\u{feff}  {} \r\n", text.replace('\n', " \r\n\t")));
    assert_eq!(credentials(&pasted).identity().node, "a");
}

#[tokio::test]
async fn secrets_appear_in_no_debug_output_error_or_log() {
    let log = treewarden_testkit::LogCapture::start(tracing::Level::TRACE);
    let texts = pem_texts();
    let [authority, certificate, private_key] = &texts;
    let gossip_key = Key::from_bytes([0xa7; 32]);
    let hex = gossip_key.to_hex();
    let config = config("a").key(gossip_key).credentials(credentials(&texts));
    let mut shown = format!("{config:?}");
    let node = Node::start(&System::new("a"), config).await.unwrap();
    shown += &format!("{node:?} {:?}", node.agent());
    node.shutdown().await;

    let mut show = |error: &dyn std::error::Error| shown += &format!("{error} {error:?}");
    show(&Key::from_hex(&format!("{hex}0")).unwrap_err());
    show(&Key::from_file(&hex).unwrap_err());
    let as_path = std::path::Path::new(private_key);
    show(&Credentials::from_files(as_path, as_path, as_path).unwrap_err());
    let one_line = private_key
        .replacen("KEY-----", "KEY ", 1)
        .replace('\n', "");
    let cut_off = &private_key[..private_key.len() - 30];
    for damaged in [&one_line, cut_off] {
        let parts = [authority, certificate, damaged].map(str::as_bytes);
        show(&Credentials::from_pem(parts[0], parts[1], parts[2]).unwrap_err());
    }

    shown += &format!("{log:?}");
    let key_line = private_key.lines().nth(1).unwrap();
    for secret in ["a7a7a7", "167, 167", key_line] {
        assert!(!shown.contains(secret), "{shown}");
    }
}
