//! The results of actions as data, which a service returns for the verb `VERB.json`.

use serde_json::Value;
use treewarden_operate::api_client::{Response, plain};

/// Returns the object in the response to an action, or the error of that action.
pub(crate) fn of(response: &Response) -> Result<Value, String> {
    let shown = response.outcome()?;

    // The outcome is prepared for a terminal, so the data comes from the unchanged result.
    let data = serde_json::from_str(response.json()["done"].as_str().unwrap_or_default());
    let data = data.ok().filter(Value::is_object);
    data.ok_or_else(|| format!("the reply {shown:?} of the service is unknown"))
}

/// Returns a string of the data in a form that is safe for a terminal.
pub(crate) fn shown(text: &Value) -> String {
    plain(text.as_str().unwrap_or_default())
}
