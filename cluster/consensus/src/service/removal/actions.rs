//! The actions of the path `nodes`, and the task that carries out a removal.
//!
//! `treewarden nodes` polls `progress.json`. A failed removal is an error.

use std::future::ready;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::watch;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_runtime::{Action, ActionOrder, Failure, Severity, SystemEvent};

use super::{Progress, Removal, Removing};
use crate::service::handle::{Consensus, Inner};

const PATH: &str = "nodes";
const POLL: Duration = Duration::from_millis(300);

/// The latest removal. Dropping it stops its task after the current step.
pub(super) struct Run {
    old: String,
    progress: watch::Receiver<Progress>,
}

/// A [`Consensus`] that does not keep its node alive.
#[derive(Clone)]
struct WeakConsensus {
    inner: Weak<Inner>,
    timeout: Duration,
}

impl WeakConsensus {
    fn upgrade(&self) -> Result<Consensus, Failure> {
        let inner = self
            .inner
            .upgrade()
            .ok_or_else(|| Failure::msg("the node has stopped"))?;
        let timeout = self.timeout;
        Ok(Consensus { inner, timeout })
    }
}

/// Registers the actions for as long as `consensus` exists.
pub(crate) fn register(consensus: &Consensus) {
    let weak = WeakConsensus {
        inner: Arc::downgrade(&consensus.inner),
        timeout: consensus.timeout,
    };
    consensus.inner.node.system().actions().add(move || {
        // Returning `None` unregisters the actions permanently.
        weak.inner.upgrade()?;

        let starting = |verb, effect: &str| {
            let weak = weak.clone();
            Action::new(PATH, verb, effect, move |order| {
                start(weak.clone(), verb, order)
            })
        };
        let removes = "Removes this node or a dead one from the cluster permanently. Its replicas \
                       and ranges move to the other nodes, and its voter is removed.";
        let replaces = "Replaces this node or a dead one permanently. Its voter moves to the new \
                        node, and its replicas and ranges to any running nodes.";

        // `treewarden nodes` polls this action with the name of the old node. It is hidden from
        // operators, so it has no description.
        let polled = weak.clone();
        let polling = Action::new(PATH, "progress.json", "", move |order| {
            let old = order.value.trim();
            ready(polled.upgrade().and_then(|it| progress(&it, old)))
        });

        // The second argument of `input` is the current value, which these actions do not have.
        Some(vec![
            starting("remove", removes)
                .input("the node's name", "")
                .destructive(),
            starting("replace", replaces)
                .input("the old name, then the new name if it differs", "")
                .destructive(),
            polling.for_programs(),
        ])
    });
}

/// Checks and starts a removal, and leaves its remaining steps to a task. `verb` is `remove` or
/// `replace`, and the value of `order` has the names of the nodes.
async fn start(weak: WeakConsensus, verb: &str, order: ActionOrder) -> Result<String, Failure> {
    let names: Vec<&str> = order.value.split_whitespace().collect();
    let (old, new) = match (verb, &names[..]) {
        ("remove", &[old]) => (old, None),
        // The node stays, and only its lost disk is replaced.
        ("replace", &[old]) => (old, Some(old)),
        ("replace", &[old, new]) => (old, Some(new)),
        _ => {
            return Err(Failure::msg(format!(
                "{:?} does not name a node to {verb}",
                order.value
            )));
        }
    };
    let removal = Removal {
        old: old.into(),
        new: new.map(Into::into),
    };

    let consensus = &weak.upgrade()?;
    let removing = Removing {
        consensus,
        removal: &removal,
    };
    let refused = |why| Failure::msg(format!("nothing was changed: {why}"));
    removing.check().await.map_err(refused)?;

    // This call is the first change. It drains this node if it is the one that leaves, or declares
    // an unreachable old node down.
    removing.start().await.map_err(Failure::msg)?;

    // Replacing an earlier run drops its receiver, which stops its task after the current step.
    let (sender, progress) = watch::channel(Progress::Waiting("starting".into()));
    *consensus.inner.removals.latest.locked() = Some(Run {
        old: old.into(),
        progress,
    });
    task::detach(run(weak, removal, sender));
    Ok(format!("started to {verb} {old}"))
}

async fn run(weak: WeakConsensus, removal: Removal, sender: watch::Sender<Progress>) {
    while let Ok(consensus) = weak.upgrade()
        && !sender.is_closed()
    {
        let removing = Removing {
            consensus: &consensus,
            removal: &removal,
        };
        let progress = removing.advance().await.unwrap_or_else(Progress::Waiting);
        sender.send_replace(progress.clone());
        let event = match progress {
            Progress::Waiting(_) => {
                drop(consensus);
                tokio::time::sleep(POLL).await;
                continue;
            }
            Progress::Done(text) => SystemEvent::new(PATH, "node.removed", text),
            Progress::Failed(why) => {
                let text = format!("the removal of {} has stopped: {why}", removal.old);
                SystemEvent::new(PATH, "action.failed", text).severity(Severity::Warn)
            }
        };
        return consensus.inner.node.system().emit_event(|| event);
    }
}

/// Returns the progress of the removal of `old` as JSON.
fn progress(consensus: &Consensus, old: &str) -> Result<String, Failure> {
    let latest = consensus.inner.removals.latest.locked();
    let Some(run) = latest.as_ref().filter(|run| run.old == old) else {
        return Err(Failure::msg(
            "the node has restarted or has started another removal; repeat the command",
        ));
    };

    let (is_done, text) = match run.progress.borrow().clone() {
        Progress::Waiting(text) => (false, format!("waiting: {text}")),
        Progress::Done(text) => (true, text),
        Progress::Failed(why) => {
            return Err(Failure::msg(format!("the removal has stopped: {why}")));
        }
    };
    Ok(serde_json::json!({ "is_done": is_done, "text": text }).to_string())
}
