//! [`TestCluster`], which runs several nodes of an app in one process, and [`Simulation`].

mod advance;
mod client;
mod cluster;
mod database;
mod faults;
mod harsh;
mod node;
mod old_formats;
mod simulation;

pub use self::client::TestClient;
pub use self::cluster::{TestCluster, TestClusterBuilder};
pub use self::database::TestDatabase;
pub use self::faults::NodeFault;

pub use self::simulation::{Simulation, SimulationRun, simulate};
