//! [`hold()`] and [`Held`], which drive the state machine.
//!
//! The machine is behind a lock, and every query checks the clock first. The end of a lease
//! therefore does not depend on the renewal task, which may be stuck in a request.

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
use treewarden_base::task::erased;

use super::machine::{Change, End, Machine, Next, TTL_LEAST};

/// Timers stop while the machine is suspended, so every wait checks the clock at this interval.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Waits until `owner` acquires the lease `name`, and then renews it in the background.
///
/// The lease is renewed after each third of `ttl`, until the guard is released or dropped, or the
/// lease is lost. Errors are logged and retried.
///
/// Each concurrent caller needs its own `owner`, such as a node name with a process ID. Two callers
/// with the same name both get the lease.
///
/// # Choosing the TTL
///
/// Make `ttl` at least four times as long as the work takes to stop, because its last quarter is
/// reserved for stopping. After the holder crashes, other owners wait for up to `ttl`. The holder
/// survives a provider outage that is shorter than a quarter of `ttl`. A `ttl` below 100 ms is
/// raised to 100 ms.
///
/// # Cancel safety
///
/// This function is cancel safe. However, a request in flight may still acquire the lease, which is
/// then unavailable to other owners for `ttl`.
///
/// # Panics
///
/// Panics outside a tokio runtime with timers enabled.
pub async fn hold(
    lease: Arc<dyn Lease>,
    name: impl Into<String>,
    owner: impl Into<String>,
    ttl: Duration,
) -> Held {
    let mut machine = Machine::new(ttl);

    // With some providers, a repeated request would only queue behind the slow one, so the machine
    // gets longer timeouts.
    if lease.awaits_slow_requests() {
        machine.await_slow_requests();
    }
    let shared = Arc::new(Shared {
        lease,
        name: name.into(),
        owner: owner.into(),
        // The machine applies the same minimum, and the provider must get the TTL that it assumes.
        ttl: ttl.max(TTL_LEAST),
        start: Moment::now(),
        machine: Mutex::new(machine),
        news: watch::Sender::new(()),
    });

    // The caller's future does the waiting, so cancelling it leaves no task behind.
    let mut log = Log::default();
    let token = loop {
        match shared.step(&mut log).await {
            Change::Began(token) => break token,
            // Only a lease that has begun can end, so `Ended` does not occur here.
            Change::None | Change::Ended(_) => {}
        }
    };

    let task = tokio::spawn(erased(renew(shared.clone())));
    Held {
        shared,
        token,
        task,
    }
}

/// A guard for a lease that is being renewed. See [`hold()`].
///
/// **Dropping the guard does not release the lease**, because the work may still be running. It
/// stops the renewals, so the lease expires. Call [`release`](Self::release) after the work has
/// stopped, so that the next owner need not wait.
#[must_use = "dropping the guard stops the renewals"]
pub struct Held {
    shared: Arc<Shared>,
    token: Token,
    task: JoinHandle<()>,
}

impl Held {
    /// Returns the fencing token. A resource must reject tokens below the highest one it has seen.
    #[must_use]
    pub fn token(&self) -> Token {
        self.token
    }

    /// Returns whether the work may continue.
    ///
    /// This reads two clocks and sends no request. Call it before each effect that no fencing token
    /// protects.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.shared.look().is_none()
    }

    /// Waits until the work must stop, and returns the reason.
    ///
    /// That is a quarter of the TTL before another owner can acquire the lease, or immediately if
    /// one already has. This method is cancel safe.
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

    /// Returns the minimum time until another owner can acquire the lease if it is not renewed.
    ///
    /// The work must have stopped completely by then.
    #[must_use]
    pub fn time_left(&self) -> Duration {
        let lapses_at = self.shared.machine.locked().lapses_at();
        lapses_at.saturating_sub(self.shared.now())
    }

    /// Waits until another owner can acquire the lease. Kill any work that is still running then.
    ///
    /// This is later than [`ended`](Self::ended). This method is cancel safe.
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

    /// Releases the lease, so that another owner can acquire it immediately.
    ///
    /// Call it only **after the work has stopped**. It takes less than the TTL. If the future is
    /// dropped, the lease expires instead.
    ///
    /// # Errors
    ///
    /// Returns an error if the release is not confirmed, in which case the lease expires. It never
    /// returns [`LeaseError::Held`], because releasing another owner's lease has no effect.
    pub async fn release(mut self) -> Result<(), LeaseError> {
        self.shared.machine.locked().close();
        self.shared.news.send_replace(());
        // A renewal in flight would acquire the lease again.
        if let Err(error) = (&mut self.task).await {
            tracing::debug!(lease = self.shared.name, %error, "the renewal task of a lease has failed");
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
            Ok(()) => tracing::debug!(lease = name, owner, %token, "released a lease"),
            Err(error) => {
                tracing::warn!(lease = name, owner, %token, %error, "failed to release a lease; it will expire");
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
    /// Signals each change of the machine.
    news: watch::Sender<()>,
}

impl Shared {
    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    /// Checks the clock, and returns why the lease has ended if it has.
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
        tracing::warn!(lease = self.name, owner = self.owner, %end, "lost a lease; its work must stop");
        self.news.send_replace(());
    }

    async fn wait(&self, news: &mut watch::Receiver<()>, at: Duration) {
        let pause = at.saturating_sub(self.now()).min(CHECK_INTERVAL);
        tokio::select! {
            // This cannot fail, because `self` owns the sender.
            _ = news.changed() => {}
            () = sleep(pause) => {}
        }
    }

    /// Executes the machine's next command.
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
                tracing::info!(lease = self.name, owner = self.owner, %token, "acquired a lease");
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
        why: format!("no answer within {limit:?}"),
    }
}

/// Logs the outcome of a request only when its kind changes.
#[derive(Default)]
struct Log(Option<LeaseError>);

impl Log {
    fn note(&mut self, shared: &Shared, answer: &Result<Token, LeaseError>) {
        let error = answer.as_ref().err();
        if self.0.as_ref().map(discriminant) == error.map(discriminant) {
            return;
        }
        let lease = &shared.name;
        let owner = &shared.owner;
        match (&self.0, error) {
            (_, Some(LeaseError::Held)) => {
                tracing::info!(lease, owner, "waiting for a lease");
            }
            (_, Some(error)) => {
                tracing::warn!(lease, owner, %error, "a lease request failed; retrying");
            }
            (Some(LeaseError::Held) | None, None) => {}
            (Some(_), None) => {
                tracing::info!(lease, owner, "the lease provider is available again")
            }
        }
        self.0 = error.cloned();
    }
}
