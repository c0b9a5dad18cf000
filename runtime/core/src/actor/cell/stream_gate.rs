//! [`StreamGate`], with which a [renewal](super::renewal) stops the reading of attached streams.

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
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Phase {
    #[default]
    Open,
    /// No read begins, as under backpressure. A pending read continues, because it may hold a lock
    /// that a handler needs.
    Held,
    /// The message loop has ended, so no stream is polled again.
    Closed,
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
    pub(crate) async fn wait_while_held(&self) {
        loop {
            let reopened = self.reopened.notified();
            if !self.is_held() {
                return;
            }
            reopened.await;
        }
    }

    /// Counts the item that one poll of a stream may return. Returns `None` if the gate is closed.
    pub(crate) fn enter(self: &Arc<Self>) -> Option<Unhandled> {
        let mut state = self.state.locked();
        if state.phase == Phase::Closed {
            return None;
        }
        state.unhandled += 1;
        Some(Unhandled(self.clone()))
    }

    /// Closes the gate and returns `true` if no item is unhandled. Otherwise it holds the streams.
    pub(super) fn try_close(&self) -> bool {
        let mut state = self.state.locked();
        let is_empty = state.unhandled == 0;
        state.phase = if is_empty { Phase::Closed } else { Phase::Held };
        is_empty
    }

    pub(super) fn reopen(&self) {
        self.state.locked().phase = Phase::Open;
        self.reopened.notify_waiters();
    }

    pub(super) fn is_held(&self) -> bool {
        self.state.locked().phase == Phase::Held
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
        let is_awaited = state.phase == Phase::Held && state.unhandled == 0;
        drop(state);
        if is_awaited {
            (self.0.wake_run_loop)();
        }
    }
}
