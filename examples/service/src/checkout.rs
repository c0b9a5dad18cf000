//! The checkout, which involves several actors, and its recovery after a partial failure.

use std::time::Duration;

use tokio::time::sleep;
use treewarden::steps::insist;

use super::Shop;
use super::catalogue::{Order, State};
use super::http::Refused;
use super::payments::Charge;

/// How often pending orders are checked.
const SETTLE_INTERVAL: Duration = Duration::from_millis(500);

/// Checks out a cart. Do not cancel this future, or the order stays half done. Its asks inherit the
/// deadline and criticality of the request.
pub(super) async fn checkout(shop: Shop, cart: u64) -> Result<Order, Refused> {
    let carts = shop.carts(cart);
    let lines = carts.take(cart).await?.ok_or(Refused::NotFound)?;
    let number = shop.next_order();
    let ordered = shop.catalogue.order(number, lines.clone()).await;
    let mut ordered = ordered.unwrap_or_else(|error| Err(error.into()));
    // If the outcome of the reservation is unknown, it is undone.
    let charge = match &mut ordered {
        Ok(order) => charge(&shop, order).await,
        Err(_) => Charge::NotPaid,
    };
    // The order must be settled even after the request's deadline. This fails only if the shop has
    // stopped.
    let _ = insist(|| shop.catalogue.settle(number, charge)).await;
    if charge == Charge::NotPaid {
        // Losing this message only loses a cart, which the customer can fill again.
        let _ = carts.put_back(cart, lines).await;
        return Err(ordered.err().unwrap_or(Refused::BUSY));
    }
    ordered
}

async fn charge(shop: &Shop, order: &mut Order) -> Charge {
    let charge = match shop.payments.charge(order.number, order.cents).await {
        Ok(charge) => charge,
        Err(error) if error.is_safe_to_retry() => Charge::NotPaid,
        Err(_) => Charge::Unknown,
    };
    if charge == Charge::Paid {
        order.state = State::Paid;
    }
    charge
}

/// Retries the payments of pending orders until their outcome is known.
pub(super) async fn settle_pending(shop: Shop) {
    loop {
        sleep(SETTLE_INTERVAL).await;
        for mut order in shop.catalogue.pending().await.unwrap_or_default() {
            // A failure now does not rule out an earlier success, so only a confirmed charge
            // settles the order.
            if charge(&shop, &mut order).await == Charge::Paid {
                let _ = insist(|| shop.catalogue.settle(order.number, Charge::Paid)).await;
            }
        }
    }
}
