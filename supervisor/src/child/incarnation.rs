//! Helpers for child kinds that run each incarnation in a dedicated task: reporting lifecycle
//! events and receiving commands.

use std::sync::Arc;

use tokio::sync::oneshot;
use treewarden_runtime::ExitReason;
use treewarden_runtime::host::{Life, Observer};

use super::command::{ChildCommand, CommandReceiver};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Starting,
    Running,
    Ended,
}

/// Reports the start and the exit of an incarnation. The exit is reported even if the runtime is
/// dropped while the incarnation runs.
pub(super) struct IncarnationReporter {
    observer: Arc<dyn Observer>,
    incarnation: u64,
    stage: Stage,
}

impl IncarnationReporter {
    pub(super) fn new(observer: Arc<dyn Observer>, incarnation: u64) -> Self {
        IncarnationReporter {
            observer,
            incarnation,
            stage: Stage::Starting,
        }
    }

    /// Reports that the incarnation has started. Only the first call has an effect.
    pub(super) fn started(&mut self) {
        if self.stage == Stage::Starting {
            self.stage = Stage::Running;
            self.observer.on_life(Life::Started {
                incarnation: self.incarnation,
            });
        }
    }

    pub(super) fn report(&mut self, reason: ExitReason) {
        let incarnation = self.incarnation;
        let event = match std::mem::replace(&mut self.stage, Stage::Ended) {
            Stage::Ended => return,
            Stage::Starting => Life::StartFailed {
                incarnation,
                reason,
            },
            Stage::Running => Life::Exited {
                incarnation,
                reason,
                suspect: None,
            },
        };
        self.observer.on_life(event);
    }
}

impl Drop for IncarnationReporter {
    fn drop(&mut self) {
        self.report(ExitReason::Killed);
    }
}

/// Keeps the incarnations of one child from overlapping. A supervisor that has abandoned a hung
/// incarnation can be restarted, and then starts the next one without having seen an exit.
#[derive(Default)]
pub(super) struct Turns(Option<oneshot::Receiver<()>>);

/// The turn of one incarnation, which ends when this value is dropped.
pub(super) struct Turn {
    previous: Option<oneshot::Receiver<()>>,
    _own: oneshot::Sender<()>,
}

impl Turns {
    pub(super) fn take_next(&mut self) -> Turn {
        let (own, ended) = oneshot::channel();
        Turn {
            previous: self.0.replace(ended),
            _own: own,
        }
    }
}

impl Turn {
    /// Waits until the previous turn has ended.
    pub(super) async fn begin(&mut self) {
        if let Some(previous) = self.previous.take() {
            // Nothing is ever sent, so the result is always an error.
            let _ = previous.await;
        }
    }

    /// Like `begin`, for a thread outside a runtime.
    pub(super) fn begin_blocking(&mut self) {
        if let Some(previous) = self.previous.take() {
            let _ = previous.blocking_recv();
        }
    }
}

/// Returns whether an incarnation has been killed. A kind checks that before it calls the
/// program's factory, because the supervisor may have abandoned it while it waited for its turn.
pub(super) fn is_killed(commands: &CommandReceiver) -> bool {
    commands.latest() == ChildCommand::Kill
}

/// Waits for a command that is stronger than `last_command`. A dropped sender counts as a stop
/// command.
pub(super) async fn next_command(
    commands: &CommandReceiver,
    last_command: ChildCommand,
) -> ChildCommand {
    match commands.stronger_than(last_command).await {
        Some(command) => command,
        None if last_command == ChildCommand::Run => ChildCommand::Stop,
        None => std::future::pending().await,
    }
}
