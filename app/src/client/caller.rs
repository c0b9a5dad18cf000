//! Refuses the calls of an activity that has ended.

use std::sync::Arc;

use bytes::Bytes;
use tokio::time::{Instant, timeout_at};
use treewarden_runtime::AskError;

use crate::base::{CallError, Range};
use crate::node::Shared;
use crate::protocol::{ACTIVITY_HAS_ENDED, IS_PENDING, with_activity};

/// An activity whose function makes calls.
#[derive(Clone)]
pub(crate) struct Caller {
    /// Its entity, as `type/key`.
    pub(crate) entity: String,
    pub(crate) queue: Arc<str>,
    pub(crate) key: u128,
}

tokio::task_local! {
    /// The activity whose function is being polled.
    pub(crate) static CALLING_ACTIVITY: Caller;
}

impl Caller {
    fn belongs_to(&self, entity_type: &str, key: &str) -> bool {
        self.entity.split_once('/') == Some((entity_type, key))
    }

    /// Returns the current activity, if it belongs to another entity than this one.
    pub(super) fn outside_of(entity_type: &str, key: &str) -> Option<Self> {
        let other = |caller: &Self| (!caller.belongs_to(entity_type, key)).then(|| caller.clone());
        CALLING_ACTIVITY.try_with(other).ok().flatten()
    }

    /// Fails unless the owner of the activity's range confirms that it is pending. This node may have
    /// lost that range without knowing it.
    pub(super) async fn check(self, shared: &Shared, deadline: Instant) -> Result<(), CallError> {
        let (_, key) = self.entity.split_once('/').unwrap_or_default();
        let request = (&*self.queue, self.key as u64);
        let asking = shared.query_range(Range::of(&key.to_owned()), IS_PENDING, &request);
        match timeout_at(deadline, asking).await {
            Ok(Ok(true)) => Ok(()),
            Ok(Ok(false)) => Err(CallError::Rejected(ACTIVITY_HAS_ENDED.into())),
            // The call was not sent, so it is safe to repeat.
            Ok(Err(_)) | Err(_) => Err(AskError::Dead.into()),
        }
    }
}

/// Returns the headers of a call to this entity from the current task. The activity's own entity
/// checks the call itself, in order with a cancellation or a deletion.
pub(super) fn with_caller(headers: Bytes, entity_type: &str, key: &str) -> Bytes {
    let marked = CALLING_ACTIVITY.try_with(|caller| {
        (caller.belongs_to(entity_type, key)).then(|| with_activity(&headers, caller.key))
    });
    marked.ok().flatten().unwrap_or(headers)
}
