//! The outboxes of an app: [`App::outbox`].

use std::any::{TypeId, type_name};
use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tokio::sync::Semaphore;
use treewarden_persistence::actor::Stored;
use treewarden_persistence::outbox::plumbing::{Outcome, Rules, attempt, retries_max, rules_of};
use treewarden_persistence::outbox::{Delivery, NotDelivered, SenderOptions};

use super::activities::{ACTIVITY, Functions};
use super::records;
use crate::config::check_name;
use crate::ranges::RANGES;
use crate::{App, AppError};

/// An async function or closure that makes one attempt to deliver a message of an
/// [outbox](App::outbox). It is cloned for each attempt, like an axum handler.
pub trait OutboxHandler<T>:
    AsyncFnOnce(Delivery<T>) -> Result<(), NotDelivered> + Clone + Send + Sync + 'static
{
    /// Calls the function. Unlike a direct call, this returns a future that is known to be `Send`.
    fn attempt(
        self,
        delivery: Delivery<T>,
    ) -> impl Future<Output = Result<(), NotDelivered>> + Send;
}

impl<T, F, Fut> OutboxHandler<T> for F
where
    F: AsyncFnOnce(Delivery<T>) -> Result<(), NotDelivered> + Clone + Send + Sync + 'static,
    F: FnOnce(Delivery<T>) -> Fut,
    Fut: Future<Output = Result<(), NotDelivered>> + Send,
{
    fn attempt(
        self,
        delivery: Delivery<T>,
    ) -> impl Future<Output = Result<(), NotDelivered>> + Send {
        fn call<A, R>(function: impl FnOnce(A) -> R, argument: A) -> R {
            function(argument)
        }
        call(self, delivery)
    }
}

/// Makes an attempt, given the payload of a `queued` event and the number of the attempt.
type Attempt = Box<dyn Fn(Arc<[u8]>, u32) -> BoxFuture<'static, Outcome> + Send + Sync>;

pub(super) struct Registered {
    pub(super) options: SenderOptions,
    pub(super) attempt: Attempt,
    pub(super) slots: NodeSlots,
}

/// Limits the concurrent calls of one queue on this node.
pub(super) struct NodeSlots {
    slots: Semaphore,
    /// Retries cannot take all slots from first attempts.
    retry_slots: Semaphore,
}

impl NodeSlots {
    pub(super) fn new(concurrency: usize) -> Self {
        let concurrency = concurrency.min(Semaphore::MAX_PERMITS);
        Self {
            slots: Semaphore::new(concurrency),
            retry_slots: Semaphore::new(retries_max(concurrency)),
        }
    }

    /// Waits for one of the node's slots, for the attempt with this number.
    pub(super) async fn take(&self, attempt: u32) -> impl Send {
        let retry = match attempt {
            1 => None,
            _ => Some(self.retry_slots.acquire().await),
        };
        (retry, self.slots.acquire().await)
    }
}

/// The outboxes by their names, which have the form `outbox/NAME`, and the functions of activities.
#[derive(Default)]
pub(crate) struct Outboxes {
    by_name: BTreeMap<Arc<str>, Registered>,
    names: BTreeMap<TypeId, Arc<str>>,
    pub(super) functions: Functions,
}

impl Outboxes {
    pub(super) fn named(&self, name: &str) -> Option<&Registered> {
        self.by_name.get(name)
    }

    /// Returns the rules of one range's share of a queue.
    pub(super) fn rules(&self, name: &str) -> Option<Rules> {
        let of_outbox = self.named(name).map(|it| rules_for_a_range(&it.options));
        of_outbox.or_else(|| self.functions.rules(name))
    }

    /// Returns the names of all queues.
    pub(crate) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.by_name.keys().chain(self.functions.queues())
    }

    pub(crate) fn name_of<T: 'static>(&self) -> Option<&Arc<str>> {
        self.names.get(&TypeId::of::<T>())
    }
}

/// Returns whether a queue makes outside calls, as an outbox or for activities.
pub(crate) fn is_outbox(queue: &str) -> bool {
    queue.starts_with(records::OUTBOX) || queue.starts_with(ACTIVITY)
}

/// Returns the rules of one range's share of a queue.
pub(super) fn rules_for_a_range(options: &SenderOptions) -> Rules {
    let mut rules = rules_of(options);
    rules.memory /= usize::from(RANGES);
    rules
}

impl App {
    /// Adds the outbox for messages of the type `T`, which handlers fill with
    /// [`Context::deliver`](crate::Context::deliver).
    ///
    /// `handler` is called at least once for each message, on the node that owns the sending
    /// entity. Every attempt has the same [`Delivery::key`]. The outbox has the [default
    /// options](SenderOptions::new): 32 attempts at a time on each node, and retries for about half
    /// a day before a message becomes a dead letter.
    ///
    /// The name is stored with the messages, and follows the [rules for an app's
    /// name](crate::AppConfig::new).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if `T` already has an outbox.
    pub fn outbox<T: Stored + Send + 'static>(
        &mut self,
        name: &str,
        handler: impl OutboxHandler<T>,
    ) -> Result<(), AppError> {
        self.outbox_with(name, SenderOptions::new(), handler)
    }

    /// Like [`outbox`](Self::outbox), with other options. The concurrency, the memory, the circuit
    /// breaker and the retry budget apply to the node as a whole.
    ///
    /// # Errors
    ///
    /// See [`outbox`](Self::outbox).
    pub fn outbox_with<T: Stored + Send + 'static>(
        &mut self,
        name: &str,
        options: SenderOptions,
        handler: impl OutboxHandler<T>,
    ) -> Result<(), AppError> {
        check_name("outbox", name)?;
        let outboxes = &mut self.registry.outboxes;
        let full_name: Arc<str> = format!("{}{name}", records::OUTBOX).into();
        if outboxes.named(&full_name).is_some() {
            return Err(AppError::Invalid(format!(
                "the app already has an outbox named {name:?}"
            )));
        }
        if let Some(other) = outboxes.name_of::<T>() {
            return Err(AppError::Invalid(format!(
                "failed to add the outbox {name:?}: {other} already takes {}; give each outbox its \
                 own message type",
                type_name::<T>()
            )));
        }
        let shared = Arc::new((options.clone(), handler));
        let attempt: Attempt = Box::new(move |queued, number| {
            let shared = shared.clone();
            Box::pin(async move {
                let (options, handler) = &*shared;
                if let Err(error) = check::<T>(&queued) {
                    return Outcome::Failed(error);
                }
                attempt(&queued, number, options, &|it| handler.clone().attempt(it)).await
            })
        });
        outboxes.names.insert(TypeId::of::<T>(), full_name.clone());
        let registered = Registered {
            slots: NodeSlots::new(rules_of(&options).concurrency),
            options,
            attempt,
        };
        outboxes.by_name.insert(full_name, registered);
        Ok(())
    }
}

/// A message that cannot be decoded is retried, because its range may have moved to a node that has
/// not been upgraded yet.
fn check<T: Stored>(queued: &[u8]) -> Result<(), NotDelivered> {
    let letter = records::letter(queued).map_err(NotDelivered::permanent)?;
    let (name, version) = (letter.name, letter.version);
    let decoded = T::decode(name, version, letter.payload).map(drop);
    decoded.map_err(|error| {
        NotDelivered::transient(format!(
            "failed to decode {name:?} version {version}: {error}"
        ))
    })
}
