//! The buffer for the tells of a worker that a singleton without its name waits for.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::groups::ClusterGroups;
use treewarden_cluster::remote::{LinkCount, RemoteAskError, RemoteMessage};
use treewarden_placement::keyed::Keyed;
use treewarden_placement::singleton::Singleton;
use treewarden_runtime::{Actor, AskError, Context, ExitReason, Failure, Mailbox, Overflow, Reply};

use super::cluster::{Cluster, Kind, SECOND, Stop};
use super::warnings::Warnings;

const BUFFER_CAPACITY: usize = 10_000;

/// More tells than a buffer, a link and a mailbox hold together.
const BURST: usize = BUFFER_CAPACITY + 5_200;

/// The machines of the first holder and of its successor.
const FIRST: usize = 0;
const NEXT: usize = 2;

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Outlasts the time for which a stopping singleton keeps its name.
    Delay,
    /// Makes the singleton ask the worker for this many notices.
    Job(usize),
    /// Makes a task of the singleton ask the worker for one notice, which that sends after a second.
    JobInTask,
    JobDone,
    /// Like a job with one notice, but first outlasts a handover.
    SlowJob,
    /// Makes the singleton ask the key with this number for four notices.
    JobForKey(usize),
    /// Makes the singleton ask the first key for one notice, which that sends after a second.
    LateJobForKey,
    LateWork(Reply<()>),
    /// Makes the worker tell the singleton this many notices before it replies.
    Work(usize, Reply<()>),
    /// Makes the singleton ask the worker for a [`Burst`](Self::Burst).
    JobWithBurst,
    /// Makes the worker send one notice before it replies, and more than a buffer holds after that.
    Burst(Reply<()>),
    /// Makes the worker send notices until one is returned.
    Stream,
    /// Makes the worker ask the singleton for the number of notices.
    Check,
    /// Like a check, with a timeout of one second.
    CheckBriefly,
    Count(Reply<usize>),
    Notice(usize),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/buffered";
    const VERSION: u32 = 1;
}

#[derive(Default)]
enum Reaction {
    #[default]
    None,
    AsksWorker,
    /// Asks the worker for two notices, and does the same for this many further notices.
    Refills(usize),
    Sleeps(Duration),
}

#[derive(Default)]
struct Log {
    /// The number of starts that ask the worker for a notice, and then fail.
    failing_starts: usize,
    starts_fail: bool,
    /// How long the singleton's `stopped` takes.
    stop_time: Duration,
    /// What the singleton does for its next notice.
    next_notice: Reaction,
    jobs: usize,
    accepted: usize,
    returned_as_full: usize,
    returned_otherwise: usize,
    notices: Vec<usize>,
    counted: Option<usize>,
    ask_error: Option<RemoteAskError>,
}

/// The singleton or its worker.
#[derive(Clone)]
struct Member {
    groups: ClusterGroups,
    peer: ActorHandle<Msg>,
    log: Arc<Mutex<Log>>,
}

impl Member {
    async fn send_notices(&self, count: usize) {
        for _ in 0..count {
            let number = self.log.locked().accepted;
            let told = self.peer.tell(Msg::Notice(number)).await;
            let mut log = self.log.locked();
            match told {
                Ok(()) => log.accepted += 1,
                Err(error) if error.is_full() => log.returned_as_full += 1,
                Err(_) => log.returned_otherwise += 1,
            }
        }
    }
}

impl Actor for Member {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, _: &mut Context<Self>) -> Result<(), Failure> {
        if self.log.locked().starts_fail {
            return Err(Failure::msg("the start fails"));
        }
        if self.log.locked().failing_starts == 0 {
            return Ok(());
        }
        self.log.locked().failing_starts -= 1;
        self.peer.ask(|done| Msg::Work(1, done)).await?;
        Err(Failure::msg("the start fails"))
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        let stop_time = self.log.locked().stop_time;
        if !stop_time.is_zero() {
            sleep(stop_time).await;
        }
    }

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::JobInTask => {
                let worker = self.peer.clone();
                let work = async move { worker.ask(Msg::LateWork).await.unwrap() };
                cx.pipe(work, |()| Msg::JobDone).await;
            }
            Msg::JobDone => self.log.locked().jobs += 1,
            Msg::Delay => sleep(2 * SECOND + SECOND / 5).await,
            Msg::Job(count) => {
                self.peer.ask(|done| Msg::Work(count, done)).await?;
                self.log.locked().jobs += 1;
            }
            Msg::SlowJob => {
                sleep(8 * SECOND).await;
                self.peer.ask(|done| Msg::Work(1, done)).await?;
                self.log.locked().jobs += 1;
            }
            Msg::JobForKey(key) => {
                let worker = self.groups.keyed("keys").of(key);
                worker.ask(|done| Msg::Work(4, done)).await?;
                sleep(4 * SECOND / 1000).await;
                self.log.locked().jobs += 1;
            }
            Msg::LateJobForKey => {
                self.groups.keyed("keys").of(0).ask(Msg::LateWork).await?;
                self.log.locked().jobs += 1;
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
            Msg::JobWithBurst => {
                self.peer.ask(Msg::Burst).await?;
                self.log.locked().jobs += 1;
            }
            Msg::Burst(done) => {
                self.send_notices(1).await;
                done.send(());
                self.send_notices(BURST - 1).await;
            }
            Msg::Stream => {
                for _ in 0..3 * BUFFER_CAPACITY {
                    let number = self.log.locked().accepted;
                    if self.peer.tell(Msg::Notice(number)).await.is_err() {
                        break;
                    }
                    self.log.locked().accepted += 1;
                }
            }
            Msg::Check => {
                let counted = self.peer.ask(Msg::Count).await?;
                self.log.locked().counted = Some(counted);
            }
            Msg::CheckBriefly => {
                let counted = self.peer.ask(Msg::Count).timeout(SECOND).await;
                self.log.locked().ask_error = counted.err();
            }
            Msg::Count(reply) => reply.send(self.log.locked().notices.len()),
            Msg::Notice(number) => {
                let reaction = std::mem::take(&mut self.log.locked().next_notice);
                match reaction {
                    Reaction::None => {}
                    Reaction::AsksWorker => self.peer.ask(|done| Msg::Work(0, done)).await?,
                    Reaction::Refills(further) => {
                        self.peer.ask(|done| Msg::Work(2, done)).await?;
                        if further > 0 {
                            self.log.locked().next_notice = Reaction::Refills(further - 1);
                        }
                    }
                    Reaction::Sleeps(time) => sleep(time).await,
                }
                self.log.locked().notices.push(number);
            }
        }
        Ok(())
    }
}

struct Scene {
    cluster: Cluster,
    log: Arc<Mutex<Log>>,
    mailbox: fn() -> Mailbox,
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
                groups: groups.clone(),
                peer: groups.named("z"),
                log: for_worker,
            });
            groups.register("worker", &worker).unwrap();
        });
        cluster.run_for(SECOND);
        Self {
            cluster,
            log,
            mailbox: || Mailbox::bounded(1024),
        }
    }

    fn declare(mut self, machines: &[usize]) -> Self {
        for machine in machines {
            let log = self.log.clone();
            let mailbox = self.mailbox;
            self.cluster.on(*machine, async move |program| {
                let groups = program.node.groups();
                let peer = groups.named("worker");
                let member = Member { groups, peer, log };
                let factory = move |_| ready(Ok(member.clone()));
                let singleton = Singleton::new("z", &program.node, factory)
                    .configure_actor(move |child| child.mailbox(mailbox()));
                program.tree.start_child(singleton).await.unwrap();
            });
            self.cluster.run_for(5 * SECOND);
        }
        self
    }

    fn host_keys_on(&mut self, machine: usize) {
        let log = self.log.clone();
        self.cluster.on(machine, async move |program| {
            let groups = program.node.groups();
            let peer = groups.named("z");
            let member = Member { groups, peer, log };
            let keyed = Keyed::new("keys", &program.node, move |_| ready(Ok(member.clone())));
            program.tree.start_child(keyed).await.unwrap();
        });
    }

    /// Stops one child of a machine's tree.
    fn terminate(&mut self, machine: usize, child: &'static str) {
        self.cluster.on(machine, async move |program| {
            program.tree.terminate_child(child).await.unwrap();
        });
    }

    /// Sends jobs that the singleton handles without its name if it stops now.
    fn send_late_jobs(&mut self, jobs: usize, notices: usize) {
        self.cluster.on(FIRST, async move |program| {
            let singleton = program.node.groups().named("z");
            assert!(singleton.tell(Msg::Delay).await.is_ok());
            for _ in 0..jobs {
                assert!(singleton.tell(Msg::Job(notices)).await.is_ok());
            }
        });
    }

    /// Moves the singleton while the worker sends a burst, and runs until that should have ended.
    fn hand_over_with_burst(&mut self, next_notice: Reaction) {
        self.log.locked().next_notice = next_notice;
        self.send_late_jobs(0, 0);
        self.cluster.on(FIRST, async |program| {
            let singleton = program.node.groups().named("z");
            assert!(singleton.tell(Msg::JobWithBurst).await.is_ok());
        });
        self.stop_first(Stop::TreeFirst);
        self.cluster.run_for(50 * SECOND);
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
        let mut scene = Scene::with_worker_on(FIRST).declare(&[FIRST, NEXT]);
        scene.send_late_jobs(1_000, 8);
        scene.stop_first(order);
        scene.assert_handled(1_000, 8_000);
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
fn backlog_is_finished_although_each_job_waits_for_another_key() {
    let mut scene = Scene::with_worker_on(FIRST);
    scene.host_keys_on(FIRST);
    let mut scene = scene.declare(&[FIRST, NEXT]);
    scene.send_late_jobs(0, 0);
    scene.cluster.on(FIRST, async |program| {
        let singleton = program.node.groups().named("z");
        for key in 0..1_000 {
            assert!(singleton.tell(Msg::JobForKey(key)).await.is_ok());
        }
    });
    scene.stop_first(Stop::TreeFirst);

    let log = scene.log.locked();
    assert_eq!(log.jobs, 1_000);
    assert_eq!(log.notices.len(), 4_000);
}

#[test]
fn cycle_is_found_through_a_key_that_moves_or_stops() {
    for has_next_host in [true, false] {
        let mut scene = Scene::with_worker_on(FIRST);
        scene.host_keys_on(1);
        let mut scene = scene.declare(&[FIRST, NEXT]);
        scene.send_late_jobs(0, 0);
        scene.cluster.on(FIRST, async |program| {
            let singleton = program.node.groups().named("z");
            assert!(singleton.tell(Msg::LateJobForKey).await.is_ok());
        });
        let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);
        scene.cluster.run_for(2 * SECOND + SECOND / 4);

        // The key has accepted its job, and sends the notice after its bucket has closed.
        if has_next_host {
            scene.host_keys_on(NEXT);
        }
        let host_stops = scene.cluster.begin_stop(1, Stop::TreeFirst);
        scene.cluster.run_for(2 * SECOND);
        assert_eq!(scene.log.locked().jobs, 1, "{has_next_host}");

        scene.cluster.join(stopping);
        scene.cluster.join(host_stops);
        scene.assert_handled(1, 1);
    }
}

#[test]
fn handler_that_outlasts_the_handover_can_wait_for_a_sender() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.cluster.on(FIRST, async |program| {
        let singleton = program.node.groups().named("z");
        assert!(singleton.tell(Msg::SlowJob).await.is_ok());
    });
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);
    scene.cluster.run_for(8 * SECOND + SECOND / 4);
    assert_eq!(scene.log.locked().jobs, 1);

    scene.cluster.join(stopping);
    scene.cluster.run_for(5 * SECOND);
    scene.assert_handled(1, 1);
}

#[test]
fn sender_without_pauses_gets_an_error_if_no_holder_follows() {
    let mut scene = Scene::with_worker_on(FIRST).declare(&[FIRST, NEXT]);
    scene.send_late_jobs(1, 1);
    scene.send_late_jobs(0, 0);
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);
    scene.cluster.run_for(2 * SECOND + SECOND / 2);
    scene.cluster.on(FIRST, async |program| {
        let worker = program.node.groups().named("worker");
        assert!(worker.tell(Msg::Stream).await.is_ok());
    });

    scene.cluster.stop(NEXT, Stop::TreeFirst);
    scene.cluster.join(stopping);
    let accepted = scene.log.locked().accepted;
    assert!((BUFFER_CAPACITY..2 * BUFFER_CAPACITY).contains(&accepted));
    scene.assert_handled(1, accepted);
}

#[test]
fn ask_follows_the_buffered_tells_of_its_caller() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send_late_jobs(1, 2_000);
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
fn tell_of_a_cycle_is_returned_once_the_buffer_is_full() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send_late_jobs(1, BUFFER_CAPACITY + 2);
    scene.stop_first(Stop::TreeFirst);
    scene.assert_handled(1, BUFFER_CAPACITY);
    assert_eq!(scene.log.locked().returned_as_full, 2);
}

#[test]
fn full_buffer_does_not_deadlock_with_the_next_holder() {
    let waiting = || Mailbox::bounded(1024);
    let refusing = || Mailbox::bounded(1024).overflow(Overflow::Refuse);
    let cases: [(usize, fn() -> Mailbox); 3] = [(NEXT, waiting), (1, waiting), (NEXT, refusing)];

    for (worker, mailbox) in cases {
        let mut scene = Scene::with_worker_on(worker);
        scene.mailbox = mailbox;
        let mut scene = scene.declare(&[FIRST, NEXT]);
        scene.hand_over_with_burst(Reaction::AsksWorker);

        let returned = scene.log.locked().returned_as_full;
        assert!((1..BURST - BUFFER_CAPACITY).contains(&returned));
        scene.assert_handled(1, BURST - returned);
    }
}

#[test]
fn buffer_that_stays_full_does_not_hold_up_each_message() {
    for worker in [1, NEXT] {
        let mut scene = Scene::with_worker_on(worker).declare(&[FIRST, NEXT]);
        scene.hand_over_with_burst(Reaction::Refills(300));

        let accepted = scene.log.locked().accepted;
        scene.assert_handled(1, accepted);
    }
}

#[test]
fn tell_waits_for_a_full_buffer_as_long_as_the_holder_is_busy() {
    for worker in [1, NEXT] {
        let mut scene = Scene::with_worker_on(worker).declare(&[FIRST, NEXT]);
        scene.hand_over_with_burst(Reaction::Sleeps(40 * SECOND));
        scene.assert_handled(1, BURST);
    }
}

#[test]
fn tell_waits_for_a_full_buffer_without_a_holder_only_for_its_limit() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST]);
    scene.hand_over_with_burst(Reaction::None);

    // A minute has passed, and each further tell waits for 30 seconds.
    let log = scene.log.locked();
    assert_eq!(log.accepted, BUFFER_CAPACITY);
    assert_eq!(log.returned_otherwise, 2);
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
fn buffered_tells_wait_for_a_local_mailbox_that_refuses() {
    let mut scene = Scene::with_worker_on(NEXT);
    scene.mailbox = || Mailbox::bounded(4).overflow(Overflow::Refuse);
    let mut scene = scene.declare(&[FIRST, NEXT]);
    scene.send_late_jobs(1, 200);
    scene.cluster.spawn(NEXT, {
        let singleton = scene.cluster.program(NEXT).node.groups().named("z");
        async move {
            // This is the first message of the next holder.
            sleep(2 * SECOND + SECOND / 10).await;
            assert!(singleton.tell(Msg::Delay).await.is_ok());
        }
    });
    scene.stop_first(Stop::TreeFirst);
    scene.assert_handled(1, 200);
}

#[test]
fn buffered_tells_go_to_the_old_holder_if_its_successor_stops_too() {
    for worker in [FIRST, NEXT] {
        let mut scene = Scene::with_worker_on(worker).declare(&[FIRST, NEXT]);
        scene.send_late_jobs(1, 5);
        scene.send_late_jobs(1, 3);
        let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);
        scene.cluster.run_for(2 * SECOND + SECOND / 2);
        assert_eq!(scene.log.locked().accepted, 5);

        // Only the candidate stops, so the worker is still there for the second job.
        scene.terminate(NEXT, "z");
        scene.cluster.join(stopping);
        scene.assert_handled(2, 5);
        assert_eq!(scene.log.locked().returned_otherwise, 3);
    }
}

#[test]
fn buffered_tells_wait_for_a_late_successor() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST]);
    scene.send_late_jobs(2, 2);
    scene.stop_first(Stop::TreeFirst);
    scene.cluster.run_for(40 * SECOND);
    scene.declare(&[NEXT]).assert_handled(2, 4);
}

#[test]
fn buffered_tells_outlast_the_stop_of_all_candidates() {
    for returns_first in [true, false] {
        let mut scene = Scene::with_worker_on(1).declare(&[FIRST, 1]);
        scene.send_late_jobs(1, 5);

        // The successor never runs, because each of its starts fails.
        scene.log.locked().starts_fail = true;
        scene.terminate(FIRST, "z");
        let restart = |scene: &mut Scene| {
            scene.cluster.on(FIRST, async |program| {
                program.tree.restart_child("z").await.unwrap();
            });
            scene.cluster.run_for(SECOND);
        };
        if returns_first {
            restart(&mut scene);
        }
        scene.terminate(1, "z");
        scene.cluster.run_for(SECOND);
        if !returns_first {
            restart(&mut scene);
        }

        scene.log.locked().starts_fail = false;
        scene.cluster.run_for(20 * SECOND);
        scene.assert_handled(1, 5);
    }
}

#[test]
fn buffered_tells_do_not_go_to_an_old_holder_that_runs_its_stop() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, 1]);
    scene.log.locked().stop_time = 4 * SECOND;
    scene.send_late_jobs(1, 5);
    scene.cluster.on(FIRST, async |program| {
        let tree = program.tree.clone();
        tokio::spawn(async move {
            tree.terminate_child("z").await.unwrap();
            sleep(SECOND).await;
            tree.restart_child("z").await.unwrap();
        });
    });

    // The last successor withdraws after the old holder has handled its backlog.
    scene.cluster.run_for(4 * SECOND);
    assert_eq!(scene.log.locked().jobs, 1);
    scene.terminate(1, "z");

    scene.cluster.run_for(20 * SECOND);
    scene.assert_handled(1, 5);
}

#[test]
fn old_holder_waits_for_the_buffered_tells_that_are_on_their_way() {
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, 1]);

    // This opens the link of the tells. A stall would make its dial fail.
    let singleton = scene.cluster.program(1).node.groups().named("z");
    let count = async move |_| singleton.ask(Msg::Count).await;
    assert_eq!(scene.cluster.on(1, count), Ok(0));

    scene.send_late_jobs(1, 5);
    scene.send_late_jobs(0, 0);
    let tree = scene.cluster.program(FIRST).tree.clone();
    let stopping = async move { tree.terminate_child("z").await.unwrap() };
    let stopping = scene.cluster.spawn(FIRST, stopping);

    // The last successor withdraws, and its tells are delayed until the old holder's backlog is done.
    scene.cluster.run_for(4 * SECOND);
    assert_eq!(scene.log.locked().jobs, 1);
    scene.cluster.stall_links_for(1, SECOND);
    scene.terminate(1, "z");

    scene.cluster.join(stopping);
    scene.assert_handled(1, 5);
}

#[test]
fn old_holder_waits_for_a_buffer_that_it_outpaces() {
    // The successor stops shortly before the old holder's backlog ends. The holder is then idle
    // whenever the buffer waits for the credit of its link.
    let mut scene = Scene::with_worker_on(NEXT).declare(&[FIRST, NEXT]);
    scene.send_late_jobs(1, BUFFER_CAPACITY);
    scene.send_late_jobs(0, 0);
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);

    scene.cluster.run_for(4 * SECOND + SECOND / 4);
    scene.cluster.delay_packets(FIRST, SECOND / 10);
    scene.terminate(NEXT, "z");
    scene.cluster.join(stopping);
    scene.assert_handled(1, BUFFER_CAPACITY);
}

#[test]
fn handover_warns_if_a_node_does_not_confirm_its_buffers() {
    let warnings = Warnings::collect();
    let mut scene = Scene::with_worker_on(1).declare(&[FIRST, NEXT]);
    scene.send_late_jobs(0, 0);
    scene.send_late_jobs(0, 0);
    let stopping = scene.cluster.begin_stop(FIRST, Stop::TreeFirst);

    // The calls are confirmed by now, and the backlog ends a second later.
    scene.cluster.run_for(3 * SECOND + SECOND / 2);
    scene.cluster.stall_links_for(1, 4 * SECOND);
    scene.cluster.join(stopping);
    assert_eq!(warnings.with("did not finish its calls").len(), 1);
}

#[test]
fn task_of_the_old_holder_can_wait_for_a_caller() {
    for worker in [FIRST, 1] {
        let mut scene = Scene::with_worker_on(worker).declare(&[FIRST, NEXT]);
        scene.cluster.on(FIRST, async |program| {
            let singleton = program.node.groups().named("z");
            assert!(singleton.tell(Msg::JobInTask).await.is_ok());
        });
        scene.stop_first(Stop::TreeFirst);
        scene.assert_handled(1, 1);
    }
}

#[test]
fn ask_with_a_timeout_expires_behind_buffered_tells() {
    let mut scene = Scene::with_worker_on(NEXT);
    scene.mailbox = || Mailbox::bounded(4);
    let mut scene = scene.declare(&[FIRST, NEXT]);
    scene.log.locked().next_notice = Reaction::Sleeps(60 * SECOND);
    scene.send_late_jobs(1, 20);
    scene.stop_first(Stop::TreeFirst);

    scene.cluster.on(NEXT, async |program| {
        let worker = program.node.groups().named("worker");
        assert!(worker.tell(Msg::CheckBriefly).await.is_ok());
    });
    scene.cluster.run_for(2 * SECOND);
    assert_eq!(scene.log.locked().ask_error, Some(AskError::Expired.into()));
}

#[test]
fn node_that_leaves_counts_the_buffered_tells_without_a_holder() {
    for candidates in [&[FIRST][..], &[FIRST, 1]] {
        let mut scene = Scene::with_worker_on(1).declare(candidates);
        scene.send_late_jobs(2, 2);
        scene.log.locked().starts_fail = true;
        scene.stop_first(Stop::TreeFirst);

        let unsent = scene.cluster.on(1, async |program| {
            let counters = program.node.links().counters();
            let before = counters.count(LinkCount::MessagesUnsent);
            program.node.shutdown().await;
            sleep(SECOND).await;
            counters.count(LinkCount::MessagesUnsent) - before
        });
        assert_eq!(unsent, 4);
    }
}
