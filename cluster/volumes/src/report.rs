//! Which node has which copies, and how they are: for people.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use treewarden_cluster::membership::State;
use treewarden_runtime::{Action, Failure, System};

use crate::group::Status;
use crate::message::Message;
use crate::shared::Shared;
use crate::table::Stage;

const ANSWER_MAX: Duration = Duration::from_secs(1);

/// All volumes, as of now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Report {
    /// By number.
    pub volumes: BTreeMap<u16, VolumeReport>,
    /// How many there are to be. Those that are missing wait for enough nodes.
    pub expected: u16,
}

/// One volume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct VolumeReport {
    /// The node whose copy leads, if one does.
    pub leader: Option<String>,
    /// The nodes that should have a replica, and how many log entries each is behind. `None` means
    /// that the replica did not respond, or that it is listed in [`problems`](Self::problems).
    pub copies: BTreeMap<String, Option<u64>>,
    /// The nodes whose replica has stopped or has damaged blocks, with the reason.
    pub problems: BTreeMap<String, String>,
    /// Whether a copy is being made, or moves.
    pub is_changing: bool,
    /// How many bytes each copy has.
    pub bytes: u64,
}

impl VolumeReport {
    /// Returns how many replicas did not respond or are not healthy.
    #[must_use]
    pub fn missing(&self) -> usize {
        self.copies.values().filter(|copy| copy.is_none()).count()
    }
}

pub(crate) async fn report(shared: &Shared) -> Report {
    let me = shared.node.id();
    let members = shared.node.members().into_iter();
    let members = members.filter(|member| member.state == State::Alive && member.id != me);
    let asked = members.map(|member| async move {
        let remote = shared.remote_to(&member.id);
        let ask = remote.ask(|reply| Message::Report { reply });
        Some((
            member.id.name.to_string(),
            ask.timeout(ANSWER_MAX).await.ok()?,
        ))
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
        let status = |node: &str| any_status(node).filter(|status| status.failed.is_none());
        let problems = known.copies.values().filter_map(|node| {
            let problem = any_status(node)?.failed.clone()?;
            Some((node.clone(), problem))
        });
        let all = || known.copies.values().filter_map(|node| status(node));
        let newest = all().map(|status| status.applied).max().unwrap_or_default();
        let leader = all().find_map(|status| status.leader);
        let copies = known.copies.values().map(|node| {
            let behind = status(node).map(|status| newest - status.applied);
            (node.clone(), behind)
        });
        let report = VolumeReport {
            leader: leader.and_then(|id| known.node(id).map(str::to_owned)),
            copies: copies.collect(),
            problems: problems.collect(),
            is_changing: known.stage != Stage::Settled,
            bytes: all().map(|status| status.bytes).max().unwrap_or_default(),
        };
        (volume, report)
    };
    Report {
        volumes: table.into_iter().map(volume).collect(),
        expected: shared.config.volumes,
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
        writeln!(f, "volume  leader      MiB  copies")?;
        for (number, volume) in &self.volumes {
            let leader = volume.leader.as_deref().unwrap_or("none");
            write!(f, "{number:>6}  {leader:<8} {:>6} ", volume.bytes >> 20)?;
            for (node, behind) in &volume.copies {
                match behind {
                    None => {
                        let problem = volume.problems.get(node).map(String::as_str);
                        write!(f, " {node} ({})", problem.unwrap_or("no answer"))?;
                    }
                    Some(0..=100) => write!(f, " {node}")?,
                    Some(behind) => write!(f, " {node} ({behind} steps behind)")?,
                }
            }
            writeln!(f, "{}", if volume.is_changing { ", changing" } else { "" })?;
        }
        Ok(())
    }
}

/// Offers it to people for as long as the part exists.
pub(crate) fn offer(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let path = weak.upgrade()?.path();
        let effect = "Says which node has which copies, and how they are. Nothing changes.";
        let weak = weak.clone();
        let report = Action::new(path, "report", effect, move |_| {
            let shared = weak.upgrade();
            async move {
                let shared =
                    shared.ok_or_else(|| Failure::msg("this node has no part in it any more"))?;
                Ok(report(&shared).await.to_string())
            }
        });
        Some(vec![report])
    });
}
