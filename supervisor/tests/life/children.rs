//! Children that count their live incarnations, and fail when the test tells them to.

use std::collections::BTreeMap;
use std::future::pending;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::broadcast;
use tokio::time::{Instant, sleep};
use treewarden_base::random::Random;
use treewarden_runtime::{Actor, ActorRef, Context, ExitReason, Failure, Reply};
use treewarden_supervisor::Child;

use super::plan::{Kind, START_TIMEOUT, id_of, short_delay};

/// How the next start of an actor or a task goes wrong.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum BadStart {
    Fails,
    FailsPermanently,
    Hangs,
    Declines,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Exit {
    Normal,
    Failure,
}

/// The end of an incarnation.
#[derive(Clone, Copy, Debug)]
pub(super) struct End {
    pub(super) at: Instant,
    /// Whether it was an actor that its supervisor has stopped.
    pub(super) is_stop: bool,
}

/// What the test knows about the child at one path, without asking its supervisor.
pub(super) struct Probe {
    pub(super) live: AtomicU32,
    pub(super) has_overlapped: AtomicBool,
    /// Whether a start has outlasted its timeout.
    pub(super) has_overrun: AtomicBool,
    pub(super) last_end: Mutex<Option<End>>,
    pub(super) notes_handled: AtomicU32,
    pub(super) next_start: Mutex<Option<BadStart>>,
    pub(super) exits: broadcast::Sender<Exit>,
}

#[derive(Default)]
pub(super) struct Probes {
    by_path: Mutex<BTreeMap<String, Arc<Probe>>>,
    pub(super) database_is_down_until: Mutex<Option<Instant>>,
}

impl Probes {
    pub(super) fn of(&self, path: &str) -> Arc<Probe> {
        let new = || {
            Arc::new(Probe {
                live: AtomicU32::new(0),
                has_overlapped: AtomicBool::new(false),
                has_overrun: AtomicBool::new(false),
                last_end: Mutex::new(None),
                notes_handled: AtomicU32::new(0),
                next_start: Mutex::new(None),
                exits: broadcast::Sender::new(2),
            })
        };
        let mut by_path = self.by_path.lock().unwrap();
        by_path.entry(path.into()).or_insert_with(new).clone()
    }

    pub(super) fn all(&self) -> BTreeMap<String, Arc<Probe>> {
        self.by_path.lock().unwrap().clone()
    }

    pub(super) fn is_database_up(&self) -> bool {
        let until = *self.database_is_down_until.lock().unwrap();
        until.is_none_or(|until| until <= Instant::now())
    }
}

/// One incarnation of any kind of worker.
pub(super) struct Incarnation {
    probe: Arc<Probe>,
    cleanup: Duration,
    starting_since: Option<Instant>,
    is_stopped: bool,
}

impl Drop for Incarnation {
    fn drop(&mut self) {
        let has_overrun = self
            .starting_since
            .is_some_and(|since| since.elapsed() > START_TIMEOUT);
        self.probe.has_overrun.fetch_or(has_overrun, SeqCst);
        *self.probe.last_end.lock().unwrap() = Some(End {
            at: Instant::now(),
            is_stop: self.is_stopped,
        });
        self.probe.live.fetch_sub(1, SeqCst);
    }
}

#[derive(Clone)]
pub(super) struct Recipe {
    probe: Arc<Probe>,
    start: Duration,
    cleanup: Duration,
}

impl Recipe {
    pub(super) fn new(path: &str, random: &mut Random, probes: &Probes) -> Self {
        Recipe {
            probe: probes.of(path),
            start: short_delay(random),
            cleanup: short_delay(random),
        }
    }

    fn incarnation(&self) -> Incarnation {
        let others = self.probe.live.fetch_add(1, SeqCst);
        self.probe.has_overlapped.fetch_or(others > 0, SeqCst);
        Incarnation {
            probe: self.probe.clone(),
            cleanup: self.cleanup,
            starting_since: None,
            is_stopped: false,
        }
    }

    async fn start(self) -> Result<Option<Incarnation>, Failure> {
        let mut incarnation = self.incarnation();
        incarnation.starting_since = Some(Instant::now());
        sleep(self.start).await;
        let next_start = self.probe.next_start.lock().unwrap().take();
        match next_start {
            None => {
                incarnation.starting_since = None;
                Ok(Some(incarnation))
            }
            Some(BadStart::Declines) => Ok(None),
            Some(BadStart::Fails) => Err(Failure::msg("told to")),
            Some(BadStart::FailsPermanently) => Err(Failure::permanent("told to")),
            Some(BadStart::Hangs) => pending().await,
        }
    }

    /// Runs a future's incarnation until the test or `stop` ends it.
    pub(super) async fn run(self, stop: impl Future<Output = ()>) -> Result<(), Failure> {
        self.incarnation().run(stop).await
    }
}

impl Incarnation {
    async fn run(self, stop: impl Future<Output = ()>) -> Result<(), Failure> {
        let mut exits = self.probe.exits.subscribe();
        tokio::select! {
            biased;
            () = stop => sleep(self.cleanup).await,
            exit = exits.recv() => if !matches!(exit, Ok(Exit::Normal)) {
                return Err(Failure::msg("told to"));
            },
        }
        Ok(())
    }
}

pub(super) enum Job {
    Exit(Exit),
    Work(Duration, Reply<()>),
    Note,
    /// Starts a task that asks this actor after a while.
    CallBack,
}

impl Actor for Incarnation {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, cx: &mut Context<Self>) -> Result<(), Failure> {
        match job {
            Job::Exit(Exit::Normal) => cx.stop(),
            Job::Exit(Exit::Failure) => return Err(Failure::msg("told to")),
            Job::Work(time, reply) => {
                sleep(time).await;
                reply.send(());
            }
            Job::CallBack => {
                let myself = cx.myself();
                let task = async move {
                    sleep(2 * super::SECOND).await;
                    let _ = myself.ask(|reply| Job::Work(Duration::ZERO, reply)).await;
                };
                cx.spawn(task).await;
            }
            Job::Note => drop(self.probe.notes_handled.fetch_add(1, SeqCst)),
        }
        Ok(())
    }

    async fn stopped(&mut self, reason: &ExitReason, _: &mut Context<Self>) {
        self.is_stopped = matches!(reason, ExitReason::Shutdown);
        sleep(self.cleanup).await;
    }
}

pub(super) async fn work(actor: &ActorRef<Job>) -> bool {
    let asked = actor.ask(|reply| Job::Work(Duration::ZERO, reply));
    asked.timeout(5 * super::SECOND).await.is_ok()
}

pub(super) fn worker(path: &str, kind: &Kind, random: &mut Random, probes: &Probes) -> Child {
    let id = id_of(path);
    let recipe = Recipe::new(path, random, probes);
    match kind {
        Kind::Actor => Child::actor_or_ignore(id, move |_| recipe.clone().start()),
        Kind::Task => Child::using("store").task(id, move |cx, _: ActorRef<Job>| {
            let recipe = recipe.clone();
            async move {
                let started = recipe.start().await?;
                let incarnation = started.ok_or_else(|| Failure::msg("a task cannot decline"))?;
                cx.ready();
                incarnation.run(cx.cancelled()).await
            }
        }),
        Kind::Future => Child::future(id, move || {
            let run = recipe.clone().run(pending());
            // Unlike `panic!`, this prints nothing.
            async {
                run.await
                    .unwrap_or_else(|_| resume_unwind(Box::new("told to")))
            }
        }),
        Kind::JoinHandle => {
            Child::join_handle(id, move || tokio::spawn(recipe.clone().run(pending())))
        }
        Kind::Spawned => Child::spawned(id, move || recipe.clone().run(pending())),
        Kind::SpawnedWithToken => {
            Child::spawned_with_token(id, move |stop| recipe.clone().run(stop.cancelled_owned()))
        }
        Kind::Subtree(_) => unreachable!("a subtree is no worker"),
    }
}
