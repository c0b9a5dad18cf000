//! Expectations for actor exits and dead letters.

use std::{fmt, future::Future, time::Duration};

use tokio::{
    sync::broadcast::{Receiver, error::RecvError},
    time::Instant,
};
use treewarden_base::plural::counted;
use treewarden_runtime::{ActorRef, DeadLetter, DeadLetterReason, ExitReason, System};

use crate::call_site::{CallSite, deadline, in_time, shown};

/// Waits for the next exit at this address, and returns its reason. If the address is already gone,
/// returns the last exit reason.
///
/// The call itself creates the monitor, so the actor may exit between the call and the await.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::{Actor, Context, ExitReason, Failure, System};
/// use treewarden_testkit::expect_end;
///
/// struct Fragile;
///
/// impl Actor for Fragile {
///     type Msg = ();
///     type Error = Failure;
///
///     async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
///         Err(Failure::msg("it broke"))
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() {
/// let actor = System::new("test").spawn(Fragile);
/// let end = expect_end(&actor, Duration::from_secs(1));
/// actor.tell(()).await.unwrap();
/// assert_eq!(end.await.to_string(), "failed: it broke");
/// # }
/// ```
///
/// # Panics
///
/// Panics if the actor does not exit `within` this time, counted from the await.
#[track_caller]
pub fn expect_end<M: Send + 'static>(
    subject: &ActorRef<M>,
    within: Duration,
) -> impl Future<Output = ExitReason> + use<M> {
    let call_site = CallSite::here();
    let mut monitor = subject.monitor();
    let subject = subject.clone();
    async move {
        match in_time(within, monitor.next()).await.flatten() {
            Some(event) => event.reason().clone(),
            None => {
                let path = subject.path();
                let state = subject.state().kind();
                let queued = counted(subject.queue_depth() as u64, "message", "messages");
                call_site.fail(
                    &format!(
                        "{path} did not end within {within:?}; it is {state}, with {queued} queued"
                    ),
                    &[],
                )
            }
        }
    }
}

/// A probe that receives the dead letters of a system from its creation on.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::{DeadLetterReason, System};
/// use treewarden_testkit::{DeadLetterProbe, Probe};
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() {
/// let system = System::new("test");
/// let mut dead = DeadLetterProbe::new(&system);
/// let actor = Probe::spawn(&system, "actor").actor_ref();
/// actor.tell("never handled").await.unwrap();
/// actor.kill();
///
/// let letter = dead.expect(Duration::from_secs(1), DeadLetterReason::Gone).await;
/// assert_eq!(&*letter.path, "/actor");
/// # }
/// ```
pub struct DeadLetterProbe {
    feed: Receiver<DeadLetter>,
}

impl DeadLetterProbe {
    /// Creates a probe for future dead letters.
    pub fn new(system: &System) -> Self {
        Self {
            feed: system.dead_letters().subscribe(),
        }
    }

    /// Returns the next dead letter with this reason, and skips all others.
    ///
    /// # Panics
    ///
    /// Panics if no such dead letter occurs `within` this time.
    #[track_caller]
    pub fn expect(
        &mut self,
        within: Duration,
        reason: DeadLetterReason,
    ) -> impl Future<Output = DeadLetter> {
        let call_site = CallSite::here();
        async move {
            let deadline = deadline(within);
            let mut passed_over = Vec::new();
            while let Some(letter) = self.next(deadline - Instant::now()).await {
                if letter.reason == reason {
                    return letter;
                }
                passed_over.push(shown(&letter));
            }
            call_site.fail(
                &format!("no dead letter with the reason {reason} within {within:?}"),
                &passed_over,
            )
        }
    }

    /// Asserts that no dead letter occurs during this time, for any reason.
    ///
    /// # Panics
    ///
    /// Panics if a dead letter occurs.
    #[track_caller]
    pub fn expect_nothing(&mut self, during: Duration) -> impl Future<Output = ()> {
        let call_site = CallSite::here();
        async move {
            if let Some(letter) = self.next(during).await {
                call_site.fail("a dead letter where none was expected", &[shown(&letter)]);
            }
        }
    }

    async fn next(&mut self, within: Duration) -> Option<DeadLetter> {
        let next = async {
            loop {
                match self.feed.recv().await {
                    Ok(letter) => return Some(letter),
                    // Only dead letters older than the newest 1024 are missed.
                    Err(RecvError::Lagged(_)) => {}
                    Err(RecvError::Closed) => return None,
                }
            }
        };
        in_time(within, next).await.flatten()
    }
}

impl fmt::Debug for DeadLetterProbe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DeadLetterProbe")
            .field("waiting", &self.feed.len())
            .finish()
    }
}

/// Runs all tasks that are ready, and the timers of the next millisecond.
///
/// A paused clock advances only when all tasks are idle. With a paused clock, this function
/// therefore returns when the system is idle.
pub async fn settle() {
    tokio::time::sleep(Duration::from_millis(1)).await;
}
