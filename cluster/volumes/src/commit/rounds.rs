//! Decides which pending writes are sent together, and when (sans-I/O).
//!
//! A *batch* holds writes to one volume, and each volume has at most one batch in flight. A *round*
//! starts the batches of all volumes at the same moment, so that they share the packets between
//! nodes and the syncs of the nodes' logs. The next round starts when all batches have ended, or
//! when the driver [stops waiting](Rounds::end) for them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The size limit of a batch in bytes. A single write may exceed it.
const BATCH_BYTES: usize = 512 << 10;

/// The pending writes of one node.
pub(super) struct Rounds<W> {
    /// The writes to each volume with their sizes, oldest first.
    pending: BTreeMap<u16, VecDeque<(W, usize)>>,
    /// The volumes that have a batch in flight.
    busy: BTreeSet<u16>,
    /// Those among them for which the next round waits.
    awaited: BTreeSet<u16>,
}

impl<W> Default for Rounds<W> {
    fn default() -> Self {
        Self {
            pending: BTreeMap::new(),
            busy: BTreeSet::new(),
            awaited: BTreeSet::new(),
        }
    }
}

impl<W> Rounds<W> {
    pub(super) fn push(&mut self, volume: u16, write: W, bytes: usize) {
        let pending = self.pending.entry(volume).or_default();
        pending.push_back((write, bytes));
    }

    /// Returns whether a round is in progress.
    pub(super) fn is_running(&self) -> bool {
        !self.awaited.is_empty()
    }

    /// Starts a round unless one is in progress, and returns its batches.
    pub(super) fn start(&mut self) -> Vec<(u16, Vec<W>)> {
        let mut batches = Vec::new();
        if self.is_running() {
            return batches;
        }
        for (volume, pending) in &mut self.pending {
            if pending.is_empty() || !self.busy.insert(*volume) {
                continue;
            }
            let mut batch = Vec::new();
            let mut total = 0;
            while let Some((write, _)) = pending.pop_front_if(|(_, bytes)| {
                total += *bytes;
                batch.is_empty() || total <= BATCH_BYTES
            }) {
                batch.push(write);
            }
            self.awaited.insert(*volume);
            batches.push((*volume, batch));
        }
        batches
    }

    /// Records that the batch of a volume has ended.
    pub(super) fn finish(&mut self, volume: u16) {
        self.busy.remove(&volume);
        self.awaited.remove(&volume);
    }

    /// Ends the round early. Its remaining batches continue, but delay only their own volumes.
    pub(super) fn end(&mut self) {
        self.awaited.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn push(rounds: &mut Rounds<char>, writes: &[(u16, char)]) {
        for (volume, write) in writes {
            rounds.push(*volume, *write, 100);
        }
    }

    #[test]
    fn writes_that_arrive_during_a_round_form_the_next_one() {
        let mut rounds = Rounds::default();
        push(&mut rounds, &[(0, 'a')]);
        assert_eq!(rounds.start(), [(0, vec!['a'])]);
        push(&mut rounds, &[(1, 'b'), (0, 'c'), (1, 'd')]);
        assert_eq!(rounds.start(), []);
        rounds.finish(0);
        assert_eq!(rounds.start(), [(0, vec!['c']), (1, vec!['b', 'd'])]);
    }

    #[test]
    fn a_stalled_volume_delays_the_others_only_once() {
        let mut rounds = Rounds::default();
        push(&mut rounds, &[(0, 'a')]);
        rounds.start();
        rounds.end();
        for write in ['b', 'c'] {
            push(&mut rounds, &[(0, write), (1, write)]);
            assert_eq!(rounds.start(), [(1, vec![write])]);
            rounds.finish(1);
        }
        rounds.finish(0);
        assert_eq!(rounds.start(), [(0, vec!['b', 'c'])]);
    }

    #[test]
    fn a_batch_exceeds_its_limit_only_with_a_single_write() {
        let mut rounds = Rounds::default();
        let half = BATCH_BYTES / 2;
        for (write, bytes) in [('a', half), ('b', half), ('c', 1), ('d', 4 * half)] {
            rounds.push(0, write, bytes);
        }
        for batch in [vec!['a', 'b'], vec!['c'], vec!['d']] {
            assert_eq!(rounds.start(), [(0, batch)]);
            rounds.finish(0);
        }
        assert_eq!(rounds.start(), []);
    }
}
