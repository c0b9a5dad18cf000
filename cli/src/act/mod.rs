//! `treewarden act`: lists and performs the operator actions of a running service.

pub(crate) mod data;
mod follow;

use std::{
    io::{self, BufRead, Write},
    time::Duration,
};

use serde_json::Value;
use treewarden_operate::api_client::{self as client, encoded, plain, redacted};

pub(crate) use self::follow::{follow_progress, send};
use crate::escape;

/// The timeout for listing actions.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(10);

/// An action to perform, or a target whose actions to list.
#[derive(Clone, Debug)]
pub(crate) struct Act {
    /// The address of the service's dashboard, as `HOST:PORT` or a URL.
    pub(crate) addr: String,
    /// The target, such as `/app/mail`, `node` or `member/b`. An empty path selects all targets
    /// outside of supervision trees.
    pub(crate) path: String,
    /// The action. `None` lists the available ones.
    pub(crate) verb: Option<String>,
    /// The action's value, if it takes one.
    pub(crate) value: Option<String>,
    /// The operator's name, which the service records.
    pub(crate) by: String,
    /// Whether to skip the confirmation.
    pub(crate) is_confirmed: bool,
}

impl Act {
    /// Creates a request that lists the actions of `path` at the default address.
    pub(crate) fn new(path: impl Into<String>) -> Self {
        Self {
            addr: client::ADDR.into(),
            path: path.into(),
            verb: None,
            value: None,
            by: user_or("unknown"),
            is_confirmed: false,
        }
    }
}

/// Returns the name of the current user, or `fallback`.
pub(crate) fn user_or(fallback: &str) -> String {
    let user = ["USER", "LOGNAME", "USERNAME"].map(std::env::var);
    let user = user.into_iter().find_map(Result::ok);
    user.unwrap_or_else(|| fallback.into())
}

/// The reason why an action failed.
#[derive(Debug, thiserror::Error)]
pub enum ActError {
    /// The address did not respond as a dashboard.
    #[error(
        "no answer from {addr}: {why}; check that this is the address of the dashboard (by default, the port after the metrics port, on loopback)"
    )]
    Away {
        /// The address.
        addr: String,
        /// The cause.
        why: String,
    },
    /// The connection failed, so the action may or may not have been done.
    #[error(
        "the service did not respond ({0}); the action may still have been done, so check the events in `treewarden top`"
    )]
    Lost(io::Error),
    /// The action or its value is invalid.
    #[error("{0}")]
    Usage(String),
    /// The service rejected the action, for this reason.
    #[error("{0}")]
    Refused(String),
    /// The operator did not confirm the action.
    #[error("not confirmed, so nothing was done")]
    Unconfirmed,
    /// The output cannot be written, or the confirmation cannot be read.
    #[error("failed to use the terminal: {0}")]
    Terminal(io::Error),
}

impl ActError {
    /// Returns whether the arguments were invalid.
    pub(crate) fn is_usage(&self) -> bool {
        matches!(self, Self::Usage(_))
    }
}

/// Lists the available actions, or performs one after reading a confirmation from `answers`.
///
/// It waits until the action has finished, and writes its progress to the standard error.
///
/// # Errors
///
/// Fails if the service cannot be reached, or if the action is invalid, unconfirmed or rejected.
pub(crate) fn run(
    act: &Act,
    answers: &mut dyn BufRead,
    out: &mut dyn Write,
) -> Result<(), ActError> {
    let offered = offered_for(act)?;
    let Some(verb) = &act.verb else {
        return write!(out, "{}", list(act, &offered)).map_err(ActError::Terminal);
    };

    let action = find(act, &offered, verb)?;
    let value = checked_value(act, verb, &action["input"])?;

    let path = action["path"].as_str().unwrap_or_default();
    let effect = plain(action["effect"].as_str().unwrap_or_default());
    let is_read_only = action["is_read_only"] == true;
    if !act.is_confirmed && !is_read_only {
        let path = escape::line(path);
        let asked =
            write!(out, "{effect}\n{verb} {path} {value}? [y/N] ").and_then(|()| out.flush());
        let mut answer = String::new();
        asked
            .and_then(|()| answers.read_line(&mut answer))
            .map_err(ActError::Terminal)?;
        if !matches!(answer.trim().to_ascii_lowercase().as_str(), "y" | "yes") {
            return Err(ActError::Unconfirmed);
        }
    }

    let done = send(&act.addr, &act.by, (path, verb, &value))?;
    writeln!(out, "{done}").map_err(ActError::Terminal)
}

/// Performs the read-only action `verb` at the path of `act`, and returns its result as [data].
pub(crate) fn read(act: &Act, (verb, value): (&str, &str)) -> Result<Value, ActError> {
    let offered = offered_for(act)?;
    let path = find(act, &offered, verb)?["path"]
        .as_str()
        .unwrap_or_default();
    follow::send_for_data(&act.addr, &act.by, (path, verb, value))
}

fn offered_for(act: &Act) -> Result<Vec<Value>, ActError> {
    let offered = offered_at(&act.addr, &act.path)?;
    // The path may have been copied from our output, which escapes some characters.
    match escape::original(&act.path).filter(|_| offered.is_empty()) {
        Some(path) => offered_at(&act.addr, &path),
        None => Ok(offered),
    }
}

fn find<'a>(act: &Act, offered: &'a [Value], verb: &str) -> Result<&'a Value, ActError> {
    // An empty path lists many targets. It may come from a variable that was not set.
    if act.path.is_empty() {
        let message = format!("the path is empty; name the target of the action {verb:?}");
        return Err(ActError::Usage(message));
    }
    let Some(action) = offered.iter().find(|action| action["verb"] == *verb) else {
        let path = &act.path;
        let actions = list(act, offered);
        let message = format!("the action {verb:?} is not available for {path:?}. {actions}");
        return Err(ActError::Usage(message.trim_end().into()));
    };
    Ok(action)
}

/// Returns the rest of each path that starts with `prefix` and offers `verb`.
pub(crate) fn subjects(addr: &str, prefix: &str, verb: &str) -> Result<Vec<String>, ActError> {
    let offered = offered_at(addr, "")?;
    let with_verb = offered.iter().filter(|action| action["verb"] == *verb);
    let rest = |action: &Value| Some(action["path"].as_str()?.strip_prefix(prefix)?.to_owned());
    Ok(with_verb.filter_map(rest).collect())
}

fn offered_at(addr: &str, path: &str) -> Result<Vec<Value>, ActError> {
    let away = |why| ActError::Away {
        addr: redacted(addr),
        why,
    };
    let target = format!("/api/actions?path={}", encoded(path));
    let answer = client::request(addr, &target, None, ANSWER_TIME_MAX)
        .map_err(|error| away(error.to_string()))?;
    let body: Option<Value> = serde_json::from_str(&answer.body).ok();
    let actions = body.and_then(|mut body| match body["actions"].take() {
        Value::Array(actions) => Some(actions),
        _ => None,
    });
    actions.ok_or_else(|| away(answer.describe()))
}

fn list(act: &Act, offered: &[Value]) -> String {
    if offered.is_empty() {
        return format!(
            "There are no actions for {:?}. It may have stopped, or be the root of a tree; find its path with `treewarden top --search`.\n",
            act.path
        );
    }
    let text = |value: &Value| plain(value.as_str().unwrap_or(""));
    let line = |action: &Value| {
        let value = match &action["input"] {
            Value::Null => String::new(),
            input => format!(" VALUE ({})", describe(input)),
        };
        let path = escape::line(action["path"].as_str().unwrap_or_default());
        let verb = text(&action["verb"]);
        format!("{path} {verb}{value}\n    {}\n", text(&action["effect"]))
    };
    let lines: String = offered.iter().map(line).collect();
    format!("Available actions:\n{lines}")
}

fn checked_value(act: &Act, verb: &str, input: &Value) -> Result<String, ActError> {
    match (&act.value, input) {
        (None, Value::Null) => Ok(String::new()),
        (Some(value), Value::Null) => Err(ActError::Usage(format!(
            "{verb} takes no value, but {value:?} was given"
        ))),
        (Some(value), _) => Ok(value.clone()),
        (None, input) if input["is_optional"] == true => Ok(String::new()),
        (None, input) => Err(ActError::Usage(format!(
            "{verb} needs a value: {}",
            describe(input)
        ))),
    }
}

/// Describes the value of an action, with the current value if there is one.
fn describe(input: &Value) -> String {
    let [label, now] = ["label", "now"].map(|name| plain(input[name].as_str().unwrap_or("")));
    if now.is_empty() {
        label
    } else {
        format!("{label}; now {now}")
    }
}
