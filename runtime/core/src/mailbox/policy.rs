//! What a full mailbox does with the next message.
//!
//! The receiving actor's policy only makes the decision, and the queue applies it. The queue
//! returns every message that it does not keep to the sending code, which counts it. This module
//! never drops a message.
//!
//! Policies that also act when a message is taken out are in `sojourn/`; fairness by key is in
//! `fair`.

use std::fmt;
use std::ops::AddAssign;
use std::sync::Arc;
use std::time::Duration;

use super::sojourn::Shedding;
use crate::base::criticality::Criticality;
use crate::base::dead_letter_reason::DeadLetterReason;

/// What happens to a message that finds the mailbox full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Overflow {
    /// The sender waits for capacity (backpressure). [`try_tell`](crate::ActorRef::try_tell) hands
    /// the message back.
    #[default]
    Wait,
    /// The message is returned to the sender at once, even by sends that could wait.
    Refuse,
    /// The new message becomes a dead letter. The sender's call succeeds.
    DropNewest,
    /// The oldest queued message becomes a dead letter, to make room. The order of each sender is
    /// kept among the rest.
    DropOldest,
}

/// The decision about one message that found a mailbox full.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum OnFull {
    /// Make the sender wait for capacity.
    Wait,
    /// Hand the message back.
    Refuse,
    /// Drop the message that arrives.
    DropNewest,
    /// Drop as many of the oldest messages as needed to fit the new one. While other senders are
    /// waiting, this acts as [`Wait`](OnFull::Wait), because the message would overtake them.
    DropOldest,
}

/// The fill level of a mailbox, and its counts of refused and shed messages.
///
/// [`ActorRef::mailbox_load`](crate::ActorRef::mailbox_load) returns it, and an overflow policy
/// receives it when the mailbox is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MailboxLoad {
    /// Messages queued.
    pub len: usize,
    /// The most messages that may be queued; `usize::MAX` if unbounded.
    pub capacity: usize,
    /// Bytes queued; 0 if the mailbox doesn't weigh.
    pub weight_bytes: usize,
    /// The most bytes that may be queued; `usize::MAX` if the mailbox doesn't weigh.
    pub weight_bytes_max: usize,
    /// The number of waiting senders. A plain mailbox does not count them, so
    /// [`ActorRef::mailbox_load`](crate::ActorRef::mailbox_load) reports 0.
    pub senders_waiting: usize,
    /// How long the oldest message has waited, in a mailbox that [sheds](crate::Mailbox::shed) and
    /// is not empty.
    pub oldest_waited: Option<Duration>,
    /// The total number of messages refused on arrival, by class, in a mailbox that sheds or is
    /// fair. A message that a [`Router`](crate::Router) passes on to another worker is not counted.
    pub refused: ByClass,
    /// How many messages were queued and then shed in total, by class, in a mailbox that sheds or
    /// is fair. Each of them is a dead letter as well.
    pub shed: ByClass,
}

/// How many messages a mailbox accepts beyond its capacity to end a deadlock. A cycle that only
/// passes requests and results needs about one for each client that waits for it.
pub(crate) const OVERDRAFT_MAX: usize = 16_384;

impl MailboxLoad {
    /// Returns whether the mailbox has some overdraft left. A weighed mailbox has none once it holds
    /// twice its limit.
    pub(crate) fn can_overdraw(&self) -> bool {
        self.len < self.capacity.saturating_add(OVERDRAFT_MAX)
            && self.weight_bytes < self.weight_bytes_max.saturating_mul(2)
    }

    /// Returns the sum of refused and shed messages.
    pub(crate) fn given_up(&self) -> ByClass {
        let ByClass {
            sheddable,
            default,
            critical,
        } = self.shed;
        ByClass {
            sheddable: sheddable + self.refused.sheddable,
            default: default + self.refused.default,
            critical: critical + self.refused.critical,
        }
    }

    /// Creates the load of a plain FIFO mailbox.
    pub(super) fn of_plain(len: usize, capacity: usize) -> Self {
        Self {
            len,
            capacity,
            weight_bytes: 0,
            weight_bytes_max: usize::MAX,
            senders_waiting: 0,
            oldest_waited: None,
            refused: ByClass::default(),
            shed: ByClass::default(),
        }
    }
}

/// A count for each class of [`Criticality`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ByClass {
    /// The count of sheddable messages, which are shed first.
    pub sheddable: u64,
    /// The count of messages with the default criticality.
    pub default: u64,
    /// The count of critical messages, which are shed last.
    pub critical: u64,
}

impl AddAssign for ByClass {
    #[inline]
    fn add_assign(&mut self, other: Self) {
        self.sheddable += other.sheddable;
        self.default += other.default;
        self.critical += other.critical;
    }
}

impl ByClass {
    /// All classes together.
    pub fn total(&self) -> u64 {
        self.sheddable + self.default + self.critical
    }

    /// The count of one class.
    pub fn of(&self, criticality: Criticality) -> u64 {
        match criticality {
            Criticality::Sheddable => self.sheddable,
            Criticality::Default => self.default,
            Criticality::Critical => self.critical,
        }
    }

    pub(super) fn add(&mut self, criticality: Criticality) {
        *match criticality {
            Criticality::Sheddable => &mut self.sheddable,
            Criticality::Default => &mut self.default,
            Criticality::Critical => &mut self.critical,
        } += 1;
    }
}

/// A custom overflow policy, for [`Mailbox::overflow_policy`](super::Mailbox::overflow_policy).
///
/// Called by the sender's thread, with no lock held, once for each send that found the mailbox
/// full. If capacity has become free when the policy returns, the message is queued regardless of
/// its decision. A panic propagates to the sender, whose message is lost with it.
///
/// The number of calls is not a number of messages. Routers, topics, sinks, keyed actors and links
/// from other nodes first try a send that does not wait. If the message comes back, they may send it
/// again, and the policy then decides again.
pub trait OverflowPolicy: Send + Sync + 'static {
    /// Decides about one message that found the mailbox full.
    fn on_full(&self, load: &MailboxLoad) -> OnFull;
}

impl OverflowPolicy for Overflow {
    fn on_full(&self, _: &MailboxLoad) -> OnFull {
        self.decision()
    }
}

impl Overflow {
    pub(super) fn decision(self) -> OnFull {
        match self {
            Overflow::Wait => OnFull::Wait,
            Overflow::Refuse => OnFull::Refuse,
            Overflow::DropNewest => OnFull::DropNewest,
            Overflow::DropOldest => OnFull::DropOldest,
        }
    }
}

/// Which policy a mailbox has.
#[derive(Clone)]
pub(crate) enum Policy {
    /// A fixed decision, which can be read even under a lock.
    BuiltIn(Overflow),
    /// User code, which is never called under a lock.
    Custom(Arc<dyn OverflowPolicy>),
    /// Shedding by waiting time and class.
    Shed(Shedding),
    /// Fair queuing by key. The key function is in the queue's configuration.
    Fair,
}

impl Policy {
    /// Returns the dead letter reason for messages that this policy displaces or sheds.
    pub(super) fn discard_reason(&self) -> DeadLetterReason {
        match self {
            Policy::BuiltIn(_) | Policy::Custom(_) => DeadLetterReason::DroppedOldest,
            Policy::Shed(_) => DeadLetterReason::Shed,
            Policy::Fair => DeadLetterReason::OverShare,
        }
    }
}

impl fmt::Debug for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Policy::BuiltIn(overflow) => overflow.fmt(f),
            Policy::Custom(_) => f.write_str("Custom"),
            Policy::Shed(shedding) => shedding.fmt(f),
            Policy::Fair => f.write_str("Fair"),
        }
    }
}
