//! Sends an action, and waits for its result however long it takes.
//!
//! A request that starts an action is never repeated. A poll changes nothing, so it is retried.

use std::{
    io::{self, Write},
    thread::sleep,
    time::{Duration, Instant},
};

use serde_json::{Value, json};
use treewarden_operate::api_client::{self as client, Response, encoded, plain};

use super::{Act, ActError, data};

/// The timeout for starting an action. It is longer than that of a poll, which can be retried.
const START_TIMEOUT: Duration = Duration::from_secs(80);
const POLL_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_EVERY: Duration = Duration::from_millis(500);
/// How long polls may fail, for example while a tunnel reconnects.
const OUTAGE_MAX: Duration = Duration::from_secs(60);
/// The longest time between two lines of progress.
const SHOW_EVERY: Duration = Duration::from_secs(10);

/// Performs an action without a confirmation, and returns its result.
pub(crate) fn send(
    addr: &str,
    by: &str,
    (path, verb, value): (&str, &str, &str),
) -> Result<String, ActError> {
    let response = final_response(addr, by, (path, verb, value))?;

    // Only `call` reserves permanent failures for invalid input.
    if verb == "call" && response.json()["is_permanent"] == true {
        return response.outcome().map_err(ActError::Usage);
    }
    response.outcome().map_err(ActError::Refused)
}

/// Like [`send`], but returns the result as [data].
pub(super) fn send_for_data(
    addr: &str,
    by: &str,
    (path, verb, value): (&str, &str, &str),
) -> Result<Value, ActError> {
    let response = final_response(addr, by, (path, &format!("{verb}.json"), value))?;
    data::of(&response).map_err(ActError::Refused)
}

fn final_response(
    addr: &str,
    by: &str,
    (path, verb, value): (&str, &str, &str),
) -> Result<Response, ActError> {
    let order = json!({ "path": path, "verb": verb, "value": value, "by": by }).to_string();
    let mut lines = ProgressLines::new();
    let mut response = post(addr, "/api/actions?async=true", &order, START_TIMEOUT)?;
    while response.status == 202 {
        let running = response.json();
        let [run, progress] =
            ["run", "progress"].map(|field| running[field].as_str().unwrap_or(""));
        lines.show(progress);
        let target = format!("/api/actions/wait?run={}", encoded(run));
        response = retried(&mut lines, || post(addr, &target, "", POLL_TIMEOUT))?;
        // Any other status is about the poll, and says nothing about the action.
        if ![200, 202, 409].contains(&response.status.as_u16()) {
            return Err(unknown(&response));
        }
    }
    Ok(response)
}

/// Prints each change in the progress of the work that `start` has started, until it is done.
pub(crate) fn follow_progress(
    start: &Act,
    value: &str,
    out: &mut dyn Write,
) -> Result<(), ActError> {
    let mut shown = String::new();
    let mut lines = ProgressLines::new();
    loop {
        sleep(POLL_EVERY);
        let order = (&*start.path, "progress", value);
        let poll = || send_for_data(&start.addr, &start.by, order);
        let progress = match retried(&mut lines, poll) {
            // A migration continues while its status is unavailable.
            Err(ActError::Refused(why)) if start.path.starts_with("formats/") => {
                json!({ "is_done": false, "text": format!("waiting: {why}") })
            }
            progress => progress?,
        };

        let text = data::shown(&progress["text"]);
        if progress["is_done"] == true {
            return writeln!(out, "done: {text}").map_err(ActError::Terminal);
        }
        if text != shown {
            writeln!(out, "{text}").map_err(ActError::Terminal)?;
            shown = text;
        }
    }
}

fn post(addr: &str, target: &str, body: &str, timeout: Duration) -> Result<Response, ActError> {
    let response = client::request(addr, target, Some(body), timeout).map_err(ActError::Lost)?;
    // Such a status comes from a proxy that has lost the service.
    if response.status.is_server_error() {
        Err(unknown(&response))
    } else {
        Ok(response)
    }
}

fn unknown(response: &Response) -> ActError {
    ActError::Lost(io::Error::other(response.describe()))
}

fn retried<T>(
    lines: &mut ProgressLines,
    poll: impl Fn() -> Result<T, ActError>,
) -> Result<T, ActError> {
    let started = Instant::now();
    loop {
        match poll() {
            Err(ActError::Lost(error)) if started.elapsed() < OUTAGE_MAX => {
                lines.show(&format!("the service does not respond ({error}); retrying"));
                sleep(POLL_EVERY);
            }
            result => return result,
        }
    }
}

/// Writes to the standard error, so that the output of a command is only its result.
struct ProgressLines {
    started: Instant,
    shown: (String, Instant),
}

impl ProgressLines {
    fn new() -> Self {
        let started = Instant::now();
        let shown = (String::new(), started);
        Self { started, shown }
    }

    fn show(&mut self, text: &str) {
        if text == self.shown.0 && self.shown.1.elapsed() < SHOW_EVERY {
            return;
        }
        self.shown = (text.into(), Instant::now());
        let seconds = self.started.elapsed().as_secs();
        let colon = if text.is_empty() { "" } else { ": " };
        // A failed write only loses a line of progress.
        let _ = writeln!(
            io::stderr(),
            "running for {seconds} s{colon}{}",
            plain(text)
        );
    }
}
