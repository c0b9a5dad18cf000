//! [`NodeSlots`]: limits the concurrent outside calls of one queue on this node, and shares them fairly.

use std::collections::BTreeMap;
use std::sync::Mutex;

use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::retries_max;

use crate::scheduler::Shares;

pub(crate) struct NodeSlots {
    slots: Slots,
    /// Retries cannot take all slots from first attempts.
    retry_slots: Slots,
}

impl NodeSlots {
    pub(crate) fn new(concurrency: usize) -> Self {
        let slots = |free| {
            Slots(Mutex::new(State {
                free,
                ..State::default()
            }))
        };
        Self {
            slots: slots(concurrency),
            retry_slots: slots(retries_max(concurrency)),
        }
    }

    /// Creates a single slot. A share that frees it goes behind all those that are waiting.
    pub(crate) fn in_turns() -> Self {
        let slots = Self::new(1);
        slots.slots.0.locked().rotates = true;
        slots
    }

    /// Waits for a slot, for the attempt with this number. It is cancel safe.
    pub(crate) async fn take(&self, share: u32, attempt: u32) -> impl Send {
        let retry = match attempt {
            1 => None,
            _ => Some(self.retry_slots.take(share).await),
        };
        (retry, self.slots.take(share).await)
    }
}

struct Slots(Mutex<State>);

#[derive(Default)]
struct State {
    free: usize,
    rotates: bool,
    tickets: u64,
    shares: Shares,
    /// Dropping a sender wakes the holder of its ticket.
    waiting: BTreeMap<u64, oneshot::Sender<()>>,
}

/// A slot, or a place in the queue for one.
struct Ticket<'a>(&'a Slots, u64);

impl Slots {
    async fn take(&self, share: u32) -> Ticket<'_> {
        let (grant, granted) = oneshot::channel();
        let ticket = self.change(|state| {
            state.tickets += 1;
            state.shares.add(share, state.tickets);
            state.waiting.insert(state.tickets, grant);
            Ticket(self, state.tickets)
        });
        let _ = granted.await;
        ticket
    }

    /// Makes a change that adds one ticket or one free slot, and then grants a slot if it can.
    fn change<R>(&self, change: impl FnOnce(&mut State) -> R) -> R {
        let mut state = self.0.locked();
        let result = change(&mut state);
        if let Some(next) = state.shares.first().filter(|_| state.free > 0) {
            state.free -= 1;
            state.shares.start(next);
            let _grant = state.waiting.remove(&next);
            drop(state);
        }
        result
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.0.change(|state| {
            if state.rotates && !state.waiting.contains_key(&self.1) {
                state.shares.start(self.1);
            }
            state.free += usize::from(state.shares.remove(self.1));
            state.waiting.remove(&self.1)
        });
    }
}
