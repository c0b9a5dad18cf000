//! [`ActivityContext`].

use std::error::Error;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_resilience::IdempotencyKey;

use super::broadcaster::Broadcaster;
use super::{ActivityError, Reporter, encode_any, in_own_task};
use crate::entity::{DurableEntity, Entities, IntoKey};
use crate::protocol::broadcasts::{Item, encode_value};
use crate::protocol::{Report, Retrier, Saved, Steps};

const PROGRESS_BYTES_MAX: usize = 64 << 10;

/// The context of one attempt of an [activity](crate::Context::activity).
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// async fn charge(cx: ActivityContext, cents: u64) -> Result<String, ActivityError> {
///     if cx.attempt() == 1 {
///         return Err("the bank is busy".into());
///     }
///     Ok(format!("paid {cents} in attempt {}", cx.attempt()))
/// }
///
/// // In the command `Order::place`:
/// # fn place(cx: &mut Context<Order>) {
/// cx.activity("charge", charge, 500, OrderClient::charged);
/// # }
///
/// // In the program:
/// # fn main() { run_app(place, |mut app| Box::pin(async move {
/// app.activity("charge", charge)?;
/// let orders = app.entities::<Order>()?;
/// start(app).await?; // as shown for `App::child`
///
/// let order = orders.of(7);
/// order.place().await?;
/// let state = order.wait_until(|state| state.payment.is_some()).await?;
/// assert_eq!(state.payment, Some(Outcome::Done("paid 500 in attempt 2".to_owned())));
/// # Ok(()) })) }
/// ```
pub struct ActivityContext {
    pub(crate) reporter: Arc<Reporter>,
    broadcaster: Arc<tokio::sync::Mutex<Broadcaster>>,
    key: u128,
    retrier: Retrier,
    attempt: u32,
    failures: u32,
    pub(crate) saver: Arc<Saver>,
    writer: OnceLock<ProgressWriter>,
}

/// Writes the progress of one attempt.
pub(crate) struct Saver {
    pub(super) reporter: Arc<Reporter>,
    /// The progress of the earlier attempts.
    pub(super) earlier: Option<Bytes>,
    /// The number of the latest write.
    number: AtomicU64,
    /// The durable steps. They are read from the progress at the first step.
    pub(super) steps: Mutex<Option<Steps>>,
    /// It orders the writes of concurrent steps.
    pub(super) turn: tokio::sync::Mutex<()>,
}

/// The method with which an attempt writes its progress.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ProgressWriter {
    SaveProgress,
    Step,
}

/// The reason why an activity's progress cannot be saved or read.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ProgressError {
    /// The encoded progress exceeds the limit.
    TooLarge {
        /// The size of the encoded progress.
        bytes: usize,
        /// The limit, which is 64 KiB.
        bytes_max: usize,
    },
    /// The progress does not encode, or was saved as another type.
    Format(String),
}

impl fmt::Display for ProgressError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge { bytes, bytes_max } => write!(
                f,
                "the progress has {bytes} bytes, and the limit is {bytes_max}; save a position \
                 instead of the data"
            ),
            Self::Format(cause) => write!(f, "failed to encode or decode the progress: {cause}"),
        }
    }
}

impl Error for ProgressError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        match self {
            Self::TooLarge { .. } => None,
            Self::Format(_) => Some(&FormatMismatch),
        }
    }
}

/// The source of [`ProgressError::Format`]. A boxed `anyhow::Error` or `Failure` hides the type of
/// the error that it wraps, but not the type of that error's source.
#[derive(Debug, thiserror::Error)]
#[error("check the type of the progress")]
pub(super) struct FormatMismatch;

impl ActivityContext {
    pub(crate) fn new(
        reporter: Arc<Reporter>,
        key: u128,
        attempt: u32,
        failures: u32,
        saved: Option<Saved>,
    ) -> Self {
        let saver = Saver {
            reporter: reporter.clone(),
            number: AtomicU64::new(saved.as_ref().map_or(0, |progress| progress.step)),
            earlier: saved.map(|progress| progress.value),
            steps: Mutex::default(),
            turn: Default::default(),
        };
        Self {
            retrier: Retrier::of_activity(&reporter.started.entity, key),
            reporter,
            broadcaster: Arc::default(),
            saver: Arc::new(saver),
            writer: OnceLock::new(),
            key,
            attempt,
            failures,
        }
    }

    /// Returns the key that all attempts of this activity share, also after a crash or a restore.
    /// Pass it to the outside system, or to [a call](crate::Call::idempotency_key).
    #[must_use]
    pub fn idempotency_key(&self) -> IdempotencyKey {
        IdempotencyKey::new(self.key)
    }

    /// Returns the number of this attempt, starting at 1. After a crash, a number can repeat.
    #[must_use]
    pub fn attempt(&self) -> u32 {
        self.attempt
    }

    /// Returns the failed attempts since the last finished [step](Self::step) or new progress, as they
    /// count toward [`attempts_max`](crate::ActivityOptions::attempts_max).
    #[must_use]
    pub fn failures(&self) -> u32 {
        let has_advanced = self.reporter.has_advanced.load(Ordering::Relaxed);
        if has_advanced { 0 } else { self.failures }
    }

    /// Returns the client of an entity.
    ///
    /// Once the activity was cancelled or its entity was deleted, the function's calls fail with
    /// [`CallError::Rejected`](crate::CallError::Rejected). Calls from a spawned task are not checked.
    ///
    /// A call to another entity first asks the owner of the activity's entity whether the activity
    /// is pending. A call that has passed this check can still take effect after a cancellation. If
    /// that owner does not respond in time, the call is not sent, and its error is safe to retry.
    pub fn of<E: DurableEntity>(&self, key: impl IntoKey<E::Key>) -> E::Client {
        let shared = self.reporter.shared.clone();
        Entities::<E>::of_retrier(shared, Some(self.retrier)).of(key)
    }

    /// Returns the value of this type that was given to [`App::provide`](crate::App::provide).
    ///
    /// # Panics
    ///
    /// Panics if there is none, which fails the attempt.
    #[must_use]
    #[track_caller]
    pub fn resource<T: 'static>(&self) -> &T {
        self.reporter.shared.resource()
    }

    /// Returns the progress that the earlier attempts have last [saved](Self::save_progress).
    ///
    /// # Errors
    ///
    /// Fails if it does not decode as a `T`. If the function then panics, or returns this error with
    /// `?` or as the source of another one, the activity uses no attempt, and waits for a release
    /// that can decode its progress. An error that has only its text is an ordinary error.
    #[doc(alias = "heartbeat_details")]
    pub fn progress<T: DeserializeOwned>(&self) -> Result<Option<T>, ProgressError> {
        let decoded = self.saver.earlier.as_deref().map(cbor::decode).transpose();
        let decoded = decoded.map_err(|error| error.to_string());
        *self.reporter.undecodable.locked() = decoded.as_ref().err().cloned();
        decoded.map_err(ProgressError::Format)
    }

    /// Restarts the [heartbeat timeout](crate::ActivityOptions::heartbeat_timeout). It writes nothing.
    pub fn heartbeat(&self) {
        self.reporter.heartbeat.beat();
    }

    /// Saves a value for the next attempt, and waits until it is durable, also across a failover.
    /// This costs as much as a command of the entity. A new value resets the count of attempts.
    ///
    /// # Errors
    ///
    /// Fails if the value does not encode or has more than 64 KiB, or if the function has
    /// [steps](Self::step).
    pub fn save_progress<T: Serialize + DeserializeOwned>(
        &self,
        progress: &T,
    ) -> BoxFuture<'_, Result<(), ProgressError>> {
        let claimed = self.claim_progress(ProgressWriter::SaveProgress);
        self.saver.save(claimed.and_then(|()| encode_any(progress)))
    }

    /// Fails if the other method has been used, because each would overwrite the other's value.
    pub(super) fn claim_progress(&self, writer: ProgressWriter) -> Result<(), CodecError> {
        if *self.writer.get_or_init(|| writer) != writer {
            return Err("a function cannot use both step and save_progress".into());
        }
        Ok(())
    }

    /// Sends a value to the [subscribers](crate::Subscribe::broadcasts) of this activity's entity, for
    /// example a token of a model's answer. It writes nothing, and counts as a heartbeat.
    ///
    /// It never waits for a subscriber. If the entity's owner does not respond within a second, the
    /// value is dropped, and the subscribers get a gap.
    ///
    /// # Errors
    ///
    /// Fails permanently if the value does not encode, or has more than 64 KiB.
    pub fn broadcast(&self, value: &impl Serialize) -> BoxFuture<'_, Result<(), ActivityError>> {
        self.publish(encode_value(value))
    }

    fn publish(&self, item: Result<Item, String>) -> BoxFuture<'_, Result<(), ActivityError>> {
        Box::pin(async move {
            let item = item.map_err(ActivityError::permanent)?;
            self.heartbeat();

            let reporter = self.reporter.clone();
            let broadcaster = self.broadcaster.clone();
            let sending = async move { broadcaster.lock().await.send(&reporter, item).await };
            in_own_task(self.reporter.heartbeat.excuse(Box::pin(sending))).await;
            Ok(())
        })
    }
}

/// Returns encoded progress, unless it cannot be stored.
fn checked(encoded: Result<Bytes, CodecError>) -> Result<Bytes, ProgressError> {
    let value = encoded.map_err(|error| ProgressError::Format(error.to_string()))?;
    if value.len() > PROGRESS_BYTES_MAX {
        return Err(ProgressError::TooLarge {
            bytes: value.len(),
            bytes_max: PROGRESS_BYTES_MAX,
        });
    }
    Ok(value)
}

impl Saver {
    pub(super) fn save(
        &self,
        encoded: Result<Bytes, CodecError>,
    ) -> BoxFuture<'_, Result<(), ProgressError>> {
        Box::pin(async move {
            let value = checked(encoded)?;
            let step = self.number.fetch_add(1, Ordering::Relaxed) + 1;
            let is_new = self.earlier.as_ref() != Some(&value);
            let at_ms = Some(now_ms());

            self.reporter.heartbeat.beat();
            let report = Report::Progress(Saved { step, value, at_ms });
            let reporting = Box::pin(self.reporter.report(&report));
            self.reporter.heartbeat.excuse(reporting).await;
            self.reporter.heartbeat.beat();
            self.reporter
                .has_advanced
                .fetch_or(is_new, Ordering::Relaxed);
            self.reporter.run.clear_error();
            Ok(())
        })
    }
}

impl fmt::Debug for ActivityContext {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ActivityContext")
            .field("key", &self.idempotency_key())
            .field("attempt", &self.attempt)
            .finish_non_exhaustive()
    }
}
