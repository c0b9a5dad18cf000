//! One node. It executes the commands on its standard input, and prints its [`Counts`] after each of
//! them and when it has stopped.

use std::process::ExitCode;
use std::sync::{LazyLock, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use treewarden::cluster::Node;
use treewarden::keyed::{Handoff, Keyed, KeyedHandle, Origin, Start};
use treewarden::prelude::*;
use treewarden_base::random::{Random, fresh_seed};

const STATE_BYTES: usize = 1024;

/// The load of a node: each caller sends a tell and an ask, and then pauses.
const CALLERS: usize = 16;
const PAUSE: Duration = Duration::from_millis(20);

/// The number of concurrent asks in a pass over all keys.
const READERS: u64 = 200;

const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Counts {
    pub(crate) active_keys: u64,
    pub(crate) new_starts: u64,
    pub(crate) moved_starts: u64,
    pub(crate) lost_starts: u64,
    pub(crate) tells_accepted: u64,
    /// The sum of the random numbers in those tells. With it, a repeated tell cannot hide a lost one.
    pub(crate) sum_accepted: u64,
    pub(crate) asks_answered: u64,
    pub(crate) calls_failed: u64,
    pub(crate) longest_call_ms: u64,
    /// This and the following counts are the result of `verify`.
    pub(crate) intact_keys: u64,
    pub(crate) tells_in_states: u64,
    pub(crate) sum_in_states: u64,
}

impl Counts {
    pub(crate) fn parse(line: &str) -> Self {
        serde_json::from_str(line).expect("a node prints only its counts")
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.active_keys += other.active_keys;
        self.new_starts += other.new_starts;
        self.moved_starts += other.moved_starts;
        self.lost_starts += other.lost_starts;
        self.tells_accepted += other.tells_accepted;
        self.sum_accepted += other.sum_accepted;
        self.asks_answered += other.asks_answered;
        self.calls_failed += other.calls_failed;
        self.longest_call_ms = self.longest_call_ms.max(other.longest_call_ms);
        self.intact_keys += other.intact_keys;
        self.tells_in_states += other.tells_in_states;
        self.sum_in_states += other.sum_in_states;
    }
}

fn counts() -> MutexGuard<'static, Counts> {
    static COUNTS: LazyLock<Mutex<Counts>> = LazyLock::new(Mutex::default);
    COUNTS.lock().unwrap()
}

fn print_counts() {
    println!("{}", serde_json::to_string(&*counts()).unwrap());
}

#[derive(Default, Serialize, Deserialize)]
struct State {
    text: String,
    tells: u64,
    sum: u64,
}

struct Room {
    key: String,
    state: State,
}

fn text_of(key: &str) -> String {
    format!("{key:.>STATE_BYTES$}")
}

impl Room {
    fn new(key: String, start: Start<State>) -> Self {
        let mut counts = counts();
        counts.active_keys += 1;
        let mut state = State::default();
        match start.origin {
            Origin::New => {
                counts.new_starts += 1;
                state.text = text_of(&key);
            }
            Origin::HandedOver(moved) => {
                counts.moved_starts += 1;
                state = moved;
            }
            Origin::Lost => counts.lost_starts += 1,
        }
        Self { key, state }
    }
}

#[treewarden::actor(remote = "test/room")]
impl Room {
    #[tell]
    fn add(&mut self, number: u64) {
        self.state.tells += 1;
        self.state.sum += number;
    }

    #[ask]
    fn ping(&self) {}

    /// Returns whether the text is intact, the number of tells, and their sum.
    #[ask]
    fn inspect(&self) -> (bool, u64, u64) {
        let State { text, tells, sum } = &self.state;
        (*text == text_of(&self.key), *tells, *sum)
    }
}

impl Handoff for Room {
    type State = State;

    fn hand_off(self) -> State {
        counts().active_keys -= 1;
        self.state
    }
}

#[derive(Clone)]
struct Rooms {
    handle: KeyedHandle<RoomMsg>,
    keys: u64,
}

impl Rooms {
    fn of(&self, key: u64) -> RoomClient {
        RoomClient::from(self.handle.of(key))
    }

    /// Tells and asks random keys until `goes_on` is cleared.
    async fn call_at_random(self, goes_on: watch::Receiver<bool>) {
        let mut random = Random::new(fresh_seed());
        while *goes_on.borrow() {
            let number = random.next_u64() % 1_000_000;
            let room = self.of(random.next_u64() % self.keys);
            if succeeds(async { room.add(number).await }).await {
                let mut counts = counts();
                counts.tells_accepted += 1;
                counts.sum_accepted += number;
            }

            // The ask goes to another key, so that its reply says nothing about the tell.
            let room = self.of(random.next_u64() % self.keys);
            if succeeds(async { room.ping().timeout(TIMEOUT).await }).await {
                counts().asks_answered += 1;
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Asks each key, and adds its state to the counts if that `is_counted`.
    async fn read_all(&self, is_counted: bool) {
        let mut readers = JoinSet::new();
        for first in 0..READERS {
            let rooms = self.clone();
            readers.spawn(async move {
                for key in (first..rooms.keys).step_by(READERS as usize) {
                    let answer = rooms.of(key).inspect().timeout(TIMEOUT).await;
                    let (is_intact, tells, sum) = answer.expect("a key does not answer");
                    if is_counted {
                        let mut counts = counts();
                        counts.intact_keys += u64::from(is_intact);
                        counts.tells_in_states += tells;
                        counts.sum_in_states += sum;
                    }
                }
            });
        }
        readers.join_all().await;
    }
}

/// Measures a call, and counts its failure.
async fn succeeds<E: std::fmt::Display>(call: impl Future<Output = Result<(), E>>) -> bool {
    let began = Instant::now();
    let outcome = call.await;
    let millis = began.elapsed().as_millis() as u64;

    let mut counts = counts();
    counts.longest_call_ms = counts.longest_call_ms.max(millis);
    if let Err(error) = &outcome {
        tracing::warn!("a call has failed: {error}");
        counts.calls_failed += 1;
    }
    outcome.is_ok()
}

/// Returns the lines of the standard input. The process exits when that ends, so it cannot outlive
/// its parent.
fn read_commands() -> mpsc::UnboundedReceiver<String> {
    let (sender, commands) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        for line in std::io::stdin().lines().map_while(Result::ok) {
            let _ = sender.send(line);
        }
        std::process::exit(1);
    });
    commands
}

async fn execute_commands(rooms: Rooms, cx: TaskContext) -> Result<(), Failure> {
    cx.ready();
    let mut commands = read_commands();
    let goes_on = watch::Sender::new(true);
    let mut callers = JoinSet::new();
    loop {
        let command = tokio::select! {
            () = cx.cancelled() => break,
            Some(command) = commands.recv() => command,
        };
        match &*command {
            "create" | "read" => rooms.read_all(false).await,
            "verify" => rooms.read_all(true).await,
            "load" => {
                // A node takes requests only once it has joined.
                rooms.of(0).ping().timeout(TIMEOUT).await?;
                for _ in 0..CALLERS {
                    callers.spawn(rooms.clone().call_at_random(goes_on.subscribe()));
                }
            }
            "rest" => {
                goes_on.send_replace(false);
                std::mem::take(&mut callers).join_all().await;
            }
            _ => assert_eq!(command, "count"),
        }
        print_counts();
    }

    goes_on.send_replace(false);
    callers.join_all().await;
    Ok(())
}

#[tokio::main(worker_threads = 2)]
pub(crate) async fn run(keys: u64) -> ExitCode {
    tracing_subscriber::fmt()
        .with_max_level(tracing::Level::WARN)
        .with_writer(std::io::stderr)
        .init();
    let code = treewarden::supervisor::run(async {
        let node = Node::from_env(&System::new("game")).await?;
        let keyed = Keyed::with_handoff("room", &node, |key, start| async {
            Ok(Room::new(key, start))
        });
        let handle = keyed.handle();
        let rooms = Rooms { handle, keys };

        let commands = Child::task("commands", move |cx| execute_commands(rooms.clone(), cx));
        let tree = Supervisor::one_for_one("game").child(keyed).child(commands);
        Ok(tree.start(node.system()).await?)
    })
    .await;
    print_counts();
    code
}
