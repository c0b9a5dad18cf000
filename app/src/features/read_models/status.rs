//! [`ReadModelStatus`].

use std::collections::BTreeMap;

use treewarden_persistence::follow::{Lag, ProjectionHandle};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::protocol::PartStatus;

/// The state of a read model in the whole cluster.
///
/// A cluster has one store for each range. A single process has one store, with the number 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadModelStatus {
    /// The number of stores that the read model follows.
    pub stores: usize,
    /// The lag of the stores that have responded. Counts are summed, and the age is the maximum.
    pub lag: Lag,
    /// The stores whose projection is failing or stalled, each with the cause.
    pub failing: BTreeMap<u16, String>,
    /// The stores that have not responded, each with the cause. Their lag is unknown.
    pub unreachable: BTreeMap<u16, String>,
}

impl ReadModelStatus {
    /// Returns whether all stores have responded, and no projection is failing or stalled.
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        self.failing.is_empty() && self.unreachable.is_empty()
    }

    pub(super) fn add(&mut self, home: Range, part: Result<PartStatus, Failure>) {
        self.stores += 1;
        match part {
            Ok(part) => {
                self.lag.existing += part.existing;
                self.lag.appends += part.appends;
                self.lag.age = self.lag.age.max(part.age);
                self.failing
                    .extend(part.failure.map(|failure| (home.0, failure)));
            }
            Err(error) => {
                self.unreachable.insert(home.0, format!("{error:#}"));
            }
        }
    }
}

impl PartStatus {
    pub(super) fn of(projection: &ProjectionHandle) -> Result<Self, Failure> {
        let lag = projection.lag();
        let lag = lag.ok_or_else(|| Failure::msg("the read model has stopped on its owner"))?;
        Ok(Self {
            existing: lag.existing,
            appends: lag.appends,
            age: lag.age,
            failure: projection.failure().map(|failure| failure.to_string()),
        })
    }
}

/// Describes why a projection has not caught up.
pub(super) fn why_behind(projection: &ProjectionHandle) -> String {
    if let Some(failure) = projection.failure() {
        return format!("it is failing: {failure}");
    }
    let lag = projection.lag().unwrap_or_default();
    let existing = lag.existing;
    let appends = lag.appends;
    format!("it is behind by {existing} existing events and {appends} appends")
}
