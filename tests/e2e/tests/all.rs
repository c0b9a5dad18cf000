//! The end-to-end tests, which need other programs, servers, a browser or root. `cargo e2e` runs
//! them, and `.config/nextest.toml` limits how many run at once.
#![cfg(target_os = "linux")]

#[path = "../../app/e2e/mod.rs"]
mod app;
mod consensus;
mod dual_stack;
mod examples;
mod full_disk;
mod http_shutdown;
mod leases;
mod namespaces;
mod operate;
mod operations;
mod orders;
mod otp;
mod postgres;
mod processes;
mod released_data;
mod service;
mod transfers;
mod upstreams;
