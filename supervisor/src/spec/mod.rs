//! What a program specifies before anything runs: supervisors, children, and the interface that a
//! kind of child implements.

mod child;
pub(crate) mod kind;
mod supervisor;
pub(crate) mod tuning;

pub use self::child::Child;
pub(crate) use self::child::{contained, warn_of_ignored};
pub(crate) use self::kind::ChildOptions;
pub use self::kind::{ChildContext, ChildKind, Found};
pub use self::supervisor::Supervisor;
