//! Keeps a node from taking ranges if its release may have renamed an entity type.
//!
//! A node sees only the stores of its own ranges, and only once it serves them. It therefore treats
//! each type that a release has had, and that none has retired, as stored.

use std::sync::OnceLock;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_runtime::{Failure, HealthProblem};
use treewarden_sharding::AuthorityError;

use super::peers::Peers;
use crate::base::backups::STORES;
use crate::protocol::{KnownTypes, Record};

const RETRY_AFTER: Duration = Duration::from_millis(50);

/// The entity types of this node's release, and the reason why the cluster has refused them.
#[derive(Default)]
pub(super) struct ReleaseTypes {
    pub(super) declared: OnceLock<KnownTypes>,
    refusal: OnceLock<String>,
}

impl Peers {
    /// Waits until the cluster has admitted the types of this release, which may be never.
    pub(super) async fn until_types_are_admitted(&self) {
        loop {
            match self.check_types().await {
                Ok(None) => return,
                Ok(Some(refusal)) => {
                    tracing::error!(target: "treewarden::app", refusal, "this node takes no ranges");
                    self.types.refusal.get_or_init(|| refusal);
                    return std::future::pending().await;
                }
                // The authority reports its own problems.
                Err(_) => sleep(RETRY_AFTER).await,
            }
        }
    }

    /// Records the types of this release in the authority, or returns the reason to refuse them.
    async fn check_types(&self) -> Result<Option<String>, Failure> {
        let release = self.types.declared.get();
        let release = release.expect("the app declares its types before it starts");
        let key = format!("app-entity-types/{}", self.app);
        let entry = self.authority.read(&key).await?;
        let known = match &entry {
            Some(entry) => {
                KnownTypes::decode(KnownTypes::NAME, 1, &entry.value).map_err(Failure::boxed)?
            }
            // The sharding also knows the types of a backup, and of releases that have kept no
            // record. It learns those of this node only after this check.
            None => {
                let mut active = self.sharding.earlier_kinds().await?;
                // This is the app's own type, which serves the calls to ranges.
                active.remove(STORES);
                KnownTypes {
                    active,
                    ..KnownTypes::default()
                }
            }
        };
        let updated = known.with(release);
        if updated == known {
            return Ok(None);
        }

        if let Err(refusal) = known.check(release, &known.active) {
            return Ok(Some(refusal));
        }
        let revision = entry.map(|entry| entry.revision);
        match self.authority.write(&key, updated.encode(), revision).await {
            Err(conflict @ AuthorityError::Conflict) => Err(conflict.into()),
            // A cluster with full disks must still start. The next start writes the record.
            Ok(_) | Err(AuthorityError::Failed(_)) => Ok(None),
        }
    }

    pub(super) fn type_problems(&self) -> Vec<HealthProblem> {
        let Some(refusal) = self.types.refusal.get() else {
            return Vec::new();
        };
        let component = format!("app/{}/entities", self.app);
        let reason = "this release may have renamed an entity type";
        vec![HealthProblem::not_ready(component, reason).with_detail(refusal)]
    }
}
