//! Deterministic task schedules that are derived from a seed.
//!
//! | File | Subject |
//! |---|---|
//! | `scheduler` | Chooses by seed which task is polled next |
//! | `env` | The test body's handle to its run |
//! | `once` | One run with one seed |
//! | `seeds` | Many runs, and the report of a failure |

mod env;
mod once;
mod scheduler;
mod seeds;

pub use env::Env;
pub use once::{Failed, Run};
pub use seeds::{Seeds, run};
