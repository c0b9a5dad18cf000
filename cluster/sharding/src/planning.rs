//! One node plans for all: it has a lease for that, asks the others how they are, and writes what the [planner](crate::planner) says.
//!
//! Nobody waits for it. If it crashes, another one goes on from what is written; until then everything stays where it is.
//!
//! The assignment lies in the replicated store, if the cluster has one. Otherwise the nodes keep it: the planner tells all of them, and whoever comes after it
//! asks all of them first.
//!
//! That a node has died isn't guessed: the planner takes the lease that the node's session was. It gets it only when the session is over.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::lease::{LeaseError, Token};
use treewarden_cluster::membership::{NodeId, NodeName, State};
use treewarden_cluster::remote::SharedBytes;
use treewarden_leases::hold;
use treewarden_runtime::{MessageContext, Occurrence};

use crate::board::BoardError;
use crate::control::{Control, Status};
use crate::fencing;
use crate::planner::{Member, Planner, Standing, View};
use crate::session::lease_name;
use crate::shared::Shared;
use crate::table::{Change, Owner, Table, To, Why};

/// How long a node has to say how it is.
const ANSWER_MAX: Duration = Duration::from_millis(300);
/// The same for one that gave no answer the last time.
const ANSWER_SOON: Duration = Duration::from_millis(50);
/// Between two looks at all nodes if nothing happens.
const LOOK: Duration = Duration::from_millis(500);
/// While somebody doesn't answer who has something.
const LOOK_SOON: Duration = Duration::from_millis(50);

/// Plans whenever this node has the lease for it, until it's `over`.
pub(crate) async fn run(shared: Arc<Shared>, over: impl Future<Output = ()>) {
    let mut over = pin!(over);
    let space = &shared.space;
    let config = &space.config;
    // If this node dies, the next planner is at work before the session ends for which callers wait.
    let office = config.session - config.session / 4;
    let mut number = 0_u64;
    loop {
        number += 1;
        let name = format!("sharding/{}/planner", config.name);
        let owner = format!("{}/{number}", space.node.id());
        let held = tokio::select! {
            held = hold(config.leases.clone(), name.clone(), owner.clone(), office) => held,
            () = &mut over => return,
        };
        tracing::info!(
            sharding = config.name,
            "this node plans who has which range"
        );
        let mut office = Office {
            shared: &shared,
            planner: Planner::new(config.pace()),
            since: Instant::now(),
            lease: (name, owner, office),
            term: held.token(),
            changes: 0,
            known: BTreeMap::new(),
            over: BTreeSet::new(),
            taken: Vec::new(),
            silent: BTreeSet::new(),
        };
        let is_over = tokio::select! {
            () = office.plan() => false,
            end = held.ended() => {
                tracing::info!(sharding = config.name, "another node may plan now: {end}");
                false
            }
            () = &mut over => true,
        };
        // Whoever waits for it need not wait longer. If it fails, it ends by itself.
        let _ = held.release().await;
        if is_over {
            return;
        }
        sleep(LOOK_SOON).await;
    }
}

/// One time in office.
struct Office<'s> {
    shared: &'s Arc<Shared>,
    planner: Planner,
    since: Instant,
    /// The name, the owner and the TTL of the coordinator's lease.
    lease: (String, String, Duration),
    term: Token,
    changes: u64,
    /// What each node has said last.
    known: BTreeMap<NodeName, Member>,
    /// Sessions that are over.
    over: BTreeSet<Owner>,
    /// Their leases, which this one has until the loss is written.
    taken: Vec<(String, String, Token)>,
    /// Who gave no answer the last time.
    silent: BTreeSet<NodeName>,
}

impl Office<'_> {
    /// Until it has to end: its tokens are used up, or what is stored makes no sense.
    async fn plan(&mut self) {
        let space = &self.shared.space;
        let mut written: Option<(Arc<Table>, Option<u64>)> = None;
        let mut told = String::new();
        loop {
            let (table, revision) = match written.take() {
                Some(written) => written,
                None => match self.read().await {
                    Ok(read) => read,
                    Err(why) => {
                        if why != told {
                            tracing::info!(sharding = space.config.name, "can't plan yet: {why}");
                            told = why;
                        }
                        sleep(LOOK_SOON).await;
                        continue;
                    }
                },
            };
            let all_answer = self.look(&table).await;
            let mut pause = if all_answer { LOOK } else { LOOK_SOON };
            let view = self.view();
            let changes = self.planner.decide(self.since.elapsed(), &table, &view);
            if changes.is_empty() {
                if let Some(next) = self.planner.poll_timeout(self.since.elapsed()) {
                    pause = pause.min(next.max(LOOK_SOON));
                }
                written = Some((table, revision));
            } else {
                let Some(token) = self.next_token(&table).await else {
                    return;
                };
                let next = table.changed(&changes, token);
                let written_as = match &space.config.board {
                    Some(board) => board.write(next.encode(), revision).await.map(Some),
                    None => Ok(None),
                };
                match written_as {
                    Ok(revision) => {
                        self.tell(&changes);
                        self.spread(&next);
                        written = Some((Arc::new(next), revision));
                        pause = LOOK_SOON;
                    }
                    Err(BoardError::Conflict) => continue,
                    Err(error) => {
                        tracing::warn!(sharding = space.config.name, %error, "the assignment was not written");
                        sleep(LOOK_SOON).await;
                        continue;
                    }
                }
            }
            self.give_back().await;
            // Whichever comes first.
            let _ = timeout(pause, space.nudged.notified()).await;
        }
    }

    async fn read(&self) -> Result<(Arc<Table>, Option<u64>), String> {
        let Some(board) = &self.shared.space.config.board else {
            return Ok((self.gather().await?, None));
        };
        let posted = board.read().await.map_err(|error| error.to_string())?;
        let Some(posted) = posted else {
            return Ok((Arc::default(), None));
        };
        let table = Table::decode(&posted.value).map_err(|error| error.to_string())?;
        self.shared.adopt(table.clone());
        Ok((Arc::new(table), Some(posted.revision)))
    }

    /// The newest assignment that a node has. The planner before may have told it to some nodes alone, so each one that may own something has to be heard.
    async fn gather(&self) -> Result<Arc<Table>, String> {
        let space = &self.shared.space;
        let config = &space.config;
        // Also those that are down: they may not know it yet.
        let asked = space.node.members().into_iter().map(|member| async move {
            let control = space.control(&member.id);
            let ask = control.ask(|reply| Control::Newer { than: 0, reply });
            let answer = ask.context(MessageContext::new()).timeout(ANSWER_MAX).await;
            if let Ok(table) = answer {
                return Ok(table);
            }
            // Without a session it does nothing, whatever it has heard.
            let name = member.id.name.as_str();
            let (lease, by) = (lease_name(&config.name, name), self.name());
            match timeout(
                config.session / 2,
                config.leases.acquire(&lease, &by, config.session),
            )
            .await
            {
                Ok(Ok(token)) => {
                    let _ = config.leases.release(&lease, &by, token).await;
                    Ok(None)
                }
                _ => Err(format!(
                    "{name} doesn't answer, and may know a newer assignment"
                )),
            }
        });
        let mut newest = space.table();
        for bytes in join_all(asked).await {
            let Some(bytes) = bytes? else {
                continue;
            };
            let table = Table::decode(&bytes).map_err(|error| error.to_string())?;
            if table.version() > newest.version() {
                newest = Arc::new(table);
            }
        }
        self.shared.adopt((*newest).clone());
        Ok(newest)
    }

    /// As owner of the leases of dead nodes.
    fn name(&self) -> String {
        format!("planner/{}/{}", self.term, self.shared.space.node.id())
    }

    /// Higher than all before, of this time in office and of others. `None`: it has to end.
    async fn next_token(&mut self, table: &Table) -> Option<u64> {
        self.changes += 1;
        if self.changes > fencing::CHANGES_MAX {
            return None;
        }
        let token = match fencing::within_term(self.term, self.changes) {
            Some(token) => token,
            None => {
                let drawn = self.draw_token().await.inspect_err(|error| {
                    let sharding = &self.shared.space.config.name;
                    tracing::warn!(sharding, %error, "failed to acquire a fencing token for the assignment; a new term starts");
                });
                fencing::from_drawn(drawn.ok()?, self.term, self.changes, table.version())
            }
        };
        if token <= table.version() {
            tracing::error!(
                sharding = self.shared.space.config.name,
                "whoever grants leases gives lower tokens than before: was it restored from a backup, or is it another one? Nothing moves until they are higher"
            );
            return None;
        }
        Some(token)
    }

    /// Acquires a lease token that is higher than those of all earlier changes, and lower than
    /// those of all later terms.
    async fn draw_token(&self) -> Result<Token, LeaseError> {
        let config = &self.shared.space.config;
        let (office, holder, ttl) = &self.lease;
        let name = format!("sharding/{}/tokens", config.name);
        let owner = format!("{}/{}", self.name(), self.changes);
        let drawn = config.leases.acquire(&name, &owner, *ttl).await?;
        config.leases.release(&name, &owner, drawn).await?;
        // If the term still lasts now, the next coordinator draws all its tokens after this one.
        match config.leases.acquire(office, holder, *ttl).await? {
            term if term == self.term => Ok(drawn),
            _ => Err(LeaseError::Held),
        }
    }

    /// Asks all nodes how they are, and looks after those that should have something and don't answer. False: there are some.
    async fn look(&mut self, table: &Table) -> bool {
        let space = &self.shared.space;
        let me = space.node.id();
        let members = space.node.members().into_iter();
        let members = members.filter(|member| !matches!(member.state, State::Down(_)));
        let asked = members.map(|member| {
            let (planner, id) = (me.clone(), member.id);
            let within = match self.silent.contains(&id.name) {
                true => ANSWER_SOON,
                false => ANSWER_MAX,
            };
            async move {
                let control = space.control(&id);
                let ask = control.ask(|reply| Control::Status { planner, reply });
                let ask = ask.context(MessageContext::new());
                (id, ask.timeout(within).await.ok())
            }
        });
        let mut answers: Vec<(NodeId, Option<Status>)> = join_all(asked).await;
        space.hear_planner(me.clone());
        answers.push((me, Some(self.shared.status())));
        let mut silent: BTreeSet<NodeName> = self.known.keys().cloned().collect();
        for (id, status) in answers {
            let Some(member) = status.and_then(Status::into_member) else {
                continue;
            };
            silent.remove(&id.name);
            self.known.insert(id.name, member);
        }
        for name in &silent {
            if let Some(member) = self.known.get_mut(name) {
                // It keeps what it has as long as its session lasts, and gets nothing.
                member.standing = Standing::Cordoned;
            }
        }
        let all_over = self.bury(table, &silent).await;
        self.silent = silent;
        all_over
    }

    /// Takes the leases of those whose sessions are over. True: there is nobody left to look after.
    async fn bury(&mut self, table: &Table, silent: &BTreeSet<NodeName>) -> bool {
        let mut suspects: BTreeSet<&Owner> = BTreeSet::new();
        for (_, place) in table.places() {
            suspects.extend(place.owner.iter().chain(&place.from));
        }
        let is_alive = |owner: &&Owner| {
            let known = self.known.get(&owner.node.name);
            let is_known = known.is_some_and(|member| member.owner.session >= owner.session);
            is_known && !silent.contains(&owner.node.name)
        };
        suspects.retain(|owner| !is_alive(owner) && !self.over.contains(*owner));
        let suspects: Vec<Owner> = suspects.into_iter().cloned().collect();
        for name in silent {
            // Whoever has nothing is forgotten without further ado.
            if suspects.iter().all(|owner| owner.node.name != *name) {
                self.known.remove(name);
            }
        }
        let config = &self.shared.space.config;
        let mut all_over = true;
        let mut names = BTreeSet::new();
        for owner in suspects {
            let node = owner.node.name.clone();
            if !names.insert(node.clone()) {
                continue;
            }
            let lease = lease_name(&config.name, node.as_str());
            let by = self.name();
            let acquire = config.leases.acquire(&lease, &by, config.session);
            match timeout(config.session / 2, acquire).await {
                Ok(Ok(token)) => {
                    self.taken.push((lease, by, token));
                    self.known.remove(&node);
                    let of_node = |owner: &&Owner| owner.node.name == node;
                    let places = table.places().map(|(_, place)| place);
                    let all = places.flat_map(|place| place.owner.iter().chain(&place.from));
                    self.over.extend(all.filter(of_node).cloned());
                }
                _ => all_over = false,
            }
        }
        all_over
    }

    fn view(&self) -> View {
        View::new(self.known.values().cloned(), self.over.clone())
    }

    /// Nodes whose loss is written may come back.
    async fn give_back(&mut self) {
        let leases = &self.shared.space.config.leases;
        let giving = self
            .taken
            .iter()
            .map(|(name, owner, token)| leases.release(name, owner, *token));
        for released in join_all(giving).await {
            if let Err(error) = released {
                tracing::debug!(%error, "a node that comes back has to wait for its session");
            }
        }
        self.taken.clear();
    }

    /// Tells everybody at once. Those that don't hear it read it where it lies.
    fn spread(&self, table: &Table) {
        let space = &self.shared.space;
        self.shared.adopt(table.clone());
        let bytes = SharedBytes(table.encode().into());
        for member in self
            .known
            .values()
            .filter(|member| member.owner.node.name != space.name)
        {
            let control = space.control(&member.owner.node);
            if let Err(error) = control.try_tell(Control::Table(bytes.clone())) {
                tracing::debug!(%error, "a node hears later of the new assignment");
            }
        }
    }

    fn tell(&self, changes: &[Change]) {
        let name = &self.shared.space.config.name;
        let mut moves: BTreeMap<(&'static str, String), usize> = BTreeMap::new();
        for change in changes {
            if let (To::New(owner), why) = (&change.to, change.why)
                && why != Why::Done
            {
                *moves.entry((why.kind(), owner.to_string())).or_default() += 1;
            }
        }
        for ((why, to), count) in moves {
            tracing::info!(
                sharding = name,
                why,
                to,
                ranges = count,
                "ranges go to a node"
            );
            self.shared.space.node.system().tell_event(|| {
                let text = format!("{count} ranges go to {to}");
                Occurrence::new(format!("sharding/{name}"), "ranges.moved", text).reason(why)
            });
        }
    }
}
