//! Keeps the timeout of a request from overtaking replies that are already stored.
//!
//! A reply is a message in the range of its sender, where a pause, an outage or an earlier message
//! can delay it. A timeout therefore asks those ranges for the missing replies before it fires.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::{
    ANSWERING, Answer, Gathered, Message, Part, REPLIES, Record, TimerSet, envelope, flow, text_of,
};
use crate::tables::{Messaging, Queue, payload, serve_range};

/// How long a timeout waits for a range that is unavailable.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
const QUERY_PAUSE: Duration = Duration::from_millis(200);
/// Other timeouts do not wait for that range during this time, because an entity's timers fire one
/// at a time.
const SILENT_FOR: Duration = Duration::from_secs(30);

/// Returns whether each reply that the timer of a request lacks is stored as a message.
pub(super) async fn has_stored_replies(shared: &Shared, queued: &[u8]) -> bool {
    let Ok(timer) = envelope(queued).and_then(|record| TimerSet::of_envelope(&record)) else {
        return false;
    };
    let Some((awaited, name)) = timer.activity.zip(text_of(&timer.name)) else {
        return false;
    };
    let gathered: Gathered = awaited
        .progress
        .and_then(|saved| cbor::decode(&saved.value).ok())
        .unwrap_or_default();
    let mut stored = Vec::new();
    for (index, &range) in awaited.repliers.iter().enumerate() {
        if matches!(gathered.0.get(index), Some(Some(_))) || stored.contains(&index) {
            continue;
        }
        stored.extend(query(shared, Range(range), &timer.entity, name).await);
        if !stored.contains(&index) {
            return false;
        }
    }
    !stored.is_empty()
}

/// Returns the calls of a request whose replies a range has stored, as far as that is known.
async fn query(shared: &Shared, range: Range, entity: &str, timer: &str) -> Vec<usize> {
    let silent_at = &shared.get::<Messaging>().silent_at;
    let index = usize::from(range.0);
    if silent_at.locked()[index].is_some_and(|at| at.elapsed() < SILENT_FOR) {
        return Vec::new();
    }
    let querying = async {
        loop {
            match shared.query_range(range, REPLIES, &(entity, timer)).await {
                Ok(indexes) => return indexes,
                Err(_) => sleep(QUERY_PAUSE).await,
            }
        }
    };
    timeout(QUERY_TIMEOUT, querying).await.unwrap_or_else(|_| {
        silent_at.locked()[index] = Some(Instant::now());
        Vec::new()
    })
}

/// Returns the calls of a request whose replies are pending in this queue.
async fn pending(messages: &Queue, entity: &str, timer: &str) -> Result<Vec<usize>, Failure> {
    messages.catch_up().await?;
    let answers = flow(entity, ANSWERING);
    let ids: Vec<u64> = messages.with(|queue, _| {
        if !queue.records.has_order(entity) {
            return Vec::new();
        }
        let is_answer = |&id: &u64| {
            queue.tag(id).flow == answers && queue.entity(id).is_some_and(|to| **to == *entity)
        };
        queue.records.ids().filter(is_answer).collect()
    });
    let mut indexes = Vec::new();
    for id in ids {
        let Some(queued) = payload(messages, id).await? else {
            continue;
        };
        let message = envelope(&queued).and_then(|record| Message::of_envelope(&record));
        let answer = Answer::of_command(&message.map_err(Failure::boxed)?.command);
        let answer = answer.filter(|answer| answer.to.timer == timer);
        match answer.map(|answer| answer.to.part) {
            Some(Part::Whole) => return Ok(vec![0]),
            Some(Part::Item { index, .. }) => indexes.push(index),
            Some(Part::Bulk(_)) | None => {}
        }
    }
    Ok(indexes)
}

pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        REPLIES,
        |_, state, (entity, timer): (String, String)| async move {
            pending(&state.messages, &entity, &timer).await
        },
    );
}
