//! Builds a tree from its specification, and starts it.

use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::sleep;
use treewarden_base::drivers::MissingDriver;
use treewarden_runtime::{Dispatcher, Failure, System};

use super::Tree;
use crate::driver::{RootOwner, SupervisorCell};
use crate::error::StartError;
use crate::events::tree_log::TreeLog;
use crate::spec::Supervisor;

impl Supervisor {
    /// Starts the supervisor as the root of a tree, on the caller's tokio runtime. Resolves when
    /// all children have started. The tree's path is `/id`.
    ///
    /// Use a different ID for each tree of a system, because lookups by path ([`System::actor`],
    /// `Snapshot::find`) search the older tree first.
    ///
    /// The tree belongs to the system. Dropping its handle does not stop it, but
    /// [`System::shutdown`] does. If you drop the returned future before it resolves, the children
    /// that have started are stopped gracefully.
    ///
    /// # Errors
    ///
    /// Fails if a specification is invalid, the tokio runtime has no timers, or a child fails to
    /// start. The children that had started have then been stopped in reverse order, and nothing is
    /// left running. It also fails if the tree gives up or is killed before this future resolves.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_supervisor::{Child, Supervisor};
    /// # let counter = Child::actor("counter", |_| async { Ok(Counter(0)) });
    /// let tree = Supervisor::one_for_one("app").child(counter).start(&system).await?;
    /// assert!(tree.shutdown().await.is_clean());
    /// # Ok(())
    /// # }
    /// ```
    pub async fn start(self, system: &System) -> Result<Tree, StartError> {
        start(self, system).await
    }

    /// Like [`start`](Self::start), but does not wait for the children to start, so the tree can be
    /// stopped in the meantime. If a child fails to start, the tree exits, and [`Tree::wait`]
    /// returns the reason.
    ///
    /// # Errors
    ///
    /// Fails without starting anything if a specification is invalid or the tokio runtime has no
    /// timers.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime.
    pub fn launch(self, system: &System) -> Result<Tree, StartError> {
        launch(self, system, RootOwner::System)
    }

    /// Like [`launch`](Self::launch), for a child that runs a separate tree and stops it when it
    /// stops itself. [`System::shutdown`] leaves the tree to that child, so the child's later
    /// siblings can use the tree until they have stopped.
    #[doc(hidden)]
    pub fn launch_owned(self, system: &System) -> Result<Tree, StartError> {
        launch(self, system, RootOwner::Child)
    }
}

fn launch(supervisor: Supervisor, system: &System, owner: RootOwner) -> Result<Tree, StartError> {
    let path = supervisor.root_path();
    // Outside a runtime this panics, as documented, and is not mistaken for missing timers.
    drop(Handle::current());
    if let Err(missing) = MissingDriver::Timers.detect(|| sleep(Duration::ZERO)) {
        let failure = Failure::permanent(missing.to_string());
        return Err(StartError::Impossible { path, failure });
    }
    let cell = build(&supervisor, path, system)?;
    let tree = Tree { cell };
    #[cfg(feature = "signal")]
    crate::run::begins(&tree);
    tree.cell.start_as_root(owner);
    Ok(tree)
}

impl Tree {
    /// Records for `run` that the caller has seen or caused the exit of this tree.
    #[cfg_attr(not(feature = "signal"), allow(clippy::unused_self))]
    pub(super) fn note_known_exit(&self) {
        #[cfg(feature = "signal")]
        crate::run::knows_exit(self);
    }
}

/// Builds a tree without starting it.
pub(crate) fn build(
    supervisor: &Supervisor,
    path: Arc<str>,
    system: &System,
) -> Result<Arc<SupervisorCell>, StartError> {
    let tune = supervisor.tune.as_ref().map(|tune| tune.again());
    let log = TreeLog::new(system.clone(), tune.clone());
    let cell = SupervisorCell::build(
        supervisor,
        path,
        system.clone(),
        log,
        Dispatcher::Caller,
        None,
    )?;
    if let Some(Err(failure)) = tune.map(|tune| tune.finish()) {
        cell.core.locked().retire();
        let path = cell.path.clone();
        return Err(StartError::Impossible { path, failure });
    }
    Ok(cell)
}

async fn start(supervisor: Supervisor, system: &System) -> Result<Tree, StartError> {
    let tree = launch(supervisor, system, RootOwner::System)?;
    let mut unfinished = StopOnDrop(Some(tree.cell.clone()));
    let started = tree.cell.started().await;
    unfinished.0 = None;

    if started.is_err() {
        tree.note_known_exit();
    }
    started.map(|()| tree)
}

/// Shuts the tree down if the `start` future is dropped before it resolves.
struct StopOnDrop(Option<Arc<SupervisorCell>>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        if let Some(cell) = &self.0 {
            cell.order_shutdown();
        }
    }
}
