//! Marks the calls of an activity to its own entity, which refuses them once the activity has ended.

use bytes::Bytes;

use crate::protocol::with_activity;

tokio::task_local! {
    /// The entity, as `type/key`, and the key of the activity whose function is being polled.
    pub(crate) static CALLING_ACTIVITY: (String, u128);
}

/// Returns the headers of a call to this entity from the current task.
pub(super) fn with_caller(headers: Bytes, entity_type: &str, key: &str) -> Bytes {
    let marked = CALLING_ACTIVITY.try_with(|(entity, activity)| {
        (entity.split_once('/') == Some((entity_type, key)))
            .then(|| with_activity(&headers, *activity))
    });
    marked.ok().flatten().unwrap_or(headers)
}
