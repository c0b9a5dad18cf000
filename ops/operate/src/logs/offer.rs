//! The operator [action](treewarden_runtime::System::actions) that changes log levels.

use std::{sync::Arc, time::Duration};

use tracing::level_filters::LevelFilter;
use treewarden_base::duration;
use treewarden_runtime::{Action, ActionOrder, Failure, System};

use super::{Logs, Scope};

/// The default duration of a change.
const LASTS: Duration = Duration::from_secs(3600);

const LABEL: &str = "SCOPE=LEVEL [DURATION], such as /app/payments=debug 10m or treewarden_remote=trace; the level `default` ends a change";

impl Logs {
    /// Lets operators change levels on the dashboard and with `treewarden act log level`.
    ///
    /// The action is available for as long as this logger exists.
    pub fn register(&self, system: &System) {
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
                "Changes the log level of a module, or of an actor and its descendants. The change expires after an hour \
                 unless you give a duration.{holds}"
            );
            let weak = weak.clone();
            let level = Action::new("log", "level", effect, move |order: ActionOrder| {
                let logs = weak.upgrade().map(Logs);
                let logs = logs.ok_or_else(|| Failure::msg("the logger has been dropped"));
                std::future::ready(logs.and_then(|logs| change(&logs, &order.value)))
            });
            Some(vec![level.input(LABEL, "")])
        });
    }
}

fn change(logs: &Logs, text: &str) -> Result<String, Failure> {
    let (scope, level, lasts) = parsed(text)
        .ok_or_else(|| Failure::msg(format!("invalid value {text:?}; expected {LABEL}")))?;
    let lasts = lasts.map_or(Ok(LASTS), duration::parse);
    let lasts =
        lasts.map_err(|error| Failure::msg(format!("invalid duration in {text:?}: {error}")))?;
    let Some(level) = level else {
        return if logs.end_change(&scope) {
            Ok("restored the previous level".into())
        } else {
            Err(Failure::msg(format!(
                "there is no active change for {text:?}"
            )))
        };
    };
    logs.change(scope, level, lasts)?;
    let lasts = humantime::format_duration(lasts);
    Ok(format!("writes up to {level} for {lasts}"))
}

/// Parses `SCOPE=LEVEL [TIME]`. The level `default` becomes `None`, which ends the change.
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
        // `LevelFilter` also parses numbers, whose meaning is not obvious.
        level if level.chars().all(char::is_alphabetic) => Some(level.parse().ok()?),
        _ => return None,
    };
    Some((scope, level, lasts))
}
