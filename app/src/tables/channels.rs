//! [`Channels`]: the recent broadcasts of the entities that this process owns.
//!
//! A publisher never waits for a subscriber. The oldest items are dropped instead, and a subscriber
//! that needed them gets a gap.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, sleep};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::Store;

use crate::node::AnyEntity;
use crate::protocol::broadcasts::{Cursor, Item, Publish, Publisher};

/// The most bytes for one entity.
const ENTITY_BYTES_MAX: usize = 1 << 20;
/// The most bytes for all entities that have subscribers.
const TOTAL_BYTES_MAX: usize = 64 << 20;
/// The most bytes for all other entities. Their items serve a subscriber that follows a move.
const UNWATCHED_BYTES_MAX: usize = 16 << 20;
/// What an item costs beside its value.
const ITEM_BYTES: usize = 96;
/// Above this number of buffers, only a subscriber creates one.
const UNWATCHED_MAX: usize = 10_000;
/// Items and unused buffers are kept for one or two such periods.
const RETENTION: Duration = Duration::from_secs(10);
/// The most attempts of one entity whose starts are known.
const PUBLISHERS_MAX: usize = 64;

pub(crate) struct Channels {
    buffers: Arc<Mutex<BTreeMap<String, watch::Sender<Buffer>>>>,
    memory: Arc<Semaphore>,
    unwatched_memory: Arc<Semaphore>,
}

pub(crate) struct Buffer {
    /// It identifies the opening of the store. Another owner may have had items since an earlier one.
    opening: watch::Receiver<u64>,
    end: Cursor,
    items: VecDeque<Kept>,
    bytes: usize,
    /// The attempts with the places of their starts. The last one that has published is first.
    publishers: VecDeque<(Publisher, u64)>,
    used_at: Instant,
    polled_at: Option<Instant>,
}

struct Kept {
    item: Item,
    /// The place at which its attempt has started, if that is known. Each command has its own.
    start: Option<u64>,
    at: Instant,
    memory: OwnedSemaphorePermit,
}

impl Buffer {
    fn new(store: &Store) -> Self {
        Self {
            opening: store.durable(),
            end: Cursor {
                buffer: fresh_seed(),
                next: 0,
                joined: None,
            },
            items: VecDeque::new(),
            bytes: 0,
            publishers: VecDeque::new(),
            used_at: Instant::now(),
            polled_at: None,
        }
    }

    /// Adds items, unless they are from an attempt that another one has replaced.
    fn publish(&mut self, from: Option<Publisher>, items: Vec<Item>, memory: &Arc<Semaphore>) {
        let mut start = Some(self.end.next);
        if let Some(from) = from {
            let mut known = self.publishers.iter();
            let latest = known.position(|(other, _)| other.activity == from.activity);
            if !matches!(items.first(), Some(Item::Started { .. })) {
                if latest.is_some_and(|at| self.publishers[at].0 != from) {
                    return;
                }
                start = latest.map(|at| self.publishers[at].1);
            }
            if let Some(at) = latest {
                self.publishers.remove(at);
            }
            if let Some(start) = start {
                self.publishers.push_front((from, start));
                self.publishers.truncate(PUBLISHERS_MAX);
            }
        }
        for item in items {
            self.push(item, start, memory);
        }
    }

    fn pop(&mut self) -> bool {
        let oldest = self.items.pop_front();
        oldest
            .inspect(|kept| self.bytes -= kept.memory.num_permits())
            .is_some()
    }

    fn push(&mut self, item: Item, start: Option<u64>, memory: &Arc<Semaphore>) {
        let bytes = ITEM_BYTES
            + if let Item::Value(value) = &item {
                value.len()
            } else {
                0
            };
        self.end.next += 1;
        loop {
            if self.bytes + bytes <= ENTITY_BYTES_MAX
                && let Ok(permit) = memory.clone().try_acquire_many_owned(bytes as u32)
            {
                self.bytes += bytes;
                return self.items.push_back(Kept {
                    item,
                    start,
                    at: Instant::now(),
                    memory: permit,
                });
            }
            if !self.pop() {
                return;
            }
        }
    }

    pub(crate) fn has_news(&self, cursor: Option<Cursor>) -> bool {
        cursor.is_none_or(|cursor| cursor.buffer != self.end.buffer || cursor.next != self.end.next)
    }

    /// Returns a subscriber's next place, and the items until there. A new subscriber has no place.
    pub(crate) fn since(&self, cursor: Option<Cursor>) -> (Cursor, Vec<Item>) {
        let mut items = Vec::new();
        let Some(cursor) = cursor else {
            let joined = Some(self.end.next);
            return (Cursor { joined, ..self.end }, items);
        };
        let first = self.end.next - self.items.len() as u64;
        let seen = cursor
            .next
            .checked_sub(first)
            .filter(|_| cursor.buffer == self.end.buffer);
        let mut joined = cursor.joined;
        if seen.is_none() {
            items.push(Item::Gap);
            joined = None;
        }
        for kept in self.items.iter().skip(seen.unwrap_or(0) as usize) {
            // The subscriber has missed the start of this attempt.
            if joined.is_some_and(|joined| kept.start.is_none_or(|start| start < joined)) {
                items.extend((kept.item != Item::Gap).then_some(Item::Gap));
                joined = None;
            }
            items.push(kept.item.clone());
        }
        (Cursor { joined, ..self.end }, items)
    }
}

impl Channels {
    pub(crate) fn new() -> Self {
        Self {
            buffers: Arc::default(),
            memory: Arc::new(Semaphore::new(TOTAL_BYTES_MAX)),
            unwatched_memory: Arc::new(Semaphore::new(UNWATCHED_BYTES_MAX)),
        }
    }

    /// Returns the buffer of an entity for a subscriber's poll.
    pub(crate) fn listen(&self, store: &Store, entity: &str) -> watch::Receiver<Buffer> {
        let buffer = self.open(store, entity);
        buffer.send_if_modified(|buffer| {
            buffer.polled_at = Some(Instant::now());
            false
        });
        buffer.subscribe()
    }

    /// Returns the buffer of an entity, and keeps it from expiring.
    fn open(&self, store: &Store, entity: &str) -> watch::Sender<Buffer> {
        let mut buffers = self.buffers.locked();
        if let Some(buffer) = buffers.get(entity) {
            buffer.send_if_modified(|buffer| {
                if !buffer.opening.same_channel(&store.durable()) {
                    *buffer = Buffer::new(store);
                }
                buffer.used_at = Instant::now();
                false
            });
            return buffer.clone();
        }

        let buffer = watch::Sender::new(Buffer::new(store));
        buffers.insert(entity.into(), buffer.clone());
        drop(buffers);

        self.spawn_expiry(entity);
        buffer
    }

    /// Starts the task that drops the old items of a buffer, and the buffer once it is unused.
    fn spawn_expiry(&self, entity: &str) {
        let buffers = self.buffers.clone();
        let entity = entity.to_owned();
        task::detach(async move {
            loop {
                sleep(RETENTION).await;
                let mut buffers = buffers.locked();
                if buffers[&entity].borrow().used_at.elapsed() >= RETENTION {
                    return drop(buffers.remove(&entity));
                }

                buffers[&entity].send_if_modified(|buffer| {
                    let is_expired = |kept: &Kept| kept.at.elapsed() >= RETENTION;
                    while buffer.items.front().is_some_and(is_expired) {
                        buffer.pop();
                    }
                    buffer.items.shrink_to_fit();
                    false
                });
            }
        });
    }

    pub(crate) fn publish(
        &self,
        store: &Store,
        Publish {
            entity,
            from,
            items,
        }: Publish,
    ) {
        let buffers = self.buffers.locked();
        if buffers.len() >= UNWATCHED_MAX && !buffers.contains_key(&entity) {
            return;
        }
        drop(buffers);
        self.open(store, &entity).send_modify(|buffer| {
            let memory = if buffer.polled_at.is_some_and(|at| at.elapsed() < RETENTION) {
                &self.memory
            } else {
                &self.unwatched_memory
            };
            buffer.publish(from, items, memory);
        });
    }
}

/// Publishes the broadcasts of a command.
pub(crate) fn publish(sender: &dyn AnyEntity, store: &Store, items: Vec<Item>) {
    let entity = sender.address();
    let from = None;
    sender.shared().get::<Channels>().publish(
        store,
        Publish {
            entity,
            from,
            items,
        },
    );
}
