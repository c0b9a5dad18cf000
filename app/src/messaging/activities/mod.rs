//! Activities: async functions that run outside their entity, and return one outcome to it.
//!
//! An activity has two records, which commit together:
//!
//! - A letter in the queue `activity/FUNCTION` has its input. The queue is an outbox, so it has the
//!   same retries, pauses, quarantine, drain and backlog.
//! - A timer of its entity has its progress and the command for its outcome. At first that outcome
//!   is a timeout, and the timer is due at the total timeout.
//!
//! A result or a cancellation replaces the timer with one that is due at once. Only the entity
//! changes its timers, so an attempt sends it a [`Report`](records::Report), and the entity decides
//! every race. The transaction that ends the first timer also ends the letter.
//!
//! Release 0.1.2 ignores the queue, but fires and deletes the timer. A letter without its timer
//! does not run.

mod attempt;
mod context;
mod function;
mod options;
mod outcome;
pub(super) mod records;
mod runs;
mod slots;

use std::any::TypeId;

use bytes::Bytes;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_resilience::Dice;

pub(super) use self::attempt::{Link, MOVED_LEASE, discard, run, without_input};
pub use self::context::{ActivityContext, ProgressError};
pub(super) use self::function::Functions;
pub(crate) use self::function::encode;
pub use self::function::{ActivityError, ActivityFn};
pub use self::options::ActivityOptions;
pub use self::outcome::Outcome;
use self::records::{Awaited, Stage, Started, TimerName};
pub(super) use self::runs::{Run, Runs};
use super::records::Record;
use super::{Effect, Timer};
use crate::App;
use crate::shared::Shared;

/// The start of the name of a function's queue.
pub(crate) const ACTIVITY: &str = "activity/";

pub(super) fn serve(app: &mut App) {
    attempt::serve(app);
    slots::serve(app);
}

/// Returns the key of a new activity, and an outcome that can be found in an encoded command.
pub(crate) fn placeholder<T>() -> (u128, Outcome<T>) {
    let [high, low] = [(); 2].map(|()| u128::from(Dice::unseeded().roll()));
    let key = (high << 64) | low;
    (key, placeholder_of(key))
}

fn placeholder_of<T>(key: u128) -> Outcome<T> {
    Outcome::Failed(format!("the placeholder for the outcome of {key:032x}"))
}

/// An activity that a handler starts.
pub(crate) struct Start {
    /// The type of the function, and its name in the program.
    pub(crate) function: (TypeId, &'static str),
    pub(crate) entity: String,
    pub(crate) name: String,
    pub(crate) key: u128,
    pub(crate) input: Result<Bytes, String>,
    /// The command for the outcome, with the [`placeholder`].
    pub(crate) command: Bytes,
}

impl Start {
    /// Returns the letter and the timer, or the reason to reject the command.
    pub(crate) fn into_effects(self, shared: &Shared) -> Result<[Effect; 2], String> {
        let (name, key, (type_id, path)) = (&*self.name, self.key, self.function);
        let function = shared.messaging().outboxes.functions.of_type(type_id);
        let function = function
            .ok_or_else(|| format!("the app has no activity {path}; add it with App::activity"))?;
        let input = self
            .input
            .map_err(|cause| format!("the input of the activity {name:?} {cause}"))?;
        let Some(awaited) = Awaited::find(&self.command, &placeholder_of(key).encoded()) else {
            return Err(format!(
                "the command for the activity {name:?} must get the outcome once and unchanged; \
                 inspect the outcome in that command's handler"
            ));
        };
        let timer = Timer {
            activity: Some(awaited),
            ..Timer::after(function.options.total_timeout, self.command)
        };
        let name = TimerName {
            stage: Stage::Running,
            function: function.name(),
            key,
            name,
        };
        let started = Started {
            entity: self.entity,
            timer: name.to_string(),
            input,
        };
        Ok([
            Effect::Deliver(
                function.queue.clone(),
                started.queued_with(key, "", now_ms()),
            ),
            Effect::Timer(
                started.timer,
                Some(timer.with_outcome(&Outcome::TimedOut.encoded())),
            ),
        ])
    }
}
