//! The store as nodes of a cluster use it: who votes is said in the settings, and everybody else is a client.
//!
//! | file | subject |
//! |---|---|
//! | `handle`, `leases`, `watch` | what users hold: the map, leases, changes |
//! | `config`, `error`, `report`, `figures` | settings, what can go wrong, how the store is |
//! | `search`, `client` | which voter a call goes to (pure), and the way there |
//! | `founding`, `identity` | whether a voter has its place in a store, and who begins one (pure); which data folder it has |
//! | `voter`, `serve`, `peers` | a node that votes: its child, its answers, and how its engine reaches the others |
//! | `rejoin`, `health` | the replacement of a damaged voter; readiness |
//! | `control`, `orders`, `recover` | the operator's door on a voter's machine, what can be ordered there, and a store from its last survivor |
//! | `message` | what nodes say to each other |
//!
//! - A call is repeated only if it may be done twice, or was surely not done at all.
//! - No client holds a task. A voter's tasks end with its child.

mod client;
mod config;
#[cfg(unix)]
pub mod control;
mod error;
mod figures;
mod founding;
mod handle;
mod health;
mod identity;
mod leases;
mod message;
mod orders;
mod peers;
mod recover;
mod rejoin;
mod report;
mod search;
mod serve;
mod status_log;
mod voter;
mod watch;

pub use config::{ConsensusConfig, NotConfigured};
pub use error::{ConsensusError, Unserved};
pub use founding::Refused;
pub use handle::{Consensus, Entry};
pub use recover::{RecoverError, Recovered, recover};
pub use report::{Report, VoterReport, VoterState};
pub use watch::{Change, Watch};
