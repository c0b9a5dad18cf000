//! [`Probe`]: an actor that a test controls.

use std::{fmt, future::Future, sync::Arc, time::Duration};

use tokio::{sync::mpsc, time::Instant};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Recipient, System};

use crate::call_site::{CallSite, deadline, in_time, shown};

/// An actor that records its messages for a test to inspect.
///
/// Give its [`actor_ref`](Self::actor_ref) or a [`recipient`](Self::recipient) to the code under
/// test. To answer an ask, take its message and use the [`Reply`](treewarden_runtime::Reply) in it.
///
/// An expectation that is not met in time panics, and reports the line of the test and the messages
/// that arrived instead. Timeouts use tokio's clock, so they elapse instantly when it is paused.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::{Reply, System};
/// use treewarden_testkit::Probe;
///
/// const SECOND: Duration = Duration::from_secs(1);
///
/// #[derive(Debug)]
/// enum Store {
///     Put(u64),
///     Get(Reply<u64>),
/// }
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() {
/// let system = System::new("test");
/// let mut store = Probe::spawn(&system, "store");
///
/// // The code under test would do this:
/// let user = store.actor_ref();
/// let asking = tokio::spawn(async move {
///     user.tell(Store::Put(7)).await.unwrap();
///     user.ask(Store::Get).await
/// });
///
/// store.expect_where(SECOND, |msg| matches!(msg, Store::Put(7))).await;
/// let reply = store
///     .expect_map(SECOND, |msg| match msg {
///         Store::Get(reply) => Ok(reply),
///         other => Err(other),
///     })
///     .await;
/// reply.send(7);
/// assert_eq!(asking.await.unwrap(), Ok(7));
/// store.expect_nothing(SECOND).await;
/// # }
/// ```
#[doc(alias = "TestProbe")]
pub struct Probe<M> {
    reference: ActorRef<M>,
    inbox: mpsc::UnboundedReceiver<M>,
}

struct Inlet<M>(mpsc::UnboundedSender<M>);

impl<M: Send + 'static> Actor for Inlet<M> {
    type Msg = M;
    type Error = Failure;

    async fn handle(&mut self, message: M, cx: &mut Context<Self>) -> Result<(), Failure> {
        if self.0.send(message).is_err() {
            // The probe was dropped. Stop its actor, so that senders get an error.
            cx.stop();
        }
        Ok(())
    }
}

impl<M: Send + 'static> Probe<M> {
    /// Spawns a named probe, whose path is `/name`.
    ///
    /// # Panics
    ///
    /// Panics if the name is taken, or outside a tokio runtime.
    #[track_caller]
    pub fn spawn(system: &System, name: impl Into<Arc<str>>) -> Self {
        let (sender, inbox) = mpsc::unbounded_channel();
        match system.spawn_named(name, Inlet(sender)) {
            Ok(reference) => Self { reference, inbox },
            Err(error) => panic!("{error}"),
        }
    }

    /// Spawns a probe without a name.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime.
    #[track_caller]
    pub fn nameless(system: &System) -> Self {
        let (sender, inbox) = mpsc::unbounded_channel();
        let reference = system.spawn(Inlet(sender));
        Self { reference, inbox }
    }

    /// Returns a reference to the probe's actor.
    pub fn actor_ref(&self) -> ActorRef<M> {
        self.reference.clone()
    }

    /// Returns a recipient that converts a `T` into the probe's message type.
    pub fn recipient<T: Send + 'static>(&self) -> Recipient<T>
    where
        M: From<T>,
    {
        self.reference.recipient()
    }

    /// Takes the next message without waiting, if there is one.
    pub fn take(&mut self) -> Option<M> {
        self.inbox.try_recv().ok()
    }
}

impl<M: fmt::Debug + Send + 'static> Probe<M> {
    /// Waits for the next message.
    ///
    /// # Panics
    ///
    /// Panics if no message arrives `within` this time.
    #[track_caller]
    pub fn expect(&mut self, within: Duration) -> impl Future<Output = M> {
        let call_site = CallSite::here();
        async move {
            match self.next(within).await {
                Some(message) => message,
                None => call_site.fail(
                    &self.failed(format_args!("got no message within {within:?}")),
                    &[],
                ),
            }
        }
    }

    /// Waits for the next message for which `fits` returns `true`. Earlier messages are skipped.
    ///
    /// # Panics
    ///
    /// Panics if no matching message arrives `within` this time.
    #[track_caller]
    pub fn expect_where(
        &mut self,
        within: Duration,
        mut fits: impl FnMut(&M) -> bool,
    ) -> impl Future<Output = M> {
        self.expect_map(within, move |message| {
            if fits(&message) {
                Ok(message)
            } else {
                Err(message)
            }
        })
    }

    /// Returns the value that `part` extracts from the next message that it accepts. `part` returns
    /// an unwanted message as an error, and that message is skipped.
    ///
    /// # Panics
    ///
    /// Panics if no matching message arrives `within` this time.
    #[track_caller]
    pub fn expect_map<T>(
        &mut self,
        within: Duration,
        mut part: impl FnMut(M) -> Result<T, M>,
    ) -> impl Future<Output = T> {
        let call_site = CallSite::here();
        async move {
            let deadline = deadline(within);
            let mut passed_over = Vec::new();
            while let Some(message) = self.next(deadline - Instant::now()).await {
                match part(message) {
                    Ok(wanted) => return wanted,
                    Err(message) => passed_over.push(shown(&message)),
                }
            }
            let what = self.failed(format_args!("got no message that fits within {within:?}"));
            call_site.fail(&what, &passed_over)
        }
    }

    /// Asserts that exactly these messages arrive, in this order.
    ///
    /// # Panics
    ///
    /// Panics if a different message arrives, or if not all arrive `within` this time.
    #[track_caller]
    pub fn expect_in_order(
        &mut self,
        within: Duration,
        wanted: impl IntoIterator<Item = M>,
    ) -> impl Future<Output = ()>
    where
        M: PartialEq,
    {
        let call_site = CallSite::here();
        async move {
            let deadline = deadline(within);
            let mut seen = Vec::new();
            for (number, wanted) in wanted.into_iter().enumerate() {
                let message = self.next(deadline - Instant::now()).await;
                seen.extend(message.as_ref().map(shown));
                if message.as_ref() != Some(&wanted) {
                    let what = format_args!(
                        "got something else than {wanted:?} as message {} of a series, or nothing within {within:?}",
                        number + 1
                    );
                    call_site.fail(&self.failed(what), &seen);
                }
            }
        }
    }

    /// Asserts that no message arrives during this time.
    ///
    /// # Panics
    ///
    /// Panics if a message arrives.
    #[track_caller]
    pub fn expect_nothing(&mut self, during: Duration) -> impl Future<Output = ()> {
        let call_site = CallSite::here();
        async move {
            if let Some(message) = self.next(during).await {
                let what = self.failed(format_args!("got a message where none was expected"));
                call_site.fail(&what, &[shown(&message)]);
            }
        }
    }

    async fn next(&mut self, within: Duration) -> Option<M> {
        in_time(within, self.inbox.recv()).await.flatten()
    }

    fn failed(&self, what: fmt::Arguments<'_>) -> String {
        format!("the probe {} {what}", self.reference.path())
    }
}

impl<M> fmt::Debug for Probe<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Probe")
            .field("path", &self.reference.path())
            .field("waiting", &self.inbox.len())
            .finish()
    }
}
