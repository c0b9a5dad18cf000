//! [`FailureHandle`]: ends an incarnation from outside its handlers, with the reason.

use std::{
    fmt,
    sync::{Arc, Weak},
};

use crate::{
    actor::{
        Actor,
        cell::Cell,
        context::{Context, Init},
    },
    failure::Failure,
    message::scope,
};

/// A handle that fails one incarnation of an actor after its current message. Queued messages wait
/// for the next incarnation.
///
/// Use it for background work that outlives a handler, and whose failure invalidates the actor's
/// state.
pub struct FailureHandle<M> {
    cell: Weak<Cell<M>>,
    incarnation: u64,
}

impl<A: Actor> Context<A> {
    /// Returns whether this incarnation has been told to stop. A future that waits in `started` is
    /// polled when that happens, and can check this.
    pub fn is_stopping(&self) -> bool {
        self.cell.core.is_stopping()
    }

    /// Returns a handle that fails this incarnation from outside its handlers.
    pub fn failure_handle(&self) -> FailureHandle<A::Msg> {
        // The address of an abandoned handler belongs to a later incarnation. The number is read
        // first, because the watchdog may abandon the handler at any time.
        let incarnation = self.incarnation();
        let cell = if scope::is_given_up() {
            Weak::new()
        } else {
            Arc::downgrade(&self.cell)
        };
        FailureHandle { cell, incarnation }
    }
}

impl<M: Send + 'static> Init<M> {
    /// Returns a handle that fails the incarnation that is being built. If its factory then returns
    /// `None`, the start has failed with that failure.
    pub fn failure_handle(&self) -> FailureHandle<M> {
        FailureHandle {
            cell: Arc::downgrade(&self.myself.cell),
            incarnation: self.incarnation(),
        }
    }
}

impl<M: Send + 'static> FailureHandle<M> {
    /// Ends the incarnation with [`ExitReason::Failed`](crate::ExitReason::Failed), unless it has
    /// ended already.
    pub fn fail(&self, failure: Failure) {
        let Some(cell) = self.cell.upgrade() else {
            return;
        };
        cell.core.request_failure(self.incarnation, failure);
        cell.queue.signal().wake();
    }
}

impl<M> Clone for FailureHandle<M> {
    fn clone(&self) -> Self {
        Self {
            cell: self.cell.clone(),
            incarnation: self.incarnation,
        }
    }
}

impl<M> fmt::Debug for FailureHandle<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FailureHandle(incarnation {})", self.incarnation)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Reply, System};

    struct Worker;

    impl Actor for Worker {
        type Msg = Reply<()>;
        type Error = Failure;

        async fn handle(&mut self, reply: Reply<()>, _: &mut Context<Self>) -> Result<(), Failure> {
            reply.send(());
            Ok(())
        }
    }

    #[tokio::test]
    async fn a_failure_that_comes_too_late_does_not_end_the_next_incarnation() {
        let worker = System::new("test").spawn(Worker);
        worker.ask(|reply| reply).await.expect("it runs");
        let of = |incarnation| FailureHandle {
            cell: Arc::downgrade(&worker.cell),
            incarnation,
        };
        of(worker.incarnation() - 1).fail(Failure::msg("of the one before"));
        worker.ask(|reply| reply).await.expect("it goes on");
        of(worker.incarnation()).fail(Failure::msg("its own"));
        assert_eq!(worker.closed().await.to_string(), "failed: its own");
    }
}
