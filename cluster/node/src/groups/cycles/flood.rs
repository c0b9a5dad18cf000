//! Starts a search from each actor that holds up its senders, and takes no message.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::time::Instant;
use treewarden_base::env::HashMap;
use treewarden_runtime::plumbing::waits::{Inspected, with_waiting_senders};

use super::search::Search;
use crate::{
    groups::{Address, ClusterGroups, Directory},
    remote::LinksShared,
};

/// A search starts if an actor has taken no message between two checks, which are at least this far
/// apart.
const CHECK_INTERVAL: Duration = Duration::from_millis(1500);

pub(in crate::groups) struct BacklogWatch {
    checked_at: Instant,
    /// The actors that held up their senders at the last check.
    backlogged: HashMap<Mailbox, Backlogged>,
}

#[derive(PartialEq, Eq, Hash)]
struct Mailbox {
    /// The [identity](Inspected::identity) of the actor.
    actor: usize,
    /// The name under which received messages wait. It is empty for local senders.
    target: String,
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
            backlogged: HashMap::default(),
        }
    }

    pub(in crate::groups) fn check_if_due(&mut self, directory: &Arc<Directory>) {
        let is_due = self.checked_at.elapsed() >= CHECK_INTERVAL;
        let Some(links) = directory.links().filter(|_| is_due) else {
            return;
        };
        let since = std::mem::replace(&mut self.checked_at, Instant::now());

        let mut earlier = std::mem::take(&mut self.backlogged);
        let mut check = |actor: Inspected, target: &str| {
            let mailbox = Mailbox {
                actor: actor.identity(),
                target: target.to_owned(),
            };
            let handled = actor.handled();
            let search = match earlier.remove(&mailbox) {
                Some(last) if last.search.strong_count() > 0 => last.search,
                Some(last) if last.handled == handled => {
                    let address = Address {
                        node: links.id(),
                        target: target.to_owned(),
                    };
                    start_search(ClusterGroups::new(directory.clone()), actor, address, since)
                }
                _ => Weak::new(),
            };
            self.backlogged
                .insert(mailbox, Backlogged { handled, search });
        };

        for name in links.names_with_backlog() {
            if let Some(actor) = links.inspected(&name) {
                check(actor, &name);
            }
        }
        for actor in with_waiting_senders(&directory.system) {
            check(actor, "");
        }
    }
}

/// Searches until the actor takes a message or holds up no sender, and then while its cycles keep
/// closing again. Each of those would otherwise wait for two checks. The result is alive for that time.
fn start_search(
    groups: ClusterGroups,
    actor: Inspected,
    address: Address,
    since: Instant,
) -> Weak<()> {
    let running = Arc::new(());
    let search = Arc::downgrade(&running);

    let handled = actor.handled();
    let mut rounds = Search::new(groups.clone(), actor.clone(), address.clone(), since);
    let directory = groups.directory.clone();
    let is_stuck = move || {
        let has_senders = |links: Arc<LinksShared>| match &*address.target {
            "" => actor.has_waiting_senders(),
            name => links.inspected(name).is_some(),
        };
        actor.handled() == handled && directory.links().is_some_and(has_senders)
    };

    groups.detach(async move {
        while is_stuck() || rounds.has_found_cycle_within(CHECK_INTERVAL) {
            rounds.round().await;
            rounds.pause().await;
        }
        drop(running);
    });
    search
}
