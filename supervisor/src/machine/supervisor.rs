//! The `Machine` type: its current activity, its inbox, and the dispatch of events.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::random::Random;

use super::children::Children;
use super::command::TimerSubject;
use super::draining::{Drain, DrainCommand, Intake};
use super::exclusion::Exclusions;
use super::intensity::RestartLog;
use super::needs::Pause;
use super::removed::RemovedChildren;
use super::together::Together;
use super::{
    AdminError, Answer, CallId, Child, ChildCounts, ChildKey, ChildSpec, Command, Event, ExitCause,
    Flags, Reason, Report, Request, Restart, SpecError, Status, Strategy, Target, Timer,
};

/// The sans-I/O state machine of a supervisor. See the [module](super) for the order of calls.
///
/// `H` is the driver's handle for each child, and `R` is its type of exit reason.
#[derive(Debug)]
pub struct Machine<H, R> {
    pub(super) flags: Flags,
    pub(super) children: Children<H, R>,
    pub(super) activity: Activity<R>,
    pub(super) restart_log: RestartLog,
    /// The restart type of this supervisor. See [`set_own_restart`](Self::set_own_restart).
    pub(super) own_restart: Restart,
    /// Whether this is the supervisor's first incarnation, and no retry follows if its start fails.
    pub(super) is_first_run: bool,
    pub(super) random: Random,
    removed: RemovedChildren<H, R>,
    pub(super) drain: Drain<R>,
    pub(super) together: Together,
    pub(super) exclusions: Exclusions,
    /// The first child of the group that has joined because its restart waits for a start.
    pub(super) delayed_group: Option<ChildKey>,
    /// Whether a child has stopped permanently during the shutdown, and released its channels.
    pub(super) has_released_child: bool,
    inbox: VecDeque<Message<H>>,
    inbox_search: InboxSearch,
    commands: VecDeque<Output<Removed, R>>,
    timers_set: u64,
    #[cfg(feature = "unstable-machines")]
    children_visited: u64,
    /// Whether the whole program is shutting down, and not only this supervisor.
    pub(super) winds_down: bool,
}

/// The supervisor's current activity. A variant that names a child takes its next step when the
/// [operation](super::operation) of that child has ended.
#[derive(Clone, Debug)]
pub(super) enum Activity<R> {
    /// `Begin` has not arrived.
    NotBegun,
    /// The supervisor is ready to handle the next inbox message.
    Idle,
    /// The initial start of all children.
    StartAll { starting: ChildKey },
    /// A child is starting because of a call. `before` is its previous status, or `None` if the
    /// call supplied its specification.
    StartForCall {
        call: CallId,
        child: ChildKey,
        before: Option<Status>,
    },
    /// A child is restarted alone.
    RestartOne { child: ChildKey },
    /// A group is being stopped because `origin` failed.
    StopGroup {
        origin: ChildKey,
        then: AfterGroupStop,
        stopping: ChildKey,
    },
    /// A group is being restarted after a failure.
    StartGroup { starting: ChildKey },
    /// A child is stopped because of a call. `is_for_restart` is whether that call then starts it
    /// again.
    TerminateForCall {
        call: CallId,
        child: ChildKey,
        is_for_restart: bool,
    },
    /// All children are being stopped, but `next` has to wait for the intake and the work in flight.
    Drain {
        cause: ExitCause<R>,
        next: Option<ChildKey>,
    },
    /// All children are being stopped sequentially.
    StopAll {
        cause: ExitCause<R>,
        stopping: ChildKey,
        next: Option<ChildKey>,
    },
    /// All children are being stopped concurrently. `left` of them have not exited yet.
    StopTogether { cause: ExitCause<R>, left: usize },
    /// The supervisor has ended.
    Ended,
}

/// The next step after the group of a failed child has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AfterGroupStop {
    /// Restart the group immediately.
    Start,
    /// Restart the group, which was stopped once already before the failed child's pause.
    Resume,
    /// Wait for the backoff of the failed child.
    Wait,
}

/// A command of either type. They share one queue, because their order matters.
#[derive(Debug)]
pub(crate) enum Output<H, R> {
    Command(Command<H, R>),
    Drain(DrainCommand),
}

/// A placeholder for the handle of a removed child, until its command is polled.
#[derive(Debug)]
pub(super) struct Removed;

/// An event that is queued in arrival order while the supervisor is busy.
#[derive(Debug)]
enum Message<H> {
    Exit {
        child: ChildKey,
        generation: u64,
    },
    /// Retries a failed restart after the messages that arrived earlier (OTP: `try_again_restart`).
    TryAgain {
        child: ChildKey,
        generation: u64,
    },
    BackoffOver {
        child: ChildKey,
        timer: Timer,
    },
    Looked {
        child: ChildKey,
        generation: u64,
        missing: Option<Arc<str>>,
    },
    Call {
        call: CallId,
        request: Request<H>,
    },
}

/// The progress of a busy supervisor's search for the messages of dependencies. Without it, each
/// event would inspect the whole inbox again.
#[derive(Debug, Default)]
struct InboxSearch {
    dependencies: BTreeSet<ChildKey>,
    /// The number of messages at the front of the inbox that concern none of `dependencies`. Reset
    /// it whenever that part of the inbox changes.
    skipped: usize,
}

/// A call from `Tree::spawn` that has waited in the inbox.
pub(super) struct QueuedSpawn<H> {
    pub(super) call: CallId,
    pub(super) spec: ChildSpec,
    pub(super) handle: H,
}

impl<H, R: Reason> Machine<H, R> {
    /// Creates a supervisor without children. `seed` affects only jitter and the children's keys.
    #[must_use]
    pub fn new(flags: Flags, seed: u64) -> Self {
        // The keys differ between supervisors, so that the key of another one's child finds nothing.
        let first_serial = Random::new(seed).next_u64() as u32;
        Machine {
            children: Children::new(flags.strategy != Strategy::Dynamic, first_serial),
            restart_log: RestartLog::default(),
            own_restart: Restart::Permanent,
            is_first_run: true,
            activity: Activity::NotBegun,
            random: Random::new(seed),
            removed: RemovedChildren::new(),
            drain: Drain::new(),
            together: Together::default(),
            exclusions: Exclusions::default(),
            delayed_group: None,
            has_released_child: false,
            inbox: VecDeque::new(),
            inbox_search: InboxSearch::default(),
            commands: VecDeque::new(),
            timers_set: 0,
            #[cfg(feature = "unstable-machines")]
            children_visited: 0,
            winds_down: false,
            flags,
        }
    }

    /// Adds a child that `Begin` will start, after those added before.
    ///
    /// # Errors
    ///
    /// Fails if the ID is taken or the combination of settings is invalid. Nothing is added.
    pub fn add(&mut self, spec: ChildSpec, handle: H) -> Result<ChildKey, SpecError> {
        spec.check(self.flags.auto_shutdown)?;
        spec.check_needs(|id| self.child_by_id(id).is_some())?;
        let id = spec.id.clone();
        let key = self
            .children
            .push(spec, handle)
            .ok_or(SpecError::DuplicateId { id })?;
        self.children.set_specified(key, true);
        Ok(key)
    }

    /// Checks whether [`add`](Self::add) would accept this specification, before the caller builds
    /// the handle.
    ///
    /// # Errors
    ///
    /// Returns the same errors as `add`.
    pub fn check(&self, spec: &ChildSpec) -> Result<(), SpecError> {
        spec.check(self.flags.auto_shutdown)?;
        spec.check_needs(|id| self.child_by_id(id).is_some())?;
        match self.child_by_id(&spec.id) {
            None => Ok(()),
            Some(_) => Err(SpecError::DuplicateId {
                id: spec.id.clone(),
            }),
        }
    }

    /// Records that the whole program is shutting down. From now on, a child is not restarted after
    /// an orderly exit, even if it is permanent.
    pub fn wind_down(&mut self) {
        self.winds_down = true;
    }

    /// Records that the driver has dropped the values of a child that will not start again.
    pub(crate) fn note_release(&mut self) {
        self.has_released_child = true;
    }

    /// The settings.
    #[must_use]
    pub fn flags(&self) -> &Flags {
        &self.flags
    }

    /// Replaces the limits. Earlier restarts count toward the new intensity.
    pub(crate) fn set_limits(&mut self, flags: Flags) {
        self.flags = Flags {
            strategy: self.flags.strategy,
            stop_together: self.flags.stop_together,
            ..flags
        };
    }

    /// Sets whether the supervisor's next incarnation starts this child.
    pub(crate) fn set_specified(&mut self, key: ChildKey, is_specified: bool) {
        self.children.set_specified(key, is_specified);
    }

    /// Puts the children in this start order. Unlisted children follow in their previous order.
    pub(crate) fn reorder(&mut self, order: &[ChildKey]) {
        self.children.reorder(order);
    }

    /// Returns the next number of the sequence that the seed determines.
    pub(crate) fn next_random(&mut self) -> u64 {
        self.random.next_u64()
    }

    /// Returns a child, or `None` once its [`Command::Remove`] has been polled.
    #[must_use]
    pub fn child(&self, key: ChildKey) -> Option<&Child<H, R>> {
        self.children.get(key).or_else(|| self.removed.get(key))
    }

    /// Returns the handle that the driver supplied with a child.
    #[must_use]
    pub fn handle_mut(&mut self, key: ChildKey) -> Option<&mut H> {
        let child = self.children.get_mut(key);
        let child = child.or_else(|| self.removed.get_mut(key));
        child.map(|child| &mut child.handle)
    }

    /// Returns the child with this ID. A dynamic supervisor always returns `None`.
    #[must_use]
    pub fn child_by_id(&self, id: &str) -> Option<ChildKey> {
        self.children.by_id(id)
    }

    /// All children.
    pub fn children_in_start_order(&self) -> impl Iterator<Item = (ChildKey, &Child<H, R>)> {
        self.children.iter_in_start_order()
    }

    /// Returns the children in a range of slots, in slot order, each with a rank that increases in
    /// start order. A child never changes its slot ([`ChildKey::index`]), so a reader that iterates
    /// over [all slots](Self::slot_count) in slices sees each child once.
    pub fn children_in_slots(
        &self,
        slots: std::ops::Range<usize>,
    ) -> impl Iterator<Item = (u32, &Child<H, R>)> {
        self.children.in_slots(slots)
    }

    /// Returns the children that were in a range of slots, and whose `Remove` has not been polled.
    pub(crate) fn removed_from_slots(
        &self,
        slots: std::ops::Range<usize>,
    ) -> impl Iterator<Item = &Child<H, R>> {
        let removed = self.removed.iter();
        removed.filter_map(move |(key, child)| slots.contains(&key.index()).then_some(child))
    }

    /// How many slots the table of children has, free ones included.
    #[must_use]
    pub fn slot_count(&self) -> usize {
        self.children.slot_count()
    }

    /// Returns the numbers of children by category.
    #[must_use]
    pub fn counts(&self) -> ChildCounts {
        self.children.counts()
    }

    /// Whether the supervisor is not waiting for a child to start or stop.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        matches!(self.activity, Activity::Idle)
    }

    /// Returns the one child whose start or exit the activity waits for.
    pub(super) fn busy_with(&self) -> Option<ChildKey> {
        match self.activity {
            Activity::StartAll { starting: key }
            | Activity::StartGroup { starting: key }
            | Activity::StartForCall { child: key, .. }
            | Activity::RestartOne { child: key }
            | Activity::StopGroup { stopping: key, .. }
            | Activity::TerminateForCall { child: key, .. }
            | Activity::StopAll { stopping: key, .. } => Some(key),
            Activity::NotBegun
            | Activity::Idle
            | Activity::Drain { .. }
            | Activity::StopTogether { .. }
            | Activity::Ended => None,
        }
    }

    /// Returns the child whose start the activity waits for.
    pub(super) fn awaited_start(&self) -> Option<ChildKey> {
        self.busy_with().filter(|key| {
            let child = self.children.get(*key);
            child.is_some_and(|child| child.status() == Status::Starting)
        })
    }

    /// Returns whether a caller is stopping this child in order to start it again.
    pub(crate) fn is_stopping_for_restart(&self, key: ChildKey) -> bool {
        matches!(
            self.activity,
            Activity::TerminateForCall { child, is_for_restart: true, .. } if child == key
        )
    }

    /// Returns why the supervisor is stopping all its children, if it is.
    pub(crate) fn exit_cause(&self) -> Option<&ExitCause<R>> {
        match &self.activity {
            Activity::Drain { cause, .. }
            | Activity::StopAll { cause, .. }
            | Activity::StopTogether { cause, .. } => Some(cause),
            _ => None,
        }
    }

    /// Returns whether the siblings of a failed child are being stopped.
    pub(crate) fn is_stopping_group(&self) -> bool {
        matches!(self.activity, Activity::StopGroup { .. })
    }

    pub(super) fn is_starting_group(&self) -> bool {
        matches!(self.activity, Activity::StartGroup { .. })
    }

    /// Whether `Exit` has been commanded.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        matches!(self.activity, Activity::Ended)
    }

    /// Returns the number of accesses to children and to their queued messages so far, as a measure
    /// of the machine's cost.
    #[cfg(feature = "unstable-machines")]
    #[must_use]
    pub fn children_visited(&self) -> u64 {
        self.children_visited
    }

    /// Resets an exited supervisor for its next start, with only the children in `keep`, in that
    /// order. Keys, generations and histories are kept, so that stale events are not mistaken for
    /// new ones. It has no effect before [`Command::Exit`].
    pub fn reset(&mut self, keep: &[ChildKey]) {
        if !self.has_ended() {
            return;
        }
        let kept: HashSet<_> = keep.iter().copied().collect();
        let all: Vec<_> = self
            .children
            .iter_in_start_order()
            .map(|(key, _)| key)
            .collect();
        for key in all {
            if !kept.contains(&key) {
                self.remove_child(key);
            } else if let Some(child) = self.children.get_mut(key) {
                child.forget_failures();
                child.intake = Intake::No;
                self.children.set_status(key, Status::Stopped);
            }
        }
        self.children.reorder(keep);
        self.restart_log = RestartLog::default();
        self.activity = Activity::NotBegun;
        self.is_first_run = false;
        self.drain = Drain::new();
        self.has_released_child = false;
    }

    /// Handles an event that occurred at `now`. Poll the commands afterwards.
    pub fn handle(&mut self, event: Event<H, R>, now: Duration) {
        self.finish_sweep();
        match event {
            Event::Begin => {
                if matches!(self.activity, Activity::NotBegun) {
                    self.begin_starting_all(now);
                }
            }
            Event::Started { child, generation } => self.handle_started(child, generation, now),
            Event::Ignored { child, generation } => self.handle_ignored(child, generation, now),
            // The child's status, and not the kind of event, decides whether this is a failed
            // start.
            Event::StartFailed {
                child,
                generation,
                reason,
            }
            | Event::Exited {
                child,
                generation,
                reason,
            } => {
                self.handle_ended(child, generation, reason, now);
            }
            // The inbox is handled only while the supervisor is idle. A deadline must interrupt an
            // activity, so it bypasses the inbox.
            Event::TimerFired { timer } => match timer.subject {
                TimerSubject::Together => self.handle_shared_deadline(timer, now),
                TimerSubject::Deadline(child) => self.handle_deadline(child, timer, now),
                TimerSubject::Backoff(child) => {
                    // An origin is forgotten during its pause; see `earliest_due_origin`.
                    if self.takes_siblings(child) {
                        self.children.add_group_origin(child);
                    }
                    self.inbox.push_back(Message::BackoffOver { child, timer })
                }
            },
            Event::Looked {
                child,
                generation,
                missing,
            } => self.inbox.push_back(Message::Looked {
                child,
                generation,
                missing,
            }),
            Event::Call { call, request } => self.receive_call(call, request, now),
            Event::WorkAwaited => self.handle_work_awaited(),
            Event::Shutdown => self.request_shutdown(now),
            Event::Kill => self.begin_kill(now),
        }

        // A shutdown overtakes the queued messages.
        if self.stop_cause().is_some() {
            self.advance_drain(now);
        }
        self.handle_inbox(now);
        #[cfg(debug_assertions)]
        if !self.is_sweeping() {
            self.check_invariants();
        }
    }

    /// Queues a call, or rejects it if the supervisor is stopping its children.
    fn receive_call(&mut self, call: CallId, request: Request<H>, now: Duration) {
        if let Request::TerminateChild(Target::Key(key)) = request {
            self.stop_ahead_of_turn(key, call, now);
        }

        // While a requested shutdown only drains, the activity is none of these. Calls are then
        // still served, because the work in flight may depend on them.
        match self.activity {
            Activity::Drain { .. }
            | Activity::StopAll { .. }
            | Activity::StopTogether { .. }
            | Activity::Ended => self.reply(call, Err(AdminError::ShuttingDown)),
            _ => self.inbox.push_back(Message::Call { call, request }),
        }
    }

    /// Returns the next command, or `None` if there are no more until the next event.
    #[inline(always)]
    pub fn poll_command(&mut self) -> Option<Command<H, R>> {
        loop {
            if let Output::Command(command) = self.poll_output()? {
                return Some(command);
            }
        }
    }

    /// Like `poll_command`, for a driver that has work in flight.
    #[inline(always)]
    pub(crate) fn poll_output(&mut self) -> Option<Output<H, R>> {
        while self.commands.is_empty() && self.is_sweeping() {
            self.advance_sweep();
        }
        match self.commands.pop_front()? {
            Output::Command(command) => command
                .try_map_handle(|key, Removed| self.removed.take_handle(key))
                .map(Output::Command),
            Output::Drain(command) => Some(Output::Drain(command)),
        }
    }

    #[cfg(debug_assertions)]
    pub(super) fn is_inbox_empty(&self) -> bool {
        self.inbox.is_empty()
    }

    /// Takes the next message. A busy supervisor takes only those that restart a dependency of the
    /// child that it waits for; see `out_of_turn`.
    fn next_message(&mut self) -> Option<Message<H>> {
        if self.is_idle() || self.inbox.is_empty() {
            self.inbox_search.skipped = 0;
            return self.inbox.pop_front();
        }

        let dependencies = self.dependencies_to_restart();
        if dependencies.is_empty() {
            return None;
        }
        if dependencies != self.inbox_search.dependencies {
            self.inbox_search = InboxSearch {
                dependencies,
                skipped: 0,
            };
        }

        let search = &mut self.inbox_search;
        loop {
            #[cfg(feature = "unstable-machines")]
            {
                self.children_visited += 1;
            }
            match self.inbox.get(search.skipped)? {
                Message::Exit { child, .. }
                | Message::TryAgain { child, .. }
                | Message::BackoffOver { child, .. }
                | Message::Looked { child, .. }
                    if search.dependencies.contains(child) =>
                {
                    return self.inbox.remove(search.skipped);
                }
                _ => search.skipped += 1,
            }
        }
    }

    /// Handles the queued messages in order, until one of them makes the supervisor busy.
    fn handle_inbox(&mut self, now: Duration) {
        while let Some(message) = self.next_message() {
            // A message may be stale by now, because a group restart or a call has handled its
            // child.
            match message {
                Message::Exit { child, generation } => {
                    let is_current = |c: &mut Child<H, R>| {
                        c.generation == generation && c.status() == Status::Ended
                    };
                    if self.visit(child).is_some_and(is_current) {
                        self.decide_about_exit(child, now);
                    }
                }
                Message::TryAgain { child, generation } => {
                    let is_current = |c: &mut Child<H, R>| {
                        c.generation == generation && c.status() == Status::Restarting
                    };
                    if self.visit(child).is_some_and(is_current) {
                        self.restart_when_possible(child, now);
                    }
                }
                Message::BackoffOver { child, timer } => {
                    let is_over = |pause: &mut Box<Pause>| pause.timer == timer;
                    let pause = self.visit(child).map(|child| child.pause.take_if(is_over));
                    if let Some(pause) = pause.flatten() {
                        self.end_pause(child, *pause, now);
                    }
                }
                Message::Looked {
                    child,
                    generation,
                    missing,
                } => self.handle_looked(child, generation, missing, now),
                Message::Call { call, request } => self.handle_request(call, request, now),
            }
        }
        self.join_start_in_progress(now);
    }

    /// Handles the exit of a child that was starting, running or stopping.
    fn handle_ended(&mut self, key: ChildKey, generation: u64, reason: R, now: Duration) {
        let Some(child) = self
            .visit(key)
            .filter(|child| child.generation == generation)
        else {
            return;
        };
        let status = child.status();

        // The exit of an incarnation is handled only once.
        if !status.is_live() {
            return;
        }
        self.end_operation(key);
        if self.is_exit_awaited(key) {
            return self.handle_stopped(key, reason, now);
        }

        self.note_group_origin(key);
        if status == Status::Starting {
            return self.handle_start_failed(key, reason, now);
        }

        // The exit may wait in the inbox, and that time is no part of the run. If the child has
        // stopped ahead of its turn, that turn takes the exit as its stop.
        if status == Status::Running {
            self.note_end_of_run(key, now);
        }
        self.children.set_status(key, Status::Ended);
        if let Some(child) = self.children.get_mut(key) {
            child.forget_runs();
            child.ended_with = Some(reason);
        }
        self.close_address_if_last(key);
        self.join_stop_in_progress(key);
        self.inbox.push_back(Message::Exit {
            child: key,
            generation,
        });
    }

    /// Ends what has waited for the exit of a child, apart from the activity.
    pub(super) fn end_operation(&mut self, key: ChildKey) {
        self.clear_deadline(key);
        self.note_exit_in_drain(key);
        self.answer_ahead_of_turn(key);
    }

    /// Returns whether the exit of a live child completes a stop, so that it needs no decision. No
    /// retry follows a start that fails during a shutdown.
    pub(super) fn is_exit_awaited(&self, key: ChildKey) -> bool {
        match self.children.get(key).map(Child::status) {
            Some(Status::Starting) => self.exit_cause().is_some(),
            Some(Status::Stopping) => !self.is_out_of_turn(key) || self.is_finished_with(key),
            _ => false,
        }
    }

    pub(super) fn try_again_later(&mut self, child: ChildKey, generation: u64) {
        self.inbox
            .push_back(Message::TryAgain { child, generation });
    }

    /// Returns whether the inbox holds the retry of a start that has failed in a group.
    pub(super) fn is_group_retry_queued(&self) -> bool {
        self.inbox.iter().any(|message| match message {
            Message::TryAgain { child, .. } => self.takes_siblings(*child),
            _ => false,
        })
    }

    /// Removes the spawns from the inbox, and returns them in arrival order.
    pub(super) fn take_queued_spawns(&mut self) -> Vec<QueuedSpawn<H>> {
        let mut spawns = Vec::new();
        self.inbox_search.skipped = 0;
        for message in std::mem::take(&mut self.inbox) {
            match message {
                Message::Call {
                    call,
                    request: Request::StartChild { spec, handle },
                } if spec.is_spawn() => spawns.push(QueuedSpawn {
                    call,
                    spec: *spec,
                    handle,
                }),
                other => self.inbox.push_back(other),
            }
        }
        spawns
    }

    /// Empties the inbox before the supervisor exits. Calls get an error, and other messages are
    /// dropped.
    pub(super) fn refuse_waiting_calls(&mut self) {
        self.inbox_search.skipped = 0;
        for message in std::mem::take(&mut self.inbox) {
            if let Message::Call { call, .. } = message {
                self.reply(call, Err(AdminError::ShuttingDown));
            }
        }
    }

    /// Returns a child, and counts the access.
    pub(super) fn visit(&mut self, key: ChildKey) -> Option<&mut Child<H, R>> {
        #[cfg(feature = "unstable-machines")]
        {
            self.children_visited += 1;
        }
        self.children.get_mut(key)
    }

    pub(super) fn command(&mut self, command: Command<Removed, R>) {
        self.commands.push_back(Output::Command(command));
    }

    pub(super) fn command_drain(&mut self, command: DrainCommand) {
        self.commands.push_back(Output::Drain(command));
    }

    pub(super) fn report(&mut self, child: ChildKey, report: Report<R>) {
        self.command(Command::Report { child, report });
    }

    pub(super) fn reply(&mut self, call: CallId, result: Result<Answer, AdminError<R>>) {
        self.command(Command::Reply { call, result });
    }

    pub(super) fn set_timer(&mut self, subject: TimerSubject, at: Duration) -> Timer {
        self.timers_set += 1;
        let timer = Timer {
            sequence: self.timers_set,
            at,
            subject,
        };
        self.command(Command::SetTimer { timer });
        timer
    }

    /// Drops a child and its spec.
    pub(super) fn remove_child(&mut self, key: ChildKey) {
        self.cancel_backoff(key);
        if let Some(child) = self.children.remove(key) {
            // The supervisor's next incarnation restores a specified child, with its exclusion.
            if !child.is_specified {
                self.lift_exclusion(key);
            }
            let restarts = child.restarts;
            let role = child.spec.role;
            self.removed.insert(key, child);
            self.command(Command::Remove {
                child: key,
                handle: Removed,
                restarts,
                role,
            });
        }
    }
}
