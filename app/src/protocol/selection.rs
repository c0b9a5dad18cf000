//! [`Selection`], and what limits it while a bulk operation runs.

use std::fmt;
use std::marker::PhantomData;
use std::ops::Bound;

use serde::{Deserialize, Serialize};

use super::{IndexRange, Selected};

pub(crate) const MARK: &str = "bulk/mark";
pub(crate) const AFTER_MARK: &str = "bulk/after-mark";
/// The bounds in a command are cut to this size, because its return address can have only 64 KiB.
const BOUND_BYTES_MAX: usize = 4 << 10;

/// The stored entities of the type `E` that a [bulk operation](crate::Context::bulk) visits.
///
/// An [`IndexQuery`](crate::IndexQuery) converts into one. It can be the argument of a command.
///
/// # Examples
///
/// ```
/// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
/// // In the command `Order::place`:
/// # fn place(cx: &mut Context<Order>) {
/// let teas = Selection::<Stock>::prefix("tea/");
/// cx.bulk("samples", teas, |tea| tea.take(1), OrderClient::sampled);
/// # }
///
/// // In the program:
/// # fn main() { run_app(place, |mut app| Box::pin(async move {
/// app.bulk("samples", 100)?;
/// let stock = app.entities::<Stock>()?;
/// let orders = app.entities::<Order>()?;
/// start(app).await?; // as shown for `App::child`
///
/// stock.of("tea/green").add(5).await?;
/// stock.of("coffee").add(5).await?;
/// let order = orders.of(7);
/// order.place().await?;
/// order.wait_until(|state| state.samples.is_some()).await?;
/// assert_eq!(stock.of("tea/green").count().await?, 4);
/// assert_eq!(stock.of("coffee").count().await?, 5);
/// # Ok(()) })) }
/// ```
#[derive(Serialize, Deserialize)]
#[serde(transparent, bound = "")]
pub struct Selection<E> {
    pub(crate) selected: Selected,
    #[serde(skip)]
    entity: PhantomData<fn() -> E>,
}

impl<E> Selection<E> {
    /// Selects all entities.
    #[must_use]
    pub fn all() -> Self {
        Self::prefix("")
    }

    /// Selects the entities whose keys start with this text. A [derived key](macro@crate::EntityKey)
    /// has functions that return its prefixes.
    pub fn prefix(start: impl Into<String>) -> Self {
        Self::new(Selected::Prefix(start.into()))
    }

    pub(crate) fn new(selected: Selected) -> Self {
        let entity = PhantomData;
        Self { selected, entity }
    }
}

impl<E> Clone for Selection<E> {
    fn clone(&self) -> Self {
        Self::new(self.selected.clone())
    }
}

impl<E> fmt::Debug for Selection<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.selected.fmt(f)
    }
}

impl Selected {
    /// Returns the range in which an entity must still be when its command arrives.
    pub(crate) fn condition(&self) -> Option<IndexRange> {
        let Self::Index(range) = self else {
            return None;
        };
        let mut range = range.clone();
        for bound in &mut range.bounds {
            if let Bound::Included(key) | Bound::Excluded(key) = bound
                && key.len() > BOUND_BYTES_MAX
            {
                // This includes all keys that start with these bytes.
                *bound = Bound::Included(key[..BOUND_BYTES_MAX].to_vec());
            }
        }
        Some(range)
    }
}

/// Separates the journals that a store had at one time from those that were created later.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Mark {
    /// It changes if the store may have given its journals other numbers.
    pub(crate) history: u64,
    /// The later journals have at least this number.
    pub(crate) end: u64,
}

/// The [`Mark`] of each store, in the short form that a bulk operation keeps in its progress.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Horizon {
    /// A digest of all histories.
    pub(crate) histories: u64,
    pub(crate) ends: Vec<u64>,
}
