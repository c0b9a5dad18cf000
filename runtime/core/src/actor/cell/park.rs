//! Parking of an idle run loop.

use std::{
    future::Future,
    pin::Pin,
    task::{Context as TaskContext, Poll},
};

use super::{command, serve_guard::ServeGuard};
use crate::actor::watchdog::Watch;

/// The result of an attempt to park.
pub(super) enum Parked {
    /// Not parked, because a message is queued.
    No,
    /// Parked. The mailbox was used recently and still holds memory.
    WithMemory,
    /// Parked. The mailbox holds no memory.
    WithoutMemory,
}

impl<M: Send + 'static, W: Watch> ServeGuard<'_, M, W> {
    /// Tries to park, and joins the list of actors with [memory to free](crate::actor::idle).
    ///
    /// An actor that only a timer has woken frees that memory at once instead. Its next tick is at
    /// least a millisecond away, and a population that ticks would otherwise never rest.
    #[inline(always)]
    pub(super) fn park(&mut self, has_ticked: bool) -> Parked {
        if !self.consumer.park() {
            return Parked::No;
        }
        let core = &self.cell.core;
        core.end_handling();
        if core.is_idleness_watched() {
            core.note_idle();
        }
        if !core.is_listed() {
            std::hint::cold_path();
            if has_ticked {
                self.consumer.trim();
            }
            if !self.cell.queue.holds_memory() {
                return Parked::WithoutMemory;
            }
            self.shared.join_idle_list();
        }
        Parked::WithMemory
    }

    /// Resumes after a wake-up, which may be for a message or a control request.
    #[inline]
    pub(super) fn unpark(&mut self) {
        self.consumer.unpark();
        if self.cell.core.commands() & command::TRIM != 0 {
            std::hint::cold_path();
            self.cell.core.take_commands(command::TRIM);
            self.consumer.trim();
        }
    }
}

/// Suspends until the task is woken, possibly spuriously. Its waker must already be registered.
#[derive(Default)]
pub(super) struct Suspend {
    has_slept: bool,
}

impl Future for Suspend {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, _: &mut TaskContext<'_>) -> Poll<()> {
        if std::mem::replace(&mut self.has_slept, true) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }
}
