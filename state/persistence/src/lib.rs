//! Durable state for one process, without a server: journals of events in one log, with group commit.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! A [`Store`] writes all its [`Journal`]s to one log on one [`Storage`](storage::Storage): a directory, usually. Whoever appends while the
//! disk is busy shares the next sync, so thousands of small journals are as fast as one.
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
//! # What it promises
//!
//! | what happens | what follows |
//! |---|---|
//! | power cut, `kill -9` | every append that was answered is there; one that was not is there as a whole, or not at all |
//! | bytes go bad | a named error with file and place, never other events |
//! | a sync fails | the store writes no more; what it was writing is [unknown](AppendError::Unknown), and nothing later is answered |
//! | the disk is full | appends get [`Full`](AppendError::Full), reading goes on, and appends succeed again once there is room |
//! | two processes open one store | the second is refused; where locks don't hold, the first is [fenced](AppendError::Fenced) |
//! | a later version wrote the files | they are refused, unchanged, with the version that is needed |
//!
//! # Where things are
//!
//! | module | subject |
//! |---|---|
//! | `actor` | persistent actors, with the feature `actors` (default) |
//! | `outbox` | what is to be done elsewhere, at least once |
//! | `timers` | timers that outlive the process |
//! | [`follow`] | read models, and other services that follow the events |
//! | [`backup`] | copies of a store while it runs, restoring them, and looking at a store from outside |
//! | [`standby`] | a copy on another machine that can take the place of the store |
//! | [`storage`] | the seam to disks: files, a PostgreSQL server (feature `postgres`), and a simulated disk for tests |
//! | `conformance` (a feature) | what every storage must do |
//! | `log` | the format, group commit, recovery |
//! | `store` | journals for callers, the queue, and the thread that writes |

#![forbid(unsafe_code)]

mod abbreviated;
#[cfg(feature = "actors")]
pub mod actor;
pub mod backup;
#[cfg(feature = "conformance")]
pub mod conformance;
pub mod follow;
#[cfg(feature = "actors")]
mod group;
mod log;
#[cfg(feature = "actors")]
pub mod outbox;
pub mod standby;
pub mod storage;
mod store;
#[cfg(feature = "actors")]
pub mod timers;

pub use log::{AppendError, Damage, DamageKind, History, Hold, OpenError, ReadError, StoreId};
#[doc(hidden)]
pub use store::gathering::Gathering;
pub use store::{
    Appended, Appending, Event, Events, Expected, Journal, KeptFor, NewEvent, Replay, Snapshot,
    SnapshotError, Stats, Store, StoreOptions, Transaction,
};
