//! [`Report`], the placement and state of the replicas for operators.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::join::join_all;
use treewarden_runtime::{Action, Failure, System};

use crate::group::Status;
use crate::message::Message;
use crate::shared::Shared;
use crate::table::Stage;

const ANSWER_MAX: Duration = Duration::from_secs(1);

/// The state of all volumes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// The volumes by number.
    pub volumes: BTreeMap<u16, VolumeReport>,
    /// The number of volumes. Those missing from `volumes` are waiting for enough nodes.
    pub expected: u16,
}

/// The state of one volume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct VolumeReport {
    /// The node whose replica is the leader, if there is one.
    pub leader: Option<String>,
    /// The nodes that should have a replica, and how many log entries each is behind. `None` means
    /// that the replica did not respond, or that it is listed in [`problems`](Self::problems).
    pub copies: BTreeMap<String, Option<u64>>,
    /// The nodes whose replica has stopped or has damaged blocks, with the reason.
    pub problems: BTreeMap<String, String>,
    /// Whether a replica is being built or moved.
    pub is_changing: bool,
    /// The size of the volume's files in bytes.
    pub bytes: u64,
}

impl VolumeReport {
    /// Returns how many replicas did not respond or are not healthy.
    #[must_use]
    pub fn missing(&self) -> usize {
        self.copies.values().filter(|copy| copy.is_none()).count()
    }
}

/// Asks all reachable nodes for the status of their replicas, and compares it with this node's copy
/// of the assignment table. The replicas of a node that does not respond count as missing.
pub(crate) async fn report(shared: &Shared) -> Report {
    let me = shared.node.id();
    let asked = shared.peers().into_iter().map(|peer| async move {
        let remote = shared.remote_to(&peer);
        let ask = remote.ask(|reply| Message::Report { reply });
        Some((peer.name.to_string(), ask.timeout(ANSWER_MAX).await.ok()?))
    });
    let mut heard: BTreeMap<String, Vec<(u16, Status)>> =
        join_all(asked).await.into_iter().flatten().collect();
    heard.insert(me.name.to_string(), shared.statuses().await);

    let table = shared.table.borrow().clone();
    let volume = |(volume, (known, _)): (u16, (crate::table::Assignment, u64))| {
        let any_status = |node: &str| {
            let found = heard.get(node)?.iter().find(|(other, _)| *other == volume);
            found.map(|(_, status)| status)
        };
        // An unhealthy replica appears only as a problem, and counts for no other field.
        let status = |node: &str| any_status(node).filter(|status| status.failed.is_none());
        let problems = known.replicas.values().filter_map(|node| {
            let problem = any_status(node)?.failed.clone()?;
            Some((node.clone(), problem))
        });

        let healthy = || known.replicas.values().filter_map(|node| status(node));
        // The lag is measured against the most advanced replica, so it needs no leader.
        let newest = healthy()
            .map(|status| status.applied)
            .max()
            .unwrap_or_default();
        let leader = healthy().find_map(|status| status.leader);
        let copies = known.replicas.values().map(|node| {
            let behind = status(node).map(|status| newest - status.applied);
            (node.clone(), behind)
        });
        let report = VolumeReport {
            leader: leader.and_then(|id| known.node(id).map(str::to_owned)),
            copies: copies.collect(),
            problems: problems.collect(),
            is_changing: known.stage != Stage::Settled,
            bytes: healthy()
                .map(|status| status.bytes)
                .max()
                .unwrap_or_default(),
        };
        (volume, report)
    };

    Report {
        volumes: table.into_iter().map(volume).collect(),
        expected: shared.expected_volumes(),
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let missing = usize::from(self.expected) - self.volumes.len().min(self.expected.into());
        if missing > 0 {
            writeln!(
                f,
                "{missing} of {} volumes wait for enough nodes",
                self.expected
            )?;
        }
        writeln!(f, "volume  leader      MiB  replicas")?;
        for (number, volume) in &self.volumes {
            let leader = volume.leader.as_deref().unwrap_or("none");
            write!(f, "{number:>6}  {leader:<8} {:>6} ", volume.bytes >> 20)?;
            for (node, behind) in &volume.copies {
                match behind {
                    None => {
                        let problem = volume.problems.get(node).map(String::as_str);
                        write!(f, " {node} ({})", problem.unwrap_or("no response"))?;
                    }
                    Some(0..=100) => write!(f, " {node}")?,
                    Some(behind) => write!(f, " {node} ({behind} entries behind)")?,
                }
            }
            writeln!(f, "{}", if volume.is_changing { ", changing" } else { "" })?;
        }
        Ok(())
    }
}

/// Formats a report for the dashboard. Each line has tab-separated fields: the volume's leader,
/// whether it is changing, and the node of each replica after `+`, or `-` if it is unavailable.
fn overview(report: &Report) -> String {
    let mut text = String::new();
    for volume in report.volumes.values() {
        let leader = volume.leader.as_deref().unwrap_or_default();
        text += &format!("{leader}\t{}", volume.is_changing);
        for (node, behind) in &volume.copies {
            text += if behind.is_some() { "\t+" } else { "\t-" };
            text += node;
        }
        text.push('\n');
    }
    text
}

/// Offers the actions `report` and `overview` for as long as `shared` exists.
pub(crate) fn offer(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let path = weak.upgrade()?.path();
        let action = |verb, effect: &str, format: fn(&Report) -> String| {
            let weak = weak.clone();
            Action::new(&*path, verb, effect, move |_| {
                let shared = weak.upgrade();
                async move {
                    let shared = shared.ok_or_else(|| {
                        Failure::msg("these volumes no longer exist on this node")
                    })?;
                    Ok(format(&report(&shared).await))
                }
            })
        };
        let effect = "Lists the leader and the replicas of each volume. Changes nothing.";
        Some(vec![
            action("report", effect, Report::to_string).read_only(),
            action("overview", "", overview).for_programs(),
        ])
    });
}
