//! The move of keys and their states from a node that leaves. Both nodes are in this process.
//!
//! A join moves keys in the same way, but `Keyed::move_interval` sets its pace.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden::cluster::singleton::SingletonConfig;
use treewarden::keyed::{Handoff, Start};
use treewarden::prelude::*;

use super::pause;
use crate::run::Run;
use crate::worker::job::{Boxed, Job, callers, spawn};
use crate::worker::security::Security;
use crate::worker::timer::Timer;

/// Divides each number of keys, so that a pass calls each key once.
const CALLERS: u64 = 50;

struct Room {
    state: String,
    /// The number of rooms on this room's node.
    population: Arc<AtomicU64>,
}

#[treewarden::actor(remote = "features/room")]
impl Room {
    #[ask]
    fn fill(&mut self, bytes: u64) {
        self.state = "x".repeat(bytes as usize);
    }

    #[ask]
    fn size(&mut self) -> u64 {
        self.state.len() as u64
    }
}

impl Handoff for Room {
    type State = String;

    fn hand_off(self) -> String {
        self.population.fetch_sub(1, Ordering::Relaxed);
        self.state
    }
}

/// Measures from the start of a node's shutdown until all its keys have started on the other node. An
/// operation is the move of one key.
pub(super) async fn leave(timer: Timer, has_tls: bool, keys: u64, bytes: u64) -> Run {
    // The older node has the coordinator, and stays.
    let security = Security::new(has_tls);
    let heir = security.start_node("heir", None).await;
    let leaver = security.start_node("leaver", Some(heir.local_addr())).await;
    while heir.members().is_empty() || leaver.members().is_empty() {
        pause().await;
    }
    let on_heir = host_rooms(&heir).await;
    let on_leaver = host_rooms(&leaver).await;

    let rooms = heir.groups().keyed::<RoomMsg>("rooms");
    let fill = callers!(CALLERS, [rooms], |number| {
        let room = RoomClient::from(rooms.of(number));
        room.fill(bytes).await.unwrap();
    });
    let check = callers!(CALLERS, [rooms], |number| {
        let room = RoomClient::from(rooms.of(number));
        assert_eq!(room.size().await.unwrap(), bytes);
    });
    fill(keys).await;

    // The first host gets all buckets, and passes half of them on. A call waits for the move of its key.
    while on_leaver.load(Ordering::Relaxed) < keys * 2 / 5 {
        pause().await;
    }
    check(keys).await;

    let job: Job = Box::new(move |_: u64| -> Boxed<u64> {
        Box::pin(move_all(leaver.clone(), on_heir.clone(), keys))
    });
    let run = timer.measure_once(job, 1).await;

    // A key whose state was lost is now empty.
    check(keys).await;
    run
}

/// Shuts the node down, and returns the number of its keys once the heir has all `keys`.
async fn move_all(leaver: Arc<Node>, on_heir: Arc<AtomicU64>, keys: u64) -> u64 {
    let moving = keys - on_heir.load(Ordering::Relaxed);

    // The shutdown ends later, because the node gossips its leave for a fixed time.
    spawn(Box::pin(async move { leaver.shutdown().await }));
    while on_heir.load(Ordering::Relaxed) < keys {
        pause().await;
    }
    moving
}

/// Hosts rooms on a node, and returns the number that it has.
async fn host_rooms(node: &Arc<Node>) -> Arc<AtomicU64> {
    let population = Arc::new(AtomicU64::new(0));
    let for_rooms = population.clone();
    let factory = move |_key: String, start: Start<String>| {
        let population = for_rooms.clone();
        population.fetch_add(1, Ordering::Relaxed);
        let state = start.into_state().unwrap_or_default();
        std::future::ready(Ok::<Room, Failure>(Room { state, population }))
    };

    // These two settings only shorten the preparation.
    let mut config = SingletonConfig::default();
    config.settling = Duration::from_millis(200);
    let keyed = Keyed::with_handoff("rooms", node, factory)
        .config(config)
        .move_interval(Duration::ZERO);

    let supervisor = Supervisor::one_for_one("features").child(keyed);
    std::mem::forget(supervisor.start(node.system()).await.unwrap());
    population
}
