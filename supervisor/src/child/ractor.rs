//! Actors of the ractor crate as children (feature `ractor`).
//!
//! Each incarnation has a sentinel, which is a ractor actor that receives only supervision events.
//! The factory spawns its actor linked to the sentinel, so ractor reports the actor's exit to the
//! sentinel. Ractor itself manages and stops any actors that are linked below that actor.
//!
//! Ractor's limitations apply: the mailbox is unbounded, a reference is valid for one incarnation
//! only, and a panic is reported as an error with the panic's message.

use std::borrow::Cow;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use ::ractor::{Actor, ActorCell, ActorProcessingErr, ActorRef, SupervisionEvent};
use tokio::sync::{mpsc, watch};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{ExitReason, Failure, Panic};

use super::command::{ChildCommand, CommandSender};
use super::incarnation::{IncarnationReporter, next_command};
use super::task::poll_caught;
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

pub(super) type RactorFuture = Pin<Box<dyn Future<Output = Result<ActorCell, Failure>> + Send>>;
type RactorFactory = dyn FnMut(ActorCell) -> RactorFuture + Send;

pub(super) struct RactorKind {
    child: ChildContext,
    factory: Arc<Mutex<RactorFactory>>,
    commands: CommandSender,
}

impl RactorKind {
    pub(super) fn new(child: ChildContext, factory: Arc<Mutex<RactorFactory>>) -> Self {
        RactorKind {
            child,
            factory,
            commands: CommandSender::default(),
        }
    }
}

impl ChildKind for RactorKind {
    fn kind(&self) -> Cow<'static, str> {
        "ractor".into()
    }

    fn start(&mut self, incarnation: u64) {
        let mut reporter = IncarnationReporter::new(self.child.observer.clone(), incarnation);
        let runtime = match self.child.system.runtime(&self.child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => return reporter.report(ExitReason::Failed(error.into())),
        };
        let commands = self.commands.renew();
        let factory = self.factory.clone();
        let drain = self.child.options.drain;
        let ChildContext {
            system, path: name, ..
        } = &self.child;
        system.spawn_named_task(&runtime, name, async move {
            let reason = run(&factory, commands, drain, &mut reporter).await;
            reporter.report(reason);
        });
    }

    fn stop(&mut self) {
        self.commands.send(ChildCommand::Stop);
    }

    fn release(&mut self) {
        self.child
            .release(&mut self.factory, Arc::new(Mutex::new(|_| never_started())));
    }

    fn kill(&mut self) {
        self.commands.send(ChildCommand::Kill);
    }
}

/// Runs one incarnation until it exits, and returns the reason.
async fn run(
    factory: &Mutex<RactorFactory>,
    commands: watch::Receiver<ChildCommand>,
    drain: bool,
    reporter: &mut IncarnationReporter,
) -> ExitReason {
    // An actor exits only once, so a capacity of 1 is enough.
    let (told, ends) = mpsc::channel(1);
    let sentinel = match Actor::spawn(None, Sentinel, told).await {
        Ok((sentinel, _)) => sentinel,
        Err(error) => return ExitReason::Failed(error.into()),
    };
    let reason = supervise(factory, &sentinel, commands, ends, drain, reporter).await;
    // Ractor also kills any actor still linked to the sentinel, such as one whose start was
    // interrupted.
    if let Err(error) = sentinel.kill_and_wait(None).await {
        tracing::debug!(%error, "a sentinel had ended before it was asked to");
    }
    reason
}

/// Starts the actor, forwards the supervisor's commands to it, and returns its exit reason. `ends`
/// receives that reason from the sentinel. With `drain`, a stop lets the actor handle its queued
/// messages first.
async fn supervise(
    factory: &Mutex<RactorFactory>,
    sentinel: &ActorRef<u8>,
    mut commands: watch::Receiver<ChildCommand>,
    mut ends: mpsc::Receiver<ExitReason>,
    drain: bool,
    reporter: &mut IncarnationReporter,
) -> ExitReason {
    let made = catch_unwind(AssertUnwindSafe(|| (factory.locked())(sentinel.get_cell())));
    let mut starting = match made {
        Ok(future) => Some(future),
        Err(payload) => return ExitReason::Panicked(Panic::from_payload(payload)),
    };

    // There is no actor to stop yet, so a command drops the start.
    let actor = tokio::select! {
        biased;
        command = next_command(&mut commands, ChildCommand::Run) => return match command {
            ChildCommand::Kill => ExitReason::Killed,
            ChildCommand::Run | ChildCommand::Stop => ExitReason::Shutdown,
        },
        started = poll_caught(&mut starting) => match started {
            Ok(actor) => actor,
            Err(reason) => return reason,
        },
    };
    reporter.started();

    let mut last_command = ChildCommand::Run;
    let reason = loop {
        tokio::select! {
            biased;
            // The channel closes without a reason only if the sentinel itself is gone.
            end = ends.recv() => break end.unwrap_or(ExitReason::Killed),
            command = next_command(&mut commands, last_command) => {
                last_command = command;
                match command {
                    ChildCommand::Kill => actor.kill(),
                    ChildCommand::Stop if drain && actor.drain().is_ok() => {}
                    // `next_command` returns only stronger commands, so `Run` cannot occur. `None`
                    // is ractor's optional reason for the stop.
                    ChildCommand::Stop | ChildCommand::Run => actor.stop(None),
                }
            }
        }
    };

    // Ractor reports the exit shortly before the actor has been cleaned up.
    if actor.wait(None).await.is_err() {
        tracing::debug!("waiting for an end without a limit cannot time out");
    }
    match reason {
        // The sentinel reports every orderly exit as `Normal`, even one that was commanded.
        ExitReason::Normal if last_command != ChildCommand::Run => ExitReason::Shutdown,
        reason => reason,
    }
}

/// Receives ractor's supervision event for the exit of one actor.
struct Sentinel;

impl Actor for Sentinel {
    /// Unused. A plain number is a valid message type with and without ractor's `cluster` feature.
    type Msg = u8;
    type State = mpsc::Sender<ExitReason>;
    type Arguments = mpsc::Sender<ExitReason>;

    async fn pre_start(
        &self,
        _myself: ActorRef<u8>,
        told: mpsc::Sender<ExitReason>,
    ) -> Result<Self::State, ActorProcessingErr> {
        Ok(told)
    }

    async fn handle_supervisor_evt(
        &self,
        _myself: ActorRef<u8>,
        event: SupervisionEvent,
        told: &mut Self::State,
    ) -> Result<(), ActorProcessingErr> {
        let reason = match event {
            SupervisionEvent::ActorTerminated(_, _, why) => match why.as_deref() {
                Some("killed" | "actor_task_cancelled") => ExitReason::Killed,
                _ => ExitReason::Normal,
            },
            SupervisionEvent::ActorFailed(_, error) => {
                ExitReason::Failed(Failure::msg(error.to_string()))
            }
            // Ignore start and group events, and those that ractor's `cluster` feature adds.
            _ => return Ok(()),
        };
        // Only the first exit matters, because the factory links one actor.
        let _ = told.try_send(reason);
        Ok(())
    }
}
