//! The recent calls of one range that have written, by their IDs. The replies stay in the journal.
//!
//! A paused node can deliver an old attempt at any later time, so no retention is long enough. The
//! table therefore keeps the highest expired ID of each caller, and an attempt up to that ID is
//! refused. An early expiry can thus make a call fail, but never take effect twice.
//!
//! At format level 3, a store with rows [gathers](GATHERED) the newest calls in its header.

use std::collections::{HashMap, VecDeque};
use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join;
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::rows::{GATHERED, GATHERED_BYTES_MAX};
use treewarden_persistence::{AppendError, Event, Expected, NewEvent};
use treewarden_runtime::Failure;

use super::maintenance::delete_to;
use super::{Followed, Table, is_outage};
use crate::base::Now;
use crate::protocol::{CALLED, CALLS_EXPIRED, CallId, Refusal, take_sized, unknown_format};

/// The lower bound of the retention, which is the app's call timeout.
const RETENTION_MIN: Duration = Duration::from_secs(30);
/// The upper bound of the retention.
const RETENTION_MAX: Duration = Duration::from_secs(120);
/// A record expires early once this many others have followed it.
const FOLLOWERS_MAX: u64 = 16_384;
/// The most calls in one event. Each has an ID and the length of its reply.
const PER_EVENT_MAX: u64 = GATHERED_BYTES_MAX.div_ceil(17) as u64;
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
        ended.sort_unstable_by_key(|(id, sequence)| (*sequence, id.to_bytes()));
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
            (CALLED, 1) => drop(
                self.sequences
                    .insert(called(event.payload)?.0, event.sequence),
            ),
            (GATHERED, 1) => {
                let mut rest = event.payload;
                while !rest.is_empty() {
                    self.sequences
                        .insert(take_call(&mut rest)?.0, event.sequence);
                }
            }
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

fn called(payload: &[u8]) -> Result<(CallId, &[u8]), CodecError> {
    CallId::split(payload).ok_or_else(|| "the call's ID is missing".into())
}

/// Takes the next of some gathered calls.
fn take_call<'a>(calls: &mut &'a [u8]) -> Result<(CallId, &'a [u8]), CodecError> {
    let (id, rest) = called(calls)?;
    *calls = rest;
    Ok((id, take_sized(calls)?))
}

fn find_gathered(mut calls: &[u8], wanted: CallId) -> Option<Bytes> {
    while !calls.is_empty() {
        let (id, reply) = take_call(&mut calls).ok()?;
        if id == wanted {
            return Some(Bytes::copy_from_slice(reply));
        }
    }
    None
}

/// The caller treats this like an owner that does not know IDs: it sends the call without its ID,
/// unless an earlier attempt may have taken effect.
fn undecidable() -> Refusal {
    Refusal::unknown_command("the record of the call has expired or is unreadable".into())
}

impl Followed<RecentCalls> {
    /// Returns the reply of an earlier attempt that has written, or `None` if the call may run.
    ///
    /// `writer` identifies the incarnation of the entity. Its *marks* are its writes that the table
    /// has not read yet. `is_loaded` is its flag for whether the table has the writes of earlier
    /// incarnations, which this function sets.
    pub(crate) async fn reply_of(
        &self,
        id: CallId,
        writer: u32,
        is_loaded: &mut bool,
    ) -> Result<Option<Bytes>, Refusal> {
        // After an outage of the storage, another attempt can succeed. A damaged record stays
        // unreadable.
        let refusal = |error| {
            if is_outage(&error) {
                Refusal::interrupted()
            } else {
                undecidable()
            }
        };

        // A call moves from its mark to the header, and from there to the journal. The lookup has
        // the same order, so that it cannot miss a call that moves.
        let marked = self.view(writer, |_, marks| {
            let marked = marks.filter(|mark| mark.0 == id).last();
            marked.map(|mark| mark.1.clone())
        });
        let gathered = self.journal.gathered(|calls| find_gathered(calls, id));
        // `gathered` is `None` if the store gathers nothing, and `Some(None)` if its header lacks
        // this call.
        let may_have_moved = gathered.is_some();
        if let Some(reply) = marked.or(gathered.flatten()) {
            return Ok(Some(reply));
        }

        // A call that has just left the header may have no mark, and not be in the table yet.
        let is_behind = || self.journal.last_sequence() > self.with(|_, read| read);
        if !*is_loaded || (may_have_moved && is_behind()) {
            Box::pin(self.catch_up()).await.map_err(refusal)?;
            *is_loaded = true;
        }
        let Some(sequence) = self.with(|calls, _| calls.find(id))? else {
            return Ok(None);
        };

        // The call has taken effect. If its reply is missing, `None` would let it run again.
        let reading = self.read(sequence, |event| {
            let is_gathered = event.name == GATHERED;
            Ok((is_gathered, Bytes::copy_from_slice(event.payload)))
        });
        let reply = match Box::pin(reading).await.map_err(refusal)? {
            Some((true, calls)) => find_gathered(&calls, id),
            Some((false, call)) => CallId::split(&call).map(|(_, reply)| call.slice_ref(reply)),
            None => None,
        };
        reply.map(Some).ok_or_else(undecidable)
    }

    pub(crate) fn has_gathered(&self) -> bool {
        self.journal.gathered(<[u8]>::is_empty) == Some(false)
    }

    /// Moves the gathered calls to the journal, where they can expire.
    async fn flush(&self) -> Result<(), AppendError> {
        if self.has_gathered() {
            let events = [NewEvent::new(GATHERED, 1, &[])];
            self.journal.append(Expected::Any, &events).await?;
        }
        Ok(())
    }

    /// Deletes the records as they expire. It returns only after an error.
    ///
    /// Each round notes the last record, waits for the retention, and expires all records up to
    /// that one. It also moves the gathered calls to the journal, so that the next round expires
    /// them.
    pub(crate) async fn maintain(&self, call_timeout: Duration) -> Result<Infallible, Failure> {
        let retention = call_timeout.clamp(RETENTION_MIN, RETENTION_MAX);
        loop {
            // `settle` waits for abandoned writes, and then reads the new events into the table.
            match self.settle().await {
                // The store works, so a record is damaged. `reply_of` cannot decide on any
                // repetition until the table has passed that record, which is safe to skip after
                // the retention.
                Err(error) if !is_outage(&error) && !self.journal.store().has_failed() => {
                    tracing::warn!(target: "treewarden::app", %error, "calls to a range are not repeated for {retention:?}");
                    sleep(retention).await;
                    self.catch_up_past(self.journal.last_sequence()).await?;
                    self.expire_all().await?;
                }
                settled => settled?,
            }

            let (known, last) = self.with(|calls, read| (calls.sequences.len(), read));
            if known == 0 && !self.has_gathered() {
                self.woken().await;
                continue;
            }

            // The records up to `last` expire early if many calls follow them, which bounds the
            // table's memory.
            let due = Instant::now() + retention;
            let mut left = FOLLOWERS_MAX;
            while Instant::now() < due && left > 0 {
                // One event can hold many gathered calls, so this is the earliest event at which
                // the limit can be reached.
                let full_at = self.journal.last_sequence() + left.div_ceil(PER_EVENT_MAX);
                let _ = timeout_at(due, self.woken_at(full_at)).await;
                self.settle().await?;
                let followers = self.with(|calls, _| calls.sequences.len().saturating_sub(known));
                left = FOLLOWERS_MAX.saturating_sub(followers as u64);
            }

            // The two writes share a commit.
            match try_join(self.expire(last), self.flush()).await {
                // A later expiry includes these records.
                Err(AppendError::Full(_)) => {}
                expired => drop(expired?),
            }
        }
    }

    /// Deletes all stored replies.
    pub(crate) async fn expire_all(&self) -> Result<(), Failure> {
        self.flush().await?;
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
