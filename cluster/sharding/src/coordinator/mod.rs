//! The shard coordinator: the node that holds the coordinator's lease polls all nodes, runs the
//! [allocator](crate::allocator), and writes the assignment.
//!
//! Messages never wait for the coordinator. If it fails, all ranges stay where they are until
//! another node continues from the latest assignment.
//!
//! The assignment is kept in the Raft store, if the cluster has one. Otherwise the nodes keep it in
//! memory: the coordinator sends it to all nodes, and a new coordinator first asks all of them.
//!
//! The coordinator does not infer the loss of a node from timeouts. It acquires the lease of the
//! node's session, which succeeds only after that session has ended.

mod newcomer;
mod outage;
mod probation;
mod roster;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::join::join_all;
use treewarden_base::lease::{LeaseError, LeaseFuture, Token};
use treewarden_base::task;
use treewarden_cluster::membership::{NodeName, State};
use treewarden_cluster::remote::SharedBytes;
use treewarden_consensus::disks::{Triage, Verdict};
use treewarden_leases::{Held, hold};
use treewarden_runtime::{MessageContext, SystemEvent};

use self::probation::Probation;
use self::roster::Roster;
use crate::ShardingConfig;
use crate::allocator::{Allocator, Availability, BrokenLinks, Member, View};
use crate::authority::AuthorityError;
use crate::control::Control;
use crate::fencing;
use crate::session::{lease_name, unique_holder};
use crate::shared::Shared;
use crate::stores::Stores;
use crate::table::{Change, Owner, Range, Table, To, Why, range_count};

/// How long a node has to send its assignment to a new coordinator.
const GATHER_TIMEOUT: Duration = Duration::from_millis(300);
/// The time between two rounds while nothing happens.
const IDLE_INTERVAL: Duration = Duration::from_millis(500);
/// The time between two rounds after a change, or while an owner is silent.
const BUSY_INTERVAL: Duration = Duration::from_millis(50);

/// How long the first assignment of a starting cluster waits for all nodes and their volumes.
const FIRST_ASSIGNMENT_DELAY_MAX: Duration = Duration::from_secs(5);

/// The longest time that a node gets no ranges after its broken link has healed.
const LINK_HOLD_MAX: Duration = Duration::from_secs(60);

/// Coordinates whenever this node holds the coordinator's lease, until `stop` resolves.
pub(crate) async fn run(shared: Arc<Shared>, stop: impl Future<Output = ()>) {
    let mut stop = pin!(stop);
    let started = Instant::now();
    let state = &shared.state;
    let config = &state.config;
    // The lease is shorter than a session, so a lost coordinator is replaced before its ranges are.
    let ttl = config.session - config.session / 4;

    loop {
        let name = format!("sharding/{}/planner", config.name);

        if config.assignment.is_none() {
            tokio::select! {
                () = newcomer::wait_for_turn(&shared, &name) => {}
                () = &mut stop => return,
            }
        }

        // Each term needs a new holder name, or it could get the lease of the previous term back.
        let holder = unique_holder(&state.node.id());

        // The provider from `candidacy` makes waiting for the lease cheap, and serves only one call
        // of `hold`.
        let leases = match &config.assignment {
            Some(key) => key.authority.candidacy(),
            None => config.leases.clone(),
        };
        let held = tokio::select! {
            held = hold(leases, name.clone(), holder.clone(), ttl) => held,
            () = &mut stop => return,
        };
        let mut lease = ReleaseOnDrop(None);
        let held = lease.0.insert(held);
        tracing::info!(sharding = config.name, "this node is now the coordinator");

        let mut term = Term {
            shared: &shared,
            allocator: Allocator::new(config.limits()).in_waves(config.is_on_database()),
            links: BrokenLinks::new(config.calm.saturating_mul(10).min(LINK_HOLD_MAX)),
            probation: Probation::new(config.calm.saturating_mul(2), config.is_on_database()),
            roster: Roster::default(),
            disks: Triage::default(),
            started,
            since: Instant::now(),
            lease: TermLease { name, holder, ttl },
            token: held.token(),
            changes: 0,
            over: BTreeSet::new(),
            taken: Vec::new(),
            cut_off: BTreeSet::new(),
        };

        let is_stopped = tokio::select! {
            // The term can issue no more fencing tokens, so the lease is released for a new term.
            () = term.coordinate() => false,
            end = held.ended() => {
                tracing::info!(sharding = config.name, "this node is no longer the coordinator: {end}");
                false
            }
            () = &mut stop => true,
        };

        if let Some(held) = lease.0.take() {
            // If this fails, the lease expires.
            let _ = held.release().await;
        }
        if is_stopped {
            return;
        }
        sleep(BUSY_INTERVAL).await;
    }
}

/// Releases the coordinator's lease if the sharding child is killed.
struct ReleaseOnDrop(Option<Held>);

impl Drop for ReleaseOnDrop {
    fn drop(&mut self) {
        if let (Some(held), Ok(runtime)) = (self.0.take(), Handle::try_current()) {
            task::spawn_on(&runtime, held.release());
        }
    }
}

/// The arguments with which the coordinator's lease was acquired.
struct TermLease {
    name: String,
    holder: String,
    ttl: Duration,
}

/// One term of a coordinator.
struct Term<'s> {
    shared: &'s Arc<Shared>,
    allocator: Allocator,
    links: BrokenLinks,
    probation: Probation,
    roster: Roster,
    disks: Triage,
    /// When the sharding started on this node.
    started: Instant,
    since: Instant,
    lease: TermLease,
    /// The token of that lease, which numbers the term.
    token: Token,
    /// The number of changes to the assignment in this term.
    changes: u64,
    /// The sessions that have ended.
    over: BTreeSet<Owner>,
    /// The names and tokens of their leases, which are held until the loss is in the assignment.
    taken: Vec<(String, Token)>,
    /// The nodes that are being drained because of a broken link.
    cut_off: BTreeSet<NodeName>,
}

impl Term<'_> {
    /// Runs until no more fencing tokens can be issued in this term.
    async fn coordinate(&mut self) {
        let state = &self.shared.state;

        // The assignment and its revision in the Raft store, if there is one.
        let mut current: Option<(Arc<Table>, Option<u64>)> = None;
        let mut last_logged_error = String::new();

        loop {
            // A failed write leaves `current` empty, so the next round reads what was stored.
            let (table, revision) = match current.take() {
                Some(current) => current,
                None => match self.read().await {
                    Ok(read) => read,
                    Err(error) => {
                        if error != last_logged_error {
                            tracing::info!(
                                sharding = state.config.name,
                                "the coordinator cannot read the assignment yet: {error}"
                            );
                            last_logged_error = error;
                        }
                        sleep(BUSY_INTERVAL).await;
                        continue;
                    }
                },
            };

            self.roster.poll(self.shared).await;

            // `detect_lost` returns `false` while the fate of a silent node is still unknown.
            let mut pause = if self.detect_lost(&table).await {
                IDLE_INTERVAL
            } else {
                BUSY_INTERVAL
            };

            let raft = state.config.raft();
            let disks = raft.map_or(Verdict::Balance, |raft| self.disks.poll(raft));
            let view = self.view(&table, &disks);
            let now = self.since.elapsed();
            let mut changes = self.allocator.decide(now, &table, &view);

            // The state of the nodes' disks can forbid moves that only balance the load.
            changes.retain(|change| change.why != Why::Balance || disks != Verdict::Hold);

            // On a database, a lost range goes to the new session of its previous owner, if there
            // is one.
            self.return_to_owners(&table, &view, &mut changes);

            // While a cluster on volumes starts, the changes are dropped. Otherwise the first node
            // with a session would open all stores, only to hand most of them over.
            if self.is_premature(&table, &view, &changes) {
                current = Some((table, revision));
                pause = BUSY_INTERVAL;
            } else if changes.is_empty() {
                if let Some(next) = self.allocator.poll_timeout(now) {
                    pause = pause.min(next.max(BUSY_INTERVAL));
                }
                current = Some((table, revision));
            } else {
                let Some(token) = self.next_token(&table).await else {
                    return;
                };

                let next = table.changed(&changes, token);
                let written = match &state.config.assignment {
                    Some(key) => key.write(next.encode(), revision).await.map(Some),
                    // Without a Raft store, the broadcast below is the only record of the
                    // assignment.
                    None => Ok(None),
                };
                match written {
                    Ok(revision) => {
                        self.log(&changes);
                        self.broadcast(&next);
                        current = Some((Arc::new(next), revision));
                        pause = BUSY_INTERVAL;
                    }
                    // The stored assignment has changed since it was read, so it is read again at
                    // once.
                    Err(AuthorityError::Conflict) => continue,
                    Err(error) => {
                        tracing::warn!(sharding = state.config.name, %error, "failed to write the assignment; retrying");
                        sleep(BUSY_INTERVAL).await;
                        continue;
                    }
                }
            }

            // A failed write skips this, so a lost node cannot start a session in the meantime.
            self.release_sessions().await;

            // A node can end the pause early, to report a change.
            let _ = timeout(pause, state.nudged.notified()).await;
        }
    }

    /// Returns whether a cluster on volumes is still starting, and should assign no range yet.
    ///
    /// Otherwise the first node with a session would open all stores, only to hand most of them
    /// over.
    fn is_premature(&self, table: &Table, view: &View, changes: &[Change]) -> bool {
        let waited = match table.version() {
            0 => self.since.elapsed(),
            _ => self.started.elapsed(),
        };
        let is_unowned = |change: &Change| matches!(change.why, Why::Free | Why::Lost);
        let is_complete = || {
            let others = self.shared.state.node.members().into_iter();
            view.members().count() > others.filter(|other| other.state == State::Alive).count()
                && Range::all().all(|range| view.primary(range).is_some())
        };
        waited < FIRST_ASSIGNMENT_DELAY_MAX
            && changes.len() == range_count()
            && changes.iter().all(is_unowned)
            && (self.shared.catalog.registry.all().iter()).any(Stores::is_replicated)
            && !is_complete()
    }

    /// Returns the latest assignment, and its revision in the Raft store.
    async fn read(&mut self) -> Result<(Arc<Table>, Option<u64>), String> {
        let Some(key) = &self.shared.state.config.assignment else {
            return Ok((gather(self.shared, &self.holder()).await?, None));
        };
        let Some(stored) = key.read().await.map_err(|error| error.to_string())? else {
            return Ok((Arc::default(), None));
        };
        let table = Table::decode(&stored.value).map_err(|error| error.to_string())?;
        self.shared.adopt(table.clone());
        Ok((Arc::new(table), Some(stored.revision)))
    }

    /// Returns the name under which this coordinator holds the leases of lost nodes.
    fn holder(&self) -> String {
        format!("planner/{}/{}", self.token, self.shared.state.node.id())
    }

    /// Returns a fencing token above those of all earlier changes, or `None` if the term must end.
    async fn next_token(&mut self, table: &Table) -> Option<u64> {
        self.changes += 1;
        if self.changes > fencing::CHANGES_MAX {
            return None;
        }
        let token = match fencing::within_term(self.token, self.changes) {
            Some(token) => token,
            None => {
                let drawn = self.draw_token().await.inspect_err(|error| {
                    let sharding = &self.shared.state.config.name;
                    tracing::warn!(sharding, %error, "failed to acquire a fencing token for the assignment; a new term starts");
                });
                fencing::from_drawn(drawn.ok()?, self.token, self.changes, table.version())
            }
        };
        if token <= table.version() {
            tracing::error!(
                sharding = self.shared.state.config.name,
                "the lease provider grants lower tokens than before, and no range can move until they are higher; check whether it was replaced or restored from a backup"
            );
            return None;
        }
        Some(token)
    }

    /// Acquires a lease token that is higher than those of all earlier changes, and lower than
    /// those of all later terms.
    async fn draw_token(&mut self) -> Result<Token, LeaseError> {
        let config = &self.shared.state.config;
        let TermLease {
            name: lease,
            holder,
            ttl,
        } = &self.lease;
        let name = format!("sharding/{}/tokens", config.name);
        let owner = format!("{}/{}", self.holder(), self.changes);
        let drawn = in_time(config, config.leases.acquire(&name, &owner, *ttl)).await?;
        in_time(config, config.leases.release(&name, &owner, drawn)).await?;
        // If the term still lasts now, the next coordinator draws all its tokens after this one.
        match in_time(config, config.leases.acquire(lease, holder, *ttl)).await? {
            token if token == self.token => Ok(drawn),
            _ => Err(LeaseError::Held),
        }
    }

    /// Tries to acquire the session lease of each silent node that the assignment names. Returns
    /// `false` if the fate of such a node is still unknown.
    async fn detect_lost(&mut self, table: &Table) -> bool {
        let owners = table.owners();
        let mut suspects: BTreeSet<&NodeName> = (owners.iter())
            .filter(|owner| !self.roster.has_confirmed(owner) && !self.over.contains(owner))
            .map(|owner| &owner.node.name)
            .collect();
        self.roster.forget_silent(|name| suspects.contains(name));
        let mut is_resolved = !suspects.iter().any(|node| self.is_returning(node));
        suspects.retain(|node| !self.is_returning(node));
        let config = &self.shared.state.config;
        let holder = &self.holder();
        let attempts = suspects.into_iter().map(|node| async move {
            let lease = lease_name(&config.name, node.as_str());
            let acquire = config.leases.acquire(&lease, holder, config.session);
            let token = in_time(config, acquire).await.ok()?;
            Some((node.clone(), lease, token))
        });
        for attempt in join_all(attempts).await {
            let Some((node, lease, token)) = attempt else {
                is_resolved = false;
                continue;
            };
            self.taken.push((lease, token));
            self.roster.members.remove(&node);
            let sessions = owners.iter().filter(|owner| owner.node.name == node);
            self.over.extend(sessions.map(|owner| (*owner).clone()));
        }
        is_resolved
    }

    fn view(&mut self, table: &Table, disks: &Verdict) -> View {
        // A late reply can come from a session that has ended since.
        let members = self.roster.members.values();
        let members = members.filter(|member| !self.over.contains(&member.owner));
        let mut members: Vec<Member> = members.cloned().collect();
        let is_faulty = |member: &Member| disks.evacuates(member.owner.node.name.as_str());
        // A node with a faulty disk is still better than no owner.
        if members
            .iter()
            .any(|member| member.takes_ranges() && !is_faulty(member))
        {
            for member in members.iter_mut().filter(|member| is_faulty(member)) {
                member.availability = Availability::Draining;
            }
        }
        let now = self.since.elapsed();
        let can_evict = self.shared.state.config.is_on_database();
        let reports = self.roster.broken_links(can_evict);
        self.links.apply(now, &reports, &mut members);
        let cut_off = members.iter().filter(|member| member.has_broken_link);
        let cut_off: BTreeSet<_> = cut_off.map(|one| one.owner.node.name.clone()).collect();
        for node in cut_off.difference(&self.cut_off) {
            tracing::warn!(sharding = self.shared.state.config.name, %node, "moving all ranges off a node, because its link to another node is broken");
        }
        self.cut_off = cut_off;
        self.update_probation(now, table, &members);
        self.probation.apply(now, &mut members);
        View::new(members, self.over.clone())
    }

    fn update_probation(&mut self, now: Duration, table: &Table, members: &[Member]) {
        let state = &self.shared.state;
        let owners = table.owners();
        for owner in &owners {
            let is_later = |member: &Member| {
                member.owner.node.name == owner.node.name && member.owner.session > owner.session
            };
            if self.over.contains(owner) || members.iter().any(is_later) {
                self.probation.lost(now, owner);
            }
        }
        for Member { owner, .. } in members {
            let name = &owner.node.name;
            // A replica has a new name after each start, but usually keeps its IP.
            let machine = || match state.node.member(name.as_str()) {
                Some(member) if state.config.is_on_database() => {
                    member.record.addr.ip().to_string()
                }
                _ => name.to_string(),
            };
            let is_silent = self.roster.is_silent(name);
            self.probation.observe(now, owner, is_silent, machine);
        }
        self.probation.forget(now, |owner| {
            owners.contains(owner) || members.iter().any(|member| member.owner == *owner)
        });
    }

    /// Releases the session leases of lost nodes, so that these nodes can start new sessions.
    async fn release_sessions(&mut self) {
        let config = &self.shared.state.config;
        let holder = self.holder();
        let taken = std::mem::take(&mut self.taken);
        let releases = (taken.iter())
            .map(|(lease, token)| in_time(config, config.leases.release(lease, &holder, *token)));
        for released in join_all(releases).await {
            if released.is_err() {
                tracing::debug!(
                    "failed to release the session lease of a lost node; it will expire"
                );
            }
        }
    }

    /// Sends an assignment to all members. A node that misses it fetches it later.
    fn broadcast(&self, table: &Table) {
        let state = &self.shared.state;
        self.shared.adopt(table.clone());
        let bytes = SharedBytes(table.encode().into());
        let nodes = self.roster.members.values().map(|one| &one.owner.node);
        for node in nodes.filter(|node| node.name != state.name) {
            if let Err(error) = state.control(node).try_tell(Control::Table(bytes.clone())) {
                tracing::debug!(%node, %error, "failed to send the new assignment");
            }
        }
    }

    /// Logs the moves, and emits an event for them.
    fn log(&self, changes: &[Change]) {
        let name = &self.shared.state.config.name;
        let mut moves: BTreeMap<(&'static str, String), usize> = BTreeMap::new();
        for change in changes {
            if let (To::New(owner), why) = (&change.to, change.why)
                && why != Why::Done
            {
                *moves.entry((why.kind(), owner.to_string())).or_default() += 1;
            }
        }
        for ((why, to), count) in moves {
            // Rebalancing is routine, and moves a few ranges at a time.
            if why == Why::Balance.kind() {
                tracing::debug!(sharding = name, why, to, ranges = count, "assigned ranges");
            } else {
                tracing::info!(sharding = name, why, to, ranges = count, "assigned ranges");
            }
            self.shared.state.node.system().emit_event(|| {
                let text = format!("assigned {} to {to}", crate::report::counted_ranges(count));
                SystemEvent::new(format!("sharding/{name}"), "ranges.moved", text).reason(why)
            });
        }
    }
}

/// Limits a request to the lease provider. The coordinator's own lease is renewed in the meantime,
/// so no other node would replace a coordinator that waits for a lost response.
async fn in_time<T>(config: &ShardingConfig, request: LeaseFuture<'_, T>) -> Result<T, LeaseError> {
    let limit = config.session / 2;
    timeout(limit, request).await.unwrap_or_else(|_| {
        let why = format!("no response within {limit:?}");
        Err(LeaseError::Unknown { why })
    })
}

/// Returns the newest assignment that any node has. The previous coordinator may have sent it to
/// only some nodes, so every node that may have a session must respond.
///
/// `holder` is the name under which this coordinator acquires the session lease of a node that does
/// not respond.
async fn gather(shared: &Shared, holder: &str) -> Result<Arc<Table>, String> {
    let state = &shared.state;
    let config = &state.config;

    // Members that are down are asked too, because they may not know that yet.
    let requests = state.node.members().into_iter().map(|member| async move {
        let control = state.control(&member.id);

        // Version 0 is the empty assignment, so every node that has another one sends it.
        let ask = control.ask(|reply| Control::Newer { than: 0, reply });

        // The empty context keeps the ask from inheriting a deadline.
        let ask = ask.context(MessageContext::new());
        if let Ok(encoded) = ask.timeout(GATHER_TIMEOUT).await {
            return Ok(encoded);
        }

        // A node without a session owns nothing, whichever assignment it has. Its lease can be
        // acquired only if it has no session.
        let name = member.id.name.as_str();
        let lease = lease_name(&config.name, name);
        let acquire = config.leases.acquire(&lease, holder, config.session);
        match in_time(config, acquire).await {
            Ok(token) => {
                // The node needs the lease for its next session. If this fails, the lease expires.
                let _ = in_time(config, config.leases.release(&lease, holder, token)).await;
                Ok(None)
            }
            _ => Err(format!(
                "node {name} does not respond, and may have a newer assignment"
            )),
        }
    });

    // `members` does not include this node.
    let mut newest = state.table();
    for response in join_all(requests).await {
        let Some(bytes) = response? else {
            continue;
        };
        let table = Table::decode(&bytes).map_err(|error| error.to_string())?;
        if table.version() > newest.version() {
            newest = Arc::new(table);
        }
    }
    shared.adopt((*newest).clone());
    Ok(newest)
}
