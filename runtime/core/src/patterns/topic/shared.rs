//! The state that the handles of a topic share, and its life: a topic leaves its set once it has
//! neither a handle nor a subscriber.

use std::any::{Any, type_name};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, Weak};

use treewarden_base::sync::MutexExt;

use super::offer::Queued;
use super::subscribers::{Subscriber, Subscribers};
use super::{SlowSubscriber, Subscription, Topic};
use crate::actor::{cell::followers::Followed, drain_guard::DrainGuard, recipient::Recipient};
use crate::system::System;
use crate::system::registry::LookupError;
use crate::system::topics::{AnyTopic, Source, Topics};

pub(super) struct Shared<T> {
    pub(super) name: Arc<str>,
    set: Weak<Topics>,
    handles: AtomicUsize,
    pub(super) subscribers: Mutex<Subscribers<T>>,
    /// The publishes that have yielded before they reached all subscribers, oldest first.
    pub(super) passes: Mutex<VecDeque<Arc<dyn Queued<T>>>>,
}

impl Topics {
    /// Returns the topic with this name, and creates it if there is none. Its dead letters go to
    /// `system`.
    ///
    /// # Errors
    ///
    /// [`LookupError::OtherType`]: its messages are of another type.
    pub fn topic<T: Clone + Send + 'static>(
        self: &Arc<Self>,
        system: &System,
        name: Arc<str>,
    ) -> Result<Topic<T>, LookupError> {
        let mut shard = self.by_name.write(&name);
        let known = shard.entry(name.clone()).or_insert_with(|| {
            Arc::new(Shared::<T> {
                name: name.clone(),
                set: Arc::downgrade(self),
                handles: AtomicUsize::new(0),
                subscribers: Mutex::new(Subscribers::new()),
                passes: Mutex::default(),
            })
        });

        let any: Arc<dyn Any + Send + Sync> = known.clone();
        match any.downcast() {
            Ok(shared) => Ok(Topic::new(shared, system)),
            Err(_) => Err(LookupError::OtherType {
                name,
                expected: type_name::<T>(),
                found: known.message_type(),
            }),
        }
    }
}

impl<T> Topic<T> {
    fn new(inner: Arc<Shared<T>>, system: &System) -> Self {
        inner.handles.fetch_add(1, Ordering::SeqCst);
        let system = system.clone();
        Self { inner, system }
    }
}

impl<T> Clone for Topic<T> {
    fn clone(&self) -> Self {
        Self::new(self.inner.clone(), &self.system)
    }
}

impl<T> Drop for Topic<T> {
    fn drop(&mut self) {
        self.inner.handles.fetch_sub(1, Ordering::SeqCst);
        self.inner.leave_if_unused();
    }
}

impl<T: Send + 'static> Shared<T> {
    /// Adds a subscriber. It occasionally removes ended ones, because the next publish may be a long
    /// time away.
    pub(super) fn add(
        self: &Arc<Self>,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Subscription<T> {
        let (gone, is_new, subscriber, generation) = self.change(|subscribers| {
            let gone = subscribers.take_gone();
            let known = subscribers.replace(&recipient, slow);
            let is_new = known.is_none();
            let subscriber = known.unwrap_or_else(|| {
                subscribers.add(Arc::<Self>::downgrade(self), recipient.clone(), slow)
            });
            let generation = subscriber.status.generation();
            (gone, is_new, subscriber, generation)
        });

        gone.iter().for_each(Subscriber::end);
        if is_new && let Some(address) = recipient.hosted() {
            address.core().add_follower(subscriber.status.clone());
        }
        Subscription {
            topic: self.clone(),
            subscriber,
            generation,
        }
    }
}

impl<T> Shared<T> {
    /// Changes the subscribers, and reports a new demand to the source.
    fn change<R>(&self, change: impl FnOnce(&mut Subscribers<T>) -> R) -> R {
        let mut subscribers = self.subscribers.locked();
        let before = subscribers.demand();
        let result = change(&mut subscribers);
        let has_changed = subscribers.demand() != before;
        drop(subscribers);

        if has_changed && let Some(source) = self.set.upgrade().and_then(|set| set.source()) {
            source.demand_changed(&self.name);
        }
        result
    }

    /// Removes a subscriber if `is_meant`, which runs under the lock. Returns whether it did.
    pub(super) fn remove_if(&self, number: u64, is_meant: impl FnOnce() -> bool) -> bool {
        let removed = self.change(|all| is_meant().then(|| all.remove(number)).flatten());
        let Some(removed) = removed else {
            return false;
        };
        removed.end();
        self.leave_if_unused();
        true
    }

    pub(super) fn remove(&self, number: u64) -> bool {
        self.remove_if(number, || true)
    }

    fn has_no_user(&self) -> bool {
        self.handles.load(Ordering::SeqCst) == 0 && self.subscribers.locked().count() == 0
    }

    fn leave_if_unused(&self) {
        if self.has_no_user()
            && let Some(set) = self.set.upgrade()
        {
            set.remove_if_unused(&self.name);
        }
    }
}

impl<T: Send + 'static> AnyTopic for Shared<T> {
    fn name(&self) -> &Arc<str> {
        &self.name
    }

    fn message_type(&self) -> &'static str {
        type_name::<T>()
    }

    fn source(&self) -> Option<Arc<dyn Source>> {
        self.set.upgrade()?.source()
    }

    fn is_unused(&self) -> bool {
        self.has_no_user()
    }

    fn follow(&self, number: u64, event: Followed) {
        if event == Followed::Gone {
            self.remove(number);
            return;
        }

        // Only the publishers of other nodes need to know of a stop.
        let Some(source) = self.source() else {
            return;
        };
        let will_drain = event == Followed::Draining;
        let subscriber = self.change(|all| all.check_actor(number, will_drain));
        if will_drain && let Some(address) = subscriber.and_then(|it| it.recipient.hosted()) {
            let actor = Arc::as_ptr(&address).addr();
            source.draining(&self.name, actor, &|| {
                DrainGuard::attach_to(address.clone())
            });
        }
    }
}
