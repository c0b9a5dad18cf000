//! [`Member`]: connects the requests of one storage with its service.
//!
//! A *claim* makes this process the writer of a store. It is valid for one *timeline*, which ends
//! when the database fails over or loses commits.

use std::sync::{Arc, OnceLock};

use tokio_postgres::Client;
use treewarden_base::sync::MutexExt;

use super::claims::{Acknowledged, Tracked};
use super::{Guard, PostgresService};
use crate::postgres::batch::Function;
use crate::postgres::failure::Failure;
use crate::postgres::operations::Change;
use crate::postgres::right::Right;
use crate::storage::StorageErrorKind::{self, Fenced};
use crate::storage::{Revocable, StorageError, StorageFuture};

pub(in super::super) struct Member {
    service: PostgresService,
    claim: OnceLock<Arc<Tracked>>,
}

fn unverified() -> Failure {
    Failure::Unverified("the database has changed during the request".into())
}

impl Member {
    pub(in super::super) fn new(service: PostgresService) -> Self {
        Self {
            service,
            claim: OnceLock::new(),
        }
    }

    fn check_claim(&self) -> Result<(), Failure> {
        self.revocation().map_or(Ok(()), |error| {
            let cause = error.cause.as_ref().map(ToString::to_string);
            Err(Failure::found(error.kind, cause.unwrap_or_default()))
        })
    }

    /// Verifies the database if necessary. It precedes each attempt of a request.
    pub(in super::super) async fn prepare(&self) -> Result<Arc<Guard>, Failure> {
        self.check_claim()?;
        let guard = self.service.0.verified().await;
        let guard = self.check_claim().and(guard)?;
        match self.service.0.state.locked().hold {
            Some(reason) => Err(Failure::Unverified(reason.into())),
            None => Ok(guard),
        }
    }

    /// Returns the condition under which a function may be called.
    pub(in super::super) fn condition(
        &self,
        function: Function,
    ) -> Result<Option<Arc<str>>, Failure> {
        let guard = self.service.0.state.locked().guard.clone();
        // Claims are revoked before the guard of the next timeline is published.
        self.check_claim()?;
        let guard = guard.ok_or_else(unverified)?;
        Ok(match function {
            Function::Change => guard.instance_and_timeline.clone(),
            _ => guard.instance.clone(),
        })
    }

    /// Draws conclusions for the whole service from a failed attempt.
    pub(in super::super) fn failed(&self, guard: &Arc<Guard>, failure: &Failure) {
        let mut state = self.service.0.state.locked();
        let Some(current) = state.guard.clone() else {
            return;
        };
        match failure {
            Failure::Lost(_) if guard.instance.is_some() && guard.timeline == current.timeline => {
                state.loss_in = Some(guard.timeline);
            }
            _ if failure.is_of_guard() || failure.is_outdated() => {
                state.is_doubted |= Arc::ptr_eq(guard, &current);
            }
            _ => {}
        }
    }

    /// Returns whether this process has claimed the store of a single process before.
    pub(in super::super) fn is_reclaiming(&self) -> bool {
        self.service.0.state.locked().own_claim.is_some()
    }

    /// Fails if another process has claimed the store since this one did, because a replaced process
    /// must not fence its successor. `row` selects the store's row, which stays locked for the
    /// claim with `stamp` in the same transaction.
    pub(in super::super) async fn check_not_replaced(
        &self,
        client: &Client,
        row: &str,
        stamp: i64,
    ) -> Result<(), Failure> {
        let select = format!("SELECT epoch, stamp FROM {row} FOR UPDATE");
        for found in client.query_typed(&select, &[]).await? {
            let epoch: i64 = found.try_get(0)?;
            let found = Right {
                epoch,
                stamp: found.try_get(1)?,
            };
            if let Some(own) = &mut self.service.0.state.locked().own_claim {
                if found.succeeds(*own) {
                    return Err(own.superseded(epoch));
                }
                *own = Right { epoch, stamp };
            }
        }
        Ok(())
    }

    /// Records a claim that was sent after `guard` was current. Fails if the timeline has changed
    /// since, so that the caller claims again.
    pub(in super::super) fn claimed(
        &self,
        store: &Arc<str>,
        guard: &Guard,
        right: Right,
    ) -> Result<(), Failure> {
        let mut state = self.service.0.state.locked();
        // The store of a single process has the empty name. `check_not_replaced` compares this
        // claim with the store's row before the next one. It is recorded even if the timeline has
        // changed, because the server may have it.
        if store.is_empty() {
            state.own_claim = Some(right);
        }
        if state.guard.as_ref().map(|current| current.timeline) != Some(guard.timeline) {
            return Err(unverified());
        }

        // A storage that claims again keeps its entry, and only resets what was acknowledged.
        let claim = self.claim.get_or_init(|| {
            Arc::new(Tracked {
                // A schema of format 1 has one store, so each opening can be its own timeline.
                timeline: guard
                    .instance
                    .as_ref()
                    .map_or(right.stamp, |_| guard.timeline),
                acknowledged: Default::default(),
                revocation: Default::default(),
            })
        });
        *claim.acknowledged.locked() = Acknowledged::new(right);

        // The previous claim is no longer tracked, so it would miss the end of its timeline.
        if let Some(previous) = state.claims.insert(store.clone(), claim.clone())
            && !Arc::ptr_eq(&previous, claim)
        {
            self.service
                .0
                .revoke(&previous, Fenced, "the store was opened again");
        }
        Ok(())
    }

    /// Records that a change of the stamp is about to be sent.
    pub(in super::super) fn changing(&self, next: i64) {
        if let Some(claim) = self.claim.get() {
            claim.acknowledged.locked().pending = Some(next);
        }
    }

    pub(in super::super) fn changed(&self, change: &Change, right: Right) {
        if let Some(claim) = self.claim.get() {
            claim.acknowledged.locked().changed(change, right);
        }
    }

    /// Returns the right of the claim, which must have been made, and the known commits of rows.
    pub(in super::super) fn acknowledged(&self) -> (Right, i64) {
        let known = self.claim().acknowledged.locked();
        (known.right, known.commits)
    }

    /// Records that the server has at least this many commits of the store's rows.
    pub(in super::super) fn record_commits(&self, commits: u64) {
        let mut acknowledged = self.claim().acknowledged.locked();
        acknowledged.commits = acknowledged.commits.max(commits.cast_signed());
    }

    pub(in super::super) fn revoke(&self, kind: StorageErrorKind, cause: &str) {
        self.service.0.revoke(self.claim(), kind, cause);
    }

    /// Returns the claim, once there is one.
    pub(in super::super) fn revocable(&self) -> Option<&dyn Revocable> {
        self.claim.get().map(|_| self as _)
    }

    fn claim(&self) -> &Tracked {
        self.claim
            .get()
            .expect("only a member with a claim is revocable")
    }
}

impl Revocable for Member {
    fn timeline(&self) -> u64 {
        self.claim().timeline.cast_unsigned()
    }

    fn revocation(&self) -> Option<&StorageError> {
        self.claim.get()?.revocation.get()
    }

    fn revoked(&self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            self.claim().revocation.wait().await;
            Ok(())
        })
    }

    fn confirm(&self) -> StorageFuture<'_, ()> {
        Box::pin(async move {
            self.service.check().await?;
            self.revocation().cloned().map_or(Ok(()), Err)
        })
    }
}
