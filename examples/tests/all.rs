//! The examples in virtual time. `tests/tests` runs them as processes.

mod adopting;
mod assistant;
mod auction;
