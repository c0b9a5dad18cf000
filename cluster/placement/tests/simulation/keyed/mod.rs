//! The actors of a [`Keyed`]. `lives` has the cases of one node, and `moves` those of a cluster.
//! `overload` has those of full mailboxes, `stops` those of graceful stops, and `reports` those of
//! logs and health checks. `singletons` runs the same actor as a singleton. `cycles` has the actors
//! that wait for each other in a handover.

mod cycles;
mod lives;
mod moves;
mod overload;
mod reports;
mod singletons;
mod stops;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage};
use treewarden_placement::keyed::{Keyed, KeyedHandle};
use treewarden_runtime::{Actor, Context, ExitReason, Failure, MissedTicks, Reply};

use super::cluster::{Cluster, Kind, SECOND};
use super::program::Program;

const ROOMS: &str = "room";
const MILLISECOND: Duration = Duration::from_millis(1);

/// Enough keys that some share a bucket with any other key.
const NEIGHBORS: usize = 1000;

/// The factory always fails for the keys that start with this.
const BROKEN: &str = "broken";
/// The factory fails four times for this key.
const FLAKY: &str = "flaky";
/// The factory takes [`SLOW_TIME`] for this key.
const SLOW: &str = "slow";
const SLOW_TIME: Duration = Duration::from_secs(7);
/// The factory never returns for the keys that start with this.
const UNBORN: &str = "unborn";

/// The actor of this key stops itself in `started`.
const CLOSED: &str = "closed";
/// The actor of this key sends itself `Crash` in `started`.
const DOOMED: &str = "doomed";
/// The actor of this key exits with messages in its stash.
const KEPT: &str = "kept";
/// Like [`KEPT`], but the actor loads from its start, and crashes instead of finishing that.
const STUCK: &str = "stuck";
/// Like [`KEPT`], but the actor sends itself a message in `started`.
const EAGER: &str = "eager";

/// More starts of one key are a loop, in which virtual time would never advance.
const STARTS_MAX: usize = 1000;

const RETURNED: &str = "returned";

#[derive(Serialize, Deserialize)]
enum Msg {
    /// Is appended to the log of its key.
    Note(u32),
    Locate(Reply<usize>),
    Myself(Reply<ActorHandle<Msg>>),
    Sleep(Duration),
    /// Answers from a timer.
    Defer(Duration, Reply<usize>),
    /// Asks this room for its machine, and answers with the result.
    Relay(ActorHandle<Msg>, Reply<Result<usize, String>>),
    /// Like `Relay`, but asks with a timeout, in a task whose result is `Relayed`.
    PipedRelay(ActorHandle<Msg>, Reply<Result<usize, String>>),
    Relayed(Result<usize, String>, Reply<Result<usize, String>>),
    /// Tells a note to this room. If that is returned, it becomes a note of the key [`RETURNED`].
    Pass(ActorHandle<Msg>, u32),
    /// Takes this time, and is then treated as a note.
    Work(Duration, u32),
    /// Starts a task that takes this time. Notes are stashed until it sends `Loaded`.
    Load(Duration),
    Loaded,
    /// Starts a task that takes this time, and whose result is a note.
    Pipe(Duration, u32),
    /// Starts a short task whose result is this message again.
    Poll,
    /// Starts a timer that keeps the room busy for half of each period.
    Tick(Duration),
    Stop,
    Drain,
    Crash,
    CrashAfter(Duration),
    /// Is treated as a note, and then stops the room.
    LastNote(u32),
    /// Answers, and stops the room after this time.
    LastAsk(Duration, Reply<usize>),
    /// Like `Locate`, but its encoding fails.
    #[serde(skip)]
    LocateUnencodable(Reply<usize>),
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/room";
    const VERSION: u32 = 1;
}

/// What the rooms of all machines have done.
#[derive(Default)]
struct Log {
    /// The machine of each running room.
    running: BTreeMap<String, usize>,
    starts: BTreeMap<String, usize>,
    notes: BTreeMap<String, Vec<u32>>,
    overlaps: Vec<String>,
    /// How long a room takes to stop.
    cleanup: Duration,
}

struct Room {
    key: String,
    machine: usize,
    log: Arc<Mutex<Log>>,
    is_loading: bool,
}

impl Room {
    async fn new(key: String, machine: usize, log: Arc<Mutex<Log>>) -> Result<Self, Failure> {
        *log.locked().starts.entry(key.clone()).or_default() += 1;
        let starts = log.locked().starts[&key];
        match &*key {
            _ if starts > STARTS_MAX => return Err(Failure::msg("this key starts too often")),
            FLAKY if starts <= 4 => return Err(Failure::msg("this key starts later")),
            key if key.starts_with(BROKEN) => return Err(Failure::msg("this key never starts")),
            key if key.starts_with(UNBORN) => std::future::pending().await,
            SLOW => sleep(SLOW_TIME).await,
            _ => {}
        }

        let mut locked = log.locked();
        if locked.running.insert(key.clone(), machine).is_some() {
            locked.overlaps.push(key.clone());
        }
        drop(locked);
        Ok(Self {
            key,
            machine,
            log,
            is_loading: false,
        })
    }

    fn note(&self, key: &str, number: u32) {
        let mut log = self.log.locked();
        log.notes.entry(key.to_owned()).or_default().push(number);
    }
}

impl Drop for Room {
    fn drop(&mut self) {
        self.log.locked().running.remove(&self.key);
    }
}

impl Actor for Room {
    type Msg = Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        match &*self.key {
            CLOSED => cx.stop(),
            DOOMED => assert!(cx.myself().try_tell(Msg::Crash).is_ok()),
            EAGER => {
                assert!(cx.myself().try_tell(Msg::Sleep(Duration::ZERO)).is_ok());
            }
            STUCK => {
                self.is_loading = true;
                cx.pipe(sleep(MILLISECOND), |()| Msg::Crash).await;
            }
            _ => {}
        }
        Ok(())
    }

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Note(_) | Msg::LastNote(_) if self.is_loading => cx.stash(message).unwrap(),
            Msg::LastNote(number) => {
                self.note(&self.key, number);
                cx.stop();
            }
            Msg::LastAsk(time, reply) => {
                reply.send(self.machine);
                sleep(time).await;
                cx.stop();
            }
            Msg::Note(number) => self.note(&self.key, number),
            Msg::Load(time) => {
                self.is_loading = true;
                cx.pipe(sleep(time), |()| Msg::Loaded).await;
            }
            Msg::Pipe(time, number) => {
                cx.pipe(sleep(time), move |()| Msg::Note(number)).await;
            }
            Msg::Poll => {
                cx.pipe(sleep(SECOND / 10), |()| Msg::Poll).await;
            }
            Msg::Loaded => {
                self.is_loading = false;
                cx.unstash();
            }
            Msg::Work(time, number) => {
                sleep(time).await;
                if self.is_loading {
                    cx.stash(Msg::Note(number)).unwrap();
                } else {
                    self.note(&self.key, number);
                }
            }
            Msg::Pass(other, number) => {
                let told = other.tell(Msg::Note(number)).await;
                if let Err(Msg::Note(number)) = told.map_err(|error| error.into_message()) {
                    self.note(RETURNED, number);
                }
            }
            Msg::Locate(reply) | Msg::LocateUnencodable(reply) => reply.send(self.machine),
            Msg::Myself(reply) => reply.send(cx.myself().into()),
            Msg::Sleep(time) => sleep(time).await,
            Msg::Defer(time, reply) => drop(cx.send_after(time, Msg::Locate(reply))),
            Msg::Relay(other, reply) => {
                let machine = other.ask(Msg::Locate).await;
                reply.send(machine.map_err(|error| format!("{error:?}")));
            }
            Msg::PipedRelay(other, reply) => {
                let asking = async move {
                    let machine = other.ask(Msg::Locate).timeout(SECOND).await;
                    machine.map_err(|error| format!("{error:?}"))
                };
                cx.pipe(asking, |answer| Msg::Relayed(answer, reply)).await;
            }
            Msg::Relayed(answer, reply) => reply.send(answer),
            Msg::Tick(period) => {
                cx.send_every(period, MissedTicks::Skip, move || Msg::Sleep(period / 2));
            }
            Msg::Stop => cx.stop(),
            Msg::Drain => cx.drain(),
            Msg::Crash => return Err(Failure::msg("asked to crash")),
            Msg::CrashAfter(time) => {
                sleep(time).await;
                return Err(Failure::msg("asked to crash"));
            }
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, _: &mut Context<Self>) {
        let cleanup = self.log.locked().cleanup;
        if !cleanup.is_zero() {
            sleep(cleanup).await;
        }
    }
}

struct Game {
    cluster: Cluster,
    log: Arc<Mutex<Log>>,
    configure: fn(Keyed<Msg>) -> Keyed<Msg>,
}

impl Game {
    fn new(machines: usize) -> Self {
        Self {
            cluster: Cluster::new(1, machines, Duration::ZERO),
            log: Arc::default(),
            configure: |keyed| keyed,
        }
    }

    /// Starts one node, and waits until it serves.
    fn alone(configure: fn(Keyed<Msg>) -> Keyed<Msg>) -> Self {
        let mut game = Self::new(1);
        game.configure = configure;
        game.start(0);
        game.cluster.run_for(3 * SECOND);
        game
    }

    fn start(&mut self, machine: usize) {
        self.cluster.start(machine, Kind::Plain);
        self.add_rooms(machine);
    }

    fn add_rooms(&mut self, machine: usize) {
        let log = self.log.clone();
        let configure = self.configure;
        self.cluster.on(machine, async move |program| {
            let factory = move |key| Room::new(key, machine, log.clone());
            let keyed = configure(Keyed::new(ROOMS, &program.node, factory));
            program.tree.start_child(keyed).await.unwrap();
        });
    }

    fn rooms(&self, machine: usize) -> KeyedHandle<Msg> {
        self.cluster.program(machine).node.groups().keyed(ROOMS)
    }

    /// Runs a task on a machine, with its handle of the rooms.
    #[track_caller]
    fn on<F>(&mut self, machine: usize, task: impl FnOnce(KeyedHandle<Msg>) -> F) -> F::Output
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let rooms = self.rooms(machine);
        self.cluster.on(machine, |_| task(rooms))
    }

    /// Asks the rooms with the keys below `count` at the same time, and returns their machines.
    #[track_caller]
    fn locate_all(&mut self, from: usize, count: usize) -> Vec<usize> {
        let answers = self.on(from, move |rooms| locate_all(rooms, count));
        answers.into_iter().map(Result::unwrap).collect()
    }

    fn notes(&self, key: &str) -> Vec<u32> {
        let log = self.log.locked();
        log.notes.get(key).cloned().unwrap_or_default()
    }

    fn starts(&self, key: &str) -> usize {
        self.log.locked().starts.get(key).copied().unwrap_or(0)
    }

    fn gauge(&self, machine: usize, metric: &str) -> usize {
        let read = |program: &Program| program.node.system().metrics().read();
        let metrics = self.cluster.inspect(machine, read);
        let family = metrics.iter().find(|family| family.name == metric);
        family.expect("the metric exists").samples[0].value as usize
    }

    fn dead_letters(&self, machine: usize) -> u64 {
        let system = self.cluster.program(machine).node.system();
        system.dead_letters().total()
    }
}

impl Drop for Game {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            let overlaps = self.log.locked().overlaps.clone();
            assert!(overlaps.is_empty(), "two actors for {overlaps:?}");
        }
    }
}

async fn locate_all(rooms: KeyedHandle<Msg>, count: usize) -> Vec<Result<usize, RemoteAskError>> {
    let ask = |key| {
        let room = rooms.of(key);
        tokio::spawn(async move { room.ask(Msg::Locate).await })
    };
    let mut answers = Vec::new();
    for asking in (0..count).map(ask).collect::<Vec<_>>() {
        answers.push(asking.await.unwrap());
    }
    answers
}
