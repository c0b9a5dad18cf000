//! Ends an activity with an operator's result. Its entity decides the race with any other outcome.

use std::sync::Arc;

use treewarden_runtime::{Action, ActionOrder, Failure};

use super::calls::first_word;
use super::queues::parse_id;
use crate::base::range_count;
use crate::deployment::Wiring;
use crate::entity::{Functions, outcome_of_json, report_once};
use crate::node::Shared;
use crate::protocol::entered::convert_entered;
use crate::protocol::{COMPLETE, Completion, Record, Report, Started, envelope};
use crate::tables::{RangeState, payload, serve_range};

const INPUT: &str = "an ID from the list, a space, and the function's result as JSON";

pub(super) fn action(shared: Arc<Shared>, queue: String) -> Action {
    let path = format!("app/{}/{queue}", shared.name);
    let effect = "Ends an activity as if its function had returned this result. A running attempt \
                  is interrupted, but may still take effect.";
    let act = move |order| request(shared.clone(), queue.clone(), order);
    Action::new(path, "complete", effect, act)
        .input(INPUT, "")
        .destructive()
}

async fn request(
    shared: Arc<Shared>,
    queue: String,
    order: ActionOrder,
) -> Result<String, Failure> {
    let (wanted, json) = first_word(&order.value);
    let failed = |cause| Failure::msg(format!("failed to complete {wanted:?}: {cause}"));
    let parsed = parse_id(&wanted).filter(|(range, _)| range.0 < range_count() && !json.is_empty());
    let (range, id) = parsed.ok_or_else(|| failed(format!("enter {INPUT}")))?;

    let completion = Completion {
        queue,
        id,
        json: json.into(),
        operator: order.by,
    };
    let completed = shared
        .call_range::<String>(range, COMPLETE, &completion)
        .await;
    let entity = completed.map_err(|error| failed(format!("{error:#}")))?;
    Ok(format!("completed the activity of {entity:?}"))
}

pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(wiring, COMPLETE, complete);
}

/// Reports the operator's result as the outcome of a pending activity, on the owner of its range.
/// Returns the activity's entity.
async fn complete(
    shared: Arc<Shared>,
    state: Arc<RangeState>,
    completion: Completion,
) -> Result<String, Failure> {
    let name = completion.queue;
    let json = completion.json;
    let queue = state.added_queue(shared.get(), &name.as_str().into());
    queue.catch_up().await?;
    let Some(queued) = payload(&queue, completion.id).await? else {
        return Err(Failure::msg("no pending activity has this ID"));
    };
    let started = envelope(&queued).and_then(|record| Started::of_envelope(&record));
    let started = started.map_err(Failure::boxed)?;

    // This release may lack the function, or have another type for its result. The JSON is then
    // passed on as it is. In any case, the entity refuses a result that does not fit its command.
    let function = shared.get::<Functions>().named(&name);
    let convert = match function.and_then(|function| function.signature) {
        Some(signature) if (signature.outcome_of_json)(&json).is_ok() => signature.outcome_of_json,
        _ => outcome_of_json::<serde_json::Value>,
    };
    let outcome = convert_entered(&json, convert)
        .map_err(|error| Failure::msg(format!("the result is invalid: {error}")))?
        .into();

    let operator = completion.operator;
    report_once(&shared, &started, &Report::Completed { operator, outcome }).await?;
    tracing::warn!(
        target: "treewarden::app",
        queue = name, entity = started.entity, "an operator has completed an activity"
    );
    Ok(started.entity)
}
