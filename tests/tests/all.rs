//! The integration tests. They share one binary, because each binary takes seconds to link.
#![allow(missing_docs)]

mod adopting;
mod auction;
mod cluster_wordcount;
mod consensus;
mod examples;
mod fuzz_corpus;
mod http;
mod http_shutdown;
mod manifests;
mod manual;
mod membership_notices;
mod membership_scale;
mod membership_semantics;
mod membership_versions;
mod namespaces;
mod operations;
mod orders;
mod otp_suite;
mod partition_simulation;
mod released_data;
mod runtime_schedules;
mod semantics;
mod service;
mod singleton_simulation;
mod supervisor_shell;
mod support;
mod transfers;
mod two_coordinators;
mod wordcount_cli;

/// Held by each test that runs many busy processes. Several unoptimized clusters at once starve a
/// small machine.
static CLUSTER: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());
