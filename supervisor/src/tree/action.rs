//! Operator actions on a child of a running tree: stop, start and restart.
//!
//! [`offers`] is a pure function that lists the available actions and describes their effects. An
//! action uses the same calls as a program would. It runs in a dedicated task, so it completes even
//! if the operator disconnects after confirming it.

use std::sync::Arc;

use treewarden_base::task;
use treewarden_runtime::{Action, Failure, NodeReading};

use super::Tree;
use crate::driver::SupervisorCell;
use crate::driver::core::ChildEntry;
use crate::error::SupervisorError;
use crate::machine::{Answer, ChildKey, ChildRole, Request, Restart, Status};

/// The refusal of an action that would cancel a restart, although its offer did not mention that.
const IS_RESTARTING: &str =
    "the child has failed in the meantime, and is being restarted; nothing was changed";

/// The effect of a cancelled group restart on the siblings that cannot be started again.
const REMOVED_SIBLINGS: &str =
    "Futures and servers that were spawned among them are removed permanently.";

/// The properties of a child that determine its available actions.
#[derive(Clone, Copy, Debug)]
struct Facts {
    status: Status,
    role: ChildRole,
    restart: Restart,
    /// Whether a stop removes the child, because it is dynamic or spawned.
    is_forgotten: bool,
    /// Whether a restart of the supervisor restores the child. Otherwise it removes the child.
    is_specified: bool,
    /// Whether a failure of the child restarts its siblings.
    has_group: bool,
    /// Whether the strategy restarts children after the failure of a sibling.
    restarts_with_siblings: bool,
    /// The number of queued messages.
    queued: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verb {
    Start,
    Restart,
    Stop,
    /// A stop that may also cancel the restart of the child's group.
    StopWithGroup,
}

impl Verb {
    fn name(self) -> &'static str {
        match self {
            Verb::Start => "start",
            Verb::Restart => "restart",
            Verb::Stop | Verb::StopWithGroup => "stop",
        }
    }
}

/// Returns the available actions for a child, each with a description of its effect.
fn offers(facts: Facts) -> Vec<(Verb, String)> {
    // A dynamic or temporary child is removed once it has stopped, so it cannot be started again.
    let is_kept = !facts.is_forgotten && facts.restart != Restart::Temporary;
    let with_whom = match facts.role {
        ChildRole::Supervisor => "it and its descendants",
        ChildRole::Worker => "it",
    };
    let can_drain = !matches!(facts.status, Status::Restarting | Status::AwaitingGroup);
    let queue = match facts.queued {
        0 => String::new(),
        1 if !can_drain => " One message waits: it is lost.".into(),
        queued if !can_drain => format!(" {queued} messages wait: they are lost."),
        1 => " One message waits: it is handled first if the child drains, and lost otherwise."
            .into(),
        queued => format!(
            " {queued} messages wait: they are handled first if the child drains, and lost otherwise."
        ),
    };

    let removed = match facts.role {
        ChildRole::Supervisor => " Descendants that were added at run time are removed.",
        ChildRole::Worker => "",
    };
    let losses = match facts.role {
        ChildRole::Supervisor => {
            format!("{removed} The queued messages of the others may be lost.{queue}")
        }
        ChildRole::Worker => queue,
    };

    if facts.status == Status::Stopped {
        let start = (Verb::Start, format!("Starts {with_whom}."));
        return is_kept.then_some(start).into_iter().collect();
    }

    // A stop cancels the restart of the group, and a start would bring back only this child.
    if facts.status == Status::Restarting && facts.has_group {
        let stop = format!(
            "Cancels the restart of {with_whom}, and of the siblings that wait for it. They stay stopped until each is started explicitly, or their supervisor restarts. {REMOVED_SIBLINGS}{losses}"
        );
        return vec![(Verb::StopWithGroup, stop)];
    }

    let afterwards = after_stop(facts, is_kept);

    // A stop waits for the start. If that fails, the stop meets a restart of the group.
    if facts.status == Status::Starting && facts.has_group {
        let stop = format!(
            "Stops {with_whom} once the start has ended. {afterwards} If the start fails, the siblings that wait for it stay stopped too. {REMOVED_SIBLINGS}{losses}"
        );
        return vec![(Verb::StopWithGroup, stop)];
    }

    let stop = format!("Stops {with_whom}, in order. {afterwards}{losses}");
    let restart = match facts.status {
        Status::AwaitingGroup => format!(
            "Starts {with_whom} ahead of its group. It still restarts with the group, even if this start fails."
        ),
        _ => format!(
            "Stops {with_whom}, in order, and starts it again. Its siblings keep running, and no failure is counted. Queued messages wait for the start. If the start fails, it stays stopped, and they may be lost.{removed}"
        ),
    };

    // A restart would replace the supervisor's retries with a single attempt.
    let can_restart = is_kept && facts.status != Status::Restarting;
    let restart = can_restart.then_some((Verb::Restart, restart));
    restart.into_iter().chain([(Verb::Stop, stop)]).collect()
}

/// Describes what becomes of a child after a stop. `is_kept` is whether its supervisor keeps it.
fn after_stop(facts: Facts, is_kept: bool) -> &'static str {
    match (facts.is_specified, facts.restarts_with_siblings) {
        (true, _) if !is_kept => "It is then removed until its supervisor restarts.",
        (false, _) if !is_kept => "It is then removed permanently.",
        (true, true) => {
            "It stays stopped until it is started explicitly, a sibling's failure restarts its group, or its supervisor restarts."
        }
        (true, false) => {
            "It stays stopped until it is started explicitly, or its supervisor restarts."
        }
        (false, true) => {
            "It stays stopped until it is started explicitly, or a sibling's failure restarts its group. A restart of its supervisor removes it."
        }
        (false, false) => {
            "It stays stopped until it is started explicitly. A restart of its supervisor removes it."
        }
    }
}

impl SupervisorCell {
    /// Returns the actions for the child at this path, which is relative to this supervisor.
    pub(crate) fn actions_below(self: &Arc<Self>, path_below: &str) -> Vec<Action> {
        let Some((cell, key)) = self.locate(path_below) else {
            return Vec::new();
        };
        let Some((path, facts)) = cell.facts_of(key) else {
            return Vec::new();
        };
        let parent = Tree { cell };
        let offered = offers(facts).into_iter().map(|(verb, effect)| {
            let parent = parent.clone();
            let action = Action::new(path.clone(), verb.name(), effect, move |_| {
                let parent = parent.clone();
                async move { parent.carry_out(verb, key).await }
            });
            match verb {
                Verb::Stop | Verb::StopWithGroup => action.destructive(),
                Verb::Start | Verb::Restart => action,
            }
        });
        offered.collect()
    }

    fn facts_of(&self, key: ChildKey) -> Option<(Arc<str>, Facts)> {
        let core = self.core.locked();
        let child = core.machine.child(key)?;
        let mut node = NodeReading::new(child.handle().path().clone(), "", "");
        child.handle().kind.figures(&mut node);
        let facts = Facts {
            status: child.status(),
            role: child.spec().role,
            restart: child.spec().restart,
            is_forgotten: core.machine.forgets(key),
            is_specified: child.is_specified,
            has_group: core.machine.takes_siblings(key),
            restarts_with_siblings: core.machine.flags().strategy.restarts_siblings(),
            queued: node.queued.unwrap_or(0),
        };
        Some((node.path, facts))
    }
}

impl Tree {
    async fn carry_out(&self, verb: Verb, key: ChildKey) -> Result<String, Failure> {
        let tree = self.clone();
        let acting = task::spawn_on(&self.cell.runtime, async move {
            match verb {
                Verb::Start => drop(tree.restart_child(key).await?),
                Verb::Stop => tree.call_alone(Request::TerminateAlone(key)).await?,
                Verb::StopWithGroup => tree.terminate_child(key).await?,
                Verb::Restart => tree.call_alone(Request::ReplaceChild(key)).await?,
            }
            Ok::<(), Failure>(())
        });
        // The task does not panic, and is aborted only when its runtime shuts down.
        acting.await.map_err(|_| SupervisorError::ShuttingDown)??;
        Ok(match verb {
            Verb::Start => "was started by hand".into(),
            Verb::Restart => "was restarted by hand".into(),
            Verb::Stop | Verb::StopWithGroup => "was stopped by hand".into(),
        })
    }

    /// Makes the call of an action that has promised to leave its siblings alone. The child may have
    /// failed since the offer.
    async fn call_alone(&self, request: Request<ChildEntry>) -> Result<(), Failure> {
        match self.cell.call(request).await {
            Ok(Answer::Ignored) => Err(SupervisorError::Declined.into()),
            Ok(_) => Ok(()),
            Err(SupervisorError::Restarting) => Err(Failure::msg(IS_RESTARTING)),
            Err(error) => Err(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORKER: Facts = Facts {
        status: Status::Running,
        role: ChildRole::Worker,
        restart: Restart::Permanent,
        is_forgotten: false,
        is_specified: true,
        has_group: false,
        restarts_with_siblings: false,
        queued: 0,
    };

    fn verbs(facts: Facts) -> Vec<&'static str> {
        let offered = offers(facts).into_iter();
        offered.map(|(verb, _)| verb.name()).collect()
    }

    #[test]
    fn only_retained_children_can_be_started_again() {
        assert_eq!(verbs(WORKER), ["restart", "stop"]);
        let stopped = Facts {
            status: Status::Stopped,
            ..WORKER
        };
        assert_eq!(verbs(stopped), ["start"]);
        let temporary = Facts {
            restart: Restart::Temporary,
            ..WORKER
        };
        assert_eq!(verbs(temporary), ["stop"]);
        let dynamic = Facts {
            is_forgotten: true,
            is_specified: false,
            ..WORKER
        };
        assert_eq!(verbs(dynamic), ["stop"]);
        assert!(offers(dynamic)[0].1.contains("removed permanently"));
    }

    #[test]
    fn effect_mentions_queued_messages_and_descendants() {
        let busy = Facts {
            queued: 7,
            role: ChildRole::Supervisor,
            ..WORKER
        };
        for (verb, effect) in offers(busy) {
            assert!(effect.contains("its descendants"));
            assert_eq!(effect.contains("7 messages wait"), verb == Verb::Stop);
        }
    }
}
