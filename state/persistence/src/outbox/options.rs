//! [`SenderOptions`]: the configuration of an outbox's sender.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use treewarden_resilience::backoff::{Backoff, BackoffConfig, Jitter};
use treewarden_resilience::breaker::Breaker;
use treewarden_resilience::budget::Budget;
use treewarden_supervisor::Child;

use super::delivery::{Delivery, NotDelivered};
use super::outbox::Outbox;
use super::queue::Rules;
use super::sender::Sender;
use crate::actor::Stored;

/// The configuration of the sender that delivers the messages of an outbox.
#[derive(Clone, Debug)]
#[must_use = "options do nothing until a child is made with them"]
pub struct SenderOptions {
    pub(super) rules: Rules,
    pub(super) timeout: Duration,
    pub(super) breaker: Option<Arc<Breaker>>,
}

impl SenderOptions {
    /// Creates the default options.
    ///
    /// The sender delivers 32 messages at once, with a timeout of 30 seconds per attempt. It makes
    /// 100 attempts with a backoff from 1 second to 10 minutes, which takes about half a day. An
    /// ordered message is retried without a limit, so that no later one passes it. The sender has no
    /// circuit breaker and no retry budget.
    pub fn new() -> Self {
        let backoff = BackoffConfig::default()
            .first(Duration::from_secs(1))
            .cap(Duration::from_secs(600))
            .jitter(Jitter::Equal)
            .build();
        Self {
            rules: Rules {
                concurrency: 32,
                attempts_max: None,
                memory: 16 << 20,
                backoff: backoff.expect("the defaults are within their bounds"),
                budget: None,
            },
            timeout: Duration::from_secs(30),
            breaker: None,
        }
    }

    /// Sets the maximum number of messages in flight, at least 1. A crash can cause as many
    /// duplicates.
    ///
    /// After a start, and after the breaker was open, the sender begins with one message and allows
    /// one more after each success.
    pub fn concurrency(mut self, at_once: usize) -> Self {
        self.rules.concurrency = at_once.max(1);
        self
    }

    /// Sets the number of failed attempts, at least 1, after which a message becomes a dead letter.
    /// Attempts are counted across restarts. This limit also applies to ordered messages, which the
    /// later ones then pass.
    pub fn attempts_max(mut self, attempts: u32) -> Self {
        self.rules.attempts_max = Some(attempts.max(1));
        self
    }

    /// Sets how many bytes of messages are kept in memory. The other messages are read from the
    /// store when they are needed. The default is 16 MiB.
    pub fn memory(mut self, bytes: usize) -> Self {
        self.rules.memory = bytes;
        self
    }

    /// Sets the delays between the attempts for one message.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.rules.backoff = backoff;
        self
    }

    /// Sets the time after which an attempt is cancelled and counts as failed.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Limits retries with a budget, which other callers of the same service may share. If the
    /// budget is exhausted, a message waits longer. That does not count as an attempt.
    pub fn budget(mut self, budget: Arc<Budget>) -> Self {
        self.rules.budget = Some(budget);
        self
    }

    /// Pauses the whole outbox while this circuit breaker is open. That does not count as an
    /// attempt.
    ///
    /// If the outbox has several receivers, use one breaker per receiver inside your function
    /// instead.
    pub fn breaker(mut self, breaker: Arc<Breaker>) -> Self {
        self.breaker = Some(breaker);
        self
    }

    /// Creates the sender as a child. Each call of `deliver` is one attempt.
    ///
    /// An outbox can have only one sender, and a second one fails to start. When the sender is told
    /// to stop, it starts no new attempts and waits for those in flight. An attempt that the
    /// child's [`Shutdown`](treewarden_supervisor::Shutdown) cancels is repeated later with the
    /// same key.
    pub fn child<T, F, Fut>(self, id: impl Into<Arc<str>>, outbox: &Outbox<T>, deliver: F) -> Child
    where
        T: Stored + Send + 'static,
        F: Fn(Delivery<T>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), NotDelivered>> + Send + 'static,
    {
        let outbox = outbox.clone();
        let deliver = Arc::new(deliver);
        Child::task(id, move |context| {
            Sender::run(outbox.clone(), self.clone(), deliver.clone(), context)
        })
    }
}

impl Default for SenderOptions {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Stored + Send + 'static> Outbox<T> {
    /// Creates the sender as a child, with the [default options](SenderOptions::new). Each call of
    /// `deliver` is one attempt.
    pub fn sender<F, Fut>(&self, id: impl Into<Arc<str>>, deliver: F) -> Child
    where
        F: Fn(Delivery<T>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), NotDelivered>> + Send + 'static,
    {
        SenderOptions::new().child(id, self, deliver)
    }
}

/// The error for a second sender of one outbox.
#[derive(Debug, thiserror::Error)]
#[error("{0:?} has a sender already; this one did not start")]
pub(super) struct HasSender(pub(super) Arc<str>);
