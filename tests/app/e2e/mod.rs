//! `App` on a real PostgreSQL server or a real full disk.

mod backups;
mod configuration;
mod database;
mod disks;
#[cfg(target_os = "linux")]
mod fatal;
#[path = "../fixtures/mod.rs"]
mod fixtures;
mod read_models;
mod replicas;
mod sql;
