//! What one command commits beside its events: its effects, and the proof that it has run.

mod answers;
mod cleanups;
mod commit;
mod effects;
mod recorder;
mod schedules;
mod timers;

pub(crate) use self::{answers::Concluded, commit::*, effects::*, recorder::*};
