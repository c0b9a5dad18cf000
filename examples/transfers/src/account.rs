//! An account. A payment commits together with the durable message that credits its receiver.
//!
//! The message takes effect exactly once. Until then the money is in flight, and in neither
//! balance.

use serde::{Deserialize, Serialize};
use treewarden::app::{Context, Stored};

/// The initial balance of each account.
pub const INITIAL_BALANCE: u64 = 1000;

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
pub(crate) struct Account {
    pub(crate) paid: u64,
    pub(crate) received: u64,
    /// The numbers of the payments that it has made and received.
    pub(crate) payments: u64,
    pub(crate) credits: u64,
}

#[treewarden::entity(name = "accounts", key = u64)]
impl Account {
    /// Returns the number of the payment, or `None` if the balance is too low.
    pub(crate) fn pay(&mut self, cx: &mut Context<Self>, to: u64, amount: u64) -> Option<u64> {
        if balance(self) < amount {
            return None;
        }
        self.paid += amount;
        self.payments += 1;
        cx.send(cx.of::<Account>(to).credit(amount));
        Some(self.payments)
    }

    pub(crate) fn credit(&mut self, amount: u64) {
        self.received += amount;
        self.credits += 1;
    }

    pub(crate) fn get(&self) -> Account {
        self.clone()
    }
}

pub(crate) fn balance(account: &Account) -> u64 {
    INITIAL_BALANCE + account.received - account.paid
}
