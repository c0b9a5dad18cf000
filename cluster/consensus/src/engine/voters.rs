//! Changes who the voters are.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::errors::{ClientWriteError, RaftError};
use openraft::{AsyncRuntime, ChangeMembers};
use serde::{Deserialize, Serialize};

use super::core::{Core, Parts};
use super::raft::Types;
use super::{Refusal, VoterId};
use crate::log::Member;
use treewarden_base::sync::MutexExt;

/// How long a new voter may be silent, before the change is given up.
const SILENT_MAX: Duration = Duration::from_secs(10);

/// Who comes and who goes, in one step: replacing a voter never makes their number even.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoterChange {
    /// New voters with their names. They must be running, and empty.
    pub add: BTreeMap<VoterId, String>,
    /// Voters that leave, and may be gone already.
    pub remove: BTreeSet<VoterId>,
}

impl<R: AsyncRuntime> Core<R> {
    pub(crate) async fn change_voters(&self, change: VoterChange) -> Result<(), Refusal> {
        let parts = self.parts();
        // Two at once could both report success and leave a third result.
        let Ok(_only) = parts.changing.try_lock() else {
            return Err(refused("another change is under way: wait for its end"));
        };
        let status = self.status();
        let mut voters: BTreeSet<VoterId> = status.voters.keys().copied().collect();
        if let Some(unknown) = change.remove.iter().find(|id| !voters.contains(id)) {
            return Err(refused(format!("{unknown} is no voter")));
        }
        if let Some(known) = change.add.keys().find(|id| voters.contains(id)) {
            return Err(refused(format!("{known} is a voter already")));
        }
        voters.retain(|id| !change.remove.contains(id));
        voters.extend(change.add.keys());
        if voters.is_empty() {
            return Err(refused("nobody would be left"));
        }
        for (id, name) in &change.add {
            let member = Member {
                name: name.clone(),
                token_base: 0,
            };
            let result = parts.teach(*id, member).await;
            if let Err(refusal) = result {
                // It has no vote, so it only costs the leader its attempts to reach it.
                let forget = ChangeMembers::RemoveNodes(BTreeSet::from([id.0]));
                if let Err(error) = parts.raft.change_membership(forget, true).await {
                    tracing::warn!(%error, voter = %id, "a voter that was not added is still a learner");
                }
                return Err(refusal);
            }
        }
        let voters: BTreeSet<u64> = voters.into_iter().map(|id| id.0).collect();
        let changed = parts.raft.change_membership(voters, false).await;
        changed.map_err(|error| parts.change_refused(error))?;
        Ok(())
    }
}

fn refused(why: impl Into<String>) -> Refusal {
    Refusal::Voters { why: why.into() }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Has a new voter follow until it knows nearly everything.
    async fn teach(&self, id: VoterId, member: Member) -> Result<(), Refusal> {
        use openraft::async_runtime::Select2;

        let begun = (self.links.clock)();
        let has_answered = |since| self.links.contacts.locked().last(id.0) > since;
        let learn = async {
            self.raft.add_learner(id.0, member, true).await?;
            // In a short log, somebody who never answered is hardly behind.
            while !has_answered(begun) {
                R::sleep(self.timing().heartbeat).await;
            }
            Ok(())
        };
        let is_silent = async {
            // Whoever keeps answering may take its time.
            loop {
                let since = (self.links.clock)();
                R::sleep(SILENT_MAX).await;
                if !has_answered(since) {
                    return;
                }
            }
        };
        match R::select2(learn, is_silent).await {
            Select2::First(Ok(())) => Ok(()),
            Select2::First(Err(error)) => Err(self.change_refused(error)),
            Select2::Second(()) => Err(refused(format!("{id} does not answer"))),
        }
    }

    fn change_refused(&self, error: RaftError<Types<R>, ClientWriteError<Types<R>>>) -> Refusal {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                self.forward(&forward)
            }
            RaftError::APIError(ClientWriteError::ChangeMembershipError(error)) => {
                refused(error.to_string())
            }
            RaftError::APIError(error) => Refusal::Unknown {
                why: error.to_string(),
            },
            RaftError::Fatal(error) => Refusal::Unknown {
                why: error.to_string(),
            },
        }
    }
}
