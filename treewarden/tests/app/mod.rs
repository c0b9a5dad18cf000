//! `App`, in a single process and in clusters.

mod backups;
mod by_hand;
mod configuration;
mod deletion;
mod deployments;
mod macros;
mod messaging;
mod read_models;
mod upgrades;
