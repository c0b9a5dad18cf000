//! Intake that is recycled or starting when its siblings stop.

use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_runtime::Failure;
use treewarden_supervisor::{Child, Recycle, Supervisor};

use crate::common::{Log, Order, actor, puppet, slow_to_stop, system};

const SECOND: Duration = Duration::from_secs(1);

/// Returns intake whose cleanup takes a second. Its second incarnation never completes its start.
fn source(log: &Log) -> Child {
    let log = log.clone();
    let task = Child::task("source", move |cx| {
        let log = log.clone();
        async move {
            if cx.incarnation() != 2 {
                cx.ready();
            }
            cx.cancelled().await;
            sleep(SECOND).await;
            log.note("-source");
            Ok::<(), Failure>(())
        }
    });
    task.intake()
}

#[tokio::test(start_paused = true)]
async fn shutdown_awaits_intake_that_is_starting() {
    for app in [Supervisor::one_for_one("app"), Supervisor::dynamic("app")] {
        for is_recycled in [true, false] {
            let log = Log::default();
            let source = source(&log).recycle(Recycle::new().age(10 * SECOND));
            let app = app.clone().children([source, puppet("sink", &log)]);
            let tree = app.start(&system()).await.unwrap();
            if !is_recycled {
                assert!(tree.system().kill_at(&tree.inspect().children[0].path));
            }
            sleep(20 * SECOND).await;
            log.take();

            let report = tree.shutdown().await;
            assert_eq!(log.take(), "-source -sink");
            assert!(report.is_clean(), "{report}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn group_restart_awaits_its_intake_first() {
    for app in [
        Supervisor::one_for_all("app"),
        Supervisor::rest_for_one("app"),
    ] {
        let log = Log::default();
        let trigger = puppet("trigger", &Log::default());
        let other = slow_to_stop("other", 2 * SECOND).intake();
        let app = app.children([trigger, source(&log), other, puppet("sink", &log)]);
        let tree = app.start(&system()).await.unwrap();

        actor(&tree, "trigger").tell(Order::Fail).await.unwrap();
        sleep(SECOND * 3 / 2).await;
        assert_eq!(log.take(), "+sink -source");
        sleep(SECOND).await;
        assert_eq!(log.take(), "-sink");
    }
}

#[tokio::test(start_paused = true)]
async fn recycled_intake_returns_while_a_later_group_stops() {
    let log = Log::default();
    let source = puppet("source", &log).recycle(Recycle::new().age(10 * SECOND));
    let trigger = puppet("trigger", &Log::default());
    let children = [source.intake(), trigger, slow_to_stop("slow", 4 * SECOND)];
    let app = Supervisor::rest_for_one("app").children(children);
    let tree = app.start(&system()).await.unwrap();
    let source = actor(&tree, "source");

    sleep(8 * SECOND).await;
    source.tell(Order::Busy(4 * SECOND)).await.unwrap();
    sleep(3 * SECOND).await;
    actor(&tree, "trigger").tell(Order::Fail).await.unwrap();

    assert!(timeout(2 * SECOND, source.ask(Order::Count)).await.is_ok());
    assert_eq!(log.take(), "+source -source +source");
}
