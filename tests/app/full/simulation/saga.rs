//! The example of the guide: random faults find a missing compensation.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::{App, Context, Stored};
use treewarden::testkit::{Simulation, TestCluster};

const SECOND: Duration = Duration::from_secs(1);
const ORDERS: u32 = 60;

/// Whether the saga has its fix.
struct Refunds(bool);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
enum Order {
    #[default]
    Open,
    Shipped,
    Cancelled,
}

#[treewarden::entity(name = "orders", key = u32)]
impl Order {
    pub fn place(&self, cx: &mut Context<Self>) {
        cx.send(cx.of::<Payment>(*cx.key()).charge());
        cx.timer("expire", 5 * SECOND, cx.myself().expire());
    }

    pub fn expire(&mut self) {
        *self = Self::Cancelled;
    }

    pub fn paid(&mut self, cx: &mut Context<Self>) {
        if *self == Self::Open {
            *self = Self::Shipped;
            cx.cancel_timer("expire");
        }
        if cx.resource::<Refunds>().0 {
            self.refund_if_cancelled(cx);
        }
    }

    fn refund_if_cancelled(&self, cx: &mut Context<Self>) {
        if *self == Self::Cancelled {
            cx.send(cx.of::<Payment>(*cx.key()).refund());
        }
    }

    pub fn is_shipped(&self) -> bool {
        *self == Self::Shipped
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "payment", version = 1)]
struct Payment(bool);

#[treewarden::entity(name = "payments", key = u32)]
impl Payment {
    pub async fn charge(&mut self, cx: &mut Context<Self>) {
        sleep(SECOND).await;
        self.0 = true;
        cx.send(cx.of::<Order>(*cx.key()).paid());
    }

    pub fn refund(&mut self) {
        self.0 = false;
    }

    pub fn is_charged(&self) -> bool {
        self.0
    }
}

fn customers_pay_only_for_shipped_orders(refunds: bool) {
    let shop = move |app: &mut App| {
        app.provide(Refunds(refunds));
        Ok((app.entities::<Order>()?, app.entities::<Payment>()?))
    };
    Simulation::new().seeds(3).run(async || {
        let mut app = TestCluster::start(1, shop).await.unwrap();
        let client = app.client();
        let customers = async {
            for order in 0..ORDERS {
                let (orders, _) = client.node().await;
                // The rule must hold whether or not this call succeeds.
                let _ = orders.of(order).place().await;
                sleep(SECOND / 2).await;
            }
        };
        tokio::join!(customers, app.random_faults(60 * SECOND));
        sleep(60 * SECOND).await;

        let (orders, payments) = app.node(0);
        for order in 0..ORDERS {
            let is_shipped = orders.of(order).is_shipped().await.unwrap();
            let is_charged = payments.of(order).is_charged().await.unwrap();
            assert!(is_charged == is_shipped, "order {order} is charged wrongly");
        }
    });
}

#[test]
#[should_panic(expected = "is charged wrongly")]
fn random_faults_find_a_payment_that_arrives_after_its_timeout() {
    customers_pay_only_for_shipped_orders(false);
}

#[test]
fn saga_that_refunds_late_payments_passes() {
    customers_pay_only_for_shipped_orders(true);
}
