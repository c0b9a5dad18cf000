//! The applied state of a voter, and its lease timers if it is the leader.
//!
//! One lock protects both, because renewals and commands must see each other's effects.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::{oneshot, watch};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::codec;

use super::Timing;
use super::timers::LeaseTimers;
use crate::raft::{Membership, Position, Progress};
use crate::state::{Command, Outcome, State};

/// A monotonic clock, which times the leases.
pub(crate) type Clock = Arc<dyn Fn() -> Duration + Send + Sync>;

/// Shared by the engine and its state machine.
pub(crate) struct Applied {
    inner: Mutex<Inner>,
    /// The index of the last applied entry.
    changes: watch::Sender<u64>,
    pub(super) clock: Clock,
    pub(super) timing: Timing,
}

pub(super) struct Inner {
    pub(super) state: State,
    pub(super) last: Option<Position>,
    pub(super) membership: (Option<Position>, Membership),
    pub(super) timers: LeaseTimers,
    /// Tasks that wait until the entry with this index is applied.
    waiting: Vec<(u64, oneshot::Sender<()>)>,
}

impl Applied {
    pub(super) fn new(image: Image, clock: Clock, timing: Timing) -> Self {
        let last = image.last;
        Self {
            inner: Mutex::new(Inner {
                state: image.state,
                last,
                membership: image.membership,
                timers: LeaseTimers::default(),
                waiting: Vec::new(),
            }),
            changes: watch::Sender::new(last.map_or(0, |last| last.index)),
            clock,
            timing,
        }
    }

    /// Locks the state. Hold the lock briefly, because it delays every command.
    pub(super) fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.locked()
    }

    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Applies an entry with a command.
    pub(super) fn command(&self, at: Position, command: &Command) -> Outcome {
        let mut inner = self.lock();
        let Inner { state, timers, .. } = &mut *inner;
        let outcome = state.apply(at.index, command);
        match (command, &outcome) {
            (Command::Grant { name, ttl, .. }, Outcome::Granted { .. }) => {
                let ttl = state.lease(name).map_or(*ttl, |lease| lease.ttl);
                // This is later than the arrival of the request, so the lease cannot expire early.
                timers.granted(name, ttl, (self.clock)(), &self.timing);
            }
            (Command::Release { name, .. } | Command::Expire { name, .. }, _)
                if state.lease(name).is_none() =>
            {
                timers.ended(name);
            }
            _ => {}
        }
        inner.last = Some(at);
        outcome
    }

    /// Applies an entry with a membership.
    pub(super) fn membership(&self, at: Position, membership: Membership) {
        let mut inner = self.lock();
        for member in membership.members.values() {
            inner.state.raise_token_base(member.token_base);
        }
        inner.membership = (Some(at), membership);
        inner.last = Some(at);
    }

    /// Applies a blank entry.
    pub(super) fn blank(&self, at: Position) {
        self.lock().last = Some(at);
    }

    /// Replaces the state with the leader's snapshot.
    pub(super) fn replace(&self, image: Image) {
        let mut inner = self.lock();
        inner.state = image.state;
        inner.last = image.last;
        inner.membership = image.membership;
    }

    /// Publishes the index of the last applied entry, and wakes the tasks that wait for it.
    pub(super) fn announce(&self) {
        let mut ready = Vec::new();
        let index = {
            let mut inner = self.lock();
            let index = inner.last.map_or(0, |last| last.index);
            let mut place = 0;
            while place < inner.waiting.len() {
                if inner.waiting[place].0 <= index {
                    ready.push(inner.waiting.remove(place).1);
                } else {
                    place += 1;
                }
            }
            index
        };
        self.changes.send_replace(index);
        for waiting in ready {
            // The waiter may have been cancelled.
            let _ = waiting.send(());
        }
    }

    /// Waits until the entry at `index` is applied. Returns `false` if this voter stops first.
    pub(super) async fn reached(&self, index: u64) -> bool {
        let waiting = {
            let mut inner = self.lock();
            if inner.last.is_some_and(|last| last.index >= index) {
                return true;
            }
            let (ready, waiting) = oneshot::channel();
            inner.waiting.push((index, ready));
            waiting
        };
        waiting.await.is_ok()
    }

    /// Wakes all waiters, because no more entries will be applied.
    pub(super) fn end(&self) {
        self.lock().waiting.clear();
    }

    /// Returns a copy of the state for a snapshot.
    pub(super) fn image(&self) -> Image {
        let inner = self.lock();
        Image {
            last: inner.last,
            membership: inner.membership.clone(),
            state: inner.state.clone(),
        }
    }
}

/// The content of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Image {
    pub(crate) last: Option<Position>,
    pub(crate) membership: (Option<Position>, Membership),
    pub(crate) state: State,
}

/// The version of the snapshot format, which is the first field of a snapshot.
const VERSION: u32 = 1;

impl Image {
    pub(crate) fn progress(&self) -> Progress {
        Progress {
            last: self.last,
            membership: self.membership.clone(),
        }
    }

    pub(crate) fn to_bytes(&self) -> Result<Vec<u8>, codec::Error> {
        Ok(postcard::to_vec(&(VERSION, self))?)
    }

    /// Decodes and validates a snapshot.
    pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Self, String> {
        let read = postcard::take_from_bytes::<u32>(bytes);
        match read.map_err(codec::describe)? {
            (VERSION, rest) => {
                let image: Self = postcard::from_bytes(rest).map_err(codec::describe)?;
                image.membership.1.check()?;
                Ok(image)
            }
            (version, _) => Err(format!(
                "the snapshot has format {version}, but this version reads only format {VERSION}"
            )),
        }
    }
}
