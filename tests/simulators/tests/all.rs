//! The tests that run scripts, random histories and fuzzed inputs through the simulators.

mod fuzz_corpus;
mod holder_exploration;
mod membership_notices;
mod membership_scale;
mod membership_semantics;
mod membership_simulation;
mod otp_differential;
mod otp_suite;
mod partition_simulation;
mod singleton_simulation;
mod supervisor_shell;
