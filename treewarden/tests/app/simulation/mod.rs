//! `TestCluster` in a simulation.

mod faults;
mod ledger;
mod replay;
mod saga;
mod time;
