//! Standby replicas: following a source, synchronous replication and takeover.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::common::seeds::for_seeds;
use treewarden_base::random::Random;
use treewarden_persistence::standby::{Source, StandbyError, StoreReplica};
use treewarden_persistence::storage::{
    Epoch, FileInfo, FileName, Reader, SimulatedDisk, SimulatedStorage, Storage, StorageError,
};
use treewarden_persistence::{
    AppendError, Expected, Journal, NewEvent, ReadError, Store, StoreOptions,
};

const JOURNALS: [&str; 3] = ["a", "b", "c"];

async fn open(disk: &SimulatedDisk, options: StoreOptions) -> Store {
    options.inline().open(disk.storage()).await.unwrap()
}

/// Appends a number as an event.
fn append(journal: &Journal, number: u64) -> treewarden_persistence::Appending {
    // The payload is long enough to fill a segment from time to time.
    let payload = [number.to_le_bytes(); 40].concat();
    journal.append(Expected::Any, &[NewEvent::new("number", 1, &payload)])
}

async fn numbers(journal: &Journal) -> Vec<u64> {
    let mut replay = journal.replay(..);
    let mut numbers = Vec::new();
    loop {
        match replay.next().await {
            Ok(Some(events)) => {
                let number = |payload: &[u8]| u64::from_le_bytes(payload[..8].try_into().unwrap());
                numbers.extend(events.iter().map(|event| number(event.payload)));
            }
            Ok(None) => return numbers,
            // The first events were deleted.
            Err(ReadError::Gone { first }) => replay = journal.replay(first..),
            Err(error) => panic!("{error}"),
        }
    }
}

/// Fetches from the source until the replica is up to date.
async fn follow(copy: &mut StoreReplica, source: &Source) -> Result<(), StandbyError> {
    loop {
        let ask = copy.ask();
        copy.take(&source.answer(&ask, Duration::ZERO).await?)?;
        if copy.ask() == ask {
            return Ok(());
        }
    }
}

/// Writes and replicates, and cuts the power of both machines at random. When the replica takes
/// over, it must have everything up to its position, in order. With synchronous replication, it
/// must have every acknowledged event.
async fn lose_machines(seed: u64) {
    let mut random = Random::new(seed);
    let waits = random.chance(0.5);
    let options = || {
        if waits {
            StoreOptions::new().standby(None)
        } else {
            StoreOptions::new()
        }
    };
    let here = SimulatedDisk::seeded(seed).file_length(16 << 10);
    let there = SimulatedDisk::seeded(!seed).file_length(16 << 10);
    let mut store = open(&here, options()).await;
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    let mut answered = vec![Vec::new(); JOURNALS.len()];
    let mut next = 0;
    for _ in 0..random.below(60) {
        match random.below(20) {
            0 => {
                // The writer's machine restarts. Held acknowledgements are never sent.
                here.cut_power();
                store = open(&here, options()).await;
            }
            1 => {
                there.cut_power();
                copy = StoreReplica::open(there.storage()).unwrap();
            }
            2 => {
                store.close().await.unwrap();
                store = open(&here, options()).await;
            }
            3 => {
                let journal = store.journal(JOURNALS[0]);
                let last = journal.last_sequence();
                let source = Source::new(&store);
                let saving = journal.save_snapshot(last, NewEvent::new("all", 1, b"all"));
                let (_, followed) = tokio::join!(saving, follow(&mut copy, &source));
                followed.unwrap();
                let (_, followed) =
                    tokio::join!(journal.delete_to(last / 2), follow(&mut copy, &source));
                followed.unwrap();
            }
            _ => {
                let which = random.below(JOURNALS.len());
                let appending = append(&store.journal(JOURNALS[which]), next);
                if waits || random.chance(0.3) {
                    follow(&mut copy, &Source::new(&store)).await.unwrap();
                }
                appending.await.unwrap();
                answered[which].push(next);
                next += 1;
            }
        }
    }
    let position = copy.position();
    drop((store, copy));
    there.cut_power();

    let store = open(&there, StoreOptions::new()).await;
    assert!(store.position() >= position, "seed {seed}");
    for (name, answered) in JOURNALS.iter().zip(&answered) {
        let found = numbers(&store.journal(*name)).await;
        let is_in_order = found.windows(2).all(|pair| pair[0] < pair[1]);
        assert!(is_in_order, "seed {seed}, {name}: {found:?}");
        if waits {
            // Some events of the first journal were deleted.
            let kept = answered.len() - found.len().min(answered.len());
            assert_eq!(found, answered[kept..], "seed {seed}, {name}");
            assert!(kept == 0 || *name == JOURNALS[0], "seed {seed}, {name}");
        }
    }
    append(&store.journal("a"), next).await.unwrap();
}

#[test]
fn promoted_replica_has_all_fetched_and_synchronous_writes() {
    for_seeds(300, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap();
        runtime.block_on(lose_machines(seed));
    });
}

#[tokio::test(start_paused = true)]
async fn former_source_becomes_a_replica_unless_it_has_diverged() {
    for went_on_alone in [false, true] {
        let here = SimulatedDisk::seeded(1);
        let there = SimulatedDisk::seeded(2);
        let store = open(&here, StoreOptions::new()).await;
        append(&store.journal("a"), 1).await.unwrap();
        let mut copy = StoreReplica::open(there.storage()).unwrap();
        follow(&mut copy, &Source::new(&store)).await.unwrap();
        if went_on_alone {
            append(&store.journal("a"), 2).await.unwrap();
        }
        store.close().await.unwrap();
        drop((store, copy));

        let new = open(&there, StoreOptions::new()).await;
        append(&new.journal("a"), 3).await.unwrap();
        let mut old = StoreReplica::open(here.storage()).unwrap();
        let followed = follow(&mut old, &Source::new(&new)).await;
        if went_on_alone {
            assert!(matches!(followed, Err(StandbyError::Diverged { .. })));
        } else {
            followed.unwrap();
            drop(old);
            let back = open(&here, StoreOptions::new()).await;
            assert_eq!(numbers(&back.journal("a")).await, [1, 3]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn replica_of_another_store_is_refused() {
    let disks = [1, 2, 3].map(SimulatedDisk::seeded);
    let one = open(&disks[0], StoreOptions::new()).await;
    let other = open(&disks[1], StoreOptions::new()).await;
    let mut copy = StoreReplica::open(disks[2].storage()).unwrap();
    follow(&mut copy, &Source::new(&one)).await.unwrap();
    let followed = follow(&mut copy, &Source::new(&other)).await;
    assert!(matches!(
        followed,
        Err(StandbyError::Diverged { position: 0 })
    ));
}

#[tokio::test(start_paused = true)]
async fn source_responds_at_the_next_write_and_lag_is_reported() {
    let here = SimulatedDisk::seeded(1);
    let there = SimulatedDisk::seeded(2);
    let store = open(&here, StoreOptions::new()).await;
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    assert_eq!(copy.lag(), None);
    follow(&mut copy, &source).await.unwrap();
    assert_eq!(copy.lag().unwrap().entries, 0);

    let ask = copy.ask();
    let begun = tokio::time::Instant::now();
    let timeout = Duration::from_secs(60);
    let write = async {
        tokio::time::sleep(Duration::from_secs(5)).await;
        append(&store.journal("a"), 1).await.unwrap();
    };
    let (answer, ()) = tokio::join!(source.answer(&ask, timeout), write);
    assert_eq!(begun.elapsed(), Duration::from_secs(5));
    let lag = copy.lag().unwrap();
    assert_eq!(lag.age, Duration::from_secs(5), "since it was level");
    copy.take(&answer.unwrap()).unwrap();
    assert_eq!(copy.lag().unwrap().entries, 0);
    assert_eq!(store.stats().copied, Some(ask_position(&ask)));
}

/// Returns the durable position in a request, from which a source learns what the replica has.
fn ask_position(ask: &[u8]) -> u64 {
    u64::from_le_bytes(ask[9..17].try_into().unwrap())
}

#[tokio::test(start_paused = true)]
async fn fenced_store_acknowledges_nothing() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk, StoreOptions::new().standby(None)).await;
    let journal = store.journal("a");
    let waiting = append(&journal, 1);
    store.fence("node b");
    assert!(matches!(waiting.await, Err(AppendError::Fenced(_))));
    let later = append(&journal, 2).await;
    assert!(
        matches!(&later, Err(AppendError::Fenced(error)) if error.to_string().contains("node b"))
    );
}

/// This test uses real time, because the store's thread reads the real clock.
#[tokio::test]
async fn store_continues_alone_after_timeout_until_replica_catches_up() {
    let here = SimulatedDisk::seeded(1);
    let there = SimulatedDisk::seeded(2);
    let options = StoreOptions::new().standby(Duration::from_millis(50));
    let store = options.open(here.storage()).await.unwrap();
    let journal = store.journal("a");
    append(&journal, 1).await.unwrap();
    assert!(store.stats().is_alone);

    let mut copy = StoreReplica::open(there.storage()).unwrap();
    let source = Source::new(&store);
    follow(&mut copy, &source).await.unwrap();
    assert!(!store.stats().is_alone);
    let appending = append(&journal, 2);
    let copying = async {
        let timeout = Duration::from_secs(10);
        let answer = source.answer(&copy.ask(), timeout).await.unwrap();
        copy.take(&answer).unwrap();
        follow(&mut copy, &source).await.unwrap();
    };
    let (appended, ()) = tokio::join!(appending, copying);
    assert!(copy.position() > appended.unwrap().position);
    store.close().await.unwrap();
}

/// Makes one request, and applies its response. Returns `false` if there was nothing new.
async fn step(copy: &mut StoreReplica, source: &Source) -> bool {
    let ask = copy.ask();
    let answer = source.answer(&ask, Duration::ZERO).await.unwrap();
    copy.take(&answer).unwrap();
    copy.ask() != ask
}

/// Returns the result of a takeover by the replica on this disk, without changing the disk.
async fn promoted(disk: &SimulatedDisk) -> Result<Store, treewarden_persistence::OpenError> {
    let twin = SimulatedDisk::seeded(0);
    for (file, bytes) in disk.contents() {
        twin.put(file, bytes);
    }
    StoreOptions::new().inline().open(twin.storage()).await
}

/// Fills files with garbage, so that the oldest ones are retired.
async fn waste(store: &Store, events: u64) {
    let journal = store.journal("waste");
    for _ in 0..events {
        let event = [NewEvent::new("waste", 1, &[7; 5000])];
        let appended = journal.append(Expected::Any, &event).await.unwrap();
        journal.delete_to(appended.sequence).await.unwrap();
    }
}

/// A replica falls behind, slightly or past files that the source has retired, and catches up
/// partly or fully.
async fn take_over_after_each_step(seed: u64) {
    let mut random = Random::new(seed);
    let [here, there] = [seed, !seed].map(|seed| SimulatedDisk::seeded(seed).file_length(16 << 10));
    let mut store = open(&here, StoreOptions::new()).await;
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    // The position of each event, by its number.
    let mut positions = vec![append(&store.journal("a"), 0).await.unwrap().position];
    follow(&mut copy, &Source::new(&store)).await.unwrap();
    let mut had = 1;
    for round in 0..5 {
        if random.chance(0.4) {
            here.cut_power();
            store = open(&here, StoreOptions::new()).await;
        }
        waste(&store, random.below(12) as u64).await;
        for _ in 0..=random.below(3) {
            let appended = append(&store.journal("a"), positions.len() as u64).await;
            positions.push(appended.unwrap().position);
        }
        while step(&mut copy, &Source::new(&store)).await {
            let new = promoted(&there).await.unwrap();
            assert_eq!(new.id(), store.id());
            assert!(new.position() >= copy.position());
            let found = numbers(&new.journal("a")).await;
            assert!(found.iter().copied().eq(0..found.len() as u64), "{found:?}");
            let said = ask_position(&copy.ask());
            had = had.max(positions.partition_point(|position| *position < said));
            assert!(found.len() >= had, "{found:?} of {had}");
            had = found.len();
            if random.chance(0.1) {
                there.cut_power();
                copy = StoreReplica::open(there.storage()).unwrap();
            }
            if round < 4 && random.chance(0.15) {
                break;
            }
        }
    }
    assert_eq!(had, positions.len());
    let files = there.contents().len();
    assert!(files <= here.contents().len() + 6, "{files} files");
}

#[test]
fn lagging_replica_can_always_take_over_with_all_it_ever_had() {
    for_seeds(100, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap();
        runtime.block_on(take_over_after_each_step(seed));
    });
}

#[tokio::test(start_paused = true)]
async fn new_replica_cannot_take_over_until_it_is_complete() {
    let [here, there] = [1, 2].map(|seed| SimulatedDisk::seeded(seed).file_length(16 << 10));
    let store = open(&here, StoreOptions::new()).await;
    append(&store.journal("a"), 1).await.unwrap();
    waste(&store, 20).await;
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    step(&mut copy, &source).await;
    assert!(promoted(&there).await.is_err(), "it has a header alone");
    there.cut_power();
    copy = StoreReplica::open(there.storage()).unwrap();
    loop {
        match promoted(&there).await {
            Ok(new) => assert_eq!(numbers(&new.journal("a")).await, [1]),
            Err(error) => {
                assert!(error.to_string().contains("has not fetched"), "{error}");
                assert_eq!(copy.position(), 0);
            }
        }
        if !step(&mut copy, &source).await {
            break;
        }
    }
    promoted(&there).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn replica_keeps_the_last_append_while_the_source_rewrites_it() {
    let [here, there] = [1, 2].map(SimulatedDisk::seeded);
    let store = open(&here, StoreOptions::new()).await;
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    append(&store.journal("a"), 1).await.unwrap();
    follow(&mut copy, &Source::new(&store)).await.unwrap();
    here.cut_power();
    let store = open(&here, StoreOptions::new()).await;
    while step(&mut copy, &Source::new(&store)).await {
        let new = promoted(&there).await.unwrap();
        assert_eq!(numbers(&new.journal("a")).await, [1]);
        assert_eq!(copy.position(), store.position());
    }
}

#[tokio::test(start_paused = true)]
async fn diverged_replica_does_not_acknowledge_appends() {
    let [here, there] = [1, 2].map(SimulatedDisk::seeded);
    let store = open(&here, StoreOptions::new()).await;
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    follow(&mut copy, &Source::new(&store)).await.unwrap();
    for number in 0..10 {
        append(&store.journal("a"), number).await.unwrap();
    }
    drop((store, copy));

    let new = open(&there, StoreOptions::new().standby(None)).await;
    let mut old = StoreReplica::open(here.storage()).unwrap();
    let followed = follow(&mut old, &Source::new(&new)).await;
    assert!(matches!(followed, Err(StandbyError::Diverged { .. })));
    let appending = append(&new.journal("a"), 10);
    let answered = tokio::time::timeout(Duration::from_secs(60), appending).await;
    assert!(answered.is_err(), "{answered:?}");
}

#[tokio::test(start_paused = true)]
async fn follower_gets_no_event_until_the_standby_has_it() {
    use treewarden_persistence::follow::{Cursor, Follow};

    let [here, there] = [1, 2].map(SimulatedDisk::seeded);
    let mut store = open(&here, StoreOptions::new().standby(None)).await;
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    let minute = Duration::from_secs(60);
    let mut cursor = Cursor::start();
    for restarts in [false, false, true] {
        drop(append(&store.journal("a"), 1));
        if restarts {
            here.cut_power();
            store = open(&here, StoreOptions::new().standby(None)).await;
        }
        let mut follower = Follow::all().open(&store, cursor).unwrap();
        let early = tokio::time::timeout(minute, follower.next()).await;
        assert!(early.is_err(), "no copy has it");
        let source = Source::new(&store);
        let (batch, followed) = tokio::join!(follower.next(), follow(&mut copy, &source));
        followed.unwrap();
        assert_eq!(batch.unwrap().unwrap().len(), 1);
        cursor = follower.cursor().clone();
    }
}

#[tokio::test(start_paused = true)]
async fn refused_append_does_not_advance_the_durable_position() {
    let store = open(&SimulatedDisk::seeded(1), StoreOptions::new().standby(None)).await;
    let journal = store.journal("a");
    let _waiting = append(&journal, 1);
    let refused = journal.append(Expected::At(7), &[NewEvent::new("number", 1, b"")]);
    refused.await.unwrap_err();
    assert_eq!(*store.durable().borrow(), 0);
}

/// A storage that fences its store during each sync, once the `Source` is set.
struct TakenOver(SimulatedStorage, Arc<OnceLock<Source>>);

impl Storage for TakenOver {
    fn sync(&mut self) -> Result<(), StorageError> {
        if let Some(source) = self.1.get() {
            source.fence("node b");
        }
        self.0.sync()
    }

    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        self.0.claim(floor)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.0.list()
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        self.0.create(file)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        self.0.append(file, offset, bytes)
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        self.0.truncate(file, length)
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        self.0.remove(file)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        self.0.reader()
    }
}

#[tokio::test(start_paused = true)]
async fn append_in_flight_at_a_takeover_does_not_wait_for_a_replica() {
    let source = Arc::new(OnceLock::new());
    let storage = TakenOver(SimulatedDisk::seeded(1).storage(), source.clone());
    let options = StoreOptions::new().inline().standby(None);
    let store = options.open(storage).await.unwrap();
    source.set(Source::new(&store)).unwrap();
    let appending = append(&store.journal("a"), 1);
    let answer = tokio::time::timeout(Duration::from_secs(60), appending).await;
    assert!(
        matches!(answer, Ok(Err(AppendError::Fenced(_)))),
        "{answer:?}"
    );
}

/// Repeatedly cuts the replica's power at a random operation while it catches up.
async fn cut_the_power_of_a_copy(seed: u64) {
    let mut random = Random::new(seed);
    let [here, there] = [seed, !seed].map(|seed| SimulatedDisk::seeded(seed).file_length(16 << 10));
    let store = open(&here, StoreOptions::new()).await;
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    follow(&mut copy, &source).await.unwrap();
    let mut next = 0;
    for _ in 0..3 {
        waste(&store, random.below(8) as u64).await;
        for _ in 0..random.below(8) {
            append(&store.journal("a"), next).await.unwrap();
            next += 1;
        }
        there.cut_power_after(random.below(25) as u64);
        let _ = follow(&mut copy, &source).await;
        there.cut_power();
        let new = promoted(&there).await.unwrap();
        assert_eq!(new.id(), store.id());
        assert!(new.position() >= store.stats().copied.unwrap());
        let found = numbers(&new.journal("a")).await;
        assert!(found.iter().copied().eq(0..found.len() as u64), "{found:?}");
        copy = StoreReplica::open(there.storage()).unwrap();
    }
    follow(&mut copy, &source).await.unwrap();
    let found = numbers(&promoted(&there).await.unwrap().journal("a")).await;
    assert!(found.into_iter().eq(0..next));
}

#[test]
fn replica_can_take_over_or_resume_after_any_power_cut() {
    for_seeds(300, |seed| {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap();
        runtime.block_on(cut_the_power_of_a_copy(seed));
    });
}

#[tokio::test(start_paused = true)]
async fn replica_that_lost_a_file_takes_over_only_after_refetching_it() {
    let [here, there] = [1, 2].map(|seed| SimulatedDisk::seeded(seed).file_length(16 << 10));
    let store = open(&here, StoreOptions::new()).await;
    let source = Source::new(&store);
    for number in 0..120 {
        append(&store.journal("a"), number).await.unwrap();
    }
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    follow(&mut copy, &source).await.unwrap();
    there.kill();
    let files = there.contents().into_iter().map(|(file, _)| file);
    let files: Vec<_> = files.filter(|file| file.as_str() != "standby").collect();
    let newest = files.last().unwrap();
    there.delete(newest);
    there.delete(&files[files.len() - 2]);

    // The replica fetches only the first of the two lost files.
    let mut copy = StoreReplica::open(there.storage()).unwrap();
    let before = copy.position();
    while copy.position() == before {
        step(&mut copy, &source).await;
    }
    let refused = StoreOptions::new().inline().open(there.storage()).await;
    let message = refused.unwrap_err().to_string();
    assert!(
        message.contains(&format!("{newest} is missing")),
        "{message}"
    );

    let mut copy = StoreReplica::open(there.storage()).unwrap();
    follow(&mut copy, &source).await.unwrap();
    let successor = open(&there, StoreOptions::new()).await;
    assert_eq!(
        numbers(&successor.journal("a")).await,
        (0..120).collect::<Vec<_>>()
    );
}

#[tokio::test(start_paused = true)]
async fn source_waits_for_entries_without_a_timeout() {
    let store = open(&SimulatedDisk::seeded(1), StoreOptions::new()).await;
    let source = Source::new(&store);
    let mut copy = StoreReplica::open(SimulatedDisk::seeded(2).storage()).unwrap();
    follow(&mut copy, &source).await.unwrap();

    let ask = copy.ask();
    let later = async {
        tokio::time::sleep(Duration::from_secs(3600)).await;
        append(&store.journal("a"), 1).await.unwrap();
    };
    let (answer, ()) = tokio::join!(source.answer(&ask, Duration::MAX), later);
    copy.take(&answer.unwrap()).unwrap();
    assert_eq!(copy.position(), store.position());
}
