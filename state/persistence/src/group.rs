//! Reports components that share a name in one system as a single component.
//!
//! A sharded service has one store, outbox and read model of the same name for each range. Their
//! metrics have the same labels, so they must be combined before they are exported. The counters of
//! a member that has left stay in the totals, because a falling counter looks like a restart.
//!
//! Lock order: `GROUPS`, then the state of a group. No member is read or dropped under `GROUPS`.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};

use treewarden_base::env::PerProcess;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::System;

use crate::log_limit::LogPeriod;

/// The address of a system, the type of the members, and their name.
type Key = (usize, TypeId, Arc<str>);

/// Only its system keeps a group alive, so a system at a reused address finds no old group.
static GROUPS: PerProcess<Mutex<HashMap<Key, Weak<dyn Any + Send + Sync>>>> =
    PerProcess::new(Mutex::default);

/// A component that is reported together with others of its name.
pub(crate) trait Member: Send + Sync + 'static {
    /// The counters that outlive a member.
    type Totals: Clone + Default + Send;

    fn add_to(&self, totals: &mut Self::Totals);
}

/// The components of one type and name in one system.
pub(crate) struct Group<M: Member> {
    pub(crate) name: Arc<str>,
    state: Mutex<State<M>>,
    log: Arc<LogPeriod>,
}

struct State<M: Member> {
    members: Vec<Arc<M>>,
    departed: M::Totals,
    /// Set when a reader has found the group empty and has unregistered itself.
    is_closed: bool,
}

/// Keeps a member in its group until it is dropped.
pub(crate) struct Membership<M: Member> {
    group: Weak<Group<M>>,
    key: Key,
    member: Arc<M>,
    /// Limits the log lines of the group, whose members often fail together.
    pub(crate) log: Arc<LogPeriod>,
}

impl<M: Member> Group<M> {
    /// Adds `member` to the group `name`. If the group is new, calls `register`, which must give
    /// the group to `system` and to nothing else.
    pub(crate) fn join(
        system: &System,
        name: Arc<str>,
        member: Arc<M>,
        register: impl FnOnce(&System, Arc<Self>),
    ) -> Membership<M> {
        let key = key_of::<M>(system, &name);
        let of_process = GROUPS.get();
        let mut groups = of_process.locked();
        let existing = groups.get(&key).and_then(Weak::upgrade);
        let existing = existing.and_then(|group| group.downcast::<Self>().ok());
        // `add` returns `false` if the group is closed.
        let joined = existing.filter(|group| group.add(&member));

        // A closed group has unregistered itself and accepts no member, so a new one replaces it.
        let is_new = joined.is_none();
        let group = joined.unwrap_or_else(|| {
            let state = Mutex::new(State {
                members: vec![member.clone()],
                departed: M::Totals::default(),
                is_closed: false,
            });
            let log = Arc::default();
            let group = Arc::new(Self { name, state, log });
            // Nothing else removes the entries of dropped groups.
            groups.retain(|_, group| group.strong_count() > 0);
            groups.insert(key.clone(), Arc::<Self>::downgrade(&group));
            group
        });
        drop(groups);

        let membership = Membership {
            group: Arc::downgrade(&group),
            key,
            member,
            log: group.log.clone(),
        };
        // `GROUPS` is unlocked by now, because `register` calls into the system.
        if is_new {
            register(system, group);
        }
        membership
    }

    fn add(&self, member: &Arc<M>) -> bool {
        let mut state = self.state.locked();
        if !state.is_closed {
            state.members.push(member.clone());
        }
        !state.is_closed
    }

    /// Returns the members. Unlike [`read`](Self::read), it does not close an empty group.
    pub(crate) fn members(&self) -> Vec<Arc<M>> {
        self.state.locked().members.clone()
    }

    /// Returns the members and the totals of all past and present members. Returns `None`
    /// permanently once the group has been found empty.
    pub(crate) fn read(&self) -> Option<(Vec<Arc<M>>, M::Totals)> {
        let mut state = self.state.locked();
        state.is_closed = state.members.is_empty();
        let mut totals = state.departed.clone();
        for member in &state.members {
            member.add_to(&mut totals);
        }
        (!state.is_closed).then(|| (state.members.clone(), totals))
    }
}

impl<M: Member> Membership<M> {
    /// Returns whether this is a membership of the group `name` in `system`.
    pub(crate) fn is_of(&self, system: &System, name: &Arc<str>) -> bool {
        self.group.strong_count() > 0 && self.key == key_of::<M>(system, name)
    }
}

impl<M: Member> Drop for Membership<M> {
    fn drop(&mut self) {
        if let Some(group) = self.group.upgrade() {
            let mut state = group.state.locked();
            let is_other = |other: &Arc<M>| !Arc::ptr_eq(other, &self.member);
            state.members.retain(is_other);
            self.member.add_to(&mut state.departed);
        }
    }
}

fn key_of<M: Member>(system: &System, name: &Arc<str>) -> Key {
    let address = std::ptr::from_ref(system.metrics()).addr();
    (address, TypeId::of::<M>(), name.clone())
}
