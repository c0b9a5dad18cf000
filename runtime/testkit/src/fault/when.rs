//! [`When`]: which messages a fault befalls.

use std::fmt;

use treewarden_base::random::{mix, share};

/// Selects the messages that a fault affects.
///
/// Messages are counted from 1, separately for each fault, across incarnations. If a fault is for
/// [some](Self::of) of the messages, it counts those alone.
pub struct When<M> {
    selection: Selection,
    of: Option<Fits<M>>,
}

type Fits<M> = Box<dyn Fn(&M) -> bool + Send + Sync>;

#[derive(Clone, Copy, Debug)]
enum Selection {
    Nth(u64),
    Every(u64),
    Chance(f64),
}

impl<M> When<M> {
    /// The `n`th message alone.
    pub fn nth(n: u64) -> Self {
        Self::new(Selection::Nth(n))
    }

    /// Every `n`th message: all of them if it is 1.
    pub fn every(n: u64) -> Self {
        Self::new(Selection::Every(n.max(1)))
    }

    /// Selects each message with this probability, using the seed of the plan.
    pub fn chance(probability: f64) -> Self {
        Self::new(Selection::Chance(probability))
    }

    /// Only messages for which `fits` holds. It must not block.
    pub fn of(self, fits: impl Fn(&M) -> bool + Send + Sync + 'static) -> Self {
        Self {
            of: Some(Box::new(fits)),
            ..self
        }
    }

    fn new(selection: Selection) -> Self {
        Self {
            selection,
            of: None,
        }
    }

    pub(super) fn fits(&self, message: &M) -> bool {
        self.of.as_ref().is_none_or(|fits| fits(message))
    }

    /// Whether a fault befalls the `n`th message that fits. It follows from `seed` and `n` alone, whatever else draws
    /// random numbers.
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
        if self.of.is_some() {
            f.write_str(" of some")?;
        }
        Ok(())
    }
}
