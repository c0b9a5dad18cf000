//! The graceful shutdown of an edge.

use std::{
    fmt, io,
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::{
    net::{TcpListener, ToSocketAddrs},
    sync::watch,
    time::{sleep, timeout},
};
use treewarden_base::sync::MutexExt;

use super::{
    EdgeLayer, EdgeListener,
    clients::Clients,
    limits::{Limits, Reason},
    presence::Presence,
};

/// The progress of the shutdown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    #[default]
    Serves,
    /// The edge still serves requests, but has announced its shutdown.
    Notified,
    /// The port is closing.
    Closes,
    /// The shutdown is complete. The server closes any remaining connections.
    Left,
}

/// The HTTP entry point of a node; see [the module](crate::edge). Clones share their state.
#[derive(Clone)]
pub struct Edge {
    pub(super) shared: Arc<Shared>,
    pub(super) presence: Arc<Presence>,
    /// The most recently bound address.
    address: Arc<Mutex<Option<SocketAddr>>>,
    notice: Duration,
    drain_timeout: Duration,
    pub(super) limits: Limits,
}

/// The callback for each response.
pub(super) type Note = Box<dyn Fn(u16, Duration) + Send + Sync>;

#[derive(Default)]
pub(super) struct Shared {
    pub(super) stage: watch::Sender<Stage>,
    /// The numbers of open ports and connections.
    pub(super) open: watch::Sender<Open>,
    pub(super) clients: Clients,
    on_leave: Mutex<Vec<Box<dyn FnOnce() + Send>>>,
    pub(super) notes: Mutex<Option<Arc<Note>>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Open {
    pub(super) ports: usize,
    pub(super) connections: usize,
}

/// The result of [`Edge::leave`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Left {
    /// Connections that were still open at the drain timeout. The server closes each of them after
    /// its current request.
    pub connections_left: usize,
}

impl Default for Edge {
    fn default() -> Self {
        Self::new()
    }
}

impl Edge {
    /// Creates an edge with a notice period of 5 seconds and a drain timeout of 15 seconds.
    #[must_use]
    pub fn new() -> Self {
        Self {
            shared: Arc::default(),
            presence: Arc::default(),
            address: Arc::default(),
            notice: Duration::from_secs(5),
            drain_timeout: Duration::from_secs(15),
            limits: Limits::default(),
        }
    }

    /// Sets how long the edge keeps accepting connections after it has announced its shutdown.
    ///
    /// This must be longer than the load balancer takes to notice. The default of 5 seconds suits
    /// health checks every 2 seconds with a failure threshold of 2. Use zero if something else has
    /// already waited, such as a Kubernetes `preStop` hook.
    #[must_use]
    pub fn notice(mut self, notice: Duration) -> Self {
        self.notice = notice;
        self
    }

    /// Sets how long the edge waits for connections to close. The default is 15 seconds.
    ///
    /// This must be longer than the slowest request, and than the proxy keeps an idle connection.
    #[must_use]
    pub fn drain_timeout(mut self, drain_timeout: Duration) -> Self {
        self.drain_timeout = drain_timeout;
        self
    }

    /// Calls `told` with the status and duration of each response. It replaces an earlier callback.
    #[must_use]
    pub fn on_answer(self, told: impl Fn(u16, Duration) + Send + Sync + 'static) -> Self {
        *self.shared.notes.locked() = Some(Arc::new(Box::new(told)));
        self
    }

    /// Calls `told` when the shutdown starts, for example to fail your own readiness probe.
    #[must_use]
    pub fn on_leave(self, told: impl FnOnce() + Send + 'static) -> Self {
        self.shared.on_leave.locked().push(Box::new(told));
        self
    }

    /// Binds an address, and returns a listener for `axum::serve`.
    ///
    /// # Errors
    ///
    /// Returns an error if the address cannot be bound.
    pub async fn listen(&self, address: impl ToSocketAddrs) -> io::Result<EdgeListener> {
        let port = TcpListener::bind(address).await?;
        *self.address.locked() = Some(port.local_addr()?);
        EdgeListener::new(port, self.shared.clone())
    }

    /// Returns the most recently [bound](Self::listen) address, with the actual port if 0 was
    /// given.
    #[must_use]
    pub fn address(&self) -> Option<SocketAddr> {
        *self.address.locked()
    }

    /// Returns a copy of this edge for another server, with its shutdown state reset.
    pub(super) fn again(&self) -> Self {
        let mut shared = Shared::default();
        shared.clients.meters = self.shared.clients.meters.clone();
        *shared.notes.locked() = self.shared.notes.locked().clone();
        Self {
            shared: Arc::new(shared),
            ..self.clone()
        }
    }

    /// Returns the layer for the service's routes. Add it last, so that it wraps all other layers.
    #[must_use]
    pub fn layer(&self) -> EdgeLayer {
        EdgeLayer(self.shared.clone())
    }

    /// Returns whether the shutdown has started or finished.
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        *self.shared.stage.borrow() > Stage::Serves
    }

    /// Shuts the edge down [gracefully](crate::edge#graceful-shutdown), and then resolves
    /// [`left`](Self::left).
    ///
    /// Concurrent calls all wait until the shutdown is complete.
    ///
    /// # Cancel safety
    ///
    /// If this future is dropped, the shutdown pauses at its current step. Call it again to
    /// continue.
    pub async fn leave(&self) -> Left {
        let shared = &self.shared;
        self.presence.mark_away();
        self.tell_of_leaving();
        shared.reach(Stage::Notified);
        sleep(self.notice).await;
        shared.reach(Stage::Closes);
        let mut open = shared.open.subscribe();
        let all_ended = open.wait_for(|open| *open == Open::default());
        // Remaining connections are logged below.
        let _ = timeout(self.drain_timeout, all_ended).await;
        let connections_left = shared.open.borrow().connections;
        if connections_left > 0 {
            tracing::info!(
                connections_left,
                "connections are still open at the drain timeout; each is closed after its current request"
            );
        }
        shared.reach(Stage::Left);
        Left { connections_left }
    }

    /// Leaves immediately, and closes all connections even if they have a request in progress.
    pub(super) fn abort(&self) {
        self.presence.mark_away();
        self.shared.reach(Stage::Left);
        self.shared.clients.close(|_| Some(Reason::Shutdown));
    }

    /// Runs each `on_leave` callback once.
    pub(super) fn tell_of_leaving(&self) {
        for tell in std::mem::take(&mut *self.shared.on_leave.locked()) {
            tell();
        }
    }

    /// Returns a future for `with_graceful_shutdown` that resolves when [`leave`](Self::leave) is
    /// done.
    pub fn left(&self) -> impl Future<Output = ()> + Send + 'static {
        self.shared.clone().reached(Stage::Left)
    }

    /// Returns the maximum duration of [`leave`](Self::leave).
    ///
    /// The process needs a grace period longer than this plus the time that its actors take to
    /// stop.
    #[must_use]
    pub fn leaves_within(&self) -> Duration {
        self.notice + super::listener::SETTLE + self.drain_timeout
    }
}

impl Shared {
    pub(super) async fn reached(self: Arc<Self>, awaited: Stage) {
        // The sender lives as long as this future.
        let _ = self
            .stage
            .subscribe()
            .wait_for(|stage| *stage >= awaited)
            .await;
    }

    /// Advances to a stage. The stage never moves backwards.
    fn reach(&self, reached: Stage) {
        self.stage.send_if_modified(|stage| {
            let is_new = *stage < reached;
            *stage = reached.max(*stage);
            is_new
        });
    }
}

impl fmt::Debug for Edge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Edge")
            .field("stage", &*self.shared.stage.borrow())
            .field("open", &*self.shared.open.borrow())
            .finish_non_exhaustive()
    }
}
