//! [`Deployment`]: the service under test, and where it keeps its data.

use std::fmt;
use std::str::FromStr;

/// The service under test, and where it keeps its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deployment {
    /// A cluster that is assembled from the Raft store, volumes and sharding, without `App`.
    Assembled,
    /// An app in one process, with a directory.
    Directory,
    /// An app in one process, on PostgreSQL.
    Postgres,
    /// An app on a cluster with volumes.
    Cluster,
    /// An app on a cluster with PostgreSQL.
    ClusterOnPostgres,
    /// Identical replicas of an app, with PostgreSQL and no voters.
    Replicas,
}

impl Deployment {
    /// The deployments that every release with `App` has.
    pub const APPS: [Self; 4] = [
        Self::Directory,
        Self::Postgres,
        Self::Cluster,
        Self::ClusterOnPostgres,
    ];

    /// Returns the subcommand of `test_node` that runs a node.
    pub fn subcommand(self) -> &'static str {
        match self {
            Self::Assembled => "assembled",
            _ => "app",
        }
    }

    pub(crate) fn is_app(self) -> bool {
        self != Self::Assembled
    }

    pub(crate) fn is_cluster(self) -> bool {
        !matches!(self, Self::Directory | Self::Postgres)
    }

    pub(crate) fn has_voters(self) -> bool {
        self.is_cluster() && self != Self::Replicas
    }

    pub(crate) fn has_volumes(self) -> bool {
        matches!(self, Self::Assembled | Self::Cluster)
    }

    /// Returns whether the data is in PostgreSQL.
    pub fn has_database(self) -> bool {
        matches!(
            self,
            Self::Postgres | Self::ClusterOnPostgres | Self::Replicas
        )
    }
}

impl fmt::Display for Deployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Assembled => "assembled",
            Self::Directory => "app-directory",
            Self::Postgres => "app-postgres",
            Self::Cluster => "app-cluster",
            Self::ClusterOnPostgres => "app-cluster-postgres",
            Self::Replicas => "app-replicas",
        })
    }
}

impl FromStr for Deployment {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let mut all = Self::APPS
            .into_iter()
            .chain([Self::Assembled, Self::Replicas]);
        let found = all.find(|deployment| deployment.to_string() == name);
        found.ok_or_else(|| format!("unknown deployment {name:?}"))
    }
}
