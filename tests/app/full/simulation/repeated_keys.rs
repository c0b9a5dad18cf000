//! The keys of deliveries and activities, when a database loses the commit that has requested them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::app::{Admin, Deliveries};
use treewarden::testkit::{TestCluster, TestClusterBuilder};

use crate::app::simulate_small;

const SECOND: Duration = Duration::from_secs(1);
const RETENTION: Duration = Duration::from_secs(3600);

/// Its time differs in each run.
#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "payment", version = 1)]
struct Payment(String, SystemTime);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "payer", version = 1)]
struct Payer;

#[treewarden::entity(name = "payers", key = String)]
impl Payer {
    pub fn open(&mut self) {}

    /// Makes two equal payments.
    pub fn pay(&self, cx: &mut Context<Self>, label: String) {
        cx.deliver(Payment(label.clone(), cx.now()));
        cx.deliver_in_order(Payment(label, cx.now()));
    }

    /// Pays through each kind of effect.
    pub fn spread(&self, cx: &mut Context<Self>, prefix: String) {
        let label = |name: &str| format!("{prefix} {name}");
        let other = cx.of::<Self>("other");
        self.pay(cx, label("itself"));
        cx.send(other.pay(label("message")));
        cx.timer(label("a"), SECOND, cx.myself().pay(label("timer")));
        let time = cx.now() + SECOND;
        cx.timer_at(label("b"), time, cx.myself().pay(label("timer_at")));
        cx.request(other.pay(label("request")), |payer, outcome| {
            payer.ended(label("reply"), outcome)
        });
        cx.activity("charge", charge, label("activity"), |payer, outcome| {
            payer.ended(label("outcome"), outcome)
        });
        let selection = Selection::<Self>::prefix("member");
        let command = |payer: &PayerClient| payer.pay(label("bulk"));
        cx.bulk("bill", selection, command, PayerClient::billed);
    }

    pub fn ended(&self, cx: &mut Context<Self>, label: String, _outcome: Outcome<()>) {
        self.pay(cx, label);
    }

    pub fn billed(&self, _outcome: Outcome<BulkCounts>) {}

    /// Each of these commands waits for the end of a pause.
    pub fn prepare(&self, cx: &mut Context<Self>) {
        let spread = |prefix: &str| cx.myself().spread(prefix.into());
        let message = spread("message");
        let timer = spread("timer");
        let absolute = spread("absolute");
        cx.send(message);
        cx.timer("timer", SECOND, timer);
        cx.timer_at("absolute", cx.now(), absolute);
    }

    pub fn pay_regularly(&self, cx: &mut Context<Self>) {
        cx.periodic_timer("tick", 10 * SECOND, cx.myself().pay("tick".into()));
    }
}

/// The key of each attempt, by its label.
#[derive(Clone, Default)]
struct Outside(Arc<Mutex<BTreeMap<String, Vec<String>>>>);

impl Outside {
    fn note(&self, label: String, key: String) {
        self.0.lock().unwrap().entry(label).or_default().push(key);
    }

    /// Returns the number of attempts with this label, and of their different keys.
    fn counts(&self, label: &str) -> (usize, usize) {
        let keys = self.0.lock().unwrap().get(label).cloned().expect(label);
        (keys.len(), keys.iter().collect::<BTreeSet<_>>().len())
    }
}

async fn charge(cx: ActivityContext, label: String) -> Result<(), ActivityError> {
    let key = cx.idempotency_key().to_string();
    cx.resource::<Outside>().note(label, key);
    Ok(())
}

async fn start() -> (TestCluster<(Entities<Payer>, Admin)>, Outside) {
    let outside = Outside::default();
    let provided = outside.clone();
    let builder = TestClusterBuilder::new(1).configure(|config| {
        let config = config.database_url("postgres://db");
        config.idempotency_retention(RETENTION)
    });
    let starting = builder.start(move |app| {
        let outside = provided.clone();
        app.provide(outside.clone());
        app.outbox::<Payment>("payments", async move |delivery| {
            outside.note(delivery.message.0, delivery.key.to_string());
            Ok(())
        })?;
        app.activity("charge", charge)?;
        app.bulk("bill", 100)?;
        Ok((app.entities::<Payer>()?, app.admin()))
    });
    (starting.await.unwrap(), outside)
}

#[test]
fn lost_commands_and_all_their_effects_repeat_their_keys() {
    simulate_small(async || {
        let (cluster, outside) = start().await;
        let (payers, admin) = cluster.node(0);
        let paused = Deliveries::to_entity::<Payer>("first");
        payers.of("member").open().await.unwrap();
        admin.pause(&paused).await.unwrap();
        payers.of("first").prepare().await.unwrap();
        let run = async || {
            admin.resume(&paused).await.unwrap();
            let call = payers.of("first").spread("call".into());
            call.idempotency_key("key").await.unwrap();
            sleep(10 * SECOND).await;
        };
        let mut database = cluster.database().unwrap();
        database.stop_replication();
        run().await;
        database.fail_over();
        sleep(10 * SECOND).await;
        // This message takes a sequence number that the lost history has used.
        payers.of("first").spread("new".into()).await.unwrap();
        run().await;

        for cause in ["call", "message", "timer", "absolute"] {
            assert_eq!(outside.counts(&format!("{cause} activity")), (2, 1));
            for effect in "itself message timer timer_at request reply outcome bulk".split(' ') {
                let label = format!("{cause} {effect}");
                assert_eq!(outside.counts(&label), (4, 2), "{label}");
            }
        }
        let mut labels = BTreeMap::new();
        for (label, keys) in &*outside.0.lock().unwrap() {
            for key in keys {
                assert_eq!(*labels.entry(key).or_insert(label), label);
            }
        }
    });
}

#[test]
fn each_tick_and_each_use_of_an_expired_key_has_new_keys() {
    simulate_small(async || {
        let (cluster, outside) = start().await;
        let (payers, _) = cluster.node(0);
        for _ in 0..2 {
            let call = payers.of("first").pay("call".into());
            call.idempotency_key("key").await.unwrap();
            sleep(SECOND).await;
            cluster.advance(2 * RETENTION).await;
            sleep(60 * SECOND).await;
        }
        assert_eq!(outside.counts("call"), (4, 4));
        let call = payers.of("first").pay_regularly();
        call.idempotency_key("ticks").await.unwrap();
        sleep(35 * SECOND).await;
        assert_eq!(outside.counts("tick"), (6, 6));
    });
}

#[test]
fn unique_key_repeats_its_keys_however_late_its_call_runs_again() {
    simulate_small(async || {
        let (cluster, outside) = start().await;
        let (payers, admin) = cluster.node(0);
        let run = async || {
            let call = payers.of("first").spread("call".into());
            call.idempotency_key("key").never_reused().await.unwrap();
            sleep(10 * SECOND).await;
            cluster.advance(2 * RETENTION).await;
            sleep(60 * SECOND).await;
        };
        let mut database = cluster.database().unwrap();
        database.stop_replication();
        run().await;
        database.fail_over();
        sleep(10 * SECOND).await;
        // The key expires while the activity of its first use is pending.
        let paused = Deliveries::to_activity("charge");
        admin.pause(&paused).await.unwrap();
        run().await;
        run().await;
        admin.resume(&paused).await.unwrap();
        sleep(10 * SECOND).await;
        assert_eq!(outside.counts("call itself"), (6, 2));
        assert_eq!(outside.counts("call activity").1, 1);
        assert_eq!(outside.counts("call outcome"), (4, 2));
        let families = cluster.system(0).metrics().read();
        let mut pending = families
            .iter()
            .filter(|family| family.name == "app_queue_pending");
        let samples = &pending.next().unwrap().samples;
        assert!(
            samples.iter().all(|sample| sample.value == 0.0),
            "{samples:?}"
        );
    });
}
