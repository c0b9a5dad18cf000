//! [`QuorumContact`], a task that checks whether a singleton's holder is in contact with a quorum.
//!
//! The task keeps running while the application starts or stops the work, and remembers any loss of
//! contact in the meantime. On the successor, it monitors the holder instead. If the holder does
//! not respond, the task checks whether its process is gone.
//!
//! A holder that was paused cannot know what has happened in the meantime. But a successor starts
//! only after it has seen the holder down, and that state is final. So if the successor and a majority
//! deny it after the pause, no other term has begun, and the work continues.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::task;

use crate::agent::{AgentHandle, Moment};
use crate::membership::NodeId;

/// This member's role in the election, which determines what the task monitors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// This member is neither the holder nor its successor.
    Bystander,
    /// This member is the successor of the given holder.
    Heir(NodeId),
    /// This member is the holder.
    Host,
}

/// The number of checks in each contact period.
const LOOKS: u32 = 6;
/// The number of checks per period while contact is lost, so that a recovery is detected quickly.
const LOOKS_WITHOUT: u32 = 30;

/// How often a holder looks for its confirmation after a pause, within one interval between checks.
const CONFIRMATION_LOOKS: u32 = 10;

/// The minimum contact period. Members do not reliably respond faster, and constant checking would
/// be useless.
const CONTACT_LEAST: Duration = Duration::from_millis(100);

/// The election's handle to the task. Dropping it stops the task.
#[derive(Debug)]
pub(super) struct QuorumContact {
    period: Duration,
    part: watch::Sender<Part>,
    heir: watch::Sender<Option<NodeId>>,
    seen: watch::Receiver<Seen>,
    losses: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    /// `None` until the first check after this member became the holder.
    is_kept: Option<bool>,
    losses: u64,
}

impl QuorumContact {
    pub(super) fn new(agent: AgentHandle, contact: Duration) -> Self {
        let period = contact.max(CONTACT_LEAST);
        let (part, parts) = watch::channel(Part::Bystander);
        let (seeing, seen) = watch::channel(Seen::default());
        let heir = watch::Sender::new(None);
        let checks = Checks {
            agent,
            contact: period,
            heir: heir.subscribe(),
            seeing,
        };
        task::detach(checks.run(parts));
        Self {
            period,
            part,
            heir,
            seen,
            losses: 0,
        }
    }

    /// Returns the period within which a majority must have responded.
    pub(super) fn period(&self) -> Duration {
        self.period
    }

    /// Sets this member's role in the election.
    pub(super) fn take(&self, part: Part) {
        self.part.send_if_modified(|was| {
            let is_new = *was != part;
            *was = part;
            is_new
        });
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
        let mut seen = self.seen.clone();
        let is_lost = |seen: Seen| seen.is_kept == Some(false) || seen.losses != self.losses;
        while !is_lost(*seen.borrow_and_update()) && seen.changed().await.is_ok() {}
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
    heir: watch::Receiver<Option<NodeId>>,
    seeing: watch::Sender<Seen>,
}

impl Checks {
    async fn run(self, mut parts: watch::Receiver<Part>) {
        loop {
            let part = parts.borrow_and_update().clone();
            tokio::select! {
                // An error means that the election is gone.
                changed = parts.changed() => if changed.is_err() {
                    return;
                },
                () = self.play(&part) => {}
            }
            if part == Part::Host && *parts.borrow() != part {
                self.seeing.send_modify(|seen| seen.is_kept = None);
            }
        }
    }

    /// Runs the checks for this role. Never returns.
    async fn play(&self, part: &Part) {
        match part {
            Part::Bystander => std::future::pending().await,
            Part::Heir(host) => self.watch_host(host).await,
            Part::Host => self.watch_contact().await,
        }
    }

    async fn watch_contact(&self) {
        let contact = self.contact;
        let interval = contact / LOOKS;
        let mut looked_at = Moment::now();
        loop {
            let answer = timeout(contact, self.agent.is_in_touch(contact)).await;
            let elapsed = looked_at.elapsed();
            looked_at = Moment::now();
            let mut is_kept = answer.unwrap_or(false) && elapsed <= contact;

            // A process that has missed a check sent no pings either, so the lack of responses says
            // nothing about the other members.
            let was_paused = elapsed > 2 * interval;
            let was_kept = self.seeing.borrow().is_kept == Some(true);
            if was_kept && was_paused && !is_kept {
                is_kept = self.is_confirmed_within(interval).await;
            }

            self.seeing.send_if_modified(|seen| {
                let before = seen.is_kept.replace(is_kept);
                seen.losses += u64::from(before == Some(true) && !is_kept);
                before != Some(is_kept)
            });
            let looks = if is_kept { LOOKS } else { LOOKS_WITHOUT };
            sleep(contact / looks).await;
        }
    }

    /// Returns whether the heir and a majority confirm in time that this member is not down.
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

    async fn watch_host(&self, host: &NodeId) {
        let patience = self.contact / 2;
        let begun = Instant::now();
        loop {
            let is_silent = self.agent.is_silent(host.clone(), patience).await;
            if is_silent && begun.elapsed() > patience {
                self.agent.look_whether_gone(host.clone()).await;
            }

            // This keeps the responses of a majority fresh. Otherwise, the first check after a
            // handover would fail, and the new holder would have to settle again.
            self.agent.is_in_touch(self.contact).await;
            sleep(patience / LOOKS).await;
        }
    }
}
