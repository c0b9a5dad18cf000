//! The storages of this crate pass its conformance suite. The cases for PostgreSQL are in
//! `postgres/`, with the other tests that need a server.

use treewarden_persistence::conformance;
use treewarden_persistence::storage::{Files, SimulatedDisk};
use treewarden_test_support::temp_dir;

#[test]
fn files_conform() {
    conformance::run(|_case| {
        let directory = temp_dir();
        move || Files::at(directory.path()).file_length(64 << 10)
    });
}

#[test]
fn files_without_preallocation_conform() {
    conformance::run(|_case| {
        let directory = temp_dir();
        move || {
            Files::at(directory.path())
                .file_length(64 << 10)
                .unreserved()
        }
    });
}

#[test]
fn files_that_are_not_kept_open_conform() {
    conformance::run(|_case| {
        let directory = temp_dir();
        move || Files::at(directory.path()).file_length(64 << 10).uncached()
    });
}

#[test]
fn the_simulated_disk_conforms() {
    for seed in 0..4 {
        conformance::run(|case| {
            let disk = SimulatedDisk::seeded(case * 1000 + seed);
            move || disk.storage()
        });
    }
}
