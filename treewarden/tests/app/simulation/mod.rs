//! `TestCluster` in a simulation.

mod availability;
mod faults;
mod ledger;
mod recovery;
mod replay;
mod saga;
mod time;
