//! What changes while a supervisor runs: the machine, its children, timers and callers.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | [`Core`]: what reaches it, its incarnations, its timers |
//! | `entry` | what is kept with each child, and who brings its reports |
//! | `execute` | how the machine's commands are carried out |
//! | `change` | other settings and specifications |
//! | `numbers` | finding dynamic children by their path |

mod change;
mod entry;
mod execute;
mod numbers;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use tokio::sync::oneshot;
use tokio::time::Instant;
use treewarden_runtime::host::Life;
use treewarden_runtime::{ExitReason, Failure, Totals};

pub(crate) use self::entry::ChildEntry;
pub(crate) use self::execute::End;
use self::numbers::Numbers;
use crate::cell::SupervisorCell;
use crate::child::Child;
use crate::error::{CallError, StartError};
use crate::machine::{
    AdminError, Answer, CallId, Changed, ChildKey, Command, Event, Exceeded, ExitCause, ExitClass,
    Machine, Reason, Request, Target, Timer,
};
use crate::reading::RemovedTotals;
use crate::siblings::{Building, View};
use crate::spawn::Address;
use crate::supervisor::Supervisor;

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
}

/// How many messages are handled with one lock of the core.
const BATCH: usize = 64;

/// What reaches a supervisor.
pub(crate) enum Message {
    /// Its task has been started.
    Begin,
    /// A child reports.
    Life { child: ChildKey, life: Life },
    /// Somebody adds a child.
    StartChild { child: Box<Child>, reply: Reply },
    /// How a child fares that is renewed from time to time.
    Measured {
        child: ChildKey,
        generation: u64,
        handled: u64,
        memory: Option<u64>,
    },
    /// Somebody has looked for what a child needs.
    Looked {
        child: ChildKey,
        generation: u64,
        missing: Option<Arc<str>>,
    },
    /// Somebody spawns a child, and waits for nothing.
    Spawn(Box<Child>),
    /// A spawned child is to stop.
    Abort(Arc<Address>),
    /// Somebody gives it other settings and specifications.
    Change {
        supervisor: Box<Supervisor>,
        reply: ChangeReply,
    },
    /// Somebody asks for something else.
    Call {
        request: Request<ChildEntry>,
        reply: Reply,
    },
    /// The supervisor is to end in order.
    Shutdown,
    /// The supervisor is to end at once.
    Kill,
}

pub(crate) type Reply = oneshot::Sender<Result<Answer, CallError>>;
pub(crate) type ChangeReply = oneshot::Sender<Result<Changed, CallError>>;

/// Everything that changes while a supervisor runs.
pub(crate) struct Core {
    pub(crate) machine: Machine<ChildEntry, ExitReason>,
    /// The children of the specification, in start order, and their keys unless they have been deleted.
    initial: Vec<(Child, Option<ChildKey>)>,
    numbers: Numbers,
    /// What children have counted that have been removed.
    pub(crate) removed_totals: RemovedTotals,
    /// Ends of children, and how often this supervisor gave up.
    pub(crate) outcomes: Totals,
    /// In the order in which they came, which is mostly that of the answers.
    calls: VecDeque<(CallId, Reply)>,
    /// Changes that wait until the machine is idle.
    changes: VecDeque<(Box<Supervisor>, ChangeReply)>,
    calls_made: u64,
    dynamic_children_made: u64,
    /// Where the path of a dynamic child is put together.
    last_path: String,
    timers: BTreeMap<(std::time::Duration, u64), Timer>,
    epoch: Instant,
    /// Until when the supervisor's task sleeps, unless somebody wakes it.
    sleeps_until: Option<Instant>,
    is_running: bool,
    /// The path of the child that failed last at a start or beyond a limit, and that limit.
    blamed: Option<(Arc<str>, Option<Exceeded>)>,
    /// Why it is to end, until its task has heard of it.
    cause: Option<ExitCause<ExitReason>>,
}

impl Core {
    pub(crate) fn new(machine: Machine<ChildEntry, ExitReason>) -> Self {
        Core {
            machine,
            initial: Vec::new(),
            numbers: Numbers::default(),
            removed_totals: RemovedTotals::default(),
            outcomes: Totals::default(),
            calls: VecDeque::new(),
            changes: VecDeque::new(),
            calls_made: 0,
            dynamic_children_made: 0,
            last_path: String::new(),
            timers: BTreeMap::new(),
            epoch: Instant::now(),
            sleeps_until: None,
            is_running: false,
            blamed: None,
            cause: None,
        }
    }

    /// The time since the epoch of the machine.
    pub(crate) fn now(&self) -> std::time::Duration {
        self.epoch.elapsed()
    }

    /// The incarnation has ended: nobody is answered any more, and nothing is due.
    pub(crate) fn close(&mut self, cell: &SupervisorCell) {
        // Dropping the other end answers those who still wait. The core is locked, so no call is added.
        cell.inbox.clear();
        self.calls.clear();
        self.changes.clear();
        self.timers.clear();
        self.cause = None;
        self.is_running = false;
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_running
    }

    /// Whether a message that comes now is the next one. The core is locked, so that it stays so.
    pub(crate) fn is_free(&self, cell: &SupervisorCell) -> bool {
        self.is_running && !self.machine.has_ended() && cell.inbox.is_empty()
    }

    /// Adds the children of the specification, before the first start.
    pub(crate) fn add_initial(
        &mut self,
        cell: &SupervisorCell,
        children: &[Child],
        above: Option<&View<'_>>,
    ) -> Result<(), StartError> {
        for (index, child) in children.iter().enumerate() {
            let rest = &children[index..];
            let key = self.add(cell, child, Some(Building { rest, above }))?;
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
        // Before anything is made that would have to be undone.
        self.machine.check(&child.spec).map_err(refused)?;
        let entry = self
            .make(cell, child, built)
            .map_err(|failure| StartError::Impossible {
                path: cell.path_of(&child.spec.id),
                failure,
            })?;
        let key = self
            .machine
            .add(child.spec.clone(), entry)
            .map_err(refused)?;
        self.assign_key(key);
        Ok(key)
    }

    /// Prepares the next incarnation of the supervisor; false if it runs already.
    pub(crate) fn begin(&mut self, cell: &SupervisorCell) -> bool {
        if std::mem::replace(&mut self.is_running, true) {
            return false;
        }
        // What arrived after the end of the incarnation before was not meant for this one.
        cell.inbox.clear();
        if self.machine.has_ended() {
            let lost: Vec<_> = self
                .initial
                .iter()
                .map(|(_, key)| key.and_then(|key| self.machine.child(key)))
                .map(|child| child.is_none())
                .collect();
            for (index, lost) in lost.into_iter().enumerate() {
                if lost {
                    let child = self.initial[index].0.clone();
                    // It could be made and added before; should that fail now, it stays away as if it had been deleted.
                    self.initial[index].1 = self.add(cell, &child, None).ok();
                }
            }
            let keep: Vec<_> = self.initial.iter().filter_map(|(_, key)| *key).collect();
            self.machine.renew(&keep);
            self.execute_removals();
        }
        self.timers.clear();
        cell.inbox.send(Message::Begin);
        true
    }

    /// Ends all addresses below: no order follows.
    pub(crate) fn retire(&mut self) {
        if !self.machine.has_ended() {
            self.machine.handle(Event::Shutdown, self.epoch.elapsed());
        }
        if !self.machine.has_ended() {
            self.abandon();
        }
        self.machine.renew(&[]);
        self.execute_removals();
    }

    /// The runtime of this supervisor was dropped under it. What runs elsewhere, on other runtimes and threads, is to end as well,
    /// though nobody waits for it.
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

    /// Carries out the removals of a machine that does not run.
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

    /// Works off what waits in the inbox, and what is due.
    pub(crate) fn take_turn(&mut self, cell: &SupervisorCell) {
        // What is left if an order panicked in the task of a child.
        self.execute(cell);
        for _ in 0..BATCH {
            if self.machine.has_ended() {
                return; // what waits is dropped when the task ends
            }
            let Some(message) = cell.inbox.next() else {
                break;
            };
            self.handle(cell, message);
        }
        self.fire_due_timers(cell);
        if !cell.inbox.is_empty() {
            cell.inbox.wake();
        }
    }

    /// Tells the machine, and does what it says.
    pub(crate) fn handle(&mut self, cell: &SupervisorCell, message: Message) {
        self.tell_machine(cell, message);
        self.execute(cell);
    }

    fn tell_machine(&mut self, cell: &SupervisorCell, message: Message) {
        let event = match message {
            Message::Life { child, life } => match self.event_of_life(child, life) {
                Some(event) => event,
                None => return,
            },
            Message::Change { supervisor, reply } => {
                self.changes.push_back((supervisor, reply));
                return;
            }
            Message::Call { request, reply } => Event::Call {
                call: self.register(reply),
                request,
            },
            Message::StartChild { mut child, reply } => match self.make_tuned(cell, &mut child) {
                Ok(handle) => {
                    let call = self.register(reply);
                    Event::Call {
                        call,
                        request: Request::StartChild {
                            spec: Box::new(child.spec),
                            handle,
                        },
                    }
                }
                Err(failure) => {
                    let _ = reply.send(Err(AdminError::StartFailed(ExitReason::Failed(failure))));
                    return;
                }
            },
            Message::Measured {
                child,
                generation,
                handled,
                memory,
            } => Event::Measured {
                child,
                generation,
                handled,
                memory,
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
            Message::Spawn(child) => match self.make_spawned(cell, *child) {
                Some(request) => self.call_of_nobody(request),
                None => return,
            },
            Message::Abort(address) => match self.key_at(&address) {
                Some(key) => self.call_of_nobody(Request::TerminateChild(Target::Key(key))),
                None => return,
            },
            Message::Begin => Event::Begin,
            Message::Shutdown => Event::Shutdown,
            Message::Kill => Event::Kill,
        };
        self.machine.handle(event, self.epoch.elapsed());
    }

    /// A child that is added by itself.
    fn make_tuned(
        &mut self,
        cell: &SupervisorCell,
        child: &mut Child,
    ) -> Result<ChildEntry, Failure> {
        if let Some(tune) = cell.log.tune() {
            tune.child(&cell.path_of(&child.spec.id), child);
        }
        self.make(cell, child, None)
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

    /// Nobody waits for the answer.
    fn call_of_nobody(&mut self, request: Request<ChildEntry>) -> Event<ChildEntry, ExitReason> {
        let call = self.next_call();
        Event::Call { call, request }
    }

    /// A child with a free id: several may be spawned under one name.
    fn make_spawned(
        &mut self,
        cell: &SupervisorCell,
        mut child: Child,
    ) -> Option<Request<ChildEntry>> {
        let name = child.spec.id.clone();
        while self.machine.child_by_id(&child.spec.id).is_some() {
            self.dynamic_children_made += 1;
            child.spec.id = format!("{name}#{}", self.dynamic_children_made).into();
        }
        // If it cannot be made, its handle hears of it.
        let handle = self.make(cell, &child, None).ok()?;
        let spec = Box::new(child.spec);
        Some(Request::StartChild { spec, handle })
    }

    /// `None`: it has ended.
    fn key_at(&self, address: &Address) -> Option<ChildKey> {
        self.key_of(address.path.get()?.rsplit('/').next()?)
    }

    /// `None`: the machine need not know.
    fn event_of_life(
        &mut self,
        child: ChildKey,
        life: Life,
    ) -> Option<Event<ChildEntry, ExitReason>> {
        Some(match life {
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
                if reason.is_orderly() && crate::program::ends() {
                    self.machine.wind_down();
                }
                self.with(child, |entry| entry.note_exit(&reason, suspect));
                Event::Exited {
                    child,
                    generation,
                    reason,
                }
            }
        })
    }

    fn fire_due_timers(&mut self, cell: &SupervisorCell) {
        let now = self.epoch.elapsed();
        while let Some(entry) = self.timers.first_entry()
            && entry.key().0 <= now
        {
            let timer = entry.remove();
            self.machine.handle(Event::TimerFired { timer }, now);
        }
        self.execute(cell);
    }

    /// For how long the supervisor's task is to sleep unless somebody wakes it.
    pub(crate) fn sleep(&mut self) -> Option<Instant> {
        self.sleeps_until = self.next_timer();
        self.sleeps_until
    }

    /// Whether the supervisor's task has something to do that it does not know of.
    pub(crate) fn needs_its_task(&self) -> bool {
        let is_due_sooner = |timer| self.sleeps_until.is_none_or(|sleeps| timer < sleeps);
        self.cause.is_some() || self.next_timer().is_some_and(is_due_sooner)
    }

    /// `None`: there is none, or it is due past the end of time.
    fn next_timer(&self) -> Option<Instant> {
        let ((at, _), _) = self.timers.first_key_value()?;
        self.epoch.checked_add(*at)
    }
}
