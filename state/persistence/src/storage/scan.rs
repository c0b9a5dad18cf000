//! [`Scan`]: one page of the names of journals, in byte order.

use std::ops::Bound;

/// A range of journal names, a direction and a page size. Not part of the public API.
///
/// Each bound narrows the range. To get the next page, pass the last name to
/// [`after`](Self::after), or to [`before`](Self::before) in a backward scan.
#[derive(Clone, Debug)]
#[must_use]
pub struct Scan {
    /// The range is `start..end`.
    pub(crate) start: String,
    pub(crate) end: Option<String>,
    pub(crate) is_backward: bool,
    pub(crate) limit: usize,
}

impl Scan {
    /// Selects the first `limit` names that start with `prefix`.
    pub fn prefix(prefix: &str, limit: usize) -> Self {
        let mut end = prefix.trim_end_matches(char::MAX).to_owned();
        let next = end.pop().and_then(|last| (last..=char::MAX).nth(1));
        Self {
            start: prefix.to_owned(),
            end: next.map(|next| format!("{end}{next}")),
            is_backward: false,
            limit,
        }
    }

    /// Omits the names below `name`.
    pub fn at_least(mut self, name: &str) -> Self {
        if *name > *self.start {
            name.clone_into(&mut self.start);
        }
        self
    }

    /// Omits `name` and the names below it.
    pub fn after(self, name: &str) -> Self {
        self.at_least(&format!("{name}\0"))
    }

    /// Omits `name` and the names above it.
    pub fn before(mut self, name: &str) -> Self {
        if self.end.as_deref().is_none_or(|end| name < end) {
            self.end = Some(name.to_owned());
        }
        self
    }

    /// Omits the names above `name`.
    pub fn at_most(self, name: &str) -> Self {
        self.before(&format!("{name}\0"))
    }

    /// Starts at the highest name, and descends.
    pub fn backward(mut self) -> Self {
        self.is_backward = true;
        self
    }

    pub(crate) fn bounds(&self) -> (Bound<&str>, Bound<&str>) {
        let end = self.end.as_deref().map(|end| end.max(&self.start));
        let end = end.map_or(Bound::Unbounded, Bound::Excluded);
        (Bound::Included(&self.start), end)
    }
}
