//! [`Merge`]: finds the first IDs of all stores together. It does no I/O.
//!
//! Keys are spread evenly, so each store is first asked for little more than its share of the page.
//! Only a store that may have more IDs within the page is asked again, for four times as many.

use std::collections::BTreeSet;

/// Asks a store for up to this many IDs after this position.
type Request = (Option<String>, usize);

/// Merges the sorted IDs `T` of the stores `S`. The text of an ID is its position.
#[derive(Debug)]
pub struct Merge<S, T> {
    limit: usize,
    /// The number of IDs that the next requests ask for.
    share: usize,
    /// The stores that may have more IDs within the page, and the position of each.
    open: Vec<(S, Option<String>)>,
    found: BTreeSet<T>,
}

impl<S: Copy, T: Ord + AsRef<str>> Merge<S, T> {
    /// Starts a page of up to `limit` IDs after the position `after`.
    pub fn new(homes: impl Iterator<Item = S>, after: Option<&str>, limit: usize) -> Self {
        let open: Vec<_> = homes.map(|home| (home, after.map(Into::into))).collect();
        Self {
            limit,
            // One ID beyond the limit shows whether there is another page.
            share: (2 * limit / open.len() + 6).min(limit + 1),
            open,
            found: BTreeSet::new(),
        }
    }

    /// Returns the requests of the next round, or `None` if the page is complete.
    pub fn requests(&self) -> Option<Vec<(S, Request)>> {
        let request = |(home, after): &(S, Option<String>)| (*home, (after.clone(), self.share));
        (!self.open.is_empty()).then(|| self.open.iter().map(request).collect())
    }

    /// Takes the responses of a round, in the order of its requests.
    pub fn add(&mut self, responses: Vec<Vec<T>>) {
        for ((_, after), ids) in self.open.iter_mut().zip(responses) {
            let last = ids.last().filter(|_| ids.len() >= self.share);
            *after = last.map(|id| id.as_ref().to_owned());
            self.found.extend(ids);
        }
        let beyond = self.found.iter().nth(self.limit);
        let is_within = |slot: &String| beyond.is_none_or(|beyond| **slot < *beyond.as_ref());
        let open = &mut self.open;
        open.retain(|(_, after)| after.as_ref().is_some_and(is_within));
        self.share = (4 * self.share).min(self.limit + 1);
    }

    /// Returns the IDs of the page, and the position after which the next page starts.
    pub fn finish(self) -> (Vec<T>, Option<String>) {
        let has_more = self.found.len() > self.limit;
        let ids: Vec<_> = self.found.into_iter().take(self.limit).collect();
        let next = ids
            .last()
            .filter(|_| has_more)
            .map(|id| id.as_ref().to_owned());
        (ids, next)
    }
}
