//! Lives of a tree that has no setting at all. Every job that it accepts is done, or the report of
//! its shutdown is not clean.
//!
//! A life has two rounds of random jobs. A failure and an operator's restart race with the first, and
//! the shutdown with the second.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_base::random::Random;
use treewarden_runtime::ActionOrder;
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Reply, Router, System, Work, WorkQueue,
};
use treewarden_supervisor::{Child, Pool, Supervisor, Tree};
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

    fn pending(&self) -> Vec<&'static str> {
        self.0.lock().unwrap().1.values().copied().collect()
    }
}

enum Msg {
    Do(u32),
    /// Stashed until the next `Unstash`, and then done.
    Stash(u32),
    Unstash,
    /// Done by the message that a task returns.
    Pipe(u32),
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
            Msg::Pipe(job) => {
                cx.pipe(sleep(5 * STEP), move |()| Msg::Do(job)).await;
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
            Msg::Fail => return Err(Failure::msg("told to")),
        }
        Ok(())
    }
}

struct World {
    tree: Tree,
    ledger: Ledger,
    queue: WorkQueue<u32>,
    pool: Router<Msg>,
    is_unstashing: Arc<Mutex<bool>>,
}

impl World {
    async fn start(random: &mut Random) -> Self {
        let (ledger, queue) = (Ledger::default(), WorkQueue::new(100));
        let is_unstashing = Arc::<Mutex<bool>>::default();
        let worker = Worker {
            ledger: ledger.clone(),
            queue: None,
            is_unstashing: is_unstashing.clone(),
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
            .child(child("piper".into(), &worker))
            .child(pick(random, &strategies).children(members));
        let size = 1 + random.below(3);
        let pool = Pool::new("pool", size, move |n| child(n.to_string(), &worker));
        let pullers = Pool::new("pullers", size, move |n| child(n.to_string(), &puller));

        let app = app.child(pool.child()).child(pullers.child());
        let system = System::builder("test").seed(random.next_u64()).build();
        let tree = app.start(&system).await.unwrap();
        World {
            pool: pool.find(&tree).unwrap().router().clone(),
            tree,
            ledger,
            queue,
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
            2 => self.pool.tell(Msg::Do(open("pool"))).await.is_ok(),
            3 => self.queue.push(open("queue")).await.is_ok(),
            // A task ends with its actor's instance, so its actor is one that never restarts.
            4 => self
                .actor("piper")
                .tell(Msg::Pipe(open("task")))
                .await
                .is_ok(),
            _ => {
                let store = self.actor("store");
                let transfer = member.ask(|reply| Msg::Transfer(store, reply));
                let _ = transfer.timeout(STEP * (1 + random.below(3) as u32)).await;
                true
            }
        };
        assert!(is_accepted, "a running tree accepts work");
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

    // One failure is within OTP's intensity.
    let (failure_at, restart_at) = (random.below(30), random.below(30));
    for step in 0..30 {
        world.submit(random).await;
        if step == failure_at {
            let paths = ["group/a", "group/b", "group/c", "pool/0", "pullers/0"];
            let failing = world.actor(pick(random, &paths));
            assert!(failing.tell(Msg::Fail).await.is_ok());
        }
        if step == restart_at {
            world.restart(pick(random, &["a", "b", "c"])).await;
        }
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

    let report = world.tree.shutdown().await;
    let lost = world.ledger.pending();
    let is_expected = |kind: &&str| keeps_stashes && *kind == "stash";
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
