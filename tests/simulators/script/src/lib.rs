//! A small script language for testing the supervisor state machine. A script describes a
//! supervisor and the behavior of its children.
//!
//! ```text
//! supervisor one_for_all intensity 3 10s
//! start a b:transient c:temporary; exit b panic; tick 5s; shutdown
//! ```
//!
//! Steps are separated by semicolons or line breaks, and `#` starts a comment. [`parse`] reads
//! them, with the keywords listed at [`Step`] and [`ChildOption`]. [`Simulation`] runs them in
//! virtual time and records every command of the machine. Children obey commands immediately unless
//! the script specifies otherwise. No driver, task or real clock is involved.

mod parse;
mod simulation;

pub use parse::{ChildLine, ChildOption, Fate, ScriptError, Step, parse};
pub use simulation::{Handle, Outcome, Seen, Simulation};
