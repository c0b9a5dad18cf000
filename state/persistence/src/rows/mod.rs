//! The row engine: a store whose journals are indexed rows of a database. Not part of the public
//! API.
//!
//! Each event, state, snapshot and deletion is one *entry*. The store's only writer assigns the
//! positions, and has one commit in flight, so entries become visible in the order of their
//! positions. Entries never change. A reader can therefore see the store as it was at any retained
//! position, without keeping a transaction open.
//!
//! The positions are divided into *segments*, which take the place of a log's files in holds and
//! bookmarks. The first position of the oldest segment is the *floor*. The sweep deletes the
//! entries that were replaced or deleted below the floor.
//!
//! The claim, the fencing token and the [`MARKER`] are those of the store's [`Storage`].
//!
//! | file | subject |
//! |---|---|
//! | `state` | what the engine needs of its store |
//! | `memory` | a [`RowBackend`] in memory (pure) |
//! | `header` | what a new owner needs to continue (pure) |
//! | `head` | the latest entries of a journal, and its garbage (pure) |
//! | `table` | the heads that are in memory |
//! | `names` | a filter that shows which journals are new (pure) |
//! | `latest` | the entries of the last commits, for subscribers (pure) |
//! | `gathered` | small events that wait in the header (pure) |
//! | `read` | events, snapshots and pages of journals |
//! | `opening` | chooses the engine, and opens a store |
//! | `commit` | group commit |
//! | `sweep` | deletes garbage |
//! | `totals` | sums that reveal lost rows (pure) |
//! | `integrity`, `check` | verifies the rows, as their owner or from outside |
//! | `findings` | the known damage, and its remedies (pure) |
//! | `unfinished` | the rows of an interrupted conversion |
//! | `old_log` | deletes a converted log |
//!
//! [`Storage`]: crate::storage::Storage

#[cfg(feature = "postgres")]
mod check;
pub(crate) mod commit;
pub(crate) mod findings;
mod gathered;
pub(crate) mod head;
pub(crate) mod header;
pub(crate) mod integrity;
mod latest;
mod memory;
mod names;
mod old_log;
mod opening;
pub(crate) mod read;
pub(crate) mod state;
pub(crate) mod sweep;
mod table;
pub(crate) mod totals;
pub(crate) mod unfinished;

#[cfg(feature = "postgres")]
pub(crate) use self::check::check;
pub(crate) use self::commit::RowWriter;
pub use self::findings::remedy;
pub use self::gathered::{GATHERED, GATHERED_BYTES_MAX};
pub use self::memory::MemoryRows;
#[cfg(feature = "actors")]
pub(crate) use self::table::Fetched;
pub(crate) use self::table::Table;
pub use crate::common::files::MARKER;
pub use crate::convert::ConvertError;
pub use crate::storage::row_backend::{Commit, Found, Garbage, Query, RowBackend, RowOptions};
pub(crate) use crate::storage::row_backend::{Entry, EntryKind, JournalRow, Request, Select, Span};

/// Exceeds every position and sequence number, and fits into a signed column.
pub(crate) const END: u64 = i64::MAX as u64;
