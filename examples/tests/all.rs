//! The examples in virtual time. `tests/tests` runs them as processes.

mod adopting;
mod auction;
