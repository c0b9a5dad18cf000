//! Waits for something outside of the system, such as an actor on another node.
//!
//! The detector cannot follow these waits. The code that can [inspects](Inspected) an actor to learn
//! its external waits, and continues the search from there. It ends one of them if it finds a cycle.

use std::{
    any::Any,
    collections::BTreeMap,
    fmt,
    future::Future,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
};

use tokio::sync::oneshot;
use treewarden_base::{env::PerProcess, sync::MutexExt};

use super::{Registration, Target};
use crate::{
    System,
    actor::reference::ActorRef,
    message::scope::{self, Waiter},
};

/// What a wait is for. Only the crates that report and inspect it know its type.
pub type Subject = Arc<dyn Any + Send + Sync>;

/// Describes a wait. It is called only if the wait is reported.
pub trait Describe: Sync {
    /// Returns what the wait is for.
    fn subject(&self) -> Subject;
}

/// The value that a wait receives when a search ends it.
pub type Ending = Box<dyn Any + Send>;

/// The external waits of the process. A link belongs to no system, so its waits cannot be kept in one.
static WAITS: PerProcess<Mutex<BTreeMap<Key, Entry>>> = PerProcess::new(Mutex::default);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    waiter: Waiter,
    number: u64,
}

struct Entry {
    subject: Subject,
    /// `None` once the wait was ended.
    end: Option<oneshot::Sender<Ending>>,
}

/// One wait of a handler or a task. Inspections see it from its report until it is dropped.
#[derive(Debug, Default)]
pub struct ExternalWait(Option<Box<Reported>>);

#[derive(Debug)]
struct Reported {
    key: Key,
    ended: oneshot::Receiver<Ending>,
}

impl ExternalWait {
    /// Reports the wait, unless it is reported already or the calling code belongs to no actor.
    #[cold]
    pub fn report(&mut self, describe: &dyn Describe) {
        static REPORTED: AtomicU64 = AtomicU64::new(0);
        // The host of a guest keeps running while the guest waits.
        let waiter = scope::waiter().filter(|_| !scope::is_guest());
        let (None, Some(waiter)) = (&self.0, waiter) else {
            return;
        };

        let number = REPORTED.fetch_add(1, Ordering::Relaxed);
        let key = Key { waiter, number };
        let (end, ended) = oneshot::channel();
        let entry = Entry {
            subject: describe.subject(),
            end: Some(end),
        };
        WAITS.get().locked().insert(key, entry);
        self.0 = Some(Box::new(Reported { key, ended }));
    }

    /// Returns the value with which a search has ended the wait. It is then no longer reported.
    pub fn poll_ended(&mut self, cx: &mut Context<'_>) -> Poll<Ending> {
        let Some(reported) = &mut self.0 else {
            return Poll::Pending;
        };
        let ending = std::task::ready!(Pin::new(&mut reported.ended).poll(cx));
        self.0 = None;
        Poll::Ready(ending.expect("the entry keeps its sender until it uses it"))
    }
}

impl Drop for Reported {
    fn drop(&mut self) {
        // The entry is dropped after the lock, because that wakes the waiter.
        let _entry = WAITS.get().locked().remove(&self.key);
    }
}

/// A future that counts as an external wait while it is pending.
pub struct Reporting<'a, F> {
    future: F,
    describe: &'a dyn Describe,
    wait: ExternalWait,
}

impl<'a, F> Reporting<'a, F> {
    /// Wraps `future`, which is reported if its actor is probed.
    pub fn new(future: F, describe: &'a dyn Describe) -> Self {
        Self {
            future,
            describe,
            wait: ExternalWait::default(),
        }
    }
}

impl<F: Future + Unpin> Future for Reporting<'_, F> {
    type Output = F::Output;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = &mut *self;
        let polled = Pin::new(&mut this.future).poll(cx);
        if polled.is_pending() && scope::is_probed() {
            this.wait.report(this.describe);
        }
        polled
    }
}

impl<F> fmt::Debug for Reporting<'_, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reporting").finish_non_exhaustive()
    }
}

/// An actor of any message type, as a search for cycles sees it.
#[derive(Clone)]
pub struct Inspected(Arc<dyn Target>);

impl Inspected {
    /// Returns the view of `actor`.
    #[must_use]
    pub fn of<M: Send + 'static>(actor: &ActorRef<M>) -> Self {
        Self(actor.cell.clone())
    }

    /// Returns the path of the actor.
    #[must_use]
    pub fn path(&self) -> Arc<str> {
        self.0.core().path()
    }

    /// Returns a number that no other actor has while this one exists.
    #[must_use]
    pub fn identity(&self) -> usize {
        self.0.address()
    }

    /// Returns whether local senders wait for capacity in the actor's mailbox.
    #[must_use]
    pub fn has_waiting_senders(&self) -> bool {
        self.0.has_waiting_senders()
    }

    /// Records that the external waits of this actor lead to `other`, so that the detector can end a
    /// cycle through both. That holds while this actor has taken exactly `handled` messages.
    pub fn wait_indirectly_for(&self, other: &Self, handled: u64) -> IndirectWait {
        IndirectWait {
            registration: Registration::indirect(self.0.clone(), other.0.clone(), handled),
        }
    }

    /// Returns the number of messages that the actor has taken.
    #[must_use]
    pub fn handled(&self) -> u64 {
        self.0.core().handled()
    }

    /// Returns the external waits of the actor's handler, and of the local actors and tasks that it
    /// waits for.
    ///
    /// All of those are probed, so the next call also returns the waits that are not reported yet.
    #[must_use]
    pub fn external_waits(&self) -> Vec<FoundWait> {
        let detector = self.0.core().system.deadlock_detector();
        let waiters = detector.probe_from(&*self.0);

        let waits = WAITS.get();
        let waits = waits.locked();
        let mut found = Vec::new();
        for range in waiters {
            let key = |waiter, number| Key { waiter, number };
            for (key, entry) in waits.range(key(*range.start(), 0)..=key(*range.end(), u64::MAX)) {
                found.push(FoundWait {
                    key: *key,
                    subject: entry.subject.clone(),
                });
            }
        }
        found
    }
}

/// Returns the actors of `system` for whose mailboxes local senders have recently waited.
#[must_use]
pub fn with_waiting_senders(system: &System) -> Vec<Inspected> {
    let watched = system.deadlock_detector().watched();
    watched.into_iter().map(Inspected).collect()
}

/// Keeps the result of [`Inspected::wait_indirectly_for`] in the detector until it is dropped.
#[must_use]
pub struct IndirectWait {
    registration: Registration,
}

impl IndirectWait {
    /// Returns whether the detector has ended a cycle through this wait.
    #[must_use]
    pub fn was_in_broken_cycle(&self) -> bool {
        self.registration.was_in_broken_cycle()
    }
}

impl fmt::Debug for IndirectWait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IndirectWait").finish_non_exhaustive()
    }
}

impl fmt::Debug for Inspected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Inspected({})", self.path())
    }
}

/// An external wait that an inspection has found. It may be over by now.
#[derive(Debug)]
pub struct FoundWait {
    key: Key,
    /// What the wait is for.
    pub subject: Subject,
}

impl FoundWait {
    /// Passes `ending` to the waiter. Does nothing if the wait is over, or was ended before.
    pub fn end(&self, ending: Ending) {
        let all = WAITS.get();
        let mut waits = all.locked();
        let end = waits.get_mut(&self.key).and_then(|entry| entry.end.take());
        drop(waits);
        if let Some(end) = end {
            let _ = end.send(ending);
        }
    }
}
