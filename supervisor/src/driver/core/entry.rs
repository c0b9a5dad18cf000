//! The driver's state for each child, and the observer that forwards the child's reports.

use std::borrow::Cow;
use std::num::NonZeroU64;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use treewarden_runtime::host::{HostHandle, Life, Observer, RecyclingStep};
use treewarden_runtime::plumbing::{Contained, contain};
use treewarden_runtime::{ActorRef, AddressState, Dispatcher, ExitReason, Failure, Panic, Suspect};

use super::numbers::{number_in, numbered};
use super::recycling::Recycling;
use super::{Core, Message};
use crate::driver::{ChildSite, SupervisorCell};
use crate::events::report::TreeEvent;
use crate::events::tree_log::TreeLog;
use crate::machine::{ChildKey, ChildRole, ChildSpec, NO_CHILD, Report, Shutdown, Strategy};
use crate::spec::{Child, ChildContext, ChildKind};
use crate::tree::Tree;

/// The driver's state for one child. It is kept small, because there may be a million children.
///
/// Dropping it retires the child, which was either removed or rejected.
pub(crate) struct ChildEntry {
    pub(crate) kind: Box<dyn ChildKind>,
    pub(super) observer: Arc<ChildObserver>,
    /// The number at the end of a dynamic child's path.
    number: Option<NonZeroU64>,
    /// The message that the latest incarnation was handling when it exited. Kept until it is
    /// reported.
    pub(super) suspect: Option<Box<Suspect>>,
    /// Whether the latest incarnation was killed because it had not stopped in time.
    pub(super) is_overdue: bool,
    /// Whether its handlers have a budget.
    pub(crate) is_watched: bool,
    /// The exit reason of an overdue incarnation. Kept until it is reported.
    pub(super) late_exit: Option<Box<ExitReason>>,
    /// Whether the actor also drains when it is stopped for a restart.
    pub(super) always_drains: bool,
    /// Whether the stop of the latest incarnation has allowed a drain.
    pub(super) may_drain: bool,
    /// Whether the child has been reported as unfinished since its last start.
    pub(super) is_reported: bool,
    /// Whether the child has joined the restart group of its supervisor since its last start.
    pub(super) is_in_restart_group: bool,
    pub(super) recycling: Option<Box<Recycling>>,
}

impl ChildEntry {
    /// Builds a child without starting it. The supervisor need not be locked.
    pub(crate) fn build(
        cell: &SupervisorCell,
        child: &Child,
        site: &ChildSite<'_>,
    ) -> Result<ChildEntry, Failure> {
        // Dynamic children may share an ID, so a number makes each path unique.
        let number = cell.is_dynamic().then(|| cell.next_number());
        let path = match number {
            Some(number) => numbered(&[&cell.path, "/", &child.spec.id], number),
            None => cell.path_of(&child.spec.id),
        };

        let observer = Arc::new(ChildObserver {
            // The child has no key until the machine admits it. `assign_key` sets the key then.
            child: AtomicU64::new(NO_CHILD),
            cell: cell.myself.clone(),
            path: Arc::clone(&path),
            log: cell.log.clone(),
        });
        let mut options = child.options.clone();
        if options.dispatcher == Dispatcher::Caller {
            options.dispatcher = cell.dispatcher.clone();
        }
        options.drain.get_or_insert(cell.drains_by_default);
        child.warn_of_ignored_settings(&options.dispatcher, &path, &cell.log);
        let context = ChildContext {
            system: cell.system.clone(),
            path,
            observer: observer.clone(),
            options,
            log: cell.log.clone(),
        };

        // The blueprint may be the user's code. Its panic rejects only this child.
        let made = catch_unwind(AssertUnwindSafe(|| (child.blueprint)(context, site)));
        let panicked = |payload| Err(Failure::msg(Panic::from_payload(payload).to_string()));
        let kind = made.unwrap_or_else(panicked)?;

        Ok(ChildEntry {
            kind,
            observer,
            number: number.and_then(NonZeroU64::new),
            suspect: None,
            is_overdue: false,
            is_watched: child.options.budget.is_some(),
            late_exit: None,
            always_drains: child.options.always_drains,
            may_drain: false,
            is_reported: false,
            is_in_restart_group: false,
            recycling: None,
        })
    }

    /// Sets the state of the child's address, or of all addresses in its subtree.
    pub(crate) fn mark(&mut self, state: AddressState) {
        if state != AddressState::Restarting {
            self.close_mailbox();
            self.pass_turn_on();
        }
        self.kind.mark(state);
    }

    /// Closes the mailbox of a child that will not start again, and reports what is left in it.
    fn close_mailbox(&mut self) {
        // An overdue child has been reported as stalled.
        let is_unreported = !self.is_reported && !self.is_overdue;
        let mut has_left_work = self.kind.close_mailbox();

        // A shutdown reads the work queues at its end.
        let queues = self.kind.work_queues();
        if !queues.is_empty() {
            if self.observer.log.note_work_queues(self.path(), &queues) {
                self.is_reported = true;
            } else {
                has_left_work |= queues.iter().any(|queue| queue.is_unattended());
            }
        }

        if has_left_work && is_unreported {
            self.is_reported = true;
            if !self.observer.log.note_unfinished(self.path()) {
                self.observer.report_unfinished();
            }
        }
    }

    /// Returns the address of a child that is an actor.
    pub(crate) fn address(&self) -> Option<ChildAddress> {
        Some(ChildAddress {
            host: self.kind.host()?,
            observer: self.observer.clone(),
        })
    }

    /// Passes changed policies to the running incarnation.
    pub(super) fn reconfigure(&mut self, spec: &ChildSpec) {
        if let Err(panic) = contain(|| self.kind.configure(spec.restart, spec.shutdown)) {
            let path = self.path();
            tracing::error!(%path, %panic, "a method of a custom child kind panicked");
        }
    }

    /// Records the exit of an incarnation.
    pub(super) fn note_exit(&mut self, reason: &ExitReason, suspect: Option<Suspect>) {
        self.suspect = suspect.map(Box::new);
        if self.is_overdue {
            self.late_exit = Some(Box::new(reason.clone()));
        }
    }

    pub(crate) fn path(&self) -> &Arc<str> {
        &self.observer.path
    }

    /// Returns the child's cell if the child is a supervisor.
    pub(crate) fn supervisor(&self) -> Option<Arc<SupervisorCell>> {
        let tree: Tree = self.kind.find("")?.downcast().ok()?;
        Some(tree.cell)
    }
}

impl Drop for ChildEntry {
    fn drop(&mut self) {
        self.close_mailbox();
        self.kind.retire();
        let kind = std::mem::replace(&mut self.kind, Box::new(Dropped));
        drop(Contained::new(kind, self.observer.log.blame(self.path())));
    }
}

/// The address of an actor child, which can be read without locking its supervisor.
#[derive(Clone)]
pub(crate) struct ChildAddress {
    host: HostHandle,
    observer: Arc<ChildObserver>,
}

impl ChildAddress {
    /// Returns `None` if the child was removed, or accepts another message type.
    pub(crate) fn reference<M: Send + 'static>(&self) -> Option<ActorRef<M>> {
        self.observer.key()?;
        Some(*self.host.reference().downcast().ok()?)
    }
}

/// Takes the place of a kind that an entry has moved out in order to drop it.
struct Dropped;

impl ChildKind for Dropped {
    fn kind(&self) -> Cow<'static, str> {
        "dropped".into()
    }

    fn start(&mut self, _: u64) {}

    fn stop(&mut self) {}

    fn kill(&mut self) {}
}

impl std::fmt::Debug for ChildEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ChildEntry({})", self.path())
    }
}

/// Forwards the reports of a child to its supervisor.
pub(super) struct ChildObserver {
    /// The bits of the child's key, or [`NO_CHILD`]. It is set when the machine admits the child,
    /// which is before the first start, and cleared when the child is removed.
    child: AtomicU64,
    cell: Weak<SupervisorCell>,
    path: Arc<str>,
    log: TreeLog,
}

impl Observer for ChildObserver {
    fn on_life(&self, life: Life) {
        if let Life::Overran {
            incarnation: generation,
            overrun,
        } = life
        {
            let cell = self.cell.upgrade();
            if let Some(cell) = &cell {
                cell.overruns.fetch_add(1, Ordering::Relaxed);
            }
            // Bypass the inbox: the supervisor's task may be stuck on the same blocked worker
            // thread.
            let id = self.id(cell.as_deref());
            return self.log.record(TreeEvent {
                path: self.path.clone(),
                report: Report::Overran {
                    id,
                    generation,
                    overrun,
                },
                suspect: None,
            });
        }
        if let Some((cell, message)) = self.message(life) {
            cell.inbox.send(message);
        }
    }

    fn on_life_at_rest(&self, life: Life) {
        if let Some((cell, message)) = self.message(life) {
            crate::driver::shell::handle_inline(&cell, message);
        }
    }

    fn on_recycling(&self, step: RecyclingStep) {
        if let Some((cell, child)) = self.cell.upgrade().zip(self.key()) {
            crate::driver::shell::handle_inline(&cell, Message::Recycling { child, step });
        }
    }

    fn on_lost_results(&self) {
        // The owner of a tree without default drains limits the time for tasks itself.
        let is_expected = self
            .cell
            .upgrade()
            .is_none_or(|cell| !cell.drains_by_default);
        if !is_expected && !self.log.note_loss(&self.path) {
            self.report_unfinished();
        }
    }

    fn time_for_tasks(&self) -> Option<Duration> {
        let cell = self.cell.upgrade()?;
        let core = cell.core.locked();
        match core.machine.child(self.key()?)?.spec().shutdown {
            Shutdown::BrutalKill => Some(Duration::ZERO),
            Shutdown::Timeout(time) => Some(time),
            Shutdown::Infinity => None,
        }
    }

    fn may_abandon(&self) -> bool {
        let mut supervisors = self
            .cell
            .upgrade()
            .into_iter()
            .flat_map(SupervisorCell::lineage);
        supervisors.any(|cell| cell.abandons_hung.load(Ordering::Relaxed))
    }
}

impl ChildObserver {
    fn key(&self) -> Option<ChildKey> {
        ChildKey::from_bits(self.child.load(Ordering::Acquire))
    }

    /// Reports lost work that no shutdown report covers.
    #[cold]
    fn report_unfinished(&self) {
        let id = self.id(self.cell.upgrade().as_deref());
        self.log.record(TreeEvent {
            path: self.path.clone(),
            report: Report::Unfinished { id },
            suspect: None,
        });
    }

    /// Returns `None` if the child has no key, or if the supervisor was dropped.
    fn message(&self, life: Life) -> Option<(Arc<SupervisorCell>, Message)> {
        let child = self.key()?;
        Some((self.cell.upgrade()?, Message::Life { child, life }))
    }

    /// Sets the child's key. Returns `false` if it was already set.
    fn learn(&self, child: ChildKey) -> bool {
        let bits = child.to_bits();
        self.child
            .compare_exchange(NO_CHILD, bits, Ordering::Release, Ordering::Relaxed)
            .is_ok()
    }

    /// Derives the child's ID from its path. The ID is rarely needed, so it is not stored.
    fn id(&self, supervisor: Option<&SupervisorCell>) -> Arc<str> {
        let below = |cell: &SupervisorCell| {
            let name = self.path.strip_prefix(&*cell.path)?.strip_prefix('/')?;
            if cell.is_dynamic() {
                Some(name.rsplit_once('#')?.0)
            } else {
                Some(name)
            }
        };
        let last = || self.path.rsplit('/').next();
        supervisor
            .and_then(below)
            .or_else(last)
            .unwrap_or_default()
            .into()
    }
}

impl Core {
    /// Gives a child's observer its key, after the machine has admitted the child.
    pub(super) fn assign_key(&mut self, child: ChildKey) {
        if let Some(entry) = self.machine.handle_mut(child)
            && entry.observer.learn(child)
            && let Some(number) = entry.number
        {
            self.numbers.insert(number.get(), child);
        }
    }

    /// Drops the entry of a removed child, and adds its counters to the retained totals.
    pub(super) fn remove_entry(
        &mut self,
        child: ChildKey,
        entry: ChildEntry,
        restarts: u64,
        role: ChildRole,
    ) {
        entry.observer.child.store(NO_CHILD, Ordering::Release);
        if let Some(number) = entry.number {
            self.numbers.remove(number.get());
        }
        let totals = entry.totals(restarts, role);
        self.removed_totals.add(child, totals);
        self.announce_vacancy();
    }

    /// Returns the child with this name, which is the last segment of its path.
    pub(crate) fn find(&self, name: &str) -> Option<&ChildEntry> {
        Some(self.machine.child(self.key_of(name)?)?.handle())
    }

    /// Returns the key of the child whose path ends with this name.
    pub(crate) fn key_of(&self, name: &str) -> Option<ChildKey> {
        if !self.is_dynamic() {
            return self.machine.child_by_id(name);
        }

        // The ID itself may contain a slash, or end with a number.
        let has_name = |key: &ChildKey| {
            let child = self.machine.child(*key);
            let above = child.and_then(|child| child.handle().path().strip_suffix(name));
            above.is_some_and(|above| above.ends_with('/'))
        };
        let by_number = number_in(name).and_then(|number| self.numbers.get(number));
        by_number.filter(has_name).or_else(|| {
            let listed = self.listed.get(name).copied();
            listed.filter(|key| self.machine.child(*key).is_some())
        })
    }

    pub(crate) fn is_dynamic(&self) -> bool {
        self.machine.flags().strategy == Strategy::Dynamic
    }
}
