//! Monitors of actors that may be on any node.

use treewarden_runtime::{
    ExitReason, Failure, Monitor, MonitorEvent, Monitorable, plumbing::MonitorRequest,
};

use super::{ActorHandle, Route};
use crate::{
    groups::ClusterRef,
    remote::{RemoteMessage, RemoteMonitor},
};

/// A monitor of a local or remote actor. It has the events of a [`Monitor`] or a [`RemoteMonitor`],
/// and dropping it stops the monitoring.
#[derive(Debug)]
pub struct ClusterMonitor(Events);

#[derive(Debug)]
enum Events {
    Local(Monitor),
    Remote(RemoteMonitor),
    /// There is no actor to monitor, which is the only event.
    Missing(Option<MonitorEvent>),
}

impl ClusterMonitor {
    /// Returns the next event, or `None` after [`MonitorEvent::Gone`].
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe. An event is removed only by the call that returns it.
    pub async fn next(&mut self) -> Option<MonitorEvent> {
        match &mut self.0 {
            Events::Local(monitor) => monitor.next().await,
            Events::Remote(monitor) => monitor.next().await,
            Events::Missing(event) => event.take(),
        }
    }
}

impl<M: RemoteMessage> ClusterRef<M> {
    /// Monitors the exits of the actor, and the loss of its node.
    pub fn monitor(&self) -> ClusterMonitor {
        ClusterMonitor(match self {
            Self::Local(actor) => Events::Local(actor.monitor()),
            Self::Remote(actor) => Events::Remote(actor.monitor()),
        })
    }
}

impl<M: RemoteMessage> ActorHandle<M> {
    /// Monitors the exits of the actor, and the loss of its node. Inside an actor, pass the handle
    /// to [`Context::monitor`](treewarden_runtime::Context::monitor) instead.
    ///
    /// The monitor of a name stays with the current holder. If the name has none, or the handle is
    /// that of a key or a router, the only event is [`Gone`](MonitorEvent::Gone) with that reason.
    pub fn monitor(&self) -> ClusterMonitor {
        match self.subject() {
            Ok(actor) => actor.monitor(),
            Err(gone) => ClusterMonitor(Events::Missing(Some(gone))),
        }
    }

    /// Returns the actor to monitor, or the event that explains why there is none.
    fn subject(&self) -> Result<ClusterRef<M>, MonitorEvent> {
        let gone = |cause: &str| {
            let failure = Failure::msg(format!("failed to monitor {}: {cause}", self.describe()));
            MonitorEvent::Gone {
                reason: ExitReason::Failed(failure),
                missed: 0,
            }
        };

        match &self.0 {
            Route::Actor(actor) => Ok(actor.clone()),
            Route::Name(named) => named
                .groups
                .find(&named.name)
                .ok_or_else(|| gone("it has no holder")),
            Route::Key(_) => Err(gone("its actors come and go; monitor a reference to one")),
            Route::Router(_) | Route::Group(_) => {
                Err(gone("it is not one actor; monitor its members"))
            }
        }
    }
}

impl<M: RemoteMessage> Monitorable<M> for ClusterRef<M> {
    fn attach_monitor(&self, request: MonitorRequest<'_>) {
        match self {
            Self::Local(actor) => actor.attach_monitor(request),
            Self::Remote(actor) => actor.attach_monitor(request),
        }
    }
}

impl<M: RemoteMessage> Monitorable<M> for ActorHandle<M> {
    fn attach_monitor(&self, request: MonitorRequest<'_>) {
        match self.subject() {
            Ok(actor) => actor.attach_monitor(request),
            Err(gone) => _ = request.into_feed().send(gone),
        }
    }
}
