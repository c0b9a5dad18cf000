//! The operator actions of a sharding. The dashboard and `treewarden entities` use them.

use std::sync::{Arc, Weak};
use std::time::Duration;

use treewarden_base::task;
use treewarden_consensus::removal::{self, Remaining, Removal};
use treewarden_runtime::{Action, ActionOrder, Failure, System};

use crate::shared::Shared;
use crate::table::range_count;
use crate::{health, report, service};

/// How long the action `drain` waits.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);

/// Registers the actions, which last as long as the sharding.
pub(crate) fn register(system: &System, shared: &Arc<Shared>) {
    if let Some(raft) = shared.state.config.raft() {
        removal::wait_for(raft, shared, ranges_to_move);
    }
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let shared = weak.upgrade()?;
        let path = format!("sharding/{}", shared.state.config.name);
        let kinds = shared.kinds();
        let locating = kinds.iter().map(|kind| locate(&weak, &path, kind.name()));
        let durable = kinds.iter().filter(|kind| kind.stores().is_some());
        let accepting = durable.map(|kind| accept_store_loss(&weak, &path, kind.name()));
        let offered = [
            report(&weak, &path),
            drain(&weak, &path),
            overview(&weak, &path),
        ];
        Some(
            offered
                .into_iter()
                .chain(locating)
                .chain(accepting)
                .collect(),
        )
    });
}

/// Counts the ranges that a node which is being removed still owns or hands over.
async fn ranges_to_move(shared: Arc<Shared>, removal: Removal) -> Remaining {
    let old = (!removal.is_new_disk()).then_some(&removal.old);
    let mut ranges = report::report(&shared).ranges;
    ranges.retain(|range| {
        range
            .owner
            .iter()
            .chain(&range.from)
            .any(|node| Some(node) == old)
    });
    Ok((!ranges.is_empty()).then(|| format!("ranges to move: {}", ranges.len())))
}

fn upgrade(weak: &Weak<Shared>) -> Result<Arc<Shared>, Failure> {
    let shared = weak.upgrade();
    shared.ok_or_else(|| Failure::msg("this sharding no longer exists on this node"))
}

fn report(weak: &Weak<Shared>, path: &str) -> Action {
    let weak = weak.clone();
    let effect =
        "Shows how many ranges each node owns, and how many are moving. It changes nothing.";
    Action::new(path, "report", effect, move |_| {
        let result = upgrade(&weak).map(|shared| report::report(&shared).to_string());
        async move { result }
    })
    .read_only()
}

/// For the dashboard: one line for each range, with its owner, a tab, and the previous owner if the
/// range is moving.
fn overview(weak: &Weak<Shared>, path: &str) -> Action {
    let weak = weak.clone();
    let overview = Action::new(path, "overview", "", move |_| {
        let result = upgrade(&weak).map(|shared| {
            let lines = report::report(&shared).ranges.into_iter().map(|range| {
                let from = range.from.last().map_or("", String::as_str);
                format!("{}\t{from}\n", range.owner.as_deref().unwrap_or_default())
            });
            lines.collect()
        });
        async move { result }
    });
    overview.for_programs()
}

fn locate(weak: &Weak<Shared>, path: &str, kind: &str) -> Action {
    let weak = weak.clone();
    let name = kind.to_owned();
    let effect = "Shows which node owns a key, and why. It changes nothing.";
    let locate = move |order: ActionOrder| {
        let result = upgrade(&weak).and_then(|shared| find(&shared, &name, &order.value));
        async move { result }
    };
    Action::new(format!("{path}/{kind}"), "locate", effect, locate)
        .input("the key", "")
        .read_only()
}

fn find(shared: &Shared, kind: &str, key: &str) -> Result<String, Failure> {
    let kinds = shared.kinds();
    let found = kinds.iter().find(|other| other.name() == kind);
    let shard = found.and_then(|kind| kind.parse_key(key));
    let (shard, _) =
        shard.ok_or_else(|| Failure::msg(format!("{key:?} is not a valid key of {kind}")))?;
    Ok(report::locate(&shared.state, shard).to_string())
}

fn accept_store_loss(weak: &Weak<Shared>, path: &str, kind: &str) -> Action {
    let weak = weak.clone();
    let name = kind.to_owned();
    let effect = "Gives up the missing store of a range that this node owns and refuses. \
                  The range continues empty or with the copy on this node. Acknowledged writes are lost.";
    let accept = move |order: ActionOrder| {
        let shared = upgrade(&weak);
        let name = name.clone();
        async move {
            let range = match order.value.trim() {
                "all" => None,
                _ => Some(order.number(0, range_count() as u64 - 1)? as u16),
            };
            let count = health::accept_store_loss(&*shared?, &name, range).await?;
            let ranges = crate::report::counted_ranges(count);
            Ok(format!("accepted the loss of the stores of {ranges}"))
        }
    };
    Action::new(
        format!("{path}/{kind}"),
        "accept-store-loss",
        effect,
        accept,
    )
    .input("a range, or all", "")
}

fn drain(weak: &Weak<Shared>, path: &str) -> Action {
    let weak = weak.clone();
    let effect = format!(
        "Moves all ranges of this node to other nodes, and waits at most {} s. The node gets no ranges until it is restarted.",
        DRAIN_TIMEOUT.as_secs()
    );
    Action::new(path, "drain", effect, move |_| {
        let shared = upgrade(&weak);
        async move {
            let shared = shared?;
            // A task, so that the drain continues if the caller disconnects.
            let leaving = task::spawn(async move { service::leave(&shared, DRAIN_TIMEOUT).await });
            match leaving.await? {
                0 => Ok("all ranges of this node have moved to other nodes".into()),
                left => Err(Failure::msg(format!(
                    "{left} of the 256 ranges did not move to another node in time; check that \
                     another node can take them, and repeat the drain"
                ))),
            }
        }
    })
}
