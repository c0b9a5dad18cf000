//! The subscribers of a topic, in the order in which they subscribed.
//!
//! They are stored in pages that are copied on write. A publish takes one page at a time and reads
//! it without a lock, because it runs the user's code. Neither a publish nor a change copies more
//! than a page. Most topics have only the last page, which needs no index.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use super::SlowSubscriber;
use super::status::Status;
use crate::actor::recipient::{Recipient, RecipientId};
use crate::system::topics::{AnyTopic, Demand};

/// The most subscribers in a page.
pub(super) const PAGE: usize = 56;

/// With fewer subscribers than this, `take_gone` does nothing.
const FEW: usize = 4;

pub(super) type Page<T> = Arc<Vec<Subscriber<T>>>;

pub(super) struct Subscriber<T> {
    pub(super) number: u64,
    pub(super) recipient: Recipient<T>,
    pub(super) slow: SlowSubscriber,
    /// Whether its actor is draining or stopped.
    is_stopped: bool,
    pub(super) status: Arc<Status>,
}

impl<T> Subscriber<T> {
    /// Tells the publishers and the actor that it was removed. Call it after the lock.
    pub(super) fn end(&self) {
        self.status.end();
        if let Some(address) = self.recipient.hosted() {
            address.core().note_follower_end();
        }
    }

    fn waits(&self) -> bool {
        self.slow == SlowSubscriber::Wait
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
    /// The pages before the last, each by the first number after it. None is empty.
    pages: BTreeMap<u64, Page<T>>,
    /// The number of each subscriber of those pages, by its recipient.
    numbers: BTreeMap<RecipientId, u64>,
    last_page: Page<T>,
    next_number: u64,
    /// The number of subscribers at which ended ones are next removed.
    looked_through_at: usize,
    /// The numbers of subscribers with the policy to wait, and of stopped ones.
    waiting: u32,
    stopped: u32,
}

impl<T> Subscribers<T> {
    pub(super) fn new() -> Self {
        Self {
            pages: BTreeMap::new(),
            numbers: BTreeMap::new(),
            last_page: Page::default(),
            next_number: 0,
            looked_through_at: FEW,
            waiting: 0,
            stopped: 0,
        }
    }

    pub(super) fn count(&self) -> usize {
        self.numbers.len() + self.last_page.len()
    }

    /// Returns `None` if there is no subscriber.
    pub(super) fn demand(&self) -> Option<Demand> {
        match self.count() {
            0 => None,
            all if all == self.stopped as usize => Some(Demand::Stopped),
            _ if self.waiting > 0 => Some(Demand::Waiting),
            _ => Some(Demand::Prompt),
        }
    }

    /// Returns the number that the next subscriber gets.
    pub(super) fn next_number(&self) -> u64 {
        self.next_number
    }

    /// Replaces the subscription of an equal recipient, if there is one. The subscriber keeps its
    /// number and status, so that publishes in progress still reach it.
    pub(super) fn replace(
        &mut self,
        recipient: &Recipient<T>,
        slow: SlowSubscriber,
    ) -> Option<Subscriber<T>> {
        let id = recipient.id();
        let mut latest = self.last_page.iter();
        let latest = latest.find(|other| other.recipient.id() == id);
        let number = *(latest.map(|known| &known.number)).or_else(|| self.numbers.get(&id))?;

        let known = self.change(number, |known| known.slow = slow)?;
        known.status.replace_subscription();
        Some(known)
    }

    pub(super) fn add(
        &mut self,
        topic: Weak<dyn AnyTopic>,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Subscriber<T> {
        if self.last_page.len() == PAGE {
            let full = std::mem::take(&mut self.last_page);
            let numbers = full.iter().map(|it| (it.recipient.id(), it.number));
            self.numbers.extend(numbers);
            self.pages.insert(self.next_number, full);
        }

        let subscriber = Subscriber {
            number: self.next_number,
            recipient,
            slow,
            is_stopped: false,
            status: Status::new(topic, self.next_number),
        };
        self.next_number += 1;
        self.waiting += u32::from(subscriber.waits());

        // Doubling would waste much of the memory of a small topic.
        let page = Arc::make_mut(&mut self.last_page);
        if page.len() == page.capacity() {
            page.reserve_exact(1 + page.len() / 4);
        }
        page.push(subscriber.clone());
        subscriber
    }

    /// Returns the page that has a subscriber, its position there, and the key of that page.
    fn locate(&mut self, number: u64) -> Option<(&mut Page<T>, usize, Option<u64>)> {
        let (page, key) = match self.pages.range_mut(number + 1..).next() {
            Some((key, page)) => (page, Some(*key)),
            None => (&mut self.last_page, None),
        };
        let position = page.binary_search_by_key(&number, |other| other.number);
        Some((page, position.ok()?, key))
    }

    fn change(
        &mut self,
        number: u64,
        change: impl FnOnce(&mut Subscriber<T>),
    ) -> Option<Subscriber<T>> {
        let (page, position, _) = self.locate(number)?;
        let subscriber = &mut Arc::make_mut(page)[position];
        let (waited, was_stopped) = (subscriber.waits(), subscriber.is_stopped);
        change(subscriber);

        let changed = subscriber.clone();
        self.waiting = self.waiting + u32::from(changed.waits()) - u32::from(waited);
        self.stopped = self.stopped + u32::from(changed.is_stopped) - u32::from(was_stopped);
        Some(changed)
    }

    /// Records whether the actor of a subscriber is stopped, or is about to drain.
    pub(super) fn check_actor(&mut self, number: u64, will_drain: bool) -> Option<Subscriber<T>> {
        self.change(number, |subscriber| {
            let address = subscriber.recipient.hosted();
            subscriber.is_stopped = will_drain || address.is_some_and(|it| it.core().is_stopped());
        })
    }

    /// Removes a subscriber. It may be the last reference, so drop it after the lock.
    pub(super) fn remove(&mut self, number: u64) -> Option<Subscriber<T>> {
        let (page, position, key) = self.locate(number)?;
        let removed = Arc::make_mut(page).remove(position);
        if let Some(key) = key {
            if page.is_empty() {
                self.pages.remove(&key);
            }
            self.numbers.remove(&removed.recipient.id());
        }

        self.waiting -= u32::from(removed.waits());
        self.stopped -= u32::from(removed.is_stopped);
        Some(removed)
    }

    /// Returns the first page from the one with this number, and the first number after that page.
    pub(super) fn page_from(&self, number: u64) -> (Page<T>, u64) {
        match self.pages.range(number + 1..).next() {
            Some((next_number, page)) => (page.clone(), *next_number),
            None => (self.last_page.clone(), self.next_number),
        }
    }

    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = &Subscriber<T>> {
        let pages = self.pages.values().chain([&self.last_page]);
        pages.flat_map(|page| page.iter())
    }
}

impl<T: Send + 'static> Subscribers<T> {
    /// Removes the subscribers that are gone, whenever the count has doubled since the last time.
    /// An actor reports its end, but a channel does not.
    pub(super) fn take_gone(&mut self) -> Vec<Subscriber<T>> {
        if self.count() < self.looked_through_at {
            return Vec::new();
        }

        // From the back, fewer subscribers of a page have to move.
        let gone = self.all().rev().filter(|it| it.recipient.is_gone());
        let numbers = Vec::from_iter(gone.map(|subscriber| subscriber.number));
        let removed = Vec::from_iter(numbers.into_iter().filter_map(|number| self.remove(number)));
        self.looked_through_at = 2 * self.count() + FEW;
        removed
    }
}

impl<T> Drop for Subscribers<T> {
    /// The actors can outlive the topics of a node.
    fn drop(&mut self) {
        self.all().for_each(Subscriber::end);
    }
}
