//! Tells and asks with a payload. The system `tcp` is the floor, and the others are a sink.

use std::sync::{Arc, Mutex};

use crate::actors::floor::Wire;
use crate::actors::payload::Payload;
use crate::run::Run;
use crate::worker::cluster::Cluster;
use crate::worker::job::{callers, then};
use crate::worker::timer::Timer;

/// Sends clones of the payload, and waits until all are handled.
pub(super) async fn tell(timer: Timer, cluster: &Cluster, on: &str, load: Payload) -> Run {
    let weight = load.weight();
    let load = Arc::new(load);

    let job = if on == "tcp" {
        let wire = connect(cluster).await;
        let job = callers!(1, [wire, load], |_number| {
            wire.try_lock().unwrap().put(Payload::clone(&load)).await;
        });
        then!(job, [wire], |ops| {
            let total = wire.try_lock().unwrap().take().await;
            assert_eq!(total, weight * ops);
        })
    } else {
        let sink = cluster.sink(on);
        let job = callers!(1, [sink, load], |_number| {
            assert!(sink.put(Payload::clone(&load)).await.is_ok());
        });
        then!(job, [sink], |ops| {
            assert_eq!(sink.take().await.unwrap(), weight * ops);
        })
    };
    timer.measure(job).await
}

/// Sends the payload there and back, one ask at a time. Each reply is the next request, so nothing is
/// cloned, and the last reply checks all trips.
pub(super) async fn echo(timer: Timer, cluster: &Cluster, on: &str, load: Payload) -> Run {
    let slot = Arc::new(Mutex::new(Some(load.clone())));

    let job = if on == "tcp" {
        let wire = connect(cluster).await;
        callers!(1, [slot, wire], |_number| {
            let request = slot.lock().unwrap().take().unwrap();
            let reply = wire.try_lock().unwrap().echo(request).await;
            *slot.lock().unwrap() = Some(reply);
        })
    } else {
        let sink = cluster.sink(on);
        callers!(1, [slot, sink], |_number| {
            let request = slot.lock().unwrap().take().unwrap();
            let reply = sink.echo(request).await.unwrap();
            *slot.lock().unwrap() = Some(reply);
        })
    };
    let run = timer.measure(job).await;

    let last_reply = slot.lock().unwrap().take();
    assert!(last_reply == Some(load), "the payload has changed");
    run
}

/// Only one task uses the connection at a time, so its lock is always free.
async fn connect(cluster: &Cluster) -> Arc<tokio::sync::Mutex<Wire>> {
    Arc::new(tokio::sync::Mutex::new(Wire::connect(cluster.floor).await))
}
