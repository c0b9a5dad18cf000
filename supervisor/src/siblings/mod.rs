//! Children that use others of their tree: [`Child::using`] gives them what they name, at each start, with its type.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Siblings`]: how others are named, and as what they are given |
//! | `using` | [`Using`]: the kinds of children that are given something |
//! | `view` | who can be seen from the place of a child |
//! | `error` | why a child is not given what it names |
//!
//! Rules:
//!
//! - A child sees those that start before it: its siblings, what is below them, and those of the supervisors above it. The nearest one of a name counts.
//!   So nobody can use each other in a circle.
//! - All names and types are checked while the tree is built, before anything starts. Whoever is added later is checked by its start.
//! - They are looked up anew at each start, because a sibling may have been deleted and added again.
//! - A start looks up in the child's own task, where no supervisor is locked. A tree that is built is looked at in place.

mod error;
mod using;
mod view;

use std::sync::Arc;

use treewarden_runtime::{ActorRef, LookupError};

pub use self::error::SiblingError;
pub use self::using::Using;
pub(crate) use self::view::{Building, ChildSite, View};
use crate::child::Child;
use crate::partition::{PartitionSupervisor, Partitions};
use crate::pool::{Pool, Workers};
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
    /// | its id | [`ActorRef`], for an actor; [`Tree`], for a supervisor |
    /// | its [`Pool`] | [`Workers`] |
    /// | its [`PartitionSupervisor`] | [`Partitions`] |
    /// | a tuple of up to six of these | a tuple |
    ///
    /// A name that does not exist, that starts later, or that takes other messages is an error of
    /// [`Supervisor::start`](crate::Supervisor::start), before anything has started.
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

/// How a child names others, and as what it is given them; see [`Child::using`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not give a child `{Given}`",
    note = "an id gives an `ActorRef` or a `Tree`, a `Pool` its `Workers`, a `PartitionSupervisor` its `Partitions`, a tuple a tuple"
)]
pub trait Siblings<Given>: Send + Sync + 'static {
    #[doc(hidden)]
    fn look_up(&self, view: &View<'_>) -> Result<Given, SiblingError>;
}

macro_rules! ids {
    ($($id:ty),*) => {$(
        impl<M: Send + 'static> Siblings<ActorRef<M>> for $id {
            fn look_up(&self, view: &View<'_>) -> Result<ActorRef<M>, SiblingError> {
                view.find(self)?.into_actor(self).map_err(SiblingError::from)
            }
        }

        impl Siblings<Tree> for $id {
            fn look_up(&self, view: &View<'_>) -> Result<Tree, SiblingError> {
                view.supervisor(self)
            }
        }
    )*};
}

ids!(&'static str, String, Arc<str>);

impl<M: Send + 'static> Siblings<Workers<M>> for Pool {
    fn look_up(&self, view: &View<'_>) -> Result<Workers<M>, SiblingError> {
        Ok(self.workers_of(view.supervisor(self.id())?)?)
    }
}

impl<M: Send + 'static> Siblings<Partitions<M>> for PartitionSupervisor {
    fn look_up(&self, view: &View<'_>) -> Result<Partitions<M>, SiblingError> {
        Ok(self.partitions_of(view.supervisor(self.id())?)?)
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
            // There is no other one today.
            other => SiblingError::missing(other.to_string()),
        }
    }
}
