//! Diagnoses why a node has not found any other member for a long time. No event reports that, so
//! the reason is logged once for the operator.

use std::time::Duration;

use crate::agent::AgentStats;
use crate::swim::wire::PacketError;

/// Reports the reason once for each boot that finds no other member.
#[derive(Debug)]
pub(super) struct Solitude {
    /// The start of the search, and the counters at that time. `None` once a member was found or
    /// the reason was reported.
    since: Option<(Duration, AgentStats)>,
    patience: Duration,
    has_seeds: bool,
    /// The packets that this node has received from itself since the start of the search. They
    /// count as refused, but only mean that a seed is another address of this node.
    own_packets: u64,
    /// The most recent error from sending a datagram.
    pub(super) send_error: Option<String>,
}

impl Solitude {
    pub(super) fn new(patience: Duration, has_seeds: bool) -> Self {
        Self {
            since: Some((Duration::ZERO, AgentStats::default())),
            patience,
            has_seeds,
            own_packets: 0,
            send_error: None,
        }
    }

    pub(super) fn begin(&mut self, now: Duration, stats: AgentStats) {
        self.since = Some((now, stats));
        self.own_packets = 0;
    }

    /// Records the result of handling a packet.
    pub(super) fn note_packet(&mut self, handled: Result<(), PacketError>) {
        self.own_packets += u64::from(matches!(handled, Err(PacketError::FromMyself)));
    }

    /// Extends the deadline by the length of a pause, during which the process did not search.
    pub(super) fn pause(&mut self, late: Duration) {
        if let Some((since, _)) = &mut self.since {
            *since += late;
        }
    }

    pub(super) fn end(&mut self) {
        self.since = None;
    }

    /// Returns when to call [`look`](Self::look).
    pub(super) fn due(&self) -> Option<Duration> {
        self.since.map(|(since, _)| since + self.patience)
    }

    /// Returns why no member was found, if the deadline has passed and that was not yet reported.
    pub(super) fn look(&mut self, now: Duration, stats: AgentStats) -> Option<String> {
        if self.due()? > now {
            return None;
        }
        let (_, before) = self.since.take()?;
        self.reason(&before, &stats)
    }

    /// Derives the most specific reason from the counters. Returns `None` if nothing is wrong,
    /// because the node has no seeds and only waits to be contacted.
    fn reason(&self, before: &AgentStats, now: &AgentStats) -> Option<String> {
        let refused = |count: fn(&AgentStats) -> u64| count(now) - count(before);
        let unreadable =
            refused(|stats| stats.refusals.malformed + stats.membership.packets_refused);
        let reason = if refused(|stats| stats.refusals.unauthentic) > 0 {
            "incoming datagrams were sealed with another key or secret, or for a cluster with another name"
        } else if let Some(error) = &self.send_error {
            return Some(format!("datagrams cannot be sent: {error}"));
        } else if unreadable > self.own_packets {
            "incoming datagrams are not understood: they have another version, only one end encrypts them, or they come from another program"
        } else if refused(|stats| stats.refusals.unproven + stats.refusals.replayed) > 0 {
            "datagrams arrive, but the responses to them do not: this node can read the others, but they do not accept its first key or secret (give all nodes a new one as their second before any uses it as its first), or a device on the path rewrites addresses or drops UDP"
        } else if !self.has_seeds {
            return None;
        } else if refused(|stats| stats.seeds_failed) > 0 {
            "seeds could not be resolved or read"
        } else {
            // A member never responds to a datagram that it cannot open, so these look the same.
            "the seeds do not respond: they ignore this node because it has another key, secret or cluster name, they are not running yet, their addresses or ports are wrong, or a firewall drops UDP"
        };
        Some(reason.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(30);

    #[test]
    fn isolated_node_reports_the_reason_once() {
        let mut solitude = Solitude::new(PATIENCE, true);
        let mut stats = AgentStats::default();
        assert_eq!(solitude.look(PATIENCE / 2, stats), None, "too soon");
        let reason = solitude.look(PATIENCE, stats).unwrap();
        assert!(reason.contains("the seeds do not respond"), "{reason}");
        assert!(reason.contains("another key, secret"), "{reason}");
        assert_eq!(solitude.look(PATIENCE * 9, stats), None, "once");

        stats.refusals.malformed = 7;
        solitude.begin(PATIENCE * 9, stats);
        stats.refusals.unauthentic = 1;
        let reason = solitude.look(PATIENCE * 10, stats).unwrap();
        assert!(reason.contains("another key"), "{reason}");

        solitude.begin(PATIENCE * 10, stats);
        solitude.pause(PATIENCE);
        assert_eq!(solitude.look(PATIENCE * 11, stats), None, "it did not look");
        solitude.end();
        assert_eq!(solitude.look(PATIENCE * 20, stats), None, "not alone");
    }

    #[test]
    fn node_that_only_reads_the_others_names_its_first_key() {
        let mut stats = AgentStats::default();
        stats.refusals.unproven = 1;
        let reason = Solitude::new(PATIENCE, true).look(PATIENCE, stats).unwrap();
        assert!(reason.contains("its first key or secret"), "{reason}");
    }

    #[test]
    fn node_without_seeds_reports_only_rejected_datagrams() {
        let mut founder = Solitude::new(PATIENCE, false);
        assert_eq!(founder.look(PATIENCE, AgentStats::default()), None);
        founder.begin(PATIENCE, AgentStats::default());
        let mut stats = AgentStats::default();
        stats.refusals.unauthentic = 1;
        assert!(founder.look(PATIENCE * 2, stats).is_some());
    }
}
