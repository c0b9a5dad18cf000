//! Operator actions, such as restarting a child, resizing a pool or cordoning a node.
//!
//! Components register their actions with [`System::actions`](treewarden_runtime::System::actions).
//! This module lists, runs and records them.

mod access;
mod audit;
mod routes;
mod runs;

use std::sync::Arc;

use treewarden_base::{sync::MutexExt, task};
use treewarden_runtime::{Action, ActionOrder, Failure, Severity, System, SystemEvent};

use self::runs::{PROGRESS, Progress};
use crate::Operate;

pub(crate) use access::{Access, TOKEN_MIN, Token};
pub(crate) use audit::{AUDIT, Refusals};
pub(crate) use routes::routes;
pub use runs::report_progress;

/// The maximum length of an operator's name, in characters.
const NAME_MAX: usize = 64;

/// An error from [`Operate::act`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ActError {
    /// The action does not exist at this path, or is not available now.
    #[error(
        "the action {verb:?} is not available for {path:?}; {}",
        alternatives(offered)
    )]
    Unknown {
        /// The requested path.
        path: String,
        /// The requested action.
        verb: String,
        /// The actions that are available at the path.
        offered: Vec<&'static str>,
    },
    /// The action would stop the server of the probes and the dashboard. Nothing was changed.
    #[error(
        "refused to stop {path:?}: that would end the probes and the dashboard, and no action could start them again; use `restart`, or stop the process"
    )]
    StopsServer {
        /// The requested path.
        path: String,
    },
    /// The action ran and failed.
    #[error("{0:#}")]
    Failed(Failure),
}

fn alternatives(offered: &[&str]) -> String {
    match offered {
        [] => "nothing can be done at this path, so check that it exists".to_owned(),
        offered => format!("available actions: {}", offered.join(", ")),
    }
}

/// Collects the reports of all entity types and shardings. A stuck host times out.
async fn entities_of(system: &System) -> String {
    const ANSWER_MAX: std::time::Duration = std::time::Duration::from_secs(1);
    let tells_of_entities = |action: &Action| {
        let subject = action.path.split('/').next().unwrap_or_default();
        matches!(
            (subject, action.verb),
            ("entities", "show") | ("sharding", "report")
        )
    };
    let actions = system.actions().all().into_iter().filter(tells_of_entities);
    let parts = actions.map(|action| async move {
        let said = tokio::time::timeout(ANSWER_MAX, action.act(ActionOrder::by("snapshot")));
        let said = match said.await {
            Ok(Ok(said)) => said,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "no response within one second".into(),
        };
        format!("\n{}:\n{}\n", action.path, said.trim_end())
    });
    futures_util::future::join_all(parts).await.concat()
}

impl Operate {
    /// Returns the actions that are available at `path`, each with a description of its effect.
    ///
    /// An empty path returns the actions of the whole service, its node, members, pools and
    /// protections.
    pub fn actions(&self, path: &str) -> Vec<Action> {
        let system = self.system();
        match path {
            "" => {
                let offered = system.actions().all();
                [self.snapshot()].into_iter().chain(offered).collect()
            }
            "/" => vec![self.snapshot()],
            path => {
                let mut offered = system.actions_at(path);
                offered.retain(|action| !self.stops_server(&action.path, action.verb));
                offered
            }
        }
    }

    /// Returns whether an action stops the child that serves it, or a supervisor above that child.
    fn stops_server(&self, path: &str, verb: &str) -> bool {
        let is_at_or_below = |child: &Arc<str>| {
            let rest = child.strip_prefix(path);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        let children = self.shared.server_children.locked();
        verb == "stop" && path.starts_with('/') && children.iter().any(is_at_or_below)
    }

    fn snapshot(&self) -> Action {
        let system = self.system().clone();
        let effect = "Lists the current state of every child in every tree, and the location of the entities. Changes nothing.";
        Action::new("/", "snapshot", effect, move |_| {
            let system = system.clone();
            async move {
                let entities = entities_of(&system).await;
                let trees = task::spawn_blocking(move || system.snapshot().to_string());
                Ok(trees.await? + &entities)
            }
        })
        .read_only()
    }

    /// Runs one of the available [actions](Self::actions), and returns its result as text.
    ///
    /// The start, the operator's name and the outcome are recorded as [events](Self::events).
    ///
    /// # Errors
    ///
    /// Returns an error if the action is not available or fails.
    ///
    /// # Cancel safety
    ///
    /// The action runs to completion even if this future is dropped.
    pub async fn act(
        &self,
        path: &str,
        verb: &str,
        order: ActionOrder,
    ) -> Result<String, ActError> {
        self.act_with(path, verb, order, Progress::default()).await
    }

    /// Runs an action like [`act`](Self::act), and lets it report to `progress` while it runs.
    async fn act_with(
        &self,
        path: &str,
        verb: &str,
        mut order: ActionOrder,
        progress: Progress,
    ) -> Result<String, ActError> {
        if self.stops_server(path, verb) {
            return Err(ActError::StopsServer { path: path.into() });
        }

        order.by = name_of(&order.by);
        let offered = self.actions(path);
        let Some(action) = offered.iter().find(|action| action.verb == verb) else {
            let shown = offered.iter().filter(|action| !action.is_for_programs);
            return Err(ActError::Unknown {
                path: path.into(),
                verb: verb.into(),
                offered: shown.map(|action| action.verb).collect(),
            });
        };

        // An action for programs, such as a heartbeat, is not recorded in the audit log or the
        // events. It runs in the caller's task, because it must not depend on the system's runtime,
        // which may be busy. The JSON form of an operator's action is recorded as that action.
        let verb = action.verb.strip_suffix(".json").unwrap_or(action.verb);
        let is_for_operators = |other: &Action| other.verb == verb && !other.is_for_programs;
        if action.is_for_programs && !offered.iter().any(is_for_operators) {
            return action.act(order).await.map_err(ActError::Failed);
        }

        // In its own task, the action finishes and is recorded even if the caller is cancelled.
        let operate = self.clone();
        let action = action.clone();
        let acting = task::spawn_on(&self.shared.runtime, async move {
            let value = match &*order.value {
                "" => String::new(),
                value => format!(" {value}"),
            };
            let what = format!("{verb}{value}, by {}", order.by);
            tracing::info!(target: AUDIT, path = %action.path, "{what}");
            operate.note(&action, "action.begun", Severity::Info, what.clone());

            let result = PROGRESS.scope(progress, action.act(order)).await;
            let (kind, severity, summary) = match &result {
                // Stored data must not remain in the history after its entity is purged.
                Ok(output) if output.contains('\n') || returns_stored_data(&action.path, verb) => {
                    let lines = output.lines().count();
                    ("action.done", Severity::Info, format!("{lines} lines"))
                }
                Ok(output) => ("action.done", Severity::Info, output.clone()),
                // The operator gets the error. It is often a typo, and no failure of the service.
                Err(failure) => ("action.failed", Severity::Info, format!("{failure:#}")),
            };

            if result.is_err() {
                tracing::warn!(target: AUDIT, path = %action.path, "{what}: {summary}");
            }
            operate.note(&action, kind, severity, format!("{what}: {summary}"));
            result
        });

        let result = acting.await.unwrap_or_else(|error| Err(error.into()));
        result.map_err(ActError::Failed)
    }

    fn note(&self, action: &Action, kind: &'static str, severity: Severity, text: String) {
        let occurrence = SystemEvent::new(action.path.clone(), kind, text);
        self.system().emit_event(|| occurrence.severity(severity));
    }
}

fn returns_stored_data(path: &str, verb: &str) -> bool {
    path.starts_with("entities/") && matches!(verb, "call" | "events" | "inspect" | "keys")
}

/// Removes control characters from an operator's name, and truncates it.
fn name_of(by: &str) -> String {
    let by = by.chars().filter(|character| !character.is_control());
    let by: String = by.take(NAME_MAX).collect();
    match by.trim() {
        "" => "an anonymous operator".into(),
        by => by.into(),
    }
}
