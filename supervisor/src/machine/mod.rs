//! The sans-I/O state machine of a supervisor. It has no task, clock or random source.
//!
//! A [`Machine`] takes an [`Event`] and the current time, and returns each resulting [`Command`].
//! The time `now` is measured from an arbitrary epoch, and must never decrease. The order of calls
//! is:
//!
//! 1. [`Machine::new`], then [`Machine::add`] for each child in start order.
//! 2. [`Machine::handle`] with [`Event::Begin`].
//! 3. After each `handle`, call [`Machine::poll_command`] until it returns `None`, and execute the
//!    commands in order.
//! 4. No command follows [`Command::Exit`], and every later call is answered with
//!    [`AdminError::ShuttingDown`].
//!
//! The semantics are those of OTP 25's `supervisor` module. The additions (backoff, start
//! deadlines, history, escalation as a failure, queues that survive a restart) are off or invisible
//! unless they are requested. The machine does one thing at a time. While a child is being started
//! or stopped, exits, retries and calls wait in an inbox, as they would in the mailbox of OTP's
//! process. Only [`Event::Shutdown`] and [`Event::Kill`] overtake them, and may interrupt a start.
//! A dependency of the child that the machine waits for starts again at once.
//!
//! The cost of an event of one child does not depend on the number of siblings. The cost of a group
//! restart or a shutdown is proportional to the size of the group.

// - `restart`, `restarting`, `groups`: the policy ([`Restart::decide`]), its execution, and its
//   effect on siblings.
// - `operation`: the start or stop of one child, and its deadline.
// - `starting`, `stopping`, `ending`: starting children, stopping one, and stopping all.
// - `together`: stopping or killing all children concurrently.
// - `settling`: leaving a child stopped, and the automatic shutdown that may follow.
// - `draining`: the order of intake, work in flight and the other children in every stop.
// - `exclusion`: keeping a child stopped for a shutdown plan, or after an abort.
// - `needs`: restarts that wait for a child's dependencies.
// - `using`: the start order of children that use their siblings.
// - `out_of_turn`: starts that must not wait for the current activity.
// - `own_restart`: closing the addresses of children that will not be restarted.
// - `endurance`: the number of crashes after which a whole tree gives up.
// - `extras`: rarely used child settings.
// - `administration`: calls, and changes of specifications at run time.
// - `invariants`: the invariants between events, checked in debug builds.

mod administration;
mod backoff;
mod children;
mod command;
mod draining;
mod ending;
mod endurance;
mod event;
mod exceeded;
mod exclusion;
mod extras;
mod flags;
mod groups;
mod intensity;
#[cfg(debug_assertions)]
mod invariants;
mod needs;
mod operation;
mod out_of_turn;
mod own_restart;
mod reason;
mod removed;
mod restart;
mod restarting;
mod settling;
mod shutdown;
mod significant;
mod spec;
mod starting;
mod stopping;
mod strategy;
mod supervisor;
mod together;
mod using;

pub use backoff::Backoff;
pub(crate) use children::NO_CHILD;
pub use children::{Child, ChildKey, Failed, Status};
pub use command::{
    AdminError, Answer, ChildCounts, ChildInfo, Command, ExitCause, Limit, Mark, Report, Timer,
};
pub(crate) use draining::DrainCommand;
pub(crate) use endurance::Crashes;
pub use event::{CallId, Event, Request, Target};
pub use exceeded::Exceeded;
pub(crate) use exclusion::Exclusion;
pub use extras::Extras;
pub use flags::{Escalation, Flags};
pub use intensity::{Intensity, Resolution};
pub(crate) use needs::LOOK_EVERY;
pub use reason::{ExitClass, Reason};
pub use restart::{Restart, RestartDecision};
pub use shutdown::Shutdown;
pub use significant::AutoShutdown;
pub use spec::{ChildRole, ChildSpec, QueueFate, SpecError};
pub use strategy::Strategy;
pub use supervisor::Machine;
pub(crate) use supervisor::Output;
