//! The durable timers of a persistent entity fire although no message arrives.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::sleep;
use treewarden_entities::{Entities, Kind};
use treewarden_persistence::actor::{Effects, EventSourced};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_persistence::timers::{Due, Timers};
use treewarden_persistence::{Store, StoreOptions};
use treewarden_runtime::{Failure, Init, Reply, System};
use treewarden_supervisor::{Supervisor, Tree};

const HOUR: Duration = Duration::from_hours(1);

#[derive(Default)]
struct Log {
    fired: Mutex<Vec<String>>,
    activations: AtomicUsize,
    /// Whether each activation fails.
    is_unavailable: AtomicBool,
}

struct Order {
    timers: Timers<Msg>,
    log: Arc<Log>,
}

enum Msg {
    Place(Reply<()>),
    Get(Reply<()>),
    Due(Due),
}

impl EventSourced for Order {
    type Msg = Msg;
    type Event = ();
    type State = ();
    type Error = Failure;

    fn apply((): &mut (), (): &()) {}

    async fn handle(
        &mut self,
        msg: Msg,
        (): &(),
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Place(reply) => {
                cx.timer(&mut self.timers, "remind", HOUR)?;
                cx.timer(&mut self.timers, "expire", 24 * HOUR)?;
                cx.reply(reply, ());
            }
            Msg::Get(reply) => cx.reply(reply, ()),
            Msg::Due(due) => {
                let fired = cx.due(&mut self.timers, due);
                let name = fired.map(|timer| timer.name.to_string());
                self.log.fired.lock().unwrap().extend(name);
            }
        }
        Ok(())
    }
}

async fn open() -> Store {
    let storage = SimulatedDisk::seeded(1).storage();
    StoreOptions::new().inline().open(storage).await.unwrap()
}

async fn start(store: &Store, log: &Arc<Log>) -> (Entities<u64, Msg>, Tree) {
    start_with(store, log, "orders/").await
}

/// The name of an entity's timers is `prefix`, followed by its key.
async fn start_with(
    store: &Store,
    log: &Arc<Log>,
    prefix: &'static str,
) -> (Entities<u64, Msg>, Tree) {
    let of_timers = store.clone();
    let log = log.clone();
    let kind = Kind::persistent("orders", store, move |id: u64, init: Init<Msg>| {
        let store = of_timers.clone();
        let log = log.clone();
        async move {
            log.activations.fetch_add(1, Relaxed);
            if log.is_unavailable.load(Relaxed) {
                return Err(Failure::msg("a dependency is unavailable"));
            }
            let name = format!("{prefix}{id}");
            let timers = Timers::load(&store, &name, init.myself(), Msg::Due).await?;
            Ok(Order { timers, log })
        }
    });
    let (orders, child) = kind.child();
    let tree = Supervisor::one_for_one("shop").child(child);
    (orders, tree.start(&System::new("test")).await.unwrap())
}

#[tokio::test(start_paused = true)]
async fn entity_stays_active_until_its_last_durable_timer_has_fired() {
    let log = Arc::default();
    let (orders, _tree) = start(&open().await, &log).await;
    orders.ask(&7, Msg::Place).await.unwrap();

    sleep(26 * HOUR).await;
    assert_eq!(*log.fired.lock().unwrap(), ["remind", "expire"]);

    // Without timers, the entity has been passivated.
    orders.ask(&7, Msg::Get).await.unwrap();
    assert_eq!(log.activations.load(Relaxed), 2);
}

#[tokio::test(start_paused = true)]
async fn durable_timers_of_an_earlier_activation_keep_an_entity_active() {
    let store = open().await;
    let log = Arc::default();
    let (orders, tree) = start(&store, &log).await;
    orders.ask(&7, Msg::Place).await.unwrap();
    tree.shutdown().await;

    let (orders, _tree) = start(&store, &log).await;
    orders.ask(&7, Msg::Get).await.unwrap();
    sleep(26 * HOUR).await;
    assert_eq!(*log.fired.lock().unwrap(), ["remind", "expire"]);
}

#[tokio::test(start_paused = true)]
async fn durable_timers_fire_after_a_restart_without_a_message() {
    for prefix in ["orders/", "timers-of-order-"] {
        let store = open().await;
        let log = Arc::default();
        let (orders, tree) = start_with(&store, &log, prefix).await;
        // Old versions of the timers are deleted on the way.
        for _ in 0..64 {
            orders.ask(&7, Msg::Place).await.unwrap();
        }
        orders.ask(&8, Msg::Get).await.unwrap();
        tree.shutdown().await;

        let (_, tree) = start_with(&store, &log, prefix).await;
        sleep(26 * HOUR).await;
        assert_eq!(*log.fired.lock().unwrap(), ["remind", "expire"], "{prefix}");
        tree.shutdown().await;

        // Entities without timers stay passivated.
        let _running = start_with(&store, &log, prefix).await;
        sleep(HOUR).await;
        assert_eq!(log.activations.load(Relaxed), 3);
    }
}

#[tokio::test(start_paused = true)]
async fn failed_activation_for_a_durable_timer_is_repeated() {
    let store = open().await;
    let log = Arc::<Log>::default();
    let (orders, tree) = start(&store, &log).await;
    orders.ask(&7, Msg::Place).await.unwrap();
    tree.shutdown().await;

    log.is_unavailable.store(true, Relaxed);
    let _running = start(&store, &log).await;
    sleep(HOUR).await;
    log.is_unavailable.store(false, Relaxed);
    sleep(26 * HOUR).await;
    assert_eq!(*log.fired.lock().unwrap(), ["remind", "expire"]);
}
