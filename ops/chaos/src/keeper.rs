//! The table of a system's active faults, and the thread that ends them.
//!
//! A dedicated thread waits for the next expiry. It does not depend on the runtime, and exists only
//! while a fault is active.
//!
//! An entry is in the table from before its fault starts until it has ended. While its effect runs
//! outside the lock, the entry has none. The caller that returns the effect checks whether the
//! fault was ended in the meantime.

use std::{
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Condvar, Mutex, PoisonError, atomic::AtomicU64},
    time::{Duration, Instant},
};

use tokio::runtime::Handle;
use treewarden_base::plural::counted;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Severity, System, SystemEvent, injection::WeakSystem};

use crate::{
    attached::BeginError,
    effect::{
        self, Effect, EffectCounter, disk::Disks, links::Links, messages::Messages, own::Own,
    },
    lease::{End, FaultId, Leases, Refused},
    order::{KINDS, Order},
    settings::Settings,
};

/// How often the thread polls a fault that another thread is about to end.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// The state that the system owns. It has only a weak reference to the system, to avoid a cycle.
pub(crate) struct Shared {
    pub(crate) settings: Settings,
    pub(crate) system: WeakSystem,
    /// The runtime on which the actors run.
    pub(crate) runtime: Handle,
    pub(crate) messages: Messages,
    pub(crate) links: Links,
    pub(crate) disks: Disks,
    pub(crate) own: Own,
    /// How often the faults of each kind had an effect.
    effect_counts: BTreeMap<&'static str, Arc<AtomicU64>>,
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    leases: Leases,
    faults: BTreeMap<FaultId, Entry>,
    has_thread: bool,
}

struct Entry {
    kind: &'static str,
    /// The fault in its text form, with its operator.
    what: String,
    path: Arc<str>,
    counter: EffectCounter,
    effect: Option<Box<dyn Effect>>,
    next_turn: Option<Instant>,
    /// Set if the fault must end as soon as its effect is returned to the table.
    ending: Option<End>,
}

/// A fault that has started.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Begun {
    /// The ID to pass to [`Chaos::end`](crate::Chaos::end).
    pub id: FaultId,
    /// A description of what the fault affects.
    pub text: String,
}

impl Shared {
    pub(crate) fn new(settings: Settings, system: &System) -> Self {
        Self {
            state: Mutex::new(State {
                leases: Leases::new(settings.faults_max, settings.time_max),
                faults: BTreeMap::new(),
                has_thread: false,
            }),
            settings,
            system: system.downgrade(),
            runtime: Handle::current(),
            messages: Messages::default(),
            links: Links::default(),
            disks: Disks::default(),
            own: Own::default(),
            effect_counts: KINDS.map(|(kind, _)| (kind, Arc::default())).into(),
            changed: Condvar::new(),
        }
    }

    /// Starts a fault. The start event is emitted before the fault has any effect.
    ///
    /// `by` names the operator in events. A fault that fails to start leaves no entry behind.
    pub(crate) fn begin(
        self: &Arc<Self>,
        system: &System,
        order: &Order,
        by: &str,
    ) -> Result<Begun, BeginError> {
        let kind = order.fault.kind();
        let plan = effect::plan(self, system, order).map_err(BeginError::Refused)?;
        let counter = EffectCounter::of_kind(self.effect_counts[kind].clone());
        let entry = Entry {
            kind,
            what: format!("{order}, by {by}"),
            path: plan.path.clone(),
            counter: counter.clone(),
            effect: None,
            next_turn: None,
            ending: None,
        };

        // The entry is added before the fault starts, so that a request to end it can find it.
        let id = {
            let mut state = self.state.locked();
            // The lease sets when the fault expires. It is refused if the fault exceeds a limit, or
            // would distort another experiment.
            let begun =
                state
                    .leases
                    .begin(order.run.clone(), by.into(), order.lasts, Instant::now());
            let id = begun.map_err(|refused| BeginError::Refused(in_words(&refused)))?;
            state.faults.insert(id, entry);
            id
        };

        let text = plan.text.clone();
        self.tell(&plan.path, "fault.began", kind, || {
            format!("{order}, by {by}: {text}")
        });

        match plan.start(counter) {
            // This runs the first turn, and ends the fault if that was requested during its start.
            Ok(effect) => self.bring_back(id, effect, Instant::now()),
            Err(why) => {
                // The start event is already out, so a second event must report the failure.
                let mut state = self.state.locked();
                state.leases.end(id);
                let entry = state.faults.remove(&id);
                drop(state);
                if let Some(entry) = entry {
                    self.tell(&entry.path, "fault.failed", kind, || {
                        format!("{}: {why}", entry.what)
                    });
                }
                return Err(BeginError::Refused(why));
            }
        }

        // The expiry thread is started, or woken so that it considers the new deadline.
        self.watch();
        Ok(Begun { id, text })
    }

    /// Runs an effect's turn and returns it to the table, or ends it if the fault was ended in the
    /// meantime.
    fn bring_back(&self, id: FaultId, mut effect: Box<dyn Effect>, now: Instant) {
        let next_turn = effect.turn(now);
        let mut state = self.state.locked();
        let Some(entry) = state.faults.get_mut(&id) else {
            return;
        };
        entry.effect = Some(effect);
        entry.next_turn = next_turn;
        if let Some(end) = entry.ending {
            let entry = state.faults.remove(&id);
            drop(state);
            self.finish(entry, end);
        }
    }

    /// Ends faults whose leases have already been removed, and returns their number.
    fn end(&self, ids: impl IntoIterator<Item = (FaultId, End)>) -> usize {
        let mut over = Vec::new();
        let mut count = 0;
        {
            let mut state = self.state.locked();
            for (id, end) in ids {
                let Some(entry) = state.faults.get_mut(&id) else {
                    continue;
                };
                count += 1;
                if entry.effect.is_some() {
                    over.push((state.faults.remove(&id), end));
                } else {
                    entry.ending = Some(end);
                }
            }
        }
        for (entry, end) in over {
            self.finish(entry, end);
        }
        count
    }

    /// Ends a fault that was removed from the table, by dropping its effect, and emits the event.
    /// The caller must not hold the lock, because the drop may run user code.
    fn finish(&self, entry: Option<Entry>, end: End) {
        let Some(Entry {
            kind,
            what,
            path,
            counter,
            effect,
            ..
        }) = entry
        else {
            return;
        };

        // A panic while one fault ends must not keep the others from ending.
        let dropped = catch_unwind(AssertUnwindSafe(|| drop(effect)));
        if dropped.is_err() {
            tracing::error!(%path, "panic while ending a fault: {what}");
        }

        let why = match end {
            End::Over => "it has expired",
            End::Abandoned => "it was not renewed",
            End::Ordered => "it was ended on request",
        };
        let times = counter.count();
        self.tell(&path, "fault.ended", end.kind(), || {
            format!(
                "{what}: {why}; had an effect {}",
                counted(times, "time", "times")
            )
        });
        tracing::debug!(kind, %path, felt = times, "a fault has ended");
    }

    fn tell(
        &self,
        path: &Arc<str>,
        kind: &'static str,
        reason: &'static str,
        text: impl FnOnce() -> String,
    ) {
        let text = text();
        tracing::info!(%path, "{kind}: {text}");
        if let Some(system) = self.system.upgrade() {
            system.emit_event(|| {
                let severity = match kind {
                    "fault.failed" => Severity::Warn,
                    _ => Severity::Info,
                };
                SystemEvent::new(path.clone(), kind, text)
                    .severity(severity)
                    .reason(reason)
            });
        }
    }

    /// Ends the faults of a run, or all faults if `run` is `None`. Returns their number.
    pub(crate) fn end_all(&self, run: Option<&str>) -> usize {
        let ids = self.state.locked().leases.end_all(run);
        self.end(ids.into_iter().map(|id| (id, End::Ordered)))
    }

    /// Ends one fault. Returns `false` if it has already ended.
    pub(crate) fn end_one(&self, id: FaultId) -> bool {
        let is_there = self.state.locked().leases.end(id);
        is_there && self.end([(id, End::Ordered)]) > 0
    }

    /// Renews the faults of a run, and returns their number.
    pub(crate) fn renew(&self, run: &str) -> usize {
        self.state.locked().leases.renew(run, Instant::now())
    }

    /// Returns the active faults in their text form.
    pub(crate) fn active(&self) -> Vec<String> {
        let state = self.state.locked();
        state
            .faults
            .values()
            .map(|fault| fault.what.clone())
            .collect()
    }

    /// Returns each kind with its number of active faults and its number of effects.
    pub(crate) fn figures(&self) -> Vec<(&'static str, u64, u64)> {
        let state = self.state.locked();
        let active = |kind| {
            state
                .faults
                .values()
                .filter(|fault| fault.kind == kind)
                .count() as u64
        };
        let counts = self.effect_counts.iter().map(|(kind, count)| {
            let times = count.load(std::sync::atomic::Ordering::Relaxed);
            (*kind, active(*kind), times)
        });
        counts.collect()
    }

    /// Wakes the expiry thread, or starts it if necessary.
    fn watch(self: &Arc<Self>) {
        let mut state = self.state.locked();
        if state.has_thread {
            self.changed.notify_one();
            return;
        }
        if state.faults.is_empty() {
            return;
        }
        let shared = self.clone();
        let thread = std::thread::Builder::new().name("chaos".into());
        match thread.spawn(move || shared.keep()) {
            Ok(_) => state.has_thread = true,
            Err(error) => {
                drop(state);
                tracing::error!(%error, "failed to start the thread that expires faults; ending all faults now");
                self.end_all(None);
            }
        }
    }

    /// Runs the expiry thread until no fault is left. It ends the faults whose leases have expired,
    /// and runs the turns of effects, which are their periodic work, such as a repeated crash.
    fn keep(&self) {
        let mut state = self.state.locked();
        loop {
            let now = Instant::now();
            let expired = state.leases.over(now);
            let due = state.faults.iter_mut().filter_map(|(id, entry)| {
                let is_due = entry.next_turn.is_some_and(|turn| turn <= now);
                let effect = if is_due { entry.effect.take() } else { None };
                Some((*id, effect?))
            });
            let due: Vec<_> = due.collect();

            if !expired.is_empty() || !due.is_empty() {
                // Effects may run user code, so they run outside the lock.
                drop(state);
                // An expired fault that is also due is only marked here. `bring_back` ends it after
                // a last turn.
                self.end(expired);
                for (id, effect) in due {
                    self.bring_back(id, effect, now);
                }
                state = self.state.locked();
                continue;
            }

            // The flag is cleared under the same lock as this check, so `watch` starts a new thread
            // for any later fault.
            if state.faults.is_empty() {
                state.has_thread = false;
                return;
            }

            let turns = state.faults.values().filter_map(|entry| entry.next_turn);
            let next = turns.chain(state.leases.next_end()).min();
            // If there is no deadline, another thread is about to end the last fault.
            let wait = next.map_or(LOOK_AGAIN, |next| next.saturating_duration_since(now));
            let waited = self.changed.wait_timeout(state, wait);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}

fn in_words(refused: &Refused) -> String {
    match refused {
        Refused::TooMany { max } => {
            format!("the limit of {max} active faults is reached; end one first")
        }
        Refused::TooLong { max } => {
            format!("a fault lasts {} at most", crate::fields::in_words(*max))
        }
        Refused::Busy { by } => format!(
            "an experiment or a fault of {by} is under way, and another fault would distort it; wait until it ends, or end it with `treewarden chaos stop`"
        ),
    }
}
