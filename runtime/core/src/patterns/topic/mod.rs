//! Topics: publish and subscribe within a system.
//!
//! A publisher does not know the subscribers. Each subscriber chooses what happens when its mailbox
//! is full: the publisher waits, the subscriber misses the message, or it is unsubscribed. Missed
//! messages are counted, and also become dead letters. A topic has no queue of its own.

mod cleanup;
mod offer;
mod shared;
mod status;
mod subscribers;
mod wait;

use std::any::type_name;
use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, atomic::Ordering};

use treewarden_base::sync::MutexExt;

use self::shared::Shared;
pub use self::status::Resync;
use self::subscribers::Subscriber;
use crate::actor::recipient::Recipient;
use crate::base::criticality::Criticality;
use crate::message::coop::cooperate;
use crate::system::registry::LookupError;
use crate::system::{System, topics::Demand};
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
/// A topic has no task, and is freed when it has neither a handle nor a subscriber. A program can
/// therefore have one for each room or document.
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
    inner: Arc<Shared<T>>,
    system: System,
}

/// The rest of a publish that has to wait.
type Publishing = Pin<Box<dyn Future<Output = Published> + Send>>;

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

    /// Subscribes `recipient` to future messages. The subscription ends with its actor. That of a
    /// closed channel ends at the latest with the next publish.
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
        self.cooperate().await;
        self.publish_now(message).await
    }

    async fn publish_now(&self, message: T) -> Published {
        // The first pass never waits, so that a slow subscriber does not delay the others.
        let offered = match self.offer_whole(&message) {
            Some(offered) => offered,
            None => self.offer_in_slices(message.clone()).finish().await,
        };
        if offered.full.is_empty() {
            return offered.published;
        }
        self.wait_for_full(offered, message).await
    }

    /// Counts a publish toward the caller's cooperative budget.
    #[doc(hidden)]
    pub async fn cooperate(&self) {
        cooperate(1 + self.subscribers() / DELIVERIES_PER_MESSAGE).await;
    }

    /// Publishes without yielding, or returns a future that does the rest.
    #[doc(hidden)]
    pub fn try_publish(&self, message: T) -> Result<Published, Publishing> {
        let offered = match self.offer_whole(&message) {
            Some(offered) if offered.full.is_empty() => return Ok(offered.published),
            offered => offered,
        };
        let topic = self.clone();
        Err(Box::pin(async move {
            match offered {
                Some(offered) => topic.wait_for_full(offered, message).await,
                None => topic.publish_now(message).await,
            }
        }))
    }

    /// Returns `None` if there is no subscriber.
    #[doc(hidden)]
    #[must_use]
    pub fn demand(&self) -> Option<Demand> {
        self.inner.subscribers.locked().demand()
    }

    /// Tells all subscribers that they may have missed messages.
    #[doc(hidden)]
    pub fn resync(&self) {
        let subscribers = self.inner.subscribers.locked();
        let all = Vec::from_iter(subscribers.all().map(|it| it.status.clone()));
        drop(subscribers);
        all.iter().for_each(|status| status.resync());
    }

    fn miss(&self, subscriber: &Subscriber<T>) {
        subscriber.status.missed.fetch_add(1, Ordering::Relaxed);
        subscriber.status.resync();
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

impl<T> fmt::Debug for Topic<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Topic({})", self.inner.name)
    }
}

/// A subscription to a topic. Dropping it does not end the subscription.
pub struct Subscription<T> {
    topic: Arc<Shared<T>>,
    subscriber: Subscriber<T>,
    generation: u32,
}

impl<T> Subscription<T> {
    /// Ends the subscription, or returns false if it had already ended or was replaced. Queued
    /// messages are still handled, and publishers stop waiting for this subscriber.
    pub fn unsubscribe(&self) -> bool {
        let Subscriber { number, status, .. } = &self.subscriber;
        let is_current = || status.generation() == self.generation;
        self.topic.remove_if(*number, is_current)
    }

    /// Sends a [`Resync`] to `recipient` whenever the subscriber may lack messages, so that it can
    /// fetch the state that they describe. The recipient is usually another method of the same actor.
    ///
    /// The first notice arrives as soon as the subscription is in effect. In a cluster, that is when
    /// all nodes that respond know of it. A subscriber that fetches the state at each notice therefore
    /// misses no update. Further notices follow these gaps:
    ///
    /// - The subscriber's mailbox was full, or has dropped any message by its own policy.
    /// - The subscriber was restarted.
    /// - A publish was cancelled while it waited for the subscriber.
    /// - In a cluster, a link has lost messages, a node is down, or a node has learned of the
    ///   subscription late. All subscribers of the node then get a notice, at most once a second.
    ///
    /// A notice does not need capacity in a mailbox. It follows the messages before its gap, unless a
    /// fair or adaptive mailbox reorders them. Several gaps can share a notice, and a notice does not
    /// prove a gap. The fetched state may already contain the next messages, so give both a version
    /// if applying a message twice does harm.
    ///
    /// ```
    /// # use treewarden_runtime::{Failure, SlowSubscriber, System};
    /// # use tokio::sync::mpsc::channel;
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let scores = System::new("demo").topic::<u32>("scores")?;
    /// let (updates, _unread) = channel(1);
    /// let (notices, mut resyncs) = channel(1);
    /// scores.subscribe(updates.into(), SlowSubscriber::Miss).on_resync(notices.into());
    /// assert!(resyncs.recv().await.is_some()); // Fetch the first state.
    ///
    /// scores.publish(1).await;
    /// scores.publish(2).await; // The channel is full.
    /// assert!(resyncs.recv().await.is_some()); // Fetch it again.
    /// # Ok(())
    /// # }
    /// ```
    pub fn on_resync(self, recipient: Recipient<Resync>) -> Self {
        let status = &self.subscriber.status;
        status.set_resync(self.generation, recipient);
        self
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
    /// Returns the topic with this name, and creates it if there is none.
    ///
    /// # Errors
    ///
    /// [`LookupError::OtherType`]: its messages are of another type.
    pub fn topic<T: Clone + Send + 'static>(
        &self,
        name: impl Into<Arc<str>>,
    ) -> Result<Topic<T>, LookupError> {
        self.topics().topic(self, name.into())
    }
}
