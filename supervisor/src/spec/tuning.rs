//! The hook through which external configuration reaches a tree. A [`Tune`] can modify each
//! specification before it is used.
//!
//! That happens when a tree is built, when a child is added, and when either is changed at run
//! time, for example by resizing a pool. An override therefore lasts as long as its tree,
//! regardless of later changes by the program.

use std::{borrow::Cow, fmt, sync::Arc};

use treewarden_runtime::Failure;

use super::{Child, Supervisor};

/// The factory of several identical children.
#[derive(Clone)]
pub(crate) struct Equal {
    pub(crate) make: Arc<dyn Fn(usize) -> Child + Send + Sync>,
}

impl fmt::Debug for Equal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Equal")
    }
}

/// Changes specifications by their paths.
pub(crate) trait Tune: fmt::Debug + Send + Sync {
    /// Modifies a supervisor and its children. `is_new` means that the supervisor is being built,
    /// so its number of identical children can still be set.
    fn supervisor(&self, path: &str, supervisor: &mut Supervisor, is_new: bool);

    /// Modifies a child that is added to a running supervisor.
    fn child(&self, path: &str, child: &mut Child);

    /// Called after the whole tree is built and before it starts. Fails if a setting matches
    /// nothing.
    fn finish(&self) -> Result<(), Failure>;

    /// Returns a new instance with the same settings, for another tree.
    fn again(&self) -> Arc<dyn Tune>;
}

/// Returns the supervisor's specification with the overrides applied.
pub(crate) fn tuned<'s>(
    tune: Option<&Arc<dyn Tune>>,
    path: &str,
    supervisor: &'s Supervisor,
) -> Cow<'s, Supervisor> {
    let Some(tune) = tune else {
        return Cow::Borrowed(supervisor);
    };
    let mut supervisor = supervisor.clone();
    tune.supervisor(path, &mut supervisor, true);
    Cow::Owned(supervisor)
}
