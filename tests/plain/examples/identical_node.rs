//! A node with rooms under load, for `.ci/steps/identical-nodes`.
//!
//! It prints `ready` when it can call rooms, and its counts when it has stopped. After the line
//! `sweep` on its standard input, it calls all rooms and prints `swept`. After any other line, it
//! prints whether it passes a readiness probe.
#![allow(clippy::disallowed_methods, reason = "it spawns as programs do")]

use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use treewarden::cluster::Node;
use treewarden::keyed::{Keyed, KeyedHandle};
use treewarden::prelude::*;

const ROOMS: u64 = 10_000;
const CALLERS: u64 = 8;
const PAUSE: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_secs(30);

static TELLS_ACCEPTED: AtomicU64 = AtomicU64::new(0);
static TELLS_HANDLED: AtomicU64 = AtomicU64::new(0);
static ASKS_ANSWERED: AtomicU64 = AtomicU64::new(0);
static CALLS_FAILED: AtomicU64 = AtomicU64::new(0);

struct Room;

#[treewarden::actor(remote = "test/room")]
impl Room {
    #[tell]
    fn note(&mut self) {
        TELLS_HANDLED.fetch_add(1, Relaxed);
    }

    #[ask]
    fn ping(&mut self) {}
}

fn room(rooms: &KeyedHandle<RoomMsg>, number: u64) -> RoomClient {
    RoomClient::from(rooms.of(format!("r{}", number % ROOMS)))
}

/// Tells and asks one room after another until the task is cancelled.
async fn call(rooms: KeyedHandle<RoomMsg>, mut number: u64, cx: TaskContext) {
    let count = |outcome: Result<(), String>, successes: &AtomicU64| match outcome {
        Ok(()) => successes.fetch_add(1, Relaxed),
        Err(error) => {
            tracing::warn!("a call failed: {error}");
            CALLS_FAILED.fetch_add(1, Relaxed)
        }
    };
    while !cx.is_cancelled() {
        number += 1;
        let told = room(&rooms, number).note().await;
        count(told.map_err(|error| error.to_string()), &TELLS_ACCEPTED);

        // The ask goes to another room, so that its reply says nothing about the tell.
        let asked = room(&rooms, number + ROOMS / 2)
            .ping()
            .timeout(TIMEOUT)
            .await;
        count(asked.map_err(|error| error.to_string()), &ASKS_ANSWERED);
        tokio::time::sleep(PAUSE).await;
    }
}

/// Returns when every room has answered.
async fn sweep(rooms: &KeyedHandle<RoomMsg>) {
    let mut asks = JoinSet::new();
    for number in 0..ROOMS {
        let room = room(rooms, number);
        asks.spawn(async move {
            while room.ping().timeout(TIMEOUT).await.is_err() {
                tokio::time::sleep(PAUSE).await;
            }
        });
    }
    asks.join_all().await;
}

async fn follow_input(system: System, rooms: KeyedHandle<RoomMsg>) {
    let (sender, mut lines) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        std::io::stdin()
            .lines()
            .try_for_each(|line| sender.send(line))
    });
    while let Some(Ok(line)) = lines.recv().await {
        if line == "sweep" {
            sweep(&rooms).await;
            println!("swept");
        } else {
            println!("probe {}", system.health().is_ready());
        }
    }
}

async fn load(rooms: KeyedHandle<RoomMsg>, cx: TaskContext) -> Result<(), Failure> {
    cx.ready();
    let first = async { while room(&rooms, 0).ping().timeout(TIMEOUT).await.is_err() {} };
    tokio::select! {
        () = first => println!("ready"),
        () = cx.cancelled() => return Ok(()),
    }

    let mut callers = JoinSet::new();
    let start = u64::from(std::process::id()) * 97;
    for caller in 0..CALLERS {
        callers.spawn(call(
            rooms.clone(),
            start + caller * ROOMS / CALLERS,
            cx.clone(),
        ));
    }
    callers.join_all().await;
    Ok(())
}

#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    tracing_subscriber::fmt()
        .with_writer(std::io::stderr)
        .init();
    let code = treewarden::supervisor::run(async {
        let node = Node::from_env(&System::new("game")).await?;
        let keyed = Keyed::new("room", &node, |_key| async { Ok(Room) });
        let rooms = keyed.handle();
        tokio::spawn(follow_input(node.system().clone(), rooms.clone()));

        let load = Child::task("load", move |cx| load(rooms.clone(), cx));
        let tree = Supervisor::one_for_one("game").child(keyed).child(load);
        Ok(tree.start(node.system()).await?)
    })
    .await;

    let counts = [
        &TELLS_ACCEPTED,
        &TELLS_HANDLED,
        &ASKS_ANSWERED,
        &CALLS_FAILED,
    ];
    let [accepted, handled, answered, failed] = counts.map(|count| count.load(Relaxed));
    println!("counts accepted={accepted} handled={handled} answered={answered} failed={failed}");
    code
}
