//! The SWIM configuration, three presets, and the formulas that scale with the cluster size.
//!
//! All members should have the same configuration. Different ones work, but the member with the
//! shortest timeouts determines the rate of false suspicions.

use std::time::Duration;

use treewarden_base::duration::{LONGEST, capped};

/// The smallest allowed [`Config::packet_bytes_max`]. It fits the largest record beside any header
/// and body. An agent that encrypts its datagrams needs
/// [`OVERHEAD_BYTES_MAX`](crate::datagram::OVERHEAD_BYTES_MAX) more.
pub const PACKET_BYTES_MIN: usize = 1100;

/// The largest allowed [`Config::packet_bytes_max`], and so the largest packet of any member.
pub(crate) const PACKET_BYTES_MAX: usize = 65_000;

/// The lowest [`Config::pause_threshold`]. Tokio's timers are routinely a few milliseconds late. If
/// that counted as a pause, the protocol's clock would never advance.
const PAUSE_THRESHOLD_MIN: Duration = Duration::from_millis(10);

/// The components of Lifeguard (Dadgar, Phillips and Currey, 2018), which can be disabled
/// individually for experiments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lifeguard {
    /// LHA-Probe: a member with poor local health probes less often and waits longer.
    pub local_health: bool,
    /// LHA-Suspicion: the suspicion timeout starts long, and shrinks with each independent
    /// confirmation.
    pub dynamic_suspicion: bool,
    /// Buddy system: every packet to a suspected member tells it about the suspicion first.
    pub buddy: bool,
}

impl Lifeguard {
    /// All components are enabled. This is the default.
    pub const ALL: Self = Self {
        local_health: true,
        dynamic_suspicion: true,
        buddy: true,
    };
    /// All components are disabled, which leaves plain SWIM with suspicion.
    pub const NONE: Self = Self {
        local_health: false,
        dynamic_suspicion: false,
        buddy: false,
    };
}

/// The timing and limits of the membership protocol.
///
/// A duration of more than 100 years, such as [`Duration::MAX`], is treated as 100 years.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Config {
    /// The interval between probes, at full local health.
    pub probe_interval: Duration,
    /// The timeout of a direct probe at full local health, after which indirect probes are sent. It
    /// must be shorter than the interval.
    pub probe_timeout: Duration,
    /// How many members are asked to probe indirectly.
    pub indirect_probes: usize,
    /// Whether an unanswered probe is also repeated over TCP, in addition to the indirect probes.
    pub stream_fallback: bool,
    /// The minimum interval between two rounds of gossip.
    pub gossip_interval: Duration,
    /// How many members each round is sent to.
    pub gossip_fanout: usize,
    /// Each member sends an update at most `ceil(retransmit_factor * max(1, log10(n + 1)))` times.
    /// A refutation or a verdict is sent three quarters as often, and the confirmation of a
    /// suspicion in only one round.
    pub retransmit_factor: u32,
    /// Alpha: a confirmed suspicion lasts `alpha * max(1, log10 n)` probe intervals.
    pub suspicion_alpha: f64,
    /// Beta: an unconfirmed suspicion lasts beta times as long.
    pub suspicion_beta: f64,
    /// K: the number of independent confirmations that reduce a suspicion to its minimum timeout.
    pub suspicion_confirmations: usize,
    /// The maximum of the local health counter. Intervals and timeouts are multiplied by at most
    /// one more than this.
    pub health_max: u32,
    /// The enabled components of Lifeguard.
    pub lifeguard: Lifeguard,
    /// The minimum interval between two anti-entropy exchanges that this member starts.
    pub sync_interval: Duration,
    /// The maximum number of packets in the response to one anti-entropy request.
    pub sync_packets_max: usize,
    /// The interval between attempts to contact seeds and members that are down.
    ///
    /// A member that knows no other member tries once in each probe interval. A member that was
    /// declared down tries five times as often as this interval while it gets responses, and
    /// otherwise twice as often.
    pub contact_interval: Duration,
    /// A timer that fires later than this indicates that the process was paused. A value
    /// below 10 ms is treated as 10 ms.
    pub pause_threshold: Duration,
    /// How long a member that has left or was replaced is remembered. A member that was declared
    /// down may be behind a partition, so it is remembered until the table is crowded.
    pub tombstone_for: Duration,
    /// How long a leaving member keeps running to gossip its leave.
    pub leave_linger: Duration,
    /// The maximum size of a packet in bytes.
    ///
    /// If datagrams are encrypted, the size includes 74 bytes of overhead, and must be between 1,174
    /// and 65,074. Otherwise it must be between 1,100 and 65,000. [`validate`](Self::validate) checks
    /// the range without encryption, and an agent checks the range that applies to it.
    pub packet_bytes_max: usize,
    /// The maximum number of members in the table. If it is full, a joiner takes the row of the
    /// member that has been down the longest, and is rejected if there is none.
    pub members_max: usize,
}

impl Config {
    /// Returns the configuration for processes on one machine. A killed process is found
    /// unreachable within about a second.
    pub fn local() -> Self {
        Self {
            probe_interval: Duration::from_millis(130),
            probe_timeout: Duration::from_millis(60),
            gossip_interval: Duration::from_millis(40),
            suspicion_alpha: 3.0,
            suspicion_beta: 4.0,
            sync_interval: Duration::from_millis(500),
            contact_interval: Duration::from_millis(500),
            pause_threshold: Duration::from_millis(120),
            leave_linger: Duration::from_millis(250),
            ..Self::lan()
        }
    }

    /// Returns the configuration for machines in one data center.
    pub fn lan() -> Self {
        Self {
            probe_interval: Duration::from_secs(1),
            probe_timeout: Duration::from_millis(500),
            indirect_probes: 3,
            stream_fallback: true,
            gossip_interval: Duration::from_millis(200),
            gossip_fanout: 3,
            retransmit_factor: 4,
            suspicion_alpha: 1.5,
            suspicion_beta: 16.0,
            suspicion_confirmations: 3,
            health_max: 8,
            lifeguard: Lifeguard::ALL,
            sync_interval: Duration::from_secs(5),
            sync_packets_max: 8,
            contact_interval: Duration::from_secs(5),
            pause_threshold: Duration::from_millis(500),
            tombstone_for: Duration::from_secs(3600),
            leave_linger: Duration::from_secs(1),
            packet_bytes_max: 1400,
            members_max: 65_536,
        }
    }

    /// Returns the configuration for data centers that are connected over long distances.
    pub fn wan() -> Self {
        Self {
            probe_interval: Duration::from_secs(3),
            probe_timeout: Duration::from_millis(1500),
            gossip_interval: Duration::from_millis(500),
            gossip_fanout: 4,
            suspicion_alpha: 2.0,
            suspicion_beta: 12.0,
            sync_interval: Duration::from_secs(15),
            contact_interval: Duration::from_secs(15),
            pause_threshold: Duration::from_millis(1500),
            leave_linger: Duration::from_secs(3),
            ..Self::lan()
        }
    }

    /// Checks that the configuration is valid.
    ///
    /// # Errors
    ///
    /// Returns a [`ConfigError`] for the first invalid value.
    pub fn validate(&self) -> Result<(), ConfigError> {
        // A timer with an interval of zero would be due again at once.
        let intervals = [
            self.probe_interval,
            self.probe_timeout,
            self.gossip_interval,
            self.sync_interval,
            self.contact_interval,
        ];
        if intervals
            .iter()
            .any(|interval| *interval < Duration::from_millis(1))
        {
            return Err(ConfigError::TooShort);
        }

        // The indirect probes need the rest of the interval.
        if self.probe_timeout >= self.probe_interval {
            return Err(ConfigError::TimeoutNotBelowInterval);
        }

        // The upper limit keeps a packet within the 65,507 bytes of a UDP payload.
        if !(PACKET_BYTES_MIN..=PACKET_BYTES_MAX).contains(&self.packet_bytes_max) {
            return Err(ConfigError::PacketSize {
                bytes: self.packet_bytes_max,
            });
        }

        // `suspicion_bounds` multiplies durations by these factors, which panics if one is negative
        // or not finite. A beta below 1 would put the maximum timeout below the minimum.
        if !(self.suspicion_alpha.is_finite()
            && self.suspicion_alpha > 0.0
            && self.suspicion_beta.is_finite()
            && self.suspicion_beta >= 1.0)
        {
            return Err(ConfigError::Suspicion);
        }

        if self.retransmit_factor == 0
            || self.gossip_fanout == 0
            || self.sync_packets_max == 0
            || self.members_max == 0
        {
            return Err(ConfigError::Zero);
        }
        Ok(())
    }

    /// Limits each duration to a century, so that the protocol can add and multiply them, and
    /// applies the minimum of the pause threshold.
    pub(super) fn cap_durations(&mut self) {
        for duration in [
            &mut self.probe_interval,
            &mut self.probe_timeout,
            &mut self.gossip_interval,
            &mut self.sync_interval,
            &mut self.contact_interval,
            &mut self.pause_threshold,
            &mut self.tombstone_for,
            &mut self.leave_linger,
        ] {
            *duration = capped(*duration);
        }
        self.pause_threshold = self.pause_threshold.max(PAUSE_THRESHOLD_MIN);
    }

    /// Returns how often a member sends one notice in a cluster of `members`. That is twice as
    /// often as an update, because anti-entropy does not repair lost notices.
    #[doc(hidden)]
    pub fn notice_transmits(&self, members: usize) -> u32 {
        self.retransmits(members).saturating_mul(2)
    }

    /// Returns how often a member sends one update in a cluster of `members`.
    #[doc(hidden)]
    pub fn retransmits(&self, members: usize) -> u32 {
        let digits = ((members + 1) as f64).log10();
        (f64::from(self.retransmit_factor) * digits.max(1.0)).ceil() as u32
    }

    /// Returns the minimum and maximum suspicion timeout in a cluster of `members`.
    pub(crate) fn suspicion_bounds(&self, members: usize) -> (Duration, Duration) {
        let scale = (members.max(1) as f64).log10().max(1.0);
        let least = capped_product(self.probe_interval, self.suspicion_alpha * scale);
        let beta = if self.lifeguard.dynamic_suspicion {
            self.suspicion_beta
        } else {
            1.0
        };
        (least, capped_product(least, beta))
    }

    /// Returns how many confirmations a suspicion waits for in a cluster of `members`.
    ///
    /// If fewer than K members could confirm, a suspicion has its minimum timeout from the start,
    /// as in HashiCorp's memberlist. It never waits for all possible confirmations, because the
    /// slowest member would then determine the timeout.
    pub fn confirmations(&self, members: usize) -> usize {
        let could_confirm = members.saturating_sub(2);
        if could_confirm < self.suspicion_confirmations {
            0
        } else {
            self.suspicion_confirmations
                .min(could_confirm.saturating_sub(1))
        }
    }
}

/// Multiplies a duration by a factor, and returns at most a century.
fn capped_product(duration: Duration, factor: f64) -> Duration {
    if duration.as_secs_f64() * factor >= LONGEST.as_secs_f64() {
        LONGEST
    } else {
        duration.mul_f64(factor)
    }
}

impl Default for Config {
    fn default() -> Self {
        Self::lan()
    }
}

/// An invalid membership configuration. Nothing was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ConfigError {
    /// An interval or timeout is below a millisecond.
    #[error("every membership interval must be at least a millisecond")]
    TooShort,
    /// The probe timeout leaves no time for indirect probes.
    #[error("probe_timeout has to be below probe_interval, or no time is left for indirect probes")]
    TimeoutNotBelowInterval,
    /// The packet size is outside the range of [`Config::packet_bytes_max`].
    #[error(
        "packet_bytes_max is {bytes}; it must be between 1174 and 65074 if datagrams are encrypted, and otherwise between {PACKET_BYTES_MIN} and {PACKET_BYTES_MAX}"
    )]
    PacketSize {
        /// The configured size.
        bytes: usize,
    },
    /// Alpha is not above 0, or beta is below 1.
    #[error("suspicion_alpha must be above 0 and suspicion_beta at least 1")]
    Suspicion,
    /// A count that must be at least one is zero.
    #[error(
        "retransmit_factor, gossip_fanout, sync_packets_max and members_max must be at least 1"
    )]
    Zero,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_presets_are_valid() {
        for config in [Config::local(), Config::lan(), Config::wan()] {
            assert_eq!(config.validate(), Ok(()));
        }
    }

    #[test]
    fn invalid_config_returns_the_matching_error() {
        let check = |change: fn(&mut Config), expected| {
            let mut config = Config::lan();
            change(&mut config);
            assert_eq!(config.validate(), Err(expected));
        };
        check(
            |c| c.probe_timeout = c.probe_interval,
            ConfigError::TimeoutNotBelowInterval,
        );
        check(
            |c| c.gossip_interval = Duration::ZERO,
            ConfigError::TooShort,
        );
        check(
            |c| c.packet_bytes_max = 100,
            ConfigError::PacketSize { bytes: 100 },
        );
        check(|c| c.suspicion_beta = 0.5, ConfigError::Suspicion);
        check(|c| c.suspicion_alpha = f64::NAN, ConfigError::Suspicion);
        check(|c| c.gossip_fanout = 0, ConfigError::Zero);
    }

    #[test]
    fn retransmits_and_suspicion_grow_with_the_logarithm_of_the_cluster() {
        let config = Config {
            suspicion_alpha: 4.0,
            suspicion_beta: 6.0,
            ..Config::lan()
        };
        let check = |members, retransmits, least_s: f64, most_s: f64| {
            assert_eq!(
                config.retransmits(members),
                retransmits,
                "retransmits at {members}"
            );
            let (least, most) = config.suspicion_bounds(members);
            assert!(
                (least.as_secs_f64() - least_s).abs() < 0.05,
                "least at {members}: {least:?}"
            );
            assert!(
                (most.as_secs_f64() - most_s).abs() < 0.1,
                "most at {members}: {most:?}"
            );
        };
        // These suspicion timeouts match HashiCorp's LAN defaults.
        check(1, 4, 4.0, 24.0);
        check(10, 5, 4.0, 24.0);
        check(128, 9, 8.4, 50.6);
        check(1000, 13, 12.0, 72.0);
        check(10_000, 17, 16.0, 96.0);
    }

    #[test]
    fn a_cluster_too_small_to_confirm_does_not_wait_for_confirmations() {
        let config = Config::lan();
        assert_eq!(config.confirmations(3), 0);
        assert_eq!(config.confirmations(4), 0);
        assert_eq!(config.confirmations(5), 2);
        assert_eq!(config.confirmations(6), 3);
        assert_eq!(config.confirmations(500), 3);
    }
}
