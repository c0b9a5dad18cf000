//! [`StreamGate`], with which [recycling](super::recycling) or a drain stops the reading of attached
//! streams, and waits for the items that have been read.

use std::sync::{Arc, Mutex};

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;

/// Decides whether the streams of one incarnation may be read, and counts their unhandled items.
pub(crate) struct StreamGate {
    state: Mutex<State>,
    reopened: Notify,
    wake_run_loop: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct State {
    phase: Phase,
    /// The number of [`Unhandled`] guards.
    unhandled: usize,
    late: Vec<LateItem>,
}

/// An item that was read before a drain closed the mailbox, but was not queued by then.
pub(crate) type LateItem = Box<dyn FnOnce(LateFate) + Send>;

/// What happens to a [`LateItem`].
pub(crate) enum LateFate {
    Deliver,
    Discard,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Phase {
    #[default]
    Open,
    /// No read begins, as under backpressure. A pending read continues, because it may hold a lock
    /// that a handler needs.
    Suspended,
    /// The message loop is ending, so no stream is polled again.
    Closed,
    /// The incarnation has exited.
    Ended,
}

impl StreamGate {
    pub(crate) fn new(wake_run_loop: Box<dyn Fn() + Send + Sync>) -> Self {
        Self {
            state: Mutex::default(),
            reopened: Notify::new(),
            wake_run_loop,
        }
    }

    /// Waits until a stream may begin its next read.
    pub(crate) async fn wait_while_suspended(&self) {
        loop {
            let reopened = self.reopened.notified();
            if !self.is_suspended() {
                return;
            }
            reopened.await;
        }
    }

    /// Counts the item that one poll of a stream may return. Returns `None` if the gate is closed.
    pub(crate) fn enter(self: &Arc<Self>) -> Option<Unhandled> {
        let mut state = self.state.locked();
        if matches!(state.phase, Phase::Closed | Phase::Ended) {
            return None;
        }
        state.unhandled += 1;
        Some(Unhandled(self.clone()))
    }

    /// Closes the gate and returns `true` if no item is unhandled. Otherwise it suspends the streams.
    pub(super) fn try_close(&self) -> bool {
        let mut state = self.state.locked();
        let is_empty = state.unhandled == 0;
        state.phase = if is_empty {
            Phase::Closed
        } else {
            Phase::Suspended
        };
        is_empty
    }

    /// Keeps an item until the drain has emptied the mailbox, so that it follows the earlier items.
    pub(crate) fn keep_late(&self, item: LateItem) {
        let mut state = self.state.locked();
        if state.phase == Phase::Ended {
            drop(state);
            return item(LateFate::Discard);
        }
        state.late.push(item);
        drop(state);
        (self.wake_run_loop)();
    }

    /// Closes the gate and delivers the late items, once a drain has emptied the mailbox. Returns
    /// whether no item is unhandled.
    pub(super) fn drain(&self) -> bool {
        for item in self.shut(Phase::Closed) {
            item(LateFate::Deliver);
        }
        !self.has_unhandled()
    }

    /// Discards the late items of an incarnation that has exited, including any that arrive later.
    pub(super) fn end(&self) {
        for item in self.shut(Phase::Ended) {
            item(LateFate::Discard);
        }
    }

    /// Enters a final phase, and returns the late items.
    fn shut(&self, phase: Phase) -> Vec<LateItem> {
        let mut state = self.state.locked();
        state.phase = phase;
        let late = std::mem::take(&mut state.late);
        drop(state);

        // A suspended stream must be dropped, because the drain may wait for a task that feeds it.
        self.reopened.notify_waiters();
        late
    }

    pub(super) fn reopen(&self) {
        self.state.locked().phase = Phase::Open;
        self.reopened.notify_waiters();
    }

    pub(super) fn is_suspended(&self) -> bool {
        self.state.locked().phase == Phase::Suspended
    }

    pub(super) fn has_unhandled(&self) -> bool {
        self.state.locked().unhandled > 0
    }
}

/// A guard that counts one item, from the poll of its stream until it has left the mailbox.
pub(crate) struct Unhandled(Arc<StreamGate>);

impl Drop for Unhandled {
    fn drop(&mut self) {
        let mut state = self.0.state.locked();
        state.unhandled -= 1;
        let is_awaited =
            matches!(state.phase, Phase::Suspended | Phase::Closed) && state.unhandled == 0;
        drop(state);
        if is_awaited {
            (self.0.wake_run_loop)();
        }
    }
}
