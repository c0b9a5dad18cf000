//! A manager approves a trip, three suppliers book it, and a card pays it.

use std::time::SystemTime;

use super::steps::{Customer, Mail};
use super::*;

const SUPPLIERS: [&str; 3] = ["flight", "hotel", "car"];

pub async fn book(cx: ActivityContext, (trip, cents): (u64, u64)) -> Result<Stage, ActivityError> {
    let world = cx.resource::<World>();

    let mut booked = 0;
    for supplier in SUPPLIERS {
        let booking = async |key| match cx.failures() {
            ..10 => world.book(supplier, trip, key).await,
            _ => Ok(false),
        };
        if !cx.step(supplier, booking).await? {
            break;
        }
        booked += 1;
    }
    if booked == SUPPLIERS.len() && cx.step("charge", |key| world.charge(cents, key)).await? {
        return Ok(Stage::Confirmed);
    }

    // This includes a supplier that has failed, because it may have made the booking.
    for supplier in SUPPLIERS.into_iter().take(booked + 1).rev() {
        let cancellation = |key| world.cancel(supplier, trip, key);
        cx.step(&format!("cancel {supplier}"), cancellation).await?;
    }
    Ok(Stage::Cancelled)
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub enum Stage {
    #[default]
    New,
    Approval,
    Booking,
    Confirmed,
    Cancelled,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, Stored)]
#[stored(name = "trip", version = 1)]
pub struct Trip {
    pub stage: Stage,
    pub customer: Customer,
    pub placed_at: Option<SystemTime>,
    pub cents: u64,
}

#[treewarden::entity(name = "trips", key = u64)]
impl Trip {
    pub fn place(&mut self, cx: &mut Context<Self>, customer: Customer, cents: u64) {
        if self.stage == Stage::New {
            self.stage = Stage::Approval;
            self.customer = customer;
            self.placed_at = Some(cx.now());
            self.cents = cents;
            cx.deliver(Mail(format!("approve trip {}", cx.key())));
            cx.timer("approval", 3 * DAY, cx.myself().expire());
        }
    }

    pub fn decide(&mut self, cx: &mut Context<Self>, is_approved: bool) -> Result<(), Stage> {
        if self.stage != Stage::Approval {
            return Err(self.stage);
        }
        cx.cancel_timer("approval");
        if is_approved {
            self.stage = Stage::Booking;
            cx.activity("book", book, (*cx.key(), self.cents), TripClient::booked);
        } else {
            self.stage = Stage::Cancelled;
        }
        Ok(())
    }

    pub fn expire(&mut self) {
        self.stage = Stage::Cancelled;
    }

    pub fn booked(&mut self, outcome: Outcome<Stage>) {
        // After a permanent error or a discard, an operator must settle the trip.
        self.stage = outcome.into_result().unwrap_or(Stage::Booking);
    }

    pub fn get(&self) -> Self {
        self.clone()
    }
}
