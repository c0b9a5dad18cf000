//! [`Host`], which opens and closes the buckets of one node as the coordinator orders.
//!
//! A host is the only candidate of a singleton that is named after its node. That election decides
//! when the node may run actors: after it has settled, while it has contact with a majority, and
//! until it leaves.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::time::{Instant, sleep};
use treewarden_base::{
    clock::wall_clock,
    random::{Random, fresh_seed},
    sync::MutexExt,
    task,
};
use treewarden_cluster::{
    internal::{DroppedAsk, KeyLocation, Server, Turn, bucket_of, dropped_ask_target, turn_target},
    remote::RemoteMessage,
    singleton::{SingletonCommand, SingletonElection, Term},
};
use treewarden_runtime::{Failure, Totals};
use treewarden_supervisor::TaskContext;

use super::{
    Settings,
    actors::Spawner,
    bucket::{Bucket, Closing, ingress_parent},
    metrics, orders,
    pace::{Move, Pace},
    protocol::{Order, Report, Request, each, forward_target, host_singleton, host_target, only},
    reports,
};
use crate::handover::{self, Subject};

/// How long a host that failed to open a bucket gets no further ones. Each attempt can take a bucket
/// from a working host.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(60);

/// The least time between two searches for idle actors.
const SWEEP_INTERVAL_MIN: Duration = Duration::from_millis(10);

pub(super) struct Host<M: RemoteMessage> {
    pub(super) settings: Arc<Settings>,
    spawner: Spawner<M>,
    state: Mutex<State<M>>,
}

struct State<M: RemoteMessage> {
    revision: u64,
    is_serving: bool,
    /// When a bucket last failed to open.
    failed_at: Option<Instant>,
    buckets: BTreeMap<usize, Arc<Bucket<M>>>,
    /// The counters of the buckets that have ended.
    ended: BTreeMap<usize, Totals>,
    /// The greatest epoch of a bucket.
    epoch: u64,
    pace: Pace,
}

pub(super) async fn serve<M: RemoteMessage>(
    cx: TaskContext,
    settings: Arc<Settings>,
    spawner: Spawner<M>,
) -> Result<(), Failure> {
    settings.check()?;
    let Settings { name, node, .. } = &*settings;
    let host = Arc::new(Host {
        settings: settings.clone(),
        spawner,
        state: Mutex::new(State {
            // An order for an earlier incarnation of this child must not match.
            revision: fresh_seed() / 2,
            is_serving: false,
            failed_at: None,
            buckets: BTreeMap::new(),
            ended: BTreeMap::new(),
            epoch: 0,
            pace: Pace::default(),
        }),
    });
    let _kills_the_actors = KillOnDrop(host.clone());

    let for_server = host.clone();
    let server = Server::new(move |request| for_server.handle(request));
    let _server = server
        .expose(node, &format!("keyed/{name}"), &host_target(name))
        .map_err(|_| format!("this node already runs a `Keyed` with the name {name:?}"))
        .map_err(Failure::msg)?;

    let _metrics = metrics::publish(&host);

    let for_handovers = host.clone();
    let _handovers = (settings.provider).serve(move |request| for_handovers.route(request))?;

    let for_turns = host.clone();
    let turns = Server::new(move |turn: Turn| match for_turns.bucket_of(&turn.key) {
        Some(bucket) => bucket.actors.queue_turn(turn),
        None => turn.granted.send(()),
    });
    let _turns = turns.expose(node, &format!("keyed/{name}/turns"), &turn_target(name))?;

    let for_drops = host.clone();
    let drops = Server::new(move |DroppedAsk { key, ask }| {
        if let Some(bucket) = for_drops.bucket_of(&key) {
            bucket.actors.abandon(ask);
        }
    });
    let _drops = drops.expose(
        node,
        &format!("keyed/{name}/drops"),
        &dropped_ask_target(name),
    )?;

    let forwarder = orders::forwarder(settings.clone());
    let _forwarder = forwarder.expose(
        node,
        &format!("keyed/{name}/forward"),
        &forward_target(name),
    )?;

    let weak = Arc::downgrade(&host);
    let is_own_key = move |key: &str| {
        let bucket = weak.upgrade().and_then(|host| host.bucket_of(key));
        bucket.is_some_and(|bucket| bucket.actors.is_current(key))
    };
    node.groups().hint_own_key(name, Arc::new(is_own_key));
    let weak = Arc::downgrade(&host);
    let locate_key = move |key: &str| {
        let bucket = weak.upgrade()?.bucket_of(key)?;
        let predecessors = bucket.actors.inheritance.pending();
        Some(KeyLocation {
            actor: bucket.actors.inspected(key),
            predecessors: Vec::from_iter(predecessors.into_iter().map(|one| one.node)),
        })
    };
    node.groups().hint_key_location(name, Arc::new(locate_key));

    // The name of a bucket may still be visible at its previous holder.
    let _name_precedence = node
        .groups()
        .mark_singleton_tree(&ingress_parent(name), Box::new(|_| false));

    // The coordinator checks the role. Here, a missing role would be reported as a vacancy.
    let mut config = settings.config.clone();
    config.role = None;
    let mut election = node.singleton_of_tree(&host_singleton(name, &node.id()), config)?;
    cx.ready();

    tokio::select! {
        biased;
        () = cx.cancelled() => {}
        () = host.follow(&mut election) => {}
        () = host.stop_idle_actors() => {}
        () = reports::run(&settings) => {}
    }

    host.hand_over(&election).await;
    election.resign();
    settings.provider.summarize_log();

    // If the node has stopped, the enclosing tree may still have other work.
    cx.cancelled().await;
    Ok(())
}

impl<M: RemoteMessage> Host<M> {
    /// Serves during each term of this node. Returns when the node has stopped.
    async fn follow(&self, election: &mut SingletonElection) {
        while let Some(command) = election.next().await {
            if let SingletonCommand::Begin(_) = command {
                self.state.locked().is_serving = true;
                let settings = self.settings.clone();
                task::detach(async move { orders::check_version(&settings).await });
                continue;
            }

            if election.is_handing_over() {
                self.hand_over(election).await;
            } else {
                self.interrupt_all(election).await;
            }
            election.stopped();
        }
    }

    /// Closes all buckets, and interrupts their actors if this node loses its majority during that.
    async fn hand_over(&self, election: &SingletonElection) {
        tokio::select! {
            biased;
            () = self.move_all() => {}
            () = election.deposed() => self.interrupt_all(election).await,
        }
    }

    /// Stops all actors after their current messages, because the next holders do not wait for them.
    /// Those that still run when the next holders may start are killed.
    async fn interrupt_all(&self, election: &SingletonElection) {
        tracing::warn!(
            keyed = &*self.settings.name,
            "the actors of this node stop at once, because it was paused or has lost its \
             majority; queued asks wait for another host, and tells become dead letters"
        );
        tokio::select! {
            biased;
            () = self.depose_all() => return,
            () = election.lapsed() => {}
        }
        for bucket in self.buckets() {
            bucket.actors.kill_running();
        }
        self.depose_all().await;
    }

    fn stop_serving(&self) -> Vec<Arc<Bucket<M>>> {
        self.state.locked().is_serving = false;
        self.buckets()
    }

    pub(super) fn buckets(&self) -> Vec<Arc<Bucket<M>>> {
        self.state.locked().buckets.values().cloned().collect()
    }

    fn bucket_of(&self, key: &str) -> Option<Arc<Bucket<M>>> {
        self.state.locked().buckets.get(&bucket_of(key)).cloned()
    }

    /// Closes the buckets one after another, and waits until their actors have stopped.
    async fn move_all(&self) {
        for bucket in self.stop_serving() {
            let admit = || admit_move(&mut self.state.locked().pace, &bucket);
            while let Err(earlier) = admit() {
                earlier.over().await;
            }
            bucket.close(Closing::HostStops);
        }
        self.until_ended().await;
    }

    /// Closes all buckets at once, and waits until their actors have stopped.
    async fn depose_all(&self) {
        for bucket in self.stop_serving() {
            bucket.close(Closing::Deposed);
        }
        self.until_ended().await;
    }

    async fn until_ended(&self) {
        for bucket in self.buckets() {
            bucket.outbox.ended().await;
        }
    }

    /// Never returns.
    async fn stop_idle_actors(&self) {
        let Some(idle_timeout) = self.settings.idle_timeout else {
            return std::future::pending().await;
        };
        let mut random = Random::new(fresh_seed());
        loop {
            // At a fixed rate, each sweep could find an actor busy with its periodic timer.
            let pause = idle_timeout / 4 - random.duration_below(idle_timeout / 8);
            sleep(pause.max(SWEEP_INTERVAL_MIN)).await;

            for bucket in self.buckets() {
                bucket.actors.stop_idle(idle_timeout);
                tokio::task::coop::consume_budget().await;
            }
        }
    }

    fn handle(&self, Request(order, reply): Request) {
        reply.send(order.map(|order| self.execute(&order)).unwrap_or_default());
    }

    /// Passes the request of another host to its bucket.
    fn route(&self, request: handover::Request) {
        let bucket = self.state.locked().buckets.get(&request.seat).cloned();

        // A bucket that was opened later is a successor of the asker, and waits for it.
        let is_meant = |bucket: &Arc<Bucket<M>>| match request.subject {
            Subject::Claim { revision, .. } | Subject::WhenStopped { revision, .. } => {
                bucket.opened_at <= revision
            }
            Subject::Invite(_) | Subject::Batch(..) => true,
        };
        match bucket.filter(is_meant) {
            Some(bucket) => bucket.handle(request),
            None => request.decline(),
        }
    }

    /// Runs `read` on a bucket, with the counters of the earlier ones that had its number.
    pub(super) fn read_bucket<R>(
        &self,
        number: usize,
        read: impl FnOnce(Option<&Arc<Bucket<M>>>, Totals) -> R,
    ) -> R {
        let state = self.state.locked();
        let ended = state.ended.get(&number).copied().unwrap_or_default();
        read(state.buckets.get(&number), ended)
    }

    fn execute(&self, order: &Order) -> Report {
        let mut state = self.state.locked();
        let is_current = order.revision == Some(state.revision);
        state.revision += 1;
        let State { buckets, ended, .. } = &mut *state;
        for (number, bucket) in buckets.extract_if(.., |_, bucket| bucket.outbox.has_ended()) {
            *ended.entry(number).or_default() += bucket.actors.totals();
        }
        if is_current {
            self.apply(&mut state, order);
        }

        let those = |is_meant: fn(&Bucket<M>) -> bool| {
            let buckets = state.buckets.iter().filter(|(_, bucket)| is_meant(bucket));
            buckets.fold(0, |all, (number, _)| all | only(*number))
        };
        let has_failed = state
            .failed_at
            .is_some_and(|at| at.elapsed() < PAUSE_AFTER_FAILURE);
        Report {
            revision: state.revision,
            is_serving: state.is_serving && !has_failed,
            open: those(Bucket::is_open),
            running: those(|_| true),
            in_use: those(|bucket| bucket.actors.count() > 0),
            unclaimed: those(Bucket::is_unclaimed),
            epoch: state.epoch,
        }
    }

    fn apply(&self, state: &mut State<M>, order: &Order) {
        for (number, bucket) in &state.buckets {
            let has = |buckets| buckets & only(*number) != 0;
            let listed = || order.predecessors.iter().filter(|host| has(host.buckets));
            (bucket.actors.inheritance).retain(|node| listed().any(|host| host.node == *node));

            // The coordinator repeats its order for a bucket that stays open.
            if has(order.duplicates) {
                bucket.close(Closing::Duplicate);
            } else if !has(order.open) && admit_move(&mut state.pace, bucket).is_ok() {
                bucket.close(Closing::Reassigned);
            }
        }

        let mut term = None;
        for number in each(order.open) {
            let opened = match state.buckets.get(&number) {
                _ if !state.is_serving => break,
                Some(bucket) if bucket.is_unclaimed() => bucket.reopen(number, state.revision),
                Some(_) => continue,
                None => {
                    let term = *term.get_or_insert_with(|| self.next_term(state, order));
                    let place = (number, state.revision);
                    Bucket::open(&self.settings, &self.spawner, place, order, term)
                }
            };
            match opened {
                Ok(bucket) => drop(state.buckets.insert(number, bucket)),
                Err(error) => {
                    let keyed = &*self.settings.name;
                    tracing::warn!(keyed, %error, "failed to open a bucket of keys");
                    state.failed_at = Some(Instant::now());
                    break;
                }
            }
        }
    }

    /// Begins a term as a singleton does. The coordinator adds the epochs of the predecessors, which
    /// gossip may not have delivered yet.
    fn next_term(&self, state: &mut State<M>, order: &Order) -> Term {
        let agent = self.settings.node.agent().clone();
        let known = state.epoch.max(order.epoch).max(agent.epoch_seen());
        let by_clock = u64::try_from(wall_clock().as_millis()).unwrap_or(u64::MAX);
        let epoch = by_clock.max(known.saturating_add(1));
        state.epoch = epoch;

        // Only a factory with a `Start` can read it.
        if self.settings.provider.has_states {
            task::detach(async move { agent.note_epoch(epoch).await });
        }
        Term { epoch }
    }
}

/// Counts the move of an open bucket, or returns the move that must be over first.
fn admit_move<M: RemoteMessage>(pace: &mut Pace, bucket: &Bucket<M>) -> Result<(), Move> {
    if !bucket.is_open() {
        return Ok(());
    }
    pace.begin(&bucket.outbox, bucket.actors.count())
}

/// Kills the actors if their host is killed.
struct KillOnDrop<M: RemoteMessage>(Arc<Host<M>>);

impl<M: RemoteMessage> Drop for KillOnDrop<M> {
    fn drop(&mut self) {
        for bucket in self.0.stop_serving() {
            bucket.kill();
        }
    }
}
