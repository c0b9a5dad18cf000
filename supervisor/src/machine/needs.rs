//! Restarts that wait for a child's dependencies.
//!
//! A child that fails because its database is down would fail again at each restart, until the
//! supervisor gives up and also stops the children that need no database. The machine therefore
//! checks a child's [dependencies](Need) before restarting it. While one is unavailable, the child
//! waits and the check is repeated.
//!
//! - **Waiting is free.** A failure while a dependency was unavailable counts toward neither the
//!   intensity nor the backoff, and neither does the restart after the wait. Ten children that
//!   waited for one dependency can therefore restart together.
//! - If all dependencies are available, the failure is treated like any other. They are checked
//!   again after its backoff, because one may have failed in the meantime.
//! - A running child is not stopped when a dependency becomes unavailable. A first start does not
//!   wait, so a tree that cannot start returns an error.
//! - The machine knows the status of siblings. It asks the driver to run [probes](Need::probe)
//!   ([`Command::Look`]).
//! - If the strategy restarts siblings with the child, they are stopped while it waits, as during a
//!   backoff.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::random::share;

use super::command::TimerSubject;
use super::supervisor::AfterGroupStop;
use super::{ChildKey, ChildSpec, Command, Machine, Reason, Report, SpecError, Strategy, Timer};
use crate::policy::Need;

/// The longest interval between checks. Up to half of it is jitter, so that waiting children do not
/// all restart at once.
pub(crate) const LOOK_EVERY: Duration = Duration::from_secs(1);

/// The time after which an unanswered check is repeated. The driver responds within seconds or
/// never.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(60);

/// The reason why a child's restart is delayed.
#[derive(Clone, Debug)]
pub(crate) struct Pause {
    /// The timer that ends the pause.
    pub(super) timer: Timer,
    /// The unavailable dependency, if it is known.
    pub(super) waits_for: Option<Arc<str>>,
    pub(super) until: Until,
}

/// The event that a pause waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    /// The end of a backoff.
    Start,
    /// The next check of the child's dependencies.
    Look,
    /// The driver's response to a check.
    Answer(Check),
}

/// The point of a restart at which the dependencies are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Check {
    /// The failure does not count toward any limit yet.
    BeforeBackoff,
    AfterBackoff,
}

impl ChildSpec {
    pub(super) fn needs(&self) -> &[Need] {
        self.extras.as_ref().map_or(&[], |extras| &extras.needs)
    }

    /// Rejects a dependency on a sibling that does not start earlier. This prevents two children
    /// from waiting for each other.
    pub(crate) fn check_needs(&self, is_before: impl Fn(&str) -> bool) -> Result<(), SpecError> {
        let is_wrong = |need: &&Need| need.is_sibling() && !is_before(need.name());
        match self.needs().iter().find(is_wrong) {
            None => Ok(()),
            Some(need) => Err(SpecError::UnknownNeed {
                id: self.id.clone(),
                need: need.name().clone(),
            }),
        }
    }
}

impl<H, R: Reason> Machine<H, R> {
    /// Restarts a child now, or once its dependencies are available.
    pub(super) fn restart_when_possible(&mut self, key: ChildKey, now: Duration) {
        match self.children.get(key) {
            Some(child) if !child.spec.needs().is_empty() => {
                self.look(key, None, Check::BeforeBackoff, now)
            }
            _ => self.restart_or_give_up(key, now),
        }
    }

    /// Continues the restart of a child whose pause has expired.
    pub(super) fn end_pause(&mut self, key: ChildKey, pause: Pause, now: Duration) {
        let check = match pause.until {
            Until::Start => Check::AfterBackoff,
            Until::Look => Check::BeforeBackoff,
            // The probe has not responded, so the same check is repeated.
            Until::Answer(check) => check,
        };
        self.look(key, pause.waits_for, check, now);
    }

    /// Checks a child's dependencies. `waited_for` is the one that was last unavailable.
    pub(super) fn look(
        &mut self,
        key: ChildKey,
        waited_for: Option<Arc<str>>,
        check: Check,
        now: Duration,
    ) {
        let Some(child) = self.visit(key) else { return };
        let generation = child.generation;
        let Some(extras) = child.spec.extras.clone() else {
            return self.go_on(key, waited_for, check, now);
        };
        let is_away = |need: &&Need| need.is_sibling() && self.is_away(need.name(), key);
        if let Some(need) = extras.needs.iter().find(is_away) {
            return self.wait_for(key, need.name().clone(), waited_for, now);
        }
        if extras.needs.iter().all(Need::is_sibling) {
            return self.go_on(key, waited_for, check, now);
        }
        self.pause(
            key,
            now.saturating_add(ANSWER_TIME_MAX),
            waited_for,
            Until::Answer(check),
        );
        let child = key;
        self.command(Command::Look { child, generation });
    }

    /// Handles the result of the probes. `missing` is the first unavailable dependency.
    pub(super) fn handle_looked(
        &mut self,
        key: ChildKey,
        generation: u64,
        missing: Option<Arc<str>>,
        now: Duration,
    ) {
        if self.deleted_dependency(key, generation).is_some() {
            return self.restart_after_deletion(key, now);
        }

        let Some(child) = self.visit(key).filter(|c| c.generation == generation) else {
            return;
        };
        let Some(Until::Answer(check)) = child.pause.as_ref().map(|pause| pause.until) else {
            return;
        };
        let Some(pause) = child.pause.take() else {
            return;
        };
        let timer = pause.timer;
        self.command(Command::CancelTimer { timer });
        match missing {
            Some(missing) => self.wait_for(key, missing, pause.waits_for, now),
            None => self.go_on(key, pause.waits_for, check, now),
        }
    }

    /// Returns whether `user` has to wait for the sibling with this ID.
    fn is_away(&self, id: &str, user: ChildKey) -> bool {
        // A deleted sibling is not waited for.
        let Some(sibling) = self.children.by_id(id) else {
            return false;
        };

        // A sibling in the child's own group starts only with that child. Under `RestForOne`, this
        // concerns one that was deleted and added again, because it is then the last.
        let is_in_group = self.takes_siblings(user)
            && (self.flags.strategy == Strategy::OneForAll
                || self.children.is_before(user, sibling));
        !is_in_group && !self.is_running(sibling)
    }

    fn wait_for(
        &mut self,
        key: ChildKey,
        missing: Arc<str>,
        waited_for: Option<Arc<str>>,
        now: Duration,
    ) {
        let random_share = share(self.random.next_u64()) / 2.0;
        let at = now.saturating_add(LOOK_EVERY.mul_f64(1.0 - random_share));
        self.pause(key, at, Some(missing.clone()), Until::Look);
        if waited_for.as_ref() != Some(&missing) {
            let id = self.id_of(key);
            let need = missing;
            self.report(key, Report::Waiting { id, need });
        }
        if waited_for.is_none() {
            if let Some(child) = self.visit(key) {
                child.forget_failures();
            }
            if self.takes_siblings(key) {
                self.stop_group(key, AfterGroupStop::Wait, now);
            }
        }
    }

    /// Continues with the restart, because all dependencies are available.
    fn go_on(&mut self, key: ChildKey, waited_for: Option<Arc<str>>, check: Check, now: Duration) {
        match waited_for {
            None if check == Check::AfterBackoff => self.attempt_restart(key, now),
            None => self.restart_or_give_up(key, now),
            Some(need) => {
                let id = self.id_of(key);
                self.report(key, Report::WaitOver { id, need });
                self.attempt_restart(key, now);
            }
        }
    }

    /// Delays a child's restart until the timer at `at` fires.
    pub(super) fn pause(
        &mut self,
        key: ChildKey,
        at: Duration,
        waits_for: Option<Arc<str>>,
        until: Until,
    ) {
        let timer = self.set_timer(TimerSubject::Backoff(key), at);
        if let Some(child) = self.visit(key) {
            child.pause = Some(Box::new(Pause {
                timer,
                waits_for,
                until,
            }));
        }
    }
}
