//! The store of idempotency keys and their results.
//!
//! All results are kept for the same time, so they expire in the order in which their operations
//! ended. Each `begin` removes expired entries from the front of one queue, and no background task
//! is needed.

use std::collections::{HashMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use treewarden_base::sync::MutexExt;

use super::{IdempotencyConfig, IdempotencyKey};
use crate::status::{Describe, Watch, Watched};

/// A bounded store of operations and their results. Clones are cheap and share the store. Built by
/// [`IdempotencyConfig::build`].
///
/// The result is cloned for each retry, outside the lock.
pub struct IdempotencyStore<A>(Arc<Shared<A>>);

struct Shared<A> {
    config: IdempotencyConfig,
    memory: Mutex<Memory<A>>,
}

struct Memory<A> {
    entries: HashMap<IdempotencyKey, Entry<A>>,
    /// Ended operations by key and run, oldest first. A key that was removed and started again has
    /// a new run number.
    ended: VecDeque<(Instant, IdempotencyKey, u64)>,
    /// Interrupted operations without a timestamp. Their retention starts at the next `begin`.
    interrupted: Vec<(IdempotencyKey, u64)>,
    runs: u64,
}

struct Entry<A> {
    request: u64,
    run: u64,
    state: State<A>,
}

enum State<A> {
    UnderWay,
    Done(Arc<A>),
    Interrupted,
}

/// The state of an idempotency key.
#[derive(Debug)]
pub enum Begin<A> {
    /// The key is new. Run the operation, and report its outcome.
    New(Operation<A>),
    /// The operation has completed with this result.
    Done(A),
    /// The operation is in progress. Retry later to get its result.
    UnderWay,
    /// The operation was started, and its outcome is unknown.
    Interrupted,
    /// The key was used for another request. Nothing is done.
    Mismatch,
    /// No key can be remembered until one expires. Nothing is done; shed the request.
    Full,
}

impl<A: Clone> IdempotencyStore<A> {
    pub(super) fn new(config: IdempotencyConfig) -> Self {
        Self(Arc::new(Shared {
            config,
            memory: Mutex::new(Memory {
                entries: HashMap::new(),
                ended: VecDeque::new(),
                interrupted: Vec::new(),
                runs: 0,
            }),
        }))
    }

    /// Returns the state of `key` at `now`, and marks a new key as in progress.
    ///
    /// `request` distinguishes requests. It should be a hash of all their relevant content.
    pub fn begin(&self, key: IdempotencyKey, request: u64, now: Instant) -> Begin<A> {
        // This is declared outside the lock's scope, so that the expired results are dropped after
        // the lock is released, on the early returns too.
        let expired;
        let answer = {
            let mut memory = self.0.memory.locked();
            expired = memory.expire(&self.0.config, now);

            match memory.entries.get(&key) {
                Some(entry) if entry.request != request => return Begin::Mismatch,
                Some(entry) => match &entry.state {
                    State::UnderWay => return Begin::UnderWay,
                    State::Interrupted => return Begin::Interrupted,
                    State::Done(answer) => answer.clone(),
                },
                // No unexpired key is evicted, because a retry would then run its operation again.
                None if memory.entries.len() >= self.0.config.keys_max => return Begin::Full,
                None => {
                    // The run number keeps an operation whose key was forgotten from ending a later
                    // operation with the same key.
                    memory.runs += 1;
                    let run = memory.runs;
                    let state = State::UnderWay;
                    memory.entries.insert(
                        key,
                        Entry {
                            request,
                            run,
                            state,
                        },
                    );
                    return Begin::New(Operation {
                        store: self.clone(),
                        key,
                        run,
                        ended: false,
                    });
                }
            }
        };
        drop(expired);

        // The result's `Clone` is the user's code, so it also runs without the lock.
        Begin::Done(A::clone(&answer))
    }

    /// Removes a key in any state, and returns whether it existed.
    ///
    /// Use it when an operator has confirmed that an interrupted operation had no effect. An
    /// operation in progress continues, but its result is not stored. The cost grows with the
    /// number of keys.
    pub fn forget(&self, key: IdempotencyKey) -> bool {
        let mut memory = self.0.memory.locked();
        memory.ended.retain(|(_, ended, _)| *ended != key);
        memory
            .interrupted
            .retain(|(interrupted, _)| *interrupted != key);
        let entry = memory.entries.remove(&key);
        drop(memory);
        entry.is_some()
    }

    /// Returns the number of stored keys, including expired ones that have not been removed yet.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.memory.locked().entries.len()
    }

    /// Returns the number of unexpired keys at `now`, and the capacity.
    pub(crate) fn occupancy(&self, now: Instant) -> (usize, usize) {
        let config = &self.0.config;
        let memory = self.0.memory.locked();
        let is_over =
            |(at, ..): &(Instant, _, _)| now.saturating_duration_since(*at) >= config.keep;
        let expired = memory.ended.partition_point(is_over);
        (
            memory.entries.len().saturating_sub(expired),
            config.keys_max,
        )
    }

    /// Returns `true` if no key is stored.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<A> IdempotencyStore<A> {
    /// Ends a run with a result and its time, or as interrupted if `answer` is `None`.
    fn end(&self, key: IdempotencyKey, run: u64, answer: Option<(Arc<A>, Instant)>) {
        let mut memory = self.0.memory.locked();
        let Some(entry) = memory
            .entries
            .get_mut(&key)
            .filter(|entry| entry.run == run)
        else {
            // The key was removed in the meantime. `answer` is an argument, so it is dropped after
            // the lock guard.
            return;
        };
        match answer {
            Some((answer, now)) => {
                entry.state = State::Done(answer);
                memory.ends(key, run, now);
            }
            None => {
                entry.state = State::Interrupted;
                memory.interrupted.push((key, run));
            }
        }
    }
}

impl<A> Memory<A> {
    /// Starts the retention time of an entry.
    fn ends(&mut self, key: IdempotencyKey, run: u64, now: Instant) {
        // Threads may report slightly out of order, but expiry needs a sorted queue.
        let at = self.ended.back().map_or(now, |(last, ..)| now.max(*last));
        self.ended.push_back((at, key, run));
    }

    /// Removes the expired entries, and returns them so that they are dropped without the lock.
    fn expire(&mut self, config: &IdempotencyConfig, now: Instant) -> Vec<Entry<A>> {
        for (key, run) in std::mem::take(&mut self.interrupted) {
            self.ends(key, run, now);
        }
        let mut expired = Vec::new();
        while let Some(&(at, key, run)) = self.ended.front() {
            if now.saturating_duration_since(at) < config.keep {
                break;
            }
            self.ended.pop_front();
            if self.entries.get(&key).is_some_and(|entry| entry.run == run) {
                expired.extend(self.entries.remove(&key));
            }
        }
        expired
    }
}

impl<A: Clone + Send + Sync + 'static> Watch for IdempotencyStore<A> {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let shared = Arc::downgrade(&self.0);
        Watched::new(name, move |now| {
            Some(IdempotencyStore(shared.upgrade()?).status(now))
        })
    }
}

impl<A> Clone for IdempotencyStore<A> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<A> fmt::Debug for IdempotencyStore<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let keys = self.0.memory.locked().entries.len();
        f.debug_struct("IdempotencyStore")
            .field("config", &self.0.config)
            .field("keys", &keys)
            .finish()
    }
}

/// An operation under way. End it with [`finish`](Operation::finish) or
/// [`not_done`](Operation::not_done).
///
/// Dropped without either, as by a panic, it counts as interrupted.
#[must_use = "an operation that is dropped counts as interrupted"]
#[derive(Debug)]
pub struct Operation<A> {
    store: IdempotencyStore<A>,
    key: IdempotencyKey,
    run: u64,
    ended: bool,
}

impl<A> Operation<A> {
    /// Completes the operation, and stores the result for all retries. The result can be a final
    /// error.
    pub fn finish(mut self, answer: A, now: Instant) {
        self.ended = true;
        self.store
            .end(self.key, self.run, Some((Arc::new(answer), now)));
    }

    /// Reports that the operation certainly had no effect, so a retry may run.
    pub fn not_done(mut self) {
        self.ended = true;
        let mut memory = self.store.0.memory.locked();
        let ours = memory
            .entries
            .get(&self.key)
            .is_some_and(|entry| entry.run == self.run);
        // An entry in progress has no result, so dropping it under the lock runs no user code.
        if ours {
            memory.entries.remove(&self.key);
        }
    }
}

impl<A> Drop for Operation<A> {
    fn drop(&mut self) {
        if !self.ended {
            self.store.end(self.key, self.run, None);
        }
    }
}
