//! Real stores write through the replicas and fence each other, under seeded faults.
//!
//! Their calls block, so they run on a thread. That thread and the simulation take turns: virtual
//! time stands still until the thread has made its next call.

use std::sync::atomic::AtomicUsize;
use std::sync::mpsc::{Receiver, Sender, channel};

use treewarden_base::lease::Token;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};
use treewarden_persistence::{Expected, NewEvent, Store};

use super::*;
use crate::message::{Call, Served};
use crate::storage::VolumeStorage;

const SEEDS: u64 = 1;

pub(super) type Question = (Call, Sender<Result<Served, StorageError>>);

/// Returns the storage of a folder for one process. Its calls fail once `is_alive` is cleared.
pub(super) fn storage(
    questions: &Sender<Question>,
    folder: &str,
    is_alive: Arc<AtomicBool>,
) -> VolumeStorage {
    let questions = questions.clone();
    let caller = move |call| {
        let (send, answer) = channel();
        let question = is_alive.load(Ordering::Relaxed).then_some((call, send));
        let _ = question.map(|question| questions.send(question));
        let ended = || StorageError::new(StorageErrorKind::Failed, "call");
        answer.recv().unwrap_or_else(|_| Err(ended()))
    };
    VolumeStorage::simulated(Box::new(caller), folder.into())
}

fn open(questions: &Sender<Question>, token: u64) -> Store {
    let storage = storage(questions, FOLDER, Arc::new(true.into()));
    let options = StoreOptions::new().inline().token(Token(token));
    options.open_blocking(storage).unwrap()
}

fn payload(sequence: u64) -> Vec<u8> {
    sequence.to_le_bytes().repeat(1 + sequence as usize % 40)
}

/// Repeatedly opens the store, checks that it has all acknowledged events, and appends more. The
/// last round runs after all faults have ended. Returns the number of events.
fn take_turns(seed: u64, questions: &Sender<Question>, is_repaired: &AtomicBool) -> u64 {
    let mut random = Random::new(seed);
    let mut acknowledged = 0;
    let mut left_open = None::<Store>;
    loop {
        // The flag is read first, so that the whole last round runs without faults.
        let is_last = is_repaired.load(Ordering::Relaxed);
        // Each round appends at least one event, so their number serves as a rising fencing token.
        let store = open(questions, acknowledged);

        // Opening the store must have fenced a writer that was left open.
        if let Some(left_open) = left_open.take() {
            let event = [NewEvent::new("ordered", 1, b"late")];
            let journal = left_open.journal("orders");
            journal.append(Expected::Any, &event).wait().unwrap_err();
        }

        let journal = store.journal("orders");
        let mut replay = journal.replay(..);
        let mut replayed = 0;
        while let Some(events) = replay.next_blocking().unwrap() {
            for event in events.iter() {
                assert_eq!(event.payload, payload(replayed));
                replayed += 1;
            }
        }
        assert_eq!(replayed, acknowledged);

        for _ in 0..=random.up_to(30) {
            let payload = payload(acknowledged);
            let event = [NewEvent::new("ordered", 1, &payload)];
            journal
                .append(Expected::At(acknowledged), &event)
                .wait()
                .unwrap();
            acknowledged += 1;
        }

        if is_last {
            return acknowledged;
        }
        if random.one_in(2) {
            store.close_blocking().unwrap();
        } else {
            left_open = Some(store);
        }
    }
}

/// Serves calls until the thread has exited. Returns the number of truncations, and the last step.
async fn serve(world: World, questions: Receiver<Question>) -> (usize, u64) {
    let mut cuts = 0;
    let mut last = 0;
    while let Ok((call, answer)) = questions.recv() {
        if let Call::Write(Command::Write { changes, .. }) = &call {
            let is_cut = |change: &&Change| matches!(change, Change::Cut { .. });
            cuts += changes.iter().filter(is_cut).count();
            let pause = world
                .lock()
                .random
                .duration_below(Duration::from_millis(100));
            SimRuntime::sleep(pause).await;
        }
        let served = ask_any(&world, call).await;
        if let Ok(Served::Written { seen, .. }) = served {
            last = seen;
        }
        answer.send(served).unwrap();
    }
    (cuts, last)
}

/// Sends a call to random replicas until one has served it and its response arrives.
pub(super) async fn ask_any(world: &World, call: Call) -> Result<Served, StorageError> {
    loop {
        let mut ids = world.ids();
        world.lock().random.shuffle(&mut ids);
        world.travel().await;
        let Some((replica, is_alive)) = world.running(ids[0]) else {
            continue;
        };
        let served = SimRuntime::timeout(Duration::from_secs(2), replica.serve(call.clone())).await;
        let is_lost = world.lock().loses() || !is_alive.load(Ordering::Relaxed);
        match served {
            Ok(Ok(served)) if !is_lost => return Ok(served),
            Ok(Err(ReplicaError::NotFound)) if !is_lost => {
                return Err(StorageError::new(StorageErrorKind::NotFound, "read"));
            }
            _ => SimRuntime::sleep(Duration::from_millis(10)).await,
        }
    }
}

/// Returns the numbers of written events and of truncations.
fn run(seed: u64, prints: bool) -> (u64, usize) {
    let (questions, asked) = channel();
    let is_repaired = Arc::new(AtomicBool::new(false));
    let hears = is_repaired.clone();
    let stores = std::thread::spawn(move || take_turns(seed, &questions, &hears));
    let cuts = run_seeded(seed, async move {
        let world = World::begin(seed, prints).await;
        let serving = SimRuntime::spawn(serve(world.clone(), asked));
        world.trouble().await;
        is_repaired.store(true, Ordering::Relaxed);
        let served = SimRuntime::timeout(RECOVERS, serving).await;
        let served = served.expect("it goes on after everything was repaired");
        let (cuts, seen) = served.unwrap();
        let mut all = BTreeSet::new();
        for id in world.ids() {
            let (replica, _) = world.running(id).unwrap();
            let files = SimRuntime::timeout(RECOVERS, replica.list(FOLDER, seen)).await;
            let mut contents = Vec::new();
            for (file, _) in files.expect("each copy catches up") {
                let read = read_when_repaired(&replica, &file, seen);
                contents.push(SimRuntime::timeout(RECOVERS, read).await.unwrap());
            }
            all.insert(contents);
        }
        assert_eq!(all.len(), 1, "the copies differ");
        cuts
    });
    (stores.join().unwrap(), cuts)
}

#[test]
fn each_new_writer_finds_all_acknowledged_events_under_faults() {
    if let Some(seed) = number("TREEWARDEN_SEED") {
        println!("{} events", run(seed, true).0);
        return;
    }
    let range = treewarden_test_support::seeds::seeds(SEEDS);
    let seeds = range.end - range.start;
    let mut events = 0;
    let mut cuts = 0;
    for seed in range {
        println!("seed {seed}");
        let (more_events, more_cuts) = run(seed, false);
        events += more_events;
        cuts += more_cuts;
    }
    assert!(
        events > 30 * seeds && cuts > 0,
        "{events} events and {cuts} cuts in {seeds} runs"
    );
}

#[test]
fn opening_a_store_takes_three_calls_however_often_it_was_opened_before() {
    let (questions, asked) = channel();
    let (passing, passed) = channel::<Question>();
    let calls = Arc::new(AtomicUsize::new(0));
    let counted = calls.clone();
    // This thread counts the calls on their way from the store to the simulation.
    std::thread::spawn(move || {
        for question in passed {
            counted.fetch_add(1, Ordering::Relaxed);
            questions.send(question).unwrap();
        }
    });

    let openings = std::thread::spawn(move || {
        let opening = |sequence| {
            let before = calls.load(Ordering::Relaxed);
            // Each opening appends one event, so `sequence` also serves as a rising fencing token.
            let store = open(&passing, sequence);
            let needed = calls.load(Ordering::Relaxed) - before;
            let event = [NewEvent::new("ordered", 1, b"one")];
            let journal = store.journal("orders");
            journal
                .append(Expected::At(sequence), &event)
                .wait()
                .unwrap();
            store.close_blocking().unwrap();
            needed
        };
        (0..20).map(opening).collect::<Vec<_>>()
    });

    // `serve` returns once both threads have exited and dropped their senders.
    run_seeded(7, async {
        serve(World::begin(7, false).await, asked).await
    });
    let needed = openings.join().unwrap();
    assert_eq!(needed, [3; 20]);
}
