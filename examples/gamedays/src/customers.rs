//! The simulated customers of one node. Each is charged, and then the order is stored.
//!
//! A request that times out is retried once on another worker. That is safe because the bank
//! deduplicates by order number. Requests that are rejected under overload are counted separately
//! from failures.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use tokio::sync::Semaphore;
use treewarden::{
    chaos::Chaos,
    operate::{Operate, Outcome, Requests},
    persistence::{AppendError, Expected, Journal, NewEvent, Store},
    prelude::*,
    runtime::MetricFamily,
};

use crate::payments::{Charge, WORKERS};

/// The time between two customers at normal load.
const PAUSE: Duration = Duration::from_millis(40);

/// The limit on concurrent customers. Further customers are rejected.
const CUSTOMERS_MAX: usize = 64;

/// The timeout after which another worker is tried.
const PATIENCE: Duration = Duration::from_millis(1500);

#[derive(Clone)]
struct Shop {
    payments: Arc<[ActorRef<Charge>]>,
    orders: Journal,
    requests: Requests,
    room: Arc<Semaphore>,
    /// The orders that were confirmed to their customers.
    confirmed: Arc<AtomicU64>,
    number: Arc<AtomicU64>,
}

/// Restores the normal load when it is dropped.
struct Peak(Arc<AtomicU64>);

impl Drop for Peak {
    fn drop(&mut self) {
        self.0.store(1, Ordering::Relaxed);
    }
}

/// Returns the child that simulates the customers.
pub(crate) fn child(
    operate: &Operate,
    chaos: &Chaos,
    tree: &Tree,
    store: &Store,
) -> Result<Child, Failure> {
    let worker = |number| tree.actor(&format!("payments/{number}"));
    let payments: Result<Vec<_>, _> = (1..=WORKERS).map(worker).collect();
    let orders = store.journal("orders");
    let shop = Shop {
        payments: payments?.into(),
        // Orders that earlier processes stored count as confirmed, because `missing` compares this
        // counter with the length of the whole journal.
        confirmed: Arc::new(AtomicU64::new(orders.last_sequence())),
        orders,
        requests: operate.requests("shop"),
        room: Arc::new(Semaphore::new(CUSTOMERS_MAX)),
        number: Arc::default(),
    };
    report_missing_orders(tree, shop.clone());

    // The custom fault "peak" multiplies the load. It lasts until its `Peak` is dropped.
    let load_factor = Arc::new(AtomicU64::new(1));
    let peak = load_factor.clone();
    chaos.add("peak", "sends ten times as many customers", move || {
        peak.store(10, Ordering::Relaxed);
        Peak(peak.clone())
    });

    // Each customer is a task, so that a slow shop does not reduce the load.
    Ok(Child::future("customers", move || {
        let shop = shop.clone();
        let load_factor = load_factor.clone();
        async move {
            loop {
                for _ in 0..load_factor.load(Ordering::Relaxed) {
                    tokio::spawn(shop.clone().serve());
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }))
}

/// Registers the metric that shows whether a fault has lost a confirmed order.
fn report_missing_orders(tree: &Tree, shop: Shop) {
    tree.system().metrics().add(move || {
        let missing = shop.missing() as f64;
        let help = "Orders that were confirmed and are not stored.";
        Some(vec![
            MetricFamily::gauge("orders_missing", help).sample([], missing),
        ])
    });
}

impl Shop {
    fn missing(&self) -> u64 {
        let confirmed = self.confirmed.load(Ordering::Relaxed);
        confirmed.saturating_sub(self.orders.last_sequence())
    }

    /// Serves one customer.
    async fn serve(self) {
        let begun = Instant::now();
        let Ok(_place) = self.room.try_acquire() else {
            return self.requests.record(Outcome::Refused, begun.elapsed());
        };
        let outcome = self.buy().await;
        self.requests.record(outcome, begun.elapsed());
    }

    async fn buy(&self) -> Outcome {
        let number = self.number.fetch_add(1, Ordering::Relaxed) as usize;
        let mut is_charged = false;
        for attempt in 0..2 {
            let worker = &self.payments[(number + attempt) % WORKERS];
            match worker.ask(Charge).timeout(PATIENCE).await {
                Ok(Ok(())) => {
                    is_charged = true;
                    break;
                }
                // The circuit breaker is open, so another worker would reject the request too.
                Ok(Err(_away)) => return Outcome::Refused,
                Err(_) => {}
            }
        }
        if !is_charged {
            return Outcome::Error;
        }
        let sold = [NewEvent::new("sold", 1, b"tea")];
        match self.orders.append(Expected::Any, &sold).await {
            Ok(_) => {
                self.confirmed.fetch_add(1, Ordering::Relaxed);
                Outcome::Ok
            }
            // The customer is refunded and tries again later.
            Err(AppendError::Full(_)) => Outcome::Refused,
            Err(_) => Outcome::Error,
        }
    }
}
