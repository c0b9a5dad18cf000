//! The program of a simulated node, with the default settings.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::groups::ClusterGroups;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_cluster::singleton::SingletonConfig;
use treewarden_cluster::{Node, NodeConfig};
use treewarden_placement::singleton;
use treewarden_runtime::{Actor, Context, ExitReason, Failure, Reply, System};
use treewarden_supervisor::{Backoff, Child, Shutdown, Supervisor, Tree};

use super::process::now;

/// The name of the singleton, and the cluster-wide name of its actor.
pub(super) const LEADER: &str = "leader";
/// The group of all workers, and the name under which each node exposes its own.
pub(super) const WORKERS: &str = "workers";

/// One run of the singleton's actor.
#[derive(Clone, Debug)]
pub(super) struct Term {
    pub(super) machine: usize,
    pub(super) started_at: Duration,
    /// When the cleanup finished, or the actor or its process was killed.
    pub(super) ended_at: Option<Duration>,
    pub(super) has_name: bool,
    pub(super) is_stopping: bool,
    pub(super) has_cleaned_up: bool,
    /// Whether a fault keeps this holder from stopping within the margin.
    pub(super) may_overlap: bool,
}

/// What the programs of one run share with the test.
#[derive(Debug, Default)]
pub(super) struct Journal {
    /// How long the singleton's actor takes to stop.
    pub(super) cleanup: Duration,
    pub(super) terms: Mutex<Vec<Term>>,
    /// The machines on which the singleton's actor fails to start.
    pub(super) failing: Mutex<Vec<usize>>,
    /// The number of `Job::Count` messages that workers have handled.
    pub(super) counted: AtomicU64,
    /// Whether the trees give up as by default, instead of never.
    pub(super) has_default_intensity: AtomicBool,
}

/// Asks the singleton for the index of its term.
#[derive(Serialize, Deserialize)]
pub(super) struct WhichTerm(pub(super) Reply<usize>);

impl RemoteMessage for WhichTerm {
    const NAME: &'static str = "test/which-term";
    const VERSION: u32 = 1;
}

#[derive(Clone)]
struct Leader {
    machine: usize,
    groups: ClusterGroups,
    journal: Arc<Journal>,
    /// `None` until the actor has started.
    term: Option<usize>,
}

impl Actor for Leader {
    type Msg = WhichTerm;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        if self.journal.failing.locked().contains(&self.machine) {
            return Err(Failure::msg("no such file"));
        }

        let mut terms = self.journal.terms.locked();
        self.term = Some(terms.len());
        terms.push(Term {
            machine: self.machine,
            started_at: now(),
            ended_at: None,
            has_name: self.groups.register(LEADER, &cx.myself()).is_ok(),
            is_stopping: false,
            has_cleaned_up: false,
            may_overlap: false,
        });
        Ok(())
    }

    async fn handle(&mut self, request: WhichTerm, _: &mut Context<Self>) -> Result<(), Failure> {
        request.0.send(self.term.unwrap());
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        let Some(term) = self.term else {
            return;
        };
        self.journal.terms.locked()[term].is_stopping = true;
        sleep(self.journal.cleanup).await;
        let mut terms = self.journal.terms.locked();
        terms[term].ended_at = Some(now());
        terms[term].has_cleaned_up = true;
    }
}

impl Drop for Leader {
    fn drop(&mut self) {
        if let Some(term) = self.term {
            self.journal.terms.locked()[term]
                .ended_at
                .get_or_insert(now());
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Job {
    Sleep(Duration),
    Count,
}

impl RemoteMessage for Job {
    const NAME: &'static str = "test/job";
    const VERSION: u32 = 1;
}

pub(super) struct Worker(pub(super) Arc<Journal>);

impl Actor for Worker {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        match job {
            Job::Sleep(time) => sleep(time).await,
            Job::Count => {
                self.0.counted.fetch_add(1, Ordering::Relaxed);
            }
        }
        Ok(())
    }
}

/// The handles of a running program.
#[derive(Clone)]
pub(super) struct Program {
    pub(super) node: Arc<Node>,
    pub(super) tree: Tree,
    pub(super) journal: Arc<Journal>,
    machine: usize,
}

impl Program {
    /// Starts the program without the singleton.
    pub(super) async fn start(machine: usize, config: NodeConfig, journal: Arc<Journal>) -> Self {
        let system = System::new("test");
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let mut tree = Supervisor::one_for_one("app");
        if !journal.has_default_intensity.load(Ordering::Relaxed) {
            tree = tree.intensity(u32::MAX, Duration::from_secs(1));
        }
        let tree = tree.start(&system).await.unwrap();

        let worker = system.spawn(Worker(journal.clone()));
        node.expose(WORKERS, &worker).unwrap();
        node.groups().join(WORKERS, &worker).unwrap();
        Self {
            node,
            tree,
            journal,
            machine,
        }
    }

    pub(super) async fn add_singleton(self) {
        let leader = Leader {
            machine: self.machine,
            groups: self.node.groups(),
            journal: self.journal,
            term: None,
        };
        let child = singleton::child(LEADER, self.node, SingletonConfig::default(), move |_| {
            let leader = leader.clone();
            let actor = Child::actor("actor", move |_| std::future::ready(Ok(leader.clone())));
            let actor = actor.shutdown(Shutdown::Timeout(Duration::from_secs(30)));
            Supervisor::one_for_one(LEADER).child(actor)
        });
        let backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(10));
        self.tree.start_child(child.backoff(backoff)).await.unwrap();
    }

    /// Makes the metadata as large as the node permits.
    pub(super) async fn fill_metadata(self) {
        let agent = self.node.agent();
        let zone = agent.change_metadata(|metadata| metadata.zone = "z".repeat(255));
        zone.await.unwrap();
        let mut note = "n".repeat(255);
        while self.node.cordon(&note).await.is_err() {
            note.pop();
        }
    }

    /// Calls the singleton by its name. Returns `None` if the name is not found.
    pub(super) async fn call_singleton(self) -> Option<Result<usize, RemoteAskError>> {
        let address = self.node.groups().whereis(LEADER)?.address;
        let leader = self.node.remote(&address.node, &address.target);
        Some(leader.ask(WhichTerm).timeout(Duration::from_secs(30)).await)
    }
}
