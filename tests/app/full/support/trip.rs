//! A manager approves a trip, three suppliers book it, and a card pays it.

use super::steps::Mail;
use super::*;

pub(super) async fn book(cx: ActivityContext, cents: u64) -> Result<bool, ActivityError> {
    let world = cx.resource::<World>();

    let mut booked = Vec::new();
    for supplier in ["flight", "hotel", "car"] {
        if !cx.step(supplier, |key| world.book(supplier, key)).await? {
            break;
        }
        booked.push(supplier);
    }
    if booked.len() == 3 && cx.step("charge", |key| world.charge(cents, key)).await? {
        return Ok(true);
    }

    for supplier in booked.into_iter().rev() {
        let name = format!("cancel {supplier}");
        cx.step(&name, |key| world.cancel(supplier, key)).await?;
    }
    Ok(false)
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "trip", version = 1)]
pub(super) enum Trip {
    #[default]
    New,
    Approval(u64),
    Booking,
    Confirmed,
    Cancelled,
}

#[treewarden::entity(name = "trips", key = u64, rollback_on_err)]
impl Trip {
    pub fn place(&mut self, cx: &mut Context<Self>, cents: u64) {
        if *self == Self::New {
            *self = Self::Approval(cents);
            cx.deliver(Mail(format!("approve trip {}", cx.key())));
            cx.timer("approval", 3 * DAY, cx.myself().expire());
        }
    }

    pub fn decide(&mut self, cx: &mut Context<Self>, is_approved: bool) -> Result<(), Self> {
        let Self::Approval(cents) = *self else {
            return Err(self.clone());
        };
        cx.cancel_timer("approval");
        if is_approved {
            *self = Self::Booking;
            cx.activity("book", book, cents, TripClient::booked);
        } else {
            *self = Self::Cancelled;
        }
        Ok(())
    }

    pub fn expire(&mut self) {
        *self = Self::Cancelled;
    }

    pub fn booked(&mut self, outcome: Outcome<bool>) {
        match outcome {
            Outcome::Done(true) => *self = Self::Confirmed,
            Outcome::Done(false) => *self = Self::Cancelled,
            _ => {} // It has failed or was discarded, so an operator must settle the trip.
        }
    }
}
