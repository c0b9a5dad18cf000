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
use treewarden_base::{sync::MutexExt, task::reporting};
use treewarden_cluster::{Node, groups::Address, remote::RemoteMessage};
use treewarden_runtime::{Actor, ActorRef, Context, Failure, MessageContext, Reply};
use treewarden_supervisor::{Backoff, Child, ChildKey, Shutdown, Supervisor, TaskContext, Tree};

use super::{
    arguments::Arguments,
    kinds::Kinds,
    margins::{Contacts, Items},
    order::ASK_AGAIN_AFTER,
    pending::{PendingStart, PendingStarts, has_passed},
    placed::{Placed, PlacedChildren},
    singleton::{LastTree, TreeGuard},
    starts::{self, Stage},
    terms::{Terms, is_same_controller},
};

/// The name under which a host is exposed.
pub(super) const TARGET: &str = "~host";
/// The group of all hosts.
pub(super) const HOSTS: &str = "~hosts";
/// The group of all placed children.
pub(super) const PLACED: &str = "~placed";
/// The target in the address of a child that has exited right after its start. No actor has it.
const EXITED: &str = "~exited";

/// How long a host keeps stopping removed items before the waiting requests get their turn.
const CLEANUP_TURN: Duration = Duration::from_secs(1);

/// A request to a host. The order of the variants is the wire format.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    /// Occupies the first variant number, which the protocol does not use.
    Reserved(Never),
    /// Stops a child manually. The reply is whether the child was running.
    Stop { id: String, reply: Reply<bool> },
    /// Stops a child for a controller.
    StopInTerm {
        id: String,
        term: (String, u64),
        reply: Reply<Result<bool, Refusal>>,
    },
    /// Starts a child.
    Start {
        start: Start,
        reply: Reply<Result<Address, Refusal>>,
    },
    /// Stops the children of a controller that are not among its items.
    KeepOnly {
        items: BTreeSet<String>,
        term: (String, u64),
        reply: Reply<Result<(), Refusal>>,
    },
}

/// A type without values, which no message can be decoded as.
#[derive(Serialize, Deserialize)]
pub(super) enum Never {}

impl RemoteMessage for Order {
    const NAME: &'static str = "treewarden/host";
    const VERSION: u32 = 1;
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Start {
    pub(super) kind: String,
    pub(super) id: String,
    pub(super) group: String,
    pub(super) arguments: Arguments,
    /// The name and epoch of the requesting controller, or `None` for a manual request.
    pub(super) term: Option<(String, u64)>,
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
    /// The host was too busy to try the start, or the child failed to start. A child that cannot
    /// be added to its groups is stopped again, and may have run until then.
    #[error("the child failed to start: {reason}")]
    Failed {
        /// A human-readable description of the failure.
        reason: String,
    },
}

/// Returns a child that lets other nodes start children of these `kinds` on this node.
///
/// Placed children are supervised in a separate tree with the same name as the host, and stop with
/// the host. The items of a [controller](super::keeper()) also stop when this node loses its majority
/// or is [cut off](treewarden_cluster::membership::Metadata::is_cut_off), and are killed before they
/// are placed again elsewhere. Children that were [started](super::start()) directly keep running.
///
/// Like any supervisor, a host starts or stops one child at a time. Other requests wait for a slow
/// start for half of their timeout, and are then rejected. Behind a slow stop, they can time out.
/// A slow restart of a child rejects requests to start another child in the same way. A request to
/// start a child that is already running, starting or queued keeps waiting, and can time out.
///
/// An item that is still starting when its node is lost stops only after that start. A start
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

    // A child that keeps crashing gets a growing backoff, and does not affect its siblings. A child
    // that drained could overlap with its successor on another node.
    let tree = Supervisor::dynamic(name)
        .intensity(u32::MAX, Duration::from_secs(1))
        .without_default_drain()
        .launch_owned(cx.system())?;
    last_tree.set(&tree);

    let children = SharedChildren::default();
    let stage = starts::publish(&node);
    let items = Items {
        tree: tree.clone(),
        children: children.clone(),
    };
    let books = Books {
        contacts: Contacts::new(items.clone()),
        stage: stage.clone(),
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
        stage,
        pending: PendingStarts::default(),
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
        never = stop_items_when_lost(&node, &items, &books) => match never {},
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
async fn stop_items_when_lost(node: &Node, items: &Items, books: &Mutex<Books>) -> Infallible {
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
            items.stop_all().await;

            // A start that was under way has added its item by the time that it frees the lock.
            let _books = books.lock().await;
            items.stop_all().await;
        }
        if has_stopped {
            break;
        }
    }
    std::future::pending().await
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
    stage: watch::Sender<Stage>,
    pending: PendingStarts,
    orders: JoinSet<()>,
}

impl Actor for HostActor {
    type Msg = Order;
    type Error = Infallible;

    async fn handle(&mut self, order: Order, cx: &mut Context<Self>) -> Result<(), Infallible> {
        // A `JoinSet` keeps its finished tasks until they are joined.
        while self.orders.try_join_next().is_some() {}

        // Each request gets a task, so that it can time out while it waits for a slow start.
        let mut books = enqueue(self.books.clone());
        let deadline = cx.message().and_then(MessageContext::deadline);
        let stage = self.stage.clone();
        let task: Execution = match order {
            Order::Reserved(never) => match never {},
            Order::Start { start, reply } => self.start_in_turn(books, start, deadline, reply),
            Order::Stop { id, reply } => Box::pin(async move {
                let turn = turn(&mut books, deadline, || obstacle(&stage, &id)).await;
                // A `bool` cannot express a refusal. A refused or late request therefore drops
                // `reply`, and the caller must treat the outcome as unknown.
                if let Ok(mut books) = turn
                    && !has_passed(deadline)
                {
                    reply.send(books.stop(&id).await);
                }
            }),
            Order::StopInTerm { id, term, reply } => Box::pin(async move {
                let turn = turn(&mut books, deadline, || obstacle(&stage, &id)).await;
                reply.send(match turn {
                    Ok(mut books) => {
                        // After the deadline, the controller may have changed its plan, so a late
                        // stop is refused like one from an earlier term.
                        if !has_passed(deadline) && books.admits(Some(term)) {
                            Ok(books.stop(&id).await)
                        } else {
                            Err(Refusal::Outdated)
                        }
                    }
                    Err(busy) => Err(busy),
                });
            }),
            Order::KeepOnly { items, term, reply } => {
                let shared = self.books.clone();
                Box::pin(async move {
                    reply.send(keep_only(books, &shared, &items, &term, deadline).await);
                })
            }
        };
        self.orders.spawn(reporting(task));
        Ok(())
    }
}

impl HostActor {
    /// Returns the task that starts a child once the earlier requests are done.
    fn start_in_turn(
        &mut self,
        mut queued: Queued,
        start: Start,
        deadline: Option<Instant>,
        reply: Reply<Result<Address, Refusal>>,
    ) -> Execution {
        let request = self.pending.add(&start.id, deadline);
        let children = self.children.clone();
        let stage = self.stage.clone();

        Box::pin(async move {
            // After a refusal, the caller would start a second instance elsewhere. A child is
            // queued, starting, then running. The checks have that order, so they cannot miss it.
            let refusal = || {
                if request.has_predecessor() {
                    return None;
                }
                obstacle(&stage, &start.id).filter(|_| children.locked().get(&start.id).is_none())
            };
            let result = match turn(&mut queued, deadline, refusal).await {
                Ok(mut books) => books.start(start, &request).await,
                Err(busy) => Err(busy),
            };

            drop(request);
            reply.send(result);
        })
    }
}

/// The table of the children. A request can read it while it waits for its turn.
type SharedChildren = Arc<sync::Mutex<PlacedChildren>>;

/// The task that executes a request and replies to it.
type Execution = Pin<Box<dyn Future<Output = ()> + Send>>;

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

/// Stops the children of a controller that are not among its items. It takes turns with the other
/// requests, so that slow cleanups do not hold back the items that replace them.
///
/// The controller repeats a request that has expired before all of them have stopped.
async fn keep_only(
    mut turn: Queued,
    shared: &Arc<Mutex<Books>>,
    items: &BTreeSet<String>,
    term: &(String, u64),
    deadline: Option<Instant>,
) -> Result<(), Refusal> {
    loop {
        let mut books = turn.await;
        if has_passed(deadline) || !books.admits(Some(term.clone())) {
            return Err(Refusal::Outdated);
        }
        if books.stop_removed(&term.0, items).await {
            return Ok(());
        }
        turn = enqueue(shared.clone());
    }
}

/// Publishes the stages of a start, and its end when dropped.
struct StageGuard(watch::Sender<Stage>);

impl StageGuard {
    fn enter(&self, stage: Stage) {
        self.0.send_replace(stage);
    }
}

impl Drop for StageGuard {
    fn drop(&mut self) {
        self.enter(Stage::Idle);
    }
}

/// Waits until a request can be executed.
///
/// When half of the request's timeout has passed, `refusal` may reject it, so that the caller has
/// time to try elsewhere. Otherwise the request keeps its place.
async fn turn(
    books: &mut Queued,
    deadline: Option<Instant>,
    refusal: impl FnOnce() -> Option<Refusal>,
) -> Result<OwnedMutexGuard<Books>, Refusal> {
    if let Ok(books) = timeout(half_of_remaining(deadline), &mut *books).await {
        return Ok(books);
    }
    match refusal() {
        Some(busy) => Err(busy),
        None => Ok(books.await),
    }
}

fn half_of_remaining(deadline: Option<Instant>) -> Duration {
    deadline.map_or(Duration::MAX, |deadline| {
        deadline.saturating_duration_since(Instant::now()) / 2
    })
}

/// Returns the refusal of a request for `id` if the host is busy with another start.
fn obstacle(stage: &watch::Sender<Stage>, id: &str) -> Option<Refusal> {
    match &*stage.borrow() {
        Stage::AwaitingTree => Some(busy_with("restarting a child")),
        Stage::Starting(other) if other != id => Some(busy_with(&format!("starting {other}"))),
        Stage::Starting(_) | Stage::Idle => None,
    }
}

fn busy_with(work: &str) -> Refusal {
    let reason = format!("the host is still {work}, and starts one child at a time");
    Refusal::Failed { reason }
}

/// The children of the host, and the latest term of each controller.
struct Books {
    tree: Tree,
    node: Weak<Node>,
    kinds: Kinds,
    children: SharedChildren,
    stage: watch::Sender<Stage>,
    terms: Terms,
    contacts: Contacts,
    last_failure: Option<FailedStart>,
}

/// A start that has failed, for the requests that repeat it.
struct FailedStart {
    start: Start,
    reason: String,
    /// The equal requests that arrive before this time get the same result.
    answers_until: Instant,
}

impl Books {
    /// Returns whether to execute a request from this term. Manual requests are always accepted.
    fn admits(&mut self, term: Option<(String, u64)>) -> bool {
        term.is_none_or(|(who, epoch)| self.terms.admit(who, epoch, Instant::now()))
    }

    /// Starts a child unless the host must refuse it, and returns its address.
    async fn start(&mut self, start: Start, request: &PendingStart) -> Result<Address, Refusal> {
        // The node has been dropped. Like a draining one, it will accept no more children.
        let Some(node) = self.node.upgrade() else {
            return Err(Refusal::Draining);
        };
        if !self.admits(start.term.clone()) {
            return Err(Refusal::Outdated);
        }

        // A repeated request must learn its result, even if the host would now refuse it.
        if let Some(result) = self.earlier_result(&node, &start, request) {
            return Err(result);
        }

        // The tree replies once it has finished its current restart. The checks follow this wait,
        // so that they are current. The count fails only if the tree is shutting down.
        let stage = StageGuard(self.stage.clone());
        stage.enter(Stage::AwaitingTree);
        let counts = timeout(
            half_of_remaining(request.deadline),
            self.tree.count_children(),
        )
        .await;
        let counts = counts.map_err(|_| busy_with("restarting a child"))?;
        let counts = counts.map_err(|_| Refusal::Draining)?;

        if !self.may_run(&node, &start).await {
            return Err(Refusal::Draining);
        }

        // The stage precedes the checks, so that a drain either sees this start or prevents it.
        stage.enter(Stage::Starting(start.id.clone()));

        // The caller has stopped waiting, and may have started the child on another node.
        if request.has_expired() {
            let reason = "the request timed out while it was queued".to_owned();
            return Err(Refusal::Failed { reason });
        }
        let metadata = node.agent().metadata();
        if metadata.is_draining() || (start.term.is_some() && is_lost(&node)) {
            return Err(Refusal::Draining);
        }
        if metadata.is_cordoned() {
            return Err(Refusal::Cordoned);
        }
        if let Some(children_max) = self.kinds.most()
            && counts.workers + counts.supervisors >= children_max
        {
            return Err(Refusal::TooMany { children_max });
        }

        let result = self.launch(&node, &start).await;

        // The other items have stopped if the contact has ended during this start.
        if result.is_ok() && !self.may_run(&node, &start).await {
            self.stop(&start.id).await;
            return Err(Refusal::Draining);
        }
        if let Err(Refusal::Failed { reason }) = &result {
            // A controller whose request has timed out repeats it after a pause.
            let will_repeat = start.term.is_some() && request.has_expired();
            let pause = will_repeat.then_some(2 * ASK_AGAIN_AFTER);
            self.last_failure = Some(FailedStart {
                start,
                reason: reason.clone(),
                answers_until: Instant::now() + pause.unwrap_or_default(),
            });
        }
        result
    }

    /// Returns whether this node has the contact that the child needs. Only items need any.
    async fn may_run(&mut self, node: &Node, start: &Start) -> bool {
        match &start.term {
            Some((controller, _)) => self.contacts.allow(node, controller).await,
            None => true,
        }
    }

    /// Returns the reply to a request whose child already runs, or has just failed to start.
    fn earlier_result(
        &self,
        node: &Node,
        start: &Start,
        request: &PendingStart,
    ) -> Option<Refusal> {
        if let Some(child) = self.children.locked().get(&start.id) {
            // A controller would take that child for its replica, and never find it in the group.
            if start.term.is_some() && child.controller.is_none() {
                let reason = "a child that was started manually has the same ID".to_owned();
                return Some(Refusal::Failed { reason });
            }

            // The node may have rejoined under a new boot since the start.
            let address = Address {
                node: node.id(),
                ..child.actor.address.clone()
            };
            return Some(Refusal::AlreadyRunning { address });
        }

        // Another attempt could outlast this request too, and its caller would never get a result.
        let failure = self.last_failure.as_ref()?;
        let is_repeat = failure.start == *start && request.arrived_at < failure.answers_until;
        is_repeat.then(|| Refusal::Failed {
            reason: failure.reason.clone(),
        })
    }

    /// Creates and starts a child, adds it to its groups, and returns its address.
    async fn launch(&mut self, node: &Node, start: &Start) -> Result<Address, Refusal> {
        let kind = self.kinds.get(&start.kind).ok_or(Refusal::UnknownKind)?;
        let failed = |reason: String| Refusal::Failed { reason };

        // Without a reply, a controller would take the start for pending, and keep repeating it.
        let make = AssertUnwindSafe(|| {
            let _site = crate::arguments::enter_site(node);
            (kind.make)(&start.id, &start.arguments)
        });
        let made = catch_unwind(make).map_err(|_| {
            failed(format!(
                "the function of the kind {:?} panicked",
                start.kind
            ))
        })?;
        let child = made.map_err(|error| {
            tracing::warn!(kind = start.kind, id = start.id, %error, "failed to decode the arguments of a placed child");
            Refusal::BadArguments
        })?;

        // The tree has no restart limit, so only the backoff slows down a child that keeps
        // crashing.
        let backoff = Backoff::exponential(Duration::from_millis(100), Duration::from_secs(10));
        let started = self.tree.start_child(child.backoff(backoff)).await;
        let handle = started.map_err(|error| failed(error.to_string()))?;

        match (kind.enter)(&node.groups(), &handle, &[&start.group, PLACED]) {
            Ok(actor) => {
                let address = actor.address.clone();
                let placed = Placed {
                    key: handle.key(),
                    actor,
                    controller: start.term.as_ref().map(|(name, _)| name.clone()),
                };
                self.children.locked().insert(start.id.clone(), placed);
                Ok(address)
            }
            Err(_) if self.has_exited(handle.key()).await => {
                // A controller would wait in vain for the replica to appear in its group.
                if start.term.is_some() {
                    return Err(failed("it exited right after its start".to_owned()));
                }

                // After a refusal, the caller would repeat the child's work elsewhere.
                Ok(Address {
                    node: node.id(),
                    target: EXITED.to_owned(),
                })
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

    /// Returns whether the tree has removed a child. A failed lookup does not prove that, because
    /// it also fails for a running child that is not an actor.
    async fn has_exited(&self, key: ChildKey) -> bool {
        let children = self.tree.which_children().await;
        children.is_ok_and(|children| children.iter().all(|child| child.key != key))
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
