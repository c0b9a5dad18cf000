//! [`SingletonOptions`], which combines a singleton's configuration with an optional lease.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::duration::capped;
use treewarden_base::lease::Lease;

use super::machine::SingletonConfig;

/// The default TTL. A killed holder is replaced within 5 s: the rest of the TTL, plus the time of
/// the successor's request.
const TTL_DEFAULT: Duration = Duration::from_secs(4);

/// A [`SingletonConfig`], optionally made [exclusive](SingletonConfig::exclusive).
#[derive(Clone, Debug)]
pub struct SingletonOptions {
    pub(super) config: SingletonConfig,
    pub(super) right: Option<Right>,
}

/// The lease that a holder needs.
#[derive(Clone, Debug)]
pub(super) struct Right {
    pub(super) lease: Arc<dyn Lease>,
    pub(super) name: Option<String>,
    pub(super) ttl: Duration,
}

impl SingletonConfig {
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
    pub fn exclusive(self, lease: Arc<dyn Lease>) -> SingletonOptions {
        let right = Right {
            lease,
            name: None,
            ttl: TTL_DEFAULT,
        };
        SingletonOptions {
            config: self,
            right: Some(right),
        }
    }
}

impl SingletonOptions {
    /// Returns whether the holder needs a lease. If so, the [fencing tokens](super::Term::token) of
    /// its terms are guaranteed to increase.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.right.is_some()
    }

    /// Returns the configuration of the election.
    #[doc(hidden)]
    #[must_use]
    pub fn config(&self) -> &SingletonConfig {
        &self.config
    }

    /// Sets the TTL of the lease. The default is 4 seconds. It has no effect without a lease.
    ///
    /// Choose **at least four times the time that the work needs to stop**, because work that still
    /// runs when the lease expires is killed. The TTL is also the minimum failover time after the
    /// holder dies. A provider outage of up to a quarter of the TTL has no effect.
    #[must_use]
    pub fn ttl(mut self, ttl: Duration) -> Self {
        if let Some(right) = &mut self.right {
            right.ttl = capped(ttl);
        }
        self
    }

    /// Sets the name of the lease, for example to share it with another program. The default is
    /// `singleton/CLUSTER/NAME`. It has no effect without a lease.
    #[must_use]
    pub fn lease_name(mut self, name: impl Into<String>) -> Self {
        if let Some(right) = &mut self.right {
            right.name = Some(name.into());
        }
        self
    }
}

impl From<SingletonConfig> for SingletonOptions {
    /// Creates options without a lease.
    fn from(config: SingletonConfig) -> Self {
        Self {
            config,
            right: None,
        }
    }
}
