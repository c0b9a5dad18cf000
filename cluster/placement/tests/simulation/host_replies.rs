//! The reply of a host matches what has happened to the child.

use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};
use treewarden_cluster::Node;
use treewarden_cluster::remote::RemoteRef;
use treewarden_placement::{
    Item, KeeperConfig, Kinds, Refusal, StartError, cordon, host, keeper, start, stop,
};
use treewarden_runtime::{Actor, Context, Failure};
use treewarden_supervisor::{Child, Restart, Tree};

use super::cluster::{Cluster, Kind, SECOND};
use super::program::Job;

const KIND: &str = "scripted";

/// The arguments of a child, and its actor. Any message makes it crash.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Script {
    start_time: Duration,
    restart_time: Duration,
    fails: bool,
    exits_at_once: bool,
    is_temporary: bool,
}

impl Actor for Script {
    type Msg = Job;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        if self.exits_at_once {
            cx.stop();
        }
        Ok(())
    }

    async fn handle(&mut self, _: Job, _: &mut Context<Self>) -> Result<(), Failure> {
        Err(Failure::msg("it was told to crash"))
    }
}

impl Script {
    fn slow(start_time: Duration) -> Self {
        Self {
            start_time,
            ..Self::default()
        }
    }

    fn temporary(exits_at_once: bool) -> Self {
        Self {
            exits_at_once,
            is_temporary: true,
            ..Self::default()
        }
    }

    fn child(self, id: &str) -> Child {
        let incarnations = AtomicUsize::new(0);
        let child = Child::actor(id, move |_| {
            let is_first = incarnations.fetch_add(1, Ordering::Relaxed) == 0;
            async move {
                if is_first {
                    sleep(self.start_time).await;
                } else {
                    sleep(self.restart_time).await;
                }
                if self.fails {
                    return Err(Failure::msg("its arguments are invalid"));
                }
                Ok(self)
            }
        });
        child.restart(if self.is_temporary {
            Restart::Temporary
        } else {
            Restart::Permanent
        })
    }
}

struct Host {
    node: Arc<Node>,
    tree: Tree,
    children_made: Arc<AtomicUsize>,
}

impl Host {
    async fn start(
        &self,
        id: &str,
        script: Script,
        limit: Duration,
    ) -> Result<RemoteRef<Job>, StartError> {
        start(&self.node, &self.node.id(), KIND, id, &script, limit).await
    }

    fn children_made(&self) -> usize {
        self.children_made.load(Ordering::Relaxed)
    }

    /// Makes the host's tree busy with a restart for the next three seconds.
    async fn begin_slow_restart(&self) {
        let script = Script {
            restart_time: 3 * SECOND + SECOND / 2,
            ..Script::default()
        };
        let child = self.start("restarts", script, SECOND).await.unwrap();
        child.tell(Job::Sleep(SECOND)).await.unwrap();
        sleep(SECOND / 2).await;
    }
}

fn with_host<F: Future<Output = ()> + Send + 'static>(
    test: impl FnOnce(Host) -> F + Send + 'static,
) {
    let mut cluster = Cluster::new(0, 1, Duration::ZERO);
    cluster.start(0, Kind::Plain);
    cluster.on(0, async |program| {
        let children_made = Arc::new(AtomicUsize::new(0));
        let counter = children_made.clone();
        let kinds = Kinds::new().actor::<Job, Script>(KIND, move |id, script| {
            counter.fetch_add(1, Ordering::Relaxed);
            script.child(id)
        });
        let kinds = kinds.actor::<Job, ()>("future", |id, ()| Child::future(id, pending::<()>));
        let host = host("host", program.node.clone(), kinds);
        program.tree.start_child(host).await.unwrap();

        let host = Host {
            node: program.node,
            tree: program.tree,
            children_made,
        };
        test(host).await;
    });
}

fn is_failed<T>(result: &Result<T, StartError>) -> bool {
    matches!(result, Err(StartError::Refused(Refusal::Failed { .. })))
}

#[test]
fn child_that_exits_at_once_has_started() {
    with_host(async |host| {
        let job = host.start("job", Script::temporary(true), SECOND).await;
        let mut monitor = job.unwrap().monitor();
        timeout(SECOND, monitor.next()).await.unwrap();
    });
}

#[test]
fn running_child_that_is_no_actor_is_refused() {
    with_host(async |host| {
        let started = start::<Job>(&host.node, &host.node.id(), "future", "x", &(), SECOND).await;
        assert!(is_failed(&started), "{started:?}");
    });
}

#[test]
fn stop_of_a_child_that_has_exited_returns_false() {
    with_host(async |host| {
        let child = host.start("x", Script::temporary(false), SECOND).await;
        child.unwrap().tell(Job::Sleep(SECOND)).await.unwrap();
        sleep(SECOND).await;

        let stopped = stop(&host.node, &host.node.id(), "x", SECOND).await;
        assert_eq!(stopped, Ok(false));
    });
}

#[test]
fn starts_behind_a_slow_restart_are_refused_in_time() {
    with_host(async |host| {
        host.begin_slow_restart().await;
        let began = Instant::now();
        let (first, second) = tokio::join!(
            biased;
            host.start("y", Script::default(), 4 * SECOND),
            host.start("z", Script::default(), SECOND),
        );
        assert!(is_failed(&first), "{first:?}");
        assert!(is_failed(&second), "{second:?}");
        assert!(began.elapsed() < 3 * SECOND);

        sleep(5 * SECOND).await;
        assert_eq!(host.children_made(), 1);
    });
}

#[test]
fn start_behind_a_slow_restart_sees_a_later_cordon() {
    with_host(async |host| {
        host.begin_slow_restart().await;
        let cordoning = async {
            sleep(SECOND).await;
            cordon(&host.node, "").await.unwrap();
        };
        let starting = host.start("y", Script::default(), 10 * SECOND);
        let (started, ()) = tokio::join!(starting, cordoning);
        assert_eq!(started.err(), Some(StartError::Refused(Refusal::Cordoned)));
    });
}

#[test]
fn failure_answers_only_an_equal_request() {
    with_host(async |host| {
        let bad = Script {
            fails: true,
            ..Script::slow(SECOND)
        };
        let limit = 10 * SECOND;
        let (first, repeated, good, late) = tokio::join!(
            biased;
            host.start("x", bad, limit),
            host.start("x", bad, limit),
            host.start("x", Script::default(), limit),
            host.start("x", bad, limit),
        );

        assert!(is_failed(&first) && is_failed(&repeated));
        good.unwrap();
        let runs = matches!(
            late,
            Err(StartError::Refused(Refusal::AlreadyRunning { .. }))
        );
        assert!(runs, "{late:?}");
        assert_eq!(host.children_made(), 2);
    });
}

#[test]
fn start_is_not_refused_while_an_earlier_one_of_its_id_is_queued() {
    with_host(async |host| {
        let (_, earlier, repeated) = tokio::join!(
            biased;
            host.start("slow", Script::slow(3 * SECOND), 10 * SECOND),
            host.start("y", Script::default(), 10 * SECOND),
            host.start("y", Script::default(), SECOND),
        );
        earlier.unwrap();
        let is_unknown = matches!(repeated, Err(StartError::NoAnswer(_)));
        assert!(is_unknown, "{repeated:?}");
    });
}

#[test]
fn queued_starts_of_one_id_are_all_refused_by_a_busy_host() {
    with_host(async |host| {
        let (_, earlier, repeated) = tokio::join!(
            biased;
            host.start("slow", Script::slow(5 * SECOND), 10 * SECOND),
            host.start("y", Script::default(), SECOND),
            host.start("y", Script::default(), 2 * SECOND),
        );
        assert!(is_failed(&earlier) && is_failed(&repeated));
    });
}

#[test]
fn item_that_keeps_exiting_is_placed_again_with_a_backoff() {
    for exits_at_once in [false, true] {
        with_host(async move |host| {
            let item = Item::new("x", KIND, &Script::temporary(exits_at_once)).unwrap();
            let config = KeeperConfig::new(2 * SECOND);
            let keeper = keeper("keeper", host.node.clone(), config, vec![item]);
            host.tree.start_child(keeper).await.unwrap();

            for _ in 0..250 {
                sleep(SECOND / 10).await;
                for replica in host.node.groups().addresses("x") {
                    let address = replica.address;
                    let replica = host.node.remote(&address.node, &address.target);
                    replica.tell(Job::Sleep(SECOND)).await.unwrap();
                }
            }

            // The pauses are 1, 2, 4, 8 and 16 seconds.
            assert_eq!(host.children_made(), 5, "at once: {exits_at_once}");
        });
    }
}
