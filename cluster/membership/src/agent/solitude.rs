//! Whether this node has found nobody for long, and why: what somebody on call has to read once, and finds in no event.

use std::time::Duration;

use crate::agent::AgentStats;

/// Tells once for each boot that finds nobody.
#[derive(Debug)]
pub(super) struct Solitude {
    /// Since when, and what had been counted by then; `None`: others were found, or it has been told.
    since: Option<(Duration, AgentStats)>,
    patience: Duration,
    has_seeds: bool,
    /// Why the latest datagram was not sent.
    pub(super) send_error: Option<String>,
}

impl Solitude {
    pub(super) fn new(patience: Duration, has_seeds: bool) -> Self {
        Self {
            since: Some((Duration::ZERO, AgentStats::default())),
            patience,
            has_seeds,
            send_error: None,
        }
    }

    pub(super) fn begin(&mut self, now: Duration, stats: AgentStats) {
        self.since = Some((now, stats));
    }

    /// This process did not run for a while, and looked for nobody.
    pub(super) fn pause(&mut self, late: Duration) {
        if let Some((since, _)) = &mut self.since {
            *since += late;
        }
    }

    pub(super) fn end(&mut self) {
        self.since = None;
    }

    /// When to [`look`](Self::look).
    pub(super) fn due(&self) -> Option<Duration> {
        self.since.map(|(since, _)| since + self.patience)
    }

    /// Why nobody was found, if that has lasted for long and was not told yet.
    pub(super) fn look(&mut self, now: Duration, stats: AgentStats) -> Option<String> {
        if self.due()? > now {
            return None;
        }
        let (_, before) = self.since.take()?;
        self.reason(&before, &stats)
    }

    /// The most telling of what was counted. `None`: nothing is wrong, because nobody was looked for.
    fn reason(&self, before: &AgentStats, now: &AgentStats) -> Option<String> {
        let refused = |count: fn(&AgentStats) -> u64| count(now) - count(before);
        let reason = if refused(|stats| stats.refusals.unauthentic) > 0 {
            "incoming datagrams were sealed with another key, or for a cluster with another name"
        } else if let Some(error) = &self.send_error {
            return Some(format!("datagrams cannot be sent: {error}"));
        } else if refused(|stats| stats.refusals.malformed + stats.membership.packets_refused) > 0 {
            "incoming datagrams are not understood: they have another version, only one end encrypts them, or they come from another program"
        } else if refused(|stats| stats.refusals.unproven + stats.refusals.replayed) > 0 {
            "datagrams arrive, but the responses to them do not: a device on the path rewrites addresses or drops UDP"
        } else if !self.has_seeds {
            return None;
        } else if refused(|stats| stats.seeds_failed) > 0 {
            "seeds could not be resolved or read"
        } else {
            "the seeds do not respond: they are not running yet, their addresses or ports are wrong, or a firewall drops UDP"
        };
        Some(reason.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(30);

    #[test]
    fn who_is_alone_for_long_learns_once_and_why() {
        let mut solitude = Solitude::new(PATIENCE, true);
        let mut stats = AgentStats::default();
        assert_eq!(solitude.look(PATIENCE / 2, stats), None, "too soon");
        let reason = solitude.look(PATIENCE, stats).unwrap();
        assert!(reason.contains("the seeds do not respond"), "{reason}");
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
    fn who_waits_to_be_found_learns_only_of_what_is_refused() {
        let mut founder = Solitude::new(PATIENCE, false);
        assert_eq!(founder.look(PATIENCE, AgentStats::default()), None);
        founder.begin(PATIENCE, AgentStats::default());
        let mut stats = AgentStats::default();
        stats.refusals.unauthentic = 1;
        assert!(founder.look(PATIENCE * 2, stats).is_some());
    }
}
