//! The Raft store on cluster nodes. The configuration lists the voters, and every node is a client.
//!
//! - A call is retried only if it is idempotent or certainly had no effect.
//! - A client has no task. The tasks of a voter end with its child.

mod absent;
mod bootstrap;
mod candidacy;
mod client;
mod commands;
mod config;
#[cfg(unix)]
pub mod control;
pub mod disks;
mod error;
mod handle;
mod health;
mod identity;
mod leases;
mod message;
mod metrics;
mod overview;
mod peers;
mod recover;
mod rejoin;
pub mod removal;
mod report;
mod search;
mod serve;
mod status_log;
mod voter;
mod watch;

pub use bootstrap::Refused;
pub use config::{ConsensusConfig, NotConfigured};
pub use error::{ConsensusError, Unserved};
pub use handle::{Consensus, Entry};
pub use recover::{RecoverError, Recovered, recover};
pub use report::{Report, VoterReport, VoterState};
pub use watch::{Change, Watch};
