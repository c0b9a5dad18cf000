//! The state that a subscriber shares with its subscriptions and its actor, and its [`Resync`]s.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, Weak};

use tokio::runtime::Handle;
use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;

use crate::actor::cell::followers::{Followed, Follower};
use crate::actor::recipient::Recipient;
use crate::failure::panics::contain::contain;
use crate::message::envelope::{Reservation, ReservationGuard};
use crate::message::error::TellError;
use crate::system::topics::AnyTopic;

/// The notice that a subscriber may lack messages of a topic, and should fetch the state that they
/// describe. See [`Subscription::on_resync`](super::Subscription::on_resync).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Resync {
    /// The name of the topic.
    pub topic: Arc<str>,
    /// Whether the policy [`Unsubscribe`](super::SlowSubscriber::Unsubscribe) has ended the
    /// subscription.
    pub is_unsubscribed: bool,
}

pub(super) struct Status {
    topic: Weak<dyn AnyTopic>,
    number: u64,
    pub(super) missed: AtomicU64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The number of subscriptions that were replaced, which identifies the current one. It changes
    /// only under the lock of the subscribers.
    generation: u32,
    has_ended: bool,
    /// It exists once a publisher has waited for the subscriber.
    ending: Option<Arc<Notify>>,
    resync: Option<Recipient<Resync>>,
    notice: Notice,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Notice {
    #[default]
    None,
    Queued,
    /// Another gap has followed the queued notice. The messages between the two could overwrite the
    /// fetched state with an older one, so that gap needs its own notice.
    Outdated,
}

impl Status {
    pub(super) fn new(topic: Weak<dyn AnyTopic>, number: u64) -> Arc<Self> {
        Arc::new(Self {
            topic,
            number,
            missed: AtomicU64::new(0),
            state: Mutex::default(),
        })
    }

    pub(super) fn generation(&self) -> u32 {
        self.state.locked().generation
    }

    pub(super) fn replace_subscription(&self) {
        let mut state = self.state.locked();
        state.generation = state.generation.wrapping_add(1);
    }

    pub(super) fn end(&self) {
        let mut state = self.state.locked();
        state.has_ended = true;
        let ending = state.ending.take();
        drop(state);

        if let Some(ending) = ending {
            ending.notify_waiters();
        }
    }

    /// Waits until the subscriber was removed.
    pub(super) async fn ended(&self) {
        let ending = self.state.locked().ending.get_or_insert_default().clone();

        // The future sees each `notify_waiters` after its creation, so the end is not missed.
        let notified = ending.notified();
        if !self.has_ended() {
            notified.await;
        }
    }

    /// Sets the recipient of the notices, unless the subscription of `generation` was replaced.
    pub(super) fn set_resync(self: &Arc<Self>, generation: u32, recipient: Recipient<Resync>) {
        let mut state = self.state.locked();
        if state.generation != generation || state.has_ended {
            return;
        }
        let earlier = state.resync.replace(recipient);
        drop(state);

        drop(earlier);
        self.clone().resync_when_announced();
    }

    /// Sends a notice once the publishers of all nodes know the subscriber.
    fn resync_when_announced(self: Arc<Self>) {
        match self.topic.upgrade().and_then(|topic| topic.source()) {
            Some(source) => source.when_announced(Box::new(move || self.resync())),
            None => self.resync(),
        }
    }

    /// Sends a notice, at once or when the previous one has left the mailbox.
    pub(super) fn resync(self: &Arc<Self>) {
        let mut state = self.state.locked();
        if state.has_ended || state.resync.is_none() {
            return;
        }
        if state.notice != Notice::None {
            state.notice = Notice::Outdated;
            return;
        }
        state.notice = Notice::Queued;
        drop(state);

        self.send_notice(false);
    }

    pub(super) fn send_notice(self: &Arc<Self>, is_unsubscribed: bool) {
        let recipient = self.state.locked().resync.clone();
        let (Some(recipient), Some(topic)) = (recipient, self.topic.upgrade()) else {
            return;
        };
        let notice = Resync {
            topic: topic.name().clone(),
            is_unsubscribed,
        };

        // The recipient runs the user's code, whose panic must not end a task that others need.
        if let Err(panic) = contain(|| self.deliver(recipient, notice)) {
            tracing::error!(topic = &**topic.name(), %panic, "failed to send a subscriber its notice");
        }
    }

    fn deliver(self: &Arc<Self>, recipient: Recipient<Resync>, notice: Resync) {
        // Only a mailbox has slots beyond its capacity. For any other recipient, a task waits.
        let slot = ReservationGuard(self.clone());
        if let Some((notice, slot)) = recipient.tell_reserved(notice, slot)
            && let Err(TellError::Full(())) = recipient.try_tell(notice.clone())
            && let Ok(runtime) = Handle::try_current()
        {
            treewarden_base::task::detach_on(&runtime, async move {
                let _ = recipient.tell(notice).await;
                drop(slot);
            });
        }
    }
}

impl Reservation for Status {
    /// A notice is meant for whichever incarnation takes it.
    fn incarnation(&self) -> u64 {
        let state = self.state.locked();
        let address = state.resync.as_ref().and_then(Recipient::hosted);
        address.map_or(0, |address| address.core().incarnation())
    }

    fn release(self: Arc<Self>) {
        let notice = std::mem::take(&mut self.state.locked().notice);
        if notice == Notice::Outdated {
            self.resync();
        }
    }
}

impl Follower for Status {
    fn tell(self: Arc<Self>, event: Followed) {
        match event {
            Followed::Dropped => self.resync(),
            Followed::Restarted => self.resync_when_announced(),
            Followed::Draining | Followed::Changed | Followed::Gone => {
                if let Some(topic) = self.topic.upgrade() {
                    topic.follow(self.number, event);
                }
            }
        }
    }

    fn has_ended(&self) -> bool {
        self.state.locked().has_ended
    }
}
