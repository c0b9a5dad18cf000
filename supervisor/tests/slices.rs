//! A stop of many children lets the other tasks of its worker run in between.

use std::borrow::Cow;
use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::task::Poll;
use std::time::Duration;

use treewarden_runtime::host::Life;
use treewarden_runtime::plumbing::YieldNow;
use treewarden_runtime::{ExitReason, System};
use treewarden_supervisor::{
    AdminError, Child, ChildContext, ChildKind, Restart, Shutdown, Supervisor, Tree,
};

const CHILDREN: usize = 1500;
/// The most steps that may pass between two polls of another task.
const STEPS_MAX: usize = 300;
const TIMEOUT: Duration = Duration::from_millis(5);

/// Counts its stop, its kill and its removal as one step each.
struct Counted {
    context: ChildContext,
    steps: Arc<AtomicUsize>,
    is_stuck: bool,
}

impl Counted {
    fn exit(&self, reason: ExitReason) {
        self.context.observer().on_life(Life::Exited {
            incarnation: 1,
            reason,
            suspect: None,
        });
    }
}

impl ChildKind for Counted {
    fn kind(&self) -> Cow<'static, str> {
        "counted".into()
    }

    fn start(&mut self, incarnation: u64) {
        let observer = self.context.observer();
        observer.on_life(Life::Started { incarnation });
    }

    fn stop(&mut self) {
        self.steps.fetch_add(1, SeqCst);
        if !self.is_stuck {
            self.exit(ExitReason::Shutdown);
        }
    }

    fn kill(&mut self) {
        self.steps.fetch_add(1, SeqCst);
        self.exit(ExitReason::Killed);
    }

    fn retire(&mut self) {
        self.steps.fetch_add(1, SeqCst);
    }
}

/// Counts its drop as one step.
struct Step(Arc<AtomicUsize>);

impl Drop for Step {
    fn drop(&mut self) {
        self.0.fetch_add(1, SeqCst);
    }
}

/// A root, and the dynamic supervisor below it.
struct Crowd {
    root: Tree,
    crowd: Tree,
    steps: Arc<AtomicUsize>,
}

impl Crowd {
    async fn empty() -> Self {
        let crowd = Child::from(Supervisor::dynamic("crowd")).restart(Restart::Transient);
        let root = Supervisor::one_for_one("app").child(crowd);
        let root = root.start(&System::new("test")).await.unwrap();
        Crowd {
            crowd: root.supervisor("crowd").unwrap(),
            root,
            steps: Arc::default(),
        }
    }

    async fn full(is_stuck: bool) -> Self {
        let crowd = Self::empty().await;
        for _ in 0..CHILDREN {
            crowd
                .crowd
                .start_child(crowd.child(is_stuck))
                .await
                .unwrap();
        }
        crowd
    }

    fn child(&self, is_stuck: bool) -> Child {
        let steps = self.steps.clone();
        let child = Child::custom("child", move |context| {
            let steps = steps.clone();
            Ok(Box::new(Counted {
                context,
                steps,
                is_stuck,
            }) as Box<dyn ChildKind>)
        });
        child.shutdown(Shutdown::Timeout(TIMEOUT))
    }

    /// Spawns one-shot futures that never return, and lets them start.
    async fn spawn_stuck_futures(&self) {
        for _ in 0..CHILDREN {
            let step = Step(self.steps.clone());
            let job = self.crowd.spawn_once("job", async move {
                let _step = step;
                pending::<()>().await
            });
            job.shutdown(Shutdown::Timeout(TIMEOUT));
        }
        tokio::time::sleep(TIMEOUT).await;
    }

    /// Lets a millisecond pass in each turn of this task, until `total` steps have been taken.
    /// Asserts that no turn had to wait for too many of them.
    async fn assert_sliced(&self, total: usize) {
        let steps = self.steps.clone();
        let other_task = async move {
            let mut seen = 0;
            while seen < total {
                // The first poll moves the clock, and the rest only yields.
                let mut advance = Box::pin(tokio::time::advance(Duration::from_millis(1)));
                let _ = poll_fn(|cx| Poll::Ready(advance.as_mut().poll(cx))).await;
                YieldNow::default().await;
                let before = std::mem::replace(&mut seen, steps.load(SeqCst));
                assert!(
                    seen - before <= STEPS_MAX,
                    "{} steps at once",
                    seen - before
                );
            }
        };
        tokio::spawn(other_task).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn children_stop_in_slices_and_each_gets_its_timeout() {
    let crowd = Crowd::full(false).await;
    let (report, ()) = tokio::join!(crowd.root.shutdown(), crowd.assert_sliced(2 * CHILDREN));
    assert!(report.took > TIMEOUT && report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn stuck_children_are_killed_in_slices_and_in_start_order() {
    let crowd = Crowd::full(true).await;
    let (report, ()) = tokio::join!(crowd.root.shutdown(), crowd.assert_sliced(3 * CHILDREN));
    let killed = report.stalled.iter().map(|stall| stall.path.to_string());
    assert!(killed.eq((1..=CHILDREN).map(|number| format!("/app/crowd/child#{number}"))));
    assert!(report.stalled.iter().all(|stall| stall.reason.is_some()));
}

#[tokio::test(start_paused = true)]
async fn killed_subtree_removes_its_children_in_slices_before_it_restarts() {
    let crowd = Crowd::full(true).await;
    crowd.crowd.kill();
    crowd.assert_sliced(2 * CHILDREN).await;
    tokio::time::sleep(TIMEOUT).await;
    assert_eq!(crowd.crowd.count_children().await.unwrap().workers, 0);
}

#[tokio::test(start_paused = true)]
async fn call_between_two_slices_is_rejected() {
    let crowd = Crowd::full(false).await;
    let late_start = async {
        while crowd.steps.load(SeqCst) == 0 {
            YieldNow::default().await;
        }
        crowd
            .crowd
            .start_child(Child::future("late", pending))
            .await
    };
    let (report, late) = tokio::join!(crowd.crowd.shutdown(), late_start);
    assert!(matches!(late, Err(AdminError::ShuttingDown)));
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(start_paused = true)]
async fn one_shot_futures_are_dropped_in_slices() {
    let crowd = Crowd::empty().await;
    crowd.spawn_stuck_futures().await;
    crowd.crowd.kill();
    crowd.assert_sliced(CHILDREN).await;
}

#[tokio::test(start_paused = true)]
async fn one_shot_futures_are_stopped_in_slices() {
    let crowd = Crowd::empty().await;
    for _ in 0..CHILDREN {
        crowd.crowd.spawn_once("job", pending::<()>());
    }
    tokio::time::sleep(TIMEOUT).await;

    let tree = crowd.crowd.clone();
    let other_task = tokio::spawn(async move {
        let mut seen = 0;
        while seen < CHILDREN {
            YieldNow::default().await;
            let futures = tree.inspect().children;
            let stopping = futures.iter().filter(|future| future.state == "stopping");
            let before = std::mem::replace(&mut seen, stopping.count());
            assert!(seen - before <= STEPS_MAX, "{} at once", seen - before);
        }
    });
    crowd.root.shutdown().await;
    other_task.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn stuck_one_shot_futures_time_out_in_slices() {
    let crowd = Crowd::empty().await;
    crowd.spawn_stuck_futures().await;

    // The clock stands still during the stop, so that all futures have the same deadline.
    let overdue = async {
        tokio::time::sleep(TIMEOUT / 2).await;
        crowd.assert_sliced(CHILDREN).await;
    };
    let (report, ()) = tokio::join!(crowd.root.shutdown(), overdue);
    let killed = report.stalled.iter().map(|stall| stall.path.to_string());
    assert!(killed.eq((1..=CHILDREN).map(|number| format!("/app/crowd/job#{number}"))));
}

#[tokio::test(start_paused = true)]
async fn killed_one_shot_future_is_not_polled_before_its_slice() {
    let crowd = Crowd::empty().await;
    crowd.spawn_stuck_futures().await;
    let (resume, resumed) = tokio::sync::oneshot::channel();
    let last = crowd.crowd.spawn_once("last", resumed);
    tokio::time::sleep(TIMEOUT).await;

    crowd.crowd.kill();
    while crowd.steps.load(SeqCst) == 0 {
        YieldNow::default().await;
    }
    resume.send(()).unwrap();
    assert!(matches!(last.await, ExitReason::Killed));
}

#[tokio::test(start_paused = true)]
async fn long_report_is_copied_in_slices() {
    let crowd = Crowd::full(true).await;
    let first = crowd.root.shutdown().await;

    let other_task = tokio::spawn(async {});
    let second = crowd.root.shutdown().await;
    assert!(other_task.is_finished());
    assert_eq!(second.stalled.len(), CHILDREN);
    assert_eq!(second.to_string(), first.to_string());
}

#[tokio::test(start_paused = true)]
async fn timers_are_served_between_slices_that_wake_no_task() {
    let crowd = Crowd::full(false).await;
    let steps = crowd.steps.clone();
    let other_task = tokio::spawn(async move {
        while steps.load(SeqCst) == 0 {
            YieldNow::default().await;
        }

        // Tokio resumes this task when it has served its timers and I/O.
        tokio::task::yield_now().await;
        steps.load(SeqCst)
    });
    crowd.root.shutdown().await;
    assert!(other_task.await.unwrap() < CHILDREN);
}
