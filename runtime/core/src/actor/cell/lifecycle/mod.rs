//! [`Lifecycle`]: what an incarnation has been asked to do, as a pure state machine.
//!
//! All requests to end an incarnation are one ordered [`Want`], which only rises until the exit. A
//! kill is not among them, because a drain outlasts it. The state fits into the low bits of the
//! [command word](super::command), so a request neither locks nor allocates.

#[cfg(test)]
mod tests;

/// A request to the run loop. A later variant overrides an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Want {
    Run,
    /// [Replace the instance](super::recycling) once no task runs.
    Recycle,
    /// The same, but the tasks are slow, so the actor handles messages until they have ended.
    RecycleLater,
    /// Exit after the current message.
    Stop,
    /// Exit when no work is left. The mailbox refuses new messages.
    Drain,
    /// A drain that the next incarnation continues after a crash.
    LastingDrain,
    /// A stop that cuts a drain short.
    StopNow,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The instance starts, handles messages, or is in an orderly cleanup.
    Live,
    /// The instance has handled its last message, and a new one follows without an exit.
    Replacing,
    /// The instance has failed, and runs its cleanup.
    Failed,
    Exited,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lifecycle {
    pub(crate) want: Want,
    pub(crate) phase: Phase,
    /// Whether the host has asked for the exit, whose reason is then `Shutdown`.
    pub(crate) is_shutdown: bool,
    /// Whether a [drain guard](crate::actor::drain_guard) keeps the drain from closing the mailbox.
    pub(crate) is_delayed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Input {
    /// A request of the program, or one to recycle.
    Ask(Want),
    /// The host asks for the exit. Without `drains`, a drain of the program still completes.
    ShutDown {
        drains: bool,
    },
    /// A drain guard delays the drain that is about to begin.
    Delay,
    Release,
    /// The run loop begins a replacement, unless another request has overtaken it.
    Replace,
    /// The new instance is about to be created.
    Replaced,
    Fail,
    /// The next incarnation has nothing to continue: the work is done, or has been discarded.
    Fulfill,
    Exit,
    /// The mailbox opens for the time until the next start.
    Reopen,
    Start,
}

/// The bits of the command word that hold [`Lifecycle::want`].
pub(super) const WANT_BITS: u32 = 0b111;
/// The bits of the command word that hold a [`Lifecycle`].
pub(super) const BITS: u32 = 0b111_1111;

const WANTS: [Want; 7] = [
    Want::Run,
    Want::Recycle,
    Want::RecycleLater,
    Want::Stop,
    Want::Drain,
    Want::LastingDrain,
    Want::StopNow,
];
const PHASES: [Phase; 4] = [Phase::Live, Phase::Replacing, Phase::Failed, Phase::Exited];

impl Lifecycle {
    /// Returns the state after `input`. Most callers pass a constant, so inlining leaves one arm.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn step(mut self, input: Input) -> Self {
        let has_exited = self.phase == Phase::Exited;
        match input {
            // Between incarnations, only a lasting drain is recorded, and a stop that cuts it short.
            Input::Ask(want) if has_exited => {
                if want == Want::LastingDrain || self.want == Want::LastingDrain {
                    self.want = self.want.max(want);
                }
            }
            Input::Ask(want) => self.want = self.want.max(want),

            // The request has crossed the exit. The host must not find its next start draining.
            Input::ShutDown { drains } if has_exited => {
                self.want = if drains {
                    Want::Drain
                } else {
                    self.want.min(Want::Drain)
                };
            }
            Input::ShutDown { drains } => {
                self.is_shutdown = true;
                self.want = self.want.max(if drains { Want::Drain } else { Want::Stop });
            }

            Input::Delay => self.is_delayed |= !self.drains(),
            Input::Release => self.is_delayed = false,

            Input::Replace if self.phase == Phase::Live && self.recycles() => {
                self.phase = Phase::Replacing;
                self.want = Want::Run;
            }
            Input::Replaced if self.phase == Phase::Replacing => self.phase = Phase::Live,
            Input::Fail if !has_exited => self.phase = Phase::Failed,
            Input::Fulfill if has_exited || self.want == Want::LastingDrain => {
                self.want = self.want.min(Want::Drain);
            }

            Input::Exit => self.exit(),
            Input::Reopen => self.reopen(),
            Input::Start => {
                self.exit();
                self.reopen();
                self.phase = Phase::Live;
                self.is_delayed &= self.drains();
            }

            Input::Replace | Input::Replaced | Input::Fail | Input::Fulfill => {}
        }
        self
    }

    #[inline]
    fn exit(&mut self) {
        if self.phase == Phase::Exited {
            return;
        }

        // The mailbox stays closed after any drain, so the address counts as draining until its host
        // reopens it.
        self.want = match self.want {
            Want::LastingDrain if !self.is_shutdown => Want::LastingDrain,
            Want::LastingDrain | Want::Drain => Want::Drain,
            _ => Want::Run,
        };
        self.phase = Phase::Exited;
        self.is_shutdown = false;
        self.is_delayed &= self.drains();
    }

    #[inline]
    fn reopen(&mut self) {
        if self.phase == Phase::Exited && self.want < Want::LastingDrain {
            self.want = Want::Run;
            self.is_delayed = false;
        }
    }

    pub(crate) fn recycles(self) -> bool {
        matches!(self.want, Want::Recycle | Want::RecycleLater)
    }

    pub(crate) fn drains(self) -> bool {
        matches!(self.want, Want::Drain | Want::LastingDrain)
    }

    /// Returns whether the run loop takes no further message.
    pub(crate) fn stops(self) -> bool {
        matches!(self.want, Want::Stop | Want::StopNow)
    }

    #[inline]
    pub(super) fn from_bits(word: u32) -> Self {
        Self {
            want: WANTS[(word & WANT_BITS) as usize],
            phase: PHASES[(word >> 3 & 0b11) as usize],
            is_shutdown: word & 1 << 5 != 0,
            is_delayed: word & 1 << 6 != 0,
        }
    }

    #[inline]
    pub(super) fn to_bits(self) -> u32 {
        self.want as u32
            | (self.phase as u32) << 3
            | u32::from(self.is_shutdown) << 5
            | u32::from(self.is_delayed) << 6
    }
}
