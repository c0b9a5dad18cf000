//! The last part of each run: commands that fail after a change, deploys with their rollbacks,
//! crashes, and an outage of an outside system that lasts for days.
//!
//! A model records what the callers were told. In the end, the service must agree with it.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::DurableEntity;
use treewarden::app::prelude::*;
use treewarden::testkit::{Simulation, TestCluster};
use treewarden_test_support::soak;

use super::super::reply_versions::Release;
use super::bank::{Bank, Deliveries, bank_without_schedule};
use super::{eventually, same};

const CUSTOMERS: u64 = 3;
const HOUR: Duration = Duration::from_hours(1);

/// The mail provider.
#[derive(Default)]
struct Outside {
    is_down: AtomicBool,
    /// The news, with their idempotency keys.
    received: Mutex<Vec<(String, String)>>,
}

impl Outside {
    fn connect(&self) -> Result<(), std::io::Error> {
        if self.is_down.load(Relaxed) {
            return Err(std::io::ErrorKind::ConnectionRefused.into());
        }
        Ok(())
    }
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "news", version = 1)]
struct News(String);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "wallet", version = 1)]
pub(super) struct Wallet(u64);

#[treewarden::entity(name = "wallets", key = u64)]
impl Wallet {
    pub fn charge(&mut self) {
        self.0 += 1;
    }

    pub fn charges(&self) -> u64 {
        self.0
    }
}

/// Charges a customer, and then sends a receipt.
async fn charge(cx: ActivityContext, customer: u64) -> Result<(), ActivityError> {
    let charging = cx.of::<Wallet>(customer).charge();
    charging.idempotency_key(cx.idempotency_key()).await?;
    Ok(cx.resource::<Arc<Outside>>().connect()?)
}

/// Defines a release of the customers, whose state has this further field.
macro_rules! customers {
    ($type:ident, $client:ident $(, $field:ident)?) => {
        #[derive(Clone, Default, Serialize, Deserialize, Stored)]
        #[stored(name = "customer", version = 1)]
        pub(super) struct $type {
            orders: u64,
            $(#[serde(default)] $field: u64,)?
        }

        #[treewarden::entity(name = "customers", key = u64)]
        impl $type {
            /// Checks its argument only after all its changes.
            pub fn order(&mut self, cx: &mut Context<Self>, is_valid: bool) -> Result<(), ()> {
                self.orders += 1;
                $(self.$field += 1;)?
                cx.deliver_in_order(News(format!("{} {}", cx.key(), self.orders)));
                let name = format!("charge {}", self.orders);
                cx.activity(&name, charge, *cx.key(), $client::charged);
                if is_valid { Ok(()) } else { Err(()) }
            }

            pub fn charged(&self, _outcome: Outcome<()>) {}

            pub fn get(&self) -> $type {
                self.clone()
            }
        }
    };
}

customers!(Customer, CustomerClient);
customers!(LoyalCustomer, LoyalCustomerClient, points);

/// The handles of a release of the shop.
#[derive(Clone)]
pub(super) enum Shop {
    Plain(Entities<Customer>),
    WithPoints(Entities<LoyalCustomer>, Entities<Wallet>),
}

/// Adds the shop to an app. Its only option is the one that the guides prescribe for a payment.
fn add_shop<E: DurableEntity>(
    app: &mut App,
    outside: Arc<Outside>,
) -> Result<(Entities<E>, Entities<Wallet>), Failure> {
    app.provide(outside.clone());
    app.activity_with("charge", ActivityOptions::new().retry_forever(), charge)?;
    app.outbox::<News>("news", async move |delivery| {
        outside.connect()?;
        let news = (delivery.key.to_string(), delivery.message.0);
        outside.received.lock().unwrap().push(news);
        Ok(())
    })?;
    Ok((app.entities::<E>()?, app.entities::<Wallet>()?))
}

#[derive(Clone, Copy, Debug)]
enum Input {
    Crash,
    /// Deploys the release with points, or rolls it back.
    Deploy,
    Outage,
}

struct Run<'a> {
    cluster: &'a mut TestCluster<Bank>,
    deliveries: &'a Deliveries,
    outside: Arc<Outside>,
    has_points: bool,
    calls: u64,
    /// The accepted orders and the points of each customer.
    model: [(u64, u64); CUSTOMERS as usize],
}

impl Run<'_> {
    fn shop(&self) -> &Shop {
        let shop = self.cluster.node(0).shop.as_ref();
        shop.expect("the shop has been deployed")
    }

    /// Replaces the release of one node after another.
    async fn deploy(&mut self, has_points: bool) {
        self.has_points = has_points;
        for node in self.cluster.running() {
            // A run of the schedule every few seconds would leave no time to skip.
            let bank = bank_without_schedule(self.deliveries.clone(), Release::second);
            let outside = self.outside.clone();
            let release = move |app: &mut App| {
                let shop = if has_points {
                    let (customers, wallets) = add_shop(app, outside.clone())?;
                    Shop::WithPoints(customers, wallets)
                } else {
                    Shop::Plain(add_shop(app, outside.clone())?.0)
                };
                let shop = Some(shop);
                Ok(Bank { shop, ..bank(app)? })
            };
            self.cluster.stop(node).await;
            self.cluster.restart_with(node, release).await.unwrap();
            self.cluster.ready().await;
        }
    }

    /// Lets each customer make a few orders, of which some are declined.
    async fn order(&mut self) {
        for key in 0..CUSTOMERS {
            for _ in 0..Simulation::random(1..3) {
                let is_valid = Simulation::random(0..3) > 0;
                self.calls += 1;
                let id = &self.calls.to_string();
                let reply = eventually("an order gets a reply", async || {
                    Ok(match self.shop() {
                        Shop::Plain(all) => all.of(key).order(is_valid).idempotency_key(id).await?,
                        Shop::WithPoints(all, _) => {
                            all.of(key).order(is_valid).idempotency_key(id).await?
                        }
                    })
                });
                if reply.await.is_ok() {
                    let (orders, points) = &mut self.model[key as usize];
                    *orders += 1;
                    *points += u64::from(self.has_points);
                }
            }
        }
    }

    async fn apply(&mut self, input: Input) {
        Simulation::note(format_args!("{input:?}"));
        match input {
            Input::Crash => {
                let node = Simulation::random(0..self.cluster.running().len() as u64) as usize;
                self.cluster.kill(node);
                self.cluster.restart(node).await.unwrap();
            }
            Input::Deploy => self.deploy(!self.has_points).await,
            Input::Outage => {
                self.outside.is_down.store(true, Relaxed);
                self.order().await;
                sleep(Duration::from_secs(2)).await;
                // In a single process, each call skips time in 32 steps, and each step allows one
                // more attempt. Only the nightly checks reach the 100 attempts of an outbox.
                let calls = soak(1, 4);
                let outage = HOUR * Simulation::random(48..60) as u32;
                for _ in 0..calls {
                    self.cluster.advance(outage / calls).await;
                }
                self.outside.is_down.store(false, Relaxed);
                self.cluster.advance(HOUR).await;
            }
        }
        self.cluster.ready().await;
    }

    /// Compares the service with the model, and names each guarantee that is violated.
    async fn violations(&self) -> Result<Vec<String>, Failure> {
        let Shop::WithPoints(customers, wallets) = self.shop() else {
            panic!("the last deploy is a rollback");
        };
        // A crash can repeat a delivery, with the same key.
        let mut received = self.outside.received.lock().unwrap().clone();
        let mut keys = BTreeSet::new();
        received.retain(|(key, _)| keys.insert(key.clone()));

        let mut violations = Vec::new();
        for (key, (orders, points)) in (0..CUSTOMERS).zip(self.model) {
            let customer = customers.of(key).get().await?;
            let charges = wallets.of(key).charges().await?;
            let prefix = format!("{key} ");
            let news = received.iter().map(|(_, news)| news.clone());
            let news = news.filter(|news| news.starts_with(&prefix));
            let expected = (1..=orders).map(|order| format!("{key} {order}"));

            let guarantees = [
                ("a declined order is not stored", customer.orders == orders),
                ("a rollback erases no field", customer.points == points),
                ("an order is charged once", charges == orders),
                ("news arrives in order", news.eq(expected)),
            ];
            let violated = guarantees.into_iter().filter(|guarantee| !guarantee.1);
            violations.extend(violated.map(|(name, _)| format!("customer {key}: {name}")));
        }
        Ok(violations)
    }
}

/// Adds the shop to the running bank, applies the inputs in a random order, and checks the result.
pub(super) async fn run(cluster: &mut TestCluster<Bank>, deliveries: &Deliveries) {
    let mut run = Run {
        cluster,
        deliveries,
        outside: Arc::default(),
        has_points: false,
        calls: 0,
        model: Default::default(),
    };
    run.deploy(true).await;

    // Each run has a rollback and another deploy. The rest happens at random points.
    let mut inputs = vec![Input::Deploy; 2];
    for input in [Input::Outage, Input::Crash] {
        let at = Simulation::random(0..inputs.len() as u64 + 1);
        inputs.insert(at as usize, input);
    }
    for input in inputs {
        run.order().await;
        run.apply(input).await;
    }

    eventually("the shop agrees with its replies", async || {
        same(run.violations().await?, Vec::new())
    })
    .await;
}
