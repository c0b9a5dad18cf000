//! The backlogs of the application's channels, which outlive their link.
//!
//! A message that this node has received still reaches its mailbox after its sender has left or
//! failed. The forwarders of an ended link therefore keep running, with these limits:
//!
//! * A newer link of the same boot and lane discards the backlog, because it gets a new window.
//! * At most [`ENDED_LINKS_MAX`] links keep a backlog, because a blocked actor could otherwise
//!   collect one window from every boot that has ever sent to it.
//! * The backlogs end with this node's boot.
//!
//! A node can rejoin under a new boot while its actors keep running. Their tells stay in order,
//! because a new channel waits for the backlogs that its node's name has left for the same target.

use std::{
    any::TypeId,
    collections::VecDeque,
    sync::{Arc, Mutex},
};

use tokio::{
    sync::watch,
    task::{JoinError, JoinSet},
};
use treewarden_base::{env::HashMap, sync::MutexExt};
use treewarden_membership::swim::NodeId;

use super::channel::Forwarding;
use crate::lane::Lane;

/// The maximum number of ended links that keep a backlog. Beyond it, the oldest is discarded.
const ENDED_LINKS_MAX: usize = 64;

/// The receiver of a backlog. As within a channel, backlogs of different Rust types are independent.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Destination {
    pub(super) target: Arc<str>,
    pub(super) message_type: TypeId,
}

/// The running forwarders of one link's application channels. Dropping it aborts them.
#[derive(Default)]
pub(crate) struct Forwarders {
    tasks: JoinSet<Destination>,
    /// Each forwarder holds a receiver of its destination's entry. No value is ever sent.
    running: HashMap<Destination, watch::Sender<()>>,
}

impl Forwarders {
    pub(super) fn spawn(&mut self, destination: Destination, forwarding: Forwarding) {
        let entry = self.running.entry(destination.clone()).or_default();
        let running = entry.subscribe();
        self.tasks.spawn(async move {
            forwarding.await;
            drop(running);
            destination
        });
    }

    /// Waits until a forwarder has stopped. Returns `None` if there is none.
    pub(super) async fn join_next(&mut self) -> Option<Result<(), JoinError>> {
        let joined = self.tasks.join_next().await?;
        Some(joined.map(|destination| {
            if self
                .running
                .get(&destination)
                .is_some_and(watch::Sender::is_closed)
            {
                self.running.remove(&destination);
            }
        }))
    }

    fn are_done(&mut self) -> bool {
        while self.tasks.try_join_next().is_some() {}
        self.tasks.is_empty()
    }
}

/// The backlogs of all ended links of this node, oldest first.
#[derive(Default)]
pub(crate) struct Backlogs(Mutex<VecDeque<EndedLink>>);

struct EndedLink {
    caller: NodeId,
    lane: Lane,
    forwarders: Forwarders,
}

impl Backlogs {
    /// Lets the forwarders of an ended link finish.
    pub(crate) fn keep(&self, caller: &NodeId, lane: Lane, forwarders: Forwarders) {
        let mut links = self.0.locked();
        links.push_back(EndedLink {
            caller: caller.clone(),
            lane,
            forwarders,
        });
        links.retain_mut(|link| !link.forwarders.are_done());
        if links.len() > ENDED_LINKS_MAX {
            links.pop_front();
        }
    }

    /// Discards the backlog of the caller's previous link, and waits until its forwarders are gone.
    pub(crate) async fn discard(&self, caller: &NodeId, lane: Lane) {
        let removed = {
            let mut links = self.0.locked();
            let is_previous = |link: &EndedLink| link.caller == *caller && link.lane == lane;
            let place = links.iter().position(is_previous);
            place.and_then(|place| links.remove(place))
        };
        if let Some(mut link) = removed {
            link.forwarders.tasks.shutdown().await;
        }
    }

    /// Aborts all forwarders. If there are any, returns a future that waits until they are gone.
    pub(crate) fn discard_all(&self) -> Option<impl Future<Output = ()> + Send + use<>> {
        let mut links = std::mem::take(&mut *self.0.locked());
        for link in &mut links {
            link.forwarders.tasks.abort_all();
        }
        (!links.is_empty()).then_some(async move {
            for mut link in links {
                link.forwarders.tasks.shutdown().await;
            }
        })
    }

    /// Returns a future that waits for the backlogs that other boots of the caller have left for
    /// this destination, or `None` if there are none.
    pub(super) fn ahead_of(
        &self,
        caller: &NodeId,
        lane: Lane,
        destination: &Destination,
    ) -> Option<impl Future<Output = ()> + Send + use<>> {
        let links = self.0.locked();
        let ahead: Vec<_> = links
            .iter()
            .filter(|link| link.caller.name == caller.name && link.lane == lane)
            .filter_map(|link| link.forwarders.running.get(destination))
            .filter(|running| !running.is_closed())
            .cloned()
            .collect();
        (!ahead.is_empty()).then_some(async move {
            for running in ahead {
                running.closed().await;
            }
        })
    }
}
