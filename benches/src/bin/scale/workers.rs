//! Operations of routers, work queues, monitors and timers.

use std::time::Duration;

use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Reply, Router, Routing, System, Work, WorkQueue,
};

use crate::operation::{Operation, actors, ns_of_each};

pub(crate) fn operations() -> Vec<Operation> {
    vec![
        Operation {
            name: "Router::add",
            measure: |present| Box::pin(async move { members(present).0 }),
        },
        Operation {
            name: "Router::remove",
            measure: |present| Box::pin(async move { members(present).1 }),
        },
        Operation {
            name: "Router::try_tell, round robin",
            measure: |present| Box::pin(async move { choose(present, Routing::RoundRobin) }),
        },
        Operation {
            name: "Router::try_tell, power of two",
            measure: |present| {
                Box::pin(async move { choose(present, Routing::PowerOfTwo(Default::default())) })
            },
        },
        Operation {
            name: "WorkQueue::pull",
            measure: |present| Box::pin(pull(present)),
        },
        Operation {
            name: "Monitor, made and dropped",
            measure: |present| Box::pin(async move { monitor(present) }),
        },
    ]
}

fn router(present: usize, routing: Routing) -> (System, Router<u64>, Vec<ActorRef<u64>>) {
    let system = System::new("scale");
    let router = Router::new(routing);
    let (all, more) = actors(&system, present);
    for actor in all {
        router.add(actor);
    }
    (system, router, more)
}

/// Measures adding and removing a worker.
fn members(present: usize) -> (f64, f64) {
    let (_system, router, more) = router(present, Routing::RoundRobin);
    let add = ns_of_each(|number| router.add(more[number].clone()));
    let remove = ns_of_each(|number| assert!(router.remove(&more[number]).is_some()));
    (add, remove)
}

fn choose(present: usize, routing: Routing) -> f64 {
    let (_system, router, _) = router(present, routing);
    ns_of_each(|number| router.try_tell(number as u64).expect("there is room"))
}

/// An actor that pulls from the queue once, and then replies.
struct Puller(WorkQueue<u64>);

enum Msg {
    Pull(Reply<()>),
    Work(Work<u64>),
}

impl Actor for Puller {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Pull(reply) => {
                self.0.pull(cx, Msg::Work);
                reply.send(());
            }
            Msg::Work(work) => work.done(),
        }
        Ok(())
    }
}

/// Measures an ask whose handler pulls from a queue on which `present` actors already wait.
async fn pull(present: usize) -> f64 {
    const MORE: usize = 256;
    let system = System::new("scale");
    let queue = WorkQueue::new(1);
    let mut began = tokio::time::Instant::now();
    for number in 0..present + MORE {
        if number == present {
            began = tokio::time::Instant::now();
        }
        let puller = system.spawn(Puller(queue.clone()));
        puller.ask(Msg::Pull).await.expect("it answers");
    }
    let elapsed: Duration = began.elapsed();
    elapsed.as_nanos() as f64 / MORE as f64
}

/// Measures a monitor on an actor that already has `present` monitors.
fn monitor(present: usize) -> f64 {
    let system = System::new("scale");
    let (_, more) = actors(&system, 0);
    let _all: Vec<_> = (0..present).map(|_| more[0].monitor()).collect();
    ns_of_each(|_| drop(more[0].monitor()))
}
