//! Flushes the accepted messages and closes the links.

use std::{
    future::poll_fn,
    sync::{Arc, atomic::Ordering},
};

use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::NodeId;

use super::{Links, Shared};
use crate::{
    error::LinkError,
    lane::Lane,
    outbound::{
        peer::{Awaiting, Peer},
        ticket::Unsent,
    },
};

/// The timeout of a flush, as a multiple of the `close_timeout`.
const FLUSH_TIMEOUT_FACTOR: u32 = 5;

/// Keeps the links from accepting the application's messages until it is dropped.
struct Flush<'l>(&'l Shared);

impl Drop for Flush<'_> {
    fn drop(&mut self) {
        let peers = self.0.peers.locked();
        if self.0.flushes.fetch_sub(1, Ordering::Relaxed) == 1 {
            peers.values().for_each(|peer| peer.end_flush());
        }
    }
}

/// Returns the application's messages for a node that is leaving, until it is dropped.
struct Leave([Arc<Peer>; Lane::ALL.len()]);

impl Drop for Leave {
    fn drop(&mut self) {
        for peer in &self.0 {
            // The links may not have had the event yet, and must accept nothing until then.
            if !peer.is_down() {
                peer.end_leave();
            }
        }
    }
}

impl Links {
    /// Returns a future that waits until the application's asks that are in flight now have ended.
    #[doc(hidden)]
    pub fn asks_ended(&self) -> impl Future<Output = ()> + Send + use<> {
        let peers = Vec::from_iter(self.shared.peers.locked().values().cloned());
        let waits = Vec::from_iter(peers.into_iter().map(Peer::asks_ended));
        async move {
            for wait in waits {
                wait.await;
            }
        }
    }

    /// Waits for the accepted tells and the asks in flight, as [`shutdown`](Self::shutdown)
    /// does. New messages are rejected until the result is dropped.
    #[doc(hidden)]
    pub async fn flush(&self) -> impl Send + Sync + '_ {
        let peers: Vec<_> = {
            let peers = self.shared.peers.locked();
            self.shared.flushes.fetch_add(1, Ordering::Relaxed);
            peers.values().cloned().collect()
        };
        let flush = Flush(&self.shared);
        peers.iter().for_each(|peer| peer.start_flush());

        let confirmed = async {
            for peer in &peers {
                peer.flushed().await;
            }
        };
        let close_timeout = self.shared.config.close_timeout;
        // After a timeout, the peers report what is left.
        let tells = timeout(
            close_timeout.saturating_mul(FLUSH_TIMEOUT_FACTOR),
            confirmed,
        );
        let _ = tokio::join!(biased; tells, timeout(close_timeout, self.asks_ended()));
        peers.iter().for_each(|peer| peer.report_flush());
        flush
    }

    /// Delivers the accepted tells, closes all links, and waits until their tasks have stopped.
    ///
    /// New messages are rejected. Accepted tells have five times the
    /// [`close_timeout`](crate::LinkConfig::close_timeout), 10 seconds by default, to reach their
    /// mailboxes. A warning names the receivers that have not confirmed them by then. The asks in
    /// flight have one `close_timeout`. After that, queued replies are written, and remaining asks fail.
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped while it waits for the tells, the links stay open and accept
    /// messages again. After that, they close in the background.
    pub async fn shutdown(&self) {
        let _flush = self.flush().await;
        self.finish().await;
    }

    /// Takes the steps of a [`shutdown`](Self::shutdown) that follow the flush.
    #[doc(hidden)]
    pub async fn finish(&self) {
        self.shared.close();

        // Allow one `close_timeout` for the goodbye, and another for a busy machine.
        let limit = self.shared.config.close_timeout.saturating_mul(2);
        if timeout(limit, self.shared.join_tasks()).await.is_err() {
            let mut tasks = std::mem::take(&mut *self.shared.tasks.locked());
            tasks.shutdown().await;
        }
    }

    /// Releases the address immediately and closes all links in the background, as a drop does.
    #[doc(hidden)]
    pub fn close(&self) {
        self.shared.close();
    }
}

impl Drop for Links {
    fn drop(&mut self) {
        self.shared.close();
    }
}

impl Shared {
    /// Fails the application's new messages to `node` as if it were down, until the result is dropped.
    pub fn expect_leave(self: &Arc<Self>, node: &NodeId) -> impl Send + Sync + use<> {
        let peers = Lane::ALL.map(|lane| self.peer(node, lane));
        peers.iter().for_each(|peer| peer.start_leave());
        Leave(peers)
    }

    /// Waits until the messages that this node has accepted for actors of `node` have arrived, or
    /// their links are lost. `names` selects the actors, and `None` all those of the application.
    pub async fn deliver_accepted(
        &self,
        node: &NodeId,
        names: Option<&[String]>,
        awaiting: Awaiting,
    ) {
        for peer in self.peers_of(node) {
            peer.deliver_accepted(names, awaiting).await;
        }
    }

    /// Returns whether the links have been closed permanently.
    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::SeqCst)
    }

    /// Waits until all tasks have stopped. They stay in their set, because dropping it would abort
    /// a link before it has stopped its writer.
    async fn join_tasks(&self) {
        let _turn = self.joining.lock().await;
        let join_next = || poll_fn(|cx| self.tasks.locked().poll_join_next(cx));
        while join_next().await.is_some() {}
    }

    /// Signals all links and tasks to stop.
    fn close(&self) {
        if self.closed.swap(true, Ordering::SeqCst) {
            return;
        }
        self.stop.send_replace(Some(LinkError::ShutDown));
        let transport = self.transport.locked().take();
        if let Some(transport) = transport {
            transport.close();
        }
        let peers = std::mem::take(&mut *self.peers.locked());
        for peer in peers.into_values() {
            peer.end(Unsent::ShutDown);
        }
        for served in self.callers.locked().values() {
            served.stop.send_replace(Some(LinkError::ShutDown));
        }
        self.exposures.clear();
    }
}
