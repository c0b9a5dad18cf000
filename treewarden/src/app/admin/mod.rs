//! Lists and inspects stored entities, and purges deleted data.
//!
//! Each request goes to the owners of the ranges, which read their stores. No entity is activated.

mod actions;
mod inspect;
mod json;
mod purge;

use std::fmt;
use std::sync::Arc;

use treewarden_runtime::Failure;
use treewarden_volumes::Volumes;

pub use self::inspect::{EventPage, KeyPage, StoredEvent};
use super::App;
use super::shared::Shared;

/// The operations on all stored data of an app. Clones are cheap.
#[derive(Clone)]
pub struct Admin {
    shared: Arc<Shared>,
    volumes: Option<Volumes>,
}

/// The reason why a list, an inspection or a purge has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AdminError {
    /// The size of the page is not from 1 to 1,000.
    #[error("a page can have 1 to 1000 entries, not {0}")]
    InvalidLimit(usize),
    /// A range or a replica did not respond, or has reported an error. A retry is safe.
    #[error("{0}; a retry is safe")]
    Unavailable(String),
}

fn unavailable(operation: &str, cause: &Failure) -> AdminError {
    AdminError::Unavailable(format!("failed to {operation}: {cause:#}"))
}

impl App {
    /// Returns the handle that [purges](Admin::purge) deleted data.
    #[must_use]
    pub fn admin(&self) -> Admin {
        Admin {
            shared: self.shared.clone(),
            volumes: self.volumes().cloned(),
        }
    }
}

/// Adds the services and the operator's actions to an app that is about to start.
pub(super) fn install(app: &mut App) {
    let admin = Arc::new(app.admin());
    app.registry.layout = Some(app.layout());
    let entity_types = app.registry.entity_types.keys().copied().collect();
    actions::offer(&admin, entity_types);
    inspect::serve(&mut app.range_services);
    purge::serve(&mut app.range_services, admin);
}

impl fmt::Debug for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Admin({})", self.shared.name)
    }
}
