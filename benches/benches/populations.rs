//! Microbenchmarks of operations on many children or subscribers, on a current_thread runtime.
//!
//! Run them with `cargo bench --manifest-path benches/Cargo.toml --bench populations`.

#![allow(
    missing_docs,
    reason = "criterion's macros make functions without documentation"
)]

use std::time::{Duration, Instant};

use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use tokio::runtime::{Builder, Runtime};
use treewarden_runtime::{Actor, Context, Failure, Mailbox, SlowSubscriber, SpawnOptions, System};
use treewarden_supervisor::{Child, Restart, Shutdown, Supervisor};

/// The larger size exceeds the number of subscribers that a publish serves without yielding.
const SIZES: [u64; 2] = [1000, 20_000];

struct Member;

#[derive(Clone, Copy)]
enum Msg {
    Nothing,
    Stop,
    Hang,
}

impl Actor for Member {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Nothing => {}
            Msg::Stop => cx.stop(),
            Msg::Hang => std::future::pending().await,
        }
        Ok(())
    }
}

fn runtime() -> Runtime {
    let mut builder = Builder::new_current_thread();
    builder.enable_time().build().expect("one thread")
}

fn member() -> Child {
    let child = Child::actor("member", |_| async { Ok(Member) });
    child.restart(Restart::Temporary)
}

fn churn(criterion: &mut Criterion) {
    let runtime = runtime();
    let system = System::new("bench");
    let tree = runtime.block_on(Supervisor::dynamic("members").start(&system));
    let tree = tree.expect("it has no children");
    criterion.bench_function("start, tell and stop a child", |bench| {
        bench.iter_custom(|count| {
            runtime.block_on(async {
                let start = Instant::now();
                for _ in 0..count {
                    let child = tree.start_child(member()).await.expect("it starts");
                    let actor = child.actor().expect("it runs");
                    assert!(actor.tell(Msg::Stop).await.is_ok());
                }
                start.elapsed()
            })
        });
    });
}

/// Returns the time of the shutdown of `size` children that have each received `last`.
async fn time_shutdown(size: u64, last: Msg) -> Duration {
    let system = System::new("bench");
    let tree = Supervisor::dynamic("members").start(&system).await;
    let tree = tree.expect("it has no children");
    let timeout = match last {
        Msg::Hang => Duration::from_millis(1),
        Msg::Nothing | Msg::Stop => Duration::from_secs(60),
    };
    for _ in 0..size {
        let child = member().shutdown(Shutdown::Timeout(timeout));
        let child = tree.start_child(child).await.expect("it starts");
        let actor = child.actor().expect("it runs");
        assert!(actor.tell(last).await.is_ok());
    }

    let start = Instant::now();
    tree.shutdown().await;
    start.elapsed()
}

fn shutdown(criterion: &mut Criterion) {
    let runtime = runtime();
    let mut group = criterion.benchmark_group("shutdown");
    group.sample_size(10);
    for (name, last) in [("idle", Msg::Nothing), ("stuck", Msg::Hang)] {
        for size in SIZES {
            group.throughput(Throughput::Elements(size));
            group.bench_function(BenchmarkId::new(name, size), |bench| {
                let once = |_| runtime.block_on(time_shutdown(size, last));
                bench.iter_custom(|count| (0..count).map(once).sum());
            });
        }
    }
    group.finish();
}

/// With a capacity of one, a publish often has to wait for its subscribers.
fn publish(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("publish");
    group.sample_size(20);
    for (name, capacity) in [("large mailboxes", 1024), ("small mailboxes", 1)] {
        for size in SIZES {
            let runtime = runtime();
            let _entered = runtime.enter();
            let system = System::new("bench");
            let topic = system.topic("news").expect("it is new");
            for _ in 0..size {
                let options = SpawnOptions::new().mailbox(Mailbox::bounded(capacity));
                let actor = system.spawn_with(options, Member).expect("it has no name");
                topic.subscribe(actor.recipient::<Msg>(), SlowSubscriber::Wait);
            }

            group.throughput(Throughput::Elements(size));
            group.bench_function(BenchmarkId::new(name, size), |bench| {
                bench.iter(|| runtime.block_on(topic.publish(Msg::Nothing)));
            });
        }
    }
    group.finish();
}

criterion_group!(benches, churn, shutdown, publish);
criterion_main!(benches);
