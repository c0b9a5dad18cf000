//! The metrics and system events of a node.

use std::{sync::Weak, time::Duration};

use treewarden_runtime::{MetricFamily, Severity, SystemEvent, keys};

use super::{Inner, state_kind};
use crate::{
    agent::{AgentStats, Events},
    membership::{DownReason, Event},
    remote::{LinkCount, LinkCounters, Refusal, Refused},
};

/// Registers the node's metrics for as long as the node runs, and the listeners that emit the
/// events of its links.
pub(super) fn show_figures(node: Weak<Inner>) {
    let Some(system) = node.upgrade().map(|node| node.system.clone()) else {
        return;
    };

    // The links have no access to the system, so listeners on their counters emit their events.
    if let Some(node) = node.upgrade().filter(|node| !node.is_secondary) {
        let system = system.clone();
        let tell = move |what, count| {
            if let Some(occurrence) = of_link(what, count) {
                system.emit_event(|| occurrence);
            }
        };
        node.links.counters().listen(tell);
        let system = node.system.clone();
        node.links
            .counters()
            .listen_to_refusals(move |to, refused| {
                if let Some(occurrence) = of_refusal(&to.name, refused) {
                    system.emit_event(|| occurrence);
                }
            });
    }

    // The callback returns `None` to unregister itself, once the node has stopped or if a secondary
    // node has no certificate.
    system.metrics().add(move || {
        let node = node.upgrade().filter(|node| !node.agent.has_stopped())?;

        // The metrics of a secondary node would collide with those of the process's main node. It
        // reports only the one sample of its certificate, with a label that distinguishes it.
        if node.is_secondary {
            let mut family = certificate(node.certificate_ends()?);
            family.samples[0]
                .labels
                .push(("cluster", node.cluster.clone().into()));
            return Some(vec![family]);
        }

        let mut families = links(node.links.counters());
        families.push(members(&node));
        families.extend(node.certificate_ends().map(certificate));
        families.extend(gossip(&node.agent.latest_stats()));
        Some(families)
    });
}

fn members(node: &Inner) -> MetricFamily {
    let members = node.agent.members();
    let mut family = MetricFamily::gauge(
        keys::members::METRIC,
        "Other members of the cluster, as this node sees them.",
    );
    for state in [
        keys::member_state::ALIVE,
        keys::member_state::SUSPECT,
        keys::member_state::UNREACHABLE,
        keys::member_state::DOWN,
    ] {
        let count = members
            .iter()
            .filter(|member| state_kind(member.state) == state);
        family.push([(keys::members::STATE, state.into())], count.count() as f64);
    }
    family
}

fn certificate(ends: Duration) -> MetricFamily {
    let help = "When the certificate of this node expires, in seconds since 1970. New links are refused after that.";
    MetricFamily::gauge(keys::certificate_expiry::METRIC, help).sample([], ends.as_secs_f64())
}

/// Returns the metrics of the links. Every label value is reported, even while its count is 0.
fn links(counters: &LinkCounters) -> Vec<MetricFamily> {
    let mut events =
        MetricFamily::counter(keys::link_events::METRIC, "Events on links to other nodes.");
    for what in LinkCount::ALL {
        events.push(
            [(keys::link_events::EVENT, what.kind().into())],
            counters.count(what) as f64,
        );
    }

    let mut refused = MetricFamily::counter(
        "links_refused_total",
        "Links that were refused, by whom and why.",
    );
    for why in Refusal::ALL {
        for (by, count) in [
            ("us", counters.refused(why)),
            ("them", counters.was_refused(why)),
        ] {
            refused.push(
                [("by", by.into()), ("reason", why.kind().into())],
                count as f64,
            );
        }
    }

    let asks = MetricFamily::gauge(
        "asks_in_hand",
        "Asks of other nodes that are not answered yet.",
    );
    vec![
        events,
        refused,
        asks.sample([], counters.asks_in_hand() as f64),
    ]
}

/// Returns the counters of the membership protocol, and those of the datagrams that the encryption
/// layer rejected before they reached it.
fn gossip(stats: &AgentStats) -> [MetricFamily; 2] {
    let membership = &stats.membership;
    let mut gossip = MetricFamily::counter(
        "gossip_total",
        "Events of the membership protocol on this node.",
    );
    for (kind, count) in [
        ("packets_sent", membership.packets_sent),
        ("bytes_sent", membership.bytes_sent),
        ("packets_received", membership.packets_received),
        ("packets_refused", membership.packets_refused),
        ("versions_refused", membership.versions_refused),
        ("probes_failed", membership.probes_failed),
        ("stream_calls", membership.stream_calls),
        ("stream_answers", membership.stream_answers),
        ("refutations", membership.refutations),
        ("syncs_started", membership.syncs_started),
        ("members_refused", membership.members_refused),
        ("pauses", membership.pauses),
        ("send_errors", stats.send_errors),
        ("receive_errors", stats.receive_errors),
        ("streams_refused", stats.streams_refused),
        ("seeds_failed", stats.seeds_failed),
    ] {
        gossip.push([("kind", kind.into())], count as f64);
    }

    let refusals = &stats.refusals;
    let mut refused = MetricFamily::counter(
        "datagrams_refused_total",
        "Datagrams that were rejected, by reason.",
    );
    for (reason, count) in [
        ("malformed", refusals.malformed),
        ("unauthentic", refusals.unauthentic),
        ("replayed", refusals.replayed),
        ("unproven", refusals.unproven),
    ] {
        refused.push([("reason", reason.into())], count as f64);
    }
    [gossip, refused]
}

/// Converts a link counter to an event, or returns `None` if the counter alone is enough.
fn of_link(what: LinkCount, count: u64) -> Option<SystemEvent> {
    let (kind, severity, text) = match what {
        LinkCount::LinksDialed | LinkCount::LinksAccepted => (
            "link.up",
            Severity::Debug,
            "a link to another node was established".into(),
        ),
        LinkCount::LinksLost => (
            "link.lost",
            Severity::Warn,
            "a link to another node was lost".into(),
        ),
        LinkCount::RulesBroken => {
            let text =
                "a link was closed because the peer violated the protocol; see the log for details";
            ("link.lost", Severity::Error, text.into())
        }
        LinkCount::MessagesUnsent if count > 0 => {
            let text =
                format!("messages that were not sent to another node for lack of a link: {count}");
            ("link.unsent", Severity::Warn, text)
        }
        _ => return None,
    };
    let occurrence = SystemEvent::new("links", kind, text);
    Some(occurrence.severity(severity).reason(what.kind()))
}

/// Converts a refused link to an event. Returns `None` if the refusal is transient, or the link is
/// not needed.
fn of_refusal(name: &dyn std::fmt::Display, refused: Refused) -> Option<SystemEvent> {
    let (Refused::ByUs(why) | Refused::ByThem(why)) = refused;
    let text = match (why, refused) {
        (Refusal::WrongCertificate, Refused::ByUs(_)) => {
            "is refused: its certificate has expired or belongs to another cluster, so no message reaches it"
                .to_owned()
        }
        (Refusal::WrongCertificate, Refused::ByThem(_)) => {
            "refuses this node: the certificate here has expired or belongs to another cluster, so no message reaches it"
                .to_owned()
        }
        (Refusal::WrongCluster | Refusal::WrongProtocol | Refusal::WrongKey, _) => {
            format!("cannot be connected to: {why}")
        }
        _ => return None,
    };
    let occurrence = SystemEvent::new(format!("member/{name}"), "link.refused", text);
    Some(occurrence.severity(Severity::Error).reason(why.kind()))
}

/// Emits membership events as system events, until the node or the agent stops.
pub(super) async fn tell_events(node: Weak<Inner>, mut events: Events) {
    while let Some(event) = events.next().await {
        let Some(node) = node.upgrade() else {
            return;
        };
        if node.system.has_event_sink()
            && let Some(occurrence) = occurrence(&event)
        {
            node.emit_event(|| occurrence);
        }
    }
}

/// Converts a membership event to a system event, or returns `None` if it is not worth reporting.
fn occurrence(event: &Event) -> Option<SystemEvent> {
    let member = |name: &dyn std::fmt::Display, kind, text: String| {
        SystemEvent::new(format!("member/{name}"), kind, text)
    };
    let node = |kind, text: String| SystemEvent::new("node", kind, text);
    let label_and_severity = |reason: &DownReason| match reason {
        DownReason::Left => ("left", Severity::Info),
        DownReason::Policy => ("policy", Severity::Error),
        DownReason::Operator => ("operator", Severity::Warn),
        DownReason::Replaced => ("replaced", Severity::Warn),
        // `DownReason` is non-exhaustive. The arms above cover all of its current variants.
        _ => ("", Severity::Warn),
    };
    Some(match event {
        Event::MemberJoined(info) => member(&info.id.name, "member.joined", "has joined".into()),
        Event::MemberSuspected { id, accuser } => {
            let text = format!("did not respond to {accuser}, and is suspected");
            member(&id.name, "member.suspected", text).severity(Severity::Debug)
        }
        Event::MemberUnreachable { id, accuser } => {
            let text = format!(
                "is unreachable: {accuser} found that it responds to no probes; it may still return"
            );
            member(&id.name, keys::event::MEMBER_UNREACHABLE, text).severity(Severity::Error)
        }
        Event::MemberReachable { id } => member(&id.name, "member.reachable", "is back".into()),
        Event::MemberDown {
            id,
            reason,
            decider,
        } => {
            let (label, severity) = label_and_severity(reason);
            let text = match reason {
                DownReason::Left => "has left".into(),
                _ => format!("was declared down by {decider}; its work moves to other nodes"),
            };
            member(&id.name, keys::event::MEMBER_DOWN, text)
                .severity(severity)
                .reason(label)
        }
        Event::SelfDown { reason, decider } => {
            let (label, severity) = label_and_severity(reason);
            let text = match reason {
                DownReason::Left => "this node has left".into(),
                _ => format!("this node was declared down by {decider}"),
            };
            node(keys::event::SELF_DOWN, text)
                .severity(severity)
                .reason(label)
        }
        Event::Rejoined { .. } => node(
            "self.rejoined",
            "this node has rejoined under a new boot".into(),
        ),
        Event::Paused { late } => {
            let text =
                format!("this process was paused for {late:?}; other members may declare it down");
            node("self.paused", text).severity(Severity::Warn)
        }
        Event::PartitionUndecided { reason } => {
            let text = format!(
                "the partition policy cannot decide about the unreachable members, so an operator must decide: {reason:?}"
            );
            node(keys::event::PARTITION_UNDECIDED, text).severity(Severity::Error)
        }
        _ => return None,
    })
}
