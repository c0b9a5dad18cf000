//! The whole life of a supervised task, and of a supervised actor.

use std::future::pending;
use std::sync::atomic::{AtomicU64, Ordering};

use treewarden::prelude::*;

use super::unknown;
use crate::actors::channel::{Channel, Plain};
#[cfg(feature = "ractor")]
use crate::actors::on_ractor;
use crate::actors::{Counter, CounterClient, counter_child};
use crate::run::Run;
use crate::worker::job::{callers, spawn, then};
use crate::worker::timer::Timer;

const CALLERS: u64 = 64;

static TASKS_RUN: AtomicU64 = AtomicU64::new(0);

async fn task() {
    TASKS_RUN.fetch_add(1, Ordering::Relaxed);
}

/// Spawns a task and awaits its end, beside `others` that never end.
pub(super) async fn tasks(timer: Timer, system: &System, on: &str, others: u64) -> Run {
    let tree = Supervisor::one_for_one("features")
        .start(system)
        .await
        .unwrap();
    for _ in 0..others {
        match on {
            "spawn" => drop(tree.spawn("job", pending::<()>)),
            "spawn-once" => drop(tree.spawn_once("job", pending::<()>())),
            "tokio" => drop(spawn(Box::pin(pending::<()>()))),
            _ => unknown(on),
        }
    }

    // The supervisor answers after it has handled the spawns.
    tree.count_children().await.unwrap();

    let job = match on {
        "spawn" => callers!(CALLERS, [tree], |_number| {
            assert!(tree.spawn("job", task).await.is_orderly());
        }),
        "spawn-once" => callers!(CALLERS, [tree], |_number| {
            assert!(tree.spawn_once("job", task()).await.is_orderly());
        }),
        "tokio" => callers!(CALLERS, [], |_number| tokio::spawn(task()).await.unwrap()),
        _ => unknown(on),
    };
    let job = then!(job, [], |ops| {
        assert_eq!(TASKS_RUN.swap(0, Ordering::Relaxed), ops);
    });
    timer.measure(job).await
}

/// Starts an actor, which answers one ask and stops. This is the workload `churn` of `benches/savina`.
pub(super) async fn children(timer: Timer, system: &System, on: &str) -> Run {
    let job = match on {
        "supervised" => {
            let tree = Supervisor::dynamic("jobs").start(system).await.unwrap();
            callers!(CALLERS, [tree], |number| {
                let child = counter_child("job", number).restart(Restart::Temporary);
                let child = tree.start_child(child).await.unwrap();
                let client = CounterClient::from(child.actor().unwrap());
                assert_eq!(client.finish().await.unwrap(), number);
            })
        }
        "unsupervised" => callers!(CALLERS, [system], |number| {
            let client = CounterClient::from(system.spawn(Counter(number)));
            assert_eq!(client.finish().await.unwrap(), number);
        }),
        "tokio" => callers!(CALLERS, [], |number| {
            assert_eq!(Channel::new(number).ask(Plain::Finish).await, number);
        }),
        #[cfg(feature = "ractor")]
        "ractor" => {
            let parent = on_ractor::spawn().await;
            callers!(CALLERS, [parent], |number| {
                let child = on_ractor::spawn_child(&parent, number).await;
                assert_eq!(ractor::call!(child, Plain::Finish).unwrap(), number);
            })
        }
        _ => unknown(on),
    };
    timer.measure(job).await
}
