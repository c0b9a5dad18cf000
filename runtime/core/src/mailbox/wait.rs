//! The line of senders that wait for room.
//!
//! A waiter leaves its message in the line. The consumer moves messages from the line into the queue itself, first come,
//! first served, and wakes only those senders: there are no permits to lose, no herd, and a sender that is dropped while
//! it waits takes its message out in place.
//!
//! # Rules
//!
//! * The line belongs to a lock of its queue. Nothing here runs foreign code: messages and wakers that leave the line are
//!   handed out, to be dropped or woken after the lock is released.
//! * Keys increase along the line. One that is not in it has been served.
//! * Who gives up leaves a hole, because taking a place out of the middle takes long. The first place is never one, and there are
//!   never many more holes than senders: one who waits for long does not make the line grow by all who gave up behind it.
//! * When the queue closes, messages in the line are set aside until their senders fetch them. Those are not counted as
//!   waiting.
//! * Somebody outside may watch the line: who joins one that nobody watches is told so by its key, and a [look](WaitersView) that finds nobody
//!   ends the watch.
//!
//! It does not know about capacity: the queues decide who is served when.

use std::collections::VecDeque;
use std::task::{Poll, Waker};

use super::id_map::IdMap;

/// Names one sender in the line of one queue.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct WaitKey {
    ticket: u64,
    is_unwatched: bool,
}

impl WaitKey {
    /// A number that is greater than those of all who came before.
    pub(crate) fn ticket(&self) -> u64 {
        self.ticket
    }

    /// Whether nobody watched the line; whoever got this key sees to it.
    pub(crate) fn is_unwatched(&self) -> bool {
        self.is_unwatched
    }
}

/// What is seen of a line in which somebody waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WaitersView {
    /// The ticket of the sender that has waited longest.
    pub(crate) front: u64,
    /// That of the last one.
    pub(crate) last: u64,
    pub(crate) count: usize,
}

/// A line as those see it who watch it, whatever waits there.
pub(crate) trait Watchable {
    /// `None`: nobody waits, and nobody watches any more.
    fn look(&mut self) -> Option<WaitersView>;
    /// Of those behind `after`, up to `last`.
    fn wakers(&self, after: Option<u64>, last: u64) -> Vec<Waker>;
    fn holds(&self, ticket: u64) -> bool;
}

/// A waiting sender.
pub(super) struct Waiter<T> {
    pub(super) value: T,
    pub(super) waker: Waker,
}

/// See the [module](self).
pub(super) struct WaitList<T> {
    next_ticket: u64,
    /// Only there once somebody has waited.
    entries: Option<Box<Entries<T>>>,
}

struct Entries<T> {
    line: VecDeque<WaitEntry<T>>,
    /// How many of the line are no holes.
    waiting: usize,
    /// Messages whose queue closed, by ticket.
    returned: IdMap<T>,
    /// Senders that were served and are still to be woken.
    served: VecDeque<Waker>,
    is_watched: bool,
}

struct WaitEntry<T> {
    ticket: u64,
    /// `None`: a hole, left by a sender that gave up.
    waiter: Option<Waiter<T>>,
}

/// So many holes are left alone, however few senders there are.
const HOLES_MIN: usize = 16;

impl<T> WaitList<T> {
    pub(super) fn new() -> Self {
        Self {
            next_ticket: 0,
            entries: None,
        }
    }

    /// Senders that wait.
    pub(super) fn len(&self) -> usize {
        self.entries.as_ref().map_or(0, |entries| entries.waiting)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Joins the end of the line.
    pub(super) fn join(&mut self, value: T, waker: &Waker) -> WaitKey {
        let entries = self.entries.get_or_insert_with(|| {
            Box::new(Entries {
                line: VecDeque::new(),
                waiting: 0,
                returned: IdMap::new(),
                served: VecDeque::new(),
                is_watched: false,
            })
        });
        let ticket = self.next_ticket;
        self.next_ticket += 1;
        let waker = waker.clone();
        let waiter = Some(Waiter { value, waker });
        entries.line.push_back(WaitEntry { ticket, waiter });
        entries.waiting += 1;
        WaitKey {
            ticket,
            is_unwatched: !std::mem::replace(&mut entries.is_watched, true),
        }
    }

    /// The message that is next.
    pub(super) fn front(&self) -> Option<&T> {
        self.entries
            .as_ref()?
            .line
            .front()?
            .waiter
            .as_ref()
            .map(|waiter| &waiter.value)
    }

    /// Takes the first sender out of the line; its key counts as served.
    pub(super) fn pop_front(&mut self) -> Option<Waiter<T>> {
        let entries = self.entries.as_mut()?;
        let waiter = entries.line.pop_front()?.waiter?;
        entries.waiting -= 1;
        entries.close_holes();
        Some(waiter)
    }

    /// Remembers a sender that was served, to be woken later.
    pub(super) fn put_off(&mut self, waker: Waker) {
        if let Some(entries) = self.entries.as_mut() {
            entries.served.push_back(waker);
        }
    }

    /// The next of those whose waking was put off.
    pub(super) fn next_served(&mut self) -> Option<Waker> {
        self.entries.as_mut()?.served.pop_front()
    }

    /// All of them.
    pub(super) fn take_served(&mut self) -> VecDeque<Waker> {
        let served = self.entries.as_mut().map(|it| &mut it.served);
        served.map(std::mem::take).unwrap_or_default()
    }

    /// Where the sender with this key stands: served, still waiting, or its message handed back because the queue closed.
    /// The second value is the waker that was replaced, to be dropped outside the lock.
    pub(super) fn poll(
        &mut self,
        key: &WaitKey,
        waker: &Waker,
    ) -> (Poll<Result<(), T>>, Option<Waker>) {
        let Some(entries) = self.entries.as_mut() else {
            return (Poll::Ready(Ok(())), None);
        };
        if let Some(value) = entries.returned.remove(key.ticket) {
            return (Poll::Ready(Err(value)), None);
        }
        match entries.entry(key) {
            Some(Some(waiter)) if waiter.waker.will_wake(waker) => (Poll::Pending, None),
            Some(Some(waiter)) => (
                Poll::Pending,
                Some(std::mem::replace(&mut waiter.waker, waker.clone())),
            ),
            Some(None) | None => (Poll::Ready(Ok(())), None),
        }
    }

    /// The sender gives up: takes its message out, unless it has been served.
    pub(super) fn cancel(&mut self, key: &WaitKey) -> Option<(T, Option<Waker>)> {
        let entries = self.entries.as_mut()?;
        if let Some(value) = entries.returned.remove(key.ticket) {
            return Some((value, None));
        }
        let waiter = entries.entry(key)?.take()?;
        entries.waiting -= 1;
        entries.close_holes();
        Some((waiter.value, Some(waiter.waker)))
    }

    /// The queue closed: sets all messages aside for their senders. They are to be woken, as well as those who were served.
    pub(super) fn return_all(&mut self) -> Vec<Waker> {
        let Some(entries) = self.entries.as_mut() else {
            return Vec::new();
        };
        let mut wakers = Vec::from(std::mem::take(&mut entries.served));
        wakers.reserve(entries.waiting);
        for WaitEntry { ticket, waiter } in entries.line.drain(..) {
            if let Some(Waiter { value, waker }) = waiter {
                entries.returned.get_or_insert_with(ticket, || value);
                wakers.push(waker);
            }
        }
        entries.waiting = 0;
        wakers
    }

    /// Gives memory back if nobody needs it.
    pub(super) fn trim(&mut self) {
        if self.entries.as_ref().is_some_and(|e| {
            let is_empty = e.line.is_empty() && e.returned.is_empty() && e.served.is_empty();
            is_empty && !e.is_watched
        }) {
            self.entries = None;
        }
    }
}

impl<T> Watchable for WaitList<T> {
    fn look(&mut self) -> Option<WaitersView> {
        let entries = self.entries.as_mut()?;
        let ends = entries.line.front().zip(entries.line.back());
        let view = ends.map(|(front, back)| WaitersView {
            front: front.ticket,
            last: back.ticket,
            count: entries.waiting,
        });
        entries.is_watched = view.is_some();
        view
    }

    fn wakers(&self, after: Option<u64>, last: u64) -> Vec<Waker> {
        let line = self.entries.iter().flat_map(|entries| &entries.line);
        let meant = line.filter(|entry| Some(entry.ticket) > after && entry.ticket <= last);
        meant
            .filter_map(|entry| Some(entry.waiter.as_ref()?.waker.clone()))
            .collect()
    }

    fn holds(&self, ticket: u64) -> bool {
        self.entries.as_ref().is_some_and(|entries| {
            let index = entries
                .line
                .binary_search_by_key(&ticket, |entry| entry.ticket);
            index.is_ok_and(|index| entries.line[index].waiter.is_some())
        })
    }
}

impl<T> Entries<T> {
    fn entry(&mut self, key: &WaitKey) -> Option<&mut Option<Waiter<T>>> {
        let index = self
            .line
            .binary_search_by_key(&key.ticket, |entry| entry.ticket);
        Some(&mut self.line[index.ok()?].waiter)
    }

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
    fn those_who_gave_up_behind_one_who_waits_do_not_pile_up() {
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
        let places = line
            .entries
            .as_ref()
            .map_or(0, |entries| entries.line.len());
        assert!(places < 50, "{places}");
        for key in waiting {
            assert!(line.poll(&key, waker).0.is_pending());
            assert!(line.pop_front().is_some());
            assert_eq!(line.poll(&key, waker).0, Poll::Ready(Ok(())));
        }
    }

    #[test]
    fn a_line_is_watched_from_its_first_sender_until_a_look_finds_nobody() {
        let mut line = WaitList::new();
        let waker = Waker::noop();
        assert_eq!(line.look(), None);
        let keys = [0, 1, 2].map(|number| line.join(number, waker));
        assert_eq!(
            keys.each_ref().map(WaitKey::is_unwatched),
            [true, false, false]
        );
        line.cancel(&keys[1]);
        let view = |front, count| {
            Some(WaitersView {
                front,
                last: 2,
                count,
            })
        };
        assert_eq!(line.look(), view(0, 2));
        assert_eq!(
            keys.each_ref().map(|key| line.holds(key.ticket())),
            [true, false, true]
        );
        assert_eq!(
            (line.wakers(None, 2).len(), line.wakers(Some(0), 2).len()),
            (2, 1)
        );
        line.pop_front();
        assert_eq!(line.look(), view(2, 1));
        line.pop_front();
        // It keeps its memory for as long as somebody may look.
        line.trim();
        assert!(!line.join(3, waker).is_unwatched());
        line.pop_front();
        assert_eq!(line.look(), None);
        line.trim();
        assert!(line.entries.is_none() && line.join(4, waker).is_unwatched());
    }
}
