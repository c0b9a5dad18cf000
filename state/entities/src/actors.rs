//! [`WholeActor`]: runs a full actor as an entity.
//!
//! The actor has its own address, task and mailbox. The entity starts it for the first message,
//! forwards messages to it, and stops it at passivation. The mailbox survives a crash of the actor.
//! If the actor crashes too often, the entity fails.
//!
//! If shards can move, the entity forwards one message at a time. The others stay in the entity's
//! queue, from which they can be handed off even if the actor hangs.

use std::fmt;
use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::sync::Arc;

use tokio::sync::watch;
use treewarden_base::lease::Token;
use treewarden_runtime::plumbing::guest::{self, Travelling};
use treewarden_runtime::plumbing::host::{HostHandle, HostSpec};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, DeadLetterReason, ExitReason, Failure, Init, TellError,
};

use crate::context::EntityContext;
use crate::cycle::as_entity;
use crate::entity::{EndReason, Entity};
use crate::host::{Control, HostMessage};
use crate::key::{self, Key};
use crate::kind::Kind;
use crate::restarter::{Phase, Restarter};
use crate::watched::{Activity, Watched};

/// An [`Entity`] that runs an [`Actor`]. See [`Kind::of_actors`].
pub struct WholeActor<K: Key, A: Actor> {
    make: Make<K, A>,
    /// This is `false` for a persistent actor, whose timers survive passivation.
    timers_keep_awake: bool,
    memory_of: Option<fn(&A) -> usize>,
    running: Option<Running<A::Msg>>,
}

pub(crate) type Making<A> = Pin<Box<dyn Future<Output = Result<A, <A as Actor>::Error>> + Send>>;

/// Creates an incarnation under the fencing token of its shard.
pub(crate) type Make<K, A> =
    Arc<dyn Fn(K, Token, Init<<A as Actor>::Msg>) -> Making<A> + Send + Sync>;

impl<K: Key, A: Actor> Kind<WholeActor<K, A>> {
    /// Creates an entity type whose entities are ordinary actors. `factory` creates an incarnation.
    ///
    /// Use this for existing actors, and for entities that need their own reference, monitors,
    /// streams or tasks. An active entity of this type uses as much memory as an actor, which is
    /// several hundred bytes more than a plain entity.
    ///
    /// The entity is not passivated while its actor is in a handler, has a timer or has stashed
    /// messages. If the actor stops itself, the entity stays passivated until its next message.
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

    /// Sets the function that returns the heap memory of an actor, in bytes.
    ///
    /// The result counts in the metrics and for [`memory_max`](Self::memory_max). For a persistent
    /// actor, it could be `|cart| cart.state().len() * 32`. The function runs after each message,
    /// so it must be fast. Without it, each actor counts as several hundred bytes.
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

    const FORWARDS: bool = true;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let (make, key, token) = (self.make.clone(), cx.key().clone(), cx.token());
        let hash = key::hash(&key);
        let activity = Arc::new(Activity::new(cx.entities.guest(hash)));
        let (entities, stopped) = (cx.entities.clone(), key.clone());
        let on_self_stop = move || {
            if let Some(host) = entities.inner.shared_host(hash).host.get() {
                // If the mailbox is full, the entity is passivated when it has been idle.
                let _ = host.try_tell(HostMessage::control(Control::ActorStopped(
                    hash,
                    stopped.clone(),
                )));
            }
        };
        let restarter = Restarter::new(cx.system().clone(), activity.clone(), on_self_stop);
        let restarter = Arc::new(restarter);
        let (shared, memory_of) = (activity.clone(), self.memory_of);
        let factory = move |init| {
            let (mut making, activity) = (make(key.clone(), token, init), shared.clone());
            async move {
                let actor = as_entity(activity.entity(), making.as_mut()).await?;
                Ok(Some(Watched {
                    actor,
                    activity,
                    memory_of,
                }))
            }
        };
        let spec = HostSpec::new(cx.path());
        let (actor, host) =
            cx.system()
                .host::<Watched<A>, _, _>(spec, factory, restarter.clone())?;
        drop(restarter.host.set(host.clone()));
        let running = self.running.insert(Running {
            actor,
            host,
            phase: restarter.phase.subscribe(),
            restarter,
            activity,
        });
        running.host.start();
        let phase = running
            .phase
            .wait_for(|phase| !matches!(phase, Phase::Starting))
            .await;
        match phase.map(|phase| phase.clone()) {
            Ok(Phase::Over(ExitReason::Normal)) => cx.stop(),
            Ok(Phase::Over(reason)) => return Err(failure_of(reason)),
            _ if running.activity.stopped_at_start() => cx.stop(),
            _ => {}
        }
        Ok(())
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        let running = self.running.as_ref().expect("it has started");
        // The receipt moves with the message, and reports when the actor has handled it.
        let (actor, travelling) = (&running.actor, mem::take(&mut cx.travelling));
        let can_move = cx.entities.inner.remote.is_some();
        let queued = || running.restarter.message_queued();
        // The host reads the memory use when this returns.
        let told = if can_move || self.memory_of.is_some() {
            let activity = &running.activity;
            activity.tell_and_wait(actor, msg, travelling, queued).await
        } else {
            let told = match travelling.into_context() {
                Some(context) => actor.tell_with(msg, context).await,
                None => actor.tell(msg).await,
            };
            told.map(|()| queued())
        };
        match told {
            Ok(()) => {
                // The host ignores the actor's notice while this handler is waiting.
                if running.restarter.is_dormant() {
                    cx.stop();
                }
                Ok(())
            }
            Err(TellError::Full(_) | TellError::TooHeavy(_)) => Err(Failure::msg(
                "the mailbox of the actor rejected the message",
            )),
            Err(TellError::Stopped(msg) | TellError::Gone(msg)) => {
                let phase = running.phase.borrow().clone();
                match phase {
                    Phase::Over(ExitReason::Normal) => {
                        let (path, reason) = (|| cx.path(), DeadLetterReason::Stopped);
                        guest::discard(cx.system(), path, msg, Travelling::default(), reason);
                        cx.stop();
                        Ok(())
                    }
                    Phase::Over(reason) => Err(Failure::permanent(format!(
                        "the actor is not restarted any more: {reason}"
                    ))),
                    _ => Err(Failure::msg("the actor has stopped")),
                }
            }
        }
    }

    async fn stopped(&mut self, _reason: &EndReason, _cx: &mut EntityContext<Self>) {
        let Some(mut running) = self.running.take() else {
            return;
        };
        running.restarter.stop_restarting();
        // The actor handles the messages in its mailbox first.
        running.host.stop(true);
        let has_ended = |phase: &Phase| matches!(phase, Phase::Dormant | Phase::Over(_));
        // This cannot fail, because `running` holds the sender.
        let _ = running.phase.wait_for(has_ended).await;
    }

    fn has_stopped(&self) -> bool {
        let running = self.running.as_ref();
        running.is_some_and(|running| running.restarter.has_stopped())
    }

    fn is_busy_by_itself(&self) -> bool {
        let running = self.running.as_ref();
        running.is_some_and(|running| {
            running.activity.is_busy() || self.timers_keep_awake && running.host.has_timers()
        })
    }

    /// Includes an estimate for the task, the address and the mailbox.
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

/// A started actor. Dropping this value kills it.
struct Running<M> {
    actor: ActorRef<M>,
    host: HostHandle,
    restarter: Arc<Restarter>,
    activity: Arc<Activity>,
    phase: watch::Receiver<Phase>,
}

impl<M> Drop for Running<M> {
    fn drop(&mut self) {
        self.restarter.stop_restarting();
        // This also cancels a pending restart.
        let phase = self
            .restarter
            .phase
            .send_replace(Phase::Over(ExitReason::Killed));
        if !matches!(phase, Phase::Dormant | Phase::Over(_)) {
            self.host.kill();
        }
        self.host.mark(AddressState::Stopped);
        self.host.retire();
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
