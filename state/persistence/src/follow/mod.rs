//! Read models and event feeds. A reader follows the events of many journals in order, and resumes
//! from its position after a crash.
//!
//! With [`treewarden::app`][app-guide], use its views and read models instead, which cover all
//! ranges.
//!
//! [app-guide]: https://github.com/treewarden/treewarden/blob/main/docs/concepts/read-models.md
//!
//! A [`Follower`] returns events in batches, each with the [`Cursor`] after it. Save the cursor in
//! the same database transaction as the results of the batch. Each event then takes effect exactly
//! once, despite crashes.
//!
//! ```
//! # use treewarden_persistence::{Expected, NewEvent, Store, storage::SimulatedDisk};
//! use treewarden_persistence::follow::{Cursor, Follow};
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let store = Store::open(SimulatedDisk::seeded(1).storage()).await?;
//! # let paid = NewEvent::new("paid", 1, b"12.50");
//! # store.journal("account/anna").append(Expected::Any, &[paid]).await?;
//! let saved = "start"; // from your database
//! let mut follower = Follow::journals("account/").open(&store, saved.parse()?)?;
//! if let Some(batch) = follower.next().await? { // waits for new events
//!     for (journal, event) in batch.iter() {
//!         assert_eq!((&**journal, event.sequence, event.name), ("account/anna", 1, "paid"));
//!     }
//!     let saved = batch.cursor().to_string(); // into your database
//! #   let _ = (saved, Cursor::start());
//! }
//! # Ok(())
//! # }
//! ```
//!
//! # Projections
//!
//! With the feature `actors`, a [`Projection`] runs as a child of a supervisor, receives typed
//! events, and retries after failures. See [Projections and event feeds](https://github.com/treewarden/treewarden/blob/main/docs/concepts/projections.md) for an example.
//!
//! # Guarantees
//!
//! - Each event is returned once, and the events of a journal are in order. No event is skipped
//!   silently; see [`FollowError`].
//! - Events that existed when the reader began are returned journal by journal, because compaction
//!   may have changed their order in the log. Later events are returned in commit order, and the
//!   events of one transaction are in one batch.
//! - Journals that hold a state instead of events are selected by [`Follow::with_states`].
//! - A reader never blocks writers. A slow reader falls behind, and the log is
//!   [retained](Follow::keep) for it up to a limit.
//!
#![doc = include_str!("../../docs/projections.md")]

mod batch;
mod cursor;
mod error;
mod existing;
mod follower;
mod lag;
mod names;
#[cfg(feature = "actors")]
mod projection;
mod reading;
mod rows;
mod selection;
pub(crate) mod tail;
#[cfg(feature = "actors")]
mod typed;

pub use self::batch::Batch;
pub use self::cursor::{Cursor, ParseCursorError};
pub use self::error::FollowError;
pub use self::follower::Follower;
pub use self::lag::Lag;
#[cfg(feature = "actors")]
#[doc(hidden)]
pub use self::projection::{BatchTooLarge, Undecoded};
#[cfg(feature = "actors")]
pub use self::projection::{
    EventId, Projection, ProjectionChild, ProjectionError, ProjectionFailure, ProjectionHandle,
    ProjectionOptions,
};
pub use self::selection::Follow;
#[cfg(feature = "actors")]
pub use self::typed::{Change, Followed};

/// The name of the event that stands for the deletion of a journal. Its version is 0. See
/// [`Follow::with_deletions`].
pub const DELETED: &str = "$deleted";

/// A batch is complete when it has this many bytes or events.
const BATCH_BYTES: usize = 512 << 10;
const BATCH_EVENTS: usize = 8192;
