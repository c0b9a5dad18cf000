//! [`QuorumContact`], a task that checks whether a node may go on holding work.
//!
//! The task keeps running while the application starts or stops the work, and remembers any loss of
//! contact in the meantime. It also runs on the successor, which must have been in contact for the
//! whole settling time.
//!
//! A holder that was paused cannot know what has happened in the meantime. But a successor starts
//! only after it has seen the holder down, and that state is final. So if the successor and a quorum
//! deny it after the pause, no other term has begun, and the work continues.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use treewarden_base::task;

use super::config::SingletonConfig;
use crate::agent::{AgentHandle, Moment};
use crate::membership::NodeId;

/// This member's role in the election, which determines whether the task checks the contact.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// This member is neither the holder nor its successor.
    Bystander,
    /// This member would follow the holder. It has a moment to collect its first responses.
    Heir,
    /// This member is the holder, or is about to start the work.
    Host,
}

/// The number of checks in each contact period.
const LOOKS: u32 = 7;
/// The number of checks per period while contact is lost, so that a recovery is detected quickly.
const LOOKS_WITHOUT: u32 = 35;

/// How often a holder looks for its confirmation after a pause, within one interval between checks.
const CONFIRMATION_LOOKS: u32 = 10;

/// The minimum contact period. Members do not reliably respond faster, and constant checking would
/// be useless.
const CONTACT_LEAST: Duration = Duration::from_millis(100);

/// The shortest pause between two checks.
const PAUSE_LEAST: Duration = Duration::from_millis(1);

/// A handle to the task. Dropping it stops the task. Not part of the public API.
#[derive(Debug)]
pub struct QuorumContact {
    period: Duration,
    stopping_time: Duration,
    part: watch::Sender<Part>,
    heir: watch::Sender<Option<NodeId>>,
    seen: watch::Receiver<Seen>,
    losses: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Seen {
    /// `None` until the first check after this member ceased to be a bystander.
    is_kept: Option<bool>,
    /// Whether the contact has been lost for so long that another member may start the work.
    has_lapsed: bool,
    losses: u64,
}

impl QuorumContact {
    pub(super) fn new(agent: AgentHandle, config: &SingletonConfig) -> Self {
        let period = config.contact.max(CONTACT_LEAST);
        let stopping_time = config.stopping_time();
        let (part, parts) = watch::channel(Part::Bystander);
        let (seeing, seen) = watch::channel(Seen::default());
        let heir = watch::Sender::new(None);
        let checks = Checks {
            agent,
            contact: period,
            stopping_time,
            part: parts,
            heir: heir.subscribe(),
            seeing,
        };
        task::detach(checks.run());
        Self {
            period,
            stopping_time,
            part,
            heir,
            seen,
            losses: 0,
        }
    }

    /// Starts the checks for work that has no election.
    #[must_use]
    pub fn start(agent: AgentHandle, config: &SingletonConfig) -> Self {
        let contact = Self::new(agent, config);
        contact.take(Part::Heir);
        contact
    }

    /// Returns how long the work may take to stop once the contact is lost.
    #[must_use]
    pub fn stopping_time(&self) -> Duration {
        self.stopping_time
    }

    /// Returns whether this member is in contact, as soon as that is known. Cancel safe.
    pub async fn is_kept(&self) -> bool {
        self.wait_for(&|seen| seen.is_kept.is_some()).await;
        self.seen.borrow().is_kept == Some(true)
    }

    /// Resolves when this member is in contact, or with `false` when it is not. Cancel safe.
    pub async fn until(&self, is_kept: bool) {
        self.wait_for(&|seen| seen.is_kept == Some(is_kept)).await;
    }

    /// Returns the period within which a quorum must have responded.
    pub(super) fn period(&self) -> Duration {
        self.period
    }

    /// Sets this member's role in the election.
    pub(super) fn take(&self, part: Part) {
        self.part
            .send_if_modified(|was| std::mem::replace(was, part) != part);
    }

    /// Sets the member that would follow this one as the holder.
    pub(super) fn set_heir(&self, heir: Option<NodeId>) {
        self.heir.send_replace(heir);
    }

    /// Returns whether this member is in contact and has not lost contact since the last call, or
    /// `None` if that is not known yet.
    pub(super) fn take_contact(&mut self) -> Option<bool> {
        let seen = *self.seen.borrow_and_update();
        let was_lost = std::mem::replace(&mut self.losses, seen.losses) != seen.losses;

        // If the contact is back already, no further change would make the election look again.
        if was_lost {
            self.seen.mark_changed();
        }
        Some(seen.is_kept? && !was_lost)
    }

    /// Resolves when this member is out of contact, or has lost contact since the last call of
    /// [`take_contact`](Self::take_contact). Cancel safe.
    pub(super) async fn lost(&self) {
        let is_lost = |seen: &Seen| seen.is_kept == Some(false) || seen.losses != self.losses;
        self.wait_for(&is_lost).await;
    }

    /// Resolves just before another member may start the work. Cancel safe.
    pub(super) async fn lapsed(&self) {
        self.wait_for(&|seen| seen.has_lapsed).await;
    }

    async fn wait_for(&self, condition: &(dyn Fn(&Seen) -> bool + Sync)) {
        if self.seen.clone().wait_for(condition).await.is_err() {
            std::future::pending().await // The task has stopped with the runtime.
        }
    }

    /// Resolves when the result of [`take_contact`](Self::take_contact) may have changed. Cancel
    /// safe.
    pub(super) async fn changed(&mut self) {
        if self.seen.changed().await.is_err() {
            std::future::pending().await // The task has stopped with the runtime.
        }
    }
}

/// The state of the task.
struct Checks {
    agent: AgentHandle,
    contact: Duration,
    stopping_time: Duration,
    part: watch::Receiver<Part>,
    heir: watch::Receiver<Option<NodeId>>,
    seeing: watch::Sender<Seen>,
}

impl Checks {
    /// Runs until the handle is dropped.
    async fn run(self) {
        let mut part = self.part.clone();
        while part.wait_for(|part| *part != Part::Bystander).await.is_ok() {
            let has_no_part =
                async { part.wait_for(|part| *part == Part::Bystander).await.is_ok() };
            tokio::select! {
                biased;
                has_handle = has_no_part => if !has_handle {
                    return;
                },
                () = self.watch_contact() => {}
            }
            self.seeing.send_modify(|seen| {
                seen.is_kept = None;
                seen.has_lapsed = false;
            });
        }
    }

    /// Never returns.
    async fn watch_contact(&self) {
        let contact = self.contact;
        let interval = contact / LOOKS;
        let began = Moment::now();
        let mut looked_at = began;

        // The time of the last successful check, and how long after it the work must have ended.
        let mut deadline = (began, self.stopping_time);
        loop {
            let asked_at = Moment::now();
            let answer = timeout(contact, self.agent.contact_left(contact)).await;
            let elapsed = looked_at.elapsed();
            looked_at = Moment::now();
            let mut left = answer.ok().flatten().filter(|_| elapsed <= contact);

            // A process that has missed a check sent no pings either, so the lack of responses says
            // nothing about the other members.
            let was_paused = elapsed > 2 * interval;
            let was_kept = self.seeing.borrow().is_kept;
            if was_kept == Some(true) && was_paused && left.is_none() {
                left = self.is_confirmed_within(interval).await.then_some(contact);
            }

            if let Some(left) = left {
                deadline = (asked_at, left.saturating_add(self.stopping_time));
            }
            let until_lapse = deadline.1.saturating_sub(deadline.0.elapsed());

            let is_new_heir = *self.part.borrow() == Part::Heir && began.elapsed() < interval;
            if left.is_some() || was_kept.is_some() || !is_new_heir {
                self.publish(left.is_some(), left.is_none() && until_lapse.is_zero());
            }

            // The next check is no later than the end of the contact, or of the time to stop.
            let pause = match left {
                Some(left) => left.min(interval),
                None if until_lapse.is_zero() => contact / LOOKS_WITHOUT,
                None => until_lapse.min(contact / LOOKS_WITHOUT),
            };
            sleep(pause.max(PAUSE_LEAST)).await;
        }
    }

    fn publish(&self, is_kept: bool, has_lapsed: bool) {
        self.seeing.send_if_modified(|seen| {
            let now_seen = Seen {
                is_kept: Some(is_kept),
                has_lapsed,
                losses: seen.losses + u64::from(seen.is_kept == Some(true) && !is_kept),
            };
            std::mem::replace(seen, now_seen) != now_seen
        });
    }

    /// Returns whether the heir and a quorum confirm in time that this member is not down.
    async fn is_confirmed_within(&self, limit: Duration) -> bool {
        let began = Moment::now();
        let confirmed = async {
            loop {
                let heir = self.heir.borrow().clone();
                if self.agent.is_confirmed(began.elapsed(), heir).await {
                    return;
                }
                sleep(limit / CONFIRMATION_LOOKS).await;
            }
        };

        // Another pause would make the confirmation as stale as the contact was.
        timeout(limit, confirmed).await.is_ok() && began.elapsed() <= limit
    }
}
