//! [`App`]: durable entities that run unchanged in one process or on a cluster.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! An *entity* is an actor with a key and a stored state. It handles one *command* at a time. The
//! command's state change, timers and messages commit together before the caller gets the reply.
//! A command that returns `Err` changes nothing.
//! Calls to outside systems run as *activities*, which the app retries.
//!
//! This program charges an account after a trial of one day, and tests that in virtual time. It
//! needs `serde` with the feature `derive`, and `treewarden` with `app` and `testkit`.
//!
#![cfg_attr(feature = "testkit", doc = "```")]
#![cfg_attr(not(feature = "testkit"), doc = "```ignore")]
//! # mod treewarden {
//! #     pub use {treewarden_app as app, treewarden_app::testkit, treewarden_macros::entity};
//! #     pub use {treewarden_persistence as persistence, treewarden_runtime as runtime};
//! #     pub mod __private { pub use ::serde; }
//! # }
//! use std::time::Duration;
//!
//! use serde::{Deserialize, Serialize};
//! use treewarden::app::{ActivityContext, ActivityError, App, Context, Entities, Outcome, Stored};
//! use treewarden::runtime::Failure;
//! use treewarden::testkit::{TestCluster, simulate};
//!
//! #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
//! #[stored(name = "account", version = 1)]
//! # #[stored(crate = treewarden)]
//! enum Account {
//!     #[default]
//!     New,
//!     Trial,
//!     Paid(String),
//!     Unpaid(String),
//! }
//!
//! // Each public method is a command. The macro generates `AccountClient`, which calls them.
//! #[treewarden::entity(
//!     name = "accounts",
//!     key = String,
//! #   crate = treewarden,
//! )]
//! impl Account {
//!     pub fn sign_up(&mut self, cx: &mut Context<Self>) {
//!         *self = Self::Trial;
//!         cx.timer("trial", Duration::from_hours(24), cx.myself().end_trial());
//!     }
//!
//!     pub fn end_trial(&self, cx: &mut Context<Self>) {
//!         cx.activity("charge", charge_card, 500, AccountClient::charged);
//!     }
//!
//!     pub fn charged(&mut self, outcome: Outcome<String>) {
//!         *self = outcome.into_result().map_or_else(Self::Unpaid, Self::Paid);
//!     }
//!
//!     pub fn get(&self) -> Account {
//!         self.clone()
//!     }
//! }
//!
//! // An activity can run more than once, so pass its context's `idempotency_key()` to a real bank.
//! async fn charge_card(_cx: ActivityContext, cents: u64) -> Result<String, ActivityError> {
//!     Ok(format!("paid {cents}"))
//! }
//!
//! fn build(app: &mut App) -> Result<Entities<Account>, Failure> {
//!     app.activity("charge", charge_card)?;
//!     Ok(app.entities::<Account>()?)
//! }
//!
//! // In your project, this function is a `#[test]`.
//! fn main() {
//!     simulate(async || {
//!         let cluster = TestCluster::start(1, build).await.unwrap();
//!         let ann = cluster.node(0).of("ann");
//!         ann.sign_up().await.unwrap();
//!         assert_eq!(ann.get().await, Ok(Account::Trial));
//!
//!         cluster.advance(Duration::from_hours(25)).await;
//!         assert_eq!(ann.get().await, Ok(Account::Paid("paid 500".to_owned())));
//!     });
//! }
//! ```
//!
//! In production, call the same `build` inside [`App::run`], which serves your HTTP routes.
//!
//! # Tasks
//!
//! | To | Use |
//! |---|---|
//! | define an entity type | [`entity`](treewarden_macros::entity), [`App::entities`] |
//! | run a service, or embed one in a program | [`App::run`], or [`App::open`] and [`App::child`] |
//! | call an entity | [`Entities::of`], [`Call::timeout`] |
//! | make a call safe to repeat | [`Call::idempotency_key`] |
//! | store events instead of states | [`Context::persist`] |
//! | run a command later or repeatedly | [`Context::timer`], [`Context::periodic_timer`], [`Context::schedule`] |
//! | send a command to another entity | [`Context::send`], or [`Context::request`] for a reply |
//! | call an outside system | [`Context::activity`], or [`Context::deliver`] if you need no result |
//! | give handlers a client or configuration | [`App::provide`], [`Context::resource`] |
//! | list and search entities | [`App::view`], [`App::index`], [`Entities::keys`] |
//! | read your own write from a view | [`Call::with_token`] |
//! | follow an entity's changes | [`Subscribe::subscribe`], [`Subscribe::wait_until`] |
//! | delete an entity | [`Entities::delete`], [`Context::delete`], [`Admin::purge`] |
//! | test timers and crashes | [`advance`](testkit::TestCluster::advance), [`kill`](testkit::TestCluster::kill), [`inject`](testkit::TestCluster::inject) |
//!
//! The examples of these items share a small shop. `stock` is an `Entities<Stock>`, which stores a
//! count for each product, and `levels` is a view of it. `orders` is an `Entities<Order>`, which is
//! event-sourced. `Shop::new` adds them to an app, like `build` above.
//!
//! # Items by purpose
//!
//! - **Assembling a service:** [`App`], [`AppConfig`], [`EntityOptions`], [`AppError`], [`prelude`].
//! - **Defining entities:** [`Context`], [`Stored`](trait@Stored), [`EntityKey`], [`Snapshots`],
//!   [`Schedule`], [`DurableEntity`].
//! - **Calling entities:** [`Entities`], [`Call`], [`CallError`], [`IdempotencyKey`].
//! - **Activities:** [`ActivityContext`], [`ActivityOptions`], [`ActivityError`], [`Outcome`].
//! - **Outboxes:** [`Delivery`], [`NotDelivered`], [`SenderOptions`].
//! - **Bulk operations:** [`Selection`], [`BulkCounts`].
//! - **Queries:** [`View`], [`Index`], [`Page`], [`WriteToken`], [`ReadModel`], [`History`].
//! - **Live updates:** [`Subscribe`], [`Subscription`], [`Broadcasts`], [`ServerSentEvents`],
//!   [`Presence`].
//! - **SQL:** [`PostgresReadModel`], [`PostgresTarget`], [`SqlInbox`].
//! - **Operations:** [`Admin`], [`Deliveries`], [`FormatStatus`].
//! - **Tests:** [`TestCluster`](testkit::TestCluster), [`Simulation`](testkit::Simulation),
//!   [`NodeFault`](testkit::NodeFault).
//!
//! # Deployments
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
//! # Features
//!
//! `database_url` needs the feature `postgres`, clusters need `cluster`, identical replicas need
//! `replicas`, and cron schedules need `cron`. In the crate `treewarden`, these names start with
//! `app-`, and the feature `app` includes all four.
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
