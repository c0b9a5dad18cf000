//! A run loop that has nothing to do.

use std::{
    future::Future,
    hint::cold_path,
    pin::Pin,
    task::{Context as TaskContext, Poll},
};

use super::{order, serve_guard::ServeGuard};
use crate::watchdog::Watch;

/// Whether the next message wakes the run loop.
pub(super) enum Parked {
    /// There is one already.
    No,
    /// It does, and the mailbox has room for it: there was one of late.
    WithMemory,
    /// It does, and there was none for long.
    WithoutMemory,
}

impl<M: Send + 'static, W: Watch> ServeGuard<'_, M, W> {
    /// Gets ready to sleep, and on the list of those with [memory to give back](crate::idle).
    #[inline(always)]
    pub(super) fn park(&mut self) -> Parked {
        if !self.consumer.park() {
            return Parked::No;
        }
        let core = &self.cell.core;
        if core.is_idleness_watched() {
            core.note_idle();
        }
        if !core.is_listed() {
            cold_path();
            if !self.cell.queue.holds_memory() {
                return Parked::WithoutMemory;
            }
            core.set_listed(true);
            core.system.idle_list().add(self.shared);
        }
        Parked::WithMemory
    }

    /// There may be a message or an order.
    #[inline]
    pub(super) fn unpark(&mut self) {
        self.consumer.unpark();
        if self.cell.core.orders() & order::TRIM != 0 {
            cold_path();
            self.cell.core.take_orders(order::TRIM);
            self.consumer.trim();
        }
    }
}

/// Sleeps until the task is woken, by whoever has its waker already. That can be spurious.
#[derive(Default)]
pub(super) struct Suspend {
    has_slept: bool,
}

impl Future for Suspend {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<()> {
        match std::mem::replace(&mut self.has_slept, true) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }
}
