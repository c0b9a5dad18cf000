//! `App`, in a single process and in clusters.

mod backups;
mod by_hand;
mod commands;
mod configuration;
mod costs;
mod defaults;
mod deletion;
mod deployments;
mod disks;
#[path = "../fixtures/mod.rs"]
mod fixtures;
mod formats;
mod growth;
mod imports;
mod large_values;
mod live_upgrade;
mod macros;
mod messaging;
mod patterns;
mod read_models;
mod simulation;
mod subscriptions;
mod support;
mod upgrades;
mod values;

/// Like `simulate`, with few ranges. A cluster then needs a fraction of the time.
#[track_caller]
fn simulate_small(test: impl AsyncFn() + Sync) {
    treewarden::testkit::Simulation::new()
        .ranges(&[8])
        .run(test);
}
