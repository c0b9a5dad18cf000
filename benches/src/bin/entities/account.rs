//! The actors' shared logic: an account with eight bytes of state, identical for all systems.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Notify;

/// A message to an account.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) enum Msg {
    Pay(u64),
    /// Like `Pay`, and also counts towards `all_done`.
    PayAndTell(u64),
}

#[derive(Default)]
pub(crate) struct Account {
    balance: u64,
}

static EXPECTED: AtomicU64 = AtomicU64::new(u64::MAX);
static DONE: AtomicU64 = AtomicU64::new(0);
static ALL_DONE: Notify = Notify::const_new();

impl Account {
    #[inline]
    pub(crate) fn handle(&mut self, msg: Msg) {
        match msg {
            Msg::Pay(cents) => self.balance += cents,
            Msg::PayAndTell(cents) => {
                self.balance += cents;
                if DONE.fetch_add(1, Ordering::AcqRel) + 1 == EXPECTED.load(Ordering::Acquire) {
                    ALL_DONE.notify_one();
                }
            }
        }
    }
}

/// Announces that `count` `PayAndTell` messages will be sent.
pub(crate) fn expect(count: u64) {
    DONE.store(0, Ordering::Release);
    EXPECTED.store(count, Ordering::Release);
}

/// Waits until all announced messages have been handled.
pub(crate) async fn all_done() {
    ALL_DONE.notified().await;
}
