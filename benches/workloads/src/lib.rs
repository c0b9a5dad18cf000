//! The workloads that the benchmarks share with their peers, which are built in other workspaces.
#![expect(missing_docs, reason = "only the benchmarks use this crate")]

/// The workloads of `bench remote`.
pub mod remote {
    pub mod load;
    pub mod server;
}
