//! Uses every public item of the release, with the types of then. It has to build, and is never run.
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
#[path = "treewarden_cli.rs"]
mod of_treewarden_cli;
#[path = "treewarden_cluster.rs"]
mod of_treewarden_cluster;
#[path = "treewarden_resilience.rs"]
mod of_treewarden_resilience;
#[path = "treewarden_runtime.rs"]
mod of_treewarden_runtime;
#[path = "treewarden_supervisor.rs"]
mod of_treewarden_supervisor;
#[path = "treewarden_testkit.rs"]
mod of_treewarden_testkit;
