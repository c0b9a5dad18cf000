//! The outboxes of an app: [`App::outbox`](crate::App::outbox).

use std::any::{TypeId, type_name};
use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::BoxFuture;

use treewarden_persistence::actor::Stored;
use treewarden_persistence::outbox::plumbing::{Outcome, Rules, attempt, rules_of};
use treewarden_persistence::outbox::{Delivery, NotDelivered, SenderOptions};

use super::NodeSlots;
use crate::base::{AppError, check_name};
use crate::protocol::{QueueKind, envelope};
use crate::tables::rules_for_a_range;

/// An async function or closure that makes one attempt to deliver a message of an
/// [outbox](crate::App::outbox). It is cloned for each attempt, like an axum handler.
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
type Call = Box<dyn Fn(Arc<[u8]>, u32) -> BoxFuture<'static, Outcome> + Send + Sync>;

pub(crate) struct Registered {
    pub(crate) options: SenderOptions,
    pub(crate) attempt: Call,
    pub(crate) slots: NodeSlots,
}

/// The outboxes by their names, which have the form `outbox/NAME`.
#[derive(Default)]
pub(crate) struct Outboxes {
    by_name: BTreeMap<Arc<str>, Registered>,
    names: BTreeMap<TypeId, Arc<str>>,
}

impl Outboxes {
    pub(crate) fn named(&self, name: &str) -> Option<&Registered> {
        self.by_name.get(name)
    }

    pub(crate) fn name_of<T: 'static>(&self) -> Option<&Arc<str>> {
        self.names.get(&TypeId::of::<T>())
    }

    /// Returns each queue with the rules of one range's share of it.
    pub(crate) fn queues(&self) -> impl Iterator<Item = (Arc<str>, Rules)> {
        let outboxes = self.by_name.iter();
        outboxes.map(|(name, outbox)| (name.clone(), rules_for_a_range(&outbox.options)))
    }

    /// Registers an outbox. Stored records find it by its name, and handlers by the type `T` of its
    /// messages, so both must be unique.
    pub(crate) fn add<T: Stored + Send + 'static>(
        &mut self,
        name: &str,
        options: SenderOptions,
        handler: impl OutboxHandler<T>,
    ) -> Result<(), AppError> {
        check_name("outbox", name)?;

        let full_name = QueueKind::Outbox.queue(name);
        if self.named(&full_name).is_some() {
            return Err(AppError::Invalid(format!(
                "the app already has an outbox named {name:?}"
            )));
        }
        if let Some(other) = self.name_of::<T>() {
            return Err(AppError::Invalid(format!(
                "failed to add the outbox {name:?}: {other} already takes {}; give each outbox its \
                 own message type",
                type_name::<T>()
            )));
        }
        let captured = Arc::new((options.clone(), handler));
        let attempt: Call = Box::new(move |queued, number| {
            let captured = captured.clone();
            Box::pin(async move {
                let (options, handler) = &*captured;

                // `check` makes an undecodable message a transient failure, because its range may
                // have moved to a node that has not been upgraded yet.
                if let Err(error) = check::<T>(&queued) {
                    return Outcome::Failed(error);
                }
                attempt(&queued, number, options, &|delivery| {
                    handler.clone().attempt(delivery)
                })
                .await
            })
        });
        self.names.insert(TypeId::of::<T>(), full_name.clone());
        let registered = Registered {
            slots: NodeSlots::new(rules_of(&options).concurrency),
            options,
            attempt,
        };
        self.by_name.insert(full_name, registered);
        Ok(())
    }
}

/// A message that cannot be decoded whole is retried, because its range may have moved to a node that
/// has not been upgraded yet.
fn check<T: Stored>(queued: &[u8]) -> Result<(), NotDelivered> {
    let record = envelope(queued).map_err(NotDelivered::permanent)?;
    let name = record.name;
    let version = record.version;
    let decoded = T::decode_keeping(name, version, record.payload);
    let decoded = decoded.and_then(|(_, unknown)| unknown.map_or(Ok(()), |it| it.check_empty()));
    decoded.map_err(|error| {
        NotDelivered::transient(format!(
            "failed to decode {name:?} version {version}: {error}"
        ))
    })
}
