//! Ends the cycles through a singleton that has no name.
//!
//! A tell to that name waits for the next holder, which exists only after the singleton has started or
//! stopped. If the singleton waits for the sender, the tell is *diverted*. It goes to a
//! [buffer](crate::groups::calls::buffer), or to the singleton itself if the sender's node leaves.

use std::pin::Pin;

use tokio::{sync::Notify, time::Instant};
use treewarden_runtime::{ActorRef, plumbing::waits::Inspected};

use super::search::Search;
use crate::{
    groups::{Address, ClusterGroups},
    remote::RemoteMessage,
};

type Work<'a> = Pin<&'a mut (dyn Future<Output = ()> + Send)>;

impl ClusterGroups {
    /// Diverts the tells that a starting singleton waits for, until it has its name or is gone.
    pub(in crate::groups) fn divert_during_start(
        &self,
        name: &str,
        actor: Inspected,
        origin: Address,
    ) {
        let groups = self.clone();
        let name = name.to_owned();
        self.detach(async move {
            let mut search = groups.search_from(&name, actor, origin.clone());
            search.pause().await;
            while groups.is_starting(&name, &origin.target) {
                search.round().await;
                search.pause().await;
            }
        });
    }

    /// Diverts the tells that a singleton in its handover waits for, until `work` is done.
    ///
    /// Returns whether there were any. The last one may then still be on its way.
    #[doc(hidden)]
    pub fn divert_during<'a, M: RemoteMessage>(
        &'a self,
        name: &'a str,
        actor: &ActorRef<M>,
        work: Work<'a>,
    ) -> Pin<Box<dyn Future<Output = bool> + Send + 'a>> {
        let search = self.search_from(name, Inspected::of(actor), self.address(actor));
        divert_during(search, work)
    }

    fn search_from(&self, name: &str, actor: Inspected, origin: Address) -> Search {
        Search::new(
            self.clone(),
            actor,
            origin,
            Some(name.to_owned()),
            Instant::now(),
        )
    }
}

fn divert_during(
    mut search: Search,
    work: Work<'_>,
) -> Pin<Box<dyn Future<Output = bool> + Send + '_>> {
    Box::pin(async move {
        let done = Notify::new();
        let working = async {
            work.await;
            done.notify_one();
        };

        // A round is never cancelled, because its request could still divert a tell.
        let searching = async {
            let mut has_diverted = false;
            loop {
                tokio::select! {
                    biased;
                    () = done.notified() => return has_diverted,
                    () = search.pause() => has_diverted |= search.round().await,
                }
            }
        };
        let ((), has_diverted) = tokio::join!(biased; working, searching);
        has_diverted
    })
}
