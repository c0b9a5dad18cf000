//! Where coordinators hand their results over: [`Results`]. It is the resource that the lease of the coordinator guards.
//!
//! It knows nothing of leases and clocks. It remembers the highest token that it was shown, and refuses lower ones, so that a coordinator that stood still
//! past the end of its lease changes nothing, however far it was. Whoever comes next shows its token before it reads anything.

use std::{collections::BTreeMap, time::Duration};

use super::tally::{MalformedCounts, Tally};

/// The sums of a job whose chunks are all counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Totals {
    /// How many chunks there were.
    pub chunks: u64,
    /// How many deliveries of the last coordinator were not the first of their chunk.
    pub redeliveries: u64,
    /// How many chunks had been counted for a coordinator before.
    pub taken_over: u64,
    /// How long the input was.
    pub bytes: u64,
    /// From the start until the last chunk was counted.
    pub elapsed: Duration,
}

/// The token of a coordinator is lower than one that was shown before. Nothing of its result is left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooLate {
    /// Its token.
    pub token: u64,
    /// The highest one.
    pub highest: u64,
}

/// What was handed over, and the result that counts.
#[derive(Debug, Default)]
pub struct Results {
    highest: u64,
    /// What is on its way, by node.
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
    /// A coordinator begins. Returns whether nobody with a higher token has begun before.
    pub fn show(&mut self, token: u64) -> bool {
        let is_highest = token >= self.highest;
        self.highest = self.highest.max(token);
        is_highest
    }

    /// A coordinator has counted everything; the result follows in pieces.
    ///
    /// # Errors
    ///
    /// It comes too late.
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

    /// A piece of it. Those of a result that was refused have no effect.
    ///
    /// # Errors
    ///
    /// It is no piece of a result.
    pub fn add(&mut self, node: usize, counts: &[u8]) -> Result<(), MalformedCounts> {
        match self.coming.get_mut(&node) {
            Some(coming) => coming.tally.absorb(counts),
            None => Ok(()),
        }
    }

    /// The result is whole, and is accepted. `None`: there is one already, or nothing was handed over.
    ///
    /// # Errors
    ///
    /// It comes too late: another coordinator has begun meanwhile.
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

    /// The counts of the result that was accepted; none before.
    pub fn tally(&self) -> &Tally {
        &self.tally
    }

    /// How many came too late.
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
        // It stands still past its lease, with the result half way. Another one begins, and has not written anything yet.
        assert!(results.show(8));
        assert_eq!(results.commit(0), Err(too_late(7, 8)));
        // It tries again with its old right.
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
