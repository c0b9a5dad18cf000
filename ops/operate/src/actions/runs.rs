//! Actions that outlast one request. A client starts such an action, and then polls its run.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::http::StatusCode;
use futures_util::{
    FutureExt,
    future::{BoxFuture, Shared},
};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use treewarden_base::task;
use treewarden_base::{random::fresh_seed, sync::MutexExt};

/// How long a request waits for the result. It is far below the timeouts of proxies.
const WAIT: Duration = Duration::from_secs(2);
/// How long a result is kept for a client that has lost its connection.
const KEEP: Duration = Duration::from_secs(10 * 60);
/// Beyond this number of runs, a request waits until its action has finished.
const RUNS_MAX: usize = 256;

tokio::task_local! {
    pub(super) static PROGRESS: Progress;
}

/// The latest text that an action has reported.
pub(super) type Progress = Arc<Mutex<String>>;
pub(super) type Reply = (StatusCode, Value);

/// Reports the progress of the [action](crate::Operate::act) that the current task is running, such
/// as `purged 3 of 256 stores`. The dashboard and the `treewarden` command show the latest text.
///
/// It does nothing outside of an action, or in a task that the action has spawned.
pub fn report_progress(text: impl Into<String>) {
    let text = text.into();
    let _ = PROGRESS.try_with(|progress| *progress.locked() = text);
}

#[derive(Clone)]
struct Run {
    progress: Progress,
    result: Shared<BoxFuture<'static, Reply>>,
}

impl Run {
    async fn wait(&self, id: &str) -> Reply {
        let result = timeout(WAIT, self.result.clone()).await;
        result.unwrap_or_else(|_| {
            let running = json!({ "run": id, "progress": *self.progress.locked() });
            (StatusCode::ACCEPTED, running)
        })
    }
}

/// The runs of one server, by their IDs.
#[derive(Clone, Default)]
pub(super) struct Runs(Arc<Mutex<HashMap<String, Run>>>);

impl Runs {
    /// Returns the result of a quick action, or else status 202 with the ID of its run.
    pub(super) async fn start(
        &self,
        action: BoxFuture<'static, Reply>,
        progress: Progress,
    ) -> Reply {
        // The ID is random, so that a restarted process does not reuse it.
        let id = format!("{:016x}", fresh_seed());
        let result = action.shared();
        let run = Run { progress, result };
        let reply = run.wait(&id).await;
        if reply.0 != StatusCode::ACCEPTED {
            return reply;
        }
        if self.0.locked().len() >= RUNS_MAX {
            return run.result.await;
        }
        self.0.locked().insert(id.clone(), run.clone());
        let runs = self.clone();
        task::spawn(async move {
            run.result.await;
            sleep(KEEP).await;
            runs.0.locked().remove(&id);
        });
        reply
    }

    /// Like [`start`](Self::start), for an action that was started earlier.
    pub(super) async fn wait(&self, id: &str) -> Reply {
        let run = self.0.locked().get(id).cloned();
        let Some(run) = run else {
            let why = "the process does not know the action's result; it may have restarted";
            return (StatusCode::GONE, json!({ "error": why }));
        };
        run.wait(id).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    async fn start(runs: &Runs, takes: Duration) -> Reply {
        let action = sleep(takes).map(|()| (StatusCode::OK, json!("finished")));
        runs.start(action.boxed(), Progress::default()).await
    }

    #[tokio::test(start_paused = true)]
    async fn result_of_a_long_action_is_kept_until_it_expires() {
        let runs = Runs::default();
        let (_, started) = start(&runs, HOUR).await;
        let id = started["run"].as_str().unwrap();
        assert_eq!(runs.wait(id).await.0, StatusCode::ACCEPTED);
        sleep(HOUR).await;
        for _ in 0..2 {
            assert_eq!(runs.wait(id).await.1, "finished");
        }
        sleep(KEEP).await;
        assert_eq!(runs.wait(id).await.0, StatusCode::GONE);
    }

    #[tokio::test(start_paused = true)]
    async fn quick_and_excess_actions_return_their_result_directly() {
        let runs = Runs::default();
        assert_eq!(start(&runs, WAIT / 2).await.1, "finished");
        for _ in 0..RUNS_MAX {
            assert_eq!(start(&runs, HOUR).await.0, StatusCode::ACCEPTED);
        }
        assert_eq!(start(&runs, HOUR).await.1, "finished");
    }
}
