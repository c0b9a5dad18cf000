//! Carries the outcomes of deliveries from their receipts to the scheduler.
//!
//! A handler can finish while no scheduler runs: the scheduler stops before its entities, and may
//! be restarting. The reminder is then marked as handled in the journal directly, so that an
//! orderly shutdown or a moving range causes no duplicate.
//!
//! The journal has one writer at a time. Direct appends are queued under the lock and only while
//! no scheduler is attached, and a scheduler waits for them before it recovers.

use std::sync::Mutex;

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::{Appending, Expected, Journal};
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::{ActorRef, TellError};

use super::journal;
use super::machine::{InFlight, Outcome};
use super::record::Encoded;
use super::scheduler::Command;

/// The outcomes for one journal, shared by all incarnations of its scheduler.
pub(super) struct Outcomes {
    pub(super) journal: Journal,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    scheduler: Option<(ActorRef<Command>, Handle)>,
    /// The outcomes that are not durable yet. The in-flight limit bounds their number.
    reported: Vec<(u64, Outcome)>,
    /// How many of them the scheduler has taken.
    taken: usize,
    /// The deliveries in flight while no scheduler is attached.
    orphans: InFlight,
}

impl Outcomes {
    pub(super) fn new(journal: Journal) -> Self {
        let state = Mutex::default();
        Self { journal, state }
    }

    /// Sends further outcomes to `scheduler`, and returns the deliveries that it must wait for.
    pub(super) fn attach(&self, scheduler: ActorRef<Command>) -> InFlight {
        let mut state = self.state.locked();
        state.scheduler = Some((scheduler, Handle::current()));
        std::mem::take(&mut state.orphans)
    }

    /// Disconnects the scheduler, and appends the handled reminders that it has not recorded.
    pub(super) fn detach(&self, in_flight: InFlight) -> Option<Appending> {
        let mut state = self.state.locked();
        state.scheduler = None;
        state.taken = 0;
        state.orphans.extend(in_flight);
        let reported = std::mem::take(&mut state.reported);
        self.record(&mut state, &reported)
    }

    pub(super) fn report(&self, id: u64, outcome: Outcome) {
        let mut state = self.state.locked();
        let Some((scheduler, runtime)) = state.scheduler.clone() else {
            // If the append fails, the reminder is delivered again.
            return drop(self.record(&mut state, &[(id, outcome)]));
        };
        let is_first = state.reported.len() == state.taken;
        state.reported.push((id, outcome));
        drop(state);
        if is_first && let Err(TellError::Full(command)) = scheduler.try_tell(Command::Settle) {
            let system = scheduler.system().clone();
            system.spawn_task(
                &runtime,
                erased(async move { drop(scheduler.tell(command).await) }),
            );
        }
    }

    /// Returns the new outcomes. They are kept until [`confirm`](Self::confirm).
    pub(super) fn take(&self) -> Vec<(u64, Outcome)> {
        let mut state = self.state.locked();
        let new = state.reported[state.taken..].to_vec();
        state.taken += new.len();
        new
    }

    /// Notes that the outcomes taken so far are durable.
    pub(super) fn confirm(&self) {
        let mut state = self.state.locked();
        let taken = std::mem::take(&mut state.taken);
        state.reported.drain(..taken);
    }

    fn record(&self, state: &mut State, outcomes: &[(u64, Outcome)]) -> Option<Appending> {
        let mut events = Vec::new();
        for (id, outcome) in outcomes {
            state.orphans.remove(id);
            if *outcome == Outcome::Handled {
                events.push(Encoded::gone(*id));
            }
        }
        (!events.is_empty()).then(|| journal::append(&self.journal, Expected::Any, &events))
    }
}
