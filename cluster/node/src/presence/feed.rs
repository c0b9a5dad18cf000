//! The members of a watched topic and their unread changes, as a sans-I/O state machine.
//!
//! All readers of a topic share one log, so a change costs the directory the same however many
//! readers are behind. A change is dropped when its last reader has read it.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    task::{Poll, Waker},
};

use crate::groups::Address;

/// The number of changes that a reader may leave unread, in addition to one for each member. Beyond
/// that, a snapshot is the cheaper way to catch up.
const UNREAD_MIN: usize = 1024;

/// A member before it is decoded.
#[derive(Debug, PartialEq)]
pub(super) struct Record {
    pub(super) address: Address,
    pub(super) note: String,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Item {
    Snapshot(Vec<Arc<Record>>),
    Joined(Arc<Record>),
    Left(Arc<Record>),
}

pub(super) struct Feed {
    members: BTreeMap<Address, Arc<Record>>,
    log: VecDeque<Logged>,
    /// The position of the first item in the log.
    first: u64,
    readers: usize,
    readers_added: u64,
    /// The readers that have had a snapshot, and therefore read the log.
    followers: usize,
    waiting: BTreeMap<u64, Waker>,
    is_closed: bool,
}

struct Logged {
    item: Item,
    /// The number of readers that have not read it.
    unread: usize,
}

#[derive(Debug)]
pub(super) struct Reader {
    number: u64,
    /// The position of its next item in the log, or `None` before its first snapshot.
    position: Option<u64>,
}

impl Feed {
    pub(super) fn new(members: Vec<Arc<Record>>, is_closed: bool) -> Self {
        let with_address = |record: Arc<Record>| (record.address.clone(), record);
        Self {
            members: members.into_iter().map(with_address).collect(),
            log: VecDeque::new(),
            first: 0,
            readers: 0,
            readers_added: 0,
            followers: 0,
            waiting: BTreeMap::new(),
            is_closed,
        }
    }

    pub(super) fn add_reader(&mut self) -> Reader {
        self.readers += 1;
        self.readers_added += 1;
        Reader {
            number: self.readers_added,
            position: None,
        }
    }

    /// Removes a reader, and returns how many remain.
    pub(super) fn remove_reader(&mut self, reader: &mut Reader) -> usize {
        self.stop_following(reader);
        self.waiting.remove(&reader.number);
        self.readers -= 1;
        self.readers
    }

    /// Takes the current record of some addresses, or `None` for those that are absent.
    pub(super) fn update(&mut self, current: impl Iterator<Item = (Address, Option<Arc<Record>>)>) {
        let end_before = self.end();
        let members_before = self.members.len();

        // Joins come first, so that a key whose value was replaced is never absent.
        let mut left = Vec::new();
        for (address, record) in current {
            match record {
                Some(record) => {
                    if self.members.insert(address, record.clone()).is_none() {
                        self.append(Item::Joined(record));
                    }
                }
                None => left.extend(self.members.remove(&address)),
            }
        }
        for record in left {
            self.append(Item::Left(record));
        }

        // The limit covers the earlier members too, so that the loss of a node fits into the log.
        let unread_max = UNREAD_MIN + members_before.max(self.members.len());
        while self.log.len() > unread_max {
            self.drop_first();
        }
        if self.end() > end_before {
            self.wake_all();
        }
    }

    pub(super) fn close(&mut self) {
        self.is_closed = true;
        self.wake_all();
    }

    /// Returns a reader's next item, or `None` after the node has stopped.
    pub(super) fn poll(&mut self, reader: &mut Reader, waker: &Waker) -> Poll<Option<Item>> {
        let Some(position) = reader.position.filter(|position| *position >= self.first) else {
            self.stop_following(reader);
            self.followers += 1;
            reader.position = Some(self.end());
            let members = self.members.values().cloned().collect();
            return Poll::Ready(Some(Item::Snapshot(members)));
        };

        if let Some(logged) = self.log.get_mut((position - self.first) as usize) {
            let item = logged.item.clone();
            logged.unread -= 1;
            reader.position = Some(position + 1);
            self.drop_read();
            return Poll::Ready(Some(item));
        }

        if self.is_closed {
            return Poll::Ready(None);
        }
        self.waiting.insert(reader.number, waker.clone());
        Poll::Pending
    }

    fn end(&self) -> u64 {
        self.first + self.log.len() as u64
    }

    fn append(&mut self, item: Item) {
        if self.followers > 0 {
            let unread = self.followers;
            self.log.push_back(Logged { item, unread });
        }
    }

    /// Counts the rest of the log as read by this reader.
    fn stop_following(&mut self, reader: &mut Reader) {
        let Some(position) = reader.position.take() else {
            return;
        };
        let read = position.saturating_sub(self.first) as usize;
        for logged in self.log.range_mut(read..) {
            logged.unread -= 1;
        }
        self.followers -= 1;
        self.drop_read();
    }

    fn drop_read(&mut self) {
        while self.log.front().is_some_and(|logged| logged.unread == 0) {
            self.drop_first();
        }
        if self.log.is_empty() {
            self.log.shrink_to_fit();
        }
    }

    fn drop_first(&mut self) {
        self.log.pop_front();
        self.first += 1;
    }

    fn wake_all(&mut self) {
        std::mem::take(&mut self.waiting)
            .into_values()
            .for_each(Waker::wake);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::membership::{BootUid, NodeId, NodeName, Rng};

    fn address(number: usize) -> Address {
        let node = NodeId {
            name: NodeName::new("a").unwrap(),
            boot: BootUid(1),
        };
        let target = number.to_string();
        Address { node, target }
    }

    fn set(feed: &mut Feed, numbers: impl IntoIterator<Item = usize>, is_present: bool) {
        feed.update(numbers.into_iter().map(|number| {
            let record = Record {
                address: address(number),
                note: String::new(),
            };
            (address(number), is_present.then(|| Arc::new(record)))
        }));
    }

    /// A reader, and the members that its items have given it.
    struct View {
        reader: Reader,
        members: BTreeSet<Address>,
        snapshots: usize,
    }

    impl View {
        fn new(feed: &mut Feed) -> Self {
            Self {
                reader: feed.add_reader(),
                members: BTreeSet::new(),
                snapshots: 0,
            }
        }

        /// Applies the next item, and returns whether there was one.
        fn read(&mut self, feed: &mut Feed) -> bool {
            let Poll::Ready(Some(item)) = feed.poll(&mut self.reader, Waker::noop()) else {
                return false;
            };
            match item {
                Item::Snapshot(records) => {
                    self.snapshots += 1;
                    self.members = records.iter().map(|it| it.address.clone()).collect();
                }
                Item::Joined(record) => assert!(self.members.insert(record.address.clone())),
                Item::Left(record) => assert!(self.members.remove(&record.address)),
            }
            true
        }
    }

    #[test]
    fn every_reader_ends_with_the_members_and_frees_the_log() {
        let mut snapshots_after_lag = 0;
        for seed in 0..20 {
            let mut rng = Rng::new(seed);
            let mut feed = Feed::new(Vec::new(), false);
            let mut views = vec![View::new(&mut feed)];
            for _ in 0..300 {
                let chosen = rng.below(views.len());
                match rng.below(10) {
                    0 => views.push(View::new(&mut feed)),
                    1 if views.len() > 1 => {
                        feed.remove_reader(&mut views.swap_remove(chosen).reader);
                    }
                    2..=4 => (0..rng.below(100)).for_each(|_| _ = views[chosen].read(&mut feed)),
                    _ => set(&mut feed, rng.below(50)..rng.below(100), rng.chance(0.5)),
                }
                assert!(feed.log.len() <= UNREAD_MIN + 100, "seed {seed}");
            }

            for view in &mut views {
                while view.read(&mut feed) {}
                assert!(view.members.iter().eq(feed.members.keys()), "seed {seed}");
                snapshots_after_lag += view.snapshots - 1;
            }
            assert!(feed.log.is_empty(), "seed {seed}");
        }
        assert!(snapshots_after_lag > 0);
    }

    #[test]
    fn loss_of_many_members_in_one_step_is_reported_as_leaves() {
        let mut feed = Feed::new(Vec::new(), false);
        set(&mut feed, 0..5 * UNREAD_MIN, true);
        let mut view = View::new(&mut feed);
        view.read(&mut feed);

        set(&mut feed, 0..5 * UNREAD_MIN, false);
        while view.read(&mut feed) {}
        assert_eq!((view.members.len(), view.snapshots), (0, 1));
    }
}
