//! The tests that run random histories through the simulators.

mod membership_simulation;
mod otp_differential;
