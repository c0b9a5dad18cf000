//! The right to serve an address: to take its messages, and to end it.

use std::{sync::Arc, task::Waker};

use super::{Cell, order, poll_budget::POLL_MESSAGES_MAX};
use crate::{
    dead_letter::DeadLetterReason,
    envelope::{Envelope, MessageContext},
    exit::ExitReason,
    host::Life,
    mailbox::Consumer,
    reference::AddressState,
    watchdog::Watch,
};

pub(super) enum Order {
    Start,
    Retire,
}

/// The right to serve one address.
pub(super) struct ServeGuard<'a, M: Send + 'static, W: Watch> {
    /// Not by way of `shared`: that would be one more load from far away for each message.
    pub(super) cell: &'a Cell<M>,
    pub(super) shared: &'a Arc<Cell<M>>,
    pub(super) consumer: Consumer<'a, Envelope<M>>,
    /// What the asks of the handler inherit: the context of the message that it handles.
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

    /// Between incarnations. `None`: there is none, and the next one calls `waker`.
    pub(super) fn next_order(&mut self, waker: &Waker) -> Option<Order> {
        let core = &self.cell.core;
        self.cell.queue.signal().register(waker);
        let tell = order::TELL_RESTARTING | order::TELL_STOPPED;
        let discard = order::DISCARD_GROUP | order::DISCARD_STOPPED;
        let taken = core.take_orders(order::START | discard | tell);
        if taken & tell != 0 {
            core.tell_down(taken & order::TELL_STOPPED == 0);
        }
        if taken & order::DISCARD_GROUP != 0 {
            self.discard_queue(DeadLetterReason::GroupRestart);
        }
        if taken & order::DISCARD_STOPPED != 0 {
            self.discard_queue(DeadLetterReason::Stopped);
        }
        if core.orders() & order::RETIRE != 0 {
            Some(Order::Retire)
        } else if taken & order::START != 0 {
            Some(Order::Start)
        } else {
            self.consumer.publish();
            None
        }
    }

    /// Discards as many messages as there are now.
    fn discard_queue(&mut self, reason: DeadLetterReason) {
        self.cell.discard_stash(reason);
        for _ in 0..self.cell.queue.len() {
            let Some(envelope) = self.consumer.pop() else {
                break;
            };
            self.cell.discard(envelope, reason);
        }
        self.consumer.publish();
    }

    /// Ends the address. `runs`: an incarnation has begun and not been reported.
    pub(super) fn end(mut self, runs: bool) {
        self.watch.retire();
        let cell = self.cell;
        let incarnation = cell.core.incarnation();
        if runs {
            // The task was dropped in the middle of an incarnation: its runtime is going away.
            cell.core.set_last_exit(incarnation, ExitReason::Killed);
        }
        cell.core.set_state(AddressState::Gone);
        cell.queue.close();
        cell.discard_stash(DeadLetterReason::Gone);
        // A sender may have claimed a slot before the close and be about to fill it.
        while !cell.queue.is_empty() {
            match self.consumer.pop() {
                Some(envelope) => cell.discard(envelope, DeadLetterReason::Gone),
                None => std::thread::yield_now(),
            }
        }
        if cell.queue.holds_memory() {
            self.consumer.trim();
        }
        cell.core.system.forget(cell);
        // Whoever starts incarnations here can see by now that there will be none.
        if runs {
            cell.core.report(Life::Exited {
                incarnation,
                reason: ExitReason::Killed,
                suspect: None,
            });
        }
        if cell.core.orders() & order::START != 0 {
            cell.core.report(Life::StartFailed {
                incarnation: incarnation + 1,
                reason: ExitReason::Killed,
            });
        }
        cell.core.tell_gone();
        cell.core.forget_observer();
    }

    /// Whoever chooses among tasks is to have a choice after each message.
    pub(super) fn messages_per_poll_max(&self) -> u8 {
        match self.cell.core.system.has_task_scheduler() {
            false => POLL_MESSAGES_MAX,
            true => 1,
        }
    }

    /// After a handler that did not return: it is over, and the queue is taken again, unless this run loop was given up.
    pub(super) fn recover(&mut self) -> bool {
        let remains = self.watch.remains();
        if remains && self.consumer.is_vacant() {
            self.consumer.resume(&self.cell.queue);
        }
        remains
    }

    /// After a poll of a handler that let go of it, and was not given up.
    #[inline]
    pub(super) fn take_queue_back(&mut self) {
        if self.watch.lets_go() {
            self.consumer.resume(&self.cell.queue);
        }
    }

    pub(super) fn report_start(&self) {
        let core = &self.cell.core;
        core.set_state(AddressState::Running);
        core.report_at_rest(Life::Started {
            incarnation: core.incarnation(),
        });
    }
}
