//! Hot standby by log shipping: a replica on another machine follows a store closely, and can take
//! over from it.
//!
//! A [`StoreReplica`] requests the next part of the log. A [`Source`] responds at once, or as soon
//! as there are new entries. Requests and responses are bytes, so any transport works. The crate
//! `treewarden-standby` uses the links of a cluster.
//!
//! ```
//! # use std::time::Duration;
//! # use treewarden_persistence::{Expected, NewEvent, StoreOptions, standby::{StoreReplica, Source}, storage::SimulatedDisk};
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let here = StoreOptions::new().inline().open(SimulatedDisk::seeded(1).storage()).await?;
//! # let there = SimulatedDisk::seeded(2);
//! let source = Source::new(&here);
//! let mut copy = StoreReplica::open(there.storage())?;
//!
//! here.journal("cart-7").append(Expected::At(0), &[NewEvent::new("added", 1, b"apples")]).await?;
//! while copy.position() < here.position() {
//!     let answer = source.answer(&copy.ask(), Duration::from_secs(1)).await?;
//!     copy.take(&answer)?;
//! }
//! drop(copy);
//!
//! // The first machine is lost. The replica takes over when it is opened as a store.
//! # drop(source); here.close().await?;
//! let there = StoreOptions::new().inline().open(there.storage()).await?;
//! assert_eq!(there.journal("cart-7").last_sequence(), 1);
//! # Ok(())
//! # }
//! ```
//!
//! # Guarantees
//!
//! A replica has either a complete prefix of the store's log, or nothing. Acknowledged writes that
//! the replica lacks are lost with the store, unless you enable synchronous replication with
//! [`StoreOptions::standby`](crate::StoreOptions::standby).
//!
//! A replica that is opened as a store starts a new history. Message IDs are therefore never
//! reused, and a former source that continued alone is detected. The entries that only the former
//! source has stay in its files, and it has to start over as a new replica.

mod copy;
mod error;
mod message;
mod source;

pub use self::copy::{Lag, StoreReplica};
pub use self::error::StandbyError;
pub use self::source::Source;
