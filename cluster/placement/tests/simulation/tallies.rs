//! An actor that counts the tells of each sender, and hands over those counts. It runs both as the
//! keys of a `Keyed` and as a singleton.

use std::collections::BTreeMap;
use std::future::ready;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::ActorHandle;
use treewarden_cluster::groups::ClusterGroups;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_placement::keyed::Keyed;
use treewarden_placement::singleton::Singleton;
use treewarden_placement::{Handoff, Origin, Start};
use treewarden_runtime::{Actor, Context, ExitReason, Failure, Reply, StopCause};

use super::cluster::{Cluster, Kind, SECOND};

pub(super) const KEYED: &str = "tallies";

/// The name of the singleton, and its key in these tests.
pub(super) const SINGLETON: &str = "singleton";

#[derive(Serialize, Deserialize)]
pub(super) enum Msg {
    Add {
        sender: String,
        /// How many tells of that sender were accepted before.
        number: u64,
        work: Work,
    },
    /// Is answered with the machine and the counts.
    Read(Reply<(usize, Counts)>),
    /// Is answered from a timer.
    Defer(Duration, Reply<(usize, Counts)>),
    /// Makes the state this many bytes larger.
    Grow(usize),
    /// Makes the state one that no node can decode.
    Spoil,
    /// Makes the state contain this actor, which gets each further `Add` too.
    Mirror(ActorHandle<Msg>),
    Stop,
    Crash,
}

impl RemoteMessage for Msg {
    const NAME: &'static str = "test/tally";
    const VERSION: u32 = 1;
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Work {
    None,
    /// Takes this time, unless the journal says to hurry.
    Sleep(Duration),
    /// Tells another key.
    Tell(String),
}

/// The number of tells by sender.
pub(super) type Counts = BTreeMap<String, u64>;

#[derive(Default, Serialize, Deserialize)]
struct State {
    counts: Counts,
    ballast: String,
    #[serde(deserialize_with = "unless_spoiled")]
    is_spoiled: bool,
    mirror: Option<ActorHandle<Msg>>,
}

fn unless_spoiled<'de, D: serde::Deserializer<'de>>(from: D) -> Result<bool, D::Error> {
    if bool::deserialize(from)? {
        return Err(serde::de::Error::custom("spoiled"));
    }
    Ok(false)
}

/// One actor that has started.
#[derive(Clone, Debug)]
pub(super) struct Life {
    pub(super) machine: usize,
    pub(super) epoch: u64,
    pub(super) origin: Origin<()>,
    pub(super) cause: Option<StopCause>,
    is_over: bool,
}

/// What the actors and the senders of all machines have done.
#[derive(Default)]
pub(super) struct Journal {
    pub(super) lives: BTreeMap<String, Vec<Life>>,
    /// The accepted tells by key.
    pub(super) accepted: BTreeMap<String, Counts>,
    /// How many further starts fail, by machine and key.
    pub(super) failing_starts: BTreeMap<(usize, String), u32>,
    pub(super) hurries: bool,
    pub(super) violations: Vec<String>,
}

/// Calls the tallies from one machine.
#[derive(Clone)]
pub(super) struct Caller {
    groups: ClusterGroups,
    pub(super) journal: Arc<Mutex<Journal>>,
}

impl Caller {
    pub(super) fn of(&self, key: &str) -> ActorHandle<Msg> {
        match key {
            SINGLETON => self.groups.named(SINGLETON),
            key => self.groups.keyed(KEYED).of(key),
        }
    }

    /// Tells the next number of a sender, and returns whether it was accepted.
    pub(super) async fn add(&self, key: &str, sender: &str, work: Work) -> bool {
        let count = |more| {
            let accepted = &mut self.journal.locked().accepted;
            let counts = accepted.entry(key.to_owned()).or_default();
            let count = counts.entry(sender.to_owned()).or_default();
            *count += more;
            *count
        };
        let add = Msg::Add {
            sender: sender.to_owned(),
            number: count(0),
            work,
        };
        let is_accepted = self.of(key).tell(add).await.is_ok();
        count(u64::from(is_accepted));
        is_accepted
    }
}

struct Tally {
    key: String,
    machine: usize,
    caller: Caller,
    state: State,
}

impl Tally {
    fn new(
        key: &str,
        machine: usize,
        caller: Caller,
        start: Start<State>,
    ) -> Result<Self, Failure> {
        let mut journal = caller.journal.locked();
        if let Some(failures @ 1..) = journal.failing_starts.get_mut(&(machine, key.to_owned())) {
            *failures -= 1;
            return Err(Failure::msg("the start fails"));
        }

        let lives = journal.lives.entry(key.to_owned()).or_default();
        let last = lives.last().cloned();
        lives.push(Life {
            machine,
            epoch: start.term.epoch,
            origin: match start.origin {
                Origin::New => Origin::New,
                Origin::HandedOver(_) => Origin::HandedOver(()),
                Origin::Lost => Origin::Lost,
            },
            cause: None,
            is_over: false,
        });
        if let Some(last) = last {
            let epoch_min = last.epoch + u64::from(last.machine != machine);
            if !last.is_over || start.term.epoch < epoch_min {
                let violation = format!("{key} starts on {machine} in {:?}", start.term);
                (journal.violations).push(format!("{violation}, after {last:?}"));
            }
        }
        drop(journal);
        Ok(Self {
            key: key.to_owned(),
            machine,
            caller,
            state: start.into_state().unwrap_or_default(),
        })
    }

    fn change_life(&self, change: impl FnOnce(&mut Life)) {
        let mut journal = self.caller.journal.locked();
        let mut lives = journal.lives.get_mut(&self.key).unwrap().iter_mut();
        change(lives.rfind(|life| life.machine == self.machine).unwrap());
    }

    async fn add(&mut self, sender: String, number: u64, work: Work) {
        let count = self.state.counts.entry(sender.clone()).or_default();
        if *count != number {
            let violation = format!("{} got {number} of {sender}, not {count}", self.key);
            self.caller.journal.locked().violations.push(violation);
        }
        *count = number + 1;

        let hurries = self.caller.journal.locked().hurries;
        match work {
            Work::Sleep(time) if !hurries => sleep(time).await,
            Work::Tell(other) => _ = self.caller.add(&other, &self.key, Work::None).await,
            Work::None | Work::Sleep(_) => {}
        }
        if let Some(mirror) = &self.state.mirror {
            let work = Work::None;
            let add = Msg::Add {
                sender,
                number,
                work,
            };
            assert!(mirror.tell(add).await.is_ok());
        }
    }
}

impl Actor for Tally {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match message {
            Msg::Add {
                sender,
                number,
                work,
            } => self.add(sender, number, work).await,
            Msg::Read(reply) => reply.send((self.machine, self.state.counts.clone())),
            Msg::Defer(time, reply) => drop(cx.send_after(time, Msg::Read(reply))),
            Msg::Grow(bytes) => self.state.ballast += &"x".repeat(bytes),
            Msg::Spoil => self.state.is_spoiled = true,
            Msg::Mirror(mirror) => self.state.mirror = Some(mirror),
            Msg::Stop => cx.stop(),
            Msg::Crash => return Err(Failure::msg("asked to crash")),
        }
        Ok(())
    }

    async fn stopped(&mut self, _: &ExitReason, cx: &mut Context<Self>) {
        self.change_life(|life| life.cause = cx.stop_cause());
    }
}

impl Handoff for Tally {
    type State = State;

    fn hand_off(mut self) -> State {
        std::mem::take(&mut self.state)
    }
}

impl Drop for Tally {
    fn drop(&mut self) {
        self.change_life(|life| life.is_over = true);
    }
}

pub(super) struct Tallies {
    pub(super) cluster: Cluster,
    pub(super) journal: Arc<Mutex<Journal>>,
    pub(super) configure: fn(Keyed<Msg>) -> Keyed<Msg>,
}

impl Tallies {
    /// Creates machines on which nothing runs yet. The first to start founds the cluster.
    pub(super) fn new(seed: u64, machines: usize) -> Self {
        let mut cluster = Cluster::new(seed, machines, Duration::ZERO);
        cluster.founds = true;
        Self {
            cluster,
            journal: Arc::default(),
            configure: |keyed| keyed,
        }
    }

    /// Starts a node that runs tallies.
    pub(super) fn start(&mut self, machine: usize) {
        self.cluster.start(machine, Kind::Plain);
        let (caller, configure) = (self.caller(machine), self.configure);
        self.cluster.on(machine, async move |program| {
            let for_keys = caller.clone();
            let keyed = Keyed::with_handoff(KEYED, &program.node, move |key, start| {
                ready(Tally::new(&key, machine, for_keys.clone(), start))
            });
            let singleton = Singleton::with_handoff(SINGLETON, &program.node, move |start| {
                ready(Tally::new(SINGLETON, machine, caller.clone(), start))
            });
            program.tree.start_child(configure(keyed)).await.unwrap();
            program.tree.start_child(singleton).await.unwrap();
        });
    }

    /// Starts these machines one after the other, and waits until they have shared the keys.
    pub(super) fn start_all(&mut self, machines: impl IntoIterator<Item = usize>) {
        for machine in machines {
            self.start(machine);
            self.cluster.run_for(SECOND);
        }
        self.cluster.run_for(5 * SECOND);
    }

    pub(super) fn caller(&self, machine: usize) -> Caller {
        Caller {
            groups: self.cluster.program(machine).node.groups(),
            journal: self.journal.clone(),
        }
    }

    #[track_caller]
    pub(super) fn on<F>(&mut self, machine: usize, task: impl FnOnce(Caller) -> F) -> F::Output
    where
        F: Future<Output: Send> + Send + 'static,
    {
        let caller = self.caller(machine);
        self.cluster.on(machine, |_| task(caller))
    }

    /// Returns the machine and the counts of a key.
    #[track_caller]
    pub(super) fn read(&mut self, from: usize, key: &str) -> (usize, Counts) {
        let tally = self.caller(from).of(key);
        let asking = async move { tally.ask(Msg::Read).await };
        self.cluster.on(from, |_| asking).unwrap()
    }

    pub(super) fn lives(&self, key: &str) -> Vec<Life> {
        let lives = self.journal.locked().lives.get(key).cloned();
        lives.unwrap_or_default()
    }

    /// Checks that each key has counted its accepted tells in order, and has never lost its state.
    #[track_caller]
    pub(super) fn assert_nothing_is_lost(&mut self, from: usize) {
        self.journal.locked().hurries = true;

        // A handler can tell a key that has already been read.
        let mut read = BTreeMap::new();
        for _ in 0..3 {
            self.cluster.run_for(SECOND);
            let keys = Vec::from_iter(self.journal.locked().accepted.keys().cloned());
            read.extend(keys.into_iter().map(|key| {
                let (_, counts) = self.read(from, &key);
                (key, counts)
            }));
        }

        let mut journal = self.journal.locked();
        let violations = &journal.violations;
        assert!(violations.is_empty(), "{violations:#?}");
        for counts in journal.accepted.values_mut() {
            counts.retain(|_, count| *count > 0);
        }
        assert_eq!(read, journal.accepted);
        for (key, lives) in &journal.lives {
            let is_handed_over = |life: &Life| life.origin == Origin::HandedOver(());
            assert!(lives[1..].iter().all(is_handed_over), "{key}: {lives:#?}");
        }
    }
}
