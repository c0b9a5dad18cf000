//! An embedded event store: journals of events in one write-ahead log, with group commit.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! This is a building block. For a new durable service, use [`treewarden::app`][app-guide], which
//! opens its stores itself.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! A [`Store`] writes all its [`Journal`]s to one log on one [`Storage`](storage::Storage), usually
//! a directory. Appends that arrive while the disk is busy share the next sync, so thousands of
//! small journals are as fast as one.
//!
//! ```no_run
//! use treewarden_persistence::{Expected, NewEvent, Store, storage::Files};
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let store = Store::open(Files::at("data")).await?;
//! let cart = store.journal("cart-7");
//! cart.append(Expected::At(0), &[NewEvent::new("added", 1, b"apples")]).await?;
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! - After a power failure or `kill -9`, every acknowledged append survives. Any other append is
//!   complete or absent.
//! - A read of corrupt bytes fails with the file and the offset. It never returns wrong events.
//! - After a failed sync, the store stops writing. The outcome of the appends in flight is
//!   [unknown](AppendError::Unknown), and no later append is acknowledged.
//! - On a full disk, appends fail with [`Full`](AppendError::Full) until there is space. Reads
//!   still work.
//! - If two processes open one store, the second is refused. If file locks do not work, the first
//!   is [fenced](AppendError::Fenced) instead.
//! - Files of a later release are left unchanged, and the error names the required format version.
//!
//! # Modules
//!
//! The first three modules need the feature `actors`, which is enabled by default.
//!
//! - `actor` has event-sourced and state-stored actors, and a CBOR codec (feature `serde`).
//! - `outbox` has a transactional outbox with at-least-once delivery.
//! - `timers` has durable timers.
//! - [`follow`] has read models and event feeds.
//! - [`backup`] has online backups, restores and read-only inspection, and backups of a whole
//!   service (features `service-backup` and `s3`).
//! - [`standby`] has a hot standby replica that can take over from the store.
//! - [`storage`] has storage backends for a directory, PostgreSQL (feature `postgres`) and a
//!   simulated disk.
//! - `conformance` has a test suite for storage backends (feature `conformance`).

#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod abbreviated;
#[cfg(feature = "actors")]
pub mod actor;
pub mod backup;
mod common;
#[cfg(feature = "conformance")]
pub mod conformance;
mod convert;
pub mod follow;
#[cfg(feature = "actors")]
mod group;
mod log;
mod log_limit;
mod outage;
#[cfg(feature = "actors")]
pub mod outbox;
mod pool;
#[cfg(feature = "postgres")]
mod postgres;
#[doc(hidden)]
pub mod rows;
#[doc(hidden)]
pub mod shortcuts;
pub mod standby;
pub mod storage;
mod store;
#[cfg(feature = "actors")]
pub mod timers;

pub use common::error::{AppendError, Damage, DamageKind, OpenError, ReadError};
pub use common::identity::{History, StoreId};
#[doc(hidden)]
pub use common::polled::keep_polled;
pub use common::results::{Snapshot, SnapshotError};
pub use log::Hold;
#[doc(hidden)]
pub use log::index::IndexCache;
#[doc(hidden)]
pub use storage::scan::Scan;
#[doc(hidden)]
pub use store::CompactionBudget;
#[doc(hidden)]
pub use store::gathering::Gathering;
pub use store::{
    Appended, Appending, Event, Events, Expected, FollowerRetention, Journal, NewEvent, PurgeError,
    Replay, Stats, Store, StoreOptions, Transaction,
};

#[doc(hidden)]
pub use self::log_limit::LogLimit;
