//! The node process, [`run_node`]. It is a candidate for a singleton, reports membership events,
//! and executes commands from its standard input until that closes.
//!
//! | command | effect |
//! |---|---|
//! | `view` | reports the state of all members |
//! | `leave` | hands over the singleton, leaves the cluster and exits |

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use treewarden::cluster::membership::{Config, Event, State};
use treewarden::cluster::node::Key;
use treewarden::cluster::singleton::{SingletonCommand, SingletonConfig, SingletonElection};
use treewarden::cluster::transport::Credentials;
use treewarden::cluster::{Node, NodeConfig};
use treewarden::prelude::*;

use super::desk::Client;
use super::input::{NodeSettings, orders};
use super::said::{Said, say};
use super::traffic;

/// Runs a node until its input ends.
///
/// # Errors
///
/// Fails if the node cannot start.
pub fn run_node(settings: &str) -> Result<(), String> {
    run_node_by_lease(settings, None)
}

/// Like `run_node`. If `lease` is set, the singleton needs a lease from the [desk](super::Desk) at
/// that address.
///
/// # Errors
///
/// Fails if the node cannot start.
pub fn run_node_by_lease(settings: &str, lease: Option<SocketAddr>) -> Result<(), String> {
    let settings: NodeSettings =
        serde_json::from_str(settings).map_err(|error| format!("the settings: {error}"))?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(|error| error.to_string())?;
    let ran = runtime.block_on(serve(settings, lease));
    if let Err(failure) = &ran {
        let why = failure.to_string();
        say(Said::Failed { why });
    }
    ran.map_err(|failure| failure.to_string())
}

async fn serve(settings: NodeSettings, lease: Option<SocketAddr>) -> Result<(), Failure> {
    let system = System::new(settings.name.as_str());
    let config = NodeConfig::new("lab", &settings.name)
        .listen(settings.listen)
        .seeds(settings.seeds.iter().copied())
        .key(Key::from_file(settings.dir.join("gossip.key"))?)
        .credentials(Credentials::from_dir(&settings.dir, &settings.name)?);
    // With this variable, a suspicion lasts for hours unless the member's host refuses connections.
    let config = match std::env::var_os("TREEWARDEN_ENDLESS_SUSPICION") {
        Some(_) => {
            let mut membership = Config::lan();
            membership.suspicion_alpha = 100_000.0;
            config.membership(membership)
        }
        None => config,
    };
    let node = Arc::new(Node::start(&system, config).await?);
    let boot = node.id().boot.0;
    say(Said::Started { boot });
    tokio::spawn(tell_events(node.clone()));
    let singleton = SingletonConfig::default();
    let election = match lease {
        Some(desk) => node.singleton("lab", singleton.exclusive(Arc::new(Client(desk)))),
        None => node.singleton("lab", singleton),
    };
    tokio::spawn(serve_singleton(election));
    if settings.parcels_per_s > 0 {
        traffic::start(&system, &node, settings.parcels_per_s)?;
    }
    let mut orders = orders();
    while let Some(order) = orders.recv().await {
        match order.as_str() {
            "view" => say(view(&node)),
            "leave" => break,
            other => return Err(Failure::msg(format!("there is no order {other:?}"))),
        }
    }
    node.shutdown().await;
    Ok(())
}

async fn serve_singleton(mut election: SingletonElection) {
    while let Some(command) = election.next().await {
        match command {
            SingletonCommand::Begin(term) => say(Said::Begun { epoch: term.epoch }),
            SingletonCommand::Stop => {
                say(Said::Stopped);
                election.stopped();
            }
        }
    }
}

async fn tell_events(node: Arc<Node>) {
    let mut events = node.events();
    while let Some(event) = events.next().await {
        let said = match event {
            Event::MemberJoined(info) => Said::Joined {
                node: info.id.name.to_string(),
                boot: info.id.boot.0,
            },
            Event::MemberSuspected { id, .. } => Said::Suspected {
                node: id.name.to_string(),
            },
            Event::MemberUnreachable { id, .. } => Said::Unreachable {
                node: id.name.to_string(),
            },
            Event::MemberReachable { id } => Said::Reachable {
                node: id.name.to_string(),
            },
            Event::MemberDown { id, .. } => Said::Down {
                node: id.name.to_string(),
                boot: id.boot.0,
            },
            Event::SelfDown { .. } => Said::SelfDown,
            Event::Rejoined { id } => Said::Rejoined { boot: id.boot.0 },
            Event::Paused { late } => Said::Paused {
                late_ms: late.as_millis() as u64,
            },
            _ => continue,
        };
        say(said);
    }
}

fn view(node: &Node) -> Said {
    let word = |state: State| match state {
        State::Alive => "alive",
        State::Suspect => "suspect",
        State::Unreachable => "unreachable",
        State::Down(_) => "down",
    };
    let mut states: BTreeMap<String, String> = node
        .members()
        .into_iter()
        .map(|member| (member.id.name.to_string(), word(member.state).to_owned()))
        .collect();
    let mine = word(node.agent().state()).to_owned();
    states.insert(node.id().name.to_string(), mine);
    let found = node.groups().addresses(traffic::GROUP);
    let mut group: Vec<String> = found
        .into_iter()
        .filter(|member| member.is_reachable)
        .map(|member| member.address.node.name.to_string())
        .collect();
    group.sort();
    Said::View { states, group }
}
