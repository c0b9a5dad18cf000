//! [`Boots`]: keeps a cluster with voters apart from a cluster on a copy of its database.
//!
//! Two such clusters can share names, secrets and addresses. Each node therefore registers its boot
//! in its database, and accepts only the boots that are registered there or that it already has as
//! members. The rule starts once the cluster has formed, which a node sees from its format level.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::node::Admission;
use treewarden_runtime::HealthProblem;
use treewarden_supervisor::Child;

use crate::base::{AppError, Formats, add_check};
use crate::deployment::schema::Schema;

/// The entry that tells a starting node, which knows no level yet, that the rule applies.
const REQUIRED: &str = "$";
/// The shortest time between two rounds.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// The longest time between two rounds. A round without news makes no request.
const PAUSE_MAX: Duration = Duration::from_millis(500);
/// How long the rounds read the database at the shortest interval after a new boot was refused.
const URGENT_FOR: Duration = Duration::from_secs(1);
/// A failover can remove this node's boot, so the boots are also read at this interval.
const READ_EVERY: Duration = Duration::from_secs(10);
/// A boot that is still refused after the first time is reported, until it is silent for the second.
const REPORT_AFTER: Duration = Duration::from_secs(5);
const FORGET_AFTER: Duration = Duration::from_secs(30);
const STRANGERS_MAX: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Boots {
    state: Mutex<State>,
    news: Notify,
}

#[derive(Debug, Default)]
struct State {
    registered: Vec<(String, u64)>,
    members: BTreeSet<NodeId>,
    /// When each refused boot was first and last heard.
    strangers: BTreeMap<NodeId, (Instant, Instant)>,
}

impl State {
    fn has(&self, name: &str, boot: u64) -> bool {
        let mut registered = self.registered.iter();
        registered.any(|entry| entry.1 == boot && entry.0 == name)
    }

    fn admits(&self, node: &NodeId) -> bool {
        self.members.contains(node)
            || !self.has(REQUIRED, 0)
            || self.has(node.name.as_str(), node.boot.0)
    }
}

impl Admission for Boots {
    fn admits(&self, node: &NodeId) -> bool {
        let mut state = self.state.locked();
        if state.admits(node) {
            return true;
        }
        if state.strangers.len() == STRANGERS_MAX {
            state.strangers.clear();
        }
        let now = Instant::now();
        let heard = state.strangers.entry(node.clone()).or_insert_with(|| {
            self.news.notify_one();
            (now, now)
        });
        heard.1 = now;
        false
    }
}

impl Boots {
    /// Reads the boots, before the node starts.
    pub(super) async fn read(schema: &dyn Schema) -> Result<Arc<Self>, AppError> {
        let boots = Self::default();
        boots.state.locked().registered = schema.register_boots(Vec::new()).await?;
        Ok(Arc::new(boots))
    }

    /// Adds the health check, and returns the child that keeps the node registered.
    pub(super) fn child(
        self: Arc<Self>,
        app: &str,
        node: Arc<Node>,
        schema: Arc<dyn Schema>,
        formats: Formats,
    ) -> Child {
        let component = format!("app/{app}/database");
        add_check(node.system(), &self, move |boots| {
            boots.problem(&component).into_iter().collect()
        });
        Child::future("$boots", move || {
            self.clone()
                .run(node.clone(), schema.clone(), formats.clone())
        })
    }

    async fn run(self: Arc<Self>, node: Arc<Node>, schema: Arc<dyn Schema>, formats: Formats) {
        let mut read_at = Instant::now();
        loop {
            let id = node.id();
            let mut missing = vec![(id.name.to_string(), id.boot.0)];
            if formats.level().is_some() {
                missing.push((REQUIRED.into(), 0));
            }
            let (has_strangers, is_urgent) = {
                let state = self.state.locked();
                missing.retain(|(name, boot)| !state.has(name, *boot));
                let mut heard = state.strangers.values();
                let is_urgent = heard.any(|(first, _)| first.elapsed() < URGENT_FOR);
                (!state.strangers.is_empty(), is_urgent)
            };
            // The monitor of the database reports its errors.
            let mut registered = None;
            if has_strangers || !missing.is_empty() || read_at.elapsed() >= READ_EVERY {
                read_at = Instant::now();
                registered = schema.register_boots(missing).await.ok();
            }
            self.update(registered, &node);
            sleep(PAUSE_MIN).await;
            if !is_urgent {
                let _ = timeout(PAUSE_MAX - PAUSE_MIN, self.news.notified()).await;
            }
        }
    }

    fn update(&self, registered: Option<Vec<(String, u64)>>, node: &Node) {
        let members = node.members().into_iter().map(|member| member.id).collect();
        let mut state = self.state.locked();
        state.members = members;
        if let Some(registered) = registered {
            state.registered = registered;
        }
        let mut strangers = std::mem::take(&mut state.strangers);
        strangers.retain(|id, (_, last)| last.elapsed() < FORGET_AFTER && !state.admits(id));
        state.strangers = strangers;
    }

    fn problem(&self, component: &str) -> Option<HealthProblem> {
        let state = self.state.locked();
        let mut strangers = state.strangers.iter();
        let (id, _) = strangers.find(|(_, (first, last))| *last - *first >= REPORT_AFTER)?;
        let detail = format!(
            "the node {} has this cluster's key, but uses another copy of the database or cannot \
             reach it; give all nodes the same database_url, and other clusters their own key",
            id.name
        );
        let reason = "this node ignores a node that is not registered in its database";
        Some(HealthProblem::degraded(component, reason).with_detail(detail))
    }
}
