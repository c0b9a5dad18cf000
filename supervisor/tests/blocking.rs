//! Blocking functions as children. They run on real threads, so these tests use real time.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::common::{Log, next, puppet, system};
use crossbeam_channel::{bounded, select};
use treewarden_runtime::{ExitReason, Failure};
use treewarden_supervisor::{
    Backoff, BlockingContext, Child, Report, Restart, Shutdown, Supervisor,
};
use treewarden_test_support::soon;

#[tokio::test]
async fn return_value_determines_the_exit_reason() {
    type Row = (fn(&BlockingContext) -> Result<(), Failure>, &'static str);
    let table: [Row; 3] = [
        (|cx| (cx.ready(), Ok(())).1, "Normal"),
        (|cx| (cx.ready(), Err(Failure::msg("no luck"))).1, "no luck"),
        (
            |cx| {
                cx.ready();
                panic!("ouch")
            },
            "ouch",
        ),
    ];
    for (function, expected) in table {
        let tree = Supervisor::one_for_one("app").start(&system()).await;
        let tree = tree.expect("it starts");
        let mut events = tree.events();
        let child = Child::blocking("work", function).restart(Restart::Temporary);
        soon(tree.start_child(child)).await.expect("it starts");
        let is_exit = |report: &Report<ExitReason>| matches!(report, Report::Exited { .. });
        let event = soon(next(&mut events, is_exit)).await;
        let Report::Exited { reason, .. } = event.report else {
            panic!("an exit");
        };
        let told = format!("{reason:?} {reason}");
        assert!(told.contains(expected), "{told}");
    }
}

#[tokio::test]
async fn function_can_use_the_runtime_of_its_tree() {
    let child = Child::blocking("work", |cx| {
        let runtime = tokio::runtime::Handle::current();
        let spawned = tokio::spawn(async { tokio::time::sleep(Duration::from_millis(1)).await });
        runtime.block_on(spawned)?;
        cx.ready();
        let _ = cx.cancelled().recv();
        Ok::<(), Failure>(())
    });
    let tree = Supervisor::one_for_one("app").child(child);
    let tree = soon(tree.start(&system())).await;
    assert!(soon(tree.expect("it starts").shutdown()).await.is_clean());
}

#[tokio::test]
async fn failure_before_ready_is_a_failed_start() {
    let child = Child::blocking("work", |_| Err(Failure::msg("no file")));
    let tree = Supervisor::one_for_one("app").child(child);
    let error = soon(tree.start(&system())).await.expect_err("it fails");
    assert!(error.to_string().contains("no file"), "{error}");
}

#[tokio::test]
async fn channel_keeps_its_items_across_restarts() {
    let (jobs, waiting) = bounded::<u32>(100);
    let (done, results) = bounded::<(u32, u64)>(100);
    let tree = Supervisor::one_for_one("app")
        .intensity(10, Duration::from_secs(60))
        .child(Child::blocking("work", move |cx| {
            cx.each(&waiting, |job| {
                assert_ne!(job, 3, "the third is poison");
                done.send((job, cx.incarnation()))
            })
        }))
        .start(&system())
        .await
        .expect("it starts");
    for job in 1..=5 {
        jobs.send(job).expect("it takes jobs");
    }
    let done = tokio::task::spawn_blocking(move || results.iter().take(4).collect::<Vec<_>>());
    let done = soon(done).await.expect("no panic");
    assert_eq!(done, [(1, 1), (2, 1), (4, 2), (5, 2)]);
    assert!(soon(tree.shutdown()).await.is_clean());
}

#[tokio::test]
async fn stop_is_observed_by_select_and_by_polling() {
    let log = Log::default();
    let selecting = Child::blocking("selecting", |cx| {
        let (_nobody, never) = bounded::<()>(0);
        cx.ready();
        select! {
            recv(cx.cancelled()) -> _ => Ok::<(), Failure>(()),
            recv(never) -> _ => panic!("nobody sends"),
        }
    });
    let looking = Child::blocking("looking", |cx| {
        cx.ready();
        while !cx.is_cancelled() {
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok::<(), Failure>(())
    });
    let tree = Supervisor::one_for_one("app")
        .child(selecting)
        .child(puppet("a", &log))
        .child(looking)
        .start(&system())
        .await
        .expect("it starts");
    let report = soon(tree.shutdown()).await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test]
async fn hung_function_is_abandoned_and_late_one_counts_as_killed() {
    let released = Arc::new(AtomicBool::new(false));
    let its_released = released.clone();
    let deaf = Child::blocking("deaf", move |cx| {
        cx.ready();
        while !its_released.load(Ordering::SeqCst) {
            std::thread::sleep(Duration::from_millis(1));
        }
        Ok::<(), Failure>(())
    });
    let (holds, held) = bounded::<()>(0);
    let late = Child::blocking("late", move |cx| {
        cx.ready();
        let _ = cx.cancelled().recv();
        let _ = held.recv();
        Ok::<(), Failure>(())
    });
    let briefly = Shutdown::Timeout(Duration::from_millis(20));
    let tree = Supervisor::one_for_one("app")
        // This gives `late` enough time to return, even on a busy machine.
        .report_hung_after(Duration::from_secs(4))
        .abandon_hung_on_shutdown()
        .child(deaf.shutdown(briefly))
        .child(late.shutdown(briefly))
        .start(&system())
        .await
        .expect("it starts");
    // `late` is stopped first, and is released after its shutdown timeout expires.
    let mut events = tree.events();
    let lets_go = async move {
        let is_stall = |report: &Report<ExitReason>| matches!(report, Report::Stalled { .. });
        next(&mut events, is_stall).await;
        drop(holds);
    };
    let (report, ()) = tokio::join!(soon(tree.shutdown()), soon(lets_go));
    let stalled: Vec<_> = report
        .stalled
        .iter()
        .map(|stall| (&*stall.path, stall.reason.as_ref().map(ExitReason::kind)))
        .collect();
    assert_eq!(
        stalled,
        [("/app/late", Some("killed")), ("/app/deaf", None)]
    );
    released.store(true, Ordering::SeqCst);
}

#[tokio::test]
async fn failure_cancels_the_helpers_of_a_blocking_child() {
    let (helpers, mut cancellations) = tokio::sync::mpsc::unbounded_channel();
    let fails = Child::blocking("fails", move |cx| {
        helpers.send(cx.cancelled().clone()).unwrap();
        cx.ready();
        Err::<(), _>(Failure::msg("broken"))
    });
    let backoff = Backoff::constant(Duration::from_secs(3600));
    let app = Supervisor::one_for_one("app").child(fails.backoff(backoff));
    let tree = app.launch(&system()).unwrap();
    let mut events = tree.events();

    next(&mut events, |report| {
        matches!(report, Report::Exited { .. })
    })
    .await;
    let cancelled = cancellations.recv().await.unwrap();
    assert!(cancelled.try_recv().unwrap_err().is_disconnected());
}
