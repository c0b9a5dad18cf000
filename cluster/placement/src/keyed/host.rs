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
    random::{Random, fresh_seed},
    sync::MutexExt,
};
use treewarden_cluster::{
    internal::{DroppedAsk, KeyLocation, Server, Turn, bucket_of, dropped_ask_target, turn_target},
    remote::RemoteMessage,
    singleton::{SingletonCommand, SingletonElection},
};
use treewarden_runtime::{Failure, MetricFamily};
use treewarden_supervisor::TaskContext;

use super::{
    Settings,
    actors::Spawner,
    bucket::{Bucket, CHECK_INTERVAL, ingress_parent},
    orders,
    protocol::{Order, Report, Request, each, forward_target, host_singleton, host_target, only},
    reports,
};

/// How long a host that failed to open a bucket gets no further ones. Each attempt can take a bucket
/// from a working host.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(60);

struct Host<M: RemoteMessage> {
    settings: Arc<Settings>,
    spawner: Spawner<M>,
    state: Mutex<State<M>>,
}

struct State<M: RemoteMessage> {
    revision: u64,
    is_serving: bool,
    /// When a bucket last failed to open.
    failed_at: Option<Instant>,
    buckets: BTreeMap<usize, Arc<Bucket<M>>>,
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
        }),
    });
    let _kills_the_actors = KillOnDrop(host.clone());
    host.publish_metrics();

    let for_server = host.clone();
    let server = Server::new(move |request| for_server.handle(request));
    let _server = server
        .expose(node, &format!("keyed/{name}"), &host_target(name))
        .map_err(|_| format!("this node already runs a `Keyed` with the name {name:?}"))
        .map_err(Failure::msg)?;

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
        Some(KeyLocation {
            actor: bucket.actors.inspected(key),
            predecessors: bucket.predecessors.nodes(),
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
    let mut election = node.singleton_of_tree(&host_singleton(name, &node.id()), config);
    election.ignore_other_candidates();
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
    reports::summarize(&settings);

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
            () = self.close_all() => {}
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
        for bucket in self.stop_serving() {
            bucket.interrupt();
        }

        tokio::select! {
            biased;
            () = self.close_all() => return,
            () = election.lapsed() => {}
        }
        for bucket in self.buckets() {
            bucket.actors.kill_running();
        }
        self.close_all().await;
    }

    fn stop_serving(&self) -> Vec<Arc<Bucket<M>>> {
        self.state.locked().is_serving = false;
        self.buckets()
    }

    fn buckets(&self) -> Vec<Arc<Bucket<M>>> {
        self.state.locked().buckets.values().cloned().collect()
    }

    fn bucket_of(&self, key: &str) -> Option<Arc<Bucket<M>>> {
        self.state.locked().buckets.get(&bucket_of(key)).cloned()
    }

    /// Closes all buckets, and waits until their actors have stopped.
    async fn close_all(&self) {
        let buckets = self.stop_serving();
        buckets.iter().for_each(Bucket::close);
        while !buckets.iter().all(|bucket| bucket.has_ended()) {
            sleep(CHECK_INTERVAL).await;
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
            sleep(pause.max(CHECK_INTERVAL)).await;

            for bucket in self.buckets() {
                bucket.actors.stop_idle(idle_timeout);
                tokio::task::coop::consume_budget().await;
            }
        }
    }

    fn handle(&self, request: Request) {
        match request {
            Request::Order(order, reply) => reply.send(self.execute(&order)),
            Request::WhenStopped {
                bucket,
                revision,
                key,
                stopped,
            } => {
                // A bucket that was opened later is a successor of the asker, and waits for it.
                let bucket = self.state.locked().buckets.get(&bucket).cloned();
                match bucket.filter(|bucket| bucket.opened_at <= revision) {
                    Some(bucket) => bucket.report_stop(key, stopped),
                    None => stopped.send(()),
                }
            }
        }
    }

    fn execute(&self, order: &Order) -> Report {
        let mut state = self.state.locked();
        let is_current = order.revision == Some(state.revision);
        state.revision += 1;
        state.buckets.retain(|_, bucket| !bucket.has_ended());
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
        }
    }

    fn apply(&self, state: &mut State<M>, order: &Order) {
        for (number, bucket) in &state.buckets {
            bucket.predecessors.retain(&order.predecessors);
            if order.open & only(*number) == 0 {
                bucket.close();
            }
        }

        for number in each(order.open) {
            if !state.is_serving || state.buckets.contains_key(&number) {
                continue;
            }
            match Bucket::open(&self.settings, &self.spawner, number, state.revision, order) {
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

    fn publish_metrics(self: &Arc<Self>) {
        let host = Arc::downgrade(self);
        self.settings.node.system().metrics().add(move || {
            let host = host.upgrade()?;
            let buckets = host.buckets();
            let open = buckets.iter().filter(|bucket| bucket.is_open()).count();
            let actors: usize = buckets.iter().map(|bucket| bucket.actors.count()).sum();

            let name = || [("name", host.settings.name.to_string().into())];
            let gauge = |metric, help, value: usize| {
                MetricFamily::gauge(metric, help).sample(name(), value as f64)
            };
            Some(vec![
                gauge(
                    "keyed_actors",
                    "Actors of a keyed set on this node.",
                    actors,
                ),
                gauge(
                    "keyed_buckets",
                    "Buckets of keys on this node, of 128.",
                    open,
                ),
            ])
        });
    }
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
