//! Keeps each sender's order across a move.
//!
//! Before a node sends a range's messages to a new owner, it *flushes* the previous one: it waits
//! until that node confirms that all earlier messages have reached their entities. The previous
//! owner first flushes the node to which it has forwarded them.
//!
//! A slow owner is waited for. The wait ends without a confirmation only in these cases:
//!
//! - The owner has lost its session, or this node has lost its connection to the owner.
//! - The move was redirected, and one attempt has timed out. Nodes can then wait for each other.
//! - All [`ATTEMPTS_MAX`] attempts have timed out.

use std::sync::atomic::Ordering;
use std::time::Duration;

use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeName;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::{AskError, MessageContext};

use super::queue::RouteState;
use super::wire::{Command, IngressMsg};
use super::{RemoteKey, ShardedKind};
use crate::holdings::Stage;
use crate::table::{Owner, Range, Why};

/// How long one attempt holds the route lock. Other tasks can use the lock between two attempts.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of attempts after which availability is preferred to order.
const ATTEMPTS_MAX: u32 = 12;

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    /// Makes one attempt to flush `old` on behalf of `asker`. Returns `false` if it must be
    /// repeated.
    ///
    /// `asker` is the node that waits for the result, so `old` does not flush that node in turn.
    /// `true` means that the wait is over, which includes the cases without a confirmation.
    pub(super) async fn flush(
        &self,
        range: Range,
        route: &mut RouteState<K, M>,
        old: &Owner,
        asker: &NodeName,
    ) -> bool {
        // To flush a previous owner is to wait until it confirms that all earlier messages have
        // reached their entities.
        let ingress = self.ingress(old, range);
        let flush = |reply| {
            let asker = asker.clone();
            IngressMsg::Command(Command::Flush { asker, reply })
        };
        // An empty context, so that the deadline of the current message does not apply.
        let ask = ingress.ask(flush).context(MessageContext::new());
        let result = tokio::select! {
            biased;
            () = self.state.until_lost(old) => Ok(()),
            () = self.state.peers.until_disconnected(&old.node) => Ok(()),
            result = ask.timeout(ATTEMPT_TIMEOUT).into_future() => result,
        };

        // The listed errors mean that the link, the ingress or its node is gone. They end the wait
        // without a confirmation.
        match result {
            Ok(())
            | Err(
                RemoteAskError::Ask(
                    AskError::Disconnected | AskError::Dead | AskError::CrashedBeforeHandling,
                )
                | RemoteAskError::NotOpened(_)
                | RemoteAskError::NodeDown
                | RemoteAskError::ShutDown,
            ) => {}
            Err(error) => {
                let why = self.state.table().place(range).why;
                // After an unplanned move, nodes can wait for each other, so there is no retry.
                let is_planned = !matches!(why, Why::Overdue | Why::Lost);
                if route.history.flush_failed() < ATTEMPTS_MAX && is_planned {
                    return false;
                }
                tracing::warn!(kind = self.name(), %range, %old, %error, "the previous owner of a range did not confirm its messages; later messages may overtake them");
            }
        }

        route.flushed();
        true
    }

    /// Sends the pending messages of a range, and makes one attempt to flush the node that has
    /// received them, unless it is in `except`. Returns `false` if that must be repeated.
    pub(super) async fn flush_range(
        &self,
        range: Range,
        except: &[Owner],
        asker: &NodeName,
    ) -> bool {
        let mut route = self.queue(range).lock().await;
        // Messages that no node can take now are not ordered with respect to later ones.
        self.send_pending(range, &mut route).await;
        // The asker is not flushed, because it may accept nothing until it has this reply.
        let is_asked = |owner: &&Owner| !except.contains(owner) && owner.node.name != *asker;
        let Some(old) = route.history.sent_to().filter(is_asked).cloned() else {
            return true;
        };
        // If the range is coming here, `old` must not flush this node, which is waiting for it.
        let asker = match self.stage(range) {
            Stage::Taken(_) => &self.state.name,
            _ => asker,
        };
        self.flush(range, &mut route, &old, asker).await
    }

    /// Starts a flush for a caller that cannot wait, so that its later attempts succeed.
    pub(super) fn flush_in_background(&self, range: Range) {
        // The caller may be on a thread without a runtime.
        let Some(runtime) = self.state.runtime.locked().clone() else {
            return;
        };
        if self.queue(range).is_flushing.swap(true, Ordering::Relaxed) {
            return;
        }
        let kind = self.myself();
        runtime.spawn(erased(async move {
            kind.flush_range(range, &[], &kind.state.name).await;
            let is_flushing = &kind.queue(range).is_flushing;
            is_flushing.store(false, Ordering::Relaxed);
        }));
    }

    /// Flushes all ranges whose messages went to `node`, which is about to leave.
    pub(super) async fn flush_node(&self, node: &str) {
        let flushes = Range::all().map(|range| async move {
            loop {
                let mut route = self.queue(range).lock().await;
                let sent_to = route.history.sent_to();
                let Some(old) = sent_to
                    .filter(|old| old.node.name.as_str() == node)
                    .cloned()
                else {
                    return;
                };
                if self.flush(range, &mut route, &old, &self.state.name).await {
                    return;
                }
            }
        });
        join_all(flushes).await;
    }
}
