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
use treewarden_persistence::Store;

use crate::node::AnyEntity;
use crate::protocol::broadcasts::{Cursor, Item, Publish, Publisher};

/// The most bytes for one entity, and for all entities.
const BYTES_MAX: (usize, usize) = (1 << 20, 64 << 20);
/// What an item costs beside its value.
const ITEM_BYTES: usize = 96;
/// Above this number of buffers, only a subscriber creates one.
const UNWATCHED_MAX: usize = 10_000;
/// Items and unused buffers are kept for one or two such periods.
const RETENTION: Duration = Duration::from_secs(10);
/// The most activities of one entity whose latest attempts are known.
const PUBLISHERS_MAX: usize = 16;

pub(crate) struct Channels {
    buffers: Arc<Mutex<BTreeMap<String, watch::Sender<Buffer>>>>,
    memory: Arc<Semaphore>,
}

pub(crate) struct Buffer {
    /// It identifies the opening of the store. Another owner may have had items since an earlier one.
    opening: watch::Receiver<u64>,
    pub(crate) end: Cursor,
    items: VecDeque<(Item, Instant, OwnedSemaphorePermit)>,
    bytes: usize,
    publishers: VecDeque<Publisher>,
    used_at: Instant,
}

impl Buffer {
    fn new(store: &Store) -> Self {
        Self {
            opening: store.durable(),
            end: Cursor {
                buffer: fresh_seed(),
                next: 0,
            },
            items: VecDeque::new(),
            bytes: 0,
            publishers: VecDeque::new(),
            used_at: Instant::now(),
        }
    }

    /// Returns `false` for an attempt that another one has replaced.
    fn admits(&mut self, from: Publisher, is_start: bool) -> bool {
        if is_start {
            self.publishers.push_front(from);
            self.publishers.truncate(PUBLISHERS_MAX);
        }
        let latest = self
            .publishers
            .iter()
            .find(|it| it.activity == from.activity);
        latest.is_none_or(|it| *it == from)
    }

    fn pop(&mut self) -> bool {
        let oldest = self.items.pop_front();
        oldest
            .inspect(|it| self.bytes -= it.2.num_permits())
            .is_some()
    }

    fn push(&mut self, item: Item, memory: &Arc<Semaphore>) {
        let bytes = ITEM_BYTES
            + if let Item::Value(value) = &item {
                value.len()
            } else {
                0
            };
        self.end.next += 1;
        loop {
            if self.bytes + bytes <= BYTES_MAX.0
                && let Ok(permit) = memory.clone().try_acquire_many_owned(bytes as u32)
            {
                self.bytes += bytes;
                return self.items.push_back((item, Instant::now(), permit));
            }
            if !self.pop() {
                return;
            }
        }
    }

    /// Returns the items from a subscriber's place to the end.
    pub(crate) fn since(&self, cursor: Cursor) -> Vec<Item> {
        let first = self.end.next - self.items.len() as u64;
        let seen = cursor
            .next
            .checked_sub(first)
            .filter(|_| cursor.buffer == self.end.buffer);
        let items = self.items.iter().skip(seen.unwrap_or(0) as usize);
        let gap = seen.is_none().then_some(Item::Gap);
        gap.into_iter()
            .chain(items.map(|it| it.0.clone()))
            .collect()
    }
}

impl Channels {
    pub(crate) fn new() -> Self {
        Self {
            buffers: Arc::default(),
            memory: Arc::new(Semaphore::new(BYTES_MAX.1)),
        }
    }

    /// Returns the buffer of an entity, and keeps it from expiring.
    pub(crate) fn open(&self, store: &Store, entity: &str) -> watch::Sender<Buffer> {
        let mut buffers = self.buffers.locked();
        if let Some(buffer) = buffers.get(entity) {
            buffer.send_if_modified(|it| {
                if !it.opening.same_channel(&store.durable()) {
                    *it = Buffer::new(store);
                }
                it.used_at = Instant::now();
                false
            });
            return buffer.clone();
        }
        let buffer = watch::Sender::new(Buffer::new(store));
        buffers.insert(entity.into(), buffer.clone());
        drop(buffers);
        let (buffers, entity) = (self.buffers.clone(), entity.to_owned());
        tokio::spawn(async move {
            loop {
                sleep(RETENTION).await;
                let mut buffers = buffers.locked();
                if buffers[&entity].borrow().used_at.elapsed() >= RETENTION {
                    return drop(buffers.remove(&entity));
                }
                buffers[&entity].send_if_modified(|it| {
                    while it
                        .items
                        .front()
                        .is_some_and(|it| it.1.elapsed() >= RETENTION)
                    {
                        it.pop();
                    }
                    it.items.shrink_to_fit();
                    false
                });
            }
        });
        buffer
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
            let is_start = matches!(items.first(), Some(Item::Started { .. }));
            if from.is_none_or(|from| buffer.admits(from, is_start)) {
                items
                    .into_iter()
                    .for_each(|it| buffer.push(it, &self.memory));
            }
        });
    }
}

/// Publishes the broadcasts of a command.
pub(crate) fn publish(sender: &dyn AnyEntity, store: &Store, items: Vec<Item>) {
    let (entity, from) = (sender.address(), None);
    sender.shared().get::<Channels>().publish(
        store,
        Publish {
            entity,
            from,
            items,
        },
    );
}
