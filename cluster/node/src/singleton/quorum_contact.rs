//! [`QuorumContact`], a task that checks whether a singleton's holder is in contact with a quorum.
//!
//! The task keeps running while the application starts or stops the work, and remembers any loss of
//! contact in the meantime. On the successor, it monitors the holder instead. If the holder does
//! not respond, the task checks whether its process is gone.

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

/// The minimum contact period. Members do not reliably respond faster, and constant checking would
/// be useless.
const CONTACT_LEAST: Duration = Duration::from_millis(100);

/// The election's handle to the task. Dropping it stops the task.
#[derive(Debug)]
pub(super) struct QuorumContact {
    part: watch::Sender<Part>,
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
        let (part, parts) = watch::channel(Part::Bystander);
        let (seeing, seen) = watch::channel(Seen::default());
        task::detach(watch_over(agent, contact.max(CONTACT_LEAST), parts, seeing));
        Self {
            part,
            seen,
            losses: 0,
        }
    }

    /// Sets this member's role in the election.
    pub(super) fn take(&self, part: Part) {
        self.part.send_if_modified(|was| {
            let is_new = *was != part;
            *was = part;
            is_new
        });
    }

    /// Returns whether this member is in contact and has not lost contact since the last call, or
    /// `None` if that is not known yet.
    pub(super) fn take_contact(&mut self) -> Option<bool> {
        let seen = *self.seen.borrow_and_update();
        let was_lost = std::mem::replace(&mut self.losses, seen.losses) != seen.losses;
        Some(seen.is_kept? && !was_lost)
    }

    /// Resolves when the result of [`take_contact`](Self::take_contact) may have changed. Cancel
    /// safe.
    pub(super) async fn changed(&mut self) {
        if self.seen.changed().await.is_err() {
            std::future::pending().await // The task has stopped with the runtime.
        }
    }
}

async fn watch_over(
    agent: AgentHandle,
    contact: Duration,
    mut parts: watch::Receiver<Part>,
    seeing: watch::Sender<Seen>,
) {
    loop {
        let part = parts.borrow_and_update().clone();
        tokio::select! {
            // An error means that the election is gone.
            changed = parts.changed() => if changed.is_err() {
                return;
            },
            () = play(&part, &agent, contact, &seeing) => {}
        }
        if part == Part::Host && *parts.borrow() != part {
            seeing.send_modify(|seen| seen.is_kept = None);
        }
    }
}

/// Runs the checks for this role. Never returns.
async fn play(part: &Part, agent: &AgentHandle, contact: Duration, seeing: &watch::Sender<Seen>) {
    match part {
        Part::Bystander => std::future::pending().await,
        Part::Heir(host) => watch_host(agent, host, contact).await,
        Part::Host => watch_contact(agent, contact, seeing).await,
    }
}

async fn watch_contact(agent: &AgentHandle, contact: Duration, seeing: &watch::Sender<Seen>) {
    let mut looked_at = Moment::now();
    loop {
        let answer = timeout(contact, agent.is_in_touch(contact)).await;
        let is_kept = answer.unwrap_or(false) && looked_at.elapsed() <= contact;
        looked_at = Moment::now();
        seeing.send_if_modified(|seen| {
            let before = seen.is_kept.replace(is_kept);
            seen.losses += u64::from(before == Some(true) && !is_kept);
            before != Some(is_kept)
        });
        let looks = if is_kept { LOOKS } else { LOOKS_WITHOUT };
        sleep(contact / looks).await;
    }
}

async fn watch_host(agent: &AgentHandle, host: &NodeId, contact: Duration) {
    let patience = contact / 2;
    let begun = Instant::now();
    loop {
        let is_silent = agent.is_silent(host.clone(), patience).await;
        if is_silent && begun.elapsed() > patience {
            agent.look_whether_gone(host.clone()).await;
        }

        // This keeps the responses of a majority fresh. Otherwise, the first check after a handover
        // would fail, and the new holder would have to settle again.
        agent.is_in_touch(contact).await;
        sleep(patience / LOOKS).await;
    }
}
