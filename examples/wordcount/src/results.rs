//! [`Results`] receives the coordinators' results. It is the resource that the coordinator's lease
//! protects.
//!
//! It uses no leases or clocks. It remembers the highest fencing token that it has seen, and
//! rejects lower ones. A coordinator that was paused past the end of its lease therefore changes
//! nothing, however much it had already submitted. A successor presents its token before it reads
//! anything.

use std::{collections::BTreeMap, time::Duration};

use super::tally::{MalformedCounts, Tally};

/// The sums of a job whose chunks are all counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Totals {
    /// How many chunks there were.
    pub chunks: u64,
    /// The number of redeliveries by the last coordinator.
    pub redeliveries: u64,
    /// The number of chunks whose counts were reused from earlier coordinators.
    pub taken_over: u64,
    /// The size of the input.
    pub bytes: u64,
    /// From the start until the last chunk was counted.
    pub elapsed: Duration,
}

/// A coordinator's fencing token is lower than one seen earlier. Its result is discarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLate {
    /// The rejected token.
    pub token: u64,
    /// The highest token seen.
    pub highest: u64,
}

/// The pending submissions and the accepted result.
#[derive(Debug, Default)]
pub struct Results {
    highest: u64,
    /// Partly received results, by node.
    coming: BTreeMap<usize, Coming>,
    totals: Option<Totals>,
    tally: Tally,
    refused: u32,
}

#[derive(Debug)]
struct Coming {
    token: u64,
    totals: Totals,
    tally: Tally,
}

impl Results {
    /// Records a coordinator's token. Returns `false` if a higher token was seen earlier.
    pub fn show(&mut self, token: u64) -> bool {
        let is_highest = token >= self.highest;
        self.highest = self.highest.max(token);
        is_highest
    }

    /// Starts a coordinator's submission. The result follows in pieces.
    ///
    /// # Errors
    ///
    /// Fails if `token` is stale.
    pub fn begin(&mut self, node: usize, token: u64, totals: Totals) -> Result<(), TooLate> {
        self.coming.remove(&node);
        self.check(token)?;
        let tally = Tally::default();
        let coming = Coming {
            token,
            totals,
            tally,
        };
        self.coming.insert(node, coming);
        Ok(())
    }

    /// Adds a piece to a node's submission. Pieces of a rejected submission are ignored.
    ///
    /// # Errors
    ///
    /// Fails if `counts` cannot be decoded.
    pub fn add(&mut self, node: usize, counts: &[u8]) -> Result<(), MalformedCounts> {
        match self.coming.get_mut(&node) {
            Some(coming) => coming.tally.absorb(counts),
            None => Ok(()),
        }
    }

    /// Accepts a node's complete submission. Returns `None` if a result was already accepted, or if
    /// the node has no pending submission.
    ///
    /// # Errors
    ///
    /// Fails if a newer coordinator has started in the meantime.
    pub fn commit(&mut self, node: usize) -> Result<Option<Totals>, TooLate> {
        let Some(coming) = self.coming.remove(&node) else {
            return Ok(None);
        };
        self.check(coming.token)?;
        if self.totals.is_some() {
            return Ok(None);
        }
        self.totals = Some(coming.totals);
        self.tally = coming.tally;
        Ok(self.totals)
    }

    fn check(&mut self, token: u64) -> Result<(), TooLate> {
        let highest = self.highest;
        if token < highest {
            self.refused += 1;
            return Err(TooLate { token, highest });
        }
        self.highest = token;
        Ok(())
    }

    /// The sums of the result that was accepted.
    pub fn totals(&self) -> Option<Totals> {
        self.totals
    }

    /// Returns the counts of the accepted result. They are empty until a result is accepted.
    pub fn tally(&self) -> &Tally {
        &self.tally
    }

    /// Returns the number of submissions rejected for a stale token.
    pub fn refused(&self) -> u32 {
        self.refused
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tally::count_chunk;

    const TOTALS: Totals = Totals {
        chunks: 1,
        redeliveries: 0,
        taken_over: 0,
        bytes: 5,
        elapsed: Duration::ZERO,
    };

    fn too_late(token: u64, highest: u64) -> TooLate {
        TooLate { token, highest }
    }

    #[test]
    fn of_two_coordinators_only_the_one_with_the_higher_token_commits() {
        let mut results = Results::default();
        assert!(results.show(7));
        results.begin(0, 7, TOTALS).unwrap();
        results.add(0, &count_chunk(b"early")).unwrap();
        // The coordinator is paused past its lease, partway through its submission. A successor
        // starts, but has not written anything yet.
        assert!(results.show(8));
        assert_eq!(results.commit(0), Err(too_late(7, 8)));
        // The first coordinator retries with its stale token.
        assert_eq!(results.begin(0, 7, TOTALS), Err(too_late(7, 8)));
        results.add(0, &count_chunk(b"early")).unwrap();
        assert_eq!(results.commit(0), Ok(None));
        assert_eq!(results.totals(), None);

        results.begin(1, 8, TOTALS).unwrap();
        results.add(1, &count_chunk(b"late")).unwrap();
        assert_eq!(results.commit(1), Ok(Some(TOTALS)));
        let tally = results.tally();
        assert_eq!((tally.count(b"early"), tally.count(b"late")), (0, 1));
        assert_eq!(results.refused(), 2);
    }

    #[test]
    fn a_result_is_accepted_once() {
        let mut results = Results::default();
        for node in [0, 1] {
            results.begin(node, 7, TOTALS).unwrap();
        }
        assert_eq!(results.commit(0), Ok(Some(TOTALS)));
        assert_eq!(results.commit(0), Ok(None));
        assert_eq!(results.commit(1), Ok(None));
    }
}
