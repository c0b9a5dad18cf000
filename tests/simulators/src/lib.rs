//! The membership simulation, the fuzz targets, and the comparison of supervisors with Erlang/OTP.
#![forbid(unsafe_code)]

pub mod fuzzing;
pub mod sim;
pub mod supervision;
