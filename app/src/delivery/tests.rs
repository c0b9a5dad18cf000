//! Seeded histories of the sans-I/O state machines.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use treewarden_base::lease::Token;
use treewarden_persistence::Store;
use treewarden_persistence::outbox::plumbing::{DONE, QUEUED, numbers};
use treewarden_persistence::storage::SimulatedDisk;
use treewarden_runtime::{Failure, System};
use treewarden_test_support::seeds::{Random, for_seeds};

use super::kinds::work_of;
use super::worker::Worker;
use crate::base::{AppConfig, Now, Range, Ranges};
use crate::deployment::alone::{Alone, PROFILE};
use crate::node::{Agreement, Shared};
use crate::protocol::{
    Attempted, Cause, Envelope, Lineage, Message, Progress, QueueKind, RETURNED, Record,
    StoredHolds, Subject, Suspect, Tag, TimerEnded, TimerSet, envelope,
};
use crate::scheduler::{
    AHEAD_MAX, Backlog, Blocked, Next, QueueEvent, Round, Scheduler, Sending, Suspicion,
};
use crate::tables::{Keys, Messaging, Table, append, entity_rules};
use crate::transaction::until_next_tick;

/// A scheduler with its journal.
struct Stored {
    events: Vec<(&'static str, Vec<u8>)>,
    deleted: u64,
    read: u64,
    queue: Scheduler,
    backlog: Arc<Backlog>,
    now: Now,
}

fn scheduler(kind: QueueKind, backlog: &Arc<Backlog>) -> Scheduler {
    let name = kind.queue("");
    let policy = work_of(kind).policy();
    Scheduler::new(kind, name, policy, entity_rules(), backlog.clone())
}

impl Stored {
    fn new(kind: QueueKind) -> Self {
        let backlog = Arc::new(Backlog::new(1));
        let instant = Instant::now();
        Self {
            events: Vec::new(),
            deleted: 0,
            read: 0,
            queue: scheduler(kind, &backlog),
            backlog,
            now: Now {
                instant,
                unix_ms: 0,
            },
        }
    }

    fn append(&mut self, name: &'static str, payload: Vec<u8>) -> u64 {
        self.events.push((name, payload));
        self.events.len() as u64
    }

    fn catch_up(&mut self) {
        for (name, payload) in &self.events[self.read as usize..] {
            self.read += 1;
            let event = QueueEvent {
                sequence: self.read,
                name,
                version: 1,
                payload,
                now: self.now,
            };
            self.queue.apply_event(event).unwrap();
        }
        self.queue.caught_up();
    }

    fn crash(&mut self) {
        self.queue = scheduler(self.queue.kind, &self.backlog);
        self.read = self.deleted;
        self.catch_up();
        if self.queue.kind == QueueKind::Timers {
            self.queue.tracker().replayed.clear();
        }
    }

    fn copy_of(&self, id: u64) -> Vec<u8> {
        let (place, _) = self.queue.records.find(id).unwrap();
        let record = envelope(&self.events[place as usize - 1].1).unwrap();
        let mut copy = Vec::new();
        Envelope { id, ..record }.put(&mut copy);
        copy
    }

    /// Deletes events as the compactor does.
    fn compact(&mut self) {
        self.catch_up();
        for id in std::mem::take(&mut self.queue.stale_copies) {
            self.append(DONE, numbers(&[id]));
        }
        self.deleted = self.queue.first_needed(self.read) - 1;
    }
}

/// Returns entities of one range.
fn neighbors(count: usize) -> Vec<String> {
    let keys = (0_u32..).map(|key| key.to_string());
    let keys = keys.filter(|key| Range::of(key) == Range(0));
    keys.take(count).map(|key| format!("t/{key}")).collect()
}

/// One range sends to another over a network that delays, repeats and loses requests.
struct Link {
    sender: Stored,
    sent: BTreeMap<String, Vec<u64>>,
    /// Every request ever made, which can arrive at any time.
    requests: Vec<(u64, String, Progress)>,
    in_flight: Vec<usize>,
    /// The rounds by their current requests.
    rounds: BTreeMap<usize, Round>,
    /// The requests that were sent ahead. Each directly follows that of its predecessor.
    ahead: BTreeSet<usize>,
    received: Progress,
    handled: BTreeMap<String, Vec<u64>>,
}

impl Link {
    fn new() -> Self {
        Self {
            sender: Stored::new(QueueKind::Messages),
            sent: BTreeMap::new(),
            requests: Vec::new(),
            in_flight: Vec::new(),
            rounds: BTreeMap::new(),
            ahead: BTreeSet::new(),
            received: Progress::default(),
            handled: BTreeMap::new(),
        }
    }

    fn send(&mut self, receiver: &str) {
        let from = String::new();
        let command = Bytes::new();
        let queued = Message {
            from,
            command,
            trace: None,
            cause: None,
        }
        .queued(receiver, 0);
        let id = self.sender.append(QUEUED, queued);
        self.sent.entry(receiver.into()).or_default().push(id);
    }

    fn begin(&mut self) {
        self.sender.catch_up();
        let queue = &mut self.sender.queue;
        while let Next::Attempt(next) = queue.next(self.sender.now, 0, |_| false) {
            let begin = next.begin;
            let (round, progress, ahead) = next.round.unwrap();
            let receiver = queue.records.order(begin.id).unwrap().to_string();
            let first = self.requests.len();
            self.in_flight.push(first);
            self.requests.push((begin.id, receiver.clone(), progress));

            for (&id, progress) in round.ahead.iter().zip(ahead) {
                self.ahead.insert(self.requests.len());
                self.requests.push((id, receiver.clone(), progress));
            }
            self.rounds.insert(first, round);
        }
    }

    fn arrive(&mut self, request: usize) {
        let (id, receiver, progress) = &self.requests[request];
        let is_early = self.ahead.contains(&request)
            && !self
                .received
                .is_finished(receiver, self.requests[request - 1].0);
        if !is_early && !self.received.is_finished(receiver, *id) {
            self.handled.entry(receiver.clone()).or_default().push(*id);
            self.received.merge(progress);
        }
    }

    fn end(&mut self, request: usize, succeeds: bool) {
        let failure = Attempted::Failed(Cause::Certain, String::new(), None);
        self.end_with(
            request,
            if succeeds {
                Attempted::Delivered
            } else {
                failure
            },
        );
    }

    fn end_with(&mut self, request: usize, outcome: Attempted) {
        let id = self.requests[request].0;
        let now = self.sender.now.instant;
        if outcome == Attempted::Delivered {
            self.arrive(request);
        }
        let queue = &mut self.sender.queue;
        queue.finish(id, outcome.clone(), 0, now, 0);
        let mut round = self.rounds.remove(&request).unwrap();
        if queue
            .continue_round(&mut round, &outcome, Duration::MAX, now)
            .is_some()
        {
            self.in_flight.push(request + 1);
            self.rounds.insert(request + 1, round);
        }
    }

    fn with_stream(messages: usize) -> Self {
        let mut link = Self::new();
        (0..messages).for_each(|_| link.send("t/1"));
        link
    }

    /// Delivers the messages of the next rounds, each in this time, and returns their number.
    fn deliver_rounds(&mut self, each: Duration) -> usize {
        let before = self.requests.len();
        self.begin();
        while let Some(request) = self.in_flight.pop() {
            self.sender.now.instant += each;
            self.end(request, true);
        }
        self.requests.len() - before
    }

    /// Makes attempts until none is left to make now.
    fn drain(&mut self, succeeds: impl Fn(&str) -> bool) {
        self.begin();
        while let Some(request) = self.in_flight.pop() {
            self.end(request, succeeds(&self.requests[request].1));
            self.begin();
        }
    }

    fn finish(&mut self) {
        self.sender.now.instant += Duration::from_secs(60);
        self.drain(|_| true);
        (0..self.requests.len()).for_each(|request| self.arrive(request));
        assert_eq!(self.handled, self.sent);
        assert!(admits(&self.sender.backlog, "", 0), "the backlog is empty");
    }
}

#[test]
fn messages_are_handled_once_and_in_order_in_any_history() {
    let receivers = neighbors(5);
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let mut link = Link::new();
        for _ in 0..300 {
            let mut pick = |count: usize| random.below(count as u64) as usize;
            match pick(20) {
                0..5 => link.send(&receivers[pick(5)]),
                5..8 => link.begin(),
                8..14 if !link.in_flight.is_empty() => {
                    let request = link.in_flight.swap_remove(pick(link.in_flight.len()));
                    let succeeds = pick(3) > 0;
                    link.end(request, succeeds);
                    // A crash can lose the `done` event.
                    if succeeds && pick(3) > 0 {
                        link.sender
                            .append(DONE, numbers(&[link.requests[request].0]));
                    }
                }
                14 | 15 if !link.requests.is_empty() => link.arrive(pick(link.requests.len())),
                16 => link.sender.now.instant += Duration::from_secs(1),
                17 => {
                    let oldest = link.sender.queue.records.ids().next();
                    if let Some(copy) = oldest.map(|id| link.sender.copy_of(id)) {
                        link.sender.append(QUEUED, copy);
                    }
                    link.sender.compact();
                }
                18 if pick(3) == 0 => {
                    link.in_flight.clear();
                    link.sender.crash();
                }
                _ => {}
            }
        }
        link.finish();
    });
}

#[test]
fn rounds_grow_only_while_their_receiver_keeps_up() {
    let mut link = Link::with_stream(300);
    let sizes =
        [1, 1, 1, 1, 50, 1000, 1000].map(|ms| link.deliver_rounds(Duration::from_millis(ms)));
    assert_eq!(sizes, [1, 4, 16, 64, 65, 10, 1]);
    link.finish();
}

#[test]
fn receivers_of_a_range_share_the_messages_that_it_sends_ahead() {
    let mut link = Link::new();
    neighbors(4)
        .iter()
        .cycle()
        .take(400)
        .for_each(|receiver| link.send(receiver));
    let sizes = [Duration::ZERO; 5].map(|each| link.deliver_rounds(each));
    assert_eq!(sizes.into_iter().max(), Some(4 + AHEAD_MAX));
    link.finish();
}

#[test]
fn receiver_that_declines_pipelining_gets_few_extra_requests() {
    let mut link = Link::with_stream(200);
    link.begin();
    while let Some(request) = link.in_flight.pop() {
        if link.ahead.contains(&request) {
            link.end_with(request, Attempted::NotStarted);
        } else {
            link.end(request, true);
        }
        link.begin();
    }
    assert_eq!(link.handled, link.sent);
    assert!((1..50).contains(&link.ahead.len()), "{}", link.ahead.len());
}

#[test]
fn messages_of_an_interrupted_round_are_suspect_and_run_alone() {
    let mut link = Link::with_stream(20);
    link.deliver_rounds(Duration::ZERO);
    link.begin();
    let first = link.in_flight.pop().unwrap();
    link.end_with(
        first,
        Attempted::Failed(Cause::Interrupted, String::new(), None),
    );
    link.sender.now.instant += Duration::from_secs(60);
    for id in 2..=5 {
        link.begin();
        assert!(link.sender.queue.suspicion(id) == Suspicion::Interrupted);
        assert_eq!(link.requests.last().unwrap().0, id);
        link.deliver_rounds(Duration::ZERO);
    }
    assert_eq!(link.deliver_rounds(Duration::ZERO), 4);
}

#[test]
fn receipts_grow_with_stuck_receivers_and_not_with_history() {
    let receivers = neighbors(300);
    // The second count exceeds what a message can name.
    for (stuck, most) in [(2, 2), (150, 300)] {
        let mut link = Link::new();
        for _ in 0..3 {
            for receiver in &receivers {
                link.send(receiver);
                link.drain(|receiver| !receivers[..stuck].iter().any(|stuck| stuck == receiver));
            }
        }
        assert!(link.received.except.len() <= most);
        link.finish();
        link.send(&receivers[0]);
        link.finish();
        assert_eq!(link.received.except, BTreeMap::new());
    }
}

#[test]
fn compaction_never_revives_or_loses_a_timer() {
    for_seeds(100, |seed| {
        let mut random = Random::new(seed);
        let mut stored = Stored::new(QueueKind::Timers);
        let mut pending = BTreeMap::new();
        let mut copies = Vec::new();
        for _ in 0..300 {
            let entity = "t/1".to_owned();
            let name = random.below(4).to_string();
            match random.below(8) {
                0 | 1 => {
                    let timer = TimerSet {
                        entity,
                        name: name.clone(),
                        command: Bytes::new(),
                        ..TimerSet::default()
                    };
                    pending.insert(name, stored.append(QUEUED, timer.queued("", 1)));
                }
                2 => {
                    pending.remove(&name);
                    stored.append(TimerEnded::NAME, TimerEnded { entity, name }.encode());
                }
                // Entities write while the copies are on their way.
                3 if copies.is_empty() => {
                    let ids = stored.queue.records.ids().filter(|_| random.one_in(2));
                    copies = ids.map(|id| stored.copy_of(id)).collect();
                }
                step @ 4..7 => {
                    for copy in std::mem::take(&mut copies) {
                        stored.append(QUEUED, copy);
                    }
                    match step {
                        4 => stored.crash(),
                        _ => {
                            stored.catch_up();
                            stored.queue.tracker().swept(u64::MAX);
                            stored.compact()
                        }
                    }
                }
                _ => {
                    stored.catch_up();
                    let queue = &stored.queue;
                    let found = queue.timers().timers_of(&entity);
                    let found = found.map(|name| {
                        (
                            name.to_owned(),
                            queue.timers().timer(&entity, name).unwrap(),
                        )
                    });
                    assert_eq!(found.collect::<BTreeMap<_, _>>(), pending);
                    assert_eq!(queue.records.len(), pending.len());
                }
            }
        }
    });
}

#[test]
fn moves_to_and_from_the_disk_never_revive_or_lose_a_timer() {
    for_seeds(200, |seed| {
        let mut random = Random::new(seed);
        let mut stored = Stored::new(QueueKind::Timers);
        let mut pending = BTreeMap::new();
        let mut rows = BTreeMap::<u64, Vec<u8>>::new();
        let name_of = |copy: &[u8]| {
            let timer = TimerSet::of_envelope(&envelope(copy).unwrap()).unwrap();
            (timer.entity.into(), timer.name.into())
        };
        stored.catch_up();
        for _ in 0..100 {
            // The dispatcher selects its timers, the entity writes, and then the dispatcher
            // commits.
            let ids = stored.queue.records.ids().filter(|_| random.one_in(2));
            let copies: BTreeMap<_, _> = ids.map(|id| (id, stored.copy_of(id))).collect();
            let step = random.below(4);
            stored.queue.tracker().leaving = copies.keys().copied().filter(|_| step == 0).collect();
            for _ in 0..random.below(3) {
                let entity = "t/1".to_owned();
                let name = random.below(5).to_string();
                let replaces = pending.remove(&name).is_some();
                if replaces && random.one_in(2) {
                    stored.append(TimerEnded::NAME, TimerEnded { entity, name }.encode());
                } else {
                    let timer = TimerSet {
                        entity,
                        name: name.clone(),
                        replaces,
                        ..TimerSet::default()
                    };
                    pending.insert(name, stored.append(QUEUED, timer.queued("", 1)));
                }
            }
            let events: Vec<_> = match step {
                0 => {
                    rows.extend(copies.clone());
                    copies.keys().map(|&id| (DONE, numbers(&[id]))).collect()
                }
                1 => rows
                    .extract_if(.., |_, _| random.one_in(2))
                    .map(|row| (RETURNED, row.1))
                    .collect(),
                2 => copies.into_values().map(|copy| (QUEUED, copy)).collect(),
                _ => {
                    rows.retain(|&id, row| stored.queue.tracker().is_live(&name_of(row), id));
                    stored.queue.tracker().swept(stored.read);
                    Vec::new()
                }
            };
            stored.events.extend(events);
            if random.one_in(3) {
                stored.crash();
            } else {
                stored.compact();
            }
            let queue = &stored.queue;
            let live = rows
                .iter()
                .filter(|(id, row)| queue.timers().tracker.is_live(&name_of(row), **id));
            let mut found: Vec<_> = live.map(|row| *row.0).chain(queue.records.ids()).collect();
            found.sort_unstable();
            assert_eq!(
                found,
                pending
                    .values()
                    .copied()
                    .collect::<BTreeSet<_>>()
                    .into_iter()
                    .collect::<Vec<_>>()
            );
        }
    });
}

#[test]
fn due_timers_of_one_entity_take_one_slot() {
    let mut stored = Stored::new(QueueKind::Timers);
    for (entity, name) in [("t/1", "a"), ("t/1", "b"), ("t/2", "a")] {
        let timer = TimerSet {
            entity: entity.into(),
            name: name.into(),
            command: Bytes::new(),
            ..TimerSet::default()
        };
        stored.append(QUEUED, timer.queued("", 1000));
    }
    stored.catch_up();
    let begin = |queue: &mut Scheduler, instant| -> Vec<u64> {
        let next = || match queue.next(
            Now {
                instant,
                unix_ms: 0,
            },
            0,
            |_| false,
        ) {
            Next::Attempt(next) => Some(next.begin.id),
            _ => None,
        };
        std::iter::from_fn(next).collect()
    };
    let queue = &mut stored.queue;
    let due = stored.now.instant + Duration::from_secs(1);
    assert_eq!(begin(queue, due - Duration::from_millis(1)), [0; 0]);
    assert_eq!(begin(queue, due), [1, 3]);
    queue.end(1, due);
    assert_eq!(begin(queue, due), [2]);
}

#[test]
fn periodic_timer_keeps_its_schedule_and_skips_missed_ticks() {
    let next = |now_ms| now_ms + until_next_tick(1000, 100, now_ms) + 1;
    assert_eq!([1000, 1099, 1100, 1750].map(next), [1100, 1100, 1200, 1800]);
    // After the clock was set back, the next tick is one period away.
    assert_eq!(next(10), 110);
}

#[test]
fn keys_are_found_until_they_expire() {
    for_seeds(50, |seed| {
        let mut random = Random::new(seed);
        let total = Arc::new(AtomicUsize::new(0));
        let mut keys = Keys::new(total.clone());
        let mut records = BTreeSet::new();
        for sequence in 7..200 {
            let key = random.below(10);
            keys.insert(sequence, "t/1", &key.to_string());
            records.insert((key, sequence));
            if random.one_in(5) {
                let cutoff = sequence.saturating_sub(random.below(20));
                keys.expire(cutoff);
                records.retain(|record| record.1 > cutoff);
            }
            let key = random.below(10);
            let newest = records.range((key, 0)..(key + 1, 0)).next_back();
            assert_eq!(
                keys.find("t/1", &key.to_string()),
                newest.map(|record| record.1)
            );
            assert_eq!(keys.find("t/", &format!("1{key}")), None);
            assert_eq!(total.load(Ordering::Relaxed), records.len());
        }
        drop(keys);
        assert_eq!(total.load(Ordering::Relaxed), 0);
    });
}

#[test]
fn stuck_receivers_leave_capacity_for_others() {
    let backlog = Backlog::new(1000);
    let stuck: Vec<Arc<str>> = (0..9).map(|n| n.to_string().into()).collect();
    for receiver in stuck.iter().cycle().take(5000) {
        if admits(&backlog, receiver, 0) {
            backlog.add(receiver, Tag::default());
        }
    }
    assert!(!stuck.iter().any(|receiver| admits(&backlog, receiver, 0)));
    assert!(admits(&backlog, "other", 0));
}

fn admits(backlog: &Backlog, receiver: &str, flow: u32) -> bool {
    let sending = Sending {
        receiver,
        flow,
        ..Sending::default()
    };
    backlog.admit(sending, Instant::now()).is_ok()
}

#[test]
fn saga_with_many_senders_and_stuck_receivers_leaves_capacity() {
    let backlog = Backlog::new(1000);
    let now = Instant::now();
    for saga in 0..5000 {
        let [relay, stuck] = ["relay", "stuck"].map(|prefix| Arc::from(format!("{prefix}/{saga}")));
        let second = Sending {
            sender: &relay,
            receiver: &stuck,
            flow: 2,
            relays: Some(1),
        };
        match backlog.admit(second, now) {
            _ if !admits(&backlog, &relay, 1) => {}
            Ok(()) => backlog.add(&stuck, Tag::of(2)),
            Err(distance) => {
                backlog.add(&relay, Tag::of(1));
                backlog.block(
                    &relay,
                    Blocked {
                        flow: 1,
                        sender: saga,
                    },
                    distance,
                    now,
                );
            }
        }
    }
    assert_eq!(
        [1, 2, 3].map(|flow| admits(&backlog, "new", flow)),
        [false, false, true]
    );
}

#[test]
fn only_a_flow_that_forks_among_its_descendants_is_a_loop() {
    let mut lineage = Lineage::default();
    assert_eq!(
        [7, 8, 9, 7].map(|flow| lineage.fork(flow)),
        [None, None, None, Some(7)]
    );
    assert_eq!(lineage.key(5), 0x0000_0007_0008_0009_0000_0007_0000_0005);
    assert_eq!(Lineage::of_key(lineage.key(5)), lineage);
}

#[test]
fn retries_that_are_always_due_leave_slots_for_first_attempts() {
    let mut link = Link::new();
    let receivers = neighbors(65);
    receivers[1..]
        .iter()
        .for_each(|receiver| link.send(receiver));
    link.drain(|_| false);
    link.sender.now.instant += Duration::from_secs(60);
    link.begin();
    link.send(&receivers[0]);
    link.begin();
    assert_eq!(link.requests.last().unwrap().1, receivers[0]);
    link.finish();
}

#[test]
fn young_retry_is_not_starved_by_older_ones() {
    let mut link = Link::new();
    let receivers = neighbors(65);
    receivers.iter().for_each(|receiver| link.send(receiver));
    link.drain(|_| false);
    let first_attempts = link.requests.len();
    for _ in 0..3 {
        link.sender.now.instant += Duration::from_secs(60);
        link.begin();
        for request in std::mem::take(&mut link.in_flight) {
            link.end(request, false);
        }
    }
    assert!(
        link.requests[first_attempts..]
            .iter()
            .any(|request| request.1 == receivers[64])
    );
}

async fn messaging() -> (Arc<Messaging>, Store) {
    messaging_with(Arc::new(Alone::default())).await
}

async fn messaging_with(agreement: Arc<dyn Agreement>) -> (Arc<Messaging>, Store) {
    let config = AppConfig::new("test");
    let shared = Shared::new(&System::new("test"), &config, PROFILE, agreement);
    let policy_of = |kind| work_of(kind).policy();
    let messaging = Messaging::new(&shared, &config.settings, Default::default(), policy_of);
    let store = Store::open(SimulatedDisk::seeded(1).storage()).await;
    (messaging, store.unwrap())
}

#[tokio::test]
async fn trial_that_starts_before_the_worker_of_its_range_is_not_a_crash() {
    let (messaging, store) = messaging().await;
    let early = messaging.range(Range(0), &store).holds.clone();
    early.load().await.unwrap();
    let trial = early
        .admit(|| Subject::recovery("probes/a"), Suspicion::Interrupted)
        .await;
    assert!(trial.is_ok());

    let state = messaging.range(Range(0), &store);
    state.holds.load().await.unwrap();
    assert_eq!(state.holds.read(|holds| holds.stored.suspects.len()), 1);
    assert_eq!(state.holds.read(|holds| holds.suspects().count()), 0);
}

#[tokio::test]
async fn identical_work_shares_a_trial_only_once_it_is_durable() {
    let (messaging, store) = messaging().await;
    let holds = messaging.range(Range(0), &store).holds.clone();
    holds.load().await.unwrap();
    let journal = store.journal(Range(0).journal(StoredHolds::NAME));

    let admit = async || {
        let subject = || Subject::recovery("probes/a");
        let trial = holds.admit(subject, Suspicion::Interrupted).await;
        assert_eq!(journal.last_sequence(), 1, "a crash would not be counted");
        trial
    };
    let (first, second) = tokio::join!(admit(), admit());
    assert!(first.is_ok() && second.is_ok());
}

#[tokio::test]
async fn suspect_does_not_share_a_trial_whose_record_cannot_be_written() {
    let (messaging, store) = messaging().await;
    let holds = messaging.range(Range(0), &store).holds.clone();
    holds.load().await.unwrap();
    store.close().await.unwrap();

    let admit = || holds.admit(|| Subject::recovery("probes/a"), Suspicion::Crashed);
    let (first, second) = tokio::join!(admit(), admit());
    assert!(first.is_err() && second.is_err());
}

#[tokio::test(start_paused = true)]
async fn excused_activity_does_not_run_beside_the_last_trial_of_another() {
    let excused = Subject::delivery("activity/export", 1);
    let last = Subject::delivery("activity/export", 2);
    for (first, second) in [(&excused, &last), (&last, &excused)] {
        let (messaging, store) = messaging().await;
        let holds = messaging.range(Range(0), &store).holds.clone();
        holds.load().await.unwrap();

        let mut crashed = Suspect::after(&last, None, 0);
        while !crashed.is_last_chance() {
            crashed = Suspect::after(&last, Some(&crashed), 0);
        }
        let long_run = Suspect::after(&excused, None, 0).excuse().unwrap();
        holds.change(|state| state.stored.suspects = vec![crashed, long_run]);

        let admit = async |subject: &Subject| {
            let admitting = holds.admit(|| subject.clone(), Suspicion::Interrupted);
            admitting.await
        };
        let running = admit(first).await;
        assert!(running.is_ok());
        tokio::time::sleep(Duration::from_secs(3600)).await;
        assert!(admit(second).await.is_err());
    }
}

/// Grants each turn after one yield, and counts the leases that are not yet released.
#[derive(Default)]
struct CountedTurns {
    leased: AtomicUsize,
}

impl Agreement for CountedTurns {
    fn owner(&self, range: Range) -> String {
        Alone::default().owner(range)
    }

    fn upgrade_formats<'a>(
        &'a self,
        shared: &'a Shared,
        ignored: &'a [&str],
    ) -> BoxFuture<'a, Result<Option<String>, Failure>> {
        Box::pin(async { Alone::default().upgrade_formats(shared, ignored).await })
    }

    fn take_turn(&self) -> BoxFuture<'_, Result<Option<Token>, String>> {
        Box::pin(async {
            self.leased.fetch_add(1, Ordering::Relaxed);
            tokio::task::yield_now().await;
            Ok(Some(Token(1)))
        })
    }

    fn end_turn(&self, _: Token) -> BoxFuture<'_, ()> {
        self.leased.fetch_sub(1, Ordering::Relaxed);
        Box::pin(async {})
    }
}

#[tokio::test]
async fn suspect_that_does_not_start_releases_the_turn_of_the_cluster() {
    let turns = Arc::new(CountedTurns::default());
    let (messaging, store) = messaging_with(turns.clone()).await;
    let holds = messaging.range(Range(0), &store).holds.clone();
    holds.load().await.unwrap();

    let subject = Subject::recovery("probes/a");
    let mut admitting = pin!(holds.admit(|| subject.clone(), Suspicion::Crashed));
    assert!(futures_util::poll!(&mut admitting).is_pending());
    assert_eq!(turns.leased.load(Ordering::Relaxed), 1);

    let newer = Suspect::after(&subject, None, 0);
    holds.change(|state| state.stored.suspects.push(newer));
    assert!(admitting.await.is_err());
    assert_eq!(turns.leased.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn purge_needs_the_workers_of_all_ranges_of_its_store() {
    let (messaging, store) = messaging().await;
    let start = |range| Worker::new(messaging.range(range, &store));
    let purge = || messaging.purge(&store, Ranges::All, Duration::ZERO);

    let _first = start(Range(0));
    let error = purge().await.unwrap_err().to_string();
    assert!(error.contains("is not running"), "{error}");

    let _others: Vec<_> = Range::all().skip(1).map(start).collect();
    purge().await.unwrap();
}

#[tokio::test]
async fn purge_does_not_copy_a_timer_that_was_just_cancelled() {
    let (messaging, store) = messaging().await;
    // The worker does not run, like one that is busy.
    let worker = Worker::new(messaging.range(Range(0), &store));
    let timers = &worker.0.timers;
    let journal = &worker.0.timers.journal;
    let set = TimerSet {
        entity: "t/1".into(),
        name: "n".into(),
        command: Default::default(),
        ..TimerSet::default()
    };
    let queued = [set.queued("", 0)];
    append(journal, QUEUED, &queued).await.unwrap();
    timers.catch_up().await.unwrap();
    let TimerSet { entity, name, .. } = set;
    let ended = [TimerEnded { entity, name }.encode()];
    append(journal, TimerEnded::NAME, &ended).await.unwrap();

    let purging = messaging.purge(&store, Ranges::One(Range(0)), Duration::ZERO);
    purging.await.unwrap_err();
    timers.with(|queue, _| {
        assert_eq!(queue.purge_to, 2);
        assert!(queue.records.to_carry_past(2).is_empty());
    });
}
