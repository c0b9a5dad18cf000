//! Forces circuit breakers open through their operator actions; see
//! `protection::register_adjustable` in `treewarden`.

use std::{
    sync::Arc,
    task::{Context, Poll, Waker},
};

use tokio::runtime::Handle;
use treewarden_runtime::{Action, ActionOrder, Failure, System};

use super::{Effect, Plan};
use crate::keeper::Shared;

struct Open {
    release: Action,
    runtime: Handle,
}

pub(super) fn plan(shared: &Arc<Shared>, system: &System, name: &str) -> Result<Plan, String> {
    let path = format!("breaker/{name}");
    let mut offered = system.actions_at(&path);
    let mut take = |verb: &str| {
        let at = offered.iter().position(|action| action.verb == verb)?;
        Some(offered.remove(at))
    };
    let (Some(open), Some(release)) = (take("open"), take("release")) else {
        return Err(format!(
            "no breaker {name:?} can be opened: the program has to register it with protection::register_adjustable"
        ));
    };
    let shown = system.protections().snapshot();
    let now = shown
        .iter()
        .find(|seen| seen.kind == "breaker" && *seen.name == *name);
    if now.is_some_and(|now| now.state.starts_with("forced")) {
        return Err(format!(
            "an operator has forced the breaker {name:?}; release it with `treewarden act '{path}' release`"
        ));
    }
    let runtime = shared.runtime.clone();
    let text = format!("opens the breaker {name:?}: all calls through it fail at once");
    Ok(Plan::new(path, text, move |counter| {
        at_once(&open, &runtime).map_err(|failure| format!("{failure:#}"))?;
        counter.note();
        Ok(Box::new(Open { release, runtime }))
    }))
}

impl Effect for Open {}

impl Drop for Open {
    fn drop(&mut self) {
        // If the breaker is gone there is nothing to release.
        let _ = at_once(&self.release, &self.runtime);
    }
}

/// Runs an action without waiting for a task. A breaker's action completes in the first poll. Any
/// action that is still pending then continues on the runtime.
fn at_once(action: &Action, runtime: &Handle) -> Result<(), Failure> {
    let mut acting = action.act(ActionOrder::by("a fault"));
    match acting
        .as_mut()
        .poll(&mut Context::from_waker(Waker::noop()))
    {
        Poll::Ready(done) => done.map(drop),
        Poll::Pending => {
            runtime.spawn(acting);
            Ok(())
        }
    }
}
