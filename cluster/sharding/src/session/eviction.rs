//! Eviction: a database ends the session of a crashed node before it expires.
//!
//! 1. A node that allows this renews its session every 100 ms.
//! 2. It releases a reply only if the handler has started less than 290 ms after a successful
//!    renewal was sent. Otherwise the reply waits for another renewal.
//! 3. A peer whose link to the node has closed asks for the eviction. That proves nothing.
//! 4. The database agrees only if the last renewal is 300 ms old.
//! 5. The next owner of a range makes no outside call until the session would have expired.
//!
//! On a slow database, every reply would wait for a renewal. The node therefore renews its session
//! for a longer time, and that extension adds to the times in rules 2 and 4.
//!
//! The [machine](super::machine) has the first two rules, and its tests check all five exhaustively.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_runtime::AskError;

use crate::Sharding;
use crate::state::NodeState;
use crate::table::Range;

/// How long a new link may take. A peer that is only silent keeps its whole session.
const RECONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// The pause before a peer is monitored again.
const MONITOR_PAUSE: Duration = Duration::from_millis(100);

impl NodeState {
    /// Returns whether the link to a peer has recently closed, so that no reply is expected.
    pub(crate) fn has_closed(&self, peer: &NodeId) -> bool {
        let closed_at = self.closed_links.locked().get(peer).copied();
        closed_at.is_some_and(|at| at.elapsed() < self.config.session)
    }
}

impl Sharding {
    /// Waits until the link to a peer has closed and a new one has failed, and then alerts the
    /// coordinator. Not part of the public API.
    #[doc(hidden)]
    pub fn until_closed<'a>(&'a self, peer: &'a NodeId) -> BoxFuture<'a, ()> {
        let state = &self.shared.state;
        Box::pin(async move {
            loop {
                state.control(peer).monitor().next().await;
                match self.shared.fetch_table(peer, RECONNECT_TIMEOUT).await {
                    Err(
                        RemoteAskError::NotConnected | RemoteAskError::Ask(AskError::Disconnected),
                    ) => break,
                    _ => sleep(MONITOR_PAUSE).await,
                }
            }

            let mut closed = state.closed_links.locked();
            closed.retain(|_, at| at.elapsed() < state.config.session);
            closed.insert(peer.clone(), Instant::now());
            drop(closed);
            state.nudge();
        })
    }

    /// Returns until when an evicted node may still work for a range whose store is open here. Not
    /// part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn exclusive_at(&self, range: u16) -> Option<Instant> {
        let all = self.shared.catalog.registry.all();
        let times = all
            .iter()
            .filter_map(|stores| stores.exclusive_at(Range(range)));
        times.max().filter(|at| *at > Instant::now())
    }
}
