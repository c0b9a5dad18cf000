//! Entities: lightweight actors that are addressed by key. A process can hold millions of them.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! This is a building block, and the better choice if the state need not be stored, as for sessions
//! and caches in one process. In a cluster without disks, use `treewarden::keyed::Keyed`. For any
//! other actor per key, use the durable entities of
//! [`treewarden::app`][app-guide], instead of the persistent entities and reminders of this crate.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/app.md
//!
//! Use one entity per user, order or device. An entity is activated by its first message, handles
//! one message at a time, and is passivated (removed from memory) when it is idle. Entities
//! correspond to virtual actors in Orleans and to sharded entities in Akka.
//!
//! Implement [`Entity`], which is like an [`Actor`](treewarden_runtime::Actor) with a key. A
//! [`Kind`] configures an entity type, and returns the child that runs it and the [`Entities`]
//! handle that sends messages by key.
//!
//! # Guarantees
//!
//! - At most one entity per key is active, and it handles one message at a time.
//! - The messages of one sender for one key are handled in the order in which they were sent.
//! - Each message is handled, returned to its sender, or counted as a dead letter with a reason.
//!   Passivation loses no message.
//! - A failed entity restarts alone. An entity that keeps failing rejects messages for a while,
//!   without affecting others.
//! - Each entity has a bounded queue. When it is full, only the senders to that entity wait.
//! - A handler that awaits something delays only its own entity.
//!
//! A handler that computes for a long time or blocks its thread delays the other entities of its
//! host. See [`Kind::hosts`].
//!
//! # Cargo features
//!
//! `persistence` adds entities with durable state, and reminders. `admin` is internal to
//! sharding and `App`.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

mod actors;
#[cfg(feature = "admin")]
#[doc(hidden)]
pub mod admin;
mod ask;
mod busiest;
mod config;
mod contain;
mod context;
mod cycle;
#[cfg(feature = "persistence")]
mod durable;
mod entity;
#[cfg(feature = "persistence")]
mod erased;
mod eviction;
mod failures;
mod gate;
mod handle;
mod host;
#[doc(hidden)]
pub mod internal;
mod key;
#[cfg(feature = "persistence")]
mod key_type;
mod kind;
mod latency;
#[cfg_attr(not(feature = "persistence"), allow(dead_code))]
mod light;
mod locate;
mod metrics;
mod monitor;
mod protection;
mod recipient;
#[cfg(feature = "persistence")]
mod reminders;
mod restarter;
mod running;
mod session;
mod shedding;
mod stragglers;
mod suspension;
mod tell;
#[cfg_attr(not(feature = "persistence"), allow(dead_code))]
mod ticket;
#[cfg(feature = "persistence")]
mod wake;
mod watched;

pub use actors::WholeActor;
pub use ask::Ask;
pub use config::ConfigError;
pub use context::{EntityContext, EntityTimer};
pub use entity::{EndReason, Entity};
pub use handle::Entities;
#[doc(hidden)]
pub use key::HASH_VERSION;
pub use key::{Key, SHARDS, ShardId};
#[cfg(feature = "persistence")]
pub use key_type::{KeyTypeError, accept_key_type};
pub use kind::{Kind, ShardChange};
pub use locate::{BusyKey, EntityState, Location};
#[cfg(feature = "persistence")]
pub use reminders::{Reminder, Reminders};
pub use tell::Tell;
