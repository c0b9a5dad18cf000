//! Runs a tree as the whole program (feature `signal`): starts it, waits for it, and shuts it down
//! gracefully.
//!
//! `until_the_end` waits and stops the trees, and `End` describes the outcome.

mod signal;

use std::{
    env, fmt,
    future::Future,
    io,
    path::Path,
    pin::pin,
    process::ExitCode,
    sync::{Arc, Mutex},
};

use futures_util::future::{FusedFuture, FutureExt};
use tokio::task_local;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ExitReason, Failure, plumbing::RetainedRoots};

pub use self::signal::{Signal, terminated};
use crate::error::{StartError, SupervisorError};
use crate::events::report::ShutdownReport;
use crate::tree::Tree;

task_local! {
    /// The trees that the program's `start` future has launched so far.
    static BEGUN: Arc<Mutex<Vec<Begun>>>;
}

/// A tree that the `start` future has launched.
struct Begun {
    tree: Tree,
    /// Whether the `start` future has seen or caused the tree's exit.
    is_exit_known: bool,
}

/// Records a tree that is being launched, if the caller is the program's `start` future.
pub(crate) fn begins(tree: &Tree) {
    // The tree may own the last handle of a node that was started before `run`. Once a tree runs,
    // a node may belong to one of its children instead, and must release its port at a restart.
    let is_first = BEGUN.try_with(|begun| begun.locked().is_empty()) == Ok(true);
    if is_first && let Some(nodes) = RetainedRoots::current() {
        nodes.add_from(tree.system());
    }

    let _ = BEGUN.try_with(|begun| {
        begun.locked().push(Begun {
            tree: tree.clone(),
            is_exit_known: false,
        });
    });
}

/// Records that the caller knows of a tree's exit, if the caller is the program's `start` future.
pub(crate) fn knows_exit(tree: &Tree) {
    let _ = BEGUN.try_with(|begun| {
        let mut begun = begun.locked();
        let mut newest_first = begun.iter_mut().rev();
        if let Some(known) = newest_first.find(|one| Arc::ptr_eq(&one.tree.cell, &tree.cell)) {
            known.is_exit_known = true;
        }
    });
}

/// Runs a supervision tree as the whole program, and returns the exit code. `start` starts the tree
/// and anything else that the program needs.
///
/// ```no_run
/// use std::process::ExitCode;
/// use treewarden_runtime::System;
/// use treewarden_supervisor::{Supervisor, run};
///
/// #[tokio::main]
/// async fn main() -> ExitCode {
///     run(async {
///         let system = System::new("shop");
///         let tree = Supervisor::one_for_one("shop") /* .child(..) */;
///         Ok(tree.start(&system).await?)
///     })
///     .await
/// }
/// ```
///
/// - **If `start` fails**, the trees that it started are stopped. The exit code is 2 if a setting
///   or specification is invalid, or if the failure is [permanent](Failure::permanent). Otherwise
///   it is 1, and another start may succeed. The same applies if `start` returns a
///   [launched](crate::Supervisor::launch) tree, and a child of that tree fails to start.
/// - **On `SIGTERM` or Ctrl-C**, a start in progress is cancelled, and all trees that `start` has
///   started are stopped in reverse order. The exit code is 0.
/// - **On a second signal**, everything is killed. The exit code is 1.
/// - **If the tree exits on its own**, the exit code is 1 if it gave up, crashed or was killed,
///   and 0 otherwise.
/// - **If another tree of `start` fails**, the program keeps running, and its exit code is 1 in the
///   end. An exit does not count if `start` itself has waited for it or killed the tree, so `start`
///   can retry a tree that failed to start.
///
/// A cluster node leaves its cluster after the trees have stopped, and keeps running until then even
/// if the program drops it. That applies to each node that `start` starts, and to those that the
/// system of the first tree already has. If such a node is declared down and will never rejoin, the
/// trees are stopped and the exit code is 1, so that the program can be started again.
///
/// The reason for the exit is written to standard error. A `start` that returns `Ok(None)` has
/// nothing to run: the exit code is 0, unless one of its trees has failed.
///
/// Signals are handled as described for [`terminated`](crate::terminated).
///
/// # Panics
///
/// Outside a tokio runtime with I/O.
#[cfg(feature = "signal")]
pub async fn run<T>(start: impl Future<Output = Result<T, Failure>>) -> ExitCode
where
    T: Into<Option<Tree>>,
{
    let end = until_the_end(start, async || terminated().await.map(drop)).await;
    let text = end.to_string();
    if !text.is_empty() {
        eprintln!("{}: {text}", program());
    }
    end.code().into()
}

/// Returns the name with which the program was invoked, without its directory.
fn program() -> String {
    let called = env::args_os().next().unwrap_or_default();
    let name = Path::new(&called).file_stem().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// The outcome of a program. The default means that there was nothing to run.
#[derive(Default)]
struct End {
    /// The error of a failed start.
    failure: Option<Failure>,
    /// The shutdown report of each tree.
    reports: Vec<(Arc<str>, ShutdownReport)>,
    is_killed: bool,
}

impl End {
    fn code(&self) -> u8 {
        if let Some(failure) = &self.failure {
            return 1 + u8::from(is_for_good(failure));
        }
        let mut reports = self.reports.iter();
        let is_bad = self.is_killed || reports.any(|(_, report)| report.is_failure());
        is_bad.into()
    }
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(failure) = &self.failure {
            return write!(f, "{failure:#}");
        }
        for (number, (path, report)) in self.reports.iter().enumerate() {
            let line = if number == 0 { "" } else { "\n" };
            write!(f, "{line}{path} {report}")?;
        }
        Ok(())
    }
}

/// Whether the next start would fail in the same way.
fn is_for_good(failure: &Failure) -> bool {
    let is_permanent = |reason: &ExitReason| match reason {
        // The failure of a subtree is the start error of one of its children.
        ExitReason::Failed(failure) => failure.is_permanent() || is_for_good(failure),
        _ => false,
    };
    #[cfg(feature = "config")]
    if failure
        .downcast_ref::<crate::config::ConfigError>()
        .is_some()
    {
        return true;
    }
    match (failure.downcast_ref(), failure.downcast_ref()) {
        (Some(StartError::Invalid { .. } | StartError::Impossible { .. }), _) => true,
        (Some(StartError::Child { reason, .. }), _) => is_permanent(reason),
        (_, Some(SupervisorError::Invalid(_))) => true,
        (_, Some(SupervisorError::StartFailed(reason))) => is_permanent(reason),
        _ => failure.is_permanent(),
    }
}

/// Runs the program. Each call of `signal` waits for the next termination signal.
async fn until_the_end<T>(
    start: impl Future<Output = Result<T, Failure>>,
    signal: impl AsyncFn() -> io::Result<()>,
) -> End
where
    T: Into<Option<Tree>>,
{
    // While `start` runs, `begun` collects the trees that it starts, and `nodes` retains the roots
    // that it attaches to a system. `stop` shuts both down.
    let begun: Arc<Mutex<Vec<Begun>>> = Arc::default();
    let nodes = RetainedRoots::default();
    let start = nodes.during(start);

    // The same future covers the start and the run, so no signal is lost between them.
    let mut first_signal = pin!(signal().fuse());

    // Poll the signal first, so that its handlers are installed before anything runs.
    let started: Result<Option<Tree>, Failure> = tokio::select! {
        biased;
        received = &mut first_signal => received.map(|()| None).map_err(Failure::from),
        started = BEGUN.scope(Arc::clone(&begun), start) => started.map(Into::into),
    };

    // A start that failed or was interrupted may have started trees too, so every case stops them.
    // A tree that has ended counts toward the outcome, unless `start` has handled that exit.
    let mut begun = std::mem::take(&mut *begun.locked());
    begun.retain(|begun| !(begun.is_exit_known && begun.tree.cell.has_ended()));
    let mut trees: Vec<Tree> = begun.into_iter().map(|begun| begun.tree).collect();
    let failure = match started {
        Ok(Some(tree)) => {
            let failure = tokio::select! {
                end = tree.cell.ended() => match end.start_error {
                    Some(error @ StartError::Child { .. }) => Some(error.into()),
                    // A shutdown that interrupts the start is not a failure.
                    _ => None,
                },
                // An error is impossible here, because it would have failed the start.
                _ = &mut first_signal => None,
                failure = nodes.failed() => Some(failure),
            };

            // The tree is missing if `start` has seen its exit, or if another task has started it.
            let is_known = trees
                .iter()
                .any(|begun| Arc::ptr_eq(&begun.cell, &tree.cell));
            trees.extend((!is_known).then_some(tree));
            failure
        }
        // A signal interrupted the start, or the program has no tree to wait for.
        Ok(None) => None,
        Err(failure) => Some(failure),
    };

    // If the program ends for another reason, the first signal only asks for the same.
    let second_signal = async {
        if !first_signal.is_terminated() {
            first_signal.await?;
        }
        signal().await
    };
    End {
        failure,
        ..stop(&trees, &nodes, second_signal).await
    }
}

/// Stops the trees in reverse order and then the nodes, or kills the trees at the second signal.
async fn stop(
    trees: &[Tree],
    nodes: &RetainedRoots,
    second_signal: impl Future<Output = io::Result<()>>,
) -> End {
    let in_order = async {
        for tree in trees.iter().rev() {
            tree.shutdown().await;
        }
        nodes.shutdown().await;
    };
    let is_killed = tokio::select! {
        () = in_order => false,
        Ok(()) = second_signal => true,
    };
    if is_killed {
        trees.iter().for_each(Tree::kill);
    }

    // A root keeps its report, so this only waits for the trees that were killed.
    let mut reports = Vec::new();
    for tree in trees.iter().rev() {
        reports.push((tree.path().clone(), tree.shutdown().await));
    }
    End {
        failure: None,
        reports,
        is_killed,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::sync::Semaphore;
    use tokio::time::{Instant, sleep};
    use treewarden_runtime::System;

    use super::*;
    use crate::{Child, Shutdown, Supervisor};

    /// Returns a child that takes one second to stop.
    fn slow() -> Child {
        let slow = Child::task("slow", |cx| async move {
            cx.ready();
            cx.cancelled().await;
            sleep(Duration::from_secs(1)).await;
            Ok::<(), Failure>(())
        });
        slow.shutdown(Shutdown::Timeout(Duration::from_secs(5)))
    }

    /// Runs a tree with this child, and sends termination signals at these times, in seconds.
    async fn run_with(child: Child, signals: &[u64]) -> (End, Duration) {
        let began = Instant::now();
        let came = Arc::new(Semaphore::new(0));
        for &seconds in signals {
            let came = came.clone();
            tokio::spawn(async move {
                sleep(Duration::from_secs(seconds)).await;
                came.add_permits(1);
            });
        }
        let start = async {
            let tree = Supervisor::one_for_one("app").child(slow()).child(child);
            Ok(tree.start(&System::new("test")).await?)
        };
        let signal = async || {
            came.acquire().await.map_err(io::Error::other)?.forget();
            Ok(())
        };
        (until_the_end(start, signal).await, began.elapsed())
    }

    fn forever() -> Child {
        Child::future("forever", std::future::pending::<()>)
    }

    fn fails(failure: Failure) -> Child {
        Child::task("fails", move |_| std::future::ready(Err(failure.clone())))
    }

    #[tokio::test(start_paused = true)]
    async fn first_signal_stops_the_tree_and_second_kills_it() {
        let (end, took) = run_with(forever(), &[10]).await;
        assert_eq!((end.code(), took.as_secs()), (0, 11));
        assert!(end.to_string().starts_with("/app ended (shutdown"), "{end}");
        let (end, took) = run_with(forever(), &[10, 10]).await;
        assert_eq!((end.code(), took.as_secs()), (1, 10));
    }

    #[tokio::test(start_paused = true)]
    async fn signal_cancels_the_start_and_stops_started_children() {
        let never = Child::task("never", |cx| async move {
            let _not_ready = cx;
            std::future::pending::<Result<(), Failure>>().await
        });
        let never = never.shutdown(Shutdown::BrutalKill);
        let (end, took) = run_with(never, &[10]).await;
        assert_eq!((end.code(), took.as_secs()), (0, 11), "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn exit_code_tells_permanent_from_retryable_start_failures() {
        let (end, took) = run_with(fails(Failure::msg("no database")), &[]).await;
        assert_eq!((end.code(), took.as_secs()), (1, 1), "{end}");
        assert!(end.to_string().contains("no database"), "{end}");
        let (end, _) = run_with(fails(Failure::permanent("no such address")), &[]).await;
        assert_eq!(end.code(), 2, "{end}");
        let twice = slow();
        assert_eq!(run_with(twice, &[]).await.0.code(), 2, "two of one name");
    }

    #[tokio::test(start_paused = true)]
    async fn a_tree_that_gives_up_ends_the_program_with_a_failure() {
        let crashes = Child::future("crashes", async || {
            sleep(Duration::from_millis(1)).await;
            panic!("always");
        });
        let (end, took) = run_with(crashes, &[]).await;
        assert_eq!((end.code(), took.as_secs()), (1, 1), "{end}");
        assert!(
            end.to_string()
                .contains("/app/crashes was restarted too often"),
            "{end}"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn exit_code_of_a_failed_start_is_the_same_in_a_subtree() {
        for (failure, code) in [(Failure::msg("later"), 1), (Failure::permanent("never"), 2)] {
            let subtree = Supervisor::one_for_one("sub").child(fails(failure));
            assert_eq!(run_with(subtree.into(), &[]).await.0.code(), code);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn giving_up_with_an_orderly_reason_is_a_failure_of_the_program() {
        let start = async {
            let tree = Supervisor::one_for_one("app").escalation(crate::Escalation::Shutdown);
            let tree = tree.child(Child::future("ends", || sleep(Duration::from_secs(1))));
            Ok(tree.start(&System::new("test")).await?)
        };
        let end = until_the_end(start, async || std::future::pending().await).await;
        assert_eq!(end.code(), 1, "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_program_with_nothing_to_run_ends_at_once() {
        let end = until_the_end(async { Ok(None) }, async || std::future::pending().await).await;
        assert_eq!((end.code(), end.to_string()), (0, String::new()));
    }

    /// Returns a source of termination signals that sends one, after ten seconds.
    fn one_signal() -> impl AsyncFn() -> io::Result<()> {
        let at = Instant::now() + Duration::from_secs(10);
        async move || {
            if Instant::now() >= at {
                std::future::pending::<()>().await;
            }
            tokio::time::sleep_until(at).await;
            Ok(())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn failed_start_that_the_program_has_retried_is_no_failure() {
        let start = async {
            let system = System::new("test");
            let first = Supervisor::one_for_one("app").child(fails(Failure::msg("later")));
            assert!(first.start(&system).await.is_err());
            Ok(Supervisor::one_for_one("app").start(&system).await?)
        };
        let end = until_the_end(start, one_signal()).await;
        assert_eq!(end.code(), 0, "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn tree_that_gave_up_during_the_start_is_no_failure() {
        let start = async {
            let system = System::new("test");
            let ends = Child::future("ends", || sleep(Duration::from_secs(1)));
            let warmup = Supervisor::one_for_one("warmup").child(ends);
            warmup.start(&system).await?.wait().await;
            Ok(Supervisor::one_for_one("app").start(&system).await?)
        };
        let end = until_the_end(start, one_signal()).await;
        assert_eq!(end.code(), 0, "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn tree_that_gave_up_unnoticed_during_the_start_is_a_failure() {
        let start = async {
            let system = System::new("test");
            let ends = Child::future("ends", || sleep(Duration::from_millis(10)));
            let side = Supervisor::one_for_one("side").child(ends);
            side.start(&system).await?;
            sleep(Duration::from_secs(5)).await;
            Ok(Supervisor::one_for_one("app").start(&system).await?)
        };
        let end = until_the_end(start, one_signal()).await;
        assert_eq!(end.code(), 1, "{end}");
        assert!(end.to_string().contains("/side ended"), "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn exit_code_of_a_failed_start_is_the_same_after_launch() {
        for (failure, code) in [(Failure::msg("later"), 1), (Failure::permanent("never"), 2)] {
            let app = Supervisor::one_for_one("app").child(fails(failure));
            let start = async { Ok(app.launch(&System::new("test"))?) };
            let end = until_the_end(start, one_signal()).await;
            assert_eq!(end.code(), code, "{end}");
            assert!(end.to_string().contains("/app/fails failed to"), "{end}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn shutdown_during_the_start_of_a_launched_tree_is_no_failure() {
        let start = async {
            let never_ready = Child::task("never_ready", |cx| async move {
                cx.cancelled().await;
                Ok::<(), Failure>(())
            });
            let app = Supervisor::one_for_one("app").child(never_ready);
            let tree = app.launch(&System::new("test"))?;
            sleep(Duration::from_secs(1)).await;
            tree.shutdown().await;
            Ok(tree)
        };
        let end = until_the_end(start, one_signal()).await;
        assert_eq!(end.code(), 0, "{end}");
    }

    #[tokio::test(start_paused = true)]
    async fn first_signal_does_not_kill_trees_that_are_stopping_already() {
        let start = async {
            let system = System::new("test");
            let store = Supervisor::one_for_one("store").child(slow());
            store.start(&system).await?;

            let job = Child::future("job", || sleep(Duration::from_millis(9500)));
            let app = Supervisor::one_for_one("app")
                .auto_shutdown(crate::AutoShutdown::AnySignificant)
                .child(job.restart(crate::Restart::Transient).significant(true));
            Ok(app.start(&system).await?)
        };
        let end = until_the_end(start, one_signal()).await;
        assert_eq!(end.code(), 0, "{end}");
    }

    #[test]
    fn future_of_run_is_send() {
        fn is_send(_: impl Send) {}
        is_send(run(async { Ok(None) }));
    }

    #[tokio::test(start_paused = true)]
    async fn kill_by_a_second_signal_is_reported() {
        let (end, _) = run_with(forever(), &[10, 10]).await;
        assert!(end.to_string().starts_with("/app ended (killed"), "{end}");
    }
}
