//! Commands for an incarnation that runs in a dedicated task.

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
pub(super) struct CommandSender(Option<watch::Sender<ChildCommand>>);

impl CommandSender {
    /// Creates the channel for the next incarnation, set to `Run`, and returns its receiver.
    pub(super) fn renew(&mut self) -> watch::Receiver<ChildCommand> {
        let (sender, receiver) = watch::channel(ChildCommand::Run);
        self.0 = Some(sender);
        receiver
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
