//! Executes an operator's commands, which report on the store or change its voters.

use std::collections::BTreeMap;
use std::time::Duration;

use super::bootstrap::Greeting;
use super::client::locate;
use super::error::ConsensusError;
use super::handle::Consensus;
use super::message::{Call, NotServed, Served};
use super::report::{Report, VoterReport, VoterState};
use super::search::Rejection;
use super::voter::{Voter, list_mismatch, members, voter_names};
use crate::engine::{Status, VoterChange, VoterId};

#[cfg(unix)]
use super::control::{Order, OrderAnswer};

/// The timeout of a command. It is long because a new voter first receives the whole store.
pub(crate) const COMMAND_TIMEOUT: Duration = Duration::from_secs(150);
const STOPPING: &str = "the voter is stopping; retry when it is running";

/// How long a voter waits to learn of a change that it has requested. A removed voter may never
/// learn of it.
#[cfg(unix)]
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);

#[cfg(unix)]
pub(crate) async fn execute(consensus: &Consensus, order: Order) -> OrderAnswer {
    let voter = consensus.voter().ok_or(STOPPING)?;
    let (remove, add) = match order {
        Order::Status => return Ok(voter.report().await),
        Order::Add { node } => (None, Some(voter.newcomer(&node).await?)),
        Order::Remove { node } => (Some(node), None),
        Order::Replace { old, new } => (Some(old), Some(voter.newcomer(&new).await?)),
    };
    let old = remove.clone();
    let new = add.as_ref().map(|(id, _)| VoterId(*id));
    consensus.change_voters(remove, add).await?;
    // A majority has committed the change, but this voter may not be part of that majority.
    let mut status = voter.engine.status_changes();
    let known = status.wait_for(|status| shows_change(status, old.as_deref(), new));
    let known = tokio::time::timeout(CHANGE_TIMEOUT, known).await;
    let is_known = known.is_ok_and(|known| known.is_ok());
    let mut report = voter.report().await;
    if !is_known {
        let late = "the change was committed, but this voter has not received it; \
             ask another voter for the status";
        report.problems.push(late.into());
    }
    Ok(report)
}

impl Consensus {
    /// Returns the voter ID and the name of `node`, if a node is to be added.
    pub(super) async fn newcomer(
        &self,
        node: Option<&str>,
    ) -> Result<Option<(u64, String)>, String> {
        match node {
            Some(node) => self.voter().ok_or(STOPPING)?.newcomer(node).await.map(Some),
            None => Ok(None),
        }
    }

    /// Asks the leader to change the voters. The error is a message for the operator.
    pub(super) async fn change_voters(
        &self,
        remove: Option<String>,
        add: Option<(u64, String)>,
    ) -> Result<(), String> {
        match self
            .call_within(Call::Voters { remove, add }, COMMAND_TIMEOUT)
            .await
        {
            Ok(_) => Ok(()),
            Err(ConsensusError::Invalid { why }) => Err(why),
            Err(error) => Err(error.to_string()),
        }
    }
}

/// Returns whether `old` has been removed and `new` votes. Both may be on the same node.
#[cfg(unix)]
fn shows_change(status: &Status, old: Option<&str>, new: Option<VoterId>) -> bool {
    let is_old = |(id, name): (&VoterId, &String)| Some(&**name) == old && Some(*id) != new;
    !status.is_changing
        && new.is_none_or(|new| status.voters.contains_key(&new))
        && !status.voters.iter().any(is_old)
}

/// Returns advice for the operator if the store has two or four voters.
fn even_count_problem(status: &Status) -> Option<String> {
    // During a change, the status has both the old and the new voters.
    let count = status.voters.len();
    (!status.is_changing && matches!(count, 2 | 4)).then(|| {
        let fewer = count - 1;
        format!("{count} voters tolerate no more failures than {fewer}; add or remove one")
    })
}

impl Voter {
    /// Returns the voter ID and the name of a node that is to be added. The node must be running,
    /// and must be empty or already a learner. The error is a message for the operator.
    async fn newcomer(&self, node: &str) -> Result<(u64, String), String> {
        let start = format!(
            "start {node} with its name in the list of voters and an empty directory, then retry"
        );

        // `greet` skips this node, so it needs its own messages.
        if node == self.name() {
            return if self.engine.status().voters.contains_key(&self.id) {
                Err(format!("{node} is a voter and still has its disk"))
            } else {
                Err(format!(
                    "{node} is not a current voter; run this command on one that is"
                ))
            };
        }

        if let Err(Rejection::Unreachable { why, .. }) = locate(&self.node, node) {
            return Err(format!("{node} can't be reached: {why}; {start}"));
        }

        // A greeting has the ID of a node's data directory, and the store that it belongs to. Only
        // a node that is configured as a voter sends one.
        let Some(greeting) = self.greet(vec![node.to_owned()]).await.remove(node) else {
            return Err(format!(
                "{node} is running, but is not configured as a voter; {start}"
            ));
        };

        let status = self.engine.status();
        let id = VoterId(greeting.id);
        match greeting.known_store() {
            None => Ok((greeting.id, node.to_owned())),
            // An earlier attempt to add it was interrupted.
            Some(_) if status.learners.contains_key(&id) => Ok((greeting.id, node.to_owned())),
            Some(_) if status.voters.contains_key(&id) => {
                Err(format!("{node} votes already, and still has its disk"))
            }
            Some(_) => Err(format!(
                "{node} has outdated data, with which it must not vote; move its directory away, \
                 {start}"
            )),
        }
    }

    /// Changes the voters, if this voter is the leader. `remove` is the name of a node, and `add`
    /// is a result of [`newcomer`](Self::newcomer).
    pub(crate) async fn change_voters(
        &self,
        remove: Option<String>,
        add: Option<(u64, String)>,
    ) -> Result<Served, NotServed> {
        let invalid = |why: String| Err(NotServed::Invalid { why });
        let status = self.engine.status();

        // This check comes first, because a follower could reject a valid change on the basis of an
        // outdated list of voters. The refusal sends the client to the leader instead.
        if status.leader != Some(self.id) {
            let leader = status.leader;
            return Err(self.not_served(crate::engine::Refusal::NotLeader { leader }));
        }

        let find = |name: &String| {
            let mut all = status.voters.iter();
            all.find(|(_, voter)| *voter == name).map(|(id, _)| *id)
        };
        let removed = match &remove {
            None => None,
            Some(name) => match find(name) {
                Some(id) => Some(id),
                None => {
                    return invalid(format!(
                        "{name} doesn't vote; the voters are {}",
                        voter_names(&status).join(", ")
                    ));
                }
            },
        };

        if let Some((id, name)) = &add {
            // A node has one voter, so it can get a new one only in exchange for its old one.
            if find(name).is_some() && remove.as_ref() != Some(name) {
                return invalid(format!(
                    "{name} votes already; if it has lost its disk: `treewarden voters replace \
                     {name}`"
                ));
            }

            // The engine sends requests to the new voter before its status lists that voter's node.
            self.peers.introduce(VoterId(*id), name);
        }

        let change = VoterChange {
            add: add
                .into_iter()
                .map(|(id, name)| (VoterId(id), name))
                .collect(),
            remove: removed.into_iter().collect(),
        };
        let changed = self.engine.change_voters(change).await;
        changed
            .map(|()| Served::Done)
            .map_err(|refusal| self.not_served(refusal))
    }

    /// Returns this voter's view of the store, combined with the greetings of the other voters.
    pub(crate) async fn report(&self) -> Report {
        let status = self.engine.status();
        let heard = self.greet(status.voters.values().cloned().collect()).await;
        let name = |id: VoterId| status.voters.get(&id).cloned();

        // The version of a store consists of the token base and the applied index.
        let applied = |greeting: &Greeting| greeting.store.as_ref().map(|store| store.version.1);
        let most_applied = heard.values().filter_map(applied).max();
        let most_applied = most_applied.max(Some(status.applied)).unwrap_or_default();
        let voter = |(id, node): (&VoterId, &String)| VoterReport {
            node: node.clone(),
            id: id.0,
            state: self.state_of(&status, (*id, node), &heard, most_applied),
        };

        let mut problems: Vec<String> = self.why_not_ready().into_iter().collect();

        // During a change, the status has both the old and the new voters, so a correct
        // configuration need not match it.
        if !status.is_changing {
            let lists = heard.iter().map(|(node, greeting)| (node, &greeting.list));
            let me = self.name();
            let lists: BTreeMap<&String, &Vec<String>> = lists.chain([(&me, &self.list)]).collect();
            problems.extend(
                lists
                    .into_iter()
                    .filter_map(|(node, list)| list_mismatch(node, list, &status)),
            );
        }
        problems.extend(status.disk.clone());
        problems.extend(even_count_problem(&status));

        let mut voters: Vec<VoterReport> = status.voters.iter().map(voter).collect();
        voters.sort_by(|a, b| a.node.cmp(&b.node));
        let (leases, entries) = self
            .engine
            .read_stale(|state| (state.leases().len(), state.items("").count()));
        Report {
            node: self.name(),
            leader: status.leader.and_then(name),
            term: status.term,
            no_majority_for: status.no_majority.as_ref().map(|lost| lost.since),
            voters,
            leases: leases as u64,
            entries: entries as u64,
            problems,
        }
    }

    /// Returns the state of the voter `id` on `node`. `heard` has the greetings of the other nodes
    /// that responded, and `most_applied` is the highest number of applied entries among the
    /// voters.
    fn state_of(
        &self,
        status: &Status,
        (id, node): (VoterId, &str),
        heard: &BTreeMap<String, Greeting>,
        most_applied: u64,
    ) -> VoterState {
        let follows = |applied: u64| VoterState::Follows {
            behind: most_applied.saturating_sub(applied),
        };
        let missing = |why: String| VoterState::Missing { why };

        if id != self.id {
            let Some(greeting) = heard.get(node) else {
                return missing(match locate(&self.node, node) {
                    Err(Rejection::Unreachable { why, .. }) => why,
                    _ => "its node is running, but its voter does not respond".into(),
                });
            };

            // The ID belongs to a data directory, so another ID is another voter on the same node.
            if greeting.id != id.0 {
                // A node that replaces its damaged voter reports a store without voters until it
                // has joined. After that, its new ID is among the members. Neither case needs an
                // operator.
                let is_damaged = greeting.store.is_some() && greeting.known_store().is_none();
                if is_damaged || members(status).contains_key(&greeting.id) {
                    return missing("a new voter on its node is replacing it".into());
                }
                return missing(format!(
                    "it has lost its disk or uses a different directory; check the mount, then \
                     run `treewarden voters replace {node}`"
                ));
            }

            if status.leader != Some(id) {
                // The version consists of the token base and the applied index.
                let applied = greeting.store.as_ref().map(|store| store.version.1);
                return follows(applied.unwrap_or_default());
            }
        }

        // Only the leader and this voter itself get here.
        if status.leader == Some(id) {
            VoterState::Leads
        } else {
            follows(status.applied)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::Role;

    fn status(voters: u64, is_changing: bool) -> Status {
        let voters = (1..=voters).map(|id| (VoterId(id), format!("n{id}")));
        Status {
            me: VoterId(1),
            role: Role::Leader,
            leader: Some(VoterId(1)),
            term: 1,
            voters: voters.collect(),
            learners: BTreeMap::new(),
            is_changing,
            applied: 0,
            no_majority: None,
            disk: None,
        }
    }

    #[test]
    fn even_voter_count_is_not_a_problem_during_a_change() {
        let problem = |voters, is_changing| even_count_problem(&status(voters, is_changing));
        assert_eq!(problem(4, true), None);
        assert_eq!(problem(2, true), None);
        assert_eq!(problem(3, false), None);
        assert!(problem(2, false).is_some());
        assert_eq!(
            problem(4, false).as_deref(),
            Some("4 voters tolerate no more failures than 3; add or remove one")
        );
    }
}
