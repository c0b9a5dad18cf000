//! Gates: where senders wait whose entity has no room, or are told that it takes nothing.
//!
//! Messages for all entities of a host come through one mailbox, from which the host always takes. What an entity cannot handle yet waits in a queue of
//! its own. When that is full the host closes a gate, and whoever tells this entity waits there, or is refused, *before* the mailbox. So a flood for one key
//! takes neither the room nor the time of others.
//!
//! Rules:
//!
//! - A sender looks at one number. Only while a gate is closed it takes the lock to see whether that is its own.
//! - Senders that wait are let in one by one, in order, as messages leave the queue. When the queue is empty the gate is gone and all go on.
//! - What was let in before the gate closed still comes, so a queue can be longer than its capacity by what was in the mailbox then.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use tokio::sync::Semaphore;
use treewarden_base::sync::MutexExt;

/// Why nobody gets through.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Closed {
    /// There is no room.
    Full,
    /// The entity failed too often, and takes nothing for a time.
    Down,
}

#[derive(Clone, Debug)]
enum Gate {
    /// With how many messages have left the queue since it was closed.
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
    /// By the hash of the key.
    entities: HashMap<u64, Gate>,
    /// For all entities of the host.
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
    /// Whether any gate is closed.
    #[inline(always)]
    pub(crate) fn any(&self) -> bool {
        self.closed.load(Ordering::Acquire) != 0
    }

    /// Gets through, or is refused.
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

    /// Gets through when there is room.
    pub(crate) async fn pass(&self, hash: u64) -> Result<(), Closed> {
        loop {
            let gate = self.state.locked().of(hash);
            match gate {
                None => return Ok(()),
                Some(Gate::Down) => return Err(Closed::Down),
                Some(Gate::Full(room, _)) => {
                    // An error says that this gate is gone; there may be another.
                    if let Ok(permit) = room.acquire().await {
                        permit.forget();
                        return Ok(());
                    }
                }
            }
        }
    }

    /// The queue of an entity is full.
    pub(crate) fn close(&self, hash: u64) {
        self.put(hash, Gate::Full(no_room(), 0));
    }

    /// An entity takes nothing for a time. Those who wait for room are told.
    pub(crate) fn shut(&self, hash: u64) {
        self.put(hash, Gate::Down);
    }

    /// One message has left a queue. If that has room again, one sender is let in.
    pub(crate) fn note_taken(&self, hash: u64, has_room: bool) {
        if let Some(Gate::Full(room, taken)) = self.state.locked().entities.get_mut(&hash) {
            *taken += 1;
            if has_room {
                room.add_permits(1);
            }
        }
    }

    /// How many messages have left a full queue since its gate was closed. `None`: that is not what its senders wait for.
    pub(crate) fn taken(&self, hash: u64) -> Option<u64> {
        let state = self.state.locked();
        match state.entities.get(&hash) {
            Some(Gate::Full(_, taken)) if state.host.is_none() => Some(*taken),
            _ => None,
        }
    }

    /// The gate of an entity is gone.
    pub(crate) fn open(&self, hash: u64) {
        let gate = self.state.locked().entities.remove(&hash);
        if let Some(gate) = gate {
            self.closed.fetch_sub(1, Ordering::Release);
            let_all_in(&gate);
        }
    }

    /// All entities of the host together have too much to do.
    pub(crate) fn close_host(&self) {
        let replaced = self.state.locked().host.replace(no_room());
        if replaced.is_none() {
            self.closed.fetch_add(1, Ordering::Release);
        }
    }

    /// They have caught up.
    pub(crate) fn open_host(&self) {
        let host = self.state.locked().host.take();
        if let Some(host) = host {
            self.closed.fetch_sub(1, Ordering::Release);
            host.close();
        }
    }

    /// The host has ended, and with it what was behind the gates.
    pub(crate) fn open_all(&self) {
        self.open_host();
        let entities = std::mem::take(&mut self.state.locked().entities);
        self.closed.fetch_sub(entities.len(), Ordering::Release);
        entities.values().for_each(let_all_in);
    }

    fn put(&self, hash: u64, gate: Gate) {
        let replaced = self.state.locked().entities.insert(hash, gate);
        if let Some(gate) = replaced {
            let_all_in(&gate);
        } else {
            self.closed.fetch_add(1, Ordering::Release);
        }
    }
}

/// Wakes those who wait, to look again.
fn let_all_in(gate: &Gate) {
    if let Gate::Full(room, _) = gate {
        room.close();
    }
}

fn no_room() -> Arc<Semaphore> {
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
    fn who_waits_is_let_in_one_by_one_and_before_those_who_try() {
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
    fn who_waits_for_an_entity_that_goes_down_is_told() {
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
    fn a_closed_host_holds_up_everybody_until_it_opens() {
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
