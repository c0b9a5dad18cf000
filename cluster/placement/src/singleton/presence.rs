//! [`Presence`], the part of a [`Singleton`](super::Singleton) that outlasts the restarts of its
//! candidate. A candidate that waits in its backoff has no task and no election.

use std::{
    convert::Infallible,
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::{
    sync::Notify,
    time::{Instant, sleep},
};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    Node, groups::ClusterRef, remote::RemoteMessage, singleton::SingletonConfig,
};
use treewarden_runtime::{AddressState, Failure, HealthProblem};
use treewarden_supervisor::TaskContext;

use super::seat::SingletonSeat;
use crate::succession::Succession;

/// How long the work may be missing beyond the margin before that is reported.
const GRACE: Duration = Duration::from_secs(10);

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

const DETAIL: &str = "its start on this node fails or has not finished, and no other node runs it";

/// The task that starts before the candidate, and stops after it.
#[derive(Clone)]
pub(super) struct Presence {
    pub(super) node: Arc<Node>,
    pub(super) name: Arc<str>,
    pub(super) config: SingletonConfig,
    /// Is notified whenever the actor or the tree begins to start on this node.
    pub(super) starts: Arc<Notify>,
}

impl Presence {
    pub(super) async fn run<M: RemoteMessage>(
        self,
        cx: TaskContext,
        seat: Arc<SingletonSeat<M>>,
    ) -> Result<(), Failure> {
        let _declaration = self.declare()?;
        let _steps_down = StepDownOnDrop(&self);

        let reason = "the actor of the singleton does not start";
        let is_running = || self.has_running_actor::<M>();
        tokio::select! {
            biased;
            attended = seat.attend(|| cx.ready(), cx.cancelled()) => attended,
            never = self.report_failing_starts(reason, &is_running) => match never {},
        }
    }

    /// Reserves the singleton's name on this node, until the result is dropped.
    pub(super) fn declare(&self) -> Result<Arc<()>, Failure> {
        let name = &*self.name;
        self.node.groups().declare_singleton(name).ok_or_else(|| {
            Failure::msg(format!(
                "this node already runs a singleton with the name {name:?}"
            ))
        })
    }

    /// Maintains the health check. The election cannot, because it counts a holder from the start
    /// of its term. A start counts as failing until `is_settled` returns `true`.
    pub(super) async fn report_failing_starts(
        &self,
        reason: &'static str,
        is_settled: &(dyn Fn() -> bool + Sync),
    ) -> Infallible {
        let is_reported = Arc::new(Mutex::new(false));
        let weak = Arc::downgrade(&is_reported);
        let component = format!("singleton/{}", self.name);
        self.node.system().health().add(move || {
            let is_reported = *weak.upgrade()?.locked();
            let problem = || HealthProblem::degraded(&component, reason).with_detail(DETAIL);
            Some(Vec::from_iter(is_reported.then(problem)))
        });

        let tolerated = self.config.margin.saturating_add(GRACE);
        loop {
            self.starts.notified().await;
            let began = Instant::now();
            while !is_settled() && !self.node.is_leaving() {
                let is_overdue = began.elapsed() >= tolerated;
                if is_overdue && !std::mem::replace(&mut *is_reported.locked(), true) {
                    tracing::warn!(singleton = &*self.name, cause = DETAIL, "{reason}");
                }
                sleep(CHECK_INTERVAL).await;
            }
            *is_reported.locked() = false;
        }
    }

    /// Returns whether the name has a holder that runs. Another node reports its own actor.
    fn has_running_actor<M: RemoteMessage>(&self) -> bool {
        match self.node.groups().find::<M>(&self.name) {
            Some(ClusterRef::Local(actor)) => actor.state() == AddressState::Running,
            Some(_) => true,
            None => false,
        }
    }
}

/// Ends the calls that wait for this node, also if the singleton is stopped in its backoff or killed.
struct StepDownOnDrop<'a>(&'a Presence);

impl Drop for StepDownOnDrop<'_> {
    fn drop(&mut self) {
        let Presence {
            node, name, config, ..
        } = self.0;
        Succession::of_name(node, name, config.role.as_deref()).step_down();
    }
}
