//! Sends the changes of one store to one other region.
//!
//! The store's log is the queue, so an unreachable region costs no memory and delays no other
//! region. Merged states are sent on like local changes, so two regions that cannot reach each
//! other converge through a third. The forwarding ends when a merge changes nothing.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};
use treewarden_base::backoff::grown;
use treewarden_persistence::follow::{Batch, Cursor, Follow, FollowError};
use treewarden_persistence::{AppendError, Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use crate::crdt::Replica;
use crate::progress::Progress;
use crate::receiver::{Merge, target};
use crate::record::Record;
use crate::regions::Shared;
use crate::report::Status;

/// The most states in one request, and their approximate total size.
const STATES_MAX: usize = 1024;
const BYTES_MAX: usize = 512 << 10;
const ANSWER_MAX: Duration = Duration::from_secs(30);
/// The first pause between attempts.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// The longest pause between attempts.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// The name and the version under which the progress is stored.
const PROGRESS_NAME: &str = "progress";
const PROGRESS_VERSION: u32 = 1;

pub(crate) struct Sender {
    shared: Arc<Shared>,
    kind: Arc<str>,
    region: String,
    status: Status,
}

/// The reason why sending has stopped.
enum Ended {
    /// All states must be sent again.
    Outdated(&'static str),
    Failed(Failure),
}

impl From<Failure> for Ended {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

impl From<FollowError> for Ended {
    fn from(error: FollowError) -> Self {
        match error {
            FollowError::Gone { .. } => Self::Outdated("the log no longer has the unsent changes"),
            FollowError::OtherHistory { .. } => Self::Outdated("the local store was restored"),
            error => Self::Failed(error.into()),
        }
    }
}

impl Sender {
    pub(crate) fn new(shared: &Arc<Shared>, kind: &Arc<str>, region: &str) -> Self {
        Self {
            status: shared.statuses.add(region),
            shared: shared.clone(),
            kind: kind.clone(),
            region: region.to_owned(),
        }
    }

    /// Sends until the store fails or is closed.
    pub(crate) async fn run(self, store: Store) -> Result<(), Failure> {
        let journal = store.journal(format!("$regions/{}/{}", self.kind, self.region));
        let saved = journal.snapshot(u64::MAX).await?;
        let saved = saved
            .filter(|saved| *saved.name == *PROGRESS_NAME && saved.version == PROGRESS_VERSION);
        let mut progress = saved.and_then(|saved| postcard::from_bytes(&saved.payload).ok());
        loop {
            let Err(ended) = self
                .follow(&journal, progress.take().unwrap_or_default())
                .await;
            match ended {
                Ended::Failed(failure) => return Err(failure),
                Ended::Outdated(why) => {
                    tracing::warn!(kind = %self.kind, region = self.region, "sending all states of a store again, because {why}");
                    self.status.count_resync();
                }
            }
        }
    }

    async fn follow(&self, journal: &Journal, mut progress: Progress) -> Result<Infallible, Ended> {
        let store = journal.store();
        let config = &self.shared.config;
        let cursor = progress.cursor.as_ref().and_then(|text| text.parse().ok());
        let follow = Follow::journals(format!("{}/", self.kind))
            .without_deleted()
            .keep(config.keep);
        let mut follower = follow.open(store, cursor.unwrap_or_else(Cursor::start))?;
        let mut saved = progress.clone();
        let mut check_at = Instant::now();
        loop {
            tokio::select! {
                biased;
                () = sleep_until(check_at) => {
                    self.check(store, &progress).await?;
                    if progress != saved && save(journal, &progress).await? {
                        saved = progress.clone();
                    }
                    check_at = Instant::now() + config.check_every;
                }
                batch = follower.next() => {
                    let batch = batch?.ok_or_else(|| Failure::msg("the store was closed"))?;
                    self.send_batch(&batch, &mut progress).await?;
                }
            }
        }
    }

    async fn send_batch(&self, batch: &Batch, progress: &mut Progress) -> Result<(), Failure> {
        // A state includes all earlier states of its entity.
        let newest: BTreeMap<_, _> = batch.iter().collect();
        let records: Vec<_> = newest.values().map(Record::of).collect::<Result<_, _>>()?;
        self.status.start_sending(batch.written());
        let replicas = self.send(&records).await;
        for (journal, replica) in newest.keys().zip(replicas) {
            progress.taken(journal, replica);
        }
        progress.cursor = Some(batch.cursor().to_string());
        self.status.sent(records.len());
        Ok(())
    }

    /// Verifies that the other region still has what it was sent.
    async fn check(&self, store: &Store, progress: &Progress) -> Result<(), Ended> {
        let mut records = Vec::new();
        for witness in progress.witnesses() {
            let journal = store.journal(witness);
            records.extend(Record::last(&journal).await?);
        }
        // Nothing else is sent during the check.
        self.status.start_sending(None);
        let replicas = self.send(&records).await;
        self.status.sent(0);
        if progress.is_confirmed(&replicas) {
            Ok(())
        } else {
            Err(Ended::Outdated(
                "a store of that region was lost or restored",
            ))
        }
    }

    /// Retries until all records are stored, and returns the replica of each.
    async fn send(&self, records: &[Record]) -> Vec<Replica> {
        let mut replicas = Vec::new();
        let mut failures = 0;
        while replicas.len() < records.len() {
            let mut bytes = 0;
            let has_room = |record: &&Record| {
                let has_room = bytes < BYTES_MAX;
                bytes += record.len();
                has_room
            };
            let rest = records[replicas.len()..].iter().take(STATES_MAX);
            let some = rest.take_while(has_room).cloned().collect();
            match self.attempt(some).await {
                Ok(more) => {
                    replicas.extend(more);
                    failures = 0;
                }
                Err(why) => {
                    self.status.failed(format!("{}: {why}", self.kind));
                    failures += 1;
                    sleep(grown(PAUSE_MIN, PAUSE_MAX, 2.0, failures)).await;
                }
            }
        }
        replicas
    }

    async fn attempt(&self, records: Vec<Record>) -> Result<Vec<Replica>, String> {
        let to = self
            .shared
            .pick(&self.region)
            .ok_or("no node of the region is reachable")?;
        let remote = self.shared.node.remote::<Merge>(&to, &target(&self.kind));
        let count = records.len();
        let answer = remote
            .ask(|reply| Merge { records, reply })
            .timeout(ANSWER_MAX)
            .await;
        match answer.unwrap_or_else(|error| Err(error.to_string())) {
            Ok(replicas) if replicas.len() == count => Ok(replicas),
            Ok(_) => Err(format!(
                "{} acknowledged the wrong number of states",
                to.name
            )),
            Err(why) => Err(format!("{}: {why}", to.name)),
        }
    }
}

/// Returns `false` if the disk is full, which does not stop the sending.
async fn save(journal: &Journal, progress: &Progress) -> Result<bool, Failure> {
    let bytes = postcard::to_vec(progress)?;
    let state = NewEvent::new(PROGRESS_NAME, PROGRESS_VERSION, &bytes);
    match journal.put(Expected::Any, state).await {
        Ok(_) => Ok(true),
        Err(AppendError::Full(_)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}
