//! The list of senders that wait for capacity.
//!
//! A waiting sender stores its message in the list. The consumer moves messages from the list into
//! the queue in FIFO order, and wakes only their senders. There are therefore no permits that could
//! be lost, and no thundering herd. A sender that is dropped while waiting removes its message in
//! place.
//!
//! # Rules
//!
//! * A lock of the queue protects the list. No foreign code runs here: removed messages and wakers
//!   are returned to the caller, which drops or wakes them after releasing the lock.
//! * Keys increase along the list. A key that is not in the list has been served.
//! * A cancelled sender leaves a hole, because removing from the middle is slow. The first entry is
//!   never a hole, and holes never greatly outnumber senders. One long wait therefore does not make
//!   the list grow with every cancellation behind it.
//! * When the queue closes, the messages in the list are set aside until their senders fetch them.
//!   These senders do not count as waiting.
//! * The deadlock detector may watch the list. The key of a sender shows whether it joined an
//!   unwatched list. A [check](WaitersView) that finds no senders ends the watch.
//!
//! The list does not track capacity. The queues decide when to serve senders.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::task::{Poll, Waker};

use slab::Slab;

/// Identifies one sender in the wait list of one queue.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct WaitKey {
    ticket: u64,
    is_unwatched: bool,
}

impl WaitKey {
    /// Returns a number that is greater than the ticket of every earlier sender.
    pub(crate) fn ticket(&self) -> u64 {
        self.ticket
    }

    /// Returns whether the list was unwatched. If so, the holder of this key must start the watch.
    pub(crate) fn is_unwatched(&self) -> bool {
        self.is_unwatched
    }
}

/// A snapshot of a non-empty wait list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WaitersView {
    /// The ticket of the last sender.
    pub(crate) last: u64,
    pub(crate) count: usize,
}

/// The watcher's interface to a wait list, independent of the message type.
pub(crate) trait Watchable {
    /// Returns a snapshot. If no sender is waiting, returns `None` and ends the watch.
    fn look(&mut self) -> Option<WaitersView>;
    /// Returns the wakers of tickets greater than `after`, up to and including `last`.
    fn wakers(&self, after: Option<u64>, last: u64) -> Vec<Waker>;
    fn holds(&self, ticket: u64) -> bool;
    fn has_senders(&self) -> bool;
}

/// A waiting sender.
pub(super) struct Waiter<T> {
    pub(super) value: T,
    pub(super) waker: Waker,
}

/// See the [module](self).
pub(super) struct WaitList<T> {
    next_ticket: u64,
    /// Allocated when the first sender waits.
    entries: Option<Box<Entries<T>>>,
}

struct Entries<T> {
    messages: Slab<T>,
    senders: Senders,
}

/// The part of the list that is not compiled for each message type. It has the slots of the
/// messages.
#[derive(Default)]
struct Senders {
    line: VecDeque<WaitEntry>,
    /// The number of entries that are not holes.
    waiting: usize,
    /// The slots of the messages whose queue closed, by ticket.
    returned: BTreeMap<u64, usize>,
    /// Senders that were served and are still to be woken.
    served: VecDeque<Waker>,
    is_watched: bool,
    /// See [`WaitList::ahead_end`].
    ahead_end: u64,
}

struct WaitEntry {
    ticket: u64,
    /// `None`: a hole, left by a sender that gave up.
    waiter: Option<Waiter<usize>>,
}

/// The number of holes that are always tolerated, even with few senders.
const HOLES_MIN: usize = 16;

impl<T> WaitList<T> {
    pub(super) fn new() -> Self {
        Self {
            next_ticket: 0,
            entries: None,
        }
    }

    fn senders(&self) -> Option<&Senders> {
        Some(&self.entries.as_ref()?.senders)
    }

    fn senders_mut(&mut self) -> Option<&mut Senders> {
        Some(&mut self.entries.as_mut()?.senders)
    }

    /// Returns the number of waiting senders.
    pub(super) fn len(&self) -> usize {
        match self.senders() {
            Some(senders) => senders.waiting,
            None => 0,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Appends a sender to the list.
    pub(super) fn join(&mut self, value: T, waker: &Waker) -> WaitKey {
        let entries = self.entries.get_or_insert_with(|| {
            Box::new(Entries {
                messages: Slab::new(),
                senders: Senders::default(),
            })
        });
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        let slot = entries.messages.insert(value);
        entries.senders.join(ticket, slot, waker)
    }

    /// Returns the message of the first waiting sender.
    pub(super) fn front(&self) -> Option<&T> {
        let entries = self.entries.as_ref()?;
        let waiter = entries.senders.line.front()?.waiter.as_ref()?;
        Some(&entries.messages[waiter.value])
    }

    /// Removes the first sender. Its key then counts as served.
    pub(super) fn pop_front(&mut self) -> Option<Waiter<T>> {
        let entries = self.entries.as_mut()?;
        let Waiter { value, waker } = entries.senders.pop_front()?;
        let value = entries.messages.remove(value);
        Some(Waiter { value, waker })
    }

    /// Returns the number at which the messages end that a FIFO has admitted ahead of the waiting
    /// senders. Every later message is in a reserved slot.
    pub(super) fn ahead_end(&self) -> u64 {
        self.senders().map_or(0, |senders| senders.ahead_end)
    }

    pub(super) fn set_ahead_end(&mut self, number: u64) {
        if let Some(senders) = self.senders_mut() {
            senders.ahead_end = number;
        }
    }

    /// Remembers a sender that was served, to be woken later.
    pub(super) fn put_off(&mut self, waker: Waker) {
        if let Some(senders) = self.senders_mut() {
            senders.served.push_back(waker);
        }
    }

    /// Removes the next deferred waker.
    pub(super) fn next_served(&mut self) -> Option<Waker> {
        self.senders_mut()?.served.pop_front()
    }

    /// Removes all deferred wakers.
    pub(super) fn take_served(&mut self) -> VecDeque<Waker> {
        match self.senders_mut() {
            Some(senders) => mem::take(&mut senders.served),
            None => VecDeque::new(),
        }
    }

    /// Returns the state of this key's sender: served, still waiting, or rejected with its message
    /// because the queue closed. Also returns any replaced waker, which the caller must drop
    /// outside the lock.
    pub(super) fn poll(
        &mut self,
        key: &WaitKey,
        waker: &Waker,
    ) -> (Poll<Result<(), T>>, Option<Waker>) {
        let Some(entries) = self.entries.as_mut() else {
            return (Poll::Ready(Ok(())), None);
        };
        if let Some(slot) = entries.senders.take_returned(key) {
            return (Poll::Ready(Err(entries.messages.remove(slot))), None);
        }
        match entries.senders.entry(key) {
            Some(Some(waiter)) if waiter.waker.will_wake(waker) => (Poll::Pending, None),
            Some(Some(waiter)) => (
                Poll::Pending,
                Some(mem::replace(&mut waiter.waker, waker.clone())),
            ),
            Some(None) | None => (Poll::Ready(Ok(())), None),
        }
    }

    /// Cancels a wait and returns its message, unless the sender has been served.
    pub(super) fn cancel(&mut self, key: &WaitKey) -> Option<(T, Option<Waker>)> {
        let entries = self.entries.as_mut()?;
        let (slot, waker) = entries.senders.cancel(key)?;
        Some((entries.messages.remove(slot), waker))
    }

    /// Sets all messages aside for their senders when the queue closes. Returns the wakers of those
    /// senders and of the served ones, which the caller must wake.
    pub(super) fn return_all(&mut self) -> Vec<Waker> {
        self.senders_mut()
            .map(Senders::return_all)
            .unwrap_or_default()
    }

    /// Frees the list's memory if the list is empty and unwatched.
    pub(super) fn trim(&mut self) {
        if self.senders().is_some_and(Senders::is_unused) {
            self.entries = None;
        }
    }
}

impl<T> Watchable for WaitList<T> {
    fn look(&mut self) -> Option<WaitersView> {
        self.senders_mut()?.look()
    }

    fn wakers(&self, after: Option<u64>, last: u64) -> Vec<Waker> {
        match self.senders() {
            Some(senders) => senders.wakers(after, last),
            None => Vec::new(),
        }
    }

    fn holds(&self, ticket: u64) -> bool {
        matches!(self.senders(), Some(senders) if senders.holds(ticket))
    }

    fn has_senders(&self) -> bool {
        !self.is_empty()
    }
}

impl Senders {
    #[inline]
    fn join(&mut self, ticket: u64, slot: usize, waker: &Waker) -> WaitKey {
        let waiter = Some(Waiter {
            value: slot,
            waker: waker.clone(),
        });
        self.line.push_back(WaitEntry { ticket, waiter });
        self.waiting += 1;
        WaitKey {
            ticket,
            is_unwatched: !mem::replace(&mut self.is_watched, true),
        }
    }

    #[inline]
    fn pop_front(&mut self) -> Option<Waiter<usize>> {
        let waiter = self.line.pop_front()?.waiter?;
        self.waiting -= 1;
        self.close_holes();
        Some(waiter)
    }

    #[inline]
    fn take_returned(&mut self, key: &WaitKey) -> Option<usize> {
        self.returned.remove(&key.ticket)
    }

    fn cancel(&mut self, key: &WaitKey) -> Option<(usize, Option<Waker>)> {
        if let Some(slot) = self.take_returned(key) {
            return Some((slot, None));
        }
        let waiter = self.entry(key)?.take()?;
        self.waiting -= 1;
        self.close_holes();
        Some((waiter.value, Some(waiter.waker)))
    }

    fn return_all(&mut self) -> Vec<Waker> {
        let mut wakers = Vec::from(mem::take(&mut self.served));
        wakers.reserve(self.waiting);
        for WaitEntry { ticket, waiter } in self.line.drain(..) {
            if let Some(Waiter { value, waker }) = waiter {
                self.returned.insert(ticket, value);
                wakers.push(waker);
            }
        }
        self.waiting = 0;
        wakers
    }

    fn is_unused(&self) -> bool {
        let is_empty = self.line.is_empty() && self.returned.is_empty() && self.served.is_empty();
        is_empty && !self.is_watched
    }

    fn look(&mut self) -> Option<WaitersView> {
        let view = self.line.back().map(|back| WaitersView {
            last: back.ticket,
            count: self.waiting,
        });
        self.is_watched = view.is_some();
        view
    }

    fn wakers(&self, after: Option<u64>, last: u64) -> Vec<Waker> {
        self.line
            .iter()
            .filter(|entry| Some(entry.ticket) > after && entry.ticket <= last)
            .filter_map(|entry| Some(entry.waiter.as_ref()?.waker.clone()))
            .collect()
    }

    fn holds(&self, ticket: u64) -> bool {
        let index = self.position(ticket);
        index.is_some_and(|index| self.line[index].waiter.is_some())
    }

    fn entry(&mut self, key: &WaitKey) -> Option<&mut Option<Waiter<usize>>> {
        let index = self.position(key.ticket)?;
        Some(&mut self.line[index].waiter)
    }

    fn position(&self, ticket: u64) -> Option<usize> {
        let found = self
            .line
            .binary_search_by_key(&ticket, |entry| entry.ticket);
        found.ok()
    }

    #[inline]
    fn close_holes(&mut self) {
        while self
            .line
            .front()
            .is_some_and(|entry| entry.waiter.is_none())
        {
            self.line.pop_front();
        }
        if self.line.len() > 2 * self.waiting + HOLES_MIN {
            self.line.retain(|entry| entry.waiter.is_some());
        }
    }
}

#[cfg(all(test, not(any(treewarden_loom, treewarden_shuttle))))]
mod tests {
    use super::*;

    #[test]
    fn cancelled_entries_do_not_accumulate_behind_a_waiter() {
        let mut line = WaitList::new();
        let waker = Waker::noop();
        let mut waiting = VecDeque::from([line.join(0, waker)]);
        for number in 1..10_000 {
            waiting.push_back(line.join(number, waker));
            if waiting.len() > 10 {
                let given_up = waiting.remove(1).expect("there are eleven");
                assert!(line.cancel(&given_up).is_some());
            }
        }
        let places = line.senders().map_or(0, |senders| senders.line.len());
        assert!(places < 50, "{places}");
        for key in waiting {
            assert!(line.poll(&key, waker).0.is_pending());
            assert!(line.pop_front().is_some());
            assert_eq!(line.poll(&key, waker).0, Poll::Ready(Ok(())));
        }
    }

    #[test]
    fn list_is_watched_from_first_sender_until_found_empty() {
        let mut line = WaitList::new();
        let waker = Waker::noop();
        let view = |count| Some(WaitersView { last: 2, count });
        assert_eq!(line.look(), None);

        // Only the first sender has to start the watch.
        let keys = [0, 1, 2].map(|number| line.join(number, waker));
        let unwatched = keys.each_ref().map(WaitKey::is_unwatched);
        assert_eq!(unwatched, [true, false, false]);

        // A cancelled sender is neither counted nor woken.
        line.cancel(&keys[1]);
        assert_eq!(line.look(), view(2));
        let waiting = keys.each_ref().map(|key| line.holds(key.ticket()));
        assert_eq!(waiting, [true, false, true]);
        assert_eq!(line.wakers(None, 2).len(), 2);
        assert_eq!(line.wakers(Some(0), 2).len(), 1);

        line.pop_front();
        assert_eq!(line.look(), view(1));
        line.pop_front();

        // The list keeps its memory while it is watched.
        line.trim();
        assert!(!line.join(3, waker).is_unwatched());

        // The watch ends only when a check finds the list empty.
        line.pop_front();
        assert_eq!(line.look(), None);
        line.trim();
        assert!(line.entries.is_none());
        assert!(line.join(4, waker).is_unwatched());
    }
}
