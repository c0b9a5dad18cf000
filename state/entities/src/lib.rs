//! Entities: small actors that are found by a key, of which a process can have millions.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! One for each user, order or device: it starts when its first message comes, handles one message at a time, and sleeps when nobody needs it. Whoever
//! holds [`Entities`] writes to any of them by its key; the rest is done here.
//!
//! What users implement is [`Entity`], which is an [`Actor`](treewarden_runtime::Actor) but for the key. [`Kind`] says how they are made and kept, and
//! gives the child that runs them.
//!
//! # What it promises
//!
//! | | |
//! |---|---|
//! | one at a time | an entity handles one message at a time, and is awake once |
//! | order | the messages of one sender for one key are handled in the order in which they were sent |
//! | messages | each is handled, handed back, or a dead letter with its reason; none is lost because an entity goes to sleep |
//! | failures | an entity that fails starts anew alone; one that always fails takes nothing for a time, and nobody else notices |
//! | floods | what an entity cannot handle yet waits in a bounded queue of its own; only its own senders wait for room |
//! | waiting | a handler that waits holds up nobody but its own entity |
//!
//! A handler that computes for long, or blocks its thread, holds up the other entities of its host: see [`Kind::hosts`].
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `persistence` | entities whose state and reminders outlive the process |
//!
//! # Source files
//!
//! | where | what |
//! |---|---|
//! | `entity`, `context` | what you implement, and what a handler can use |
//! | `kind`, `config` | how entities are made and kept |
//! | `actors`, `watched`, `durable` | whole actors as entities, and those whose state outlives the process |
//! | `handle`, `tell`, `ask`, `recipient` | writing to them |
//! | `reminders` | messages that come after weeks, and entities that are awake after each start |
//! | `key` | from a key to its shard |
//! | `key_type` | the record that detects a change of the key type |
//! | `session` | the checks against stale reads on a node that has lost its shards |
//! | `host` | the actors in which they live |
//! | `gate` | where senders wait whose entity has no room |
//! | `stragglers` | messages that come just when their shard has left, and must not be overtaken |
//! | `circle` | entities that ask each other in a circle |
//! | `failures`, `eviction` | decisions without a clock or a task: what follows a failure, and who goes to sleep |
//! | `figures`, `busiest`, `seen`, `locate` | what is seen from outside |
//! | `plumbing` | what entities on several nodes are built from |

#![forbid(unsafe_code)]

mod actors;
mod ask;
mod busiest;
mod config;
mod context;
mod cycle;
#[cfg(feature = "persistence")]
mod durable;
mod entity;
mod eviction;
mod failures;
mod figures;
mod gate;
mod handle;
mod host;
mod key;
#[cfg(feature = "persistence")]
mod key_type;
mod kind;
mod locate;
#[doc(hidden)]
pub mod plumbing;
mod recipient;
#[cfg(feature = "persistence")]
mod reminders;
mod restarter;
mod seen;
mod session;
mod stragglers;
mod tell;
#[cfg_attr(not(feature = "persistence"), allow(dead_code))]
mod ticket;
mod watched;

pub use actors::WholeActor;
pub use ask::Ask;
pub use config::ConfigError;
pub use context::{EntityContext, EntityTimer};
pub use entity::{EndReason, Entity};
pub use handle::Entities;
pub use key::{HASH_VERSION, Key, SHARDS, ShardId};
#[cfg(feature = "persistence")]
pub use key_type::{KeyTypeError, accept_key_type};
pub use kind::{Kind, ShardChange};
pub use locate::{BusyKey, EntityState, Located};
#[cfg(feature = "persistence")]
pub use reminders::{Reminder, Reminders};
pub use tell::Tell;
