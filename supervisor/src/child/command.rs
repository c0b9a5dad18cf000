//! Commands for an incarnation that runs in a dedicated task.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};

use tokio::sync::Notify;
use tokio::task::coop::cooperative;

/// A command for an incarnation. Later variants override earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChildCommand {
    Run,
    Stop,
    Kill,
}

/// The commands of one incarnation. Each start creates this, so it is not a `watch` channel, which
/// has eight wait lists and a lock to set up and to close.
#[derive(Default)]
struct Channel {
    /// The discriminant of the strongest command so far.
    strongest: AtomicU8,
    /// Whether the sender has been dropped.
    is_closed: AtomicBool,
    changed: Notify,
}

impl Channel {
    fn send(&self, command: ChildCommand) {
        let command = command as u8;
        if self.strongest.fetch_max(command, Ordering::SeqCst) < command {
            self.changed.notify_waiters();
        }
    }
}

/// Sends commands to the latest incarnation of a child.
#[derive(Default)]
pub(super) struct CommandSender(Option<Arc<Channel>>);

impl CommandSender {
    /// Closes the channel of the previous incarnation, and returns that of the next one.
    pub(super) fn reopen(&mut self) -> CommandReceiver {
        let channel = Arc::<Channel>::default();
        *self = Self(Some(channel.clone()));
        CommandReceiver(channel)
    }

    /// Wakes the tasks that wait for a command, without sending one.
    pub(super) fn wake(&self) {
        if let Some(channel) = &self.0 {
            channel.changed.notify_waiters();
        }
    }

    /// Sends a command, unless a stronger one was sent before.
    pub(super) fn send(&self, command: ChildCommand) {
        if let Some(channel) = &self.0 {
            channel.send(command);
        }
    }
}

impl Drop for CommandSender {
    fn drop(&mut self) {
        if let Some(channel) = &self.0 {
            channel.is_closed.store(true, Ordering::SeqCst);
            channel.changed.notify_waiters();
        }
    }
}

/// Receives the commands of one incarnation.
#[derive(Clone)]
pub(super) struct CommandReceiver(Arc<Channel>);

impl CommandReceiver {
    /// Returns the strongest command so far.
    pub(super) fn latest(&self) -> ChildCommand {
        const ALL: [ChildCommand; 3] = [ChildCommand::Run, ChildCommand::Stop, ChildCommand::Kill];
        ALL[usize::from(self.0.strongest.load(Ordering::SeqCst))]
    }

    /// Returns whether the sender has been dropped.
    pub(super) fn is_closed(&self) -> bool {
        self.0.is_closed.load(Ordering::SeqCst)
    }

    /// Waits for a command that is stronger than `last`. Returns `None` if the sender is dropped
    /// without one.
    pub(super) fn stronger_than(
        &self,
        last: ChildCommand,
    ) -> impl Future<Output = Option<ChildCommand>> {
        // A loop that finds the command again and again must still yield.
        cooperative(async move {
            loop {
                // The wait begins before the checks, so that it misses no change. The command is
                // read last, because the sender may send one just before it is dropped.
                let changed = self.0.changed.notified();
                let is_closed = self.is_closed();
                let command = self.latest();
                if command > last {
                    return Some(command);
                } else if is_closed {
                    return None;
                }
                changed.await;
            }
        })
    }

    /// Sends a stop command to all receivers of this incarnation.
    pub(super) fn stop_all(&self) {
        self.0.send(ChildCommand::Stop);
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn weaker_command_does_not_replace_a_stronger_one() {
        let mut sender = CommandSender::default();
        let receiver = sender.reopen();
        let mut waiting = pin!(receiver.stronger_than(ChildCommand::Stop));
        sender.send(ChildCommand::Stop);
        sender.wake();
        assert_eq!(waiting.as_mut().now_or_never(), None);

        sender.send(ChildCommand::Kill);
        sender.send(ChildCommand::Stop);
        drop(sender);
        assert_eq!(waiting.now_or_never(), Some(Some(ChildCommand::Kill)));
    }

    #[test]
    fn next_incarnation_closes_the_channel_of_the_previous_one() {
        let mut sender = CommandSender::default();
        let previous = sender.reopen();
        let mut waiting = pin!(previous.stronger_than(ChildCommand::Run));
        assert_eq!(waiting.as_mut().now_or_never(), None);

        let next = sender.reopen();
        sender.send(ChildCommand::Stop);
        assert_eq!(waiting.now_or_never(), Some(None));
        assert!(next.latest() == ChildCommand::Stop && !next.is_closed());
    }
}
