//! Takes a [`Reading`].

use std::{
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

use tokio::runtime::Handle;
use treewarden_runtime::{Criticality, DeadLetterReason, NodeReading, System};

use super::{
    Calls, Census, ClusterNode, ProcessReading, Reading, WorkersReading,
    groups::{Found, Groups},
    progress::Backlogs,
};

/// The prefix of a cluster node's path.
const NODE: &str = "/node:";

/// The name and the state of a node or member. The name is all of its path after `prefix`, and can
/// contain any character.
fn seen(node: &NodeReading, prefix: &str) -> (String, String) {
    let name = node.path.strip_prefix(prefix).unwrap_or(&node.path);
    (name.into(), node.state.clone().into_owned())
}

/// The state that is kept between readings.
#[derive(Default)]
pub(crate) struct Collector {
    groups: Groups,
    backlogs: Backlogs,
}

impl Collector {
    /// Takes a reading. With many actors this blocks for some milliseconds, but delays none of
    /// them.
    pub(crate) fn read(&mut self, system: &System, runtime: &Handle, lag: Duration) -> Reading {
        let at = SystemTime::now();
        let instant = Instant::now();

        let mut groups = Found::default();
        let mut census = Census::default();
        let mut backlogs = Backlogs::default();
        let mut nodes: Vec<ClusterNode> = Vec::new();
        // A slice has some of the children of one parent. It comes after the slice that lists that
        // parent.
        for mut slice in system.read() {
            // A worker that was woken on this CPU would otherwise wait for the rest of the time
            // slice.
            std::thread::yield_now();

            // Nodes of a cluster are roots, with their members below them.
            match slice.path.strip_prefix(NODE) {
                Some(name) => {
                    if let Some(node) = nodes.iter_mut().find(|node| node.name == name) {
                        let prefix = format!("{}/", slice.path);
                        let members = slice.nodes.iter().map(|member| seen(member, &prefix));
                        node.members.extend(members);
                    }
                }
                None => {
                    let is_node = |node: &NodeReading| node.kind == "node";
                    nodes.extend(slice.nodes.iter().filter(|node| is_node(node)).map(|node| {
                        let (name, state) = seen(node, NODE);
                        ClusterNode {
                            name,
                            state,
                            members: Vec::new(),
                        }
                    }));
                    // A cluster node is not an actor, so it must not count toward a group.
                    slice.nodes.retain(|node| !is_node(node));
                    groups.add(&slice);
                    census.add(&slice);
                    backlogs.add(&slice, &self.backlogs, instant);
                }
            }
        }
        self.backlogs = backlogs;

        let classes = [
            Criticality::Sheddable,
            Criticality::Default,
            Criticality::Critical,
        ];
        let letters = system.dead_letters();
        let dead_letters = DeadLetterReason::ALL.into_iter().flat_map(|reason| {
            classes.map(|class| (reason, class, letters.count_of(reason, class)))
        });

        // `Operate::read_now` fills in the requests, the recent calls, the health and the event counts.
        Reading {
            at,
            instant,
            took: instant.elapsed(),
            system: Arc::from(system.name()),
            groups: self.groups.update(groups),
            nodes,
            dead_letters: dead_letters.collect(),
            handlers_hung: system.hung(),
            protections: system.protections().snapshot(),
            parts: system.metrics().read(),
            requests: Vec::new(),
            ready: false,
            problems: Vec::new(),
            events: 0,
            events_forgotten: 0,
            workers: Some(WorkersReading::take(runtime, lag)),
            process: ProcessReading::take(),
            census,
            recent: Calls::default(),
            stuck: self.backlogs.stuck(instant),
        }
    }
}
