//! The right to serve an address: to take its messages, and to end it.

use std::{sync::Arc, task::Waker};

use super::{Cell, command, poll_budget::POLL_MESSAGES_MAX};
use crate::{
    actor::{host::Life, reference::AddressState, watchdog::Watch},
    base::dead_letter_reason::DeadLetterReason,
    failure::exit::ExitReason,
    mailbox::Consumer,
    message::envelope::{Envelope, MessageContext},
};

pub(super) enum Command {
    Start,
    Release,
    Retire,
}

/// The right to serve one address.
pub(super) struct ServeGuard<'a, M: Send + 'static, W: Watch> {
    /// A direct reference. Going through `shared` would add a possibly uncached load to each
    /// message.
    pub(super) cell: &'a Cell<M>,
    pub(super) shared: &'a Arc<Cell<M>>,
    pub(super) consumer: Consumer<'a, Envelope<M>>,
    /// The context of the current message, which the handler's asks inherit.
    pub(super) inherited: Option<Arc<MessageContext>>,
    pub(super) watch: &'a mut W,
}

impl<'a, M: Send + 'static, W: Watch> ServeGuard<'a, M, W> {
    pub(super) fn begin(cell: &'a Arc<Cell<M>>, watch: &'a mut W) -> Self {
        let consumer = cell.queue.consume();
        Self {
            cell,
            shared: cell,
            consumer: consumer.expect("an address has one run loop at a time"),
            inherited: None,
            watch,
        }
    }

    /// Returns the next request between incarnations. If there is none, the next one wakes `waker`.
    pub(super) fn next_command(&mut self, waker: &Waker) -> Option<Command> {
        let core = &self.cell.core;
        self.cell.queue.signal().register(waker);
        let tell = command::TELL_RESTARTING | command::TELL_STOPPED;
        let discard = command::DISCARD_GROUP | command::DISCARD_STOPPED;
        let taken = core.take_commands(command::START | command::RELEASE | discard | tell);
        if taken & tell != 0 {
            core.tell_down(taken & command::TELL_STOPPED == 0);
        }
        if taken & command::DISCARD_GROUP != 0 {
            self.discard_queue(DeadLetterReason::GroupRestart);
        }
        if taken & command::DISCARD_STOPPED != 0 {
            self.discard_queue(DeadLetterReason::Stopped);
        }
        if core.is_discarding_closed() {
            // The `REOPEN` of an earlier call may have run just after the mailbox was closed.
            self.cell.queue.close();
            self.discard_queue(DeadLetterReason::Stopped);
            core.take_commands(command::DISCARD_CLOSED);
        }
        if core.commands() & command::REOPEN != 0 && core.take_commands(command::REOPEN) != 0 {
            self.cell.open();
        }

        if core.commands() & command::RETIRE != 0 {
            // The start stays pending, so that `end` reports its failure.
            core.send_command(taken & command::START);
            Some(Command::Retire)
        } else if taken & command::START != 0 {
            // The factory is released after this incarnation.
            if taken & command::RELEASE != 0 {
                core.send_command(command::RELEASE);
            }
            Some(Command::Start)
        } else if taken & command::RELEASE != 0 {
            Some(Command::Release)
        } else {
            self.consumer.publish();
            None
        }
    }

    /// Discards the stash and the messages that are currently queued.
    fn discard_queue(&mut self, reason: DeadLetterReason) {
        self.cell.discard_stash();
        for _ in 0..self.cell.queue.len() {
            let Some(envelope) = self.consumer.pop() else {
                break;
            };
            self.cell.bequeath_or_discard(envelope, reason);
        }
        self.consumer.publish();
    }

    /// Discards the messages of timers, monitors and streams at the front of the queue, after their
    /// incarnation has exited. They would otherwise count as work that a final stop has lost.
    #[cold]
    pub(super) fn discard_stale(&mut self) {
        let is_stale = |envelope: &mut Envelope<M>| {
            let context = envelope.header.get();
            context.is_some_and(|context| context.reservation.is_some())
        };
        while self.consumer.look_in_place(is_stale) == Some(true)
            && let Some(envelope) = self.consumer.pop()
        {
            self.cell.discard(envelope, DeadLetterReason::Stale);
        }
    }

    /// Ends the address. `runs` is set if an incarnation has started and its exit is unreported.
    pub(super) fn end(mut self, runs: bool) {
        self.watch.retire();
        let cell = self.cell;
        let incarnation = cell.core.incarnation();
        if runs {
            // The task was dropped during an incarnation, because its runtime is shutting down.
            cell.core.set_last_exit(incarnation, ExitReason::Killed);
        }

        // The state comes first, because a rejected sender reads it to choose its error.
        cell.core.set_state(AddressState::Gone);
        cell.queue.close();
        cell.discard_stash();
        // A sender may have claimed a slot before the close and be about to fill it. `pop` returns
        // `None` until it has done so.
        while !cell.queue.is_empty() {
            match self.consumer.pop() {
                Some(envelope) => cell.bequeath_or_discard(envelope, DeadLetterReason::Gone),
                None => std::thread::yield_now(),
            }
        }
        if cell.queue.holds_memory() {
            self.consumer.trim();
        }
        cell.core.system.forget(cell);

        // Report only now, so that the observer can see that no further incarnation will start.
        if runs {
            cell.core.report(Life::Exited {
                incarnation,
                reason: ExitReason::Killed,
                suspect: None,
            });
        }
        // A requested start will never happen, so the observer must not keep waiting for it.
        if cell.core.commands() & command::START != 0 {
            cell.core.report(Life::StartFailed {
                incarnation: incarnation + 1,
                reason: ExitReason::Killed,
            });
        }

        // This event carries the last exit reason, so it must come after `set_last_exit`.
        cell.core.tell_gone();
        if cell.has_heir() {
            cell.set_heir(None);
        }
        cell.core.forget_observer();
    }

    /// Returns the message limit of one poll. A task scheduler must be able to switch tasks after
    /// each message.
    pub(super) fn messages_per_poll_max(&self) -> u8 {
        if self.cell.core.system.has_task_scheduler() {
            1
        } else {
            POLL_MESSAGES_MAX
        }
    }

    /// Ends the watch of a killed or panicked handler and reclaims the queue. Returns `false`,
    /// without reclaiming it, if this run loop was abandoned.
    pub(super) fn recover(&mut self) -> bool {
        let remains = self.watch.remains();
        if remains && self.consumer.is_vacant() {
            self.consumer.resume(&self.cell.queue);
        }
        remains
    }

    /// Reclaims the queue after a handler poll that released it. The run loop must not have been
    /// abandoned.
    #[inline]
    pub(super) fn take_queue_back(&mut self) {
        if self.watch.lets_go() {
            self.consumer.resume(&self.cell.queue);
        }
    }

    pub(super) fn report_start(&self) {
        let core = &self.cell.core;
        core.set_state(AddressState::Running);
        core.notify_drain_guards();
        if core.incarnation() > 1 {
            core.tell_followers(super::followers::Followed::Restarted);
        }
        core.report_at_rest(Life::Started {
            incarnation: core.incarnation(),
        });
    }
}
