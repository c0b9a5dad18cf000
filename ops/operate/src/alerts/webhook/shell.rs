//! The queue of alerts, and the thread that sends them, one after the other.

use std::{
    fmt,
    ops::ControlFlow,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use ureq::{Agent, http::Uri};

use super::{
    super::Notice,
    delivery::{Answer, Next, next},
    payload::payload,
};
use crate::client::{FailureLog, SecretUrl, client, describe};

/// So many alerts may wait.
const QUEUE_MAX: usize = 256;

/// Sends alerts with POST to an address, in the format of Alertmanager's webhooks.
///
/// ```no_run
/// # async fn run(operate: treewarden_operate::Operate) -> Result<(), Box<dyn std::error::Error>> {
/// use treewarden_operate::alerts::Webhook;
///
/// let webhook = Webhook::start("shop", "https://pager.internal/hooks/shop")?;
/// operate.watch_alerts(|notice| webhook.send(notice)).await;
/// # Ok(()) }
/// ```
///
/// What cannot be sent is tried again for ten minutes, and then given up; 256 alerts may wait meanwhile. What is dropped is
/// [counted](Self::counts) and logged. The thread ends when this is dropped; what waits then is dropped.
pub struct Webhook {
    /// None of them blocks the one who tells.
    orders: Sender<Vec<u8>>,
    /// Disconnects when the webhook is dropped, which interrupts a backoff.
    _alive: Sender<()>,
    service: String,
    counts: Arc<Counts>,
}

/// What became of the alerts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WebhookCounts {
    /// Taken by the other side.
    pub sent: u64,
    /// Attempts that were made again.
    pub repeated: u64,
    /// Refused, given up after ten minutes, or too many at a time.
    pub dropped: u64,
}

#[derive(Debug, Default)]
struct Counts {
    sent: AtomicU64,
    repeated: AtomicU64,
    dropped: AtomicU64,
}

/// An error from [`Webhook::start`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WebhookError {
    /// The address is not an HTTP or HTTPS URL. The text omits parts that may be credentials.
    #[error("cannot send alerts to {0}: use a URL like https://pager.internal/hooks/shop")]
    Address(String),
    /// The sender thread could not be started.
    #[error("failed to start the thread that sends alerts: {0}")]
    Thread(std::io::Error),
}

impl Webhook {
    /// Sends the alerts of this service to `address`, which begins with `http://` or `https://`.
    ///
    /// # Errors
    ///
    /// [`WebhookError`]. Whether somebody is there is not looked at.
    pub fn start(service: impl Into<String>, address: &str) -> Result<Self, WebhookError> {
        let url = SecretUrl::new(address);
        let address = url
            .expose()
            .ok_or_else(|| WebhookError::Address(url.to_string()))?;
        let (alive, dropped) = bounded(0);
        let (orders, taken) = bounded(QUEUE_MAX);
        let counts = Arc::new(Counts::default());
        let mut sender = Sending {
            address,
            client: client(Duration::from_secs(10), &[]),
            log: FailureLog::new("alerts", url),
            dropped,
            taken,
            counts: counts.clone(),
        };
        let thread = thread::Builder::new().name("treewarden-alerts".to_owned());
        let started = thread.spawn(move || sender.send_all());
        started.map_err(WebhookError::Thread)?;
        Ok(Self {
            orders,
            _alive: alive,
            service: service.into(),
            counts,
        })
    }

    /// Puts an alert into the queue, without blocking.
    pub fn send(&self, notice: Notice) {
        if self
            .orders
            .try_send(payload(&self.service, &notice))
            .is_err()
        {
            self.counts.dropped.fetch_add(1, Ordering::Relaxed);
            tracing::error!(
                alert = notice.rule,
                "dropped an alert because the webhook queue is full"
            );
        }
    }

    /// What became of the alerts so far.
    #[must_use]
    pub fn counts(&self) -> WebhookCounts {
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed);
        WebhookCounts {
            sent: read(&self.counts.sent),
            repeated: read(&self.counts.repeated),
            dropped: read(&self.counts.dropped),
        }
    }
}

impl fmt::Debug for Webhook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Webhook")
            .field("service", &self.service)
            .field("counts", &self.counts())
            .finish_non_exhaustive()
    }
}

struct Sending {
    address: Uri,
    client: Agent,
    log: FailureLog,
    dropped: Receiver<()>,
    taken: Receiver<Vec<u8>>,
    counts: Arc<Counts>,
}

impl Sending {
    fn send_all(&mut self) {
        while let Ok(payload) = self.taken.recv() {
            if self.send(&payload).is_break() {
                let alerts = 1 + self.taken.len();
                tracing::error!(
                    alerts,
                    "the webhook was dropped before its alerts were delivered"
                );
                return;
            }
        }
    }

    /// Delivers one alert, with retries. Breaks if the webhook is dropped while a retry is due.
    fn send(&mut self, payload: &[u8]) -> ControlFlow<()> {
        let began = Instant::now();
        for attempt in 1.. {
            let post = self.client.post(self.address.clone());
            let (answer, error) = match post.content_type("application/json").send(payload) {
                Ok(response) => {
                    let status = response.status();
                    (
                        Answer::Status(status.as_u16()),
                        format!("the server responded with {status}"),
                    )
                }
                Err(error) => (Answer::None, describe(&error)),
            };
            let next = next(answer, attempt, began.elapsed());
            self.log.record((next != Next::Done).then_some(&error));
            match next {
                Next::Done => {
                    self.counts.sent.fetch_add(1, Ordering::Relaxed);
                    break;
                }
                Next::Again(pause) => {
                    self.counts.repeated.fetch_add(1, Ordering::Relaxed);
                    if self.dropped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                        return ControlFlow::Break(());
                    }
                }
                Next::GiveUp => {
                    self.counts.dropped.fetch_add(1, Ordering::Relaxed);
                    tracing::error!(
                        error,
                        attempt,
                        "dropped an alert that the webhook did not accept"
                    );
                    break;
                }
            }
        }
        ControlFlow::Continue(())
    }
}
