//! An order, which coordinates the saga: reserve the items, then charge the customer.
//!
//! Each step commits an event together with the effect that starts the next step. If the payment
//! is declined or never comes, the order compensates by releasing the items.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{ActivityContext, CallError, Context, Outcome, Stored};

use crate::stock::Stock;
use crate::wallet::Wallet;

const CENTS_PER_ITEM: u64 = 500;

/// What a customer asks for.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Purchase {
    customer: String,
    item: String,
    quantity: u32,
    /// How long the items stay reserved without a payment.
    pay_within_seconds: u32,
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
pub(crate) struct Order {
    purchase: Purchase,
    status: Status,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    #[default]
    NotPlaced,
    Reserving,
    OutOfStock,
    AwaitingPayment,
    Expired,
    Charging,
    Declined,
    Paid,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "order-event", version = 1)]
pub(crate) enum OrderEvent {
    Placed(Purchase),
    Became(Status),
}

pub(crate) async fn charge(cx: ActivityContext, order: (u64, Purchase)) -> Result<bool, CallError> {
    let (id, purchase) = order;
    let key = cx.idempotency_key();
    let cents = CENTS_PER_ITEM * u64::from(purchase.quantity);
    let wallet = cx.of::<Wallet>(purchase.customer);
    let is_charged = wallet.charge(cents).idempotency_key(key).await?;
    if is_charged {
        println!("receipt {key} for order {id}"); // a mail provider would drop a repeated key
    }
    Ok(is_charged)
}

#[treewarden::entity(name = "orders", key = u64, event = OrderEvent)]
impl Order {
    pub(crate) fn apply(&mut self, event: &OrderEvent) {
        match event {
            OrderEvent::Placed(purchase) => {
                self.purchase = purchase.clone();
                self.status = Status::Reserving;
            }
            OrderEvent::Became(status) => self.status = *status,
        }
    }

    pub(crate) fn get(&self) -> Option<Order> {
        (self.status != Status::NotPlaced).then(|| self.clone())
    }

    /// Returns `false` if this order is another purchase. Placing the same one again is harmless.
    pub(crate) fn place(&self, cx: &mut Context<Self>, purchase: Purchase) -> bool {
        if self.status != Status::NotPlaced {
            return self.purchase == purchase;
        }
        let stock = cx.of::<Stock>(&purchase.item);
        cx.request(stock.reserve(purchase.quantity), OrderClient::reserved);
        cx.persist(OrderEvent::Placed(purchase));
        true
    }

    pub(crate) fn reserved(&self, cx: &mut Context<Self>, outcome: Outcome<bool>) {
        if outcome != Outcome::Done(true) {
            return cx.persist(OrderEvent::Became(Status::OutOfStock));
        }
        cx.persist(OrderEvent::Became(Status::AwaitingPayment));
        let delay = Duration::from_secs(self.purchase.pay_within_seconds.into());
        cx.timer("expiry", delay, cx.myself().expire());
    }

    /// Starts the payment, or returns the status that prevents it.
    pub(crate) fn pay(&self, cx: &mut Context<Self>) -> Result<(), Status> {
        if self.status != Status::AwaitingPayment {
            return Err(self.status);
        }
        cx.persist(OrderEvent::Became(Status::Charging));
        cx.cancel_timer("expiry");
        let order = (*cx.key(), self.purchase.clone());
        cx.activity("charge", charge, order, OrderClient::charged);
        Ok(())
    }

    pub(crate) fn charged(&self, cx: &mut Context<Self>, outcome: Outcome<bool>) {
        match outcome {
            Outcome::Done(true) => cx.persist(OrderEvent::Became(Status::Paid)),
            Outcome::Done(false) => self.cancel(cx, Status::Declined),
            _ => {} // an operator has discarded the charge, and must settle the order
        }
    }

    pub(crate) fn expire(&self, cx: &mut Context<Self>) {
        self.cancel(cx, Status::Expired);
    }

    fn cancel(&self, cx: &mut Context<Self>, status: Status) {
        cx.persist(OrderEvent::Became(status));
        let stock = cx.of::<Stock>(&self.purchase.item);
        cx.send(stock.add(self.purchase.quantity));
    }
}
