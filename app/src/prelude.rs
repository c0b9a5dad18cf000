//! The items that most services need.
//!
//! `treewarden::prelude` is for plain actors, and has another `Context`. A module that needs both
//! preludes imports one of the two contexts by name.

pub use treewarden_runtime::Failure;

#[cfg(feature = "cron")]
pub use crate::Schedule;
pub use crate::{
    ActivityContext, ActivityError, ActivityOptions, App, AppConfig, Broadcast, BulkCounts,
    CallError, Context, Delivery, Entities, EntityKey, EntityOptions, History as _, IdempotencyKey,
    Index, NotDelivered, Outcome, Page, PageRequest, Position, Presence, Selection,
    ServerSentEvents, ShutdownSignal, StdErrorExt, Stored, Subscribe, SubscriptionError, View,
    WriteToken,
};
