//! Bursts of spawned jobs with a shutdown time, for the seeded models.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use tokio::sync::mpsc;
use treewarden_supervisor::{Shutdown, Tree};

/// Several times the number of messages that a supervisor handles in one turn.
const BURST: usize = 200;

/// Counts jobs that take no time, so that they do not change the timing of a stop.
#[derive(Clone, Default)]
pub(crate) struct Jobs {
    spawned: Arc<AtomicUsize>,
    completed: Arc<AtomicUsize>,
}

impl Jobs {
    fn spawn(&self, tree: &Tree) {
        self.spawned.fetch_add(1, SeqCst);
        let completed = self.completed.clone();
        let job = move || {
            let completed = completed.clone();
            async move {
                completed.fetch_add(1, SeqCst);
            }
        };
        tree.spawn("job", job)
            .shutdown(Shutdown::Timeout(Duration::from_secs(1)));
    }

    pub(crate) fn spawn_burst(&self, tree: &Tree) {
        (0..BURST).for_each(|_| self.spawn(tree));
    }

    /// Opens connections, each of which spawns a job and returns when the supervisor stops.
    pub(crate) fn spawn_burst_at_stop(&self, tree: &Tree) {
        let (clients, listener) = mpsc::channel(BURST);
        (0..BURST).for_each(|_| clients.try_send(()).unwrap());
        let shared = (self.clone(), tree.clone(), clients);
        tree.serve("burst", listener, move |(), stop| {
            let (jobs, tree, _keeps_listener_open) = shared.clone();
            async move {
                stop.cancelled().await;
                jobs.spawn(&tree);
            }
        });
    }

    /// Returns the number of jobs that have not completed.
    pub(crate) fn lost(&self) -> usize {
        self.spawned.load(SeqCst) - self.completed.load(SeqCst)
    }
}
