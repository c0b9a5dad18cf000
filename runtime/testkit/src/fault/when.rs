//! [`When`], which selects the messages that a fault affects.

use std::fmt;

use treewarden_base::random::{mix, share};

/// Selects the messages that a fault affects.
///
/// Messages are counted from 1, separately for each fault, across incarnations. A fault with a
/// [filter](Self::of) counts only the matching messages.
pub struct When<M> {
    selection: Selection,
    filters: Vec<Fits<M>>,
}

type Fits<M> = Box<dyn Fn(&M) -> bool + Send + Sync>;

#[derive(Clone, Copy, Debug)]
enum Selection {
    Nth(u64),
    Every(u64),
    Chance(f64),
}

impl<M> When<M> {
    /// Selects only the `n`th message.
    pub fn nth(n: u64) -> Self {
        Self::new(Selection::Nth(n))
    }

    /// Selects every `n`th message. With 1, it selects all messages.
    pub fn every(n: u64) -> Self {
        Self::new(Selection::Every(n.max(1)))
    }

    /// Selects each message with this probability, using the seed of the plan.
    pub fn chance(probability: f64) -> Self {
        Self::new(Selection::Chance(probability))
    }

    /// Restricts the selection to messages for which `fits` returns `true`. `fits` must not block.
    /// With several filters, a message must match all of them.
    pub fn of(mut self, fits: impl Fn(&M) -> bool + Send + Sync + 'static) -> Self {
        self.filters.push(Box::new(fits));
        self
    }

    fn new(selection: Selection) -> Self {
        Self {
            selection,
            filters: Vec::new(),
        }
    }

    pub(super) fn fits(&self, message: &M) -> bool {
        self.filters.iter().all(|fits| fits(message))
    }

    /// Returns whether the `n`th matching message is selected. The result depends only on `seed`
    /// and `n`, and not on other uses of randomness.
    pub(super) fn selects(&self, n: u64, seed: u64) -> bool {
        match self.selection {
            Selection::Nth(nth) => n == nth,
            Selection::Every(period) => n.is_multiple_of(period),
            Selection::Chance(probability) => share(mix(seed ^ mix(n))) < probability,
        }
    }
}

impl<M> fmt::Debug for When<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.selection)?;
        if !self.filters.is_empty() {
            f.write_str(" of some")?;
        }
        Ok(())
    }
}
