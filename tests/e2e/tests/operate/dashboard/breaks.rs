//! Breaks a running service in the ways that the runbook lists. The verdict names each fault, and is
//! well again after its repair. `drills` also checks the verdict in the faults of clusters and stores.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::{FutureExt, LocalBoxFuture, join_all};
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use treewarden::app::{App, AppConfig, Context, Entities, Stored, View};
use treewarden::protection;
use treewarden::resilience::breaker::BreakerConfig;
use treewarden_operate::{Finding, Operate, Outcome};
use treewarden_runtime::{
    ActionOrder, Actor, Criticality, Failure, Mailbox, MessageContext, Overflow, System,
};
use treewarden_supervisor::{Child, Pool, Supervisor, Tree};
use treewarden_test_support::postgres::Server;
use treewarden_test_support::{TempDir, temp_dir, until_async};

use crate::operate::common::app::{Cart, MailServer, build};
use crate::operate::common::{Order, Worker, worker};

/// A customer, whose order reaches the cart through a timer and a message.
#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "customer", version = 1)]
struct Customer(u32);

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "ordered", version = 1)]
struct Ordered;

#[treewarden::entity(name = "customers", key = String, event = Ordered)]
impl Customer {
    pub(crate) fn apply(&mut self, _: &Ordered) {
        self.0 += 1;
    }

    pub(crate) fn order(&self, cx: &mut Context<Self>) {
        cx.timer("send", Duration::from_millis(1), cx.myself().send());
    }

    pub(crate) fn send(&self, cx: &mut Context<Self>) {
        cx.send(cx.myself().confirm());
    }

    pub(crate) fn confirm(&self, cx: &mut Context<Self>) {
        cx.persist(Ordered);
    }

    pub(crate) async fn hang(&self) {
        std::future::pending::<()>().await;
    }
}

/// An actor whose handler waits for a permit.
struct Clerk(Arc<Semaphore>);

impl Actor for Clerk {
    type Msg = ();
    type Error = Failure;

    async fn handle(
        &mut self,
        (): (),
        _: &mut treewarden_runtime::Context<Self>,
    ) -> Result<(), Failure> {
        drop(self.0.acquire().await?);
        Ok(())
    }
}

struct Service {
    operate: Operate,
    tree: Tree,
    carts: Entities<Cart>,
    customers: Entities<Customer>,
    orders: View<Customer, Customer>,
    mail: Arc<Mutex<MailServer>>,
    clerk_permits: Arc<Semaphore>,
    pool: Pool,
    dir: TempDir,
}

impl Service {
    async fn start(database: Option<&Server>) -> Self {
        let (system, dir) = (System::new("shop"), temp_dir());
        let operate = Operate::attach(&system);
        let mut config = AppConfig::new("shop").data_dir(dir.path());
        if let Some(database) = database {
            config = config.database_url(database.url());
        }

        let mut app = App::open(&system, config).await.unwrap();
        let mail = Arc::<Mutex<MailServer>>::default();
        let carts = build(&mut app, mail.clone()).unwrap();
        let customers = app.entities::<Customer>().unwrap();
        let orders = app.view(&customers, "orders", |row, _, event| {
            Customer::apply(row.get_or_insert_default(), event);
        });

        let clerk_permits = Arc::new(Semaphore::new(1));
        let permits = clerk_permits.clone();
        let clerk = Child::actor("clerk", move |_| {
            std::future::ready(Ok(Clerk(permits.clone())))
        });
        let pool = Pool::new("pool", 2, |number| worker(&number.to_string()));
        let tree = Supervisor::one_for_one("service")
            .child(app.child())
            .child(clerk.mailbox(Mailbox::bounded(10).overflow(Overflow::DropNewest)))
            .child(pool.child());

        let service = Self {
            tree: tree.start(&system).await.unwrap(),
            operate,
            carts,
            customers,
            orders: orders.unwrap(),
            mail,
            clerk_permits,
            pool,
            dir,
        };
        service.until_it_works().await;
        service
    }

    async fn act(&self, path: &str, verb: &str, value: &str) {
        let order = ActionOrder::by("eve").value(value);
        self.operate.act(path, verb, order).await.unwrap();
    }

    /// Returns the findings, except those that the machine causes: its load, and its free space.
    async fn findings(&self) -> Vec<Finding> {
        // The service gets the processor between two polls.
        tokio::time::sleep(Duration::from_millis(50)).await;
        let mut findings = self.operate.verdict().await.findings;
        findings.retain(|finding| &*finding.path != "runtime" && !finding.what.contains("space"));
        findings
    }

    async fn until_found(&self, text: &str) {
        until_async(&format!("the verdict has {text:?}"), async || {
            format!("{:?}", self.findings().await).contains(text)
        })
        .await;
    }

    /// Waits until the verdict is well, and an order passes through the whole service.
    async fn until_it_works(&self) {
        until_async("all is well", async || self.findings().await.is_empty()).await;

        let key = treewarden_base::random::fresh_seed().to_string();
        self.customers.of(&key).order().await.unwrap();
        until_async("the order is in the view", async || {
            self.orders.get(&key).await.is_ok_and(|row| row.is_some())
        })
        .await;
    }

    /// Returns the paths of all children of the tree, at any depth.
    fn children(&self) -> Vec<Arc<str>> {
        let nodes = self.operate.system().read().flat_map(|slice| slice.nodes);
        let paths = nodes.map(|node| node.path);
        paths.filter(|path| path.starts_with("/service/")).collect()
    }

    fn offers(&self, path: &str, verb: &str) -> bool {
        let actions = self.operate.actions(path);
        actions.iter().any(|action| action.verb == verb)
    }
}

async fn each_child_is_stopped(service: &Service) {
    let children = service.children();
    assert!(children.iter().any(|path| path.ends_with("/messaging")));

    for path in children.iter().filter(|path| service.offers(path, "stop")) {
        println!("stopping {path}");
        service.act(path, "stop", "").await;

        // A child that cannot be started again must have been expendable.
        if service.offers(path, "start") {
            let findings = format!("{:?}", service.findings().await);
            assert!(findings.contains(&**path), "{path}: {findings}");
            service.act(path, "start", "").await;
        }
        service.until_it_works().await;
    }
}

async fn error_rate(service: &Service) {
    let requests = service.operate.requests("shop");
    for outcome in [Outcome::Ok, Outcome::Error] {
        requests.record(outcome, Duration::ZERO);
    }
    service.until_found("1 of the latest 2").await;
}

async fn stuck(service: &Service) {
    let _permit = service.clerk_permits.acquire().await.unwrap();
    let clerk = service.tree.actor::<()>("clerk").unwrap();
    for _ in 0..2 {
        clerk.tell(()).await.unwrap();
    }
    service.until_found("/service/clerk").await;
}

async fn queue_full_and_critical_lost(service: &Service) {
    let _permit = service.clerk_permits.acquire().await.unwrap();
    let clerk = service.tree.actor::<()>("clerk").unwrap();
    for _ in 0..50 {
        let context = MessageContext::new().with_criticality(Criticality::Critical);
        clerk.try_tell_with((), context).unwrap();
    }
    service.until_found("% full").await;
    service.until_found("dropped critical messages").await;
}

async fn router_empty(service: &Service) {
    let _workers = service
        .pool
        .find::<Order>(&service.tree)
        .unwrap()
        .register();
    let workers = ["/service/pool/0", "/service/pool/1"];
    for worker in workers {
        service.act(worker, "stop", "").await;
    }
    service.until_found("no worker that is ready").await;
    for worker in workers {
        service.act(worker, "start", "").await;
    }
}

async fn failed_restart(service: &Service) {
    let is_broken = Arc::new(AtomicBool::new(false));
    let broken = is_broken.clone();
    let prices = Child::actor("prices", move |_| {
        std::future::ready(if broken.load(Ordering::SeqCst) {
            Err(Failure::permanent("the price list is missing"))
        } else {
            Ok(Worker)
        })
    });
    service.tree.start_child(prices).await.unwrap();

    is_broken.store(true, Ordering::SeqCst);
    let order = ActionOrder::by("eve");
    let restart = service.operate.act("/service/prices", "restart", order);
    restart.await.unwrap_err();
    service.until_found("the price list is missing").await;

    is_broken.store(false, Ordering::SeqCst);
    service.act("/service/prices", "start", "").await;
}

async fn breaker_open(service: &Service) {
    let breaker = Arc::new(BreakerConfig::default().build().unwrap());
    protection::register_adjustable(service.operate.system(), "bank", &breaker);
    service.act("breaker/bank", "open", "").await;
    service.until_found("breaker/bank").await;
    service.act("breaker/bank", "release", "").await;
}

async fn few_ready(service: &Service) {
    service.operate.cordon(true);
    service.until_found("is cordoned").await;
    service.operate.cordon(false);
}

async fn deliveries_failing_and_dead_letters(service: &Service) {
    *service.mail.lock().unwrap() = MailServer::Down;
    service.carts.of("ann").add().await.unwrap();
    service.until_found("the mail server is down").await;

    *service.mail.lock().unwrap() = MailServer::Rejecting;
    service.act("app/shop/outbox/mail", "retry", "").await;
    service.until_found("dead letters").await;

    *service.mail.lock().unwrap() = MailServer::Up;
    service.act("app/shop/outbox/mail", "retry", "").await;
}

async fn deliveries_paused(service: &Service) {
    let deliveries = async |verb| {
        service
            .act("app/shop/deliveries", verb, "entities/customers")
            .await
    };
    deliveries("pause").await;
    service.customers.of("ann").order().await.unwrap();
    service.until_found("paused").await;
    deliveries("resume").await;
}

async fn handler_hung(service: &Service) {
    service.customers.of("ann").hang().await.unwrap_err();
    service.until_found("entities/customers").await;
    service.act("entities/customers", "cancel", "ann").await;
}

async fn disk_not_writing(service: &Service) {
    let probe = service.dir.path().join("disk.probe");
    until_async("the probe's file is replaced", async || {
        drop(std::fs::remove_file(&probe));
        std::fs::create_dir(&probe).is_ok()
    })
    .await;
    service.until_found("disk").await;
    std::fs::remove_dir(probe).unwrap();
}

async fn database_unavailable() {
    let Some(database) = Server::start() else {
        return;
    };
    let service = Service::start(Some(&database)).await;
    database.crash();
    service.until_found("PostgreSQL is unavailable").await;
    database.resume();
    service.until_it_works().await;
}

/// Returns a future that causes and repairs a fault in a service of its own.
fn in_own_service<'f>(fault: impl AsyncFnOnce(&Service) + 'f) -> LocalBoxFuture<'f, ()> {
    let run = async {
        let service = Service::start(None).await;
        fault(&service).await;
        service.until_it_works().await;
        service.tree.shutdown().await;
    };
    run.boxed_local()
}

/// Some faults take half a minute to count as one, so all run at the same time.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn verdict_names_each_fault_and_is_well_after_its_repair() {
    join_all([
        in_own_service(each_child_is_stopped),
        in_own_service(error_rate),
        in_own_service(stuck),
        in_own_service(queue_full_and_critical_lost),
        in_own_service(router_empty),
        in_own_service(failed_restart),
        in_own_service(breaker_open),
        in_own_service(few_ready),
        in_own_service(deliveries_failing_and_dead_letters),
        in_own_service(deliveries_paused),
        in_own_service(handler_hung),
        in_own_service(disk_not_writing),
        database_unavailable().boxed_local(),
    ])
    .await;
}
