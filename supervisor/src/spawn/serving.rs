//! What a supervisor needs to stop one server while its other children keep running.
//!
//! The child is only the accept loop, which exits at once. The connections are one-shot futures that
//! enforce their own timeout, so the supervisor stays free to restart the children that they use.
//! Only the caller of the stop waits for them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;

/// The share of one child in a listener, which its copies may use too.
pub(super) trait ListenerShare: Send + Sync {
    /// Gives the share up. The listener closes once it has no share and no accept loop.
    fn release(&self, path: &Arc<str>);
}

/// The listener and the connections of one server.
#[derive(Debug)]
pub(crate) struct Serving {
    /// Weak, because the connections must not keep the listener open.
    listener: Weak<dyn ListenerShare>,
    connections: Mutex<Arc<Connections>>,
}

impl Serving {
    pub(super) fn new(listener: Weak<dyn ListenerShare>) -> Self {
        Serving {
            listener,
            connections: Mutex::default(),
        }
    }

    /// Keeps the connections of a new accept loop apart from those that were stopped.
    pub(super) fn begin_incarnation(&self) {
        let mut connections = self.connections.locked();
        if connections.is_stopped.load(Ordering::Acquire) {
            *connections = Arc::default();
        }
    }

    /// Registers a connection until the result is dropped.
    pub(super) fn open_connection(&self) -> OpenConnection {
        let connections = self.connections();
        OpenConnection {
            _open: connections.open.subscribe(),
            connections,
        }
    }

    /// Returns the connections since the latest stop.
    pub(super) fn connections(&self) -> Arc<Connections> {
        self.connections.locked().clone()
    }

    /// Stops the connections, including one that the accept loop has yet to start. Each learns of
    /// that when it is next polled.
    pub(crate) fn stop_connections(&self) -> Arc<Connections> {
        let connections = self.connections();
        connections.is_stopped.store(true, Ordering::Release);
        connections
    }

    /// Makes the listener close permanently when the accept loop exits, unless a copy shares it.
    pub(crate) fn release_listener(&self, path: &Arc<str>) {
        if let Some(listener) = self.listener.upgrade() {
            listener.release(path);
        }
    }
}

/// The connections that a server has accepted between two stops.
#[derive(Debug, Default)]
pub(crate) struct Connections {
    is_stopped: AtomicBool,
    /// Each open connection holds a receiver.
    open: watch::Sender<()>,
}

impl Connections {
    pub(crate) fn is_empty(&self) -> bool {
        self.open.is_closed()
    }

    /// Resolves when no connection is open.
    pub(crate) async fn drained(&self) {
        self.open.closed().await;
    }
}

/// The registration of one connection.
#[derive(Clone, Debug)]
pub(super) struct OpenConnection {
    connections: Arc<Connections>,
    _open: watch::Receiver<()>,
}

impl OpenConnection {
    pub(super) fn is_stopped(&self) -> bool {
        self.connections.is_stopped.load(Ordering::Acquire)
    }
}
