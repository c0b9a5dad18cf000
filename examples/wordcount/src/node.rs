//! One node of the word count: its supervision tree.
//!
//! ```text
//! node (one_for_one)
//! ├─ workers (one_for_one): worker-1, worker-2, ...
//! ├─ foreman
//! ├─ consensus: votes about who may coordinate, with `--lease raft`
//! └─ coordinator: works while this node is the one whose turn it is
//! ```
//!
//! The coordinator is an ordinary child. When it crashes or its node dies, a successor on this or
//! another node resumes from the nodes' archives.

use std::{pin::Pin, sync::Arc, time::Duration};

use tokio::sync::{mpsc, oneshot};
use treewarden::{
    cluster::{
        Node, NodeConfig,
        node::{Key, Preset},
        singleton::{SingletonCommand, SingletonConfig},
        transport::{Credentials, Gate},
    },
    lease::Lease,
    runtime::{Failure, System},
    supervisor::{Child, Supervisor, Tree},
};

use super::{
    archive::SharedArchive,
    coordinator::{self, Outcome},
    crew::Crew,
    messages::{FOREMAN, WorkerMsg, worker_name},
    neighbours::{self, Listener},
    protocol::{Control, Event, EventSink, Job, Settings},
    worker::{Foreman, Worker},
};

/// The cluster name for every run. Each run's keys isolate it from other runs.
pub(super) const CLUSTER: &str = "wordcount";

/// Maximum total worker crashes within [`CRASH_PERIOD`] before the node fails. Injected crashes
/// must stay below this limit.
const CRASHES_MAX: u32 = 100;

/// Capacity of the coordinator's queue of membership changes.
const PEERS_WAITING_MAX: usize = 64;

/// See [`CRASHES_MAX`].
const CRASH_PERIOD: Duration = Duration::from_secs(10);

/// How long a successor waits after the previous coordinator's node is declared down. It is short
/// because two concurrent coordinators only waste work.
const MARGIN: Duration = Duration::from_secs(1);

/// The name of the singleton.
const COORDINATOR: &str = "coordinator";

/// Starts a node's workers and foreman, and returns their tree and crew.
///
/// # Errors
///
/// Fails if a child does not start. Nothing is left running.
pub async fn start(
    system: &System,
    workers: u32,
    pace: Duration,
    events: &EventSink,
) -> Result<(Tree, Crew), Failure> {
    let archive = SharedArchive::default();
    let children = (1..=workers).map(|number| {
        let worker = (archive.clone(), pace);
        self::worker(number, worker, events.clone())
    });
    let tree = Supervisor::one_for_one("node")
        .child(
            Supervisor::one_for_one("workers")
                .intensity(CRASHES_MAX, CRASH_PERIOD)
                .children(children),
        )
        .child(Child::actor(FOREMAN, {
            let archive = archive.clone();
            move |_init| {
                let foreman = Foreman::new(workers, archive.clone());
                async { Ok(foreman) }
            }
        }))
        .start(system)
        .await?;
    let worker = |number| tree.actor(&format!("workers/{}", worker_name(number)));
    let crew = Crew::Here {
        foreman: tree.actor(FOREMAN)?,
        workers: (1..=workers).map(worker).collect::<Result<_, _>>()?,
    };
    Ok((tree, crew))
}

fn worker(number: u32, (archive, pace): (SharedArchive, Duration), events: EventSink) -> Child {
    Child::actor(worker_name(number), move |init| {
        if let Some(reason) = init.last_exit() {
            events(Event::Restarted {
                worker: worker_name(number),
                incarnation: init.incarnation(),
                reason: reason.to_string(),
            });
        }
        let worker = Worker::new(archive.clone(), pace);
        async { Ok(worker) }
    })
}

/// The dependencies of a coordinator. Cloning is cheap, except for the list of files.
#[derive(Clone)]
struct Coordination {
    node: Arc<Node>,
    home: Crew,
    job: Job,
    /// Whether this node bootstraps the cluster, in which case no older node can exist.
    founds: bool,
    /// The name and backend of the coordinator's lease, if one is required.
    lease: Option<(String, Arc<dyn Lease>)>,
    events: EventSink,
}

impl Coordination {
    /// Runs a coordinator whenever this node holds the singleton, until the node stops.
    async fn run(self) -> Result<(), Failure> {
        type Term = Pin<Box<dyn Future<Output = Result<Outcome, Failure>> + Send>>;

        let mut config = SingletonConfig::new(MARGIN);
        if self.founds {
            config.settling = Duration::ZERO;
        }
        let config = match &self.lease {
            Some((name, lease)) => config.exclusive(lease.clone()).lease_name(name.as_str()),
            None => config,
        };
        let mut election = self.node.singleton(COORDINATOR, config);
        let mut term: Option<Term> = None;
        loop {
            let ended = async {
                match &mut term {
                    Some(term) => term.await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                command = election.next() => match command {
                    Some(SingletonCommand::Begin(at)) => term = Some(Box::pin(self.clone().coordinate(at.epoch))),
                    Some(SingletonCommand::Stop) => {
                        term = None;
                        election.stopped();
                    }
                    None => return Ok(()),
                },
                ended = ended => {
                    term = None;
                    if let Err(failure) = ended {
                        (self.events)(Event::Failed(format!("{failure:#}")));
                        return Err(failure);
                    }
                }
            }
        }
    }

    /// Runs one coordinator term.
    async fn coordinate(self, epoch: u64) -> Result<Outcome, Failure> {
        let (peers, heard) = mpsc::channel(PEERS_WAITING_MAX);
        let listener = Listener::Coordinator {
            peers: &peers,
            home: &self.home,
        };
        let membership = self.node.events();
        tokio::select! {
            ended = coordinator::run(self.job, epoch, heard, self.events) => ended,
            () = neighbours::watch(&self.node, membership, listener) => {
                Err(Failure::msg("its membership ended"))
            }
        }
    }
}

fn coordinator(coordination: Coordination) -> Child {
    Child::task(COORDINATOR, move |cx| {
        let coordination = coordination.clone();
        async move {
            cx.ready();
            tokio::select! {
                ended = coordination.run() => ended,
                () = cx.cancelled() => Ok(()),
            }
        }
    })
}

/// Runs a node and applies `controls`, until `stop` resolves or its sender is dropped.
///
/// # Errors
///
/// Fails if the node cannot be started, or if its tree stops unexpectedly.
pub async fn run(
    settings: Settings,
    events: EventSink,
    mut controls: mpsc::Receiver<Control>,
    stop: oneshot::Receiver<()>,
) -> Result<(), Failure> {
    let system = System::new(settings.name.clone());
    let secrets = &settings.secrets;
    let credentials = Credentials::from_pem(
        secrets.authority.as_bytes(),
        secrets.certificate.as_bytes(),
        secrets.private_key.as_bytes(),
    )?;
    let founds = settings.seeds.is_empty();
    let gate = Gate::new();
    let mut config = NodeConfig::new(CLUSTER, &*settings.name)
        .listen(settings.listen)
        .seeds(settings.seeds)
        .key(Key::from_bytes(secrets.gossip_key))
        .credentials(credentials)
        .gate(gate.clone())
        .preset(Preset::Local);
    if settings.is_plaintext {
        config = config.plaintext_links_on_loopback();
    }
    let node = Arc::new(Node::start(&system, config).await?);
    // Subscribe before announcing this node's address, so that no event is missed.
    let membership = node.events();
    events(Event::Listening(node.local_addr()));

    let (tree, crew) = start(&system, settings.workers, settings.pace, &events).await?;
    expose(&node, &crew)?;
    let lease = match &settings.lease {
        Some(right) => {
            let (lease, part) = right.connect(&node)?;
            if let Some(part) = part {
                tree.start_child(part).await?;
            }
            Some((right.name.clone(), lease))
        }
        None => None,
    };
    let coordination = Coordination {
        node: node.clone(),
        home: crew.clone(),
        job: settings.job,
        founds,
        lease,
        events: events.clone(),
    };
    tree.start_child(coordinator(coordination)).await?;

    let watching = neighbours::watch(&node, membership, Listener::Launcher(&events));
    let controlled = async {
        while let Some(control) = controls.recv().await {
            obey(control, &gate, &crew);
        }
        // Standard input is closed, and `stop` will resolve.
        std::future::pending::<()>().await
    };
    let ended = tokio::select! {
        () = controlled => Ok(()),
        () = watching => Err(Failure::msg("its membership ended")),
        reason = tree.wait() => Err(Failure::msg(format!("its supervision tree ended: {reason}"))),
        _ = stop => Ok(()),
    };
    tree.shutdown().await;
    node.shutdown().await;
    ended
}

fn obey(control: Control, gate: &Gate, crew: &Crew) {
    match (control, crew) {
        (Control::Cut(addrs), _) => addrs.into_iter().for_each(|addr| gate.cut(addr)),
        (Control::Heal, _) => gate.heal_all(),
        (Control::Crash(number), Crew::Here { workers, .. }) => {
            let worker = (number as usize).checked_sub(1);
            if let Some(worker) = worker.and_then(|index| workers.get(index)) {
                // Skip the crash if the worker's mailbox is full.
                let _ = worker.try_tell(WorkerMsg::Crash);
            }
        }
        // `GoOn` is handled by the thread that reads standard input.
        (Control::Crash(_), Crew::There { .. }) | (Control::GoOn, _) => {}
    }
}

/// Lets the other nodes reach the crew.
fn expose(node: &Node, crew: &Crew) -> Result<(), Failure> {
    if let Crew::Here { foreman, workers } = crew {
        node.expose(FOREMAN, foreman)?;
        for (number, worker) in (1..).zip(workers) {
            node.expose(&worker_name(number), worker)?;
        }
    }
    Ok(())
}
