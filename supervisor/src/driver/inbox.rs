//! The inbox of a supervisor: a single ordered queue of messages for its machine.

use std::collections::VecDeque;
use std::sync::Mutex;

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;

use super::core::Message;

/// The maximum capacity that an empty inbox retains.
const SPARE: usize = 64;

/// Any thread can send a message, but messages are removed only while the
/// [core](crate::driver::core) is locked. If the holder of that lock finds the inbox empty, all
/// earlier messages have been handled.
#[derive(Default)]
pub(crate) struct Inbox {
    waiting: Mutex<VecDeque<Message>>,
    /// Wakes the supervisor's task.
    task: Notify,
}

impl Inbox {
    pub(crate) fn send(&self, message: Message) {
        self.waiting.locked().push_back(message);
        self.wake();
    }

    /// Wakes the supervisor's task.
    pub(crate) fn wake(&self) {
        self.task.notify_one();
    }

    /// Waits for a wake-up. Returns immediately if there was one since the last call.
    pub(crate) async fn woken(&self) {
        self.task.notified().await;
    }

    pub(crate) fn next(&self) -> Option<Message> {
        let mut waiting = self.waiting.locked();
        let next = waiting.pop_front();
        if next.is_none() && waiting.capacity() > SPARE {
            *waiting = VecDeque::new();
        }
        next
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.locked().is_empty()
    }

    /// Drops all queued messages.
    pub(crate) fn clear(&self) {
        // Drop outside the lock, because a destructor may run user code.
        let dropped = std::mem::take(&mut *self.waiting.locked());
        drop(dropped);
    }
}
