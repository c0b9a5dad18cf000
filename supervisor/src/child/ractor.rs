//! Actors of the ractor crate as children (feature `ractor`).
//!
//! Each incarnation has a sentinel, which is a ractor actor that receives only supervision events.
//! The factory spawns its actor linked to the sentinel, so ractor reports the actor's exit to the
//! sentinel. Ractor itself manages and stops any actors that are linked below that actor, and the
//! incarnation ends when they have.
//!
//! Ractor's limitations apply: the mailbox is unbounded, a reference is valid for one incarnation
//! only, and a panic is reported as an error with the panic's message.

use std::borrow::Cow;
use std::collections::HashMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ::ractor::{
    Actor, ActorCell, ActorId, ActorProcessingErr, ActorRef, ActorStatus, SupervisionEvent,
};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use treewarden_base::duration::capped;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{ExitReason, Failure};

use super::command::{ChildCommand, CommandReceiver, CommandSender};
use super::incarnation::{IncarnationReporter, Turns, is_killed, next_command};
use super::task::poll_caught;
use crate::machine::{Restart, Shutdown};
use crate::spec::kind::never_started;
use crate::spec::{ChildContext, ChildKind};

/// The time that the actors below a child get if that child has no shutdown timeout.
const DESCENDANTS_MAX: Duration = Duration::from_secs(5);

pub(super) type RactorFuture = Pin<Box<dyn Future<Output = Result<ActorCell, Failure>> + Send>>;
type RactorFactory = dyn FnMut(ActorCell) -> RactorFuture + Send;

pub(super) struct RactorKind {
    child: ChildContext,
    factory: Arc<Mutex<RactorFactory>>,
    commands: CommandSender,
    turns: Turns,
    terms: Terms,
}

impl RactorKind {
    pub(super) fn new(child: ChildContext, factory: Arc<Mutex<RactorFactory>>) -> Self {
        RactorKind {
            terms: Terms {
                drain: Arc::default(),
                descendants_max: Arc::new(Mutex::new(DESCENDANTS_MAX)),
            },
            child,
            factory,
            commands: CommandSender::default(),
            turns: Turns::default(),
        }
    }

    fn stop_with(&self, drain: bool) {
        self.terms.drain.store(drain, Ordering::SeqCst);
        self.commands.send(ChildCommand::Stop);
    }
}

impl ChildKind for RactorKind {
    fn kind(&self) -> Cow<'static, str> {
        "ractor".into()
    }

    fn configure(&mut self, _: Restart, shutdown: Shutdown) {
        *self.terms.descendants_max.locked() = match shutdown {
            Shutdown::Timeout(timeout) => timeout,
            Shutdown::BrutalKill | Shutdown::Infinity => DESCENDANTS_MAX,
        };
    }

    fn start(&mut self, incarnation: u64) {
        let mut reporter = IncarnationReporter::new(self.child.observer.clone(), incarnation);
        let runtime = match self.child.system.runtime(&self.child.options.dispatcher) {
            Ok(runtime) => runtime,
            Err(error) => return reporter.report(ExitReason::Failed(error.into())),
        };
        let commands = self.commands.reopen();
        let mut turn = self.turns.take_next();
        let factory = self.factory.clone();
        let terms = self.terms.clone();
        let ChildContext {
            system, path: name, ..
        } = &self.child;
        system.spawn_named_task(&runtime, name, async move {
            turn.begin().await;
            let reason = run(&factory, commands, terms, &mut reporter).await;
            reporter.report(reason);
        });
    }

    fn stop(&mut self) {
        self.stop_with(self.child.options.drains());
    }

    fn renew(&mut self) {
        // The mailbox ends with the incarnation, so the next one cannot take over its queue.
        self.stop_with(true);
    }

    fn release(&mut self) {
        self.child
            .release(&mut self.factory, Arc::new(Mutex::new(|_| never_started())));
    }

    fn kill(&mut self) {
        self.commands.send(ChildCommand::Kill);
    }
}

/// What an incarnation takes from the child's specification. It is shared, because a change applies
/// to the exit of a running incarnation.
#[derive(Clone)]
struct Terms {
    /// Whether the latest stop lets the actor handle its queued messages first.
    drain: Arc<AtomicBool>,
    /// How long the actors below it may take to end after it.
    descendants_max: Arc<Mutex<Duration>>,
}

impl Terms {
    /// Returns the deadline of an exit that begins now, and that the supervisor does not time.
    fn deadline(&self) -> Instant {
        Instant::now() + capped(*self.descendants_max.locked())
    }
}

/// Runs one incarnation until it exits, and returns the reason.
async fn run(
    factory: &Mutex<RactorFactory>,
    commands: CommandReceiver,
    terms: Terms,
    reporter: &mut IncarnationReporter,
) -> ExitReason {
    let (told, news) = mpsc::unbounded_channel();
    let sentinel = match Actor::spawn(None, Sentinel, told).await {
        Ok((sentinel, _)) => sentinel.get_cell(),
        Err(error) => return ExitReason::Failed(error.into()),
    };

    let mut descendants = Descendants::default();
    let reason = match start(factory, &sentinel, &commands).await {
        Ok(actor) => {
            // A factory that has used `spawn` instead of `spawn_linked` is supervised all the same.
            if actor.try_get_supervisor().is_none() {
                actor.link(sentinel.clone());
            }
            reporter.started();
            let running = Running {
                actor,
                sentinel: &sentinel,
                news,
                descendants: &mut descendants,
            };
            running.supervise(&commands, &terms).await
        }
        Err(reason) => reason,
    };

    // Ractor kills the actors that are still linked to the sentinel, but does not wait for them.
    descendants.add_below(&sentinel);
    sentinel.kill();
    ended(&sentinel).await;
    let deadline = terms.deadline();
    tokio::select! {
        biased;
        () = descendants.ended() => return reason,
        _ = next_command(&commands, ChildCommand::Stop) => {}
        () = sleep_until(deadline) => {}
    }

    // A killed actor ends at its next await, so it needs a moment even after the deadline.
    let _ = timeout(DESCENDANTS_MAX, descendants.kill_stopping()).await;
    if timeout_at(deadline, descendants.ended()).await.is_err() {
        tracing::warn!("an actor below a ractor child has outlasted that child's shutdown time");
    }
    reason
}

/// Calls the factory. There is no actor to stop yet, so a command drops the start.
async fn start(
    factory: &Mutex<RactorFactory>,
    sentinel: &ActorCell,
    commands: &CommandReceiver,
) -> Result<ActorCell, ExitReason> {
    if is_killed(commands) {
        return Err(ExitReason::Killed);
    }

    let made = contain(|| (factory.locked())(sentinel.clone()));
    let mut starting = Some(made.map_err(ExitReason::Panicked)?);
    tokio::select! {
        biased;
        command = next_command(commands, ChildCommand::Run) => Err(match command {
            ChildCommand::Kill => ExitReason::Killed,
            ChildCommand::Run | ChildCommand::Stop => ExitReason::Shutdown,
        }),
        started = poll_caught(&mut starting) => started,
    }
}

/// Resolves when an actor has been cleaned up.
async fn ended(actor: &ActorCell) {
    // Without a limit, the wait cannot time out.
    let _ = actor.wait(None).await;
}

struct Running<'r> {
    actor: ActorCell,
    sentinel: &'r ActorCell,
    news: mpsc::UnboundedReceiver<News>,
    descendants: &'r mut Descendants,
}

impl Running<'_> {
    /// Forwards the supervisor's commands to the actor, and returns its exit reason.
    async fn supervise(mut self, commands: &CommandReceiver, terms: &Terms) -> ExitReason {
        let mut last_command = ChildCommand::Run;
        let mut reason = None;
        let mut kill_at = None;
        self.descendants.add_below(&self.actor);

        // The actor's own status decides, because ractor sends no event after a failed `pre_start`.
        loop {
            tokio::select! {
                biased;
                () = ended(&self.actor) => break,
                command = next_command(commands, last_command) => {
                    last_command = command;
                    self.descendants.add_below(&self.actor);
                    let drain = terms.drain.load(Ordering::SeqCst);
                    match command {
                        ChildCommand::Kill => self.actor.kill(),
                        ChildCommand::Stop if drain && self.actor.drain().is_ok() => {}
                        ChildCommand::Stop | ChildCommand::Run => self.actor.stop(None),
                    }
                }
                () = sleep_until(kill_at.unwrap_or_else(Instant::now)), if kill_at.is_some() => {
                    kill_at = None;
                    self.actor.kill();
                }
                Some(news) = self.news.recv() => {
                    self.note(news, &mut reason);
                    // The supervisor sets no deadline for the stop after a linked actor's failure.
                    if reason.is_some() {
                        kill_at.get_or_insert_with(|| terms.deadline());
                    }
                }
            }
        }

        // The event precedes that status. A sentinel that drains forwards it, and closes the channel.
        self.descendants.add_below(self.sentinel);
        let _ = self.sentinel.drain();
        while let Some(news) = self.news.recv().await {
            self.note(news, &mut reason);
        }

        match (reason, last_command) {
            // Ractor reports every orderly exit alike, even one that was commanded.
            (Some(ExitReason::Normal) | None, ChildCommand::Stop) => ExitReason::Shutdown,
            (Some(ExitReason::Normal), ChildCommand::Kill) => ExitReason::Shutdown,
            (Some(reason), _) => reason,
            (None, ChildCommand::Kill) => ExitReason::Killed,
            (None, ChildCommand::Run) => ExitReason::Failed(Failure::msg(
                "the ractor actor has ended without an event: its `pre_start` has failed, or it is \
                 linked to another supervisor; await `spawn_linked` with the given cell to see the cause",
            )),
        }
    }

    /// Handles an event of a linked actor. The first exit that counts becomes the `reason`.
    fn note(&mut self, news: News, reason: &mut Option<ExitReason>) {
        match news {
            // Its `post_start` may have spawned more actors.
            News::Started => self.descendants.add_below(&self.actor),
            News::Exited(id, exit) if id == self.actor.get_id() => {
                reason.get_or_insert(exit);
            }
            // The factory may link further actors. They fail together with the child's own.
            News::Exited(_, exit @ ExitReason::Failed(_)) => {
                reason.get_or_insert(exit);
                self.descendants.add_below(&self.actor);
                self.actor.stop(None);
            }
            News::Exited(..) => {}
        }
    }
}

/// The actors that were seen below a child. Ractor kills and unlinks them before it reports the
/// child's exit, but a busy one keeps its name until its next await. The next incarnation would
/// then fail to register that name.
#[derive(Default)]
struct Descendants(HashMap<ActorId, ActorCell>);

impl Descendants {
    fn add_below(&mut self, top: &ActorCell) {
        let mut pending = top.get_children();
        while let Some(actor) = pending.pop() {
            pending.extend(actor.get_children());
            self.0.insert(actor.get_id(), actor);
        }
    }

    /// Returns the actors that must end with the child.
    fn orphans(&self) -> impl Iterator<Item = ActorCell> {
        let actors = self.0.values().flat_map(|actor| {
            // A ractor supervisor may have replaced it with another actor of the same name.
            let successor = actor.get_name().and_then(::ractor::registry::where_is);
            successor.into_iter().chain([actor.clone()])
        });
        // An actor that has a supervisor again lives on elsewhere.
        actors.filter(|actor| actor.try_get_supervisor().is_none())
    }

    async fn ended(&self) {
        for actor in self.orphans() {
            ended(&actor).await;
        }
    }

    /// Kills the actors that drain or run their `post_stop`, which ractor spares, and waits for
    /// them.
    async fn kill_stopping(&self) {
        let is_stopping = |actor: &ActorCell| actor.get_status() >= ActorStatus::Draining;
        let stopping: Vec<_> = self.orphans().filter(is_stopping).collect();
        stopping.iter().for_each(ActorCell::kill);
        for actor in &stopping {
            ended(actor).await;
        }
    }
}

/// A supervision event of an actor that is linked to the sentinel.
enum News {
    Started,
    Exited(ActorId, ExitReason),
}

struct Sentinel;

// The macro implements the trait in the form that ractor's feature `async-trait` demands, which any
// crate of the program may enable. A plain number is a message with and without `cluster`.
#[::ractor::actor(message = u8, state = mpsc::UnboundedSender<News>, arguments = mpsc::UnboundedSender<News>)]
impl Sentinel {
    async fn pre_start(
        &self,
        _myself: ActorRef<u8>,
        told: mpsc::UnboundedSender<News>,
    ) -> Result<mpsc::UnboundedSender<News>, ActorProcessingErr> {
        Ok(told)
    }

    async fn handle_supervisor_evt(
        &self,
        _myself: ActorRef<u8>,
        event: SupervisionEvent,
        told: &mut mpsc::UnboundedSender<News>,
    ) -> Result<(), ActorProcessingErr> {
        let news = match event {
            SupervisionEvent::ActorStarted(_) => News::Started,
            SupervisionEvent::ActorTerminated(actor, _, why) => match why.as_deref() {
                Some("killed" | "actor_task_cancelled") => {
                    News::Exited(actor.get_id(), ExitReason::Killed)
                }
                _ => News::Exited(actor.get_id(), ExitReason::Normal),
            },
            SupervisionEvent::ActorFailed(actor, error) => {
                let failure = Failure::msg(error.to_string());
                News::Exited(actor.get_id(), ExitReason::Failed(failure))
            }
            // Ignore group events, and those that ractor's `cluster` feature adds.
            _ => return Ok(()),
        };
        // The receiver is gone only if the start was interrupted.
        let _ = told.send(news);
        Ok(())
    }
}
