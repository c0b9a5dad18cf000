//! [`Chaos`]: what begins and ends faults in a system.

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

/// Begins and ends faults in a [`System`]. Cheap to clone; a system has one, however often it is attached.
///
/// ```
/// use treewarden_chaos::{Chaos, Settings};
/// use treewarden_runtime::System;
///
/// # #[tokio::main]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let system = System::new("shop");
/// // Faults can be ordered only where the environment says TREEWARDEN_CHAOS=on.
/// let chaos = Chaos::attach(&system, Settings::from_env()?);
/// # assert!(!chaos.is_on());
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Chaos {
    system: System,
    /// `None`: faults are off, and nothing was installed.
    shared: Option<Arc<Shared>>,
}

/// Why a fault did not begin. Nothing is left of it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BeginError {
    /// Faults are off in this process: see [`Settings`].
    Off,
    /// It can't be done now. The text says why, and what to do about it.
    Refused(String),
}

impl fmt::Display for BeginError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Off => f.write_str("faults are off in this process"),
            Self::Refused(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for BeginError {}

impl Chaos {
    /// Lets faults be ordered from now on, if the settings say so: by the program, on the page, with `treewarden act` and by experiments. The settings of
    /// the first call count.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime, if they are on.
    pub fn attach(system: &System, settings: Settings) -> Self {
        let shared = settings.is_on.then(|| install(system, settings));
        Self {
            system: system.clone(),
            shared: shared.flatten(),
        }
    }

    /// Adds a fault that the program itself knows how to make, as `own name=..`: `begin` begins it, and the drop of what that returns ends it. `effect`
    /// says in words what will happen. Dropping it must not block: it ends on a thread that ends others as well.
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

    /// Whether faults can be ordered.
    #[must_use]
    pub fn is_on(&self) -> bool {
        self.shared.is_some()
    }

    /// Begins a fault, which ends by itself. `by` is told to everybody who looks.
    ///
    /// # Errors
    ///
    /// See [`BeginError`].
    pub fn begin(&self, order: &Order, by: &str) -> Result<Begun, BeginError> {
        let shared = self.shared.as_ref().ok_or(BeginError::Off)?;
        shared.begin(&self.system, order, by)
    }

    /// Says what an order would do now, and does nothing.
    ///
    /// # Errors
    ///
    /// What [`begin`](Self::begin) would refuse it with, but for the number of faults that are under way.
    pub fn plan(&self, order: &Order) -> Result<String, BeginError> {
        let shared = self.shared.as_ref().ok_or(BeginError::Off)?;
        let plan = effect::plan(shared, &self.system, order).map_err(BeginError::Refused)?;
        Ok(plan.text)
    }

    /// Ends a fault. False: it has ended before.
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

    /// The faults that are under way, as they were ordered, each with by whom.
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

/// `None`: messages of this system are asked about elsewhere, and there can be one alone.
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
            "faults can be ordered in this process"
        );
    }
    shared
}
