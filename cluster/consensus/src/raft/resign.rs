//! Takes a member out of service if its disk has stalled, or if it leads through a slow network.
//! This is the driver of [`StallDetector`] and [`Lateness`](super::lateness::Lateness).
//!
//! A leader resigns only if the other voters can continue without it. If most disks are slow, no
//! election could finish, and the leader can at least confirm reads.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::{AsyncRuntime, Instant};
use treewarden_base::sync::MutexExt;

use super::Group;
use super::stall::StallDetector;
use crate::Timing;

/// What a member knows about its disk.
pub(super) struct DiskWatch {
    detector: Mutex<StallDetector>,
    /// The last term in which this member has resigned, or 0.
    resigned_in: AtomicU64,
    is_out_of_service: AtomicBool,
}

impl DiskWatch {
    pub(super) fn new(timing: Timing) -> Self {
        Self {
            detector: Mutex::new(StallDetector::new(timing)),
            resigned_in: AtomicU64::new(0),
            is_out_of_service: AtomicBool::new(false),
        }
    }

    pub(super) fn is_log_slow(&self) -> bool {
        self.detector.locked().is_log_slow()
    }

    pub(super) fn is_stalled(&self) -> bool {
        self.detector.locked().is_stalled()
    }

    pub(super) fn rejects_requests(&self) -> bool {
        self.detector.locked().rejects_requests()
    }
}

impl<R: AsyncRuntime> Group<R> {
    /// Returns whether the disk of this member is stalled, or was a few seconds ago.
    pub fn has_stalled(&self) -> bool {
        self.disk.detector.locked().is_on_probation()
    }

    /// Returns whether the disk of this member is prompt enough for it to take over as the leader.
    pub fn is_fit_to_lead(&self) -> bool {
        self.disk.detector.locked().is_fit_to_lead()
    }

    /// Returns whether callers must use another member, because this one has stalled or resigned.
    ///
    /// openraft does nothing else while it saves a vote. Its metrics may then name a leader that
    /// was replaced long ago, and calls to it do not return.
    pub fn is_out_of_service(&self) -> bool {
        self.disk.is_out_of_service.load(Ordering::Relaxed)
    }

    /// Checks the disk, updates whether this member is out of service, and makes a stalled leader
    /// try to resign. Call it once in each heartbeat interval.
    ///
    /// `machine` identifies the operation of the state machine that is waiting for the disk, if
    /// any.
    pub(super) async fn watch_disk(&self, machine: Option<u64>) {
        let should_resign = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();

            // From the time since each follower's last response, the detector learns which of them
            // respond steadily enough to take over.
            let heard = metrics.heartbeat.iter().flatten();
            let silences = heard.filter_map(|(id, at)| Some((*id, at.as_ref()?.elapsed())));

            let mut detector = self.disk.detector.locked();
            // A disk is on probation while it is stalled, and for a short time afterwards.
            let was_on_probation = detector.is_on_probation();
            detector.beat(self.log.pending_write(), machine, silences);
            let is_stalled = detector.is_stalled();
            let is_on_probation = detector.is_on_probation();
            drop(detector);

            match (was_on_probation, is_on_probation) {
                (false, true) => tracing::warn!(
                    "a Raft member waits for a full or hanging disk; another member leads if possible"
                ),
                (true, false) => tracing::info!("the disk of a Raft member works again"),
                _ => {}
            }

            // openraft calls a member that has resigned the leader until the transfer completes.
            let has_resigned = metrics.state.is_leader()
                && metrics.current_term == self.disk.resigned_in.load(Ordering::Relaxed);

            // A stalled leader stays in service while a majority acknowledges it, because it can
            // still confirm reads. Only a leader is acknowledged, so any other stalled member is
            // out of service.
            let acked = metrics.last_quorum_acked.as_ref();
            let has_majority = acked.is_some_and(|at| at.elapsed() <= 2 * self.timing.election.1);
            let is_out = has_resigned || is_stalled && !has_majority;
            self.disk.is_out_of_service.store(is_out, Ordering::Relaxed);
            is_stalled && !is_out
        };

        if should_resign {
            // The health of nodes is unknown here, so none is excluded. `resign` still asks each
            // voter whether its disk is fit.
            self.resign(|_| true).await;
        }
    }

    /// Transfers leadership because of a disk problem, if this member leads and the fit voters on
    /// nodes that pass `is_healthy` are a majority without it.
    pub async fn resign(&self, is_healthy: impl Fn(&str) -> bool) {
        let metrics = self.raft.metrics().borrow_watched().clone();
        if !metrics.state.is_leader() || self.is_out_of_service() {
            return;
        }
        let membership = metrics.membership_config.membership();
        let mut questions = Vec::new();
        for id in membership.voter_ids().filter(|id| *id != self.id) {
            let node = membership.get_node(&id);
            if node.is_some_and(|node| is_healthy(&node.name))
                && self.disk.detector.locked().is_steady(id)
            {
                let is_fit = self.transport.is_fit_to_lead(id, self.timing.heartbeat);
                questions.push(async move { is_fit.await.then_some(id) });
            }
        }
        let fit: BTreeSet<u64> = join_all(questions).await.into_iter().flatten().collect();
        let has_majority = |all: &BTreeSet<u64>| 2 * all.intersection(&fit).count() > all.len();
        let matched = |id: &u64| metrics.replication.as_ref().and_then(|all| *all.get(id)?);
        let next = fit.iter().copied().max_by_key(matched);
        if let Some(next) = next.filter(|_| membership.get_joint_config().iter().all(has_majority))
        {
            tracing::warn!("transferring Raft leadership because of this node's disk");
            self.resign_to(next, metrics.current_term).await;
        }
    }

    /// Transfers leadership if a majority of the voters keeps responding late. Call it once in each
    /// heartbeat interval.
    pub(super) async fn watch_network(&self) {
        if let Some((next, term)) = self.successor_if_late() {
            tracing::warn!(
                heartbeat = ?self.timing.heartbeat,
                "transferring Raft leadership because responses keep taking longer than one \
                 heartbeat interval; check this node's network and the other nodes' disks"
            );
            self.resign_to(next, term).await;
        }
    }

    /// Returns the next leader and the current term.
    fn successor_if_late(&self) -> Option<(u64, u64)> {
        let interval = self.timing.heartbeat;
        let now = R::Instant::now();
        let since = now - std::mem::replace(&mut *self.beaten_at.locked(), now);
        let is_busy =
            since > interval * 5 / 4 || !self.disk.detector.locked().longest_wait().is_zero();
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let mut lateness = self.lateness.locked();
        let heard = metrics
            .heartbeat
            .iter()
            .flatten()
            .filter(|(id, _)| **id != self.id);
        let silences = heard.filter_map(|(id, at)| Some((*id, at.as_ref()?.elapsed())));
        lateness.beat(interval, is_busy, silences);
        let [voters] = &metrics.membership_config.membership().get_joint_config()[..] else {
            return None;
        };
        let late = voters.iter().copied().filter(|id| lateness.is_late(*id));
        if 2 * late.clone().count() <= voters.len() || self.is_out_of_service() {
            return None;
        }
        let matched = |id: &u64| metrics.replication.as_ref().and_then(|all| *all.get(id)?);
        let next = late.max_by_key(matched)?;
        lateness
            .try_resign()
            .then_some((next, metrics.current_term))
    }

    async fn resign_to(&self, next: u64, term: u64) {
        // A transfer cannot be aborted, so this member never leads in this term again.
        self.disk.resigned_in.store(term, Ordering::Relaxed);
        self.disk.is_out_of_service.store(true, Ordering::Relaxed);
        // An error means that the member has stopped, which `failure` reports.
        let _ = self.raft.trigger().transfer_leader(next).await;
    }
}
