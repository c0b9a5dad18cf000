//! A host whose hooks wait and whose handlers hang still keeps its limits, and stops its entities.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_entities::{EndReason, Entity, EntityContext, Kind, ShardId};
use treewarden_runtime::{Failure, System};
use treewarden_supervisor::Supervisor;
use treewarden_test_support::seeds::{Random, for_seeds};
use treewarden_testkit::LogCapture;

use crate::common::SECOND;
use crate::shards::Others;

const MILLI: Duration = Duration::from_millis(1);
const KEYS: u32 = 200;
const ENTITY_BYTES: usize = 1000;
/// The handler of this entity never ends.
const HUNG_HANDLER: u32 = KEYS;
/// The `stopped` hook of this entity never ends.
const HUNG_HOOK: u32 = KEYS + 1;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Stage {
    Idle,
    Handling,
    Stopping,
}

/// The stage of each entity that has started, and has not finished its `stopped` hook.
#[derive(Clone, Default)]
struct Stages(Arc<Mutex<BTreeMap<u32, Stage>>>);

impl Stages {
    fn set(&self, key: u32, stage: Stage) {
        self.0.lock().unwrap().insert(key, stage);
    }

    fn keys_in(&self, wanted: Stage) -> Vec<u32> {
        let stages = self.0.lock().unwrap();
        let found = stages.iter().filter(|(_, stage)| **stage == wanted);
        found.map(|(key, _)| *key).collect()
    }
}

struct Session {
    stages: Stages,
    hook_time: Duration,
}

async fn take(time: Duration) {
    match time {
        Duration::ZERO => {}
        Duration::MAX => pending().await,
        time => sleep(time).await,
    }
}

impl Entity for Session {
    type Key = u32;
    /// How long the handler takes.
    type Msg = Duration;
    type Error = Failure;

    async fn handle(
        &mut self,
        time: Duration,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        self.stages.set(*cx.key(), Stage::Handling);
        take(time).await;
        self.stages.set(*cx.key(), Stage::Idle);
        Ok(())
    }

    async fn stopped(&mut self, _: &EndReason, cx: &mut EntityContext<Self>) {
        let key = *cx.key();
        self.stages.set(key, Stage::Stopping);
        take(match key {
            HUNG_HOOK => Duration::MAX,
            _ => self.hook_time,
        })
        .await;
        self.stages.0.lock().unwrap().remove(&key);
    }

    fn memory(&self) -> usize {
        ENTITY_BYTES
    }
}

/// Returns no time, or up to `millis`.
fn some_time(random: &mut Random, millis: u64) -> Duration {
    MILLI * (random.below(2) * random.below(millis)) as u32
}

async fn check_host(seed: u64) {
    let random = &mut Random::new(seed);
    let stages = Stages::default();
    let shared = stages.clone();
    let hook_time = some_time(random, 50);
    let kind = Kind::new("sessions", move |_: &u32| Session {
        stages: shared.clone(),
        hook_time,
    });

    // The limit on waiting handlers leaves room beside the two entities that hang.
    let limit = 2 + random.below(20) as usize;
    let kind = kind.hosts(1).waiting_max(3 + random.below(300) as usize);
    let kind = if random.one_in(2) {
        kind.active_max(limit)
    } else {
        kind.memory_max((limit * ENTITY_BYTES).try_into().unwrap())
    };
    let (sessions, child) = kind.child_with(Arc::new(Others::default()));
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = tree.start(&System::new("test")).await.unwrap();
    let shards = sessions.shards();
    let used: BTreeMap<_, _> = (0..=HUNG_HOOK)
        .map(|key| (ShardId::of(&key), key))
        .collect();
    for shard in used.keys() {
        shards.open(*shard, Token(1)).await.unwrap();
    }

    for (key, time) in [(HUNG_HANDLER, Duration::MAX), (HUNG_HOOK, Duration::ZERO)] {
        if random.one_in(2) {
            sessions.tell(&key, time).await.unwrap();
        }
    }
    let mut burst = async || {
        for _ in 0..random.below(2 * u64::from(KEYS)) {
            let time = some_time(random, 40);
            let key = random.below(KEYS.into()) as u32;
            sessions.tell(&key, time).await.unwrap();
        }
        sleep(some_time(random, 40)).await;
    };

    for _ in 0..3 {
        burst().await;
        sleep(20 * SECOND).await;
        let idle = stages.keys_in(Stage::Idle).len();
        assert!(idle <= limit, "{idle} entities exceed the limit of {limit}");
    }

    // The entities stop in the middle of their work, with their shards or with their host.
    burst().await;
    if seed.is_multiple_of(2) {
        let deadline = Instant::now() + 20 * SECOND;
        let closing = used.keys().map(|shard| shards.close(*shard, deadline));
        futures_util::future::join_all(closing).await;
    } else {
        tree.shutdown().await;
    }
    assert_eq!(stages.keys_in(Stage::Idle), [0; 0], "these did not stop");
    let handling = stages.keys_in(Stage::Handling);
    assert!(handling.iter().all(|key| *key == HUNG_HANDLER));
    let stopping = stages.keys_in(Stage::Stopping);
    assert!(stopping.iter().all(|key| *key == HUNG_HOOK));
}

#[test]
fn quiet_host_keeps_its_limits_and_every_finished_entity_stops() {
    for_seeds(24, |seed| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(check_host(seed));
    });
}

#[tokio::test(start_paused = true)]
async fn hooks_that_defeat_a_limit_are_reported_until_they_finish() {
    for is_by_memory in [false, true] {
        let log = LogCapture::start(tracing::Level::WARN);
        let kind = Kind::new("sessions", |_: &u32| Session {
            stages: Stages::default(),
            hook_time: 60 * SECOND,
        });
        let kind = if is_by_memory {
            kind.memory_max(10 * ENTITY_BYTES as u64)
        } else {
            kind.active_max(10)
        };
        let (sessions, child) = kind.hosts(1).child();
        let system = System::new("test");
        let tree = Supervisor::one_for_one("app").child(child);
        let _tree = tree.start(&system).await.unwrap();
        for key in 0..50 {
            sessions.tell(&key, Duration::ZERO).await.unwrap();
        }

        sleep(5 * SECOND).await;
        assert!(system.health().read().is_empty());

        sleep(10 * SECOND).await;
        let health = format!("{:?}", system.health().read());
        assert!(health.contains("still stopping: 40"), "{health}");
        let log = format!("{:?}", log.take());
        assert_eq!(log.matches("still stopping").count(), 1, "{log}");

        sleep(60 * SECOND).await;
        assert!(system.health().read().is_empty());
    }
}
