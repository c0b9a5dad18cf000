//! The control lane: commands for the run loop, stored as bits of one word.
//!
//! A command never waits behind messages, needs no capacity, and does not allocate. Sending
//! one costs a read-modify-write operation and a wake-up, which is skipped while the run loop
//! [attends](Core::attends). Duplicate commands are merged. The run loop reads the word before each
//! message and at each poll.

use std::sync::atomic::Ordering;

use super::Core;
use crate::failure::exit::ExitReason;

/// Start the next incarnation.
pub(crate) const START: u32 = 1;
/// Stop after the message in the handler, with `Normal`.
pub(crate) const STOP: u32 = 1 << 1;
/// Stop after the message in the handler, with `Shutdown`.
pub(crate) const SHUTDOWN: u32 = 1 << 2;
/// Stop once the queue is empty, with `Normal`, or with `Shutdown` if `SHUTDOWN` is also set.
pub(crate) const DRAIN: u32 = 1 << 3;
/// A flag for `STOP`: it does not wait for a drain.
pub(crate) const OVERTAKES: u32 = 1 << 22;
/// A flag for `DRAIN`: it was requested of the address and has not been completed, so it outlasts a
/// crash.
pub(crate) const OUTLASTS: u32 = 1 << 23;
/// End at the next await point.
pub(crate) const KILL: u32 = 1 << 4;
/// Discard the queued messages as `Stopped`, between incarnations.
pub(crate) const DISCARD_STOPPED: u32 = 1 << 5;
/// Discard the queued messages as `GroupRestart`, between incarnations.
pub(crate) const DISCARD_GROUP: u32 = 1 << 6;
/// End the address.
pub(crate) const RETIRE: u32 = 1 << 7;

/// Free the queue's memory if it is empty.
pub(crate) const TRIM: u32 = 1 << 8;

/// Handle unstashed messages before queued ones.
pub(crate) const REPLAY: u32 = 1 << 9;

/// Notify the watchers of the last exit, and that another incarnation follows.
pub(crate) const TELL_RESTARTING: u32 = 1 << 10;
/// Notify the watchers of the last exit, and that no incarnation follows. This overrides
/// `TELL_RESTARTING`.
pub(crate) const TELL_STOPPED: u32 = 1 << 11;

/// End as a failure after the message in the handler, if the [failure](Core::request_failure) is
/// meant for this incarnation.
pub(super) const FAIL: u32 = 1 << 13;

/// Consult the injector about each message. The bit survives restarts until it is cleared.
pub(crate) const INJECT: u32 = 1 << 14;
/// Stop with `Shutdown` once no task runs and no item of a stream is queued, for a
/// [renewal](super::renewal). Every other request to stop takes precedence.
pub(crate) const RENEW: u32 = 1 << 15;
/// A flag for `RENEW`: the tasks are slow, so the actor handles messages until they have ended.
pub(crate) const DEFERRED: u32 = 1 << 20;
/// A flag: the message loop has ended for `RENEW`, and the next incarnation has not started yet.
pub(crate) const RENEWED: u32 = 1 << 21;

/// A flag: the incarnation has failed, and runs its cleanup.
pub(super) const FAILED: u32 = 1 << 24;

/// Poll the running code once, so that its [pending waits](crate::actor::deadlock) are registered.
pub(crate) const PROBE: u32 = 1 << 16;

/// Drop the factory, between incarnations.
pub(crate) const RELEASE: u32 = 1 << 17;

/// Register the pending waits of every poll, because the actor has been part of a deadlock. The bit
/// is never cleared.
pub(super) const TRACE: u32 = 1 << 18;

/// With `DRAIN`: an [intake](crate::actor::intake) has not released the drain yet.
pub(crate) const HELD: u32 = 1 << 19;

/// A flag: the address is in a [restart group](crate::actor::deadlock::RestartGroup), which its cold
/// state names.
pub(super) const IN_RESTART_GROUP: u32 = 1 << 25;

/// Discard the messages of a closed mailbox as `Stopped`, between incarnations. The bit stays set
/// until that is done, and the mailbox must not open before, or it would lose later messages too.
pub(crate) const DISCARD_CLOSED: u32 = 1 << 26;
/// Open the mailbox after `DISCARD_CLOSED`.
pub(crate) const REOPEN: u32 = 1 << 27;

/// A flag, not a command: the run loop will read this word before it parks, so it needs no wake-up.
const ATTENDS: u32 = 1 << 12;

/// The commands that apply to one incarnation and end with it.
pub(super) const OF_AN_INCARNATION: u32 = STOP
    | OVERTAKES
    | SHUTDOWN
    | DRAIN
    | OUTLASTS
    | HELD
    | KILL
    | FAIL
    | FAILED
    | RENEW
    | DEFERRED
    | IN_RESTART_GROUP;

impl Core {
    /// Returns the pending requests.
    #[inline]
    pub(super) fn commands(&self) -> u32 {
        self.commands.load(Ordering::SeqCst)
    }

    pub(crate) fn is_stopping(&self) -> bool {
        let commands = self.commands();
        let renews_now = commands & (RENEW | DEFERRED) == RENEW;
        commands & (STOP | SHUTDOWN | KILL) != 0 || renews_now || self.is_to_fail()
    }

    /// Returns whether the incarnation will handle no message that is sent now, for another reason
    /// than its renewal.
    pub(crate) fn is_ending(&self) -> bool {
        self.commands() & (STOP | SHUTDOWN | KILL | FAILED) != 0
    }

    pub(crate) fn is_renewing(&self) -> bool {
        self.commands() & RENEW != 0
    }

    pub(crate) fn is_renewal_deferred(&self) -> bool {
        self.commands() & DEFERRED != 0
    }

    pub(crate) fn is_renewed(&self) -> bool {
        self.commands() & RENEWED != 0
    }

    /// Returns whether the actor has exited for a renewal, and its next incarnation will continue.
    pub(crate) fn is_recycled(&self) -> bool {
        // After any other exit, the cleanup or the next start has failed.
        self.is_renewed()
            && matches!(self.last_exit(), Some(ExitReason::Shutdown))
            && !self.is_ending()
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.commands() & DRAIN != 0
    }

    /// Returns whether the supervisor has asked for a drain, and nothing has cut it short.
    pub(crate) fn is_in_final_drain(&self) -> bool {
        const ENDED: u32 = OVERTAKES | KILL | FAILED | RENEWED;
        self.commands() & (DRAIN | SHUTDOWN | ENDED) == DRAIN | SHUTDOWN
    }

    /// Returns whether the program has requested a stop that waits for no drain, and for which no
    /// supervisor has set a deadline.
    pub(super) fn is_in_plain_stop(&self) -> bool {
        let commands = self.commands();
        let drains_first = commands & (DRAIN | OVERTAKES) == DRAIN;
        commands & (STOP | SHUTDOWN) == STOP && !drains_first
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

    pub(crate) fn is_drain_held(&self) -> bool {
        self.commands() & HELD != 0
    }

    /// Sets request bits. The caller must wake the run loop.
    pub(crate) fn send_command(&self, commands: u32) {
        self.commands.fetch_or(commands, Ordering::SeqCst);
    }

    /// Requests a start, and clears the requests that were meant for the previous incarnation.
    pub(crate) fn request_start(&self) {
        // A single update, so that a concurrent drain is either kept or cleared as a whole.
        let start = |commands| Some(of_next_incarnation(commands) | START);
        let _ = self
            .commands
            .try_update(Ordering::SeqCst, Ordering::SeqCst, start);
    }

    /// Returns whether a supervisor's drain has come too late for an incarnation that has exited for
    /// a renewal, and nothing has cut that drain short.
    pub(crate) fn has_missed_drain(&self) -> bool {
        const MISSED: u32 = RENEWED | DRAIN | SHUTDOWN;
        self.commands() & (MISSED | OVERTAKES | KILL) == MISSED
            && matches!(self.last_exit(), Some(ExitReason::Shutdown))
    }

    /// Keeps a pending drain from the next incarnation, unless this one has ended for a renewal.
    pub(super) fn complete_drain(&self) {
        if self.commands() & (OUTLASTS | RENEWED) == OUTLASTS {
            self.take_commands(OUTLASTS);
        }
    }

    /// Clears a supervisor's request to stop once the incarnation has exited. It would otherwise
    /// cancel a drain that the program requests before the next start.
    pub(super) fn complete_shutdown(&self) {
        if self.commands() & (SHUTDOWN | RENEWED) == SHUTDOWN {
            self.take_commands(SHUTDOWN | OUTLASTS);
        }
    }

    /// Clears the drain of an incarnation that has exited, unless it applies to the next one. The
    /// address would otherwise count as draining for its whole backoff.
    pub(crate) fn end_drain(&self) {
        let end = |commands| {
            let has_ended = (commands & !of_next_incarnation(commands)) & DRAIN != 0;
            has_ended.then_some(commands & !(DRAIN | HELD))
        };
        let ended = self
            .commands
            .try_update(Ordering::SeqCst, Ordering::SeqCst, end);
        if ended.is_ok() {
            self.notify_intakes();
        }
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

/// Returns the commands that remain at a start.
fn of_next_incarnation(commands: u32) -> u32 {
    const STOPS: u32 = STOP | OVERTAKES | DRAIN | OUTLASTS | HELD;

    let kept = if commands & (RENEWED | SHUTDOWN | KILL) == RENEWED {
        // A stop or a drain that came too late for a renewed incarnation applies to the next one.
        STOPS | RENEWED
    } else if commands & (OUTLASTS | SHUTDOWN) == OUTLASTS {
        STOPS
    } else {
        0
    };
    commands & (kept | !(OF_AN_INCARNATION | RENEWED))
}
