//! [`AnyPersistent`]: a persistent actor whose type is erased.
//!
//! Hosts, mailboxes and sharding are generic over their actor. With this type they are compiled
//! once for a message type, and each actor type adds only its handlers and its recovery.

pub(crate) mod intercept;

use std::fmt;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use tokio::runtime::Handle;
use treewarden_base::lease::Token;
use treewarden_persistence::actor::{EventSourced, Host, Persistent, Release};
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{Actor, Context, ExitReason, Failure, FailureHandle};

use crate::actors::{Making, WholeActor};
use crate::durable::{journal_name, start_failure};
use crate::key::ShardId;
use crate::kind::Kind;
use crate::light::{Driver, Services, Work};

/// The assumed ratio of the memory of a value to its encoded size.
const DECODED_FACTOR: usize = 2;
/// An allowance for the copies of an entity's key, the handle and the index entry of its journal,
/// and the spare capacity of the tables that have them.
const OVERHEAD_BYTES: usize = 750;

/// Any persistent actor with the message type `M`.
pub struct AnyPersistent<M>(Box<dyn Erased<M>>);

impl<M: Send + 'static> AnyPersistent<M> {
    /// Erases the type of an actor. Its handlers must not call `Effects::context`, which panics.
    pub fn new<A: EventSourced<Msg = M>>(actor: Persistent<A>) -> Self {
        Self(Box::new(actor))
    }

    /// Like [`Kind::persistent_in`], but it records no sample key to check the key type. That key
    /// would stay on disk after its entity was deleted.
    pub fn kind(
        name: &'static str,
        stores: impl Fn(ShardId, Token) -> BoxFuture<'static, Result<Store, Failure>>
        + Send
        + Sync
        + 'static,
        factory: impl Fn(String, Journal) -> Result<Self, Failure> + Send + Sync + 'static,
    ) -> Kind<WholeActor<String, Self>> {
        let factory = Arc::new(factory);
        let make = move |key: String, token, _| -> Making<Self> {
            let opening = stores(ShardId::of(&key), token);
            let factory = factory.clone();
            Box::pin(async move {
                let journal = journal_name(name, &key)?;
                factory(key, opening.await?.journal(journal))
            })
        };
        Kind::made_by(name, Arc::new(make), Some(&InHost))
            .memory_of(|actor| actor.0.memory())
            .with_journals()
    }
}

/// The methods of [`Persistent`].
trait Erased<M>: Send {
    fn start<'a>(&'a mut self, host: &'a mut dyn AnyHost) -> Work<'a>;
    fn start_unreadable(&mut self, failure: Failure) -> Work<'_>;
    fn handle<'a>(&'a mut self, msg: M, host: &'a mut dyn AnyHost) -> Work<'a>;
    fn settled(&mut self) -> BoxFuture<'_, ()>;
    fn check(&mut self) -> Result<(), Failure>;
    fn store(&self) -> &Store;
    fn has_no_data(&self) -> bool;
    /// Estimates the memory of the actor, in bytes.
    fn memory(&self) -> usize;
    fn report_to(&mut self, incarnation: FailureHandle<M>);
}

impl<A: EventSourced> Erased<A::Msg> for Persistent<A> {
    fn start<'a>(&'a mut self, host: &'a mut dyn AnyHost) -> Work<'a> {
        Box::pin(async move { self.start_in(&mut WithoutContext(host)).await })
    }

    fn start_unreadable(&mut self, failure: Failure) -> Work<'_> {
        Box::pin(Self::start_unreadable(self, failure))
    }

    fn handle<'a>(&'a mut self, msg: A::Msg, host: &'a mut dyn AnyHost) -> Work<'a> {
        Box::pin(async move { self.handle_in(msg, &mut WithoutContext(host)).await })
    }

    fn settled(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(Self::settled(self))
    }

    fn check(&mut self) -> Result<(), Failure> {
        Self::check(self)
    }

    fn store(&self) -> &Store {
        Self::store(self)
    }

    fn has_no_data(&self) -> bool {
        Self::has_no_data(self)
    }

    fn memory(&self) -> usize {
        // A state without a destructor has no heap memory, however many events it has.
        let decoded = if std::mem::needs_drop::<A::State>() {
            self.stored_bytes().saturating_mul(DECODED_FACTOR)
        } else {
            0
        };
        decoded.saturating_add(size_of::<Self>() + OVERHEAD_BYTES)
    }

    fn report_to(&mut self, incarnation: FailureHandle<A::Msg>) {
        Self::report_to(self, incarnation);
    }
}

/// The methods of [`Host`] that do not depend on the actor's type.
trait AnyHost: Send {
    fn take_message(&mut self) -> Travelling;
    fn is_stopping(&self) -> bool;
    fn run(&mut self, release: Release);
}

impl<A: Actor> AnyHost for Services<'_, A> {
    fn take_message(&mut self) -> Travelling {
        Self::take_message(self)
    }

    fn is_stopping(&self) -> bool {
        Self::is_stopping(self)
    }

    fn run(&mut self, release: Release) {
        self.run_in_background(release);
    }
}

impl<A: Actor> AnyHost for Context<A> {
    fn take_message(&mut self) -> Travelling {
        // The run loop keeps the original for its failure reports.
        Travelling::take(&mut self.wrapped::<A>())
    }

    fn is_stopping(&self) -> bool {
        Self::is_stopping(self)
    }

    fn run(&mut self, release: Release) {
        self.system().spawn_task(&Handle::current(), release);
    }
}

struct WithoutContext<'a>(&'a mut dyn AnyHost);

impl<A: EventSourced> Host<A> for WithoutContext<'_> {
    fn context(&mut self) -> &mut Context<Persistent<A>> {
        panic!("an actor whose type is erased has no context")
    }

    fn take_message(&mut self) -> Travelling {
        self.0.take_message()
    }

    fn is_stopping(&self) -> bool {
        self.0.is_stopping()
    }

    fn run(&mut self, release: Release) {
        self.0.run(release);
    }
}

/// The actor gets a task after a restart that had to wait.
impl<M: Send + 'static> Actor for AnyPersistent<M> {
    type Msg = M;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.0.report_to(cx.failure_handle());
        let started = self.0.start(cx).await;
        started.map_err(|failure| start_failure(self.0.store(), failure))
    }

    async fn handle(&mut self, msg: M, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(error) = self.0.store().revocation() {
            return Err(error.clone().into());
        }
        self.0.handle(msg, cx).await
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        self.0.settled().await;
    }
}

struct InHost;

impl<M: Send + 'static> Driver<AnyPersistent<M>> for InHost {
    fn start<'a>(
        &self,
        actor: &'a mut AnyPersistent<M>,
        mut services: Services<'a, AnyPersistent<M>>,
    ) -> Work<'a> {
        Box::pin(async move {
            let started = actor.0.start(&mut services).await;
            started.map_err(|failure| start_failure(actor.0.store(), failure))
        })
    }

    fn handle<'a>(
        &self,
        actor: &'a mut AnyPersistent<M>,
        msg: M,
        mut services: Services<'a, AnyPersistent<M>>,
    ) -> Work<'a> {
        Box::pin(async move { actor.0.handle(msg, &mut services).await })
    }

    fn stop<'a>(&self, actor: &'a mut AnyPersistent<M>) -> BoxFuture<'a, ()> {
        actor.0.settled()
    }

    fn check(&self, actor: &mut AnyPersistent<M>) -> Result<(), Failure> {
        actor.0.check()
    }

    fn is_outdated(&self, actor: &AnyPersistent<M>) -> bool {
        actor.0.store().is_outdated()
    }

    fn has_store_failed(&self, actor: &AnyPersistent<M>) -> bool {
        actor.0.store().has_failed()
    }

    fn has_no_data(&self, actor: &AnyPersistent<M>) -> bool {
        actor.0.has_no_data()
    }

    fn limits_crashes(&self) -> bool {
        false
    }

    fn report_to(&self, actor: &mut AnyPersistent<M>, incarnation: FailureHandle<M>) {
        actor.0.report_to(incarnation);
    }
}

impl<M> fmt::Debug for AnyPersistent<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AnyPersistent").finish_non_exhaustive()
    }
}
