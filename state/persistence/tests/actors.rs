//! Persistent actors: recovery after failures, and when their replies and effects become visible.

use std::time::Duration;

use treewarden_persistence::actor::{
    CodecError, Effects, EventSourced, PersistentChild, PersistentOptions, Snapshots, StateEffects,
    StateStored, Stored, Whole,
};
use treewarden_persistence::standby::{Source, StoreReplica};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, Journal, NewEvent, Store, StoreOptions};
use treewarden_runtime::{ActorRef, AskError, Failure, Reply, System};
use treewarden_supervisor::{Child, Supervisor, Tree};

/// An event-sourced actor that sums numbers.
#[derive(Clone)]
struct Numbers;

enum Msg {
    Add(u64, Reply<u64>),
    /// Persists, then fails.
    Fail(u64, Reply<u64>),
    Total(Reply<u64>),
    /// Persists, then deletes the journal.
    Delete(u64, Reply<u64>),
}

#[derive(Debug)]
struct Added(u64);

impl Stored for Added {
    fn format(&self) -> (&'static str, u32) {
        ("added", 2)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        if self.0 == 666 {
            return Err("not this one".into());
        }
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        match (name, version) {
            ("added", 1) => Ok(Self(10 * u64::from(bytes[0]))),
            ("added", 2) => Ok(Self(u64::from_le_bytes(bytes.try_into()?))),
            _ => Err("it was never written by this program".into()),
        }
    }
}

#[derive(Clone, Debug, Default)]
struct Total(u64);

impl Stored for Total {
    fn format(&self) -> (&'static str, u32) {
        ("total", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        into.extend_from_slice(&self.0.to_le_bytes());
        Ok(())
    }

    fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(Self(u64::from_le_bytes(bytes.try_into()?)))
    }
}

impl EventSourced for Numbers {
    type Msg = Msg;
    type Event = Added;
    type State = Total;
    type Error = Failure;

    fn apply(state: &mut Total, event: &Added) {
        state.0 += event.0;
    }

    async fn handle(
        &mut self,
        msg: Msg,
        state: &Total,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Add(n, reply) => {
                cx.persist(Added(n));
                cx.reply_with(reply, |total| total.0);
            }
            Msg::Fail(n, reply) => {
                cx.persist(Added(n));
                cx.reply(reply, n);
                return Err(Failure::msg("after all, no"));
            }
            Msg::Total(reply) => cx.reply(reply, state.0),
            Msg::Delete(n, reply) => {
                cx.persist(Added(n));
                cx.delete();
                cx.reply_with(reply, |total| total.0);
            }
        }
        Ok(())
    }
}

async fn open(disk: &SimulatedDisk) -> Store {
    let opening = StoreOptions::new().inline().open(disk.storage());
    opening.await.expect("it opens")
}

async fn start(children: Vec<Child>) -> Tree {
    let supervisor = Supervisor::one_for_one("app").intensity(100, Duration::from_secs(1));
    let supervisor = children.into_iter().fold(supervisor, Supervisor::child);
    let tree = supervisor.start(&System::new("test")).await;
    tree.expect("the tree starts")
}

fn numbers(store: &Store) -> Child {
    Child::persistent("numbers", store, |_init| async { Ok(Numbers) })
}

fn find(tree: &Tree) -> ActorRef<Msg> {
    tree.actor("numbers").expect("it is there")
}

#[tokio::test(start_paused = true)]
async fn the_state_outlives_a_restart_and_a_power_cut() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    assert_eq!(actor.ask(|reply| Msg::Add(2, reply)).await, Ok(2));
    // A failed message writes nothing, and its caller gets the crash as an error.
    let failed = actor.ask(|reply| Msg::Fail(100, reply)).await;
    assert_eq!(failed, Err(AskError::CrashedWhileHandling));
    assert_eq!(actor.ask(Msg::Total).await, Ok(2));
    assert_eq!(actor.ask(|reply| Msg::Add(3, reply)).await, Ok(5));

    disk.cut_power();
    let tree = start(vec![numbers(&open(&disk).await)]).await;
    assert_eq!(find(&tree).ask(Msg::Total).await, Ok(5));
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn unwritten_event_is_never_visible_to_callers() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    assert_eq!(actor.ask(|reply| Msg::Add(2, reply)).await, Ok(2));
    disk.inject(Operation::Append, 0, Fault::IsFull);
    let refused = actor.ask(|reply| Msg::Add(3, reply)).await;
    assert_eq!(refused, Err(AskError::CrashedWhileHandling));
    // The disk has space again, and the next incarnation continues from the durable state.
    assert_eq!(actor.ask(Msg::Total).await, Ok(2));
    assert_eq!(actor.ask(|reply| Msg::Add(4, reply)).await, Ok(6));
    assert_eq!(actor.incarnation(), 2);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn an_event_that_cannot_be_encoded_changes_nothing() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    let refused = actor.ask(|reply| Msg::Add(666, reply)).await;
    assert_eq!(refused, Err(AskError::NotEncoded));
    assert_eq!(actor.incarnation(), 1);
    assert_eq!(actor.ask(Msg::Total).await, Ok(0));
    assert_eq!(store.journal("numbers").last_sequence(), 0);
    tree.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn old_versions_are_read_and_unknown_events_fail_permanently() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let journal = store.journal("numbers");
    let old = [NewEvent::new("added", 1, &[7])];
    journal
        .append(Expected::At(0), &old)
        .await
        .expect("an append");
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    assert_eq!(actor.ask(Msg::Total).await, Ok(70));

    // An event that a later version of the program has written.
    let new = [NewEvent::new("doubled", 1, &[])];
    journal
        .append(Expected::At(1), &new)
        .await
        .expect("an append");
    let crashed = actor.ask(|reply| Msg::Fail(1, reply)).await;
    assert_eq!(crashed, Err(AskError::CrashedWhileHandling));
    assert_eq!(actor.ask(Msg::Total).await, Err(AskError::Dead));
    assert_eq!(actor.incarnation(), 2, "one attempt is enough");
    tree.shutdown().await;

    let supervisor = Supervisor::one_for_one("app").child(numbers(&store));
    let error = supervisor.start(&System::new("test")).await.unwrap_err();
    let text = format!("{error:#}");
    for part in ["event 2", "numbers", "doubled", "version 1"] {
        assert!(text.contains(part), "{text}");
    }
}

#[tokio::test(start_paused = true)]
async fn snapshot_replaces_events_and_unreadable_one_is_skipped() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let journal = store.journal("numbers");
    let child = |journal: &_| {
        let snapshots = Snapshots::every(10).delete_events();
        let options = PersistentOptions::new().snapshots(snapshots);
        options.child("numbers", journal, |_init| async { Ok(Numbers) })
    };
    let tree = start(vec![child(&journal)]).await;
    for n in 0..35 {
        let total = find(&tree).ask(|reply| Msg::Add(1, reply)).await;
        assert_eq!(total, Ok(n + 1));
        tokio::task::yield_now().await;
    }
    tokio::time::sleep(Duration::from_secs(1)).await;
    tree.shutdown().await;
    assert_eq!(journal.older_snapshot(), Some(20));
    let first = journal.replay(..).next().await.map(drop);
    assert!(first.is_err(), "the first events are deleted");

    let not_a_total = NewEvent::new("total", 1, b"nonsense, and too long");
    journal
        .save_snapshot(35, not_a_total)
        .await
        .expect("a snapshot");
    let tree = start(vec![child(&journal)]).await;
    assert_eq!(find(&tree).ask(Msg::Total).await, Ok(35));
    tree.shutdown().await;
}

#[tokio::test]
async fn one_busy_actor_shares_a_sync_among_many_commands() {
    let disk = SimulatedDisk::seeded(1);
    let store = Store::open(disk.storage()).await.expect("it opens");
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    let asks = (0..1000).map(|_| {
        let actor = actor.clone();
        tokio::spawn(async move { actor.ask(|reply| Msg::Add(1, reply)).await })
    });
    let mut totals = Vec::new();
    for ask in asks.collect::<Vec<_>>() {
        totals.push(ask.await.expect("no panic").expect("an answer"));
    }
    totals.sort_unstable();
    assert!(totals.into_iter().eq(1..=1000));
    assert_eq!(store.journal("numbers").last_sequence(), 1000);
    tree.shutdown().await;
    store.close().await.expect("it closes");
}

/// A state-stored actor that keeps the last number.
struct Last;

impl StateStored for Last {
    type Msg = Msg;
    type State = Total;
    type Error = Failure;

    async fn handle(
        &mut self,
        msg: Msg,
        state: &Total,
        cx: &mut StateEffects<'_, Self>,
    ) -> Result<(), Failure> {
        match msg {
            Msg::Add(n, reply) | Msg::Fail(n, reply) => {
                cx.persist(Total(n));
                cx.reply_with(reply, |state| state.0);
            }
            Msg::Total(reply) => cx.reply(reply, state.0),
            Msg::Delete(_, reply) => {
                cx.delete();
                cx.reply(reply, state.0);
            }
        }
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn an_actor_can_write_its_whole_state_instead_of_events() {
    let disk = SimulatedDisk::seeded(1);
    let last = |store: &Store| Child::state_stored("numbers", store, |_init| async { Ok(Last) });
    let store = open(&disk).await;
    let tree = start(vec![last(&store)]).await;
    for n in [3, 7] {
        let now = find(&tree).ask(|reply| Msg::Add(n, reply)).await;
        assert_eq!(now, Ok(n));
    }
    assert_eq!(store.journal("numbers").last_sequence(), 2);
    disk.cut_power();
    let store = open(&disk).await;
    let tree = start(vec![last(&store)]).await;
    assert_eq!(find(&tree).ask(Msg::Total).await, Ok(7));
    // Another writer changes the journal, so the actor's state is stale.
    let other = NewEvent::new("total", 1, &[9, 0, 0, 0, 0, 0, 0, 0]);
    let put = store.journal("numbers").put(Expected::At(2), other);
    put.await.expect("a state");
    let refused = find(&tree).ask(|reply| Msg::Add(8, reply)).await;
    assert_eq!(refused, Err(AskError::CrashedWhileHandling));
    assert_eq!(find(&tree).ask(Msg::Total).await, Ok(9));
    tree.shutdown().await;
}

/// An actor that makes the requested writes, and sends no replies.
struct Scribe(Journal);

enum Note {
    Event(u64),
    /// Writes its state to another journal, as `deliver` and `timer` do.
    Beside,
}

impl EventSourced for Scribe {
    type Msg = Note;
    type Event = Added;
    type State = Total;
    type Error = Failure;

    fn apply(state: &mut Total, event: &Added) {
        state.0 += event.0;
    }

    async fn handle(
        &mut self,
        note: Note,
        state: &Total,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), Failure> {
        let total = state.0.to_le_bytes();
        match note {
            Note::Event(n) => cx.persist(Added(n)),
            Note::Beside => {
                cx.persist_beside(&self.0, Expected::Any, NewEvent::new("total", 1, &total));
            }
        }
        Ok(())
    }
}

/// Runs `before`, and then sends both notes at once to an actor that is never restarted. Returns
/// the last sequence numbers of its own journal and of the other one.
async fn scribble(before: impl FnOnce(&SimulatedDisk, &Journal), notes: [Note; 2]) -> (u64, u64) {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let own = store.journal("own");
    let other = store.journal("other");
    let scribe = PersistentOptions::new().actor(Scribe(other.clone()), &own);
    let scribe = System::new("test").spawn(scribe);
    tokio::time::sleep(Duration::from_secs(1)).await;
    before(&disk, &own);
    for note in notes {
        assert!(scribe.tell(note).await.is_ok());
    }
    scribe.closed().await;
    (own.last_sequence(), other.last_sequence())
}

#[tokio::test(start_paused = true)]
async fn no_event_is_written_after_a_conflict() {
    let other_writer = |_: &SimulatedDisk, own: &Journal| {
        drop(own.append(Expected::At(0), &[NewEvent::new("added", 1, &[7])]));
    };
    let notes = [Note::Event(1), Note::Event(2)];
    assert_eq!(scribble(other_writer, notes).await, (1, 0));
}

#[tokio::test(start_paused = true)]
async fn refused_event_also_stops_later_writes_to_other_journals() {
    let full = |disk: &SimulatedDisk, _: &Journal| disk.inject(Operation::Append, 0, Fault::IsFull);
    assert_eq!(scribble(full, [Note::Event(1), Note::Beside]).await, (0, 0));
}

#[tokio::test(start_paused = true)]
async fn recovered_events_stay_hidden_until_the_standby_has_them() {
    let options = StoreOptions::new().inline().standby(None);
    let store = options
        .open(SimulatedDisk::seeded(1).storage())
        .await
        .unwrap();
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(SimulatedDisk::seeded(2).storage()).unwrap();
    let journal = store.journal("numbers");
    let append = || drop(journal.append(Expected::Any, &[NewEvent::new("added", 1, &[1])]));
    append();
    let actor = System::new("test").spawn(PersistentOptions::new().actor(Numbers, &journal));
    tokio::time::sleep(Duration::from_secs(1)).await;
    for is_level in [false, true] {
        while copy.position() < store.position() {
            let answer = source.answer(&copy.ask(), Duration::ZERO).await;
            copy.take(&answer.unwrap()).unwrap();
        }
        if !is_level {
            append();
        }
        source.answer(&copy.ask(), Duration::ZERO).await.unwrap();
        let total = actor.ask(Msg::Total).timeout(Duration::from_secs(60)).await;
        assert_eq!(total.ok(), is_level.then_some(20));
    }
}

#[tokio::test(start_paused = true)]
async fn an_actor_recovers_and_answers_while_the_disk_is_full() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let tree = start(vec![numbers(&store)]).await;
    let actor = find(&tree);
    for _ in 0..1000 {
        disk.inject(Operation::Append, 0, Fault::IsFull);
    }
    let refused = actor.ask(|reply| Msg::Add(3, reply)).await;
    assert_eq!(refused, Err(AskError::CrashedWhileHandling));
    assert_eq!(actor.ask(Msg::Total).await, Ok(0));
    assert_eq!(actor.incarnation(), 2);
    tree.shutdown().await;
}

/// Persists five events of eight bytes, one second apart, and returns the sequence number of the
/// newest snapshot after each.
async fn snapshots_by(snapshots: Snapshots<Total>) -> Vec<u64> {
    let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
    let options = PersistentOptions::new().snapshots(snapshots);
    let actor = System::new("test").spawn(options.actor(Numbers, &journal));
    let mut newest = Vec::new();
    for _ in 0..5 {
        actor.ask(|reply| Msg::Add(1, reply)).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        let snapshot = journal.snapshot(u64::MAX).await.unwrap();
        newest.push(snapshot.map_or(0, |snapshot| snapshot.sequence));
    }
    newest
}

#[tokio::test(start_paused = true)]
async fn snapshot_is_saved_after_a_size_or_time_threshold() {
    let by_size = Snapshots::every(1000).or_after_bytes(16);
    assert_eq!(snapshots_by(by_size).await, [0, 2, 2, 4, 4]);
    let by_time = Snapshots::every(1000).or_after(Duration::from_millis(1500));
    assert_eq!(snapshots_by(by_time).await, [0, 0, 3, 3, 5]);
}

#[tokio::test(start_paused = true)]
async fn actor_without_events_saves_no_snapshot() {
    let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
    let by_time = Snapshots::every(1000).or_after(Duration::from_secs(1));
    let options = PersistentOptions::new().snapshots(by_time);
    let actor = System::new("test").spawn(options.actor(Numbers, &journal));
    for _ in 0..3 {
        assert_eq!(actor.ask(Msg::Total).await, Ok(0));
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    assert_eq!(journal.store().stats().journals, 0);
}

/// Releases up to 0.1.6 have saved such snapshots.
#[tokio::test(start_paused = true)]
async fn actor_recovers_beside_a_snapshot_before_the_first_event() {
    for payload in [&[0; 8][..], b"unreadable"] {
        let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
        let snapshot = NewEvent::new("total", 1, payload);
        journal.save_snapshot(0, snapshot).await.unwrap();
        let event = [NewEvent::new("added", 1, &[1])];
        journal.append(Expected::At(0), &event).await.unwrap();

        let options = PersistentOptions::new().snapshots(Snapshots::every(1000));
        let actor = System::new("test").spawn(options.actor(Numbers, &journal));
        assert_eq!(actor.ask(Msg::Total).await, Ok(10));
    }
}

#[tokio::test(start_paused = true)]
async fn recovered_events_count_toward_the_size_threshold() {
    let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
    let options = PersistentOptions::new().snapshots(Snapshots::every(1000).or_after_bytes(16));
    let mut newest = Vec::new();
    for _ in 0..5 {
        let factory = |_init| async { Ok(Numbers) };
        let tree = start(vec![options.clone().child("numbers", &journal, factory)]).await;
        find(&tree).ask(|reply| Msg::Add(1, reply)).await.unwrap();
        tokio::time::sleep(Duration::from_secs(1)).await;
        tree.shutdown().await;
        let snapshot = journal.snapshot(u64::MAX).await.unwrap();
        newest.push(snapshot.map_or(0, |snapshot| snapshot.sequence));
    }
    assert_eq!(newest, [0, 2, 2, 4, 4]);
}

#[tokio::test(start_paused = true)]
async fn state_stored_actor_with_a_snapshot_policy_recovers() {
    let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
    let options = PersistentOptions::whole().snapshots(Snapshots::every(1));
    for n in 0..2 {
        let factory = |_init| async { Ok(Whole(Last)) };
        let tree = start(vec![options.clone().child("numbers", &journal, factory)]).await;
        assert_eq!(find(&tree).ask(Msg::Total).await, Ok(n));
        let stored = find(&tree).ask(|reply| Msg::Add(n + 1, reply)).await;
        assert_eq!(stored, Ok(n + 1));
        tokio::time::sleep(Duration::from_secs(1)).await;
        tree.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn failed_sync_is_reported_to_the_supervisor() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk).await;
    let tree = start(vec![numbers(&store)]).await;
    let mut events = tree.events();
    disk.inject(Operation::Sync, 0, Fault::Fails);
    let refused = find(&tree).ask(|reply| Msg::Add(3, reply)).await;
    assert_eq!(refused, Err(AskError::CrashedWhileHandling));
    // The first error ends the incarnation, and the second one fails the start of the next.
    for why in ["failed during this append", "has failed before"] {
        let said = loop {
            let event = tokio::time::timeout(Duration::from_secs(60), events.recv()).await;
            let said = event.expect(why).unwrap().to_string();
            if said.contains(why) {
                break said;
            }
        };
        assert!(said.contains("numbers") && said.contains("Sync"), "{said}");
    }
    assert!(store.has_failed());
}

#[tokio::test(start_paused = true)]
async fn long_recovery_logs_its_progress() {
    let journal = open(&SimulatedDisk::seeded(1)).await.journal("numbers");
    let events = [NewEvent::new("added", 1, &[1]); 1000];
    for _ in 0..30 {
        journal.append(Expected::Any, &events).await.unwrap();
    }
    let log = treewarden_testkit::LogCapture::start(tracing::Level::INFO);
    let actor = System::new("test").spawn(PersistentOptions::new().actor(Numbers, &journal));
    // Advance the clock whenever the recovery yields.
    for _ in 0..20 {
        tokio::time::advance(Duration::from_secs(5)).await;
    }
    assert_eq!(actor.ask(Msg::Total).await, Ok(300_000));
    let lines = log.take();
    let progress = lines.iter().find(|line| line.message == "recovering");
    let fields = &progress.expect("it says something").fields;
    assert!(fields.starts_with("journal=numbers event="), "{fields}");
    assert!(fields.ends_with(" of=30000"), "{fields}");
}

#[tokio::test]
async fn snapshot_does_not_revive_the_state_of_a_deleted_actor() {
    let store = Store::open(SimulatedDisk::seeded(1).storage()).await;
    let journal = store.unwrap().journal("numbers");
    let child = || {
        let options = PersistentOptions::new().snapshots(Snapshots::every(2).delete_events());
        options.child("numbers", &journal, |_init| async { Ok(Numbers) })
    };
    for round in 1..20 {
        let tree = start(vec![child()]).await;
        let actor = find(&tree);
        assert_eq!(actor.ask(Msg::Total).await, Ok(2 * (round - 1)));
        // The messages are pipelined, so a snapshot is in progress at the deletion.
        let add = |n| actor.ask(move |reply| Msg::Add(n, reply)).into_future();
        let delete = actor.ask(|reply| Msg::Delete(1, reply)).into_future();
        let replies = tokio::join!(biased; add(100), add(100), delete, add(round), add(round));
        assert_eq!(replies.2, Ok(2 * (round - 1) + 201));
        assert_eq!(replies.4, Ok(2 * round));
        assert_eq!((actor.incarnation(), journal.last_sequence()), (1, 2));
        tree.shutdown().await;
    }
}

#[tokio::test(start_paused = true)]
async fn no_run_of_failed_reads_makes_a_recovery_fail_permanently() {
    for first in 0..4 {
        for length in 1..12 {
            let disk = SimulatedDisk::seeded(1);
            let store = open(&disk).await;
            let options = PersistentOptions::new().snapshots(Snapshots::every(5).delete_events());
            let journal = store.journal("numbers");
            let child = options.child("numbers", &journal, |_| async { Ok(Numbers) });
            let tree = start(vec![child]).await;
            let actor = find(&tree);
            for _ in 0..22 {
                actor.ask(|reply| Msg::Add(1, reply)).await.unwrap();
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            assert!(journal.first_sequence() > 1);

            // Each fault skips the same reads, so the failures are consecutive.
            for _ in 0..length {
                disk.inject(Operation::Read, first, Fault::Fails);
            }
            actor.ask(|reply| Msg::Fail(0, reply)).await.unwrap_err();
            tokio::time::sleep(Duration::from_secs(60)).await;
            let total = actor.ask(Msg::Total).await;
            assert_eq!(total, Ok(22), "{length} reads from read {first} on");
            if first == 0 && length <= 3 {
                assert_eq!(actor.incarnation(), 2, "a short run fails no start");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn recoveries_can_be_unlimited() {
    let options = StoreOptions::new().inline().recoveries(usize::MAX);
    let store = options.open(SimulatedDisk::seeded(1).storage()).await;
    let tree = start(vec![numbers(&store.unwrap())]).await;
    assert_eq!(find(&tree).ask(Msg::Total).await, Ok(0));
}
