//! Backpressure for single entities: gates at which senders wait or are rejected.
//!
//! The messages for all entities of a host pass through one mailbox, which the host always drains.
//! A message that its entity cannot handle yet waits in the entity's queue. When that queue is
//! full, the host closes a gate, and senders to this entity wait there, *before* the mailbox. A
//! flood for one key therefore takes neither capacity nor time from other keys.
//!
//! Invariants:
//!
//! - A sender reads one atomic counter, and takes the lock only while some gate is closed.
//! - Waiting senders are admitted one by one, in order, as messages leave the queue. When the queue
//!   is empty, the gate is removed and all senders continue.
//! - Messages that were in the mailbox when the gate closed still arrive, so a queue can exceed its
//!   capacity by that many.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::Semaphore;
use treewarden_base::env::HashMap;
use treewarden_base::sync::MutexExt;

/// The reason why a gate is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Closed {
    /// The queue is full.
    Full,
    /// The entity has failed too often, and rejects messages for a while.
    Down,
}

#[derive(Clone, Debug)]
enum Gate {
    /// Includes the number of messages that have left the queue since the gate closed.
    Full(Arc<Semaphore>, u64),
    Down,
}

/// The gates of one host.
#[derive(Debug, Default)]
pub(crate) struct Gates {
    closed: AtomicUsize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The gates of single entities, by the hash of their key.
    entities: HashMap<u64, Gate>,
    /// The gate for all entities of the host.
    host: Option<Arc<Semaphore>>,
}

impl State {
    fn of(&self, hash: u64) -> Option<Gate> {
        match &self.host {
            Some(host) => Some(Gate::Full(host.clone(), 0)),
            None => self.entities.get(&hash).cloned(),
        }
    }
}

impl Gates {
    /// Returns whether any gate is closed.
    #[inline(always)]
    pub(crate) fn any(&self) -> bool {
        self.closed.load(Ordering::Acquire) != 0
    }

    /// Passes the gate if that needs no waiting.
    pub(crate) fn try_pass(&self, hash: u64) -> Result<(), Closed> {
        match self.state.locked().of(hash) {
            None => Ok(()),
            Some(Gate::Down) => Err(Closed::Down),
            Some(Gate::Full(room, _)) => match room.try_acquire() {
                Ok(permit) => {
                    permit.forget();
                    Ok(())
                }
                Err(_) => Err(Closed::Full),
            },
        }
    }

    /// Waits for capacity, and passes the gate.
    pub(crate) async fn pass(&self, hash: u64) -> Result<(), Closed> {
        loop {
            let gate = self.state.locked().of(hash);
            match gate {
                None => return Ok(()),
                Some(Gate::Down) => return Err(Closed::Down),
                Some(Gate::Full(room, _)) => {
                    // An error means that this gate was removed. Another may have replaced it.
                    if let Ok(permit) = room.acquire().await {
                        permit.forget();
                        return Ok(());
                    }
                }
            }
        }
    }

    /// Closes the gate of an entity whose queue is full.
    pub(crate) fn close(&self, hash: u64) {
        self.put(hash, Gate::Full(no_capacity(), 0));
    }

    /// Rejects the senders to an entity that is down, including those that are waiting.
    pub(crate) fn shut(&self, hash: u64) {
        self.put(hash, Gate::Down);
    }

    /// Records that a message has left a queue, and admits one sender if there is capacity.
    pub(crate) fn note_taken(&self, hash: u64, has_capacity: bool) {
        if let Some(Gate::Full(room, taken)) = self.state.locked().entities.get_mut(&hash) {
            *taken += 1;
            if has_capacity {
                room.add_permits(1);
            }
        }
    }

    /// Returns how many messages have left a full queue since its gate closed, or `None` if its
    /// senders are not waiting for that queue.
    pub(crate) fn taken(&self, hash: u64) -> Option<u64> {
        let state = self.state.locked();
        match state.entities.get(&hash) {
            Some(Gate::Full(_, taken)) if state.host.is_none() => Some(*taken),
            _ => None,
        }
    }

    /// Removes the gate of an entity.
    pub(crate) fn open(&self, hash: u64) {
        let gate = self.state.locked().entities.remove(&hash);
        if let Some(gate) = gate {
            self.closed.fetch_sub(1, Ordering::Release);
            wake_senders(&gate);
        }
    }

    /// Closes the gate of the host, whose entities together have too many queued messages.
    pub(crate) fn close_host(&self) {
        let replaced = self.state.locked().host.replace(no_capacity());
        if replaced.is_none() {
            self.closed.fetch_add(1, Ordering::Release);
        }
    }

    /// Removes the gate of the host.
    pub(crate) fn open_host(&self) {
        let host = self.state.locked().host.take();
        if let Some(host) = host {
            self.closed.fetch_sub(1, Ordering::Release);
            host.close();
        }
    }

    /// Removes all gates when the host has stopped.
    pub(crate) fn open_all(&self) {
        self.open_host();
        let entities = std::mem::take(&mut self.state.locked().entities);
        self.closed.fetch_sub(entities.len(), Ordering::Release);
        entities.values().for_each(wake_senders);
    }

    fn put(&self, hash: u64, gate: Gate) {
        let replaced = self.state.locked().entities.insert(hash, gate);
        if let Some(gate) = replaced {
            wake_senders(&gate);
        } else {
            self.closed.fetch_add(1, Ordering::Release);
        }
    }
}

/// Wakes the waiting senders, so that they check the gates again.
fn wake_senders(gate: &Gate) {
    if let Gate::Full(room, _) = gate {
        room.close();
    }
}

fn no_capacity() -> Arc<Semaphore> {
    Arc::new(Semaphore::new(0))
}

#[cfg(test)]
mod tests {
    use std::future::Future;
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    fn poll<T>(future: impl Future<Output = T>) -> Poll<T> {
        pin!(future).poll(&mut Context::from_waker(Waker::noop()))
    }

    #[test]
    fn waiters_are_admitted_one_by_one_before_new_senders() {
        let gates = Gates::default();
        gates.close(1);
        assert!(gates.any());
        assert_eq!(gates.try_pass(1), Err(Closed::Full));
        assert_eq!(poll(gates.pass(2)), Poll::Ready(Ok(())), "another key");
        let mut first = pin!(gates.pass(1));
        let mut second = pin!(gates.pass(1));
        assert!(poll(first.as_mut()).is_pending() && poll(second.as_mut()).is_pending());
        gates.note_taken(1, false);
        assert!(poll(first.as_mut()).is_pending(), "it is still too long");
        gates.note_taken(1, true);
        assert_eq!((gates.taken(1), gates.taken(2)), (Some(2), None));
        assert_eq!(gates.try_pass(1), Err(Closed::Full), "somebody waits");
        assert!(poll(second.as_mut()).is_pending());
        assert_eq!(poll(first.as_mut()), Poll::Ready(Ok(())));
        gates.open(1);
        assert_eq!(poll(second.as_mut()), Poll::Ready(Ok(())));
        assert!(!gates.any());
    }

    #[test]
    fn waiters_are_rejected_when_their_entity_goes_down() {
        let gates = Gates::default();
        gates.close(1);
        let mut waiting = pin!(gates.pass(1));
        assert!(poll(waiting.as_mut()).is_pending());
        gates.shut(1);
        assert_eq!(poll(waiting.as_mut()), Poll::Ready(Err(Closed::Down)));
        gates.open_all();
        assert_eq!((gates.try_pass(1), gates.any()), (Ok(()), false));
    }

    #[test]
    fn closed_host_gate_blocks_all_senders_until_it_opens() {
        let gates = Gates::default();
        gates.close_host();
        gates.close_host();
        let mut waiting = pin!(gates.pass(1));
        assert!(poll(waiting.as_mut()).is_pending());
        gates.open_host();
        assert_eq!(poll(waiting.as_mut()), Poll::Ready(Ok(())));
        assert!(!gates.any());
    }
}
