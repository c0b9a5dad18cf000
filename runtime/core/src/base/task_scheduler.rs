//! [`TaskScheduler`]: lets a test kit decide when the tasks of a system run.
//!
//! A tokio runtime polls tasks roughly in the order in which they were woken, so tests cover few of
//! the schedules that occur in production. A system with a task scheduler passes each task to the
//! scheduler before spawning it. The scheduler wraps the task and decides when it is polled.

use std::{fmt, future::Future, pin::Pin};

/// A type-erased task.
pub type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Decides when the tasks of a [`System`](crate::System) are polled. See
/// [`SystemBuilder::task_scheduler`](crate::SystemBuilder::task_scheduler).
///
/// The actors of such a system handle one message per poll, so that the scheduler can switch tasks
/// after each message.
pub trait TaskScheduler: fmt::Debug + Send + Sync + 'static {
    /// Wraps a task before it is spawned on tokio.
    fn pass(&self, task: Task) -> Task;
}
