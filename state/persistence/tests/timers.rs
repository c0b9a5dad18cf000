//! Durable timers: when and how often they fire, and what they report.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::common::seeds::{Random, for_seeds};
use tokio::time::{Instant, sleep};
use treewarden_persistence::actor::{CodecError, Effects, EventSourced, PersistentChild, Stored};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::timers::{Due, Fired, Timers, TimersError};
use treewarden_persistence::{Store, StoreOptions};
use treewarden_runtime::{ActorRef, AskError, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

const HOUR: Duration = Duration::from_secs(3600);

thread_local! {
    /// The wall clock of this test. It advances with tokio's clock, and jumps on request.
    static CLOCK: Cell<Option<(Instant, Duration)>> = const { Cell::new(None) };
}

fn wall_clock() -> SystemTime {
    let (began, jumped) = CLOCK.get().unwrap_or_else(|| {
        CLOCK.set(Some((Instant::now(), Duration::ZERO)));
        (Instant::now(), Duration::ZERO)
    });
    UNIX_EPOCH + Duration::from_secs(1_800_000_000) + began.elapsed() + jumped
}

/// Advances only the wall clock, which simulates a time during which the process is down.
fn be_away(time: Duration) {
    wall_clock();
    let (began, jumped) = CLOCK.get().expect("it is set");
    CLOCK.set(Some((began, jumped + time)));
}

/// Counts in its state how often each timer has fired.
struct Alarm {
    timers: Timers<Msg>,
}

enum Msg {
    Set(&'static str, Duration, Reply<()>),
    Every(&'static str, Duration, Reply<()>),
    Cancel(&'static str, Reply<bool>),
    /// How often the timer with this name has fired.
    Count(String, Reply<u64>),
    /// Sets more timers than the limit allows.
    TooMany(Reply<bool>),
    /// Sets a timer, and replies with the error.
    Refusal(Reply<Option<TimersError>>),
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

thread_local! {
    /// The fired timers that the handler has seen.
    static HEARD: std::cell::RefCell<Vec<Fired>> = const { std::cell::RefCell::new(Vec::new()) };
    /// The number of further times that the handler fails after a timer has fired.
    static FAILURES: Cell<u32> = const { Cell::new(0) };
}

fn heard() -> Vec<Fired> {
    HEARD.take()
}

impl EventSourced for Alarm {
    type Msg = Msg;
    type Event = Rang;
    type State = BTreeMap<String, u64>;
    type Error = Failure;

    fn apply(counts: &mut BTreeMap<String, u64>, event: &Rang) {
        *counts.entry(event.0.clone()).or_default() += 1;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        counts: &BTreeMap<String, u64>,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let timers = &mut self.timers;
        match msg {
            Msg::Set(name, delay, reply) => {
                cx.timer(timers, name, delay)?;
                cx.reply(reply, ());
            }
            Msg::Every(name, period, reply) => {
                cx.timer_every(timers, name, period)?;
                cx.reply(reply, ());
            }
            Msg::Cancel(name, reply) => {
                let is_cancelled = cx.cancel_timer(timers, name);
                cx.reply(reply, is_cancelled);
            }
            Msg::Count(name, reply) => cx.reply(reply, counts.get(&name).copied().unwrap_or(0)),
            Msg::TooMany(reply) => {
                let setting = |number: u32| cx.timer(timers, number.to_string(), HOUR);
                let refused = (0..=1000).map(setting).find_map(Result::err);
                cx.reply(reply, matches!(refused, Some(TimersError::TooMany)));
            }
            Msg::Refusal(reply) => {
                let refused = cx.timer(timers, "refused", HOUR).err();
                cx.reply(reply, refused);
            }
            Msg::Due(due) => {
                if let Some(fired) = cx.due(timers, due) {
                    cx.persist(Rang(fired.name.to_string()));
                    HEARD.with_borrow_mut(|heard| heard.push(fired));
                    if FAILURES.get() > 0 {
                        FAILURES.set(FAILURES.get() - 1);
                        return Err(Failure::msg("a bug"));
                    }
                }
            }
        }
        Ok(())
    }
}

async fn open(disk: &SimulatedDisk) -> Store {
    let opening = StoreOptions::new().inline().open(disk.storage());
    opening.await.expect("it opens")
}

async fn start(store: &Store) -> (Tree, ActorRef<Msg>) {
    let of_timers = store.clone();
    let alarm = Child::persistent("alarm", store, move |init| {
        let store = of_timers.clone();
        async move {
            let actor = init.myself();
            let timers = Timers::load_by(wall_clock, &store, "alarm", actor, Msg::Due);
            let timers = timers.await?;
            Ok(Alarm { timers })
        }
    });
    let supervisor = Supervisor::one_for_one("app").intensity(100, Duration::from_secs(1));
    let tree = supervisor.child(alarm).start(&System::new("test")).await;
    let tree = tree.expect("the tree starts");
    let alarm = tree.actor("alarm").expect("it is there");
    (tree, alarm)
}

/// Kills a tree, as the exit of its process would.
async fn end(tree: &Tree) {
    tree.kill();
    tree.wait().await;
}

async fn count(alarm: &ActorRef<Msg>, name: &str) -> u64 {
    let counting = alarm.ask(|reply| Msg::Count(name.into(), reply));
    counting.await.expect("an answer")
}

#[tokio::test(start_paused = true)]
async fn a_timer_fires_once_after_its_delay() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let (tree, alarm) = start(&store).await;
    let set = alarm.ask(|reply| Msg::Set("unpaid", HOUR, reply)).await;
    set.expect("it is set");
    sleep(HOUR - Duration::from_millis(1)).await;
    assert_eq!(count(&alarm, "unpaid").await, 0);
    sleep(Duration::from_millis(10)).await;
    assert_eq!(count(&alarm, "unpaid").await, 1);
    assert!(heard()[0].late_by < Duration::from_millis(10));
    sleep(HOUR * 100).await;
    assert_eq!(count(&alarm, "unpaid").await, 1);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn timer_due_during_downtime_fires_once_and_reports_lateness() {
    let disk = SimulatedDisk::seeded(1);
    let (tree, alarm) = start(&open(&disk).await).await;
    let due = wall_clock() + HOUR;
    let set = alarm.ask(|reply| Msg::Set("unpaid", HOUR, reply)).await;
    set.expect("it is set");
    end(&tree).await;
    disk.cut_power();
    be_away(HOUR * 1000);

    for _ in 0..2 {
        let (tree, alarm) = start(&open(&disk).await).await;
        sleep(Duration::from_secs(1)).await;
        assert_eq!(count(&alarm, "unpaid").await, 1);
        end(&tree).await;
        disk.cut_power();
    }
    let heard = heard();
    assert_eq!(heard.len(), 1);
    assert_eq!((heard[0].due, heard[0].missed), (due, 0));
    assert_eq!(heard[0].late_by.as_secs(), (HOUR * 999).as_secs());
}

#[tokio::test(start_paused = true)]
async fn a_timer_whose_handler_fails_fires_again_and_counts_once() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let (tree, alarm) = start(&store).await;
    let set = alarm.ask(|reply| Msg::Set("unpaid", HOUR, reply)).await;
    set.expect("it is set");
    FAILURES.set(3);
    sleep(HOUR + Duration::from_secs(25)).await;
    assert_eq!(
        heard().len(),
        3,
        "with some time in between, for the supervisor's sake"
    );
    sleep(HOUR).await;
    assert_eq!(heard().len(), 1);
    assert_eq!(count(&alarm, "unpaid").await, 1);
    assert_eq!(alarm.incarnation(), 4);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_cancelled_timer_stays_cancelled() {
    let disk = SimulatedDisk::seeded(1);
    let (tree, alarm) = start(&open(&disk).await).await;
    for delay in [HOUR, Duration::ZERO] {
        let set = alarm.ask(|reply| Msg::Set("unpaid", delay, reply)).await;
        set.expect("it is set");
        // The second timer is already due, and its message may be in the mailbox.
        let cancelled = alarm.ask(|reply| Msg::Cancel("unpaid", reply)).await;
        assert_eq!(cancelled, Ok(delay == HOUR || heard().is_empty()));
    }
    let fired = count(&alarm, "unpaid").await;
    end(&tree).await;
    disk.cut_power();
    be_away(HOUR * 2);
    let (tree, alarm) = start(&open(&disk).await).await;
    sleep(HOUR).await;
    assert_eq!(count(&alarm, "unpaid").await, fired);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn ticks_missed_during_downtime_fire_once_with_their_count() {
    let disk = SimulatedDisk::seeded(1);
    let (tree, alarm) = start(&open(&disk).await).await;
    let set = alarm.ask(|reply| Msg::Every("report", HOUR, reply)).await;
    set.expect("it is set");
    sleep(HOUR * 2 + HOUR / 2).await;
    assert_eq!(heard().len(), 2);
    end(&tree).await;
    disk.cut_power();
    be_away(HOUR * 10);
    let (tree, _alarm) = start(&open(&disk).await).await;
    sleep(HOUR / 4).await;
    let late = heard();
    assert_eq!((late.len(), late[0].missed), (1, 9));
    assert_eq!(late[0].late_by.as_secs(), (HOUR * 9 + HOUR / 2).as_secs());
    sleep(HOUR / 2).await;
    assert_eq!(heard().len(), 1, "the beat goes on as before");
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn a_timer_that_was_not_written_does_not_fire() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let (tree, alarm) = start(&store).await;
    disk.inject(Operation::Append, 0, Fault::IsFull);
    let set = alarm.ask(|reply| Msg::Set("unpaid", HOUR, reply)).await;
    assert_eq!(set, Err(AskError::CrashedWhileHandling));
    sleep(HOUR * 2).await;
    assert_eq!(count(&alarm, "unpaid").await, 0);
    assert_eq!(alarm.ask(Msg::TooMany).await, Ok(true));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn old_versions_of_the_timers_are_deleted() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let (tree, alarm) = start(&store).await;
    for _ in 0..500 {
        let set = alarm.ask(|reply| Msg::Set("idle", HOUR, reply)).await;
        set.expect("it is set");
    }
    let journal = store.journal("$timers/alarm");
    assert!(journal.replay(1..400).next().await.map(drop).is_err());
    tree.shutdown().await;
}

/// Handlers fail, the power is cut, and time passes during the outages. Each timer must still count
/// exactly once in the state.
#[test]
fn each_timer_has_exactly_one_effect_on_the_state() {
    for_seeds(60, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .expect("a runtime");
        runtime.block_on(survive(seed));
        CLOCK.set(None);
    });
}

async fn survive(seed: u64) {
    const NAMES: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];
    let mut random = Random::new(seed);
    let disk = SimulatedDisk::seeded(seed);
    let mut names = NAMES.iter();
    let mut set = Vec::new();
    for _ in 0..5 {
        let (tree, alarm) = start(&open(&disk).await).await;
        FAILURES.set(random.below(3) as u32);
        disk.cut_power_after(random.below(60));
        for &name in names.by_ref().take(random.below(4) as usize) {
            let delay = HOUR * random.below(4) as u32;
            let setting = alarm.ask(|reply| Msg::Set(name, delay, reply)).await;
            if setting.is_ok() {
                set.push(name);
            }
        }
        sleep(HOUR * random.below(3) as u32).await;
        end(&tree).await;
        disk.cut_power();
        be_away(HOUR * random.below(3) as u32);
    }
    FAILURES.set(0);
    let (tree, alarm) = start(&open(&disk).await).await;
    sleep(HOUR * 5).await;
    for name in NAMES {
        // A timer that was not acknowledged may or may not have been set.
        let counts = if set.contains(&name) { 1..=1 } else { 0..=1 };
        assert!(counts.contains(&count(&alarm, name).await), "{name}");
    }
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn timers_of_another_store_are_refused() {
    let store = open(&SimulatedDisk::seeded(1)).await;
    let other = open(&SimulatedDisk::seeded(2)).await;
    let of_timers = other.clone();
    let alarm = Child::persistent("alarm", &store, move |init| {
        let other = of_timers.clone();
        async move {
            let timers = Timers::load(&other, "alarm", init.myself(), Msg::Due).await?;
            Ok(Alarm { timers })
        }
    });
    let supervisor = Supervisor::one_for_one("app").child(alarm);
    let tree = supervisor.start(&System::new("test")).await;
    let tree = tree.expect("the tree starts");
    let alarm: ActorRef<Msg> = tree.actor("alarm").expect("it is there");
    let refused = alarm.ask(Msg::Refusal).await.expect("the actor continues");
    assert!(
        matches!(refused, Some(TimersError::OtherStore(_))),
        "{refused:?}"
    );
    assert_eq!((store.position(), other.position()), (0, 0));
    tree.shutdown().await;
}
