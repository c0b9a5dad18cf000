//! [`Replica`]: a node's part in a store that several have.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard};
use treewarden_cluster::Node;
use treewarden_cluster::groups::ClusterRef;
use treewarden_cluster::remote::SharedBytes;
use treewarden_cluster::singleton::{SingletonOptions, Term};
use treewarden_persistence::standby::{Lag, Source, StoreReplica};
use treewarden_persistence::storage::Files;
use treewarden_persistence::{Store, StoreOptions};
use treewarden_placement::singleton;
use treewarden_runtime::{Actor, ActorRef, Context, Failure, Reply};
use treewarden_supervisor::{Child, Shutdown, Supervisor};

use crate::message::{Greeting, LogEnd, Message};
use crate::{follow, take_over};

/// How long a source waits for something new before it says that there is nothing.
pub(crate) const PATIENCE: Duration = Duration::from_secs(2);

/// A node's part in a store that several nodes have: a directory that follows the writer, or the writer itself. Clones are the same part.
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
    /// The highest epoch that it has heard of. It rises only while `state` is locked.
    epoch: AtomicU64,
}

/// What the directory is used for now.
pub(crate) enum State {
    /// Nothing yet, or the store was closed.
    Idle,
    Copies(Box<StoreReplica>),
    Writes {
        source: Source,
        epoch: u64,
    },
}

/// What a replica does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    /// It has just started, or the store was closed.
    Idle,
    /// It follows the writer.
    Copy,
    /// It writes.
    Writer,
}

/// A replica as it is now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// What it does.
    pub role: Role,
    /// Behind the last entry of the log that it has.
    pub position: u64,
    /// For a copy that has heard from the writer: how far it is behind.
    pub lag: Option<Lag>,
}

impl Replica {
    /// The part of this node in the store `name`, with its files in `directory`, which belongs to it alone.
    pub fn new(node: Arc<Node>, name: &str, directory: impl Into<PathBuf>) -> Self {
        Self::with(node, name, directory, StoreOptions::new())
    }

    /// The same with settings for the store, for as long as this node writes it. With [`StoreOptions::standby`] answers wait for a copy.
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
            options,
            state: Mutex::new(State::Idle),
            epoch: AtomicU64::new(0),
        };
        Self {
            inner: Arc::new(inner),
        }
    }

    /// The child that every node has: it follows the writer, and when this node is to write, opens the store and runs the tree that `make` makes
    /// with it. Before the work moves to another node, the tree is shut down and the store closed.
    ///
    /// With an [exclusive](treewarden_cluster::singleton::SingletonConfig::exclusive) singleton no two nodes write at the same time, and the store is opened
    /// [by the token](StoreOptions::token) of the lease.
    pub fn child(
        &self,
        config: impl Into<SingletonOptions>,
        make: impl Fn(&Store, Term) -> Supervisor + Send + Sync + 'static,
    ) -> Child {
        let (replica, make, config) = (self.clone(), Arc::new(make), config.into());
        let is_exclusive = config.is_exclusive();
        let name: Arc<str> = self.inner.name.as_str().into();
        let root = name.clone();
        let writer = singleton::child(
            format!("{name}-writer"),
            self.inner.node.clone(),
            config,
            move |term| {
                let (replica, make) = (replica.clone(), make.clone());
                let serve = Child::task("store", move |cx| {
                    take_over::serve(cx, replica.clone(), (term, is_exclusive), make.clone())
                });
                // As long as its own children need.
                let serve = serve.shutdown(Shutdown::Infinity);
                Supervisor::one_for_one(format!("{root}-store")).child(serve)
            },
        );
        Supervisor::one_for_one(name)
            .child(self.follower())
            .child(writer)
            .into()
    }

    /// The child that follows whoever writes, for those who [open](Self::open) the store by themselves.
    pub fn follower(&self) -> Child {
        let replica = self.clone();
        Child::task("follower", move |cx| follow::run(cx, replica.clone()))
    }

    /// What it does, and how far it is.
    pub async fn status(&self) -> Status {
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

    /// The highest epoch that it has heard of.
    pub(crate) fn epoch(&self) -> u64 {
        self.inner.epoch.load(Ordering::Relaxed)
    }

    /// Somebody writes in this term, or is about to. Whoever writes in an earlier one ends, and no copy follows such a writer any more: so a copy
    /// never confirms more to it than the position in its greeting.
    pub(crate) fn hear_of(&self, state: &State, other: u64) {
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

    /// The other replicas that can be reached.
    pub(crate) fn others(&self) -> Vec<ClusterRef<Message>> {
        let mut all = self.inner.node.groups().members(&self.group());
        all.retain(|one: &ClusterRef<Message>| !one.is_local());
        all
    }

    /// Answers the others, until it is dropped.
    pub(crate) fn answer(&self) -> Result<Answering, Failure> {
        let actor = self.inner.node.system().spawn(Answerer(self.clone()));
        let groups = self.inner.node.groups();
        groups.join(&self.group(), &actor)?;
        Ok(Answering(actor))
    }
}

impl State {
    pub(crate) fn position(&self) -> u64 {
        self.end().unwrap_or_default().position
    }

    /// `None`: the files are not open.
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

/// Stops the actor that answers when nobody follows any more.
pub(crate) struct Answering(ActorRef<Message>);

impl Drop for Answering {
    fn drop(&mut self) {
        self.0.stop();
    }
}

/// Answers other replicas.
struct Answerer(Replica);

impl Actor for Answerer {
    type Msg = Message;
    type Error = Failure;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Message::Greet { epoch, reply } => {
                let mut state = self.0.state().await;
                self.0.hear_of(&state, epoch);
                // Files that are not open just now may have what nobody else has.
                if let Err(error) = follow::is_open(&self.0, &mut state).await {
                    tracing::debug!(%error, "this replica cannot say what it has");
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
                self.0.hear_of(&state, epoch);
                match &mut *state {
                    State::Idle => reply.send(Err("it has nothing open".into())),
                    State::Copies(copy) => {
                        let answer = copy.answer(&ask).map_err(|error| error.to_string());
                        reply.send(answer.map(|answer| SharedBytes(answer.into())));
                    }
                    State::Writes { source, .. } => next(source.clone(), ask, reply),
                }
            }
        }
        Ok(())
    }
}

/// In a task of its own: it may wait, and others ask meanwhile. Each copy asks one thing at a time.
fn next(source: Source, ask: SharedBytes, reply: Reply<Result<SharedBytes, String>>) {
    tokio::spawn(async move {
        let answer = source.answer(&ask, PATIENCE).await;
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
