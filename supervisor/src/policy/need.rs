//! Dependencies of a child: [`Need`]. A restart waits while one is unavailable. The rules are in
//! `machine/needs.rs`.

use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_runtime::plumbing::{Contained, contain};

/// The timeout of a probe. A slower probe counts as unavailable.
const PROBE_TIME_MAX: Duration = Duration::from_secs(10);

type Probe = dyn Fn() -> Pin<Box<dyn Future<Output = bool> + Send>> + Send + Sync;

/// A dependency of a child: a sibling, or a condition that a probe checks. See
/// [`Child::waits_for`](crate::Child::waits_for).
///
/// For a circuit breaker, use `treewarden::protection::need`.
#[derive(Clone)]
pub struct Need {
    name: Arc<str>,
    /// `None` for a sibling.
    probe: Option<Arc<Probe>>,
}

impl Need {
    /// Creates a dependency on a sibling that starts before the child. It is available while the
    /// sibling runs. A plain ID is equivalent: `waits_for("database")`.
    pub fn child(id: impl Into<Arc<str>>) -> Self {
        Need {
            name: id.into(),
            probe: None,
        }
    }

    /// Creates a dependency that is available if `probe` returns true within ten seconds. `name`
    /// identifies it to operators.
    ///
    /// ```
    /// use tokio::net::TcpStream;
    /// use treewarden_supervisor::{Child, Need};
    ///
    /// let database = Need::probe("database", || async { TcpStream::connect("127.0.0.1:5432").await.is_ok() });
    /// let child = Child::future("importer", || async { /* ... */ }).waits_for(database);
    /// ```
    pub fn probe<F, Fut>(name: impl Into<Arc<str>>, probe: F) -> Self
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = bool> + Send + 'static,
    {
        let name = name.into();
        let probe = Contained::new(probe, name.clone());
        Need {
            name,
            probe: Some(Arc::new(move || Box::pin((*probe)()))),
        }
    }

    pub(crate) fn name(&self) -> &Arc<str> {
        &self.name
    }

    pub(crate) fn is_sibling(&self) -> bool {
        self.probe.is_none()
    }

    /// Runs the probe. Returns `true` for a sibling, because the machine checks those.
    pub(crate) async fn is_there(&self) -> bool {
        let Some(probe) = &self.probe else {
            return true;
        };
        // Both the function and its future are user code, and may panic.
        let probe = probe.clone();
        let mut probing = Contained::new(Box::pin(async move { probe().await }), self.name.clone());
        let probing = poll_fn(|cx| match contain(|| probing.as_mut().poll(cx)) {
            Ok(polled) => polled.map(Ok),
            Err(panic) => Poll::Ready(Err(panic)),
        });
        match timeout(PROBE_TIME_MAX, probing).await {
            Ok(Ok(is_there)) => is_there,
            Ok(Err(_)) => {
                tracing::error!(need = %self.name, "the probe of a child's dependency panicked; the dependency counts as unavailable");
                false
            }
            Err(_) => false,
        }
    }
}

impl<N: Into<Arc<str>>> From<N> for Need {
    fn from(id: N) -> Self {
        Need::child(id)
    }
}

impl PartialEq for Need {
    fn eq(&self, other: &Self) -> bool {
        let probes = (&self.probe, &other.probe);
        let is_same_probe = match probes {
            (Some(one), Some(other)) => Arc::ptr_eq(one, other),
            (None, None) => true,
            _ => false,
        };
        self.name == other.name && is_same_probe
    }
}

impl fmt::Debug for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Need({})", self.name)
    }
}
