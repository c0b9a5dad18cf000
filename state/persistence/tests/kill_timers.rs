//! Durable timers of a real process that is repeatedly killed with `kill -9`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use crate::common::killed;
use crate::common::seeds::Random;
use tokio::time::sleep;
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentChild, Stored};
use treewarden_persistence::storage::Files;
use treewarden_persistence::timers::{Due, Timers};
use treewarden_persistence::{Store, StoreOptions};
use treewarden_runtime::{ActorRef, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};
use treewarden_test_support::temp_dir;

const HOUR: Duration = Duration::from_secs(3600);

/// Counts in its state how often each timer has fired.
struct Alarm {
    timers: Timers<Msg>,
}

type Counts = BTreeMap<String, u64>;

enum Msg {
    Set(String, Duration, Reply<()>),
    /// How many timers are set.
    Pending(Reply<usize>),
    Counts(Reply<Counts>),
    Due(Due),
}

#[derive(Clone)]
struct Rang(String);

impl Stored for Rang {
    fn format(&self) -> (&'static str, u32) {
        ("rang", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(self.0.as_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(String::from_utf8(bytes.to_vec())?))
    }
}

impl EventSourced for Alarm {
    type Msg = Msg;
    type Event = Rang;
    type State = Counts;
    type Error = Failure;

    fn apply(counts: &mut Counts, event: &Rang) {
        *counts.entry(event.0.clone()).or_default() += 1;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        counts: &Counts,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let timers = &mut self.timers;
        match msg {
            Msg::Set(name, delay, reply) => {
                cx.timer(timers, name, delay)?;
                cx.reply(reply, ());
            }
            Msg::Pending(reply) => cx.reply(reply, timers.pending().len()),
            Msg::Counts(reply) => cx.reply(reply, counts.clone()),
            Msg::Due(due) => {
                if let Some(fired) = cx.due(timers, due) {
                    cx.persist(Rang(fired.name.to_string()));
                }
            }
        }
        Ok(())
    }
}

async fn start(directory: &Path) -> (Tree, ActorRef<Msg>) {
    let files = Files::at(directory).file_length(256 << 10);
    let store: Store = StoreOptions::new().open(files).await.expect("it opens");
    let of_timers = store.clone();
    let alarm = Child::persistent("alarm", &store, move |init| {
        let store = of_timers.clone();
        async move {
            let timers = Timers::load(&store, "alarm", init.myself(), Msg::Due).await?;
            Ok(Alarm { timers })
        }
    });
    let supervisor = Supervisor::one_for_one("app").child(alarm);
    let tree = supervisor.start(&System::new("test")).await;
    let tree = tree.expect("the tree starts");
    let alarm = tree.actor("alarm").expect("it is there");
    (tree, alarm)
}

async fn pending(alarm: &ActorRef<Msg>) -> usize {
    alarm.ask(Msg::Pending).await.expect("an answer")
}

/// The child process that is killed. It sets many timers that are due at once or soon, and one that
/// is due much later. It reports each acknowledged timer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn setter() {
    let Some((directory, run)) = killed::order() else {
        return;
    };
    killed::say("opening");
    let (_tree, alarm) = start(&directory).await;
    let set = async |name: String, delay| {
        let setting = alarm.ask(|reply| Msg::Set(name.clone(), delay, reply));
        setting.await.expect("it is set");
        killed::say(name);
    };
    set(format!("{run} later"), HOUR).await;
    for number in 0..u32::MAX {
        // Stay below the limit of 1000 timers.
        while pending(&alarm).await > 500 {
            sleep(Duration::from_millis(1)).await;
        }
        set(
            format!("{run} {number}"),
            Duration::from_millis((number % 30).into()),
        )
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_timer_counts_once_however_often_its_process_is_killed() {
    let directory = temp_dir();
    let mut random = Random::new(7);
    let mut set = BTreeSet::new();
    for run in 0..killed::times() {
        let enough = 1 + random.below(4) * random.below(100);
        set.extend(killed::run_and_kill(
            "kill_timers::setter",
            directory.path(),
            run,
            enough,
        ));
    }
    set.remove("opening");
    let (later, soon): (Vec<_>, Vec<_>) = set.into_iter().partition(|name| name.ends_with("later"));
    assert!(!soon.is_empty(), "otherwise this shows nothing");

    let (tree, alarm) = start(directory.path()).await;
    let mut counts = Counts::new();
    for _ in 0..30_000 {
        counts = alarm.ask(Msg::Counts).await.expect("an answer");
        if soon.iter().all(|name| counts.contains_key(name)) {
            break;
        }
        sleep(Duration::from_millis(10)).await;
    }
    for name in &soon {
        assert_eq!(counts.get(name), Some(&1), "{name}");
    }
    assert!(counts.values().all(|&count| count == 1), "{counts:?}");
    assert!(!counts.keys().any(|name| name.ends_with("later")));
    assert!(pending(&alarm).await >= later.len());
    tree.shutdown().await;
}
