//! One model for every engine: random writes, compared through replays, scans, followers and
//! backups.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use treewarden_persistence::backup::service::RestoreSource;
use treewarden_persistence::follow::{Batch, Cursor, DELETED, Follow};
use treewarden_persistence::storage::Storage;
use treewarden_persistence::{
    AppendError, Appending, Expected, IndexCache, NewEvent, ReadError, Scan, Store, StoreOptions,
    Transaction,
};
use treewarden_test_support::seeds::Random;
use treewarden_test_support::{soon, temp_dir};

use super::memory::Database;

/// The names with `/s` hold states. Followers select `a/`.
const NAMES: [&str; 8] = [
    "$own/e", "a/e", "a/e\0", "a/eä'\\", "a/s1", "a/s2", "b/e", "b/s",
];

type Values = BTreeMap<u64, Vec<u8>>;
type Change = (String, u64, Vec<u8>);

#[derive(Clone, Debug, Default, PartialEq)]
struct Journal {
    last: u64,
    deleted: u64,
    events: Values,
    snapshots: Values,
}

#[derive(Clone)]
pub(super) struct Model {
    journals: BTreeMap<&'static str, Journal>,
    /// What the named follower has yet to read after its cursor.
    changes: VecDeque<Change>,
    cursor: Cursor,
}

fn follow() -> Follow {
    Follow::journals("a/")
        .with_states()
        .with_deletions()
        .without_deleted()
}

fn changes_of(batch: &Batch) -> impl Iterator<Item = Change> {
    batch.iter().map(|(journal, event)| {
        let payload = if event.name == DELETED {
            DELETED.as_bytes()
        } else {
            event.payload
        };
        (journal.to_string(), event.sequence, payload.to_vec())
    })
}

fn payload(random: &mut Random) -> Vec<u8> {
    vec![random.below(256) as u8; [0, 3, 40, 2500][random.below(4) as usize]]
}

fn event(payload: &[u8]) -> NewEvent<'_> {
    NewEvent::new("noted", u32::MAX, payload)
}

impl Model {
    pub(super) async fn new(store: &Store) -> Self {
        let mut model = Self {
            journals: BTreeMap::new(),
            changes: VecDeque::new(),
            cursor: Cursor::start(),
        };
        model.catch_up(store).await;
        model
    }

    /// Queues one random transaction.
    fn write(&mut self, store: &Store, random: &mut Random) -> Appending {
        let name = NAMES[random.below(8) as usize];
        let (handle, journal) = (store.journal(name), self.journals.entry(name).or_default());
        let (has_events, sequence) = (
            journal.last > 0 && !name.contains("/s"),
            1 + random.below(journal.last.max(1)),
        );
        match random.below(8) {
            0 | 1 if has_events => {
                let payload = payload(random);
                journal.snapshots.insert(sequence, payload.clone());
                if journal.snapshots.len() > 2 {
                    journal.snapshots.pop_first();
                }
                handle.save_snapshot(sequence, event(&payload))
            }
            2 if has_events => {
                journal.deleted = journal.deleted.max(sequence);
                journal.events.retain(|at, _| *at > sequence);
                handle.delete_to(sequence)
            }
            _ => {
                let expected = Expected::At(journal.last);
                let mut all = self.add(store, store.transaction(), (name, expected), random);
                for _ in 0..random.below(3) {
                    all = self.add(
                        store,
                        all,
                        (NAMES[random.below(8) as usize], Expected::Any),
                        random,
                    );
                }
                all.commit()
            }
        }
    }

    fn add(
        &mut self,
        store: &Store,
        all: Transaction,
        (name, expected): (&'static str, Expected),
        random: &mut Random,
    ) -> Transaction {
        let (handle, journal) = (store.journal(name), self.journals.entry(name).or_default());
        let mut next = |payload: &[u8]| {
            journal.last += 1;
            if name.starts_with("a/") {
                self.changes
                    .push_back((name.into(), journal.last, payload.into()));
            }
            (journal.last, payload.to_vec())
        };
        let payloads = Vec::from_iter((0..=random.below(3)).map(|_| payload(random)));
        if random.below(12) == 0 {
            next(DELETED.as_bytes());
            *journal = Journal::default();
            all.delete(&handle, expected)
        } else if name.contains("/s") {
            journal.snapshots = [next(&payloads[0])].into();
            all.put(&handle, expected, event(&payloads[0]))
        } else {
            journal.events.extend(payloads.iter().map(|it| next(it)));
            all.append(
                &handle,
                expected,
                &Vec::from_iter(payloads.iter().map(|it| event(it))),
            )
        }
    }

    /// Writes without waiting in between, so that transactions share commits.
    pub(super) async fn write_many(&mut self, store: &Store, random: &mut Random, count: u64) {
        let writes = Vec::from_iter((0..count).map(|_| self.write(store, random)));
        let conflicting = store
            .transaction()
            .delete(&store.journal("a/e"), Expected::Any);
        let conflicting = conflicting.put(&store.journal("b/s"), Expected::At(1 << 40), event(b""));
        assert!(matches!(
            conflicting.commit().await,
            Err(AppendError::Conflict { .. })
        ));
        for write in writes {
            write.await.unwrap();
        }
    }

    /// After an error, the model is unchanged, and the result has the model with the write.
    pub(super) async fn try_write(
        &mut self,
        store: &Store,
        random: &mut Random,
    ) -> Result<(), (AppendError, Box<Self>)> {
        let mut changed = self.clone();
        match changed.write(store, random).await {
            Ok(_) => *self = changed,
            Err(error) => return Err((error, changed.into())),
        }
        Ok(())
    }

    pub(super) async fn catch_up(&mut self, store: &Store) {
        let mut follower = follow()
            .named("model")
            .open(store, self.cursor.clone())
            .unwrap();
        let mut ends = 0;
        // The second page at the end moves the bookmark.
        while ends < 2 {
            let batch = follower.page().await.unwrap();
            for change in changes_of(&batch) {
                assert_eq!(Some(change), self.changes.pop_front());
            }
            self.cursor = batch.cursor().clone();
            ends += usize::from(batch.is_last());
        }
        assert_eq!(self.changes.len(), 0);
    }

    pub(super) async fn purge(&mut self, store: &Store) {
        let following = async {
            loop {
                self.catch_up(store).await;
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::select! {
            purged = soon(store.purge(Duration::MAX)) => purged.unwrap(),
            () = following => {}
        }
    }

    pub(super) async fn check(&self, store: &Store) {
        for (name, expected) in &self.journals {
            assert_eq!(&read(store, name).await, expected, "{name:?}");
        }
        let written = self
            .journals
            .iter()
            .filter(|(name, it)| it.last > 0 && name.starts_with("a/"));
        let states = store
            .scan_states(Scan::prefix("a/", 3).after("a/e"))
            .await
            .unwrap();
        let states = states
            .iter()
            .map(|(name, state)| (&**name, state.as_ref().map(|it| &it.payload)));
        let expected = written
            .clone()
            .map(|(name, it)| (*name, it.snapshots.values().last()));
        assert!(states.eq(expected.filter(|it| it.0 > "a/e").take(3)));
        let names = store.scan(Scan::prefix("a/", 4).backward()).await.unwrap();
        assert!(
            names
                .iter()
                .map(|it| &**it)
                .eq(written.rev().map(|it| *it.0).take(4))
        );
    }

    async fn check_new_follower(&self, store: &Store) {
        let (mut follower, mut found) =
            (follow().open(store, Cursor::start()).unwrap(), Vec::new());
        while !follower.cursor().is_past_existing() {
            found.extend(changes_of(&follower.page().await.unwrap()));
        }
        found.sort_by(|a, b| a.0.cmp(&b.0));
        let followed = self
            .journals
            .iter()
            .filter(|(name, _)| name.starts_with("a/"));
        let expected = followed.flat_map(|(name, it)| {
            let values = if name.contains("/s") {
                &it.snapshots
            } else {
                &it.events
            };
            values
                .iter()
                .map(|(at, payload)| (name.to_string(), *at, payload.clone()))
        });
        assert_eq!(found, Vec::from_iter(expected));
    }

    /// Returns the number of events, states and snapshots.
    pub(super) fn values(&self) -> usize {
        self.journals
            .values()
            .map(|it| it.events.len() + it.snapshots.len())
            .sum()
    }
}

async fn read(store: &Store, name: &str) -> Journal {
    let handle = store.journal(name);
    let (last, deleted) = (handle.load().await.unwrap(), handle.first_sequence() - 1);
    let (mut found, mut replay) = (
        Journal {
            last,
            deleted,
            ..Journal::default()
        },
        handle.replay(deleted + 1..),
    );
    while let Some(events) = replay.next().await.unwrap() {
        assert!(
            events
                .iter()
                .all(|it| (it.name, it.version) == ("noted", u32::MAX))
        );
        found
            .events
            .extend(events.iter().map(|it| (it.sequence, it.payload.to_vec())));
    }
    if deleted > 0 {
        assert!(matches!(
            handle.replay(deleted..).next().await,
            Err(ReadError::Gone { .. })
        ));
    }
    for up_to in [u64::MAX].into_iter().chain(handle.older_snapshot()) {
        found.snapshots.extend(
            handle
                .snapshot(up_to)
                .await
                .unwrap()
                .map(|it| (it.sequence, it.payload)),
        );
    }
    found
}

/// Runs a random history. A store that can be converted is converted halfway, under load. Returns
/// the number of events, states and snapshots after a final purge.
pub(crate) async fn run(seed: u64, storage: &dyn Fn() -> Box<dyn Storage>) -> usize {
    let options =
        StoreOptions::new().index_cache(IndexCache::new([2 << 10, 1 << 20][seed as usize % 2]));
    let open = async || options.clone().open(storage()).await.unwrap();
    let (mut store, random, dir) = (open().await, &mut Random::new(seed), temp_dir());
    let (mut model, id) = (Model::new(&store).await, (store.id(), store.history()));
    for step in 0..40 {
        let count = random.below(10);
        model.write_many(&store, random, count).await;
        if step == 20 && store.can_convert_to_rows() {
            let writing = async {
                for _ in 0..100 {
                    if let Err((error, _)) = model.try_write(&store, random).await {
                        return assert!(error.is_certain(), "{error}");
                    }
                }
            };
            tokio::join!(store.convert_to_rows(), writing).0.unwrap();
            store = open().await;
            assert!(!store.can_convert_to_rows());
        }
        match random.below(10) {
            0 => {
                store.close().await.unwrap();
                store = open().await;
            }
            1 => model.catch_up(&store).await,
            2 => model.check_new_follower(&store).await,
            3 if step % 2 == 0 => model.purge(&store).await,
            4 => drop(super::backups(&store, dir.path()).take().await.unwrap()),
            5 | 6 => model.check(&store).await,
            _ => {}
        }
    }
    model.purge(&store).await;
    model.check(&store).await;
    assert_eq!((store.id(), store.history()), id);

    super::backups(&store, dir.path()).take().await.unwrap();
    let backup = RestoreSource::new(dir.path()).open("shop").await.unwrap();
    for has_rows in [false, true] {
        let restored = Store::open(Database::default().storage(has_rows))
            .await
            .unwrap();
        backup.restore_into(&restored, |_, _| true).await.unwrap();
        model.check(&restored).await;
    }
    model.values()
}
