//! Detects entities that wait for each other's replies in their handlers.
//!
//! An entity handles one message at a time, so such a cycle is a deadlock. Each ask that is made in
//! a handler is an edge of a process-wide wait-for graph. The ask that closes a cycle fails after
//! [`TIMEOUT`] if the cycle still exists then. It does not fail at once, because a third party may
//! send the reply. [`WaitScope`] extends the detection to cycles across nodes.
//!
//! Entities are identified by their [guest](treewarden_runtime::plumbing::guest) numbers, so the
//! graph covers all entity types and systems of the process.

mod cluster;

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::sync::Mutex;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, Sleep, sleep};
use treewarden_base::env::HashMap;
use treewarden_base::env::PerProcess;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::guest;

pub use self::cluster::{LongWait, WaitScope};

/// How long a handler waits for an entity that may be waiting for it.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);
/// A search visits at most this many entities.
const SEARCH_MAX: usize = 1000;
/// The graph is split into this many tables to reduce lock contention.
const TABLES: usize = 64;

#[derive(Default)]
struct Table {
    last_id: u64,
    /// The outgoing edges of each waiting entity.
    edges: HashMap<usize, Vec<Edge>>,
}

struct Edge {
    id: u64,
    target: usize,
    since: Instant,
    /// If the target is sharded: its scope on this node, and the signal that fails the ask.
    sharded: Option<(WaitScope, oneshot::Sender<()>)>,
}

static GRAPH: PerProcess<[Mutex<Table>; TABLES]> =
    PerProcess::new(|| std::array::from_fn(|_| Mutex::default()));

thread_local! {
    /// The entity whose actor is being polled, or 0.
    static ACTOR_ENTITY: Cell<usize> = const { Cell::new(0) };
}

fn table_of(waiter: usize) -> usize {
    // Guest numbers are odd.
    (waiter >> 1) % TABLES
}

/// Returns the entity whose handler is being polled on this thread, or 0.
#[inline]
pub(crate) fn current_entity() -> usize {
    match guest::current() {
        0 => 0,
        // The addresses of actors are even.
        guest if guest & 1 == 1 => guest,
        _ => ACTOR_ENTITY.get(),
    }
}

/// Returns whether `entity`, which is being polled, runs an actor, in a task or in its host.
pub(crate) fn is_actor(entity: usize) -> bool {
    ACTOR_ENTITY.get() == entity
}

/// Polls the code of an actor as the handler of `entity`.
pub(crate) fn as_entity<F: Future + ?Sized>(
    entity: usize,
    mut future: Pin<&mut F>,
) -> impl Future<Output = F::Output> {
    struct Restore(usize);

    impl Drop for Restore {
        fn drop(&mut self) {
            ACTOR_ENTITY.set(self.0);
        }
    }

    poll_fn(move |cx| {
        let _restore = Restore(ACTOR_ENTITY.replace(entity));
        future.as_mut().poll(cx)
    })
}

/// Awaits `future`, which needs `target` to make progress. Returns `None` to break a cycle.
pub(crate) async fn unless_deadlocked<F: Future>(
    waiter: usize,
    target: usize,
    future: F,
) -> Option<F::Output> {
    let mut future = pin!(future);
    let mut wait = None;
    poll_fn(|cx| {
        if let Poll::Ready(output) = future.as_mut().poll(cx) {
            return Poll::Ready(Some(output));
        }
        let wait = wait.get_or_insert_with(|| Wait::new(waiter, target, None));
        if wait.poll_deadlock(cx) {
            Poll::Ready(None)
        } else {
            Poll::Pending
        }
    })
    .await
}

/// An edge of the graph, which exists until this value is dropped.
#[derive(Debug)]
pub(crate) struct Wait {
    waiter: usize,
    target: usize,
    id: u64,
    /// Set if this edge closed a cycle in this process.
    timeout: Option<Pin<Box<Sleep>>>,
    /// Fires if this edge is chosen to break a cycle across nodes.
    broken: Option<oneshot::Receiver<()>>,
}

impl Wait {
    /// `scope` is that of the target's entity type, if it is sharded.
    pub(crate) fn new(waiter: usize, target: usize, scope: Option<WaitScope>) -> Self {
        // A cycle across nodes is not visible in this graph alone. The edge to a sharded target
        // therefore carries a signal through which the detection across nodes can fail the ask.
        let (sharded, broken) = scope
            .map(|scope| {
                let (sender, receiver) = oneshot::channel();
                ((scope, sender), receiver)
            })
            .unzip();

        let since = Instant::now();
        // The block releases the lock before the search, which locks the tables itself.
        let id = {
            let graph = GRAPH.get();
            let mut table = graph[table_of(waiter)].locked();
            table.last_id += 1;
            let id = table.last_id;
            table.edges.entry(waiter).or_default().push(Edge {
                id,
                target,
                since,
                sharded,
            });
            id
        };

        // The edge is added before the search, so that of two asks that close a cycle at the same
        // time, at least one finds it.
        let mut wait = Self {
            waiter,
            target,
            id,
            timeout: None,
            broken,
        };
        wait.timeout = wait.is_in_cycle().then(|| Box::pin(sleep(TIMEOUT)));
        wait
    }

    /// Returns whether the ask must fail now to break a cycle.
    pub(crate) fn poll_deadlock(&mut self, cx: &mut Context<'_>) -> bool {
        let is_broken = self
            .broken
            .take_if(|broken| Pin::new(broken).poll(cx).is_ready());
        let is_due = self
            .timeout
            .take_if(|timeout| timeout.as_mut().poll(cx).is_ready());
        is_broken.is_some() || (is_due.is_some() && self.is_in_cycle())
    }

    fn is_in_cycle(&self) -> bool {
        has_path(self.target, self.waiter, |entity| {
            let graph = GRAPH.get();
            let table = graph[table_of(entity)].locked();
            let edges = table.edges.get(&entity).into_iter().flatten();
            edges.map(|edge| edge.target).collect()
        })
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        // The signal would wake the caller when the edge is dropped under the lock.
        self.broken = None;
        let graph = GRAPH.get();
        let mut table = graph[table_of(self.waiter)].locked();
        if let Some(edges) = table.edges.get_mut(&self.waiter) {
            let index = edges.iter().position(|edge| edge.id == self.id);
            index.map(|index| edges.swap_remove(index));
            if edges.is_empty() {
                table.edges.remove(&self.waiter);
            }
        }
    }
}

/// Searches breadth-first. `targets` returns the entities that an entity waits for.
fn has_path<T: Copy + PartialEq>(from: T, to: T, targets: impl Fn(T) -> Vec<T>) -> bool {
    let mut found = vec![from];
    let mut visited = 0;
    while let Some(&next) = found.get(visited) {
        if next == to {
            return true;
        }
        for target in targets(next) {
            if found.len() < SEARCH_MAX && !found.contains(&target) {
                found.push(target);
            }
        }
        visited += 1;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn cycle_exists_while_all_its_edges_do() {
        let first = Wait::new(101, 103, None);
        let _other = Wait::new(101, 109, None);
        let second = Wait::new(103, 105, None);
        assert!(!first.is_in_cycle() && !second.is_in_cycle());
        let third = Wait::new(105, 101, None);
        assert!(first.is_in_cycle() && second.is_in_cycle() && third.is_in_cycle());
        drop(second);
        assert!(!third.is_in_cycle());
        assert!(Wait::new(103, 105, None).is_in_cycle());
    }
}
