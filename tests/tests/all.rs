//! Tests that share one program, because a program for each takes several times as long to build.
#![allow(missing_docs)]

mod fuzz_corpus;
mod manual;
mod membership_notices;
mod membership_scale;
mod membership_semantics;
mod membership_simulation;
mod membership_versions;
mod otp_differential;
mod partition_simulation;
mod released_data;
mod runtime_schedules;
mod semantics;
mod singleton_simulation;
mod supervisor_shell;
