//! The state and the unhandled tells of a key or a singleton, when it moves.

use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_placement::Origin;
use treewarden_runtime::{Actor, AskError, Context, Failure, StopCause, Totals};

use super::cluster::{Kind, SECOND, Stop};
use super::program::Program;
use super::tallies::{KEYED, Msg, SINGLETON, Tallies, Work};
use super::warnings::Warnings;

const KEY: &str = "a";
const MIB: usize = 1024 * 1024;

/// The machine that calls, and runs no tallies.
const CLIENT: usize = 3;

const HANDED_OVER: Origin<()> = Origin::HandedOver(());

impl Tallies {
    fn with_three_hosts() -> Self {
        Self::new(0, 4).started()
    }

    fn started(mut self) -> Self {
        self.start_all(0..3);
        self.cluster.start(CLIENT, Kind::Plain);
        self.cluster.run_for(SECOND);
        self
    }

    /// Tells a key, and returns its machine once that has handled the message.
    fn tell(&mut self, key: &'static str, message: Msg) -> usize {
        let telling =
            async move |caller: super::tallies::Caller| caller.of(key).tell(message).await;
        assert!(self.on(CLIENT, telling).is_ok());
        self.read(CLIENT, key).0
    }

    fn add(&mut self, key: &'static str, count: usize, work: Work) {
        self.on(CLIENT, async move |caller| {
            for _ in 0..count {
                assert!(caller.add(key, "client", work.clone()).await);
            }
        });
    }

    fn stop_holder(&mut self, key: &str) {
        let machine = self.lives(key).pop().unwrap().machine;
        self.cluster.stop(machine, Stop::TreeFirst);
    }

    fn origins(&self, key: &str) -> Vec<Origin<()>> {
        Vec::from_iter(self.lives(key).into_iter().map(|life| life.origin))
    }

    /// Returns the sum of a metric over the running machines.
    fn metric(&self, name: &str) -> f64 {
        let read = |program: &Program| program.node.system().metrics().read();
        let machines = self.cluster.running().into_iter();
        let families = machines.flat_map(|machine| self.cluster.inspect(machine, read));
        let families = families.filter(|family| family.name == name);
        (families.flat_map(|it| it.samples).map(|it| it.value)).sum()
    }
}

#[test]
fn backlog_of_minutes_moves_within_seconds() {
    for key in [KEY, SINGLETON] {
        let mut tallies = Tallies::with_three_hosts();
        tallies.add(key, 1000, Work::Sleep(SECOND / 5));
        tallies.cluster.run_for(SECOND);

        for _ in 0..2 {
            let began_at = tallies.cluster.now;
            tallies.stop_holder(key);
            assert!(tallies.cluster.now - began_at < 5 * SECOND);
            tallies.cluster.run_for(SECOND);
            tallies.add(key, 10, Work::None);
        }
        tallies.assert_nothing_is_lost(CLIENT);
    }
}

#[test]
fn key_passes_its_state_to_its_successor_without_a_call() {
    for key in [KEY, SINGLETON] {
        let mut tallies = Tallies::with_three_hosts();
        tallies.add(key, 3, Work::None);
        tallies.cluster.run_for(SECOND);
        tallies.stop_holder(key);
        tallies.cluster.run_for(SECOND);

        assert_eq!(tallies.origins(key), [Origin::New, HANDED_OVER]);
        assert_eq!(tallies.lives(key)[0].cause, Some(StopCause::Moved));
        tallies.assert_nothing_is_lost(CLIENT);
    }
}

#[test]
fn large_host_moves_only_some_of_its_keys_at_a_time() {
    const KEYS: usize = 3000;
    for is_stop in [true, false] {
        let mut tallies = Tallies::new(0, 2);
        tallies.configure = |keyed| keyed.move_interval(1000 * SECOND);
        tallies.start_all([0]);
        tallies.on(0, async |caller| {
            for key in 0..KEYS {
                assert!(caller.add(&key.to_string(), "client", Work::None).await);
            }
        });
        tallies.start_all([1]);

        if is_stop {
            drop(tallies.cluster.begin_stop(0, Stop::TreeFirst));
        } else {
            let node = tallies.cluster.program(0).node.clone();
            let draining = async move { treewarden_placement::drain(&node, SECOND).await };
            drop(tallies.cluster.spawn(0, draining));
        }

        // A key is on its way from the stop of one actor until the start of the next.
        let (journal, mut most) = (tallies.journal.clone(), 0);
        tallies.cluster.run_until("all keys have moved", |_| {
            let lives = &journal.locked().lives;
            let keys = lives.iter().filter(|(key, _)| *key != SINGLETON);
            let latest = Vec::from_iter(keys.filter_map(|(_, lives)| lives.last()));
            most = most.max(latest.iter().filter(|life| life.cause.is_some()).count());
            latest.iter().all(|life| life.machine == 1)
        });
        assert!((1..2100).contains(&most), "{most} keys have moved at once");
        for key in 0..KEYS {
            let origins = tallies.origins(&key.to_string());
            assert_eq!(origins, [Origin::New, HANDED_OVER]);
        }
    }
}

#[test]
fn node_in_its_backoff_inherits_if_no_candidate_is_left() {
    let mut tallies = Tallies::with_three_hosts();
    tallies.add(SINGLETON, 3, Work::None);
    let heir = (1, SINGLETON.to_owned());
    tallies.journal.locked().failing_starts.insert(heir, 1);

    let journal = tallies.journal.clone();
    let stopping = tallies.cluster.begin_stop(0, Stop::TreeFirst);
    tallies.cluster.run_until("the last host runs it", |_| {
        journal.locked().lives[SINGLETON].last().unwrap().machine == 2
    });
    tallies.cluster.stop(2, Stop::TreeFirst);
    tallies.cluster.end_stop(0, stopping);
    tallies.assert_nothing_is_lost(CLIENT);
}

#[test]
fn node_that_stops_after_a_failed_start_passes_the_state_on() {
    for order in [Stop::TreeFirst, Stop::NodeFirst] {
        for delay in [SECOND / 50, SECOND / 2, 3 * SECOND / 2] {
            let mut tallies = Tallies::new(0, 4);
            tallies.start_all(0..2);
            tallies.cluster.start(CLIENT, Kind::Plain);
            tallies.add(SINGLETON, 3, Work::None);
            let heir = (1, SINGLETON.to_owned());
            (tallies.journal.locked().failing_starts).insert(heir.clone(), 1);

            // The third host has not settled when the start fails, so the state stays with the heir.
            tallies.start(2);
            tallies.cluster.run_for(SECOND);
            let journal = tallies.journal.clone();
            let stopping = tallies.cluster.begin_stop(0, Stop::TreeFirst);
            let has_failed = |_: &_| journal.locked().failing_starts[&heir] == 0;
            tallies.cluster.run_until("the start fails", has_failed);

            tallies.cluster.run_for(delay);
            tallies.cluster.stop(1, order);
            tallies.cluster.end_stop(0, stopping);
            tallies.assert_nothing_is_lost(CLIENT);
        }
    }
}

#[test]
fn state_of_16_mib_moves() {
    let mut tallies = Tallies::with_three_hosts();
    tallies.tell(KEY, Msg::Grow(16 * MIB));
    tallies.stop_holder(KEY);
    tallies.read(CLIENT, KEY);
    assert_eq!(tallies.origins(KEY), [Origin::New, HANDED_OVER]);
}

#[test]
fn client_in_a_state_works_after_the_move() {
    let mut tallies = Tallies::with_three_hosts();
    let mirror = tallies.caller(CLIENT).of("mirror");
    tallies.tell(KEY, Msg::Mirror(mirror));
    tallies.stop_holder(KEY);
    tallies.add(KEY, 2, Work::None);
    tallies.cluster.run_for(SECOND);
    assert_eq!(tallies.read(CLIENT, "mirror").1["client"], 2);
}

#[test]
fn state_that_is_too_large_or_undecodable_is_logged_and_lost() {
    for key in [KEY, SINGLETON] {
        for message in [Msg::Grow(2 * MIB), Msg::Spoil] {
            let warnings = Warnings::collect();
            let mut tallies = Tallies::new(0, 4);
            tallies.cluster.links.message_bytes_max = MIB;
            tallies = tallies.started();

            // The node keeps running, so that its metrics can be read.
            let machine = tallies.tell(key, message);
            tallies
                .cluster
                .on(machine, async move |Program { node, tree, .. }| match key {
                    KEY => _ = treewarden_placement::drain(&node, SECOND).await.unwrap(),
                    _ => tree.terminate_child(SINGLETON).await.unwrap(),
                });
            tallies.cluster.run_for(10 * SECOND);
            tallies.read(CLIENT, key);

            assert_eq!(tallies.origins(key), [Origin::New, Origin::Lost]);
            assert_eq!(warnings.with("failed to hand over the state").len(), 1);
            assert_eq!(tallies.metric("handoff_failures_total"), 1.0);
        }
    }
}

#[test]
fn state_is_new_after_a_stop_and_lost_after_a_failure() {
    let mut tallies = Tallies::with_three_hosts();
    tallies.tell(KEY, Msg::Stop);
    tallies.tell(KEY, Msg::Crash);
    assert_eq!(
        tallies.origins(KEY),
        [Origin::New, Origin::New, Origin::Lost]
    );
    assert_eq!(tallies.lives(KEY)[0].cause, None);
}

#[test]
fn state_is_lost_with_its_node() {
    for key in [KEY, SINGLETON] {
        let mut tallies = Tallies::with_three_hosts();
        let (machine, _) = tallies.read(CLIENT, key);
        tallies.cluster.partition(&[machine]);
        tallies.cluster.run_for(25 * SECOND);
        tallies.read(CLIENT, key);

        assert_eq!(tallies.origins(key), [Origin::New, Origin::Lost]);
        assert_eq!(tallies.lives(key)[0].cause, Some(StopCause::Deposed));
        assert_eq!(tallies.journal.locked().violations, [""; 0]);
    }
}

#[test]
fn state_is_lost_if_only_a_caller_outlives_all_hosts() {
    for key in [KEY, SINGLETON] {
        let mut tallies = Tallies::with_three_hosts();
        tallies.read(CLIENT, key);
        tallies.cluster.stop_together(&[0, 1, 2], Stop::TreeFirst);
        tallies.start_all(0..3);
        tallies.read(CLIENT, key);

        assert_eq!(tallies.origins(key).last(), Some(&Origin::Lost), "{key}");
    }
}

#[test]
fn state_is_lost_for_a_host_that_starts_after_the_crash_of_the_only_one() {
    for key in [KEY, SINGLETON] {
        let mut tallies = Tallies::new(0, 4);
        tallies.start_all([0]);
        (1..4).for_each(|machine| tallies.cluster.start(machine, Kind::Plain));
        tallies.cluster.run_for(5 * SECOND);
        tallies.read(CLIENT, key);

        tallies.cluster.kill(0);
        tallies.cluster.run_for(25 * SECOND);
        tallies.start_all([0]);
        tallies.read(CLIENT, key);
        assert_eq!(tallies.origins(key), [Origin::New, Origin::Lost], "{key}");
    }
}

#[test]
fn state_is_lost_after_all_hosts_have_lost_their_majority() {
    let mut tallies = Tallies::with_three_hosts();
    tallies.read(CLIENT, KEY);

    // The coordinator's child stops in that time, so the next coordinator has assigned no bucket yet.
    tallies.cluster.partition(&[0, 1]);
    tallies.cluster.run_until("the key is deposed", {
        let journal = tallies.journal.clone();
        move |_| journal.locked().lives[KEY][0].cause.is_some()
    });
    tallies.cluster.run_for(SECOND);
    tallies.cluster.on(0, async |program| {
        program.tree.terminate_child(KEYED).await.unwrap();
        program.tree.restart_child(KEYED).await.unwrap();
    });
    tallies.cluster.partition(&[]);
    tallies.cluster.run_for(25 * SECOND);

    tallies.read(CLIENT, KEY);
    assert_eq!(tallies.origins(KEY), [Origin::New, Origin::Lost]);
}

#[test]
fn state_is_new_in_a_cluster_that_adds_its_first_host() {
    let mut tallies = Tallies::new(0, 3);
    (1..3).for_each(|machine| tallies.cluster.start(machine, Kind::Candidate));
    tallies.cluster.run_for(10 * SECOND);
    tallies.start_all([0]);
    for key in [KEY, SINGLETON] {
        tallies.read(1, key);
        assert_eq!(tallies.origins(key), [Origin::New], "{key}");
    }
}

#[test]
fn ask_of_a_task_on_a_stopping_node_is_answered() {
    for order in [Stop::TreeFirst, Stop::NodeFirst, Stop::System] {
        for (key, is_on_holder) in [(KEY, false), (KEY, true), (SINGLETON, true)] {
            let mut tallies = Tallies::with_three_hosts();
            let (holder, _) = tallies.read(CLIENT, key);
            let asker = if is_on_holder { holder } else { CLIENT };

            // The ask outlasts the time for which a moving actor handles its mailbox.
            tallies.add(key, 15, Work::Sleep(SECOND / 5));
            tallies.cluster.run_for(SECOND / 10);
            let tally = tallies.caller(asker).of(key);
            let asking = async move { tally.ask(Msg::Read).await };
            let mut asking = tallies.cluster.spawn(asker, asking);
            tallies.cluster.run_for(SECOND / 10);
            tallies.cluster.stop(asker, order);

            let count = asking
                .try_recv()
                .unwrap()
                .map(|(_, counts)| counts["client"]);
            assert_eq!(count, Ok(15), "{order:?}, {key}, {is_on_holder}");
        }
    }
}

#[test]
fn singleton_passes_its_state_and_tells_past_an_heir_that_cannot_start() {
    let mut tallies = Tallies::with_three_hosts();
    let never = ((1, SINGLETON.to_owned()), u32::MAX);
    tallies.journal.locked().failing_starts.extend([never]);
    tallies.add(SINGLETON, 300, Work::Sleep(SECOND / 5));
    tallies.stop_holder(SINGLETON);
    tallies.add(SINGLETON, 10, Work::None);

    tallies.assert_nothing_is_lost(CLIENT);
    assert_eq!(tallies.lives(SINGLETON)[1].machine, 2);
}

#[test]
fn actors_without_an_heir_learn_that_they_are_shut_down() {
    let mut tallies = Tallies::new(0, 1);
    tallies.start_all([0]);
    for key in [KEY, SINGLETON] {
        tallies.read(0, key);
    }
    tallies.cluster.stop(0, Stop::TreeFirst);
    for key in [KEY, SINGLETON] {
        assert_eq!(tallies.lives(key)[0].cause, Some(StopCause::ShutDown));
    }
}

#[test]
fn idle_key_learns_why_it_stops_and_is_new_afterwards() {
    let mut tallies = Tallies::new(0, 1);
    tallies.configure = |keyed| keyed.idle_timeout(SECOND);
    tallies.start_all([0]);
    tallies.read(0, KEY);
    tallies.cluster.run_for(2 * SECOND);
    tallies.read(0, KEY);

    assert_eq!(tallies.lives(KEY)[0].cause, Some(StopCause::Idle));
    assert_eq!(tallies.origins(KEY), [Origin::New, Origin::New]);
}

#[test]
fn full_host_refuses_new_keys_but_not_moved_ones() {
    let mut tallies = Tallies::new(0, 2);
    tallies.configure = |keyed| keyed.keys_max(5);
    tallies.start_all(0..2);

    let answered = tallies.on(1, async |caller| {
        let mut answered = 0;
        for key in 0..50 {
            match caller.of(&key.to_string()).ask(Msg::Read).await {
                Ok(_) => answered += 1,
                Err(RemoteAskError::Ask(AskError::Refused)) => {}
                Err(error) => panic!("{error:?}"),
            }
        }
        answered
    });
    assert_eq!(answered, 10);
    tallies.cluster.run_for(2 * SECOND);
    let problems = tallies.cluster.problems(0, &format!("keyed/{KEYED}"));
    assert!(problems[0].contains("idle_timeout"), "{problems:?}");

    tallies.cluster.stop(0, Stop::TreeFirst);
    tallies.cluster.run_for(SECOND);
    assert_eq!(tallies.metric("keyed_actors"), 10.0);
}

#[test]
fn metrics_count_the_messages_and_failures_of_keys_under_their_name() {
    let mut tallies = Tallies::new(0, 1);
    tallies.start_all([0]);
    tallies.journal.locked().failing_starts = [((0, "never".to_owned()), u32::MAX)].into();
    tallies.on(0, async |caller| {
        for key in ["a", "b", "c", "never"] {
            assert!(caller.add(key, "client", Work::None).await);
        }
        assert!(caller.of("a").tell(Msg::Crash).await.is_ok());
    });
    tallies.cluster.run_for(3 * SECOND);

    let mut totals = Totals::default();
    tallies.cluster.inspect(0, |program| {
        let slices = program.node.system().read();
        let own = slices.filter(|slice| *slice.path == *format!("/{KEYED}"));
        own.for_each(|slice| totals += slice.totals());
    });
    assert_eq!(totals.handled, 4);

    // The key that never starts has five attempts.
    assert_eq!((totals.exits.failed, totals.restarts), (6, 6));
    assert_eq!(tallies.metric("keyed_dead_letters_total"), 1.0);
}

#[test]
fn client_in_a_call_that_waits_through_a_rejoin_reaches_its_actor() {
    let mut tallies = Tallies::with_three_hosts();
    let before = tallies.cluster.program(CLIENT).node.id();
    let (viewer, mut shown) = tallies.cluster.on(CLIENT, async |program| {
        let (sender, shown) = tokio::sync::mpsc::unbounded_channel();
        (program.node.system().spawn(Viewer(sender)), shown)
    });

    tallies.cluster.partition(&[CLIENT]);
    tallies.cluster.run_for(15 * SECOND);
    let tally = tallies.caller(CLIENT).of(KEY);
    let telling = async move { tally.tell(Msg::Mirror(viewer.into())).await.is_ok() };
    let telling = tallies.cluster.spawn(CLIENT, telling);
    tallies.cluster.run_for(SECOND);
    tallies.cluster.partition(&[]);
    assert!(tallies.cluster.join(telling));
    assert_ne!(tallies.cluster.program(CLIENT).node.id(), before);

    tallies.add(KEY, 1, Work::None);
    tallies.cluster.run_for(SECOND);
    assert!(shown.try_recv().is_ok());
}

/// Passes on its messages to the test.
struct Viewer(tokio::sync::mpsc::UnboundedSender<Msg>);

impl Actor for Viewer {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, message: Msg, _: &mut Context<Self>) -> Result<(), Failure> {
        let _ = self.0.send(message);
        Ok(())
    }
}

#[test]
fn reply_in_a_tell_that_has_moved_is_answered() {
    for (key, order) in [(KEY, Stop::TreeFirst), (SINGLETON, Stop::NodeFirst)] {
        let mut tallies = Tallies::with_three_hosts();
        let (machine, _) = tallies.read(CLIENT, key);
        tallies.add(key, 15, Work::Sleep(SECOND / 5));
        let (viewer, mut asks) = tallies.cluster.on(CLIENT, async |program| {
            let (sender, asks) = tokio::sync::mpsc::unbounded_channel();
            (program.node.system().spawn(Viewer(sender)), asks)
        });
        let asking = async move { viewer.ask(Msg::Read).await };
        let asking = tallies.cluster.spawn(CLIENT, asking);
        tallies.on(CLIENT, async move |caller| {
            let request = asks.recv().await.unwrap();
            assert!(caller.of(key).tell(request).await.is_ok());
        });

        tallies.cluster.stop(machine, order);
        let (heir, counts) = tallies.cluster.join(asking).unwrap();
        assert_ne!(heir, machine);
        assert_eq!(counts["client"], 15);
    }
}
