//! Logging of the membership events that matter to an operator.

use crate::swim::{DownReason, Event};

/// Logs an event, at a level that indicates whether an operator needs to act.
pub(super) fn log(event: &Event) {
    match event {
        Event::MemberUnreachable { id, accuser } => tracing::warn!(
            member = %id, %accuser,
            "a member is unreachable: it responds to no probes, but may still return"
        ),
        Event::MemberReachable { id } => {
            tracing::info!(member = %id, "an unreachable member is reachable again")
        }

        // Leaving is intended, so it is the only way to go down that is not a warning.
        Event::MemberDown {
            id,
            reason: DownReason::Left,
            ..
        } => tracing::info!(member = %id, "a member has left"),
        Event::MemberDown {
            id,
            reason,
            decider,
        } => tracing::warn!(member = %id, ?reason, %decider, "a member is down"),
        Event::SelfDown {
            reason: DownReason::Left,
            ..
        } => tracing::info!("this node has left"),
        Event::SelfDown {
            reason: DownReason::Replaced,
            ..
        } => tracing::warn!(
            "this node is down: another process with the same name has a newer boot; stop one of the two"
        ),
        // A boot identifies one run of a node, and is derived from the wall clock. Only the
        // greatest boot of a name counts, so this process must overtake the remembered one.
        Event::PredecessorAhead { id } => tracing::warn!(
            remembered = %id,
            "the clock of an earlier process of this node was ahead; switching to a greater boot"
        ),
        Event::SelfDown { reason, decider } => tracing::warn!(
            ?reason, %decider,
            "this node is down: it is no longer a member"
        ),
        Event::Rejoined { id } => {
            tracing::info!(node = %id, "this node has rejoined under a new boot")
        }

        // These problems need an operator, even if no member is down yet.
        Event::Paused { late } => tracing::warn!(
            ?late,
            "this process was paused; other members may declare it down"
        ),
        Event::PartitionUndecided { reason } => tracing::warn!(
            ?reason,
            "the partition policy cannot decide about the unreachable members, so an operator must decide"
        ),
        Event::AnsweredByStreamAlone { id } => tracing::warn!(
            member = %id,
            "a member responds over TCP but not over UDP; check for a firewall that drops datagrams"
        ),

        // Joins and brief suspicions are routine in a healthy cluster.
        Event::MemberJoined(info) => tracing::debug!(member = %info.id, "a member has joined"),
        Event::MemberSuspected { id, accuser } => {
            tracing::debug!(member = %id, %accuser, "a member is suspected")
        }
        Event::Refuted { accuser, .. } => {
            tracing::debug!(%accuser, "this node was suspected, and has refuted the suspicion")
        }

        Event::MemberUpdated(_)
        | Event::SuspicionRefuted { .. }
        | Event::MemberForgotten { .. }
        | Event::Joined { .. }
        | Event::LeaseWanted { .. }
        | Event::RejoinPossible
        | Event::LeaveComplete => {}
    }
}

#[cfg(test)]
mod tests {
    use std::fmt;
    use std::sync::{Arc, Mutex};
    use std::time::Duration;

    use tracing::field::{Field, Visit};
    use tracing::span::{Attributes, Id, Record};
    use tracing::{Level, Metadata, Subscriber};

    use super::*;
    use crate::swim::{BootUid, NodeId, NodeName};

    /// Records the level and the fields of each log event, except for the message.
    #[derive(Clone, Default)]
    struct Lines(Arc<Mutex<Vec<(Level, String)>>>);

    struct Fields(String);

    impl Visit for Fields {
        fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
            if field.name() != "message" {
                self.0 += &format!("{}={value:?} ", field.name());
            }
        }
    }

    impl Subscriber for Lines {
        fn enabled(&self, _: &Metadata<'_>) -> bool {
            true
        }

        fn new_span(&self, _: &Attributes<'_>) -> Id {
            Id::from_u64(1)
        }

        fn record(&self, _: &Id, _: &Record<'_>) {}

        fn record_follows_from(&self, _: &Id, _: &Id) {}

        fn event(&self, event: &tracing::Event<'_>) {
            let mut fields = Fields(String::new());
            event.record(&mut fields);
            let line = (*event.metadata().level(), fields.0);
            self.0.lock().expect("no test panics here").push(line);
        }

        fn enter(&self, _: &Id) {}

        fn exit(&self, _: &Id) {}
    }

    #[test]
    fn events_are_logged_with_their_level_and_member() {
        let name = |name| NodeName::new(name).expect("a name");
        let id = NodeId {
            name: name("b"),
            boot: BootUid(2),
        };
        let down = |reason| Event::MemberDown {
            id: id.clone(),
            reason,
            decider: name("a"),
        };
        let accuser = name("c");
        let table = [
            (
                Event::MemberUnreachable {
                    id: id.clone(),
                    accuser,
                },
                Some(Level::WARN),
            ),
            (Event::MemberReachable { id: id.clone() }, Some(Level::INFO)),
            (down(DownReason::Policy), Some(Level::WARN)),
            (down(DownReason::Left), Some(Level::INFO)),
            (Event::SuspicionRefuted { id: id.clone() }, None),
        ];
        for (event, level) in table {
            let lines = Lines::default();
            tracing::subscriber::with_default(lines.clone(), || log(&event));
            let lines = lines.0.lock().expect("no test panics here");
            assert_eq!(lines.first().map(|(level, _)| *level), level, "{event:?}");
            let names_it = |(_, fields): &(_, String)| fields.contains(&format!("member={id}"));
            assert!(lines.iter().all(names_it), "{lines:?}");
        }
        let lines = Lines::default();
        let late = Duration::from_secs(9);
        tracing::subscriber::with_default(lines.clone(), || log(&Event::Paused { late }));
        let expected = [(Level::WARN, "late=9s ".to_owned())];
        assert_eq!(*lines.0.lock().expect("no test panics here"), expected);
    }
}
