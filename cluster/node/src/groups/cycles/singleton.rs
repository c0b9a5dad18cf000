//! Ends the cycles through a singleton that has no name.
//!
//! A tell to that name waits for the next holder, which exists only after the singleton has started or
//! stopped. If the singleton waits for the sender, the tell is *diverted* to a
//! [buffer](crate::groups::calls::buffer).

use tokio::time::Instant;
use treewarden_runtime::plumbing::waits::Inspected;

use super::search::Search;
use crate::groups::{Address, ClusterGroups};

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
        let mut search = Search::new(
            self.clone(),
            actor,
            origin,
            Some(name.clone()),
            Instant::now(),
        );

        self.detach(async move {
            search.pause().await;
            while groups.is_nameless(&name, &target) {
                search.round().await;
                search.pause().await;
            }
        });
    }
}
