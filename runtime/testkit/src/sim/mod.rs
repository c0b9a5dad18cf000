//! Schedules that follow from a seed.
//!
//! | file | subject |
//! |---|---|
//! | `scheduler` | who is polled next: one task at a time, chosen by seed |
//! | `env` | what the body of a test sees |
//! | `once` | one run with one seed |
//! | `seeds` | many runs, and what is said of the one that fails |

mod env;
mod once;
mod scheduler;
mod seeds;

pub use env::Env;
pub use once::{Failed, Run};
pub use seeds::{Seeds, run};
