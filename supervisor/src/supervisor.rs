//! The specification of a supervisor.

use std::sync::Arc;
use std::time::Duration;

use treewarden_runtime::System;

use crate::child::Child;
use crate::error::StartError;
use crate::machine::{AutoShutdown, Escalation, Flags, Resolution, Strategy};
use crate::tree::Tree;
use crate::tuning::{Equal, Tune};

/// The specification of a supervisor: a strategy, limits, and children in start order.
///
/// [`start`](Self::start) makes it the root of a tree; added as a [`Child`], it becomes a subtree.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::System;
/// use treewarden_supervisor::{Child, Supervisor};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let system = System::new("demo");
/// let tree = Supervisor::one_for_one("app")
///     .intensity(5, Duration::from_secs(10))
///     .child(Child::future("heartbeat", || async { std::future::pending().await }))
///     .child(Supervisor::rest_for_one("pipeline"))
///     .start(&system)
///     .await?;
/// assert!(tree.shutdown().await.is_clean());
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
#[must_use = "a supervisor does nothing until it is started"]
pub struct Supervisor {
    pub(crate) id: Arc<str>,
    pub(crate) flags: Flags,
    pub(crate) children: Vec<Child>,
    /// How to make more of them, if they are equal.
    #[cfg_attr(not(feature = "config"), allow(dead_code))]
    pub(crate) equal: Option<Equal>,
    /// For the root of a tree: settings from outside of the program.
    pub(crate) tune: Option<Arc<dyn Tune>>,
}

impl Supervisor {
    fn new(id: impl Into<Arc<str>>, strategy: Strategy) -> Self {
        Supervisor {
            id: id.into(),
            flags: Flags::new(strategy),
            children: Vec::new(),
            equal: None,
            tune: None,
        }
    }

    /// Restarts only the child that failed.
    pub fn one_for_one(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::OneForOne)
    }

    /// When a child fails, stops all children in reverse start order, and starts them again in start order.
    pub fn one_for_all(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::OneForAll)
    }

    /// When a child fails, stops it and those after it in reverse start order, and starts them again.
    pub fn rest_for_one(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::RestForOne)
    }

    /// Children that come and go, without unique ids or order. Each is restarted alone; at shutdown they are stopped
    /// together, under the longest of their deadlines (OTP: `simple_one_for_one`; Elixir: `DynamicSupervisor`).
    pub fn dynamic(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::Dynamic)
    }

    /// Allows this many restarts within `period`, counted over all children. One more, and the supervisor gives up.
    /// Default, as in OTP: 1 in 5 s. A child whose restarts take longer than `period / restarts` never exceeds the
    /// limit.
    pub fn intensity(mut self, restarts: u32, period: Duration) -> Self {
        self.flags.intensity.limit = restarts;
        self.flags.intensity.period = period;
        self
    }

    /// How precisely the intensity measures time. Default: exactly; OTP uses whole seconds.
    pub fn resolution(mut self, resolution: Resolution) -> Self {
        self.flags.intensity.resolution = resolution;
        self
    }

    /// Whether the supervisor ends with its significant children. Default: never.
    pub fn auto_shutdown(mut self, auto_shutdown: AutoShutdown) -> Self {
        self.flags.auto_shutdown = auto_shutdown;
        self
    }

    /// The exit reason of a supervisor that gives up. Default: a failure, so that its parent restarts it if it is
    /// transient. In OTP it is `Shutdown`.
    pub fn escalation(mut self, escalation: Escalation) -> Self {
        self.flags.escalation = escalation;
        self
    }

    /// The most children that [`Tree::start_child`] accepts. Default: no limit.
    pub fn children_max(mut self, most: usize) -> Self {
        self.flags.children_max = Some(most);
        self
    }

    /// The most children that [`Tree::start_child`] accepts.
    #[deprecated(since = "0.1.0", note = "renamed to `children_max`")]
    pub fn max_children(self, most: usize) -> Self {
        self.children_max(most)
    }

    /// Reports a child as hung if it has not ended this long after it was killed. It blocks its thread, and nothing can
    /// interrupt it. Default: never.
    pub fn report_hung_after(mut self, after: Duration) -> Self {
        self.flags.hung_after = Some(after);
        self
    }

    /// At shutdown, leaves [hung](Self::report_hung_after) children behind instead of waiting for them. Default: waits.
    /// A restart always waits, so that two incarnations never run at once.
    pub fn abandon_hung_on_shutdown(mut self) -> Self {
        self.flags.abandon_hung = true;
        self
    }

    /// Ends the children together when the supervisor ends, under the longest of their deadlines: they are equal, and do not need
    /// each other.
    pub(crate) fn stop_together(mut self) -> Self {
        self.flags.stop_together = true;
        self
    }

    /// Adds a child. It starts after those added before it.
    pub fn child(mut self, child: impl Into<Child>) -> Self {
        self.children.push(child.into());
        self
    }

    /// Adds several children.
    pub fn children<C: Into<Child>>(mut self, children: impl IntoIterator<Item = C>) -> Self {
        self.children.extend(children.into_iter().map(Into::into));
        self
    }

    /// Starts the supervisor as the root of a tree, on the caller's tokio runtime. Resolves when all children have
    /// started. Its path is `/id`.
    ///
    /// Use a different id for each tree of a system: look-ups by path ([`System::actor`], `Snapshot::find`) search the
    /// older tree first.
    ///
    /// The tree belongs to the system. Dropping its handle does not stop it; [`System::shutdown`] does. If you drop the
    /// returned future before it resolves, what has started is stopped again, in order.
    ///
    /// # Errors
    ///
    /// If a specification is refused, the tokio runtime has no timers, or a child fails to start. The
    /// children that had started have been stopped again, in reverse order; nothing is left running.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    pub async fn start(self, system: &System) -> Result<Tree, StartError> {
        crate::tree::start(self, system).await
    }

    /// Like [`start`](Self::start), but does not wait for the children to start, so the tree can be
    /// stopped in the meantime. If a child fails to start, the tree exits, and [`Tree::wait`]
    /// returns the reason.
    ///
    /// # Errors
    ///
    /// If a specification is refused or the tokio runtime has no timers; nothing was started.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    pub fn launch(self, system: &System) -> Result<Tree, StartError> {
        crate::tree::launch(self, system)
    }
}
