//! The results of actions as data, which a service returns for the verb `VERB.json`.
//!
//! A service of release 0.1.6 or earlier has only `VERB`. Its texts no longer change, and this
//! module alone converts them.

use serde_json::{Value, json};
use treewarden_operate::api_client::{Response, plain};

/// Converts the text of an earlier release to the object of the current one, or to `null`.
pub(crate) type FromText = fn(&str) -> Value;

/// Runs an action through `send`, which takes the verb. The inner error is that of the action.
pub(crate) fn request<E>(
    verb: &str,
    from_text: FromText,
    send: impl Fn(&str) -> Result<Response, E>,
) -> Result<Result<Value, String>, E> {
    let response = send(&format!("{verb}.json"))?;
    let (response, convert): (_, FromText) = if response.status == 404 {
        (send(verb)?, from_text)
    } else {
        (response, |text| {
            serde_json::from_str(text).unwrap_or_default()
        })
    };

    // The outcome is prepared for a terminal, so the data comes from the unchanged result.
    Ok(response.outcome().and_then(|shown| {
        let data = convert(response.json()["done"].as_str().unwrap_or_default());
        let unknown = || format!("the reply {shown:?} of the service is unknown");
        Some(data).filter(Value::is_object).ok_or_else(unknown)
    }))
}

/// Returns a string of the data in a form that is safe for a terminal.
pub(crate) fn shown(text: &Value) -> String {
    plain(text.as_str().unwrap_or_default())
}

/// Converts the progress of a migration or of a node's removal.
pub(crate) fn progress(text: &str) -> Value {
    let done = text.strip_prefix("done: ");
    json!({ "is_done": done.is_some(), "text": done.unwrap_or(text) })
}

/// Converts a page of keys or events.
pub(crate) fn page(text: &str) -> Value {
    let mut lines: Vec<_> = text.lines().collect();
    let next = lines.last().and_then(|line| line.strip_prefix("next: "));
    if next.is_some() {
        lines.pop();
    }
    json!({ "lines": lines, "next": next })
}

/// Converts the reply to the start of a backup, which ends with the number of the run.
pub(crate) fn backup_start(text: &str) -> Value {
    json!({ "run": text.rsplit(' ').next() })
}

/// Converts the progress of a backup. The directory may contain spaces, so it takes the rest.
pub(crate) fn backup_progress(text: &str) -> Value {
    let number = |text: &str| text.parse::<u64>().unwrap_or_default();
    match text.splitn(6, ' ').collect::<Vec<_>>()[..] {
        ["running", done, all, bytes] => json!({
            "is_done": false, "text": format!("copied {done} of {all} ranges"),
            "parts": number(all), "bytes": number(bytes),
        }),
        ["done", id, kind, journals, bytes, dir] => json!({
            "is_done": true, "text": format!("took the {kind} backup {id}"),
            "id": id, "journals": number(journals), "bytes": number(bytes), "dir": dir,
        }),
        _ => Value::Null,
    }
}
