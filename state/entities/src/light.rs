//! Runs a persistent actor directly in its host, without a task or a mailbox.
//!
//! The factory and the handlers get a [`DetachedAddress`] if they need an address. When they have
//! returned and the address is unused, it is dropped. Otherwise the incarnation moves to a
//! [task](crate::running), and stays there until the entity is passivated.
//!
//! A failed incarnation is restarted in place, under the same limit as an actor with a task. If the
//! restart has to wait or is not allowed, the address gets a task and its restarter takes over.
//! A storage outage is not a crash: the entity is passivated, and its next message activates it.

use std::future::{Future, poll_fn};
use std::mem;
use std::pin::pin;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::task::Poll;

use futures_util::future::BoxFuture;
use treewarden_runtime::plumbing::guest::{self, DetachedAddress, Guest, Travelling};
use treewarden_runtime::{
    Actor, ActorId, Context, DeadLetterReason, ExitReason, Failure, FailureHandle,
};

use crate::actors::{Recipe, Stage, WholeActor};
use crate::contain;
use crate::context::{Background, EntityContext};
use crate::cycle::as_entity;
use crate::failures::{Failures, Recovery, is_outage};
use crate::handle::Entities;
use crate::key::Key;
use crate::restarter::{self, Cause};
use crate::running::{Resumed, Running, failure_of};
use crate::ticket::Ticket;

/// The operations of an actor that can run without a task.
///
/// [`WholeActor`] is generic over all actors, so it reaches those of a persistent actor through
/// this trait.
pub(crate) trait Driver<A: Actor>: Sync {
    /// Replaces [`Actor::started`].
    fn start<'a>(&self, actor: &'a mut A, services: Services<'a, A>) -> Work<'a>;

    /// Replaces [`Actor::handle`].
    fn handle<'a>(&self, actor: &'a mut A, msg: A::Msg, services: Services<'a, A>) -> Work<'a>;

    /// Replaces [`Actor::stopped`].
    fn stop<'a>(&self, actor: &'a mut A) -> BoxFuture<'a, ()>;

    /// Frees the memory of finished background work, or returns the failure of that work.
    fn check(&self, actor: &mut A) -> Result<(), Failure>;

    /// Returns whether the actor's state comes from a store that was reopened or rolled back.
    fn is_outdated(&self, actor: &A) -> bool;

    /// Returns whether the actor's store accepts no more writes.
    fn has_store_failed(&self, actor: &A) -> bool;

    /// Returns whether the actor has stored nothing.
    fn has_no_data(&self, _actor: &A) -> bool {
        false
    }

    /// Returns whether the actor with this ID waits for a durable timer that only it can fire.
    fn has_durable_timers(&self, _actor: &A, _id: ActorId) -> bool {
        false
    }

    /// Returns whether crashes count toward a limit. If not, a crash only passivates the entity, so
    /// that bad messages cannot take it away from other senders.
    fn limits_crashes(&self) -> bool {
        true
    }

    /// Prepares the actor to continue in a task, where it has to report such failures itself.
    fn report_to(&self, actor: &mut A, incarnation: FailureHandle<A::Msg>);
}

pub(crate) type Work<'a> = BoxFuture<'a, Result<(), Failure>>;

/// An incarnation without a task.
pub(crate) struct Light<A> {
    /// The mutex is never locked. It only makes the entity `Sync`.
    actor: Mutex<A>,
    lineage: Lineage,
    /// The heap memory that the actor reported, in bytes.
    heap_bytes: usize,
}

impl<A> Light<A> {
    pub(crate) fn actor(&mut self) -> &mut A {
        self.actor.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    /// Includes an estimate for the entries in the host's tables and for the journal's name.
    pub(crate) fn memory(&self) -> usize {
        (200 + size_of::<Self>()).saturating_add(self.heap_bytes)
    }

    fn into_parts(self) -> (A, Lineage) {
        let actor = self.actor.into_inner();
        (actor.unwrap_or_else(PoisonError::into_inner), self.lineage)
    }
}

/// What the address of the actor would remember across incarnations.
struct Lineage {
    id: ActorId,
    restarts: Option<Box<Restarts>>,
}

#[derive(Default)]
struct Restarts {
    count: u32,
    last_exit: Option<ExitReason>,
    failures: Failures,
}

impl Lineage {
    /// Creates an address for the current incarnation.
    fn address<K: Key, M: Send>(&self, entities: &Entities<K, M>, key: &K) -> DetachedAddress<M> {
        let address = DetachedAddress::new(entities.host_system(), self.id, entities.path_of(key));
        match &self.restarts {
            None => address.begin(1, None),
            Some(restarts) => {
                address.begin(restarts.count.saturating_add(1), restarts.last_exit.clone());
            }
        }
        address
    }

    fn restarts(&mut self) -> &mut Restarts {
        self.restarts.get_or_insert_default()
    }

    fn into_failures(self) -> Failures {
        let failures = self.restarts.map(|restarts| restarts.failures);
        failures.unwrap_or_default()
    }
}

/// What the entity provides to its actor during one handler.
pub(crate) struct Services<'a, A: Actor> {
    address: &'a OnceLock<DetachedAddress<A::Msg>>,
    new_address: &'a (dyn Fn() -> DetachedAddress<A::Msg> + Sync),
    /// The context of the message, until `context` has it.
    travelling: Travelling,
    context: Option<Context<A>>,
    background: &'a mut Option<Background>,
}

impl<A: Actor> Services<'_, A> {
    /// Returns the actor context, and creates its address if necessary.
    pub(crate) fn context(&mut self) -> &mut Context<A> {
        self.context.get_or_insert_with(|| {
            let address = self.address.get_or_init(self.new_address);
            address.enter();
            address.context(mem::take(&mut self.travelling))
        })
    }

    pub(crate) fn take_message(&mut self) -> Travelling {
        match &mut self.context {
            Some(context) => Travelling::take(context),
            None => mem::take(&mut self.travelling),
        }
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.address.get().is_some_and(DetachedAddress::is_stopping)
    }

    /// Makes the host run `work` after this handler. A handler can do this once.
    pub(crate) fn run_in_background(&mut self, work: Background) {
        *self.background = Some(work);
    }
}

impl<K: Key, A: Actor> WholeActor<K, A> {
    /// Creates and starts the first incarnation.
    pub(crate) async fn start_light(
        &mut self,
        cx: &mut EntityContext<Self>,
    ) -> Result<(), Failure> {
        let lineage = Lineage {
            id: DetachedAddress::<A::Msg>::new_id(cx.system()),
            restarts: None,
        };
        let (address, started) = incarnate(&self.recipe, &lineage, cx).await;
        match started {
            Ok(started) => {
                if address.is_stopping() {
                    cx.stop();
                }
                self.keep(started, lineage, address, cx);
                Ok(())
            }
            Err(reason) => {
                address.exited(reason.clone());
                Err(failure_of(reason))
            }
        }
    }

    /// Handles a message in the host. The actor's failure is not a failure of the entity.
    pub(crate) async fn handle_light(&mut self, msg: A::Msg, cx: &mut EntityContext<Self>) {
        let Stage::Light(light) = &mut self.stage else {
            unreachable!("the caller has checked the stage");
        };

        let travelling = mem::take(&mut cx.travelling);
        // A reminder carries a ticket. `Ticket::start` claims it, unless the delivery was
        // withdrawn.
        let ticket = Ticket::of(travelling.get());
        if ticket.as_ref().is_some_and(|ticket| !ticket.start()) {
            let reason = DeadLetterReason::Stale;
            return guest::discard(cx.system(), || cx.path(), msg, travelling, reason);
        }

        // The address is created only if the handler asks for its context.
        let recipe = &*self.recipe;
        let address = OnceLock::new();
        let handled = {
            let guest_number = guest::current();
            let guest = Guest::new(guest_number, &travelling);
            let lineage = &light.lineage;
            let entities = &cx.entities;
            let key = &cx.key;
            let new_address = || {
                let address = lineage.address(entities, key);
                address.started();
                address
            };
            let services = Services {
                address: &address,
                new_address: &new_address,
                travelling,
                context: None,
                background: &mut cx.background,
            };

            let actor = light.actor.get_mut();
            let actor = actor.unwrap_or_else(PoisonError::into_inner);
            let handling = async move {
                recipe.driver().handle(actor, msg, services).await?;
                Ok(recipe.heap_bytes(actor))
            };
            supervise(guest_number, guest, &address, handling).await
        };

        // An address that is still in use needs a task to serve its mailbox. A stop request also
        // counts as a use, and the task then obeys it.
        let address = address.into_inner().and_then(if_used);
        let (reason, cause) = match handled {
            Ok(heap_bytes) => {
                light.heap_bytes = heap_bytes;
                match (recipe.driver().check(light.actor()), address) {
                    (Ok(()), None) => return,
                    // If a write has failed, the actor fails in its task. `true` means that the
                    // incarnation has received a message.
                    (_, Some(address)) => return self.move_to_task(address, true, cx),
                    (Err(failure), None) => return Box::pin(self.fail_light(failure, cx)).await,
                }
            }
            // A reminder has its own limit on attempts, so its failure does not count toward the
            // actor's restart limit.
            Err(reason) if ticket.is_some() => (reason, Cause::Reminder),
            Err(reason) => (reason, Cause::Handler),
        };

        // The box keeps the state of a restart out of the future of every message.
        Box::pin(self.restart(reason, cause, address, cx)).await;
    }

    /// Restarts the actor after its background work has failed.
    pub(crate) async fn fail_light(&mut self, failure: Failure, cx: &mut EntityContext<Self>) {
        let reason = ExitReason::Failed(failure);
        self.restart(reason, Cause::Handler, None, cx).await;
    }

    /// Ends the current incarnation and replaces it. `address` is its address, if that was used.
    ///
    /// The entity ends up passivated, restarted in its host, or with a task whose restarter
    /// continues the recovery.
    async fn restart(
        &mut self,
        mut reason: ExitReason,
        cause: Cause,
        mut address: Option<DetachedAddress<A::Msg>>,
        cx: &mut EntityContext<Self>,
    ) {
        let (mut actor, mut lineage) = self.take_light().into_parts();
        let mut is_storage_error = is_outage(&reason);
        // The stop hook runs only after an error. After a panic or a kill, the handler was
        // interrupted, and the actor is only dropped.
        if matches!(reason, ExitReason::Failed(_)) {
            is_storage_error |= self.recipe.driver().has_store_failed(&actor);
            self.recipe.driver().stop(&mut actor).await;
        }
        let path = cx.path();
        contain::drop_value(&|| path.clone(), actor);

        // If the address is unused, nothing has to outlive this incarnation, and the next message
        // can activate the entity again.
        if is_storage_error && address.is_none() {
            tracing::debug!(%path, %reason, "passivating an entity after a storage error");
            return cx.stop();
        }

        // Without a limit, a crash only passivates the entity, so that bad messages cannot make it
        // unavailable to other senders.
        if !self.recipe.driver().limits_crashes() && address.is_none() {
            restarter::log_failure(&path, &reason, Recovery::Restart);
            return cx.stop();
        }

        let restarts = lineage.restarts();
        let mut recovery = restarter::decide(&mut restarts.failures, &reason, cause);
        restarter::log_failure(&path, &reason, recovery);

        // Only one restart is tried in place. If it fails, the task below continues with its
        // address.
        if address.is_none() && recovery == Recovery::Restart {
            restarts.count = restarts.count.saturating_add(1);
            restarts.last_exit = Some(reason);
            let (next, started) = incarnate(&self.recipe, &lineage, cx).await;
            reason = match started {
                Ok(started) => return self.keep(started, lineage, next, cx),
                Err(reason) => reason,
            };
            recovery = restarter::decide(&mut lineage.restarts().failures, &reason, Cause::Start);
            restarter::log_failure(&path, &reason, recovery);
            address = Some(next);
        }

        // The restart has to wait, is not allowed, or has to keep an address. A task takes over.
        let address = address.unwrap_or_else(|| lineage.address(&cx.entities, &cx.key));
        address.exited(reason.clone());
        let resumed = Resumed::Failed(reason, recovery);
        let running = Running::resume(&self.recipe, address, resumed, lineage.into_failures(), cx);
        self.stage = Stage::Running(Box::new(running));
    }

    /// Keeps an incarnation that has started, in a task if it has used its address.
    fn keep(
        &mut self,
        (actor, heap_bytes): (A, usize),
        lineage: Lineage,
        address: DetachedAddress<A::Msg>,
        cx: &EntityContext<Self>,
    ) {
        self.stage = Stage::Light(Box::new(Light {
            actor: Mutex::new(actor),
            lineage,
            heap_bytes,
        }));
        if let Some(address) = if_used(address) {
            address.started();
            self.move_to_task(address, false, cx);
        }
    }

    #[cold]
    fn move_to_task(
        &mut self,
        address: DetachedAddress<A::Msg>,
        has_received: bool,
        cx: &EntityContext<Self>,
    ) {
        let light = self.take_light();
        let heap_bytes = light.heap_bytes;
        let (mut actor, lineage) = light.into_parts();
        let incarnation = address.init().failure_handle();
        self.recipe.driver().report_to(&mut actor, incarnation);
        let resumed = Resumed::Running {
            actor,
            has_received,
            heap_bytes,
        };
        let running = Running::resume(&self.recipe, address, resumed, lineage.into_failures(), cx);
        self.stage = Stage::Running(Box::new(running));
    }

    fn take_light(&mut self) -> Light<A> {
        match mem::replace(&mut self.stage, Stage::Stopped) {
            Stage::Light(light) => *light,
            _ => unreachable!("the caller has checked the stage"),
        }
    }
}

fn if_used<M: Send>(mut address: DetachedAddress<M>) -> Option<DetachedAddress<M>> {
    address.is_used().then_some(address)
}

/// Creates and starts an incarnation. Returns its address, and the actor with its heap memory.
///
/// The address is returned even if the start fails, because the factory may have shared it.
async fn incarnate<K: Key, A: Actor>(
    recipe: &Recipe<K, A>,
    lineage: &Lineage,
    cx: &mut EntityContext<WholeActor<K, A>>,
) -> (DetachedAddress<A::Msg>, Result<(A, usize), ExitReason>) {
    let entities = &cx.entities;
    let key = &cx.key;
    let token = cx.token;
    let new_address = || lineage.address(entities, key);
    // The factory needs an `Init`, so the address is created at once. It is in a `OnceLock` because
    // `Services` and `supervise` also serve handlers, which create it on demand.
    let address = OnceLock::new();
    let init = address.get_or_init(new_address).init();
    let services = Services {
        address: &address,
        new_address: &new_address,
        travelling: Travelling::default(),
        context: None,
        background: &mut cx.background,
    };

    // The factory is called inside the future, so that `supervise` also catches its panic.
    let starting = async move {
        let making = (recipe.make)(key.clone(), token, init);
        let mut actor = making.await.map_err(Into::into)?;
        recipe.driver().start(&mut actor, services).await?;
        let heap_bytes = recipe.heap_bytes(&actor);
        Ok((actor, heap_bytes))
    };

    let guest_number = guest::current();
    let guest = Guest::new(guest_number, &Travelling::default());
    let started = supervise(guest_number, guest, &address, starting).await;
    (address.into_inner().expect("it was set above"), started)
}

/// Runs the user's code as a run loop would: catches panics, obeys a kill, and makes the address
/// the current actor if there is one. `entity` is the guest number of the entity.
async fn supervise<M: Send, T>(
    entity: usize,
    guest: Guest,
    address: &OnceLock<DetachedAddress<M>>,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, ExitReason> {
    // The `Option` lets `guest` drop the pinned future in place, and catch a panic of a destructor.
    let mut work = pin!(Some(async move {
        let work = pin!(work);
        let mut work = pin!(as_entity(entity, work));
        poll_fn(|cx| {
            // A handler can create its address at any time, so each poll checks for one.
            if let Some(address) = address.get() {
                address.enter();
            }
            work.as_mut().poll(cx)
        })
        .await
    }));

    let is_killed = || address.get().is_some_and(DetachedAddress::is_killed);
    poll_fn(|cx| {
        if !is_killed() {
            // `Result::is_err` tells the guest whether the work has failed.
            match guest.poll(work.as_mut(), cx, Result::is_err) {
                Poll::Ready(Ok(result)) => return Poll::Ready(result.map_err(ExitReason::Failed)),
                Poll::Ready(Err(panic)) => return Poll::Ready(Err(ExitReason::Panicked(panic))),
                Poll::Pending => {}
            }

            // The second check finds a kill that came before the waker was registered.
            if let Some(address) = address.get() {
                address.register(cx.waker());
            }
            if !is_killed() {
                return Poll::Pending;
            }
        }

        guest.cut_off(work.as_mut());
        Poll::Ready(Err(ExitReason::Killed))
    })
    .await
}
