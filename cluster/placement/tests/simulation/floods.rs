//! Actors that wait through a link or a key for a sender, which waits for capacity in their mailboxes.

use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::{StreamExt, stream::FuturesUnordered};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef, Window};
use treewarden_placement::keyed::Keyed;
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
    /// Asks the peer to send this many items concurrently.
    FetchAtOnce(usize),
    SendAtOnce(usize, Reply<()>),
    /// Asks the peer to fetch this many items.
    Delegate(usize),
    Delegated(usize, Reply<()>),
    /// Asks the peer to sleep.
    AwaitSleep(Duration),
    Sleep(Duration, Reply<()>),
    Item(usize),
    /// Tells the peer two items at once, and then replies.
    SendTwo(Reply<()>),
    /// Delivers the request for this many items to the peer.
    FetchByDelivery(usize),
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
    /// The number of further items for which their receiver asks for two more.
    refills: usize,
    /// The receiver of a delivery, which a handle cannot send.
    delivers_to: Option<RemoteRef<Msg>>,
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
            Msg::FetchByDelivery(count) => {
                let peer = self.log.locked().delivers_to.clone().unwrap();
                peer.deliver(Msg::Send(count, None)).await?;
            }
            Msg::FetchAtOnce(count) => self.peer.ask(|done| Msg::SendAtOnce(count, done)).await?,
            Msg::SendAtOnce(count, done) => {
                let tells = (0..count).map(|number| self.peer.tell(Msg::Item(number)));
                let mut tells: FuturesUnordered<_> = tells.collect();
                while let Some(told) = tells.next().await {
                    assert!(told.is_ok());
                }
                done.send(());
            }
            Msg::Delegate(count) => self.peer.ask(|done| Msg::Delegated(count, done)).await?,
            Msg::Delegated(count, done) => {
                self.peer.ask(|sent| Msg::Send(count, Some(sent))).await?;
                done.send(());
            }
            Msg::AwaitSleep(time) => self.peer.ask(|done| Msg::Sleep(time, done)).await?,
            Msg::Sleep(time, done) => {
                sleep(time).await;
                done.send(());
            }
            Msg::Item(number) => {
                self.log.locked().handled.push(number);
                if self.log.locked().refills > 0 {
                    self.peer.ask(Msg::SendTwo).await?;
                    self.log.locked().refills -= 1;
                }
            }
            Msg::SendTwo(done) => {
                for number in 0..2 {
                    let told = self.peer.tell(Msg::Item(number)).await;
                    self.log.locked().accepted += usize::from(told.is_ok());
                }
                done.send(());
            }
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
const BESIDE_A: Place = Place {
    machine: 0,
    name: "beside",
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

    fn spawn(&mut self, place: Place, peer: Place) -> ActorHandle<Msg> {
        self.spawn_with_peer(place, self.handle(place.machine, peer))
    }

    /// Returns a handle that uses no link.
    fn spawn_with_peer(&mut self, place: Place, peer: ActorHandle<Msg>) -> ActorHandle<Msg> {
        let talker = Talker {
            peer,
            log: self.log.clone(),
        };
        self.cluster.on(place.machine, async move |program| {
            let options = SpawnOptions::new().mailbox(Mailbox::bounded(CAPACITY));
            let actor = program.node.system().spawn_with(options, talker).unwrap();
            program.node.expose(place.name, &actor).unwrap();
            actor.into()
        })
    }

    /// Spawns [`A`] with a key of its node as its peer. The key tells it without a link.
    fn spawn_with_key_as_peer(&mut self) {
        let key = self.cluster.program(A.machine).node.groups().keyed("keys");
        let asker = self.spawn_with_peer(A, key.of(7));
        let log = self.log.clone();
        self.cluster.on(A.machine, async move |program| {
            let factory = move |_| {
                let peer = asker.clone();
                let log = log.clone();
                ready(Ok(Talker { peer, log }))
            };
            let keyed = Keyed::new("keys", &program.node, factory);
            program.tree.start_child(keyed).await.unwrap();
        });
        self.cluster.run_for(5 * SECOND);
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
fn sender_of_a_delivery_accepts_the_tells_that_precede_its_acknowledgement() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    let host = scene.cluster.program(B.machine).node.id();
    let receiver = scene.cluster.program(A.machine).node.remote(&host, B.name);
    scene.log.locked().delivers_to = Some(receiver);

    scene.tell(A, Msg::FetchByDelivery(MANY));
    scene.cluster.run_for(8 * SECOND);
    assert!(scene.log.locked().handled.iter().copied().eq(0..MANY));
}

#[test]
fn asker_accepts_concurrent_tells_that_precede_its_reply() {
    let mut scene = Scene::new();
    scene.spawn(A, B);
    scene.spawn(B, A);
    scene.tell(A, Msg::FetchAtOnce(MANY));
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled.len(), MANY);
}

#[test]
fn asker_accepts_the_local_tells_of_a_key_that_it_waits_for() {
    let mut scene = Scene::new();
    scene.spawn_with_key_as_peer();
    scene.tell(A, Msg::Fetch(MANY));
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled, Vec::from_iter(0..MANY));
}

#[test]
fn asker_accepts_the_local_tells_that_it_waits_for_through_another_node() {
    let mut scene = Scene::new();
    let asker = scene.spawn(A, B);
    scene.spawn(B, BESIDE_A);
    scene.spawn_with_peer(BESIDE_A, asker);
    scene.tell(A, Msg::Delegate(MANY));
    scene.cluster.run_for(8 * SECOND);
    assert_eq!(scene.log.locked().handled, Vec::from_iter(0..MANY));
}

#[test]
fn local_sender_outside_a_cycle_waits_for_a_slow_asker() {
    let mut scene = Scene::new();
    let asker = scene.spawn(A, B);
    scene.spawn(B, A);
    scene.spawn_with_peer(BESIDE_A, asker);
    scene.tell(A, Msg::AwaitSleep(20 * SECOND));
    scene.cluster.run_for(SECOND);
    scene.tell(BESIDE_A, Msg::Send(MANY, None));
    scene.cluster.run_for(15 * SECOND);
    assert_eq!(scene.log.locked().accepted, CAPACITY);

    scene.cluster.run_for(10 * SECOND);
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
fn cycle_that_closes_with_each_message_is_not_held_up_each_time() {
    let mut scene = Scene::new();
    scene.log.locked().refills = 1_000;
    let asker = scene.spawn(A, B);
    scene.spawn(B, A);
    scene.cluster.on(A.machine, async move |_| {
        assert!(asker.tell(Msg::Fetch(2 * OVERDRAFT)).await.is_ok());
    });
    scene.cluster.run_for(60 * SECOND);

    let log = scene.log.locked();
    assert_eq!(log.refills, 0);
    assert_eq!(log.handled.len(), log.accepted);
}

#[test]
fn local_cycle_through_a_key_is_not_held_up_each_time() {
    let mut scene = Scene::new();
    scene.log.locked().refills = 1_000;
    scene.spawn_with_key_as_peer();
    scene.tell(A, Msg::Fetch(2 * CAPACITY));
    scene.cluster.run_for(15 * SECOND);

    let log = scene.log.locked();
    assert_eq!(log.refills, 0);
    assert_eq!(log.handled.len(), log.accepted);
}

#[test]
fn local_cycle_through_a_link_is_not_held_up_each_time() {
    let mut scene = Scene::new();
    scene.log.locked().refills = 1_000;
    let asker = scene.spawn(A, BESIDE_A);
    scene.spawn_with_peer(BESIDE_A, asker);
    scene.tell(A, Msg::Fetch(2 * CAPACITY));
    scene.cluster.run_for(15 * SECOND);

    let log = scene.log.locked();
    assert_eq!(log.refills, 0);
    assert_eq!(log.handled.len(), log.accepted);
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
