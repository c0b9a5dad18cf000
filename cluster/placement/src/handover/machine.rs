//! [`Machine`], the sans-I/O state machine that orders the steps of a handover.

use std::time::Duration;

use treewarden_runtime::StopCause;

/// How long an actor keeps handling its mailbox although it has an heir. A short backlog is cheaper to
/// handle than to move, and its asks need no second attempt.
const DRAIN_TIME: Duration = Duration::from_secs(1);

/// How much longer it has for its current message, its deferred replies and its tasks.
const SET_ASIDE_TIME: Duration = Duration::from_secs(4);

/// How long a singleton without an heir keeps its name while it is busy.
const LINGER_TIME: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Stop to accept the calls that an heir would have to get first.
    Close,
    /// Wait for an heir, while the actors run as usual.
    Seek,
    /// Without an heir, keep accepting calls until the actors are idle. They may wait for their callers.
    Linger,
    /// Without an heir, wait for the actors that have not started yet.
    Start,
    /// Let each actor stop once it has handled its accepted calls.
    Drain,
    /// The same, but the queued tells go to the heir instead.
    SetAside,
    /// Stop the actors after their current messages.
    Stop,
    Kill,
    /// Pass on what the predecessors still send.
    Deliver,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Input {
    Done,
    Overdue,
    /// An heir has claimed the seat.
    Claimed,
    Deposed,
}

/// The configured times of a seat's actors.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Times {
    pub(crate) start: Duration,
    pub(crate) shutdown: Duration,
    /// Whether a supervisor limits [`Step::Stop`].
    pub(crate) is_supervised: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Machine {
    step: Option<Step>,
    cause: StopCause,
    times: Times,
}

impl Machine {
    pub(super) fn new(times: Times) -> Self {
        Self {
            step: Some(Step::Close),
            cause: StopCause::ShutDown,
            times,
        }
    }

    /// Returns the step to perform, or `None` when the seat has ended.
    pub(super) fn step(&self) -> Option<Step> {
        self.step
    }

    pub(super) fn cause(&self) -> StopCause {
        self.cause
    }

    /// Returns the time limit of the step.
    pub(super) fn time(&self) -> Option<Duration> {
        match self.step? {
            Step::Linger => Some(LINGER_TIME.min(self.times.shutdown)),
            Step::Start => Some(self.times.start),
            Step::Drain if self.cause == StopCause::Moved => Some(DRAIN_TIME),
            Step::Drain => Some(self.times.shutdown),
            Step::SetAside => Some(SET_ASIDE_TIME),
            Step::Stop if !self.times.is_supervised => Some(self.times.shutdown),
            // Like a supervisor, a kill waits for code that does not yield.
            Step::Close | Step::Seek | Step::Stop | Step::Kill | Step::Deliver => None,
        }
    }

    /// Returns the time after which the step fails the calls of actors that wait for the seat. Without an
    /// heir, their calls could end only after the step.
    pub(super) fn time_until_closing(&self) -> Option<Duration> {
        let is_last_drain = self.step == Some(Step::Drain) && self.cause == StopCause::ShutDown;
        is_last_drain.then(|| DRAIN_TIME.min(self.times.shutdown / 2))
    }

    pub(super) fn advance(&mut self, input: Input) {
        let Some(step) = self.step else {
            return;
        };
        match input {
            Input::Claimed if step == Step::Seek => self.cause = StopCause::Moved,
            Input::Deposed => self.cause = StopCause::Deposed,
            Input::Claimed => return,
            Input::Done | Input::Overdue => {}
        }

        let has_heir = self.cause == StopCause::Moved;
        self.step = match (step, input) {
            (Step::Deliver, _) => None,
            (Step::Kill, Input::Deposed) | (Step::Stop, Input::Overdue) => Some(Step::Kill),
            (_, Input::Deposed) => Some(Step::Stop),
            (Step::Close, _) => Some(Step::Seek),
            (Step::Seek, _) if !has_heir => Some(Step::Linger),
            (Step::Linger, _) => Some(Step::Start),
            (Step::Seek | Step::Start, _) => Some(Step::Drain),
            (Step::Drain, Input::Overdue) if has_heir => Some(Step::SetAside),
            (Step::Drain | Step::SetAside, _) => Some(Step::Stop),
            (Step::Stop | Step::Kill, _) if self.cause == StopCause::Deposed => None,
            (Step::Stop | Step::Kill, _) => Some(Step::Deliver),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Calls `check` with the steps and causes of each possible handover.
    fn explore(
        machine: Machine,
        path: &[(Step, StopCause)],
        check: &impl Fn(&[(Step, StopCause)]),
    ) {
        let Some(step) = machine.step() else {
            return check(path);
        };
        let path = [path, &[(step, machine.cause())]].concat();
        assert!(path.len() < 10, "{path:?}");

        let inputs = [
            (Input::Done, true),
            (Input::Overdue, machine.time().is_some()),
            (Input::Claimed, step == Step::Seek),
            (Input::Deposed, machine.cause() != StopCause::Deposed),
        ];
        for (input, _) in inputs.into_iter().filter(|(_, is_possible)| *is_possible) {
            let mut next = machine;
            next.advance(input);
            explore(next, &path, check);
        }
    }

    #[test]
    fn each_handover_stops_its_actors_before_it_ends() {
        let times = Times {
            start: Duration::ZERO,
            shutdown: Duration::ZERO,
            is_supervised: false,
        };
        explore(Machine::new(times), &[], &|path| {
            let position = |wanted| path.iter().position(|(step, _)| *step == wanted);
            let stop = position(Step::Stop).expect("the actors stop");
            assert!(position(Step::Deliver).is_none_or(|deliver| stop < deliver));

            let (_, last_cause) = path[path.len() - 1];
            assert!(last_cause == StopCause::Deposed || position(Step::Deliver).is_some());
            for (step, cause) in path {
                match cause {
                    StopCause::Deposed => assert!(matches!(step, Step::Stop | Step::Kill)),
                    StopCause::Moved => assert!(!matches!(step, Step::Linger | Step::Start)),
                    _ => assert_ne!(*step, Step::SetAside),
                }
            }
        });
    }
}
