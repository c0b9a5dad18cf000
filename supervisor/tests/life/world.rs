//! The running tree: random subtrees and two pools, beside a service whose requests must not be
//! lost.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use tokio::runtime::Handle;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::sleep;
use treewarden_base::random::Random;
use treewarden_runtime::{ActorRef, Routing, System};
use treewarden_supervisor::{
    Backoff, Child, PartitionSupervisor, Partitions, Pool, Recycle, Shutdown, Supervisor, Tree,
    Workers,
};

use super::children::{Job, Probes, work, worker};
use super::judge::Facts;
use super::pipeline::Pipeline;
use super::plan::{Kind, Node, Plan};
use super::{SECOND, pick};
use crate::common::jobs::Jobs;

pub(super) const ROOT: &str = "/app";
pub(super) const STORE: &str = "/app/store";
pub(super) const POOL: &str = "/app/pool";
pub(super) const PARTITIONS: &str = "/app/parts";

/// The requests of the service. Each one uses the store for a few seconds.
#[derive(Default)]
pub(super) struct Requests {
    pub(super) accepted: AtomicU32,
    pub(super) completed: AtomicU32,
}

impl Requests {
    /// Makes a request that is complete as soon as the store has it in its queue.
    pub(super) fn note(&self, store: &ActorRef<Job>) {
        store
            .try_tell(Job::Note)
            .unwrap_or_else(|_| panic!("the store takes messages"));
        self.accepted.fetch_add(1, SeqCst);
        self.completed.fetch_add(1, SeqCst);
    }

    pub(super) fn accept(
        self: &Arc<Self>,
        store: ActorRef<Job>,
    ) -> impl Future<Output = ()> + use<> {
        self.accepted.fetch_add(1, SeqCst);
        let requests = self.clone();
        async move {
            for _ in 0..3 {
                sleep(SECOND).await;
                if !work(&store).await {
                    return;
                }
            }
            if store.tell(Job::Note).await.is_ok() {
                requests.completed.fetch_add(1, SeqCst);
            }
        }
    }
}

pub(super) struct World {
    pub(super) tree: Tree,
    pub(super) root: Supervisor,
    pub(super) probes: Arc<Probes>,
    pub(super) pool: Pool,
    pub(super) workers: Workers<Job>,
    pub(super) partitions: Partitions<Job>,
    pub(super) requests: Arc<Requests>,
    pub(super) jobs: Jobs,
    pub(super) pipeline: Pipeline,
    /// Makes the handwritten accept loop take one request.
    pub(super) knock: Arc<Notify>,
    pub(super) clients: mpsc::Sender<()>,
    /// Every child that may exist below the random subtrees, and those subtrees, by path.
    pub(super) nodes: Mutex<BTreeMap<String, Node>>,
    pub(super) facts: Mutex<Facts>,
}

fn index(node: &Node, nodes: &mut BTreeMap<String, Node>) {
    nodes.insert(node.path.clone(), node.clone());
    if let Kind::Subtree(plan) = &node.kind {
        plan.children.iter().for_each(|child| index(child, nodes));
    }
}

fn pool_worker(
    pool: &'static str,
    seed: u64,
    probes: &Arc<Probes>,
) -> impl Fn(usize) -> Child + use<> {
    let probes = probes.clone();
    move |number| Node::new(format!("{pool}/{number}"), Kind::Actor, seed).child(&probes)
}

impl World {
    pub(super) async fn start(random: &mut Random) -> Arc<Self> {
        let probes = Arc::<Probes>::default();
        let requests = Arc::<Requests>::default();
        let knock = Arc::<Notify>::default();
        let (started, tree) = watch::channel(None::<Tree>);

        // The listener precedes the store, so only what the supervisor learns about it stops it first.
        let shared = (tree.clone(), knock.clone(), requests.clone());
        let listener = Child::spawned("listener", move || {
            let (tree, knock, requests) = shared.clone();
            async move {
                loop {
                    knock.notified().await;
                    let tree = tree.borrow().clone().unwrap();
                    tree.spawn_once("request", requests.accept(tree.actor(STORE).unwrap()));
                }
                #[allow(unreachable_code, reason = "it determines the output type")]
                ()
            }
        });
        let (clients, backlog) = mpsc::channel(8);
        let of_server = requests.clone();
        let server = Child::server("server", backlog, move |(), _| {
            of_server.accept(tree.borrow().as_ref().unwrap().actor(STORE).unwrap())
        });
        let mut store = worker(STORE, &Kind::Actor, random, &probes);
        match random.below(4) {
            0 => store = store.recycle(Recycle::new().age(2 * SECOND)),
            1 => store = store.recycle(Recycle::new().messages(2)),
            _ => {}
        }

        let intensity = pick(random, &[0, 100]);
        let pool = Pool::new("pool", 3, pool_worker(POOL, random.next_u64(), &probes))
            .with(|pool| pool.intensity(intensity, SECOND))
            .routing(pick(random, &[Routing::RoundRobin, Routing::LeastLoaded]))
            .drain_for(pick(random, &[SECOND, 30 * SECOND]));
        let make = pool_worker(PARTITIONS, random.next_u64(), &probes);
        let partitions = PartitionSupervisor::new("parts", 3, make);
        let backoff = Backoff::constant(pick(random, &[0, 2]) * SECOND);

        let mut root = Supervisor::one_for_one("app")
            .intensity(u32::MAX, SECOND)
            .child(listener.shutdown(Shutdown::BrutalKill))
            .child(store)
            .child(server)
            .child(Child::from(pool.child()).backoff(backoff))
            .child(Child::from(partitions.child()).backoff(backoff));
        let mut nodes = BTreeMap::new();
        for path in ["/app/left", "/app/right"] {
            let subtree = Kind::Subtree(Plan::random(random, path, true));
            let node = Node::new(path, subtree, random.next_u64());
            root = root.child(node.child(&probes));
            index(&node, &mut nodes);
        }
        let pipeline = Pipeline::default();
        root = root.child(pipeline.supervisor(random));

        let system = System::builder("test")
            .seed(random.next_u64())
            .dispatcher("side", Handle::current())
            .build();
        let tree = root.clone().start(&system).await.unwrap();
        started.send_replace(Some(tree.clone()));
        knock.notify_one();
        Arc::new(World {
            workers: pool.find(&tree).unwrap().register(),
            partitions: partitions.find(&tree).unwrap(),
            tree,
            root,
            probes,
            pool,
            requests,
            jobs: Jobs::default(),
            pipeline,
            knock,
            clients,
            nodes: Mutex::new(nodes),
            facts: Mutex::default(),
        })
    }

    pub(super) fn note(&self, note: impl FnOnce(&mut Facts)) {
        note(&mut self.facts.lock().unwrap());
    }
}
