//! The subscribers of a topic, in the order in which they subscribed.
//!
//! They are stored in pages that are copied on write. A publish takes one page at a time and reads
//! it without a lock, because it runs the user's code. Neither a publish nor a change copies more
//! than a page.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use tokio::sync::Notify;

use super::SlowSubscriber;
use crate::actor::recipient::{Recipient, RecipientId};

/// The number of consecutive subscriber numbers in a page.
pub(super) const PAGE: u64 = 56;

/// With fewer subscribers than this, `remove_gone` does nothing.
const FEW: usize = 4;

pub(super) type Page<T> = Arc<Vec<Subscriber<T>>>;

pub(super) struct Subscriber<T> {
    pub(super) number: u64,
    pub(super) recipient: Recipient<T>,
    pub(super) slow: SlowSubscriber,
    pub(super) status: Arc<Status>,
}

/// The state that a subscriber shares with its subscriptions.
#[derive(Default)]
pub(super) struct Status {
    pub(super) missed: AtomicU64,
    /// The number of subscriptions that were replaced, which identifies the current one. It changes
    /// only under the lock of the subscribers.
    generation: AtomicU64,
    has_ended: AtomicBool,
    changed: Notify,
}

impl Status {
    pub(super) fn end(&self) {
        self.has_ended.store(true, Ordering::SeqCst);
        self.changed.notify_waiters();
    }

    pub(super) fn generation(&self) -> u64 {
        self.generation.load(Ordering::SeqCst)
    }

    /// Wakes the tasks that wait for the end of a replaced subscription. Call it after the lock.
    pub(super) fn wake_replaced(&self) {
        self.changed.notify_waiters();
    }

    /// Waits until the subscriber was removed.
    pub(super) async fn ended(&self) {
        self.ended_or(|| false).await;
    }

    /// Waits until the subscriber was removed, or the subscription of this generation was replaced.
    pub(super) async fn ended_or_replaced(&self, generation: u64) {
        self.ended_or(|| self.generation() != generation).await;
    }

    async fn ended_or(&self, is_over: impl Fn() -> bool) {
        loop {
            // The future sees each `notify_waiters` after its creation, so no change is missed.
            let changed = self.changed.notified();
            if self.has_ended.load(Ordering::SeqCst) || is_over() {
                return;
            }
            changed.await;
        }
    }
}

impl<T> Clone for Subscriber<T> {
    fn clone(&self) -> Self {
        Self {
            recipient: self.recipient.clone(),
            status: self.status.clone(),
            ..*self
        }
    }
}

pub(super) struct Subscribers<T> {
    /// No page is empty.
    pages: BTreeMap<u64, Page<T>>,
    /// The number of each subscriber, by the address of its recipient.
    numbers: BTreeMap<RecipientId, u64>,
    next_number: u64,
    /// The number of subscribers at which ended ones are next removed.
    looked_through_at: usize,
}

impl<T> Subscribers<T> {
    pub(super) fn new() -> Self {
        Self {
            pages: BTreeMap::new(),
            numbers: BTreeMap::new(),
            next_number: 0,
            looked_through_at: FEW,
        }
    }

    pub(super) fn count(&self) -> usize {
        self.numbers.len()
    }

    /// Returns the number that the next subscriber gets.
    pub(super) fn next_number(&self) -> u64 {
        self.next_number
    }

    /// Adds a subscriber, or replaces the subscription of an equal recipient.
    pub(super) fn add(&mut self, recipient: Recipient<T>, slow: SlowSubscriber) -> Subscriber<T> {
        // The subscriber keeps its number and status, so that publishes in progress still reach it.
        if let Some(known) = self.find(&recipient) {
            known.slow = slow;
            known.status.generation.fetch_add(1, Ordering::SeqCst);
            return known.clone();
        }

        let subscriber = Subscriber {
            number: self.next_number,
            recipient,
            slow,
            status: Arc::default(),
        };
        self.next_number += 1;
        self.numbers
            .insert(subscriber.recipient.id(), subscriber.number);
        let page = self.pages.entry(subscriber.number / PAGE).or_default();
        Arc::make_mut(page).push(subscriber.clone());
        subscriber
    }

    fn find(&mut self, recipient: &Recipient<T>) -> Option<&mut Subscriber<T>> {
        let number = *self.numbers.get(&recipient.id())?;
        let page = Arc::make_mut(self.pages.get_mut(&(number / PAGE))?);
        page.iter_mut().find(|other| other.number == number)
    }

    /// Removes a subscriber. It may be the last reference, so drop it after the lock.
    pub(super) fn remove(&mut self, number: u64) -> Option<Subscriber<T>> {
        let page = self.pages.get_mut(&(number / PAGE))?;
        let position = page
            .binary_search_by_key(&number, |other| other.number)
            .ok()?;
        let removed = Arc::make_mut(page).remove(position);
        if page.is_empty() {
            self.pages.remove(&(number / PAGE));
        }
        self.numbers.remove(&removed.recipient.id());
        Some(removed)
    }

    /// Returns the first page from the one with this number, and the first number after that page.
    pub(super) fn page_from(&self, number: u64) -> Option<(Page<T>, u64)> {
        let (index, page) = self.pages.range(number / PAGE..).next()?;
        Some((page.clone(), (index + 1) * PAGE))
    }
}

impl<T: Send + 'static> Subscribers<T> {
    /// Removes the subscribers that are gone, whenever the count has doubled since the last time.
    pub(super) fn remove_gone(&mut self) -> Vec<Subscriber<T>> {
        if self.count() < self.looked_through_at {
            return Vec::new();
        }
        let all = self.pages.values().flat_map(|page| page.iter());
        let gone = all.filter(|subscriber| subscriber.recipient.is_gone());
        let numbers: Vec<_> = gone.map(|subscriber| subscriber.number).collect();

        // From the back, fewer subscribers of a page have to move.
        let removed = numbers
            .iter()
            .rev()
            .filter_map(|number| self.remove(*number));
        let removed = removed.collect();
        self.looked_through_at = 2 * self.count() + FEW;
        removed
    }
}
