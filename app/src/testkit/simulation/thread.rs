//! Simulated threads.
//!
//! A thread is a tokio task that polls its future on a separate stack. When the future blocks, that
//! stack is suspended, and the task returns to its runtime. A thread has a stack only during a poll.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use generator::{Generator, Gn};
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep_until};
use treewarden_base::env::BoxFuture;
use treewarden_base::sync::MutexExt;

pub(super) const TASK_BLOCKS: &str =
    "an async task blocks on other work, which a simulation cannot run; await it instead";
/// The stack of a standard thread.
const STACK_WORDS: usize = (2 << 20) / size_of::<usize>();
const LOCK_RETRY: Duration = Duration::from_millis(2);
/// A task that has tried a lock this often at one instant will never get it.
const LOCK_ATTEMPTS_MAX: u32 = 10_000;

type Work = BoxFuture<'static, ()>;
type Stack = Generator<'static, (), Yielded>;

thread_local! {
    static CURRENT: RefCell<Option<Waker>> = const { RefCell::new(None) };
    static SPARE_STACKS: RefCell<Vec<Stack>> = const { RefCell::new(Vec::new()) };
    static IS_HURRIED: Cell<bool> = const { Cell::new(false) };
    static LOCK_ATTEMPTS: Cell<Option<(Instant, u32)>> = const { Cell::new(None) };
}

/// Returns the waker of the current thread, or `None` in an ordinary task.
pub(super) fn current() -> Option<Waker> {
    CURRENT.with_borrow(Clone::clone)
}

/// Like [`current`], but `None` also while a task waits for a lock. The disk must not delay the
/// caller then, because time cannot pass.
pub(super) fn delayable() -> Option<Waker> {
    current().filter(|_| !IS_HURRIED.get())
}

enum Yielded {
    Parked(Option<Instant>),
    /// The poll has returned. The work is `None` if it has finished.
    Polled(Option<Work>),
}

enum State {
    Parked(Stack, Option<Instant>),
    Polled(Option<Work>),
}

/// The threads of one process.
#[derive(Default)]
pub(super) struct Threads {
    /// The threads whose last poll has blocked.
    blocked: Mutex<BTreeMap<u64, (State, Waker)>>,
    started: AtomicU64,
    is_killed: AtomicBool,
}

impl Threads {
    /// Runs `work` as a simulated thread. This is the tokio task of that thread.
    ///
    /// A poll of `work` either returns (`Polled`), or blocks in the middle (`Parked`). A parked
    /// stack is kept in `blocked`, where a kill or a wait for a lock can also resume it.
    pub(super) async fn run(self: Arc<Self>, work: Work) {
        let id = self.started.fetch_add(1, Relaxed);
        // This is `None` while the work is in `blocked`.
        let mut idle = Some(work);
        let mut timer = pin!(None);

        let polling = poll_fn(|cx| {
            // Work that has blocked in the middle of a poll continues on its saved stack.
            let was_blocked = idle.is_none();
            let state = match idle.take() {
                Some(work) => State::Parked(stack_for(work, cx.waker().clone()), None),
                None => self.blocked.locked().remove(&id).expect("it has blocked").0,
            };

            match resume(state, cx.waker()) {
                // The work has finished or panicked.
                State::Polled(None) => return Poll::Ready(()),
                State::Polled(work) => {
                    idle = work;
                    // Unparking and waking use the same waker. A wake-up of the future may thus
                    // have been taken for an unpark, so the future is polled again.
                    if was_blocked {
                        cx.waker().wake_by_ref();
                    }
                }
                state @ State::Parked(_, deadline) => {
                    self.blocked
                        .locked()
                        .insert(id, (state, cx.waker().clone()));
                    // The timer ends a park with a deadline. If it has already expired, it has not
                    // registered the waker.
                    timer.set(deadline.map(sleep_until));
                    let timer = timer.as_mut().as_pin_mut();
                    if timer.is_some_and(|timer| timer.poll(cx).is_ready()) {
                        cx.waker().wake_by_ref();
                    }
                }
            }
            Poll::Pending
        });

        // A real thread is not subject to tokio's cooperative budget.
        unconstrained(polling).await;
    }

    /// Suspends the current thread. It unwinds if the process is killed.
    pub(super) fn park(&self, deadline: Option<Instant>) {
        self.suspend(deadline);
        if self.is_killed() {
            resume_unwind(Box::new("the process was killed"));
        }
    }

    /// Suspends the current thread. It also returns if the process is killed.
    pub(super) fn suspend(&self, deadline: Option<Instant>) {
        assert!(current().is_some(), "{TASK_BLOCKS}");
        #[expect(
            deprecated,
            reason = "a scope cannot be passed through production code"
        )]
        generator::yield_with(Yielded::Parked(deadline));
    }

    pub(super) fn wait_for_lock(&self) {
        let now = Instant::now();
        if current().is_some() {
            return self.suspend(Some(now + LOCK_RETRY));
        }
        if self.blocked.locked().is_empty() {
            // Another test holds the lock of a real static.
            return std::thread::yield_now();
        }
        let earlier = LOCK_ATTEMPTS.get().filter(|(at, _)| *at == now);
        let attempts = earlier.map_or(0, |(_, attempts)| attempts + 1);
        LOCK_ATTEMPTS.set(Some((now, attempts)));
        assert!(attempts < LOCK_ATTEMPTS_MAX, "{TASK_BLOCKS}");
        // A task cannot be suspended, so the holder's disk operation ends early instead.
        IS_HURRIED.set(true);
        self.resume_all();
        IS_HURRIED.set(false);
    }

    /// Resumes each blocked thread once. Returns whether any has blocked again.
    fn resume_all(&self) -> bool {
        let blocked = std::mem::take(&mut *self.blocked.locked());
        let mut is_any_parked = false;
        for (id, (state, waker)) in blocked {
            let state = resume(state, &waker);
            is_any_parked |= matches!(state, State::Parked(..));
            waker.wake_by_ref();
            self.blocked.locked().insert(id, (state, waker));
        }
        is_any_parked
    }

    pub(super) fn is_killed(&self) -> bool {
        self.is_killed.load(Relaxed)
    }

    /// Unwinds the blocked threads, which releases their locks.
    pub(super) fn kill(&self) {
        self.is_killed.store(true, Relaxed);
        while self.resume_all() {}
        let polled = std::mem::take(&mut *self.blocked.locked());
        drop(polled);
    }
}

/// Returns a stack that polls `work` once.
fn stack_for(mut work: Work, waker: Waker) -> Stack {
    let poll = move || {
        let polled = work.as_mut().poll(&mut Context::from_waker(&waker));
        polled.is_pending().then_some(work)
    };
    // As on a real thread, a panic is printed and ends only this thread.
    let poll = || Yielded::Polled(catch_unwind(AssertUnwindSafe(poll)).unwrap_or(None));
    match SPARE_STACKS.with_borrow_mut(Vec::pop) {
        Some(mut stack) => {
            stack.init_code(poll);
            stack
        }
        None => Gn::new_opt(STACK_WORDS, poll),
    }
}

fn resume(state: State, waker: &Waker) -> State {
    let State::Parked(mut stack, _) = state else {
        return state;
    };
    let outer = CURRENT.replace(Some(waker.clone()));
    let yielded = stack.resume();
    CURRENT.set(outer);
    match yielded.expect("a parked stack has not finished") {
        Yielded::Parked(deadline) => State::Parked(stack, deadline),
        Yielded::Polled(work) => {
            SPARE_STACKS.with_borrow_mut(|spare| spare.push(stack));
            State::Polled(work)
        }
    }
}
