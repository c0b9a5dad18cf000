//! Opens the app and handles the driver's requests.
//!
//! It wrote the data in `tests/released/*/data`, so its stored formats must not change.

pub(crate) mod entities;

use std::fs::File;
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use treewarden::app::{App, AppConfig, CallError, Entities, NotDelivered, SenderOptions, View};
use treewarden::cluster::Node;
use treewarden::cluster::node::ConsensusSettings;
use treewarden::consensus::Consensus;
use treewarden::prelude::{Failure, Supervisor, System, Tree};
use treewarden::sharding::Sharding;
use treewarden::volumes::Volumes;
use treewarden_tests::blackbox::{
    ALONE, Call, DELIVERED_FILE, Effects, HOLD_FILE, Key, Outcome, Request, SLOWDOWN,
    has_idempotency_key,
};
use treewarden_tests::nodes::NodeSettings;

use self::entities::*;
use crate::blackbox::network::{Network, VOTERS, problems};

/// The default of the setting `session`.
const SESSION: Duration = Duration::from_millis(2800);
/// The timeout of the calls that are not part of the history.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) struct Service {
    system: System,
    node: Option<Arc<Node>>,
    consensus: Option<Consensus>,
    sharding: Option<Sharding>,
    volumes: Option<Volumes>,
    network: Network,
    lists: Entities<List>,
    mirrors: Entities<Mirror>,
    registers: Entities<Register>,
    view: View<List, Row>,
}

impl Service {
    /// Starts the app. `extend` can add further features.
    pub(crate) async fn start_with(
        settings: &NodeSettings,
        extend: impl FnOnce(&mut App, &Entities<List>, &Entities<Mirror>) -> Result<(), Failure>,
    ) -> Result<(Self, Tree), Failure> {
        let system = System::new(settings.name.as_str());
        let dir = settings.dir.join(&settings.name);
        let (network, mut node) = Network::new(settings)?;
        let mut config = AppConfig::from_env("lab")?.data_dir(&dir);
        if std::env::var_os(ALONE).is_none() {
            let slowdown: u32 = std::env::var(SLOWDOWN)?.parse()?;
            if std::env::var_os("TREEWARDEN__CLUSTER").is_none() {
                node = node.consensus(ConsensusSettings::new(VOTERS, dir.join("consensus"))?);
            }
            config = config.node(node).session(SESSION * slowdown);
        }
        let mut app = App::open(&system, config).await?;
        app.provide(Hold(settings.dir.join(HOLD_FILE)));

        let outside = settings.dir.clone();
        let options = SenderOptions::new().attempts_max(u32::MAX);
        app.outbox_with::<Notice>("notices", options, async move |delivery| {
            if outside.join(HOLD_FILE).exists() {
                return Err(NotDelivered::transient("deliveries are on hold"));
            }
            let path = outside.join(DELIVERED_FILE);
            let mut file = File::options().create(true).append(true).open(path)?;
            Ok(file.write_all(format!("{}\n", delivery.message.0).as_bytes())?)
        })?;
        let lists = app.entities::<List>()?;
        let view = app.view(&lists, "values", |row: &mut Option<Row>, _, event| {
            if let Event::Appended { value, .. } = event {
                row.get_or_insert_default().0.push(*value);
            }
        })?;
        let service = Self {
            node: app.node().cloned(),
            consensus: app.consensus().cloned(),
            sharding: app.sharding().cloned(),
            volumes: app.volumes().cloned(),
            mirrors: app.entities()?,
            registers: app.entities()?,
            system,
            network,
            lists,
            view,
        };
        extend(&mut app, &service.lists, &service.mirrors)?;

        let tree = Supervisor::one_for_one("service").child(app.child());
        let tree = tree.start(&service.system).await?;
        Ok((service, tree))
    }
}

impl crate::blackbox::Service for Service {
    async fn start(settings: &NodeSettings) -> Result<(Self, Tree), Failure> {
        Self::start_with(settings, |_, _, _| Ok(())).await
    }

    fn node(&self) -> Option<&Node> {
        self.node.as_deref()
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
                json!(outcome(self.call(key, call, padding, timeout).await))
            }
            Request::Repeat(key, value) => {
                let repeated = self.call(key, Call::Append(value), 0, CHECK_TIMEOUT);
                json!(outcome(repeated.await))
            }
            Request::Effects(key) => {
                let effects = self.effects(&key.to_string()).await;
                json!(effects.map_err(|error| format!("{error:#}")))
            }
            Request::Owner(key) => {
                let sharding = self.sharding.as_ref();
                json!(sharding.and_then(|sharding| sharding.locate(&key.to_string()).owner))
            }
            Request::Health => json!(self.health()),
            Request::Problems(nodes) => json!(match &self.sharding {
                Some(ranges) =>
                    problems(
                        self.consensus.as_ref(),
                        self.volumes.as_ref(),
                        ranges,
                        nodes
                    )
                    .await,
                None => Vec::new(),
            }),
            Request::Cut { incoming, outgoing } => {
                self.network.cut(&incoming, &outgoing);
                Value::Null
            }
            Request::Jobs(_) => unreachable!("this request is for another service"),
            Request::Leave => unreachable!("the main loop handles this request"),
        }
    }
}

impl Service {
    async fn call(
        &self,
        key: Key,
        call: Call,
        padding: usize,
        timeout: Duration,
    ) -> Result<Outcome, CallError> {
        let name = key.to_string();
        let list = self.lists.of(&name);
        let register = self.registers.of(&name);
        let once = |value: u64| has_idempotency_key(value).then(|| value.to_string());
        match (key, call) {
            (Key::List(_), Call::Read) => {
                Ok(Outcome::List(list.read().timeout(timeout).await?.values))
            }
            (_, Call::Read) => register.read().timeout(timeout).await,
            (_, Call::Append(value)) => {
                let append = list.append(value, padding).timeout(timeout);
                append.idempotency_key(once(value)).await
            }
            (_, Call::Swap { from, to }) => {
                let swap = register.swap(from, to).timeout(timeout);
                swap.idempotency_key(once(to)).await
            }
        }
    }

    async fn effects(&self, key: &str) -> Result<Effects, Failure> {
        let List { values, fired } = self.lists.of(key).read().await?;
        Ok(Effects {
            values,
            fired,
            received: self.mirrors.of(mirror_of(key)).read().await?,
            viewed: self.view.get(key).await?.map_or(Vec::new(), |row| row.0),
        })
    }

    fn health(&self) -> Vec<String> {
        let problems = self.system.health().read();
        problems
            .iter()
            .map(|problem| format!("{problem:?}"))
            .collect()
    }
}

fn outcome(result: Result<Outcome, CallError>) -> Outcome {
    result.unwrap_or_else(|error| {
        if error.is_safe_to_retry() {
            Outcome::Rejected(error.to_string())
        } else {
            Outcome::Unknown(error.to_string())
        }
    })
}
