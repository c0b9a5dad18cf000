//! The order in which an edge leaves.

use std::{
    collections::HashMap,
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

use super::{EdgeLayer, EdgeListener, presence::Presence};
use crate::abort::Abort;

/// How far it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    #[default]
    Serves,
    /// It serves, and wants no more.
    Notified,
    /// The port closes.
    Closes,
    /// What is left is ended by the server.
    Left,
}

/// The edge of one node: see [the module](crate::edge). Clones are the same edge.
#[derive(Clone)]
pub struct Edge {
    pub(super) shared: Arc<Shared>,
    pub(super) presence: Arc<Presence>,
    /// Where it was bound last.
    address: Arc<Mutex<Option<SocketAddr>>>,
    notice: Duration,
    patience: Duration,
}

/// Is told of each answer.
pub(super) type Note = Box<dyn Fn(u16, Duration) + Send + Sync>;

#[derive(Default)]
pub(super) struct Shared {
    pub(super) stage: watch::Sender<Stage>,
    /// Open ports, and connections.
    pub(super) open: watch::Sender<Open>,
    /// The abort signals of the open connections, by their address in memory.
    pub(super) connections: Mutex<HashMap<usize, Arc<Abort>>>,
    on_leave: Mutex<Vec<Box<dyn FnOnce() + Send>>>,
    pub(super) notes: Mutex<Option<Arc<Note>>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Open {
    pub(super) ports: usize,
    pub(super) connections: usize,
}

/// How an edge left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Left {
    /// Connections that were still open after the patience, and were ended by this side: after the request that they had, if any.
    pub connections_left: usize,
}

impl Default for Edge {
    fn default() -> Self {
        Self::new()
    }
}

impl Edge {
    /// An edge that gives 5 s notice, and waits for at most 15 s for connections to end.
    #[must_use]
    pub fn new() -> Self {
        Self {
            shared: Arc::default(),
            presence: Arc::default(),
            address: Arc::default(),
            notice: Duration::from_secs(5),
            patience: Duration::from_secs(15),
        }
    }

    /// How long it goes on as before after it has said that it leaves. Longer than those who send requests take to notice: with checks every
    /// 2 s of which 2 have to fail, 5 s. 0 if somebody else has waited already, as `preStop` in Kubernetes.
    #[must_use]
    pub fn notice(mut self, notice: Duration) -> Self {
        self.notice = notice;
        self
    }

    /// How long it waits for connections to end. Longer than the longest request, and than an idle connection of a proxy is kept.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Calls `told` with status and duration of each answer. The last call counts.
    #[must_use]
    pub fn on_answer(self, told: impl Fn(u16, Duration) + Send + Sync + 'static) -> Self {
        *self.shared.notes.locked() = Some(Arc::new(Box::new(told)));
        self
    }

    /// Calls `told` when it begins to leave, to have `/readyz` say so.
    #[must_use]
    pub fn on_leave(self, told: impl FnOnce() + Send + 'static) -> Self {
        self.shared.on_leave.locked().push(Box::new(told));
        self
    }

    /// Binds an address, for `axum::serve`.
    ///
    /// # Errors
    ///
    /// If it cannot be bound.
    pub async fn listen(&self, address: impl ToSocketAddrs) -> io::Result<EdgeListener> {
        let port = TcpListener::bind(address).await?;
        *self.address.locked() = Some(port.local_addr()?);
        EdgeListener::new(port, self.shared.clone())
    }

    /// The address that was [bound](Self::listen) last, with the port that the system chose for port 0.
    #[must_use]
    pub fn address(&self) -> Option<SocketAddr> {
        *self.address.locked()
    }

    /// The same edge for another server, as if it had never left.
    pub(super) fn again(&self) -> Self {
        let shared = Shared::default();
        *shared.notes.locked() = self.shared.notes.locked().clone();
        Self {
            shared: Arc::new(shared),
            ..self.clone()
        }
    }

    /// The layer for the routes of the service. Put it on last, so that it is outside of the others.
    #[must_use]
    pub fn layer(&self) -> EdgeLayer {
        EdgeLayer(self.shared.clone())
    }

    /// Whether it leaves, or has left.
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        *self.shared.stage.borrow() > Stage::Serves
    }

    /// Leaves: see [the module](crate::edge#leaving). Then the server ends that was given [`left`](Self::left).
    ///
    /// If it is called twice, both wait until it has left. If this future is dropped, it stays where it is: call it again to go on.
    pub async fn leave(&self) -> Left {
        let shared = &self.shared;
        self.presence.leaves();
        self.tell_of_leaving();
        shared.reach(Stage::Notified);
        sleep(self.notice).await;
        shared.reach(Stage::Closes);
        let mut open = shared.open.subscribe();
        let all_ended = open.wait_for(|open| *open == Open::default());
        // What is left is told below.
        let _ = timeout(self.patience, all_ended).await;
        let connections_left = shared.open.borrow().connections;
        if connections_left > 0 {
            tracing::info!(
                connections_left,
                "connections are still open after the patience of the edge; each ends after its request"
            );
        }
        shared.reach(Stage::Left);
        Left { connections_left }
    }

    /// Leaves immediately, and closes all connections even if they have a request in progress.
    pub(super) fn abort(&self) {
        self.presence.leaves();
        self.shared.reach(Stage::Left);
        let connections = std::mem::take(&mut *self.shared.connections.locked());
        connections
            .values()
            .for_each(|connection| connection.abort());
    }

    /// Each is told once.
    pub(super) fn tell_of_leaving(&self) {
        for tell in std::mem::take(&mut *self.shared.on_leave.locked()) {
            tell();
        }
    }

    /// For `with_graceful_shutdown`: resolves when [`leave`](Self::leave) is done.
    pub fn left(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut stage = self.shared.stage.subscribe();
        let shared = self.shared.clone();
        async move {
            let _shared = shared;
            // The sender lives as long as this future.
            let _ = stage.wait_for(|stage| *stage == Stage::Left).await;
        }
    }

    /// How long leaving takes at most. Whoever ends the process has to allow more than this, and the time that its actors need to stop.
    #[must_use]
    pub fn leaves_within(&self) -> Duration {
        self.notice + super::listener::SETTLE + self.patience
    }
}

impl Shared {
    /// It never goes back.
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
