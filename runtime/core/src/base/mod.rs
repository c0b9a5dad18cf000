//! Identifiers, the classes of messages and dead letters, and data structures. They depend on
//! nothing else in the crate.

pub(crate) mod criticality;
pub(crate) mod dead_letter_reason;
pub(crate) mod hash;
pub(crate) mod id;
pub(crate) mod insertion_map;
#[doc(hidden)]
pub mod keys;
pub(crate) mod lifo;
pub(crate) mod queue_status;
pub(crate) mod sharded_map;
pub(crate) mod task_scheduler;

/// Erases the type of a task that generic code spawns outside its hot path.
///
/// Tokio compiles about a hundred functions for each type of task. Erased tasks share them.
pub fn erased<T>(
    task: impl Future<Output = T> + Send + 'static,
) -> std::pin::Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(task)
}
