//! Uses every public item of the release, with its released types. It must build, and is never run.
#![allow(
    async_fn_in_trait,
    clippy::all,
    drop_bounds,
    missing_docs,
    mismatched_lifetime_syntaxes,
    nonstandard_style,
    private_bounds,
    private_interfaces,
    unreachable_code,
    unreachable_patterns,
    unused
)]

#[path = "treewarden.rs"]
mod of_treewarden;
#[path = "treewarden_app.rs"]
mod of_treewarden_app;
#[path = "treewarden_base.rs"]
mod of_treewarden_base;
#[path = "treewarden_certs.rs"]
mod of_treewarden_certs;
#[path = "treewarden_chaos.rs"]
mod of_treewarden_chaos;
#[path = "treewarden_cli.rs"]
mod of_treewarden_cli;
#[path = "treewarden_cluster.rs"]
mod of_treewarden_cluster;
#[path = "treewarden_consensus.rs"]
mod of_treewarden_consensus;
#[path = "treewarden_entities.rs"]
mod of_treewarden_entities;
#[path = "treewarden_leases.rs"]
mod of_treewarden_leases;
#[path = "treewarden_membership.rs"]
mod of_treewarden_membership;
#[path = "treewarden_operate.rs"]
mod of_treewarden_operate;
#[path = "treewarden_persistence.rs"]
mod of_treewarden_persistence;
#[path = "treewarden_placement.rs"]
mod of_treewarden_placement;
#[path = "treewarden_postgres.rs"]
mod of_treewarden_postgres;
#[path = "treewarden_regions.rs"]
mod of_treewarden_regions;
#[path = "treewarden_remote.rs"]
mod of_treewarden_remote;
#[path = "treewarden_resilience.rs"]
mod of_treewarden_resilience;
#[path = "treewarden_runtime.rs"]
mod of_treewarden_runtime;
#[path = "treewarden_sharding.rs"]
mod of_treewarden_sharding;
#[path = "treewarden_standby.rs"]
mod of_treewarden_standby;
#[path = "treewarden_supervisor.rs"]
mod of_treewarden_supervisor;
#[path = "treewarden_testkit.rs"]
mod of_treewarden_testkit;
#[path = "treewarden_volumes.rs"]
mod of_treewarden_volumes;
