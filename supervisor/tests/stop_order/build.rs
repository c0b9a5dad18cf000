//! Builds the tree of a plan, from children that record when and how they end.

use std::future::{pending, ready};
use std::io;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use treewarden_runtime::{Actor, Context, ExitReason, Failure};
use treewarden_supervisor::machine::Strategy;
use treewarden_supervisor::{
    Backoff, Child, Listener, Recycle, Shutdown, Supervisor, TaskContext, Tree,
};

use super::UPTIME;
use super::plan::{DeclaredIntake, Kind, Node, Plan, Restarting, Worker};

/// All other times are whole seconds, so they hardly ever coincide with a connection.
pub(super) const ACCEPT_INTERVAL: Duration = Duration::from_millis(701);

pub(super) const START_TIMEOUT: Duration = Duration::from_secs(4);
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// One incarnation of a child, or one connection of an intake.
#[derive(Clone, Debug)]
pub(super) struct Life {
    pub(super) name: String,
    pub(super) began: Instant,
    pub(super) ended: Instant,
    pub(super) has_finished: bool,
}

pub(super) type Lives = Arc<Mutex<Vec<Life>>>;

/// Records a life when it is dropped.
struct Recorder {
    life: Life,
    lives: Lives,
    needs: Duration,
}

impl Recorder {
    async fn finish(&mut self) {
        sleep(self.needs).await;
        self.life.has_finished = true;
    }
}

impl Drop for Recorder {
    fn drop(&mut self) {
        self.life.ended = Instant::now();
        self.lives.lock().unwrap().push(self.life.clone());
    }
}

impl Actor for Recorder {
    type Msg = ();
    type Error = Failure;

    async fn handle(&mut self, (): (), _: &mut Context<Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        self.finish().await;
    }
}

/// The values in the closure of a child.
#[derive(Clone)]
struct Captured {
    worker: Worker,
    lives: Lives,
    /// The writer before this child waits until this is dropped.
    _channel: Option<watch::Receiver<()>>,
}

impl Captured {
    fn recorder(&self) -> Recorder {
        let life = Life {
            name: self.worker.name.clone(),
            began: Instant::now(),
            ended: Instant::now(),
            has_finished: false,
        };
        Recorder {
            life,
            lives: self.lives.clone(),
            needs: self.worker.needs,
        }
    }

    /// Waits for `stop`, and then finishes its work.
    fn run<F: Future<Output = ()>>(
        &self,
        stop: F,
    ) -> impl Future<Output = Result<(), Failure>> + use<F> {
        let mut recorder = self.recorder();
        let fails = self.worker.is_in_backoff;
        async move {
            if fails {
                return Err(Failure::msg("injected"));
            }
            stop.await;
            recorder.finish().await;
            Ok(())
        }
    }

    /// Fails once, so that its next start begins just before the tree is stopped.
    async fn restart(self, cx: TaskContext) -> Result<(), Failure> {
        if cx.incarnation() == 1 {
            cx.ready();
            sleep(UPTIME - RESTART_DELAY - Duration::from_millis(100)).await;
            return Err(Failure::msg("injected"));
        }

        let start_and_run = async {
            if self.worker.restart == Some(Restarting::Hangs) {
                pending::<()>().await;
            }
            let _ = timeout(Duration::from_secs(1), cx.cancelled()).await;
            cx.ready();
            cx.cancelled().await;
        };
        self.run(start_and_run).await
    }

    /// Exits at once for its recycling. Its successor is starting until it is stopped.
    async fn recycle(self, cx: TaskContext) -> Result<(), Failure> {
        if cx.incarnation() == 1 {
            cx.ready();
            cx.cancelled().await;
            return Ok(());
        }
        self.run(cx.cancelled()).await
    }

    async fn accept(self, tree: Arc<OnceLock<Tree>>) {
        loop {
            sleep(ACCEPT_INTERVAL).await;
            let connection = tree
                .get()
                .unwrap()
                .spawn_once("connection", self.run(ready(())));
            connection.shutdown(self.worker.shutdown);
        }
    }
}

struct SteadyClients;

impl Listener for SteadyClients {
    type Connection = ();

    async fn accept(&mut self) -> io::Result<Option<()>> {
        sleep(ACCEPT_INTERVAL).await;
        Ok(Some(()))
    }
}

/// A step that completes a supervisor after it has started.
pub(super) type Step = Box<dyn FnOnce(&Tree)>;

enum Built {
    Listed(Box<Child>),
    Spawned(Step),
}

fn build_loop<F>(
    worker: &Worker,
    shutdown: Shutdown,
    make: impl FnMut() -> F + Send + 'static,
) -> Built
where
    F: Future<Output: treewarden_supervisor::Outcome> + Send + 'static,
{
    let name = worker.name.clone();
    if worker.is_listed {
        return Built::Listed(Box::new(Child::spawned(name, make).shutdown(shutdown)));
    }
    Built::Spawned(Box::new(move |tree| {
        drop(tree.spawn(name, make).shutdown(shutdown))
    }))
}

fn build_worker(
    captured: Captured,
    tree: Arc<OnceLock<Tree>>,
    channel: watch::Sender<()>,
) -> Built {
    let worker = captured.worker.clone();
    let name = worker.name.clone();
    let shutdown = worker.shutdown;
    let listed = |mut child: Child| {
        if worker.declared_intake.is_some() {
            child = child.intake();
        }
        Built::Listed(Box::new(child.shutdown(shutdown)))
    };

    match worker.kind {
        Kind::Actor => listed(Child::actor(name, move |_| ready(Ok(captured.recorder())))),
        Kind::Task if worker.declared_intake == Some(DeclaredIntake::IsRecycled) => {
            let task = Child::task(name, move |cx| captured.clone().recycle(cx));
            listed(task.recycle(Recycle::new().age(UPTIME / 2)))
        }
        Kind::Task if worker.restart.is_some() => {
            let task = Child::task(name, move |cx| captured.clone().restart(cx));
            listed(task.start_timeout(START_TIMEOUT))
        }
        Kind::Task => listed(Child::task(name, move |cx| {
            cx.ready();
            captured.run(async move { cx.cancelled().await })
        })),
        Kind::Future => listed(Child::future(name, move || {
            captured.run(pending()).map(drop)
        })),
        Kind::JoinHandle => listed(Child::join_handle(name, move || {
            tokio::spawn(captured.run(pending()))
        })),
        Kind::EndlessLoop => build_loop(&worker, shutdown, move || captured.run(pending())),
        Kind::Writer => build_loop(&worker, shutdown, move || {
            let channel = channel.clone();
            captured.run(async move { channel.closed().await })
        }),
        Kind::AcceptLoop => build_loop(&worker, Shutdown::BrutalKill, move || {
            captured.clone().accept(tree.clone())
        }),
        Kind::TokenLoop => {
            let make = move |stop: CancellationToken| captured.run(stop.cancelled_owned());
            if worker.is_listed {
                return listed(Child::spawned_with_token(name, make));
            }
            Built::Spawned(Box::new(move |tree| {
                tree.spawn_with_token(name, make).shutdown(shutdown);
            }))
        }
        Kind::Server => {
            let handler = move |(), _| captured.run(ready(()));
            if worker.is_listed {
                return listed(Child::server(name, SteadyClients, handler));
            }
            Built::Spawned(Box::new(move |tree| {
                tree.serve(name, SteadyClients, handler).shutdown(shutdown);
            }))
        }
    }
}

/// Returns the supervisor of a plan, with `first` before its other children.
pub(super) fn build(plan: &Plan, first: Option<Child>, lives: &Lives) -> (Supervisor, Step) {
    let name = plan.name.clone();
    let supervisor = match plan.strategy {
        Strategy::OneForOne => Supervisor::one_for_one(name),
        Strategy::OneForAll => Supervisor::one_for_all(name),
        Strategy::RestForOne => Supervisor::rest_for_one(name),
        Strategy::Dynamic => Supervisor::dynamic(name),
    };
    let mut supervisor = supervisor
        .intensity(100, Duration::from_secs(1))
        .children(first);

    let tree = Arc::<OnceLock<Tree>>::default();
    let mut steps: Vec<Step> = Vec::new();
    let mut to_previous = None;
    for node in &plan.children {
        match node {
            Node::Subtree(plan) => {
                let (subtree, complete) = build(plan, None, lives);
                supervisor = supervisor.child(subtree);
                let name = plan.name.clone();
                steps.push(Box::new(move |tree| {
                    complete(&tree.supervisor(&name).unwrap())
                }));
            }
            Node::Worker(worker) => {
                let (channel, held) = watch::channel(());
                let captured = Captured {
                    worker: worker.clone(),
                    lives: lives.clone(),
                    _channel: to_previous.replace(held),
                };
                match build_worker(captured, tree.clone(), channel) {
                    Built::Listed(child) if worker.restart.is_some() => {
                        supervisor =
                            supervisor.child(child.backoff(Backoff::constant(RESTART_DELAY)))
                    }
                    Built::Listed(child) => {
                        supervisor = supervisor.child(child.backoff(endless_backoff()))
                    }
                    Built::Spawned(step) => steps.push(step),
                }
            }
        }
    }

    let complete = move |started: &Tree| {
        tree.set(started.clone()).unwrap();
        steps.into_iter().for_each(|step| step(started));
    };
    (supervisor, Box::new(complete))
}

/// Returns a backoff that outlasts the test.
pub(super) fn endless_backoff() -> Backoff {
    Backoff::constant(Duration::from_secs(1_000_000))
}
