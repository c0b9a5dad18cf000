//! Starts a search from each exposed actor that holds up messages from other nodes, and takes none.

use std::{
    collections::BTreeMap,
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::time::Instant;

use super::search::Search;
use crate::groups::{Address, ClusterGroups, Directory};

/// A search starts if an actor has taken no message between two checks, which are at least this far
/// apart.
const CHECK_INTERVAL: Duration = Duration::from_millis(1500);

pub(in crate::groups) struct BacklogWatch {
    checked_at: Instant,
    /// The names for whose mailboxes received messages waited at the last check.
    backlogged: BTreeMap<Arc<str>, Backlogged>,
}

struct Backlogged {
    handled: u64,
    /// Has a strong reference while the search from this actor runs.
    search: Weak<()>,
}

impl BacklogWatch {
    pub(in crate::groups) fn new() -> Self {
        Self {
            checked_at: Instant::now(),
            backlogged: BTreeMap::new(),
        }
    }

    pub(in crate::groups) fn check_if_due(&mut self, directory: &Arc<Directory>) {
        let is_due = self.checked_at.elapsed() >= CHECK_INTERVAL;
        let Some(links) = directory.links().filter(|_| is_due) else {
            return;
        };
        let since = std::mem::replace(&mut self.checked_at, Instant::now());

        let mut earlier = std::mem::take(&mut self.backlogged);
        for name in links.names_with_backlog() {
            let Some(actor) = links.inspected(&name) else {
                continue;
            };
            let handled = actor.handled();
            let search = match earlier.remove(&name).filter(|last| last.handled == handled) {
                None => Weak::new(),
                Some(last) if last.search.strong_count() > 0 => last.search,
                Some(_) => {
                    let origin = Address {
                        node: links.id(),
                        target: name.to_string(),
                    };
                    start_search(
                        ClusterGroups::new(directory.clone()),
                        origin,
                        handled,
                        since,
                    )
                }
            };
            self.backlogged.insert(name, Backlogged { handled, search });
        }
    }
}

/// Searches until the actor takes a message or loses its name. The result is alive for that time.
fn start_search(groups: ClusterGroups, origin: Address, handled: u64, since: Instant) -> Weak<()> {
    let running = Arc::new(());
    let search = Arc::downgrade(&running);

    let directory = groups.directory.clone();
    let target = origin.target.clone();
    let is_stuck = move || {
        let actor = directory.links().and_then(|links| links.inspected(&target));
        actor.is_some_and(|actor| actor.handled() == handled)
    };

    let mut rounds = Search::new(groups.clone(), origin, None, since);
    groups.detach(async move {
        while is_stuck() {
            rounds.round().await;
            rounds.pause().await;
        }
        drop(running);
    });
    search
}
