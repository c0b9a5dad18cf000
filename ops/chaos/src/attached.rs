//! The handle that starts and ends faults in a system.

use std::{any::Any, fmt, sync::Arc};

use treewarden_runtime::{System, injection::Injector};

use crate::{
    effect::{self, messages::Hook},
    keeper::{Begun, Shared},
    lease::FaultId,
    offer,
    order::Order,
    settings::Settings,
};

/// A handle that starts and ends faults in a [`System`].
///
/// It is cheap to clone. All handles of one system share their faults.
///
/// ```
/// use treewarden_chaos::{Chaos, Settings};
/// use treewarden_runtime::System;
///
/// # #[tokio::main]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let system = System::new("shop");
/// // Enables faults only if the environment has TREEWARDEN_CHAOS=on.
/// let chaos = Chaos::attach(&system, Settings::from_env()?);
/// # assert!(!chaos.is_on());
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Chaos {
    system: System,
    /// `None` if faults are disabled, in which case nothing was installed.
    shared: Option<Arc<Shared>>,
}

/// The reason why a fault did not start. It had no effect.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BeginError {
    /// Fault injection is disabled in this process; see [`Settings`].
    #[error("fault injection is disabled in this process")]
    Off,
    /// The fault cannot be injected now. The text gives the cause and the remedy.
    #[error("{0}")]
    Refused(String),
}

impl Chaos {
    /// Enables fault injection in a system, if `settings` allows it.
    ///
    /// Faults can then be started by the program, on the dashboard, with `treewarden act` and by
    /// experiments. If faults are already enabled, the limits of the first call remain.
    ///
    /// # Panics
    ///
    /// Panics outside a tokio runtime if faults are enabled.
    pub fn attach(system: &System, settings: Settings) -> Self {
        let shared = settings.is_on.then(|| install(system, settings));
        Self {
            system: system.clone(),
            shared: shared.flatten(),
        }
    }

    /// Registers a custom fault, which is started as `own name=NAME`.
    ///
    /// `begin` starts the fault, and dropping its result ends it. The drop must not block, because
    /// one thread ends all faults. `effect` describes the fault to operators.
    ///
    /// ```
    /// # use std::sync::{Arc, atomic::{AtomicBool, Ordering}};
    /// # use treewarden_chaos::{Chaos, Settings};
    /// # use treewarden_runtime::System;
    /// # #[tokio::main]
    /// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
    /// # let chaos = Chaos::attach(&System::new("shop"), Settings::on());
    /// struct Peak(Arc<AtomicBool>);
    ///
    /// impl Drop for Peak {
    ///     fn drop(&mut self) {
    ///         self.0.store(false, Ordering::Relaxed);
    ///     }
    /// }
    ///
    /// let is_peak = Arc::new(AtomicBool::new(false));
    /// let peak = is_peak.clone();
    /// chaos.add("peak", "sends five times as many customers", move || {
    ///     peak.store(true, Ordering::Relaxed);
    ///     Peak(peak.clone())
    /// });
    /// let fault = chaos.begin(&"own name=peak for=1m".parse()?, "a test")?;
    /// assert!(is_peak.load(Ordering::Relaxed));
    /// chaos.end(fault.id);
    /// assert!(!is_peak.load(Ordering::Relaxed));
    /// # Ok(())
    /// # }
    /// ```
    pub fn add<G: Send + 'static>(
        &self,
        name: impl Into<String>,
        effect: impl Into<String>,
        begin: impl Fn() -> G + Send + Sync + 'static,
    ) {
        if let Some(shared) = &self.shared {
            shared.own.add(name.into(), effect.into(), begin);
        }
    }

    #[cfg(any(feature = "cluster", feature = "persistence"))]
    pub(crate) fn shared(&self) -> Option<&Arc<Shared>> {
        self.shared.as_ref()
    }

    /// Returns whether fault injection is enabled.
    #[must_use]
    pub fn is_on(&self) -> bool {
        self.shared.is_some()
    }

    /// Starts a fault, which expires automatically. `by` names the operator in events and logs.
    ///
    /// # Errors
    ///
    /// Fails if fault injection is disabled, if the target does not exist, or if a limit would be
    /// exceeded.
    pub fn begin(&self, order: &Order, by: &str) -> Result<Begun, BeginError> {
        let shared = self.shared.as_ref().ok_or(BeginError::Off)?;
        shared.begin(&self.system, order, by)
    }

    /// Returns a description of what a fault would do now. It changes nothing.
    ///
    /// # Errors
    ///
    /// Fails as [`begin`](Self::begin) would, except that active faults are not counted.
    pub fn plan(&self, order: &Order) -> Result<String, BeginError> {
        let shared = self.shared.as_ref().ok_or(BeginError::Off)?;
        let plan = effect::plan(shared, &self.system, order).map_err(BeginError::Refused)?;
        Ok(plan.text)
    }

    /// Ends a fault. Returns `false` if it has already ended.
    pub fn end(&self, id: FaultId) -> bool {
        self.shared
            .as_ref()
            .is_some_and(|shared| shared.end_one(id))
    }

    /// Ends all faults, and returns how many there were.
    pub fn end_all(&self) -> usize {
        self.shared
            .as_ref()
            .map_or(0, |shared| shared.end_all(None))
    }

    /// Returns the active faults in their text form, each with its operator.
    #[must_use]
    pub fn active(&self) -> Vec<String> {
        self.shared
            .as_ref()
            .map_or_else(Vec::new, |shared| shared.active())
    }
}

impl fmt::Debug for Chaos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Chaos")
            .field("is_on", &self.is_on())
            .field("active", &self.active())
            .finish()
    }
}

/// Installs the injector. Returns `None` if the system already has a different one, because a
/// system can have only one.
fn install(system: &System, settings: Settings) -> Option<Arc<Shared>> {
    let mut is_new = false;
    let injector = system.injector_or(|| {
        is_new = true;
        Arc::new(Hook(Arc::new(Shared::new(settings, system))))
    });
    let injector: &dyn Injector = &**injector;
    let injector: &dyn Any = injector;
    let shared = injector.downcast_ref::<Hook>().map(|hook| hook.0.clone());
    if let (true, Some(shared)) = (is_new, &shared) {
        offer::offer(system, shared);
        tracing::warn!(
            system = system.name(),
            "fault injection is enabled in this process"
        );
    }
    shared
}
