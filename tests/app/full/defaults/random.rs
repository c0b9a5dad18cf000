//! A service without any setting under random inputs: commands that fail after a change, deploys
//! with their rollbacks, crashes, and outages of an outside system that last for days.
//!
//! A model records what the callers were told. In the end, the service must agree with it.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use treewarden_test_support::soak;

use super::outages::{News, Outside, charge};
use super::*;

const CUSTOMERS: u64 = 3;

/// Defines a release of the customers, whose state has these further fields.
macro_rules! customers {
    ($type:ident, $client:ident $(, $field:ident)?) => {
        #[derive(Clone, Default, Serialize, Deserialize, Stored)]
        #[stored(name = "customer", version = 1)]
        struct $type {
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

fn shop<E: DurableEntity>(
    outside: &Arc<Outside>,
) -> impl Fn(&mut App) -> Result<Handles, Failure> + use<E> {
    let provided = outside.clone();
    move |app| {
        let outside = provided.clone();
        app.provide(outside.clone());
        app.activity_with("charge", ActivityOptions::new().retry_forever(), charge)?;
        app.outbox::<News>("news", async move |delivery| {
            Ok(outside.send(&delivery.message.0)?)
        })?;
        Ok(Box::new((app.entities::<E>()?, app.entities::<Account>()?)))
    }
}

type Shop<E> = (Entities<E>, Entities<Account>);

#[derive(Clone, Copy, Debug)]
enum Input {
    Crash,
    /// Deploys the release with points, or rolls it back.
    Deploy,
    Outage,
}

struct Run {
    cluster: Cluster,
    outside: Arc<Outside>,
    has_points: bool,
    /// The accepted orders and the points of each customer.
    model: [(u64, u64); CUSTOMERS as usize],
}

impl Run {
    /// Lets each customer make a few orders, of which some are declined.
    async fn order(&mut self) {
        for key in 0..CUSTOMERS {
            for _ in 0..Simulation::random(1..3) {
                let is_valid = Simulation::random(0..3) > 0;
                let reply = if self.has_points {
                    let (customers, _) = handles::<Shop<LoyalCustomer>>(&self.cluster);
                    customers.of(key).order(is_valid).await
                } else {
                    let (customers, _) = handles::<Shop<Customer>>(&self.cluster);
                    customers.of(key).order(is_valid).await
                };
                if reply.unwrap().is_ok() {
                    let (orders, points) = &mut self.model[key as usize];
                    *orders += 1;
                    *points += u64::from(self.has_points);
                }
            }
        }

        // A crash may repeat a delivery that is in progress.
        sleep(5 * SECOND).await;
    }

    async fn apply(&mut self, input: Input) {
        Simulation::note(format_args!("{input:?}"));
        match input {
            Input::Crash => {
                self.cluster.kill(0);
                self.cluster.restart(0).await.unwrap();
            }
            Input::Deploy if self.has_points => {
                self.has_points = false;
                let earlier = shop::<Customer>(&self.outside);
                deploy(&mut self.cluster, earlier).await.unwrap();
            }
            Input::Deploy => {
                self.has_points = true;
                let later = shop::<LoyalCustomer>(&self.outside);
                deploy(&mut self.cluster, later).await.unwrap();
            }
            Input::Outage => {
                self.outside.is_down.store(true, Relaxed);
                self.order().await;
                // Each call skips time in many steps, and each step allows one more attempt.
                for _ in 0..Simulation::random(4..6) {
                    self.cluster.advance(12 * HOUR).await;
                }
                self.outside.is_down.store(false, Relaxed);
                self.cluster.advance(HOUR).await;
            }
        }
        self.cluster.ready().await;
    }

    /// Compares the service with the model, and names each guarantee that is violated.
    async fn violations(&self) -> Vec<String> {
        let (customers, accounts) = handles::<Shop<LoyalCustomer>>(&self.cluster);
        let received = self.outside.received.lock().unwrap().clone();
        let mut violations = Vec::new();
        for (key, (orders, points)) in (0..CUSTOMERS).zip(self.model) {
            let customer = customers.of(key).get().await.unwrap();
            let balance = accounts.of(key).balance().await.unwrap();
            let prefix = format!("{key} ");
            let news = received.iter().filter(|news| news.starts_with(&prefix));
            let expected = (1..=orders).map(|order| format!("{key} {order}"));

            let guarantees = [
                ("a declined order is not stored", customer.orders == orders),
                ("a rollback erases no field", customer.points == points),
                ("an order is charged once", balance == -100 * orders as i64),
                ("news arrives in order", news.cloned().eq(expected)),
            ];
            let violated = guarantees.into_iter().filter(|guarantee| !guarantee.1);
            violations.extend(violated.map(|(name, _)| format!("customer {key}: {name}")));
        }
        violations
    }
}

#[test]
fn service_without_settings_agrees_with_its_replies() {
    simulation().seeds(soak(1, 32)).run(async || {
        let outside = Arc::default();
        let mut run = Run {
            cluster: Cluster::start(1, shop::<Customer>(&outside)).await.unwrap(),
            outside,
            has_points: false,
            model: Default::default(),
        };

        // Each run has a deploy, its rollback and another deploy. The rest happens at random points.
        let mut inputs = vec![Input::Deploy; 3];
        for input in [Input::Outage, Input::Crash, Input::Crash] {
            let at = Simulation::random(0..inputs.len() as u64 + 1);
            inputs.insert(at as usize, input);
        }
        for input in inputs {
            run.order().await;
            run.apply(input).await;
        }

        sleep(MINUTE).await;
        assert_eq!(run.violations().await, [""; 0]);
    });
}
