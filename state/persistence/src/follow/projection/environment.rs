//! [`Environment`]: the child or the plain future in which a projection runs.

use std::sync::Arc;

use treewarden_runtime::System;
use treewarden_supervisor::TaskContext;

#[derive(Clone)]
pub(super) enum Environment {
    Child(Arc<TaskContext>),
    /// A plain future, with the path that identifies it in reports. Dropping the future stops it.
    Future(System, Arc<str>),
}

impl Environment {
    pub(super) fn system(&self) -> &System {
        match self {
            Self::Child(context) => context.system(),
            Self::Future(system, _) => system,
        }
    }

    pub(super) fn path(&self) -> &Arc<str> {
        match self {
            Self::Child(context) => context.path(),
            Self::Future(_, path) => path,
        }
    }

    pub(super) fn ready(&self) {
        if let Self::Child(context) = self {
            context.ready();
        }
    }

    pub(super) async fn cancelled(&self) {
        match self {
            Self::Child(context) => context.cancelled().await,
            Self::Future(..) => std::future::pending().await,
        }
    }
}
