//! Calls to the current holder of a name.
//!
//! A call waits in its caller's task, so that a failure can return its message. While a singleton moves
//! or starts, its next holder has a *reception* in the [`reception_group`], which accepts the tells.
//!
//! A call is sent only over an established link. Otherwise, a call that follows a crash would be
//! queued for a link that never opens, and would fail although the next holder could handle it.
//!
//! This file looks up the holder and caches it. `sending` has the tells and asks, and `waiting`
//! their waits for a holder.

mod sending;
mod waiting;

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{sync::Semaphore, time::Instant};
use treewarden_base::{duration::capped, sync::MutexExt};
use treewarden_runtime::{
    MessageContext,
    plumbing::routing::{AskTerms, hash_of},
};

pub(super) use self::sending::{Attempts, Unchanged};
use self::waiting::Search;
use crate::{
    groups::{Address, ClusterGroups, ClusterRef, Found, local::LocalAsks},
    remote::RemoteMessage,
};

/// The start of the names of all groups of receptions.
pub(in crate::groups) const RECEPTION_PREFIX: &str = "~reception/";

/// Returns the group whose members accept the tells to `name` while that has no holder.
pub fn reception_group(name: &str) -> String {
    format!("{RECEPTION_PREFIX}{:x}", hash_of(name))
}

/// The limits for calls that wait while a name has no holder. See [`ClusterGroups::named_with`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct WaitLimits {
    time: Duration,
    calls: usize,
}

impl WaitLimits {
    /// Sets how long a tell, or an ask without a deadline, waits for a holder.
    ///
    /// The call then fails with `NoReceiver`. The time starts again if the call loses its holder,
    /// for example while it waits for capacity. The default is 30 seconds.
    pub fn time(mut self, time: Duration) -> Self {
        self.time = capped(time);
        self
    }

    /// Sets how many calls of the handle and its clones can wait at once.
    ///
    /// Further calls fail immediately, as if the mailbox were full. The default is 10,000.
    pub fn calls(mut self, calls: usize) -> Self {
        self.calls = calls.min(Semaphore::MAX_PERMITS);
        self
    }
}

impl Default for WaitLimits {
    fn default() -> Self {
        Self {
            time: Duration::from_secs(30),
            calls: 10_000,
        }
    }
}

pub(super) struct Named<M> {
    pub(super) groups: ClusterGroups,
    pub(super) name: String,
    /// The singleton or keyed set that provides the holders, if there is one with this name.
    provider: Arc<str>,
    wait_time: Duration,
    lookup: Mutex<Lookup<M>>,
    /// Has a permit for each further call that may wait.
    capacity: Semaphore,
    /// The search that the waiting calls share, for each kind of [`Call`].
    searches: [Mutex<Weak<Search>>; 2],
}

/// The result of the last lookup.
struct Lookup<M> {
    /// The directory's generation before the lookup, or `None` before the first one.
    generation: Option<u64>,
    holder: Option<Holder<M>>,
    /// Whether `holder` is only a reception, which gets no asks.
    is_reception: bool,
}

impl<M> Lookup<M> {
    fn receiver(&self, call: Call) -> Option<Holder<M>> {
        let holder = self.holder.as_ref();
        holder
            .filter(|_| call == Call::Tell || !self.is_reception)
            .cloned()
    }
}

struct Holder<M> {
    actor: ClusterRef<M>,
    address: Arc<Address>,
    /// Whether its node has announced that it is draining or stopped. A local holder refuses
    /// messages itself, so this is not set for it.
    is_stopped: bool,
    /// Present if it is local.
    asks: Option<LocalAsks>,
}

impl<M: RemoteMessage> Holder<M> {
    /// Returns the number of the current incarnation, if the holder is local.
    fn incarnation(&self) -> Option<u64> {
        match &self.actor {
            ClusterRef::Local(actor) => Some(actor.incarnation()),
            ClusterRef::Remote(_) => None,
        }
    }
}

impl<M> Clone for Holder<M> {
    fn clone(&self) -> Self {
        Self {
            actor: self.actor.clone(),
            address: self.address.clone(),
            is_stopped: self.is_stopped,
            asks: self.asks.clone(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Call {
    Tell,
    Ask,
}

impl<M: RemoteMessage> Named<M> {
    pub(super) fn new(
        groups: ClusterGroups,
        name: &str,
        provider: Arc<str>,
        limits: WaitLimits,
    ) -> Self {
        Self {
            groups,
            name: name.to_owned(),
            provider,
            wait_time: limits.time,
            lookup: Mutex::new(Lookup {
                generation: None,
                holder: None,
                is_reception: false,
            }),
            capacity: Semaphore::new(limits.calls),
            searches: Default::default(),
        }
    }

    pub(super) fn describe(&self) -> Arc<str> {
        format!(
            "the name {:?} with messages of the type {:?}",
            self.name,
            M::NAME
        )
        .into()
    }

    /// Returns the receiver of a call, unless it is known to be unreachable or stopped.
    pub(super) fn running_holder(&self, call: Call) -> Option<ClusterRef<M>> {
        let holder = self.cached(call)?;
        (!holder.is_stopped).then_some(holder.actor)
    }

    fn cached(&self, call: Call) -> Option<Holder<M>> {
        let generation = self.groups.generation();
        let lookup = self.lookup.locked();
        if lookup.generation == Some(generation) {
            return lookup.receiver(call);
        }
        drop(lookup);

        self.look_up(call)
    }

    /// Reads the holder from the directory, and caches it. A call that a change has woken cannot use
    /// the cache, because the directory publishes a change before it raises its generation.
    fn look_up(&self, call: Call) -> Option<Holder<M>> {
        let generation = Some(self.groups.generation());
        let is_reachable = |found: &Found| found.is_reachable;
        let found = self.groups.whereis(&self.name).filter(is_reachable);
        let is_reception = found.is_none();
        let found = found.or_else(|| {
            let receptions = self.groups.addresses(&reception_group(&self.name));
            receptions.into_iter().find(is_reachable)
        });

        let lookup = Lookup {
            generation,
            holder: found.and_then(|found| self.holder_at(&found)),
            is_reception,
        };
        let receiver = lookup.receiver(call);
        *self.lookup.locked() = lookup;
        receiver
    }

    fn holder_at(&self, found: &Found) -> Option<Holder<M>> {
        let address = &found.address;

        let actor = self.reference_at(address)?;

        let is_local = actor.is_local();
        Some(Holder {
            actor,
            address: Arc::new(address.clone()),
            is_stopped: !is_local && self.groups.is_stopped(address),
            asks: is_local
                .then(|| self.groups.local_asks(&address.target))
                .flatten(),
        })
    }

    fn reference_at(&self, address: &Address) -> Option<ClusterRef<M>> {
        // A local holder of another Rust type is called through a link, as from any other node. The
        // link compares the names and versions of the two types.
        self.groups.reference_at(address).or_else(|| {
            let links = self.groups.directory.links()?;
            Some(ClusterRef::Remote(
                links.remote(&address.node, &address.target),
            ))
        })
    }
}

/// Returns the deadline that an ask with these terms has, which may come from its inherited context.
pub(super) fn deadline_of(terms: &AskTerms) -> Option<Instant> {
    match terms.context.clone().or_else(MessageContext::inherited) {
        Some(context) => context.deadline_of_ask(terms.deadline),
        None => terms.deadline,
    }
}
