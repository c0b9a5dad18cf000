//! Levels that people change while the service runs, beside the other [actions](treewarden_runtime::System::actions).

use std::{sync::Arc, time::Duration};

use tracing::level_filters::LevelFilter;
use treewarden_base::duration;
use treewarden_runtime::{Action, ActionOrder, Failure, System};

use super::{Logs, Scope};

/// A change for which no time is given holds for so long.
const LASTS: Duration = Duration::from_secs(3600);

const LABEL: &str = "whom, and up to which level: /app/payments=debug 10m, or treewarden_remote=trace; =default ends it";

impl Logs {
    /// Lets people change levels on the page and with `treewarden act log level`, for as long as this log is used.
    pub fn show(&self, system: &System) {
        let weak = Arc::downgrade(&self.0);
        system.actions().add(move || {
            let changes = Logs(weak.upgrade()?).changes();
            let changes = changes.iter().map(|change| {
                let (Scope::Target(scope) | Scope::Subtree(scope)) = &change.scope;
                format!("{scope}={}", change.level)
            });
            let holds = match changes.collect::<Vec<_>>().join(", ") {
                none if none.is_empty() => String::new(),
                changes => format!(" Changed at present: {changes}."),
            };
            let effect = format!(
                "Writes more or less of the log of a module, or of an actor with all below it. It goes back by itself, after an hour if no time is \
                 given.{holds}"
            );
            let weak = weak.clone();
            let level = Action::new("log", "level", effect, move |order: ActionOrder| {
                let logs = weak.upgrade().map(Logs);
                let logs = logs.ok_or_else(|| Failure::msg("the log has ended"));
                std::future::ready(logs.and_then(|logs| change(&logs, &order.value)))
            });
            Some(vec![level.input(LABEL, "")])
        });
    }
}

fn change(logs: &Logs, text: &str) -> Result<String, Failure> {
    let (scope, level, lasts) = parsed(text)
        .ok_or_else(|| Failure::msg(format!("{text:?} makes no sense; write {LABEL}")))?;
    let lasts = lasts.map_or(Ok(LASTS), duration::parse);
    let lasts =
        lasts.map_err(|error| Failure::msg(format!("invalid duration in {text:?}: {error}")))?;
    let Some(level) = level else {
        return match logs.end_change(&scope) {
            true => Ok("is as it was before".into()),
            false => Err(Failure::msg(format!("nothing was changed for {text:?}"))),
        };
    };
    logs.change(scope, level, lasts)?;
    let lasts = humantime::format_duration(lasts);
    Ok(format!("writes up to {level} for {lasts}"))
}

/// `SCOPE=LEVEL [TIME]`. No level: the change ends.
fn parsed(text: &str) -> Option<(Scope, Option<LevelFilter>, Option<&str>)> {
    let (scope, rest) = text.trim().rsplit_once('=')?;
    let scope = match scope.trim() {
        path if path.starts_with('/') => Scope::Subtree(path.into()),
        name => Scope::Target(name.into()),
    };
    let (level, lasts) = match rest.trim().split_once(' ') {
        Some((level, lasts)) => (level, Some(lasts)),
        None => (rest.trim(), None),
    };
    let level = match level {
        "" => return None,
        "default" => None,
        // A number would be a level as well, and nobody knows which.
        level if level.chars().all(char::is_alphabetic) => Some(level.parse().ok()?),
        _ => return None,
    };
    Some((scope, level, lasts))
}
