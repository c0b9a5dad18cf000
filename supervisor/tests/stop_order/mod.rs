//! Builds random trees, stops them in each of the four ways, and compares the moment at which each
//! child and connection ends with the documented order and time limits.
//!
//! Threads and processes are left out, because they do not run in virtual time.

mod build;
mod plan;

use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::random::Random;
use treewarden_supervisor::machine::Strategy;
use treewarden_supervisor::{Child, Restart, Shutdown, ShutdownReport, Supervisor, Tree};
use treewarden_test_support::seeds::for_seeds;

use self::build::{ACCEPT_INTERVAL, Life, Lives, START_TIMEOUT, build, endless_backoff};
use self::plan::{Kind, Node, Plan, Restarting, Way, Worker};
use crate::common::jobs::Jobs;
use crate::common::{Log, Order, actor, puppet, system};

/// Longer than any correct stop.
const LONG: Duration = Duration::from_secs(2000);
/// How long a tree runs before it is stopped.
const UPTIME: Duration = Duration::from_secs(3);

#[test]
fn shutdown_follows_the_protocol() {
    check(Way::Shutdown);
}

#[test]
fn stop_by_the_parent_follows_the_protocol() {
    check(Way::StopByParent);
}

#[test]
fn giving_up_follows_the_protocol() {
    check(Way::GivingUp);
}

#[test]
fn group_restart_follows_the_protocol() {
    check(Way::GroupRestart);
}

fn check(way: Way) {
    for_seeds(150, |seed| {
        let random = &mut Random::new(seed);
        let mut plan = Plan::random(random, "s".into(), 2, way == Way::GroupRestart);

        // A busy root would handle the failure of the trigger late.
        plan.add_restarts(random, matches!(way, Way::Shutdown | Way::StopByParent));
        let has_jobs = matches!(way, Way::Shutdown | Way::StopByParent) && random.one_in(4);
        let jobs = has_jobs.then(Jobs::default);
        plan.add_intake(random);

        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let lives = Lives::default();
            let stopped_at = Instant::now() + UPTIME;
            let report = run(&plan, way, &lives, jobs.as_ref()).await;
            assert_eq!(jobs.map_or(0, |jobs| jobs.lost()), 0, "lost jobs: {plan:?}");

            let mut judge = Judge {
                lives: lives.lock().unwrap().clone(),
                is_failure: matches!(way, Way::GivingUp | Way::GroupRestart),
                stopped_at,
                has_lost_work: false,
            };
            let ended = judge.supervisor(&plan, stopped_at);
            if let Some(report) = report {
                assert_eq!(report.took, ended - stopped_at, "{report}\n{plan:?}");
                assert_eq!(
                    report.is_clean(),
                    !judge.has_lost_work,
                    "{report}\n{plan:?}"
                );
            }
        });
    });
}

/// Starts the tree and stops it. Returns the report if this way has one.
async fn run(plan: &Plan, way: Way, lives: &Lives, jobs: Option<&Jobs>) -> Option<ShutdownReport> {
    let backoff = match way {
        Way::GivingUp => endless_backoff().max_consecutive(0),
        _ => endless_backoff(),
    };
    let trigger = puppet("trigger", &Log::default()).shutdown(Shutdown::Infinity);
    let (mut root, complete) = build(plan, Some(trigger.backoff(backoff)), lives);
    let mut path = "";
    if way == Way::StopByParent {
        root =
            Supervisor::one_for_one("parent").child(Child::from(root).restart(Restart::Temporary));
        path = &plan.name;
    }
    let tree = root.start(&system()).await.unwrap();
    complete(&tree.supervisor(path).unwrap());
    let uptime = sleep(UPTIME);
    if let Some(jobs) = jobs {
        let supervisors = ordered_supervisors(plan, tree.supervisor(path).unwrap());
        for supervisor in &supervisors {
            jobs.spawn_burst_at_stop(supervisor);
        }

        // The restarts of the plan are in progress by then.
        sleep(UPTIME - Duration::from_millis(50)).await;
        for supervisor in &supervisors {
            jobs.spawn_burst(supervisor);
        }
    }
    uptime.await;

    match way {
        Way::Shutdown => return Some(tree.shutdown().await),
        Way::StopByParent => tree.terminate_child(path).await.unwrap(),
        Way::GivingUp | Way::GroupRestart => {
            actor(&tree, "trigger").tell(Order::Fail).await.unwrap();
            sleep(LONG).await;
        }
    }
    match way {
        Way::GivingUp => Some(tree.shutdown().await),
        _ => None,
    }
}

/// Returns the supervisors that are not dynamic. Further children do not change their time limits.
fn ordered_supervisors(plan: &Plan, tree: Tree) -> Vec<Tree> {
    let mut found = Vec::new();
    for node in &plan.children {
        if let Node::Subtree(subtree) = node {
            let below = tree.supervisor(&subtree.name).unwrap();
            found.extend(ordered_supervisors(subtree, below));
        }
    }
    found.extend((plan.strategy != Strategy::Dynamic).then_some(tree));
    found
}

fn limit_of(shutdown: Shutdown) -> Duration {
    match shutdown {
        Shutdown::BrutalKill => Duration::ZERO,
        Shutdown::Timeout(limit) => limit,
        Shutdown::Infinity => LONG,
    }
}

/// Walks through a plan in the documented order. Each method takes the moment at which a stop
/// begins, checks the recorded lives, and returns the moment at which that stop ends.
struct Judge {
    lives: Vec<Life>,
    is_failure: bool,
    stopped_at: Instant,
    has_lost_work: bool,
}

impl Judge {
    fn supervisor(&mut self, plan: &Plan, began: Instant) -> Instant {
        let mut drained = began;
        for intake in plan.workers().filter(|worker| worker.kind.is_intake()) {
            drained = drained.max(self.connections(intake, began));
        }

        for worker in plan.workers() {
            if worker.declared_intake.is_some() {
                drained = drained.max(self.worker(plan, worker, began));
            }
        }

        let mut ended = drained;
        for node in plan.children.iter().rev() {
            let turn = if plan.strategy == Strategy::Dynamic {
                drained
            } else {
                ended
            };
            ended = ended.max(match node {
                Node::Subtree(subtree) => self.supervisor(subtree, turn),
                Node::Worker(worker) if worker.kind.is_intake() => turn,
                Node::Worker(worker) if worker.declared_intake.is_some() => turn,
                Node::Worker(worker) if worker.restart == Some(Restarting::Hangs) => {
                    self.hung_starts(worker, turn)
                }
                Node::Worker(worker) => self.worker(plan, worker, turn),
            });
        }
        ended
    }

    fn connections(&mut self, intake: &Worker, began: Instant) -> Instant {
        let limit = if self.is_failure {
            Duration::ZERO
        } else {
            limit_of(intake.shutdown)
        };
        let mut drained = began;
        let mut count = 0;
        for life in self.lives.iter().filter(|life| life.name == intake.name) {
            assert!(life.began <= began, "{intake:?} accepted during the drain");
            let expected = (life.began + intake.needs).min(began + limit);
            assert_eq!(
                life.ended, expected,
                "the end of a connection of {intake:?}"
            );
            self.has_lost_work |= !life.has_finished && intake.shutdown != Shutdown::BrutalKill;
            drained = drained.max(life.ended);
            count += 1;
        }

        let served_for = began - self.stopped_at + UPTIME;
        assert!(
            (count + 1) * ACCEPT_INTERVAL >= served_for,
            "{intake:?} lost a connection"
        );
        drained
    }

    /// Each start ends at its own deadline, or at that of its stop if that is earlier.
    fn hung_starts(&mut self, worker: &Worker, turn: Instant) -> Instant {
        self.has_lost_work = true;
        let mut ended = turn;
        for life in self.lives.iter().filter(|life| life.name == worker.name) {
            let expected = (life.began + START_TIMEOUT).min(turn + limit_of(worker.shutdown));
            assert_eq!(life.ended, expected, "the end of a start of {worker:?}");
            ended = ended.max(life.ended);
        }
        ended
    }

    fn worker(&mut self, plan: &Plan, worker: &Worker, turn: Instant) -> Instant {
        let life = self.lives.iter().find(|life| life.name == worker.name);
        let life = life.unwrap_or_else(|| panic!("{worker:?} still runs"));
        let has_no_cleanup = worker.shutdown == Shutdown::BrutalKill
            || matches!(worker.kind, Kind::Future | Kind::JoinHandle);
        self.has_lost_work |= !life.has_finished && !has_no_cleanup;

        let takes = match worker.kind {
            _ if worker.is_in_backoff => return turn,
            _ if has_no_cleanup => Duration::ZERO,
            // Its producer may have stopped long before, so it may end before its turn.
            Kind::Writer if self.is_failure => {
                assert!(life.ended <= turn, "{worker:?} was awaited after a failure");
                return turn;
            }
            Kind::Writer => {
                assert!(
                    life.has_finished,
                    "the producer of {worker:?} kept the channel"
                );
                return life.ended;
            }
            Kind::EndlessLoop if self.is_failure => Duration::ZERO,
            Kind::EndlessLoop => limit_of(worker.shutdown),
            _ => worker.needs.min(limit_of(worker.shutdown)),
        };
        assert_eq!(
            life.ended - self.stopped_at,
            turn + takes - self.stopped_at,
            "the end of {worker:?} in {plan:?}"
        );
        life.ended
    }
}
