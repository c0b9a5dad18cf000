//! `treewarden act`: what can be done to a running service, and doing it: the same as on its page. It says first what will happen, and asks once.

use std::{
    fmt,
    io::{self, BufRead, Write},
    time::Duration,
};

use serde_json::{Value, json};
use treewarden_chaos::client::{self, encoded, plain, redacted};

/// Saying what there is takes no time, unless the process stands still.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(10);
/// A pool that shrinks, or a node that leaves, takes as long as its work.
const ACTION_TIME_MAX: Duration = Duration::from_secs(15 * 60);

/// What to do.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Act {
    /// Where the page of the service is: `127.0.0.1:9465`.
    pub addr: String,
    /// To whom: `/app/mail`, `node`, `member/b`. Empty: all but children of trees.
    pub path: String,
    /// What. `None`: say what there is.
    pub verb: Option<String>,
    /// The value that it needs.
    pub value: Option<String>,
    /// Who does it.
    pub by: String,
    /// Whether it is confirmed already.
    pub is_confirmed: bool,
}

impl Act {
    /// Says what can be done.
    pub fn new(path: impl Into<String>) -> Self {
        let user = ["USER", "LOGNAME", "USERNAME"].map(std::env::var);
        let user = user.into_iter().find_map(Result::ok);
        Self {
            addr: client::ADDR.into(),
            path: path.into(),
            verb: None,
            value: None,
            by: user.unwrap_or_else(|| "treewarden act".into()),
            is_confirmed: false,
        }
    }
}

/// Why nothing was done.
#[derive(Debug)]
#[non_exhaustive]
pub enum ActError {
    /// Nobody answers there, or somebody who is no page of a service.
    Away {
        /// Where.
        addr: String,
        /// What was found instead.
        why: String,
    },
    /// The connection was lost: whether it was done is not known.
    Lost(io::Error),
    /// It makes no sense as it was asked for.
    Usage(String),
    /// The service did not do it, and says why.
    Refused(String),
    /// Nobody confirmed it.
    Unconfirmed,
    /// Nobody reads what is written, or nobody can answer.
    Terminal(io::Error),
}

impl ActError {
    /// Whether another command would have worked.
    pub fn is_usage(&self) -> bool {
        matches!(self, Self::Usage(_))
    }
}

impl fmt::Display for ActError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Away { addr, why } => write!(
                f,
                "{addr} is no page of a service: {why}. Say with --at where it is: by default the port after that of the metrics, on the machine itself"
            ),
            Self::Lost(error) => write!(
                f,
                "the service did not answer ({error}): it may have been done all the same; `treewarden top` shows its events"
            ),
            Self::Usage(why) | Self::Refused(why) => f.write_str(why),
            Self::Unconfirmed => f.write_str("nothing was done"),
            Self::Terminal(error) => write!(f, "cannot write or read here: {error}"),
        }
    }
}

impl std::error::Error for ActError {}

/// Says what can be done, or does it once `answers` has confirmed it.
///
/// # Errors
///
/// See [`ActError`].
pub fn run(act: &Act, answers: &mut dyn BufRead, out: &mut dyn Write) -> Result<(), ActError> {
    let offered = offered(act)?;
    let Some(verb) = &act.verb else {
        return write!(out, "{}", list(act, &offered)).map_err(ActError::Terminal);
    };
    let Some(action) = offered.iter().find(|action| action["verb"] == **verb) else {
        let text = list(act, &offered);
        return Err(ActError::Usage(format!(
            "{verb:?} cannot be done to {:?} now. {text}",
            act.path
        )));
    };
    let value = checked_value(act, verb, &action["input"])?;
    let text = |value: &Value| plain(value.as_str().unwrap_or(""));
    let path = text(&action["path"]);
    if !act.is_confirmed {
        let effect = text(&action["effect"]);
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
    let order = json!({ "path": path, "verb": verb, "value": value, "by": act.by }).to_string();
    let answer = client::request(&act.addr, "/api/actions", Some(&order), ACTION_TIME_MAX);
    let done = answer.map_err(ActError::Lost)?.outcome();
    writeln!(out, "{}", done.map_err(ActError::Refused)?).map_err(ActError::Terminal)
}

/// Who has this verb, of those whose path begins with `prefix`: the rest of their paths.
pub(crate) fn subjects(addr: &str, prefix: &str, verb: &str) -> Result<Vec<String>, ActError> {
    let mut all = Act::new("");
    all.addr = addr.into();
    let offered = offered(&all)?;
    let with_verb = offered.iter().filter(|action| action["verb"] == *verb);
    let rest = |action: &Value| Some(action["path"].as_str()?.strip_prefix(prefix)?.to_owned());
    Ok(with_verb.filter_map(rest).collect())
}

fn offered(act: &Act) -> Result<Vec<Value>, ActError> {
    let away = |why| ActError::Away {
        addr: redacted(&act.addr),
        why,
    };
    let target = format!("/api/actions?path={}", encoded(&act.path));
    let answer = client::request(&act.addr, &target, None, ANSWER_TIME_MAX)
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
            "Nothing can be done to {:?}: it may be gone, or have another path; `treewarden top --search` finds it.\n",
            act.path
        );
    }
    let text = |value: &Value| plain(value.as_str().unwrap_or(""));
    let line = |action: &Value| {
        let value = match &action["input"] {
            Value::Null => String::new(),
            input => format!(
                " VALUE ({}; now {})",
                text(&input["label"]),
                text(&input["now"])
            ),
        };
        let (path, verb) = (text(&action["path"]), text(&action["verb"]));
        format!("{path} {verb}{value}\n    {}\n", text(&action["effect"]))
    };
    let lines: String = offered.iter().map(line).collect();
    format!("There is:\n{lines}")
}

fn checked_value(act: &Act, verb: &str, input: &Value) -> Result<String, ActError> {
    match (&act.value, input) {
        (None, Value::Null) => Ok(String::new()),
        (Some(value), Value::Null) => Err(ActError::Usage(format!(
            "{verb} takes no value, and {value:?} was given"
        ))),
        (Some(value), _) => Ok(value.clone()),
        (None, input) => {
            let text = |name: &str| plain(input[name].as_str().unwrap_or(""));
            Err(ActError::Usage(format!(
                "{verb} needs a value: {}; now it is {}",
                text("label"),
                text("now")
            )))
        }
    }
}
