//! [`PendingStarts`], the start requests that a host has accepted and not yet answered.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

/// The deadline of each request.
type Requests = Arc<Mutex<BTreeMap<Key, Option<Instant>>>>;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    id: String,
    /// The position in the order of arrival.
    number: u64,
}

#[derive(Default)]
pub(super) struct PendingStarts {
    requests: Requests,
    next_number: u64,
}

impl PendingStarts {
    /// Records a request for the child `id` until the result is dropped.
    pub(super) fn add(&mut self, id: &str, deadline: Option<Instant>) -> PendingStart {
        let key = Key {
            id: id.to_owned(),
            number: self.next_number,
        };
        self.next_number += 1;
        self.requests.locked().insert(key.clone(), deadline);
        PendingStart {
            requests: self.requests.clone(),
            key,
            arrived_at: Instant::now(),
            deadline,
        }
    }
}

/// One request in [`PendingStarts`].
pub(super) struct PendingStart {
    requests: Requests,
    key: Key,
    pub(super) arrived_at: Instant,
    pub(super) deadline: Option<Instant>,
}

impl PendingStart {
    pub(super) fn has_expired(&self) -> bool {
        has_passed(self.deadline)
    }

    /// Returns whether an earlier request for the same ID has not expired, and so may still begin
    /// to start the child.
    pub(super) fn has_predecessor(&self) -> bool {
        let first = Key {
            number: 0,
            ..self.key.clone()
        };
        let requests = self.requests.locked();
        let mut earlier = requests.range(&first..&self.key).rev();
        earlier.any(|(_, deadline)| !has_passed(*deadline))
    }
}

impl Drop for PendingStart {
    fn drop(&mut self) {
        self.requests.locked().remove(&self.key);
    }
}

pub(super) fn has_passed(deadline: Option<Instant>) -> bool {
    deadline.is_some_and(|deadline| deadline <= Instant::now())
}
