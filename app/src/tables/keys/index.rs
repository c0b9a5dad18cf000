//! [`KeyIndex`]: finds the older idempotency keys of a range, which are not in its table.
//!
//! The *table* is [`Keys`], which has the newest keys in memory. The *worker* is the background
//! task of the range that indexes and expires keys.
//!
//! The digests of each 256 consecutive keys become a [`Block`] in the journal `key-digests`. A
//! [`Filter`] follows that journal from the first lookup on, so a new key needs no read.
//!
//! - Blocks are derived data. Stored keys can lack their blocks, and blocks can outlast their keys.
//! - A key leaves the table only after its block is durable, and a lookup tries the table first.
//! - The blocks have no gap, except for keys that the journal no longer has.
//! - An unreadable block is computed from its keys whenever it is needed, until the worker has
//!   rewritten the blocks.
//! - An unreadable key has no known digest. It stays in the table, and refuses the calls that may be
//!   its repetitions.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};

use tokio::sync::OnceCell;
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::{AppendError, Expected, NewEvent, shortcuts};
use treewarden_runtime::Failure;

use super::Keys;
use super::filter::Filter;
use crate::base::Range;
use crate::protocol::{BLOCK_KEYS, Block, Record, Replied, digest, names_in, short};
use crate::tables::maintenance::delete_to;
use crate::tables::{Followed, is_outage};

/// The most blocks in one append.
const APPENDED_MAX: usize = 32;
/// The most keys that are copied at a time.
const COPIED_MAX: u64 = 64;

/// The sequence numbers of the newest block and of its last key, which locate all other blocks.
#[derive(Clone, Copy, Default)]
struct End {
    block: u64,
    last_key: u64,
}

pub(crate) struct KeyIndex {
    keys: Arc<Followed<Keys>>,
    blocks: Arc<Followed<Filter>>,
    opened: OnceCell<()>,
    end: Mutex<End>,
    /// It is held while blocks are written or deleted.
    writing: tokio::sync::Mutex<()>,
    has_unreadable_block: AtomicBool,
    /// The last block of the last rewrite, which the filter must have.
    rewritten: AtomicU64,
}

impl KeyIndex {
    pub(crate) fn new(range: Range, keys: &Arc<Followed<Keys>>) -> Self {
        let journal = keys.journal.store().journal(range.journal(Block::NAME));
        Self {
            keys: keys.clone(),
            blocks: Followed::new(journal, Filter::default()),
            opened: OnceCell::new(),
            end: Mutex::default(),
            writing: Default::default(),
            has_unreadable_block: false.into(),
            rewritten: 0.into(),
        }
    }

    /// Lets the table start after the last block. It must succeed before the table reads anything.
    pub(crate) async fn open(&self) -> Result<(), Failure> {
        self.opened
            .get_or_try_init(|| Box::pin(self.skip_indexed()))
            .await
            .copied()
    }

    /// Makes the table skip the keys whose digests are stored in blocks. If the blocks do not match
    /// the keys, it deletes all blocks, and the worker rebuilds them.
    async fn skip_indexed(&self) -> Result<(), Failure> {
        let journal = &self.blocks.journal;
        let first = self.keys.journal.first_sequence();
        let (id, block) = match self.newest().await {
            Ok(Some((id, block))) if block.last >= first => (id, block),
            // There is no block, or all indexed keys have expired, so the table reads every key.
            Ok(_) => return Ok(()),
            // An outage does not mean that the blocks are damaged, so they stay.
            Err(error) if is_outage(&error) => {
                return Err(error);
            }
            Err(error) => return self.discard(&error.to_string()).await,
        };

        // A repair of the store can have removed events from either journal. There must be enough
        // blocks for the `count` indexed keys, and the last digest must be that of the last of
        // them.
        let count = block.last + 1 - first;
        let matches_keys = count <= (id + 1 - journal.first_sequence()) * BLOCK_KEYS
            && block.last <= self.keys.journal.last_sequence()
            && match self.keys.record::<Replied>(block.last).await {
                Ok(key) => key.is_some_and(|replied| {
                    block.digests().last() == Some(&short(&digest([replied.entity, replied.key])))
                }),
                Err(error) if is_outage(&error) => return Err(error),
                // Only the block knows the digest of an unreadable key.
                Err(_) => true,
            };
        if !matches_keys {
            return self.discard("they do not match the keys").await;
        }

        self.keys
            .skip_to(block.last, |keys| keys.start_after(block.last, count));
        Ok(())
    }

    /// Deletes all blocks before the table has read anything. The worker then creates them again.
    async fn discard(&self, cause: &str) -> Result<(), Failure> {
        let journal = &self.blocks.journal;
        tracing::warn!(
            target: "treewarden::app",
            ?journal, cause, "rebuilding the digests of the idempotency keys"
        );
        journal.delete_to(journal.last_sequence()).await?;
        Ok(())
    }

    /// Deletes the blocks that an interrupted expiry has left behind. If the range has keys, the
    /// next expiry does that.
    pub(crate) async fn purge(&self) -> Result<(), Failure> {
        let blocks = &self.blocks.journal;
        let keys = &self.keys.journal;
        let last = blocks.last_sequence();
        if blocks.first_sequence() <= last && keys.first_sequence() > keys.last_sequence() {
            blocks.delete_to(last).await?;
        }
        Ok(())
    }

    async fn newest(&self) -> Result<Option<(u64, Block)>, Failure> {
        let id = self.blocks.journal.last_sequence();
        let block = self.block(id).await?;
        if let Some(block) = &block {
            *self.end.locked() = End {
                block: id,
                last_key: block.last,
            };
        }
        Ok(block.map(|block| (id, block)))
    }

    /// Reads or rebuilds a block. Returns `None` if it has expired.
    async fn block(&self, id: u64) -> Result<Option<Block>, Failure> {
        let end = *self.end.locked();
        match self.blocks.record(id).await {
            Err(error) if !is_outage(&error) && id <= end.block => {
                tracing::warn!(target: "treewarden::app", %error, "rebuilding a block of digests from the idempotency keys");
                self.has_unreadable_block.store(true, Relaxed);
                self.rebuild(end.last_key.saturating_sub((end.block - id) * BLOCK_KEYS))
                    .await
                    .map(Some)
            }
            read => read,
        }
    }

    /// Computes the block that ends at the key `last`, without the keys that have expired.
    async fn rebuild(&self, last: u64) -> Result<Block, Failure> {
        let journal = &self.keys.journal;
        let mut digests = Vec::new();
        let first = (last + 1)
            .saturating_sub(BLOCK_KEYS)
            .max(journal.first_sequence());
        if first <= last {
            let mut replay = journal.replay(first..=last);
            while let Some(events) = replay.next().await? {
                for event in events.iter() {
                    let Replied { entity, key, .. } = Replied::of_event(&event)
                        .map_err(|cause| self.keys.unreadable(event.sequence, &cause))?;
                    digests.extend(short(&digest([entity, key])));
                }
            }
        }
        Ok(Block {
            last,
            digests: digests.into(),
        })
    }

    /// Returns the newest record of a key that the table has read.
    pub(crate) async fn find(&self, entity: &str, key: &str) -> Result<Option<Replied>, Failure> {
        loop {
            let starts = || {
                (
                    self.keys.journal.first_sequence(),
                    self.blocks.journal.first_sequence(),
                )
            };
            let before = starts();
            let (sequence, damaged) = self
                .keys
                .with(|keys, _| (keys.find(entity, key), keys.damaged.clone()));
            let mut found = match sequence {
                Some(sequence) => self.keys.record(sequence).await?,
                None => self.find_indexed(entity, key).await?,
            };
            for sequence in damaged {
                if found.is_none() {
                    found = Box::pin(self.read_damaged(sequence, entity, key)).await?;
                }
            }
            // A repair moves keys and blocks, and a lookup can miss both copies.
            if found.is_some() || before == starts() {
                return Ok(found);
            }
        }
    }

    /// Reads a record that was unreadable, and fails if it still is and may have these names. Damage
    /// can have changed one of them, but hardly both and not the bytes between them.
    async fn read_damaged(
        &self,
        sequence: u64,
        entity: &str,
        key: &str,
    ) -> Result<Option<Replied>, Failure> {
        let error = match self.keys.record::<Replied>(sequence).await {
            Ok(record) => {
                return Ok(record.filter(|replied| replied.entity == entity && replied.key == key));
            }
            Err(error) => error,
        };
        let payload = self.keys.journal.unverified_payload(sequence).await?;
        match payload.as_deref().and_then(names_in) {
            Some(names) if names.0 != entity && names.1 != key => Ok(None),
            _ => Err(error),
        }
    }

    async fn find_indexed(&self, entity: &str, key: &str) -> Result<Option<Replied>, Failure> {
        let Some(last) = self.keys.with(|keys, _| keys.last_indexed()) else {
            return Ok(None);
        };
        if self
            .blocks
            .with(|filter, read| filter.last < last || read < self.rewritten.load(Relaxed))
        {
            Box::pin(self.load()).await?;
        }
        let wanted = short(&digest([entity, key]));
        for id in self
            .blocks
            .with(|filter, _| filter.candidates(&wanted))
            .into_iter()
            .rev()
        {
            if let Some(replied) = Box::pin(self.find_in(id, wanted, entity, key)).await? {
                return Ok(Some(replied));
            }
        }

        if shortcuts::are_verified() {
            Box::pin(self.verify_absence(last, entity, key)).await;
        }
        Ok(None)
    }

    /// Checks that no readable record up to `last` has a key that the filter has not found.
    async fn verify_absence(&self, last: u64, entity: &str, key: &str) {
        let journal = &self.keys.journal;
        let mut replay = journal.replay(journal.first_sequence()..=last);
        while let Ok(Some(events)) = replay.next().await {
            for event in events.iter() {
                if names_in(event.payload) == Some((entity, key)) {
                    shortcuts::report_missed(format_args!("the key {key:?} of {entity}"));
                }
            }
        }
    }

    async fn load(&self) -> Result<(), Failure> {
        loop {
            let first = self.blocks.journal.first_sequence();
            match self.blocks.catch_up().await {
                // An expiry has overtaken the replay.
                Err(_) if self.blocks.journal.first_sequence() > first => {}
                Err(error) if !is_outage(&error) => {
                    let next = self.blocks.with(|_, read| read + 1).max(first);
                    // Another lookup can have loaded the rest in the meantime.
                    if next <= self.blocks.journal.last_sequence()
                        && let Some(block) = self.block(next).await?
                    {
                        self.blocks
                            .substitute(next, |filter| filter.add(next, &block))
                            .await;
                    }
                }
                loaded => return loaded,
            }
        }
    }

    async fn find_in(
        &self,
        id: u64,
        wanted: [u8; 8],
        entity: &str,
        key: &str,
    ) -> Result<Option<Replied>, Failure> {
        let Some(block) = self.block(id).await? else {
            return Ok(None);
        };
        for (sequence, digest) in (0..=block.last).rev().zip(block.digests().iter().rev()) {
            if *digest == wanted
                && let Some(replied) = self.keys.record::<Replied>(sequence).await?
                && (&*replied.entity, &*replied.key) == (entity, key)
            {
                return Ok(Some(replied));
            }
        }
        Ok(None)
    }

    /// Prepares a worker, which alone indexes and expires keys.
    pub(crate) async fn start(&self) -> Result<(), Failure> {
        self.open().await?;
        // An earlier worker may have been dropped while it wrote a block.
        self.keys.settle().await?;
        if let Some((_, block)) = self.newest().await? {
            self.keys.with(|keys, _| keys.flush(block.last));
        }
        Ok(())
    }

    /// Moves all whole blocks out of the table. Returns the sequence number of the key that will
    /// complete the next block, at which to do it again.
    pub(crate) async fn flush(&self) -> Result<u64, Failure> {
        // `rewrite` takes the lock itself. Its failure is only logged, because lookups can still
        // compute the block from its keys, and then request another rewrite.
        if self.has_unreadable_block.swap(false, Relaxed)
            && let Err(error) = Box::pin(self.rewrite()).await
        {
            tracing::warn!(target: "treewarden::app", %error, "failed to rewrite the digests of the idempotency keys");
        }

        let _writing = self.writing.lock().await;
        loop {
            let (blocks, next) = self.keys.with(|keys, read| {
                let missing = BLOCK_KEYS - keys.records.len() as u64 % BLOCK_KEYS;
                let blocks: Vec<_> = keys.blocks().take(APPENDED_MAX).collect();
                (blocks, read + missing)
            });
            let Some(last) = blocks.last().map(|block| block.last) else {
                return Ok(next);
            };

            // Keys leave the table only once their block is durable, so on a full disk they stay.
            let records: Vec<_> = blocks.iter().map(Block::encode).collect();
            let events: Vec<_> = records
                .iter()
                .map(|record| NewEvent::new(Block::NAME, 1, record))
                .collect();
            match self.blocks.journal.append(Expected::Any, &events).await {
                Ok(appended) => {
                    *self.end.locked() = End {
                        block: appended.sequence,
                        last_key: last,
                    };
                    self.keys.with(|keys, _| keys.flush(last));
                }
                Err(AppendError::Full(_)) => return Ok(next),
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Replaces all blocks with copies, which rebuilds the unreadable ones.
    pub(crate) async fn rewrite(&self) -> Result<(), Failure> {
        self.open().await?;
        let _writing = self.writing.lock().await;
        let journal = &self.blocks.journal;

        // A dropped worker may have left a block in the store's queue. The empty transaction waits
        // for that write.
        journal.store().transaction().commit().await?;

        // Only the blocks with unexpired keys are copied. If either journal is empty, there are
        // none, and any old blocks are just deleted.
        let last = journal.last_sequence();
        let first_key = self.keys.journal.first_sequence();
        let mut blocks = Vec::new();
        if last >= journal.first_sequence() && first_key <= self.keys.journal.last_sequence() {
            // `newest` also updates `end`, which locates all other blocks.
            self.newest().await?;
            let last_key = self.end.locked().last_key;
            let count = (last_key + 1)
                .saturating_sub(first_key)
                .div_ceil(BLOCK_KEYS);
            for id in (last + 1).saturating_sub(count)..=last {
                blocks.extend(self.block(id).await?.map(|block| block.encode()));
            }
        }

        if !blocks.is_empty() {
            // One append, because the blocks must have no gap.
            let events: Vec<_> = blocks
                .iter()
                .map(|block| NewEvent::new(Block::NAME, 1, block))
                .collect();

            // From now on, a lookup first makes the filter read the copies, because the old blocks
            // are about to be deleted.
            self.rewritten.store(last + events.len() as u64, Relaxed);

            // After a failure the old blocks stay, and 0 means that lookups need no copies.
            let appended = journal.append(Expected::Any, &events).await;
            self.end.locked().block = appended
                .inspect_err(|_| self.rewritten.store(0, Relaxed))?
                .sequence;
        }

        // The old blocks are deleted last, so that a crash leaves every key with a block.
        journal.delete_to(last).await?;
        self.has_unreadable_block.store(false, Relaxed);
        Ok(())
    }

    /// Gives up the unreadable keys up to this sequence number. The others are written again.
    pub(crate) async fn discard_keys_to(&self, last: u64) -> Result<(), Failure> {
        self.open().await?;
        let journal = &self.keys.journal;
        for first in (journal.first_sequence()..last).step_by(COPIED_MAX as usize) {
            let keys = first..=last.min(first + COPIED_MAX - 1);
            let mut intact = Vec::new();
            journal
                .replay_past_damage(keys, &mut |piece| {
                    let events = piece.into_iter().flat_map(|events| events.iter());
                    intact.extend(events.map(|event| {
                        journal.append(
                            Expected::Any,
                            &[NewEvent::new(event.name, event.version, event.payload)],
                        )
                    }));
                    true
                })
                .await?;
            try_join_all(intact).await?;
        }
        self.keys.catch_up().await?;
        self.expire(last).await?;
        self.keys.wake();
        Ok(())
    }

    /// Deletes the keys up to this sequence number, and the blocks that have no other keys.
    pub(crate) async fn expire(&self, sequence: u64) -> Result<(), Failure> {
        let _writing = self.writing.lock().await;
        delete_to(&self.keys.journal, sequence).await?;
        // On a full disk they stay in the table too, so that the next block leaves no gap.
        let deleted = self.keys.journal.first_sequence() - 1;
        let indexed = self.keys.with(|keys, _| {
            keys.expire(deleted);
            keys.indexed
        });
        let journal = &self.blocks.journal;
        let expired = journal
            .last_sequence()
            .saturating_sub(indexed.div_ceil(BLOCK_KEYS));
        if expired >= journal.first_sequence() {
            delete_to(journal, expired).await?;
            self.blocks
                .with(|filter, read| filter.expire(expired, read));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use treewarden_persistence::Store;
    use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
    use treewarden_test_support::seeds::Random;

    use super::*;

    async fn open(store: &Store, journal: &str) -> KeyIndex {
        let keys = Followed::new(store.journal(journal), Keys::new(Arc::default()));
        let index = KeyIndex::new(Range(0), &keys);
        index.start().await.unwrap();
        index
    }

    /// Adds records whose keys are the name of the journal and their sequence numbers.
    async fn add(store: &Store, name: &str, count: u64) {
        let journal = store.journal(name);
        let first = journal.last_sequence() + 1;
        let record = |at_ms| {
            let [command, reply, outline] = Default::default();
            Replied {
                entity: name.into(),
                key: format!("{at_ms}"),
                at_ms,
                command,
                reply,
                outline,
                retrier: None,
            }
            .encode()
        };
        let records: Vec<_> = (first..first + count).map(record).collect();
        let events: Vec<_> = records
            .iter()
            .map(|record| NewEvent::new(Replied::NAME, 1, record))
            .collect();
        journal.append(Expected::Any, &events).await.unwrap();
    }

    async fn has(index: &KeyIndex, sequence: u64) -> bool {
        let entity = index.keys.journal.name();
        let key = sequence.to_string();
        index.keys.with(|keys, _| keys.find(entity, &key)).is_some()
            || index.find(entity, &key).await.unwrap().is_some()
    }

    async fn store(seed: u64) -> (SimulatedDisk, Store) {
        let disk = SimulatedDisk::seeded(seed).file_length(16 << 20);
        let store = Store::open(disk.storage()).await.unwrap();
        (disk, store)
    }

    #[tokio::test]
    async fn start_loads_only_the_newest_keys_and_a_new_key_needs_no_read() {
        let (disk, store) = store(0).await;
        add(&store, "$a", 40 * BLOCK_KEYS + 3).await;
        open(&store, "$a").await.flush().await.unwrap();
        let index = KeyIndex::new(
            Range(0),
            &Followed::new(store.journal("$a"), Keys::new(Arc::default())),
        );
        index.open().await.unwrap();
        index.keys.catch_up().await.unwrap();
        assert_eq!(index.keys.with(|keys, _| keys.records.len()), 3);
        assert_eq!(index.blocks.with(|_, read| read), 0);
        assert!(has(&index, 1).await);
        disk.inject(Operation::Read, 0, Fault::Fails);
        for new in 20_000..20_100 {
            assert!(!has(&index, new).await);
        }
        index.find("$a", "5000").await.map(drop).unwrap_err();
    }

    #[tokio::test]
    async fn digests_of_another_history_are_rebuilt() {
        let (_disk, store) = store(0).await;
        for (journal, count) in [("$a", 600), ("$b", 600), ("$c", 300)] {
            add(&store, journal, count).await;
            let index = open(&store, journal).await;
            index.flush().await.unwrap();
            assert!(has(&index, 1).await && has(&index, count).await);
        }
    }

    #[tokio::test]
    async fn unreadable_newest_block_is_rebuilt() {
        let (_disk, store) = store(0).await;
        add(&store, "$a", 600).await;
        let blocks = store.journal(Range(0).journal(Block::NAME));
        let garbage = [NewEvent::new(Block::NAME, 1, b"\xff")];
        blocks.append(Expected::Any, &garbage).await.unwrap();
        let index = open(&store, "$a").await;
        index.flush().await.unwrap();
        assert!(has(&index, 1).await && has(&index, 600).await);
    }

    #[tokio::test]
    async fn unreadable_older_blocks_lose_no_key() {
        let (_disk, store) = store(0).await;
        add(&store, "$a", 4 * BLOCK_KEYS).await;
        let intact = open(&store, "$a").await;
        let mut blocks: Vec<_> = intact
            .keys
            .with(|keys, _| keys.blocks().map(|block| block.encode()).collect());
        blocks[0] = vec![0xff];
        blocks[2] = vec![0xff];
        let events: Vec<_> = blocks
            .iter()
            .map(|block| NewEvent::new(Block::NAME, 1, block))
            .collect();
        intact
            .blocks
            .journal
            .append(Expected::Any, &events)
            .await
            .unwrap();
        intact.keys.journal.delete_to(10).await.unwrap();
        let index = open(&store, "$a").await;
        for key in [2000, 10, 11, 256, 257, 512, 513, 768, 769, 1024] {
            assert_eq!(has(&index, key).await, (11..=1024).contains(&key), "{key}");
        }
    }

    #[tokio::test]
    async fn purge_deletes_the_digests_once_their_keys_are_gone() {
        let (_disk, store) = store(0).await;
        add(&store, "$a", 600).await;
        let index = open(&store, "$a").await;
        index.flush().await.unwrap();
        index.purge().await.unwrap();
        assert!(has(&index, 1).await);
        store.journal("$a").delete_to(600).await.unwrap();
        index.purge().await.unwrap();
        assert!(index.newest().await.unwrap().is_none());
    }

    #[tokio::test]
    async fn old_keys_are_found_across_restarts_rollbacks_and_full_disks() {
        for seed in 0..6 {
            let (disk, store) = store(seed).await;
            let mut random = Random::new(seed);
            let mut index = open(&store, "$a").await;
            let journal = store.journal("$a");
            for _ in 0..30 {
                add(&store, "$a", 1 + random.below(400)).await;
                let last = journal.last_sequence();
                let expired = last
                    .saturating_sub(random.below(1200))
                    .max(journal.first_sequence());
                index.keys.catch_up().await.unwrap();
                match random.below(8) {
                    0 => index = open(&store, "$a").await,
                    1 => {
                        // In data of release 0.1.2, keys have expired without their blocks.
                        journal.delete_to(expired).await.unwrap();
                        index = open(&store, "$a").await;
                    }
                    2 => index.expire(expired).await.unwrap(),
                    3 => {
                        disk.inject(Operation::Append, 0, Fault::IsFull);
                        index.expire(last).await.unwrap();
                    }
                    _ => drop(index.flush().await.unwrap()),
                }
                let first = journal.first_sequence();
                for key in [
                    first - 1,
                    first,
                    last,
                    last + 1,
                    first + random.below(last + 2 - first),
                ] {
                    assert_eq!(
                        has(&index, key).await,
                        (first..=last).contains(&key),
                        "seed {seed}, key {key}"
                    );
                }
                let total = index
                    .keys
                    .with(|keys, _| keys.total.load(Ordering::Relaxed));
                assert_eq!(total as u64, last + 1 - first);
            }
            index.expire(journal.last_sequence()).await.unwrap();
            assert!(index.newest().await.unwrap().is_none());
        }
    }
}
