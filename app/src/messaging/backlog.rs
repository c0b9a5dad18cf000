//! [`Backlog`]: bounds the undelivered messages of one process.
//!
//! A receiver or an outbox may have as many messages as the process has capacity left (a dynamic
//! threshold, as in shared-memory switches). One stuck receiver thus takes half of the capacity,
//! and any number of them leave some for the others.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

pub(super) struct Backlog {
    capacity: usize,
    counts: Mutex<Counts>,
}

#[derive(Default)]
struct Counts {
    total: usize,
    by_receiver: HashMap<Arc<str>, usize>,
}

impl Backlog {
    pub(super) fn new(capacity: usize) -> Self {
        Self {
            capacity,
            counts: Mutex::default(),
        }
    }

    pub(super) fn admits(&self, receiver: &str) -> bool {
        let counts = self.counts.locked();
        let own = counts.by_receiver.get(receiver).copied().unwrap_or(0);
        own + counts.total < self.capacity
    }

    pub(super) fn add(&self, receiver: &Arc<str>) {
        let mut counts = self.counts.locked();
        counts.total += 1;
        *counts.by_receiver.entry(receiver.clone()).or_default() += 1;
    }

    pub(super) fn remove(&self, receiver: &str) {
        let mut counts = self.counts.locked();
        counts.total -= 1;
        let by_receiver = &mut counts.by_receiver;
        match by_receiver.get_mut(receiver) {
            Some(own) if *own > 1 => *own -= 1,
            _ => drop(by_receiver.remove(receiver)),
        }
        if by_receiver.capacity() > 1024.max(8 * by_receiver.len()) {
            by_receiver.shrink_to_fit();
        }
    }
}
