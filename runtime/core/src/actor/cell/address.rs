//! The task of an address, and the state that it keeps from its first poll until it ends.
//!
//! A run loop's future is large enough for the actor's largest future: a handler, the factory or a
//! hook. That is often larger than the actor's state, and an idle actor does not need it. The run
//! loop is therefore boxed, and it *rests*: the box is dropped, and the next wake-up allocates a
//! new one. It rests whenever it parks with a mailbox that holds no memory, which is after a start,
//! after a timer's message that ended a rest, and after the mailbox has
//! [freed its memory](crate::actor::idle). It also rests between incarnations.
//! An actor that keeps receiving messages keeps its box, so those messages cause no allocation.
//!
//! A run loop rests only after it has registered the task's waker with its signal, and has then
//! checked for control requests and messages.

use std::{
    future::Future,
    mem::offset_of,
    pin::Pin,
    ptr,
    sync::Arc,
    task::{Context as TaskContext, Poll, ready},
};

use super::{
    Cell,
    run::{drop_actor, run},
    serve_guard::ServeGuard,
    starter::Starter,
};
use crate::{
    actor::{Actor, watchdog::Watch},
    failure::{
        exit::ExitReason,
        panics::{Owner, contain},
    },
    mailbox::{prefetch, prefetch_all, prefetch_all_to_write},
};

/// The state that survives a rest. Dropping it ends the address, even when the task is dropped with
/// its runtime.
pub(super) struct Address<A: Actor, S, W: Watch> {
    pub(super) cell: Arc<Cell<A::Msg>>,
    /// The running instance, or one that was created in advance for the first incarnation.
    pub(super) actor: Option<A>,
    pub(super) starter: S,
    pub(super) watch: W,
    pub(super) phase: Phase,
}

/// The lifecycle phase of an address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// No incarnation is running.
    Between,
    /// An incarnation has started, and its exit has not been reported.
    Running,
    /// The address has ended, or the watchdog has given it to another run loop.
    Over,
}

/// Returns the future that runs an address for its whole life, on any executor. If the cell has an
/// observer, incarnations start on request. Otherwise there is a single incarnation, and the
/// address ends with it.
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
    host_in(Phase::Between, cell, actor, starter, watch)
}

/// Like [`host`]. In [`Phase::Running`], `actor` is the instance of an incarnation that has
/// started.
#[inline]
pub(super) fn host_in<A, S, W>(
    phase: Phase,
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
    let cell_at = cell.address();
    let address = Box::new(Address {
        cell,
        actor,
        starter,
        watch,
        phase,
    });
    Host {
        stage: Stage::Resting(Some(address)),
        cell_at,
        run: run_in_box::<A, S, W>,
    }
}

/// The task's future. It is limited to three words, which fit into tokio's smallest task.
///
/// With thousands of actors, nothing that the task points to is cached when it wakes. It therefore
/// stores the addresses of the cell and the instance, and prefetches them in parallel with the run
/// loop's state.
struct Host<T, F, R> {
    stage: Stage<T, F>,
    cell_at: usize,
    /// A zero-sized function.
    run: R,
}

enum Stage<T, F> {
    /// `None` once the address has ended.
    Resting(Option<Box<T>>),
    /// The run loop owns the address, and returns it on completion.
    Running { run: Pin<Box<F>>, address_at: usize },
}

// Everything that must stay pinned is boxed.
impl<T, F, R> Unpin for Host<T, F, R> {}

impl<A, S, W, F, R> Future for Host<Address<A, S, W>, F, R>
where
    A: Actor,
    W: Watch,
    F: Future<Output = Box<Address<A, S, W>>>,
    R: Fn(Box<Address<A, S, W>>) -> Pin<Box<F>>,
{
    type Output = ();

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut TaskContext<'_>) -> Poll<()> {
        let this = self.get_mut();
        // This pointer is only prefetched and never dereferenced, so it needs no provenance.
        let cell = ptr::without_provenance::<Cell<A::Msg>>(this.cell_at);

        loop {
            match &mut this.stage {
                Stage::Running { run, address_at } => {
                    prefetch_all(cell);
                    let actor_at = *address_at + offset_of!(Address<A, S, W>, actor);
                    // Prefetch the start of the instance, and at most one more cache line of 64
                    // bytes.
                    for offset in [0, size_of::<A>().min(64)] {
                        prefetch(ptr::without_provenance::<u8>(actor_at + offset));
                    }

                    let address = ready!(run.as_mut().poll(cx));
                    if address.phase != Phase::Over {
                        // The run loop rests, and has already registered the task's waker. This
                        // assignment frees its box.
                        this.stage = Stage::Resting(Some(address));
                        return Poll::Pending;
                    }

                    this.stage = Stage::Resting(None);
                    drop_ended(address);
                    return Poll::Ready(());
                }

                Stage::Resting(address) => {
                    // A new run loop claims the queue and clones a reference, which writes to
                    // memory that the waking thread has just written.
                    prefetch_all_to_write(cell);

                    let address = address
                        .take()
                        .expect("a task is not polled after completion");
                    this.stage = Stage::Running {
                        address_at: ptr::from_ref(&*address).addr(),
                        run: (this.run)(address),
                    };
                }
            }
        }
    }
}

/// Drops an address that has ended. Its factory may own values of the user.
fn drop_ended<A: Actor, S, W: Watch>(address: Box<Address<A, S, W>>) {
    if std::mem::needs_drop::<S>() {
        let path = address.cell.core.path();
        if let Err(panic) = contain(|| drop(address)) {
            path.blame(panic);
        }
    }
}

/// Boxes a run loop. Not inlined, so that only the first poll needs a stack frame of that size.
#[inline(never)]
fn run_in_box<A: Actor, S: Starter<A>, W: Watch>(
    address: Box<Address<A, S, W>>,
) -> Pin<Box<impl Future<Output = Box<Address<A, S, W>>> + Send>> {
    // Allocate first, so that the run loop is constructed in place and not copied.
    Box::into_pin(Box::write(Box::new_uninit(), run(address)))
}

impl<A: Actor, S, W: Watch> Drop for Address<A, S, W> {
    fn drop(&mut self) {
        if self.phase == Phase::Over {
            return;
        }
        // The watchdog abandoned this run loop, and a panic ended it before it could report its
        // return.
        if !self.watch.remains() {
            return self.watch.returned();
        }
        // The instance is dropped before its exit is reported. The exit is reported even if that
        // drop panics.
        drop_actor(&self.cell.core, self.actor.take(), ExitReason::Killed);
        ServeGuard::begin(&self.cell, &mut self.watch).end(self.phase == Phase::Running);
    }
}

#[cfg(test)]
mod tests {
    use std::{sync::Mutex, time::Duration};

    use treewarden_base::sync::MutexExt;

    use super::*;
    use crate::{
        ActorRef, AddressState, Context, Failure, Mailbox, Overflow, Reply, SpawnOptions, System,
        actor::cell::starter::Once,
    };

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
    async fn idle_actor_frees_its_mailbox_memory() {
        let actor = System::new("test").spawn(Small(0));
        let holds_memory = || async {
            // Let the run loop park before the queue is inspected.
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

    /// Has a heartbeat.
    struct Ticking;

    impl Actor for Ticking {
        type Msg = ();
        type Error = Failure;

        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.send_every(Duration::from_secs(1), crate::MissedTicks::Skip, || ());
            Ok(())
        }

        async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn actor_that_only_ticks_rests_between_its_ticks() {
        let cell = System::new("test").spawn(Ticking).cell;
        for ticks in 1..=10 {
            tokio::time::sleep(Duration::from_millis(1001)).await;
            assert_eq!(cell.core.handled(), ticks);
            assert!(!cell.queue.holds_memory() && !cell.core.is_listed());
            assert!(cell.queue.consume().is_some(), "the run loop rests");
        }
    }

    /// Replies with a running sum, and records when it is started, stopped and dropped.
    struct Sum(u64, Arc<Mutex<Vec<&'static str>>>);

    impl Actor for Sum {
        type Msg = (u64, Reply<u64>);
        type Error = Failure;

        async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
            self.1.locked().push("started");
            Ok(())
        }

        async fn handle(
            &mut self,
            (n, reply): Self::Msg,
            _: &mut Context<Self>,
        ) -> Result<(), Failure> {
            self.0 += n;
            reply.send(self.0);
            Ok(())
        }

        async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
            self.1.locked().push("stopped");
        }
    }

    impl Drop for Sum {
        fn drop(&mut self) {
            self.1.locked().push("dropped");
        }
    }

    /// Returns whether the run loop rests, which is the only time that it releases the queue.
    async fn rests(actor: &ActorRef<(u64, Reply<u64>)>) -> bool {
        tokio::time::sleep(Duration::from_millis(1)).await;
        actor.cell.queue.consume().is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn idle_actor_drops_its_run_loop_and_keeps_its_state() {
        for mailbox in [
            Mailbox::default(),
            Mailbox::bounded(8).overflow(Overflow::DropOldest),
        ] {
            let system = System::new("test");
            let told = Arc::default();
            let options = SpawnOptions::new().mailbox(mailbox);
            let actor = system
                .spawn_with(options, Sum(0, Arc::clone(&told)))
                .unwrap();
            for sum in 1..=3 {
                assert!(rests(&actor).await);
                assert_eq!(actor.ask(|reply| (1, reply)).await, Ok(sum));
                assert!(!rests(&actor).await, "the next message may come soon");
                tokio::time::sleep(Duration::from_secs(10)).await;
            }
            assert_eq!(
                (actor.incarnation(), &told.locked()[..]),
                (1, &["started"][..])
            );
        }
    }

    #[test]
    fn resting_actor_exits_like_an_active_one() {
        type End = fn(&ActorRef<(u64, Reply<u64>)>);
        let ends: [(End, bool, &[&str]); 4] = [
            (
                |actor| actor.stop(),
                true,
                &["started", "stopped", "dropped"],
            ),
            (
                |actor| actor.drain(),
                true,
                &["started", "stopped", "dropped"],
            ),
            (|actor| actor.kill(), false, &["started", "dropped"]),
            // The actor is dropped with its runtime.
            (|_| (), false, &["started", "dropped"]),
        ];
        for (end, is_orderly, expected) in ends {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            let runtime = runtime.enable_time().start_paused(true).build().unwrap();
            let told = Arc::default();
            let actor = runtime.block_on(async {
                let actor = System::new("test").spawn(Sum(0, Arc::clone(&told)));
                assert!(rests(&actor).await);
                end(&actor);
                tokio::time::sleep(Duration::from_millis(1)).await;
                actor
            });
            drop(runtime);
            assert_eq!(told.locked()[..], *expected);
            assert_eq!(actor.cell.core.state(), AddressState::Gone);
            let exit = actor.cell.core.last_exit().expect("it has ended");
            assert_eq!(exit.is_orderly(), is_orderly);
        }
    }

    /// Tokio allocates tasks in multiples of 128 bytes, and uses 104 bytes itself. With glibc, that
    /// leaves 240 bytes between two tasks, which fit one cell.
    #[tokio::test]
    async fn any_actor_fits_into_the_smallest_task() {
        let actor = System::new("test").spawn(Small(0));
        let hosted = host(
            actor.cell.clone(),
            Some(Small(0)),
            Once,
            crate::actor::watchdog::Unwatched,
        );
        assert!(size_of_val(&hosted) <= 24, "{}", size_of_val(&hosted));
        assert!(size_of::<Cell<u64>>() <= 216, "{}", size_of::<Cell<u64>>());
        // Dropping the future would end a cell that it never hosted.
        std::mem::forget(hosted);
    }
}
