//! [`Snapshots`]: when a snapshot of the state is saved, and what happens to the events before it.
//!
//! Saving starts once the last event of the snapshot is durable, because a snapshot must not
//! include an event that could still be rejected. The snapshot is encoded and written in the
//! background while the actor continues.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;
use treewarden_base::task;

use super::recovery::Recovered;
use super::stored::{CodecError, Stored, UnknownFields};
use crate::abbreviated::Abbreviated;
use crate::storage::closing;
use crate::{Journal, NewEvent, ReadError};

/// The policy for saving snapshots of an actor's state. Without a snapshot, each recovery replays
/// all events.
///
/// The last two snapshots are kept. All events are kept too, unless you call
/// [`delete_events`](Self::delete_events). A snapshot that exceeds 16 MiB or fails to encode is not
/// saved; the actor logs a warning and continues.
///
/// If the state derives `Stored` and has gained a field since a snapshot was saved, the actor
/// replays all events, so that the field agrees with them. If they are deleted or unreadable, it
/// uses the snapshot and logs a warning.
#[must_use = "it has to be given to PersistentOptions::snapshots"]
pub struct Snapshots<S> {
    codec: Option<Arc<Codec<S>>>,
    events: u64,
    bytes: u64,
    time: Duration,
    deletes_events: bool,
    version_min: u32,
}

type Decode<S> = fn(&str, u32, &[u8]) -> Result<(S, Option<UnknownFields>), CodecError>;

struct Codec<S> {
    decode: Decode<S>,
    missing_field: fn(&S, u32, &[u8]) -> Option<String>,
    /// Clones the state, and returns a closure that encodes the clone.
    encode: fn(&S) -> Encode,
}

type Encode = Box<dyn FnOnce() -> Result<Encoded, CodecError> + Send>;

struct Encoded {
    name: &'static str,
    version: u32,
    payload: Vec<u8>,
}

impl<S> Snapshots<S> {
    /// Creates a policy that saves no snapshots.
    pub fn never() -> Self {
        Self {
            codec: None,
            events: u64::MAX,
            bytes: u64::MAX,
            time: Duration::MAX,
            deletes_events: false,
            version_min: 0,
        }
    }

    /// Also saves a snapshot when the events since the last one reach this size.
    pub fn or_after_bytes(mut self, bytes: u64) -> Self {
        self.bytes = bytes.max(1);
        self
    }

    /// Also saves a snapshot at the first event after this much time.
    pub fn or_after(mut self, time: Duration) -> Self {
        self.time = time;
        self
    }

    /// Permanently deletes the events that both kept snapshots cover. Their disk space is freed
    /// once no other journal needs their log files.
    ///
    /// An actor whose snapshot or events have a field that this release does not know saves no
    /// further snapshots, because they would replace the only copy of that field.
    pub fn delete_events(mut self) -> Self {
        self.deletes_events = true;
        self
    }

    /// Ignores the snapshots whose [format](Stored::format) has a lower version, and replays their
    /// events instead. Use it with a new version when you change how events are applied.
    ///
    /// An actor whose earlier events were [deleted](Self::delete_events) then fails to recover,
    /// and its data is unchanged.
    pub fn discard_before_version(mut self, version: u32) -> Self {
        self.version_min = version;
        self
    }

    /// Returns whether this policy [deletes events](Self::delete_events).
    #[must_use]
    pub fn deletes_events(&self) -> bool {
        self.deletes_events
    }

    /// Decodes a snapshot unless this policy ignores it, and returns whether it has all fields of
    /// the state. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn decode(&self, name: &str, version: u32, payload: &[u8]) -> Option<(S, bool)> {
        let codec = self
            .codec
            .as_ref()
            .filter(|_| version >= self.version_min)?;
        let (state, _) = (codec.decode)(name, version, payload).ok()?;
        let is_complete = (codec.missing_field)(&state, version, payload).is_none();
        Some((state, is_complete))
    }
}

impl<S: Stored + Clone + Send + 'static> Snapshots<S> {
    /// Creates a policy that saves a snapshot after this many events. Each snapshot clones the
    /// state, so a large state should be cheap to clone.
    pub fn every(events: u64) -> Self {
        let encode = |state: &S| -> Encode {
            let state = state.clone();
            Box::new(move || {
                let (name, version) = state.format();
                let mut payload = Vec::new();
                state.encode(&mut payload)?;
                Ok(Encoded {
                    name,
                    version,
                    payload,
                })
            })
        };
        let codec = Codec {
            decode: S::decode_keeping,
            missing_field: S::field_missing_in,
            encode,
        };
        Self {
            codec: Some(Arc::new(codec)),
            events: events.max(1),
            ..Self::never()
        }
    }
}

impl<S: Default> Snapshots<S> {
    /// Returns the state and the sequence number of the newest usable snapshot, or the initial
    /// state. The last part is a field of the state that the snapshot lacks.
    pub(super) async fn load(
        &self,
        journal: &Journal,
    ) -> Result<(Recovered<S>, Option<String>), ReadError> {
        // Each snapshot that is unusable lowers this bound, so the next read finds an older one.
        let mut up_to = Some(u64::MAX);
        // A policy that saves no snapshots has no codec, and ignores the existing ones.
        while let Some(codec) = &self.codec
            && let Some(at_most) = up_to
            && let Some(snapshot) = journal.intact_snapshot(at_most).await?
        {
            let sequence = snapshot.sequence;
            up_to = sequence.checked_sub(1);
            // `discard_before_version` has asked for this, so there is no warning.
            if snapshot.version < self.version_min {
                continue;
            }

            match (codec.decode)(&snapshot.name, snapshot.version, &snapshot.payload) {
                Ok((state, unknown)) => {
                    let missing =
                        (codec.missing_field)(&state, snapshot.version, &snapshot.payload);
                    let recovered = Recovered {
                        state,
                        last: sequence,
                        replayed: 0,
                        replayed_bytes: 0,
                        bytes: snapshot.payload.len(),
                        unknown,
                    };
                    return Ok((recovered, missing));
                }
                // A fallback loses nothing: the replay fails if the events that it needs are deleted.
                Err(error) => tracing::warn!(
                    journal = %Abbreviated(journal.name()), sequence, %error,
                    "failed to read a snapshot; recovering from an older one or from the events"
                ),
            }
        }

        Ok((Recovered::default(), None))
    }
}

/// Tracks the events, bytes and time since an actor's last snapshot.
pub(super) struct SinceSnapshot {
    events: u64,
    bytes: u64,
    begun: Instant,
    /// Whether a snapshot is being saved. The flag is allocated for the first snapshot.
    is_saving: Option<Arc<SaveStatus>>,
}

#[derive(Default)]
struct SaveStatus {
    is_set: AtomicBool,
    cleared: Notify,
    /// The size of the last snapshot that was saved, or 0.
    saved_bytes: AtomicUsize,
}

impl SinceSnapshot {
    /// Creates the counters for an actor that has replayed `events` events with `bytes` in total.
    pub(super) fn new(events: u64, bytes: usize) -> Self {
        Self {
            events,
            bytes: bytes as u64,
            begun: Instant::now(),
            is_saving: None,
        }
    }

    /// Returns the size of the last snapshot and the later events, if this actor has saved one.
    pub(super) fn stored_bytes(&self) -> Option<usize> {
        let saved = self.is_saving.as_ref()?.saved_bytes.load(Ordering::Relaxed);
        (saved > 0).then(|| saved.saturating_add(self.bytes as usize))
    }

    /// Waits until no snapshot is being saved, and then counts from zero.
    pub(super) async fn restart(&mut self) {
        while let Some(flag) = &self.is_saving
            && flag.is_set.load(Ordering::Acquire)
        {
            flag.cleared.notified().await;
        }
        self.is_saving = None;
        self.events = 0;
        self.bytes = 0;
        self.begun = Instant::now();
    }

    /// Counts events that were just applied to `state`. If a snapshot is due, returns a function
    /// that starts saving it. Call that function once the events are durable.
    ///
    /// `sequence` is that of the last event in `state`.
    pub(super) fn count_events<S>(
        &mut self,
        snapshots: &Snapshots<S>,
        events: usize,
        bytes: usize,
        state: &S,
        sequence: u64,
        journal: &Journal,
    ) -> Option<Box<dyn FnOnce() + Send>> {
        let codec = snapshots.codec.as_ref()?;
        self.events += events as u64;
        self.bytes += bytes as u64;
        // `Duration::MAX` means that there is no time limit, and saves reading the clock.
        let is_due = self.events >= snapshots.events
            || self.bytes >= snapshots.bytes
            || (snapshots.time < Duration::MAX && self.begun.elapsed() >= snapshots.time);
        // Time also passes for an actor that is only read, which has nothing new to save.
        if !is_due || self.events == 0 {
            return None;
        }

        // Only one snapshot is saved at a time. The counters are not reset until the next one
        // starts, so it stays due.
        let is_saving = self.is_saving.get_or_insert_default();
        if is_saving.is_set.swap(true, Ordering::AcqRel) {
            return None;
        }
        self.events = 0;
        self.bytes = 0;
        self.begun = Instant::now();

        // The state is cloned now, because later messages can change it before the events are
        // durable.
        let encode = (codec.encode)(state);
        let saving = Saving {
            journal: journal.store().journal(journal.name().clone()),
            sequence,
            deletes_events: snapshots.deletes_events,
            is_saving: SavingGuard(is_saving.clone()),
        };
        // This succeeds while the actor's handle exists, so the later calls need no I/O.
        saving.journal.try_load();

        Some(Box::new(move || {
            // This ties the handle to the current journal, in case a later incarnation deletes it.
            let _ = saving.journal.last_sequence();
            task::spawn(saving.run(encode));
        }))
    }
}

impl Drop for SinceSnapshot {
    /// A snapshot that is being saved keeps the store open after its actor has stopped.
    fn drop(&mut self) {
        if let Some(is_saving) = self.is_saving.take() {
            closing::wait_for(move || is_saving.is_set.load(Ordering::Acquire));
        }
    }
}

/// A snapshot that is being saved.
struct Saving {
    journal: Journal,
    sequence: u64,
    deletes_events: bool,
    is_saving: SavingGuard,
}

/// A guard that allows the next snapshot when it is dropped.
struct SavingGuard(Arc<SaveStatus>);

impl Drop for SavingGuard {
    fn drop(&mut self) {
        self.0.is_set.store(false, Ordering::Release);
        self.0.cleared.notify_one();
    }
}

impl Saving {
    async fn run(self, encode: Encode) {
        let journal = &self.journal;
        let sequence = self.sequence;
        if let Err(error) = self.save(encode).await {
            tracing::warn!(journal = %Abbreviated(journal.name()), sequence, %error, "failed to save a snapshot; no events are lost, but recovery takes longer");
        }
        drop(self.journal);
        drop(self.is_saving);
    }

    async fn save(&self, encode: Encode) -> Result<(), CodecError> {
        let encoded = crate::store::blocking(self.journal.store(), encode).await?;
        let snapshot = NewEvent::new(encoded.name, encoded.version, &encoded.payload);
        self.journal.save_snapshot(self.sequence, snapshot).await?;
        let saved_bytes = &self.is_saving.0.saved_bytes;
        saved_bytes.store(encoded.payload.len(), Ordering::Relaxed);
        if self.deletes_events {
            let older = self.journal.older_snapshot().unwrap_or_default();
            if older > 0 {
                self.journal.delete_to(older).await?;
            }
        }
        Ok(())
    }
}

impl<S> Clone for Snapshots<S> {
    fn clone(&self) -> Self {
        Self {
            codec: self.codec.clone(),
            ..*self
        }
    }
}

impl<S> fmt::Debug for Snapshots<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Snapshots")
            .field("events", &self.events)
            .field("bytes", &self.bytes)
            .field("time", &self.time)
            .field("deletes_events", &self.deletes_events)
            .field("version_min", &self.version_min)
            .finish()
    }
}
