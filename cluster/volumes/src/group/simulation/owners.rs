//! All faults at once. The simulated cluster of `sharding` assigns the ranges, and its nodes keep
//! real stores on these replicas.
//!
//! Owners crash, drain, pause past their sessions and lose messages. At the same time, replicas
//! lose power, disks and links, and calls time out in the middle of store operations. The cluster
//! runs on the thread of the stores, so only one node calls at a time.

use std::sync::mpsc::{Receiver, Sender, channel};

use treewarden_base::lease::Token;
use treewarden_persistence::storage::{StorageError, StorageErrorKind};
use treewarden_persistence::{Expected, NewEvent, OpenError, ReadError, Store};
use treewarden_sharding::simulation::{self as cluster, Entities};

use super::stores::{Question, ask_any, storage};
use super::*;

const SEEDS: u64 = 4;
/// The number of ranges that have an entity.
const RANGES: u16 = 8;
/// How long a call waits for a majority.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// An active entity.
struct Awake {
    store: Store,
    token: u64,
    /// The sequence number of its last event.
    sequence: u64,
    /// Whether its process is alive. A crashed process sends no more calls.
    is_alive: Arc<AtomicBool>,
}

#[derive(Default)]
struct Books {
    /// The events that were acknowledged as durable, by sequence number.
    told: BTreeMap<u64, Vec<u8>>,
    /// The highest token with which the store was opened.
    opened_by: u64,
}

/// Counters that show that a run has exercised the faults.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    told: u64,
    take_overs: u64,
    stale: u64,
    unanswered: u64,
}

struct Accounts {
    random: Random,
    questions: Sender<Question>,
    awake: BTreeMap<(usize, u16), Awake>,
    books: BTreeMap<u16, Books>,
    counts: Counts,
}

impl Accounts {
    /// Opens the store of a range, and reads its events as an entity does. Returns `None` if the
    /// storage is fenced or has failed.
    fn wake(&mut self, range: u16, token: u64) -> Option<Awake> {
        let is_alive = Arc::new(AtomicBool::new(true));
        let storage = storage(&self.questions, &range.to_string(), is_alive.clone());
        let options = StoreOptions::new().inline().token(Token(token));
        let store = match options.open_blocking(storage) {
            Ok(store) => store,
            Err(OpenError::Fenced { .. } | OpenError::Storage(_)) => return None,
            Err(error) => panic!("range {range}: {error}"),
        };

        // The store has accepted the token, so no later owner may have opened it before.
        let books = self.books.entry(range).or_default();
        assert!(token >= books.opened_by, "a stale owner has opened {range}");
        self.counts.take_overs += u64::from(token > books.opened_by && !books.told.is_empty());
        books.opened_by = token;

        let mut replay = store.journal("account").replay(..);
        let mut stored = BTreeMap::new();
        loop {
            let events = match replay.next_blocking() {
                Ok(Some(events)) => events,
                Ok(None) => break,
                Err(ReadError::Storage(_)) => return None,
                Err(error) => panic!("range {range}: {error}"),
            };
            stored.extend(
                events
                    .iter()
                    .map(|one| (one.sequence, one.payload.to_vec())),
            );
        }

        // Every acknowledged event must be stored. There may be more, because an append that timed
        // out can still have been committed.
        for (sequence, event) in &books.told {
            assert_eq!(stored.get(sequence), Some(event), "{range}: {sequence}");
        }
        // Each event starts with the big-endian token of its writer, so the bytes sort like the
        // tokens. A token that falls would show a write by a stale owner.
        let tokens = stored.values().map(|event| &event[..8]);
        assert!(tokens.is_sorted(), "the events of {range} are not one line");

        Some(Awake {
            store,
            token,
            sequence: stored.len() as u64,
            is_alive,
        })
    }
}

impl Entities for Accounts {
    /// Sometimes appends an event as the owner of `range`. `node` believes that it owns the range
    /// with the fencing token `token`, but a later owner may have opened the store since.
    fn work(&mut self, node: usize, range: u16, token: u64) {
        // A stale owner always tries to write, because those are the writes that must be fenced.
        let is_stale = self
            .books
            .get(&range)
            .is_some_and(|of| token < of.opened_by);
        if range >= RANGES || !(is_stale || self.random.one_in(20)) {
            return;
        }
        self.counts.stale += u64::from(is_stale);

        // A store that was opened with another token belongs to an earlier ownership of this node.
        let awake = self.awake.remove(&(node, range));
        let awake = awake.filter(|awake| awake.token == token);
        let Some(mut awake) = awake.or_else(|| self.wake(range, token)) else {
            return;
        };

        let payload = [token, self.random.next_u64()]
            .map(u64::to_be_bytes)
            .concat();
        let event = [NewEvent::new("paid", 1, &payload)];
        let journal = awake.store.journal("account");
        if journal
            .append(Expected::At(awake.sequence), &event)
            .wait()
            .is_err()
        {
            // The event may have been committed. Dropping `awake` makes the next attempt open the
            // store again, and read its true sequence number.
            self.counts.unanswered += u64::from(!is_stale);
            return;
        }

        assert!(!is_stale, "a stale owner of {range} has written");
        awake.sequence += 1;
        let told = &mut self.books.entry(range).or_default().told;
        assert_eq!(told.insert(awake.sequence, payload), None, "{range}");
        self.counts.told += 1;
        self.awake.insert((node, range), awake);
    }

    fn close(&mut self, node: usize, range: u16) {
        self.awake.remove(&(node, range));
    }

    fn crash(&mut self, node: usize) {
        for (_, awake) in self.awake.extract_if(.., |at, _| at.0 == node) {
            awake.is_alive.store(false, Ordering::Relaxed);
        }
    }
}

/// Runs the cluster, and finally reads all events once more.
fn live(seed: u64, questions: Sender<Question>) -> Counts {
    let mut accounts = Accounts {
        random: Random::new(seed),
        questions,
        awake: BTreeMap::new(),
        books: BTreeMap::new(),
        counts: Counts::default(),
    };
    cluster::run(seed, &mut accounts);
    let counts = accounts.counts;
    for range in 0..RANGES {
        let is_read = (0..100).any(|_| accounts.wake(range, u64::MAX / 2).is_some());
        assert!(is_read, "range {range} can't be read any more");
    }
    counts
}

/// Serves calls until the thread has exited. A call that times out may still take effect.
async fn serve(world: World, questions: Receiver<Question>) {
    while let Ok((call, answer)) = questions.recv() {
        let patience = {
            let random = &mut world.lock().random;
            if random.one_in(40) {
                random.duration_below(Duration::from_millis(20))
            } else {
                CALL_TIMEOUT
            }
        };
        let served = SimRuntime::timeout(patience, ask_any(&world, call)).await;
        let given_up = |_| Err(StorageError::new(StorageErrorKind::Failed, "call"));
        answer.send(served.unwrap_or_else(given_up)).unwrap();
    }
}

fn run(seed: u64, prints: bool) -> Counts {
    let (questions, asked) = channel();
    let cluster = std::thread::spawn(move || live(seed, questions));
    run_seeded(seed, async move {
        let world = World::begin(seed, prints).await;
        let troubled = world.clone();
        SimRuntime::spawn(async move {
            loop {
                troubled.trouble().await;
                SimRuntime::sleep(Duration::from_secs(5)).await;
            }
        });
        serve(world, asked).await;
    });
    cluster.join().unwrap()
}

#[test]
fn no_event_is_lost_or_stale_while_owners_and_replicas_fail() {
    if let Some(seed) = number("TREEWARDEN_SEED") {
        println!("{:?}", run(seed, true));
        return;
    }
    let seeds = treewarden_test_support::seeds::seeds(SEEDS);
    let all = seeds.map(|seed| {
        println!("seed {seed}");
        run(seed, false)
    });
    let all: Vec<Counts> = all.collect();
    let counted: [fn(&Counts) -> u64; 4] = [
        |counts| counts.told,
        |counts| counts.take_overs,
        |counts| counts.stale,
        |counts| counts.unanswered,
    ];
    let has_tried = |count: &fn(&Counts) -> u64| all.iter().any(|run| count(run) > 0);
    assert!(counted.iter().all(has_tried), "{all:?}");
    println!("{all:?}");
}
