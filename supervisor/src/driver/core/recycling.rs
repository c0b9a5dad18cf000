//! Recycling: replacing the incarnation of a child that has not failed.
//!
//! The state machine takes no part, and sees one child that keeps running. An actor's run loop
//! replaces the instance itself. Any other child is asked to exit without a deadline, and is started
//! again here. A failure in between is an ordinary exit.
//!
//! A task for each incarnation finds out when it is due. **A supervisor recycles one child at a
//! time,** and the ages have jitter, so all but one of a pool's workers stay available.

use std::mem;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, oneshot};
use treewarden_base::random::{Random, share};
use treewarden_runtime::host::{Life, RecyclingStep};
use treewarden_runtime::plumbing::contain;
use treewarden_runtime::{AddressState, ExitReason, NodeReading};

use super::{ChildEntry, Core, Message};
use crate::driver::{StopCause, SupervisorCell};
use crate::machine::{ChildKey, Report, Restart};
use crate::policy::{Due, Memory};

/// The longest interval between checks of a child's message count and memory.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// The maximum fraction of its configured age by which a child is recycled early.
const SPREAD: f64 = 0.1;

/// The state of a child that has, or has had, a recycling policy.
#[derive(Default)]
pub(super) struct Recycling {
    stage: Stage,
    started_at: Duration,
    /// The child's message count at the start of this incarnation.
    handled_before: u64,
    turn: Option<OwnedSemaphorePermit>,
    /// Dropping it ends the task that checks the incarnation.
    watch: Option<oneshot::Sender<()>>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    NotBegun,
    /// The incarnation has been asked to end.
    Ending,
    /// Its successor is starting.
    Starting,
}

/// The request to recycle an incarnation that is due.
pub(crate) struct Turn {
    child: ChildKey,
    generation: u64,
    due: Due,
    permit: OwnedSemaphorePermit,
}

impl ChildEntry {
    /// Returns how many messages the child has handled. A large stash would make each successor due
    /// at once if the messages that it stashes again counted.
    fn handled(&self) -> u64 {
        let mut node = NodeReading::new(self.path().clone(), "", "");
        self.kind.figures(&mut node);
        let times_stashed = self.kind.host().map_or(0, |host| host.times_stashed());
        node.totals.handled.saturating_sub(times_stashed)
    }

    /// Records the message count of a child that has a policy. Call it before each start, because an
    /// actor may have handled a whole backlog when its start is reported.
    pub(super) fn begin_count(&mut self) {
        let handled = self.handled();
        self.recycling.get_or_insert_default().handled_before = handled;
    }

    pub(super) fn is_being_recycled(&self) -> bool {
        let recycling = self.recycling.as_ref();
        recycling.is_some_and(|recycling| recycling.stage != Stage::NotBegun)
    }

    /// Lets the supervisor recycle another child.
    pub(super) fn pass_turn_on(&mut self) {
        if let Some(recycling) = &mut self.recycling {
            recycling.turn = None;
        }
    }
}

impl Core {
    /// Follows an event of a child that may be recycled. Returns whether the event was the exit of
    /// a recycling, which the machine must not see.
    pub(super) fn follow_recycling(
        &mut self,
        cell: &SupervisorCell,
        key: ChildKey,
        life: &Life,
    ) -> bool {
        let Some(child) = self.machine.child(key) else {
            return false;
        };
        let Some(stage) = child.handle().recycling.as_ref().map(|state| state.stage) else {
            return false;
        };
        let generation = child.generation();
        let is_running = self.machine.is_running(key);
        let awaits_exit = stage == Stage::Ending && child.handle().kind.host().is_none();

        match life {
            Life::Started { incarnation } if *incarnation == generation => {
                if stage == Stage::Starting && is_running {
                    let id = child.spec().id.clone();
                    self.report(cell, key, Report::Started { id, generation });
                }
                self.note_start(cell, key);
            }
            Life::Exited {
                incarnation,
                reason: ExitReason::Shutdown,
                ..
            } if *incarnation == generation && awaits_exit && is_running => {
                self.start_successor(cell, key);
                return true;
            }
            Life::Exited { incarnation, .. }
            | Life::StartFailed { incarnation, .. }
            | Life::Ignored { incarnation }
                if *incarnation == generation =>
            {
                // Identical siblings would fail to start too, and their pool would have no worker.
                let keeps_turn = self.machine.flags().stop_together;
                self.with_recycling(key, |recycling| {
                    recycling.stage = Stage::NotBegun;
                    recycling.watch = None;
                    recycling.turn.take_if(|_| !keeps_turn);
                });
            }
            _ => {}
        }
        false
    }

    /// Follows the run loop of an actor that is recycled.
    pub(super) fn follow_run_loop(&mut self, key: ChildKey, step: RecyclingStep) {
        match step {
            RecyclingStep::Deferred => self.with(key, ChildEntry::pass_turn_on),
            RecyclingStep::Replaced => {
                self.machine.begin_generation(key, self.now());
                self.with(key, ChildEntry::begin_count);
                self.with_recycling(key, |recycling| recycling.stage = Stage::Starting);
            }
        }
    }

    fn with_recycling(&mut self, key: ChildKey, change: impl FnOnce(&mut Recycling)) {
        self.with(key, |entry| change(entry.recycling.get_or_insert_default()));
    }

    fn note_start(&mut self, cell: &SupervisorCell, key: ChildKey) {
        // The count of a custom kind may begin again with each incarnation.
        self.with(key, |entry| {
            if entry.kind.host().is_none() {
                entry.begin_count();
            }
        });
        let now = self.now();
        self.with_recycling(key, |recycling| {
            recycling.stage = Stage::NotBegun;
            recycling.started_at = now;
            recycling.turn = None;
        });
        self.watch_incarnation(cell, key);
    }

    /// Applies a changed policy to a child, whose running incarnation may never exit otherwise.
    pub(super) fn review_recycling(&mut self, cell: &SupervisorCell, key: ChildKey) {
        let Some(child) = self.machine.child(key) else {
            return;
        };
        let started_at = child.started_at;
        if child.handle().is_being_recycled() {
            return;
        }
        if child.handle().recycling.is_none() {
            self.with(key, ChildEntry::begin_count);
            self.with_recycling(key, |recycling| recycling.started_at = started_at);
        }
        if self.machine.is_running(key) {
            self.watch_incarnation(cell, key);
        }
    }

    /// Starts the task that checks the current incarnation, in place of any earlier one.
    fn watch_incarnation(&mut self, cell: &SupervisorCell, key: ChildKey) {
        let mut random = Random::new(self.machine.next_random());
        let Some(generation) = self.machine.child(key).map(|child| child.generation()) else {
            return;
        };
        let watch = Watch {
            supervisor: cell.myself.clone(),
            child: key,
            generation,
            age_share: 1.0 - SPREAD * share(random.next_u64()),
        };

        let (sender, has_ended) = oneshot::channel();
        self.with_recycling(key, |recycling| recycling.watch = Some(sender));
        cell.system.spawn_task(&cell.runtime, async move {
            tokio::select! {
                biased;
                _ = has_ended => {}
                _ = watch.run(random) => {}
            }
        });
    }

    /// Asks an incarnation to end, unless it or its supervisor is about to stop anyway.
    pub(super) fn begin_recycling(&mut self, cell: &SupervisorCell, turn: Turn) {
        let key = turn.child;
        let is_meant = self.machine.is_running(key) && self.machine.stop_cause().is_none();
        let child = self.machine.child(key).filter(|child| {
            is_meant && child.generation() == turn.generation && !child.handle().is_being_recycled()
        });
        let Some(child) = child else { return };
        let renewing = Report::Renewing {
            id: child.spec().id.clone(),
            generation: turn.generation,
            due: turn.due,
        };
        self.report(cell, key, renewing);

        // A subtree must know that another incarnation follows before it stops its children.
        self.machine.tell_own_restart(key, Restart::Permanent);
        self.execute_commands(cell);
        self.with_recycling(key, |recycling| {
            recycling.stage = Stage::Ending;
            recycling.turn = Some(turn.permit);
        });
        self.with(key, |entry| {
            if let Some(subtree) = entry.supervisor() {
                subtree.set_parents_cause(StopCause::Replacement);
            }
            entry.kind.renew();
        });
    }

    fn start_successor(&mut self, cell: &SupervisorCell, key: ChildKey) {
        let generation = self.machine.begin_generation(key, self.now());
        self.execute_commands(cell);
        self.with_recycling(key, |recycling| recycling.stage = Stage::Starting);

        // A start ends the membership in a restart group, whose restart has yet to stop this child.
        let mut is_in_group = false;
        self.with(key, |entry| {
            is_in_group = entry.is_in_restart_group;
            entry.mark(AddressState::Restarting);
        });
        self.start(cell, key, generation);
        if is_in_group {
            self.join_restart_group(cell, key);
        }
    }
}

/// The task that checks one incarnation.
struct Watch {
    supervisor: Weak<SupervisorCell>,
    child: ChildKey,
    generation: u64,
    /// The part of its configured age after which the incarnation is due.
    age_share: f64,
}

/// The result of one check.
enum Check {
    Due(Due),
    /// The child is due after this time at the latest.
    NotYet {
        time_left: Duration,
        is_measured: bool,
    },
}

impl Watch {
    /// Requests the recycling once the child is due and has its turn. Returns `None` if it never is.
    async fn run(self, mut random: Random) -> Option<()> {
        let turns = self.supervisor.upgrade()?.recycling_turn.clone();
        let mut permit = None;

        // The first check measures nothing. A child that is always over its limit would otherwise be
        // recycled without a pause.
        let mut measures = false;
        loop {
            match (
                self.check(mem::replace(&mut measures, true))?,
                permit.take(),
            ) {
                // The child may no longer be due after this wait, so it is checked again.
                (Check::Due(_), None) => permit = Arc::clone(&turns).acquire_owned().await.ok(),
                (Check::Due(due), Some(permit)) => {
                    let turn = Turn {
                        child: self.child,
                        generation: self.generation,
                        due,
                        permit,
                    };
                    self.supervisor.upgrade()?.post(Message::Recycle(turn));
                    return Some(());
                }
                (
                    Check::NotYet {
                        time_left,
                        is_measured,
                    },
                    unused,
                ) => {
                    drop(unused);
                    let interval = CHECK_EVERY.mul_f64(1.0 - share(random.next_u64()) / 2.0);
                    let pause = if is_measured {
                        time_left.min(interval)
                    } else {
                        time_left
                    };
                    tokio::time::sleep(pause).await;
                }
            }
        }
    }

    /// Returns `None` if the child is gone, or has no policy.
    fn check(&self, measures: bool) -> Option<Check> {
        let supervisor = self.supervisor.upgrade()?;
        let core = supervisor.core.locked();
        let child = core.machine.child(self.child)?;
        let policy = child.spec().recycle()?.clone();
        let entry = child.handle();
        let recycling = entry.recycling.as_ref()?;

        let age = core.now().saturating_sub(recycling.started_at);
        let age_max = policy.age.map(|age| age.mul_f64(self.age_share));
        let time_left = age_max.map_or(Duration::MAX, |most| most.saturating_sub(age));
        let handled = entry.handled().saturating_sub(recycling.handled_before);
        let has_own_memory = matches!(policy.memory, Some((_, Memory::Own)));
        let own_memory = has_own_memory.then(|| entry.kind.memory()).flatten();
        drop(core);

        // The program's function may panic, and may look up a child, which locks the core.
        let exceeds = |(bytes_max, source): &(u64, Memory)| match source {
            Memory::Own => own_memory > Some(*bytes_max),
            Memory::Measured(measure) => contain(|| measure()).ok() > Some(*bytes_max),
        };
        Some(if time_left.is_zero() {
            Check::Due(Due::Age)
        } else if measures && policy.messages.is_some_and(|most| handled >= most) {
            Check::Due(Due::Messages)
        } else if measures && policy.memory.as_ref().is_some_and(exceeds) {
            Check::Due(Due::Memory)
        } else {
            Check::NotYet {
                time_left,
                is_measured: policy.is_measured(),
            }
        })
    }
}
