//! Supervises the actor of a [`WholeActor`](crate::WholeActor).
//!
//! An actor that crashes is restarted with its mailbox, up to a limit. An actor that stops itself
//! is restarted only if a message is waiting. Otherwise its entity is passivated. If it stops
//! before it has received any message, the waiting messages become dead letters, because a restart
//! would stop in the same way.

use std::sync::atomic::{AtomicBool, Ordering, fence};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::plumbing::host::{HostHandle, Life, Observer};
use treewarden_runtime::{AddressState, ExitReason, System};

use crate::failures::{FIRST_PAUSE, FailureLimit, Failures, Recovery, is_outage};
use crate::watched::Activity;

/// How often an actor may crash before its entity fails.
const LIMIT: FailureLimit = FailureLimit {
    failures: 5,
    within: Duration::from_secs(60),
};

#[derive(Clone, Debug)]
pub(crate) enum Phase {
    Starting,
    Running,
    /// The actor stopped itself. Its mailbox is open, and a message restarts it.
    Dormant,
    /// The actor is not restarted any more.
    Over(ExitReason),
}

/// What an actor was doing when it failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Start,
    Handler,
    Reminder,
}

/// Records the failure of an actor, and returns how it recovers.
pub(crate) fn decide(failures: &mut Failures, reason: &ExitReason, cause: Cause) -> Recovery {
    let is_permanent = matches!(reason, ExitReason::Failed(failure) if failure.is_permanent());
    match cause {
        Cause::Start if is_outage(reason) => failures.note_outage(true),
        // Without a pause, an actor that writes when it starts would restart in a busy loop.
        _ if is_outage(reason) => Recovery::RetryAfter(FIRST_PAUSE),
        // A reminder has its own limit, and must not make the entity unavailable.
        Cause::Reminder => Recovery::Restart,
        _ => failures.note(Instant::now(), LIMIT, cause == Cause::Start, is_permanent),
    }
}

pub(crate) fn log_failure(path: &str, reason: &ExitReason, recovery: Recovery) {
    tracing::warn!(%path, %reason, ?recovery, "the actor of an entity failed");
}

pub(crate) struct Restarter {
    host: HostHandle,
    activity: Arc<Activity>,
    pub(crate) phase: watch::Sender<Phase>,
    system: System,
    failures: Mutex<Failures>,
    /// Set when the actor has failed too often. After this time, it gets another chance.
    down_until: OnceLock<Instant>,
    /// Whether the entity is stopping, so that crashes are final.
    is_stopping: AtomicBool,
    /// Mirrors [`Phase::Dormant`], so that a message needs no lock.
    is_dormant: AtomicBool,
    /// Asks the host to passivate the entity.
    on_self_stop: Box<dyn Fn() + Send + Sync>,
}

impl Restarter {
    pub(crate) fn new(
        system: System,
        host: HostHandle,
        activity: Arc<Activity>,
        phase: Phase,
        failures: Failures,
        on_self_stop: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        Self {
            host,
            activity,
            phase: watch::Sender::new(phase),
            system,
            failures: Mutex::new(failures),
            down_until: OnceLock::new(),
            is_stopping: AtomicBool::new(false),
            is_dormant: AtomicBool::new(false),
            on_self_stop: Box::new(on_self_stop),
        }
    }

    pub(crate) fn stop_restarting(&self) {
        self.is_stopping.store(true, Ordering::SeqCst);
    }

    /// Returns whether the actor has stopped itself and has no message to handle.
    pub(crate) fn has_stopped(&self) -> bool {
        let phase = self.phase.borrow();
        matches!(*phase, Phase::Dormant | Phase::Over(ExitReason::Normal))
    }

    /// Returns whether the actor is no longer restarted because of a storage outage.
    pub(crate) fn has_ended_in_outage(&self) -> bool {
        matches!(&*self.phase.borrow(), Phase::Over(reason) if is_outage(reason))
    }

    /// Returns whether the actor has failed too often, and those failures no longer count.
    pub(crate) fn is_downtime_over(&self) -> bool {
        let down_until = self.down_until.get();
        down_until.is_some_and(|until| Instant::now() >= *until)
    }

    #[inline]
    pub(crate) fn is_dormant(&self) -> bool {
        self.is_dormant.load(Ordering::Relaxed) && self.has_stopped()
    }

    /// Restarts a dormant actor. Call it after a message was put in the mailbox.
    #[inline]
    pub(crate) fn message_queued(&self) {
        // With the fence in `self_stopped`: either the flag is seen here, or the message there.
        fence(Ordering::SeqCst);
        if self.is_dormant.load(Ordering::Relaxed) {
            self.phase.send_modify(|phase| self.resume(phase));
        }
    }

    fn resume(&self, phase: &mut Phase) {
        if matches!(phase, Phase::Dormant) && self.host.queue_depth() > 0 {
            self.is_dormant.store(false, Ordering::Relaxed);
            *phase = Phase::Running;
            self.host.start();
        }
    }

    fn self_stopped(&self, host: &HostHandle) {
        if self.activity.has_received() {
            host.mark(AddressState::Restarting);
            self.phase.send_modify(|phase| {
                *phase = Phase::Dormant;
                self.is_dormant.store(true, Ordering::Relaxed);
                fence(Ordering::SeqCst);
                self.resume(phase);
            });
        } else {
            self.give_up(host, ExitReason::Normal);
        }
        if self.has_stopped() {
            (self.on_self_stop)();
        }
    }

    fn end(&self, reason: ExitReason) {
        self.phase.send_replace(Phase::Over(reason));
    }

    /// Closes the mailbox. The phase is set first, so that a rejected sender finds the reason.
    fn give_up(&self, host: &HostHandle, reason: ExitReason) {
        self.end(reason);
        host.mark(AddressState::Stopped);
    }

    fn failed(&self, reason: ExitReason, cause: Cause) {
        let cause = if self.activity.take_is_in_reminder() {
            Cause::Reminder
        } else {
            cause
        };
        let recovery = decide(&mut self.failures.locked(), &reason, cause);
        log_failure(&self.host.path(), &reason, recovery);
        self.recover(reason, recovery);
    }

    /// Restarts an actor that has failed, now or later, or gives up.
    pub(crate) fn recover(&self, reason: ExitReason, recovery: Recovery) {
        let host = &self.host;
        match recovery {
            Recovery::Restart => {
                host.mark(AddressState::Restarting);
                host.start();
            }
            Recovery::RetryAfter(pause) => {
                host.mark(AddressState::Restarting);
                let host = host.clone();
                let mut phase = self.phase.subscribe();
                self.system.spawn_task(
                    &Handle::current(),
                    erased(async move {
                        let over = phase.wait_for(|phase| matches!(phase, Phase::Over(_)));
                        if timeout(pause, over).await.is_err() {
                            host.start();
                        }
                    }),
                );
            }
            Recovery::Down(time) => {
                self.down_until.get_or_init(|| Instant::now() + time);
                self.give_up(host, reason);
            }
        }
    }
}

impl Observer for Restarter {
    fn on_life(&self, event: Life) {
        let host = &self.host;
        let is_first = matches!(*self.phase.borrow(), Phase::Starting);
        let is_stopping = self.is_stopping.load(Ordering::SeqCst);
        match event {
            Life::Started { .. } => {
                self.failures.locked().record_start();
                self.phase.send_replace(Phase::Running);
                // The request to stop may have been given to the previous incarnation.
                if self.is_stopping.load(Ordering::SeqCst) {
                    host.stop(true);
                }
            }
            // The host of the entity retries a failed activation.
            Life::StartFailed { reason, .. } if is_first || is_stopping => self.end(reason),
            Life::StartFailed { reason, .. } => self.failed(reason, Cause::Start),
            Life::Exited { reason, .. } => match reason {
                ExitReason::Shutdown => self.end(reason),
                reason if is_stopping => self.end(reason),
                reason if reason.is_orderly() => self.self_stopped(host),
                reason => self.failed(reason, Cause::Handler),
            },
            Life::Ignored { .. } => self.end(ExitReason::Normal),
            Life::Overran { .. } => {}
        }
    }
}
