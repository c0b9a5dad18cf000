//! Work that is retried for days takes effect once, and in order.

use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use treewarden::runtime::ActionOrder;

use super::*;

/// The mail provider.
#[derive(Default)]
struct Outside {
    is_down: AtomicBool,
    received: Mutex<Vec<String>>,
}

impl Outside {
    fn send(&self, text: &str) -> Result<(), std::io::Error> {
        if self.is_down.load(Relaxed) {
            return Err(std::io::ErrorKind::ConnectionRefused.into());
        }
        self.received.lock().unwrap().push(text.into());
        Ok(())
    }
}

/// Its delivery charges an account, and then sends a receipt.
#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "invoice", version = 1)]
struct Invoice;

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "news", version = 1)]
struct News(String);

/// The kinds of work that the app retries.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Work {
    Activity,
    Step,
    Delivery,
    Message,
    Request,
    Timer,
    /// An activity whose key gets to the account in this way.
    Indirect(Route),
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Route {
    /// A client has used the key before the activity.
    AfterClient,
    /// The activity calls a command, which uses the key.
    Command,
    /// The activity passes its own key to a command, which passes it on in a message.
    Message,
    /// A spawned task gets the activity's context.
    TaskWithContext,
    /// A spawned task gets a clone of a handle.
    TaskWithHandle,
    /// A spawned task gets only the activity's own key.
    TaskWithKey,
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
struct Order;

#[treewarden::entity(name = "orders", key = u64)]
impl Order {
    pub fn pay(&self, cx: &mut Context<Self>, work: Work) {
        let charging = cx.myself().charge();
        match work {
            Work::Activity => cx.activity("charge", charge, PAYER, OrderClient::ended),
            Work::Step => cx.activity("charge", charge_in_a_step, (), OrderClient::ended),
            Work::Delivery => cx.deliver(Invoice),
            Work::Message => cx.send(charging),
            Work::Request => cx.request(charging, OrderClient::ended),
            Work::Timer => cx.timer("charge", SECOND, charging),
            Work::Indirect(route) => cx.activity("charge", charge_by, route, OrderClient::ended),
        }
    }

    pub async fn charge_with(&self, cx: &mut Context<Self>, key: String) {
        let charging = cx.of::<Account>(PAYER).add(-100);
        charging.idempotency_key(key).await.unwrap();
    }

    pub fn pass_on(&self, cx: &mut Context<Self>, key: String) {
        cx.send(cx.myself().charge_with(key));
    }

    pub async fn charge(&self, cx: &mut Context<Self>) {
        let charging = cx.of::<Account>(PAYER).add(-100);
        charging.idempotency_key("order").await.unwrap();
        if cx.resource::<Arc<Outside>>().send("receipt").is_err() {
            // The timeout of the handler fails this attempt.
            std::future::pending().await
        }
    }

    pub fn ended(&self, _outcome: Outcome<()>) {}

    pub fn announce(&self, cx: &mut Context<Self>, news: String) {
        cx.deliver_in_order(News(news));
    }
}

const PAYER: u64 = 1;

async fn charge(cx: ActivityContext, payer: u64) -> Result<(), ActivityError> {
    let charging = cx.of::<Account>(payer).add(-100);
    charging.idempotency_key(cx.idempotency_key()).await?;
    Ok(cx.resource::<Arc<Outside>>().send("receipt")?)
}

async fn charge_in_a_step(cx: ActivityContext, (): ()) -> Result<(), ActivityError> {
    let step = cx.step("charge", async |key| {
        let charging = cx.of::<Account>(PAYER).add(-100);
        charging.idempotency_key(format!("{key}/1")).await?;
        cx.resource::<Arc<Outside>>().send("receipt")?;
        Ok::<_, ActivityError>(())
    });
    step.await
}

async fn charge_by(cx: ActivityContext, route: Route) -> Result<(), ActivityError> {
    let outside = cx.resource::<Arc<Outside>>().clone();
    let accounts = cx.resource::<Arc<Entities<Account>>>().clone();
    let own_key = format!("charge/{}", cx.idempotency_key());
    let charge = |payer: AccountClient, key: &str| payer.add(-100).idempotency_key(key);

    match route {
        Route::AfterClient => charge(cx.of::<Account>(PAYER), "order").await?,
        Route::Command => cx.of::<Order>(8).charge_with("order".into()).await?,
        Route::Message => cx.of::<Order>(8).pass_on(own_key).await?,
        Route::TaskWithContext => {
            let task = async move { charge(cx.of::<Account>(PAYER), "order").await };
            tokio::spawn(task).await.unwrap()?;
        }
        Route::TaskWithHandle => {
            let accounts = Entities::clone(&accounts);
            let task = async move { charge(accounts.of(PAYER), "order").await };
            tokio::spawn(task).await.unwrap()?;
        }
        Route::TaskWithKey => {
            let task = async move { charge(accounts.of(PAYER), &own_key).await };
            tokio::spawn(task).await.unwrap()?;
        }
    }
    Ok(outside.send("receipt")?)
}

type Shop = (Entities<Order>, Entities<Account>);

/// Starts a shop whose mail provider is down.
async fn start(builder: TestClusterBuilder) -> (Cluster, Arc<Outside>) {
    let outside = Arc::new(Outside::default());
    outside.is_down.store(true, Relaxed);
    let provided = outside.clone();
    let cluster = builder.start(move |app| -> Result<Handles, Failure> {
        let accounts = app.entities::<Account>()?;
        app.provide(provided.clone());
        app.provide(Arc::new(accounts.clone()));

        // The guides prescribe this option for a payment.
        let forever = ActivityOptions::new().retry_forever();
        app.activity_with("charge", forever.clone(), charge)?;
        app.activity_with("charge-by", forever.clone(), charge_by)?;
        app.activity_with("charge-in-a-step", forever, charge_in_a_step)?;

        let outside = provided.clone();
        let payer = accounts.of(PAYER);
        app.outbox::<Invoice>("invoices", async move |delivery| {
            payer.add(-100).idempotency_key(delivery.key).await?;
            outside.send("receipt").map_err(NotDelivered::permanent)
        })?;

        let outside = provided.clone();
        app.outbox::<News>("news", async move |delivery| {
            Ok(outside.send(&delivery.message.0)?)
        })?;
        Ok(Box::new((app.entities::<Order>()?, accounts)))
    });
    (cluster.await.unwrap(), outside)
}

async fn act(cluster: &Cluster, path: &str, verb: &str, value: &str) {
    let mut actions = cluster.system(0).actions_at(path).into_iter();
    let action = actions.find(|action| action.verb == verb).unwrap();
    let order = ActionOrder::by("test").value(value);
    action.act(order).await.unwrap();
}

fn kept_keys(cluster: &Cluster) -> f64 {
    let mut families = cluster.system(0).metrics().read();
    families.retain(|family| family.name == "app_idempotency_keys");
    families[0].samples.iter().map(|sample| sample.value).sum()
}

/// The first attempt charges and fails. The work then waits for three days, without an attempt that
/// could refresh its key. It is paused, or in the case of a delivery it is a dead letter.
async fn check_charged_once(builder: TestClusterBuilder, work: Work) {
    let (mut cluster, outside) = start(builder).await;
    let (orders, accounts) = handles::<Shop>(&cluster);
    if let Work::Indirect(Route::AfterClient) = work {
        let charging = accounts.of(PAYER).add(-100);
        charging.idempotency_key("order").await.unwrap();
    }
    orders.of(7).pay(work).await.unwrap();
    sleep(5 * SECOND).await;
    let paused = match work {
        Work::Activity => "activity/charge",
        Work::Step => "activity/charge-in-a-step",
        Work::Indirect(_) => "activity/charge-by",
        _ => "entities/orders",
    };
    act(&cluster, "app/test/deliveries", "pause", paused).await;

    cluster.kill(0);
    cluster.restart(0).await.unwrap();
    cluster.ready().await;
    for _ in 0..2 {
        cluster.advance(36 * HOUR).await;
    }

    outside.is_down.store(false, Relaxed);
    act(&cluster, "app/test/deliveries", "resume", paused).await;
    act(&cluster, "app/test/outbox/invoices", "retry", "").await;
    sleep(2 * MINUTE).await;
    assert_eq!(*outside.received.lock().unwrap(), ["receipt"], "{work:?}");
    let (_, accounts) = handles::<Shop>(&cluster);
    assert_eq!(accounts.of(PAYER).balance().await, Ok(-100), "{work:?}");

    cluster.advance(2 * DAY).await;
    assert_eq!(kept_keys(&cluster), 0.0, "the key outlives its {work:?}");
}

#[test]
fn key_of_an_activity_lives_as_long_as_the_activity() {
    for work in [Work::Activity, Work::Step] {
        simulate_days(async || check_charged_once(TestClusterBuilder::new(1), work).await);
    }
}

#[test]
fn key_of_an_activity_is_kept_by_another_replica() {
    simulate_days(async || {
        let replicas = TestClusterBuilder::new(2).cluster_on_postgres(DATABASE);
        check_charged_once(replicas, Work::Activity).await;
    });
}

/// Checks a route in a single process, and in a cluster.
fn check_route(route: Route) {
    let work = Work::Indirect(route);
    simulate_days(async || check_charged_once(TestClusterBuilder::new(1), work).await);
    simulate_days(async || {
        let replicas = TestClusterBuilder::new(2).cluster_on_postgres(DATABASE);
        check_charged_once(replicas, work).await;
    });
}

#[test]
fn key_is_kept_for_an_activity_that_was_not_its_first_user() {
    check_route(Route::AfterClient);
}

#[test]
fn key_is_kept_for_an_activity_whose_command_uses_it() {
    check_route(Route::Command);
}

#[test]
fn key_is_kept_for_an_activity_that_spawns_a_task() {
    check_route(Route::TaskWithContext);
    check_route(Route::TaskWithHandle);
}

#[test]
fn own_key_of_an_activity_is_kept_on_any_route() {
    check_route(Route::Message);
    check_route(Route::TaskWithKey);
}

#[test]
fn retrying_activity_keeps_no_key_for_other_callers() {
    simulate_days(async || {
        let (cluster, _) = start(TestClusterBuilder::new(1)).await;
        let (orders, accounts) = handles::<Shop>(&cluster);
        let payer = accounts.of(PAYER);
        let charge = async || payer.add(-100).idempotency_key("order").await.unwrap();
        charge().await;
        let work = Work::Indirect(Route::AfterClient);
        orders.of(7).pay(work).await.unwrap();

        cluster.advance(3 * DAY).await;
        assert_eq!(payer.balance().await, Ok(-100));
        assert_eq!(kept_keys(&cluster), 1.0);
        charge().await;
        assert_eq!(payer.balance().await, Ok(-200));
    });
}

#[test]
fn key_of_a_delivery_lives_as_long_as_its_dead_letter() {
    simulate_days(async || check_charged_once(TestClusterBuilder::new(1), Work::Delivery).await);
}

#[test]
fn key_that_a_handler_uses_lives_as_long_as_its_command() {
    for work in [Work::Message, Work::Request, Work::Timer] {
        simulate_days(async || check_charged_once(TestClusterBuilder::new(1), work).await);
    }
}

#[test]
fn ordered_outbox_waits_out_an_outage_and_health_reports_it() {
    simulate_days(async || {
        let (cluster, outside) = start(TestClusterBuilder::new(1)).await;
        let order = handles::<Shop>(&cluster).0.of(7);
        order.announce("created".into()).await.unwrap();
        order.announce("cancelled".into()).await.unwrap();

        // Each step allows one more attempt, so these exceed the limit of an unordered message.
        for _ in 0..110 {
            cluster.advance(20 * MINUTE).await;
        }
        let problems = health(&cluster);
        assert!(problems.contains("app/test/outbox/news"), "{problems}");
        assert!(!problems.contains("dead letters"), "{problems}");
        assert!(cluster.system(0).health().is_ready());

        outside.is_down.store(false, Relaxed);
        cluster.advance(HOUR).await;
        assert_eq!(*outside.received.lock().unwrap(), ["created", "cancelled"]);
        assert_eq!(health(&cluster), "[]");
    });
}
