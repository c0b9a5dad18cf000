//! Assembles the node (Raft store, volumes, sharding) and handles the driver's requests.
//!
//! It wrote the data in `tests/released/*/data`, so its stored formats must not change.

mod entities;

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use treewarden::cluster::Node;
use treewarden::consensus::{Consensus, ConsensusConfig, ConsensusError, Timing};
use treewarden::entities::{Entities, Kind};
use treewarden::persistence::actor::{PersistentOptions, Snapshots};
use treewarden::prelude::*;
use treewarden::sharding::{Sharding, ShardingConfig, Stores};
use treewarden::volumes::{Volumes, VolumesConfig};
use treewarden_tests::blackbox::{Call, Key, Outcome, Request, SLOWDOWN, VOLUMES};
use treewarden_tests::nodes::NodeSettings;

use self::entities::{List, Message, Padded, Register};
use crate::blackbox::network::{Network, VOTERS, problems};

/// The defaults of `ShardingConfig`.
const SESSION: Duration = Duration::from_millis(2800);
const HAND_OVER: Duration = Duration::from_secs(2);

pub(crate) struct Service {
    node: Arc<Node>,
    consensus: Consensus,
    volumes: Volumes,
    sharding: Sharding,
    lists: Entities<String, Message>,
    registers: Entities<String, Message>,
    network: Network,
}

impl crate::blackbox::Service for Service {
    async fn start(settings: &NodeSettings) -> Result<(Self, Tree), Failure> {
        let system = System::new(settings.name.as_str());
        let (network, config) = Network::new(settings)?;
        let node = Arc::new(Node::start(&system, config).await?);

        let slowdown: u32 = std::env::var(SLOWDOWN).map_or(Ok(1), |text| text.parse())?;
        let mut timing = Timing::default();
        timing.heartbeat *= slowdown;
        timing.election = (timing.election.0 * slowdown, timing.election.1 * slowdown);

        let dir = settings.dir.join(&settings.name);
        let config = ConsensusConfig::new(VOTERS, dir.join("consensus"));
        let consensus = Consensus::new(node.clone(), config.timing(timing))?;
        let config = VolumesConfig::new("lab", &consensus, dir.join("volumes")).volumes(VOLUMES);
        let volumes = Volumes::new(node.clone(), config.timing(timing));
        let config = ShardingConfig::new("lab", &consensus)
            .session(SESSION * slowdown)
            .hand_over_within(HAND_OVER * slowdown);
        let sharding = Sharding::new(node.clone(), config)?;

        let stores = stores_in(&volumes, "lists");
        let options = PersistentOptions::new().snapshots(Snapshots::every(16).delete_events());
        let new_list = |_: String, _| async { Ok(List) };
        let kind = Kind::persistent_in("lists", stores.by_shard(), options, new_list);
        let lists = sharding.kind_with_stores(kind, &stores)?;

        let stores = stores_in(&volumes, "registers");
        let new_register = |_: String, _| async { Ok(Register) };
        let kind = Kind::state_stored_in("registers", stores.by_shard(), new_register);
        let registers = sharding.kind_with_stores(kind, &stores)?;

        let tree = Supervisor::one_for_one("app")
            .child(consensus.child())
            .child(volumes.child())
            .child(sharding.child())
            .start(&system)
            .await?;
        let service = Self {
            node,
            consensus,
            volumes,
            sharding,
            lists,
            registers,
            network,
        };
        Ok((service, tree))
    }

    fn node(&self) -> Option<&Node> {
        Some(&self.node)
    }

    async fn handle(&self, request: Request) -> Value {
        match request {
            Request::Call {
                key,
                call,
                timeout_ms,
                padding,
                ..
            } => {
                let timeout = Duration::from_millis(timeout_ms);
                json!(self.call(key, call, padding, timeout).await)
            }
            Request::Owner(key) => json!(self.sharding.locate(&key.to_string()).owner),
            Request::Problems(nodes) => {
                json!(
                    problems(
                        Some(&self.consensus),
                        Some(&self.volumes),
                        &self.sharding,
                        nodes
                    )
                    .await
                )
            }
            Request::Cut { incoming, outgoing } => {
                self.network.cut(&incoming, &outgoing);
                Value::Null
            }
            Request::Effects(_) | Request::Repeat(..) | Request::Health => {
                unreachable!("the driver sends this request only to an app")
            }
            Request::Jobs(_) => unreachable!("this request is for another service"),
            Request::Leave => unreachable!("the main loop handles this request"),
        }
    }
}

impl Service {
    async fn call(&self, key: Key, call: Call, padding: usize, timeout: Duration) -> Outcome {
        let name = key.to_string();
        let entities = match key {
            Key::List(_) => &self.lists,
            Key::Register(_) => &self.registers,
            Key::Entry(_) => {
                let store = self.consensus.within(timeout);
                let outcome = call_entry(&store, &name, call, padding).await;
                return outcome.unwrap_or_else(|error| failed(error.is_safe_to_retry(), &error));
            }
        };
        let message = |reply| Message {
            call,
            padding,
            reply,
        };
        let outcome = entities.ask(&name, message).timeout(timeout).await;
        outcome.unwrap_or_else(|error| failed(error.is_safe_to_retry(), &error))
    }
}

fn stores_in(volumes: &Volumes, entity_type: &'static str) -> Stores {
    let volumes = volumes.clone();
    Stores::new(move |range| volumes.storage(format!("{entity_type}/{range}")))
}

async fn call_entry(
    store: &Consensus,
    name: &str,
    call: Call,
    padding: usize,
) -> Result<Outcome, ConsensusError> {
    let entry = store.get(name).await?;
    let current = entry.as_ref().map_or(0, |entry| {
        let stored = Padded::from_bytes(&entry.value);
        stored
            .expect("the Raft store returns what was written")
            .value
    });
    match call {
        Call::Swap { from, to: value } if from == current => {
            let bytes = Padded { value, padding }.to_bytes();
            let revision = entry.map(|entry| entry.revision);
            match store.put_if(name, bytes, revision).await {
                Ok(_) => Ok(Outcome::Swapped),
                Err(error @ ConsensusError::Conflict { .. }) => Ok(failed(true, &error)),
                Err(error) => Err(error),
            }
        }
        _ => Ok(Outcome::Value(current)),
    }
}

fn failed(had_no_effect: bool, error: &dyn std::error::Error) -> Outcome {
    if had_no_effect {
        Outcome::Rejected(error.to_string())
    } else {
        Outcome::Unknown(error.to_string())
    }
}
