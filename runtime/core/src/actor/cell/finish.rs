//! The one definition of "this actor has finished its work".
//!
//! Only the run loop can decide that without a race, because it does so between two handlers. A
//! drain ends by this definition. So does the wait of a host that leaves the mailbox open, for
//! example to move the actor to another node.

use std::{
    future::Future,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use tokio::{sync::oneshot, time::Instant};

use super::{Core, command, lifecycle::Input};
use crate::actor::{host::Hosted, reference::ActorRef};

/// Which tasks keep an actor from having finished. Both count from the moment at which the actor
/// first has no other work, because an actor that polls always has a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskWait {
    /// All tasks, for this long.
    For(Duration),
    /// The tasks that run at that moment, without a time limit.
    RunningThen,
}

/// A wait until an actor has finished its work. Dropping it withdraws the request.
///
/// As a future, it resolves to `false` if the incarnation has exited first, or if another request has
/// replaced this one.
#[derive(Debug)]
#[must_use = "dropping it withdraws the request"]
pub struct Finishing(oneshot::Receiver<()>);

impl Future for Finishing {
    type Output = bool;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<bool> {
        Pin::new(&mut self.0).poll(cx).map(|sent| sent.is_ok())
    }
}

/// The run loop's side of a [`Finishing`].
pub(super) struct Request {
    tasks: TaskWait,
    then_stops: bool,
    done: oneshot::Sender<()>,
    /// When the actor first had no work but its tasks.
    idle_since: Option<Instant>,
}

impl<M: Send + 'static> ActorRef<M> {
    /// Waits until the actor has no queued or stashed message, and no task that `tasks` includes.
    #[doc(hidden)]
    pub fn finished(&self, tasks: TaskWait) -> Finishing {
        request(&*self.cell, tasks, false)
    }

    /// Like [`finished`](Self::finished), and the actor then exits as if its host had stopped it.
    /// Its mailbox stays open, so a later message waits for the next incarnation.
    #[doc(hidden)]
    pub fn stop_when_finished(&self, tasks: TaskWait) -> Finishing {
        request(&*self.cell, tasks, true)
    }
}

fn request(address: &dyn Hosted, tasks: TaskWait, then_stops: bool) -> Finishing {
    let (done, finishing) = oneshot::channel();
    address.core().put_finish(Request {
        tasks,
        then_stops,
        done,
        idle_since: None,
    });
    address.wake();
    Finishing(finishing)
}

/// Returns whether no message is left, and `tasks_are_done` sees no task that could add one.
fn has_finished(address: &dyn Hosted, tasks_are_done: impl FnOnce(&Core) -> bool) -> bool {
    // `REPLAY` is read last, because a task delivers its result just before it stops counting.
    let core = address.core();
    address.queue_depth() == 0 && tasks_are_done(core) && core.commands() & command::REPLAY == 0
}

/// Returns whether a drain is complete. It does not wait for a stash, which no message can open.
#[cold]
pub(super) fn is_drained(address: &dyn Hosted) -> bool {
    let lifecycle = address.core().lifecycle();
    let has_no_source = |core: &Core| core.drain_streams() && core.running_tasks().is_none();
    lifecycle.drains() && !lifecycle.is_delayed && has_finished(address, has_no_source)
}

/// Returns whether the message loop ends, now that it has found no message. It also answers the
/// request of a host.
#[cold]
pub(super) fn ends_loop(address: Arc<dyn Hosted>) -> bool {
    let core = address.core();
    if let Some(request) = core.take_finish() {
        core.return_finish(request.review(&address));
    }
    core.lifecycle().stops() || is_drained(&*address)
}

impl Request {
    /// Answers the request if the actor has finished. Returns it if it is still open.
    fn review(mut self: Box<Self>, address: &Arc<dyn Hosted>) -> Option<Box<Self>> {
        if self.done.is_closed() {
            return None;
        }
        let tasks_are_done = |core: &Core| self.are_tasks_done(core, address);

        // An heir gets the stash, which the messages that it has taken could no longer open.
        let has_heir = address.core().commands() & command::BEQUEATH != 0;
        if (address.has_stashed() && !has_heir) || !has_finished(&**address, tasks_are_done) {
            return Some(self);
        }

        // The send fails if the host has withdrawn the request in the meantime.
        if self.done.send(()).is_ok() && self.then_stops {
            address.core().apply(Input::ShutDown { drains: false });
        }
        None
    }

    /// Returns whether no task counts any more. The first call starts their time.
    fn are_tasks_done(&mut self, core: &Core, address: &Arc<dyn Hosted>) -> bool {
        let Some(tasks) = core.running_tasks() else {
            return true;
        };
        let is_first = self.idle_since.is_none();
        let idle_since = *self.idle_since.get_or_insert_with(Instant::now);

        match self.tasks {
            TaskWait::RunningThen => {
                if is_first {
                    tasks.mark();
                }
                !tasks.has_marked()
            }
            TaskWait::For(time) => {
                if is_first && !time.is_zero() {
                    let address = address.clone();
                    treewarden_base::task::detach(async move {
                        tokio::time::sleep(time).await;
                        address.wake();
                    });
                }
                idle_since.elapsed() >= time
            }
        }
    }
}
