//! The stock and the orders. They change together, so one actor owns both.

use std::collections::BTreeMap;

use serde::Serialize;
use treewarden::prelude::*;
use treewarden::runtime::Shedding;

use super::http::Refused;
use super::payments::Charge;

/// The number of orders that are kept. The oldest paid orders are removed first.
const ORDERS_MAX: usize = 100_000;
/// The limit on open orders. Beyond it, checkouts are rejected, because the bank is probably
/// failing.
const OPEN_MAX: usize = 1_000;

/// The products of an order, with their amounts.
pub(super) type Line = (u32, u32);

#[derive(Clone, Debug, Serialize)]
pub(super) struct Product {
    id: u32,
    name: &'static str,
    price_cents: u64,
    stock: u32,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Order {
    #[serde(rename = "order")]
    pub(super) number: u64,
    pub(super) cents: u64,
    pub(super) state: State,
    #[serde(skip)]
    lines: Vec<Line>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum State {
    /// A checkout is in progress, so the settler leaves the order alone.
    #[serde(rename = "pending")]
    InCheckout,
    /// The outcome of the payment is unknown. The settler will resolve it.
    Pending,
    Paid,
}

pub(super) struct Stock {
    products: Vec<Product>,
    orders: BTreeMap<u64, Order>,
    /// Not paid yet.
    open: usize,
}

/// The catalogue. Its state survives a crash of the actor. A real shop would keep it in a database,
/// or in a store as the `bank` example does.
pub(super) struct Catalogue(Kept<Stock>);

pub(super) fn child() -> Child {
    let products = [(1, "tea", 450), (2, "cup", 900), (3, "pot", 2500)];
    let products = products.map(|(id, name, price_cents)| Product {
        id,
        name,
        price_cents,
        stock: 100_000,
    });
    let stock = Stock {
        products: products.into(),
        orders: BTreeMap::new(),
        open: 0,
    };
    Child::keeping("catalogue", stock, Catalogue)
        // The actor replies in microseconds, so a longer wait means overload. The least critical
        // requests are shed first.
        .mailbox(Mailbox::bounded(1024).shed(Shedding::adaptive()))
}

impl Stock {
    /// Takes the goods out of the stock, and returns their price in cents.
    fn reserve(&mut self, lines: &[Line]) -> Result<u64, Refused> {
        // The loop changes a copy, so that a missing product leaves the stock unchanged.
        let mut products = self.products.clone();
        let mut cents = 0;
        for &(id, amount) in lines {
            let product = products.iter_mut().find(|product| product.id == id);
            let product = product.filter(|product| product.stock >= amount);
            let product = product.ok_or(Refused::OutOfStock(id))?;
            product.stock -= amount;
            cents += product.price_cents * u64::from(amount);
        }

        self.products = products;
        Ok(cents)
    }

    /// Makes room for an order. Open orders stay, because they still have to be settled.
    fn remove_oldest_paid_order(&mut self) {
        let oldest = self.orders.values().find(|order| order.is_paid());
        if let Some(number) = oldest.map(|order| order.number) {
            self.orders.remove(&number);
        }
    }
}

impl Order {
    pub(super) fn is_paid(&self) -> bool {
        self.state == State::Paid
    }
}

#[treewarden::actor]
impl Catalogue {
    #[ask]
    pub(super) fn list(&mut self) -> Vec<Product> {
        self.0.products.clone()
    }

    /// Reserves all of the goods, or none of them.
    #[ask]
    pub(super) fn order(&mut self, number: u64, lines: Vec<Line>) -> Result<Order, Refused> {
        let stock = &mut *self.0;
        if stock.open >= OPEN_MAX {
            return Err(Refused::BUSY);
        }

        let cents = stock.reserve(&lines)?;
        stock.open += 1;
        let order = Order {
            number,
            cents,
            state: State::InCheckout,
            lines,
        };
        stock.orders.insert(number, order.clone());

        if stock.orders.len() > ORDERS_MAX {
            stock.remove_oldest_paid_order();
        }
        Ok(order)
    }

    /// Records the outcome of a payment. A paid order is final. The goods of an unpaid order return
    /// to the stock.
    #[ask]
    pub(super) fn settle(&mut self, number: u64, charge: Charge) {
        let stock = &mut *self.0;
        let Some(order) = stock.orders.get_mut(&number) else {
            return;
        };
        match charge {
            _ if order.is_paid() => {}
            Charge::Unknown => order.state = State::Pending,
            Charge::Paid => {
                order.state = State::Paid;
                stock.open -= 1;
            }
            Charge::NotPaid => {
                for product in &mut stock.products {
                    let back = order.lines.iter().filter(|(id, _)| *id == product.id);
                    product.stock += back.map(|(_, amount)| amount).sum::<u32>();
                }
                stock.orders.remove(&number);
                stock.open -= 1;
            }
        }
    }

    #[ask]
    pub(super) fn find(&mut self, number: u64) -> Option<Order> {
        self.0.orders.get(&number).cloned()
    }

    #[ask]
    pub(super) fn pending(&mut self) -> Vec<Order> {
        let orders = self.0.orders.values();
        let pending = orders.filter(|order| order.state == State::Pending);
        pending.cloned().collect()
    }
}
