//! An order service: a catalogue, carts and payments as supervised actors behind HTTP. It is meant
//! to be copied.
//!
//! ```text
//! /shop (one_for_one)
//!   catalogue     the stock and the orders
//!   carts         four partitions; an idle cart expires
//!   payments      concurrent calls to the bank, with a retry, a circuit breaker and a timeout
//!   settler       retries the payments whose outcome is unknown
//!   http          the server, which starts last and stops first
//! ```
//!
//! Mailboxes, calls to the bank, carts and orders are all bounded. Excess requests get a 503 with
//! `Retry-After`, the least critical ones first. No step holds a lock or a connection for another
//! step, and a crash of an actor fails only the request that it was handling.
//!
//! **A checkout** takes the cart, reserves its goods, and charges the price under the order number.
//! It has three possible outcomes:
//!
//! - The order is paid.
//! - The order is known to be unpaid. The goods are released and the cart is restored.
//! - The outcome is unknown, because an actor crashed or a deadline passed. The order stays
//!   *pending* with its goods reserved, and the settler retries the charge. The bank deduplicates
//!   by order number, so a retry never charges twice.

mod bank;
mod carts;
mod catalogue;
mod checkout;
mod http;
mod payments;
#[cfg(test)]
mod tests;
pub mod web;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use treewarden::config::{self, Config};
use treewarden::operate::Operate;
use treewarden::prelude::*;
use treewarden::supervisor::Partitions;

pub use self::bank::Bank;

/// The configuration of the shop, in addition to that of its supervision tree.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// The address to listen on.
    pub listen: String,
    /// How long the server keeps serving after it reports that it is not ready. A load balancer
    /// must notice within this time.
    #[serde(with = "config::time")]
    pub notice: Duration,
    /// The time that the bank takes for a charge.
    #[serde(with = "config::time")]
    pub bank_takes: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            listen: "127.0.0.1:8080".into(),
            notice: Duration::from_secs(5),
            bank_takes: Duration::from_millis(300),
        }
    }
}

/// The references that request handlers use.
#[derive(Clone)]
struct Shop {
    system: System,
    catalogue: catalogue::CatalogueClient,
    carts: Partitions<carts::CartsMsg>,
    payments: payments::PaymentsClient,
    bank: Arc<Bank>,
    last_order: Arc<AtomicU64>,
}

impl Shop {
    /// Returns the partition that owns this cart.
    fn carts(&self, cart: u64) -> carts::CartsClient {
        self.carts.of(&cart).into()
    }

    fn next_order(&self) -> u64 {
        self.last_order.fetch_add(1, Ordering::Relaxed) + 1
    }
}

/// Starts every child except the server.
async fn open(config: &Config<Settings>, bank: &Arc<Bank>) -> Result<(Tree, Shop), Failure> {
    let system = System::new("shop");
    let carts = carts::partitions();
    let tree = Supervisor::one_for_one("shop")
        .intensity(20, Duration::from_secs(10))
        .child(catalogue::child())
        .child(carts.child())
        .child(payments::child(&system, bank)?)
        .configured(config)
        .start(&system)
        .await?;
    // The bank remembers order numbers permanently, so they start at the current time and do not
    // repeat after a restart.
    let now = SystemTime::UNIX_EPOCH.elapsed()?;
    let shop = Shop {
        catalogue: tree.actor("catalogue")?.into(),
        carts: carts.find(&tree)?,
        payments: tree.actor("payments")?.into(),
        bank: bank.clone(),
        last_order: Arc::new(AtomicU64::new(now.as_micros() as u64)),
        system,
    };
    let settled = shop.clone();
    tree.spawn("settler", move || checkout::settle_pending(settled.clone()))
        .shutdown(Shutdown::BrutalKill);
    Ok((tree, shop))
}

/// Starts the shop. When the tree stops, the server stops first, without breaking a connection.
///
/// # Errors
///
/// Fails if the configuration is invalid or the address cannot be bound.
pub async fn start(config: &Config<Settings>, bank: &Arc<Bank>) -> Result<Tree, Failure> {
    let (tree, shop) = open(config, bank).await?;
    let operate = Operate::attach(&shop.system);
    let edge = operate.edge("shop").notice(config.notice);
    let http = edge.child("http", config.listen.clone(), move |_| {
        std::future::ready(Ok(http::routes(shop.clone(), &operate)))
    });
    tree.start_child(http).await?;
    if let Some(address) = edge.address() {
        println!("serving on http://{address}");
    }
    Ok(tree)
}
