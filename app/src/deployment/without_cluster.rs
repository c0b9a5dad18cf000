//! Replaces the cluster's types in a build without the feature `cluster`. The types have no values,
//! so the common code can hold an `Option` of them without conditional compilation.

use std::time::Duration;

use treewarden_runtime::Failure;

use crate::base::{AppConfig, AppError};

/// Refuses the settings that select a cluster.
pub(super) fn check(config: &AppConfig) -> Result<(), AppError> {
    match (&config.settings.node_file, config.is_replica()) {
        (Some(_), _) => Err(AppError::missing_feature("node_file", "app-cluster")),
        (None, true) => Err(AppError::missing_feature("cluster", "app-replicas")),
        (None, false) => Ok(()),
    }
}

#[derive(Clone)]
pub(crate) enum Leaving {}

impl Leaving {
    pub(crate) fn has_started(&self) -> bool {
        match *self {}
    }

    pub(crate) async fn started(&self) {
        match *self {}
    }
}

#[derive(Clone)]
pub(crate) enum Volumes {}

impl Volumes {
    pub(crate) async fn purge(&self, _timeout: Duration) -> Result<(), Failure> {
        match *self {}
    }
}
