//! A simulated bank: the external system that the shop depends on. It is slow and can fail.

use std::collections::HashMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The bank. It deduplicates charges by order number.
#[derive(Debug)]
pub struct Bank {
    takes: Duration,
    is_down: AtomicBool,
    charged: Mutex<HashMap<u64, u64>>,
}

/// The bank rejected the call without charging anything.
#[derive(Clone, Copy, Debug)]
pub(super) struct BankDown;

impl Bank {
    /// Creates a bank that takes the given time for each charge.
    #[must_use]
    pub fn new(takes: Duration) -> Self {
        Self {
            takes,
            is_down: AtomicBool::new(false),
            charged: Mutex::default(),
        }
    }

    /// Starts or ends an outage, during which every charge fails.
    pub fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::Relaxed);
    }

    /// Returns the number of charged orders and their total amount.
    #[must_use]
    pub fn charged(&self) -> (usize, u64) {
        let charged = self.charged.lock().unwrap_or_else(|e| e.into_inner());
        (charged.len(), charged.values().sum())
    }

    pub(super) async fn charge(&self, order: u64, cents: u64) -> Result<(), BankDown> {
        if self.is_down.load(Ordering::Relaxed) {
            return Err(BankDown);
        }
        {
            let mut charged = self.charged.lock().unwrap_or_else(|e| e.into_inner());
            charged.entry(order).or_insert(cents);
        }
        // The response arrives after the charge, so a caller that times out does not know the
        // outcome.
        tokio::time::sleep(self.takes).await;
        Ok(())
    }
}
