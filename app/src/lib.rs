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
//! | `node_file` | three or more | Raft volumes on the nodes' own disks |
//! | both | three or more | PostgreSQL |
//!
//! See `docs/concepts/app.md` for an example, and for the guarantees.
//!
//! `database_url` needs the feature `postgres`, and `node_file` needs `cluster`. In the crate
//! `treewarden`, these are `app-postgres` and `app-cluster`, and `app` includes both.
//! Cron schedules need `cron`, which is `app-cron` there, and also part of `app`.
//! The feature `testkit` adds a test cluster and its simulation.

#![forbid(unsafe_code)]
#![cfg_attr(
    not(all(feature = "cluster", feature = "cron", feature = "postgres")),
    allow(dead_code, reason = "the full build checks for unused code")
)]

mod admin;
mod backups;
mod builder;
#[cfg(feature = "cluster")]
mod clocks;
mod config;
mod config_check;
mod config_values;
mod data_dir;
mod deployment;
mod disk;
mod entity;
mod error;
mod formats;
mod gauge;
mod messaging;
pub mod prelude;
mod ranges;
mod read_models;
#[doc(hidden)]
pub mod requirements;
mod run;
mod shared;
mod std_error;
mod subscriptions;
mod supervision;
#[cfg(feature = "testkit")]
pub mod testkit;
mod typed_paths;

/// The PostgreSQL client whose transactions a [`PostgresReadModel`] gets.
#[cfg(feature = "postgres")]
pub use tokio_postgres;
pub use treewarden_macros::Stored;
pub use treewarden_operate::edge::ShutdownSignal;
pub use treewarden_persistence::actor::{Model, Snapshots, Stored};
pub use treewarden_persistence::outbox::{Delivery, NotDelivered, SenderOptions};

pub use self::admin::{Admin, AdminError, Deliveries, EventPage, KeyPage, StoredEvent, Suspect};
pub use self::builder::App;
pub use self::config::AppConfig;
#[doc(hidden)]
pub use self::entity::Returned;
pub use self::entity::{
    Call, CallError, Context, DurableEntity, Entities, EntityOptions, EntityRef, IntoKey, Presence,
};
pub use self::error::AppError;
pub use self::formats::FormatStatus;
pub use self::messaging::activities::{
    ActivityContext, ActivityError, ActivityFn, ActivityOptions, Outcome, ProgressError,
};
#[cfg(feature = "cron")]
pub use self::messaging::schedules::{Schedule, ScheduleError};
pub use self::messaging::{IdempotencyKey, OutboxHandler};
pub use self::read_models::{
    Index, IndexKey, IndexQuery, Page, PageRequest, ReadModel, ReadModelError, ReadModelOptions,
    ReadModelStatus, View, WriteToken,
};
#[cfg(feature = "postgres")]
pub use self::read_models::{PostgresReadModel, PostgresTarget};
pub use self::std_error::{StdError, StdErrorExt};
pub use self::subscriptions::{
    Position, ServerSentEvents, Subscribe, Subscription, SubscriptionError, Update,
};
