//! [`Changes`], a subscription to all changes of the directory.
//!
//! One step can change the whole directory, for example when a node goes down. No subscriber can
//! read in the meantime, so the limit of its queue follows the size of the directory.

use std::{
    collections::VecDeque,
    future::poll_fn,
    sync::{Arc, Mutex, Weak},
    task::{Context, Poll, Waker, ready},
};

use tokio::task::coop;
use treewarden_base::sync::MutexExt;

use super::{calls::named::RECEPTION_PREFIX, change::Change, drain::STOPPED, marks};
use crate::presence;

/// The number of unread changes that a subscriber may have even if the directory is empty.
const UNREAD_MIN: usize = 1024;

/// The number of further unread changes for each entry. A rejoin of this node, which is the largest
/// step, removes each entry and adds it again, and can then withdraw it.
const UNREAD_PER_ENTRY: usize = 4;

/// The directory's side of all subscriptions.
#[derive(Default)]
pub(super) struct Subscribers {
    inboxes: Vec<Weak<Inbox>>,
    /// The greatest number of entries that the directory has had.
    entries_peak: usize,
    is_closed: bool,
}

#[derive(Debug, Default)]
struct Inbox {
    queue: Mutex<Queue>,
}

#[derive(Debug, Default)]
struct Queue {
    unread: VecDeque<Change>,
    missed: u64,
    is_closed: bool,
    reader: Option<Waker>,
}

impl Queue {
    fn wake_reader(&mut self) {
        if let Some(reader) = self.reader.take() {
            reader.wake();
        }
    }
}

impl Subscribers {
    pub(super) fn subscribe(&mut self) -> Changes {
        let inbox = Arc::new(Inbox::default());
        inbox.queue.locked().is_closed = self.is_closed;

        // Without changes, nothing else would remove the dropped subscriptions.
        if self.inboxes.len() == self.inboxes.capacity() {
            self.inboxes.retain(|inbox| inbox.strong_count() > 0);
        }
        if !self.is_closed {
            self.inboxes.push(Arc::downgrade(&inbox));
        }
        Changes { inbox, missed: 0 }
    }

    /// Queues the changes of one step, after which the directory has `entries`.
    pub(super) fn publish(&mut self, changes: &[Change], entries: usize) {
        self.entries_peak = self.entries_peak.max(entries);
        let unread_max = UNREAD_MIN + UNREAD_PER_ENTRY * self.entries_peak;

        self.inboxes.retain(|inbox| {
            let Some(inbox) = inbox.upgrade() else {
                return false;
            };
            let mut queue = inbox.queue.locked();
            let public = changes.iter().filter(|change| is_public(change));
            queue.unread.extend(public.cloned());

            let excess = queue.unread.len().saturating_sub(unread_max);
            queue.unread.drain(..excess);
            queue.missed += excess as u64;
            queue.wake_reader();
            true
        });
    }

    /// Ends all subscriptions after their unread changes.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
        for inbox in self.inboxes.drain(..).filter_map(|inbox| inbox.upgrade()) {
            let mut queue = inbox.queue.locked();
            queue.is_closed = true;
            queue.wake_reader();
        }
    }
}

impl Drop for Subscribers {
    fn drop(&mut self) {
        self.close();
    }
}

fn is_public(change: &Change) -> bool {
    let (Change::Joined { group, .. } | Change::Left { group, .. }) = change else {
        return true;
    };
    !is_bookkeeping(group)
}

/// Returns whether a group is hidden from subscribers and from the lists for operators.
pub(super) fn is_bookkeeping(group: &str) -> bool {
    group == STOPPED
        || marks::is_mark(group)
        || group.starts_with(RECEPTION_PREFIX)
        || group.starts_with(presence::GROUP_PREFIX)
}

/// A subscription to changes of names and groups. Drop it to unsubscribe.
#[derive(Debug)]
pub struct Changes {
    inbox: Arc<Inbox>,
    missed: u64,
}

impl Changes {
    /// Returns the next change, or `None` when the node has stopped. Cancel safe.
    ///
    /// A subscriber that keeps reading gets every change, even if a node with many entries goes
    /// down. It misses the oldest changes only if it leaves more than 1,024 unread, plus four for
    /// each entry of the directory at its largest. [`missed`](Self::missed) then increases, and the
    /// subscriber should look up the names and groups again.
    pub async fn next(&mut self) -> Option<Change> {
        poll_fn(|cx| self.poll_next(cx)).await
    }

    pub(super) fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Change>> {
        // A long queue must not keep the other tasks of this thread from running.
        let budget = ready!(coop::poll_proceed(cx));

        let mut queue = self.inbox.queue.locked();
        if queue.unread.is_empty() && !queue.is_closed {
            queue.reader = Some(cx.waker().clone());
            return Poll::Pending;
        }
        drop(queue);

        budget.made_progress();
        Poll::Ready(self.try_next())
    }

    /// Returns the next change if there is one, without waiting. Use it to handle a burst of changes
    /// in one pass.
    pub fn try_next(&mut self) -> Option<Change> {
        let mut queue = self.inbox.queue.locked();
        self.missed = queue.missed;
        let change = queue.unread.pop_front();
        if queue.unread.is_empty() {
            queue.unread.shrink_to(UNREAD_MIN);
        }
        change
    }

    /// Returns how many changes this subscriber has missed.
    #[must_use]
    pub fn missed(&self) -> u64 {
        self.missed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn freed(count: usize) -> Vec<Change> {
        let change = |number: usize| Change::Name {
            name: number.to_string(),
            holder: None,
        };
        (0..count).map(change).collect()
    }

    #[test]
    fn subscriber_that_does_not_read_misses_only_the_oldest_changes() {
        let mut subscribers = Subscribers::default();
        let mut changes = subscribers.subscribe();
        let published = freed(UNREAD_MIN + 10 * UNREAD_PER_ENTRY + 7);
        subscribers.publish(&published, 10);

        let read = Vec::from_iter(std::iter::from_fn(|| changes.try_next()));
        assert_eq!(read, published[7..]);
        assert_eq!(changes.missed(), 7);
    }
}
