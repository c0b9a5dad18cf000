//! Values that last as long as an entity's activation, and are never stored.

use std::any::Any;
use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::base::{Counted, deadline};
use crate::node::Shared;
use crate::supervision::Supervision;

const MEMBERS_MAX: usize = 10_000;

/// The transient values of one entity, one of each type.
pub(crate) struct Transients {
    values: Vec<Box<dyn Any + Send + Sync>>,
    _counted: Counted,
}

impl Transients {
    pub(crate) fn new(shared: &Shared, entity_type: &str) -> Box<Self> {
        Box::new(Self {
            values: Vec::new(),
            _counted: shared.get::<Supervision>().types[entity_type]
                .transients
                .enter(),
        })
    }

    pub(crate) fn get<T: Default + Send + Sync + 'static>(&mut self) -> &mut T {
        if !self.values.iter().any(|value| value.is::<T>()) {
            self.values.push(Box::<T>::default());
        }
        let found = self
            .values
            .iter_mut()
            .find_map(|value| value.downcast_mut());
        found.expect("a missing value was added")
    }
}

/// A set whose members expire unless they send heartbeats, such as the users who view a page.
///
/// Keep it in an entity's [transient state](crate::Context::transient), and send the heartbeats
/// with [`ServerSentEvents::every`](crate::ServerSentEvents::every). After a failover, the next
/// heartbeats fill it again.
#[derive(Clone, Debug)]
pub struct Presence<T = String> {
    expiries: BTreeMap<T, Instant>,
    /// No member expires before this time.
    earliest: Option<Instant>,
}

impl<T> Default for Presence<T> {
    fn default() -> Self {
        Self {
            expiries: BTreeMap::new(),
            earliest: None,
        }
    }
}

impl<T: Ord> Presence<T> {
    /// Makes a member present until `ttl` from now.
    ///
    /// Returns `false`, and does not add the member, if 10,000 others are present.
    pub fn touch(&mut self, member: T, ttl: Duration) -> bool {
        let now = Instant::now();
        let expiry = deadline(ttl);
        if self.earliest.is_some_and(|earliest| earliest <= now) {
            self.expiries.retain(|_, expiry| *expiry > now);
            self.earliest = self.expiries.values().min().copied();
        }
        if self.expiries.len() >= MEMBERS_MAX && !self.expiries.contains_key(&member) {
            return false;
        }
        self.earliest = Some(
            self.earliest
                .map_or(expiry, |earliest| earliest.min(expiry)),
        );
        self.expiries.insert(member, expiry);
        true
    }

    /// Removes a member before it expires.
    pub fn leave<Q: Ord + ?Sized>(&mut self, member: &Q)
    where
        T: Borrow<Q>,
    {
        self.expiries.remove(member);
    }

    /// Returns the members that are present, in order.
    pub fn members(&self) -> impl Iterator<Item = &T> {
        let now = Instant::now();
        let present = self.expiries.iter().filter(move |entry| *entry.1 > now);
        present.map(|entry| entry.0)
    }
}
