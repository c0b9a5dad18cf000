//! Topics: publish and subscribe within a system.
//!
//! A publisher does not know the subscribers. Each subscriber chooses what happens when its mailbox
//! is full: the publisher waits, the subscriber misses the message, or it is unsubscribed. Missed
//! messages are counted, and also become dead letters. A topic has no queue of its own.

mod cleanup;
mod offer;
mod subscribers;
mod wait;

use std::any::{TypeId, type_name};
use std::collections::VecDeque;
use std::fmt;
use std::sync::{Arc, Mutex, atomic::Ordering};

use treewarden_base::sync::MutexExt;

use self::offer::{Offer, Queued};
use self::subscribers::{Subscriber, Subscribers};
use crate::actor::recipient::Recipient;
use crate::base::criticality::Criticality;
use crate::message::coop::cooperate;
use crate::system::registry::LookupError;
use crate::system::{System, topics::Named};
use crate::{base::dead_letter_reason::DeadLetterReason, message::dead_letter::DeadLetter};

/// This many deliveries count as one message toward the publisher's cooperative budget.
const DELIVERIES_PER_MESSAGE: usize = 32;

/// The policy for a subscriber whose mailbox is full.
///
/// The mailbox's own policy applies first. A mailbox that drops messages on overflow never counts as
/// full. If a mailbox does not let senders wait, [`Wait`](Self::Wait) acts like
/// [`Miss`](Self::Miss).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlowSubscriber {
    /// The publisher waits for the subscriber, so one slow subscriber slows all publishers.
    Wait,
    /// It misses the message, which becomes a dead letter.
    Miss,
    /// It is unsubscribed, and the message becomes a dead letter.
    Unsubscribe,
}

/// A publish-subscribe topic for messages of type `T`. Clones are the same topic.
///
/// ```
/// # use treewarden_runtime::{Actor, Context, Failure, SlowSubscriber, System};
/// # struct Listener;
/// # impl Actor for Listener {
/// #     type Msg = String;
/// #     type Error = Failure;
/// #     async fn handle(&mut self, _: String, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
/// # }
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let system = System::new("demo");
/// let news = system.topic::<String>("news")?;
/// news.subscribe(system.spawn(Listener).recipient(), SlowSubscriber::Miss);
/// let published = news.publish("it works".to_owned()).await;
/// assert_eq!((published.delivered, published.missed), (1, 0));
/// # Ok(())
/// # }
/// ```
#[doc(alias = "OutputPort", alias = "PubSub")]
pub struct Topic<T> {
    inner: Arc<Inner<T>>,
    system: System,
}

struct Inner<T> {
    name: Arc<str>,
    subscribers: Mutex<Subscribers<T>>,
    /// The publishes that have yielded before they reached all subscribers, oldest first.
    passes: Mutex<VecDeque<Arc<dyn Queued<T>>>>,
}

/// The result of publishing a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Published {
    /// How many subscribers took it.
    pub delivered: usize,
    /// The number of subscribers that missed it because they were full or stopped.
    pub missed: usize,
    /// How many were unsubscribed, because they were too slow or are gone.
    pub unsubscribed: usize,
}

impl<T: Clone + Send + 'static> Topic<T> {
    /// Its name.
    #[must_use]
    pub fn name(&self) -> &Arc<str> {
        &self.inner.name
    }

    /// Subscribes `recipient` to future messages. A recipient that is gone is unsubscribed
    /// automatically, at the latest by the next publish.
    ///
    /// The subscription of an actor belongs to its address, and lasts through restarts. If an equal
    /// recipient is already subscribed, the new subscription and its policy replace the earlier ones,
    /// and no message is lost or repeated. An actor can therefore subscribe each time it starts.
    pub fn subscribe(&self, recipient: Recipient<T>, slow: SlowSubscriber) -> Subscription<T> {
        self.inner.add(recipient, slow)
    }

    /// How many subscribers there are.
    #[must_use]
    pub fn subscribers(&self) -> usize {
        self.inner.subscribers.locked().count()
    }

    /// Sends a message to every subscriber.
    ///
    /// Subscribers with capacity receive it first, in the order in which they subscribed. With more
    /// than 4096 subscribers, the future yields to other tasks in between. It then waits concurrently
    /// for the full subscribers whose policy is to wait. If one of them unsubscribes in the
    /// meantime, its message is withdrawn and is not counted.
    ///
    /// Like a tell, the future may yield before its first delivery, so concurrent publishes have no
    /// order. A publish that starts after that delivery does not overtake it at a subscriber with
    /// capacity.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped after its first delivery, all subscribers with capacity still
    /// receive the message. Those for which it was to wait do not. As with a dropped tell, they are
    /// not counted as having missed it.
    ///
    /// With more than 4096 subscribers, a background task does that work in slices. A full
    /// subscriber that gets capacity before this task reaches it still receives the message.
    pub async fn publish(&self, message: T) -> Published {
        cooperate(1 + self.subscribers() / DELIVERIES_PER_MESSAGE).await;

        // The first pass never waits, so that a slow subscriber does not delay the others.
        let offer = self.offer(&message);
        let offered = match offer {
            Offer::Finished(offered) => offered,
            Offer::Sliced(sliced) => sliced.finish().await,
        };
        if offered.full.is_empty() {
            return offered.published;
        }
        self.wait_for_full(offered, message).await
    }

    fn miss(&self, subscriber: &Subscriber<T>) {
        subscriber.status.missed.fetch_add(1, Ordering::Relaxed);
        let reason = DeadLetterReason::SlowSubscriber;
        let criticality = Criticality::default();
        let letter = || DeadLetter {
            path: subscriber.recipient.path(),
            message_type: type_name::<T>(),
            reason,
            context: None,
        };
        self.system
            .dead_letters()
            .record(reason, criticality, letter);
    }
}

impl<T: Send + 'static> Inner<T> {
    /// Adds a subscriber. It occasionally removes ended ones, because the next publish may be a long
    /// time away.
    fn add(self: &Arc<Self>, recipient: Recipient<T>, slow: SlowSubscriber) -> Subscription<T> {
        let mut subscribers = self.subscribers.locked();
        let gone = subscribers.remove_gone();
        let subscriber = subscribers.add(recipient, slow);
        let generation = subscriber.status.generation();
        drop(subscribers);

        subscriber.status.wake_replaced();
        for subscriber in gone {
            subscriber.status.end();
        }
        Subscription {
            topic: self.clone(),
            subscriber,
            generation,
        }
    }
}

impl<T> Inner<T> {
    fn remove(&self, subscriber: &Subscriber<T>) -> bool {
        let removed = self.subscribers.locked().remove(subscriber.number);
        subscriber.status.end();
        removed.is_some()
    }
}

impl<T> Clone for Topic<T> {
    fn clone(&self) -> Self {
        Self {
            inner: self.inner.clone(),
            system: self.system.clone(),
        }
    }
}

impl<T> fmt::Debug for Topic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Topic({})", self.inner.name)
    }
}

/// A subscription to a topic. Dropping it does not end the subscription.
pub struct Subscription<T> {
    topic: Arc<Inner<T>>,
    subscriber: Subscriber<T>,
    generation: u64,
}

impl<T> Subscription<T> {
    /// Ends the subscription, or returns false if it had already ended or was replaced. Queued
    /// messages are still handled, and publishers stop waiting for this subscriber.
    pub fn unsubscribe(&self) -> bool {
        let Subscriber { number, status, .. } = &self.subscriber;
        let mut subscribers = self.topic.subscribers.locked();
        if status.generation() != self.generation {
            return false;
        }
        let removed = subscribers.remove(*number);
        drop(subscribers);

        status.end();
        removed.is_some()
    }

    /// Resolves when the subscription has ended or was replaced.
    #[doc(hidden)]
    pub fn ended(&self) -> impl Future<Output = ()> + use<T> {
        let status = self.subscriber.status.clone();
        let generation = self.generation;
        async move { status.ended_or_replaced(generation).await }
    }

    /// How many messages this subscriber missed, including under the subscriptions that this one
    /// replaced.
    #[must_use]
    pub fn missed(&self) -> u64 {
        self.subscriber.status.missed.load(Ordering::Relaxed)
    }
}

impl<T> fmt::Debug for Subscription<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription")
            .field("topic", &self.topic.name)
            .field("missed", &self.missed())
            .finish_non_exhaustive()
    }
}

impl System {
    /// The topic with this name; it is made if there is none.
    ///
    /// # Errors
    ///
    /// [`LookupError::OtherType`]: its messages are of another type.
    pub fn topic<T: Clone + Send + 'static>(
        &self,
        name: impl Into<Arc<str>>,
    ) -> Result<Topic<T>, LookupError> {
        let name = name.into();
        let mut topics = self.topics().topics.write(&name);
        let named = topics.entry(name.clone()).or_insert_with(|| Named {
            topic: Box::new(Arc::new(Inner::<T> {
                name: name.clone(),
                subscribers: Mutex::new(Subscribers::new()),
                passes: Mutex::default(),
            })),
            type_id: TypeId::of::<T>(),
            message_type: type_name::<T>(),
        });

        // The name may already belong to a topic of another type.
        match named.topic.downcast_ref::<Arc<Inner<T>>>() {
            Some(inner) if named.type_id == TypeId::of::<T>() => Ok(Topic {
                inner: inner.clone(),
                system: self.clone(),
            }),
            _ => Err(LookupError::OtherType {
                name,
                expected: type_name::<T>(),
                found: named.message_type,
            }),
        }
    }
}
