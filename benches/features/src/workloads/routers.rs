//! Asks through the router of a pool, and through that of a group on another node.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Semaphore;
use treewarden::prelude::*;
use treewarden::runtime::PeakEwma;

use super::{pause, unknown};
use crate::actors::channel::Channel;
use crate::actors::{CounterMsg, SinkMsg, WORD, WORD_BYTES, counter_child};
use crate::run::Run;
use crate::worker::cluster::{Cluster, group_name};
use crate::worker::job::{Job, callers, spawn};
use crate::worker::timer::Timer;

const CALLERS: u64 = 64;

/// Has a permit for each worker that has become busy.
static BUSY_WORKERS: Semaphore = Semaphore::const_new(0);

fn routing(on: &str) -> Routing {
    match on {
        "round-robin" | "by-key" => Routing::RoundRobin,
        "least-loaded" => Routing::LeastLoaded,
        "power-of-two" => Routing::PowerOfTwo(PeakEwma::default()),
        _ => unknown(on),
    }
}

/// Returns the asks of [`CALLERS`] through a local router or that of a group.
macro_rules! routed_asks {
    ($router:ident, $on:ident, $length:path) => {{
        let has_key = $on == "by-key";
        callers!(CALLERS, [$router], |number| {
            let question = |reply| $length(WORD.into(), reply);
            let asking = if has_key {
                $router.ask_by(&number, question)
            } else {
                $router.ask(question)
            };
            assert_eq!(asking.await.unwrap(), WORD_BYTES);
        })
    }};
}

pub(super) async fn pool(timer: Timer, system: &System, on: &str, workers: u64) -> Run {
    if on == "tokio" {
        return timer.measure(asks_of_channels_in_turn(workers)).await;
    }

    let worker = |number: usize| counter_child(number.to_string(), 0);
    let pool = Pool::new("pool", workers as usize, worker).routing(routing(on));
    let supervisor = Supervisor::one_for_one("features").child(pool.child());
    let tree = supervisor.start(system).await.unwrap();
    let workers = pool.find::<CounterMsg>(&tree).unwrap();
    let router = workers.router().clone();

    let job = routed_asks!(router, on, CounterMsg::Length);
    timer.measure(job).await
}

fn asks_of_channels_in_turn(workers: u64) -> Job {
    let channels: Arc<[Channel]> = (0..workers).map(|_| Channel::new(0)).collect();
    let turn = Arc::new(AtomicU64::new(0));
    callers!(CALLERS, [channels, turn], |_number| {
        let next = turn.fetch_add(1, Ordering::Relaxed) % workers;
        assert_eq!(channels[next as usize].length().await, WORD_BYTES);
    })
}

/// A worker with a request that it never completes.
struct Busy(Option<Reply<u64>>);

#[treewarden::actor]
impl Busy {
    #[ask]
    fn hold(&mut self, reply: Reply<u64>) {
        assert!(
            self.0.replace(reply).is_none(),
            "an idle worker was left out"
        );
        BUSY_WORKERS.add_permits(1);
    }

    #[ask]
    fn length(&mut self, word: String) -> u64 {
        word.len() as u64
    }
}

/// Like [`pool`], but each worker has a pending ask. A policy therefore never finds an idle worker.
pub(super) async fn busy_pool(timer: Timer, system: &System, on: &str, workers: u64) -> Run {
    let worker = |number: usize| Child::actor(number.to_string(), |_| async { Ok(Busy(None)) });
    let pool = Pool::new("pool", workers as usize, worker).routing(routing(on));
    let supervisor = Supervisor::one_for_one("features").child(pool.child());
    let tree = supervisor.start(system).await.unwrap();
    let found = pool.find::<BusyMsg>(&tree).unwrap();
    let router = found.router().clone();

    // Each ask arrives before the next is routed, so each goes to another worker.
    for _ in 0..workers {
        let router = router.clone();
        spawn(Box::pin(async move {
            // The ask fails when the pool stops.
            let _ = router.ask(BusyMsg::Hold).await;
        }));
        BUSY_WORKERS.acquire().await.unwrap().forget();
    }

    let job = routed_asks!(router, on, BusyMsg::Length);
    timer.measure(job).await
}

/// Asks the members of a group, all of which are on the other node.
pub(super) async fn group(timer: Timer, cluster: &Cluster, on: &str, members: u64) -> Run {
    let (groups, name) = (cluster.node.groups(), group_name(members));
    while groups.addresses(&name).len() < members as usize {
        pause().await;
    }

    let router = groups.router::<SinkMsg>(&name, routing(on));
    let job = routed_asks!(router, on, SinkMsg::Length);
    timer.measure(job).await
}
