//! The membership simulation, and the comparison of supervisors with Erlang/OTP.
#![forbid(unsafe_code)]

pub mod sim;
pub mod supervision;
