//! What people do to a service: restart a child, resize a pool, take a node out of service. What there is to do is offered by the parts of the
//! system themselves, see [`System::actions`](treewarden_runtime::System::actions); here it is asked for, carried out and written down.
//!
//! | file | subject |
//! |---|---|
//! | `access` | who may, and who it is: pure |
//! | `routes` | the same over HTTP |

mod access;
mod routes;

use std::fmt;

use treewarden_runtime::{Action, ActionOrder, Failure, Occurrence, Severity, System};

use crate::Operate;

pub(crate) use access::{Access, TOKEN_MIN, Token};
pub(crate) use routes::routes;

/// The longest name of a person, in characters.
const NAME_MAX: usize = 64;

/// Why an action was not done.
#[derive(Debug)]
#[non_exhaustive]
pub enum ActError {
    /// Nobody offers it, or no longer.
    Unknown {
        /// To whom.
        path: String,
        /// What.
        verb: String,
        /// What can be done there instead.
        offered: Vec<&'static str>,
    },
    /// It was tried. The text says what has come of it.
    Failed(Failure),
}

impl fmt::Display for ActError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown {
                path,
                verb,
                offered,
            } => {
                write!(f, "{verb:?} cannot be done to {path:?} now; ")?;
                match &offered[..] {
                    [] => f.write_str("nothing can: it may be gone, or have another path"),
                    offered => write!(f, "there is: {}", offered.join(", ")),
                }
            }
            Self::Failed(failure) => write!(f, "{failure:#}"),
        }
    }
}

impl std::error::Error for ActError {}

/// What kinds of entities and shardings say of themselves. Those whose hosts are stuck keep nobody waiting.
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
            Err(_) => "it gives no answer".into(),
        };
        format!("\n{}:\n{}\n", action.path, said.trim_end())
    });
    futures_util::future::join_all(parts).await.concat()
}

impl Operate {
    /// What people can do at this path now, each with what it will do in words. Empty: to the service as a whole, its node, members, pools and
    /// guards of calls.
    pub fn actions(&self, path: &str) -> Vec<Action> {
        let system = self.system();
        match path {
            "" => {
                let offered = system.actions().all();
                [self.snapshot()].into_iter().chain(offered).collect()
            }
            "/" => vec![self.snapshot()],
            path => system.actions_at(path),
        }
    }

    fn snapshot(&self) -> Action {
        let system = self.system().clone();
        let effect = "Writes down what all trees do at this moment, one line for each child, and where the entities are. Nothing changes.";
        Action::new("/", "snapshot", effect, move |_| {
            let system = system.clone();
            async move {
                let entities = entities_of(&system).await;
                let trees = tokio::task::spawn_blocking(move || system.snapshot().to_string());
                Ok(trees.await? + &entities)
            }
        })
    }

    /// Does something that is [offered](Self::actions), and says what was done. That it begins, who wants it and what has come of it are
    /// [events](Self::events). It is done as a whole, also if this future is dropped.
    ///
    /// # Errors
    ///
    /// [`ActError`].
    pub async fn act(
        &self,
        path: &str,
        verb: &str,
        mut order: ActionOrder,
    ) -> Result<String, ActError> {
        order.by = name_of(&order.by);
        let offered = self.actions(path);
        let Some(action) = offered.iter().find(|action| action.verb == verb) else {
            return Err(ActError::Unknown {
                path: path.into(),
                verb: verb.into(),
                offered: offered.iter().map(|action| action.verb).collect(),
            });
        };
        if action.is_for_programs {
            return action.act(order).await.map_err(ActError::Failed);
        }
        let (operate, action) = (self.clone(), action.clone());
        let acting = self.shared.runtime.spawn(async move {
            let value = match &*order.value {
                "" => String::new(),
                value => format!(" {value}"),
            };
            let what = format!("{}{value}, by {}", action.verb, order.by);
            tracing::info!(path = %action.path, "{what}");
            operate.note(&action, "action.begun", Severity::Info, what.clone());
            let result = action.act(order).await;
            let (kind, severity, came) = match &result {
                Ok(said) if said.contains('\n') => {
                    let lines = said.lines().count();
                    ("action.done", Severity::Info, format!("{lines} lines"))
                }
                Ok(said) => ("action.done", Severity::Info, said.clone()),
                Err(failure) => ("action.failed", Severity::Warn, format!("{failure:#}")),
            };
            operate.note(&action, kind, severity, format!("{what}: {came}"));
            result
        });
        let result = acting.await.unwrap_or_else(|error| Err(error.into()));
        result.map_err(ActError::Failed)
    }

    fn note(&self, action: &Action, kind: &'static str, severity: Severity, text: String) {
        let occurrence = Occurrence::new(action.path.clone(), kind, text);
        self.system().tell_event(|| occurrence.severity(severity));
    }
}

/// Short, and in one line.
fn name_of(by: &str) -> String {
    let by = by.chars().filter(|character| !character.is_control());
    let by: String = by.take(NAME_MAX).collect();
    match by.trim() {
        "" => "somebody without a name".into(),
        by => by.into(),
    }
}
