//! The send queue, the receive queue and the duplicate detection of notices.
//!
//! Rules:
//! - A notice is accepted once. The numbers from each origin are tracked in a sliding window, and a
//!   number below the window counts as a duplicate.
//! - Only the newest notice with a given origin and name is queued. An older one that arrives in
//!   the meantime is dropped.
//! - All collections are bounded. Evictions are reported to the caller, which counts them.
//! - Notices are sent in order of fewest transmissions, then oldest first.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::identity::{BootUid, NodeId, NodeName};
use super::notice::{NOTICES_OF_ONES_OWN_MAX, Notice};
use crate::window::Window;

/// The capacity of the send queue, including this member's own notices.
pub(super) const WAITING_MAX: usize = 512;
/// The capacity of the queue of received notices that the driver has not polled.
const ARRIVED_MAX: usize = 1024;
/// The maximum number of origins whose numbers are tracked. Each takes about 250 bytes.
const ORIGINS_MAX: usize = 4096;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    sent: u32,
    stamp: u64,
}

#[derive(Debug)]
struct Waiting {
    notice: Notice,
    is_own: bool,
}

#[derive(Debug)]
struct Heard {
    boot: BootUid,
    numbers: Window,
    at: Duration,
}

/// The outcome of receiving a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// The notice is new, and is queued for the driver and for forwarding.
    New,
    /// The notice is a duplicate, or is too old to be checked.
    Repeated,
    /// A newer notice with its origin and name is queued, or a later boot of its origin has posted.
    Superseded,
    /// Too many origins have posted recently.
    NoRoom,
}

/// The numbers of notices that were evicted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct GaveWay {
    /// Replaced by a newer notice with the same origin and name before their last transmission.
    pub(super) replaced: u64,
    /// Forwarded fewer times than planned, because the send queue was full.
    pub(super) cut_short: u64,
    /// Dropped before the driver polled them.
    pub(super) unread: u64,
}

#[derive(Debug, Default)]
pub(super) struct Notices {
    waiting: BTreeMap<Rank, Waiting>,
    named: BTreeMap<(NodeName, Arc<str>), Rank>,
    next_stamp: u64,
    own: usize,
    posted: u64,
    heard: BTreeMap<NodeName, Heard>,
    arrived: VecDeque<Notice>,
}

impl Notices {
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Returns the greatest transmission count of any queued notice.
    pub(super) fn sent_max(&self) -> u32 {
        self.waiting
            .last_key_value()
            .map_or(0, |(rank, _)| rank.sent)
    }

    /// Returns whether this member can post another notice. A replacement needs no capacity.
    pub(super) fn has_room(&self, me: &NodeId, name: &Arc<str>) -> bool {
        let replaces = self.named.contains_key(&(me.name.clone(), name.clone()));
        self.own < NOTICES_OF_ONES_OWN_MAX || replaces
    }

    /// Queues a notice from this member, and returns its number. The caller must check `has_room`.
    pub(super) fn post(
        &mut self,
        me: &NodeId,
        name: Arc<str>,
        payload: Arc<[u8]>,
    ) -> (u64, GaveWay) {
        self.posted += 1;
        let notice = Notice {
            origin: me.clone(),
            number: self.posted,
            name,
            payload,
            unknown: [].into(),
        };
        let gave_way = self.queue(notice, true);
        (self.posted, gave_way)
    }

    /// Changes the origin of this member's queued notices to its new boot.
    pub(super) fn begin_boot(&mut self, me: &NodeId) {
        for waiting in self.waiting.values_mut().filter(|waiting| waiting.is_own) {
            waiting.notice.origin = me.clone();
        }
    }

    /// Handles a notice from a received packet. Returns whether it was accepted, and how many other
    /// notices were evicted for it.
    pub(super) fn arrive(&mut self, now: Duration, notice: &Notice) -> (Arrival, GaveWay) {
        let none = GaveWay::default();

        // At the limit, a new origin is refused, because evicting a known one would let its
        // duplicates be accepted.
        let is_stranger = !self.heard.contains_key(&notice.origin.name);
        if is_stranger && self.heard.len() >= ORIGINS_MAX {
            return (Arrival::NoRoom, none);
        }

        // Each boot of an origin numbers its notices from 1. The window starts at 0, and not at
        // this notice, so that earlier notices are still accepted if they arrive later.
        let new = || Heard {
            boot: notice.origin.boot,
            numbers: Window::starting_with(0),
            at: now,
        };
        let name = notice.origin.name.clone();
        let heard = self.heard.entry(name).or_insert_with(new);
        match notice.origin.boot.cmp(&heard.boot) {
            std::cmp::Ordering::Less => return (Arrival::Superseded, none),
            std::cmp::Ordering::Greater => *heard = new(),
            std::cmp::Ordering::Equal => {}
        }
        if !heard.numbers.accept(notice.number) {
            return (Arrival::Repeated, none);
        }
        heard.at = now;

        // Gossip can reorder notices, and an older one must not replace a newer one of its name.
        let held = self.named_like(notice);
        if let Some(held) = held.and_then(|rank| self.waiting.get(&rank))
            && age(&held.notice) > age(notice)
        {
            return (Arrival::Superseded, none);
        }

        // The notice goes into two queues: one for forwarding, where `false` marks it as another
        // member's, and one for the driver.
        let mut gave_way = self.queue(notice.clone(), false);
        if self.arrived.len() >= ARRIVED_MAX {
            self.arrived.pop_front();
            gave_way.unread += 1;
        }
        self.arrived.push_back(notice.clone());
        (Arrival::New, gave_way)
    }

    /// Removes and returns the next received notice.
    pub(super) fn take(&mut self) -> Option<Notice> {
        self.arrived.pop_front()
    }

    /// Returns the first `limit` notices of the send queue, in order.
    pub(super) fn first(&self, limit: usize) -> Vec<(Rank, Notice)> {
        let first = self.waiting.iter().take(limit);
        first
            .map(|(rank, waiting)| (*rank, waiting.notice.clone()))
            .collect()
    }

    /// Counts a transmission, and removes the notice after `allowed` transmissions.
    pub(super) fn sent(&mut self, rank: Rank, allowed: u32) {
        let Some(waiting) = self.remove(rank) else {
            return;
        };
        let rank = Rank {
            sent: rank.sent + 1,
            ..rank
        };
        if rank.sent < allowed {
            self.put(rank, waiting);
        }
    }

    /// Clears the send queue, and returns the number of dropped notices.
    pub(super) fn clear_waiting(&mut self) -> u64 {
        let dropped = self.waiting.len() as u64;
        self.waiting.clear();
        self.named.clear();
        self.own = 0;
        dropped
    }

    /// Forgets the numbers of origins that have been silent since `before`.
    pub(super) fn forget_silent(&mut self, before: Duration) {
        self.heard.retain(|_, heard| heard.at >= before);
    }

    /// Returns the rank of the queued notice with the same origin and name.
    fn named_like(&self, notice: &Notice) -> Option<Rank> {
        let key = (notice.origin.name.clone(), notice.name.clone());
        self.named.get(&key).copied()
    }

    fn queue(&mut self, notice: Notice, is_own: bool) -> GaveWay {
        let mut gave_way = GaveWay::default();
        if let Some(rank) = self.named_like(&notice) {
            gave_way.replaced += u64::from(self.remove(rank).is_some());
        }
        if self.waiting.len() >= WAITING_MAX {
            gave_way.cut_short += u64::from(self.cut_one_short());
        }
        let rank = Rank {
            sent: 0,
            stamp: self.next_stamp,
        };
        self.next_stamp += 1;
        self.put(rank, Waiting { notice, is_own });
        gave_way
    }

    /// Evicts the most-sent notice, which has reached the most members. This member's own notices
    /// are few, and are never evicted.
    fn cut_one_short(&mut self) -> bool {
        let mut from_last = self.waiting.iter().rev();
        let most_sent = from_last.find(|(_, waiting)| !waiting.is_own);
        let rank = most_sent.map(|(rank, _)| *rank);
        rank.is_some_and(|rank| self.remove(rank).is_some())
    }

    fn put(&mut self, rank: Rank, waiting: Waiting) {
        self.own += usize::from(waiting.is_own);
        let notice = &waiting.notice;
        if !notice.name.is_empty() {
            let key = (notice.origin.name.clone(), notice.name.clone());
            self.named.insert(key, rank);
        }
        self.waiting.insert(rank, waiting);
    }

    fn remove(&mut self, rank: Rank) -> Option<Waiting> {
        let waiting = self.waiting.remove(&rank)?;
        self.own -= usize::from(waiting.is_own);
        let notice = &waiting.notice;
        self.named
            .remove(&(notice.origin.name.clone(), notice.name.clone()));
        Some(waiting)
    }
}

/// Returns a key that orders the notices of one origin. The greater key is the newer notice.
fn age(notice: &Notice) -> (BootUid, u64) {
    (notice.origin.boot, notice.number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin(name: &str, boot: u64) -> NodeId {
        NodeId {
            name: NodeName::new(name).unwrap(),
            boot: BootUid(boot),
        }
    }

    fn notice(origin: NodeId, number: u64, name: &str) -> Notice {
        Notice {
            origin,
            number,
            name: name.into(),
            payload: [].into(),
            unknown: [].into(),
        }
    }

    fn arrive(notices: &mut Notices, notice: &Notice) -> Arrival {
        notices.arrive(Duration::ZERO, notice).0
    }

    #[test]
    fn notice_is_accepted_once_in_any_order_of_arrival() {
        let mut notices = Notices::default();
        let mut check = |boot, number, expected| {
            let notice = notice(origin("a", boot), number, "");
            assert_eq!(arrive(&mut notices, &notice), expected, "{boot} {number}");
        };
        check(5, 2, Arrival::New);
        check(5, 1, Arrival::New);
        check(5, 2, Arrival::Repeated);
        check(5, 1, Arrival::Repeated);
        check(5, 0, Arrival::Repeated);
        check(5, 5000, Arrival::New);
        check(5, 3, Arrival::Repeated); // Too old to check for duplicates.
        check(6, 1, Arrival::New);
        check(5, 5001, Arrival::Superseded);
        check(6, 1, Arrival::Repeated);
    }

    #[test]
    fn only_the_newest_notice_of_a_name_is_queued() {
        let mut notices = Notices::default();
        let a = origin("a", 1);
        let check = |notices: &mut Notices, notice: Notice, expected, waiting| {
            assert_eq!(arrive(notices, &notice), expected, "{notice:?}");
            assert_eq!(notices.len(), waiting, "{notice:?}");
        };
        check(&mut notices, notice(a.clone(), 2, "k"), Arrival::New, 1);
        check(&mut notices, notice(a.clone(), 4, "k"), Arrival::New, 1);
        check(
            &mut notices,
            notice(a.clone(), 3, "k"),
            Arrival::Superseded,
            1,
        );
        check(&mut notices, notice(a.clone(), 5, "l"), Arrival::New, 2);
        check(
            &mut notices,
            notice(origin("b", 1), 1, "k"),
            Arrival::New,
            3,
        );
        check(&mut notices, notice(a.clone(), 6, ""), Arrival::New, 4);
        check(&mut notices, notice(a, 7, ""), Arrival::New, 5);
        let taken: Vec<u64> = std::iter::from_fn(|| notices.take())
            .map(|notice| notice.number)
            .collect();
        assert_eq!(taken, [2, 4, 5, 1, 6, 7]);
    }

    #[test]
    fn own_notices_are_limited_but_replacements_are_allowed() {
        let mut notices = Notices::default();
        let me = origin("me", 1);
        let name = |text: &str| -> Arc<str> { text.into() };
        for index in 0..NOTICES_OF_ONES_OWN_MAX {
            assert!(notices.has_room(&me, &name(&format!("{index}"))));
            let (number, _) = notices.post(&me, name(&format!("{index}")), [].into());
            assert_eq!(number, index as u64 + 1);
        }
        assert!(!notices.has_room(&me, &name("one more")));
        assert!(!notices.has_room(&me, &name("")));
        assert!(notices.has_room(&me, &name("3")));
        let (_, gave_way) = notices.post(&me, name("3"), [].into());
        assert_eq!(gave_way.replaced, 1);
        assert_eq!(notices.len(), NOTICES_OF_ONES_OWN_MAX);
        let (first, _) = notices.first(1).remove(0);
        notices.sent(first, 1);
        assert!(notices.has_room(&me, &name("one more")));
        assert_eq!(notices.clear_waiting(), NOTICES_OF_ONES_OWN_MAX as u64 - 1);
        assert!(notices.is_empty() && notices.named.is_empty() && notices.own == 0);
    }

    #[test]
    fn full_queue_evicts_the_most_sent_forwarded_notice() {
        let mut notices = Notices::default();
        notices.post(&origin("me", 1), "own".into(), [].into());
        let own = notices.first(1)[0].0;
        notices.sent(own, 100);
        for number in 1..WAITING_MAX as u64 {
            arrive(&mut notices, &notice(origin("a", 1), number, ""));
        }
        let sent_twice = notices.first(1)[0].clone();
        notices.sent(sent_twice.0, 100);
        let (_, gave_way) = notices.arrive(Duration::ZERO, &notice(origin("b", 1), 1, ""));
        assert_eq!((gave_way.cut_short, notices.len()), (1, WAITING_MAX));
        let waits = |number: u64, of: &str| {
            let all = notices.first(usize::MAX);
            all.iter()
                .any(|(_, held)| held.number == number && held.origin.name.as_str() == of)
        };
        assert!(waits(1, "me") && waits(1, "b"));
        assert!(!waits(sent_twice.1.number, "a"));
    }

    #[test]
    fn memory_is_bounded_for_any_number_of_origins() {
        let mut notices = Notices::default();
        let mut refused = 0;
        for index in 0..2 * ORIGINS_MAX {
            let from = origin(&format!("n{index}"), 1);
            match arrive(&mut notices, &notice(from, 1, "k")) {
                Arrival::New => {}
                other => {
                    assert_eq!(other, Arrival::NoRoom);
                    refused += 1;
                }
            }
        }
        assert_eq!(refused, ORIGINS_MAX);
        assert_eq!(
            (notices.len(), notices.named.len(), notices.arrived.len()),
            (WAITING_MAX, WAITING_MAX, ARRIVED_MAX)
        );
        notices.forget_silent(Duration::from_secs(1));
        let again = notice(origin("n9000", 1), 1, "");
        assert_eq!(arrive(&mut notices, &again), Arrival::New);
    }

    #[test]
    fn least_sent_notice_goes_first_until_its_limit() {
        let mut notices = Notices::default();
        for number in 1..=2 {
            arrive(&mut notices, &notice(origin("a", 1), number, ""));
        }
        let mut order = Vec::new();
        while let Some((rank, notice)) = notices.first(1).into_iter().next() {
            order.push(notice.number);
            notices.sent(rank, 3);
        }
        assert_eq!(order, [1, 2, 1, 2, 1, 2]);
    }
}
