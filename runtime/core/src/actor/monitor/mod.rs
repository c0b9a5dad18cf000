//! Monitors: notifications about the exits of an address.
//!
//! Code outside actors awaits a [`Monitor`]. An actor calls
//! [`Context::monitor`](crate::Context::monitor) and receives a message of its own type, after all
//! messages that the subject had already sent to it.
//!
//! Memory is bounded. A [`Monitor`] stores one event, and a monitoring actor's mailbox reserves one
//! slot for each monitor. An event that arrives before the previous one was consumed is merged with
//! it: the newest event is kept, with a count of those that it replaced.

mod subject;

use std::{
    future::poll_fn,
    sync::{Arc, Mutex},
    task::{Poll, Waker},
};

use treewarden_base::sync::MutexExt;

pub use self::subject::{MonitorFeed, MonitorRequest, Monitorable};
use crate::{
    actor::cell::Resource,
    failure::exit::ExitReason,
    message::envelope::{Reservation, ReservationGuard},
};

/// An event that a monitor reports about its subject.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum MonitorEvent {
    /// An incarnation ended or failed to start.
    Down {
        /// The incarnation number.
        incarnation: u64,
        /// Why it ended.
        reason: ExitReason,
        /// Whether its supervisor has decided to start another one. References stay valid either
        /// way.
        restart_follows: bool,
        /// How many earlier ends were merged into this event, because they were not taken in time.
        missed: u64,
    },
    /// The address has ended and will never handle a message again. This is the last event.
    Gone {
        /// How the last incarnation ended.
        reason: ExitReason,
        /// How many earlier ends were merged into this event.
        missed: u64,
    },
}

impl MonitorEvent {
    /// Why the incarnation, or the address, ended.
    pub fn reason(&self) -> &ExitReason {
        match self {
            Self::Down { reason, .. } | Self::Gone { reason, .. } => reason,
        }
    }

    /// Counts the unconsumed event `older`, and those merged into it, as missed.
    fn merge(mut self, older: &Self) -> Self {
        let (Self::Down { missed: before, .. } | Self::Gone { missed: before, .. }) = older;
        let (Self::Down { missed, .. } | Self::Gone { missed, .. }) = &mut self;
        *missed += before + 1;
        self
    }
}

/// A receiver of monitor events. `tell` returns `false` if it needs no more events.
pub(crate) trait Watcher: Send + Sync {
    fn tell(&self, event: MonitorEvent) -> bool;
    /// Returns whether the monitor has ended.
    fn is_over(&self) -> bool;
}

/// A monitor that reports the exits of one address to code outside an actor.
/// [`ActorRef::monitor`](crate::ActorRef::monitor) creates it, and dropping it stops the
/// monitoring.
#[derive(Debug)]
pub struct Monitor {
    inbox: Arc<Inbox>,
}

#[derive(Debug)]
pub(crate) struct Inbox(Mutex<InboxState>);

#[derive(Debug, Default)]
struct InboxState {
    event: Option<MonitorEvent>,
    gone: bool,
    dropped: bool,
    waker: Option<Waker>,
}

impl Monitor {
    pub(crate) fn new() -> (Self, Arc<Inbox>) {
        let inbox = Arc::new(Inbox(Mutex::default()));
        (
            Self {
                inbox: inbox.clone(),
            },
            inbox,
        )
    }

    /// The next event; `None` once [`MonitorEvent::Gone`] has been taken.
    ///
    /// Cancel safe: an event is taken only by a call that returns it.
    pub async fn next(&mut self) -> Option<MonitorEvent> {
        poll_fn(|cx| {
            let mut state = self.inbox.0.locked();
            if let Some(event) = state.event.take() {
                Poll::Ready(Some(event))
            } else if state.gone {
                Poll::Ready(None)
            } else {
                state.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        })
        .await
    }
}

impl Drop for Monitor {
    fn drop(&mut self) {
        self.inbox.0.locked().dropped = true;
    }
}

impl Watcher for Inbox {
    fn tell(&self, event: MonitorEvent) -> bool {
        let mut state = self.0.locked();
        if state.dropped {
            return false;
        }
        state.gone = matches!(event, MonitorEvent::Gone { .. });
        state.event = Some(match state.event.take() {
            Some(older) => event.merge(&older),
            None => event,
        });
        let waker = state.waker.take();
        let goes_on = !state.gone;
        drop(state);
        if let Some(waker) = waker {
            waker.wake();
        }
        goes_on
    }

    fn is_over(&self) -> bool {
        self.0.locked().dropped
    }
}

/// The reserved slot of a monitoring actor.
///
/// `queued` is set while an event of this monitor is in the mailbox. During that time, newer events
/// are merged in `waiting`. When the message leaves the mailbox, its [`ReservationGuard`] is
/// dropped, which sends the waiting event.
pub(crate) struct MonitorReservation {
    state: Mutex<ReservedState>,
    /// The monitoring incarnation. Other incarnations are not notified.
    incarnation: u64,
}

/// Pushes an event into the owner's mailbox, ignoring its capacity. Returns `false` if the owner
/// takes no more events.
type Deliver = Arc<dyn Fn(MonitorEvent, ReservationGuard) -> bool + Send + Sync>;

/// Removes the monitor from the resources of its incarnation.
type Disown = Box<dyn FnOnce(&dyn Resource) + Send>;

#[derive(Default)]
struct ReservedState {
    queued: bool,
    waiting: Option<MonitorEvent>,
    /// `None` once the monitor has ended.
    deliver: Option<Deliver>,
    disown: Option<Disown>,
    /// Wakes the [`MonitorFeed`], if there is one, when the monitor ends.
    feed: Option<Waker>,
}

impl MonitorReservation {
    pub(crate) fn new(incarnation: u64, deliver: Deliver) -> Arc<Self> {
        let state = ReservedState {
            deliver: Some(deliver),
            ..ReservedState::default()
        };
        Arc::new(Self {
            state: Mutex::new(state),
            incarnation,
        })
    }

    pub(crate) fn set_disown(&self, disown: Disown) {
        self.state.locked().disown = Some(disown);
    }

    /// Queues an event in the reserved slot, and returns whether the monitor continues.
    fn deliver(self: &Arc<Self>, event: MonitorEvent) -> bool {
        let Some(deliver) = self.state.locked().deliver.clone() else {
            return false;
        };
        let is_last = matches!(event, MonitorEvent::Gone { .. });
        let continues = deliver(event, ReservationGuard(self.clone())) && !is_last;
        if !continues {
            self.end();
        }
        continues
    }
}

impl Resource for MonitorReservation {
    fn end(&self) {
        let mut state = self.state.locked();
        let deliver = state.deliver.take();
        let disown = state.disown.take();
        let feed = state.feed.take();
        drop(state);

        // The function is user code, so it is dropped outside the lock.
        drop(deliver);
        if let Some(disown) = disown {
            disown(self);
        }
        if let Some(feed) = feed {
            feed.wake();
        }
    }
}

impl Reservation for MonitorReservation {
    fn incarnation(&self) -> u64 {
        self.incarnation
    }

    /// An event that is already queued is handled even after a cancellation.
    fn is_void(&self, _: u64) -> bool {
        false
    }

    fn release(self: Arc<Self>) {
        let next = {
            let mut state = self.state.locked();
            state.queued = false;
            match state.waiting.take() {
                Some(event) if state.deliver.is_some() => {
                    state.queued = true;
                    Some(event)
                }
                _ => None,
            }
        };
        if let Some(event) = next {
            self.deliver(event);
        }
    }
}

/// The watcher for a [`MonitorReservation`]. It holds an `Arc`, which is needed to create the
/// guard.
pub(crate) struct ReservationWatcher(pub(crate) Arc<MonitorReservation>);

impl Watcher for ReservationWatcher {
    fn tell(&self, event: MonitorEvent) -> bool {
        let gone = matches!(event, MonitorEvent::Gone { .. });
        let event = {
            let mut state = self.0.state.locked();
            if state.deliver.is_none() {
                return false;
            }
            if state.queued {
                let merged = match state.waiting.take() {
                    Some(older) => event.merge(&older),
                    None => event,
                };
                state.waiting = Some(merged);
                return !gone;
            }
            state.queued = true;
            event
        };
        self.0.deliver(event)
    }

    fn is_over(&self) -> bool {
        self.0.state.locked().deliver.is_none()
    }
}

/// A handle that cancels a monitor created by [`Context::monitor`](crate::Context::monitor).
///
/// Dropping the handle does not cancel the monitor, which lasts until the incarnation that created
/// it exits.
#[derive(Clone)]
pub struct MonitorHandle(pub(crate) Arc<MonitorReservation>);

impl MonitorHandle {
    /// Cancels the monitor. An event that is already in the mailbox is still handled.
    pub fn cancel(&self) {
        self.0.end();
    }
}

impl std::fmt::Debug for MonitorHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MonitorHandle").finish_non_exhaustive()
    }
}
