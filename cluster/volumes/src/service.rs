//! The child of a node: has the copies that the table gives it, makes changes take effect where it leads, and plans if it is its turn.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_consensus::engine::VoterId;
use treewarden_consensus::host::{Stop, create_private_directory};
use treewarden_consensus::{Change, ConsensusError, raft};
use treewarden_leases::hold;
use treewarden_persistence::storage::Files;
use treewarden_persistence::{OpenError, Store, StoreOptions};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Occurrence, Severity};

use crate::group::{LOG_BOUNDS, NotOpened, Replica, Surroundings};
use crate::message::{Greeting, Message};
use crate::peers::NodePeers;
use crate::planner::{Candidate, Planner};
use crate::shared::{Copy, LocalCopies, Shared};
use crate::table::{self, Assignment, Fate, Stage};
use crate::{leadership, maintenance, set_aside};

const LOOK: Duration = Duration::from_millis(300);
const ANSWER_MAX: Duration = Duration::from_secs(1);
/// How long the right to plan lasts if its owner dies.
const OFFICE: Duration = Duration::from_secs(5);
/// How long other copies have to take over from one that ends.
const HAND_OVER_MAX: Duration = Duration::from_secs(1);
/// How long a node waits before it tries again to open a replica.
const REOPEN_PAUSE: Duration = Duration::from_secs(5);

/// Why the replicas of a node stopped although the child was not cancelled.
enum Stopped {
    /// The Raft log may have lost entries or votes.
    LogDamaged(String),
    Failed(Failure),
}

impl Stopped {
    fn failed(error: impl Into<Failure>) -> Self {
        Self::Failed(error.into())
    }
}

pub(crate) async fn run(stop: Stop, shared: Arc<Shared>) -> Result<(), Failure> {
    let mut ended = run_replicas(&stop, &shared).await;
    if let Err(Stopped::LogDamaged(why)) = &ended {
        ended = match replace_log(&shared, why).await {
            Ok(()) => run_replicas(&stop, &shared).await,
            Err(failure) => Err(Stopped::Failed(failure)),
        };
    }
    let ended = ended.map_err(|stopped| match stopped {
        Stopped::LogDamaged(why) => Failure::msg(why),
        Stopped::Failed(failure) => failure,
    });
    *shared.failure.locked() = ended.as_ref().err().map(ToString::to_string);
    ended
}

/// [Sets the replicas aside](set_aside), so that this node starts again under a new ID.
async fn replace_log(shared: &Shared, why: &str) -> Result<(), Failure> {
    let (dir, copies) = (shared.config.dir.clone(), shared.config.copies);
    let what = format!(
        "the Raft log of the volumes in {} is damaged",
        dir.display()
    );
    if copies < 3 {
        return Err(Failure::msg(format!(
            "{what}: {why}. With {copies} replicas per volume, the others are not a majority and \
             cannot rebuild this one. Nothing was changed; restore the directory or the stores \
             from a backup"
        )));
    }
    let moved = tokio::task::spawn_blocking(move || set_aside::move_all(&dir)).await?;
    let moved = moved.map_err(|error| {
        Failure::msg(format!("{what}: {why}. Failed to move it aside: {error}"))
    })?;
    let text = format!(
        "{what}: {why}. The replicas of this node were moved to {}, and are being rebuilt from \
         the other nodes",
        moved.display()
    );
    tracing::error!("{text}");
    shared.totals.damaged_logs.fetch_add(1, Ordering::Relaxed);
    let event = Occurrence::new(shared.path(), "volume.log_damaged", text);
    let system = shared.node.system();
    system.tell_event(|| event.severity(Severity::Warn));
    Ok(())
}

async fn open_log(dir: &Path) -> Result<Store, Stopped> {
    let checked = dir.to_owned();
    let is_missing = tokio::task::spawn_blocking(move || {
        create_private_directory(&checked)?;
        set_aside::is_log_missing(&checked)
    });
    let is_missing = is_missing
        .await
        .map_err(Stopped::failed)?
        .map_err(|error| {
            Stopped::Failed(Failure::msg(format!(
                "failed to open the directory {}: {error}",
                dir.display()
            )))
        })?;
    if is_missing {
        return Err(Stopped::LogDamaged("all its files are missing".into()));
    }
    let files = Files::at(dir.join(set_aside::LOG));
    let store = StoreOptions::new().internal().open(files).await;
    store.map_err(|error| match error {
        // The remedy in the error is for ordinary stores, and would be unsafe for a Raft log.
        OpenError::Damaged(damage) => Stopped::LogDamaged(damage.to_string()),
        error => Stopped::failed(error),
    })
}

async fn run_replicas(stop: &Stop, shared: &Arc<Shared>) -> Result<(), Stopped> {
    let store = open_log(&shared.config.dir).await?;
    let place = Arc::new(LocalCopies {
        // A new log has a new ID.
        id: store.id().0 as u64,
        store: store.clone(),
        copies: Default::default(),
        unopened: Default::default(),
        is_current: Default::default(),
    });
    let answerer = stop.cx.system().spawn(Answerer(shared.clone()));
    if let Err(error) = shared.node.expose(&shared.target(), &answerer) {
        answerer.stop();
        store.close().await.map_err(Stopped::failed)?;
        return Err(Stopped::failed(error));
    }
    shared.set_place(Some(place.clone()));
    let answering = Answering(shared.clone(), answerer);
    stop.cx.ready();
    let ended = tokio::select! {
        ended = follow(stop, shared, &place) => ended,
        () = tend(shared.clone(), place.clone()) => Ok(()),
        () = plan(shared.clone()) => Ok(()),
        never = maintenance::run(shared.clone(), place.clone()) => match never {},
        never = leadership::run(shared, &place) => match never {},
    };
    let copies: Vec<Copy> = place.copies.locked().values().cloned().collect();
    if !stop.is_killed() {
        // The replicas stay reachable, because their votes may be needed.
        let mut handing_over = Vec::new();
        for copy in &copies {
            handing_over.push(copy.replica.hand_over(HAND_OVER_MAX));
        }
        join_all(handing_over).await;
    }
    drop(answering);
    let mut closing = Vec::new();
    for copy in &copies {
        closing.push(copy.replica.close());
    }
    join_all(closing).await;
    let closed = store.close().await;
    ended.and(closed.map_err(Stopped::failed))
}

/// Takes back what others could ask.
struct Answering(Arc<Shared>, ActorRef<Message>);

impl Drop for Answering {
    fn drop(&mut self) {
        self.0.node.withdraw(&self.0.target());
        self.0.set_place(None);
        self.1.stop();
    }
}

/// Follows the assignment table, and opens and closes replicas accordingly.
///
/// It only stops between two adjustments, so no replica is left half opened or half closed.
async fn follow(stop: &Stop, shared: &Arc<Shared>, place: &LocalCopies) -> Result<(), Stopped> {
    let name = &shared.config.name;
    let mut watch = shared.config.consensus.watch(&table::prefix(name));
    let mut is_current = false;
    loop {
        let has_unopened = !place.unopened.locked().is_empty();
        let change = tokio::select! {
            biased;
            () = stop.requested() => return Ok(()),
            change = watch.next() => change,
            () = sleep(REOPEN_PAUSE), if has_unopened => Change::Current,
        };
        match change {
            Change::Put(entry) => {
                if let Some(volume) = table::volume_of(name, &entry.key) {
                    let assignment = Assignment::decode(&entry.value).map_err(Stopped::failed)?;
                    let known = (assignment, entry.revision);
                    shared
                        .table
                        .send_modify(|table| drop(table.insert(volume, known)));
                }
            }
            Change::Deleted { key, .. } => {
                if let Some(volume) = table::volume_of(name, &key) {
                    shared
                        .table
                        .send_modify(|table| drop(table.remove(&volume)));
                }
            }
            Change::Current => is_current = true,
            // Everything goes on as it is.
            _ => {}
        }
        if is_current {
            adjust(shared, place).await?;
            place.is_current.store(true, Ordering::Release);
            *shared.failure.locked() = None;
        }
    }
}

fn journal(volume: u16, group: u64) -> String {
    format!("volume/{}", set_aside::replica_name(volume, group))
}

fn folder(dir: &Path, volume: u16, group: u64) -> PathBuf {
    let name = set_aside::replica_name(volume, group);
    dir.join(set_aside::FILES).join(name)
}

/// The volume, and which one of that number.
fn copy_of(journal: &str) -> Option<(u16, u64)> {
    set_aside::parse_replica_name(journal.strip_prefix("volume/")?)
}

/// The copies that have something on this disk.
fn found(place: &LocalCopies) -> Vec<(u16, u64)> {
    let mut found = Vec::new();
    for name in place.store.journals("volume/") {
        let journal = place.store.journal(name.clone());
        if journal.first_sequence() <= journal.last_sequence() {
            found.extend(copy_of(&name));
        }
    }
    found
}

/// Opens what this node is to have, and gives up what others have. An error: the table was lost, or the log is damaged.
async fn adjust(shared: &Arc<Shared>, place: &LocalCopies) -> Result<(), Stopped> {
    let table = shared.table.borrow().clone();
    let mut removed = Vec::new();
    for (volume, group) in found(place) {
        let known = table.get(&volume).map(|(known, _)| known);
        match table::fate(known, group, place.id) {
            Fate::Used | Fate::Kept => {}
            Fate::Removed => removed.push((volume, group)),
            Fate::Unknown => {
                return Err(Stopped::Failed(Failure::msg(format!(
                    "the replicated store knows nothing of volume {volume}, of which this node has a copy: was that store begun anew? Nothing was removed. \
                     Bring its old voters back, or give the volumes an empty folder to begin anew as well"
                ))));
            }
        }
    }
    let mine = table
        .into_iter()
        .filter(|(_, (known, _))| known.has(place.id));
    let mine: BTreeSet<(u16, u64)> = mine
        .map(|(volume, (known, _))| (volume, known.group))
        .collect();
    let open: Vec<(u16, Copy)> = {
        let mut copies = place.copies.locked();
        let gone = copies.extract_if(.., |volume, copy| !mine.contains(&(*volume, copy.group)));
        gone.collect()
    };
    for (_, copy) in open {
        copy.replica.close().await;
    }
    for (volume, group) in removed {
        if let Err(error) = remove(shared, place, volume, group).await {
            tracing::warn!(volume, %error, "a copy that others have now is still on this disk");
        }
    }
    let mut unopened = BTreeMap::new();
    for (volume, group) in mine {
        if place.copies.locked().contains_key(&volume) {
            continue;
        }
        let surroundings = Surroundings {
            me: place.id,
            group,
            peers: Arc::new(NodePeers::new(shared, volume, place.id)),
            timing: shared.config.timing,
            rate: shared.config.rate,
            bounds: LOG_BOUNDS,
            build: raft::build_on_tokio,
            is_inline: false,
        };
        let files = Files::at(folder(&shared.config.dir, volume, group)).unreserved();
        let log = place.store.journal(journal(volume, group));
        match Replica::open(surroundings, log, Box::new(files)).await {
            Ok(replica) => drop(
                place
                    .copies
                    .locked()
                    .insert(volume, Copy { group, replica }),
            ),
            Err(NotOpened::LogDamaged(why)) => return Err(Stopped::LogDamaged(why)),
            Err(error) => {
                let error = error.to_string();
                if place.unopened.locked().get(&volume) != Some(&error) {
                    tracing::error!(volume, error, "failed to open a volume replica; retrying");
                }
                unopened.insert(volume, error);
            }
        }
    }
    *place.unopened.locked() = unopened;
    Ok(())
}

/// The steps last: as long as they are there, it is tried again.
async fn remove(
    shared: &Shared,
    place: &LocalCopies,
    volume: u16,
    group: u64,
) -> Result<(), Failure> {
    let folder = folder(&shared.config.dir, volume, group);
    let removed = tokio::task::spawn_blocking(move || std::fs::remove_dir_all(folder)).await?;
    match removed {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let journal = place.store.journal(journal(volume, group));
    journal.delete_to(journal.last_sequence()).await?;
    Ok(())
}

/// Has what was planned take effect, for the volumes that a copy here leads or founds.
async fn tend(shared: Arc<Shared>, place: Arc<LocalCopies>) {
    let mut tending = Vec::new();
    for volume in 0..shared.config.volumes {
        let table = shared.table.subscribe();
        let (shared, place) = (shared.clone(), place.clone());
        let attempt = move |known| complete(shared.clone(), place.clone(), volume, known);
        tending.push(tend_one(table, volume, attempt));
    }
    join_all(tending).await;
}

/// Makes attempts for as long as a volume is not settled. One for a plan that was given up is cancelled.
async fn tend_one<F: Future<Output = ()>>(
    mut table: watch::Receiver<BTreeMap<u16, (Assignment, u64)>>,
    volume: u16,
    attempt: impl Fn((Assignment, u64)) -> F,
) {
    loop {
        let known = table.borrow().get(&volume).cloned();
        let attempts = async {
            match &known {
                Some(known) if known.0.stage != Stage::Settled => loop {
                    attempt(known.clone()).await;
                    sleep(LOOK).await;
                },
                _ => std::future::pending().await,
            }
        };
        let changes = async {
            let changed = table.wait_for(|table| table.get(&volume) != known.as_ref());
            changed.await.is_ok()
        };
        let goes_on = tokio::select! {
            biased;
            goes_on = changes => goes_on,
            goes_on = attempts => goes_on,
        };
        if !goes_on {
            return;
        }
    }
}

async fn complete(
    shared: Arc<Shared>,
    place: Arc<LocalCopies>,
    volume: u16,
    (known, revision): (Assignment, u64),
) {
    let copy = place.copies.locked().get(&volume).cloned();
    // That of an earlier group of this number may still be open.
    let Some(Copy { replica, .. }) = copy.filter(|copy| copy.group == known.group) else {
        return;
    };
    let done = match known.stage {
        Stage::New if known.copies.keys().next() == Some(&place.id) => {
            replica.found(&known.copies).await.map(|()| true)
        }
        Stage::Changing if replica.leads() => replica.arrange(&known.copies).await,
        _ => Ok(false),
    };
    match done {
        Ok(true) => {
            let written = write(&shared, volume, &known.settled(), Some(revision)).await;
            if let Err(error) = written {
                tracing::debug!(volume, %error, "that a volume has its copies is written later");
            }
        }
        Ok(false) => {}
        Err(error) => tracing::debug!(volume, %error, "its copies change later"),
    }
}

async fn write(
    shared: &Shared,
    volume: u16,
    assignment: &Assignment,
    revision: Option<u64>,
) -> Result<u64, ConsensusError> {
    let key = table::key(&shared.config.name, volume);
    let consensus = &shared.config.consensus;
    consensus.put_if(&key, assignment.encode(), revision).await
}

/// Plans whenever this node has the lease for it.
async fn plan(shared: Arc<Shared>) {
    let config = &shared.config;
    let leases = config.consensus.leases();
    let name = format!("volumes/{}/planner", config.name);
    loop {
        let owner = format!("{}/{:x}", shared.node.id(), fresh_seed());
        let held = hold(leases.clone(), name.clone(), owner, OFFICE).await;
        let begun = Instant::now();
        let mut planner = Planner::new(config.volumes, config.copies, config.replace_after);
        let planning = async {
            loop {
                sleep(LOOK).await;
                if shared.greeting().is_none() {
                    continue;
                }
                let nodes = candidates(shared.clone()).await;
                let known = shared.table.borrow().clone();
                let table = known
                    .iter()
                    .map(|(volume, (known, _))| (*volume, known.clone()));
                let table = table.collect();
                let changes = planner.plan(begun.elapsed(), &nodes, &table, || fresh_seed() | 1);
                for (volume, next) in changes {
                    let revision = known.get(&volume).map(|(_, revision)| *revision);
                    tracing::info!(volume, copies = ?next.copies.values(), "a volume gets other copies");
                    if let Err(error) = write(&shared, volume, &next, revision).await {
                        tracing::debug!(volume, %error, "it is planned again");
                    }
                }
                // What was written comes back through the watch.
                sleep(LOOK).await;
            }
        };
        tokio::select! {
            () = planning => {}
            _ = held.ended() => {}
        }
        // If it fails, it ends by itself.
        let _ = held.release().await;
    }
}

async fn greet(shared: Arc<Shared>, node: NodeId) -> (String, Option<Greeting>) {
    let remote = shared.remote_to(&node);
    let ask = remote.ask(|reply| Message::Greet { reply });
    (node.name.to_string(), ask.timeout(ANSWER_MAX).await.ok())
}

/// The nodes that answer, with this one.
async fn candidates(shared: Arc<Shared>) -> Vec<Candidate> {
    let me = shared.node.id();
    let mut asked = Vec::new();
    for member in shared.node.members() {
        if member.state == State::Alive && member.id != me {
            asked.push(greet(shared.clone(), member.id));
        }
    }
    let mut heard = join_all(asked).await;
    heard.push((me.name.to_string(), shared.greeting()));
    let candidate = |(node, greeting): (String, Option<Greeting>)| {
        let greeting = greeting?;
        Some(Candidate {
            id: greeting.id,
            node,
            zone: greeting.zone,
            standing: greeting.standing,
            leads: greeting.leads,
        })
    };
    heard.into_iter().filter_map(candidate).collect()
}

/// Answers other nodes.
struct Answerer(Arc<Shared>);

impl Actor for Answerer {
    type Msg = Message;
    type Error = Infallible;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Infallible> {
        let shared = self.0.clone();
        match message {
            Message::Greet { reply } => {
                if let Some(greeting) = shared.greeting() {
                    reply.send(greeting);
                }
            }
            Message::Peer {
                volume,
                from,
                to,
                request,
                reply,
            } => {
                let place = shared.place().filter(|place| place.id == to);
                let copy = place.and_then(|place| place.copies.locked().get(&volume).cloned());
                let Some(Copy { replica, .. }) = copy else {
                    reply.send(None);
                    return Ok(());
                };
                tokio::spawn(async move {
                    let answer = replica.receive(VoterId(from), &request).await;
                    reply.send(Some(answer.into()));
                });
            }
            Message::Call {
                volume,
                call,
                reply,
            } => {
                tokio::spawn(async move { reply.send(shared.serve(volume, call).await) });
            }
            Message::Report { reply } => {
                tokio::spawn(async move { reply.send(shared.statuses().await) });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_attempt_that_hangs_gives_way_to_the_next_plan_for_its_volume_alone() {
        let table = watch::Sender::new(BTreeMap::new());
        let plan = |volume: u16, stage, revision: u64| {
            let known = Assignment {
                group: 7,
                copies: BTreeMap::new(),
                leaving: BTreeMap::new(),
                stage,
            };
            table.send_modify(|table| drop(table.insert(volume, (known, revision))));
            sleep(10 * LOOK)
        };
        let attempts = RefCell::new(Vec::new());
        let hangs = |(_, revision): (Assignment, u64)| {
            attempts.borrow_mut().push(revision);
            std::future::pending()
        };
        let tending = join_all([0, 1].map(|volume| tend_one(table.subscribe(), volume, hangs)));
        let planning = async {
            plan(0, Stage::Changing, 1).await;
            plan(1, Stage::Changing, 2).await;
            plan(0, Stage::Changing, 3).await;
            plan(0, Stage::Settled, 4).await;
        };
        tokio::select! {
            _ = tending => unreachable!("the table is still there"),
            () = planning => {}
        }
        assert_eq!(*attempts.borrow(), [1, 2, 3]);
    }
}
