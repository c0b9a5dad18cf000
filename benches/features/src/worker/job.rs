//! Repeatable work. Only the whole of a task is boxed, so an operation pays for no box.

use std::pin::Pin;

use tokio::task::JoinHandle;

/// A future without a type of its own, for which tokio's task is compiled only once.
pub(crate) type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// Runs about the given number of operations, and returns how many it ran.
pub(crate) type Job = Box<dyn Fn(u64) -> Boxed<u64> + Send + Sync>;

pub(crate) fn spawn(task: Boxed<()>) -> JoinHandle<()> {
    tokio::spawn(task)
}

/// Spawns all tasks, and waits for them.
pub(crate) async fn join(tasks: Vec<Boxed<()>>) {
    for task in Vec::from_iter(tasks.into_iter().map(spawn)) {
        task.await.unwrap();
    }
}

/// Returns a job that does `job` in batches, each of which counts as `size` operations.
pub(crate) fn in_batches(size: u64, job: Job) -> Job {
    Box::new(move |total: u64| -> Boxed<u64> {
        let running = job(total.div_ceil(size));
        Box::pin(async move { running.await * size })
    })
}

/// Returns a job in which several tasks each run the body in a loop, with their own clones of the
/// listed values. The body gets the number of its operation.
///
/// This is a macro because a function cannot require that the future of an async closure is `Send`.
macro_rules! callers {
    ($count:expr, [$($value:ident),*], |$number:ident| $body:expr) => {{
        let count: u64 = $count;
        $(let $value = $value.clone();)*
        let job: $crate::worker::job::Job = Box::new(move |total: u64| -> $crate::worker::job::Boxed<u64> {
            let each = total.div_ceil(count);
            let tasks = Vec::from_iter((0..count).map(|caller| -> $crate::worker::job::Boxed<()> {
                $(
                    #[allow(unused_mut, reason = "only some bodies change their values")]
                    let mut $value = $value.clone();
                )*
                Box::pin(async move {
                    for turn in 0..each {
                        let $number = caller * each + turn;
                        $body;
                    }
                })
            }));
            Box::pin(async move {
                $crate::worker::job::join(tasks).await;
                each * count
            })
        });
        job
    }};
}

/// Returns a job that runs another, and then the body, which gets the number of operations.
macro_rules! then {
    ($job:expr, [$($value:ident),*], |$ops:ident| $body:expr) => {{
        let first: $crate::worker::job::Job = $job;
        $(let $value = $value.clone();)*
        let job: $crate::worker::job::Job = Box::new(move |total: u64| -> $crate::worker::job::Boxed<u64> {
            let running = first(total);
            $(let $value = $value.clone();)*
            Box::pin(async move {
                let $ops = running.await;
                $body;
                $ops
            })
        });
        job
    }};
}

pub(crate) use {callers, then};
