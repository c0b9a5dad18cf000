//! [`SingletonConfig`]: the candidates, the timing and the optional lease of a singleton.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::duration::capped;
use treewarden_base::lease::Lease;

/// The default TTL. A killed holder is replaced within 5 s: the rest of the TTL, plus the time of
/// the successor's request.
const TTL_DEFAULT: Duration = Duration::from_secs(4);

/// The configuration of a singleton election.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SingletonConfig {
    /// The role that a candidate needs, or `None` if it needs none.
    pub role: Option<String>,
    /// How long the successor waits after the previous holder was declared down, so that the
    /// previous holder has stopped. It does not wait after a graceful leave, because the work has
    /// stopped by then.
    pub margin: Duration,
    /// How long a member waits after it joins, gets the role or regains contact, so that it and all
    /// older members know of each other.
    pub settling: Duration,
    /// How long the holder continues after the last ping that a quorum has answered. It outlasts a
    /// silence of six sevenths of this time in a cluster of up to 8 members, and of almost half in
    /// any cluster. After a longer pause, it continues only if a quorum and its successor confirm
    /// that it is not down, within a seventh of this time.
    ///
    /// It must be shorter than the margin, because the work has only the rest of the margin to stop
    /// before it is killed. Values below 100 milliseconds count as 100 milliseconds.
    pub contact: Duration,
    lease: Option<Arc<dyn Lease>>,
    lease_name: Option<String>,
    ttl: Duration,
}

impl SingletonConfig {
    /// Creates a configuration in which candidates need no role. `settling` equals `margin`,
    /// and `contact` is seven eighths of it.
    #[must_use]
    pub fn new(margin: Duration) -> Self {
        Self {
            role: None,
            margin,
            settling: margin,
            contact: margin - margin / 8,
            lease: None,
            lease_name: None,
            ttl: TTL_DEFAULT,
        }
    }

    /// Restricts the candidates to members with this role.
    #[must_use]
    pub fn role(mut self, role: impl Into<String>) -> Self {
        self.role = Some(role.into());
        self
    }

    /// Requires the holder to have a lease. The work starts only with the lease, and stops before
    /// the lease can be granted to another member.
    ///
    /// Two holders then never run at the same time, whatever membership reports, provided that
    /// clocks run at nearly the same rate and the process is not paused. Otherwise the [fencing
    /// token](super::Term::token) identifies the newer holder.
    ///
    /// All nodes must use the same lease provider. While the provider is unavailable, the work
    /// stops when its lease expires. It restarts when the provider returns.
    #[must_use]
    pub fn exclusive(mut self, lease: Arc<dyn Lease>) -> Self {
        self.lease = Some(lease);
        self
    }

    /// Sets the TTL of the lease. The default is 4 seconds. It has no effect without a lease.
    ///
    /// Choose **at least four times the time that the work needs to stop**, because work that still
    /// runs when the lease expires is killed. The TTL is also the minimum failover time after the
    /// holder dies. A provider outage of up to a quarter of the TTL has no effect. A provider with a
    /// higher minimum, such as Consul with 10 seconds, raises it.
    #[must_use]
    pub fn ttl(mut self, ttl: Duration) -> Self {
        self.ttl = capped(ttl);
        self
    }

    /// Sets the name of the lease, for example to share it with another program. The default is
    /// `singleton/CLUSTER/NAME`. It has no effect without a lease.
    #[must_use]
    pub fn lease_name(mut self, name: impl Into<String>) -> Self {
        self.lease_name = Some(name.into());
        self
    }

    /// Returns whether the holder needs a lease. If so, the [fencing tokens](super::Term::token) of
    /// its terms are guaranteed to increase.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.lease.is_some()
    }

    /// Returns how long the work may take to stop after its contact has ended. The rest of the margin
    /// lets the kill take effect.
    pub(super) fn stopping_time(&self) -> Duration {
        let rest = self
            .margin
            .saturating_sub(self.contact)
            .max(self.margin / 8);
        capped(rest - rest / 4)
    }

    pub(super) fn right(&self) -> Option<Right> {
        Some(Right {
            lease: self.lease.clone()?,
            name: self.lease_name.clone(),
            ttl: self.ttl,
        })
    }
}

impl Default for SingletonConfig {
    /// Requires no role, and has a margin of 2 seconds, which suits a LAN.
    fn default() -> Self {
        Self::new(Duration::from_secs(2))
    }
}

/// The lease that a holder needs.
#[derive(Clone, Debug)]
pub(super) struct Right {
    pub(super) lease: Arc<dyn Lease>,
    pub(super) name: Option<String>,
    pub(super) ttl: Duration,
}
