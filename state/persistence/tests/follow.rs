//! Followers return each event once and in order, or fail with a specific error.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::common::seeds::{Random, for_seeds};
use tokio::runtime;
use treewarden_persistence::follow::{Cursor, Follow, FollowError, Follower};
use treewarden_persistence::storage::{Fault, FileName, Files, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_test_support::temp_dir;

fn open(disk: &SimulatedDisk) -> Store {
    let options = StoreOptions::new().inline();
    options.open_blocking(disk.storage()).expect("it opens")
}

async fn append(store: &Store, journal: &str, name: &str) {
    let event = [NewEvent::new(name, 1, b"")];
    let appending = store.journal(journal).append(Expected::Any, &event);
    appending.await.expect("it is written");
}

/// Returns the next batch of events as text.
async fn next(follower: &mut Follower) -> String {
    let waiting = tokio::time::timeout(Duration::from_secs(60), follower.next());
    let batch = match waiting.await {
        Ok(next) => next.expect("it reads").expect("the store is open"),
        Err(_) => return "nothing".into(),
    };
    let text = |(journal, event): (&_, treewarden_persistence::Event<'_>)| {
        format!("{journal}:{}:{}", event.sequence, event.name)
    };
    let texts: Vec<String> = batch.iter().map(text).collect();
    texts.join(" ")
}

#[tokio::test(start_paused = true)]
async fn existing_events_come_by_journal_and_new_ones_in_commit_order() {
    let store = open(&SimulatedDisk::seeded(1));
    for journal in ["b", "a", "b"] {
        append(&store, journal, "old").await;
    }
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    assert_eq!(next(&mut follower).await, "b:1:old b:2:old a:1:old");
    assert_eq!(next(&mut follower).await, "nothing");
    for journal in ["b", "a", "c", "b"] {
        append(&store, journal, "new").await;
    }
    assert_eq!(next(&mut follower).await, "b:3:new a:2:new c:1:new b:4:new");
}

#[tokio::test(start_paused = true)]
async fn reader_that_restarts_in_the_first_pass_sees_each_event_once() {
    let store = open(&SimulatedDisk::seeded(1));
    let large = vec![0; 200 << 10];
    let large = [NewEvent::new("large", 1, &large)];
    for at in 0..12 {
        let journal = store.journal(["a", "b", "c"][at % 3]);
        journal.append(Expected::Any, &large).await.unwrap();
    }
    let mut cursor = Cursor::start();
    let mut seen = Vec::new();
    loop {
        let mut follower = Follow::all().open(&store, cursor).unwrap();
        let page = follower.page().await.unwrap();
        seen.extend(
            page.iter()
                .map(|(journal, event)| format!("{journal}{}", event.sequence)),
        );
        if page.is_last() {
            break;
        }
        if seen.len() < 12 {
            append(&store, "b", "new").await;
        }
        cursor = page.cursor().to_string().parse().unwrap();
    }
    let old = "a1 a2 a3 a4 b1 b2 b3 b4 c1 c2 c3 c4";
    let new: Vec<_> = (5..=store.journal("b").last_sequence())
        .map(|n| format!("b{n}"))
        .collect();
    assert!(new.len() > 1);
    assert_eq!(seen.join(" "), format!("{old} {}", new.join(" ")));
}

#[tokio::test(start_paused = true)]
async fn a_reader_that_waits_is_woken_by_the_next_event() {
    let store = open(&SimulatedDisk::seeded(1));
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let waiting = tokio::spawn(async move { next(&mut follower).await });
    tokio::time::sleep(Duration::from_secs(30)).await;
    append(&store, "a", "new").await;
    assert_eq!(waiting.await.unwrap(), "a:1:new");
}

#[tokio::test(start_paused = true)]
async fn journals_are_chosen_by_prefix_and_events_by_name() {
    let store = open(&SimulatedDisk::seeded(1));
    let follow = Follow::journals("cart/").events(["paid"]);
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    for (journal, name) in [("cart/1", "added"), ("card", "paid"), ("cart/1", "paid")] {
        append(&store, journal, name).await;
    }
    assert_eq!(next(&mut follower).await, "cart/1:2:paid");
}

#[tokio::test(start_paused = true)]
async fn events_of_one_transaction_come_in_one_batch() {
    let store = open(&SimulatedDisk::seeded(1));
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let large = vec![0; 300 << 10];
    let event = [NewEvent::new("large", 1, &large)];
    let journals: Vec<_> = (0..5).map(|n| store.journal(format!("{n}"))).collect();
    let transaction = journals.iter().fold(store.transaction(), |all, journal| {
        all.append(journal, Expected::Any, &event)
    });
    transaction.commit().await.unwrap();
    assert_eq!(follower.next().await.unwrap().unwrap().len(), 5);
}

#[tokio::test(start_paused = true)]
async fn replay_of_a_range_waits_for_a_journal_that_does_not_exist_yet() {
    let store = open(&SimulatedDisk::seeded(1));
    let mut replay = store.journal("a").replay(2..4);
    let reading = tokio::spawn(async move {
        let mut seen = Vec::new();
        while replay.wait().await {
            let events = replay.next().await.unwrap().expect("it was waited for");
            seen.extend(events.iter().map(|event| event.sequence));
        }
        seen
    });
    for _ in 0..5 {
        append(&store, "a", "new").await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(reading.await.unwrap(), [2, 3]);
}

#[tokio::test(start_paused = true)]
async fn unread_deleted_events_are_an_error_that_names_the_journal() {
    let store = open(&SimulatedDisk::seeded(1));
    for _ in 0..3 {
        append(&store, "a", "old").await;
    }
    store.journal("a").delete_to(2).await.unwrap();
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let error = follower.next().await.unwrap_err();
    assert!(matches!(&error, FollowError::Deleted { journal, first: 3 } if &**journal == "a"));
    let follow = Follow::all().without_deleted();
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    assert_eq!(next(&mut follower).await, "a:3:old");
}

#[tokio::test(start_paused = true)]
async fn a_cursor_of_another_store_is_refused() {
    let one = SimulatedDisk::seeded(1);
    let other = SimulatedDisk::seeded(2);
    let follower = Follow::all().open(&open(&one), Cursor::start()).unwrap();
    let error = Follow::all().open(&open(&other), follower.cursor().clone());
    assert!(matches!(error, Err(FollowError::OtherHistory { .. })));
}

#[tokio::test(start_paused = true)]
async fn cursor_past_data_given_up_after_damage_is_refused() {
    let disk = SimulatedDisk::seeded(1).file_length(1 << 20);
    let store = open(&disk);
    let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
    let early = follower.cursor().clone();
    for _ in 0..20 {
        append(&store, "a", "lost").await;
    }
    while !follower.page().await.unwrap().is_last() {}
    disk.kill();
    assert!(disk.flip(&FileName::new("log-0000000001").unwrap(), 4500, 1));
    let opening = StoreOptions::new().inline().open_blocking(disk.storage());
    let Err(OpenError::Damaged(damage)) = opening else {
        panic!("it is damaged");
    };
    let position = damage.position.expect("it is known");
    let options = StoreOptions::new().inline().give_up_from(position);
    let store = options.open_blocking(disk.storage()).unwrap();
    let error = Follow::all().open(&store, follower.cursor().clone());
    assert!(matches!(error, Err(FollowError::OtherHistory { .. })));
    assert!(Follow::all().open(&store, early).is_ok());
}

#[tokio::test(start_paused = true)]
async fn polling_service_resumes_without_reading_the_log() {
    let disk = SimulatedDisk::seeded(1);
    let store = open(&disk);
    append(&store, "a", "old").await;
    let follow = Follow::all().named("search");
    let mut cursor = Cursor::start();
    for request in 0..3 {
        if request == 2 {
            disk.inject(Operation::Read, 0, Fault::Fails);
        }
        let mut follower = follow.open(&store, cursor).unwrap();
        let page = follower.page().await.unwrap();
        assert_eq!(page.len(), usize::from(request == 0));
        cursor = page.cursor().to_string().parse().unwrap();
    }
}

/// Replaces a large state repeatedly, so that log files fill up and are retired.
async fn churn(store: &Store, times: usize) {
    let state = vec![7; 4 << 10];
    let state = NewEvent::new("state", 1, &state);
    for _ in 0..times {
        let putting = store.journal("churn").put(Expected::Any, state);
        putting.await.expect("it is written");
    }
}

#[tokio::test(start_paused = true)]
async fn stopped_reader_resumes_after_a_restart_unless_forgotten() {
    for is_forgotten in [false, true] {
        let disk = SimulatedDisk::seeded(1).file_length(32 << 10);
        let store = open(&disk);
        let follow = Follow::all().named("search");
        let mut follower = follow.open(&store, Cursor::start()).unwrap();
        append(&store, "a", "seen").await;
        assert_eq!(next(&mut follower).await, "a:1:seen");
        let cursor = follower.cursor().to_string();
        drop(follower);
        if is_forgotten {
            store.forget_follower("search").await.unwrap();
        }
        for _ in 0..3 {
            churn(&store, 30).await;
            append(&store, "a", "missed").await;
        }
        store.close().await.unwrap();

        let store = open(&disk);
        churn(&store, 30).await;
        let mut follower = follow.open(&store, cursor.parse().unwrap()).unwrap();
        if is_forgotten {
            let error = follower.next().await.unwrap_err();
            assert!(matches!(error, FollowError::Gone { .. }), "{error}");
        } else {
            let mut seen = Vec::new();
            while seen.len() < 3 {
                let batch = follower.next().await.unwrap().unwrap();
                seen.extend(batch.iter().map(|(_, event)| event.sequence));
            }
            assert_eq!(seen, [2, 3, 4]);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn stalled_reader_does_not_fill_the_disk_and_gets_a_remedy() {
    let disk = SimulatedDisk::seeded(1).file_length(32 << 10);
    let store = open(&disk);
    let follow = Follow::all().named("slow").keep(256 << 10);
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    append(&store, "a", "seen").await;
    assert_eq!(next(&mut follower).await, "a:1:seen");
    churn(&store, 40).await;
    let kept = store.followers();
    assert_eq!(&*kept[0].follower, "slow");
    assert!(kept[0].bytes > 100 << 10, "{kept:?}");
    churn(&store, 500).await;
    assert!(disk.used() < 512 << 10, "{} bytes", disk.used());
    let error = follower.next().await.unwrap_err();
    assert!(error.to_string().contains("Cursor::start()"), "{error}");
    let mut anew = follow.open(&store, Cursor::start()).unwrap();
    assert_eq!(next(&mut anew).await, "a:1:seen");
}

#[tokio::test(start_paused = true)]
async fn reader_at_the_end_of_a_retired_file_misses_nothing() {
    let store = open(&SimulatedDisk::seeded(1).file_length(32 << 10));
    let follow = Follow::all().keep(0);
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    for _ in 0..200 {
        // After each page the reader is at the end of the log, which is sometimes the end of a
        // file.
        churn(&store, 1).await;
        assert!(follower.page().await.unwrap().is_last());
    }
}

/// The last sequence number that a reader has seen of each journal, with the matching cursor.
#[derive(Clone, Debug, Default)]
struct Seen {
    cursor: String,
    last: BTreeMap<String, u64>,
}

/// The sequence number up to which the events of each journal were deleted.
type Deleted = BTreeMap<String, u64>;

impl Seen {
    fn new() -> Self {
        let cursor = Cursor::start().to_string();
        let last = BTreeMap::new();
        Self { cursor, last }
    }

    /// Reads up to `pages` pages, and saves the result of each. The last page is saved only if
    /// `is_saved` is set. Returns `false` if the reader must start over.
    async fn read(
        &mut self,
        follow: &Follow,
        store: &Store,
        deleted: &Deleted,
        pages: u64,
        is_saved: bool,
    ) -> bool {
        let mut follower = match follow.open(store, self.cursor.parse().expect("its own")) {
            Ok(follower) => follower,
            Err(error) => panic!("{error}"),
        };
        for left in (0..pages).rev() {
            let mut seen = self.clone();
            let page = match follower.page().await {
                Err(FollowError::Gone { .. }) => return false,
                page => page.expect("it reads"),
            };
            for (journal, event) in page.iter() {
                let last = seen.last.entry(journal.to_string()).or_default();
                let deleted = deleted.get(&**journal).copied().unwrap_or_default();
                let is_next = event.sequence == *last + 1;
                let is_first_left = event.sequence > *last && event.sequence <= deleted + 1;
                assert!(
                    is_next || is_first_left,
                    "{journal}: {last}, {}",
                    event.sequence
                );
                assert_eq!(event.payload[..8], event.sequence.to_le_bytes());
                *last = event.sequence;
            }
            seen.cursor = page.cursor().to_string();
            let is_last = left == 0 || page.is_last();
            if !is_last || is_saved {
                *self = seen;
            }
            if is_last {
                break;
            }
        }
        true
    }
}

#[test]
fn each_event_comes_once_in_order_despite_crashes_and_compaction() {
    let runtime = || {
        let builder = &mut runtime::Builder::new_current_thread();
        builder.build().expect("a runtime")
    };
    for_seeds(25, |seed| {
        runtime().block_on(async {
            let mut random = Random::new(seed);
            let disk = SimulatedDisk::seeded(seed);
            let keep = if random.one_in(3) { 64 << 10 } else { 1 << 30 };
            let follow = Follow::journals("journal ")
                .named("reader")
                .keep(keep)
                .without_deleted();
            let mut saved = Seen::new();
            let mut deleted = Deleted::new();
            for _ in 0..2 + random.below(5) {
                let store = open(&disk);
                for _ in 0..random.below(40) {
                    match random.below(8) {
                        0 => churn(&store, random.below(20) as usize).await,
                        3 if random.one_in(3) => {
                            let name = format!("journal {}", random.below(5));
                            let journal = store.journal(name.clone());
                            let to = random.below(journal.last_sequence() + 1);
                            journal.delete_to(to).await.expect("it is written");
                            let known = deleted.entry(name).or_default();
                            *known = to.max(*known);
                        }
                        1 | 2 => {
                            let pages = 1 + random.below(4);
                            let is_saved = !random.one_in(4);
                            let reading = saved.read(&follow, &store, &deleted, pages, is_saved);
                            if !reading.await {
                                assert!(keep < 1 << 30, "nothing was over the limit");
                                saved = Seen::new();
                            }
                        }
                        _ => {
                            let journal = store.journal(format!("journal {}", random.below(5)));
                            let first = journal.last_sequence() + 1;
                            let length = 8 + random.below(9000) as usize;
                            let payloads: Vec<Vec<u8>> = (first..first + 1 + random.below(3))
                                .map(|sequence| {
                                    let mut payload = sequence.to_le_bytes().to_vec();
                                    payload.resize(length, 0);
                                    payload
                                })
                                .collect();
                            let events: Vec<_> = payloads
                                .iter()
                                .map(|payload| NewEvent::new("written", 1, payload))
                                .collect();
                            let appending = journal.append(Expected::At(first - 1), &events);
                            appending.await.expect("it is written");
                        }
                    }
                }
                match random.below(3) {
                    0 => store.close().await.expect("it closes"),
                    1 => disk.kill(),
                    _ => disk.cut_power(),
                }
            }
            let store = open(&disk);
            if !saved.read(&follow, &store, &deleted, u64::MAX, true).await {
                saved = Seen::new();
                assert!(
                    saved.read(&follow, &store, &deleted, u64::MAX, true).await,
                    "it begins anew"
                );
            }
            let journals = store.journals("journal ");
            for name in &journals {
                let last = store.journal(name.clone()).last_sequence();
                let seen = saved.last.get(&**name).copied().unwrap_or_default();
                let is_deleted = deleted.get(&**name) == Some(&last);
                assert!(seen == last || is_deleted, "{name}: {seen} of {last}");
            }
        });
    });
}

#[tokio::test(start_paused = true)]
async fn unnamed_follower_causes_no_writes() {
    let mut changes = Vec::new();
    for is_followed in [false, true] {
        let disk = SimulatedDisk::seeded(1);
        let store = open(&disk);
        let mut follower = Follow::all().open(&store, Cursor::start()).unwrap();
        for _ in 0..50 {
            append(&store, "a", "new").await;
            if is_followed {
                assert!(next(&mut follower).await.ends_with(":new"));
            }
        }
        churn(&store, 50).await;
        changes.push((disk.changes(), store.stats().commits));
    }
    assert_eq!(changes[0], changes[1]);
}

/// Reads until it has seen `events` events of each journal, and starts over after each `Gone`
/// error. Returns the number of those errors.
async fn read_all(follow: Follow, store: Store, events: u64, is_reopened: bool) -> u32 {
    let mut times_anew = 0;
    let mut seen = Seen::new();
    let mut follower = follow.open(&store, Cursor::start()).unwrap();
    while seen.last.len() < 4 || seen.last.values().any(|last| *last < events) {
        if is_reopened {
            let cursor = follower.cursor().to_string().parse().unwrap();
            follower = follow.open(&store, cursor).unwrap();
        }
        match follower.next().await {
            Err(FollowError::Gone { .. }) => {
                times_anew += 1;
                seen = Seen::new();
                follower = follow.open(&store, Cursor::start()).unwrap();
            }
            batch => {
                let batch = batch.expect("it reads").expect("the store is open");
                for (journal, event) in batch.iter() {
                    let last = seen.last.entry(journal.to_string()).or_default();
                    assert_eq!(event.sequence, *last + 1, "{journal}");
                    *last = event.sequence;
                }
            }
        }
    }
    times_anew
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn readers_see_each_event_once_during_writes_and_compaction() {
    const EVENTS: u64 = 300;
    let directory = temp_dir();
    let files = Files::at(directory.path()).file_length(64 << 10);
    let store = Store::open(files).await.unwrap();
    let mut writers = tokio::task::JoinSet::new();
    for writer in 0..4 {
        let store = store.clone();
        writers.spawn(async move {
            for _ in 0..EVENTS {
                append(&store, &format!("journal {writer}"), "written").await;
                churn(&store, 1).await;
            }
        });
    }
    let follow = Follow::journals("journal ");
    let read =
        |follow, is_reopened| tokio::spawn(read_all(follow, store.clone(), EVENTS, is_reopened));
    let steady = read(follow.clone().named("steady"), false);
    let asking = read(follow.clone().named("asking"), true);
    let limited = read(follow.keep(100 << 10), true);
    writers.join_all().await;
    assert_eq!(steady.await.unwrap(), 0);
    assert_eq!(asking.await.unwrap(), 0);
    limited.await.unwrap();
    store.close().await.unwrap();
}
