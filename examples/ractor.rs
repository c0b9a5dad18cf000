//! Unchanged ractor actors and a ractor `Factory` in a supervision tree, beside a Treewarden actor.
//! Two of them panic on purpose, which also prints their reports to standard error.
//!
//! ```text
//! $ cargo run -p basics --example ractor --features ractor
//! the greeter panics, and one_for_one restarts it alone:
//!   /app/greeter restarted
//! the parser panics, and one_for_all restarts its group:
//!   /app/jobs/total restarted
//!   /app/jobs/factory restarted
//!   /app/jobs/parser restarted
//! the factory has finished 10 of 10 jobs
//! the shutdown is clean: true
//! ```

use std::time::Duration;

use ractor::factory::{
    Factory, FactoryArguments, FactoryMessage, FactoryRef, Job, Worker, WorkerId, queues, routing,
    worker_builder,
};
use ractor::{Actor as _, ActorCell, ActorProcessingErr, SpawnErr, registry};
use treewarden::runtime::{Actor, ActorRef, Context, Failure, Reply, System};
use treewarden::supervisor::{Child, Report, Restart, Supervisor};

/// A ractor actor that panics at each message.
struct Fragile;

impl ractor::Actor for Fragile {
    type Msg = ();
    type State = ();
    type Arguments = ();

    async fn pre_start(&self, _: ractor::ActorRef<()>, (): ()) -> Result<(), ActorProcessingErr> {
        Ok(())
    }

    async fn handle(
        &self,
        _: ractor::ActorRef<()>,
        (): (),
        (): &mut (),
    ) -> Result<(), ActorProcessingErr> {
        panic!("a bad message")
    }
}

/// A ractor reference lasts for one incarnation, so callers find the actor by its name.
fn fragile(name: &'static str) -> Child {
    Child::ractor(name, move |parent| async move {
        let (actor, _) = Fragile::spawn_linked(Some(name.into()), Fragile, (), parent).await?;
        Ok::<_, SpawnErr>(actor.get_cell())
    })
}

/// A Treewarden actor that counts the finished jobs.
struct Total(u32);

enum Count {
    Add,
    Get(Reply<u32>),
}

impl Actor for Total {
    type Msg = Count;
    type Error = Failure;

    async fn handle(&mut self, count: Count, _: &mut Context<Self>) -> Result<(), Failure> {
        match count {
            Count::Add => self.0 += 1,
            Count::Get(reply) => reply.send(self.0),
        }
        Ok(())
    }
}

/// A worker of the factory. Its job is the reference to which it reports.
struct Slow;

impl Worker for Slow {
    type Key = ();
    type Message = ActorRef<Count>;
    type State = ();
    type Arguments = ();

    async fn pre_start(&self, _: WorkerId, _: &Jobs, (): ()) -> Result<(), ActorProcessingErr> {
        Ok(())
    }

    async fn handle(
        &self,
        _: WorkerId,
        _: &Jobs,
        job: Job<(), Self::Message>,
        (): &mut (),
    ) -> Result<(), ActorProcessingErr> {
        tokio::time::sleep(Duration::from_millis(10)).await;
        Ok(job
            .msg
            .try_tell(Count::Add)
            .map_err(|error| error.to_string())?)
    }
}

type Jobs = FactoryRef<(), ActorRef<Count>>;

async fn start_factory(parent: ActorCell) -> Result<ActorCell, SpawnErr> {
    let factory = Factory::<_, _, (), Slow, routing::QueuerRouting<_, _>, queues::DefaultQueue<_, _>>::default();
    let arguments = FactoryArguments::builder()
        .worker_builder(Box::new(worker_builder(|_| (Slow, ()))))
        .queue(Default::default())
        .router(Default::default())
        .num_initial_workers(2)
        .build();
    let (factory, _) =
        Factory::spawn_linked(Some("factory".into()), factory, arguments, parent).await?;
    Ok(factory.get_cell())
}

fn find(name: &str) -> Result<ActorCell, Failure> {
    registry::where_is(name).ok_or_else(|| Failure::msg(format!("{name} is not running")))
}

async fn run(mut print: impl FnMut(String)) -> Result<(), Failure> {
    let jobs = Supervisor::one_for_all("jobs")
        .child(Child::actor("total", |_| async { Ok(Total(0)) }))
        // A factory stops itself after `DrainRequests`, and must then stay stopped.
        .child(Child::ractor("factory", start_factory).restart(Restart::Transient))
        .child(fragile("parser"));
    let app = Supervisor::one_for_one("app")
        .child(fragile("greeter"))
        .child(jobs);
    let tree = app.start(&System::new("demo")).await?;

    let mut events = tree.events();
    for (name, effect) in [
        ("greeter", "one_for_one restarts it alone"),
        ("parser", "one_for_all restarts its group"),
    ] {
        print(format!("the {name} panics, and {effect}:"));
        find(name)?.send_message(())?;
        loop {
            let event = events.recv().await?;
            if let Report::Started { id, .. } = event.report {
                print(format!("  {} restarted", event.path));
                if *id == *name {
                    break;
                }
            }
        }
    }

    let total = tree.actor::<Count>("jobs/total")?;
    let factory = Jobs::from(find("factory")?);
    for _ in 0..10 {
        factory
            .dispatch((), total.clone())
            .map_err(|error| Failure::msg(error.to_string()))?;
    }

    // A stop discards the jobs in the factory's own queue, even with `Child::drain`. This message
    // makes the factory finish them first.
    factory
        .cast(FactoryMessage::DrainRequests)
        .map_err(|error| Failure::msg(error.to_string()))?;
    factory.wait(None).await?;
    print(format!(
        "the factory has finished {} of 10 jobs",
        total.ask(Count::Get).await?
    ));
    print(format!(
        "the shutdown is clean: {}",
        tree.shutdown().await.is_clean()
    ));
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    run(|line| println!("{line}")).await
}

#[tokio::test(start_paused = true)]
async fn output_is_that_of_the_header() {
    let header = include_str!("ractor.rs")
        .lines()
        .filter_map(|line| line.strip_prefix("//! "));
    let expected = header.skip_while(|line| !line.starts_with('$')).skip(1);
    let expected: Vec<_> = expected.take_while(|line| *line != "```").collect();

    let mut printed = Vec::new();
    run(|line| printed.push(line)).await.unwrap();
    assert_eq!(printed, expected);
}
