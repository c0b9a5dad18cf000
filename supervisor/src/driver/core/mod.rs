//! The mutable state of a running supervisor: its machine, children, timers and pending calls.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Core`]: its messages, incarnations and timers |
//! | `entry` | the state and the observer of each child |
//! | `execute` | execution of the machine's commands |
//! | `change` | changes of settings and specifications |
//! | `recycling` | replacing healthy children |
//! | `numbers` | finding dynamic children by their path |
//! | `spawned` | the requests of spawned children's handles, and how those children are stopped |
//! | `one_shots` | the table of one-shot futures, and their drain |
//! | `release` | dropping the values of children that will not start again |

mod change;
mod entry;
mod execute;
mod numbers;
pub(crate) mod one_shots;
mod recycling;
mod release;
mod spawned;

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Waker;

use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::host::{Life, RecyclingStep, RestartGroup};
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{ExitReason, Panic, Totals};

pub(crate) use self::entry::{ChildAddress, ChildEntry};
pub(crate) use self::execute::End;
use self::numbers::{Numbers, numbered};
use self::one_shots::OneShots;
use super::SupervisorCell;
use super::control::Control;
use super::inbox::EarlierMessages;
use super::reading::RemovedTotals;
use super::{Building, ChildSite, View};
use crate::error::{SiblingError, StartError, SupervisorError};
use crate::machine::{
    Answer, CallId, ChildKey, Command, Event, Exceeded, ExitCause, ExitClass, Machine, Reason,
    Request, Timer,
};
use crate::spec::Child;
use crate::spec::tuning::Equal;

impl Reason for ExitReason {
    fn class(&self) -> ExitClass {
        match self {
            ExitReason::Normal => ExitClass::Normal,
            ExitReason::Shutdown => ExitClass::Shutdown,
            ExitReason::Killed => ExitClass::Killed,
            _ => ExitClass::Failure,
        }
    }

    fn is_permanent(&self) -> bool {
        matches!(self, ExitReason::Failed(failure) if failure.is_permanent())
    }

    fn missing_dependency(&self) -> Option<&Arc<str>> {
        let ExitReason::Failed(failure) = self else {
            return None;
        };
        match (failure.downcast_ref(), failure.downcast_ref()) {
            (Some(SiblingError::Missing { name, .. }), _) => Some(name),
            // The failure of a subtree is the start error of one of its children.
            (_, Some(StartError::Child { reason, .. })) => reason.missing_dependency(),
            _ => None,
        }
    }
}

/// The maximum number of messages, of timers or of removals while the core is locked once.
const BATCH: usize = 64;

/// A message in a supervisor's inbox.
pub(crate) enum Message {
    /// The supervisor's task has started.
    Begin,
    /// A lifecycle event of a child.
    Life { child: ChildKey, life: Life },
    /// A child is due for recycling, and has its turn.
    Recycle(recycling::Turn),
    /// The progress of an actor that is recycled.
    Recycling {
        child: ChildKey,
        step: RecyclingStep,
    },
    /// The result of a child's dependency probes.
    Looked {
        child: ChildKey,
        generation: u64,
        missing: Option<Arc<str>>,
    },
    /// A request to spawn a child. It has no reply.
    Spawn(Box<Child>),
    /// The handle of a spawned child has changed its requests.
    Requested(Arc<Control>),
    /// An administration call.
    Call {
        request: Request<ChildEntry>,
        reply: Reply,
    },
    /// A command to shut down gracefully.
    Shutdown,
    /// A command to kill all children and exit.
    Kill,
}

pub(crate) type Reply = oneshot::Sender<Result<Answer, SupervisorError>>;

/// The mutable state of a supervisor.
pub(crate) struct Core {
    pub(crate) machine: Machine<ChildEntry, ExitReason>,
    /// The children of the specification in start order, with their keys unless they were deleted.
    initial: Vec<(Child, Option<ChildKey>)>,
    /// The factory of a pool's workers, or of partitions. It is released together with `initial`.
    factory: Option<Equal>,
    numbers: Numbers,
    /// The listed children of a dynamic supervisor, which are also found by their ID.
    listed: HashMap<Arc<str>, ChildKey>,
    /// Takes over from `initial` in the supervisor's last incarnation; see `release`.
    unreleased: HashMap<ChildKey, Child>,
    /// The servers that wait until the supervisor is no longer full.
    pub(crate) waiting_servers: Vec<Waker>,
    pub(crate) one_shots: OneShots,
    /// The counters of removed children.
    pub(crate) removed_totals: RemovedTotals,
    /// Counters of child exits and of this supervisor's escalations.
    pub(crate) outcomes: Totals,
    /// Pending calls in arrival order, which is usually also the order of their replies.
    calls: VecDeque<(CallId, Reply)>,
    /// The steps of shutdown plans that wait for a child's exit. Dropping a sender ends the wait.
    exit_waiters: Vec<(ChildKey, oneshot::Sender<()>)>,
    /// The restart group of an ancestor that this incarnation has joined, with all its children.
    outer_group: Option<RestartGroup>,
    /// The IDs that calls have asked for since the machine was last idle. It has not admitted those
    /// children yet, but a spawned child must not take their IDs.
    requested_ids: HashSet<Arc<str>>,
    calls_made: u64,
    /// Whether the machine's commands have filled the last slice; see `execute`.
    has_commands_left: bool,
    timers: BTreeMap<(std::time::Duration, u64), Timer>,
    /// The messages that were queued when a timer became due.
    messages_before_timers: EarlierMessages,
    /// The messages that were queued when the wait for the one-shot futures was over.
    messages_of_work: EarlierMessages,
    epoch: Instant,
    /// The time until which the supervisor's task sleeps, unless it is woken.
    sleeps_until: Option<Instant>,
    is_running: bool,
    /// The path of the last child that failed to start or exceeded a limit, and that limit.
    blamed: Option<(Arc<str>, Option<Exceeded>)>,
    /// The cause of the exit, kept until the supervisor's task takes it.
    cause: Option<ExitCause<ExitReason>>,
    /// The first panic of this incarnation's own code.
    pub(crate) crash: Option<Panic>,
    /// Whether the machine cannot even kill the children after a crash.
    pub(crate) is_broken: bool,
}

impl Core {
    pub(crate) fn new(machine: Machine<ChildEntry, ExitReason>) -> Self {
        Core {
            machine,
            initial: Vec::new(),
            factory: None,
            numbers: Numbers::default(),
            listed: HashMap::new(),
            unreleased: HashMap::new(),
            waiting_servers: Vec::new(),
            one_shots: OneShots::default(),
            removed_totals: RemovedTotals::default(),
            outcomes: Totals::default(),
            calls: VecDeque::new(),
            exit_waiters: Vec::new(),
            outer_group: None,
            requested_ids: HashSet::new(),
            calls_made: 0,
            has_commands_left: false,
            timers: BTreeMap::new(),
            messages_before_timers: EarlierMessages::default(),
            messages_of_work: EarlierMessages::default(),
            epoch: Instant::now(),
            sleeps_until: None,
            is_running: false,
            blamed: None,
            cause: None,
            crash: None,
            is_broken: false,
        }
    }

    /// The time since the epoch of the machine.
    pub(crate) fn now(&self) -> std::time::Duration {
        self.epoch.elapsed()
    }

    /// Cleans up after the incarnation has exited: drops pending calls and timers.
    pub(crate) fn close(&mut self, cell: &SupervisorCell) {
        // Dropping a reply sender wakes its caller, whose next call is then rejected.
        cell.inbox.set_open(false);
        self.is_running = false;
        self.cause = None;
        self.timers.clear();
        self.reset_one_shots(cell);
        if self.is_beyond_restart() {
            self.abandon();
        }
        cell.inbox.clear();
        self.calls.clear();
        self.exit_waiters.clear();
        self.requested_ids.clear();
    }

    /// Runs the supervisor's own code. The values of users cannot make it panic, but a waker, a log
    /// subscriber or a bug can. The state is then no longer reliable, so the supervisor is killed.
    pub(crate) fn guarded(&mut self, cell: &SupervisorCell, work: impl FnOnce(&mut Self)) {
        if let Err(panic) = contain(|| work(self)) {
            self.is_broken = self.crash.is_some() || self.machine.has_ended();
            self.crash.get_or_insert(panic);
            cell.inbox.send(Message::Kill);
        }
    }

    /// Returns whether a crash has left the machine in a state from which it cannot start again.
    pub(crate) fn is_beyond_restart(&self) -> bool {
        self.is_broken && !self.machine.has_ended()
    }

    #[cfg(feature = "cancellation")]
    pub(crate) fn is_running(&self) -> bool {
        self.is_running
    }

    /// Returns whether a new message would be the next one handled. The caller holds the core's
    /// lock, so the result stays valid.
    pub(crate) fn is_free(&self, cell: &SupervisorCell) -> bool {
        self.is_running
            && !self.has_commands_left
            && self.crash.is_none()
            && !self.machine.has_ended()
            && cell.inbox.is_empty()
    }

    /// Adds the children of the specification, before the first start.
    pub(crate) fn add_initial(
        &mut self,
        cell: &SupervisorCell,
        children: &[Child],
        above: Option<&View<'_>>,
    ) -> Result<(), StartError> {
        for (index, child) in children.iter().enumerate() {
            let building = Building {
                rest: &children[index..],
                above,
                is_root: cell.is_root(),
            };
            let key = self.add(cell, child, Some(building))?;
            self.initial.push((child.clone(), Some(key)));
        }
        Ok(())
    }

    fn add(
        &mut self,
        cell: &SupervisorCell,
        child: &Child,
        built: Option<Building<'_>>,
    ) -> Result<ChildKey, StartError> {
        let refused = |error| StartError::Invalid {
            path: cell.path.clone(),
            error,
        };
        // Validate first, so that nothing is built that would have to be undone.
        self.machine.check(&child.spec).map_err(refused)?;
        let site = ChildSite::new(cell, built.map(|building| View::of_built(building, self)));
        let entry = ChildEntry::build(cell, child, &site);
        let entry = entry.map_err(|failure| StartError::Impossible {
            path: cell.path_of(&child.spec.id),
            failure,
        })?;
        let key = self
            .machine
            .add(child.spec.clone(), entry)
            .map_err(refused)?;
        self.assign_key(key);
        self.list(&child.spec.id, key);
        Ok(key)
    }

    /// Makes the first listed child with this ID known by that ID, if the supervisor is dynamic.
    fn list(&mut self, id: &Arc<str>, key: ChildKey) {
        if self.is_dynamic() {
            self.listed.entry(id.clone()).or_insert(key);
        }
    }

    /// Prepares the next incarnation of the supervisor. Returns `false` if it is already running.
    pub(crate) fn begin(&mut self, cell: &SupervisorCell) -> bool {
        if std::mem::replace(&mut self.is_running, true) {
            return false;
        }

        self.crash = None;
        self.is_broken = false;
        self.outer_group = None;
        // Messages that arrived after the previous incarnation exited are not meant for this one.
        cell.inbox.clear();

        if self.machine.has_ended() {
            self.restore_specification(cell);
        }

        self.timers.clear();
        self.messages_before_timers.reset();
        self.messages_of_work.reset();
        cell.cancelled_restarts.locked().clear();
        cell.inbox.send(Message::Begin);
        cell.inbox.set_open(true);
        true
    }

    /// Makes each child that this incarnation starts or restarts a member of an ancestor's group.
    pub(crate) fn join_outer_group(&mut self, group: RestartGroup) {
        self.outer_group = Some(group.or_outer(self.outer_group));
    }

    /// Returns a future that resolves when the child has no incarnation, or the supervisor has exited.
    pub(crate) fn exit_of(&mut self, key: ChildKey) -> impl Future<Output = ()> + use<> {
        let (waiter, exited) = oneshot::channel();
        if self.is_running && self.machine.is_live(key) {
            self.exit_waiters.push((key, waiter));
        }
        async move { drop(exited.await) }
    }

    /// Permanently closes all addresses in the subtree.
    pub(crate) fn retire(&mut self) {
        if !self.machine.has_ended() {
            self.machine.handle(Event::Shutdown, self.epoch.elapsed());
            self.execute_removals();
        }
        if !self.machine.has_ended() {
            self.abandon();
        }
        self.release_specifications();
        self.machine.reset(&[]);
        self.execute_removals();
    }

    /// Returns the child at which `remove_finished` begins.
    pub(crate) fn first_to_remove(&self) -> Option<ChildKey> {
        let first = self.machine.children_in_start_order().next();
        first
            .map(|(key, _)| key)
            .filter(|_| self.machine.has_ended())
    }

    /// Removes a batch of the children that will not start again after the supervisor's exit.
    /// Returns the first child of the next batch.
    pub(crate) fn remove_finished(
        &mut self,
        cell: &SupervisorCell,
        first: ChildKey,
    ) -> Option<ChildKey> {
        let is_last = cell.is_last.load(Ordering::SeqCst);
        if is_last {
            self.release_specifications();
        }
        let next = self.machine.remove_finished(first, BATCH, is_last);
        self.execute_removals();
        next
    }

    /// Kills the children after this supervisor's runtime was dropped. This reaches children on
    /// other runtimes and threads, but does not wait for them.
    fn abandon(&mut self) {
        let children = self.machine.children_in_start_order();
        let children: Vec<_> = children.map(|(key, _)| key).collect();
        for child in children {
            self.with(child, |entry| {
                entry.kind.kill();
                entry.kind.retire();
            });
        }
    }

    /// Executes only the `Remove` commands of a machine that is not running.
    fn execute_removals(&mut self) {
        while let Some(command) = self.machine.poll_command() {
            if let Command::Remove {
                child,
                handle,
                restarts,
                role,
            } = command
            {
                self.remove_entry(child, handle, restarts, role);
            }
        }
    }

    /// Handles one batch of inbox messages, then fires due timers. Returns whether work is left.
    pub(crate) fn take_turn(&mut self, cell: &SupervisorCell) -> bool {
        let has_woken_futures = self.one_shots.wake_slice();
        // Commands are also left over if one of them panicked while it ran inline in a child's task.
        self.execute(cell);
        let mut handled = 0;
        while handled < BATCH
            && !self.has_commands_left
            && let Some(message) = cell.inbox.next()
        {
            handled += 1;
            if !self.machine.has_ended() {
                self.handle(cell, message);
            } else if matches!(message, Message::Kill) {
                // Only one-shot futures are left. Any other message is dropped, which fails its
                // call.
                if self.cause.is_some() && !self.one_shots.is_empty() {
                    self.cause = Some(ExitCause::Killed);
                }
                self.cut_one_shots(cell);
            }
        }
        self.messages_before_timers.note_handled(handled);
        self.messages_of_work.note_handled(handled);

        let mut is_full = handled == BATCH;
        if !self.machine.has_ended() && !self.has_commands_left {
            is_full |= self.fire_due_timers(cell) == BATCH;
            self.advance_drain(cell);
        }
        if !cell.inbox.is_empty() {
            cell.inbox.wake();
        }
        is_full || has_woken_futures || self.has_commands_left
    }

    /// Passes a message to the machine, and executes the resulting commands.
    pub(crate) fn handle(&mut self, cell: &SupervisorCell, message: Message) {
        self.tell_machine(cell, message);
        self.execute(cell);
    }

    /// Passes a message to the machine, without executing the resulting commands.
    fn tell_machine(&mut self, cell: &SupervisorCell, message: Message) {
        let event = match message {
            Message::Life { child, life } if self.follow_recycling(cell, child, &life) => return,
            Message::Life { child, life } => match self.event_of_life(child, life) {
                Some(event) => event,
                None => return,
            },

            // These do not correspond to an event of the machine.
            Message::Requested(control) => return self.apply_requests(cell, &control),
            Message::Recycle(turn) => return self.begin_recycling(cell, turn),
            Message::Recycling { child, step } => return self.follow_run_loop(child, step),

            // The machine does no I/O, so it gets a call ID and the reply channel stays here.
            Message::Call { request, reply } => Event::Call {
                call: self.register(reply),
                request,
            },
            Message::Spawn(child) => match self.make_spawned(cell, *child) {
                Some(request) => self.detached_call(request),
                None => return,
            },

            Message::Looked {
                child,
                generation,
                missing,
            } => Event::Looked {
                child,
                generation,
                missing,
            },

            Message::Begin => Event::Begin,
            Message::Shutdown => Event::Shutdown,
            Message::Kill => {
                // A thread that watches a token of the program does not exit until it is cancelled.
                cell.cancel_tokens();
                // The machine does not know the one-shot futures, so it cannot kill them.
                self.cut_one_shots(cell);
                Event::Kill
            }
        };

        self.note_requested_id(&event);
        self.machine.handle(event, self.epoch.elapsed());
    }

    /// Keeps `requested_ids` up to date. An idle machine has no queued calls.
    fn note_requested_id(&mut self, event: &Event<ChildEntry, ExitReason>) {
        if self.machine.is_idle() {
            if !self.requested_ids.is_empty() {
                self.requested_ids = HashSet::new();
            }
        } else if let Event::Call {
            request: Request::StartChild { spec, .. },
            ..
        } = event
            && !self.is_dynamic()
        {
            self.requested_ids.insert(spec.id.clone());
        }
    }

    fn is_id_taken(&self, id: &str) -> bool {
        let is_requested = !self.machine.is_idle() && self.requested_ids.contains(id);
        is_requested || self.machine.child_by_id(id).is_some()
    }

    fn register(&mut self, reply: Reply) -> CallId {
        let call = self.next_call();
        self.calls.push_back((call, reply));
        call
    }

    fn next_call(&mut self) -> CallId {
        self.calls_made += 1;
        CallId(self.calls_made)
    }

    /// Creates a call whose reply is discarded.
    fn detached_call(&mut self, request: Request<ChildEntry>) -> Event<ChildEntry, ExitReason> {
        let call = self.next_call();
        Event::Call { call, request }
    }

    /// Builds a spawned child with a unique ID, because several may be spawned under one name.
    fn make_spawned(
        &mut self,
        cell: &SupervisorCell,
        mut child: Child,
    ) -> Option<Request<ChildEntry>> {
        let name = child.spec.id.clone();
        while self.is_id_taken(&child.spec.id) {
            child.spec.id = numbered(&[&name], cell.next_number());
        }
        // If building fails, the child's handle reports the failure.
        let handle = ChildEntry::build(cell, &child, &ChildSite::new(cell, None)).ok()?;
        let spec = Box::new(child.spec);
        Some(Request::StartChild { spec, handle })
    }

    /// Converts a lifecycle event. Returns `None` if it is irrelevant to the machine.
    fn event_of_life(
        &mut self,
        child: ChildKey,
        life: Life,
    ) -> Option<Event<ChildEntry, ExitReason>> {
        Some(match life {
            // The child's observer has already recorded the overrun, without the inbox.
            Life::Overran { .. } => return None,
            Life::Started {
                incarnation: generation,
            } => Event::Started { child, generation },
            Life::Ignored {
                incarnation: generation,
            } => Event::Ignored { child, generation },

            Life::StartFailed {
                incarnation: generation,
                reason,
            } => {
                self.with(child, |entry| entry.note_exit(&reason, None));
                Event::StartFailed {
                    child,
                    generation,
                    reason,
                }
            }

            Life::Exited {
                incarnation: generation,
                reason,
                suspect,
            } => {
                // A child may react to the end of the program before its supervisor does. The
                // machine must know that before it handles the exit, or it would restart the child.
                if reason.is_orderly() && crate::program::ends() {
                    self.machine.wind_down();
                }

                // The event has no field for the suspect, so the entry keeps it.
                self.with(child, |entry| entry.note_exit(&reason, suspect));
                Event::Exited {
                    child,
                    generation,
                    reason,
                }
            }
        })
    }

    /// Fires one batch of due timers, and returns their number.
    fn fire_due_timers(&mut self, cell: &SupervisorCell) -> usize {
        let now = self.epoch.elapsed();
        if self.timers.keys().next().is_none_or(|(at, _)| *at > now) {
            self.messages_before_timers.reset();
            return 0;
        }

        // A child that has exited in time is not overdue, even if many others have exited before it.
        if !self.messages_before_timers.are_handled(&cell.inbox) {
            return 0;
        }

        let mut fired = 0;
        while fired < BATCH
            && let Some(entry) = self.timers.first_entry()
            && entry.key().0 <= now
        {
            fired += 1;
            let timer = entry.remove();
            self.machine.handle(Event::TimerFired { timer }, now);
        }
        self.execute(cell);
        fired
    }

    /// Records and returns the time until which the supervisor's task sleeps, unless it is woken.
    pub(crate) fn sleep(&mut self) -> Option<Instant> {
        self.sleeps_until = self.next_timer();
        self.sleeps_until
    }

    /// Returns whether the supervisor's task must be woken, to exit or for an earlier timer.
    pub(crate) fn needs_its_task(&self) -> bool {
        let is_due_sooner = |timer| self.sleeps_until.is_none_or(|sleeps| timer < sleeps);
        self.cause.is_some()
            || self.has_one_shot_slices_left()
            || self.next_timer().is_some_and(is_due_sooner)
    }

    /// Returns `None` if there is no timer, or if its deadline overflows `Instant`.
    fn next_timer(&self) -> Option<Instant> {
        let first = self.timers.keys().next();
        let of_machine = first.filter(|_| !self.machine.has_ended());
        let of_machine = of_machine.and_then(|(at, _)| self.epoch.checked_add(*at));
        of_machine.into_iter().chain(self.drain_timer()).min()
    }
}
