//! Sans-I/O deduplication of acknowledged messages within one boot of the receiving node.
//!
//! All attempts of a delivery have the same number and the sender's boot at the first attempt. The
//! ID therefore stays the same if the sender is declared down and rejoins under a new boot.
//!
//! A delivery is *pending* from its arrival until its receipt reports the outcome. If it was
//! handled, it is remembered until no further attempt can arrive, and duplicates are acknowledged
//! immediately. Otherwise it is forgotten, and the next attempt is treated as the first.
//!
//! A sender *releases* a delivery that has ended, once none of its attempts can be in transit. A
//! delivery without a release expires after its deadline. That applies to the deliveries that
//! outlast the boot of their sender.
//!
//! The number of deliveries is limited per boot of a sending node. Further deliveries are refused
//! until some are released or expire. An inactive sender is removed when its deliveries have expired
//! and a new sender appears.
//!
//! The receiver cannot tell whether a sender has restarted, or has rejoined and still repeats the
//! deliveries of an earlier boot. It therefore remembers the boots with the latest attempts, up to
//! [`BOOTS_MAX`] for each node.

use std::{
    collections::{BTreeSet, hash_map::Entry},
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::env::HashMap;

use treewarden_membership::swim::{BootUid, NodeName};

/// The maximum number of remembered deliveries per boot of a sending node.
pub(crate) const REMEMBERED_MAX: usize = 65_536;

/// The maximum number of boots of one sending node that have remembered deliveries.
const BOOTS_MAX: usize = 8;

/// How long a delivery is remembered after its deadline. The last attempt can be in transit for as
/// long as a link may be silent.
pub(crate) const REMEMBERED_AFTER: Duration = Duration::from_secs(60);

/// Identifies a delivery among those of its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct DeliveryId {
    /// The sender's boot at the first attempt.
    pub(crate) boot: BootUid,
    pub(crate) number: u64,
}

/// What to do with an attempt that arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    /// Hand it to the mailbox.
    Fresh,
    /// An earlier attempt is in the mailbox or in the handler. This attempt receives its outcome.
    InHands,
    /// An earlier attempt was handled: acknowledge.
    Handled,
    /// The sender's boot has reached its limit of remembered deliveries.
    Refused,
}

/// The deliveries of all senders. `W` is the destination for the outcome of the newest attempt.
#[derive(Debug)]
pub(crate) struct Deliveries<W> {
    of_senders: HashMap<NodeName, OfSender<W>>,
}

#[derive(Debug)]
struct OfSender<W> {
    /// In the order of their latest attempts.
    boots: Vec<OfBoot<W>>,
}

#[derive(Debug)]
struct OfBoot<W> {
    boot: BootUid,
    deliveries: HashMap<DeliveryId, Remembered<W>>,
    /// The same deliveries by expiry time.
    expiry: BTreeSet<(Instant, DeliveryId)>,
}

#[derive(Debug)]
struct Remembered<W> {
    /// `Some` while the delivery is pending, and `None` once it is handled.
    waiting: Option<W>,
    forget_at: Instant,
}

impl<W> Default for Deliveries<W> {
    fn default() -> Self {
        Self {
            of_senders: HashMap::default(),
        }
    }
}

impl<W> Deliveries<W> {
    /// Records an attempt. The sender makes no further attempts after `deadline`.
    ///
    /// `waits` is the destination for the outcome of this attempt. It is stored if the result is
    /// [`Attempt::Fresh`] or [`Attempt::InHands`].
    pub(crate) fn arrive(
        &mut self,
        now: Instant,
        sender: &NodeName,
        id: DeliveryId,
        deadline: Instant,
        waits: W,
    ) -> Attempt {
        if !self.of_senders.contains_key(sender) {
            // A sender that has left never triggers its own expiry, so clean up here.
            self.of_senders.retain(|_, other| {
                other.expire(now);
                !other.is_empty()
            });
        }

        let of_sender = self
            .of_senders
            .entry(sender.clone())
            .or_insert_with(|| OfSender { boots: Vec::new() });
        of_sender.expire(now);
        let of_boot = of_sender.note_attempt(id.boot);

        // At the limit, a new delivery is refused. Forgetting an old one could let it run twice.
        let remembered = of_boot.deliveries.len();
        match of_boot.deliveries.entry(id) {
            Entry::Occupied(mut known) => match &mut known.get_mut().waiting {
                None => Attempt::Handled,
                Some(waiting) => {
                    // The sender has given up the earlier attempt, and waits only for this one.
                    *waiting = waits;
                    Attempt::InHands
                }
            },
            Entry::Vacant(_) if remembered >= REMEMBERED_MAX => Attempt::Refused,
            Entry::Vacant(vacant) => {
                let forget_at = deadline + REMEMBERED_AFTER;
                vacant.insert(Remembered {
                    waiting: Some(waits),
                    forget_at,
                });
                of_boot.expiry.insert((forget_at, id));
                Attempt::Fresh
            }
        }
    }

    /// Records the outcome of a pending delivery. Returns the destination of the newest attempt.
    pub(crate) fn settle(
        &mut self,
        now: Instant,
        sender: &NodeName,
        id: DeliveryId,
        handled: bool,
    ) -> Option<W> {
        let of_sender = self.of_senders.get_mut(sender)?;
        let of_boot = of_sender.of_boot(id.boot)?;
        let waiting = if handled {
            of_boot.deliveries.get_mut(&id)?.waiting.take()
        } else {
            of_boot.remove(id)?.waiting
        };
        of_sender.expire(now);
        if of_sender.is_empty() {
            self.of_senders.remove(sender);
        }
        waiting
    }

    /// Forgets a delivery of which no further attempt can arrive.
    pub(crate) fn release(&mut self, sender: &NodeName, id: DeliveryId) {
        if let Some(of_sender) = self.of_senders.get_mut(sender)
            && let Some(of_boot) = of_sender.of_boot(id.boot)
        {
            of_boot.remove(id);
        }
    }
}

impl<W> OfSender<W> {
    fn is_empty(&self) -> bool {
        self.boots.is_empty()
    }

    fn of_boot(&mut self, boot: BootUid) -> Option<&mut OfBoot<W>> {
        self.boots.iter_mut().find(|other| other.boot == boot)
    }

    /// Makes `boot` the one with the latest attempt, and returns its deliveries. At the limit, a new
    /// boot replaces the one that has made no attempt for the longest time.
    fn note_attempt(&mut self, boot: BootUid) -> &mut OfBoot<W> {
        let of_boot = match self.boots.iter().position(|other| other.boot == boot) {
            Some(position) => self.boots.remove(position),
            None => OfBoot {
                boot,
                deliveries: HashMap::default(),
                expiry: BTreeSet::new(),
            },
        };
        if self.boots.len() == BOOTS_MAX {
            self.boots.remove(0);
        }

        let latest = self.boots.len();
        self.boots.push(of_boot);
        &mut self.boots[latest]
    }

    /// Removes expired deliveries, and the boots that have none left.
    fn expire(&mut self, now: Instant) {
        self.boots.retain_mut(|of_boot| {
            of_boot.expire(now);
            !of_boot.deliveries.is_empty()
        });
    }
}

impl<W> OfBoot<W> {
    fn remove(&mut self, id: DeliveryId) -> Option<Remembered<W>> {
        let removed = self.deliveries.remove(&id)?;
        self.expiry.remove(&(removed.forget_at, id));
        Some(removed)
    }

    /// Removes expired deliveries. A pending one cannot be resent any more, but stays until it is
    /// settled, so its expiry is postponed.
    fn expire(&mut self, now: Instant) {
        while let Some(&(at, id)) = self.expiry.first()
            && at <= now
        {
            self.expiry.pop_first();
            match self.deliveries.get_mut(&id) {
                Some(pending) if pending.waiting.is_some() => {
                    pending.forget_at = now + REMEMBERED_AFTER;
                    self.expiry.insert((pending.forget_at, id));
                }
                _ => drop(self.deliveries.remove(&id)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sender(name: &str) -> NodeName {
        NodeName::new(name).unwrap()
    }

    fn id(number: u64) -> DeliveryId {
        let boot = BootUid(1);
        DeliveryId { boot, number }
    }

    #[test]
    fn duplicate_is_dropped_unless_the_earlier_attempt_failed() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        let deadline = now + Duration::from_secs(10);
        let me = sender("a");
        let arrive = |deliveries: &mut Deliveries<u32>, n, waits| {
            deliveries.arrive(now, &me, id(n), deadline, waits)
        };
        assert_eq!(arrive(&mut deliveries, 7, 1), Attempt::Fresh);
        assert_eq!(arrive(&mut deliveries, 7, 2), Attempt::InHands);
        assert_eq!(
            deliveries.settle(now, &sender("a"), id(7), false),
            Some(2),
            "the newest attempt is told"
        );
        assert_eq!(arrive(&mut deliveries, 7, 3), Attempt::Fresh);
        assert_eq!(deliveries.settle(now, &sender("a"), id(7), true), Some(3));
        assert_eq!(arrive(&mut deliveries, 7, 4), Attempt::Handled);
        assert_eq!(arrive(&mut deliveries, 8, 5), Attempt::Fresh);
        let of_another_boot = DeliveryId {
            boot: BootUid(2),
            number: 7,
        };
        let other = deliveries.arrive(now, &me, of_another_boot, deadline, 6);
        assert_eq!(other, Attempt::Fresh, "another boot has numbers of its own");
        let other = deliveries.arrive(now, &sender("b"), id(7), deadline, 6);
        assert_eq!(other, Attempt::Fresh, "and so has another node");
    }

    #[test]
    fn delivery_is_remembered_until_no_attempt_can_arrive() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        let deadline = now + Duration::from_secs(10);
        deliveries.arrive(now, &sender("a"), id(7), deadline, ());
        deliveries.settle(now, &sender("a"), id(7), true);
        let later = deadline + REMEMBERED_AFTER - Duration::from_millis(1);
        let again = deliveries.arrive(later, &sender("a"), id(7), later, ());
        assert_eq!(again, Attempt::Handled);
        let long_after = deadline + REMEMBERED_AFTER;
        let again = deliveries.arrive(long_after, &sender("a"), id(7), long_after, ());
        assert_eq!(again, Attempt::Fresh);
        deliveries.settle(long_after, &sender("a"), id(7), false);
        deliveries.arrive(
            long_after + REMEMBERED_AFTER * 2,
            &sender("a"),
            id(9),
            now,
            (),
        );
        deliveries.settle(
            long_after + REMEMBERED_AFTER * 3,
            &sender("a"),
            id(9),
            false,
        );
        assert!(deliveries.of_senders.is_empty(), "{deliveries:?}");
    }

    #[test]
    fn delivery_handled_after_its_expiry_is_still_removed() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        let minutes = |minutes| now + REMEMBERED_AFTER * minutes;
        deliveries.arrive(now, &sender("a"), id(7), now, ());
        // This runs the expiry while delivery 7 is still pending.
        deliveries.arrive(minutes(2), &sender("a"), id(8), minutes(2), ());
        deliveries.settle(minutes(3), &sender("a"), id(7), true);
        deliveries.settle(minutes(5), &sender("a"), id(8), false);
        assert!(deliveries.of_senders.is_empty(), "{deliveries:?}");
    }

    #[test]
    fn inactive_sender_is_removed_when_a_new_sender_appears() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        deliveries.arrive(now, &sender("a"), id(7), now, ());
        deliveries.settle(now, &sender("a"), id(7), true);
        let later = now + REMEMBERED_AFTER;
        deliveries.arrive(later, &sender("b"), id(1), later, ());
        assert!(!deliveries.of_senders.contains_key(&sender("a")));
    }

    #[test]
    fn remembered_deliveries_are_limited_per_sender() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        for number in 0..REMEMBERED_MAX as u64 {
            let arrived = deliveries.arrive(now, &sender("a"), id(number), now, ());
            assert_eq!(arrived, Attempt::Fresh);
        }
        assert_eq!(
            deliveries.arrive(now, &sender("a"), id(u64::MAX), now, ()),
            Attempt::Refused
        );
        assert_eq!(
            deliveries.arrive(now, &sender("b"), id(u64::MAX), now, ()),
            Attempt::Fresh,
            "others have theirs"
        );
    }

    /// Handles a delivery of this boot of "a" that has a distant deadline, and is never released.
    fn handle(deliveries: &mut Deliveries<()>, now: Instant, boot: u64, number: u64) -> Attempt {
        let boot = BootUid(boot);
        let id = DeliveryId { boot, number };
        let deadline = now + Duration::from_secs(86_400);
        let attempt = deliveries.arrive(now, &sender("a"), id, deadline, ());
        deliveries.settle(now, &sender("a"), id, true);
        attempt
    }

    #[test]
    fn earlier_boot_does_not_use_up_the_limit_of_a_later_one() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        for number in 0..REMEMBERED_MAX as u64 {
            handle(&mut deliveries, now, 1, number);
        }
        assert_eq!(handle(&mut deliveries, now, 2, 0), Attempt::Fresh);
        assert_eq!(handle(&mut deliveries, now, 1, 0), Attempt::Handled);
    }

    #[test]
    fn only_the_boots_with_the_latest_attempts_are_remembered() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        handle(&mut deliveries, now, 0, 0);
        for boot in 1..=128 {
            assert_eq!(handle(&mut deliveries, now, boot, 0), Attempt::Fresh);
            // The first boot still repeats its delivery.
            assert_eq!(handle(&mut deliveries, now, 0, 0), Attempt::Handled);
        }
        assert_eq!(handle(&mut deliveries, now, 122, 0), Attempt::Handled);
        assert_eq!(handle(&mut deliveries, now, 121, 0), Attempt::Fresh);
    }

    #[test]
    fn boots_without_deliveries_do_not_displace_another() {
        let mut deliveries = Deliveries::default();
        let now = Instant::now();
        handle(&mut deliveries, now, 0, 0);
        for boot in 1..=128 {
            handle(&mut deliveries, now, boot, 0);
            let boot = BootUid(boot);
            deliveries.release(&sender("a"), DeliveryId { boot, number: 0 });
        }
        assert_eq!(handle(&mut deliveries, now, 0, 0), Attempt::Handled);
    }
}
