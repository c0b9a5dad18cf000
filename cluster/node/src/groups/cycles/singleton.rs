//! Ends the cycles through a singleton that has no name.
//!
//! A tell to that name waits for the next holder, which exists only after the singleton has started or
//! stopped. If the singleton waits for the sender, the tell is *diverted* to a
//! [buffer](crate::groups::calls::buffer).

use std::time::Duration;

use tokio::time::Instant;
use treewarden_runtime::plumbing::waits::Inspected;

use super::search::Search;
use crate::groups::{Address, ClusterGroups};

/// A handover must find each cycle within a few seconds.
const PAUSE_MAX: Duration = Duration::from_millis(50);

impl ClusterGroups {
    /// Diverts the tells that a local singleton waits for, until it has its name or is gone.
    pub(in crate::groups) fn divert_while_nameless(
        &self,
        name: &str,
        actor: Inspected,
        origin: Address,
    ) {
        let groups = self.clone();
        let name = name.to_owned();
        let target = origin.target.clone();
        let mut search = Search::new(self.clone(), actor, origin, Instant::now(), PAUSE_MAX);

        self.detach(async move {
            search.pause().await;
            while groups.is_nameless(&name, &target) {
                search.round().await;
                search.pause().await;
            }
        });
    }
}
