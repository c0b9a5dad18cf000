//! The driver of the [machine](crate::machine). [`shell`] has its task, and the rules for locking.
//!
//! | file | subject |
//! |---|---|
//! | `cell` | the state that a supervisor's task shares with its handles |
//! | `shell`, `inbox` | the supervisor's task, and the queue of its messages |
//! | `core/` | the state under the lock, and the execution of the machine's commands |
//! | `turns` | that lock, on which a long reader yields |
//! | `control` | the requests of a spawned child's handle |
//! | `view` | the names that are visible from a child's position |
//! | `reading`, `setup` | snapshots, metrics, and the description for audits |
//! | `stopped` | the health check for permanent children that stay stopped |

mod cell;
pub(crate) mod control;
pub(crate) mod core;
mod inbox;
mod reading;
mod setup;
mod shell;
mod stopped;
pub(crate) mod turns;
mod view;

pub(crate) use self::cell::{PoolHandle, RootOwner, StopCause, SupervisorCell};
pub(crate) use self::view::{Building, ChildSite, View};
