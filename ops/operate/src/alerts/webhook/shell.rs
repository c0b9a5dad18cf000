//! The queue of alerts, and the thread that sends them, one after the other.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use crossbeam_channel::{Receiver, Sender, bounded};
use ureq::{Agent, http::Uri};

use super::{
    super::Notice,
    delivery::{Answer, Next, next},
    payload::payload,
};
use crate::client::client;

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

/// Why alerts cannot be sent.
#[derive(Debug)]
#[non_exhaustive]
pub enum WebhookError {
    /// No address like `https://pager.internal/hooks/shop`.
    Address(String),
    /// No thread could be started.
    Thread(std::io::Error),
}

impl fmt::Display for WebhookError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => write!(
                f,
                "alerts cannot be sent to {address:?}: give an address as https://pager.internal/hooks/shop"
            ),
            Self::Thread(error) => write!(f, "no thread for alerts: {error}"),
        }
    }
}

impl std::error::Error for WebhookError {}

impl Webhook {
    /// Sends the alerts of this service to `address`, which begins with `http://` or `https://`.
    ///
    /// # Errors
    ///
    /// [`WebhookError`]. Whether somebody is there is not looked at.
    pub fn start(service: impl Into<String>, address: &str) -> Result<Self, WebhookError> {
        let parsed = address.parse::<Uri>().ok();
        let parsed = parsed.filter(|uri| {
            matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some()
        });
        let address = parsed.ok_or_else(|| WebhookError::Address(address.to_owned()))?;
        let (orders, taken) = bounded(QUEUE_MAX);
        let counts = Arc::new(Counts::default());
        let sender = Sending {
            address,
            client: client(Duration::from_secs(10)),
            taken,
            counts: counts.clone(),
        };
        let thread = thread::Builder::new().name("treewarden-alerts".to_owned());
        let started = thread.spawn(move || sender.send_all());
        started.map_err(WebhookError::Thread)?;
        Ok(Self {
            orders,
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
            tracing::error!(alert = notice.rule, "an alert was not sent: too many wait");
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
    taken: Receiver<Vec<u8>>,
    counts: Arc<Counts>,
}

impl Sending {
    fn send_all(&self) {
        while let Ok(payload) = self.taken.recv() {
            self.send(&payload);
        }
    }

    fn send(&self, payload: &[u8]) {
        let began = Instant::now();
        for attempt in 1.. {
            let post = self.client.post(self.address.clone());
            let answer = post
                .header("content-type", "application/json")
                .send(payload);
            let answer = match &answer {
                Ok(answer) => Answer::Status(answer.status().as_u16()),
                Err(_) => Answer::None,
            };
            match next(answer, attempt, began.elapsed()) {
                Next::Done => {
                    self.counts.sent.fetch_add(1, Ordering::Relaxed);
                    return;
                }
                Next::Again(pause) => {
                    self.counts.repeated.fetch_add(1, Ordering::Relaxed);
                    thread::sleep(pause);
                }
                Next::GiveUp => {
                    self.counts.dropped.fetch_add(1, Ordering::Relaxed);
                    tracing::error!(
                        ?answer,
                        attempt,
                        "an alert was not taken by its address, and is given up"
                    );
                    return;
                }
            }
        }
    }
}
