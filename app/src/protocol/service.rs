//! The services that the owner of a range runs for any node, and their requests and replies.
//!
//! A request with several parts is a tuple, which is sent as a CBOR array.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

pub(crate) const TRIAL: &str = "deliveries/trial";
pub(crate) const REPORT: &str = "deliveries/report";
pub(crate) const WITHDRAW: &str = "deliveries/withdraw";
pub(crate) const VERDICT: &str = "deliveries/verdict";
pub(crate) const REPLIES: &str = "deliveries/replies";
pub(crate) const RETRIED: &str = "deliveries/retried";
pub(crate) const OUTSIDE_CALLS: &str = "deliveries/outside-calls";
pub(crate) const RENEW: &str = "activities/renew";
pub(crate) const IS_PENDING: &str = "activities/pending";
pub(crate) const SLOTS: &str = "activities/slots";
pub(crate) const OPERATE_BY: &str = "deliveries/operate-by";
pub(crate) const INTERRUPT: &str = "deliveries/interrupt";
pub(crate) const ACTIVITIES: &str = "activities/list";
pub(crate) const COMPLETE: &str = "activities/complete";
pub(crate) const PENDING_WORK: &str = "deliveries/pending";
pub(crate) const PAUSE: &str = "deliveries/pause";
pub(crate) const PAUSED: &str = "deliveries/paused";
pub(crate) const SUSPECTS: &str = "deliveries/suspects";
pub(crate) const RELEASE: &str = "deliveries/release";
pub(crate) const CANCEL: &str = "admin/cancel";
pub(crate) const KEYS: &str = "admin/keys";
pub(crate) const EVENTS: &str = "admin/events";
pub(crate) const PURGE: &str = "admin/purge";
pub(crate) const OWNED: &str = "admin/entity";
pub(crate) const INCOMING: &str = "admin/incoming";
pub(crate) const UPGRADE: &str = "formats/upgrade";
pub(crate) const REMAINING: &str = "formats/remaining";
pub(crate) const DISCARD_DAMAGED: &str = "damage/discard";
pub(crate) const ACCEPT_LOSS: &str = "damage/accept";
pub(crate) const WATCH: &str = "subscriptions/watch";
pub(crate) const POLL: &str = "subscriptions/poll";
pub(crate) const READ: &str = "subscriptions/read";

/// The reason for refusing the call of an activity that is no longer pending.
pub(crate) const ACTIVITY_HAS_ENDED: &str =
    "the calling activity has ended, or its entity was deleted";

#[derive(Serialize, Deserialize)]
pub(crate) enum QueueOperation {
    List,
    Retry,
    Discard(String),
    RetryOne(String),
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum SlotOperation {
    /// With the limit.
    Take(usize),
    Renew,
    Release,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Renewal {
    Renewed,
    Ended,
    /// The owner no longer waits for this attempt.
    Replaced,
}

/// The entity of a message or a timer, and the digest of its command.
#[derive(Serialize, Deserialize)]
pub(crate) struct Handling {
    pub(crate) entity_type: String,
    pub(crate) key: String,
    pub(crate) command: Bytes,
}

/// An operator's result for the activity with this ID.
#[derive(Serialize, Deserialize)]
pub(crate) struct Completion {
    pub(crate) queue: String,
    pub(crate) id: u64,
    pub(crate) json: String,
    pub(crate) operator: String,
}

/// The state of the projection of one store, as it is sent to other nodes.
#[derive(Serialize, Deserialize)]
pub(crate) struct PartStatus {
    pub(crate) existing: u64,
    pub(crate) appends: u64,
    pub(crate) age: Duration,
    pub(crate) failure: Option<String>,
}
