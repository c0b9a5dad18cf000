//! [`Running`]: the actor of an entity, with its own address, task and mailbox.
//!
//! The entity forwards messages to the actor, and stops it at passivation. The mailbox survives a
//! crash of the actor. If the actor crashes too often, the entity fails.
//!
//! If shards can move, the entity forwards one message at a time. The others stay in the entity's
//! queue, from which they can be handed off even if the actor hangs.

use std::mem;
use std::sync::Arc;

use tokio::sync::watch;
use treewarden_runtime::plumbing::guest::{self, DetachedAddress, Travelling};
use treewarden_runtime::plumbing::host::HostHandle;
use treewarden_runtime::{
    Actor, ActorRef, AddressState, DeadLetterReason, ExitReason, Failure, TellError,
};

use crate::actors::{Recipe, WholeActor};
use crate::context::EntityContext;
use crate::cycle::as_entity;
use crate::failures::{Failures, Recovery, is_outage};
use crate::host::{Control, HostMessage};
use crate::key::{self, Key};
use crate::light::Driver;
use crate::restarter::{Phase, Restarter};
use crate::watched::{Activity, Watched};

/// An actor that has a task. Dropping this value kills it.
pub(crate) struct Running<M> {
    pub(crate) actor: ActorRef<M>,
    pub(crate) host: HostHandle,
    pub(crate) restarter: Arc<Restarter>,
    pub(crate) activity: Arc<Activity>,
    phase: watch::Receiver<Phase>,
}

/// The state in which an actor moves from its host to a task.
pub(crate) enum Resumed<A> {
    /// The incarnation continues.
    Running {
        actor: A,
        /// Whether the incarnation has received a message.
        has_received: bool,
        heap_bytes: usize,
    },
    /// The incarnation has failed, and the restarter applies this decision.
    Failed(ExitReason, Recovery),
}

impl<M: Send + 'static> Running<M> {
    /// Starts the first incarnation, and waits for the result.
    pub(crate) async fn start<K: Key, A: Actor<Msg = M>>(
        recipe: &Arc<Recipe<K, A>>,
        cx: &mut EntityContext<WholeActor<K, A>>,
    ) -> Result<Self, Failure> {
        let id = DetachedAddress::<M>::new_id(cx.system());
        let address = DetachedAddress::new(cx.system(), id, cx.path());
        let mut running = Self::new(&address, Phase::Starting, Failures::default(), cx);
        running.spawn(recipe, None, address, None, cx);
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
        Ok(running)
    }

    /// Gives a task to an actor that has run in its host so far.
    pub(crate) fn resume<K: Key, A: Actor<Msg = M>>(
        recipe: &Arc<Recipe<K, A>>,
        address: DetachedAddress<M>,
        resumed: Resumed<A>,
        failures: Failures,
        cx: &EntityContext<WholeActor<K, A>>,
    ) -> Self {
        let running = Self::new(&address, Phase::Running, failures, cx);
        let driver = Some(recipe.driver());
        match resumed {
            Resumed::Running {
                actor,
                has_received,
                heap_bytes,
            } => {
                let has_stash = address.context::<A>(Travelling::default()).stashed() > 0;
                running.activity.resume(has_received, has_stash, heap_bytes);
                running.spawn(recipe, driver, address, Some(actor), cx);
            }
            Resumed::Failed(reason, recovery) => {
                running.spawn(recipe, driver, address, None, cx);
                running.restarter.recover(reason, recovery);
            }
        }
        running
    }

    /// Creates the handles and the restarter of an address that has no task yet. `failures` holds
    /// the failures that the actor has had in its host, so that they count toward the same limit.
    fn new<K: Key, A: Actor<Msg = M>>(
        address: &DetachedAddress<M>,
        phase: Phase,
        failures: Failures,
        cx: &EntityContext<WholeActor<K, A>>,
    ) -> Self {
        let entities = cx.entities.clone();
        let key = cx.key.clone();
        let hash = key::hash(&cx.key);
        let activity = Arc::new(Activity::new(entities.guest(hash)));

        // When the actor stops itself, the host is notified so that it can passivate the entity.
        let on_self_stop = move || {
            if let Some(host) = entities.inner.shared_host(hash).host.get() {
                let stopped = Control::ActorStopped(hash, key.clone());
                // If the mailbox is full, the entity is passivated when it has been idle.
                let _ = host.try_tell(HostMessage::control(stopped));
            }
        };

        let system = cx.system().clone();
        let host = address.handle();
        let restarter = Restarter::new(
            system,
            host,
            activity.clone(),
            phase,
            failures,
            on_self_stop,
        );

        Self {
            actor: address.reference(),
            host: address.handle(),
            phase: restarter.phase.subscribe(),
            restarter: Arc::new(restarter),
            activity,
        }
    }

    /// Gives the address its task. `actor` is an incarnation that continues there. With `None`, the
    /// task creates no incarnation until it is told to start one.
    fn spawn<K: Key, A: Actor<Msg = M>>(
        &self,
        recipe: &Arc<Recipe<K, A>>,
        driver: Option<&'static dyn Driver<A>>,
        address: DetachedAddress<M>,
        actor: Option<A>,
        cx: &EntityContext<WholeActor<K, A>>,
    ) {
        let activity = self.activity.clone();
        let memory_of = recipe.memory_of;
        let running = actor.map(|actor| Watched {
            actor,
            activity: activity.clone(),
            memory_of,
            driver,
        });
        if let Some(running) = &running {
            running.note_timers(self.actor.id());
        }

        let recipe = recipe.clone();
        let key = cx.key.clone();
        let token = cx.token;
        let factory = move |init| {
            let mut making = (recipe.make)(key.clone(), token, init);
            let activity = activity.clone();
            async move {
                // The factory runs as the entity, so that its asks take part in the detection of
                // deadlocks.
                let actor = as_entity(activity.entity(), making.as_mut()).await?;
                Ok(Some(Watched {
                    actor,
                    activity,
                    memory_of,
                    driver,
                }))
            }
        };

        address.spawn(running, factory, self.restarter.clone());
    }

    /// Forwards a message. With `reports_memory`, this waits for the handler.
    ///
    /// It also waits if shards can move, so that further messages stay in the queue of the entity,
    /// from which they can be handed off. An error is a failure of the entity.
    pub(crate) async fn forward<K: Key, A: Actor<Msg = M>>(
        &self,
        msg: M,
        reports_memory: bool,
        cx: &mut EntityContext<WholeActor<K, A>>,
    ) -> Result<(), Failure> {
        // The receipt moves with the message, and reports when the actor has handled it.
        let actor = &self.actor;
        let travelling = mem::take(&mut cx.travelling);
        let is_request = travelling.is_request;
        let can_move = cx.entities.inner.remote.is_some();

        // An actor that has stopped itself is dormant. This restarts it, and must be called after
        // the message is in the mailbox.
        let queued = || self.restarter.message_queued();

        // The host reads the memory use when this returns.
        let told = if can_move || reports_memory {
            let activity = &self.activity;
            activity.tell_and_wait(actor, msg, travelling, queued).await
        } else {
            let told = guest::pass_on(actor, msg, travelling.into_context(), is_request).await;
            told.map(|()| queued())
        };

        match told {
            Ok(()) => {
                // The host ignores the actor's notice while this handler is waiting.
                if self.restarter.is_dormant() {
                    cx.stop();
                }
                Ok(())
            }
            Err(TellError::Full(_) | TellError::TooHeavy(_)) => Err(Failure::msg(
                "the mailbox of the actor rejected the message",
            )),
            Err(TellError::Stopped(msg) | TellError::Gone(msg)) => {
                let mut travelling = Travelling::default();
                travelling.is_request = is_request;
                let reason = DeadLetterReason::Stopped;
                guest::discard(cx.system(), || cx.path(), msg, travelling, reason);

                let phase = self.phase.borrow().clone();
                match phase {
                    // An orderly end is not a failure. The entity stops too, and its next message
                    // activates it again.
                    Phase::Over(ExitReason::Normal) => {
                        cx.stop();
                        Ok(())
                    }
                    // The host must get the original error to recognize the outage, which does not
                    // count toward the entity's failure limit.
                    Phase::Over(reason) if is_outage(&reason) => Err(failure_of(reason)),
                    Phase::Over(reason) => Err(Failure::permanent(format!(
                        "the actor is not restarted any more: {reason}"
                    ))),
                    _ => Err(Failure::msg("the actor has stopped")),
                }
            }
        }
    }

    /// Stops the actor after it has handled the messages in its mailbox.
    pub(crate) async fn stop(&mut self) {
        self.restarter.stop_restarting();
        self.host.stop(true);
        let has_ended = |phase: &Phase| matches!(phase, Phase::Dormant | Phase::Over(_));
        // This cannot fail, because the restarter holds the sender.
        let _ = self.phase.wait_for(has_ended).await;
    }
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

pub(crate) fn failure_of(reason: ExitReason) -> Failure {
    match reason {
        ExitReason::Failed(failure) => failure,
        reason => Failure::msg(reason.to_string()),
    }
}
