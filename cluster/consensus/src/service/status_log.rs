//! Logs the changes of a voter's status that an operator needs to know, each of them once.

use crate::engine::{Status, VoterId};

#[derive(Default)]
pub(super) struct StatusLog {
    /// The last term and leader that were logged.
    leader: Option<(u64, VoterId)>,
    lacks_majority: bool,
}

impl StatusLog {
    pub(super) fn record(&mut self, status: &Status) {
        let name = |id: &VoterId| status.voters.get(id).map_or("unknown", String::as_str);
        match (&status.no_majority, self.lacks_majority) {
            (Some(lost), false) => {
                let silent: Vec<&str> = lost.waiting_for.iter().map(name).collect();
                tracing::warn!(
                    silent = silent.join(", "),
                    "this voter cannot reach a majority of the Raft store"
                );
            }
            (None, true) => tracing::info!("this voter has reached a majority again"),
            _ => {}
        }
        self.lacks_majority = status.no_majority.is_some();
        if let Some(leader) = status.leader
            && self.leader.replace((status.term, leader)) != Some((status.term, leader))
        {
            let leader = name(&leader);
            let term = status.term;
            tracing::info!(leader, term, "the Raft store has a leader");
        }
    }
}
