//! The recent calls of one range that have written, by their IDs. The replies stay in the journal.
//!
//! A paused node can deliver an old attempt at any later time, so no retention is long enough. The
//! table therefore keeps the highest expired ID of each caller, and an attempt up to that ID is
//! refused. An early expiry can thus make a call fail, but never take effect twice.

use std::collections::{HashMap, VecDeque};
use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::{AppendError, Event, Expected, NewEvent};
use treewarden_runtime::Failure;

use super::maintenance::delete_to;
use super::{Followed, Table, is_outage};
use crate::base::Now;
use crate::protocol::{CALLED, CALLS_EXPIRED, CallId, Refusal, unknown_format};

/// The bounds of the retention, which is the app's call timeout.
const RETENTION: (Duration, Duration) = (Duration::from_secs(30), Duration::from_secs(120));
/// A record expires early once this many others have followed it.
const FOLLOWERS_MAX: u64 = 16_384;
/// The most callers whose expired IDs are known. The one that was idle for longest is forgotten.
const CALLERS_MAX: usize = 256;

#[derive(Default)]
pub(crate) struct RecentCalls {
    sequences: HashMap<CallId, u64>,
    /// The highest expired ID of each caller, the most recent caller first.
    expired: VecDeque<CallId>,
}

impl RecentCalls {
    /// Returns the sequence number of a call's record, or `None` if the call has not written.
    fn find(&self, id: CallId) -> Result<Option<u64>, Refusal> {
        let covers = |call: &CallId| call.caller == id.caller && call.number >= id.number;
        match self.sequences.get(&id) {
            None if self.expired.iter().any(covers) => Err(undecidable()),
            found => Ok(found.copied()),
        }
    }

    fn note_expired(&mut self, mut id: CallId) {
        let known = self
            .expired
            .iter()
            .position(|call| call.caller == id.caller);
        if let Some(known) = known.and_then(|at| self.expired.remove(at)) {
            id.number = id.number.max(known.number);
        }
        self.expired.push_front(id);
        self.expired.truncate(CALLERS_MAX);
    }

    /// Forgets the records up to `last`, and returns the event that replaces them.
    fn expire(&mut self, last: u64) -> Vec<u8> {
        let mut ended: Vec<_> = self.sequences.extract_if(|_, at| *at <= last).collect();
        ended.sort_unstable_by_key(|call| call.1);
        ended.into_iter().for_each(|call| self.note_expired(call.0));
        self.sequences.shrink_to(2 * self.sequences.len());
        self.expired
            .iter()
            .rev()
            .flat_map(|id| id.to_bytes())
            .collect()
    }
}

impl Table for RecentCalls {
    type Mark = (CallId, Bytes);

    fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
        match (event.name, event.version) {
            (CALLED, 1) => drop(self.sequences.insert(called(event)?.0, event.sequence)),
            (CALLS_EXPIRED, 1) => {
                let mut rest = event.payload;
                while let Some((id, after)) = CallId::split(rest) {
                    self.note_expired(id);
                    rest = after;
                }
            }
            (name, version) => return Err(unknown_format(name, version)),
        }
        Ok(())
    }
}

fn called<'a>(event: &Event<'a>) -> Result<(CallId, &'a [u8]), CodecError> {
    CallId::split(event.payload).ok_or_else(|| "the call's ID is missing".into())
}

/// The caller treats this like an owner that does not know IDs: it sends the call without its ID,
/// unless an earlier attempt may have taken effect.
fn undecidable() -> Refusal {
    Refusal::unknown_command("the record of the call has expired or is unreadable".into())
}

impl Followed<RecentCalls> {
    /// Returns the reply of an earlier attempt that has written. `is_loaded` belongs to `writer`.
    pub(crate) async fn reply_of(
        &self,
        id: CallId,
        writer: u32,
        is_loaded: &mut bool,
    ) -> Result<Option<Bytes>, Refusal> {
        let refusal = |error| {
            if is_outage(&error) {
                Refusal::interrupted()
            } else {
                undecidable()
            }
        };
        if !*is_loaded {
            Box::pin(self.catch_up()).await.map_err(refusal)?;
            *is_loaded = true;
        }
        let (marked, found) = self.view(writer, |calls, marks| {
            let marked = marks.filter(|mark| mark.0 == id).last();
            (marked.map(|mark| mark.1.clone()), calls.find(id))
        });
        if marked.is_some() {
            return Ok(marked);
        }
        let Some(sequence) = found? else {
            return Ok(None);
        };
        let reading = self.read(sequence, |event| {
            Ok(Bytes::copy_from_slice(called(event)?.1))
        });
        let reply = Box::pin(reading).await.map_err(refusal)?;
        reply.map(Some).ok_or_else(undecidable)
    }

    /// Deletes the records as they expire.
    pub(crate) async fn maintain(&self, call_timeout: Duration) -> Result<Infallible, Failure> {
        let retention = call_timeout.clamp(RETENTION.0, RETENTION.1);
        loop {
            match self.settle().await {
                // No call is repeated until the damaged records have expired.
                Err(error) if !is_outage(&error) && !self.journal.store().has_failed() => {
                    tracing::warn!(target: "treewarden::app", %error, "calls to a range are not repeated for {retention:?}");
                    sleep(retention).await;
                    self.catch_up_past(self.journal.last_sequence()).await?;
                    self.expire_all().await?;
                }
                settled => settled?,
            }
            let last = self.with(|calls, read| (!calls.sequences.is_empty()).then_some(read));
            let Some(last) = last else {
                self.woken().await;
                continue;
            };
            let due = Instant::now() + retention;
            let full_at = last + FOLLOWERS_MAX;
            while Instant::now() < due && self.journal.last_sequence() < full_at {
                let _ = timeout_at(due, self.woken_at(full_at)).await;
                self.settle().await?;
            }
            match self.expire(last).await {
                // A later expiry includes these records.
                Err(AppendError::Full(_)) => {}
                expired => expired?,
            }
        }
    }

    /// Deletes all stored replies.
    pub(crate) async fn expire_all(&self) -> Result<(), Failure> {
        self.catch_up().await?;
        Ok(self.expire(self.with(|_, read| read)).await?)
    }

    async fn expire(&self, last: u64) -> Result<(), AppendError> {
        if last < self.journal.first_sequence() {
            return Ok(());
        }
        let record = self.with(|calls, _| calls.expire(last));
        let events = [NewEvent::new(CALLS_EXPIRED, 1, &record)];
        self.journal.append(Expected::Any, &events).await?;
        delete_to(&self.journal, last).await
    }
}

#[cfg(test)]
mod tests {
    use treewarden_persistence::Store;
    use treewarden_persistence::storage::SimulatedDisk;

    use super::*;

    #[tokio::test]
    async fn next_owner_refuses_the_attempts_whose_records_have_expired() {
        let store = Store::open(SimulatedDisk::seeded(1).storage())
            .await
            .unwrap();
        let open = || Followed::new(store.journal("$calls"), RecentCalls::default());
        let owner = open();
        for (caller, number) in [(1, 5), (2, 1), (1, 3), (1, 4)] {
            let record = [&CallId { caller, number }.to_bytes()[..], b"reply"].concat();
            let events = [NewEvent::new(CALLED, 1, &record)];
            owner.journal.append(Expected::Any, &events).await.unwrap();
        }
        owner.catch_up().await.unwrap();
        owner.expire(3).await.unwrap();
        for table in [owner, open()] {
            let find = async |caller, number| {
                table
                    .reply_of(CallId { caller, number }, 0, &mut false)
                    .await
                    .ok()
            };
            assert_eq!(find(1, 4).await, Some(Some(Bytes::from("reply"))));
            assert_eq!([find(1, 5).await, find(2, 1).await], [None, None]);
            assert_eq!(
                [find(1, 6).await, find(2, 2).await],
                [Some(None), Some(None)]
            );
        }
    }
}
