//! Compares the database with what this process knows, and starts a new timeline if they differ.
//!
//! A *timeline* is a random number in the schema's record that changes when the database fails
//! over, loses commits or gets a new owner. A store's claim is valid only in its own timeline.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};
use treewarden_base::sync::MutexExt;

use super::Service;
use super::claims::Tracked;
use super::owner::{Owner, Relation};
use super::record::{Cause, Guard, Place, RECORD, Tables};
use crate::postgres::failure::Failure;
use crate::postgres::format1::transaction;
use crate::postgres::right::Right;
use crate::postgres::schema::Format;
use crate::storage::StorageErrorKind::{self, Failed, Fenced};

/// How long a request waits for the identity of the cluster.
const IDENTITY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long an owner must be silent until a [rebuilt](Relation::Rebuilt) cluster replaces it.
const SILENCE: Duration = Duration::from_secs(10);
/// How long the nodes of a cluster have to confirm their stores after a restart of the server.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(4);
const GONE: &str = "the app's data has disappeared from the schema, or is being restored; bring \
                    back the database, or restore a backup";
const FENCED: &str = "another process has opened the store";
const REVERTED: &str = "the store was deleted, or replaced by an older copy";

#[derive(Default)]
pub(super) struct Verifier {
    /// The last failure, which also answers the callers that were waiting at that time.
    failure: Option<(Instant, Failure)>,
    /// The challenge that the owner has not answered, and since when.
    challenge: Option<(i64, Instant)>,
    unconfirmed_since: Option<Instant>,
}

/// The waits for other processes that have timed out.
#[derive(Clone, Copy)]
struct Expired {
    challenge: Option<i64>,
    confirmations: bool,
}

enum Verdict {
    Usable(Verified),
    /// The tables have format 1.
    Unguarded,
    Refused(String),
    /// A rebuilt cluster waits for the outcome of this challenge.
    Contested(i64),
    /// The server has restarted, and other nodes have yet to check their stores.
    Unconfirmed,
}

struct Verified {
    timeline: i64,
    place: Place,
    /// Whether the recorded timeline has ended with this verification, because of the database.
    is_replaced: bool,
    is_inherited: bool,
    /// The number of stores in which commits of this process are missing.
    lost: usize,
}

impl Service {
    /// Returns the current guard, after a verification if it is in doubt.
    pub(super) async fn verified(&self) -> Result<Arc<Guard>, Failure> {
        let trusted = self.state.locked().trusted_guard();
        match trusted {
            Some(guard) => Ok(guard),
            None => Box::pin(self.verify()).await,
        }
    }

    /// Compares the database with what this process knows, and returns the SQL conditions under
    /// which its statements may run.
    async fn verify(&self) -> Result<Arc<Guard>, Failure> {
        // The record names the schema's owner, so nothing can be verified without the identity.
        let Ok(identity) = timeout(IDENTITY_TIMEOUT, self.identity.wait()).await else {
            let text = "the cluster's ID is not known yet; check the Raft store";
            return Err(Failure::found(Failed, text));
        };

        // Callers that wait for the lock share the result of the verification that is running, even
        // if it fails.
        let arrived = Instant::now();
        let mut verifier = self.verifier.lock().await;
        if let Some(guard) = self.state.locked().trusted_guard() {
            return Ok(guard);
        }
        if let Some((_, failure)) = verifier.failure.as_ref().filter(|(at, _)| *at > arrived) {
            return Err(failure.clone());
        }

        // After an error the wait starts again, because the owner may have been cut off too.
        let challenge = verifier.challenge.take();
        let expired_challenge = challenge.filter(|(_, since)| since.elapsed() >= SILENCE);
        let unconfirmed_since = verifier.unconfirmed_since.take();
        let expired = Expired {
            challenge: expired_challenge.map(|(number, _)| number),
            confirmations: unconfirmed_since.is_some_and(|at| at.elapsed() >= CONFIRMATION_TIMEOUT),
        };

        // `inspect` also writes: it can create the tables, or start a timeline, which revokes the
        // claims of all stores on all nodes.
        let verdict = self.inspect(identity, expired).await;
        let result = verdict.and_then(|verdict| match verdict {
            Verdict::Usable(verified) => Ok(self.enter(verified)),
            // Tables of format 1 have no record that a guard could check. Each store detects a loss
            // itself, at its next append.
            Verdict::Unguarded => {
                let mut state = self.state.locked();
                state.is_doubted = false;
                state.status.refusal = None;
                Ok(state.guard.insert(Arc::new(Guard::NONE)).clone())
            }
            // `refuse` also revokes the claims of all stores of this process.
            Verdict::Refused(reason) => Err(self.refuse(reason)),
            Verdict::Unconfirmed => {
                // The caller retries this failure. Unlike a refusal, it keeps the claims, because
                // the timeline continues if all stores are confirmed in time.
                verifier.unconfirmed_since = unconfirmed_since.or(Some(Instant::now()));
                let text = "the server has restarted, and other nodes are checking their commits";
                Err(Failure::Unverified(text.into()))
            }
            Verdict::Contested(number) => {
                // Another number means that the owner has answered, so the wait starts again.
                let same = challenge.filter(|(earlier, _)| *earlier == number);
                verifier.challenge = same.or(Some((number, Instant::now())));
                Err(self.refuse(format!(
                    "the schema belongs to a cluster with the same name and key, but another Raft \
                     store; this cluster replaces it once it has been stopped for {} seconds",
                    SILENCE.as_secs()
                )))
            }
        });
        verifier.failure = result.clone().err().map(|error| (Instant::now(), error));
        result
    }

    async fn inspect(&self, identity: &Owner, expired: Expired) -> Result<Verdict, Failure> {
        let link = &*self.link;
        let has_used = {
            let state = self.state.locked();
            state.known.is_some() || !state.claims.is_empty()
        };
        link.layout.forget().await;
        let format = if has_used {
            // New tables would hide the loss of the old ones, and get in the way of a restore.
            link.layout.current(link).await?
        } else {
            Some(link.layout.prepare(link).await?)
        };
        match format {
            None => Ok(Verdict::Refused(GONE.into())),
            Some(Format::One) => Ok(Verdict::Unguarded),
            Some(Format::Two) => {
                let client = link.server.pool.get().await?;
                let tables = Tables::of(&client, link);
                let reconciling = self.reconcile(&tables, identity, expired);
                client.watch(transaction(&client, reconciling)).await
            }
        }
    }

    /// Brings the record up to date, in a transaction. It starts a new timeline if the recorded one
    /// cannot continue. `expired` has the waits of earlier verifications that have timed out.
    async fn reconcile(
        &self,
        tables: &Tables<'_>,
        identity: &Owner,
        expired: Expired,
    ) -> Result<Verdict, Failure> {
        // `known` has the timeline and the place that this process has used last, if any.
        let known = self.state.locked().known.clone();
        // The restore of a dump creates the indexes last, so the tables may still be incomplete.
        if let Some(missing) = tables.missing_index().await? {
            return Ok(Verdict::Refused(missing));
        }

        // A *place* identifies a copy of the tables, and the server instance that has it.
        let place = tables.place().await?;
        let earlier = known.as_ref().map_or(&place, |(_, place)| place);
        // This process has used the record, so empty tables cannot be those of a new schema.
        if known.is_some() && tables.are_empty().await? {
            return Ok(Verdict::Refused(GONE.into()));
        }
        // Unlike a refusal, this failure is retried and revokes no claims, because the next
        // connection may reach the new primary.
        if earlier.succeeds(&place) {
            let text = "the server is the former primary, which lacks the commits since the \
                        failover; stop it, or restart the service to continue with its data";
            return Err(Failure::Unverified(text.into()));
        }

        // This has no effect if the record exists. A missing one gets the earlier place, so that
        // the comparisons below still detect a change of the place.
        tables.create_record(identity, earlier).await?;
        let record = tables.lock_record().await?;
        let is_inherited = match record.owner.relation_to(identity) {
            Relation::Same => false,
            Relation::Other => {
                return Ok(Verdict::Refused(record.owner.refusal_of(&identity.name)));
            }
            // The owner has the same name and key, but another Raft store. A running owner changes
            // the challenge's number, so the schema is taken over only if it has stayed the same.
            Relation::Rebuilt => match tables.challenge().await? {
                number if Some(number) == expired.challenge => true,
                number => return Ok(Verdict::Contested(number)),
            },
        };

        // `has_left` returns whether the timeline that this process used last is a different one.
        let has_left = |timeline| known.as_ref().is_some_and(|known| known.0 != timeline);
        // A store may already have reported a loss in one of its requests.
        let mut lost = usize::from(self.state.locked().loss_in == Some(record.timeline));
        // In both cases no store can write, so the comparison does not race with its changes.
        if has_left(record.timeline) || place.instance != earlier.instance {
            lost = lost.max(self.count_losses(tables).await?);
        }
        // Another process has dealt with this loss if it has started a timeline on this instance.
        let is_handled = has_left(record.timeline) && record.place.instance == place.instance;
        let is_reverted = (lost > 0 || has_left(record.timeline)) && !is_handled;
        let mut is_replaced = is_reverted || place.differs_from(&record.place);

        // A restored disk snapshot looks like a restart to a node that has lost nothing. No node of
        // a cluster may write until the writers of all stores have found their commits.
        let has_restarted = !is_replaced && place.instance != record.place.instance;
        let mut is_unconfirmed = false;
        // A single process has an empty ID.
        if has_restarted && !identity.id.is_empty() && !is_inherited {
            let confirmations = tables.confirm(&place, &self.claimed_stores()).await?;
            if confirmations.missing > 0 {
                if !expired.confirmations {
                    return Ok(Verdict::Unconfirmed);
                }
                // A store without a confirmation may have lost commits, so the timeline ends.
                is_unconfirmed = true;
                // It is no cause for an alert if all nodes have restarted too.
                is_replaced = known.is_some() || confirmations.given > 0;
            }
        }

        // Starting a timeline revokes the claims of all stores, on all nodes.
        let has_ended = is_replaced || is_inherited || is_unconfirmed;
        let timeline = match (has_ended, place.succeeds(&record.place)) {
            (false, _) => record.timeline,
            (true, true) => tables.start_timeline(Cause::Promoted).await?,
            (true, false) => tables.start_timeline(Cause::Replaced).await?,
        };

        // The last process to start has the newest keys. It therefore replaces the recorded owner
        // at its first verification, and later only if the record has another ID.
        let is_newer = known.is_none() || record.owner.id != identity.id;
        let owner = if is_newer { identity } else { &record.owner };
        if (owner, &place) != (&record.owner, &record.place) {
            tables.write_record(owner, &place).await?;
        }

        // A sharding accepts a revoked store without fencing tokens like one that was restored from
        // a backup. Its catalog still refuses former owners.
        if has_left(timeline) || is_inherited {
            tables.forget_tokens(None).await?;
        }
        Ok(Verdict::Usable(Verified {
            timeline,
            place,
            is_replaced,
            is_inherited,
            lost,
        }))
    }

    fn claimed_stores(&self) -> Vec<Arc<str>> {
        let state = self.state.locked();
        let valid = state
            .claims
            .iter()
            .filter(|(_, claim)| !claim.revocation.initialized());
        valid.map(|(name, _)| name.clone()).collect()
    }

    async fn count_losses(&self, tables: &Tables<'_>) -> Result<usize, Failure> {
        let claims = self.state.locked().claims.clone();
        let stores: Vec<_> = claims
            .iter()
            .map(|(name, claim)| (&**name, *claim.acknowledged.locked()))
            .collect();
        let found = tables.find(&stores).await?;
        let mut lost = 0;
        let commits = if stores.iter().any(|(_, store)| store.commits > 0) {
            tables.commits().await?
        } else {
            Default::default()
        };
        for ((claim, (name, acknowledged)), found) in claims.values().zip(stores).zip(found) {
            let lacks_rows = commits.get(name).copied().unwrap_or(0) < acknowledged.commits;
            lost += usize::from(lacks_rows || acknowledged.is_lost(found));
            // A process that was replaced must not reopen the store and fence its successor.
            if found.right.epoch > acknowledged.right.epoch {
                self.revoke(claim, Fenced, FENCED);
            }
        }
        Ok(lost)
    }

    /// Continues in a verified timeline, and revokes the claims of any other one. Returns the guard
    /// for the statements of that timeline.
    fn enter(&self, verified: Verified) -> Arc<Guard> {
        let Verified {
            timeline,
            place,
            lost,
            ..
        } = verified;
        let guard = Arc::new(Guard::new(&self.link.schema, timeline, &place));

        // The claims and the guard change under one lock. `Member::claimed` checks the timeline
        // under the same lock, so it cannot add a claim of the previous timeline afterwards.
        let mut state = self.state.locked();
        let previous = state
            .known
            .replace((timeline, place))
            .map(|(timeline, _)| timeline);
        if previous != Some(timeline) {
            for claim in std::mem::take(&mut state.claims).values() {
                self.revoke(
                    claim,
                    Failed,
                    "the database has failed over, or was restored or taken over",
                );
            }
        }

        // If another process has started the new timeline, the verification may have found no
        // replacement. This process has still lost its claims, so it counts one.
        let is_replaced =
            verified.is_replaced || previous.is_some_and(|previous| previous != timeline);
        state.guard = Some(guard.clone());
        // A doubt concerns the replaced guard. If the new one is outdated too, its SQL condition or
        // the next poll raises the doubt again.
        state.is_doubted = false;
        let status = &mut state.status;
        status.timeline = Some(timeline.cast_unsigned());
        status.refusal = None;
        status.replacements += u64::from(is_replaced);
        status.rollbacks += u64::from(lost > 0);
        drop(state);

        let server = self.place();
        if lost > 0 {
            tracing::error!(
                server,
                stores = lost,
                "PostgreSQL was rolled back and has lost acknowledged commits; discarding all state \
                 in memory and continuing with the database's data"
            );
        } else if is_replaced {
            tracing::warn!(
                server,
                "PostgreSQL has failed over, or was restored or taken over, and may have lost \
                 commits; continuing with the database's data"
            );
        }
        if verified.is_inherited {
            tracing::warn!(
                server,
                "this cluster has a new Raft store, and has taken over the schema of its predecessor"
            );
        }
        guard
    }

    /// Stops all use of the schema until a later verification succeeds.
    fn refuse(&self, reason: String) -> Failure {
        let mut state = self.state.locked();
        state.guard = None;
        for claim in state.claims.values() {
            self.revoke(claim, Failed, &reason);
        }
        let is_new = state.status.refusal.replace(reason.clone()).as_ref() != Some(&reason);
        drop(state);
        if is_new {
            tracing::error!(
                server = self.place(),
                reason,
                "this process must not use its database"
            );
        }
        Failure::found(Failed, reason)
    }

    pub(super) fn revoke(&self, claim: &Tracked, kind: StorageErrorKind, cause: &str) {
        if !claim.revocation.initialized() {
            let _ = claim
                .revocation
                .set(self.error(Failure::found(kind, cause)));
        }
    }

    /// Makes one query, and verifies the database if the result is unexpected.
    pub(super) async fn poll(&self) -> Result<(), Failure> {
        let guard = self.verified().await?;
        let client = self.link.server.pool.get().await?;
        let asking = async {
            self.link.server.pool.path.check(&client).await?;
            loop {
                match self.is_current(&client, &guard).await {
                    // A direct connection waits only briefly for each lock.
                    Err(failure) if failure.is_locked() && client.is_direct() => {}
                    result => return result,
                }
            }
        };
        match client.watch(asking).await {
            Ok(true) => return Ok(()),
            Err(failure) if !failure.is_outdated() => return Err(failure),
            _ => drop(client),
        }
        self.state.locked().is_doubted = true;
        self.verified().await.map(drop)
    }

    /// Returns whether `guard` still matches the database. If so, it also answers a challenge, and
    /// revokes the claims on stores that were fenced or rolled back.
    async fn is_current(
        &self,
        client: &tokio_postgres::Client,
        guard: &Guard,
    ) -> Result<bool, Failure> {
        let started = Instant::now();
        let tables = Tables::of(client, &self.link);

        // The guard for format 1 has no condition, so only a change of the format invalidates it.
        let Some(condition) = &guard.instance else {
            let is_current = self.link.schema.format(client).await? == Some(Format::One);
            if is_current {
                // Without a record, a successor cannot show that it is running.
                let is_silent = true;
                self.check_for_successor(tables.right_of_format_1().await?, is_silent, started);
            }
            return Ok(is_current);
        };

        // The result has every claim that was acknowledged before the query.
        let epoch_of = |claim: &Tracked| claim.acknowledged.locked().right.epoch;
        let claims = self.state.locked().claims.clone();
        let epochs: Vec<_> = claims.values().map(|claim| epoch_of(claim)).collect();
        let rights = tables.rights(condition).await?;

        // The record's stamp is the timeline. If the condition is false, there are no rows at all.
        let record = rights.get(RECORD);
        let Some(record) = record.filter(|right| right.stamp == guard.timeline) else {
            return Ok(false);
        };

        // A cluster that contends for the schema makes the epoch odd, and so does a process that has
        // been replaced. Making it even shows that the owner is still running.
        let is_challenged = record.epoch % 2 == 1;
        let found = rights.get("").copied();
        match (
            self.check_for_successor(found, is_challenged, started),
            is_challenged,
        ) {
            (false, true) => tables.answer_challenge().await?,
            (true, false) => drop(tables.challenge().await?),
            _ => {}
        }

        for ((name, claim), epoch_before_query) in claims.iter().zip(epochs) {
            // A single process exits when it is fenced. If it did so while idle, its restart would
            // fence its successor during a deployment. It therefore only stops its replies, for as long
            // as that successor runs.
            if name.is_empty() {
                continue;
            }

            // The owner of a revoked store opens it again, which compares it with the catalog.
            let stored_epoch = rights.get(&**name).map(|right| right.epoch);
            // This process can claim again during the query. Fencing is therefore judged by its
            // latest epoch, and a loss by the one from before the query. A missing store is `None`,
            // which is below every epoch.
            if stored_epoch > Some(epoch_of(claim)) {
                self.revoke(claim, Fenced, FENCED);
            } else if stored_epoch < Some(epoch_before_query) {
                self.revoke(claim, Failed, REVERTED);
            }
        }
        Ok(true)
    }

    /// Records and returns whether another process has claimed the store of a single process.
    /// `found` is the right of that store, from a query that was sent after `started`.
    fn check_for_successor(&self, found: Option<Right>, is_silent: bool, started: Instant) -> bool {
        let mut state = self.state.locked();
        let Some(own) = state.own_claim else {
            return false;
        };
        let has_successor = found.is_some_and(|found| found.succeeds(own));
        let status = &mut state.status;
        status.note_successor(has_successor, is_silent, started.into_std());
        has_successor
    }
}
