//! Decides when a range may move to its *primary*, the node through which its writes pass.
//!
//! On volumes, that node is the preferred leader of the range's volume. The ranges of one volume
//! thus gather on its leader, and their writes need no extra round trip. The choice of the leader
//! does not depend on the ranges, so the two cannot chase each other.

use std::time::Duration;

use treewarden_base::env::HashMap;

use super::View;
use crate::table::{Owner, Range};

/// The shortest time between two such moves of one range.
const MOVE_EVERY: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub(super) struct Primaries {
    /// The primary of each range that has one, and since when.
    current: HashMap<Range, (Owner, Duration)>,
    /// When each range last moved to its primary.
    moved: HashMap<Range, Duration>,
}

impl Primaries {
    pub(super) fn update(&mut self, now: Duration, view: &View) {
        for range in Range::all() {
            let known = self.current.get(&range).map(|(owner, _)| owner);
            match view.primary(range) {
                primary if primary == known => {}
                Some(primary) => drop(self.current.insert(range, (primary.clone(), now))),
                None => drop(self.current.remove(&range)),
            }
        }
    }

    /// Returns the primary of a range, if it has not changed for `calm` and the range may move.
    pub(super) fn due(&self, now: Duration, range: Range, calm: Duration) -> Option<&Owner> {
        let (primary, since) = self.current.get(&range)?;
        let is_recent = |moved: &Duration| now.saturating_sub(*moved) < MOVE_EVERY;
        let has_moved = self.moved.get(&range).is_some_and(is_recent);
        (now.saturating_sub(*since) >= calm && !has_moved).then_some(primary)
    }

    pub(super) fn moved(&mut self, now: Duration, range: Range) {
        self.moved.insert(range, now);
    }
}
