//! The drains of subscribers, which wait for the messages that any node has published before.
//!
//! The actors that begin to drain together form a batch, which needs one exchange with each node,
//! however many topics they have.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, Weak},
};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::DrainGuard;

use super::{hub::Hub, wire::DELIVERIES};
use crate::groups::drain::until_overdue;

/// The guard and the topics of each actor. Dropping a guard lets its drain continue.
type Batch = Mutex<BTreeMap<usize, (Arc<DrainGuard>, Vec<Arc<str>>)>>;

#[derive(Default)]
pub(super) struct Drains {
    /// The batch that has not begun its exchange. Its task owns it, so it ends with the runtime.
    open: Mutex<Weak<Batch>>,
    turn: tokio::sync::Mutex<()>,
}

impl Hub {
    pub(super) fn delay_drain(
        self: Arc<Self>,
        topic: &Arc<str>,
        actor: usize,
        guard: &dyn Fn() -> DrainGuard,
    ) {
        let mut open = self.drains.open.locked();
        let known = open.upgrade();
        let is_new = known.is_none();
        let batch = known.unwrap_or_default();
        *open = Arc::downgrade(&batch);

        let mut actors = batch.locked();
        let (_, topics) = actors
            .entry(actor)
            .or_insert_with(|| (Arc::new(guard()), Vec::new()));
        topics.push(topic.clone());
        drop(actors);
        drop(open);

        if is_new {
            self.detach(self.clone().complete_drains(batch));
        }
    }

    /// Only the wait for other nodes is limited here, and the shutdown timeout limits the rest.
    async fn complete_drains(self: Arc<Self>, batch: Arc<Batch>) {
        let began = Instant::now();

        // The previous batch may wait for as long as its actors are busy.
        let turn = tokio::select! {
            biased;
            turn = self.drains.turn.lock() => Some(turn),
            () = until_overdue(began, || false) => None,
        };
        *self.drains.open.locked() = Weak::new();
        let actors = std::mem::take(&mut *batch.locked());

        let is_busy = || actors.values().any(|(guard, _)| guard.has_messages());
        tokio::select! {
            biased;
            () = self.flush() => {}
            () = until_overdue(began, is_busy) => tracing::warn!(
                subscribers = actors.len(),
                "subscribers stop although messages may be on their way: another node does not \
                 respond"
            ),
        }
        drop(turn);

        for (guard, topics) in actors.into_values() {
            for topic in topics {
                let guard = guard.clone();
                self.after_backlog(&topic, move || drop(guard));
            }
        }
    }

    /// Waits until the publishers know which subscribers have stopped, and their messages are here.
    async fn flush(&self) {
        let version = self.subscribed.locked().sessions.version;
        loop {
            let progressed = self.progressed.notified();
            if self
                .subscribed
                .locked()
                .sessions
                .is_known_to_reachable(version)
            {
                break;
            }
            progressed.await;
        }
        self.groups.flush_tells(DELIVERIES).await;
    }
}
