//! Random faults that last, overlap and are repaired one at a time, with checks of liveness.

use std::time::Duration;

use futures_util::future::try_join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden_runtime::Failure;

use super::cluster::{TestCluster, VOTERS};
use super::faults::{NodeFault, below, pick, random, random_fault, random_span};
use super::simulation::Simulation;

/// The time within which a connected majority must serve.
const SERVES_WITHIN: Duration = Duration::from_secs(15);
/// The timeout of one check. A call that started during a failover must not use up the whole time.
const ATTEMPT: Duration = Duration::from_secs(2);
/// The factor for both while a slow node, which keeps its ranges, is in the cluster.
const SLOW_FACTOR: u32 = 8;
const RETRY_PAUSE: Duration = Duration::from_millis(250);

impl<T: Send + 'static> TestCluster<T> {
    /// Like [`random_faults`](Self::random_faults), with faults that overlap, last for minutes in
    /// a long run, and are repaired one node at a time. It also breaks links, drops only TCP,
    /// splits the network, slows the database, cuts a node or only its stores off from the database,
    /// and stops all nodes that do not vote. For identical replicas, it sets the database's clock back,
    /// makes a running replica look dead,
    /// and gives the address of a dead replica to a [copy](Self::start_copy) of the service, which
    /// runs none of the app's code. At the end it repairs all nodes.
    ///
    /// While faults persist, it checks that a connected majority serves. If most voters are healthy
    /// and reach each other, at least through a third node, then each healthy node on their side
    /// must be ready and pass `serves` within 15 seconds. Without a database, this is checked only
    /// while at most one node is missing, because any two may hold most replicas of a volume. While
    /// a disk, a network or a database is slow, the limit is two minutes. Identical replicas need only a
    /// majority of those that run. If that majority includes newcomers, the replicas that they
    /// cannot reach may serve instead.
    ///
    /// `serves` should make a few calls through the given node. It is repeated if it fails, and
    /// cancelled if it takes two seconds on a cluster that is not slow.
    ///
    /// # Panics
    ///
    /// Panics outside a [`Simulation`], if a check fails, or if the cluster does not recover. From
    /// this call on, [a panic on any node](Simulation::forbid_panics) also fails the run.
    pub async fn harsh_faults(
        &mut self,
        duration: Duration,
        serves: impl AsyncFn(&T) -> Result<(), Failure>,
    ) {
        Simulation::forbid_panics();
        let started = Instant::now();
        let nodes = self.running();
        let mut serving = nodes.clone();
        while started.elapsed() < duration {
            self.harsh_step(&nodes).await;
            let before = std::mem::take(&mut serving);
            // Some faults hit a cluster that is still reacting to the previous one.
            if below(4) > 0 {
                serving = self.check_liveness(&nodes, &before, &serves).await;
            }
            if below(8) > 0 {
                sleep(random_span()).await;
            } else {
                // Replicas are rebuilt on other nodes after a minute.
                sleep(Duration::from_secs(random(30..130)).min(duration)).await;
                serving = self.check_liveness(&nodes, &before, &serves).await;
            }
        }
        while self.repair_one(&nodes).await {
            serving = self.check_liveness(&nodes, &serving, &serves).await;
        }
        self.ready().await;
    }

    /// Repairs one fault or starts another one. `nodes` are those that were running before the
    /// first fault, even if they are down now.
    async fn harsh_step(&mut self, nodes: &[usize]) {
        // Liveness is only checked with a majority, so repairs are more likely without one.
        let repairs_in_four = match self.majority(nodes) {
            Some(_) => 1,
            None => 3,
        };
        let mut peers = self.running();
        if (below(4) < repairs_in_four || peers.is_empty()) && self.repair_one(nodes).await {
            return;
        }

        let node = peers.remove(below(peers.len()));
        if self.replicas_url.is_some() && below(5) == 0 {
            return self.mislead_replicas(node).await;
        }

        // A draw that does not apply to this cluster falls through to an ordinary fault.
        match below(15) {
            // A graceful stop could wait forever on a node that is paused or has another fault.
            0 if self.nodes[node].faults.is_empty() => self.stop(node).await,
            1 if !peers.is_empty() => {
                let peer = pick(&peers);
                self.inject(node, NodeFault::CannotSendTo(peer));
                self.inject(peer, NodeFault::CannotSendTo(node));
            }
            2 if !peers.is_empty() => {
                peers.retain(|_| below(2) == 0);
                self.partition(&peers);
            }
            // All nodes that do not vote fail at once.
            3 if nodes.len() > VOTERS => {
                let fault = pick(&[NodeFault::Kill, NodeFault::PowerLoss]);
                for node in self.running().into_iter().filter(|&node| node >= VOTERS) {
                    self.inject(node, fault);
                }
            }
            4 if !peers.is_empty() => {
                let fault = pick(&[NodeFault::NoTcp, NodeFault::NoTcpTo(pick(&peers))]);
                self.inject(node, fault);
            }
            5 if self.database().is_some() => {
                let slow = NodeFault::DatabaseSlow(Duration::from_millis(random(10..3000)));
                let fault = pick(&[slow, NodeFault::NoDatabase, NodeFault::NoDatabasePool]);
                self.inject(node, fault);
            }
            6 if self.database().is_some() => {
                let latency = Duration::from_millis(random(10..1500));
                self.database()
                    .inspect(|database| database.set_latency(latency));
                sleep(random_span()).await;
                self.database()
                    .inspect(|database| database.set_latency(Duration::ZERO));
            }
            _ => self.inject(node, random_fault(&peers)),
        }
    }

    /// A forward step of the clock is left out, because it allows stale reads.
    async fn mislead_replicas(&mut self, node: usize) {
        if below(3) == 0 {
            // The replica looks dead to its peers, and its renewals stop or are late.
            let slow = NodeFault::DatabaseSlow(Duration::from_millis(random(10..600)));
            self.inject(node, NodeFault::RejectsTcp);
            self.inject(node, pick(&[slow, NodeFault::NoDatabase, NodeFault::Pause]));
        } else if self.nodes[node].faults.is_empty() && below(2) == 0 {
            self.inject(node, NodeFault::Kill);
            let started = self.give_address_to_copy(node).await;
            started.unwrap_or_else(|error| panic!("failed to start a copy: {error:#}"));
        } else if let Some(database) = self.database() {
            database.step_clock(-pick(&[1, 600, 400 * 24 * 3600]));
        }
    }

    /// Repairs one node or ends the partition. Returns `false` if there is no fault.
    async fn repair_one(&mut self, nodes: &[usize]) -> bool {
        let mut faulty = nodes.to_vec();
        faulty.retain(|&node| {
            self.nodes[node].running.is_none() || !self.nodes[node].faults.is_empty()
        });
        let choices = faulty.len() + usize::from(!self.isolated.is_empty());
        if choices == 0 {
            return false;
        }
        match faulty.get(below(choices)) {
            Some(&node) => {
                let repaired = self.repair(node).await;
                repaired.unwrap_or_else(|error| panic!("failed to start node {node}: {error:#}"));
            }
            None => self.heal(),
        }
        true
    }

    /// Returns the nodes that must serve, or `None` if the faults exceed what an app tolerates.
    fn majority(&self, nodes: &[usize]) -> Option<Vec<usize>> {
        let faults = |node: usize| self.nodes[node].faults.iter();
        let sends = |from, to| !faults(from).any(|fault| fault.blocks_sending_to(to));
        let has_tcp = |from, to| from == to || !faults(from).any(|fault| fault.blocks_tcp_with(to));
        let is_linked = |a, b| sends(a, b) && sends(b, a) && has_tcp(a, b) && has_tcp(b, a);
        [false, true].into_iter().find_map(|is_isolated| {
            let mut side = self.running();
            side.retain(|node| self.isolated.contains(node) == is_isolated);
            side.retain(|&node| !faults(node).any(|fault| fault.disables() || is_slow(fault)));
            let reaches = |a, b| {
                side.iter()
                    .any(|&relay| is_linked(a, relay) && is_linked(relay, b))
            };
            let voters = side.iter().filter(|&&node| node < VOTERS).count();
            let has_majority = if self.replicas_url.is_some() {
                let runs = |&node: &usize| !faults(node).any(|fault| *fault == NodeFault::Pause);
                2 * side.len() > self.running().into_iter().filter(runs).count()
            } else {
                2 * voters > VOTERS.min(nodes.len())
            };
            let must_serve = has_majority
                && (self.database().is_some() || side.len() + 1 >= nodes.len())
                && side.iter().all(|&a| side.iter().all(|&b| reaches(a, b)));
            must_serve.then_some(side)
        })
    }

    /// Waits until each node of the connected majority serves, and panics if that takes too long.
    ///
    /// Returns that majority, or an empty list if there is none or if a replica outside it serves
    /// instead. `before` is the majority that served before the latest step.
    async fn check_liveness(
        &self,
        nodes: &[usize],
        before: &[usize],
        serves: &impl AsyncFn(&T) -> Result<(), Failure>,
    ) -> Vec<usize> {
        let Some(majority) = self.majority(nodes) else {
            return Vec::new();
        };

        // A newcomer is a replica of the majority that did not serve before. Newcomers never
        // displace the replicas that serve, so the running replicas outside the majority (its
        // rivals) may serve instead.
        let has_newcomers =
            self.replicas_url.is_some() && majority.iter().any(|node| !before.contains(node));
        let mut rivals = self.running();
        rivals.retain(|node| {
            let is_paused = self.nodes[*node].faults.contains(&NodeFault::Pause);
            has_newcomers && !majority.contains(node) && !is_paused
        });

        let mut faults = self.nodes.iter().flat_map(|slot| &slot.faults);
        let factor = if faults.any(is_slow) { SLOW_FACTOR } else { 1 };
        let check = async |node: usize| {
            let served = timeout(ATTEMPT * factor, serves(self.node(node))).await;
            let problems = self.system(node).health().read();
            let why = match served {
                Ok(Ok(())) if !problems.iter().any(|problem| problem.blocks_readiness) => {
                    return Ok(());
                }
                Ok(Ok(())) => "is not ready".to_owned(),
                Ok(Err(error)) => format!("fails: {error:#}"),
                Err(_) => "does not reply".to_owned(),
            };
            let problems: Vec<_> = problems.iter().map(ToString::to_string).collect();
            Err(format!("node {node} {why}; it reports {problems:#?}"))
        };

        let started = Instant::now();
        let limit = SERVES_WITHIN * factor;
        while let Err(why) = try_join_all(majority.iter().map(|&node| check(node))).await {
            if started.elapsed() >= limit {
                // If a replica outside the majority still serves, the majority is allowed to wait
                // for it.
                for &rival in &rivals {
                    if check(rival).await.is_ok() {
                        return Vec::new();
                    }
                }
                panic!(
                    "the nodes {majority:?} are a connected majority, but after {limit:?} {why}"
                );
            }
            sleep(RETRY_PAUSE).await;
        }

        let took = started.elapsed();
        Simulation::note(format_args!("nodes {majority:?} serve after {took:?}"));
        majority
    }
}

fn is_slow(fault: &NodeFault) -> bool {
    matches!(
        fault,
        NodeFault::DiskSlow(_) | NodeFault::DatabaseSlow(_) | NodeFault::BadNetwork { .. }
    )
}
