//! The task of an address, and what it keeps from its first poll to its end.
//!
//! A run loop has room for the largest future of its actor: a handler's, the factory's, a hook's. That is often more than the state, and an actor that
//! nobody writes to has no use for it. So the run loop lies in a box, and *rests* whenever it parks with a mailbox that holds no memory: after a start, and
//! after the mailbox has [given its memory back](crate::idle). Then the box is dropped, and the next wake-up makes another. An actor that gets messages
//! keeps its box, so nothing is allocated for them.
//!
//! Only a run loop between two messages rests. Its queue is parked, and its signal has the waker of the task.

use std::{future::Future, sync::Arc};

use super::{
    Cell,
    park::Suspend,
    run::{drop_actor, run},
    serve_guard::ServeGuard,
    starter::Starter,
};
use crate::{actor::Actor, exit::ExitReason, watchdog::Watch};

/// What outlasts a rest. Its drop ends the address, also when the task is dropped with its runtime.
pub(super) struct Address<A: Actor, S, W: Watch> {
    pub(super) cell: Arc<Cell<A::Msg>>,
    /// The instance that runs, or that was made beforehand for the first incarnation.
    pub(super) actor: Option<A>,
    pub(super) starter: S,
    pub(super) watch: W,
    pub(super) phase: Phase,
}

/// What becomes of the incarnations of an address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// None runs.
    Between,
    /// One has begun, and has not been reported.
    Running,
    /// The watchdog has given the address to another run loop.
    GivenUp,
}

/// The whole life of an address: a future that does not care who polls it. If the cell has an observer its incarnations are started by order; without one
/// there is a single incarnation, and the address ends with it.
///
/// The address also ends if the future is dropped, polled or not.
pub(crate) fn host<A, S, W>(
    cell: Arc<Cell<A::Msg>>,
    actor: Option<A>,
    starter: S,
    watch: W,
) -> impl Future<Output = ()> + Send
where
    A: Actor,
    S: Starter<A>,
    W: Watch,
{
    let mut address = Box::new(Address {
        cell,
        actor,
        starter,
        watch,
        phase: Phase::Between,
    });
    async move {
        loop {
            Box::pin(run(&mut address)).await;
            if address.phase != Phase::Running {
                return;
            }
            Suspend::default().await;
        }
    }
}

impl<A: Actor, S, W: Watch> Drop for Address<A, S, W> {
    fn drop(&mut self) {
        if self.phase == Phase::GivenUp {
            return self.watch.returned();
        }
        // An instance is dropped before its end is told, and the end is told even if that drop panics.
        drop_actor(self.actor.take(), ExitReason::Killed);
        ServeGuard::begin(&self.cell, &mut self.watch).end(self.phase == Phase::Running);
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::{Context, Failure, System, cell::starter::Once};

    struct Small(u64);

    impl Actor for Small {
        type Msg = u64;
        type Error = Failure;

        async fn handle(&mut self, n: u64, _: &mut Context<Self>) -> Result<(), Failure> {
            self.0 += n;
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_actor_that_became_idle_gives_the_memory_of_its_mailbox_back() {
        let actor = System::new("test").spawn(Small(0));
        let holds_memory = || async {
            // The run loop parks, and its consumer is looked at in its place.
            tokio::task::yield_now().await;
            actor.cell.queue.holds_memory()
        };
        assert!(!holds_memory().await);
        actor.tell(1).await.unwrap();
        assert!(holds_memory().await);
        tokio::time::sleep(Duration::from_secs(4)).await;
        actor.tell(2).await.unwrap();
        tokio::time::sleep(Duration::from_secs(2)).await;
        assert!(holds_memory().await, "it was used since the last sweep");
        tokio::time::sleep(Duration::from_secs(5)).await;
        assert!(!holds_memory().await);
        actor.tell(3).await.unwrap();
        assert!(holds_memory().await);
    }

    /// Tokio allocates tasks in steps of 128 bytes, of which it needs 104 itself. glibc then has 240 between two of them: one cell.
    #[tokio::test]
    async fn any_actor_fits_into_the_smallest_task() {
        let actor = System::new("test").spawn(Small(0));
        let hosted = host(
            actor.cell.clone(),
            Some(Small(0)),
            Once,
            crate::watchdog::Unwatched,
        );
        assert!(size_of_val(&hosted) <= 24, "{}", size_of_val(&hosted));
        assert!(size_of::<Cell<u64>>() <= 216, "{}", size_of::<Cell<u64>>());
        // It was never the host of that cell.
        std::mem::forget(hosted);
    }
}
