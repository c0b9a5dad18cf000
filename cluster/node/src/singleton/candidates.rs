//! Which members are candidates for a singleton, and the publication of this node's candidacies.
//!
//! A member lists its elections in its gossip record. Each has reserved its room there, so the list is
//! always complete.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use treewarden_base::task;

use crate::agent::AgentHandle;
use crate::membership::{Candidacy, Record};

/// What a member's record states about one singleton.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Participation {
    /// The member is not a candidate, and any work that it had has stopped.
    Absent,
    /// The member is a candidate, and has no work.
    Waiting,
    /// The member has started the work, and has not finished stopping it.
    Running,
}

impl Participation {
    /// Reads the participation in the singleton with this [hash](Candidacy::hash).
    #[must_use]
    pub fn of(record: &Record, singleton: u32) -> Self {
        // A record without a readable list must not allow a second holder. A member without a TCP
        // address only gossips.
        let Some(candidacies) = Candidacy::all_of(record) else {
            return match record.metadata.stream_addr {
                Some(_) => Self::Running,
                None => Self::Absent,
            };
        };

        // A list may have several entries for one singleton.
        let matching = candidacies.filter(|candidacy| candidacy.singleton == singleton);
        match matching.map(|candidacy| candidacy.is_running).max() {
            None => Self::Absent,
            Some(false) => Self::Waiting,
            Some(true) => Self::Running,
        }
    }
}

/// The candidacies of this node, by the number of their election.
#[derive(Clone, Debug)]
pub(super) struct Candidacies {
    all: watch::Sender<BTreeMap<u64, Candidacy>>,
    runtime: Handle,
}

impl Candidacies {
    /// Starts a task that passes each change to the agent, until all clones are dropped.
    pub(super) fn publish(agent: AgentHandle) -> Self {
        let (all, mut changes) = watch::channel(BTreeMap::<u64, Candidacy>::new());
        task::detach(async move {
            while changes.changed().await.is_ok() {
                // After the restart of a child, its old and its new election share one reservation.
                let mut all = Vec::from_iter(changes.borrow_and_update().values().copied());
                all.sort_unstable_by_key(|one| (one.singleton, !one.is_running));
                all.dedup_by_key(|one| one.singleton);
                agent.set_candidacies(all).await;
            }
        });
        Self {
            all,
            runtime: Handle::current(),
        }
    }

    /// Sets or withdraws the candidacy of an election.
    pub(super) fn set(&self, election: u64, candidacy: Option<Candidacy>) {
        self.all.send_if_modified(|all| {
            let before = match candidacy {
                Some(candidacy) => all.insert(election, candidacy),
                None => all.remove(&election),
            };
            before != candidacy
        });
    }

    /// Returns whether this node runs the singleton with this hash.
    pub(super) fn runs(&self, singleton: u32) -> bool {
        let is_meant = |one: &Candidacy| one.singleton == singleton && one.is_running;
        self.all.borrow().values().any(is_meant)
    }

    /// Withdraws the candidacy of an election after a delay, and keeps its `room` until then.
    pub(super) fn withdraw_after(&self, election: u64, delay: Duration, room: Arc<()>) {
        if !self.all.borrow().contains_key(&election) {
            return;
        }
        let candidacies = self.clone();
        task::detach_on(&self.runtime, async move {
            tokio::time::sleep(delay).await;
            candidacies.set(election, None);
            drop(room);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::{Metadata, wire::Versions};

    #[test]
    fn node_without_a_list_may_run_any_singleton() {
        let addr = ([127, 0, 0, 1], 1).into();
        let participation = |version, stream_addr, trailing: &[u8]| {
            let record = Record {
                version,
                addr,
                metadata: Metadata {
                    stream_addr,
                    ..Metadata::default()
                },
                versions: Versions::SUPPORTED,
                unknown: trailing.into(),
            };
            Participation::of(&record, Candidacy::hash("work"))
        };

        assert_eq!(participation(0, Some(addr), &[]), Participation::Running);
        assert_eq!(participation(1, Some(addr), &[7]), Participation::Running);
        assert_eq!(participation(0, None, &[]), Participation::Absent);
        assert_eq!(participation(0, Some(addr), &[0, 0]), Participation::Absent);
    }
}
