//! The order in which a leave and a shutdown of the system stop singletons and placed children.

use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};
use treewarden_cluster::remote::RemoteMessage;
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_cluster::{ActorHandle, Node};
use treewarden_placement::singleton::Singleton;
use treewarden_placement::{Kinds, host, singleton, start};
use treewarden_runtime::{Actor, Context, Failure, Reply};
use treewarden_supervisor::{Child, Supervisor};

use super::cluster::{Cluster, Kind, SECOND, Stop};

/// The backlog of each actor. It outlasts the 2 seconds for which a stopping singleton keeps its name.
const JOBS: usize = 20;

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Takes 125 ms, and then tells the peer a notice.
    Job,
    Notice,
    Ping(Reply<()>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/clerk";
    const VERSION: u32 = 1;
}

#[derive(Clone)]
struct Clerk {
    peer: ActorHandle<Msg>,
    /// The number of notices that all clerks have handled.
    notices: Arc<AtomicUsize>,
}

impl Clerk {
    fn new(node: &Node, peer: &str, notices: &Arc<AtomicUsize>) -> Self {
        Self {
            peer: node.groups().named(peer),
            notices: notices.clone(),
        }
    }

    fn child(self, id: &str) -> Child {
        Child::actor(id, move |_| ready(Ok(self.clone())))
    }
}

impl Actor for Clerk {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Job => {
                sleep(SECOND / 8).await;
                // The tests detect a failure by the missing notice.
                let _ = self.peer.tell(Msg::Notice).await;
            }
            Msg::Notice => _ = self.notices.fetch_add(1, Ordering::Relaxed),
            Msg::Ping(reply) => reply.send(()),
        }
        Ok(())
    }
}

/// Three nodes with singletons, each of which has the next one as its peer. The first node holds all.
struct Ring {
    cluster: Cluster,
    size: usize,
    notices: Arc<AtomicUsize>,
}

impl Ring {
    fn new(size: usize) -> Self {
        let mut cluster = Cluster::new(0, 3, Duration::ZERO);
        let notices = Arc::default();
        for machine in 0..3 {
            cluster.start(machine, Kind::Plain);
            cluster.run_for(SECOND);
        }
        for machine in 0..3 {
            let notices = Arc::clone(&notices);
            cluster.on(machine, async move |program| {
                for number in 0..size {
                    let peer = ((number + 1) % size).to_string();
                    let clerk = Clerk::new(&program.node, &peer, &notices);
                    let factory = move |_| ready(Ok(clerk.clone()));
                    let singleton = Singleton::new(&number.to_string(), &program.node, factory);
                    program.tree.start_child(singleton).await.unwrap();
                }
            });
            cluster.run_for(5 * SECOND);
        }
        Self {
            cluster,
            size,
            notices,
        }
    }

    fn send_backlogs(&mut self) {
        let size = self.size;
        self.cluster.on(0, async move |program| {
            for number in 0..size {
                let clerk = program.node.groups().named(&number.to_string());
                assert!(clerk.ask(Msg::Ping).await.is_ok());
                for _ in 0..JOBS {
                    assert!(clerk.tell(Msg::Job).await.is_ok());
                }
            }
        });
    }

    fn count_notices(&mut self) -> usize {
        self.cluster.run_for(SECOND);
        self.notices.load(Ordering::Relaxed)
    }
}

#[derive(Clone, Copy, Debug)]
enum Exit {
    Shutdown,
    Leave,
    Retire,
    ShutdownAfterCancelledLeave,
    ShutdownOfSystem,
}

impl Exit {
    /// Returns how long the exit took.
    async fn run(self, node: Arc<Node>) -> Duration {
        let began = Instant::now();
        match self {
            Self::Shutdown => node.shutdown().await,
            Self::Leave => node.leave().await.unwrap(),
            Self::Retire => _ = node.retire(SECOND).await,
            Self::ShutdownAfterCancelledLeave => {
                timeout(SECOND / 10, node.leave()).await.unwrap_err();
                node.shutdown().await;
            }
            Self::ShutdownOfSystem => node.system().shutdown().await,
        }
        began.elapsed()
    }
}

#[test]
fn singletons_that_tell_each_other_finish_their_backlogs() {
    let exits = [
        Exit::Shutdown,
        Exit::Leave,
        Exit::Retire,
        Exit::ShutdownAfterCancelledLeave,
        Exit::ShutdownOfSystem,
    ];
    for size in [2, 3] {
        for exit in exits {
            let mut ring = Ring::new(size);
            ring.send_backlogs();
            let time = ring.cluster.on(0, |program| exit.run(program.node));

            assert_eq!(ring.count_notices(), size * JOBS, "{exit:?}");
            assert!(time < 5 * SECOND, "{exit:?} of {size}: {time:?}");
        }
    }
}

#[test]
fn idle_singletons_add_little_to_the_time_of_a_leave() {
    let [one, many] = [1, 21].map(|size| {
        let mut cluster = Ring::new(size).cluster;
        cluster.on(0, |program| Exit::Leave.run(program.node))
    });
    assert!(many < one + SECOND, "{one:?}, {many:?}");
}

/// The children that run their actors in a separate root.
#[derive(Clone, Copy, Debug)]
enum Provider {
    Singleton,
    SingletonTree,
    Host,
}

impl Provider {
    /// Returns a child whose clerk has the name `store` once it runs.
    fn child(self, node: &Arc<Node>, clerk: Clerk) -> Child {
        let groups = node.groups();
        let for_singleton = clerk.clone();
        let named = move |id: &str| {
            let groups = groups.clone();
            let clerk = clerk.clone();
            Child::actor(id, move |init| {
                groups.register("store", &init.myself()).unwrap();
                ready(Ok(clerk.clone()))
            })
            .drain(true)
        };

        match self {
            Self::Singleton => {
                Singleton::new("store", node, move |_| ready(Ok(for_singleton.clone()))).into()
            }
            Self::SingletonTree => {
                let tree = move |_| Supervisor::one_for_one("store").child(named("actor"));
                singleton::child("store", node.clone(), SingletonConfig::default(), tree)
            }
            Self::Host => {
                let kinds = Kinds::new().actor::<Msg, ()>("store", move |id, ()| named(id));
                host("host", node.clone(), kinds)
            }
        }
    }
}

/// Starts a provider and a later child with a backlog for it, shuts the system down, and returns the
/// number of notices that have arrived.
fn notices_after_shutdown(provider: Provider, is_store_awaited: bool) -> usize {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    let notices = Arc::default();
    let for_clerks = Arc::clone(&notices);
    cluster.on(0, async move |program| {
        let node = program.node;
        let clerk = Clerk::new(&node, "store", &for_clerks);
        let store = provider.child(&node, clerk.clone());
        program.tree.start_child(store).await.unwrap();
        if let Provider::Host = provider {
            let me = node.id();
            let started = start::<Msg>(&node, &me, "store", "a", &(), SECOND).await;
            started.unwrap();
        }
        if is_store_awaited {
            clerk.peer.ask(Msg::Ping).await.unwrap();
        }

        let worker = program.tree.start_child(clerk.child("worker").drain(true));
        let worker = worker.await.unwrap().actor::<Msg>().unwrap();
        for _ in 0..JOBS {
            assert!(worker.tell(Msg::Job).await.is_ok());
        }
    });

    cluster.stop(0, Stop::System);
    notices.load(Ordering::Relaxed)
}

#[test]
fn shutdown_of_the_system_stops_a_provider_after_later_children() {
    let providers = [Provider::Singleton, Provider::SingletonTree, Provider::Host];
    let notices = providers.map(|provider| notices_after_shutdown(provider, true));
    assert_eq!(notices, [JOBS; 3]);
}

#[test]
fn term_that_begins_in_a_shutdown_of_the_system_serves_later_children() {
    assert_eq!(notices_after_shutdown(Provider::Singleton, false), JOBS);
}
