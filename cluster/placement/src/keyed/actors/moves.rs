//! How the actors of a bucket arrive and leave in a [handover](crate::handover).

use std::{collections::BTreeMap, sync::Arc};

use tokio::time::Instant;
use treewarden_base::{sync::MutexExt, task};
use treewarden_cluster::{membership::NodeId, remote::RemoteMessage};
use treewarden_runtime::{ActorRef, StopCause, plumbing::waits::Inspected};

use super::{Actors, Phase, State};
use crate::handover::{Batch, Content, Departure, Outbox, TASK_WAIT};

/// The state of a bucket that knows whether it has an heir.
pub(super) struct Leaving {
    outbox: Arc<Outbox>,
    cause: StopCause,
    /// Whether the heir takes the tells, so that no actor has to start for them.
    passes_on: bool,
    /// Whether the bucket expects nothing further from its predecessors.
    is_final: bool,
    /// The keys that still have an entry or a backlog.
    departures: BTreeMap<Arc<str>, Arc<Departure>>,
}

impl Leaving {
    fn add(&mut self, mut keys: Vec<Arc<str>>) {
        keys.sort_unstable();
        keys.dedup();
        keys.retain(|key| !self.departures.contains_key(key));
        let departures = self.outbox.depart(keys).into_iter();
        (self.departures).extend(departures.map(|departure| (departure.key.clone(), departure)));
    }

    /// Returns the departure of a key if there is an heir.
    pub(super) fn departure(&self, key: &str) -> Option<&Arc<Departure>> {
        let departure = self.departures.get(key);
        departure.filter(|_| self.cause == StopCause::Moved)
    }

    /// Passes the unhandled messages of an actor to the heir, if there is one.
    pub(super) fn bequeath<M: RemoteMessage>(&self, key: &str, actor: &ActorRef<M>) {
        if let Some(departure) = self.departure(key) {
            actor.bequeath(departure.clone());
        }
    }
}

impl<M> State<M> {
    pub(super) fn may_start(&self) -> bool {
        !self.is_interrupted && !self.leaving.as_ref().is_some_and(|it| it.passes_on)
    }

    fn keys(&self) -> Vec<Arc<str>> {
        let keys = self.entries.keys().chain(self.backlogs.keys());
        keys.cloned().collect()
    }
}

impl<M: RemoteMessage> Actors<M> {
    async fn until(&self, condition: impl Fn(&State<M>) -> bool) {
        loop {
            let changed = self.changed.notified();
            if condition(&self.state.locked()) {
                return;
            }
            changed.await;
        }
    }

    // Arrivals.

    /// Lets the actor of a key start once no predecessor runs it.
    pub(super) async fn await_turn(self: Arc<Self>, key: Arc<str>, confirmed: Option<NodeId>) {
        let is_waiting = |state: &State<M>| {
            let entry = state.entries.get(&key);
            entry.is_some_and(|entry| entry.phase == Phase::Waiting)
        };
        let turn = async {
            self.inheritance.wait_for(&key, confirmed.as_ref()).await;

            // The predecessor may have sent the key's state to this bucket's heir.
            self.until(|state| !state.is_seeking).await;
        };
        tokio::select! {
            biased;
            () = turn => {}
            () = self.until(|state| state.is_interrupted && !is_waiting(state)) => {}
        }

        let mut state = self.state.locked();
        let entry = state.entries.get_mut(&key);
        if let Some(entry) = entry.filter(|entry| entry.phase == Phase::Waiting) {
            entry.phase = Phase::Exited;
            self.settle(&mut state, &key);
        }
    }

    /// Takes the states and the tells of a predecessor. Returns whether it is expected to send them.
    pub(in crate::keyed) fn inherit(self: &Arc<Self>, from: &NodeId, batch: Batch) -> bool {
        let is_final = |state: &State<M>| match &state.leaving {
            Some(leaving) => leaving.is_final,
            None => state.is_interrupted,
        };
        if is_final(&self.state.locked()) {
            return false;
        }

        self.inheritance.receive(from, batch, |items| {
            let mut items = items.into_iter().peekable();
            while let Some(first) = items.next() {
                let key = Arc::from(first.key);
                let same_key = std::iter::from_fn(|| items.next_if(|item| *item.key == *key));
                let further = same_key.map(|item| item.content);
                let contents = [first.content].into_iter().chain(further).collect();
                self.inherit_key(from, &key, contents);
            }
        })
    }

    fn inherit_key(self: &Arc<Self>, from: &NodeId, key: &Arc<str>, contents: Vec<Content>) {
        let mut tells = Vec::new();
        let (mut confirmed, mut has_state) = (None, false);
        for content in contents {
            match content {
                Content::Tell(tell) => tells.push(tell),
                Content::Stopped(kept) => {
                    confirmed = Some(from);
                    has_state = kept.is_some_and(|kept| self.inheritance.states.keep(key, kept));
                }
            }
        }

        // The decoder of a tell is the user's code, so the entry is settled in a second step.
        let mut state = self.state.locked();
        if let Some(leaving) = &mut state.leaving {
            leaving.add(vec![key.clone()]);
        }
        let is_needed = has_state || !tells.is_empty();
        let entry = is_needed.then(|| self.add_entry(&mut state, key, confirmed));
        let actor = entry.flatten().map(|entry| {
            entry.has_moved_here = true;
            entry.progress.note_call();
            entry.is_inheriting = true;
            entry.actor.clone()
        });
        drop(state);

        for tell in tells {
            self.inheritance.queue(tell, actor.as_ref());
        }
        let mut state = self.state.locked();
        if let Some(entry) = state.entries.get_mut(key) {
            entry.is_inheriting = false;
        }
        self.settle(&mut state, key);
    }

    // Departures.

    pub(in crate::keyed) fn set_seeking(&self, is_seeking: bool) {
        self.state.locked().is_seeking = is_seeking;
        self.changed.notify_waiters();
    }

    pub(in crate::keyed) fn is_seeking(&self) -> bool {
        self.state.locked().is_seeking
    }

    pub(in crate::keyed) fn have_nothing_to_move(&self) -> bool {
        !self.settings.provider.has_states
            && self.count() == 0
            && self.inheritance.pending().is_empty()
    }

    /// Lets each actor stop when it has finished its work. No further call may arrive.
    pub(in crate::keyed) fn leave(self: &Arc<Self>, outbox: &Arc<Outbox>, cause: StopCause) {
        let mut state = self.state.locked();
        if state.leaving.is_some() || state.is_interrupted {
            return;
        }
        state.abandon_dropped_asks();

        let mut leaving = Leaving {
            outbox: outbox.clone(),
            cause,
            passes_on: outbox.takes_tells(),
            is_final: false,
            departures: BTreeMap::new(),
        };
        leaving.add([state.keys(), self.inheritance.states.keys()].concat());
        let keys = Vec::from_iter(leaving.departures.keys().cloned());
        state.leaving = Some(leaving);
        state.is_seeking = false;

        let groups = self.settings.node.groups();
        for entry in state.entries.values_mut() {
            entry.finishing = None;
            entry.moving = Some(groups.hint_moving(&Inspected::of(&entry.actor)));
        }
        keys.iter().for_each(|key| self.settle(&mut state, key));
        self.changed.notify_waiters();
    }

    /// Takes the next step for a key of a bucket that is leaving.
    pub(super) fn see_off(self: &Arc<Self>, state: &mut State<M>, key: &Arc<str>) {
        if state.leaving.is_some() || state.is_interrupted {
            self.changed.notify_waiters();
        }
        let Some(leaving) = &mut state.leaving else {
            return;
        };
        if state.backlogs.contains_key(key) {
            return;
        }
        let Some(entry) = state.entries.get_mut(key) else {
            leaving.departures.remove(key);
            return;
        };
        if !entry.is_undisturbed() || entry.awaits_reply {
            return;
        }

        let Some(replies) = entry.awaited_replies(Instant::now()) else {
            entry.actor.set_stop_cause(Some(leaving.cause));
            entry.finishing = Some(entry.actor.stop_when_finished(TASK_WAIT));
            return;
        };
        entry.awaits_reply = true;
        let changed = replies.changed();
        let (actors, key) = (Arc::downgrade(self), key.clone());
        task::detach(async move {
            changed.await;
            let Some(actors) = actors.upgrade() else {
                return;
            };
            let mut state = actors.state.locked();
            if let Some(entry) = state.entries.get_mut(&key) {
                entry.awaits_reply = false;
                actors.settle(&mut state, &key);
            }
        });
    }

    /// Makes the running actors pass their queued calls to the heir.
    pub(in crate::keyed) fn set_aside(&self) {
        let state = self.state.locked();
        if let Some(leaving) = state.leaving.as_ref().filter(|it| it.passes_on) {
            for (key, entry) in &state.entries {
                leaving.bequeath(key, &entry.actor);
            }
        }
    }

    /// Stops all actors after their current messages, and starts none again.
    pub(in crate::keyed) fn interrupt(self: &Arc<Self>, cause: StopCause) {
        let mut state = self.state.locked();
        state.is_interrupted = true;
        if let Some(leaving) = &mut state.leaving {
            leaving.cause = cause;
        }
        for entry in state.entries.values_mut() {
            entry.actor.set_stop_cause(Some(cause));
            match entry.phase {
                Phase::Running => entry.host.stop(false),
                Phase::Starting => entry.host.kill(),
                Phase::Waiting | Phase::Backoff | Phase::Exited => {}
            }
        }

        // With an heir, a waiting key still gets the older tells of its predecessor.
        if cause == StopCause::Moved {
            (state.keys().iter()).for_each(|key| self.settle(&mut state, key));
        } else {
            drop(state);
            self.give_up_waiting();
        }
    }

    /// Removes the keys that still wait for a predecessor. Call it after the interruption.
    pub(in crate::keyed) fn give_up_waiting(self: &Arc<Self>) {
        let mut state = self.state.locked();
        if let Some(leaving) = &mut state.leaving {
            leaving.is_final = true;
        }
        for key in state.keys() {
            let entry = state.entries.get_mut(&key);
            if let Some(entry) = entry.filter(|entry| entry.phase == Phase::Waiting) {
                entry.phase = Phase::Exited;
            }
            self.settle(&mut state, &key);
        }
    }

    async fn until_none(&self, phases: [Phase; 2]) {
        let is_over =
            |state: &State<M>| !state.entries.values().any(|it| phases.contains(&it.phase));
        self.until(is_over).await;
    }

    pub(in crate::keyed) async fn until_started(&self) {
        self.until_none([Phase::Waiting, Phase::Starting]).await;
    }

    pub(in crate::keyed) async fn until_stopped(&self) {
        self.until_none([Phase::Starting, Phase::Running]).await;
    }

    pub(in crate::keyed) async fn until_empty(&self) {
        let is_empty = |state: &State<M>| state.entries.is_empty() && state.backlogs.is_empty();
        self.until(is_empty).await;
    }
}
