//! [`hold()`] and [`Held`]: the shell around the machine.
//!
//! The machine is behind a lock, and everybody who wants to know something lets it look at the clock first. So the end of a lease does not depend on the
//! task that renews it, which may hang in a request.

use std::fmt;
use std::mem::discriminant;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use treewarden_base::clock::Moment;
use treewarden_base::lease::{Lease, LeaseError, Token};
use treewarden_base::sync::MutexExt;

use super::machine::{Change, End, Machine, Next, TTL_LEAST};

/// Timers stand still while the machine is suspended. So nobody sleeps longer without a look at the clock.
const LOOK_AT_LEAST: Duration = Duration::from_secs(1);

/// Waits until `owner` has the lease `name`, and holds it from then on: it is renewed at a third of `ttl`, until the guard is released or dropped, or the
/// lease is over.
///
/// `owner` is to be somebody who asks once at a time: a process and a number, for instance. Who asks twice under one name is granted the lease twice.
///
/// **Choose `ttl`** at least four times as long as the work takes to stop: of that time the last quarter is left for it. It is also how long others
/// wait when the holder has died. An outage of whoever grants the lease is not noticed if it is shorter than a quarter of it. Less than 100 ms are taken for
/// 100 ms.
///
/// What it waits for is in the log. Cancel safe; but a request that is under way may take the lease, and then nobody has it for `ttl`.
///
/// # Panics
///
/// Outside a tokio runtime with time.
pub async fn hold(
    lease: Arc<dyn Lease>,
    name: impl Into<String>,
    owner: impl Into<String>,
    ttl: Duration,
) -> Held {
    let shared = Arc::new(Shared {
        lease,
        name: name.into(),
        owner: owner.into(),
        ttl: ttl.max(TTL_LEAST),
        start: Moment::now(),
        machine: Mutex::new(Machine::new(ttl)),
        news: watch::Sender::new(()),
    });
    let mut log = Log::default();
    loop {
        match shared.step(&mut log).await {
            Change::Began(token) => {
                let task = tokio::spawn(renew(shared.clone()));
                return Held {
                    shared,
                    token,
                    task,
                };
            }
            Change::None | Change::Ended(_) => {}
        }
    }
}

/// A lease that is held. See [`hold()`].
///
/// **Dropping it does not release it**, since the work may still run: it is renewed no more, and ends by itself. [Release](Self::release) it when the work
/// has ended, so that the next one need not wait.
#[must_use = "a lease that is dropped is renewed no more"]
pub struct Held {
    shared: Arc<Shared>,
    token: Token,
    task: JoinHandle<()>,
}

impl Held {
    /// For whatever guards a resource: it refuses tokens that are lower than one that it has seen.
    #[must_use]
    pub fn token(&self) -> Token {
        self.token
    }

    /// Whether the work may go on. It costs a look at two clocks: ask before each effect that no token guards.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.shared.look().is_none()
    }

    /// Resolves when the work has to stop, with the reason: a quarter of the ttl before the lease can be somebody else's, or at once when it is already.
    /// Cancel safe.
    pub async fn ended(&self) -> End {
        loop {
            let mut news = self.shared.news.subscribe();
            if let Some(end) = self.shared.look() {
                return end;
            }
            let at = self.shared.machine.locked().ends_at();
            self.shared.wait(&mut news, at).await;
        }
    }

    /// How long it takes at least until the lease can be somebody else's, if it is not renewed. Nothing of the work may be left by then.
    #[must_use]
    pub fn time_left(&self) -> Duration {
        let lapses_at = self.shared.machine.locked().lapses_at();
        lapses_at.saturating_sub(self.shared.now())
    }

    /// Resolves when the lease can be somebody else's: the moment to kill what did not stop. Later than [`ended`](Self::ended). Cancel safe.
    pub async fn lapsed(&self) {
        loop {
            let mut news = self.shared.news.subscribe();
            let at = self.shared.machine.locked().lapses_at();
            if at <= self.shared.now() {
                return;
            }
            self.shared.wait(&mut news, at).await;
        }
    }

    /// Gives the lease back, **after the work has ended**, so that somebody else can have it at once. Takes less than the ttl. If it is dropped
    /// before it is done, the lease ends by itself.
    ///
    /// # Errors
    ///
    /// It may not have been given back, and then ends by itself. [`LeaseError::Held`] does not come: nothing happens to a lease that others have.
    pub async fn release(mut self) -> Result<(), LeaseError> {
        self.shared.machine.locked().close();
        self.shared.news.send_replace(());
        // A renewal that is under way would take it again.
        if let Err(error) = (&mut self.task).await {
            tracing::debug!(lease = self.shared.name, %error, "the task that renewed a lease had ended");
        }
        let Shared {
            lease,
            name,
            owner,
            ttl,
            ..
        } = &*self.shared;
        let latest = self.shared.machine.locked().latest();
        let token = latest.unwrap_or(self.token);
        let released = timeout(*ttl / 2, lease.release(name, owner, token)).await;
        let released = released.unwrap_or_else(|_| Err(no_answer(*ttl / 2)));
        match &released {
            Ok(()) => tracing::debug!(lease = name, owner, %token, "gave a lease back"),
            Err(error) => {
                tracing::warn!(lease = name, owner, %token, %error, "a lease was not given back, and ends by itself");
            }
        }
        released
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl fmt::Debug for Held {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Held")
            .field("name", &self.shared.name)
            .field("owner", &self.shared.owner)
            .field("token", &self.token)
            .field("is_held", &self.is_held())
            .finish_non_exhaustive()
    }
}

struct Shared {
    lease: Arc<dyn Lease>,
    name: String,
    owner: String,
    ttl: Duration,
    start: Moment,
    machine: Mutex<Machine>,
    /// Something about the lease has changed.
    news: watch::Sender<()>,
}

impl Shared {
    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    /// Why the lease has ended, if it has.
    fn look(&self) -> Option<End> {
        let mut machine = self.machine.locked();
        let noticed = machine.look(self.now());
        let ended = machine.ended();
        drop(machine);
        if let Some(end) = noticed {
            self.say_ended(end);
        }
        ended
    }

    fn say_ended(&self, end: End) {
        tracing::warn!(lease = self.name, owner = self.owner, %end, "a lease is over: its work stops");
        self.news.send_replace(());
    }

    async fn wait(&self, news: &mut watch::Receiver<()>, at: Duration) {
        let pause = at.saturating_sub(self.now()).min(LOOK_AT_LEAST);
        tokio::select! {
            // The sender is in this very struct.
            _ = news.changed() => {}
            () = sleep(pause) => {}
        }
    }

    /// Does what the machine says next.
    async fn step(&self, log: &mut Log) -> Change {
        let mut news = self.news.subscribe();
        let next = self.machine.locked().next(self.now());
        let limit = match next {
            Next::Ask(limit) => limit,
            Next::Sleep(pause) => {
                self.wait(&mut news, self.now() + pause).await;
                return Change::None;
            }
            Next::Done => return Change::None,
        };
        let asked = timeout(limit, self.lease.acquire(&self.name, &self.owner, self.ttl));
        let answer = asked.await.unwrap_or_else(|_| Err(no_answer(limit)));
        let change = {
            let mut machine = self.machine.locked();
            machine.answered(self.now(), answer.as_ref().copied())
        };
        log.note(self, &answer);
        match change {
            Change::None => {}
            Change::Began(token) => {
                tracing::info!(lease = self.name, owner = self.owner, %token, "has a lease");
            }
            Change::Ended(end) => self.say_ended(end),
        }
        self.news.send_replace(());
        change
    }

    fn is_done(&self) -> bool {
        self.machine.locked().is_done()
    }
}

async fn renew(shared: Arc<Shared>) {
    let mut log = Log::default();
    while !shared.is_done() {
        shared.step(&mut log).await;
    }
}

fn no_answer(limit: Duration) -> LeaseError {
    LeaseError::Unknown {
        why: format!("there was no answer within {limit:?}"),
    }
}

/// Says what is waited for, once each time that it is something else.
#[derive(Default)]
struct Log(Option<LeaseError>);

impl Log {
    fn note(&mut self, shared: &Shared, answer: &Result<Token, LeaseError>) {
        let error = answer.as_ref().err();
        if self.0.as_ref().map(discriminant) == error.map(discriminant) {
            return;
        }
        let (lease, owner) = (&shared.name, &shared.owner);
        match (&self.0, error) {
            (_, Some(error @ LeaseError::Held)) => {
                tracing::info!(lease, owner, %error, "waits for a lease");
            }
            (_, Some(error)) => {
                tracing::warn!(lease, owner, %error, "has no answer about a lease, and asks again and again");
            }
            (Some(LeaseError::Held) | None, None) => {}
            (Some(_), None) => tracing::info!(lease, owner, "is answered about a lease again"),
        }
        self.0 = error.cloned();
    }
}
