//! [`App`]: durable entities that run unchanged in one process or on a cluster.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! An app joins the stores, sharding, Raft and volumes of the other modules. Its
//! [configuration](AppConfig) alone selects where the data is kept:
//!
//! | Configuration | Processes | Data |
//! |---|---|---|
//! | none | one | a directory |
//! | `database_url` | one | PostgreSQL |
//! | `database_url` and `cluster` | any number of identical replicas | PostgreSQL |
//! | `node_file` | three or more | Raft volumes on the nodes' own disks |
//! | `node_file` and `database_url` | three or more | PostgreSQL |
//!
//! [The book][book] has an example and the guarantees. The detailed rules are on [`Context`]
//! (messages and timers), [`DurableEntity`] (stored values), [`EntityOptions`] (overload),
//! [`ActivityOptions`], [`ReadModel`] and [`Subscription`].
//!
//! [book]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! `database_url` needs the feature `postgres`, and clusters need `cluster`. In the crate
//! `treewarden`, these are `app-postgres` and `app-cluster`, and `app` includes both.
//! Cron schedules need `cron`, which is `app-cron` there, and also part of `app`.
//! Identical replicas need `replicas`, which is `app-replicas` there, and not part of `app`.
//! The feature `testkit` adds a test cluster and its simulation.

#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "unit tests are not simulated")
)]
#![cfg_attr(
    not(all(feature = "replicas", feature = "cron")),
    allow(dead_code, reason = "the full build checks for unused code")
)]

mod app;
mod base;
mod client;
mod delivery;
mod deployment;
mod entity;
mod features;
mod host;
mod node;
pub mod prelude;
mod protocol;
#[doc(hidden)]
pub mod requirements;
mod scheduler;
mod supervision;
mod tables;
#[cfg(feature = "testkit")]
pub mod testkit;
mod transaction;

/// The PostgreSQL client whose transactions a [`PostgresReadModel`] gets.
#[cfg(feature = "postgres")]
#[doc(no_inline)]
pub use tokio_postgres;
pub use treewarden_macros::{EntityKey, Stored};
pub use treewarden_operate::edge::ShutdownSignal;
pub use treewarden_persistence::actor::{Model, Snapshots, Stored};
pub use treewarden_persistence::outbox::{Delivery, NotDelivered, SenderOptions};

pub use self::app::App;
pub use self::base::{
    AppConfig, AppError, CallError, ReadModelError, StdError, StdErrorExt, SubscriptionError,
};
pub use self::client::Repeatable;
#[doc(hidden)]
pub use self::entity::Returned;
pub use self::entity::{
    ActivityContext, ActivityError, ActivityFn, ActivityOptions, Call, Context, DurableEntity,
    Entities, EntityOptions, EntityRef, IntoKey, OutboxHandler, Presence, ProgressError,
};
pub use self::features::admin::formats::FormatStatus;
pub use self::features::admin::{Admin, AdminError, Deliveries, EventPage, KeyPage, StoredEvent};
pub use self::features::history::{History, HistoryPage};
pub use self::features::read_models::{
    EntityChange, FeedHandler, Index, IndexQuery, Page, PageRequest, ReadModel, ReadModelOptions,
    ReadModelStatus, View,
};
#[cfg(feature = "postgres")]
pub use self::features::read_models::{PostgresReadModel, PostgresTarget};
#[cfg(feature = "postgres")]
pub use self::features::sql_inbox::{SqlInbox, SqlMessage, SqlSender};
pub use self::features::subscriptions::{
    Broadcasts, ServerSentEvents, Subscribe, Subscription, Update,
};
pub use self::protocol::broadcasts::Broadcast;
#[cfg(feature = "cron")]
pub use self::protocol::cron::{Schedule, ScheduleError};
pub use self::protocol::inspection::Suspect;
#[doc(hidden)]
pub use self::protocol::key_parts;
pub use self::protocol::key_parts::KeyError;
pub use self::protocol::{
    BulkCounts, IdempotencyKey, IndexKey, Outcome, Position, Selection, WriteToken,
};
