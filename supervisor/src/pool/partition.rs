//! Identical children that divide a key space between them (Elixir: `PartitionSupervisor`).
//!
//! Use partitions for work that is too much for one actor and can be split by key. The messages of
//! a key always go to the same partition, in order. Keys are assigned by jump consistent hashing
//! (Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014). A resize from
//! `n` to `n + 1` partitions therefore moves one key in `n + 1`, and never moves a key between two
//! existing partitions.
//!
//! Partitions do not migrate the state of a moved key, and do not balance by load. For load
//! balancing, use a [pool](crate::Pool).

use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, RwLock};

use treewarden_runtime::plumbing::Contained;
use treewarden_runtime::plumbing::guest::DetachedAddress;
use treewarden_runtime::{ActorRef, LookupError};

use super::resize::{self, Members, Resizer};
use crate::error::SupervisorError;
use crate::spec::Child;
use crate::spec::Supervisor;
use crate::spec::tuning::Equal;
use crate::tree::Tree;

/// A supervisor of identical children, where each key belongs to one child. The ID of each child is
/// its number, counted from 0.
///
/// ```
/// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
/// use treewarden_supervisor::{Child, PartitionSupervisor, Supervisor};
///
/// #[derive(Default)]
/// struct Counts(std::collections::HashMap<String, u64>);
///
/// enum Msg {
///     Hit(String),
///     Hits(String, Reply<u64>),
/// }
///
/// impl Actor for Counts {
///     type Msg = Msg;
///     type Error = Failure;
///     async fn handle(&mut self, msg: Msg, _cx: &mut Context<Self>) -> Result<(), Failure> {
///         match msg {
///             Msg::Hit(page) => *self.0.entry(page).or_default() += 1,
///             Msg::Hits(page, reply) => reply.send(self.0.get(&page).copied().unwrap_or(0)),
///         }
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Failure> {
/// let counts = PartitionSupervisor::new("counts", 4, |number| {
///     Child::actor(number.to_string(), |_| async { Ok(Counts::default()) })
/// });
/// let tree = Supervisor::one_for_one("app").child(counts.child()).start(&System::new("demo")).await?;
/// let counts = counts.find::<Msg>(&tree)?;
///
/// counts.of("/index.html").tell(Msg::Hit("/index.html".into())).await?;
/// let hits = counts.of("/index.html").ask(|reply| Msg::Hits("/index.html".into(), reply)).await?;
/// assert_eq!(hits, 1);
/// counts.resize(6).await?;
/// # tree.shutdown().await;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
#[must_use = "partitions do nothing until a supervisor starts them"]
pub struct PartitionSupervisor {
    supervisor: Supervisor,
    partitions: usize,
    make: Arc<dyn Fn(usize) -> Child + Send + Sync>,
}

impl PartitionSupervisor {
    /// Creates a supervisor of `partitions` children, at least one. `make` builds each child from
    /// its number, and the ID that it sets is ignored.
    pub fn new(
        id: impl Into<Arc<str>>,
        partitions: usize,
        make: impl Fn(usize) -> Child + Send + Sync + 'static, // to capture handles, use `cloning`
    ) -> Self {
        Self {
            supervisor: Supervisor::one_for_one(id).of_independent_children(),
            partitions: partitions.max(1),
            make: Arc::new(make),
        }
    }

    /// Changes settings of the supervisor, such as its [`intensity`](Supervisor::intensity).
    pub fn with(mut self, settings: impl FnOnce(Supervisor) -> Supervisor) -> Self {
        self.supervisor = settings(self.supervisor);
        self
    }

    /// Returns the supervisor of the partitions, to be added to a tree.
    pub fn child(&self) -> Supervisor {
        let children = (0..self.partitions).map(|number| self.partition(number));
        let mut supervisor = self.supervisor.clone().children(children);
        supervisor.equal = Some(self.factory());
        supervisor
    }

    pub(crate) fn id(&self) -> &str {
        &self.supervisor.id
    }

    fn factory(&self) -> Equal {
        let plan = Contained::new(self.clone(), self.supervisor.id.clone());
        Equal {
            make: Arc::new(move |number| plan.partition(number)),
        }
    }

    fn partition(&self, number: usize) -> Child {
        let mut child = (self.make)(number);
        child.spec.id = number.to_string().into();
        child
    }

    /// Returns a handle to the running partitions. `parent` is the supervisor to which you added
    /// [`child`](Self::child). Every handle follows the resizes that are made through another.
    ///
    /// # Errors
    ///
    /// Fails if the partitions do not exist, or accept another message type.
    pub fn find<M: Send + 'static>(&self, parent: &Tree) -> Result<Partitions<M>, LookupError> {
        self.partitions_of(parent.supervisor(&self.supervisor.id)?)
    }

    /// Returns a handle to all current partitions. A resize may have changed their number.
    pub(crate) fn partitions_of<M: Send + 'static>(
        &self,
        tree: Tree,
    ) -> Result<Partitions<M>, LookupError> {
        let inner = resize::new_handle(&tree, |partitions| Inner {
            resizer: Resizer::new(tree.clone()),
            partitions: RwLock::new(partitions),
        })?;
        Ok(Partitions { inner })
    }
}

impl From<&PartitionSupervisor> for Child {
    fn from(partitions: &PartitionSupervisor) -> Self {
        partitions.child().into()
    }
}

impl From<PartitionSupervisor> for Child {
    fn from(partitions: PartitionSupervisor) -> Self {
        Self::from(&partitions)
    }
}

impl fmt::Debug for PartitionSupervisor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PartitionSupervisor")
            .field("supervisor", &self.supervisor)
            .field("partitions", &self.partitions)
            .finish_non_exhaustive()
    }
}

/// Returns the specified children of a supervisor whose IDs are consecutive numbers from 0. A child
/// that was removed keeps its place until the next resize, as an address that is gone.
pub(crate) fn actors_by_number<M: Send + 'static>(
    tree: &Tree,
) -> Result<Vec<ActorRef<M>>, LookupError> {
    // Surplus children that are still draining, and children that a call has added, do not count.
    let count = tree.cell.core.locked().member_count();
    if count == 0 {
        return Err(LookupError::NotFound { name: "0".into() });
    }

    let member = |number: usize| {
        let id = number.to_string();
        let is_removed = || tree.cell.core.locked().find(&id).is_none();
        match tree.actor(&id) {
            Err(_) if is_removed() => Ok(gone_member(tree, &id)),
            found => found,
        }
    };
    (0..count).map(member).collect()
}

fn gone_member<M: Send + 'static>(tree: &Tree, name: &str) -> ActorRef<M> {
    let id = DetachedAddress::<M>::new_id(tree.system());
    let path = tree.cell.path_of(name);
    // The address ends when it is dropped.
    DetachedAddress::new(tree.system(), id, path).reference()
}

/// A handle to running partitions. Clones are cheap, and refer to the same partitions.
pub struct Partitions<M> {
    inner: Arc<Inner<M>>,
}

struct Inner<M> {
    resizer: Resizer,
    partitions: RwLock<Vec<ActorRef<M>>>,
}

impl<M: Send + 'static> Partitions<M> {
    /// Returns the partition of this key. The reference survives restarts, but a resize may move
    /// the key to another partition.
    #[must_use]
    pub fn of<K: Hash + ?Sized>(&self, key: &K) -> ActorRef<M> {
        let partitions = self.inner.read();
        partitions[partition_of(key, partitions.len())].clone()
    }

    /// All partitions, by number.
    #[must_use]
    pub fn all(&self) -> Vec<ActorRef<M>> {
        self.inner.read().clone()
    }

    /// Returns the number of partitions.
    #[must_use]
    pub fn count(&self) -> usize {
        self.inner.count()
    }

    /// Changes the number of partitions, to at least one. The caller must migrate the state of keys
    /// that move.
    ///
    /// - **Growing**: the new partitions are started, and then receive their keys.
    /// - **Shrinking**: keys move to the remaining partitions. The last partitions are then stopped
    ///   according to their specification. They handle their queued messages first.
    ///
    /// A restart of the supervisor itself uses the new number. A resize waits for the previous one.
    /// Dropping the future does not cancel it.
    ///
    /// # Errors
    ///
    /// Fails if a new partition cannot be started, if the factory panics, or if the supervisor is
    /// exiting or restarting. [`count`](Self::count) then returns the number of partitions to which
    /// keys are routed.
    pub async fn resize(&self, partitions: usize) -> Result<(), SupervisorError> {
        resize::resize(&self.inner, partitions).await
    }
}

impl<M> Inner<M> {
    fn read(&self) -> std::sync::RwLockReadGuard<'_, Vec<ActorRef<M>>> {
        let partitions = self.partitions.read();
        partitions.unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn write(&self) -> std::sync::RwLockWriteGuard<'_, Vec<ActorRef<M>>> {
        let partitions = self.partitions.write();
        partitions.unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

impl<M: Send + 'static> Members for Inner<M> {
    type Msg = M;

    fn resizer(&self) -> &Resizer {
        &self.resizer
    }

    fn count(&self) -> usize {
        self.read().len()
    }

    fn gone(&self) -> Vec<usize> {
        resize::gone(&self.read())
    }

    fn set(&self, number: usize, partition: ActorRef<M>) {
        let mut partitions = self.write();
        if number == partitions.len() {
            partitions.push(partition);
        } else if let Some(place) = partitions.get_mut(number) {
            *place = partition;
        }
    }

    async fn truncate(handles: &[Arc<Self>], size: usize) {
        for handle in handles {
            handle.write().truncate(size);
        }
    }
}

impl<M> Clone for Partitions<M> {
    fn clone(&self) -> Self {
        Partitions {
            inner: self.inner.clone(),
        }
    }
}

impl<M: Send + 'static> fmt::Debug for Partitions<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Partitions({}, {})",
            self.inner.resizer.tree.path(),
            self.count()
        )
    }
}

fn partition_of<K: Hash + ?Sized>(key: &K, partitions: usize) -> usize {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    jump(hasher.finish(), partitions)
}

/// Jump consistent hashing, as in the paper. `buckets` is at least 1.
fn jump(mut key: u64, buckets: usize) -> usize {
    let mut bucket = 0_i64;
    let mut next = 0_i64;
    while next < buckets as i64 {
        bucket = next;
        key = key.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        let scale = (1_u64 << 31) as f64 / ((key >> 33) + 1) as f64;
        next = ((bucket + 1) as f64 * scale) as i64;
    }
    bucket as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_spread_evenly_and_a_resize_moves_the_minimum() {
        const KEYS: u64 = 10_000;
        for partitions in 1..12 {
            let mut sizes = vec![0; partitions];
            let mut moved = 0;
            for key in 0..KEYS {
                let now = partition_of(&key, partitions);
                let then = partition_of(&key, partitions + 1);
                sizes[now] += 1;
                if now != then {
                    assert_eq!(then, partitions, "it moves to the new one or not at all");
                    moved += 1;
                }
            }
            let fair = KEYS / partitions as u64;
            assert!(
                sizes
                    .iter()
                    .all(|&size| size > fair * 8 / 10 && size < fair * 12 / 10)
            );
            let fair = KEYS / (partitions as u64 + 1);
            assert!(
                moved > fair * 8 / 10 && moved < fair * 12 / 10,
                "{moved} of {fair}"
            );
        }
    }
}
