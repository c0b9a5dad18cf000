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
    queue: Mutex<Queue>,
    /// Wakes the supervisor's task.
    task: Notify,
}

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Message>,
    /// Whether the supervisor is running, so that it will handle or drop each message.
    is_open: bool,
}

/// Holds a decision back until the messages that were queued when it became due have been handled.
/// Later messages do not count, so a steady supply of them cannot postpone it.
#[derive(Default)]
pub(crate) struct EarlierMessages(Option<usize>);

impl EarlierMessages {
    /// Returns whether the decision may be made now. The first call counts the queued messages.
    pub(crate) fn are_handled(&mut self, inbox: &Inbox) -> bool {
        let left = *self.0.get_or_insert_with(|| inbox.len());
        if left == 0 {
            self.reset();
        }
        left == 0
    }

    pub(crate) fn note_handled(&mut self, count: usize) {
        self.0 = self.0.map(|left| left.saturating_sub(count));
    }

    /// Records that the decision is no longer due.
    pub(crate) fn reset(&mut self) {
        self.0 = None;
    }
}

impl Inbox {
    pub(crate) fn send(&self, message: Message) {
        self.queue.locked().waiting.push_back(message);
        self.wake();
    }

    /// Sends a message if the supervisor is running. Otherwise drops it, and returns `false`.
    pub(crate) fn send_if_open(&self, message: Message) -> bool {
        let mut queue = self.queue.locked();
        if !queue.is_open {
            // A destructor may run user code, so the lock is released first.
            drop(queue);
            return false;
        }
        queue.waiting.push_back(message);
        drop(queue);
        self.wake();
        true
    }

    pub(crate) fn set_open(&self, is_open: bool) {
        self.queue.locked().is_open = is_open;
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
        let waiting = &mut self.queue.locked().waiting;
        let next = waiting.pop_front();
        if next.is_none() && waiting.capacity() > SPARE {
            *waiting = VecDeque::new();
        }
        next
    }

    pub(crate) fn len(&self) -> usize {
        self.queue.locked().waiting.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Drops all queued messages.
    pub(crate) fn clear(&self) {
        // Drop outside the lock, because a destructor may run user code.
        let dropped = std::mem::take(&mut self.queue.locked().waiting);
        drop(dropped);
    }
}
