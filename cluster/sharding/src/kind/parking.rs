//! Messages of other nodes whose entities have no room, in a line for each key, so that the door of their range can go on. Pure.
//!
//! | a message for a key whose line | is |
//! |---|---|
//! | has room | parked |
//! | is full, while its range is on the move | parked, up to a wider bound: the request for the range may be behind it |
//! | is full, while its entity takes messages | kept at the door, which makes senders wait |
//! | is full, and whose entity has stalled | refused |
//! | has waited for as long as is allowed | refused, as those in the line were, until the entity goes on |
//!
//! Time is counted in looks at an entity. So a process that stood still does not take its entities for stalled.

use std::collections::{BTreeMap, VecDeque};

/// So many wait for one key.
const LINE_MAX: usize = 1024;
/// When so many wait in a range, no line grows.
const RANGE_MAX: usize = 8 << 10;
/// When so many wait, no line is begun either.
const BEGIN_MAX: usize = 2 * RANGE_MAX;
/// So many wait in a range that is about to move.
const MOVING_MAX: usize = 8 * RANGE_MAX;

/// After how many looks at an entity that has taken nothing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    /// Other keys wait for it no longer.
    pub(super) stalled: u32,
    /// Its own messages wait no longer.
    pub(super) overdue: u32,
}

/// What becomes of a message that can't be delivered now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    Park,
    /// Ask again when something has changed.
    Wait,
    Refuse,
}

/// The lines of one range.
pub(super) struct Parking<K, L> {
    lines: BTreeMap<K, Line<L>>,
    /// How many messages they have together.
    count: usize,
    limits: Limits,
}

/// It stays while its last message is on its way, so that none overtakes that.
struct Line<L> {
    letters: VecDeque<L>,
    /// Since its entity took something.
    looks: u32,
}

impl<K: Ord, L> Parking<K, L> {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            lines: BTreeMap::new(),
            count: 0,
            limits,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// Whether a message for this key has to go behind others.
    pub(super) fn has(&self, key: &K) -> bool {
        self.lines.contains_key(key)
    }

    pub(super) fn judge(&self, key: &K, is_moving: bool) -> Admission {
        if is_moving && self.count < MOVING_MAX {
            return Admission::Park;
        }
        match self.lines.get(key) {
            None if self.count < BEGIN_MAX => Admission::Park,
            Some(line) if line.looks >= self.limits.overdue => Admission::Refuse,
            Some(line) if line.letters.len() < LINE_MAX && self.count < RANGE_MAX => {
                Admission::Park
            }
            Some(line) if line.looks >= self.limits.stalled => Admission::Refuse,
            _ => Admission::Wait,
        }
    }

    /// True: it begins a line, which somebody has to serve.
    pub(super) fn park(&mut self, key: K, letter: L) -> bool {
        let is_first = !self.has(&key);
        self.grow(key).push_back(letter);
        is_first
    }

    /// The first of a line. [`delivered`](Self::delivered) or [`put_back`](Self::put_back) follows.
    pub(super) fn next(&mut self, key: &K) -> Option<L> {
        let letter = self.lines.get_mut(key)?.letters.pop_front()?;
        self.count -= 1;
        Some(letter)
    }

    pub(super) fn put_back(&mut self, key: K, letter: L) {
        self.grow(key).push_front(letter);
    }

    /// The entity had room. True: the line is gone.
    pub(super) fn delivered(&mut self, key: &K) -> bool {
        match self.lines.get_mut(key) {
            Some(line) if !line.letters.is_empty() => {
                line.looks = 0;
                false
            }
            _ => {
                self.lines.remove(key);
                true
            }
        }
    }

    /// Somebody has looked whether an entity goes on. Returns what is refused now; `None`: the line is gone.
    pub(super) fn look(&mut self, key: &K, goes_on: bool) -> Option<VecDeque<L>> {
        let line = self.lines.get_mut(key)?;
        line.looks = match goes_on {
            true => 0,
            false => line.looks.saturating_add(1),
        };
        if line.looks != self.limits.overdue {
            return Some(VecDeque::new());
        }
        self.count -= line.letters.len();
        Some(std::mem::take(&mut line.letters))
    }

    /// Ends one line.
    pub(super) fn take(&mut self, key: &K) -> VecDeque<L> {
        let letters = self.lines.remove(key).map(|line| line.letters);
        let letters = letters.unwrap_or_default();
        self.count -= letters.len();
        letters
    }

    /// Ends all lines.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = L> + use<K, L> {
        self.count = 0;
        let lines = std::mem::take(&mut self.lines);
        lines.into_values().flat_map(|line| line.letters)
    }

    /// The line that gets one more.
    fn grow(&mut self, key: K) -> &mut VecDeque<L> {
        self.count += 1;
        let line = self.lines.entry(key).or_insert_with(|| Line {
            letters: VecDeque::new(),
            looks: 0,
        });
        &mut line.letters
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parking() -> Parking<usize, usize> {
        Parking::new(Limits {
            stalled: 2,
            overdue: 4,
        })
    }

    /// Parks as many as may be, and says how many.
    fn fill(parking: &mut Parking<usize, usize>, key: usize, is_moving: bool) -> usize {
        let mut count = 0;
        while parking.judge(&key, is_moving) == Admission::Park {
            parking.park(key, count);
            count += 1;
        }
        count
    }

    #[test]
    fn a_full_line_makes_senders_wait_while_its_entity_goes_on_and_refuses_when_it_does_not() {
        let mut parking = parking();
        assert_eq!(fill(&mut parking, 1, false), LINE_MAX);
        let mut look = |goes_on| {
            let refused = parking.look(&1, goes_on).unwrap().len();
            (refused, parking.judge(&1, false))
        };
        assert_eq!(look(false), (0, Admission::Wait));
        assert_eq!(look(true), (0, Admission::Wait));
        assert_eq!(look(false), (0, Admission::Wait));
        assert_eq!(look(false), (0, Admission::Refuse));
        assert_eq!(look(false), (0, Admission::Refuse));
        assert_eq!(look(false), (LINE_MAX, Admission::Refuse));
        assert_eq!(look(false), (0, Admission::Refuse));
        assert_eq!(look(true), (0, Admission::Park));
    }

    #[test]
    fn nothing_overtakes_a_message_that_is_on_its_way() {
        let mut parking = parking();
        assert!(parking.park(1, 10));
        assert_eq!(parking.next(&1), Some(10));
        assert!(parking.has(&1) && !parking.park(1, 11));
        parking.put_back(1, 10);
        for (letter, is_last) in [(10, false), (11, true)] {
            assert_eq!(parking.next(&1), Some(letter));
            assert_eq!(parking.delivered(&1), is_last);
        }
        assert!(parking.is_empty() && parking.count == 0);
    }

    #[test]
    fn a_range_is_bounded_and_has_more_room_before_it_moves() {
        let mut parking = parking();
        let parked: usize = (0..BEGIN_MAX)
            .map(|key| fill(&mut parking, key, false))
            .sum();
        assert_eq!(parked, BEGIN_MAX);
        assert_eq!(parked + fill(&mut parking, 0, true), MOVING_MAX);
        assert_eq!(parking.take(&1), Vec::from_iter(0..LINE_MAX));
        assert_eq!(parking.take_all().count(), MOVING_MAX - LINE_MAX);
        assert_eq!(parking.judge(&0, false), Admission::Park);
    }
}
