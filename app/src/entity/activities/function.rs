//! The functions of activities, and their registration.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fmt;
use std::iter::successors;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::{Semaphore, watch};
use treewarden_operate::keys;
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_persistence::outbox::SenderOptions;
use treewarden_persistence::outbox::plumbing::Rules;
use treewarden_runtime::{Failure, MetricFamily};

use super::{ActivityContext, ActivityOptions, CONCURRENCY, FormatMismatch};
use crate::base::{AppError, Gauge, check_name};
use crate::entity::NodeSlots;
use crate::protocol::entered::Convert;
use crate::protocol::exact::from_json;
use crate::protocol::{ActivityStage, Outcome, PAYLOAD_BYTES_MAX, QueueKind, StoredHolds};
use crate::tables::{OutcomeCounts, rules_for_a_range};

const UNREPORTED_BYTES: usize = 64 << 20;

/// An `async fn(ActivityContext, I) -> Result<T, E>`, which makes one attempt of an
/// [activity](crate::Context::activity).
///
/// `I` and `T` are stored like the arguments of a command. `E` is an [`ActivityError`], or anything
/// that converts into one, such as `anyhow::Error`.
#[diagnostic::on_unimplemented(
    message = "this is not an activity function for the input `{I}`",
    note = "write `async fn name(cx: ActivityContext, input: Input) -> Result<Output, ActivityError>`",
    note = "the output must implement `Serialize` and `Deserialize`, and the future must be `Send`"
)]
pub trait ActivityFn<I>: Copy + Send + Sync + 'static {
    /// The value in [`Outcome::Done`].
    type Output: Serialize + DeserializeOwned;

    /// Calls the function.
    fn attempt(
        self,
        cx: ActivityContext,
        input: I,
    ) -> impl Future<Output = Result<Self::Output, ActivityError>> + Send;
}

impl<I, T, E, F, Fut> ActivityFn<I> for F
where
    I: Send,
    T: Serialize + DeserializeOwned,
    E: Into<ActivityError>,
    F: Fn(ActivityContext, I) -> Fut + Copy + Send + Sync + 'static,
    Fut: Future<Output = Result<T, E>> + Send,
{
    type Output = T;

    async fn attempt(self, cx: ActivityContext, input: I) -> Result<T, ActivityError> {
        self(cx, input).await.map_err(Into::into)
    }
}

/// The error of one attempt of an activity.
///
/// With `?`, a standard error, a boxed one, an `anyhow::Error`, a `Failure` or a string converts
/// into an error that is retried. A permanent `Failure` stays permanent. This type does not
/// implement `Error`, because that would conflict with the conversion.
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// async fn charge(_cx: ActivityContext, _cents: u64) -> Result<String, ActivityError> {
///     Err(ActivityError::permanent("the card has expired"))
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
/// assert!(matches!(state.payment, Some(Outcome::Failed(_))));
/// # Ok(()) })) }
/// ```
#[derive(Debug)]
pub struct ActivityError {
    pub(crate) cause: String,
    pub(crate) is_permanent: bool,
    pub(crate) retry_after: Option<Duration>,
    /// Whether a [`ProgressError::Format`](crate::ProgressError::Format) has caused it.
    pub(crate) is_format_error: bool,
}

impl ActivityError {
    /// Creates an error that is retried.
    pub fn transient(cause: impl fmt::Display) -> Self {
        Self {
            cause: format!("{cause:#}"),
            is_permanent: false,
            retry_after: None,
            is_format_error: false,
        }
    }

    /// Creates an error that ends the activity with [`Outcome::Failed`] at once.
    #[doc(alias = "TerminalError", alias = "non_retryable")]
    pub fn permanent(cause: impl fmt::Display) -> Self {
        Self {
            is_permanent: true,
            ..Self::transient(cause)
        }
    }

    /// Returns whether this error ends the activity without a retry.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.is_permanent
    }

    /// Adds a delay that the outside system has requested, of at most one day, to the backoff.
    /// The attempt then does not count toward [`ActivityOptions::attempts_max`].
    #[must_use]
    pub fn retry_after(mut self, wait: Duration) -> Self {
        self.retry_after = Some(wait);
        self
    }
}

impl<E: Into<Box<dyn Error + Send + Sync>>> From<E> for ActivityError {
    fn from(error: E) -> Self {
        let error: Box<dyn Error + Send + Sync> = error.into();
        let is_format_error = has_format_mismatch(&*error);
        let failure = Failure::boxed(error);
        Self {
            is_format_error,
            is_permanent: failure.is_permanent(),
            ..Self::transient(&failure)
        }
    }
}

fn has_format_mismatch(error: &dyn Error) -> bool {
    successors(error.source(), |&cause| cause.source()).any(|cause| cause.is::<FormatMismatch>())
}

impl fmt::Display for ActivityError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)
    }
}

/// Encodes a value, and checks that it decodes as the same value.
pub(crate) fn encode_any<T: Serialize + DeserializeOwned>(value: &T) -> Result<Bytes, CodecError> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes)?;
    cbor::internal::decode_same::<T, _>(value, &bytes)?;
    Ok(bytes.into())
}

/// Encodes an input or an outcome. The error continues a sentence about the value.
pub(crate) fn encode<T: Serialize + DeserializeOwned>(value: &T) -> Result<Bytes, String> {
    match encode_any(value) {
        Ok(bytes) if bytes.len() <= PAYLOAD_BYTES_MAX => Ok(bytes),
        Ok(bytes) => Err(format!(
            "has {} bytes; the limit is {PAYLOAD_BYTES_MAX}",
            bytes.len()
        )),
        Err(error) => Err(format!("cannot be stored: {error}")),
    }
}

/// An attempt, which returns the encoded outcome.
pub(crate) type Calling = BoxFuture<'static, Result<Bytes, ActivityError>>;
/// Decodes an input, and prepares an attempt.
type Call = Box<dyn Fn(ActivityContext, &[u8]) -> Result<Calling, CodecError> + Send + Sync>;

/// What depends on the types of a function, apart from its call.
#[derive(Clone, Copy)]
pub(crate) struct Signature {
    type_id: TypeId,
    pub(crate) check_input: fn(&[u8]) -> Result<(), CodecError>,
    pub(crate) outcome_of_json: Convert,
}

/// Returns the encoded [`Outcome::Done`] of a result that an operator has entered.
pub(crate) fn outcome_of_json<T: Serialize + DeserializeOwned>(
    json: &str,
) -> Result<Vec<u8>, CodecError> {
    let outcome = encode(&Outcome::Done(from_json::<T>(json)?));
    Ok(outcome.map_err(|cause| format!("it {cause}"))?.into())
}

/// A registered function, with its state on this node.
pub(crate) struct Function {
    pub(crate) queue: Arc<str>,
    /// A bulk operation has none.
    pub(crate) signature: Option<Signature>,
    pub(crate) options: ActivityOptions,
    pub(crate) call: Call,
    pub(crate) slots: NodeSlots,
    /// The only slot in which an attempt waits for a permit. The functions of a rate limit share it.
    pub(crate) rate_turn: Arc<NodeSlots>,
    /// A node requests one slot of the cluster at a time.
    pub(crate) requesting: Arc<tokio::sync::Mutex<()>>,
    /// One permit for each byte of the results that can be set aside.
    pub(crate) unreported: Arc<Semaphore>,
    pub(crate) running: Gauge,
    /// The keys of the activities that have an attempt on this node.
    pub(crate) attempted: watch::Sender<BTreeSet<u128>>,
    pub(crate) failures: AtomicU64,
    outcomes: OutcomeCounts,
}

impl Function {
    /// Returns its own queue, and those of its aliases.
    pub(crate) fn queues(&self) -> impl Iterator<Item = Arc<str>> {
        let aliases = self.options.aliases.iter();
        let queues = aliases.map(|alias| QueueKind::Activity.queue(alias));
        queues.chain([self.queue.clone()])
    }

    /// Returns whether an operator has paused any of its names.
    pub(crate) fn is_paused(&self, holds: &StoredHolds) -> bool {
        self.queues().any(|queue| holds.paused.contains(&*queue))
    }

    pub(crate) fn name(&self) -> &str {
        QueueKind::parse(&self.queue).map_or("", |parsed| parsed.1)
    }
}

/// The functions by the names of their queues.
#[derive(Default)]
pub(crate) struct Functions(BTreeMap<Arc<str>, Function>);

impl Functions {
    pub(crate) fn named(&self, queue: &str) -> Option<&Function> {
        let has_queue = |function: &&Function| function.queues().any(|own| *own == *queue);
        self.0
            .get(queue)
            .or_else(|| self.0.values().find(has_queue))
    }

    /// Returns the name of the pause that holds a queue. It is the queue's own name if that is
    /// paused, and otherwise another name of the same function.
    pub(crate) fn pause_of(&self, queue: &str, holds: &StoredHolds) -> Option<Arc<str>> {
        if holds.paused.contains(queue) {
            return Some(queue.into());
        }
        let mut names = self.named(queue)?.queues();
        names.find(|name| holds.paused.contains(&**name))
    }

    pub(crate) fn of_type(&self, type_id: TypeId) -> Option<&Function> {
        self.0
            .values()
            .find(|function| function.signature.is_some_and(|own| own.type_id == type_id))
    }

    pub(super) fn bulk(&self, name: &str) -> Option<&Function> {
        self.named(&QueueKind::Activity.queue(name))
            .filter(|function| function.signature.is_none())
    }

    /// Returns each queue with the rules of one range's share of it. It never gives up, because
    /// the last attempt reports its failure. Its spare slots are for results that wait for an
    /// entity.
    pub(crate) fn queues(&self) -> impl Iterator<Item = (Arc<str>, Rules)> {
        self.0.values().flat_map(|function| {
            let options = &function.options;
            let sender = SenderOptions::new()
                .attempts_max(u32::MAX)
                .backoff(options.backoff);
            let sender = sender.concurrency(options.node_concurrency() + CONCURRENCY);
            function
                .queues()
                .map(move |queue| (queue, rules_for_a_range(&sender)))
        })
    }

    pub(crate) fn outcomes(&self) -> BTreeMap<Arc<str>, OutcomeCounts> {
        let mut counts = BTreeMap::new();
        for function in self.0.values() {
            for queue in function.queues() {
                counts.insert(queue, function.outcomes.clone());
            }
        }
        counts
    }

    pub(crate) fn metrics(&self, app: &str) -> [MetricFamily; 3] {
        let mut running = MetricFamily::gauge(
            keys::app_queue::ACTIVITY_RUNNING,
            "Attempts of activities that are running.",
        );
        let mut failures = MetricFamily::counter(
            "app_activity_failed_attempts_total",
            "Attempts of activities that have failed, panicked or timed out.",
        );
        let mut outcomes = MetricFamily::counter(
            keys::app_queue::ACTIVITY_OUTCOMES,
            "Outcomes of activities that their entities have handled.",
        );
        let label = |(label, value): (&'static str, &str)| (label, value.to_owned().into());
        let read = |count: &AtomicU64| count.load(Ordering::Relaxed) as f64;
        for function in self.0.values() {
            let app = (keys::app_queue::APP, app);
            let queue = (keys::app_queue::QUEUE, &*function.queue);
            running.push([app, queue].map(label), function.running.get() as f64);
            failures.push([app, queue].map(label), read(&function.failures));
            for (outcome, count) in ActivityStage::OUTCOMES.iter().zip(&function.outcomes) {
                outcomes.push(
                    [app, queue, (keys::app_queue::OUTCOME, outcome.name())].map(label),
                    read(count),
                );
            }
        }
        [running, failures, outcomes]
    }

    pub(crate) fn add<I, F>(
        &mut self,
        name: &str,
        options: ActivityOptions,
        function: F,
    ) -> Result<(), AppError>
    where
        I: Serialize + DeserializeOwned + Send + 'static,
        F: ActivityFn<I>,
    {
        let call: Call = Box::new(move |cx, input| {
            let input = cbor::internal::decode_whole::<I>(input, "activity")?;
            Ok(Box::pin(async move {
                let outcome = Outcome::Done(function.attempt(cx, input).await?);
                encode(&outcome)
                    .map_err(|cause| ActivityError::permanent(format!("the result {cause}")))
            }))
        });
        let signature = Signature {
            type_id: TypeId::of::<F>(),
            check_input: |input| cbor::internal::decode_whole::<I>(input, "activity").map(drop),
            outcome_of_json: outcome_of_json::<F::Output>,
        };
        self.insert(name, Some(signature), options, call)
    }

    /// Registers a function or, without a `signature`, a bulk operation. Fails if its options are
    /// invalid, or if its name, its type or one of its aliases is already taken.
    pub(crate) fn insert(
        &mut self,
        name: &str,
        signature: Option<Signature>,
        options: ActivityOptions,
        call: Call,
    ) -> Result<(), AppError> {
        check_name("activity", name)?;
        let invalid =
            |cause| AppError::Invalid(format!("failed to add the activity {name:?}: {cause}"));
        options.check().map_err(invalid)?;

        // Stored records find a function by its name, and handlers by its type, so both must be
        // unique.
        let queue = QueueKind::Activity.queue(name);
        if let Some(other) = self
            .named(&queue)
            .or_else(|| self.of_type(signature?.type_id))
        {
            return Err(invalid(format!(
                "the activity {:?} already has this name or function",
                other.name()
            )));
        }
        for alias in &options.aliases {
            check_name("activity", alias)?;
            if self.named(&QueueKind::Activity.queue(alias)).is_some() {
                return Err(invalid(format!("its alias {alias:?} is taken")));
            }
        }

        let function = Function {
            queue: queue.clone(),
            signature,
            slots: NodeSlots::new(options.node_concurrency()),
            rate_turn: self.rate_turn(&options),
            options,
            call,
            requesting: Arc::default(),
            unreported: Arc::new(Semaphore::new(UNREPORTED_BYTES)),
            running: Gauge::default(),
            attempted: watch::Sender::default(),
            failures: AtomicU64::new(0),
            outcomes: Default::default(),
        };
        self.0.insert(queue, function);
        Ok(())
    }

    fn rate_turn(&self, options: &ActivityOptions) -> Arc<NodeSlots> {
        let rate_of = |options: &ActivityOptions| options.rate_limit.as_ref().map(Arc::as_ptr);
        let mut others = self.0.values();
        match others.find(|other| rate_of(&other.options) == rate_of(options)) {
            Some(other) => other.rate_turn.clone(),
            None => Arc::new(NodeSlots::in_turns()),
        }
    }
}
