//! Chooses the route to a node: directly, or through a relay.
//!
//! A change of the route fails the asks in flight, so silence alone never causes one. A busy or
//! paused node is silent on every route. The route changes only after all of these steps:
//!
//! 1. A link has had no reply since an ask or a dial. Healthy links therefore carry no extra frames.
//! 2. The node does not reply to an echo request. A late reply cancels the remaining steps.
//! 3. A new handshake fails on the current route, and succeeds on another.
//!
//! The return to the direct route ends links that work, so it first has their tells confirmed.

use std::{future::pending, sync::Arc, time::Duration};

use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use treewarden_base::{
    random::{Random, fresh_seed},
    sync::MutexExt,
};
use treewarden_membership::swim::NodeId;

use super::tunnel;
use crate::{lane::Lane, links::Shared, outbound::peer::Pause};

/// The time for each step. Together they must be well below the session of a sharding.
const STEP: Duration = Duration::from_millis(200);
/// The timeout of a probe of another route, and the interval between probes of a broken one.
const SEARCH: Duration = Duration::from_secs(1);
/// The number of relays that one search tries.
const CANDIDATES_MAX: usize = 3;
/// How long the direct route must work before links return to it.
const RETURN_AFTER: Duration = Duration::from_secs(10);

/// The relay to a node, or `None` for a direct connection.
pub(crate) type Via = Option<NodeId>;

/// One link's view of the route to its node.
pub(crate) struct Route {
    pub(crate) via: Via,
    changes: Option<watch::Receiver<Via>>,
}

impl Route {
    /// Returns the current route, and starts the task that maintains it if necessary.
    pub(crate) fn to(links: &Arc<Shared>, node: &NodeId) -> Self {
        let is_routed = links.directory.has_relays() && node.name != links.id().name;
        let changes = is_routed.then(|| {
            let mut routes = links.routes.locked();
            let route = routes.entry(node.clone()).or_insert_with(|| {
                let route = watch::Sender::new(None);
                links.spawn_until_closed(maintain(links.clone(), node.clone(), route.clone()));
                route
            });
            route.subscribe()
        });
        let via = changes
            .as_ref()
            .and_then(|changes| changes.borrow().clone());
        Self { via, changes }
    }

    /// Waits until a probe has found a working route, which may be the same one.
    pub(crate) async fn found(&mut self) {
        if let Some(changes) = &mut self.changes
            && changes.changed().await.is_ok()
        {
            return self.via.clone_from(&changes.borrow_and_update());
        }
        pending().await
    }

    /// Waits until another route has replaced this one.
    pub(crate) async fn replaced(&mut self) {
        let used = self.via.clone();
        while self.via == used {
            self.found().await;
        }
    }
}

/// Runs for as long as the node has an address, or a link uses the route.
async fn maintain(links: Arc<Shared>, node: NodeId, route: watch::Sender<Via>) {
    loop {
        let before = route.borrow().clone();
        let mut pause = None;
        let found = tokio::select! {
            found = repair(&links, &node, &before) => found,
            started = prepare_return(&links, &node), if before.is_some() => {
                pause = Some(started);
                Some(None)
            }
        };
        let Some(via) = found else {
            let mut routes = links.routes.locked();
            if route.receiver_count() > 0 {
                continue;
            }
            routes.remove(&node);
            return;
        };
        match &via {
            _ if via == before => {}
            Some(relay) => tracing::warn!(
                node = %node.name, relay = %relay.name,
                "the connection to a node is broken; its links now go through a relay"
            ),
            None => tracing::info!(node = %node.name, "the links to a node are direct again"),
        }
        route.send_replace(via);

        // The waiting tells must not enter a link that is about to end.
        if let Some(pause) = pause {
            let _ = timeout(SEARCH, pause.links_ended(Instant::now())).await;
        }
    }
}

/// Waits until the direct route works, and the links through the relay can end without a loss.
async fn prepare_return(links: &Arc<Shared>, node: &NodeId) -> Pause {
    loop {
        until_direct_works(links, node).await;

        // A slow actor must not keep the senders to other actors waiting, so it postpones the
        // return instead.
        let peers = Lane::ALL.map(|lane| links.peer(node, lane));
        if let Some(pause) = Pause::start(peers.into())
            && timeout(SEARCH, pause.confirmed()).await.is_ok()
        {
            return pause;
        }
    }
}

/// Waits until the links are silent and a route works. Returns `None` if the node is gone.
async fn repair(links: &Arc<Shared>, node: &NodeId, current: &Via) -> Option<Via> {
    loop {
        sleep(STEP).await;
        tunnel::locate(links, node).ok()?;
        let peers = links.peers_of(node);
        if peers.iter().filter(|peer| peer.check_silence()).count() == 0 {
            continue;
        }
        let control = links.peer(node, Lane::Control);
        tokio::select! {
            biased;
            () = control.echo() => peers.iter().for_each(|peer| peer.end_silence()),
            found = search(links, node, current) => if found.is_some() {
                return found;
            },
        }
    }
}

/// Returns a route that works. It prefers the current one, and then the direct one.
async fn search(links: &Arc<Shared>, node: &NodeId, current: &Via) -> Option<Via> {
    sleep(STEP).await;
    if probe(links, node, current, STEP).await {
        return Some(current.clone());
    }
    let mut relays = links.directory.relays_to(node);
    Random::new(fresh_seed()).shuffle(&mut relays);
    let mut probes = JoinSet::new();
    let relays = relays.into_iter().take(CANDIDATES_MAX).map(Some);
    for via in relays.chain([None]) {
        let links = links.clone();
        let node = node.clone();
        probes.spawn(async move { probe(&links, &node, &via, SEARCH).await.then_some(via) });
    }
    let pause = sleep(SEARCH);
    while let Some(probed) = probes.join_next().await {
        if let Ok(Some(via)) = probed {
            // The node itself may have returned just now.
            let is_direct = via.is_none() || probe(links, node, &None, STEP).await;
            return Some(via.filter(|_| !is_direct));
        }
    }
    pause.await;
    None
}

async fn until_direct_works(links: &Shared, node: &NodeId) {
    let mut failed_at = Instant::now();
    while failed_at.elapsed() < RETURN_AFTER {
        sleep(SEARCH).await;
        if !probe(links, node, &None, SEARCH).await {
            failed_at = Instant::now();
        }
    }
}

/// Returns whether a handshake succeeds on a route.
async fn probe(links: &Shared, node: &NodeId, via: &Via, limit: Duration) -> bool {
    let greeting = Box::pin(async {
        let connection = tunnel::connect(links, node, via.as_ref()).await?;
        tunnel::greet(links, connection, node).await
    });
    matches!(timeout(limit, greeting).await, Ok(Ok(_)))
}
