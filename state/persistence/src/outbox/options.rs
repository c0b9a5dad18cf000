//! [`SenderOptions`]: how an outbox is emptied.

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

/// How the messages of an outbox are delivered.
#[derive(Clone, Debug)]
#[must_use = "options do nothing until a child is made with them"]
pub struct SenderOptions {
    pub(super) rules: Rules,
    pub(super) timeout: Duration,
    pub(super) breaker: Option<Arc<Breaker>>,
}

impl SenderOptions {
    /// 32 messages at once, 30 s for each attempt, 100 attempts with waits from 1 s to 10 minutes (half a day altogether), no breaker, no budget.
    pub fn new() -> Self {
        let backoff = BackoffConfig::default()
            .first(Duration::from_secs(1))
            .cap(Duration::from_secs(600))
            .jitter(Jitter::Equal)
            .build();
        Self {
            rules: Rules {
                concurrency: 32,
                attempts_max: 100,
                memory: 16 << 20,
                backoff: backoff.expect("the defaults are within their bounds"),
                budget: None,
            },
            timeout: Duration::from_secs(30),
            breaker: None,
        }
    }

    /// So many messages are under way at once, at most; at least 1. A crash can repeat as many.
    ///
    /// After a start, and after the breaker was open, it is one, and one more after each success.
    pub fn concurrency(mut self, at_once: usize) -> Self {
        self.rules.concurrency = at_once.max(1);
        self
    }

    /// After so many failed attempts a message becomes a dead letter; at least 1. They are counted across restarts.
    pub fn attempts_max(mut self, attempts: u32) -> Self {
        self.rules.attempts_max = attempts.max(1);
        self
    }

    /// Messages are kept in memory up to so many bytes altogether; the others are read from the disk when it is their turn. Default: 16 MiB.
    pub fn memory(mut self, bytes: usize) -> Self {
        self.rules.memory = bytes;
        self
    }

    /// The waits between the attempts of a message.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.rules.backoff = backoff;
        self
    }

    /// An attempt that takes longer is dropped, and has failed.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Retries need leave from this budget, which may be shared with others who call the same service. Without leave a message waits longer;
    /// that counts as no attempt.
    pub fn budget(mut self, budget: Arc<Budget>) -> Self {
        self.rules.budget = Some(budget);
        self
    }

    /// While this breaker is open, everything in the outbox waits; that counts as no attempt. For an outbox with several receivers, guard the
    /// calls in your function instead, with a breaker for each.
    pub fn breaker(mut self, breaker: Arc<Breaker>) -> Self {
        self.breaker = Some(breaker);
        self
    }

    /// The sender, as a child. `deliver` makes one attempt.
    ///
    /// An outbox has one sender: a second one fails to start. When it is told to stop, it begins nothing new, and waits for what is under way;
    /// what the [`Shutdown`](treewarden_supervisor::Shutdown) of the child cuts off is delivered again, with the same key.
    pub fn child<T, F, Fut>(self, id: impl Into<Arc<str>>, outbox: &Outbox<T>, deliver: F) -> Child
    where
        T: Stored + Send + 'static,
        F: Fn(Delivery<T>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<(), NotDelivered>> + Send + 'static,
    {
        let (outbox, deliver) = (outbox.clone(), Arc::new(deliver));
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
    /// The sender with the [defaults](SenderOptions::new), as a child. `deliver` makes one attempt.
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
