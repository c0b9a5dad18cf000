//! Checks the dependencies of a child while its tree is built, and resolves them at each start.

use std::sync::{Arc, Weak};

use treewarden_runtime::Failure;

use super::Siblings;
use crate::driver::{ChildSite, SupervisorCell, View};
use crate::error::SiblingError;
use crate::spec::ChildContext;

impl ChildSite<'_> {
    /// Returns a resolver of the child's dependencies, for use at each start. If the tree is being
    /// built, this also checks them now.
    pub(super) fn found_at_start<S, Given>(
        &self,
        siblings: &Arc<S>,
        child: &ChildContext,
    ) -> Result<FoundAtStart<S>, Failure>
    where
        S: Siblings<Given>,
    {
        if let Some(view) = &self.view
            && let Err(error) = siblings.look_up(view)
            // A name that an incomplete view lacks may be above it, and is checked at the start.
            && (view.is_complete() || !matches!(error, SiblingError::Missing { .. }))
        {
            let text = match child.options.specified_at {
                Some(line) => format!("{error} (the child is specified at {line})"),
                None => error.to_string(),
            };
            return Err(Failure::with_text(error, text));
        }
        Ok(FoundAtStart {
            siblings: siblings.clone(),
            supervisor: self.supervisor(),
            path: child.path.clone(),
        })
    }
}

/// The dependencies of a child, which are resolved at each start.
pub(super) struct FoundAtStart<S> {
    siblings: Arc<S>,
    supervisor: Weak<SupervisorCell>,
    /// The path of the child itself.
    path: Arc<str>,
}

impl<S> FoundAtStart<S> {
    /// Resolves the dependencies. Call it in the child's own task.
    pub(super) fn find<Given>(&self) -> Result<Given, Failure>
    where
        S: Siblings<Given>,
    {
        let supervisor = self.supervisor.upgrade();
        let supervisor = supervisor.ok_or_else(|| Failure::msg("its supervisor is gone"))?;
        // The failure is permanent, because retrying will not bring back a deleted dependency. The
        // supervisor waits for that dependency instead.
        let found = self
            .siblings
            .look_up(&View::of_running(supervisor, &self.path));
        found.map_err(Failure::permanent)
    }
}
