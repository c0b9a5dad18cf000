//! [`ClusterGroups`], the application's handle to the directory of names and groups.

use std::{
    any::Any,
    fmt,
    sync::{Arc, atomic::Ordering},
};

use treewarden_base::task;
use treewarden_runtime::{ActorRef, plumbing::DrainGuard};

use super::{Directory, MarkedTree, State};
use crate::groups::{
    drain::{self, STOPPED, WHOLE_NODE},
    entry::{Address, Found, GroupError},
    local::{Local, LocalAsks},
    reference::ClusterRef,
    replica::Replica,
    subscription::Changes,
    watch::Subject,
};
use crate::remote::{LinksShared, RemoteMessage};

/// This node's view of the cluster-wide names and groups, returned by
/// [`Node::groups`](crate::Node::groups). It is cheap to clone.
///
/// A new entry is visible on this node immediately, and on other nodes when the update reaches
/// them. It lasts until it is removed, its actor is permanently gone, or its node is *down*. It
/// survives restarts of the actor. While its node is *unreachable*, it stays and is marked as such.
///
/// A local actor may belong to another [`System`](treewarden_runtime::System) than the node. The
/// node then keeps a handle of that system for as long as it exists.
///
/// ```no_run
/// # use std::time::Duration;
/// # use serde::{Deserialize, Serialize};
/// # use treewarden_cluster::{Node, groups::ClusterRef, remote::RemoteMessage};
/// # use treewarden_runtime::{ActorRef, Failure, Reply};
/// # #[derive(Serialize, Deserialize)] enum Words { Count(String, Reply<u64>) }
/// # impl RemoteMessage for Words { const NAME: &'static str = "words"; const VERSION: u32 = 1; }
/// # async fn run(node: &Node, worker: ActorRef<Words>, board: ActorRef<Words>) -> Result<(), Failure> {
/// let groups = node.groups();
/// groups.join("workers", &worker)?;
/// groups.register("board", &board)?;
///
/// // On any node:
/// let everybody: Vec<ClusterRef<Words>> = groups.members("workers");
/// if let Some(board) = groups.find::<Words>("board") {
///     let count = board.ask(|reply| Words::Count("one two".into(), reply)).timeout(Duration::from_secs(1)).await?;
/// }
/// # Ok(())
/// # }
/// ```
#[doc(alias = "pg", alias = "Receptionist")]
#[derive(Clone)]
pub struct ClusterGroups {
    pub(in crate::groups) directory: Arc<Directory>,
}

impl ClusterGroups {
    pub(crate) fn new(directory: Arc<Directory>) -> Self {
        Self { directory }
    }

    pub(crate) fn directory(&self) -> &Arc<Directory> {
        &self.directory
    }

    /// Adds a local actor to a group, and exposes it to other nodes. Joining twice has no further
    /// effect.
    ///
    /// # Errors
    ///
    /// See [`GroupError`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let node = Node::start(&System::new("a"), config("a")).await?;
    /// let groups = node.groups();
    /// let counter = node.system().spawn(Counter(0));
    /// groups.join("counters", &counter)?;
    /// assert_eq!(groups.members::<Msg>("counters").len(), 1);
    ///
    /// // An actor that is gone leaves its groups.
    /// counter.stop();
    /// counter.closed().await;
    /// assert!(groups.members::<Msg>("counters").is_empty());
    /// # Ok(())
    /// # }
    /// ```
    pub fn join<M: RemoteMessage>(
        &self,
        group: &str,
        actor: &ActorRef<M>,
    ) -> Result<(), GroupError> {
        self.enter(actor, |state, target| state.replica.join(group, target))
    }

    /// Removes a local actor from a group, and returns whether it was a member.
    pub fn leave<M: RemoteMessage>(&self, group: &str, actor: &ActorRef<M>) -> bool {
        let target = self.target_of(actor);
        self.take_back(|replica| replica.leave(group, &target))
    }

    /// Registers a local actor under a cluster-wide unique name.
    ///
    /// If two nodes claim a name concurrently, both succeed at first. When they learn of each
    /// other, the **older claim** wins, according to the clocks of the two nodes. On a tie, the
    /// older node wins. The other claim is withdrawn, and its node receives
    /// [`Change::NameLost`](crate::groups::Change::NameLost). A name is therefore a way to find an actor, and not a lock.
    ///
    /// A node that was declared down loses each name that another node has registered in its
    /// absence. Its other names count as claimed at its return. An actor in the tree of a running
    /// `singleton::child` takes its name from any other node, and does not lose it.
    ///
    /// # Errors
    ///
    /// See [`GroupError`]. A name whose node is unreachable stays taken until that node is down.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let node = Node::start(&System::new("a"), config("a")).await?;
    /// let groups = node.groups();
    /// groups.register("counter", &node.system().spawn(Counter(1)))?;
    ///
    /// // The name is taken, so the first actor keeps it.
    /// assert!(groups.register("counter", &node.system().spawn(Counter(2))).is_err());
    /// assert_eq!(groups.named("counter").ask(Msg::Total).await?, 1);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "register_name")]
    pub fn register<M: RemoteMessage>(
        &self,
        name: &str,
        actor: &ActorRef<M>,
    ) -> Result<(), GroupError> {
        let is_singleton = self.is_in_singleton_tree(&actor.path());
        self.enter(actor, |state, target| {
            state.register(name, target, is_singleton)
        })
    }

    fn is_in_singleton_tree(&self, path: &str) -> bool {
        let state = self.directory.locked();
        let has_prefix = |tree: &&Arc<MarkedTree>| path.starts_with(&tree.prefix);
        let trees = Vec::from_iter(state.singleton_trees.iter().filter(has_prefix).cloned());
        drop(state);

        // This takes the locks of supervisors, so it follows the release of the directory's lock.
        trees.iter().any(|tree| !(tree.is_foreign)(path))
    }

    /// Gives precedence to the names that actors below `path` register, until the result is dropped.
    ///
    /// Several roots can have one path. `is_foreign` excludes the actors of the others by their paths.
    #[doc(hidden)]
    #[must_use]
    pub fn mark_singleton_tree(
        &self,
        path: &str,
        is_foreign: Box<dyn Fn(&str) -> bool + Send + Sync>,
    ) -> impl Send + use<> {
        let prefix = format!("{path}/");
        let tree = Arc::new(MarkedTree { prefix, is_foreign });
        self.directory.locked().singleton_trees.push(tree.clone());
        SingletonTree {
            directory: self.directory.clone(),
            tree,
        }
    }

    /// Removes the name of a local actor, and returns whether a local actor held it.
    pub fn unregister(&self, name: &str) -> bool {
        self.take_back(|replica| replica.unregister(name))
    }

    /// Returns the addresses of a group's members, including those on unreachable nodes. Nodes with
    /// the same view return the same order.
    #[must_use]
    pub fn addresses(&self, group: &str) -> Vec<Found> {
        self.directory.with(|state| {
            let mut members = state.replica.group(group);
            members.retain(|found| !state.withdraw_if_gone(&found.address));
            members
        })
    }

    /// Returns references to the reachable members of a group.
    ///
    /// A local member whose message type is not `M` is omitted. The type of a remote member is
    /// checked only when a message is sent.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// a.groups().join("counters", &a.system().spawn(Counter(1)))?;
    /// b.groups().join("counters", &b.system().spawn(Counter(2)))?;
    ///
    /// # until_group_has(&a, "counters", 2).await;
    /// // Once the update from `b` has reached `a`:
    /// let mut sum = 0;
    /// for counter in a.groups().members("counters") {
    ///     sum += counter.ask(Msg::Total).await?;
    /// }
    /// assert_eq!(sum, 3);
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn members<M: RemoteMessage>(&self, group: &str) -> Vec<ClusterRef<M>> {
        let found = self.addresses(group);
        let reachable = found.iter().filter(|found| found.is_reachable);
        reachable
            .filter_map(|found| self.reference(found))
            .collect()
    }

    /// Returns the address that a local actor has once it is registered or in a group.
    #[must_use]
    pub fn address<M: RemoteMessage>(&self, actor: &ActorRef<M>) -> Address {
        let target = self.target_of(actor);
        self.directory.locked().replica.at(&target)
    }

    /// Returns the location of the actor with this name.
    #[must_use]
    pub fn whereis(&self, name: &str) -> Option<Found> {
        self.directory.with(|state| {
            let holder = state.replica.name(name)?;
            if state.withdraw_if_gone(&holder.address) {
                return state.replica.name(name);
            }
            Some(holder)
        })
    }

    /// Returns a reference to the actor with this name. The reference stays with that actor, so
    /// look the name up again when its holder changes.
    #[must_use]
    pub fn find<M: RemoteMessage>(&self, name: &str) -> Option<ClusterRef<M>> {
        self.reference(&self.whereis(name)?)
    }

    /// Subscribes to future changes. A subscriber that stops reading does not delay the others, and
    /// eventually [misses](Changes::next) the oldest changes.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// # let (a, b) = two_nodes().await?;
    /// # use treewarden_cluster::groups::Change;
    /// let mut changes = a.groups().changes();
    ///
    /// // On another node:
    /// let counter = b.system().spawn(Counter(0));
    /// b.groups().join("counters", &counter)?;
    ///
    /// let member = b.groups().address(&counter);
    /// assert_eq!(changes.next().await, Some(Change::Joined { group: "counters".into(), member }));
    /// # Ok(())
    /// # }
    /// ```
    #[must_use]
    pub fn changes(&self) -> Changes {
        self.directory.locked().subscribers.subscribe()
    }

    /// Returns how many updates from other nodes were rejected because they exceeded a limit.
    #[must_use]
    pub fn refused(&self) -> u64 {
        self.directory.locked().replica.refused()
    }

    /// Returns a number that increases whenever the result of a lookup may have changed.
    #[must_use]
    pub fn generation(&self) -> u64 {
        self.directory.generation.load(Ordering::Acquire)
    }

    /// Returns the name under which a local actor with entries is exposed.
    pub(crate) fn target_of<M: Send + 'static>(&self, actor: &ActorRef<M>) -> String {
        self.directory.targets.of(actor)
    }

    /// Returns the failure domain of this node.
    pub(in crate::groups) fn zone(&self) -> String {
        self.directory.locked().replica.zone().to_owned()
    }

    /// Returns the entry of an actor in a group, if it is a member.
    pub(in crate::groups) fn member(&self, group: &str, address: &Address) -> Option<Found> {
        self.directory.locked().replica.member(group, address)
    }

    /// Returns whether the actor's node has announced that the actor is draining or stopped.
    pub(crate) fn is_stopped(&self, Address { node, target }: &Address) -> bool {
        let replica = &self.directory.locked().replica;
        replica.is_in_group(STOPPED, node, target) || replica.is_in_group(STOPPED, node, WHOLE_NODE)
    }

    /// Waits until a name has another holder than `known`, and returns it. Never returns after the node
    /// has stopped.
    #[doc(hidden)]
    pub async fn next_holder(&self, name: &str, known: Option<&Address>) -> Address {
        let mut watch = self.directory.watches.watch(Subject::Name(name.to_owned()));
        loop {
            match self.whereis(name) {
                Some(found) if Some(&found.address) != known => return found.address,
                _ if watch.changed().await.is_none() => std::future::pending().await,
                _ => {}
            }
        }
    }

    /// Runs a task on the runtime of this node, unless the node is gone.
    pub(crate) fn detach(&self, task: impl Future<Output = ()> + Send + 'static) {
        if let Some(links) = self.directory.links() {
            task::detach_on(links.runtime(), task);
        }
    }

    /// Returns the counter of this node's asks by name to the local actor `target`.
    pub(in crate::groups) fn local_asks(&self, target: &str) -> Option<LocalAsks> {
        Some(self.directory.locked().locals.get(target)?.asks.clone())
    }

    /// Makes the drains of an actor that is exposed as `name` wait for its remote callers.
    pub(crate) fn note_exposed<M: RemoteMessage>(&self, name: &str, actor: &ActorRef<M>) {
        // The library's own protocols recover from a lost message.
        if let Some(links) = self.directory.links()
            && !M::NAME.starts_with("treewarden/")
        {
            self.directory
                .with(|state| self.track(state, &links, name, actor));
        }
    }

    pub(crate) fn reference<M: RemoteMessage>(&self, found: &Found) -> Option<ClusterRef<M>> {
        self.reference_at(&found.address)
    }

    pub(in crate::groups) fn reference_at<M: RemoteMessage>(
        &self,
        address: &Address,
    ) -> Option<ClusterRef<M>> {
        let links = self.directory.links()?;
        if links.id() == address.node {
            let local: Arc<dyn Any> = {
                let state = self.directory.locked();
                state.locals.get(&address.target)?.actor.clone()
            };
            let actor = local.downcast_ref::<ActorRef<M>>()?;
            return Some(ClusterRef::Local(actor.clone()));
        }
        Some(ClusterRef::Remote(
            links.remote(&address.node, &address.target),
        ))
    }

    /// Adds an entry for an actor. The first entry exposes the actor until it is gone.
    fn enter<M: RemoteMessage>(
        &self,
        actor: &ActorRef<M>,
        act: impl FnOnce(&mut State, &str) -> Result<(), GroupError>,
    ) -> Result<(), GroupError> {
        let target = self.target_of(actor);
        self.directory.with(|state| {
            let local = state.locals.get(&target);
            if local.is_none_or(|local| !local.has_target)
                && let Some(links) = self.directory.links()
            {
                links.expose(&target, actor).map_err(GroupError::Expose)?;
                self.track(state, &links, &target, actor);
            }
            act(state, &target)?;
            state.announce(&target);
            Ok(())
        })?;
        self.directory.wake.notify_one();
        Ok(())
    }

    fn take_back(&self, act: impl FnOnce(&mut Replica) -> bool) -> bool {
        self.directory.change(|state| act(&mut state.replica))
    }

    /// Records that an actor is exposed as `name`, and follows it until it is gone.
    fn track<M: RemoteMessage>(
        &self,
        state: &mut State,
        links: &LinksShared,
        name: &str,
        actor: &ActorRef<M>,
    ) {
        let target = self.target_of(actor);
        let is_target = name == target;
        let local = state.locals.entry(target).or_insert_with_key(|target| {
            let directory = Arc::downgrade(&self.directory);
            let guard = DrainGuard::attach(actor);
            let following = drain::follow(directory, target.clone(), actor.monitor(), guard);
            task::detach_on(links.runtime(), following);
            Local {
                actor: Arc::new(actor.clone()),
                has_target: false,
                names: Some(Vec::new()),
                asks: LocalAsks::default(),
            }
        });
        local.has_target |= is_target;
        local.add_name(name);
    }
}

impl fmt::Debug for ClusterGroups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterGroups").finish_non_exhaustive()
    }
}

/// Marks a tree as a running singleton until it is dropped.
struct SingletonTree {
    directory: Arc<Directory>,
    tree: Arc<MarkedTree>,
}

impl Drop for SingletonTree {
    fn drop(&mut self) {
        let trees = &mut self.directory.locked().singleton_trees;
        trees.retain(|tree| !Arc::ptr_eq(tree, &self.tree));
    }
}
