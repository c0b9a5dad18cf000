//! Membership changes of the Raft store.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{AsyncRuntime, ChangeMembers, ServerState};
use serde::{Deserialize, Serialize};

use super::core::{Core, Parts};
use super::{Refusal, VoterId};
use crate::raft::{Member, Types};
use treewarden_base::sync::MutexExt;

/// How long a new voter may be silent before the change is abandoned.
const SILENT_MAX: Duration = Duration::from_secs(10);

/// Voters to add and to remove in one step, so that a replacement never leaves an even number of
/// voters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoterChange {
    /// The new voters and their names. They must be running and empty.
    pub add: BTreeMap<VoterId, String>,
    /// The voters to remove. They need not be running.
    pub remove: BTreeSet<VoterId>,
}

impl<R: AsyncRuntime> Core<R> {
    /// Adds the new voters as learners, waits until they have nearly caught up, and then makes all
    /// additions and removals in one membership change.
    pub(crate) async fn change_voters(&self, change: VoterChange) -> Result<(), Refusal> {
        let parts = self.parts();
        // Two concurrent changes could both report success and leave a third result.
        let Ok(_only) = parts.changing.try_lock() else {
            return Err(refused(
                "another change is in progress; wait until it completes",
            ));
        };

        // openraft rejects a membership change until a new leader has committed its first entry.
        parts.group.await_first_commit().await;
        let status = self.status();
        if !status.voters.contains_key(&parts.me) {
            // A leader that has removed itself leads for another moment. Further changes are left
            // to the next leader.
            let leader = status.leader.filter(|leader| *leader != parts.me);
            return Err(Refusal::NotLeader { leader });
        }

        let mut voters: BTreeSet<VoterId> = status.voters.keys().copied().collect();
        if status.is_changing {
            // The status has the old and the new voters of an interrupted change. A target that is
            // computed from both would undo its removals, so that change is completed first.
            voters = parts.leave_joint_configuration().await?;

            // The caller may be retrying the change that has just been completed.
            let was_removed = |id| status.voters.contains_key(id) && !voters.contains(id);
            if change.remove.iter().all(was_removed)
                && change.add.keys().all(|id| voters.contains(id))
            {
                return Ok(());
            }
            if !voters.contains(&parts.me) {
                return Err(Refusal::NotLeader { leader: None });
            }
        }

        if let Some(unknown) = change.remove.iter().find(|id| !voters.contains(id)) {
            return Err(refused(format!("{unknown} is not a voter")));
        }
        if let Some(known) = change.add.keys().find(|id| voters.contains(id)) {
            return Err(refused(format!("{known} is already a voter")));
        }
        voters.retain(|id| !change.remove.contains(id));
        voters.extend(change.add.keys());
        if voters.is_empty() {
            return Err(refused("no voter would remain"));
        }

        // New voters catch up as learners first, so that no commit has to wait for their logs.
        for (id, name) in &change.add {
            let member = Member {
                name: name.clone(),
                // Only the first voters of a store carry a base. 0 leaves the store's base
                // unchanged.
                token_base: 0,
            };
            let result = parts.add_learner(*id, member).await;
            if let Err(refusal) = result {
                // If the learner stays, it only costs the leader some connection attempts. The flag
                // of `change_membership` concerns removed voters, and this change removes none.
                //
                // Learners that this call has already added stay, and a retry accepts them. The
                // operator's commands add at most one voter, so they have no such learners.
                let forget = ChangeMembers::RemoveNodes(BTreeSet::from([id.0]));
                if let Err(error) = parts.group.raft.change_membership(forget, true).await {
                    tracing::warn!(%error, voter = %id, "failed to remove the learner after an abandoned change");
                }
                return Err(refusal);
            }
        }

        let voters: BTreeSet<u64> = voters.into_iter().map(|id| id.0).collect();

        // With `false`, the removed voters leave the group instead of staying as learners.
        let changed = parts.group.raft.change_membership(voters, false).await;
        changed.map_err(|error| parts.change_refused(error))?;
        Ok(())
    }

    /// Returns the applied set of voters and the index of the entry that set it. Returns `None`
    /// before the first such entry, and halfway through a change.
    pub(crate) fn confirmed_voters(&self) -> Option<(u64, BTreeSet<u64>)> {
        let (at, membership) = &self.parts().applied.lock().membership;
        match &membership.voters[..] {
            [voters] => Some(((*at)?.index, voters.clone())),
            _ => None,
        }
    }
}

/// Completes a change that was interrupted in its joint configuration, if this voter leads.
///
/// openraft leaves the second step to the caller, which may have crashed or lost its leadership.
/// Until that step, every commit also needs a majority of the old voters, one of which is usually
/// gone.
pub(super) fn complete_change<R: AsyncRuntime>(parts: &Arc<Parts<R>>) {
    let server = parts.group.raft.server_metrics().borrow_watched().clone();
    let membership = &server.membership_config;
    let is_halfway = membership.membership().get_joint_config().len() > 1
        && membership.log_id() == server.committed_membership_config.log_id();
    if server.state != ServerState::Leader || !is_halfway {
        return;
    }
    let parts = parts.clone();
    drop(R::spawn(async move {
        let Ok(_only) = parts.changing.try_lock() else {
            return;
        };
        parts.group.await_first_commit().await;
        let completed = parts.leave_joint_configuration();
        // After a failure, the next leader tries again.
        let _ = R::timeout(parts.timing().election.1, completed).await;
    }));
}

fn refused(why: impl Into<String>) -> Refusal {
    Refusal::Voters { why: why.into() }
}

impl<R: AsyncRuntime> Parts<R> {
    /// Commits the second step of an interrupted change, and returns the resulting voters.
    async fn leave_joint_configuration(&self) -> Result<BTreeSet<VoterId>, Refusal> {
        let nothing = ChangeMembers::AddVoterIds(BTreeSet::new());
        let completed = self.group.raft.change_membership(nothing, false).await;
        let response = completed.map_err(|error| self.change_refused(error))?;

        // openraft returns the membership with the response to every entry that changes it.
        let membership = response.membership.expect("the entry is a membership");
        Ok(membership.voter_ids().map(VoterId).collect())
    }

    /// Adds a learner and waits until it has nearly caught up.
    async fn add_learner(&self, id: VoterId, member: Member) -> Result<(), Refusal> {
        use openraft::async_runtime::Select2;

        let begun = (self.links.clock)();
        let has_answered = |since| self.links.contacts.locked().last(id.0) > since;
        let learn = async {
            self.group.raft.add_learner(id.0, member, true).await?;
            // In a short log, even a learner that never responded counts as caught up.
            while !has_answered(begun) {
                R::sleep(self.timing().heartbeat).await;
            }
            Ok(())
        };
        let is_silent = async {
            // A learner that keeps responding may take as long as it needs.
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
            Select2::Second(()) => Err(refused(format!("the new voter {id} does not respond"))),
        }
    }

    fn change_refused(&self, error: RaftError<Types<R>, ClientWriteError<Types<R>>>) -> Refusal {
        match error {
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => {
                self.not_leader(forward.leader_id)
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
