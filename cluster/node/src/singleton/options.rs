//! [`SingletonOptions`]: how a singleton is kept, and by which right its host works.

use std::sync::Arc;
use std::time::Duration;

use treewarden_base::lease::Lease;

use super::machine::SingletonConfig;

/// A host that was killed is replaced within 5 s: what is left of this, and a moment for the next one to ask.
const TTL_DEFAULT: Duration = Duration::from_secs(4);

/// How a singleton is kept: a [`SingletonConfig`] as it is, or [exclusively](SingletonConfig::exclusive).
#[derive(Clone, Debug)]
pub struct SingletonOptions {
    pub(super) config: SingletonConfig,
    pub(super) right: Option<Right>,
}

/// The lease that a host needs.
#[derive(Clone, Debug)]
pub(super) struct Right {
    pub(super) lease: Arc<dyn Lease>,
    pub(super) name: Option<String>,
    pub(super) ttl: Duration,
}

impl SingletonConfig {
    /// The work is begun only by who has a lease, and stopped before the lease can be somebody else's. So no two do it at the same time, whatever
    /// membership says, as long as clocks run at nearly the same rate and the process isn't stopped; beyond that the
    /// [token](super::Term::token) tells who came first.
    ///
    /// All nodes need leases of the same provider. While that can't be asked, the work stops when its lease has run out, and begins again afterwards.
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
    /// Whether its host needs a lease. Then the [tokens](super::Term::token) of its terms are guaranteed to rise.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        self.right.is_some()
    }

    /// For how long the lease is taken each time; default 4 s. **At least four times as long as the work takes to stop**: what still runs when the lease can
    /// be somebody else's is killed. It is also how long others wait at least when the host has died, and an outage of the provider for
    /// a quarter of it is not noticed. No effect without a lease.
    #[must_use]
    pub fn ttl(mut self, ttl: Duration) -> Self {
        if let Some(right) = &mut self.right {
            right.ttl = ttl;
        }
        self
    }

    /// Under which name the lease is taken, for who shares it with something else. Default: `singleton/CLUSTER/NAME`. No effect without a lease.
    #[must_use]
    pub fn lease_name(mut self, name: impl Into<String>) -> Self {
        if let Some(right) = &mut self.right {
            right.name = Some(name.into());
        }
        self
    }
}

impl From<SingletonConfig> for SingletonOptions {
    /// Without a lease.
    fn from(config: SingletonConfig) -> Self {
        Self {
            config,
            right: None,
        }
    }
}
