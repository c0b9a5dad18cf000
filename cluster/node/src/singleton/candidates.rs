//! Which members are candidates for a singleton, and the publication of this node's candidacies.
//!
//! A member lists its elections in its gossip record. If the list does not fit, the member counts as
//! a candidate for every singleton, so that no younger member starts a second instance.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use treewarden_base::task;
use treewarden_runtime::Failure;

use crate::agent::AgentHandle;
use crate::membership::wire::{Versions, record_bytes};
use crate::membership::{Candidacy, RECORD_BYTES_MAX, Record};

/// The part of a record that no candidacy may take. It holds the epoch, and the values that a node adds
/// while it runs, such as a short note of a cordon.
const RESERVED_BYTES: usize = 64;

/// What a member's record states about one singleton.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Participation {
    /// The member is not a candidate, and any work that it had has stopped.
    Absent,
    Waiting,
    Running,
    /// The member does not publish its candidacies.
    Unknown,
}

impl Participation {
    pub(super) fn of(record: &Record, singleton: u32) -> Self {
        let Some(candidacies) = Candidacy::all_of(record) else {
            return if only_gossips(record) {
                Self::Absent
            } else {
                Self::Unknown
            };
        };

        // After the restart of a child, its old and its new election are both listed for a while.
        let matching = candidacies.filter(|candidacy| candidacy.singleton == singleton);
        match matching.map(|candidacy| candidacy.is_running).max() {
            None => Self::Absent,
            Some(false) => Self::Waiting,
            Some(true) => Self::Running,
        }
    }
}

/// Returns whether a member may run singletons that its record does not list.
pub(crate) fn may_hide_singletons(record: &Record) -> bool {
    Candidacy::all_of(record).is_none() && !only_gossips(record)
}

/// The first record of every node has a TCP address, so a member without one only gossips.
fn only_gossips(record: &Record) -> bool {
    record.version == 0 && record.metadata.stream_addr.is_none()
}

/// The candidacies of this node, by the number of their election.
#[derive(Clone, Debug)]
pub(super) struct Candidacies {
    all: watch::Sender<BTreeMap<u64, Candidacy>>,
    /// Whether the other members can read the candidacies from this node's record.
    pub(super) are_visible: watch::Receiver<bool>,
    runtime: Handle,
}

impl Candidacies {
    /// Starts a task that passes each change to the agent, until all clones are dropped.
    pub(super) fn publish(agent: AgentHandle) -> Self {
        let (all, mut changes) = watch::channel(BTreeMap::new());
        let are_visible = agent.lists_candidacies();
        let mut visibility = are_visible.clone();

        task::detach(async move {
            let mut were_hidden = false;
            loop {
                tokio::select! {
                    biased;
                    changed = changes.changed() => {
                        if changed.is_err() {
                            return;
                        }
                        let all = changes.borrow_and_update().values().copied().collect();
                        agent.set_candidacies(all).await;
                    }
                    Ok(()) = visibility.changed() => {}
                }

                let count = changes.borrow().len();
                let are_hidden = count > 0 && !*visibility.borrow();
                if are_hidden && !were_hidden {
                    tracing::warn!(
                        singletons = count,
                        "the gossip record of this node lacks its list of singletons, so it makes \
                         way for older candidates, and younger ones start no singleton; shorten the \
                         metadata"
                    );
                }
                were_hidden = are_hidden;
            }
        });
        Self {
            all,
            are_visible,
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

    /// Fails unless this node's record has room for the singleton `name`.
    pub(super) fn check_room(&self, agent: &AgentHandle, name: &str) -> Result<(), Failure> {
        let is_other = |one: &&Candidacy| one.singleton != Candidacy::hash(name);
        let count = self.all.borrow().values().filter(is_other).count() + 1;
        let record = Record {
            version: 0,
            addr: (std::net::Ipv6Addr::UNSPECIFIED, 0).into(),
            metadata: agent.metadata(),
            versions: Versions::SUPPORTED,
            unknown: vec![0; 4 * count + RESERVED_BYTES].into(),
        };
        match record_bytes(&record) {
            ..=RECORD_BYTES_MAX => Ok(()),
            bytes => Err(Failure::msg(format!(
                "the singleton {name:?} does not fit into the gossip record of this node, which would \
                 take {bytes} of {RECORD_BYTES_MAX} bytes; shorten the node's metadata, or run fewer \
                 singletons on it"
            ))),
        }
    }

    /// Withdraws the candidacy of an election after a delay.
    pub(super) fn withdraw_after(&self, election: u64, delay: Duration) {
        if !self.all.borrow().contains_key(&election) {
            return;
        }
        let candidacies = self.clone();
        task::detach_on(&self.runtime, async move {
            tokio::time::sleep(delay).await;
            candidacies.set(election, None);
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

        assert_eq!(participation(0, Some(addr), &[]), Participation::Unknown);
        assert_eq!(participation(1, Some(addr), &[7]), Participation::Unknown);
        assert_eq!(participation(1, None, &[]), Participation::Unknown);
        assert_eq!(participation(0, None, &[]), Participation::Absent);
        assert_eq!(participation(0, Some(addr), &[0, 0]), Participation::Absent);
    }
}
