//! Reading along: read models and other services follow the events of many journals, in order, and go on where they were after a crash.
//!
//! A [`Follower`] hands out events in batches, with a [`Cursor`] behind each. Keep the cursor with what you make of the events, in the same
//! transaction of your database: then each event counts once, whatever crashes.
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
//! # As a child
//!
//! With the feature `actors`, a [`Projection`] is a child of a supervisor, and gets typed events. `docs/concepts/read-models.md` shows it.
//!
//! # Order, and what is promised
//!
//! - Each event comes once, and those of a journal in their order. Never is one left out in silence: see [`FollowError`].
//! - What was there before the reader began comes journal by journal, since old files may have gone, and what was left of them was written anew. What
//!   was written since comes in the order in which it was written, and what one transaction wrote comes in one batch.
//! - A reader costs writers nothing but the reading. If it is slow, it falls behind, and the log is [kept](Follow::keep) for it up to a limit.
//!
//! | file | subject |
//! |---|---|
//! | `selection` | which events |
//! | `cursor` | how far a reader is |
//! | `follower` | hands out batches, and waits |
//! | `batch` | some events |
//! | `reading` | what comes next |
//! | `existing` | what was there, from the journals |
//! | `tail` | what was written since, from the log |
//! | `lag` | how far it is behind |
//! | `projection` | a reader as a child of a supervisor |
//! | `typed` | events as values of the program |

mod batch;
mod cursor;
mod error;
mod existing;
mod follower;
mod lag;
#[cfg(feature = "actors")]
mod projection;
mod reading;
mod selection;
mod tail;
#[cfg(feature = "actors")]
mod typed;

pub use self::batch::Batch;
pub use self::cursor::{Cursor, NoCursor};
pub use self::error::FollowError;
pub use self::follower::Follower;
pub use self::lag::Lag;
#[cfg(feature = "actors")]
pub use self::projection::{
    EventId, Projection, ProjectionChild, ProjectionError, ProjectionFailure, ProjectionHandle,
    ProjectionOptions,
};
pub use self::selection::Follow;
#[cfg(feature = "actors")]
pub use self::typed::Followed;

/// A batch is handed out when it has so many bytes or events.
const BATCH_BYTES: usize = 512 << 10;
const BATCH_EVENTS: usize = 8192;
