//! What people can do to a node's share: look at it, find a key, and have others take over. The command `treewarden entities` asks for it too.

use std::sync::{Arc, Weak};
use std::time::Duration;

use treewarden_runtime::{Action, ActionOrder, Failure, System};

use crate::shared::Shared;
use crate::table::RANGES;
use crate::{health, report, service};

/// How long others have to take over when somebody drains a node by hand.
const PATIENCE: Duration = Duration::from_secs(60);

/// Offers it for as long as the share exists.
pub(crate) fn offer(system: &System, shared: &Arc<Shared>) {
    let weak = Arc::downgrade(shared);
    system.actions().add(move || {
        let shared = weak.upgrade()?;
        let path = format!("sharding/{}", shared.space.config.name);
        let kinds = shared.kinds();
        let locating = kinds.iter().map(|kind| locate(&weak, &path, kind.name()));
        let durable = kinds.iter().filter(|kind| kind.stores().is_some());
        let accepting = durable.map(|kind| accept_store_loss(&weak, &path, kind.name()));
        let offered = [report(&weak, &path), drain(&weak, &path)];
        Some(
            offered
                .into_iter()
                .chain(locating)
                .chain(accepting)
                .collect(),
        )
    });
}

fn there(weak: &Weak<Shared>) -> Result<Arc<Shared>, Failure> {
    let shared = weak.upgrade();
    shared.ok_or_else(|| Failure::msg("this node has no part in it any more"))
}

fn report(weak: &Weak<Shared>, path: &str) -> Action {
    let weak = weak.clone();
    let effect = "Says which node has how much of the entities, and what moves. Nothing changes.";
    Action::new(path, "report", effect, move |_| {
        let said = there(&weak).map(|shared| report::report(&shared).to_string());
        async move { said }
    })
}

fn locate(weak: &Weak<Shared>, path: &str, kind: &str) -> Action {
    let (weak, name) = (weak.clone(), kind.to_owned());
    let effect = "Says on which node the entity with a key lives, and why. Nothing changes.";
    let locate = move |order: ActionOrder| {
        let said = there(&weak).and_then(|shared| find(&shared, &name, &order.value));
        async move { said }
    };
    Action::new(format!("{path}/{kind}"), "locate", effect, locate).input("its key", "")
}

fn find(shared: &Shared, kind: &str, key: &str) -> Result<String, Failure> {
    let kinds = shared.kinds();
    let found = kinds.iter().find(|other| other.name() == kind);
    let shard = found.and_then(|kind| kind.shard_of(key));
    let shard = shard.ok_or_else(|| Failure::msg(format!("{key:?} is no key of {kind}")))?;
    Ok(report::locate(&shared.space, shard).to_string())
}

fn accept_store_loss(weak: &Weak<Shared>, path: &str, kind: &str) -> Action {
    let (weak, name) = (weak.clone(), kind.to_owned());
    let effect = "Gives up the missing store of a range that this node owns and refuses. \
                  The range continues empty or with the copy on this node. Acknowledged writes are lost.";
    let accept = move |order: ActionOrder| {
        let (shared, name) = (there(&weak), name.clone());
        async move {
            let range = match order.value.trim() {
                "all" => None,
                _ => Some(order.number(0, RANGES as u64 - 1)? as u16),
            };
            let count = health::accept_store_loss(&*shared?, &name, range).await?;
            Ok(format!("accepted the loss of the stores of {count} ranges"))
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
        "Has other nodes take over all entities of this one, for at most {} s. It gets none any more before its process is started anew.",
        PATIENCE.as_secs()
    );
    Action::new(path, "drain", effect, move |_| {
        let shared = there(&weak);
        async move {
            let shared = shared?;
            // As a whole, also if nobody waits for it.
            let leaving = tokio::spawn(async move { service::leave(&shared, PATIENCE).await });
            Ok(match leaving.await? {
                0 => "other nodes have all of its entities".into(),
                left => format!("{left} of the 256 ranges found no other node in time"),
            })
        }
    })
}
