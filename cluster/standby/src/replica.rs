//! [`Replica`]: one node's replica of a store.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard};
use treewarden_cluster::Node;
use treewarden_cluster::groups::ClusterRef;
use treewarden_cluster::remote::SharedBytes;
use treewarden_cluster::singleton::{SingletonConfig, Term};
use treewarden_persistence::standby::{Lag, Source, StoreReplica};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Store, StoreOptions};
use treewarden_placement::singleton;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};
use treewarden_supervisor::{Child, Shutdown, Supervisor};

use crate::message::{Greeting, LogEnd, Message};
use crate::{follow, take_over};

/// How long the primary waits for new entries before it sends an empty reply.
pub(crate) const LONG_POLL: Duration = Duration::from_secs(2);

/// One node's replica of a store, which is either the primary or a standby. Clones share it.
#[derive(Clone)]
pub struct Replica {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) node: Arc<Node>,
    pub(crate) name: String,
    pub(crate) directory: PathBuf,
    pub(crate) options: StoreOptions,
    state: Mutex<State>,
    /// The highest epoch that it has seen. It increases only while `state` is locked.
    epoch: AtomicU64,
}

/// The current use of the directory.
pub(crate) enum State {
    /// The files are not open yet, or the store was closed.
    Idle,
    Copies(Box<StoreReplica>),
    Writes {
        source: Source,
        epoch: u64,
    },
}

/// The role of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    /// It has just started, its follower has stopped, or the store was closed.
    Idle,
    /// It is a standby, which replicates the primary.
    Copy,
    /// It is the primary.
    Writer,
}

/// The status of a replica at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// Its role.
    pub role: Role,
    /// The log position after its last entry.
    pub position: u64,
    /// Its replication lag, if it is a standby that has reached the primary.
    pub lag: Option<Lag>,
}

impl Replica {
    /// Creates this node's replica of the store `name`. Nothing else may use `directory`.
    ///
    /// Replication is synchronous: an append waits until a standby has it.
    pub fn new(node: Arc<Node>, name: &str, directory: impl Into<PathBuf>) -> Self {
        Self::with(node, name, directory, StoreOptions::new())
    }

    /// Like [`new`](Self::new), with the options that apply while this node is the primary.
    ///
    /// [`StoreOptions::standby`] limits the wait for a standby, and
    /// [`StoreOptions::asynchronous_standby`] removes it.
    pub fn with(
        node: Arc<Node>,
        name: &str,
        directory: impl Into<PathBuf>,
        options: StoreOptions,
    ) -> Self {
        let inner = Inner {
            node,
            name: name.to_owned(),
            directory: directory.into(),
            options: options.standby_by_default(),
            state: Mutex::new(State::Idle),
            epoch: AtomicU64::new(0),
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// Returns the child that runs this replica with automatic failover. Add it on every node.
    ///
    /// The child follows the primary. When this node becomes the primary, the child opens the store
    /// and runs the tree that `make` returns. Before the role moves to another node, the tree is
    /// shut down and the store is closed.
    ///
    /// With an [exclusive](treewarden_cluster::singleton::SingletonConfig::exclusive) singleton, no
    /// two nodes write at the same time, and the store is opened with the lease's [fencing
    /// token](StoreOptions::token).
    pub fn child(
        &self,
        config: SingletonConfig,
        make: impl Fn(&Store, Term) -> Supervisor + Send + Sync + 'static,
    ) -> Child {
        let replica = self.clone();
        let make = Arc::new(make);
        let is_exclusive = config.is_exclusive();
        let name: Arc<str> = self.inner.name.as_str().into();
        let root = name.clone();

        let writer = singleton::child(
            format!("{name}-writer"),
            self.inner.node.clone(),
            config,
            move |term| {
                let replica = replica.clone();
                let make = make.clone();
                let serve = Child::task("store", move |cx| {
                    take_over::serve(cx, replica.clone(), (term, is_exclusive), make.clone())
                });
                // The children of the tree have their own shutdown timeouts.
                let serve = serve.shutdown(Shutdown::Infinity);
                Supervisor::one_for_one(format!("{root}-store")).child(serve)
            },
        );

        // The follower runs on the primary too, because it also serves the requests of other
        // replicas.
        Supervisor::one_for_one(name)
            .child(self.follower())
            .child(writer)
            .into()
    }

    /// Returns a child that only follows the primary, for manual failover with
    /// [`open`](Self::open).
    pub fn follower(&self) -> Child {
        let replica = self.clone();
        Child::task("follower", move |cx| follow::run(cx, replica.clone()))
    }

    /// Returns the role and the log position of this replica.
    pub async fn status(&self) -> Status {
        let replica = self.clone();
        treewarden_persistence::keep_polled(async move { replica.read_status().await }).await
    }

    async fn read_status(&self) -> Status {
        let state = self.state().await;
        let (role, lag) = match &*state {
            State::Idle => (Role::Idle, None),
            State::Copies(copy) => (Role::Copy, copy.lag()),
            State::Writes { .. } => (Role::Writer, None),
        };
        Status {
            role,
            position: state.position(),
            lag,
        }
    }

    pub(crate) async fn state(&self) -> MutexGuard<'_, State> {
        self.inner.state.lock().await
    }

    /// Returns the highest epoch that this replica has seen.
    pub(crate) fn epoch(&self) -> u64 {
        self.inner.epoch.load(Ordering::Relaxed)
    }

    /// Records that a primary of epoch `other` exists or is about to. A primary of an earlier epoch
    /// is fenced, and a standby stops following it. So a standby never confirms more to it than the
    /// position in its greeting.
    pub(crate) fn observe_epoch(&self, state: &State, other: u64) {
        self.inner.epoch.fetch_max(other, Ordering::Relaxed);
        if let State::Writes { source, epoch } = state
            && other > *epoch
        {
            source.fence(&format!("the writer of epoch {other}"));
        }
    }

    pub(crate) fn files(&self) -> Files {
        Files::at(&self.inner.directory)
    }

    pub(crate) fn group(&self) -> String {
        format!("treewarden/standby/{}", self.inner.name)
    }

    /// Returns the other reachable replicas.
    pub(crate) fn others(&self) -> Vec<ClusterRef<Message>> {
        let mut all = self.inner.node.groups().members(&self.group());
        all.retain(|one: &ClusterRef<Message>| !one.is_local());
        all
    }

    /// Serves the requests of other replicas until the result is dropped.
    pub(crate) fn answer(&self) -> Result<ResponderGuard, Failure> {
        let system = self.inner.node.system();
        let responder = Responder(self.clone());
        let actor = treewarden_cluster::internal::spawn(system, "standby/responder", responder);
        let groups = self.inner.node.groups();
        groups.join(&self.group(), &actor)?;
        actor.leave_stop_to_owner();
        Ok(ResponderGuard(actor))
    }
}

impl State {
    /// Closes the files of a standby.
    pub(crate) async fn close_copy(&mut self) {
        match std::mem::replace(self, Self::Idle) {
            Self::Copies(copy) => follow::close(copy).await,
            other => *self = other,
        }
    }

    pub(crate) fn position(&self) -> u64 {
        self.end().unwrap_or_default().position
    }

    /// Returns the end of the log, or `None` if the files are not open.
    fn end(&self) -> Option<LogEnd> {
        match self {
            Self::Idle => None,
            Self::Copies(copy) => Some(LogEnd::of(copy)),
            Self::Writes { source, .. } => {
                let epoch = source.epoch().0;
                source.position().map(|position| LogEnd { epoch, position })
            }
        }
    }
}

/// Stops the responder when the follower stops.
pub(crate) struct ResponderGuard(ActorRef<Message>);

impl ResponderGuard {
    /// Stops the responder, and waits until it has exited.
    pub(crate) async fn stop(self) {
        self.0.stop();
        self.0.closed().await;
    }
}

impl Drop for ResponderGuard {
    fn drop(&mut self) {
        self.0.stop();
    }
}

/// Serves the requests of other replicas.
struct Responder(Replica);

impl Drop for Responder {
    /// Closes the files of a standby, so that a stopped follower does not keep them locked.
    fn drop(&mut self) {
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            let replica = self.0.clone();
            runtime.spawn(async move { replica.state().await.close_copy().await });
        }
    }
}

impl Actor for Responder {
    type Msg = Message;
    type Error = Failure;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Message::Greet { epoch, reply } => {
                let mut state = self.0.state().await;
                // `observe_epoch` fences this node's store if it is the primary of an earlier
                // epoch.
                // This comes before the reply, so that the log grows no further in an old epoch.
                self.0.observe_epoch(&state, epoch);
                // Files that are not open right now may hold data that no other replica has.
                if let Err(error) = follow::open_if_standby(&self.0, &mut state).await {
                    tracing::debug!(%error, "this replica failed to open its files");
                }

                reply.send(Greeting {
                    writes_in: match &*state {
                        State::Writes { epoch, .. } => Some(*epoch),
                        _ => None,
                    },
                    heard_of: self.0.epoch(),
                    end: state.end(),
                });
            }
            Message::Next { epoch, ask, reply } => {
                let mut state = self.0.state().await;
                self.0.observe_epoch(&state, epoch);
                if let State::Writes { source, .. } = &*state {
                    next(source.clone(), ask, reply);
                    return Ok(());
                }

                // A node that takes over also fetches entries from standbys. They reply at once,
                // whereas the primary waits for new entries.
                let State::Copies(mut copy) = std::mem::replace(&mut *state, State::Idle) else {
                    reply.send(Err("the files of the replica are not open".into()));
                    return Ok(());
                };
                let read = move || {
                    let answer = copy.answer(&ask).map_err(|error| error.to_string());
                    (copy, answer)
                };
                let (copy, answer) = tokio::task::spawn_blocking(read).await?;
                *state = State::Copies(copy);
                reply.send(answer.map(|answer| SharedBytes(answer.into())));
            }
        }
        Ok(())
    }
}

/// Replies from a separate task, because the long poll must not delay other requests. Each standby
/// has one request at a time.
fn next(source: Source, ask: SharedBytes, reply: Reply<Result<SharedBytes, String>>) {
    tokio::spawn(async move {
        let answer = source.answer(&ask, LONG_POLL).await;
        let answer = answer.map_err(|error| error.to_string());
        reply.send(answer.map(|answer| SharedBytes(answer.into())));
    });
}

impl fmt::Debug for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replica")
            .field("name", &self.inner.name)
            .field("directory", &self.inner.directory)
            .finish_non_exhaustive()
    }
}
