//! [`Outbox`], which sends what the actors of a seat leave behind to its heir.

use std::{
    collections::{BTreeSet, VecDeque},
    sync::{Arc, Mutex},
};

use tokio::{
    sync::watch,
    time::{Instant, sleep},
};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    membership::NodeId,
    remote::{Lane, OpenRefusal, Packed, RemoteAskError, RemoteMessage},
};
use treewarden_runtime::{
    AskError, MessageContext, Reply,
    host::{Heir, Unhandled},
};

use super::{
    Inheritance, Provider, RETRY_INTERVAL, SEEK_TIMEOUT, Seat,
    protocol::{Batch, Content, Item, Sender, Subject},
    state::Kept,
};
use crate::log_limit::log_limited;

/// The size of a batch, unless one item is larger or the link's limit is smaller.
const BATCH_BYTES: usize = 256 * 1024;

pub(crate) struct Outbox {
    pub(super) provider: Arc<Provider>,
    inheritance: Arc<Inheritance>,
    state: watch::Sender<State>,
    /// The keys that have not reached the heir. It is `None` until the seat has listed them. Each
    /// waiting successor watches it, so only a removal notifies.
    remaining: watch::Sender<Option<BTreeSet<Arc<str>>>>,
}

#[derive(Default)]
struct State {
    /// The nodes that have claimed the seat, in order. The first `failed` of them are no heirs any more.
    claimants: Vec<Sender>,
    failed: usize,
    claims: Vec<Reply<()>>,
    has_heir: bool,
    /// Whether an item has missed the current heir.
    has_lost: bool,
    /// An item stays until its batch is acknowledged.
    items: VecDeque<Item>,
    departures: usize,
    is_closed: bool,
    is_sent: bool,
    has_ended: bool,
}

/// The result of offering a batch to one heir.
enum Outcome {
    Taken,
    TooLarge,
    /// The heir has certainly not taken it.
    Declined,
    Unknown,
}

impl Outbox {
    pub(crate) fn new(inheritance: &Arc<Inheritance>) -> Arc<Self> {
        Arc::new(Self {
            provider: inheritance.provider.clone(),
            inheritance: inheritance.clone(),
            state: watch::Sender::default(),
            remaining: watch::Sender::default(),
        })
    }

    async fn until(&self, condition: impl Fn(&State) -> bool) {
        let _ = self.state.subscribe().wait_for(condition).await;
    }

    // Heirs.

    /// Records that a node offers to be the heir. `ended` is answered when the seat has ended.
    pub(crate) fn claim(&self, claimant: Sender, mut ended: Option<Reply<()>>) {
        self.state.send_modify(|state| {
            if !state.claimants.iter().any(|one| one.node == claimant.node) {
                state.claimants.push(claimant);
            }
            state.claims.extend(ended.take_if(|_| !state.has_ended));
        });
        if let Some(ended) = ended {
            ended.send(());
        }
    }

    pub(crate) fn is_claimed(&self) -> bool {
        self.state.borrow().claimant().is_some()
    }

    pub(super) async fn claimed(&self) {
        self.until(|state| state.claimant().is_some()).await;
    }

    pub(super) fn accept_heir(&self) {
        self.state.send_modify(|state| state.has_heir = true);
    }

    pub(super) fn abandon_heir(&self) {
        self.state.send_modify(|state| state.has_heir = false);
    }

    /// Returns whether the seat has an heir that can decode the messages of its actors.
    pub(crate) fn takes_tells(&self) -> bool {
        let state = self.state.borrow();
        let is_same =
            |(name, version): &(String, u32)| (&**name, *version) == self.provider.messages;
        state.has_heir && state.claimant().is_none_or(|heir| is_same(&heir.messages))
    }

    /// See [`Batch::is_whole`].
    pub(crate) fn is_whole_for(&self, node: &NodeId) -> bool {
        let state = self.state.borrow();
        let is_heir = state.has_heir && state.claimant().is_some_and(|heir| heir.node == *node);
        is_heir && !state.has_lost && self.inheritance.states.is_whole()
    }

    // Keys.

    /// Returns the departures of these keys. Only an inherited key can follow those of the first call.
    pub(crate) fn depart(self: &Arc<Self>, keys: Vec<Arc<str>>) -> Vec<Arc<Departure>> {
        self.remaining.send_if_modified(|remaining| {
            let is_first = remaining.is_none();
            (remaining.get_or_insert_default()).extend(keys.iter().cloned());
            is_first
        });
        self.state
            .send_modify(|state| state.departures += keys.len());

        let depart = |key| Departure {
            outbox: self.clone(),
            key,
            tells: Mutex::default(),
        };
        keys.into_iter().map(depart).map(Arc::new).collect()
    }

    /// Waits until the actor of a key has stopped, and the heir has what it has left behind.
    pub(crate) async fn has_left(&self, key: &str) {
        let has_left =
            |all: &Option<BTreeSet<_>>| all.as_ref().is_some_and(|all| !all.contains(key));
        let _ = self.remaining.subscribe().wait_for(has_left).await;
    }

    // The end.

    /// Waits until all departures have been sent. No further one may begin.
    pub(super) async fn close(&self) {
        self.state.send_modify(|state| state.is_closed = true);
        self.until(|state| state.is_sent).await;
    }

    /// Discards the unsent items, and lets the claimants start.
    pub(super) fn end(&self) {
        let mut claims = Vec::new();
        self.state.send_modify(|state| {
            state.has_ended = true;
            claims = std::mem::take(&mut state.claims);
        });
        self.remove_first(usize::MAX, Some("the handover has ended"));
        claims.into_iter().for_each(|ended| ended.send(()));
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.state.borrow().has_ended
    }

    pub(crate) async fn ended(&self) {
        self.until(|state| state.has_ended).await;
    }

    // Sending.

    /// Sends the items in batches, one at a time, until the last.
    pub(super) async fn send(&self, seat: &dyn Seat) {
        let mut bytes_max = BATCH_BYTES;
        for number in 0.. {
            self.until(|state| !state.items.is_empty() || state.is_complete())
                .await;
            let (count, is_last) = self.state.borrow().next_batch(bytes_max);
            let Some(heir) = self.find_heir(seat, is_last && count == 0).await else {
                self.remove_first(count, Some("no node has taken over"));
                if is_last {
                    break;
                }
                continue;
            };

            match self.offer(&heir, number, count, is_last).await {
                Outcome::Taken => {
                    self.remove_first(count, None);
                    if is_last {
                        break;
                    }
                }
                Outcome::TooLarge if count > 1 => bytes_max = (bytes_max / 2).max(1),
                Outcome::TooLarge if count == 1 => self.discard_oversized(),
                Outcome::Declined | Outcome::TooLarge => self.dismiss_heir(),
                Outcome::Unknown => {
                    self.dismiss_heir();
                    self.remove_first(count, Some("the heir has not responded"));
                }
            }
        }
        self.state.send_modify(|state| state.is_sent = true);
    }

    /// Returns the heir. If that has failed, it seeks another one, unless it `is_done`.
    async fn find_heir(&self, seat: &dyn Seat, is_done: bool) -> Option<NodeId> {
        if !self.state.borrow().has_heir {
            return None;
        }
        if !is_done {
            tokio::select! {
                biased;
                () = self.claimed() => {}
                () = seat.seek(false) => self.abandon_heir(),
            }
        }
        self.state.borrow().claimant().map(|heir| heir.node.clone())
    }

    fn dismiss_heir(&self) {
        self.state.send_modify(|state| {
            state.failed += 1;
            state.has_lost = true;
        });
    }

    /// Sends the first `count` items, and repeats that while only the link fails.
    async fn offer(&self, heir: &NodeId, number: u64, count: usize, is_last: bool) -> Outcome {
        let given_up_at = Instant::now() + SEEK_TIMEOUT;
        let mut failure = Outcome::Declined;
        loop {
            let mut batch = Batch {
                number,
                items: Vec::new(),
                is_whole: self.is_whole_for(heir),
                is_last,
            };
            self.state.send_if_modified(|state| {
                let items = state.items.iter_mut().take(count);
                batch.items.extend(items.map(Item::take_copy));
                false
            });

            if batch.items.iter().any(Item::has_replies) {
                let groups = self.provider.node.groups();
                groups.hint_heir(heir, self.provider.target());
            }

            let subject = |taken| Subject::Batch(batch, taken);
            let seat = self.inheritance.seat;
            let error = match self
                .provider
                .ask((heir, Lane::default()), seat, subject)
                .await
            {
                Ok(true) => return Outcome::Taken,
                Ok(false) => return failure,
                Err(error) => error,
            };
            match error {
                RemoteAskError::TooLarge { .. }
                | RemoteAskError::Ask(AskError::TooLarge { .. }) => {
                    return Outcome::TooLarge;
                }
                RemoteAskError::NodeDown
                | RemoteAskError::ShutDown
                | RemoteAskError::NotOpened(OpenRefusal::UnknownTarget) => return failure,
                error if !error.is_safe_to_retry() => failure = Outcome::Unknown,
                _ => {}
            }
            if Instant::now() >= given_up_at {
                return failure;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Gives up the first item. The heir still learns that its key has lost a state.
    fn discard_oversized(&self) {
        let mut state_of = None;
        self.state.send_modify(|state| {
            if let Some(Item { key, content }) = state.items.front_mut()
                && let Content::Stopped(Some(kept @ Kept::State(_))) = content
            {
                state_of = Some((key.clone(), std::mem::replace(kept, Kept::Lost)));
            }
        });

        let cause = "it exceeds the `message_bytes_max` of a link";
        match state_of {
            Some((key, _)) => self.provider.report_lost_state(&key, cause),
            None => self.remove_first(1, Some(cause)),
        }
    }

    /// Removes the first `count` items, which are lost if there is a `cause`.
    fn remove_first(&self, count: usize, cause: Option<&str>) {
        let mut items = Vec::new();
        self.state.send_modify(|state| {
            items.extend(state.items.drain(..count.min(state.items.len())));
            state.has_lost |= cause.is_some() && !items.is_empty();
        });

        let mut stopped = Vec::new();
        for Item { key, content } in items {
            match (content, cause) {
                (Content::Tell(_), None) => {}
                (Content::Tell(_), Some(cause)) => {
                    self.provider.count_dead_letter();
                    log_limited!(
                        self.provider,
                        warn,
                        "a tell became a dead letter in a move",
                        name = &*self.provider.name,
                        cause
                    );
                }
                (Content::Stopped(kept), _) => {
                    if let (Some(Kept::State(_)), Some(cause)) = (kept, cause) {
                        self.provider.report_lost_state(&key, cause);
                    }
                    stopped.push(key);
                }
            }
        }
        self.remaining.send_modify(|remaining| {
            if let Some(remaining) = remaining {
                stopped.iter().for_each(|key| _ = remaining.remove(&**key));
            }
        });
    }
}

impl State {
    fn claimant(&self) -> Option<&Sender> {
        self.claimants.get(self.failed)
    }

    /// Returns whether no further item can be added.
    fn is_complete(&self) -> bool {
        self.is_closed && self.departures == 0
    }

    /// Returns the number of items in the next batch, and whether it is the last.
    fn next_batch(&self, bytes_max: usize) -> (usize, bool) {
        let mut bytes = 0;
        let fitting = self.items.iter().take_while(|item| {
            bytes += item.size();
            bytes <= bytes_max
        });
        let count = fitting.count().max(1).min(self.items.len());
        (count, self.is_complete() && count == self.items.len())
    }
}

/// Collects the unhandled tells of one key. Dropping it sends them, together with the key's state.
pub(crate) struct Departure {
    outbox: Arc<Outbox>,
    pub(crate) key: Arc<str>,
    /// Those of the stash, of the mailbox and of the backlog, which arrive in any order.
    tells: Mutex<[Vec<Packed>; 3]>,
}

impl Departure {
    /// Like [`Heir::takes`], for a call that has not reached the mailbox.
    pub(crate) fn takes_from_backlog<M: RemoteMessage>(
        &self,
        message: &M,
        context: Option<&MessageContext>,
        is_ask: bool,
    ) -> bool {
        if is_ask {
            return self.takes(message, context, Unhandled::Request);
        }
        self.pack(message, context, 2)
    }

    fn pack<M: RemoteMessage>(
        &self,
        message: &M,
        context: Option<&MessageContext>,
        list: usize,
    ) -> bool {
        let pack = || Packed::new(&self.outbox.provider.links, message, context).ok();
        let Some(packed) = self.outbox.takes_tells().then(pack).flatten() else {
            return false;
        };
        self.tells.locked()[list].push(packed);
        true
    }
}

impl<M: RemoteMessage> Heir<M> for Departure {
    fn takes(&self, message: &M, context: Option<&MessageContext>, kind: Unhandled) -> bool {
        match kind {
            Unhandled::Request => self.outbox.state.borrow().has_heir,
            Unhandled::Stashed => self.pack(message, context, 0),
            Unhandled::Tell => self.pack(message, context, 1),
        }
    }
}

impl Drop for Departure {
    fn drop(&mut self) {
        let outbox = &*self.outbox;
        let tells = std::mem::take(&mut *self.tells.locked());
        let tells = tells.into_iter().flatten().map(Content::Tell);
        let stopped = Content::Stopped(outbox.inheritance.states.take(&self.key));
        let item = |content| Item {
            key: self.key.to_string(),
            content,
        };

        outbox.state.send_modify(|state| {
            state.items.extend(tells.chain([stopped]).map(item));
            state.departures -= 1;
        });
        if outbox.has_ended() {
            outbox.end();
        }
    }
}
