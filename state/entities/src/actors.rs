//! [`WholeActor`]: actors as entities.
//!
//! The entity is the doorman of an actor that has its own address, task and mailbox: it starts the actor when the first message comes, passes messages on,
//! and has it stop when nobody needs it. The mailbox outlives a crash of the actor, as in any tree; one that crashes too often is given up, and the entity
//! with it.
//!
//! Where shards move, the actor gets one message at a time. The others wait in the queue of the entity, from where they can be handed over whatever the actor
//! does; nobody could take them out of its mailbox.

use std::fmt;
use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::host::{HostHandle, HostSpec, Life, Observer};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, ExitReason, Failure, Init, System, TellError,
};

use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};
use crate::failures::{FailureLimit, Failures, Recovery};
use crate::key::Key;
use crate::kind::Kind;
use crate::watched::{Activity, Watched};

/// So often an actor may crash before its entity is given up.
const LIMIT: FailureLimit = FailureLimit {
    failures: 5,
    within: Duration::from_secs(60),
};

/// An [`Actor`] as an [`Entity`]: see [`Kind::of_actors`].
pub struct WholeActor<K: Key, A: Actor> {
    make: Make<K, A>,
    /// Not those of a persistent actor, which outlive its sleep.
    timers_keep_awake: bool,
    memory_of: Option<fn(&A) -> usize>,
    running: Option<Running<A::Msg>>,
}

pub(crate) type Making<A> = Pin<Box<dyn Future<Output = Result<A, <A as Actor>::Error>> + Send>>;

/// Makes an incarnation, by the right of a token.
pub(crate) type Make<K, A> =
    Arc<dyn Fn(K, Token, Init<<A as Actor>::Msg>) -> Making<A> + Send + Sync>;

impl<K: Key, A: Actor> Kind<WholeActor<K, A>> {
    /// Actors as they are, each found by a key. `factory` makes an incarnation.
    ///
    /// For actors that exist already, and for those that need a reference of their own, monitors, streams or tasks. Such an entity takes as much as an
    /// actor while it is awake, so some hundred bytes more than a small one.
    ///
    /// It does not go to sleep while it is in a handler, has a timer, or has something stashed.
    ///
    /// ```
    /// use treewarden_entities::Kind;
    /// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    /// use treewarden_supervisor::Supervisor;
    ///
    /// struct Greeter(String);
    ///
    /// impl Actor for Greeter {
    ///     type Msg = Reply<String>;
    ///     type Error = Failure;
    ///     async fn handle(&mut self, reply: Reply<String>, _cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         reply.send(format!("hello {}", self.0));
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let kind = Kind::of_actors("greeters", |name: String, _init| async { Ok(Greeter(name)) });
    /// let (greeters, child) = kind.child();
    /// let tree = Supervisor::one_for_one("app").child(child).start(&System::new("demo")).await?;
    /// let greeting = greeters.ask(&"alice".to_string(), |reply| reply).await?;
    /// assert_eq!(greeting, "hello alice");
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    pub fn of_actors<F, Fut>(name: impl Into<Arc<str>>, factory: F) -> Self
    where
        F: Fn(K, Init<A::Msg>) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let make = move |key: K, _: Token, init: Init<A::Msg>| -> Making<A> {
            Box::pin(factory(key, init))
        };
        Self::made_by(name, Arc::new(make), true)
    }

    /// How many bytes an actor holds on the heap, for figures and for [`memory_max`](Self::memory_max): `|cart| cart.state().len() * 32` for a persistent one. Read after each
    /// message, so it has to be quick. Without it each counts with some hundred bytes, whatever it holds.
    pub fn memory_of(self, memory_of: fn(&A) -> usize) -> Self {
        self.adjusted(move |entity| entity.memory_of = Some(memory_of))
    }

    pub(crate) fn made_by(
        name: impl Into<Arc<str>>,
        make: Make<K, A>,
        timers_keep_awake: bool,
    ) -> Self {
        Self::new(name, move |_| WholeActor {
            make: make.clone(),
            timers_keep_awake,
            memory_of: None,
            running: None,
        })
    }
}

impl<K: Key, A: Actor> Entity for WholeActor<K, A> {
    type Key = K;
    type Msg = A::Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let (make, key, token) = (self.make.clone(), cx.key().clone(), cx.token());
        let (phase, mut news) = watch::channel(Phase::Starting);
        let keeper = Arc::new(Keeper {
            host: OnceLock::new(),
            system: cx.system().clone(),
            failures: Mutex::default(),
            is_stopping: AtomicBool::new(false),
            phase,
        });
        let activity = Arc::new(Activity::default());
        let (shared, memory_of) = (activity.clone(), self.memory_of);
        let factory = move |init| {
            let (making, activity) = (make(key.clone(), token, init), shared.clone());
            async move {
                making.await.map(|actor| {
                    Some(Watched {
                        actor,
                        activity,
                        memory_of,
                    })
                })
            }
        };
        let spec = HostSpec::new(cx.path());
        let (actor, host) = cx
            .system()
            .host::<Watched<A>, _, _>(spec, factory, keeper.clone())?;
        drop(keeper.host.set(host.clone()));
        let running = self.running.insert(Running {
            actor,
            host,
            keeper,
            activity,
            news: news.clone(),
        });
        running.host.start();
        let phase = news
            .wait_for(|phase| !matches!(phase, Phase::Starting))
            .await;
        match phase.map(|phase| phase.clone()) {
            Ok(Phase::Over(reason)) => Err(failure_of(reason)),
            _ => Ok(()),
        }
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let running = self.running.as_ref().expect("it has started");
        // The receipt is told when the actor has handled it.
        let (actor, travelling) = (&running.actor, mem::take(&mut cx.travelling));
        let can_move = cx.entities.inner.elsewhere.is_some();
        // It is weighed when this returns.
        let told = if can_move || self.memory_of.is_some() {
            running.activity.tell_and_wait(actor, msg, travelling).await
        } else if let Some(context) = travelling.into_context() {
            actor.tell_with(msg, context).await
        } else {
            actor.tell(msg).await
        };
        match told {
            Ok(()) => Ok(()),
            Err(TellError::Full(_) | TellError::TooHeavy(_)) => {
                Err(Failure::msg("the actor has no room for the message"))
            }
            Err(TellError::Stopped(_) | TellError::Gone(_)) => {
                let reason = running.news.borrow().clone();
                Err(match reason {
                    Phase::Over(reason) => Failure::permanent(format!("given up: {reason}")),
                    _ => Failure::msg("the actor has ended"),
                })
            }
        }
    }

    async fn stopped(&mut self, _reason: &EndReason, _cx: &mut EntityContext<Self>) {
        let Some(mut running) = self.running.take() else {
            return;
        };
        running.keeper.is_stopping.store(true, Ordering::SeqCst);
        // What it has accepted is handled first.
        running.host.stop(true);
        let is_over = |phase: &Phase| matches!(phase, Phase::Over(_));
        // An error says that nobody is left who could be running.
        let _ = running.news.wait_for(is_over).await;
    }

    fn is_busy_by_itself(&self) -> bool {
        let running = self.running.as_ref();
        running.is_some_and(|running| {
            running.activity.is_busy() || self.timers_keep_awake && running.host.has_timers()
        })
    }

    /// With about what its task, its address and its mailbox take.
    fn memory(&self) -> usize {
        let held = self
            .running
            .as_ref()
            .map(|running| running.activity.memory());
        (700 + size_of::<A>()).saturating_add(held.unwrap_or(0))
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

/// An actor that was started. It ends when this is dropped.
struct Running<M> {
    actor: ActorRef<M>,
    host: HostHandle,
    keeper: Arc<Keeper>,
    activity: Arc<Activity>,
    news: watch::Receiver<Phase>,
}

impl<M> Drop for Running<M> {
    fn drop(&mut self) {
        if !matches!(*self.news.borrow(), Phase::Over(_)) {
            self.host.kill();
        }
        self.host.mark(AddressState::Stopped);
        self.host.retire();
    }
}

#[derive(Clone, Debug)]
enum Phase {
    Starting,
    Running,
    Over(ExitReason),
}

/// Starts the actor anew when it has crashed.
struct Keeper {
    host: OnceLock<HostHandle>,
    system: System,
    failures: Mutex<Failures>,
    /// It is not started anew any more.
    is_stopping: AtomicBool,
    phase: watch::Sender<Phase>,
}

impl Observer for Keeper {
    fn on_life(&self, event: Life) {
        let is_first = matches!(*self.phase.borrow(), Phase::Starting);
        match event {
            Life::Started { .. } => {
                self.failures.locked().has_started();
                self.phase.send_replace(Phase::Running);
            }
            // The entity tries again.
            Life::StartFailed { reason, .. } if is_first => self.end(reason),
            Life::StartFailed { reason, .. } => self.start_anew(reason, true),
            Life::Exited { reason, .. } => match reason {
                ExitReason::Shutdown | ExitReason::Killed => self.end(reason),
                reason if self.is_stopping.load(Ordering::SeqCst) => self.end(reason),
                reason => self.start_anew(reason, false),
            },
            Life::Ignored { .. } => self.end(ExitReason::Normal),
            Life::Overran { .. } => {}
        }
    }
}

impl Keeper {
    fn end(&self, reason: ExitReason) {
        self.phase.send_replace(Phase::Over(reason));
    }

    fn start_anew(&self, reason: ExitReason, was_starting: bool) {
        let Some(host) = self.host.get() else {
            return;
        };
        let path = host.path();
        if reason.is_orderly() {
            host.mark(AddressState::Restarting);
            return host.start();
        }
        let is_permanent = matches!(&reason, ExitReason::Failed(failure) if failure.is_permanent());
        let now = Instant::now();
        let verdict = self
            .failures
            .locked()
            .note(now, LIMIT, was_starting, is_permanent);
        tracing::warn!(%path, %reason, follows = ?verdict, "the actor of an entity failed");
        match verdict {
            Recovery::StartAnew => {
                host.mark(AddressState::Restarting);
                host.start();
            }
            Recovery::TryAgainAfter(pause) => {
                host.mark(AddressState::Restarting);
                let host = host.clone();
                self.system.spawn_task(&Handle::current(), async move {
                    sleep(pause).await;
                    host.start();
                });
            }
            Recovery::Down(_) => {
                host.mark(AddressState::Stopped);
                self.end(reason);
            }
        }
    }
}

fn failure_of(reason: ExitReason) -> Failure {
    match reason {
        ExitReason::Failed(failure) => failure,
        reason => Failure::msg(reason.to_string()),
    }
}

impl<K: Key, A: Actor> fmt::Debug for WholeActor<K, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let actor = self.running.as_ref().map(|running| &running.actor);
        f.debug_struct("WholeActor").field("actor", &actor).finish()
    }
}
