//! [`Backlog`]: bounds the undelivered messages of one process, and decides who has to wait.
//!
//! Each message counts toward several [accounts](Account). An account may have as many messages as
//! the process has capacity left, or a multiple of that (a dynamic threshold, as in shared-memory
//! switches). One stuck receiver thus takes half of the capacity, and any number of them leave some
//! for the others. Narrow accounts fill before wide ones, so the fewest senders are refused.
//!
//! A message whose handler sends to a full account is *blocked*, and stays in its own queue. The
//! pressure thus travels back along a saga, also across nodes, until it reaches a caller. Each
//! refusal has a *distance* from its cause. In a cycle the distance grows with each retry, and at
//! [`DISTANCE_MAX`] the messages are admitted, so backpressure cannot deadlock.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use crate::base::RANGES;
use crate::protocol::{DISTANCE_MAX, Tag, hash};

/// How long a distance, a refusal or the ban of a loop is remembered.
const REMEMBERED: Duration = Duration::from_secs(10);
/// An account with less than this fraction of the capacity is not the cause of a full backlog.
const SIGNIFICANT: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Account {
    /// The blocked messages of a flow from one sender, by the hash of the sender.
    BlockedSender(u32, u32),
    BlockedFlow(u32),
    Flow(u32),
}

#[derive(Default)]
struct Balance {
    count: usize,
    /// The greatest distance at which one of the messages was recently blocked.
    blocked: Option<(u8, Instant)>,
}

impl Balance {
    fn distance(&self, now: Instant) -> u8 {
        let recent = self.blocked.filter(|(_, at)| now < *at + REMEMBERED);
        recent.map_or(0, |(distance, _)| distance)
    }

    fn block(&mut self, distance: u8, now: Instant) {
        if distance >= self.distance(now) {
            self.blocked = Some((distance, now));
        }
    }
}

#[derive(Default)]
struct Loop {
    count: usize,
    /// An entity that has multiplied it.
    entity: String,
}

/// A message that a command wants to send, or to queue in an outbox.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sending<'a> {
    pub(crate) sender: &'a str,
    pub(crate) receiver: &'a str,
    /// It is 0 for an outbox.
    pub(crate) flow: u32,
    /// The flow of the command, if that is a message.
    pub(crate) relays: Option<u32>,
}

/// The flow of a blocked message, and the [ID](sender_id) of its sender.
#[derive(Clone, Copy)]
pub(crate) struct Blocked {
    pub(crate) flow: u32,
    pub(crate) sender: u32,
}

pub(crate) struct Backlog {
    capacity: usize,
    counts: Mutex<Counts>,
}

#[derive(Default)]
struct Counts {
    total: usize,
    by_receiver: HashMap<Arc<str>, Balance>,
    accounts: BTreeMap<Account, Balance>,
    loops: BTreeMap<u32, Loop>,
    /// The loops that an operator is discarding.
    banned: BTreeMap<u32, Instant>,
    refusals: u64,
    last_refused: Option<(String, Instant)>,
}

impl Counts {
    fn credit(&mut self, account: Account) {
        match self.accounts.get_mut(&account) {
            Some(balance) if balance.count > 1 => balance.count -= 1,
            _ => drop(self.accounts.remove(&account)),
        }
    }
}

/// Returns the number under which the blocked messages of an entity are counted.
pub(crate) fn sender_id(sender: &str) -> u32 {
    hash(sender, "")
}

/// The limit that one account places on a new message.
struct Limit<'a> {
    balance: Option<&'a Balance>,
    /// The account is full at this multiple of the remaining capacity.
    multiple: usize,
    /// Above this count, a full account also blocks commands that are themselves messages.
    blocks_above: usize,
    /// Whether the sending command is itself part of the account.
    is_own: bool,
}

impl Backlog {
    pub(crate) fn new(capacity: usize) -> Self {
        Self {
            capacity,
            counts: Mutex::default(),
        }
    }

    /// Admits a message, or returns the distance of its refusal.
    ///
    /// A *flow* is all messages with the same entity type and command name.
    pub(crate) fn admit(&self, sending: Sending<'_>, now: Instant) -> Result<(), u8> {
        let mut counts = self.counts.locked();
        let left = self.capacity.saturating_sub(counts.total);

        // No account can be full while less than half of the capacity is used.
        if counts.total < left {
            return Ok(());
        }

        let Sending {
            sender,
            receiver,
            flow,
            relays,
        } = sending;
        let get = |account| counts.accounts.get(&account);
        let significant = self.capacity / SIGNIFICANT;
        // `relays` is set if the sending command is itself a message. Only then can a full account
        // admit the new message.
        let is_own_flow = relays == Some(flow);

        // The limits go from narrow to wide. A wider account has a higher multiple, so it fills
        // later.
        let limits = [
            Limit {
                balance: counts.by_receiver.get(receiver),
                multiple: 1,
                blocks_above: significant,
                is_own: sender == receiver,
            },
            Limit {
                balance: get(Account::BlockedSender(flow, sender_id(sender))),
                multiple: 1,
                blocks_above: significant,
                is_own: false,
            },
            Limit {
                balance: get(Account::BlockedFlow(flow)),
                multiple: 2,
                blocks_above: significant,
                is_own: is_own_flow,
            },
            Limit {
                balance: get(Account::Flow(flow)),
                multiple: 8,
                blocks_above: self.capacity / 4 * 3,
                is_own: is_own_flow,
            },
        ];

        // A message is never blocked by its own account, which could then not drain.
        let full = limits.into_iter().filter_map(|limit| {
            let balance = limit
                .balance
                .filter(|balance| balance.count / limit.multiple >= left)?;
            let distance = balance.distance(now) + 1;
            let blocks =
                balance.count > limit.blocks_above && !limit.is_own && distance <= DISTANCE_MAX;
            (relays.is_none() || blocks).then_some(distance)
        });

        // Without any capacity left, the new message is refused even if none of its accounts exists
        // yet. That does not apply if the sending command is itself a message, so that the backlog
        // can drain.
        let Some(distance) = full.min().or((left == 0 && relays.is_none()).then_some(1)) else {
            return Ok(());
        };

        counts.refusals += 1;
        counts.last_refused = Some((receiver.into(), now));
        Err(distance)
    }

    /// Returns whether an entity may take a pipelined message, although it has sent `uncounted`
    /// messages that are not durable yet. The backlog counts only durable ones.
    pub(crate) fn admits_ahead(&self, uncounted: usize) -> bool {
        let left = || self.capacity.saturating_sub(self.counts.locked().total);
        uncounted == 0 || uncounted < left() / usize::from(RANGES)
    }

    /// Returns whether a handler of `entity` may multiply the messages of a loop.
    pub(crate) fn admits_fork(&self, id: u32, entity: &str, now: Instant) -> bool {
        let counts = &mut *self.counts.locked();
        counts.banned.retain(|_, at| now < *at + REMEMBERED);
        let count = counts.loops.get_mut(&id).map_or(0, |known| {
            entity.clone_into(&mut known.entity);
            known.count
        });
        let is_full = count > self.capacity / SIGNIFICANT && count + counts.total >= self.capacity;
        counts.refusals += u64::from(is_full);
        !is_full && !counts.banned.contains_key(&id)
    }

    /// Keeps a loop from growing back while it is discarded.
    pub(crate) fn ban(&self, id: u32, now: Instant) {
        self.counts.locked().banned.insert(id, now);
    }

    pub(crate) fn add(&self, receiver: &Arc<str>, tag: Tag) {
        let mut counts = self.counts.locked();
        counts.total += 1;
        let own = counts.by_receiver.entry(receiver.clone());
        own.or_default().count += 1;
        if tag.flow != 0 {
            let flow = counts.accounts.entry(Account::Flow(tag.flow));
            flow.or_default().count += 1;
        }
        if tag.looping != 0 {
            let new = || Loop {
                count: 0,
                entity: receiver.to_string(),
            };
            counts.loops.entry(tag.looping).or_insert_with(new).count += 1;
        }
    }

    pub(crate) fn remove(&self, receiver: &str, tag: Tag) {
        let mut counts = self.counts.locked();
        counts.total -= 1;
        counts.credit(Account::Flow(tag.flow));
        match counts.loops.get_mut(&tag.looping) {
            Some(known) if known.count > 1 => known.count -= 1,
            _ => drop(counts.loops.remove(&tag.looping)),
        }
        let by_receiver = &mut counts.by_receiver;
        match by_receiver.get_mut(receiver) {
            Some(own) if own.count > 1 => own.count -= 1,
            _ => drop(by_receiver.remove(receiver)),
        }
        if by_receiver.capacity() > 1024.max(8 * by_receiver.len()) {
            by_receiver.shrink_to_fit();
        }
    }

    /// Counts a message as blocked, until [`unblock`](Self::unblock).
    pub(crate) fn block(
        &self,
        receiver: &str,
        Blocked { flow, sender }: Blocked,
        distance: u8,
        now: Instant,
    ) {
        let counts = &mut *self.counts.locked();
        let waiting = counts.by_receiver.get_mut(receiver).into_iter();
        for balance in waiting.chain(counts.accounts.get_mut(&Account::Flow(flow))) {
            balance.block(distance, now);
        }
        if flow != 0 {
            for account in [
                Account::BlockedSender(flow, sender),
                Account::BlockedFlow(flow),
            ] {
                let balance = counts.accounts.entry(account).or_default();
                balance.count += 1;
                balance.block(distance, now);
            }
        }
    }

    pub(super) fn unblock(&self, Blocked { flow, sender }: Blocked) {
        let mut counts = self.counts.locked();
        counts.credit(Account::BlockedSender(flow, sender));
        counts.credit(Account::BlockedFlow(flow));
    }

    pub(crate) fn refusals(&self) -> u64 {
        self.counts.locked().refusals
    }

    /// Returns the receiver of the last refused message, while the backlog is under pressure.
    pub(crate) fn last_refused(&self, now: Instant) -> Option<String> {
        let counts = self.counts.locked();
        let (receiver, at) = counts.last_refused.as_ref()?;
        (now < *at + REMEMBERED && 2 * counts.total >= self.capacity).then(|| receiver.clone())
    }

    /// Returns the ID, the number of messages and an entity of each large loop.
    pub(crate) fn runaways(&self) -> Vec<(u32, usize, String)> {
        let counts = self.counts.locked();
        let large = counts
            .loops
            .iter()
            .filter(|(_, balance)| balance.count > self.capacity / SIGNIFICANT);
        large
            .map(|(id, balance)| (*id, balance.count, balance.entity.clone()))
            .collect()
    }
}
