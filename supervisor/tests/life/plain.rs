//! Lives of a tree that has no setting at all. Every job that it accepts is done, or the report of
//! its shutdown is not clean.
//!
//! A life has two rounds of random jobs. A failure, an operator's restart and the shrink of a pool
//! race with the first, and the shutdown with the second.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::FutureExt;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use treewarden_base::random::Random;
use treewarden_runtime::ActionOrder;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply, System, Work, WorkQueue};
use treewarden_supervisor::{Child, Pool, Supervisor, Tree, Workers};
use treewarden_test_support::seeds::{for_seeds, seeds};

use super::{SECOND, SEEDS, pick};

/// The time of one step of a job.
const STEP: Duration = Duration::from_millis(2);

/// The jobs that have been accepted and are not done, each with its kind.
#[derive(Clone, Default)]
struct Ledger(Arc<Mutex<(u32, BTreeMap<u32, &'static str>)>>);

impl Ledger {
    fn open(&self, kind: &'static str) -> u32 {
        let (last, open) = &mut *self.0.lock().unwrap();
        *last += 1;
        open.insert(*last, kind);
        *last
    }

    fn close(&self, job: u32) {
        let closed = self.0.lock().unwrap().1.remove(&job);
        assert!(closed.is_some(), "job {job} is done twice");
    }

    /// Removes the jobs of one kind, and returns whether there were any.
    fn write_off(&self, kind: &str) -> bool {
        let open = &mut self.0.lock().unwrap().1;
        open.extract_if(.., |_, other| *other == kind).count() > 0
    }

    fn pending(&self) -> Vec<&'static str> {
        self.0.lock().unwrap().1.values().copied().collect()
    }
}

enum Msg {
    Do(u32),
    /// Stashed until the next `Unstash`, and then done.
    Stash(u32),
    Unstash,
    /// Done after a chain of this many tasks.
    Pipe(u32, usize),
    /// Asks the store twice. Once it has started, it is a job, whatever its caller does.
    Transfer(ActorRef<Msg>, Reply<()>),
    Step(Reply<()>),
    Pulled(Work<u32>),
    Fail,
}

#[derive(Clone)]
struct Worker {
    ledger: Ledger,
    queue: Option<WorkQueue<u32>>,
    /// Outlives the instance, like the stash.
    is_unstashing: Arc<Mutex<bool>>,
    /// The jobs in the tasks of this instance.
    in_tasks: BTreeSet<u32>,
}

/// Returns a task that takes jobs from a queue, and does not complete the queue when it is stopped.
fn task_worker(random: &mut Random, queue: &WorkQueue<u32>, ledger: &Ledger) -> Child {
    let (queue, ledger) = (queue.clone(), ledger.clone());
    let work = move || {
        let (queue, ledger) = (queue.clone(), ledger.clone());
        async move {
            while let Some(work) = queue.next().await {
                let job = *work;
                sleep(STEP).await;
                ledger.close(job);
                work.done();
            }
        }
    };

    if random.one_in(2) {
        return Child::future("task", work);
    }
    Child::spawned_with_token("task", move |token| {
        token.run_until_cancelled_owned(work()).map(drop)
    })
}

impl Worker {
    fn pull(&self, cx: &mut Context<Self>) {
        if let Some(queue) = &self.queue {
            queue.pull(cx, Msg::Pulled);
        }
    }
}

impl Actor for Worker {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.pull(cx);
        Ok(())
    }

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        sleep(STEP).await;
        match msg {
            Msg::Stash(_) if !*self.is_unstashing.lock().unwrap() => {
                assert!(cx.stash(msg).is_ok());
            }
            Msg::Do(job) | Msg::Stash(job) => self.ledger.close(job),
            Msg::Unstash => {
                *self.is_unstashing.lock().unwrap() = true;
                cx.unstash();
            }
            Msg::Pipe(job, 0) => {
                self.in_tasks.remove(&job);
                self.ledger.close(job);
            }
            Msg::Pipe(job, steps) => {
                self.in_tasks.insert(job);
                let next = move |()| Msg::Pipe(job, steps - 1);
                cx.pipe(sleep(5 * STEP), next).await;
            }
            Msg::Transfer(store, reply) => {
                let job = self.ledger.open("transfer");
                let debit = store.ask(Msg::Step).await;
                let credit = store.ask(Msg::Step).await;
                if debit.is_ok() && credit.is_ok() {
                    self.ledger.close(job);
                }
                reply.send(());
            }
            Msg::Step(reply) => reply.send(()),
            Msg::Pulled(work) => {
                self.ledger.close(*work);
                work.done();
                self.pull(cx);
            }
            // A failure ends the tasks of its own actor, like its handler.
            Msg::Fail => {
                self.in_tasks.iter().for_each(|job| self.ledger.close(*job));
                return Err(Failure::msg("told to"));
            }
        }
        Ok(())
    }
}

struct World {
    tree: Tree,
    ledger: Ledger,
    queue: WorkQueue<u32>,
    task_queue: WorkQueue<u32>,
    pool: Workers<Msg>,
    is_unstashing: Arc<Mutex<bool>>,
}

impl World {
    async fn start(random: &mut Random) -> Self {
        let (ledger, queue) = (Ledger::default(), WorkQueue::new(100));
        let task_queue = WorkQueue::new(100);
        let is_unstashing = Arc::<Mutex<bool>>::default();
        let worker = Worker {
            ledger: ledger.clone(),
            queue: None,
            is_unstashing: is_unstashing.clone(),
            in_tasks: BTreeSet::new(),
        };
        let puller = Worker {
            queue: Some(queue.clone()),
            ..worker.clone()
        };

        let child = |id: String, worker: &Worker| {
            let worker = worker.clone();
            Child::actor(id, move |_| ready(Ok(worker.clone())))
        };
        let strategies = [
            Supervisor::one_for_one("group"),
            Supervisor::one_for_all("group"),
            Supervisor::rest_for_one("group"),
        ];
        let members = ["a", "b", "c"].map(|id| child(id.into(), &worker));
        let app = Supervisor::one_for_one("app")
            .child(child("store".into(), &worker))
            .child(task_worker(random, &task_queue, &ledger))
            .child(pick(random, &strategies).children(members));
        let size = 1 + random.below(3);
        let pool = Pool::new("pool", size, move |n| child(n.to_string(), &worker));
        let pullers = Pool::new("pullers", size, move |n| child(n.to_string(), &puller));

        let app = app.child(pool.child()).child(pullers.child());
        let system = System::builder("test").seed(random.next_u64()).build();
        let tree = app.start(&system).await.unwrap();
        World {
            pool: pool.find(&tree).unwrap(),
            tree,
            ledger,
            queue,
            task_queue,
            is_unstashing,
        }
    }

    fn actor(&self, path: &str) -> ActorRef<Msg> {
        self.tree.actor(path).unwrap()
    }

    async fn submit(&self, random: &mut Random) {
        let member = self.actor(pick(random, &["group/a", "group/b", "group/c"]));
        let open = |kind| self.ledger.open(kind);
        let is_accepted = match random.below(6) {
            0 => member.tell(Msg::Do(open("tell"))).await.is_ok(),
            1 => member.tell(Msg::Stash(open("stash"))).await.is_ok(),
            2 => self.pool.router().tell(Msg::Do(open("pool"))).await.is_ok(),
            3 => self.queue.push(open("queue")).await.is_ok(),
            4 => {
                let job = Msg::Pipe(open("task"), 1 + random.below(3));
                member.tell(job).await.is_ok()
            }
            _ => {
                let store = self.actor("store");
                let transfer = member.ask(|reply| Msg::Transfer(store, reply));
                let _ = transfer.timeout(STEP * (1 + random.below(3) as u32)).await;
                true
            }
        };
        assert!(is_accepted, "a running tree accepts work");
    }

    async fn submit_to_task(&self) {
        let job = self.ledger.open("task queue");
        assert!(self.task_queue.push(job).await.is_ok());
    }

    /// Gives the pool some jobs that it stashes, and then begins to shrink it.
    async fn shrink(&self, random: &mut Random) -> JoinHandle<()> {
        for _ in 0..random.below(3) {
            let job = Msg::Stash(self.ledger.open("pool stash"));
            assert!(self.pool.router().tell(job).await.is_ok());
        }
        let pool = self.pool.clone();
        tokio::spawn(async move { pool.resize(1).await.unwrap() })
    }

    /// Restarts a member as an operator does. That is refused while the member is restarting anyway.
    async fn restart(&self, id: &str) {
        let offered = self.tree.system().actions_at(&format!("/app/group/{id}"));
        if let Some(restart) = offered.into_iter().find(|action| action.verb == "restart") {
            let _ = restart.act(ActionOrder::by("eve")).await;
        }
    }

    async fn unstash(&self) {
        for path in ["group/a", "group/b", "group/c"] {
            assert!(self.actor(path).tell(Msg::Unstash).await.is_ok());
        }
    }
}

async fn live(random: &mut Random) {
    let world = World::start(random).await;

    let mut events = world.tree.events();

    // One failure is within OTP's intensity.
    let (failure_at, restart_at) = (random.below(30), random.below(30));
    let (shrink_at, mut shrinking) = (random.below(60), None);
    for step in 0..30 {
        world.submit(random).await;
        if random.one_in(6) {
            world.submit_to_task().await;
        }
        if step == shrink_at {
            shrinking = Some(world.shrink(random).await);
        }
        if step == failure_at {
            let paths = ["group/a", "group/b", "group/c", "pool/0", "pullers/0"];
            let failing = world.actor(pick(random, &paths));
            assert!(failing.tell(Msg::Fail).await.is_ok());
        }
        if step == restart_at {
            world.restart(pick(random, &["a", "b", "c"])).await;
        }
    }

    // No message opens the stash of a removed worker, so an event must report its loss.
    if let Some(shrinking) = shrinking {
        shrinking.await.unwrap();
        let remaining = world.actor("pool/0");
        assert!(remaining.tell(Msg::Unstash).await.is_ok());
        remaining.ask(Msg::Step).await.unwrap();

        let mut events = std::iter::from_fn(|| events.try_recv().ok());
        let is_reported = events.any(|event| event.to_string().contains("did not finish its work"));
        assert_eq!(world.ledger.write_off("pool stash"), is_reported);
    }

    world.unstash().await;
    let all_done = timeout(30 * SECOND, async {
        while !world.ledger.pending().is_empty() {
            sleep(10 * STEP).await;
        }
    });
    let is_done = all_done.await.is_ok();
    assert!(is_done, "a restart has lost {:?}", world.ledger.pending());

    // In some lives, nothing opens the stashes before the shutdown.
    let keeps_stashes = random.one_in(4);
    *world.is_unstashing.lock().unwrap() = false;
    for _ in 0..30 {
        world.submit(random).await;
    }
    if !keeps_stashes {
        world.unstash().await;
    }

    // In some lives, the shutdown meets a task that has jobs left, or is in its last one.
    if random.one_in(4) {
        for _ in 0..pick(random, &[1, 10, 100]) {
            world.submit_to_task().await;
        }
        sleep(STEP / 2).await;
    }

    let report = world.tree.shutdown().await;
    let lost = world.ledger.pending();
    let is_expected = |kind: &&str| (keeps_stashes && *kind == "stash") || *kind == "task queue";
    assert!(lost.iter().all(is_expected), "a stop has lost {lost:?}");
    assert_eq!(report.is_clean(), lost.is_empty(), "{lost:?}: {report}");
}

#[test]
fn tree_without_settings_does_or_reports_all_accepted_work() {
    for_seeds(SEEDS, |seed| {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(live(&mut Random::new(seed)));
    });
}

#[test]
fn tree_without_settings_loses_nothing_on_many_threads() {
    for workers in [8, 32] {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(workers).enable_time().build();
        let runtime = runtime.unwrap();
        for seed in seeds(SEEDS).step_by(25) {
            println!("seed {seed} on {workers} workers");
            runtime.block_on(live(&mut Random::new(seed)));
        }
    }
}
