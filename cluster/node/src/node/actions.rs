//! The operator actions on a node and its members. Each does what a program can do through the API,
//! and describes its effect beforehand.

use std::{
    future::Future,
    sync::{Arc, Weak},
    time::Duration,
};

use treewarden_base::task;
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::{Inner, state_kind};
use crate::membership::{MemberInfo, State};

/// How long the `retire` action waits for the pending asks of other nodes.
const RETIRE_TIMEOUT: Duration = Duration::from_secs(30);

/// Registers the actions for as long as the node exists.
pub(super) fn offer(node: &Arc<Inner>) {
    let weak = Arc::downgrade(node);
    node.system.actions().add(move || {
        let node = weak.upgrade()?;
        if matches!(node.agent.state(), State::Down(_)) {
            return Some(Vec::new());
        }
        let members = node.agent.members();
        let members = members.iter().filter_map(|member| down(&weak, member));
        if node.is_secondary {
            return Some(members.collect());
        }
        let mut offered = vec![service(&weak, &node), retire(&weak)];
        offered.extend(node.file.as_ref().map(|file| reload(&weak, &node, file)));
        offered.extend(members);
        Some(offered)
    });
}

/// Runs an action in a separate task, so that it completes even if the caller is cancelled.
async fn whole<F>(node: Weak<Inner>, act: impl FnOnce(Arc<Inner>) -> F) -> Result<String, Failure>
where
    F: Future<Output = Result<String, Failure>> + Send + 'static,
{
    let node = node.upgrade();
    let node = node.ok_or_else(|| Failure::msg("the node has stopped"))?;
    task::spawn(act(node)).await?
}

fn service(weak: &Weak<Inner>, node: &Inner) -> Action {
    let weak = weak.clone();
    if node.is_out_of_service() {
        let effect = "Returns this node to service, so that group routers and placement can give it new work.";
        return Action::new("node", "uncordon", effect, move |_| {
            whole(weak.clone(), async |node| {
                node.uncordon().await?;
                Ok("is back in service".into())
            })
        });
    }
    let effect = "Takes this node out of service: group routers and placement give it no new work, and /readyz fails. It stays a member, \
        keeps its singletons, and handles the messages that are sent to it.";
    Action::new("node", "cordon", effect, move |order: ActionOrder| {
        whole(weak.clone(), async move |node| {
            node.cordon(&format!("by {}", order.by)).await?;
            Ok("is out of service".into())
        })
    })
}

fn retire(weak: &Weak<Inner>) -> Action {
    let weak = weak.clone();
    let effect = format!(
        "Removes this node from the cluster permanently. It finishes pending asks for at most {} s, hands over its singletons, and \
         leaves. The process keeps running without the cluster, so stop it afterwards.",
        RETIRE_TIMEOUT.as_secs()
    );
    Action::new("node", "retire", effect, move |_| {
        whole(weak.clone(), async |node| {
            Ok(match node.retire(RETIRE_TIMEOUT).await.asks_left {
                0 => "has left the cluster".into(),
                left => format!("has left the cluster; {left} asks were not answered in time"),
            })
        })
    })
    .destructive()
}

/// Creates the action that reloads the node's file. Its description previews the changes. That is
/// cheap, because the file is small and is read only when the actions are listed.
fn reload(weak: &Weak<Inner>, node: &Inner, file: &super::file::Kept) -> Action {
    let path = file.path().display();

    let effect = match file.look() {
        Err(error) => {
            format!("Reads {path} again. The file is invalid, so nothing would change: {error}")
        }
        Ok(version) => {
            let changes = file.changes(&version, &node.agent.metadata());
            format!("Reads {path} again. {}", changes.preview())
        }
    };

    // The file is read again when the action runs, because it may have changed since the preview.
    let weak = weak.clone();
    Action::new("node", "reload", effect, move |_| {
        whole(weak.clone(), async |node| {
            let Some(file) = &node.file else {
                return Err(Failure::msg("the node was not started from a file"));
            };
            // A concurrent reload would compare the file with a version that is being replaced.
            let _turn = node.reload_turn.lock().await;
            let version = file.look()?;

            // The version is adopted only on success, so that a retry finds the same changes.
            let mut changed = String::new();
            let change = |metadata: &mut _| {
                changed = file.changes(&version, metadata).result();
                file.apply(&version, metadata);
            };
            node.agent.change_metadata(change).await?;
            file.adopt(version);
            Ok(changed)
        })
    })
}

/// Creates the action that declares a member down, or returns `None` if it is already down.
fn down(weak: &Weak<Inner>, member: &MemberInfo) -> Option<Action> {
    let state = match member.state {
        State::Down(_) => return None,
        state => state_kind(state),
    };
    let weak = weak.clone();
    let name = member.id.name.clone();
    let effect = format!(
        "Declares {name} down, which is {state} now. Its work moves to other nodes even if it is still running, and it cannot rejoin until its \
         process is restarted. Do this only if you know that its process has stopped or will be stopped."
    );
    let path = format!("member/{name}");
    Some(
        Action::new(path, "down", effect, move |_| {
            let name = name.clone();
            whole(weak.clone(), async move |node| {
                node.agent.down(&name).await?;
                Ok("was declared down by an operator".into())
            })
        })
        .destructive(),
    )
}
