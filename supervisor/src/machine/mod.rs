//! The sans-I/O state machine of a supervisor. It has no task, clock or random source.
//!
//! A [`Machine`] is told what happened ([`Event`]) and when (`now`, the time since an arbitrary epoch, never going
//! back), and says what to do ([`Command`]). The order of calls:
//!
//! 1. [`Machine::new`], then [`Machine::add`] for each child in start order.
//! 2. [`Machine::handle`] with [`Event::Begin`].
//! 3. After each `handle`, [`Machine::poll_command`] until it returns `None`, and carry the commands out in order.
//! 4. After [`Command::Exit`] nothing follows, and every later call is answered with
//!    [`AdminError::ShuttingDown`].
//!
//! The semantics are those of OTP 25's `supervisor` module; what is added (backoff, deadlines for starts, history,
//! escalation as a failure, queues that survive a restart) is off or invisible unless it is asked for. One thing
//! happens at a time: while a child is being started or stopped, exits, retries and calls wait in an inbox, as
//! they would in the mailbox of OTP's process. Only [`Event::Shutdown`] and [`Event::Kill`] overtake, and may
//! interrupt a start.
//!
//! What happens to one child costs the same however many siblings it has; group restarts and shutdown cost the size
//! of the group.

// | file | subject |
// |---|---|
// | `restart`, `restarting`, `groups` | the policy ([`Restart::decide`]), how a restart is carried out, and what it does to siblings |
// | `starting`, `stopping`, `ending` | one child, and all of them |
// | `needs` | restarts that wait for what a child needs |
// | `renewal` | new incarnations of children that have not failed |
// | `own_restart` | who is told at once that a child does not come back |
// | `deadlines` | those who are late |
// | `endurance` | how many crashes it takes until a whole tree gives up |
// | `extras` | what few children have |
// | `administration`, `changing` | calls, and other specifications at run time |
// | `invariants` | what holds whenever the machine waits, checked in debug builds |

mod administration;
mod backoff;
mod changing;
mod children;
mod command;
mod deadlines;
mod ending;
mod endurance;
mod event;
mod exceeded;
mod extras;
mod flags;
mod groups;
mod intensity;
#[cfg(debug_assertions)]
mod invariants;
mod needs;
mod own_restart;
mod reason;
mod renewal;
mod restart;
mod restarting;
mod shutdown;
mod significant;
mod spec;
mod starting;
mod stopping;
mod strategy;
mod supervisor;

pub use backoff::Backoff;
pub use changing::Changed;
pub(crate) use children::NO_CHILD;
pub use children::{Child, ChildKey, Failed, Status};
pub use command::{
    AdminError, Answer, ChildCounts, ChildInfo, Command, ExitCause, Limit, Mark, Report, Timer,
};
pub(crate) use endurance::Crashes;
pub use event::{CallId, Event, Request, Target};
pub use exceeded::Exceeded;
pub use extras::Extras;
pub use flags::{Escalation, Flags};
pub use intensity::{Intensity, Resolution};
pub use reason::{ExitClass, Reason};
pub use renewal::Due;
pub use restart::{Restart, RestartDecision};
pub use shutdown::Shutdown;
pub use significant::AutoShutdown;
pub use spec::{ChildRole, ChildSpec, QueueFate, SpecError};
pub use strategy::Strategy;
pub use supervisor::Machine;
