//! The app of `samples::jobs`. It wrote data in `tests/released/*/data`, so its stored formats must
//! not change.

mod entities;
mod lists;

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use treewarden::app::{
    ActivityOptions, Admin, App, AppConfig, Deliveries, Entities, Index, NotDelivered,
    SenderOptions,
};
use treewarden::cluster::node::{ConsensusSettings, Key};
use treewarden::cluster::{Node, NodeConfig};
use treewarden::prelude::{Failure, Supervisor, System, Tree};
use treewarden::runtime::ActionOrder;
use treewarden_tests::blackbox::{ALONE, DELIVERED_FILE, HOLD_FILE, LISTS_FILE, Request, Step};
use treewarden_tests::nodes::NodeSettings;

use self::entities::{INBOX, Inbox, Job, Notice, Outside, Row, import};
use self::lists::Lists;
use crate::blackbox::network::VOTERS;

/// The keys of the jobs.
const TIMERS: u64 = 1;
const COUNTER: u64 = 3;
const IMPORT: u64 = 4;

/// With this cache, a store that has more than 28 journals writes index files when it opens.
const INDEX_CACHE_KIB: u64 = 8192;
/// It is long, because other tests run at the same time.
const SESSION: Duration = Duration::from_secs(8);

pub(crate) struct Service {
    system: System,
    node: Option<Arc<Node>>,
    admin: Admin,
    jobs: Entities<Job>,
    inboxes: Entities<Inbox>,
    by_events: Index<Job, Row, u64>,
    lists: Option<Lists>,
}

impl crate::blackbox::Service for Service {
    async fn start(settings: &NodeSettings) -> Result<(Self, Tree), Failure> {
        let system = System::new(settings.name.as_str());
        let dir = settings.dir.join(&settings.name);
        let config = AppConfig::from_env("lab")?.data_dir(&dir);
        let mut config = config.index_cache_kib(INDEX_CACHE_KIB);
        if std::env::var_os(ALONE).is_none() {
            // The clocks of the writer are set back, so no certificate would be valid yet.
            let mut node = NodeConfig::new("lab", &settings.name)
                .listen(settings.listen)
                .seeds(settings.seeds.iter().copied())
                .key(Key::from_file(settings.dir.join("gossip.key"))?)
                .plaintext_links_on_loopback();
            if std::env::var_os("TREEWARDEN__CLUSTER").is_none() {
                node = node.consensus(ConsensusSettings::new(VOTERS, dir.join("consensus"))?);
            }
            config = config.node(node).session(SESSION);
        }
        let mut app = App::open(&system, config).await?;
        app.provide(Outside(settings.dir.clone()));
        app.activity_with("import", ActivityOptions::new().retry_forever(), import)?;

        let outside = settings.dir.clone();
        let options = SenderOptions::new().attempts_max(u32::MAX);
        app.outbox_with::<Notice>("notices", options, async move |delivery| {
            if outside.join(HOLD_FILE).exists() {
                return Err(NotDelivered::transient("deliveries are on hold"));
            }
            let path = outside.join(DELIVERED_FILE);
            Ok(std::fs::write(path, &delivery.message.0)?)
        })?;
        let jobs = app.entities::<Job>()?;
        let view = app.view(&jobs, "events", |row: &mut Option<Row>, _, _| {
            row.get_or_insert_default().0 += 1;
        })?;
        let has_lists = settings.dir.join(LISTS_FILE).exists();
        let lists = has_lists.then(|| Lists::add_to(&mut app, &settings.dir));
        let service = Self {
            lists: lists.transpose()?,
            node: app.node().cloned(),
            admin: app.admin(),
            inboxes: app.entities()?,
            by_events: app.index(&view, "count", |row: &Row| row.0)?,
            system,
            jobs,
        };
        let tree = Supervisor::one_for_one("service").child(app.child());
        let tree = tree.start(&service.system).await?;
        Ok((service, tree))
    }

    fn node(&self) -> Option<&Node> {
        self.node.as_deref()
    }

    async fn handle(&self, request: Request) -> Value {
        let Request::Jobs(step) = request else {
            unreachable!("this service gets only steps");
        };
        let result = self.run(step).await;
        json!(result.map_err(|error| format!("{error:#}")))
    }
}

impl Service {
    async fn run(&self, step: Step) -> Result<Value, Failure> {
        let inbox = Deliveries::to_entity::<Inbox>(INBOX);
        Ok(match step {
            Step::FormatLevel => json!(self.admin.formats().await?.level),
            Step::Count(number) => {
                let call = self.jobs.of(COUNTER).count_up();
                json!(call.idempotency_key(number.to_string()).await?)
            }
            Step::SetTimers => {
                let call = self.jobs.of(TIMERS).set_timers();
                call.idempotency_key("set").await?;
                Value::Null
            }
            Step::StartWork => {
                self.admin.pause(&inbox).await?;
                let call = self.inboxes.of(INBOX).begin();
                call.idempotency_key("begin").await?;
                let call = self.jobs.of(IMPORT).start_import();
                call.idempotency_key("import").await?;
                let call = self.jobs.of(TIMERS).cancel_first_timer();
                call.await?;
                Value::Null
            }
            Step::Paused => {
                let paused = self.admin.paused().await?;
                json!(paused.iter().map(ToString::to_string).collect::<Vec<_>>())
            }
            Step::Resume => json!(self.admin.resume(&inbox).await?),
            Step::Read => {
                let timers = self.jobs.of(TIMERS).read().await?.1;
                let counter = self.jobs.of(COUNTER).read().await?.0;
                let import = self.jobs.of(IMPORT).read().await?.1;
                let inbox = self.inboxes.of(INBOX).read().await?;
                json!({"timers": timers, "counter": counter, "import": import, "inbox": inbox})
            }
            Step::Lists(step) => {
                let lists = self.lists.as_ref().expect("the sample has enabled them");
                lists.run(step).await?
            }
            Step::Index => json!(self.by_events.range(..).await?.rows),
            Step::Metric(name) => json!(self.metric(&name)),
            Step::Backup { verb, value } => json!(self.backup(&verb, &value).await?),
        })
    }

    fn metric(&self, name: &str) -> Option<u64> {
        let families = self.system.metrics().read();
        let family = families.iter().find(|family| family.name == name)?;
        Some(
            family
                .samples
                .iter()
                .map(|sample| sample.value as u64)
                .sum(),
        )
    }

    async fn backup(&self, verb: &str, value: &str) -> Result<String, Failure> {
        let mut actions = self.system.actions().all().into_iter();
        let action = actions.find(|action| &*action.path == "backup/lab" && action.verb == verb);
        let action = action.ok_or_else(|| Failure::msg("the app has no such action"))?;
        action.act(ActionOrder::by("sample").value(value)).await
    }
}
