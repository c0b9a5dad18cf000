//! The subjects of [`Context::monitor`](crate::Context::monitor), which include the references of
//! other crates.

use std::{future::poll_fn, ops::Deref, pin::pin, sync::Arc, task::Poll};

use treewarden_base::sync::MutexExt;

use super::{Monitor, MonitorEvent, MonitorReservation, ReservationWatcher, Watcher};
use crate::actor::reference::ActorRef;

/// A reference that [`Context::monitor`](crate::Context::monitor) accepts, to an actor that takes
/// messages of type `M`.
///
/// Local references, the references of a cluster and the clients of remote actors implement it.
pub trait Monitorable<M> {
    /// Starts to report the actor's exits.
    #[doc(hidden)]
    fn attach_monitor(&self, request: MonitorRequest<'_>);
}

impl<M: Send + 'static> Monitorable<M> for ActorRef<M> {
    fn attach_monitor(&self, request: MonitorRequest<'_>) {
        self.cell.watch(Arc::new(ReservationWatcher(request.slot)));
    }
}

impl<M, P: Deref<Target: Monitorable<M>>> Monitorable<M> for P {
    fn attach_monitor(&self, request: MonitorRequest<'_>) {
        (**self).attach_monitor(request);
    }
}

/// An actor's request to monitor a subject.
pub struct MonitorRequest<'a> {
    pub(crate) slot: Arc<MonitorReservation>,
    /// Creates a monitor of the requesting actor, which only a [`MonitorFeed`] needs.
    pub(crate) monitor_owner: &'a dyn Fn() -> Monitor,
}

impl MonitorRequest<'_> {
    /// Returns the feed through which a task reports the events of a subject that is not local.
    pub fn into_feed(self) -> MonitorFeed {
        MonitorFeed {
            watcher: ReservationWatcher(self.slot),
            owner: (self.monitor_owner)(),
        }
    }
}

/// The sending end of an actor's monitor.
pub struct MonitorFeed {
    watcher: ReservationWatcher,
    owner: Monitor,
}

impl MonitorFeed {
    /// Passes an event to the monitoring actor. Returns `false` if it needs no further events.
    pub fn send(&self, event: MonitorEvent) -> bool {
        self.watcher.tell(event)
    }

    /// Waits until the monitor is cancelled, or the monitoring incarnation has exited.
    pub async fn closed(&mut self) {
        let mut owner_exit = pin!(self.owner.next());
        poll_fn(|cx| {
            let mut state = self.watcher.0.state.locked();
            if state.deliver.is_none() {
                return Poll::Ready(());
            }
            state.feed = Some(cx.waker().clone());
            drop(state);

            owner_exit.as_mut().poll(cx).map(drop)
        })
        .await;
    }
}
