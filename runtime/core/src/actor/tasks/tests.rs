//! A task counts as running until the user's values in it are dropped.

use std::{sync::mpsc, time::Duration};

use tokio::{runtime::Builder, sync::oneshot, time::timeout};

use crate::{Actor, ActorRef, Context, Failure, System};

/// A value that evaluates a condition while it is dropped, and sends the result.
struct Witness(Option<Box<dyn FnOnce() + Send>>);

impl Witness {
    fn new(condition: impl FnOnce() -> bool + Send + 'static) -> (Self, oneshot::Receiver<bool>) {
        let (sender, result) = oneshot::channel();
        let report = move || {
            let _ = sender.send(condition());
        };
        (Self(Some(Box::new(report))), result)
    }

    fn of_running_tasks(actor: &ActorRef<Job>) -> (Self, oneshot::Receiver<bool>) {
        let tasks = actor.cell.core.tasks();
        Self::new(move || tasks.running() > 0)
    }
}

impl Drop for Witness {
    fn drop(&mut self) {
        if let Some(report) = self.0.take() {
            report();
        }
    }
}

enum Job {
    Pipe { work: Witness, message: Witness },
    Block(Box<dyn FnOnce() -> Witness + Send>, Witness),
    Attach(oneshot::Sender<oneshot::Receiver<bool>>),
}

struct Worker;

impl Actor for Worker {
    type Msg = Job;
    type Error = Failure;

    async fn handle(&mut self, job: Job, cx: &mut Context<Self>) -> Result<(), Failure> {
        match job {
            Job::Pipe { work, message } => {
                cx.pipe(async { work }, |work| Job::Pipe { work, message })
                    .await;
                return Err(Failure::msg("on purpose"));
            }
            Job::Block(work, message) => {
                cx.pipe_blocking(work, |work| Job::Pipe { work, message })
                    .await;
            }
            Job::Attach(reply) => {
                let (share, shared) = mpsc::channel::<crate::Attachment>();
                let (witness, result) = Witness::new(move || shared.recv().unwrap().is_active());
                let attachment = cx.attach(futures_util::stream::pending::<()>(), move |_| {
                    let _witness = &witness;
                    unreachable!("the stream has no items")
                });
                share.send(attachment.clone()).unwrap();
                attachment.detach();
                reply.send(result).unwrap();
            }
        }
        Ok(())
    }
}

async fn received<T>(result: oneshot::Receiver<T>) -> T {
    let result = timeout(Duration::from_secs(30), result).await;
    result.expect("it arrives in time").expect("it is sent")
}

#[tokio::test(start_paused = true)]
async fn unpolled_task_runs_until_its_values_are_dropped() {
    let actor = System::new("test").spawn(Worker);
    let (work, ran_for_work) = Witness::of_running_tasks(&actor);
    let (message, ran_for_message) = Witness::of_running_tasks(&actor);
    assert!(actor.try_tell(Job::Pipe { work, message }).is_ok());

    assert!(received(ran_for_work).await);
    assert!(received(ran_for_message).await);
}

#[tokio::test(start_paused = true)]
async fn unpolled_stream_is_active_until_it_is_dropped() {
    let actor = System::new("test").spawn(Worker);
    let (reply, attached) = oneshot::channel();
    assert!(actor.try_tell(Job::Attach(reply)).is_ok());

    assert!(received(received(attached).await).await);
}

/// Kills an actor with blocking work, which either runs or is queued behind other work. Returns
/// whether the task still counted as running while the value of that work was dropped.
fn blocking_work_outlasts_its_value(is_queued: bool) -> bool {
    let mut runtime = Builder::new_current_thread();
    let runtime = runtime.enable_time().max_blocking_threads(1);
    runtime.build().unwrap().block_on(async {
        let actor = System::new("test").spawn(Worker);
        let (value, was_running) = Witness::of_running_tasks(&actor);
        let (message, message_dropped) = Witness::of_running_tasks(&actor);

        // This occupies the only thread, either before the actor's work or as a part of it.
        let (begin, began) = oneshot::channel();
        let (release, released) = mpsc::channel::<()>();
        let mut occupy = Some(move || {
            begin.send(()).unwrap();
            let _ = released.recv();
        });
        let _other_work = occupy.take_if(|_| is_queued).map(super::spawn_blocking);
        let work = Box::new(move || {
            if let Some(occupy) = occupy {
                occupy();
            }
            value
        });
        assert!(actor.try_tell(Job::Block(work, message)).is_ok());

        // The actor and then its task need a turn each to queue the work.
        received(began).await;
        for _ in 0..8 {
            tokio::task::yield_now().await;
        }

        // The pool drops the value only after the task itself is gone.
        actor.kill();
        received(message_dropped).await;
        drop(release);
        received(was_running).await
    })
}

#[test]
fn queued_blocking_work_runs_until_it_is_dropped() {
    assert!(blocking_work_outlasts_its_value(true));
}

#[test]
fn blocking_work_runs_until_its_unused_output_is_dropped() {
    assert!(blocking_work_outlasts_its_value(false));
}
