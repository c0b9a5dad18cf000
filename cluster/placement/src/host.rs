//! The host, which starts and supervises children of this node's [kinds](super::Kinds) at the
//! request of other nodes.

use std::{
    collections::BTreeSet,
    convert::Infallible,
    future::ready,
    panic::{AssertUnwindSafe, catch_unwind},
    pin::Pin,
    sync::{self, Arc, Weak},
    task::{self, Poll, Waker},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Mutex, OwnedMutexGuard, watch},
    task::{JoinSet, coop::unconstrained},
    time::{Instant, timeout},
};
use treewarden_base::{join::join_all, sync::MutexExt, task::reporting};
use treewarden_cluster::{Node, groups::Address, remote::RemoteMessage};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, MessageContext, Reply};
use treewarden_supervisor::{Backoff, Child, Shutdown, Supervisor, TaskContext, Tree};

use super::{
    arguments::Arguments,
    kinds::Kinds,
    order::ASK_AGAIN_AFTER,
    placed::{Placed, PlacedChildren},
    singleton::{LastTree, TreeGuard},
    starts,
    terms::{Terms, is_same_controller},
};

/// The name under which a host is exposed.
pub(super) const TARGET: &str = "~host";
/// The group of all hosts.
pub(super) const HOSTS: &str = "~hosts";
/// The group of all placed children.
pub(super) const PLACED: &str = "~placed";

/// How long a host keeps stopping removed items before the waiting requests get their turn.
const CLEANUP_TURN: Duration = Duration::from_secs(1);

/// A request to a host.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    /// Starts a child with arguments in postcard.
    Start {
        start: Start<Vec<u8>>,
        reply: Reply<Result<Address, Refusal>>,
    },
    /// Stops a child manually. The reply is whether the child was running.
    Stop { id: String, reply: Reply<bool> },
    /// Stops a child for a controller. Hosts of earlier versions cannot decode this, and are sent
    /// [`Stop`](Self::Stop) instead.
    StopInTerm {
        id: String,
        term: (String, u64),
        reply: Reply<Result<bool, Refusal>>,
    },
    /// Starts a child. Hosts of earlier versions cannot decode this, and are sent
    /// [`Start`](Self::Start) instead.
    StartWith {
        start: Start,
        reply: Reply<Result<Address, Refusal>>,
    },
    /// Stops the children of a controller that are not among its items. Hosts of earlier versions
    /// cannot decode this.
    KeepOnly {
        items: BTreeSet<String>,
        term: (String, u64),
        reply: Reply<Result<(), Refusal>>,
    },
}

impl RemoteMessage for Order {
    const NAME: &'static str = "treewarden/host";
    const VERSION: u32 = 1;
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Start<A = Arguments> {
    pub(super) kind: String,
    pub(super) id: String,
    pub(super) group: String,
    pub(super) arguments: A,
    /// The name and epoch of the requesting controller, or `None` for a manual request.
    pub(super) term: Option<(String, u64)>,
}

impl<A> Start<A> {
    pub(super) fn with_arguments<B>(&self, arguments: B) -> Start<B> {
        Start {
            kind: self.kind.clone(),
            id: self.id.clone(),
            group: self.group.clone(),
            arguments,
            term: self.term.clone(),
        }
    }
}

/// The reason why a host did not start a child. Nothing is left running.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The node has not registered this kind.
    #[error("the node does not know this kind; register it there with Kinds::actor")]
    UnknownKind,
    /// The arguments could not be decoded for this kind. The nodes may run different versions of
    /// the program.
    #[error("the arguments cannot be decoded for this kind")]
    BadArguments,
    /// A child with this ID already runs on the host.
    #[error("a child with this ID is already running as {address}")]
    AlreadyRunning {
        /// The address of that child.
        address: Address,
    },
    /// The host already runs its maximum number of children.
    #[error("the node has reached its limit of {children_max} placed children")]
    TooMany {
        /// The limit.
        children_max: usize,
    },
    /// The node is draining, and accepts no new children.
    #[error("the node is draining and accepts no new children")]
    Draining,
    /// The node is cordoned. It keeps its children, and accepts no new ones.
    #[error("the node is cordoned and accepts no new children")]
    Cordoned,
    /// The host has received a request from a newer controller term within the last ten seconds.
    #[error("request rejected: the node has already seen a newer term")]
    Outdated,
    /// The child failed to start, or could not be added to its groups.
    #[error("the child failed to start: {reason}")]
    Failed {
        /// A human-readable description of the failure.
        reason: String,
    },
}

/// Returns a child that lets other nodes start children of these `kinds` on this node.
///
/// Placed children are supervised in a separate tree with the same name as the host, and stop with
/// the host. The items of a [controller](super::keeper()) also stop when this node is down or
/// [cut off](treewarden_cluster::membership::Metadata::is_cut_off), because they are placed again
/// elsewhere. Children that were [started](super::start()) directly keep running.
///
/// Like any supervisor, a host starts or stops one child at a time. Other requests wait for a slow
/// start for half of their timeout, and are then rejected. Behind a slow stop, they can time out.
/// A request to start a child that is already running or starting keeps waiting, and can time out.
/// The items of a node that is down also stop one by one, after the current start or stop. A start
/// that never finishes blocks the host, so give a [start timeout](Child::start_timeout) to children
/// that wait for something when they start.
pub fn host(name: impl Into<Arc<str>>, node: Arc<Node>, kinds: Kinds) -> Child {
    let name = name.into();
    let last_tree = LastTree::default();
    Child::task(name.clone(), move |cx| {
        serve(
            cx,
            name.clone(),
            node.clone(),
            kinds.clone(),
            last_tree.clone(),
        )
    })
    // The placed children have their own shutdown timeouts.
    .shutdown(Shutdown::SUPERVISOR)
}

/// Runs one incarnation of the host: the tree of the placed children, and the actor that executes
/// the requests of other nodes.
async fn serve(
    cx: TaskContext,
    name: Arc<str>,
    node: Arc<Node>,
    kinds: Kinds,
    last_tree: LastTree,
) -> Result<(), Failure> {
    // If the previous incarnation was killed, its tree may still be running, and its children would
    // compete with the new ones for ports and names.
    last_tree.ended().await;

    // A child that keeps crashing gets a growing backoff, and does not affect its siblings.
    let tree = Supervisor::dynamic(name)
        .intensity(u32::MAX, Duration::from_secs(1))
        .launch_owned(cx.system())?;
    last_tree.set(&tree);

    let children = SharedChildren::default();
    let books = Books {
        tree: tree.clone(),
        node: Arc::downgrade(&node),
        kinds,
        children: children.clone(),
        terms: Terms::default(),
        last_failure: None,
    };
    let books = Arc::new(Mutex::new(books));
    let mut tree = TreeGuard::new(tree);
    let actor = HostActor {
        books: books.clone(),
        children,
        starting: starts::publish(&node),
        orders: JoinSet::new(),
    };
    let actor = treewarden_cluster::internal::spawn(cx.system(), "placement/host", actor);
    actor.leave_stop_to_owner();
    let actor = ActorGuard(actor);

    // The group announces this host, so the actor must be reachable before it joins.
    node.expose(TARGET, &actor.0)?;
    let registration = Registration(&node, &actor.0);
    node.groups().join(HOSTS, &actor.0)?;
    cx.ready();

    let exit = tokio::select! {
        reason = tree.ended() => Some(format!("the tree of the placement host exited: {reason}")),
        reason = actor.0.closed() => Some(format!("the placement host exited: {reason}")),
        never = stop_items_when_lost(&node, &books) => match never {},
        () = cx.cancelled() => None,
    };

    // An actor that is spawned during a shutdown of the system ends at once, so a restart of this
    // child would fail again.
    if let Some(exit) = exit.filter(|_| !cx.system().is_closed()) {
        return Err(Failure::msg(exit));
    }

    // The actor stops first, so that it starts no child in a tree that is shutting down.
    actor.0.stop();
    actor.0.closed().await;
    drop(registration);
    tree.close().await;
    cx.cancelled().await;
    Ok(())
}

/// Returns whether the other nodes do without this one.
fn is_lost(node: &Node) -> bool {
    node.agent().state().is_down() || node.agent().metadata().is_cut_off()
}

/// Stops the items of controllers whenever this node is lost.
async fn stop_items_when_lost(node: &Node, books: &Mutex<Books>) -> Infallible {
    let mut events = node.events();
    let mut metadata = node.agent().metadata_changes();
    let mut boot = node.id();
    loop {
        let has_stopped = tokio::select! {
            event = events.next() => event.is_none(),
            Ok(()) = metadata.changed() => false,
        };

        // The node may have rejoined before this task has seen it down.
        let has_rejoined = std::mem::replace(&mut boot, node.id()) != boot;
        if has_rejoined || has_stopped || is_lost(node) {
            books.lock().await.stop_items().await;
        }
        if has_stopped {
            return std::future::pending().await;
        }
    }
}

/// Frees the host's name when dropped. A killed actor frees it later, possibly after the restart.
struct Registration<'a>(&'a Node, &'a ActorRef<Order>);

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        self.0.groups().leave(HOSTS, self.1);
        self.0.withdraw(TARGET);
    }
}

/// Kills the actor when dropped, in case it was not stopped gracefully.
struct ActorGuard(ActorRef<Order>);

impl Drop for ActorGuard {
    fn drop(&mut self) {
        self.0.kill();
    }
}

/// The host's actor. It accepts requests while another one runs, so that it can reject those that
/// would wait too long.
struct HostActor {
    /// The host's state. The request that is being executed holds the lock.
    books: Arc<Mutex<Books>>,
    children: SharedChildren,
    /// The ID of the child that is being started.
    starting: watch::Sender<Option<String>>,
    orders: JoinSet<()>,
}

impl Actor for HostActor {
    type Msg = Order;
    type Error = Infallible;

    async fn handle(&mut self, order: Order, cx: &mut Context<Self>) -> Result<(), Infallible> {
        // A `JoinSet` keeps its finished tasks until they are joined.
        while self.orders.try_join_next().is_some() {}

        // Each request gets a task, so that it can time out while it waits for a slow start.
        let shared = self.books.clone();
        let mut books = enqueue(shared.clone());
        let children = self.children.clone();
        let starting = self.starting.clone();
        let deadline = cx.message().and_then(MessageContext::deadline);
        self.orders.spawn(reporting(async move {
            let has_expired = || deadline.is_some_and(|deadline| deadline <= Instant::now());
            match order {
                Order::Start { start, reply } => {
                    let start =
                        start.with_arguments(Arguments::from_postcard(start.arguments.clone()));
                    reply.send(start_in_turn(books, &children, &starting, start, deadline).await);
                }
                Order::StartWith { start, reply } => {
                    reply.send(start_in_turn(books, &children, &starting, start, deadline).await);
                }
                Order::Stop { id, reply } => {
                    let turn = turn(&mut books, &starting, &id, deadline).await;
                    // A `bool` cannot express a refusal. A refused or late request therefore drops
                    // `reply`, and the caller must treat the outcome as unknown.
                    if let Ok(mut books) = turn
                        && !has_expired()
                    {
                        reply.send(books.stop(&id).await);
                    }
                }
                Order::StopInTerm { id, term, reply } => {
                    let turn = turn(&mut books, &starting, &id, deadline).await;
                    reply.send(match turn {
                        Ok(mut books) => {
                            // After the deadline, the controller may have changed its plan, so a
                            // late stop is refused like one from an earlier term.
                            if !has_expired() && books.admits(Some(term)) {
                                Ok(books.stop(&id).await)
                            } else {
                                Err(Refusal::Outdated)
                            }
                        }
                        Err(busy) => Err(busy),
                    });
                }
                Order::KeepOnly { items, term, reply } => {
                    reply.send(keep_only(books, &shared, &items, &term, has_expired).await);
                }
            }
        }));
        Ok(())
    }
}

/// The table of the children. A request can read it while it waits for its turn.
type SharedChildren = Arc<sync::Mutex<PlacedChildren>>;

/// A place in the queue for the host's state.
type Queued = Pin<Box<dyn Future<Output = OwnedMutexGuard<Books>> + Send>>;

/// Takes the next place in the queue at once, because the tasks of the requests start in any order.
fn enqueue(books: Arc<Mutex<Books>>) -> Queued {
    // Without a cooperative budget, the poll would return before it has joined the queue.
    let mut lock = Box::pin(unconstrained(books.lock_owned()));
    match lock
        .as_mut()
        .poll(&mut task::Context::from_waker(Waker::noop()))
    {
        Poll::Ready(books) => Box::pin(ready(books)),
        Poll::Pending => lock,
    }
}

/// Starts a child once the earlier requests are done.
async fn start_in_turn(
    mut queued: Queued,
    children: &SharedChildren,
    starting: &watch::Sender<Option<String>>,
    start: Start,
    deadline: Option<Instant>,
) -> Result<Address, Refusal> {
    let arrived_at = Instant::now();
    let is_running = || children.locked().get(&start.id).is_some();
    let mut books = match turn(&mut queued, starting, &start.id, deadline).await {
        Ok(books) => books,
        // After a refusal, the caller would start a second instance elsewhere. The request keeps its
        // place instead of replying now, because an earlier request may still stop the child.
        Err(_) if is_running() => queued.await,
        Err(busy) => return Err(busy),
    };

    // Another attempt could outlast this request too, and its caller would never get a result.
    if let Some(failure) = &books.last_failure
        && failure.id == start.id
        && arrived_at < failure.answers_until
    {
        let reason = failure.reason.clone();
        return Err(Refusal::Failed { reason });
    }

    // While this start runs, `turn` lets a repeated request for the same child wait, and rejects
    // other requests after half of their timeout.
    starting.send_replace(Some(start.id.clone()));
    let _under_way = StartGuard(starting);
    let has_expired = || deadline.is_some_and(|deadline| deadline <= Instant::now());
    books.start(start, has_expired).await
}

/// Stops the children of a controller that are not among its items. It takes turns with the other
/// requests, so that slow cleanups do not hold back the items that replace them.
///
/// The controller repeats a request that has expired before all of them have stopped.
async fn keep_only(
    mut turn: Queued,
    shared: &Arc<Mutex<Books>>,
    items: &BTreeSet<String>,
    term: &(String, u64),
    has_expired: impl Fn() -> bool,
) -> Result<(), Refusal> {
    loop {
        let mut books = turn.await;
        if has_expired() || !books.admits(Some(term.clone())) {
            return Err(Refusal::Outdated);
        }
        if books.stop_removed(&term.0, items).await {
            return Ok(());
        }
        turn = enqueue(shared.clone());
    }
}

/// Records the end of a start when dropped.
struct StartGuard<'a>(&'a watch::Sender<Option<String>>);

impl Drop for StartGuard<'_> {
    fn drop(&mut self) {
        self.0.send_replace(None);
    }
}

/// Waits until a request for `id` can be executed.
///
/// If another child is still starting when half of the request's timeout has passed, the request is
/// rejected, so that the caller has time to try elsewhere. A request for the child that is starting
/// keeps waiting, and gets the result of that start.
async fn turn(
    books: &mut Queued,
    starting: &watch::Sender<Option<String>>,
    id: &str,
    deadline: Option<Instant>,
) -> Result<OwnedMutexGuard<Books>, Refusal> {
    if let Some(deadline) = deadline {
        let patience = deadline.saturating_duration_since(Instant::now()) / 2;
        if let Ok(books) = timeout(patience, &mut *books).await {
            return Ok(books);
        }
        if let Some(other) = starting.borrow().as_ref().filter(|other| *other != id) {
            let reason =
                format!("the host is still starting {other}, and starts one child at a time");
            return Err(Refusal::Failed { reason });
        }
    }
    Ok(books.await)
}

/// The children of the host, and the latest term of each controller.
struct Books {
    tree: Tree,
    node: Weak<Node>,
    kinds: Kinds,
    children: SharedChildren,
    terms: Terms,
    last_failure: Option<FailedStart>,
}

/// A start that has failed, for the requests that repeat it.
struct FailedStart {
    id: String,
    reason: String,
    /// The requests that arrive before this time get the same result.
    answers_until: Instant,
}

impl Books {
    /// Returns whether to execute a request from this term. Manual requests are always accepted.
    fn admits(&mut self, term: Option<(String, u64)>) -> bool {
        term.is_none_or(|(who, epoch)| self.terms.admit(who, epoch, Instant::now()))
    }

    /// Starts a child, adds it to its groups, and returns its address. `has_expired` returns
    /// whether the deadline of the request has passed.
    async fn start(
        &mut self,
        start: Start,
        has_expired: impl Fn() -> bool,
    ) -> Result<Address, Refusal> {
        // The node has been dropped. Like a draining one, it will accept no more children.
        let Some(node) = self.node.upgrade() else {
            return Err(Refusal::Draining);
        };
        let controller = start.term.as_ref().map(|(name, _)| name.clone());
        if !self.admits(start.term) {
            return Err(Refusal::Outdated);
        }

        // A repeated request must learn that its child runs, even if the host would now refuse it.
        if let Some(child) = self.children.locked().get(&start.id) {
            // A controller would take that child for its replica, and never find it in the group.
            if controller.is_some() && child.controller.is_none() {
                let reason = "a child that was started manually has the same ID".to_owned();
                return Err(Refusal::Failed { reason });
            }

            // The node may have rejoined under a new boot since the start.
            let address = Address {
                node: node.id(),
                ..child.actor.address.clone()
            };
            return Err(Refusal::AlreadyRunning { address });
        }

        // The caller has stopped waiting, and may have started the child on another node.
        if has_expired() {
            let reason = "the request timed out while it was queued".to_owned();
            return Err(Refusal::Failed { reason });
        }
        let metadata = node.agent().metadata();
        if metadata.is_draining() || (controller.is_some() && is_lost(&node)) {
            return Err(Refusal::Draining);
        }
        if metadata.is_cordoned() {
            return Err(Refusal::Cordoned);
        }
        if let Some(children_max) = self.kinds.most() {
            // The table may still have children that have exited. The count fails only if the tree
            // is shutting down.
            let counts = self.tree.count_children().await;
            let counts = counts.map_err(|_| Refusal::Draining)?;
            if counts.workers + counts.supervisors >= children_max {
                return Err(Refusal::TooMany { children_max });
            }
        }

        let kind = self.kinds.get(&start.kind).ok_or(Refusal::UnknownKind)?;

        // Without a reply, a controller would take the start for pending, and keep repeating it.
        let make = AssertUnwindSafe(|| (kind.make)(&start.id, &start.arguments));
        let made = catch_unwind(make).map_err(|_| Refusal::Failed {
            reason: format!("the function of the kind {:?} panicked", start.kind),
        })?;
        let child = made.map_err(|error| {
            tracing::warn!(kind = start.kind, id = start.id, %error, "failed to decode the arguments of a placed child");
            Refusal::BadArguments
        })?;

        // The tree has no restart limit, so only the backoff slows down a child that keeps
        // crashing.
        let backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(10));
        let failed = |reason: String| Refusal::Failed { reason };
        let started = self.tree.start_child(child.backoff(backoff)).await;
        if let Err(error) = &started {
            // A controller whose request has timed out repeats it after a pause.
            let will_repeat = controller.is_some() && has_expired();
            let pause = will_repeat.then_some(2 * ASK_AGAIN_AFTER);
            self.last_failure = Some(FailedStart {
                id: start.id.clone(),
                reason: error.to_string(),
                answers_until: Instant::now() + pause.unwrap_or_default(),
            });
        }
        let handle = started.map_err(|error| failed(error.to_string()))?;

        match (kind.enter)(&node.groups(), &handle, &[&start.group, PLACED]) {
            Ok(actor) => {
                let address = actor.address.clone();
                let key = handle.key();
                self.children.locked().insert(
                    start.id,
                    Placed {
                        key,
                        actor,
                        controller,
                    },
                );
                Ok(address)
            }
            Err(reason) => {
                // Without its groups, the child could not be found.
                let stopped = self.tree.terminate_child(handle.key()).await;
                tracing::debug!(
                    ?stopped,
                    "stopped a child that could not be added to its groups"
                );
                Err(failed(reason))
            }
        }
    }

    async fn stop_items(&mut self) {
        let items = self.children.locked().remove_items();
        if !items.is_empty() {
            tracing::warn!(
                items = items.len(),
                "this node is down or cut off, so it stops the items that a controller has placed on it"
            );
        }

        // An error means that the child has already exited.
        let stops = items.iter().map(|item| self.tree.terminate_child(item.key));
        join_all(stops).await;
    }

    /// Stops removed items for one [turn](CLEANUP_TURN), and returns whether none is left.
    async fn stop_removed(&mut self, controller: &str, items: &BTreeSet<String>) -> bool {
        let is_removed = |started_by: &str, id: &str| {
            is_same_controller(started_by, controller) && !items.contains(id)
        };
        let removed = self.children.locked().ids_of_items(is_removed);
        if !removed.is_empty() {
            tracing::info!(
                controller,
                items = removed.len(),
                "this node stops the items that their controller no longer has"
            );
        }

        let began = Instant::now();
        for id in removed {
            if began.elapsed() >= CLEANUP_TURN {
                return false;
            }
            self.stop(&id).await;
        }
        true
    }

    async fn stop(&mut self, id: &str) -> bool {
        let Some(Placed { key, .. }) = self.children.locked().remove(id) else {
            return false;
        };
        // An error means that the child has already exited.
        self.tree.terminate_child(key).await.is_ok()
    }
}
