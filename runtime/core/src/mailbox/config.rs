//! Mailbox configuration: [`Mailbox`] for users, and `QueueConfig` for the queue.

use std::any::{Any, type_name};
use std::fmt;
use std::hash::{DefaultHasher, Hash};
use std::sync::Arc;
use std::time::Instant;

use super::policy::{Overflow, OverflowPolicy, Policy};
use super::sojourn::Shedding;
use crate::base::criticality::Criticality;
use crate::base::dead_letter_reason::DeadLetterReason;

type WeighFn<M> = Arc<dyn Fn(&M) -> usize + Send + Sync>;
type KeyFn<M> = Arc<dyn Fn(&M, &mut DefaultHasher) + Send + Sync>;

/// Capacity and overflow policy of an actor's mailbox.
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Failure> {
/// # let system = System::new("demo");
/// use treewarden_runtime::{Mailbox, Overflow, SpawnOptions};
///
/// let backpressure = Mailbox::bounded(1024); // senders wait when 1024 messages are queued
/// let bytes = Mailbox::bounded(1024).weigh(1 << 20, |message: &Vec<u8>| message.len());
/// let latest = Mailbox::bounded(2).overflow(Overflow::DropOldest);
///
/// let counter = system.spawn_with(SpawnOptions::new().mailbox(latest), Counter(0))?;
/// counter.try_tell(Msg::Add(1))?;
/// counter.try_tell(Msg::Add(10))?;
///
/// // The actor has not run yet, so the ask displaces the oldest message.
/// assert_eq!(counter.ask(Msg::Total).await?, 10);
/// # let _ = (backpressure, bytes);
/// # Ok(())
/// # }
/// ```
///
#[doc = include_str!("../../docs/deadlocks.md")]
#[derive(Clone)]
pub struct Mailbox {
    capacity: usize,
    policy: Policy,
    weigher: Option<ErasedWeigher>,
    key: Option<ErasedKey>,
}

/// A [`KeyFn<M>`], erased for the same reason as the weigher.
#[derive(Clone)]
struct ErasedKey {
    key_of: Arc<dyn Any + Send + Sync>,
    message: &'static str,
}

/// A type-erased [`WeighFn<M>`]. Child specs do not name message types, so `M` is checked when the
/// actor's queue is created.
#[derive(Clone)]
struct ErasedWeigher {
    weight_bytes_max: usize,
    weigh: Arc<dyn Any + Send + Sync>,
    message: &'static str,
}

impl PartialEq for Mailbox {
    /// Two mailboxes with functions or a custom policy are equal only if one is a clone of the other.
    fn eq(&self, other: &Self) -> bool {
        let policies = match (&self.policy, &other.policy) {
            (Policy::BuiltIn(one), Policy::BuiltIn(another)) => one == another,
            (Policy::Custom(one), Policy::Custom(another)) => Arc::ptr_eq(one, another),
            (Policy::Shed(one), Policy::Shed(another)) => one == another,
            (Policy::Fair, Policy::Fair) => true,
            _ => false,
        };
        let functions = |mailbox: &Self| {
            let key = mailbox.key.as_ref();
            let weigher = mailbox.weigher.as_ref();
            (
                key.map(|key| Arc::as_ptr(&key.key_of).addr()),
                weigher.map(|weigher| Arc::as_ptr(&weigher.weigh).addr()),
            )
        };
        policies && self.capacity == other.capacity && functions(self) == functions(other)
    }
}

impl Mailbox {
    /// The default capacity, in messages.
    pub const DEFAULT_CAPACITY: usize = 1024;

    /// Holds at most `capacity` messages (0 is read as 1). Senders wait while it is full; change
    /// that with [`overflow`](Self::overflow).
    pub fn bounded(capacity: usize) -> Self {
        // `usize::MAX` marks an unbounded queue.
        let capacity = capacity.clamp(1, usize::MAX - 1);
        Self {
            capacity,
            policy: Policy::BuiltIn(Overflow::Wait),
            weigher: None,
            key: None,
        }
    }

    /// Holds any number of messages. If senders are faster than the actor, it grows until memory
    /// runs out.
    pub fn unbounded() -> Self {
        Self {
            capacity: usize::MAX,
            policy: Policy::BuiltIn(Overflow::Wait),
            weigher: None,
            key: None,
        }
    }

    /// Sets the policy for a message that arrives when the mailbox is full.
    #[must_use]
    pub fn overflow(mut self, overflow: Overflow) -> Self {
        self.policy = Policy::BuiltIn(overflow);
        self
    }

    /// Like [`overflow`](Mailbox::overflow), with a custom policy that decides for each message.
    /// Such a mailbox uses a lock-based queue.
    #[must_use]
    pub fn overflow_policy(mut self, policy: impl OverflowPolicy) -> Self {
        self.policy = Policy::Custom(Arc::new(policy));
        self
    }

    /// Sheds load by waiting time, instead of using an overflow policy.
    ///
    /// Senders never wait: a message is either queued or refused
    /// ([`TellError::Full`](crate::TellError::Full)). A queued message can still be shed. It then
    /// becomes a dead letter ([`DeadLetterReason::Shed`]), and its ask fails with
    /// [`AskError::Shed`](crate::AskError::Shed).
    ///
    /// Only this type of mailbox records the arrival time of its messages, using tokio's clock. It
    /// uses a lock-based queue.
    #[must_use]
    pub fn shed(mut self, shedding: Shedding) -> Self {
        self.policy = Policy::Shed(shedding);
        self
    }

    /// Enables fair queuing by a key, such as a tenant, user or connection, instead of an overflow
    /// policy. A key that floods the mailbox neither delays the others nor takes their capacity.
    ///
    /// Keys take turns message by message, or approximately byte by byte if the mailbox
    /// [weighs](Self::weigh) messages. When the mailbox is full, the key with the longest queue
    /// loses its newest message to make room for a key with a shorter queue. That message becomes a
    /// dead letter ([`DeadLetterReason::OverShare`]). A new message for the longest queue is
    /// refused. Senders never wait. Messages with the same key stay in order. Monitor messages come
    /// before all others. Timer messages and pulled work come next, but if they follow each other
    /// without a gap, the other queued messages are served in between.
    ///
    /// A key that sends less than its share loses no message, and each waits at most one turn of every
    /// other key. A heavy message may displace messages of several keys, but only from queues that are
    /// longer than its own would be. It is refused if that frees too few bytes. This method and
    /// [`shed`](Self::shed) replace each other.
    ///
    /// Only keys with queued messages use memory, so the capacity bounds their number. `key_of` is
    /// called once for each message, on the sender's thread with no lock held. Keys are identified
    /// by a 64-bit hash (SipHash 1-3 without a secret), and keys with the same hash share their
    /// turns. `M` must be the actor's message type, or spawning the actor fails. Such a mailbox
    /// uses a lock-based queue.
    ///
    /// ```
    /// use treewarden_runtime::Mailbox;
    ///
    /// struct Request { tenant: String }
    ///
    /// let shared = Mailbox::bounded(1024).fair_by(|request: &Request| request.tenant.clone());
    /// # let _ = shared;
    /// ```
    #[must_use]
    pub fn fair_by<M: 'static, K: Hash>(
        mut self,
        key_of: impl Fn(&M) -> K + Send + Sync + 'static,
    ) -> Self {
        let key_of: KeyFn<M> = Arc::new(move |message, hasher| key_of(message).hash(hasher));
        self.policy = Policy::Fair;
        self.key = Some(ErasedKey {
            key_of: Arc::new(key_of),
            message: type_name::<M>(),
        });
        self
    }

    /// Also bounds the total weight of the queued messages.
    ///
    /// The mailbox is full when the next message would raise the total above `weight_bytes_max`. A
    /// single message that exceeds this limit can never be queued and is refused.
    ///
    /// `weigh` is called for each message on the sender's thread with no lock held, and again if
    /// the sender has to wait. It should count the message's heap memory. `M` must be the actor's
    /// message type, or spawning the actor fails. Such a mailbox uses a lock-based queue.
    #[must_use]
    pub fn weigh<M: 'static>(
        mut self,
        weight_bytes_max: usize,
        weigh: impl Fn(&M) -> usize + Send + Sync + 'static,
    ) -> Self {
        let weigh: WeighFn<M> = Arc::new(weigh);
        self.weigher = Some(ErasedWeigher {
            weight_bytes_max,
            weigh: Arc::new(weigh),
            message: type_name::<M>(),
        });
        self
    }

    /// Sets the capacity in messages (0 is treated as 1), and keeps the rest of the configuration.
    #[must_use]
    pub fn with_capacity(mut self, capacity: usize) -> Self {
        self.capacity = capacity.clamp(1, usize::MAX - 1);
        self
    }

    /// Returns the capacity in messages, or `None` if the mailbox is unbounded.
    pub fn capacity(&self) -> Option<usize> {
        (self.capacity != usize::MAX).then_some(self.capacity)
    }

    /// Returns the queue configuration for messages of type `M` that are wrapped in a `T`.
    ///
    /// `message_of` returns the message inside a `T`. Fails if the function that was given to
    /// `fair_by` or `weigh` takes another type than `M`.
    pub(crate) fn queue_config<M: 'static, T: 'static>(
        &self,
        message_of: fn(&T) -> &M,
        accessors: Accessors<T>,
    ) -> Result<QueueConfig<T>, WeighsOtherMessages> {
        // A later policy replaces `fair_by`, and then never calls its function.
        let key = self.key.as_ref();
        let key_of = match key.filter(|_| matches!(self.policy, Policy::Fair)) {
            None => None,
            Some(erased) => {
                let key_of = erased.key_of.downcast_ref::<KeyFn<M>>().cloned();
                let mismatch = WeighsOtherMessages {
                    weighed: erased.message,
                    received: type_name::<M>(),
                };
                let key_of = key_of.ok_or(mismatch)?;
                let key_of: KeyOf<T> =
                    Box::new(move |value, hasher| key_of(message_of(value), hasher));
                Some(key_of)
            }
        };

        let weigher = match &self.weigher {
            None => None,
            Some(erased) => {
                let weigh = erased.weigh.downcast_ref::<WeighFn<M>>().cloned();
                let mismatch = WeighsOtherMessages {
                    weighed: erased.message,
                    received: type_name::<M>(),
                };
                let weigh = weigh.ok_or(mismatch)?;
                Some(Weigher {
                    weight_bytes_max: erased.weight_bytes_max,
                    weigh: Box::new(move |value| weigh(message_of(value))),
                })
            }
        };

        Ok(QueueConfig {
            capacity: self.capacity,
            policy: self.policy.clone(),
            weigher,
            key_of,
            accessors,
        })
    }
}

impl Default for Mailbox {
    /// Returns a mailbox of [`DEFAULT_CAPACITY`](Mailbox::DEFAULT_CAPACITY) whose senders wait
    /// while it is full.
    fn default() -> Self {
        Self::bounded(Self::DEFAULT_CAPACITY)
    }
}

impl fmt::Debug for Mailbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mailbox")
            .field("capacity", &self.capacity())
            .field("overflow", &self.policy)
            .field(
                "weight_bytes_max",
                &self
                    .weigher
                    .as_ref()
                    .map(|weigher| weigher.weight_bytes_max),
            )
            .finish()
    }
}

/// The error for a mailbox whose weight or key function takes another message type than the actor.
/// Nothing was spawned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WeighsOtherMessages {
    /// The type that the function given to [`Mailbox::weigh`] or [`Mailbox::fair_by`] takes.
    pub weighed: &'static str,
    /// The type that the actor receives.
    pub received: &'static str,
}

impl fmt::Display for WeighsOtherMessages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { weighed, received } = self;
        write!(
            f,
            "the mailbox is for messages of type {weighed}, but the actor receives {received}: nothing was spawned; give Mailbox::weigh and Mailbox::fair_by functions of &{received}"
        )
    }
}

impl std::error::Error for WeighsOtherMessages {}

/// The configuration of a [`Queue`](super::Queue).
pub(crate) struct QueueConfig<T> {
    /// At least 1; `usize::MAX` is unbounded.
    pub(super) capacity: usize,
    pub(super) policy: Policy,
    pub(super) weigher: Option<Weigher<T>>,
    pub(super) key_of: Option<KeyOf<T>>,
    pub(super) accessors: Accessors<T>,
}

/// Feeds the key of a message to a hasher.
pub(super) type KeyOf<T> = Box<dyn Fn(&T, &mut DefaultHasher) + Send + Sync>;

/// The functions that a locked queue uses to read and mark its messages. Only `on_send`
/// runs foreign code.
#[derive(Clone, Copy)]
pub(crate) struct Accessors<T> {
    /// Returns the current time.
    pub(crate) now: fn() -> Instant,
    /// Returns the criticality of a message.
    pub(crate) criticality_of: fn(&T) -> Criticality,
    /// Marks a message so that the code that dequeues it discards it.
    pub(crate) mark_discarded: fn(&mut T, DeadLetterReason),
    /// Completes each message on its sender's thread, outside the queue's lock. Only a locked queue
    /// calls it, so that the senders of a lock-free queue need no check.
    pub(crate) on_send: Option<fn(&mut T)>,
}

/// The weight limit and the function that weighs a message.
pub(super) struct Weigher<T> {
    pub(super) weight_bytes_max: usize,
    pub(super) weigh: Box<dyn Fn(&T) -> usize + Send + Sync>,
}

#[cfg(test)]
impl<T> Accessors<T> {
    /// Returns accessors for queues that neither shed nor are fair.
    pub(super) fn plain() -> Self {
        Self {
            now: Instant::now,
            criticality_of: |_| Criticality::Default,
            mark_discarded: |_, _| {},
            on_send: None,
        }
    }
}
