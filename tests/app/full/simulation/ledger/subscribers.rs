//! Subscribers that follow accounts through all faults.

use std::cell::Cell;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden::app::{
    Broadcast, DurableEntity, Position, Subscribe, Subscription, SubscriptionError,
};
use treewarden::testkit::TestClient;

use super::bank::{Account, Bank, Entry};
use super::{RECOVERY, Storage};

const SECOND: Duration = Duration::from_secs(1);

pub(super) struct Subscriber {
    nodes: TestClient<Bank>,
    key: u32,
    storage: Storage,
    entries: Option<Subscription<Entry>>,
    position: Position,
    /// The result of the entries that it has received.
    copy: Account,
}

impl Subscriber {
    pub(super) fn new(nodes: TestClient<Bank>, key: u32, storage: Storage) -> Self {
        Self {
            nodes,
            key,
            storage,
            entries: None,
            position: Position::default(),
            copy: Account::default(),
        }
    }

    /// Waits up to a second for the next entry. It changes its node only if that one has stopped.
    pub(super) async fn receive(&mut self) {
        if self.entries.is_none() {
            let account = self.nodes.node().await.accounts.of(self.key);
            self.entries = Some(account.subscribe(self.position));
        }
        let Ok(received) = timeout(SECOND, self.entries.as_mut().unwrap().recv()).await else {
            return;
        };
        match received {
            Ok(update) => {
                let next = self.position.sequence() + 1;
                assert_eq!(update.position.sequence(), next, "a gap or a duplicate");
                self.position = update.position;
                return self.copy.apply_owned(update.value);
            }
            Err(SubscriptionError::HistoryLost) if !matches!(self.storage, Storage::Disks) => {
                (self.position, self.copy) = Default::default();
            }
            // A corrupt replica is unreadable until it is repaired.
            Err(SubscriptionError::Stopped | SubscriptionError::Unreadable(_)) => {}
            Err(error) => panic!(
                "the subscription to account {} has failed: {error}",
                self.key
            ),
        }
        self.entries = None;
        sleep(SECOND).await;
    }

    pub(super) async fn check(mut self, accounts: &[Account]) {
        let account = &accounts[self.key as usize];
        let started = Instant::now();
        while self.copy != *account {
            let copy = &self.copy;
            assert!(
                started.elapsed() < RECOVERY,
                "a subscriber has {copy:?} instead of {account:?}"
            );
            self.receive().await;
        }
    }
}

/// An account broadcasts its number of transfers. A subscriber must get a gap for each missing number.
pub(super) async fn follow_broadcasts(nodes: TestClient<Bank>, is_done: &Cell<bool>) {
    while !is_done.get() {
        let subscribing = nodes.node().await.accounts.of(0).broadcasts::<usize>();
        if let Ok(Ok(mut counts)) = timeout(10 * SECOND, subscribing).await {
            let mut last = None;
            while let Ok(Some(received)) = timeout(30 * SECOND, counts.recv()).await
                && !is_done.get()
            {
                let Broadcast::Value(count) = received else {
                    last = None;
                    continue;
                };
                assert_eq!(
                    last.map_or(count, |last| last + 1),
                    count,
                    "a gap is missing"
                );
                last = Some(count);
            }
        }
        sleep(SECOND).await;
    }
}
