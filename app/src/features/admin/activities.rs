//! Lists the activities of one function on all nodes: the failing ones, and then the oldest.

use std::time::Duration;

use tokio::time::{Instant, timeout_at};
use treewarden_base::join::join_all;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::delivery::listing::complete_listing;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::ACTIVITIES;
use crate::protocol::inspection::{Listed, Listing, Stage, abbreviated};
use crate::tables::{Queue, RangeState, serve_range};

const LINES_MAX: usize = 100;
const CONTENT_BYTES: usize = 256;
/// How long a range has to respond.
const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        ACTIVITIES,
        |shared, state, name: String| async move {
            let queue = state.added_queue(shared.get(), &name.into());
            let mut listing = of_range(&state, &queue).await?;
            complete_listing(&shared, &state.holds, "", &mut listing);
            Ok(listing)
        },
    );
}

/// Lists up to `LINES_MAX` activities of one queue, and counts all of them.
async fn of_range(state: &RangeState, queue: &Queue) -> Result<Listing, Failure> {
    // The other half of the caller's timeout is left for the response, so that a slow store still
    // yields the IDs.
    let deadline = Instant::now() + TIMEOUT / 2;
    queue.catch_up().await?;

    // Failing activities come first, so that the limit on lines does not hide them.
    let (mut total, ids) = queue.with(|queue, _| {
        let others = queue
            .records
            .ids()
            .filter(|&id| queue.stage(id) != Stage::Failing);
        let ids = queue.stuck().map(|(id, _)| id).chain(others);
        (queue.records.len(), ids.take(LINES_MAX).collect::<Vec<_>>())
    });

    let has_content = true;
    let mut listed = Vec::new();
    for id in ids {
        let described = timeout_at(deadline, state.describe(queue, id, has_content)).await;
        match described.unwrap_or_else(|_| Err(Failure::msg("the store is too slow"))) {
            Ok(Some(activity)) => listed.push(activity),
            // The activity has finished since its ID was collected.
            Ok(None) => total -= 1,
            // An unreadable activity is listed with what is in memory, because the operator needs
            // its ID to discard it.
            Err(error) => listed.push(queue.with(|queue, _| Listed {
                id: format!("{}:{id}", state.range),
                stage: queue.stage(id),
                at: queue.records.queued_ms(id).unwrap_or_default(),
                from: queue.sender(id).map(|sender| sender.from.clone()),
                attempts: queue.records.attempts(id),
                error: queue.last_error(id),
                content: Some(format!("unreadable: {:?}", error.to_string())),
                ..Listed::default()
            })),
        }
    }

    Ok(Listing { total, listed })
}

/// Returns the number of activities and their lines, and the errors of ranges.
pub(super) async fn list(shared: &Shared, queue: &str) -> ((usize, Vec<String>), Vec<Failure>) {
    let ask = |range| shared.call_range_within::<Listing>(range, ACTIVITIES, &queue, TIMEOUT);
    let mut all = Listing::default();
    let mut errors = Vec::new();
    for response in join_all(Range::all().map(ask)).await {
        match response {
            Ok(listing) => {
                all.total += listing.total;
                all.listed.extend(listing.listed);
            }
            Err(error) => errors.push(error),
        }
    }
    all.listed
        .sort_by_key(|listed| (listed.stage != Stage::Failing, listed.at));
    let lines = all.listed.iter().take(LINES_MAX).map(line).collect();
    ((all.total, lines), errors)
}

/// Formats an activity as one line of the list.
fn line(activity: &Listed) -> String {
    let ago = |at: u64| format!("{} s ago", now_ms().saturating_sub(at) / 1000);

    // The stage is shown by its serialized name, as in the report on an entity.
    let stage = serde_json::json!(activity.stage);
    let stage = stage.as_str().unwrap_or_default();
    let mut facts = vec![
        format!("{} {:?} {stage}", activity.id, activity.name),
        // `attempts` counts the earlier attempts, and the line shows the current or next one.
        format!("attempt {}", activity.attempts + 1),
        format!("started {}", ago(activity.at)),
    ];

    if let Some(at) = activity.progress_at {
        facts.push(format!("last progress {}", ago(at)));
    }
    facts.extend(activity.counts.clone());
    if let Some(error) = &activity.error {
        facts.push(format!("last error: {error:?}"));
    }
    if let Some(sender) = &activity.from {
        facts.push(format!("from {sender:?}"));
    }
    if let Some(content) = &activity.content {
        facts.push(format!("content: {}", abbreviated(content, CONTENT_BYTES)));
    }

    if let Some(left) = activity.attempts_left {
        facts.push(format!("attempts left: {left}"));
    }
    if let Some(at) = activity.next_at {
        facts.push(format!(
            "next attempt in {} s",
            at.saturating_sub(now_ms()) / 1000
        ));
    }
    if let Some(key) = &activity.idempotency_key {
        facts.push(format!("idempotency key {key}"));
    }
    match (&activity.step, &activity.step_key) {
        (Some(step), Some(key)) => facts.push(format!("step {step:?} with the key {key}")),
        (Some(step), None) => facts.push(format!("step {step:?}")),
        (None, _) => {}
    }
    if let Some(steps) = &activity.finished_steps {
        facts.push(format!("finished steps {steps:?}"));
    }
    if let Some(steps) = &activity.failed_steps {
        facts.push(format!("failed steps {steps:?}"));
    }

    facts.join(", ")
}
