//! Whether a node can do its work: its join, its health check, and the report of broken links.
//!
//! This is the driver of [`Connectivity`]. A node that is cut off states that in its metadata, which
//! gossip still spreads. The elections, the directory and placement all follow that one flag.

use std::{
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{
    sync::watch,
    time::{Instant, sleep},
};
use treewarden_base::{sync::MutexExt, task};
use treewarden_runtime::{Failure, HealthProblem};

use super::{
    Inner, Node,
    connectivity::{Connectivity, Join, Neighbor, Verdict},
};
use crate::{
    agent::AgentCallError,
    membership::{CUT_OFF, DownReason, MemberInfo, Metadata, State},
    singleton::age,
};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The first interval between checks for the first link. It doubles up to [`CHECK_INTERVAL`].
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(2);

pub(super) struct Readiness {
    connectivity: Mutex<Connectivity>,
    started: Instant,
    pub(super) has_joined: watch::Sender<bool>,
    /// Set in an app, which has another authority for who serves and its own health checks. Its node
    /// does not judge its links, and waits for members only if that is configured.
    is_judged_by_owner: bool,
    has_explicit_minimum: bool,
}

impl Readiness {
    pub(super) fn new(members_min: Option<usize>, has_seeds: bool, has_owner: bool) -> Self {
        let least = members_min.unwrap_or(if has_seeds { 2 } else { 1 });
        Self {
            connectivity: Mutex::new(Connectivity::new(least)),
            started: Instant::now(),
            has_joined: watch::Sender::new(false),
            is_judged_by_owner: has_owner,
            has_explicit_minimum: members_min.is_some(),
        }
    }

    pub(super) fn members_min(&self) -> usize {
        self.connectivity.locked().members_min()
    }
}

impl Node {
    /// Waits until this node has joined its cluster.
    ///
    /// That is when it reaches [enough members](super::NodeConfig::members_min) and a majority of its
    /// [seeds](super::NodeConfig::seeds), and has links in both directions unless it is the oldest
    /// node. Until then, it is not ready and runs no singleton. The names and groups of other nodes
    /// may arrive a moment later.
    ///
    /// A node keeps trying to join, so use a timeout if the program should give up.
    ///
    /// # Errors
    ///
    /// Returns [`AgentCallError::Stopped`] if the node stops before it has joined.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), Failure> {
    /// let a = Node::start(&System::new("a"), config("a")).await?;
    /// let b = Node::start(&System::new("b"), config("b").seeds([a.local_addr()])).await?;
    ///
    /// b.joined().await?;
    /// assert!(b.member("a").is_some());
    /// # Ok(())
    /// # }
    /// ```
    pub async fn joined(&self) -> Result<(), AgentCallError> {
        let mut has_joined = self.inner.readiness.has_joined.subscribe();
        let mut events = self.events();
        tokio::select! {
            biased;
            _ = has_joined.wait_for(|has_joined| *has_joined) => Ok(()),
            () = async { while events.next().await.is_some() {} } => Err(AgentCallError::Stopped),
        }
    }
}

/// Registers the health check, and starts the task that follows the links.
pub(super) fn start(node: &Arc<Inner>) {
    // A cluster of one has joined from the start.
    node.judge();

    let weak = Arc::downgrade(node);
    let health = node.system.health();
    health.add(move || Some(weak.upgrade()?.problems()));
    task::detach(follow(Arc::downgrade(node)));
}

async fn follow(weak: Weak<Inner>) {
    let Some(agent) = weak.upgrade().map(|node| node.agent.clone()) else {
        return;
    };
    let mut events = agent.subscribe();
    let mut interval = CHECK_INTERVAL_MIN;
    let mut has_logged_refusal = false;

    while let Some(node) = weak.upgrade() {
        let verdict = node.judge();
        let has_joined = verdict.join == Join::Complete;
        if has_joined && node.readiness.is_judged_by_owner {
            return;
        }
        node.redial();
        drop(node);

        // The program may replace the metadata at any time, so this is compared in each round.
        let is_cut_off = verdict.is_cut_off;
        let publish = |metadata: &mut Metadata| {
            metadata.values.remove(CUT_OFF);
            metadata
                .values
                .extend(is_cut_off.then(|| (CUT_OFF.to_owned(), String::new())));
        };
        if agent.metadata().is_cut_off() == is_cut_off {
            has_logged_refusal = false;
        } else {
            match agent.change_metadata(publish).await {
                Ok(()) => log(&verdict),
                Err(error) if !has_logged_refusal && !agent.state().is_down() => {
                    has_logged_refusal = true;
                    log_refusal(&verdict, &error);
                }
                Err(_) => {}
            }
        }

        // Only the join is urgent. No event reports the quorum of the seeds, or the first link.
        interval = match verdict.join {
            Join::AwaitsMembers => CHECK_INTERVAL_MIN,
            Join::AwaitsSeeds | Join::AwaitsLink => CHECK_INTERVAL.min(interval * 2),
            Join::Complete => CHECK_INTERVAL,
        };
        let mut pause = std::pin::pin!(sleep(interval));
        loop {
            tokio::select! {
                event = events.next() => match event {
                    None => return,
                    Some(_) if has_joined => {}
                    Some(_) => break events.skip_waiting(),
                },
                () = &mut pause, if verdict.join != Join::AwaitsMembers => break,
            }
        }
    }
}

fn log(verdict: &Verdict) {
    if verdict.is_cut_off {
        tracing::error!(
            members = ?verdict.broken,
            "this node has no links to most members, and gives up its singletons, names and placed \
             items; check its certificate, and that TCP reaches its port"
        );
    } else {
        tracing::info!("this node is no longer cut off");
    }
}

fn log_refusal(verdict: &Verdict, error: &AgentCallError) {
    if verdict.is_cut_off && *error != AgentCallError::Stopped {
        tracing::error!(
            members = ?verdict.broken, %error,
            "this node has no links to most members, but cannot report that and keeps its work; \
             shorten its metadata, and check its certificate and its TCP port"
        );
    }
}

impl Inner {
    /// Evaluates the current members and links, and records a completed join.
    fn judge(&self) -> Verdict {
        let readiness = &self.readiness;
        let mut connectivity = readiness.connectivity.locked();
        let neighbors = self.neighbors();
        let members = if self.agent.state().is_down() {
            0
        } else {
            self.agent.look_by_age(|members| {
                1 + members.filter(|member| member.state.is_reachable()).count()
            })
        };
        if members == 1 && self.have_all_others_left() {
            connectivity.outlive_others();
        }
        let now = readiness.started.elapsed();
        let verdict =
            connectivity.observe(now, members, self.agent.has_quorum_of_seeds(), &neighbors);

        if verdict.join == Join::Complete {
            let has_joined = &readiness.has_joined;
            has_joined.send_if_modified(|has_joined| !std::mem::replace(has_joined, true));
        }
        verdict
    }

    /// Returns whether this node knows other members, and all of them have left gracefully.
    fn have_all_others_left(&self) -> bool {
        let others = self.agent.members();
        let has_left = |member: &MemberInfo| member.state == State::Down(DownReason::Left);
        !others.is_empty() && others.iter().all(has_left)
    }

    /// Returns the other nodes with which this one should be able to have links.
    fn neighbors(&self) -> Vec<Neighbor> {
        if self.readiness.is_judged_by_owner || self.agent.state().is_down() {
            return Vec::new();
        }

        let me = self.agent.id();
        let mut members = self.agent.members();
        members.retain(|member| {
            member.state.is_reachable() && member.record.metadata.stream_addr.is_some()
        });
        let neighbors = members.into_iter().map(|member| Neighbor {
            link: self.links.status(&member.id),
            is_older: age(&member.id) < age(&me),
            is_suspect: member.state == State::Suspect,
            is_cut_off: member.record.metadata.is_cut_off(),
            id: member.id,
        });
        neighbors.collect()
    }

    /// Retries the failed links, which nothing else may need, so that a repair is noticed. A node that
    /// is cut off learns from these dials that it can be called again.
    fn redial(&self) {
        for node in self.neighbors() {
            if node.link.is_broken || node.is_cut_off {
                self.links.dial(&node.id);
            }
        }
    }

    fn problems(&self) -> Vec<HealthProblem> {
        // The node's own cluster works without a second one.
        let problem = |component: &str, reason: &str| {
            if self.is_secondary {
                HealthProblem::degraded(format!("{component}/{}", self.cluster), reason)
            } else {
                HealthProblem::not_ready(component, reason)
            }
        };

        match self.agent.state() {
            // A program that leaves on purpose may have work that needs no cluster.
            State::Down(DownReason::Left) => return Vec::new(),
            State::Down(_) => {
                let reason = "this node was declared down and has not rejoined the cluster";
                return vec![problem("membership", reason)];
            }
            _ => {}
        }

        // A secondary node may be the first of its cluster, and its owner reports what is missing.
        let verdict = self.judge();
        let readiness = &self.readiness;
        let needs_members =
            readiness.has_explicit_minimum || !(readiness.is_judged_by_owner || self.is_secondary);
        if verdict.join == Join::AwaitsMembers && needs_members {
            let detail = format!(
                "it needs {} members including itself; check its seeds and its key, or set members_min",
                readiness.members_min()
            );
            let reason = "this node has not joined its cluster";
            return vec![problem("membership", reason).with_detail(detail)];
        }

        let needs_seeds =
            "it needs a majority of its seeds; start them, or correct the list on all nodes";
        if verdict.join == Join::AwaitsSeeds {
            let reason = "this node has not joined its cluster";
            return vec![problem("membership", reason).with_detail(needs_seeds)];
        }

        let names = Vec::from_iter(verdict.broken.iter().map(|name| name.as_str())).join(", ");
        let remedy = "check the certificates, and that TCP reaches the nodes' ports";
        let mut problems = Vec::from_iter(self.relayed());
        let reason = "this node runs no singletons, keys or kept items";
        if !self.agent.has_quorum_of_seeds() {
            problems.push(HealthProblem::degraded("membership", reason).with_detail(needs_seeds));
        } else if self.agent.has_lost_contact() && !readiness.is_judged_by_owner {
            let detail = "it reaches no majority of its members and its seeds; check the network";
            problems.push(HealthProblem::degraded("membership", reason).with_detail(detail));
        }
        if verdict.is_cut_off {
            let reason = "this node has no links to most members";
            problems.push(problem("links", reason).with_detail(format!("{names}; {remedy}")));
        } else if verdict.join == Join::AwaitsLink {
            let reason = "this node has not yet had a link to and from another member";
            problems.push(problem("links", reason).with_detail(remedy));
        } else if !verdict.broken.is_empty() {
            let count = verdict.broken.len();
            let reason = format!("members to which this node has no link: {count}");
            let problem = HealthProblem::degraded("links", reason);
            problems.push(problem.with_detail(format!("{names}; {remedy}")));
        }
        problems
    }

    fn relayed(&self) -> Option<HealthProblem> {
        let routes = self.links.relayed().into_iter();
        let routes: Vec<_> = routes
            .map(|(to, via)| format!("{} through {}", to.name, via.name))
            .collect();
        routes.first()?;
        let reason = format!(
            "members that this node reaches only through a relay: {}",
            routes.len()
        );
        let detail = format!("{}; check the network between the nodes", routes.join(", "));
        Some(HealthProblem::degraded("links", reason).with_detail(detail))
    }

    /// Resolves when this node is down and will never rejoin.
    pub(super) async fn until_down_permanently(&self) -> Failure {
        let mut events = self.agent.subscribe();
        while !self.agent.stays_down() && events.next().await.is_some() {}

        // The program itself has stopped the node, or needs it only for a second cluster.
        if !self.agent.stays_down() || self.is_secondary {
            return std::future::pending().await;
        }
        let cause = match self.agent.state() {
            State::Down(DownReason::Replaced) => "another process has joined under its name",
            State::Down(DownReason::Operator) => "an operator has declared it down",
            _ => "it was declared down, and does not rejoin",
        };
        let name = self.agent.id().name;
        Failure::msg(format!("the node {name} is no longer a member: {cause}"))
    }
}
