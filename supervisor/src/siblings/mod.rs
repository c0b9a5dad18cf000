//! Dependency injection between children: [`Child::using`] passes a child typed references to the
//! children that it names, at each start.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Siblings`]: how dependencies are named, and their reference types |
//! | `using` | [`Using`]: the kinds of children that receive dependencies |
//! | `resolving` | the lookup of the dependencies at each start |
//!
//! Rules:
//!
//! - A child can use only children that start before it: its siblings, their descendants, and the
//!   children of its ancestors. The nearest match of a name wins. Cycles are therefore impossible.
//! - All names and types are checked while the tree is built, before anything starts. A child that
//!   is added later is checked when it starts.
//! - Dependencies are resolved again at each start, because a sibling may have been deleted and
//!   added again. The specification has their paths, so that the supervisor keeps the start order.
//! - A start resolves them in the child's own task, where no supervisor is locked. While a tree is
//!   built, they are resolved directly in the locked cores.

mod resolving;
mod using;

use std::sync::Arc;

use treewarden_runtime::{ActorClient, LookupError};

pub use self::using::Using;
use crate::driver::View;
use crate::error::SiblingError;
use crate::pool::partition::{PartitionSupervisor, Partitions};
use crate::pool::{Pool, Workers};
use crate::spec::Child;
use crate::tree::Tree;

impl Child {
    /// Creates a child that depends on other children. It receives references to them at each
    /// start, including restarts.
    ///
    /// Name children that start before it: siblings, their descendants (`"pipeline/parser"`), or
    /// children of the supervisors above. The factory's parameter type selects the type of each
    /// reference:
    ///
    /// | named by | given as |
    /// |---|---|
    /// | its id | an `ActorRef` or another [`ActorClient`], for an actor; [`Tree`], for a supervisor |
    /// | its [`Pool`] | [`Workers`] |
    /// | its [`PartitionSupervisor`] | [`Partitions`] |
    /// | a tuple of up to six of these | a tuple |
    ///
    /// [`Supervisor::start`](crate::Supervisor::start) fails before anything has started if a named
    /// child does not exist, starts later, or accepts another message type.
    ///
    /// ```
    /// use treewarden_runtime::{Actor, ActorRef, Context, Failure, System};
    /// use treewarden_supervisor::{Child, Supervisor, TaskContext};
    ///
    /// # struct Store;
    /// # impl Actor for Store {
    /// #     type Msg = String;
    /// #     type Error = Failure;
    /// #     async fn handle(&mut self, _: String, _: &mut Context<Self>) -> Result<(), Failure> { Ok(()) }
    /// # }
    /// async fn serve(cx: TaskContext, store: ActorRef<String>) -> Result<(), Failure> {
    ///     cx.ready();
    ///     store.tell("a request".into()).await?;
    ///     cx.cancelled().await;
    ///     Ok(())
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let tree = Supervisor::one_for_one("app")
    ///     .child(Child::actor("store", |_| async { Ok(Store) }))
    ///     .child(Child::using("store").task("http", serve))
    ///     .start(&System::new("demo"))
    ///     .await?;
    /// # tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    pub fn using<S>(siblings: S) -> Using<S> {
        Using::new(siblings)
    }
}

/// A value that names the dependencies of a child, and resolves to references of type `Given`. See
/// [`Child::using`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not give a child `{Given}`",
    note = "an id gives an `ActorRef`, a generated client or a `Tree`, a `Pool` its `Workers`, a `PartitionSupervisor` its `Partitions`, a tuple a tuple"
)]
pub trait Siblings<Given>: Send + Sync + 'static {
    #[doc(hidden)]
    fn look_up(&self, view: &View<'_>) -> Result<Given, SiblingError>;

    #[doc(hidden)]
    fn paths(&self) -> Vec<Arc<str>> {
        Vec::new()
    }
}

macro_rules! ids {
    ($($id:ty),*) => {$(
        #[diagnostic::do_not_recommend]
        impl<C: ActorClient<Msg: Send + 'static>> Siblings<C> for $id {
            fn look_up(&self, view: &View<'_>) -> Result<C, SiblingError> {
                Ok(view.find(self)?.into_actor::<C::Msg>(self)?.into())
            }

            fn paths(&self) -> Vec<Arc<str>> {
                vec![self[..].into()]
            }
        }

        impl Siblings<Tree> for $id {
            fn look_up(&self, view: &View<'_>) -> Result<Tree, SiblingError> {
                view.supervisor(self)
            }

            fn paths(&self) -> Vec<Arc<str>> {
                vec![self[..].into()]
            }
        }
    )*};
}

ids!(&'static str, String, Arc<str>);

impl<M: Send + 'static> Siblings<Workers<M>> for Pool {
    fn look_up(&self, view: &View<'_>) -> Result<Workers<M>, SiblingError> {
        Ok(self.workers_of(view.supervisor(self.id())?)?)
    }

    fn paths(&self) -> Vec<Arc<str>> {
        vec![self.id().into()]
    }
}

impl<M: Send + 'static> Siblings<Partitions<M>> for PartitionSupervisor {
    fn look_up(&self, view: &View<'_>) -> Result<Partitions<M>, SiblingError> {
        Ok(self.partitions_of(view.supervisor(self.id())?)?)
    }

    fn paths(&self) -> Vec<Arc<str>> {
        vec![self.id().into()]
    }
}

macro_rules! tuples {
    ($($named:ident $given:ident),+) => {
        impl<$($named: Siblings<$given>, $given),+> Siblings<($($given,)+)> for ($($named,)+) {
            #[allow(non_snake_case, reason = "one name for the type and its value")]
            fn look_up(&self, view: &View<'_>) -> Result<($($given,)+), SiblingError> {
                let ($($named,)+) = self;
                Ok(($($named.look_up(view)?,)+))
            }

            #[allow(non_snake_case, reason = "one name for the type and its value")]
            fn paths(&self) -> Vec<Arc<str>> {
                let ($($named,)+) = self;
                [$($named.paths()),+].concat()
            }
        }
    };
}

tuples!(A Ga);
tuples!(A Ga, B Gb);
tuples!(A Ga, B Gb, C Gc);
tuples!(A Ga, B Gb, C Gc, D Gd);
tuples!(A Ga, B Gb, C Gc, D Gd, E Ge);
tuples!(A Ga, B Gb, C Gc, D Gd, E Ge, F Gf);

impl From<LookupError> for SiblingError {
    fn from(error: LookupError) -> Self {
        match error {
            LookupError::OtherType {
                name,
                expected,
                found,
            } => SiblingError::OtherType {
                name,
                expected,
                found,
            },
            LookupError::NotFound { name } => SiblingError::missing(name),
            // `LookupError` currently has no other variant.
            other => SiblingError::missing(other.to_string()),
        }
    }
}
