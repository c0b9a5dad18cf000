//! Hot standby: a copy of a store on another machine that is never more than a moment behind, and can take its place.
//!
//! A [`Copy`](struct@Copy) asks for what comes next, and a [`Source`] answers it, at once or as soon as there is something. Both speak in bytes, and whatever
//! carries them will do: the crate `treewarden-standby` uses the links of a cluster.
//!
//! ```
//! # use std::time::Duration;
//! # use treewarden_persistence::{Expected, NewEvent, StoreOptions, standby::{Copy, Source}, storage::SimulatedDisk};
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let here = StoreOptions::new().inline().open(SimulatedDisk::seeded(1).storage()).await?;
//! # let there = SimulatedDisk::seeded(2);
//! let source = Source::new(&here);
//! let mut copy = Copy::open(there.storage())?;
//!
//! here.journal("cart-7").append(Expected::At(0), &[NewEvent::new("added", 1, b"apples")]).await?;
//! while copy.position() < here.position() {
//!     let answer = source.answer(&copy.ask(), Duration::from_secs(1)).await?;
//!     copy.take(&answer)?;
//! }
//! drop(copy);
//!
//! // The first machine is lost. Opened as a store, the copy takes its place.
//! # drop(source); here.close().await?;
//! let there = StoreOptions::new().inline().open(there.storage()).await?;
//! assert_eq!(there.journal("cart-7").last_sequence(), 1);
//! # Ok(())
//! # }
//! ```
//!
//! # What it is worth
//!
//! A copy has all that the store had up to a moment, in order, or nothing. What the store has answered and the copy does not have is lost with the
//! store, unless answers wait for a copy: [`StoreOptions::standby`](crate::StoreOptions::standby).
//!
//! Opened as a store, a copy begins a new history. So message ids are not used twice, and a source that went on alone is found out: what only it
//! has stays where it is, and its copy begins anew.
//!
//! | file | subject |
//! |---|---|
//! | `message` | what a copy and a source say to each other, as bytes (pure) |
//! | `source` | what comes next in the log, for a copy |
//! | `copy` | the files of a copy |

mod copy;
mod error;
mod message;
mod source;

pub use self::copy::{Copy, Lag};
pub use self::error::StandbyError;
pub use self::source::Source;
