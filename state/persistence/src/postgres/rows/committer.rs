//! [`Committer`]: sends the commits of all stores of a process, in a few statements at a time.
//!
//! It drives a [`Window`] on the server's thread. A writer has one commit in flight, so concurrent
//! statements never have a store in common.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_base::task::{self, erased};

use super::statement::{self, Draft, Form, Target, Texts};
use super::window::Window;
use crate::pool::{together, wake_afterwards};
use crate::postgres::failure::Failure;
use crate::postgres::pool::Pool;
use crate::rows::Entry;
use crate::storage::StorageErrorKind::Failed;

/// The most statements in flight. Each has its own connection, and one more is left for reads.
const SLOTS_MAX: usize = 4;
/// The longest time for which a statement keeps other commits from using a free slot.
const OVERDUE_AFTER: Duration = Duration::from_millis(250);

pub(super) enum Reply {
    Finished(Result<(), Failure>),
    /// The plain statement has changed nothing in this store.
    Skipped,
    /// The server has rolled the statement back, possibly because of another store.
    Rejected,
}

type Waiting = (Arc<Draft>, oneshot::Sender<Reply>);
type Key = (Target, Form);

struct State {
    window: Window<Key, Waiting>,
    /// Set while the driver waits for a statement to become due.
    driver: Option<Waker>,
}

#[derive(Clone)]
pub(in super::super) struct Committer(Arc<Mutex<State>>);

/// A statement in flight. It frees its slot when it is dropped.
struct Slot {
    committer: Committer,
    commits: usize,
    is_overdue: bool,
}

impl Slot {
    async fn occupy<T>(mut self, mut statement: Pin<&mut impl Future<Output = T>>) -> T {
        if let Ok(output) = timeout(OVERDUE_AFTER, &mut statement).await {
            return output;
        }
        self.is_overdue = true;
        self.committer.change(|window| window.overdue += 1);
        statement.await
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.committer.change(|window| {
            window.overdue -= usize::from(self.is_overdue);
            window.finish(self.commits);
        });
    }
}

impl Committer {
    pub(in super::super) fn start(pool: &Arc<Pool>, runtime: &Handle) -> Self {
        let slots = (pool.limits.connections - 1).clamp(1, SLOTS_MAX);
        let committer = Self(Arc::new(Mutex::new(State {
            window: Window::new(slots),
            driver: None,
        })));
        task::detach_on(runtime, committer.clone().run(pool.clone()));
        committer
    }

    /// Makes one attempt to commit, together with other stores. It works on any executor.
    pub(super) async fn commit(&self, target: Target, form: Form, draft: Arc<Draft>) -> Reply {
        let (reply, replied) = oneshot::channel();
        let bytes = draft.commit.entries.iter().map(Entry::size).sum();
        self.change(|window| window.push((target, form), bytes, (draft, reply)));
        replied.await.unwrap_or_else(|_| {
            let panicked = Failure::found(Failed, "a statement with commits has panicked");
            Reply::Finished(Err(panicked))
        })
    }

    fn change(&self, change: impl FnOnce(&mut Window<Key, Waiting>)) {
        let mut state = self.0.locked();
        change(&mut state.window);
        if state.window.is_due()
            && let Some(driver) = state.driver.take()
        {
            drop(state);
            wake_afterwards(driver);
        }
    }

    async fn run(self, pool: Arc<Pool>) {
        let mut last_texts: Option<Arc<Texts>> = None;
        loop {
            let starting = poll_fn(|cx| {
                let mut state = self.0.locked();
                let started = state.window.start();
                state.driver = started.is_none().then(|| cx.waker().clone());
                started.map_or(Poll::Pending, Poll::Ready)
            });
            let ((target, form), batch) = starting.await;
            last_texts.take_if(|texts| texts.target != target);
            let texts = last_texts.get_or_insert_with(|| Arc::new(Texts::new(target)));
            let slot = Slot {
                committer: self.clone(),
                commits: batch.len(),
                is_overdue: false,
            };
            tokio::spawn(erased(execute(
                pool.clone(),
                texts.clone(),
                form,
                batch,
                slot,
            )));
        }
    }
}

async fn execute(pool: Arc<Pool>, texts: Arc<Texts>, form: Form, batch: Vec<Waiting>, slot: Slot) {
    let (drafts, replies): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
    let mut verdicts = {
        let sending = pin!(async {
            let connection = pool.get().await?;
            let sending = statement::send(&connection, &texts, form, &drafts);
            connection.watch(sending).await
        });
        slot.occupy(sending).await.map(Vec::into_iter)
    };

    // The writers then free the drafts, which this thread has not allocated.
    drop(drafts);
    together(|| {
        for reply in replies {
            let _ = reply.send(match &mut verdicts {
                Ok(verdicts) => verdicts
                    .next()
                    .flatten()
                    .map_or(Reply::Skipped, Reply::Finished),
                Err(failure) if failure.is_rejection() => Reply::Rejected,
                Err(failure) => Reply::Finished(Err(failure.clone())),
            });
        }
    });
}
