//! The specification of a supervisor.

#[cfg(feature = "config")]
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use super::Child;
use super::tuning::{Equal, Tune};
use crate::machine::{AutoShutdown, Escalation, Flags, Resolution, Strategy};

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
///
#[doc = include_str!("../../docs/supervisors.md")]
#[derive(Clone, Debug)]
#[must_use = "a supervisor does nothing until it is started"]
pub struct Supervisor {
    pub(crate) id: Arc<str>,
    pub(crate) flags: Flags,
    pub(crate) children: Vec<Child>,
    /// The factory for more children, if the children are identical.
    pub(crate) equal: Option<Equal>,
    /// Whether actors without a `drain` setting drain. A value of `false` also applies to subtrees.
    pub(crate) drains_by_default: bool,
    /// Overrides from the external configuration. Only a root has them.
    pub(crate) tune: Option<Arc<dyn Tune>>,
}

impl Supervisor {
    fn new(id: impl Into<Arc<str>>, strategy: Strategy) -> Self {
        Supervisor {
            id: id.into(),
            flags: Flags::new(strategy),
            children: Vec::new(),
            equal: None,
            drains_by_default: true,
            tune: None,
        }
    }

    /// Creates a supervisor that restarts only the child that failed.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let tree = Supervisor::one_for_one("app")
    ///     .child(Child::actor("a", |_| async { Ok(Counter(1)) }))
    ///     .child(Child::actor("b", |_| async { Ok(Counter(2)) }))
    ///     .start(&system)
    ///     .await?;
    /// assert_eq!(tree.actor::<Msg>("b")?.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "OneForOneStrategy")]
    pub fn one_for_one(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::OneForOne)
    }

    /// Creates a supervisor that restarts all children when one fails. It stops them in reverse
    /// start order, and starts them in start order.
    #[doc(alias = "AllForOneStrategy")]
    pub fn one_for_all(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::OneForAll)
    }

    /// Creates a supervisor that restarts a failed child and the children after it. It stops them
    /// in reverse start order, and then starts them again.
    pub fn rest_for_one(id: impl Into<Arc<str>>) -> Self {
        Self::new(id, Strategy::RestForOne)
    }

    /// Creates a supervisor for children that are added and removed at run time, without unique IDs
    /// or an order (OTP: `simple_one_for_one`; Elixir: `DynamicSupervisor`).
    ///
    /// Each child is restarted alone. At shutdown they are stopped concurrently, and each has its
    /// own shutdown time. The default [intensity](Self::intensity) grows with their number.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let tree = Supervisor::dynamic("sessions").start(&system).await?;
    /// let child = Child::actor("counter", |_| async { Ok(Counter(2)) });
    /// let counter = tree.start_child(child).await?.actor::<Msg>()?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "simple_one_for_one", alias = "DynamicSupervisor")]
    pub fn dynamic(id: impl Into<Arc<str>>) -> Self {
        let mut supervisor = Self::new(id, Strategy::Dynamic);
        supervisor.flags.intensity_grows = true;
        supervisor
    }

    /// Allows this many restarts within `period`, counted over all children. The supervisor gives
    /// up if another is needed. A child whose restarts are more than `period / restarts` apart never
    /// exceeds the limit.
    ///
    /// The default is 1 in 5 s, as in OTP. For a dynamic supervisor, a pool and partitions, it is as
    /// many restarts in 5 s as there are children.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # use std::time::Duration;
    /// # let child = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let strict = Supervisor::one_for_one("app").intensity(0, Duration::from_secs(60));
    /// let tree = strict.child(child).start(&system).await?;
    /// tree.actor::<Msg>("counter")?.kill();
    /// assert_eq!(tree.wait().await.kind(), "escalated");
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "max_restarts", alias = "restart_limit")]
    pub fn intensity(mut self, restarts: u32, period: Duration) -> Self {
        self.flags.intensity.limit = restarts;
        self.flags.intensity.period = period;
        self.flags.intensity_grows = false;
        self
    }

    /// Sets how precisely the intensity measures time. The default is exact, whereas OTP uses whole
    /// seconds.
    pub fn resolution(mut self, resolution: Resolution) -> Self {
        self.flags.intensity.resolution = resolution;
        self
    }

    /// Sets whether the supervisor shuts down when its significant children exit. By default, it
    /// does not.
    pub fn auto_shutdown(mut self, auto_shutdown: AutoShutdown) -> Self {
        self.flags.auto_shutdown = auto_shutdown;
        self
    }

    /// Sets the exit reason of a supervisor that gives up. The default is a failure, so that the
    /// parent restarts a transient supervisor. In OTP it is `Shutdown`.
    pub fn escalation(mut self, escalation: Escalation) -> Self {
        self.flags.escalation = escalation;
        self
    }

    /// Sets the maximum number of children for [`Tree::start_child`](crate::Tree::start_child) and
    /// the spawn methods. By default, there is no limit.
    /// [One-shot futures](crate::Tree::spawn_once) are counted only when another one is spawned, so
    /// they never keep other children out.
    pub fn children_max(mut self, most: usize) -> Self {
        self.flags.children_max = Some(most);
        self
    }

    /// Reports a child as hung if it has not exited this long after it was killed. Such a child
    /// blocks its thread, and cannot be interrupted. By default, nothing is reported.
    pub fn report_hung_after(mut self, after: Duration) -> Self {
        self.flags.hung_after = Some(after);
        self
    }

    /// Makes a shutdown abandon [hung](Self::report_hung_after) children. By default, it waits for
    /// them. A restart always waits, so that two incarnations of one child never run at once.
    ///
    /// A child that is added under the path of a removed one is a new child, and does not wait for
    /// the abandoned one. That applies to a child of [`start_child`](crate::Tree::start_child) that
    /// is added again after its supervisor's restart. It also applies to the children of a deleted
    /// or temporary subtree that is added again, or that an ancestor's restart restores. If such
    /// children must not overlap, do not use this setting on their supervisor.
    ///
    /// An abandoned [blocking child](Child::blocking) or `pipe_blocking` call does not keep the
    /// program from exiting. A child that blocks one of tokio's own threads does, because dropping
    /// a runtime waits for them. In that case, end `main` with `Runtime::shutdown_background` or
    /// `std::process::exit`.
    pub fn abandon_hung_on_shutdown(mut self) -> Self {
        self.flags.abandon_hung = true;
        self
    }

    /// Makes `false` the default of [`Child::drain`] in this tree. It is for work that another node
    /// may already have taken over when it is stopped.
    #[doc(hidden)]
    pub fn without_default_drain(mut self) -> Self {
        self.drains_by_default = false;
        self
    }

    /// Declares that the children do not depend on each other. They then stop concurrently, and the
    /// default intensity grows with their number.
    pub(crate) fn of_independent_children(mut self) -> Self {
        self.flags.intensity_grows = true;
        self.flags.stop_together = true;
        self
    }

    /// Sets the number of identical children, if the supervisor has their factory. Those that stay
    /// keep their specifications, and the other children stay before or after them.
    #[cfg(feature = "config")]
    pub(crate) fn set_size(&mut self, size: usize) {
        let Some(Equal { make, .. }) = &self.equal else {
            return;
        };
        let children = &mut self.children;
        let is_other = |child: &Child| child.number().is_none();
        let first = children.iter().take_while(|child| is_other(child)).count();
        let mut members: Vec<_> = children.extract_if(.., |child| !is_other(child)).collect();
        members.retain(|child| child.number() < Some(size));

        let present: HashSet<_> = members.iter().filter_map(Child::number).collect();
        let missing = (0..size).filter(|number| !present.contains(number));
        members.extend(missing.map(&**make));
        members.sort_by_key(Child::number);
        children.splice(first..first, members);
    }

    /// Returns the number of identical children.
    #[cfg(feature = "config")]
    pub(crate) fn size(&self) -> usize {
        self.children.iter().filter_map(Child::number).count()
    }

    /// Adds a child. It starts after those added before it.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// let counter = Child::actor("counter", |_| async { Ok(Counter(3)) });
    /// let tree = Supervisor::one_for_one("app").child(counter).start(&system).await?;
    /// assert_eq!(&*tree.actor::<Msg>("counter")?.path(), "/app/counter");
    /// # Ok(())
    /// # }
    /// ```
    pub fn child(mut self, child: impl Into<Child>) -> Self {
        self.children.push(child.into());
        self
    }

    /// Adds several children.
    pub fn children<C: Into<Child>>(mut self, children: impl IntoIterator<Item = C>) -> Self {
        self.children.extend(children.into_iter().map(Into::into));
        self
    }

    /// Returns the path that this supervisor has when it is started as a root.
    #[doc(hidden)]
    pub fn root_path(&self) -> Arc<str> {
        format!("/{}", self.id).into()
    }
}
