//! One kind of child many times, and the one among them that a key belongs to (Elixir: `PartitionSupervisor`).
//!
//! For work that one actor cannot keep up with and that can be split by a key: the messages of a key always go to the same partition, in their
//! order. The partition of a key is found by jump consistent hashing (Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm",
//! 2014), so that a resize from `n` to `n + 1` partitions moves one key in `n + 1`, and no key between two partitions that stay.
//!
//! What is not here: moving the state of a key that has moved, and choosing by load; for the latter there are [pools](crate::Pool).

use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, RwLock};

use treewarden_runtime::{ActorRef, LookupError};

use crate::child::Child;
use crate::error::CallError;
use crate::machine::AdminError;
use crate::supervisor::Supervisor;
use crate::tree::Tree;
use crate::tuning::Equal;

/// A number of equal children, with each key belonging to one of them. Each is a child with its number, from 0, as its
/// id.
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
    /// A supervisor of `partitions` children, at least one. `make` builds each from its number; the id it sets is
    /// ignored.
    pub fn new(
        id: impl Into<Arc<str>>,
        partitions: usize,
        make: impl Fn(usize) -> Child + Send + Sync + 'static,
    ) -> Self {
        Self {
            supervisor: Supervisor::one_for_one(id).stop_together(),
            partitions: partitions.max(1),
            make: Arc::new(make),
        }
    }

    /// Changes settings of the supervisor, such as its intensity. The defaults are those of
    /// [`Supervisor::one_for_one`].
    pub fn with(mut self, settings: impl FnOnce(Supervisor) -> Supervisor) -> Self {
        self.supervisor = settings(self.supervisor);
        self
    }

    /// The supervisor of the partitions. Add it to a tree.
    pub fn child(&self) -> Supervisor {
        self.of_size(self.partitions)
    }

    pub(crate) fn id(&self) -> &str {
        &self.supervisor.id
    }

    pub(crate) fn of_size(&self, partitions: usize) -> Supervisor {
        let children = (0..partitions).map(|number| self.partition(number));
        let mut supervisor = self.supervisor.clone().children(children);
        let plan = self.clone();
        supervisor.equal = Some(Equal(Arc::new(move |number| plan.partition(number))));
        supervisor
    }

    pub(crate) fn partition(&self, number: usize) -> Child {
        let mut child = (self.make)(number);
        child.spec.id = number.to_string().into();
        child
    }

    /// The running partitions. `parent` is the supervisor to which you added [`child`](Self::child). To resize, use
    /// only clones of one handle: each handle knows only its own resizes.
    ///
    /// # Errors
    ///
    /// If they are not there, or take messages of another type.
    pub fn find<M: Send + 'static>(&self, parent: &Tree) -> Result<Partitions<M>, LookupError> {
        self.partitions_of(parent.supervisor(&self.supervisor.id)?)
    }

    /// All that there are: a resize may have changed their number.
    pub(crate) fn partitions_of<M: Send + 'static>(
        &self,
        tree: Tree,
    ) -> Result<Partitions<M>, LookupError> {
        let partitions = actors_by_number(&tree)?;
        Ok(Partitions {
            inner: Arc::new(Inner {
                tree,
                plan: self.clone(),
                partitions: RwLock::new(partitions),
                resizing: tokio::sync::Mutex::new(()),
            }),
        })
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

/// All children of a supervisor whose ids are the numbers from 0 on; at least one.
pub(crate) fn actors_by_number<M: Send + 'static>(
    tree: &Tree,
) -> Result<Vec<ActorRef<M>>, LookupError> {
    let counts = tree.cell.core.locked().machine.counts();
    let count = (counts.workers + counts.supervisors).max(1);
    (0..count)
        .map(|number| tree.actor(&number.to_string()))
        .collect()
}

/// A handle to running partitions. Cheap to clone; clones are the same partitions.
pub struct Partitions<M> {
    inner: Arc<Inner<M>>,
}

struct Inner<M> {
    tree: Tree,
    plan: PartitionSupervisor,
    partitions: RwLock<Vec<ActorRef<M>>>,
    /// Resizes come one after the other.
    resizing: tokio::sync::Mutex<()>,
}

impl<M: Send + 'static> Partitions<M> {
    /// The partition of this key. The reference survives restarts; after a resize the key may belong to another one.
    #[must_use]
    pub fn of<K: Hash + ?Sized>(&self, key: &K) -> ActorRef<M> {
        let partitions = self.read();
        partitions[partition_of(key, partitions.len())].clone()
    }

    /// All partitions, by number.
    #[must_use]
    pub fn all(&self) -> Vec<ActorRef<M>> {
        self.read().clone()
    }

    /// How many there are.
    #[must_use]
    pub fn count(&self) -> usize {
        self.read().len()
    }

    /// Changes the number of partitions; at least one stays. Keys that move find other state: moving the state is up to
    /// you.
    ///
    /// - **Growing**: new partitions are started, then get their keys.
    /// - **Shrinking**: keys move to the partitions that stay. Then the last ones are stopped as their specification
    ///   says: with [`Child::drain`] they handle their queues first, otherwise those become dead letters.
    ///
    /// A restart of the supervisor itself uses the new number. A resize waits for the previous one. It is not cancel
    /// safe: if you drop it, keys go where they should, but unused partitions may be left until a resize needs them.
    ///
    /// # Errors
    ///
    /// If a new partition cannot be started, or the tree ends. [`count`](Self::count) then returns the current number,
    /// and keys go to those.
    pub async fn resize(&self, partitions: usize) -> Result<(), CallError> {
        let Inner { tree, plan, .. } = &*self.inner;
        let _turn = self.inner.resizing.lock().await;
        let (before, after) = (self.count(), partitions.max(1));
        if after < before {
            self.write().truncate(after);
            for number in (after..before).rev() {
                tree.remove_child(&number.to_string()).await?;
            }
        }
        // The specification that a restart of the supervisor begins with. New ones have no instance yet.
        tree.change(plan.of_size(after)).await?;
        for number in before..after {
            let id = number.to_string();
            let found = match tree.restart_child(&*id).await {
                // A resize that was dropped has left it.
                Err(AdminError::Running | AdminError::Restarting) => Ok(tree.actor(&id)),
                started => started.map(|child| child.actor()),
            };
            // Just now it was there, and what kind of child it is does not change.
            match found.and_then(|found| found.map_err(|_| AdminError::NotFound)) {
                Ok(partition) => self.write().push(partition),
                Err(error) => {
                    for number in (self.count()..after).rev() {
                        let _ = tree.remove_child(&number.to_string()).await;
                    }
                    let _ = tree.change(plan.of_size(self.count())).await;
                    return Err(error);
                }
            }
        }
        Ok(())
    }

    fn read(&self) -> std::sync::RwLockReadGuard<'_, Vec<ActorRef<M>>> {
        let partitions = self.inner.partitions.read();
        partitions.unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn write(&self) -> std::sync::RwLockWriteGuard<'_, Vec<ActorRef<M>>> {
        let partitions = self.inner.partitions.write();
        partitions.unwrap_or_else(std::sync::PoisonError::into_inner)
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
            self.inner.tree.path(),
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
    let (mut bucket, mut next) = (0_i64, 0_i64);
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
    fn keys_are_spread_and_a_resize_moves_no_more_than_it_has_to() {
        const KEYS: u64 = 10_000;
        for partitions in 1..12 {
            let mut sizes = vec![0; partitions];
            let mut moved = 0;
            for key in 0..KEYS {
                let (now, then) = (
                    partition_of(&key, partitions),
                    partition_of(&key, partitions + 1),
                );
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
