//! The queue of alerts, and the thread that sends them in order.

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

/// The capacity of the queue.
const QUEUE_MAX: usize = 256;

/// A sender that posts alerts to a URL, in the format of Alertmanager's webhooks.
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
/// A failed delivery is retried for ten minutes, and up to 256 alerts are queued in the meantime.
/// Dropped alerts are [counted](Self::counts) and logged. After the webhook is dropped, its thread
/// sends the queued alerts until one fails, and then exits.
///
/// HTTPS trusts Mozilla's roots and those of the system, or of `SSL_CERT_FILE` and `SSL_CERT_DIR`.
/// Logs and errors show only the scheme, host and port of the URL.
#[cfg(feature = "webhook")]
pub struct Webhook {
    /// The queue of encoded alerts.
    orders: Sender<Vec<u8>>,
    /// Disconnects when the webhook is dropped, which interrupts a backoff.
    _alive: Sender<()>,
    service: String,
    counts: Arc<Counts>,
}

/// Delivery counters of a [`Webhook`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[cfg(feature = "webhook")]
pub struct WebhookCounts {
    /// Alerts that the server accepted.
    pub sent: u64,
    /// Retries.
    pub repeated: u64,
    /// Alerts that were rejected, failed for ten minutes, or did not fit in the queue.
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
#[cfg(feature = "webhook")]
pub enum WebhookError {
    /// The address is not an HTTP or HTTPS URL. The text omits parts that may be credentials.
    #[error("cannot send alerts to {0}: use a URL like https://pager.internal/hooks/shop")]
    Address(String),
    /// The sender thread could not be started.
    #[error("failed to start the thread that sends alerts: {0}")]
    Thread(std::io::Error),
}

impl Webhook {
    /// Starts a thread that sends this service's alerts to an `http://` or `https://` URL.
    ///
    /// # Errors
    ///
    /// Returns an error if the URL is invalid or the thread cannot start. The server is not
    /// contacted.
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

    /// Queues an alert without blocking.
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

    /// Returns the delivery counters.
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
            // Only `next` decides whether a status is a success, so every response gets an `error`
            // text.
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
                    // Unlike a sleep, this wait ends as soon as the webhook is dropped.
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
