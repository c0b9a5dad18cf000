//! Repairs a journal of a range that has unreadable records, or gives those records up.
//!
//! Only the start of a journal can be deleted. So the intact records before the last unreadable one
//! are first copied to the end. Each step is safe to repeat.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_entities::admin::STEP_TIMEOUT;
use treewarden_persistence::outbox::OutboxError;
use treewarden_persistence::outbox::plumbing::{self, DONE, numbers};
use treewarden_persistence::rows::remedy;
use treewarden_persistence::{Expected, Journal, NewEvent, ReadError, Store};
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::key_ages::KeyAges;
use super::ledger::{Kind, Ledger};
use super::range::RangeState;
use super::records::{self, Record};
use super::table::Followed;
use super::{courier, upkeep};
use crate::App;
use crate::ranges::Range;
use crate::shared::Shared;

const DISCARD: &str = "damage/discard";
const ACCEPT: &str = "damage/accept";
/// The pause between two attempts to repair the journals of a store.
const REPAIR_EVERY: Duration = Duration::from_secs(30);
/// How long a courier has to compact its journal.
const COMPACTION_TIMEOUT: Duration = Duration::from_secs(30);

/// Returns the error of a read, with the remedy if the data is damaged.
pub(super) fn failure(journal: &Journal, error: ReadError) -> Failure {
    let name = journal.name();
    match error.is_damage() {
        true => Failure::msg(format!(
            "failed to read {name:?}: {error}; {}",
            remedy(name)
        )),
        false => error.into(),
    }
}

/// Reports damaged dead letters, and returns any other error.
pub(super) fn report_dead(
    state: &RangeState,
    kind: &Kind,
    error: OutboxError,
) -> Result<(), Failure> {
    let journal = state.dead_journal(kind);
    if let OutboxError::Unreadable(cause) = &error
        && let Some(cause) = cause
            .downcast_ref::<ReadError>()
            .filter(|it| it.is_damage())
    {
        state.report(journal.name(), &failure(&journal, cause.clone()));
        return Ok(());
    }
    Err(error.into())
}

pub(super) fn install(app: &mut App) {
    let weak = Arc::downgrade(&app.shared);
    app.system().actions().add(move || {
        let (shared, other) = (weak.upgrade()?, weak.upgrade()?);
        let path: Arc<str> = format!("app/{}", shared.name).into();
        let discards = "Permanently gives up the unreadable records of one journal of a range.";
        let accepts = "Continues without the writes whose rows are missing from the database.";
        let discard = move |order: ActionOrder| discard(shared.clone(), order.value);
        Some(vec![
            Action::new(path.clone(), "discard-damaged", discards, discard).input(
                "the journal that the error names, such as 17/idempotency",
                "",
            ),
            Action::new(path, "accept-loss", accepts, move |_| {
                accept_loss(other.clone())
            }),
        ])
    });
    let shared = app.shared.clone();
    app.range_services
        .add(DISCARD, move |range, store: Store, name: String| {
            let state = shared.messaging().range(range, &store);
            async move { repair(&state, &name, true).await }
        });
    app.range_services
        .add(ACCEPT, |_, store: Store, (): ()| async move {
            Ok::<_, Failure>(store.accept_loss().await?)
        });
}

async fn discard(shared: Arc<Shared>, input: String) -> Result<String, Failure> {
    let prefix = Range::JOURNAL_PREFIX;
    let journal = format!("{prefix}{}", input.trim_start_matches(prefix));
    let found = Range::of_journal(&journal).filter(|it| Range::all().any(|range| range == it.0));
    let invalid = || {
        Failure::msg(format!(
            "{input:?} is not RANGE/NAME, such as 17/idempotency"
        ))
    };
    let (range, name) = found.ok_or_else(invalid)?;
    let count: usize = shared
        .call_range_within(range, DISCARD, &name, STEP_TIMEOUT)
        .await?;
    Ok(format!(
        "unreadable records that were repaired or given up: {count}"
    ))
}

async fn accept_loss(shared: Arc<Shared>) -> Result<String, Failure> {
    let mut remaining: Option<String> = None;
    for home in shared.homes()? {
        remaining = remaining.or(shared
            .call_range_within(home, ACCEPT, &(), STEP_TIMEOUT)
            .await?);
    }
    Ok(match remaining {
        None => "the reported losses were accepted".into(),
        Some(damage) => format!("the reported losses were accepted, but {damage}"),
    })
}

/// Repairs what the scrubber of a store finds, as far as that loses nothing. It never returns.
pub(super) async fn watch(shared: &Shared, store: &Store) {
    loop {
        for journal in store.damaged_journals().await {
            if let Some((range, name)) = Range::of_journal(&journal) {
                let state = shared.messaging().range(range, store);
                // The health check reports the damage until it is gone.
                if let Err(error) = Box::pin(repair(&state, name, false)).await {
                    tracing::debug!(target: "treewarden::app", %journal, %error, "failed to repair a journal");
                }
            }
        }
        sleep(REPAIR_EVERY).await;
    }
}

/// Returns the sequence numbers of the unreadable events or state of a journal.
async fn unreadable(journal: &Journal) -> Result<Vec<u64>, ReadError> {
    let (last, mut found) = (journal.load().await?, Vec::new());
    match journal.snapshot(u64::MAX).await {
        Ok(Some(_)) => {}
        Err(failed) if failed.error.is_damage() => found.push(failed.sequence),
        Err(failed) => return Err(failed.error),
        Ok(None) => {
            let all = journal.first_sequence()..=last;
            journal
                .replay_past_damage(all, &mut |piece| {
                    found.extend(piece.err().map(|it| it.0));
                    true
                })
                .await?;
        }
    }
    Ok(found)
}

/// Removes the unreadable records of a journal, and returns their number. Unless `may_lose` is set,
/// their content must be derived or in memory.
async fn repair(state: &RangeState, name: &str, may_lose: bool) -> Result<usize, Failure> {
    let journal = state.store.journal(state.range.journal(name));
    let outbox = name
        .strip_prefix(records::DEAD_LETTERS)
        .map(|it| format!("{}{it}", records::OUTBOX));
    let mut ledgers = state.ledgers().into_iter();
    let ledger =
        ledgers.find(|it| it.with(|it, _| it.kind.name() == outbox.as_deref().unwrap_or(name)));
    let is_data = name == records::KEYS || outbox.is_some() || name.starts_with("timer/due/");
    if is_data && !may_lose {
        return Ok(0);
    }
    let damaged = unreadable(&journal).await?;
    let Some(&last) = damaged.last() else {
        return Ok(0);
    };
    let put = |name, payload| journal.put(Expected::At(last), NewEvent::new(name, 1, payload));
    match (name, ledger) {
        // New messages would get the IDs of old ones, which their receivers ignore.
        (records::MESSAGES, _) if journal.is_lost() => {
            return Err(Failure::msg(
                "all rows of the messages are missing; restore a backup",
            ));
        }
        (_, Some(ledger)) if outbox.is_some() => {
            let journals = state.journals_of(&ledger);
            plumbing::discard_damaged_dead(&journals).await?;
            let dead = plumbing::count_dead(&journals).await?;
            ledger.with(|ledger, _| ledger.dead_letters = dead);
        }
        (_, Some(ledger)) => compact(&ledger, &damaged, may_lose).await?,
        (records::KEYS, _) => state.sealed.discard_keys_to(last).await?,
        (records::RECEIPTS, _) => {
            state
                .receipts
                .catch_up_past(if may_lose { last } else { 0 })
                .await?;
            upkeep::merge(&state.receipts).await?;
        }
        ("key-digests", _) => state.sealed.rewrite().await?,
        // The keys are then kept for longer.
        (KeyAges::NAME, _) => drop(put(KeyAges::NAME, &KeyAges::default().encode()).await?),
        ("holds", _) => state.holds.rewrite(may_lose).await?,
        ("read-model-reset", _) => drop(put(name, &[]).await?),
        _ if name.starts_with("timer") => state.distant.repair(name, last).await?,
        _ => {
            return Err(Failure::msg(format!(
                "{journal:?} cannot be repaired; rebuild it if it is of a read model, or restore a backup"
            )));
        }
    }
    state.problems.locked().remove(journal.name());
    tracing::warn!(
        target: "treewarden::app",
        journal = %journal.name(), count = damaged.len(), may_lose, "removed unreadable records"
    );
    Ok(damaged.len())
}

/// Ends the letters that cannot be read, and lets the courier move the others past the damage.
async fn compact(
    ledger: &Followed<Ledger>,
    damaged: &[u64],
    may_lose: bool,
) -> Result<(), Failure> {
    let (journal, last) = (&ledger.journal, damaged[damaged.len() - 1]);
    ledger
        .catch_up_past(if may_lose { last } else { 0 })
        .await?;
    let lost = ledger.with(|Ledger { queue, .. }, _| {
        let is_lost = |id: &u64| matches!(queue.find(*id), Some((at, None)) if damaged.binary_search(&at).is_ok());
        Vec::from_iter(queue.ids().filter(is_lost).map(|id| numbers(&[id])))
    });
    if !lost.is_empty() && !may_lose {
        return Err(Failure::msg("a pending letter is unreadable"));
    }
    if journal.is_lost() {
        return Ok(upkeep::delete_to(journal, last).await?);
    }
    if !lost.is_empty() {
        courier::append(journal, DONE, &lost).await?;
        ledger.catch_up().await?;
    }
    ledger.with(|ledger, _| ledger.purge_to = ledger.purge_to.max(last));
    ledger.wake();
    let compacted = async {
        while journal.first_sequence() <= last {
            sleep(Duration::from_millis(50)).await;
        }
    };
    let late = |_| {
        Failure::msg(format!(
            "{journal:?} was not compacted in time; a retry is safe"
        ))
    };
    timeout(COMPACTION_TIMEOUT, compacted).await.map_err(late)
}
