//! Fault injection for the messages of an actor.
//!
//! | File | Subject |
//! |---|---|
//! | `when` | Selects the messages that a fault affects |
//! | `plan` | The plan that all incarnations share, and its record of faults |
//! | `faulty` | A wrapper that applies a plan to an actor's messages |
//! | `relay` | Applies a plan in front of an actor that cannot be wrapped |

mod faulty;
mod plan;
mod relay;
mod when;

pub use faulty::Faulty;
pub use plan::{Crash, Fault, FaultPlan, FaultyStart, Injected};
pub use when::When;
