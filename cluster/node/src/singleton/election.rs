//! [`SingletonElection`], which tells an application when to start and stop a singleton.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use treewarden_base::task;
use treewarden_runtime::Failure;

use super::candidates::{Candidacies, Participation};
use super::claim::Claim;
use super::config::SingletonConfig;
use super::elections::{ActiveWork, Elections, Leaves};
use super::line::{Candidate, Line};
use super::machine::{Machine, SingletonCommand, Term, Voter, age};
use super::quorum_contact::{Part, QuorumContact};
use super::reserve::Reserve;
use super::vacancy::Vacancy;
use crate::agent::{AgentHandle, Events, wall_clock};
use crate::membership::{Candidacy, DownReason, MemberInfo, NodeId, State};

/// The minimum interval at which a member handles membership events unless it is one of the two
/// oldest candidates.
const BYSTANDERS_PAUSE: Duration = Duration::from_millis(50);

/// One node's participation in a singleton election, created by
/// [`Node::singleton`](crate::Node::singleton).
///
/// ```no_run
/// # use treewarden_cluster::{Node, singleton::{SingletonConfig, SingletonCommand}};
/// # async fn begin(_epoch: u64) {}
/// # async fn stop() {}
/// # async fn run(node: &Node) {
/// let mut election = node.singleton("scheduler", SingletonConfig::new(std::time::Duration::from_secs(3)));
/// while let Some(command) = election.next().await {
///     match command {
///         SingletonCommand::Begin(term) => begin(term.epoch).await,
///         SingletonCommand::Stop => {
///             stop().await;
///             election.stopped();
///         }
///     }
/// }
/// # }
/// ```
pub struct SingletonElection {
    name: Arc<str>,
    /// The hash of the name, by which members publish their candidacy.
    hash: u32,
    /// The reservation in this node's record. Without one, this node is no candidate.
    room: Result<Arc<()>, Failure>,
    agent: AgentHandle,
    events: Events,
    /// Signals changes of this node's metadata, which includes its roles.
    metadata: watch::Receiver<()>,
    machine: Machine,
    contact: QuorumContact,
    /// Until when membership events are deferred, if this node is not one of the oldest candidates.
    rests_until: Option<Instant>,
    founds: bool,
    has_joined: watch::Receiver<bool>,
    started: Instant,
    leaves: watch::Receiver<Leaves>,
    has_ended: bool,
    active_work: Arc<ActiveWork>,
    /// Set if the work is a supervision tree.
    active_trees: Option<Arc<ActiveWork>>,
    /// Whether the application was told to start, and has not yet reported that it has stopped.
    is_running: bool,
    /// Whether this node has [reserved](Self::reserve) the next term.
    is_reserved: bool,
    candidacies: Candidacies,
    vacancy: Vacancy,
    number: u64,
    /// The lease that the holder needs, if the singleton is exclusive.
    claim: Option<Claim>,
}

impl SingletonElection {
    pub(crate) fn new(node: &Elections, name: &str, config: SingletonConfig) -> Self {
        let number = node.next_number();
        let claim = config.right().map(|right| {
            let reserve = Reserve::new(&config, right.ttl);
            Claim::new(right, reserve, (&node.cluster, name), number)
        });

        let hash = Candidacy::hash(name);
        let room = node.agent.reserve_candidacy(hash).map_err(|_| {
            Failure::msg(format!(
                "the singleton {name:?} does not fit into the gossip record of this node; shorten the \
                 node's metadata, or run fewer singletons on it"
            ))
        });

        let election = Self {
            name: node.list(name),
            hash,
            room,
            events: node.agent.subscribe(),
            metadata: node.agent.metadata_changes(),
            contact: QuorumContact::new(node.agent.clone(), &config),
            agent: node.agent.clone(),
            vacancy: Vacancy::new(&node.system, name, &config),
            machine: Machine::new(config),
            rests_until: None,
            founds: node.founds,
            has_joined: node.has_joined.clone(),
            started: Instant::now(),
            leaves: node.leaves.subscribe(),
            has_ended: false,
            active_work: node.active_work.clone(),
            active_trees: None,
            is_running: false,
            is_reserved: false,
            candidacies: node.candidacies.clone(),
            number,
            claim,
        };

        // The candidacy is published here, so that the other members learn of it even before the
        // first call of `next`.
        election.publish();
        election
    }

    /// Creates an election whose work is a supervision tree.
    pub(crate) fn for_tree(node: &Elections, name: &str, config: SingletonConfig) -> Self {
        let mut election = Self::new(node, name, config);
        election.active_trees = Some(node.active_trees.clone());
        election
    }

    /// Fails if this node is no candidate, because its gossip record has no room for the singleton.
    #[doc(hidden)]
    pub fn check_room(&self) -> Result<(), Failure> {
        self.room.clone().map(drop)
    }

    /// Returns the name of the singleton.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the role that a candidate needs, or `None` if it needs none.
    #[must_use]
    pub fn role(&self) -> Option<&str> {
        self.machine.config().role.as_deref()
    }

    /// Returns whether this node has been told to run the singleton, and has not stopped it yet.
    #[must_use]
    pub fn is_working(&self) -> bool {
        self.machine.is_working() && self.claim.as_ref().is_none_or(Claim::works)
    }

    /// Returns the member that runs the singleton according to this node's view, which can be this
    /// node.
    ///
    /// This is the holder. While there is none, it is the oldest candidate that is not down, which
    /// has not started the work yet.
    #[must_use]
    pub fn host(&self) -> Option<NodeId> {
        if self.machine.stands_in() {
            return Some(self.agent.id());
        }
        self.line().host
    }

    fn line(&self) -> Line {
        let mut candidates: Vec<_> = self.agent.look_by_age(|members| {
            let in_line = members.filter(|member| !member.state.is_down());
            let in_line = in_line.filter(|member| self.has_role(Some(member)));
            let in_line = in_line.filter_map(|member| {
                let participation = self.participation(member);
                (participation != Participation::Absent).then(|| Candidate {
                    id: member.id.clone(),
                    participation,
                })
            });

            // Behind the two oldest, a candidate that simply waits does not affect the order.
            let relevant = in_line.enumerate().filter(|(place, candidate)| {
                *place < 2 || candidate.participation != Participation::Waiting
            });
            relevant.map(|(_, candidate)| candidate).collect()
        });

        if self.agent.state() == State::Alive && self.is_candidate() {
            let participation = if self.is_running {
                Participation::Running
            } else {
                Participation::Waiting
            };
            candidates.push(Candidate {
                id: self.agent.id(),
                participation,
            });
        }
        Line::of(candidates)
    }

    /// Returns the next command, or `None` when the node has stopped.
    ///
    /// After [`SingletonCommand::Stop`], stop the work and call [`stopped`](Self::stopped). Until
    /// then the singleton is not started again, and a [leave](crate::Node::leave) waits. Always
    /// stop the work before you drop the election.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe.
    pub async fn next(&mut self) -> Option<SingletonCommand> {
        loop {
            // A leave can be cancelled, so this is decided in each round. The end of the node
            // counts as a leave, which makes the state machine stop the work.
            self.leaves.mark_unchanged();
            if self.is_leaving() || self.has_ended {
                self.machine.leave();
            } else {
                self.machine.stay();
            }

            // `look` advances the state machine. For an exclusive singleton, `with_right` holds its
            // `Begin` back until the lease is granted.
            let command = self.look();
            let command = self.with_right(command);
            if let Some(SingletonCommand::Begin(_)) = command {
                self.set_running(true);

                // A leave on another thread may have found no work since the check above.
                if !self.is_reserved && self.leaves.borrow().are_in_progress() {
                    self.stopped();
                    continue;
                }
            }
            self.publish();

            self.vacancy
                .observe(self.started.elapsed(), self.cause_of_vacancy());
            if command.is_some() {
                return command;
            }

            let out_of_turn = self.claim.as_ref().and_then(Claim::poll_timeout);
            let due = [
                self.machine.poll_timeout(),
                self.vacancy.poll_timeout(),
                out_of_turn,
            ];
            let due = due.into_iter().flatten().min();
            // A deadline that overflows the clock is never due.
            let due = due.and_then(|due| self.started.checked_add(due));

            let events = &mut self.events;
            let rests_until = self.rests_until;
            let claim = &mut self.claim;
            let claim_changed = async {
                match claim {
                    Some(claim) => claim.changed().await,
                    None => std::future::pending().await,
                }
            };
            let next_event = async {
                // A node that is not one of the two oldest candidates handles membership events in
                // batches.
                if rests_until.is_some() {
                    sleep_until(rests_until).await;
                }
                events.next().await
            };
            let has_ended = tokio::select! {
                event = next_event => event.is_none(),
                // An error means that the node was dropped. This election would keep its agent
                // alive.
                changed = self.leaves.changed() => changed.is_err(),
                Ok(()) = self.metadata.changed() => false,
                Ok(()) = self.has_joined.changed() => false,
                () = self.contact.changed() => false,
                () = sleep_until(due) => false,
                () = claim_changed => false,
            };

            if has_ended {
                // No more decisions are made, but running work must still be stopped.
                self.has_ended = true;
                if self.machine.is_working() {
                    continue;
                }

                // A request out of turn would acquire the lease, and renew it for no work.
                if let Some(claim) = self.claim.as_mut().filter(|claim| !claim.works()) {
                    claim.release(&self.active_work);
                }
                self.vacancy.observe(self.started.elapsed(), None);
                return None;
            }
        }
    }

    /// Filters the state machine's command, so that exclusive work runs only with the lease.
    fn with_right(&mut self, command: Option<SingletonCommand>) -> Option<SingletonCommand> {
        let could_work = self.claim.is_some() && self.could_work();
        let Some(claim) = &mut self.claim else {
            return command;
        };
        match command {
            Some(SingletonCommand::Begin(_)) => {
                claim.ask(&self.agent.id());
                None
            }
            Some(SingletonCommand::Stop) if !claim.works() => {
                // The application was never told to start.
                claim.release(&self.active_work);
                self.machine.stopped();
                None
            }
            Some(SingletonCommand::Stop) => command,
            None if claim.ends() => self.machine.revoke(),
            None => {
                let me = self.agent.id();
                let begun = claim.begin(&mut self.machine, &me, could_work, &self.active_work);
                begun.map(|token| SingletonCommand::Begin(Term { epoch: token.0 }))
            }
        }
    }

    /// Returns whether the work stops in favor of a member that waits for it, because this node is
    /// leaving or is no longer a candidate.
    #[doc(hidden)]
    #[must_use]
    pub fn is_handing_over(&self) -> bool {
        let steps_down = self.host() != Some(self.agent.id());
        self.agent.state() == State::Alive && steps_down && !self.runs_elsewhere()
    }

    /// Resolves when this node has lost its majority or its lease, so that a successor does not wait
    /// for the work. Await it while the work stops, because no command follows a `Stop`. Cancel safe.
    #[doc(hidden)]
    pub async fn deposed(&self) {
        let Some(claim) = &self.claim else {
            return self.contact.lost().await;
        };
        tokio::select! {
            biased;
            () = self.contact.lost() => {}
            () = claim.ended() => {}
        }
    }

    /// Resolves when another member may start the singleton at any moment. The caller must then kill
    /// any work that is still running.
    ///
    /// That is when the lease of an [exclusive](super::SingletonConfig::exclusive) singleton has
    /// expired. For another singleton, it is just before this node has been out of contact for the
    /// [margin](super::SingletonConfig::margin). Cancel safe.
    pub async fn lapsed(&self) {
        match &self.claim {
            Some(claim) => claim.lapsed().await,
            None => self.contact.lapsed().await,
        }
    }

    /// Returns whether the holder needs a lease.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.claim.is_some()
    }

    /// Reports that the work has stopped, and releases its lease if it has one.
    ///
    /// If the work has ended without a [`Stop`](SingletonCommand::Stop), this ends the term too. The
    /// next term can begin at once, so pause before the next call of [`next`](Self::next) if the work
    /// has failed.
    pub fn stopped(&mut self) {
        if let Some(claim) = &mut self.claim {
            claim.release(&self.active_work);
        }
        self.machine.revoke();
        self.machine.stopped();
        self.set_running(false);
        self.publish();
    }

    /// Withdraws this node's candidacy, so that the next candidate starts without delay. Call it
    /// only after the work has stopped.
    ///
    /// Dropping the election also withdraws the candidacy, but only after the
    /// [margin](super::SingletonConfig::margin).
    pub fn resign(mut self) {
        self.stopped();
        self.candidacies.set(self.number, None);
    }

    /// Makes a leave wait until [`release`](Self::release), and lets a term begin in that time. A node
    /// needs that once it has accepted the calls of a tree's holder. Returns `false` if it is leaving.
    #[doc(hidden)]
    pub fn reserve(&mut self) -> bool {
        self.set_reserved(true);
        if self.leaves.borrow().are_in_progress() {
            self.release();
        }
        self.is_reserved
    }

    /// Ends a reservation.
    #[doc(hidden)]
    pub fn release(&mut self) {
        self.set_reserved(false);
    }

    /// Returns whether this node has [reserved](Self::reserve) the next term.
    #[doc(hidden)]
    #[must_use]
    pub fn is_reserved(&self) -> bool {
        self.is_reserved
    }

    fn set_reserved(&mut self, is_reserved: bool) {
        self.is_reserved = is_reserved;

        // It counts as newer than all trees, so a leave waits for it before it stops any of them.
        if let Some(active) = &self.active_trees {
            active.set(u64::MAX - self.number, is_reserved);
        }
    }

    fn set_running(&mut self, is_running: bool) {
        self.is_running = is_running;
        let active = self.active_trees.as_ref().unwrap_or(&self.active_work);
        active.set(self.number, is_running);
    }

    /// Publishes whether this node takes part in the election, and whether it runs the work.
    fn publish(&self) {
        let candidacy = Candidacy {
            singleton: self.hash,
            is_running: self.is_running,
        };
        let takes_part = self.is_running || !self.stands_aside();
        self.candidacies
            .set(self.number, takes_part.then_some(candidacy));
    }

    /// Returns whether a leave of the node applies to this election. A running tree continues as
    /// usual until the newer trees have stopped.
    fn is_leaving(&self) -> bool {
        let leaves = self.leaves.borrow();
        if self.is_running && self.active_trees.is_some() {
            leaves.have_reached(self.number)
        } else {
            leaves.are_in_progress() && !self.is_reserved
        }
    }

    /// Returns whether the node is leaving, and its successor need not wait until it has left.
    ///
    /// That is true only for a tree. Other work may have names that only the leave releases.
    fn hands_over_early(&self) -> bool {
        self.active_trees.is_some() && self.is_leaving()
    }

    fn is_candidate(&self) -> bool {
        self.has_role(None) && !self.stands_aside()
    }

    /// Returns whether this node could start the work if it were its turn.
    fn could_work(&self) -> bool {
        self.machine.is_free() && self.agent.state() == State::Alive && self.is_candidate()
    }

    /// Returns whether this node leaves the singleton to others, although it has an election.
    fn stands_aside(&self) -> bool {
        self.room.is_err() || self.hands_over_early() || self.agent.metadata().is_cut_off()
    }

    fn participation(&self, member: &MemberInfo) -> Participation {
        Participation::of(&member.record, self.hash)
    }

    /// Returns whether this node has joined. After a rejoin, the new boot must also find a member.
    fn has_joined(&self) -> bool {
        *self.has_joined.borrow() && (self.founds || self.agent.has_met_a_member())
    }

    /// Returns the other members that are not down, and publish that they run the work.
    fn other_holders(&self) -> Vec<NodeId> {
        self.agent.look_by_age(|members| {
            let up = members.filter(|member| !member.state.is_down());
            let running = up.filter(|member| self.participation(member) == Participation::Running);
            running.map(|member| member.id.clone()).collect()
        })
    }

    fn runs_elsewhere(&self) -> bool {
        !self.other_holders().is_empty()
    }

    fn is_unreachable(&self, node: &NodeId) -> bool {
        let member = self.agent.member(node.name.as_str());
        member.is_some_and(|member| member.state == State::Unreachable)
    }

    /// Returns why no reachable member runs the singleton, or `None` if one does or may do so.
    fn cause_of_vacancy(&self) -> Option<String> {
        if self.is_running || self.is_leaving() {
            return None;
        }
        // The last record of a member that has crashed still lists the singleton as running.
        let holders = self.other_holders();
        if !holders.iter().all(|holder| self.is_unreachable(holder)) {
            return None;
        }
        // The component that has created an internal singleton reports the effect in its own terms.
        if self.name.starts_with('~') {
            return None;
        }
        // A node that is down gets no gossip, and the health check of membership reports it.
        if self.agent.state().is_down() {
            return None;
        }
        if let Some(holder) = holders.first() {
            return Some(format!("the holder, {holder}, is unreachable"));
        }
        if let Err(failure) = &self.room {
            return Some(failure.to_string());
        }
        if !self.has_joined() {
            return Some("this node has not joined a cluster through its seeds".to_owned());
        }
        let Some(first) = self.host() else {
            return Some(match self.role() {
                Some(role) => format!("no candidate with the role {role:?} is up"),
                None => "no candidate is up".to_owned(),
            });
        };

        if self.is_unreachable(&first) {
            return Some(format!("the oldest candidate, {first}, is unreachable"));
        }

        let needs = match self.claim {
            Some(_) => "contact with a majority of the members and of the seeds, and the lease",
            None => "contact with a majority of the members and of the seeds",
        };
        Some(format!(
            "the oldest candidate is {}, which needs {needs}",
            first.name
        ))
    }

    /// Passes the current view of the cluster to the state machine, and returns its command. For an
    /// exclusive singleton, it also requests the lease out of turn when that is due.
    fn look(&mut self) -> Option<SingletonCommand> {
        // The view that is read below already reflects the queued events.
        self.events.skip_waiting();
        let me = self.agent.id();
        let state = self.agent.state();
        let Line { host, heir, oldest } = self.line();

        // The oldest candidate of an exclusive singleton requests the lease even if it is held.
        let is_host = host.as_ref() == Some(&me);
        let may_ask = self.claim.is_some() && oldest.as_ref() == Some(&me);
        let is_my_turn = is_host || may_ask || self.machine.stands_in();
        let part = match &host {
            _ if is_my_turn || self.is_running => Part::Host,
            Some(_) if heir.as_ref() == Some(&me) => Part::Heir,
            _ => Part::Bystander,
        };

        // Each call of `next` starts a new pause, so a caller that keeps cancelling it would never
        // get past the pause to the end of the node.
        let is_idle = part == Part::Bystander && !self.machine.is_working();
        let rests = is_idle && !self.agent.has_stopped();
        self.rests_until = rests.then(|| Instant::now() + BYSTANDERS_PAUSE);

        // A background task monitors the contact with a quorum, except on a bystander. A holder that
        // hands over is followed by the new host.
        let successor = host.filter(|_| self.is_running && !is_host).or(heir);
        self.contact.set_heir(successor.filter(|next| *next != me));
        self.contact.take(part);

        // Contact with a quorum matters only for the member whose turn it is, and for the next one.
        let in_touch = if is_my_turn {
            match self.contact.take_contact() {
                Some(is_kept) => is_kept,
                // A member that has just started to stand in has no result yet. It checked the
                // contact before it requested the lease.
                None if self.machine.is_working() => true,
                // The work does not start before the first contact check.
                None => return None,
            }
        } else {
            part != Part::Heir || self.contact.take_contact() != Some(false)
        };

        // Another holder must stop before this member starts. For an exclusive singleton, the lease
        // ensures that.
        self.machine.set_spared(is_host && self.is_running);
        if self.claim.is_none() {
            let holders = self.other_holders();
            self.machine
                .set_occupied(!is_my_turn || !holders.is_empty());
            let has_stopped = |holder: &NodeId| has_reported_a_stop(&self.agent, holder);
            self.machine
                .note_holders(self.started.elapsed(), holders, has_stopped);
        }

        let is_candidate = self.is_candidate();
        let has_joined = self.has_joined();
        let elders = self.elders(&me);
        let command = self.machine.observe(
            self.started.elapsed(),
            epoch_least(self.agent.epoch_seen()),
            (&me, state),
            (is_candidate, has_joined && in_touch),
            &elders,
        );

        let could_work = self.claim.is_some() && self.could_work();
        if let Some(claim) = &mut self.claim {
            let not_down = elders.iter().filter(|elder| !elder.state.is_down());
            let elders = could_work.then(|| not_down.count());
            let contact = self.contact.period();
            claim.ask_out_of_turn(self.started.elapsed(), elders, &self.agent, contact);
        }

        // Fencing tokens are not gossiped, because they are not comparable with clock-based epochs.
        if let (None, Some(SingletonCommand::Begin(Term { epoch }))) = (&self.claim, command) {
            // Use a task, because an await here would lose the command on cancellation.
            let agent = self.agent.clone();
            task::detach(async move { agent.note_epoch(epoch).await });
        }
        command
    }

    /// Returns the members with the role that are older than this one. Younger members do not
    /// affect the decision.
    fn elders(&self, me: &NodeId) -> Vec<Voter> {
        self.agent.look_by_age(|members| {
            let elders = members.take_while(|member| age(&member.id) < age(me));
            let elders = elders.filter(|member| self.has_role(Some(member)));
            let voters = elders.map(|member| Voter {
                id: member.id.clone(),
                state: match self.participation(member) {
                    // Like a member that has left, it has no work for which to wait.
                    Participation::Absent => State::Down(DownReason::Left),
                    _ => member.state,
                },
            });
            voters.collect()
        })
    }

    /// Returns whether a member has the role. `None` means this node.
    fn has_role(&self, member: Option<&MemberInfo>) -> bool {
        let Some(role) = &self.machine.config().role else {
            return true;
        };
        match member {
            Some(member) => member.record.metadata.roles.contains(role),
            None => self.agent.metadata().roles.contains(role),
        }
    }
}

impl Drop for SingletonElection {
    fn drop(&mut self) {
        self.set_running(false);
        self.release();

        // Killed work may still be ending, and a child that is restarted should keep its singleton.
        let margin = self.machine.config().margin;
        if let Ok(room) = self.room.clone() {
            self.candidacies.withdraw_after(self.number, margin, room);
        }
    }
}

impl fmt::Debug for SingletonElection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SingletonElection")
            .field("name", &self.name)
            .field("is_working", &self.is_working())
            .finish_non_exhaustive()
    }
}

/// Returns whether a former holder has ended its work itself, and was not declared down or replaced.
fn has_reported_a_stop(agent: &AgentHandle, holder: &NodeId) -> bool {
    let member = agent.member(holder.name.as_str());
    member.is_some_and(|member| {
        let is_orderly = !member.state.is_down() || member.state == State::Down(DownReason::Left);
        member.id == *holder && is_orderly
    })
}

/// Returns the smallest epoch for a term that starts now.
///
/// It is at least the wall-clock time in milliseconds, so that epochs increase across a restart of
/// the whole cluster. It also exceeds every known epoch, so that they increase with wrong clocks.
fn epoch_least(epoch_seen: u64) -> u64 {
    let by_clock = u64::try_from(wall_clock().as_millis()).unwrap_or(u64::MAX);
    by_clock.max(epoch_seen.saturating_add(1))
}

async fn sleep_until(at: Option<Instant>) {
    match at {
        Some(at) => tokio::time::sleep_until(at).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use treewarden_runtime::System;

    use super::*;
    use crate::agent::{Agent, AgentConfig, Preset, Seed, skew};
    use crate::datagram::Key;

    const LIMIT: Duration = Duration::from_secs(30);

    fn joined() -> watch::Receiver<bool> {
        watch::channel(true).1
    }

    #[tokio::test]
    async fn singleton_starts_although_the_joined_event_was_missed() {
        let config = |node| {
            let bind = ([127, 0, 0, 1], 0).into();
            let key = Key::from_bytes([1; 32]);
            AgentConfig::new("test", node, bind, key, Preset::Local)
        };
        let mut forgetful = config("a");
        forgetful.events_waiting_max = 1;
        let a = Agent::start(forgetful).await.unwrap();
        let mut at_once = SingletonConfig::new(LIMIT);
        at_once.settling = Duration::ZERO;
        let node = Elections::new(&System::new("a"), "test", &a, false, joined());
        let mut election = SingletonElection::new(&node, "work", at_once);

        let mut later = config("b");
        later.seeds = vec![Seed::Addr(a.addr())];
        let b = Agent::start(later).await.unwrap();
        let mut events = a.subscribe();
        let sees = async |zone: &str, events: &mut Events| {
            let is_so = || {
                let b = a.member("b");
                b.is_some_and(|b| b.record.metadata.zone == zone)
            };
            while !is_so() {
                events.next().await;
            }
        };
        let news = async {
            sees("", &mut events).await;
            let mut metadata = b.metadata();
            metadata.zone = "north".to_owned();
            b.set_metadata(metadata).await.unwrap();
            sees("north", &mut events).await;
        };
        tokio::time::timeout(LIMIT, news).await.unwrap();
        let begun = tokio::time::timeout(LIMIT, election.next()).await.unwrap();
        assert!(
            matches!(begun, Some(SingletonCommand::Begin(_))),
            "{begun:?}"
        );
    }

    async fn host(
        node: &str,
        seeds: &[&AgentHandle],
    ) -> (AgentHandle, SingletonElection, Elections) {
        let bind = ([127, 0, 0, 1], 0).into();
        let key = Key::from_bytes([1; 32]);
        let mut config = AgentConfig::new("test", node, bind, key, Preset::Local);
        config.seeds = seeds.iter().map(|seed| Seed::Addr(seed.addr())).collect();
        let agent = Agent::start(config).await.unwrap();
        let mut at_once = SingletonConfig::new(Duration::from_secs(8));
        at_once.settling = Duration::ZERO;
        let node = Elections::new(
            &System::new(node),
            "test",
            &agent,
            seeds.is_empty(),
            joined(),
        );
        let election = SingletonElection::new(&node, "work", at_once);
        (agent, election, node)
    }

    async fn next(election: &mut SingletonElection) -> SingletonCommand {
        let told = tokio::time::timeout(LIMIT, election.next()).await;
        told.expect("something is told").expect("the node runs")
    }

    #[tokio::test]
    async fn holder_stops_after_a_suspend_unless_it_is_confirmed() {
        let (a, mut election, _node) = host("a", &[]).await;
        assert!(matches!(
            next(&mut election).await,
            SingletonCommand::Begin(_)
        ));

        // In a cluster of two, the silence of the other member alone stops no holder.
        let mut events = a.subscribe();
        let (b, _waiting, _b) = host("b", &[&a]).await;
        while a.member("b").is_none() {
            events.next().await;
        }
        b.shutdown().await;

        skew::SUSPENDED.set(LIMIT);
        assert_eq!(next(&mut election).await, SingletonCommand::Stop);
    }

    #[tokio::test]
    async fn an_epoch_is_above_that_of_a_host_whose_clock_was_ahead() {
        let hour = Duration::from_secs(3600);
        let (a, mut first, _a) = host("a", &[]).await;
        skew::AHEAD.set(hour);
        let SingletonCommand::Begin(ahead) = next(&mut first).await else {
            panic!("it does not begin")
        };
        skew::AHEAD.set(Duration::ZERO);
        let (b, mut second, _b) = host("b", &[&a]).await;
        let has_heard = async {
            while b.epoch_seen() < ahead.epoch {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(LIMIT, has_heard).await.unwrap();
        a.leave().await.unwrap();
        let SingletonCommand::Begin(after) = next(&mut second).await else {
            panic!("it does not begin")
        };
        assert_eq!(after.epoch, ahead.epoch + 1);
    }
}
