//! Stops a node: gracefully by leaving the cluster, or immediately when it is dropped.

use std::{sync::atomic::Ordering, time::Duration};

use tokio::time::timeout;

use super::{Drained, Inner, Node};
use crate::groups;

/// The timeout of a leave. The leave is gossiped within the preset's `leave_linger`.
const LEAVE_TIME_MAX: Duration = Duration::from_secs(10);

/// How long a node that leaves waits for its pending asks in both directions.
const ASK_TIME_MAX: Duration = Duration::from_secs(5);

impl Drop for Node {
    fn drop(&mut self) {
        if self.inner.is_retained.load(Ordering::SeqCst) {
            if let Some(attachment) = self.attachment.take() {
                self.inner.attachment.get_or_init(|| attachment);
            }
            return;
        }

        // A system that is shutting down holds the node until it has left the cluster.
        if !self.inner.system.is_closed() {
            self.inner.abort();
        }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.abort();
    }
}

impl Inner {
    /// Releases both ports now, although tasks, elections and handles of the agent still exist.
    fn abort(&self) {
        self.links.close();
        self.agent.abort();
    }

    /// Takes the steps that each way to leave has before it leaves the membership. Dropping the future
    /// reverts them, and dropping the result lets the links accept messages again.
    ///
    /// A `retirement` has its own time for asks, and also waits for those of Treewarden's protocols.
    pub(super) async fn withdraw(&self, retirement: Option<Duration>) -> impl Send + Sync + '_ {
        let handed_over = self.elections.hand_over().await;
        self.directory.relay_answers().await;
        let has_subscribers = self.topics.has_subscribers();
        let leaving = groups::drain::Leaving::announce(&self.directory, has_subscribers).await;

        // Only the callers' confirmations show that the replies have arrived.
        let has_asks = self.links.counters().asks_in_hand() > 0;
        let incoming = async {
            match (retirement, &leaving) {
                (Some(time), _) => _ = self.wait_for_replies(time).await,
                (None, Some(leaving)) if has_asks => {
                    let _ = timeout(ASK_TIME_MAX, leaving.asks_ended()).await;
                }
                (None, _) => {}
            }
        };

        // An ask by name may need further attempts, so the links still accept messages.
        let by_name = async { drop(self.directory.asks_by_name.write().await) };
        let outgoing = async { tokio::join!(biased; by_name, self.links.asks_ended()) };
        let time = retirement.map_or(ASK_TIME_MAX, |time| time.min(ASK_TIME_MAX));
        let _ = tokio::join!(biased; incoming, timeout(time, outgoing));

        let flush = self.links.flush().await;
        handed_over.make_permanent();
        (flush, leaving)
    }

    /// Leaves the cluster and stops.
    pub(super) async fn end(&self, retirement: Option<Duration>) -> Drained {
        let _withdrawn = self.withdraw(retirement).await;
        let asks_left = self.links.counters().asks_in_hand();

        // Other nodes drop their links when they learn of the leave, so the links finish first.
        self.links.finish().await;

        match timeout(LEAVE_TIME_MAX, self.agent.leave()).await {
            Ok(Ok(())) => {}
            // The node has already left, or was declared down.
            Ok(Err(error)) => tracing::debug!(%error, "the node had already left or was down"),
            // The leave has been gossiped since it began, and only a long linger is cut short.
            Err(_) if self.agent.state().is_down() => {}
            Err(_) => tracing::warn!(
                "leaving the cluster timed out; other members will find this node unreachable"
            ),
        }
        self.agent.shutdown().await;
        Drained { asks_left }
    }
}
