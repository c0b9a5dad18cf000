//! Actors that wait for a sender on another node, which waits for capacity in their mailboxes.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{RemoteMessage, Window};
use treewarden_runtime::{Actor, Context, Failure, Mailbox, Reply, SpawnOptions};

use super::cluster::{Cluster, Kind, SECOND};

const CAPACITY: usize = 16;
const OVERDRAFT: usize = 16_384;

/// More tells than a mailbox and the window of its channel hold.
const MANY: usize = 2_000;

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Asks the peer to send this many items.
    Fetch(usize),
    /// Tells the peer this many items after a second, and then replies.
    Send(usize, Option<Reply<()>>),
    /// Asks the peer to sleep.
    AwaitSleep(Duration),
    Sleep(Duration, Reply<()>),
    Item(usize),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/flood";
    const VERSION: u32 = 1;
}

#[derive(Default)]
struct Log {
    accepted: usize,
    returned_as_full: usize,
    handled: Vec<usize>,
}

struct Talker {
    peer: ActorHandle<Msg>,
    log: Arc<Mutex<Log>>,
}

impl Actor for Talker {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Fetch(count) => self.peer.ask(|done| Msg::Send(count, Some(done))).await?,
            Msg::Send(count, done) => {
                sleep(SECOND).await;
                for number in 0..count {
                    match self.peer.tell(Msg::Item(number)).await {
                        Ok(()) => self.log.locked().accepted += 1,
                        Err(error) => {
                            self.log.locked().returned_as_full += usize::from(error.is_full());
                            break;
                        }
                    }
                }
                if let Some(done) = done {
                    done.send(());
                }
            }
            Msg::AwaitSleep(time) => self.peer.ask(|done| Msg::Sleep(time, done)).await?,
            Msg::Sleep(time, done) => {
                sleep(time).await;
                done.send(());
            }
            Msg::Item(number) => self.log.locked().handled.push(number),
        }
        Ok(())
    }
}

/// An exposed actor. All calls to it go through a link, also those of its own node.
#[derive(Clone, Copy)]
struct Place {
    machine: usize,
    name: &'static str,
}

const A: Place = Place {
    machine: 0,
    name: "a",
};
const B: Place = Place {
    machine: 1,
    name: "b",
};
const C: Place = Place {
    machine: 1,
    name: "c",
};

struct Scene {
    cluster: Cluster,
    log: Arc<Mutex<Log>>,
}

impl Scene {
    fn new() -> Self {
        let mut cluster = Cluster::new(0, 2, Duration::ZERO);
        cluster.links.window = Window::INITIAL;
        for machine in 0..2 {
            cluster.start(machine, Kind::Plain);
            cluster.run_for(SECOND);
        }
        Self {
            cluster,
            log: Arc::default(),
        }
    }

    fn handle(&self, from: usize, to: Place) -> ActorHandle<Msg> {
        let node = self.cluster.program(to.machine).node.id();
        self.cluster
            .program(from)
            .node
            .remote(&node, to.name)
            .into()
    }

    fn spawn(&mut self, place: Place, peer: Place) {
        let talker = Talker {
            peer: self.handle(place.machine, peer),
            log: self.log.clone(),
        };
        self.cluster.on(place.machine, async move |program| {
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(CAPACITY));
            let actor = program.node.system().spawn_with(options, talker).unwrap();
            program.node.expose(place.name, &actor).unwrap();
        });
    }

    fn tell(&mut self, to: Place, message: Msg) {
        let actor = self.handle(to.machine, to);
        let telling = async move |_| assert!(actor.tell(message).await.is_ok());
        self.cluster.on(to.machine, telling);
    }
}

#[test]
fn asker_accepts_the_tells_that_precede_its_reply() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    scene.tell(A, Msg::Fetch(MANY));
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled, Vec::from_iter(0..MANY));
}

#[test]
fn actor_can_flood_itself_through_a_remote_reference() {
    let mut scene = Scene::new();
    scene.spawn(A, A);
    scene.tell(A, Msg::Send(MANY, None));
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled, Vec::from_iter(0..MANY));
}

#[test]
fn actors_on_two_nodes_can_flood_each_other() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    for place in [A, B] {
        scene.tell(place, Msg::Send(MANY, None));
    }
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled.len(), 2 * MANY);
}

#[test]
fn tell_of_a_cycle_is_returned_once_the_overdraft_is_used_up() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    scene.tell(A, Msg::Fetch(2 * OVERDRAFT));
    scene.cluster.run_for(15 * SECOND);

    let log = scene.log.locked();
    assert_eq!(log.returned_as_full, 1);
    assert!((OVERDRAFT..OVERDRAFT + MANY).contains(&log.accepted));
    assert_eq!(log.handled, Vec::from_iter(0..log.accepted));
}

#[test]
fn sender_outside_a_cycle_waits_for_a_slow_asker() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    scene.spawn(C, A);
    scene.tell(A, Msg::AwaitSleep(20 * SECOND));
    scene.cluster.run_for(SECOND);
    scene.tell(C, Msg::Send(MANY, None));
    scene.cluster.run_for(15 * SECOND);
    assert!(scene.log.locked().accepted < MANY);

    scene.cluster.run_for(10 * SECOND);
    assert_eq!(scene.log.locked().handled, Vec::from_iter(0..MANY));
}
