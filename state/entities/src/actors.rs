//! [`WholeActor`]: runs a full actor as an entity.
//!
//! An ordinary actor has its own [task and mailbox](crate::running). A persistent actor runs
//! [in its host](crate::light) until it uses its address.

use std::fmt;
use std::future::Future;
use std::mem;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};

use treewarden_base::lease::Token;
use treewarden_runtime::{Actor, Failure, Init};

use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};
use crate::key::Key;
use crate::kind::Kind;
use crate::light::{Driver, Light};
use crate::restarter::Phase;
use crate::running::Running;

/// An [`Entity`] that runs an [`Actor`]. See [`Kind::of_actors`].
pub struct WholeActor<K: Key, A: Actor> {
    pub(crate) recipe: Arc<Recipe<K, A>>,
    pub(crate) stage: Stage<A>,
}

/// What all entities of one type share.
pub(crate) struct Recipe<K, A: Actor> {
    pub(crate) make: Make<K, A>,
    /// This is set for persistent actors.
    driver: Option<&'static dyn Driver<A>>,
    pub(crate) memory_of: Option<fn(&A) -> usize>,
}

impl<K, A: Actor> Recipe<K, A> {
    pub(crate) fn driver(&self) -> &'static dyn Driver<A> {
        self.driver.expect("only persistent actors run in a host")
    }

    pub(crate) fn heap_bytes(&self, actor: &A) -> usize {
        self.memory_of.map_or(0, |memory_of| memory_of(actor))
    }
}

/// Where the actor runs. The boxes keep the host's table small, including its unused slots.
pub(crate) enum Stage<A: Actor> {
    Stopped,
    Light(Box<Light<A>>),
    Running(Box<Running<A::Msg>>),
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
    /// The entity is not passivated while its actor is in a handler, has a timer, or has queued or
    /// stashed messages. If the actor stops itself, the entity stays passivated until its next
    /// message.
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
        Self::made_by(name, Arc::new(make), None)
    }

    /// Sets the function that returns the heap memory of an actor, in bytes.
    ///
    /// The result counts in the metrics and for [`memory_max`](Self::memory_max). For a persistent
    /// actor, it could be `|cart| cart.state().len() * 32`. The function runs after each message,
    /// so it must be fast. Without it, each actor counts as several hundred bytes.
    pub fn memory_of(self, memory_of: fn(&A) -> usize) -> Self {
        let shared = OnceLock::new();
        self.adjusted(move |entity| {
            let recipe = shared.get_or_init(|| {
                Arc::new(Recipe {
                    make: entity.recipe.make.clone(),
                    driver: entity.recipe.driver,
                    memory_of: Some(memory_of),
                })
            });
            entity.recipe = recipe.clone();
        })
    }

    pub(crate) fn made_by(
        name: impl Into<Arc<str>>,
        make: Make<K, A>,
        driver: Option<&'static dyn Driver<A>>,
    ) -> Self {
        let recipe = Arc::new(Recipe {
            make,
            driver,
            memory_of: None,
        });
        Self::new(name, move |_| WholeActor {
            recipe: recipe.clone(),
            stage: Stage::Stopped,
        })
    }
}

impl<K: Key, A: Actor> Entity for WholeActor<K, A> {
    type Key = K;
    type Msg = A::Msg;
    type Error = Failure;

    const FORWARDS: bool = true;

    async fn started(&mut self, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        if self.recipe.driver.is_some() {
            // Without the box, every suspended handler would be as large as a start.
            return Box::pin(self.start_light(cx)).await;
        }
        self.stage = Stage::Running(Box::new(Running::start(&self.recipe, cx).await?));
        Ok(())
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut EntityContext<Self>) -> Result<(), Failure> {
        if let Stage::Running(running) = &self.stage {
            let reports_memory = self.recipe.memory_of.is_some();
            return running.forward(msg, reports_memory, cx).await;
        }
        self.handle_light(msg, cx).await;
        Ok(())
    }

    async fn stopped(&mut self, _reason: &EndReason, _cx: &mut EntityContext<Self>) {
        match mem::replace(&mut self.stage, Stage::Stopped) {
            Stage::Stopped => {}
            Stage::Light(mut light) => self.recipe.driver().stop(light.actor()).await,
            Stage::Running(mut running) => running.stop().await,
        }
    }

    fn needs_reactivation(&mut self) -> bool {
        match &mut self.stage {
            Stage::Stopped => true,
            Stage::Light(light) => self.recipe.driver().is_outdated(light.actor()),
            Stage::Running(running) => {
                running.restarter.is_downtime_over()
                    || self.recipe.driver.is_some() && running.restarter.has_ended_in_outage()
            }
        }
    }

    fn has_no_data(&mut self) -> bool {
        match &mut self.stage {
            Stage::Light(light) => self.recipe.driver().has_no_data(light.actor()),
            Stage::Stopped | Stage::Running(_) => false,
        }
    }

    fn check_background(&mut self) -> Result<(), Failure> {
        match &mut self.stage {
            Stage::Light(light) => self.recipe.driver().check(light.actor()),
            Stage::Stopped | Stage::Running(_) => Ok(()),
        }
    }

    async fn repair(&mut self, failure: Failure, cx: &mut EntityContext<Self>) {
        Box::pin(self.fail_light(failure, cx)).await;
    }

    fn has_stopped(&self) -> bool {
        matches!(&self.stage, Stage::Running(running) if running.restarter.has_stopped())
    }

    fn is_busy_by_itself(&self) -> bool {
        let Stage::Running(running) = &self.stage else {
            return false;
        };
        // A forwarded message may yet set a timer, be stashed or crash the actor, none of which a
        // stopping actor survives. Only the run loop knows that no handler is about to start, so its
        // verdict is read first. Of the timers of a persistent actor, only the durable ones keep it
        // active, through `is_busy`.
        let has_exited = || {
            matches!(
                *running.restarter.phase.borrow(),
                Phase::Dormant | Phase::Over(_)
            )
        };
        !(running.host.is_parked() || has_exited())
            || running.activity.is_busy()
            || self.recipe.driver.is_none() && running.host.has_timers()
    }

    fn memory(&self) -> usize {
        match &self.stage {
            Stage::Stopped => size_of::<Self>(),
            Stage::Light(light) => light.memory(),
            // This includes an estimate for the task, the address and the mailbox.
            Stage::Running(running) => {
                (700 + size_of::<A>()).saturating_add(running.activity.memory())
            }
        }
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

impl<K: Key, A: Actor> fmt::Debug for WholeActor<K, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let actor = match &self.stage {
            Stage::Running(running) => Some(&running.actor),
            Stage::Stopped | Stage::Light(_) => None,
        };
        f.debug_struct("WholeActor").field("actor", &actor).finish()
    }
}
