//! [`PersistentChild`] and [`PersistentOptions`] run a persistent actor as a supervised child.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use treewarden_runtime::{Failure, Init};
use treewarden_supervisor::Child;

use super::event_sourced::EventSourced;
use super::persistent::Persistent;
use super::snapshots::Snapshots;
use super::state_stored::{StateStored, Whole};
use crate::{Journal, Store};

/// Adds [`Child::persistent`](Self::persistent).
pub trait PersistentChild: Sized {
    /// Creates a child that runs an event-sourced actor. Its journal is named `id`.
    ///
    /// `factory` creates the instance for each incarnation, and the state is recovered from the
    /// journal. The child counts as started after the recovery; messages wait until then. Use
    /// [`PersistentOptions`] for snapshots or for another journal name.
    fn persistent<A, F, Fut>(id: impl Into<Arc<str>>, store: &Store, factory: F) -> Self
    where
        A: EventSourced,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static;

    /// Creates a child like [`persistent`](Self::persistent), for a [`StateStored`] actor.
    fn state_stored<A, F, Fut>(id: impl Into<Arc<str>>, store: &Store, factory: F) -> Self
    where
        A: StateStored,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static;
}

impl PersistentChild for Child {
    #[track_caller]
    fn persistent<A, F, Fut>(id: impl Into<Arc<str>>, store: &Store, factory: F) -> Self
    where
        A: EventSourced,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let id = id.into();
        PersistentOptions::new().child(id.clone(), &store.journal(id), factory)
    }

    #[track_caller]
    fn state_stored<A, F, Fut>(id: impl Into<Arc<str>>, store: &Store, mut factory: F) -> Self
    where
        A: StateStored,
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let id = id.into();
        PersistentOptions::whole().child(id.clone(), &store.journal(id), move |init| {
            let instance = factory(init);
            async move { instance.await.map(Whole) }
        })
    }
}

/// The configuration of a persistent actor.
#[must_use = "options do nothing until a child is made with them"]
pub struct PersistentOptions<A: EventSourced> {
    pub(super) snapshots: Snapshots<A::State>,
    /// Events are whole states, of which only the last is kept.
    pub(super) is_whole: bool,
    pub(super) migration: Option<Migration>,
    /// The size of the largest state that was logged for the actors that share these options.
    pub(super) logged_bytes: AtomicUsize,
}

type Migration = Arc<dyn Fn(Journal) -> Migrating + Send + Sync>;
type Migrating = Pin<Box<dyn Future<Output = Result<(), Failure>> + Send>>;

impl<A: EventSourced> PersistentOptions<A> {
    /// Creates the options of an event-sourced actor without snapshots.
    pub fn new() -> Self {
        Self {
            snapshots: Snapshots::never(),
            is_whole: false,
            migration: None,
            logged_bytes: AtomicUsize::new(0),
        }
    }

    /// Creates the options for either model. With [`StateStored`](super::Model::StateStored), each
    /// event must be a whole state. Not part of the public API.
    #[doc(hidden)]
    pub fn with_model(model: super::Model) -> Self {
        Self {
            is_whole: model == super::Model::StateStored,
            ..Self::new()
        }
    }

    /// Sets when snapshots are saved. A [`StateStored`] actor saves none.
    pub fn snapshots(mut self, snapshots: Snapshots<A::State>) -> Self {
        self.snapshots = snapshots;
        self
    }

    /// Sets the function that converts a journal of the other [persistence model](super::Model).
    ///
    /// It runs before the recovery, and only for a journal that would otherwise be refused with
    /// [`OtherModel`](super::RecoveryError::OtherModel). If it fails, the actor does not start. It
    /// can be interrupted, and then runs again at the next start.
    ///
    /// - From events to a state: compute the state from the latest snapshot and the events after
    ///   it, and write it with [`Journal::put`].
    /// - From a state to events: read the state with [`Journal::snapshot`], call
    ///   [`Journal::delete_to`] with its sequence, and then write it back at the same sequence with
    ///   [`Journal::save_snapshot`]. The actor needs [`snapshots`](Self::snapshots) to read it.
    pub fn migrate<F>(mut self, migrate: impl Fn(Journal) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        self.migration = Some(Arc::new(move |journal| Box::pin(migrate(journal))));
        self
    }

    /// Creates a child that runs the actor with this journal.
    #[track_caller]
    pub fn child<F, Fut>(self, id: impl Into<Arc<str>>, journal: &Journal, mut factory: F) -> Child
    where
        F: FnMut(Init<A::Msg>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let journal = journal.clone();
        Child::actor(id, move |init| {
            let instance = factory(init);
            let journal = journal.clone();
            let options = self.clone();
            async move {
                let actor = instance.await.map_err(Into::into)?;
                Ok(options.actor(actor, &journal))
            }
        })
    }

    /// Creates the actor itself, for [`System::spawn`](treewarden_runtime::System::spawn) and other
    /// hosts.
    pub fn actor(self, actor: A, journal: &Journal) -> Persistent<A> {
        Persistent::new(actor, journal.clone(), Arc::new(self))
    }
}

impl<A: StateStored> PersistentOptions<Whole<A>> {
    /// Creates the options of a [`StateStored`] actor. Its journal keeps the last state and no
    /// events.
    pub fn whole() -> Self {
        Self {
            is_whole: true,
            ..Self::new()
        }
    }
}

impl<A: EventSourced> Default for PersistentOptions<A> {
    fn default() -> Self {
        Self::new()
    }
}

impl<A: EventSourced> Clone for PersistentOptions<A> {
    fn clone(&self) -> Self {
        Self {
            snapshots: self.snapshots.clone(),
            is_whole: self.is_whole,
            migration: self.migration.clone(),
            logged_bytes: AtomicUsize::new(0),
        }
    }
}

impl<A: EventSourced> fmt::Debug for PersistentOptions<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PersistentOptions")
            .field("snapshots", &self.snapshots)
            .finish()
    }
}
