//! Tests that need a paused clock, or an injected failure in a component of the shop.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use treewarden::config::Sources;
use treewarden::prelude::*;
use treewarden::runtime::{MessageContext, SpawnOptions};

use super::catalogue::CatalogueMsg;
use super::checkout::checkout;
use super::http::Refused;
use super::{Bank, Shop, open};

async fn shop(bank: &Arc<Bank>) -> (Tree, Shop) {
    let config = Sources::new().read().expect("nothing is set");
    open(&config, bank).await.expect("it opens")
}

async fn with_tea(shop: &Shop, cart: u64) {
    let added = shop.carts(cart).add(cart, (1, 1)).await;
    added.expect("it answers").expect("it fits");
}

#[tokio::test(start_paused = true)]
async fn normal_bank_latency_causes_no_rejected_orders() {
    let bank = Arc::new(Bank::new(Duration::from_millis(300)));
    let (tree, shop) = shop(&bank).await;
    // Place 100 orders per second for ten seconds, so that 30 bank calls are in flight at a time.
    let mut checkouts = Vec::new();
    for cart in 0..1000 {
        with_tea(&shop, cart).await;
        let deadline = tokio::time::Instant::now() + Duration::from_secs(5);
        let request = MessageContext::new().with_deadline(deadline);
        checkouts.push(tokio::spawn(request.scope(checkout(shop.clone(), cart))));
        sleep(Duration::from_millis(10)).await;
    }
    for checkout in checkouts {
        let order = checkout.await.expect("it does not panic");
        assert!(order.expect("it is not refused").is_paid());
    }
    assert_eq!(bank.charged(), (1000, 450_000));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn bank_failure_is_retried_and_an_outage_opens_the_breaker() {
    let bank = Arc::new(Bank::new(Duration::from_millis(300)));
    let (tree, shop) = shop(&bank).await;
    with_tea(&shop, 1).await;
    bank.set_down(true);
    let paying = tokio::spawn(checkout(shop.clone(), 1));
    // The paused clock advances only when all tasks are idle. By then the call has been refused,
    // and its retry is waiting.
    for _ in 0..200 {
        tokio::task::yield_now().await;
    }
    bank.set_down(false);
    let order = paying.await.expect("it does not panic");
    assert!(order.expect("it is not refused").is_paid());

    bank.set_down(true);
    for cart in 0..100 {
        with_tea(&shop, cart).await;
        assert_eq!(
            checkout(shop.clone(), cart).await.err(),
            Some(Refused::BUSY)
        );
    }
    let began = tokio::time::Instant::now();
    assert_eq!(checkout(shop.clone(), 1).await.err(), Some(Refused::BUSY));
    assert_eq!(
        began.elapsed(),
        Duration::ZERO,
        "the breaker is open, and nobody waits for a retry"
    );
    tree.shutdown().await;
}

/// A proxy for the catalogue, which stops taking messages after an order until it is resumed.
struct Busy {
    catalogue: ActorRef<CatalogueMsg>,
    goes_on: Arc<Semaphore>,
}

impl Actor for Busy {
    type Msg = CatalogueMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: CatalogueMsg, _: &mut Context<Self>) -> Result<(), Failure> {
        let is_order = matches!(msg, CatalogueMsg::Order(..));
        let passed_on = self.catalogue.try_tell(msg);
        passed_on.map_err(|error| Failure::msg(error.to_string()))?;
        if is_order {
            self.goes_on.acquire().await?.forget();
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn paid_order_is_settled_despite_a_full_catalogue_mailbox() {
    let bank = Arc::new(Bank::new(Duration::from_millis(10)));
    let (tree, mut shop) = shop(&bank).await;
    with_tea(&shop, 1).await;
    let catalogue = shop.catalogue.clone();
    let goes_on = Arc::new(Semaphore::new(0));
    let busy = Busy {
        catalogue: catalogue.actor_ref().clone(),
        goes_on: goes_on.clone(),
    };
    let refuses = Mailbox::bounded(1).overflow(Overflow::Refuse);
    let options = SpawnOptions::new().mailbox(refuses);
    let busy = shop
        .system
        .spawn_with(options, busy)
        .expect("it can be spawned");
    shop.catalogue = busy.clone().into();

    let mut paying = tokio::spawn(checkout(shop, 1));
    while bank.charged().0 == 0 {
        sleep(Duration::from_millis(1)).await;
    }
    let fills = CatalogueMsg::List(Reply::from_fn(|_| {}));
    busy.try_tell(fills).expect("there was room");
    let refused = timeout(Duration::from_secs(10), &mut paying).await;
    assert!(refused.is_err(), "it goes on trying");
    goes_on.add_permits(1);
    let order = paying
        .await
        .expect("it does not panic")
        .expect("it is paid");
    let known = catalogue.find(order.number).await.expect("it answers");
    assert!(known.is_some_and(|order| order.is_paid()));
    tree.shutdown().await;
}
