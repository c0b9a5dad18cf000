//! Runs the action `overview` of all components, and other actions that only read.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use treewarden_base::task;
use treewarden_runtime::{Action, ActionOrder, Failure};

use crate::Operate;

/// The volumes wait one second for other nodes, so this is a little longer.
const TIMEOUT: Duration = Duration::from_millis(1500);

/// The responses, by the path of their component.
#[derive(Default)]
pub(super) struct Overviews(pub(super) Vec<(Arc<str>, String)>);

impl Overviews {
    /// Asks the components whose paths have this prefix.
    pub(super) async fn collect(operate: &Operate, prefix: &str) -> Self {
        let actions = operate.system().actions().all().into_iter();
        let actions = actions.filter(|action| action.is_for_programs && action.verb == "overview");
        let actions = actions.filter(|action| action.path.starts_with(prefix));
        let responses = actions.map(async |action| {
            let path = action.path.clone();
            Some((path, run(operate, action, "").await.ok()?))
        });
        Self(join_all(responses).await.into_iter().flatten().collect())
    }

    /// Returns the rest of the path and the response of each component whose path has this prefix.
    pub(super) fn below<'o>(&'o self, prefix: &'o str) -> impl Iterator<Item = (&'o str, &'o str)> {
        let all = self.0.iter();
        all.filter_map(move |(path, text)| Some((path.strip_prefix(prefix)?, &**text)))
    }
}

/// Runs an action on the runtime of the actors, without recording an event.
pub(super) async fn run(operate: &Operate, action: Action, value: &str) -> Result<String, Failure> {
    run_within(operate, action, value, TIMEOUT).await
}

pub(super) async fn run_within(
    operate: &Operate,
    action: Action,
    value: &str,
    limit: Duration,
) -> Result<String, Failure> {
    let order = ActionOrder::by("dashboard").value(value);
    let acting = async move { tokio::time::timeout(limit, action.act(order)).await };
    // The second timeout is for a runtime whose threads are all blocked.
    match tokio::time::timeout(limit, task::spawn_on(&operate.shared.runtime, acting)).await {
        Ok(Ok(Ok(result))) => result,
        Ok(Err(panic)) => Err(panic.into()),
        Ok(Ok(Err(_))) | Err(_) => Err(Failure::msg(format!("no response within {limit:?}"))),
    }
}

/// Splits a response into its lines of `N` fields. Other lines are skipped.
pub(super) fn records<const N: usize>(text: &str) -> impl Iterator<Item = [&str; N]> {
    let lines = text.lines();
    lines.filter_map(|line| line.splitn(N, '\t').collect::<Vec<_>>().try_into().ok())
}
