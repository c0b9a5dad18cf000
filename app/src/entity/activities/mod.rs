//! Activities: async functions that run outside their entity, and return one outcome to it.
//!
//! An activity has two records, which commit together:
//!
//! - A record in the queue `activity/FUNCTION` has its input. Like an outbox, that queue has
//!   retries, pauses, quarantine, drain and backlog.
//! - A timer of its entity has its progress and the command for its outcome. At first that outcome
//!   is a timeout, and the timer is due at the total timeout.
//!
//! A result or a cancellation replaces the timer with one that is due at once. Only the entity
//! changes its timers, so an attempt sends it a report, and the entity decides
//! every race. The transaction that ends the first timer also ends the record.
//!
//! A quick function skips the second timer: its attempt fires the first one with the result, and
//! sends a report only if that fails.
//!
//! A record without its timer does not run.

mod broadcaster;
mod bulk;
mod context;
mod function;
mod options;
mod requests;
mod run;
mod start;
mod steps;

pub(crate) use self::{bulk::*, run::*};
pub use self::{context::*, function::*, options::*};
