//! The control lane: commands for the run loop, stored as bits of one word.
//!
//! A command never waits behind messages, needs no capacity, and does not allocate. Sending
//! one costs a read-modify-write operation and a wake-up, which is skipped while the run loop
//! [attends](Core::attends). Duplicate commands are merged. The run loop reads the word before each
//! message and at each poll.
//!
//! The lowest bits hold the [`Lifecycle`], with the requests to stop, drain or recycle.

use std::sync::atomic::Ordering;

use super::{
    Core,
    lifecycle::{self, Input, Lifecycle, Phase, Want},
};

/// Start the next incarnation.
pub(crate) const START: u32 = 1 << 7;
/// End at the next await point.
pub(crate) const KILL: u32 = 1 << 8;
/// End as a failure after the message in the handler, if the [failure](Core::request_failure) is
/// meant for this incarnation.
pub(super) const FAIL: u32 = 1 << 9;
/// Answer the [request](super::finish) in the cold state once no work is left.
pub(super) const FINISH: u32 = 1 << 10;
/// Handle unstashed messages before queued ones.
pub(crate) const REPLAY: u32 = 1 << 11;
/// Free the queue's memory if it is empty.
pub(crate) const TRIM: u32 = 1 << 12;
/// Consult the injector about each message. The bit survives restarts until it is cleared.
pub(crate) const INJECT: u32 = 1 << 13;

/// Discard the queued messages as `Stopped`, between incarnations.
pub(crate) const DISCARD_STOPPED: u32 = 1 << 14;
/// Discard the queued messages as `GroupRestart`, between incarnations.
pub(crate) const DISCARD_GROUP: u32 = 1 << 15;
/// Discard the messages of a closed mailbox as `Stopped`, between incarnations. The bit stays set
/// until that is done, and the mailbox must not open before, or it would lose later messages too.
pub(crate) const DISCARD_CLOSED: u32 = 1 << 16;
/// Open the mailbox after `DISCARD_CLOSED`.
pub(crate) const REOPEN: u32 = 1 << 17;
/// Notify the watchers of the last exit, and that another incarnation follows.
pub(crate) const TELL_RESTARTING: u32 = 1 << 18;
/// Notify the watchers of the last exit, and that no incarnation follows. This overrides
/// `TELL_RESTARTING`.
pub(crate) const TELL_STOPPED: u32 = 1 << 19;
/// Drop the factory, between incarnations.
pub(crate) const RELEASE: u32 = 1 << 20;
/// End the address.
pub(crate) const RETIRE: u32 = 1 << 21;

/// Poll the running code once, so that its [pending waits](crate::actor::deadlock) are registered.
pub(crate) const PROBE: u32 = 1 << 22;
/// Register the pending waits of every poll, because the actor has been part of a deadlock. The bit
/// is never cleared.
pub(super) const TRACE: u32 = 1 << 23;
/// A flag: the address is in a [restart group](crate::actor::deadlock::RestartGroup), which its cold
/// state names.
pub(super) const IN_RESTART_GROUP: u32 = 1 << 24;

/// A flag: the stop is for a restart, and the instance first handles the results of its tasks.
pub(crate) const FINISH_TASKS: u32 = 1 << 25;

/// A flag, not a command: the run loop will read this word before it parks, so it needs no wake-up.
const ATTENDS: u32 = 1 << 26;

/// Offer each message to the [heir](super::moving) of the address. The bit is never cleared.
pub(super) const BEQUEATH: u32 = 1 << 27;

/// Returns the command word after `input`.
#[cfg_attr(not(debug_assertions), inline(always))]
fn stepped(word: u32, input: Input) -> u32 {
    word & !lifecycle::BITS | Lifecycle::from_bits(word).step(input).to_bits()
}

impl Core {
    /// Returns the pending requests.
    #[inline]
    pub(super) fn commands(&self) -> u32 {
        self.commands.load(Ordering::SeqCst)
    }

    #[inline]
    pub(crate) fn lifecycle(&self) -> Lifecycle {
        Lifecycle::from_bits(self.commands())
    }

    /// Changes the word in one step, and returns its previous value.
    #[inline]
    fn update(&self, change: impl Fn(u32) -> u32) -> u32 {
        self.commands
            .update(Ordering::SeqCst, Ordering::SeqCst, change)
    }

    /// Applies an input, and returns the new state. The caller must wake the run loop.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn apply(&self, input: Input) -> Lifecycle {
        // `update` is not inlined, so it would interpret the input at run time.
        let mut word = self.commands();
        loop {
            let next = stepped(word, input);
            let order = Ordering::SeqCst;
            match self
                .commands
                .compare_exchange_weak(word, next, order, order)
            {
                Ok(_) => return Lifecycle::from_bits(next),
                Err(current) => word = current,
            }
        }
    }

    /// Requests a drain that the run loop sees only together with its delay.
    pub(super) fn apply_delayed(&self, drain: Input) {
        self.update(|word| stepped(stepped(word, Input::Delay), drain));
    }

    /// Requests a start, and clears the requests that were meant for the previous incarnation.
    pub(crate) fn request_start(&self) {
        const OF_AN_INCARNATION: u32 = KILL | FAIL | FINISH_TASKS | IN_RESTART_GROUP;
        self.update(|word| stepped(word, Input::Start) & !OF_AN_INCARNATION | START);
    }

    /// Returns whether the instance has been asked to end, or is in its cleanup.
    pub(crate) fn is_stopping(&self) -> bool {
        let lifecycle = self.lifecycle();
        lifecycle.stops()
            || lifecycle.is_shutdown
            || self.commands() & KILL != 0
            || self.pauses_for_recycling()
            || self.is_to_fail()
    }

    /// Returns whether a message that is sent now may have to wait for a restart.
    pub(crate) fn is_ending(&self) -> bool {
        let word = self.commands();
        let lifecycle = Lifecycle::from_bits(word);
        lifecycle.stops()
            || lifecycle.is_shutdown
            || lifecycle.phase == Phase::Failed
            || word & KILL != 0
    }

    /// Returns whether the actor takes no message until its instance has been replaced.
    pub(crate) fn pauses_for_recycling(&self) -> bool {
        let lifecycle = self.lifecycle();
        lifecycle.want == Want::Recycle || lifecycle.phase == Phase::Replacing
    }

    /// Returns whether the end of a task must wake the run loop.
    pub(crate) fn awaits_tasks(&self) -> bool {
        self.commands() & (lifecycle::WANT_BITS | FINISH) != 0
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.lifecycle().drains()
    }

    pub(crate) fn is_drain_delayed(&self) -> bool {
        let lifecycle = self.lifecycle();
        lifecycle.drains() && lifecycle.is_delayed
    }

    /// Returns whether the supervisor has asked for the exit, and a drain continues until then.
    pub(crate) fn is_in_final_drain(&self) -> bool {
        let word = self.commands();
        let lifecycle = Lifecycle::from_bits(word);
        lifecycle.drains()
            && lifecycle.is_shutdown
            && lifecycle.phase == Phase::Live
            && word & KILL == 0
    }

    pub(crate) fn is_discarding_closed(&self) -> bool {
        self.commands() & DISCARD_CLOSED != 0
    }

    pub(crate) fn is_traced(&self) -> bool {
        self.commands() & TRACE != 0
    }

    pub(crate) fn trace(&self) {
        self.send_command(TRACE);
    }

    /// Sets request bits. The caller must wake the run loop.
    pub(crate) fn send_command(&self, commands: u32) {
        self.commands.fetch_or(commands, Ordering::SeqCst);
    }

    /// Returns whether the run loop is about to read `commands`, so that a command needs no
    /// wake-up.
    pub(crate) fn attends(&self) -> bool {
        self.commands() & ATTENDS != 0
    }

    /// Runs `during` with `ATTENDS` set. The run loop must read `commands` afterwards.
    pub(super) fn attend<T>(&self, during: impl FnOnce() -> T) -> T {
        self.send_command(ATTENDS);
        let result = during();
        self.take_commands(ATTENDS);
        result
    }

    /// Clears the given bits, and returns those that were set.
    pub(crate) fn take_commands(&self, commands: u32) -> u32 {
        self.commands.fetch_and(!commands, Ordering::SeqCst) & commands
    }
}
