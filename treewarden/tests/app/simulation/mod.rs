//! `TestCluster` in a simulation.

mod availability;
mod faults;
mod ledger;
mod majority;
mod recovery;
mod replay;
mod replicas;
mod rollback;
mod saga;
mod time;
