//! The tells of a worker that a singleton waits for while it starts or moves.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, Context, Failure, Reply};

use super::cluster::{Cluster, Kind, SECOND, Stop};

/// The number of tells that a reception holds.
const CAPACITY: usize = 10_000;

/// The machines of the first holder and of its successor.
const FIRST: usize = 0;
const NEXT: usize = 2;

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Outlasts the time for which a moving singleton handles its mailbox.
    Delay,
    /// Makes the singleton ask the worker for this many notices.
    Job(usize),
    /// Makes a task of the singleton ask the worker for one notice, which that sends after a second.
    JobInTask,
    JobDone,
    /// Like a job, but first outlasts the time of a move.
    SlowJob(usize),
    LateWork(Reply<()>),
    /// Makes the worker tell the singleton this many notices before it replies.
    Work(usize, Reply<()>),
    /// Makes the worker ask the singleton for the number of notices.
    Check,
    Count(Reply<usize>),
    Notice(usize),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/received";
    const VERSION: u32 = 1;
}

#[derive(Default)]
struct Log {
    /// The number of starts that ask the worker for a notice, and then fail.
    failing_starts: usize,
    jobs: usize,
    accepted: usize,
    notices: Vec<usize>,
    counted: Option<usize>,
}

/// The singleton or its worker.
#[derive(Clone)]
struct Member {
    peer: ActorHandle<Msg>,
    log: Arc<Mutex<Log>>,
}

impl Member {
    async fn send_notices(&self, count: usize) {
        for _ in 0..count {
            let number = self.log.locked().accepted;
            let told = self.peer.tell(Msg::Notice(number)).await;
            self.log.locked().accepted += usize::from(told.is_ok());
        }
    }

    async fn do_job(&self, count: usize) -> Result<(), Failure> {
        self.peer.ask(|done| Msg::Work(count, done)).await?;
        self.log.locked().jobs += 1;
        Ok(())
    }
}

impl Actor for Member {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        if self.log.locked().failing_starts == 0 {
            return Ok(());
        }
        self.log.locked().failing_starts -= 1;
        self.peer.ask(|done| Msg::Work(1, done)).await?;
        Err(Failure::msg("the start fails"))
    }

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::JobInTask => {
                let worker = self.peer.clone();
                let work = async move { worker.ask(Msg::LateWork).await.unwrap() };
                cx.pipe(work, |()| Msg::JobDone).await;
            }
            Msg::JobDone => self.log.locked().jobs += 1,
            Msg::Delay => sleep(2 * SECOND).await,
            Msg::Job(count) => self.do_job(count).await?,
            Msg::SlowJob(count) => {
                sleep(8 * SECOND).await;
                self.do_job(count).await?;
            }
            Msg::LateWork(done) => {
                sleep(SECOND).await;
                self.send_notices(1).await;
                done.send(());
            }
            Msg::Work(count, done) => {
                self.send_notices(count).await;
                done.send(());
            }
            Msg::Check => {
                let counted = self.peer.ask(Msg::Count).await?;
                self.log.locked().counted = Some(counted);
            }
            Msg::Count(reply) => reply.send(self.log.locked().notices.len()),
            Msg::Notice(number) => self.log.locked().notices.push(number),
        }
        Ok(())
    }
}

struct Scene {
    cluster: Cluster,
    log: Arc<Mutex<Log>>,
}

impl Scene {
    fn with_worker_on(machine: usize) -> Self {
        let mut cluster = Cluster::new(0, 3, Duration::ZERO);
        for machine in 0..3 {
            cluster.start(machine, Kind::Plain);
            cluster.run_for(SECOND);
        }

        let log = Arc::<Mutex<Log>>::default();
        let for_worker = log.clone();
        cluster.on(machine, async move |program| {
            let groups = program.node.groups();
            let worker = program.node.system().spawn(Member {
                peer: groups.named("z"),
                log: for_worker,
            });
            groups.register("worker", &worker).unwrap();
        });
        cluster.run_for(SECOND);
        Self { cluster, log }
    }

    fn declare(mut self, machines: &[usize]) -> Self {
        for machine in machines {
            let log = self.log.clone();
            self.cluster.on(*machine, async move |program| {
                let peer = program.node.groups().named("worker");
                let member = Member { peer, log };
                let singleton =
                    Singleton::new("z", &program.node, move |_| ready(Ok(member.clone())));
                program.tree.start_child(singleton).await.unwrap();
            });
            self.cluster.run_for(5 * SECOND);
        }
        self
    }

    fn send(&mut self, message: Msg) {
        self.cluster.on(FIRST, async move |program| {
            assert!(program.node.groups().named("z").tell(message).await.is_ok());
        });
    }

    /// Sends jobs that the singleton passes to its heir if it stops now.
    fn send_late_jobs(&mut self, jobs: usize, notices: usize) {
        self.cluster.on(FIRST, async move |program| {
            let singleton = program.node.groups().named("z");
            assert!(singleton.tell(Msg::Delay).await.is_ok());
            for _ in 0..jobs {
                assert!(singleton.tell(Msg::Job(notices)).await.is_ok());
            }
        });
    }

    fn stop_first(&mut self, order: Stop) {
        self.cluster.stop(FIRST, order);
        self.cluster.run_for(10 * SECOND);
    }

    #[track_caller]
    fn assert_handled(&self, jobs: usize, notices: usize) {
        let log = self.log.locked();
        assert_eq!(log.jobs, jobs);
        assert_eq!(log.notices.len(), notices);
        assert!(log.notices.iter().copied().eq(0..notices));
    }
}

#[test]
fn long_backlog_is_finished_although_each_job_closes_the_cycle() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut scene = Scene::with_worker_on(NEXT).declare(&[FIRST, NEXT]);
        scene.send_late_jobs(200, 8);
        scene.stop_first(order);
        scene.assert_handled(200, 1_600);
    }
}

#[test]
fn remote_worker_can_send_more_than_a_mailbox_holds() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
        scene.send_late_jobs(3, 1_000);
        scene.stop_first(order);
        scene.assert_handled(3, 3_000);
    }
}

#[test]
fn handler_that_outlasts_the_handover_can_wait_for_a_sender() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send(Msg::SlowJob(1));
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);
    scene.cluster.run_for(8 * SECOND + SECOND / 4);
    assert_eq!(scene.log.locked().jobs, 1);

    scene.cluster.join(stopping);
    scene.cluster.run_for(5 * SECOND);
    scene.assert_handled(1, 1);
}

#[test]
fn ask_follows_the_earlier_tells_of_its_caller() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send(Msg::SlowJob(2_000));
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);

    let log = scene.log.clone();
    let checking = scene.cluster.spawn(1, {
        let worker = scene.cluster.program(1).node.groups().named("worker");
        async move {
            while log.locked().accepted == 0 {
                sleep(SECOND / 1000).await;
            }
            assert!(worker.tell(Msg::Check).await.is_ok());
        }
    });
    scene.cluster.join(checking);
    scene.cluster.join(stopping);
    scene.cluster.run_for(10 * SECOND);
    assert_eq!(scene.log.locked().counted, Some(2_000));
}

#[test]
fn tell_of_a_cycle_outlasts_a_failed_start() {
    let scene = Scene::with_worker_on(1);
    scene.log.locked().failing_starts = 2;
    let mut scene = scene.declare(&[FIRST]);
    scene.cluster.run_for(10 * SECOND);
    scene.assert_handled(0, 2);
}

#[test]
fn task_of_the_old_holder_can_wait_for_a_caller() {
    for worker in [FIRST, 1] {
        let mut scene = Scene::with_worker_on(worker).declare(&[FIRST, NEXT]);
        scene.send(Msg::JobInTask);
        scene.stop_first(Stop::TreeFirst);
        scene.assert_handled(1, 1);
    }
}

#[test]
fn old_holder_can_wait_for_more_tells_than_a_reception_holds() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send(Msg::SlowJob(CAPACITY + 2));
    scene.stop_first(Stop::TreeFirst);
    scene.assert_handled(1, CAPACITY + 2);
}
