//! Recycling, here called renewal: replacing the incarnation of a child that has not failed.
//!
//! A child that is due is asked to exit without a deadline, so its current work is not cut off. The
//! supervisor handles other events in the meantime. After the exit, the child is started again at
//! once, [out of turn](super::out_of_turn) and regardless of its restart type. This counts toward no
//! limit. A failure while it exits is treated as an ordinary failure.
//!
//! **Only one child is renewed at a time.** The next one is asked only after the previous one is
//! running again, and the ages have jitter. All but one of a pool's workers therefore stay
//! available. An actor whose tasks are slow defers its renewal and keeps handling messages, so it
//! passes its turn on.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use treewarden_base::random::share;

use super::command::TimerSubject;
use super::draining::DrainCommand;
use super::{
    ChildKey, ChildSpec, Command, ExitClass, Machine, Reason, Report, Restart, Status, Timer,
};
use crate::policy::Recycle;

/// The longest interval between checks of a child's message count, memory and turn to be renewed.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// The maximum fraction of its configured age by which a child is renewed early.
const SPREAD: f64 = 0.1;

/// Why a child is renewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Due {
    /// It has run for long enough.
    Age,
    /// It has handled enough messages.
    Messages,
    /// It holds too much memory.
    Memory,
}

impl fmt::Display for Due {
    /// Describes the threshold that was reached.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Due::Age => "it has run for long enough",
            Due::Messages => "it has handled enough messages",
            Due::Memory => "it holds too much memory",
        })
    }
}

/// The state of the children that are configured for renewal.
#[derive(Debug, Default)]
pub(super) struct Renewals {
    watched: BTreeMap<ChildKey, Watched>,
    /// The child and incarnation that were last asked to exit for renewal.
    latest: Option<(ChildKey, u64)>,
    /// The incarnations that were asked earlier, and exit when their tasks have ended.
    deferred: BTreeMap<ChildKey, u64>,
    /// The message counts of the actors that are starting.
    handled_at_start: BTreeMap<ChildKey, u64>,
}

#[derive(Debug)]
struct Watched {
    generation: u64,
    /// The timer for the next check.
    timer: Timer,
    old_at: Option<Duration>,
    /// The address's message count at the start of this incarnation, or else at its first
    /// measurement.
    handled_before: Option<u64>,
    is_due: Option<Due>,
    /// The limits under which `is_due` was decided.
    limits: Limits,
}

/// The limits of a policy, without the function that measures the memory.
#[derive(Clone, Copy, Debug)]
struct Limits {
    age: Option<Duration>,
    messages: Option<u64>,
    bytes: Option<u64>,
}

impl Limits {
    fn of(recycle: &Recycle) -> Self {
        Limits {
            age: recycle.age,
            messages: recycle.messages,
            bytes: recycle.memory.as_ref().map(|(bytes_max, _)| *bytes_max),
        }
    }

    /// Returns whether both have the same limit for this cause.
    fn agree_on(self, other: Self, due: Due) -> bool {
        match due {
            Due::Age => self.age == other.age,
            Due::Messages => self.messages == other.messages,
            Due::Memory => self.bytes == other.bytes,
        }
    }
}

impl ChildSpec {
    pub(crate) fn recycle(&self) -> Option<&Recycle> {
        self.extras.as_ref()?.recycle.as_ref()
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Records the message count of an actor before its start. It may have handled a whole backlog
    /// by the first measurement.
    pub(crate) fn note_handled_at_start(&mut self, key: ChildKey, handled: u64) {
        self.renewals.handled_at_start.insert(key, handled);
    }

    /// Schedules the first renewal check for an incarnation that has just started.
    pub(super) fn expect_renewal(&mut self, key: ChildKey, now: Duration) {
        // The child's renewal is complete, so a later failure must not hold up the next one.
        self.renewals.latest.take_if(|(latest, _)| *latest == key);
        let handled_before = self.renewals.handled_at_start.remove(&key);
        self.watch(key, handled_before, None, now);
    }

    /// Applies a changed policy to a running child, which may never exit otherwise.
    pub(super) fn review_renewal(&mut self, key: ChildKey, now: Duration) {
        let Some(child) = self.children.get(key) else {
            return;
        };
        let Some(limits) = child.spec.recycle().map(Limits::of) else {
            return;
        };
        if child.status() != Status::Running || self.is_asked_to_renew(key, child.generation) {
            return;
        }

        let watched = self.renewals.watched.get(&key);
        let watched = watched.filter(|watched| watched.generation == child.generation);
        let handled_before = watched.and_then(|watched| watched.handled_before);

        // A child stays due under the limit that it has reached, so that frequent changes do not
        // postpone its renewal forever. Under another limit, the next check decides.
        let is_due = watched.and_then(|watched| {
            let is_unchanged = |due: &Due| watched.limits.agree_on(limits, *due);
            watched.is_due.filter(is_unchanged)
        });
        self.forget_renewal(key);
        self.watch(key, handled_before, is_due, now);
    }

    /// Schedules the first check of a running child under its current policy.
    fn watch(
        &mut self,
        key: ChildKey,
        handled_before: Option<u64>,
        is_due: Option<Due>,
        now: Duration,
    ) {
        let random_share = SPREAD * share(self.random.next_u64());
        let Some(child) = self.children.get(key) else {
            return;
        };
        let Some(recycle) = child.spec.recycle() else {
            return;
        };

        // The ages are spread, so that children that start together are not due together.
        let generation = child.generation;
        let age = recycle.age.map(|age| age.mul_f64(1.0 - random_share));
        let old_at = age.map(|age| child.started_at.saturating_add(age).max(now));
        let limits = Limits::of(recycle);
        let is_measured = recycle.is_measured();
        let at = if is_measured {
            // Measure a baseline now, because the messages of earlier incarnations do not count.
            Some(now)
        } else {
            old_at
        };

        // A policy without an age, a message limit and a memory limit never makes the child due.
        let Some(at) = at else { return };

        // The timer of the previous incarnation may still be pending.
        self.forget_renewal(key);
        let timer = self.set_timer(TimerSubject::Renewal(key), at);
        let watched = Watched {
            generation,
            timer,
            old_at,
            handled_before,
            is_due,
            limits,
        };
        self.renewals.watched.insert(key, watched);
    }

    /// Cancels the renewal checks of a child.
    pub(super) fn forget_renewal(&mut self, key: ChildKey) {
        self.renewals.deferred.remove(&key);
        self.renewals.handled_at_start.remove(&key);
        if let Some(Watched { timer, .. }) = self.renewals.watched.remove(&key) {
            self.command(Command::CancelTimer { timer });
        }
    }

    /// Handles the timer for a child's renewal check.
    ///
    /// It renews the child if that is due and no other renewal is in progress. Otherwise it
    /// schedules the next check. A measurement only marks the child as due for that check.
    pub(super) fn look_at_age(&mut self, key: ChildKey, timer: Timer, now: Duration) {
        let Some(watched) = self.renewals.watched.get_mut(&key) else {
            return;
        };

        // The timer may have been replaced while its message waited in the inbox.
        if watched.timer != timer {
            return;
        }

        if watched.old_at.is_some_and(|at| at <= now) {
            watched.is_due.get_or_insert(Due::Age);
        }
        let generation = watched.generation;
        let is_due = watched.is_due;

        let has_turn = self.renewals.latest == Some((key, generation));
        let is_meant = |child: &super::Child<H, R>| {
            let is_current = child.generation == generation && child.status() == Status::Running;
            // A change of specification may have removed the setting, but cannot cancel a renewal.
            is_current && (has_turn || child.spec.recycle().is_some())
        };
        if !self.children.get(key).is_some_and(is_meant) {
            self.renewals.watched.remove(&key);
            return;
        }

        // The child has been asked, and the measurement finds out whether it defers its renewal.
        if has_turn {
            let child = key;
            self.command(Command::Measure { child, generation });
            return self.look_again(key, now);
        }

        // The child is about to stop anyway, and its queue would have no next incarnation.
        if self.stop_cause().is_some() {
            self.renewals.watched.remove(&key);
            return;
        }

        // Only one child is recycled at a time. The others are checked again later.
        if let Some(due) = is_due
            && self.is_turn_free()
        {
            self.renew_child(key, due);
        }
        if is_due.is_none() {
            let child = key;
            self.command(Command::Measure { child, generation });
        }
        self.look_again(key, now);
    }

    fn look_again(&mut self, key: ChildKey, now: Duration) {
        let recycle = self.children.get(key).and_then(|c| c.spec.recycle());
        let is_measured = recycle.is_some_and(Recycle::is_measured);
        let random_share = share(self.random.next_u64()) / 2.0;
        let Some(watched) = self.renewals.watched.get(&key) else {
            return;
        };
        let soon = now.saturating_add(LOOK_EVERY.mul_f64(1.0 - random_share));
        let at = match watched.old_at {
            Some(old_at) if !is_measured && watched.is_due.is_none() => old_at.max(now),
            _ => soon,
        };
        let timer = self.set_timer(TimerSubject::Renewal(key), at);
        if let Some(watched) = self.renewals.watched.get_mut(&key) {
            watched.timer = timer;
        }
    }

    /// Handles the response to [`Command::Measure`].
    pub(super) fn handle_measured(
        &mut self,
        key: ChildKey,
        generation: u64,
        handled: u64,
        memory: Option<u64>,
    ) {
        let child = self.children.get(key);
        let Some(recycle) = child.and_then(|child| child.spec.recycle()) else {
            return;
        };
        let Some(watched) = self.renewals.watched.get_mut(&key) else {
            return;
        };
        if watched.generation != generation {
            return;
        }
        let before = *watched.handled_before.get_or_insert(handled);
        let memory_max = recycle.memory.as_ref().map(|(bytes_max, _)| *bytes_max);
        if recycle
            .messages
            .is_some_and(|most| handled.saturating_sub(before) >= most)
        {
            watched.is_due.get_or_insert(Due::Messages);
        } else if memory.zip(memory_max).is_some_and(|(is, max)| is > max) {
            watched.is_due.get_or_insert(Due::Memory);
        }
    }

    /// Returns whether the last renewed child is running again, or is not worth waiting for.
    fn is_turn_free(&self) -> bool {
        let Some((key, generation)) = self.renewals.latest else {
            return true;
        };
        self.children
            .get(key)
            .is_none_or(|child| match child.status() {
                Status::Running => child.generation > generation,
                Status::Stopped | Status::AwaitingGroup => true,
                // Identical siblings would fail to start too, and their pool would have no worker.
                Status::Restarting => !self.flags.stop_together,
                _ => false,
            })
    }

    fn renew_child(&mut self, key: ChildKey, due: Due) {
        let Some(child) = self.visit(key) else { return };
        let id = child.spec.id.clone();
        let generation = child.generation;
        self.renewals.latest = Some((key, generation));
        self.report(
            key,
            Report::Renewing {
                id,
                generation,
                due,
            },
        );
        // Another incarnation follows.
        self.tell_own_restart(key, Restart::Permanent);
        let child = key;
        self.command(Command::Renew { child, generation });
    }

    /// Passes the turn on, because this incarnation keeps running until its tasks have ended.
    pub(crate) fn defer_renewal(&mut self, key: ChildKey, generation: u64) {
        if self.renewals.latest == Some((key, generation)) {
            self.forget_renewal(key);
            self.renewals.latest = None;
            self.renewals.deferred.insert(key, generation);
        }
    }

    pub(super) fn is_asked_to_renew(&self, key: ChildKey, generation: u64) -> bool {
        self.renewals.latest == Some((key, generation))
            || self.renewals.deferred.get(&key) == Some(&generation)
    }

    /// Returns whether this incarnation exited because of a renewal.
    pub(super) fn is_renewed(&self, key: ChildKey, generation: u64, class: ExitClass) -> bool {
        // Any other class means that the child failed, or happened to finish at the same time.
        class == ExitClass::Shutdown && self.is_asked_to_renew(key, generation)
    }

    /// Notes an exit that no restart follows, in case it was for a renewal.
    pub(super) fn cancel_renewal(&mut self, key: ChildKey) {
        let generation = self.children.get(key).map(|child| child.generation);
        if generation.is_some_and(|generation| self.is_asked_to_renew(key, generation)) {
            self.command_drain(DrainCommand::CancelRenewal { child: key });
        }
    }

    /// Starts the next incarnation of a child that exited for renewal.
    pub(super) fn start_renewed(&mut self, key: ChildKey, now: Duration) {
        self.await_restart(key, Status::Restarting);
        self.start(key, now);
        if self.is_about_to_restart(key) {
            self.join_restart_group(key);
        }
    }
}
