//! [`Timers`]: the timers of one actor, and the task that tells it when they are due.

use std::fmt;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};
use treewarden_base::task::erased;
use treewarden_runtime::{ActorId, ActorRef};

use super::error::TimersError;
use super::pending::journal_of;
use super::schedule::{Firing, Now, Schedule};
use crate::store::timer_owners::LoadedTimers;
use crate::{Journal, Store};
use treewarden_base::{clock, sync::MutexExt};

/// The name of the journal's events. Each event has all timers, so only the last one is needed.
pub(super) const TIMERS: &str = "timers";
pub(super) const VERSION: u32 = 1;

/// The durable timers of one persistent actor. The actor keeps this value in a field, and uses it
/// through its [`Effects`](crate::actor::Effects).
pub struct Timers<M> {
    pub(super) journal: Journal,
    pub(super) shared: Arc<Shared>,
    actor: ActorRef<M>,
    owner: ActorId,
    message: fn(Due) -> M,
    wall_clock: fn() -> SystemTime,
    task: Option<Task>,
}

#[derive(Debug, Default)]
pub(super) struct Shared {
    schedule: Mutex<Schedule>,
    pub(super) changed: Notify,
    /// The approximate sequence number up to which the journal's events are deleted.
    pub(super) deleted: AtomicU64,
}

/// Aborts the task when the timers are dropped, which happens at the end of the incarnation.
struct Task(JoinHandle<()>);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// The notification that a timer may be due. Pass it to
/// [`Effects::due`](crate::actor::Effects::due).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use = "the timer has not fired before it is given to `Effects::due`"]
pub struct Due {
    pub(super) id: u64,
}

/// A timer that has fired.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fired {
    /// The name of the timer.
    pub name: Arc<str>,
    /// When the timer was due. If several ticks were due, this is the first one.
    pub due: SystemTime,
    /// How late the timer fired. After a restart, this includes the time for which the process was
    /// down.
    pub late_by: Duration,
    /// The number of further ticks of a periodic timer that were also due. They do not fire
    /// separately.
    pub missed: u64,
}

impl<M: Send + 'static> Timers<M> {
    /// Loads the timers of the actor `name`. Call it in the actor's factory. When a timer is due,
    /// `actor` receives the result of `message`.
    ///
    /// Two actors with the same name would overwrite each other's timers. `store` must be the store
    /// of the actor, because its timers are written in one transaction with its events.
    ///
    /// # Errors
    ///
    /// Fails if the timers cannot be read. Return the error, so that the actor does not start
    /// without its timers.
    pub async fn load(
        store: &Store,
        name: &str,
        actor: ActorRef<M>,
        message: fn(Due) -> M,
    ) -> Result<Self, TimersError> {
        Self::load_by(clock::now, store, name, actor, message).await
    }

    /// Loads the timers like [`load`](Self::load), with another wall clock for simulations. The
    /// clock determines how long the process was down.
    ///
    /// # Errors
    ///
    /// See [`load`](Self::load).
    pub async fn load_by(
        wall_clock: fn() -> SystemTime,
        store: &Store,
        name: &str,
        actor: ActorRef<M>,
        message: fn(Due) -> M,
    ) -> Result<Self, TimersError> {
        // An earlier incarnation may have appends in flight, so wait for their outcome first.
        store.transaction().commit().await?;

        let journal = store.journal(journal_of(name));
        let mut timers = Self {
            journal,
            shared: Arc::default(),
            owner: actor.id(),
            actor,
            message,
            wall_clock,
            task: None,
        };
        let owners = &store.inner.timer_owners;
        owners.add(timers.owner, timers.shared.clone());

        // Each event has all timers, so only the last one is read.
        let last = timers.journal.last_sequence();

        // A sequence number of 0 means that the journal has never had an event.
        if last > 0 {
            let mut replay = timers.journal.replay(last..=last);
            let events = replay.next().await?;
            let event = events.and_then(|events| events.iter().next());
            let event = event.filter(|event| (event.name, event.version) == (TIMERS, VERSION));

            // Incarnations count from 1. Every restart of the actor is treated as a crash, which
            // delays the first timers.
            let is_after_crash = timers.actor.incarnation() > 1;
            let schedule = event
                .and_then(|event| Schedule::decode(event.payload, timers.now(), is_after_crash));

            let unknown = || {
                let journal = timers.journal.name();
                format!("event {last} of journal {journal:?} is of another version of this program")
            };
            *timers.shared.schedule() =
                schedule.ok_or_else(|| TimersError::Unreadable(unknown().into()))?;
            // If there are timers, this starts the task that notifies the actor when they are due.
            timers.changed();
        }
        Ok(timers)
    }

    /// Returns the names and due times of the timers that are set.
    #[must_use]
    pub fn pending(&self) -> Vec<(Arc<str>, SystemTime)> {
        let schedule = self.shared.schedule();
        let pending = schedule.iter();
        pending
            .map(|(name, due_ms)| (name.clone(), time(due_ms)))
            .collect()
    }

    pub(super) fn now(&self) -> Now {
        let since = (self.wall_clock)().duration_since(UNIX_EPOCH);
        Now {
            at: Instant::now().into_std(),
            wall_ms: since.map_or(0, |since| since.as_millis() as u64),
        }
    }

    /// Wakes the task to check the timers again. The task is started with the first timer.
    pub(super) fn changed(&mut self) {
        if self.task.is_some() {
            self.shared.changed.notify_one();
        } else if !self.shared.schedule().is_empty() {
            let shared = self.shared.clone();
            let actor = self.actor.clone();
            let notifying = notify_when_due(shared, actor, self.message);
            self.task = Some(Task(tokio::spawn(erased(notifying))));
        }
    }
}

impl<M> Drop for Timers<M> {
    fn drop(&mut self) {
        let owners = &self.journal.store().inner.timer_owners;
        owners.remove(self.owner, &*self.shared);
    }
}

impl LoadedTimers for Shared {
    fn is_any_set(&self) -> bool {
        !self.schedule().is_empty()
    }
}

impl Shared {
    pub(super) fn schedule(&self) -> MutexGuard<'_, Schedule> {
        self.schedule.locked()
    }
}

impl From<Firing> for Fired {
    fn from(firing: Firing) -> Self {
        Self {
            name: firing.name,
            due: time(firing.due_ms),
            late_by: firing.late_by,
            missed: firing.missed,
        }
    }
}

/// Notifies the actor of due timers until its address is gone.
async fn notify_when_due<M: Send + 'static>(
    shared: Arc<Shared>,
    actor: ActorRef<M>,
    message: fn(Due) -> M,
) {
    loop {
        let (due, next) = shared.schedule().offer(Instant::now().into_std());
        for id in due {
            if actor.tell(message(Due { id })).await.is_err() && actor.is_gone() {
                return;
            }
        }
        let mut changed = pin!(shared.changed.notified());
        let mut time = next.map(|next| Box::pin(sleep_until(Instant::from_std(next))));
        poll_fn(|cx| {
            let is_time = time
                .as_mut()
                .is_some_and(|time| time.as_mut().poll(cx).is_ready());
            if is_time {
                std::task::Poll::Ready(())
            } else {
                changed.as_mut().poll(cx)
            }
        })
        .await;
    }
}

fn time(ms: u64) -> SystemTime {
    let time = UNIX_EPOCH.checked_add(Duration::from_millis(ms));
    time.unwrap_or(UNIX_EPOCH)
}

impl<M> fmt::Debug for Timers<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Timers({})", self.journal.name())
    }
}
