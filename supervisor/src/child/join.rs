//! Externally spawned tasks as children, supervised through their `JoinHandle`.
//!
//! A stop or kill command aborts the task, which takes effect at its next await. The exit is
//! reported when the handle resolves.

use std::borrow::Cow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use tokio::task::{JoinError, JoinHandle};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{ExitReason, Failure, Panic};

use super::command::{ChildCommand, CommandReceiver, CommandSender};
use super::incarnation::{IncarnationReporter, Turns, is_killed, next_command};
use crate::machine::{Restart, Shutdown};
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

pub(super) type Handle<E> = JoinHandle<Result<(), E>>;
type Spawner<E> = dyn FnMut() -> Handle<E> + Send;

pub(super) struct JoinKind<E> {
    child: ChildContext,
    spawner: Arc<Mutex<Spawner<E>>>,
    restart: Restart,
    commands: CommandSender,
    turns: Turns,
}

impl<E> JoinKind<E> {
    pub(super) fn new(child: ChildContext, spawner: Arc<Mutex<Spawner<E>>>) -> Self {
        JoinKind {
            child,
            spawner,
            restart: Restart::Permanent,
            commands: CommandSender::default(),
            turns: Turns::default(),
        }
    }
}

impl<E: Into<Failure> + Send + 'static> ChildKind for JoinKind<E> {
    fn kind(&self) -> Cow<'static, str> {
        "joined task".into()
    }

    fn configure(&mut self, restart: Restart, _: Shutdown) {
        self.restart = restart;
    }

    fn start(&mut self, incarnation: u64) {
        let mut reporter = IncarnationReporter::new(self.child.observer.clone(), incarnation);
        let runtime = match self.child.system.runtime(&self.child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => return reporter.report(ExitReason::Failed(error.into())),
        };
        let spawner = self.spawner.clone();
        let commands = self.commands.reopen();
        let restart = self.restart;
        let mut turn = self.turns.take_next();
        let ChildContext {
            system, path: name, ..
        } = &self.child;
        system.spawn_named_task(&runtime, name, async move {
            turn.begin().await;
            let reason = run(&spawner, commands, restart, &mut reporter).await;
            // After the exit, the supervisor has the last reference, and contains its drop.
            drop(spawner);
            reporter.report(reason);
        });
    }

    fn stop(&mut self) {
        self.commands.send(ChildCommand::Stop);
    }

    fn release(&mut self) {
        self.child
            .release(&mut self.spawner, Arc::new(Mutex::new(|| never_started())));
    }

    fn may_have_work(&self) -> bool {
        false
    }

    fn kill(&mut self) {
        self.commands.send(ChildCommand::Kill);
    }
}

/// Aborts the task on drop, for example when the runtime shuts down.
struct Joined<E>(Handle<E>);

impl<E> Drop for Joined<E> {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn run<E: Into<Failure>>(
    spawner: &Mutex<Spawner<E>>,
    commands: CommandReceiver,
    restart: Restart,
    reporter: &mut IncarnationReporter,
) -> ExitReason {
    if is_killed(&commands) {
        return ExitReason::Killed;
    }

    let spawned = catch_unwind(AssertUnwindSafe(|| (spawner.locked())()));
    let mut joined = match spawned {
        Ok(handle) => Joined(handle),
        Err(payload) => return ExitReason::Panicked(Panic::from_payload(payload)),
    };
    reporter.started();
    let mut last_command = ChildCommand::Run;
    let ended = loop {
        tokio::select! {
            biased;
            ended = &mut joined.0 => break ended,
            command = next_command(&commands, last_command) => {
                last_command = command;
                joined.0.abort();
            }
        }
    };
    reason_of(ended, last_command, restart)
}

fn reason_of<E: Into<Failure>>(
    ended: Result<Result<(), E>, JoinError>,
    last_command: ChildCommand,
    restart: Restart,
) -> ExitReason {
    match (ended, last_command) {
        (Ok(Ok(())), ChildCommand::Run) => ExitReason::Normal,
        // The task has completed before the abort, so recycling must not repeat it.
        (Ok(Ok(())), _) if restart != Restart::Permanent => ExitReason::Normal,
        (Ok(Ok(())), _) => ExitReason::Shutdown,
        // The conversion may be the user's code.
        (Ok(Err(error)), _) => contain(|| Failure::passed_on(error))
            .map_or_else(ExitReason::Panicked, ExitReason::Failed),
        (Err(error), last_command) => match (error.try_into_panic(), last_command) {
            (Ok(payload), _) => ExitReason::Panicked(Panic::from_payload(payload)),
            (Err(_), ChildCommand::Stop) => ExitReason::Shutdown,
            // The task was killed, aborted by other code, or dropped with its runtime.
            (Err(_), ChildCommand::Run | ChildCommand::Kill) => ExitReason::Killed,
        },
    }
}
