//! Helpers for child kinds that run each incarnation in a dedicated task: reporting lifecycle
//! events and receiving commands.

use std::sync::Arc;

use tokio::sync::watch;
use treewarden_runtime::ExitReason;
use treewarden_runtime::host::{Life, Observer};

use super::command::ChildCommand;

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

/// Waits for a command that is stronger than `last_command`. A dropped sender counts as a stop
/// command.
pub(super) async fn next_command(
    commands: &mut watch::Receiver<ChildCommand>,
    last_command: ChildCommand,
) -> ChildCommand {
    let given = commands.wait_for(|command| *command > last_command).await;
    match given.map(|command| *command) {
        Ok(command) => command,
        Err(_) if last_command == ChildCommand::Run => ChildCommand::Stop,
        Err(_) => std::future::pending().await,
    }
}
