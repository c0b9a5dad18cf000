//! Commands for an incarnation that runs in a dedicated task.

use std::sync::{Arc, Weak};

use tokio::sync::watch;

/// A command for an incarnation. Later variants override earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChildCommand {
    Run,
    Stop,
    Kill,
}

/// The sender of commands to the newest incarnation.
#[derive(Default)]
pub(super) struct CommandSender(Option<Arc<watch::Sender<ChildCommand>>>);

/// A sender of commands to one incarnation, which does not keep the channel open.
pub(super) struct WeakCommandSender(Weak<watch::Sender<ChildCommand>>);

impl WeakCommandSender {
    pub(super) fn send(&self, command: ChildCommand) {
        CommandSender(self.0.upgrade()).send(command);
    }
}

impl CommandSender {
    /// Creates the channel for the next incarnation, set to `Run`, and returns its receiver.
    pub(super) fn reopen(&mut self) -> watch::Receiver<ChildCommand> {
        let (sender, receiver) = watch::channel(ChildCommand::Run);
        self.0 = Some(Arc::new(sender));
        receiver
    }

    pub(super) fn downgrade(&self) -> WeakCommandSender {
        WeakCommandSender(self.0.as_ref().map(Arc::downgrade).unwrap_or_default())
    }

    /// Wakes the incarnation without a new command.
    pub(super) fn wake(&self) {
        if let Some(sender) = &self.0 {
            sender.send_modify(|_| {});
        }
    }

    /// Sends a command, unless the same or a stronger one was already sent.
    pub(super) fn send(&self, command: ChildCommand) {
        if let Some(sender) = &self.0 {
            sender.send_if_modified(|current| {
                let is_news = command > *current;
                *current = command.max(*current);
                is_news
            });
        }
    }
}
