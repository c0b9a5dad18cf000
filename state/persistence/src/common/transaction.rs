//! The transactions that a store submits to its engine, and their outcomes.

use std::sync::{Arc, Mutex, OnceLock};

use super::binding::Binding;
use super::error::AppendError;
use super::index_step::Step;
use super::recent::Recent;
use super::record::{HEAD_MAX, Kind};
use crate::storage::{StorageError, StorageErrorKind};

/// The maximum size of a transaction, in bytes.
pub(crate) const TRANSACTION_MAX: usize = 16 << 20;

/// Writes that become durable atomically.
#[derive(Debug)]
pub(crate) enum Transaction {
    One(Write),
    Several(Vec<Write>),
    /// Written only if all earlier transactions of its series were written.
    #[cfg_attr(
        not(any(test, feature = "actors")),
        expect(dead_code, reason = "only actors write series")
    )]
    InSeries(Vec<Write>, Series),
    /// Written to a new segment.
    InNewSegment(Write),
    /// Changes only the index files.
    Index(Box<Step>),
}

impl Transaction {
    /// Finishes the current segment. The next one gets an entry without effect, because followers
    /// and replicas move on only when there is something to read.
    pub(crate) fn new_segment() -> Self {
        Self::InNewSegment(Write::of_log(Kind::Retired, 0))
    }

    pub(crate) fn writes(&self) -> &[Write] {
        match self {
            Self::One(write) | Self::InNewSegment(write) => std::slice::from_ref(write),
            Self::Several(writes) | Self::InSeries(writes, _) => writes,
            Self::Index(_) => &[],
        }
    }

    /// Fails if an earlier transaction of its series was not written, or if it is too large.
    pub(crate) fn check(&self) -> Result<(), AppendError> {
        if let Self::InSeries(_, series) = self
            && let Some(error) = series.0.get()
        {
            return Err(error.clone());
        }
        let bytes = self.size();
        let bytes_max = TRANSACTION_MAX;
        if bytes > bytes_max {
            Err(AppendError::TooLarge { bytes, bytes_max })
        } else {
            Ok(())
        }
    }

    /// Fails the transaction with `error`, and with it the rest of its series.
    pub(crate) fn refuse(&self, error: &AppendError) -> Outcome {
        if let Self::InSeries(_, series) = self {
            series.0.get_or_init(|| error.clone());
        }
        Err(error.clone())
    }

    /// Returns its approximate size on disk, in bytes.
    pub(crate) fn size(&self) -> usize {
        self.writes().iter().map(Write::size).sum()
    }
}

/// A sequence of pipelined transactions, each of which depends on the previous one. Once one is
/// refused, all later ones are refused with the same error.
#[derive(Clone, Debug, Default)]
pub(crate) struct Series(Arc<OnceLock<AppendError>>);

impl Series {
    /// Creates a series that has already failed with `error`.
    #[cfg(feature = "actors")]
    pub(crate) fn ended(error: AppendError) -> Self {
        Self(Arc::new(error.into()))
    }
}

/// What a write refers to.
#[derive(Debug)]
pub(crate) enum Target {
    /// The journal that has this name when the write takes effect.
    Named(Arc<Binding>),
    /// The journal with this number, which has the same data in a segment that is being retired.
    Copy { journal: u64, segment: u32 },
    /// The log itself.
    Log,
}

/// What one transaction writes to one journal.
#[derive(Debug)]
pub(crate) struct Write {
    pub(crate) target: Target,
    pub(crate) kind: Kind,
    /// The expected last sequence number of the journal, or `None` for an unconditional write.
    pub(crate) expected: Option<u64>,
    /// For a snapshot or a deletion, the last sequence number that it covers. For a compaction
    /// copy, the original sequence number. Other writes derive theirs from the journal.
    pub(crate) sequence: u64,
    pub(crate) count: u32,
    pub(crate) records: Vec<u8>,
}

impl Write {
    /// Returns the number of bytes that count toward [`TRANSACTION_MAX`].
    pub(crate) fn size(&self) -> usize {
        self.records.len() + HEAD_MAX
    }

    /// Creates a write that applies to the log itself instead of a journal.
    pub(crate) fn of_log(kind: Kind, sequence: u64) -> Self {
        Self {
            target: Target::Log,
            kind,
            expected: None,
            sequence,
            count: 0,
            records: Vec::new(),
        }
    }
}

/// A transaction that is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Committed {
    /// The log position of its first entry.
    pub(crate) position: u64,
    /// The last sequence number of the journal that it wrote to last.
    pub(crate) sequence: u64,
}

impl Committed {
    /// The result of a transaction without writes.
    pub(crate) const NOTHING: Self = Self {
        position: 0,
        sequence: 0,
    };
}

pub(crate) type Outcome = Result<Committed, AppendError>;

/// Events that are kept in memory once their frame is durable, with their last sequence number.
pub(crate) type Kept<'t> = (&'t Mutex<Recent>, &'t Write, u64);

/// Checks the condition of a write, and records in `binding` which journal its handle has seen.
///
/// `found` is the number and the last sequence number of the journal that has the binding's name,
/// or `None` if there is no such journal. A journal that is deleted and created again keeps its
/// name, but gets a higher number.
pub(crate) fn check_expected(
    found: Option<(u64, u64)>,
    binding: &Binding,
    write: &Write,
) -> Result<(), AppendError> {
    // A snapshot or a deletion refers to existing events, and does not advance the journal.
    let covers_events = matches!(write.kind, Kind::Snapshot | Kind::Deleted);
    // Without a condition, this is the sequence number that a snapshot or a deletion covers.
    let expected = write.expected.unwrap_or(write.sequence);

    let mut tail = found.map_or(0, |(_, tail)| tail);
    if let Some((number, _)) = found {
        // If the handle last saw an earlier journal of this name, its sequence number refers to
        // that deleted journal. It must conflict even if the successor has reached the same number.
        // An expectation of 0 refers to no journal in particular.
        if expected > 0 && binding.seen().is_some_and(|seen| seen < number) {
            tail = 0;
        }

        // Recording the successor ends those conflicts. A snapshot or a deletion does not record
        // it, because a caller that ignores a rejected snapshot must still get the conflict of its
        // append.
        if !covers_events {
            binding.see(number);
        }
    }

    let is_as_expected = if covers_events {
        // A snapshot or a deletion cannot cover events that were never written.
        write.sequence <= tail
    } else {
        write.expected.is_none_or(|expected| expected == tail)
    };

    if is_as_expected {
        Ok(())
    } else {
        Err(AppendError::Conflict {
            journal: binding.name.clone(),
            expected,
            found: tail,
        })
    }
}

/// Writes a transaction and waits for its outcome.
pub(crate) trait Submit: Send {
    fn submit(&mut self, transaction: Transaction) -> impl Future<Output = Outcome> + Send;
}

impl<F: FnMut(Transaction) -> Outcome + Send> Submit for F {
    async fn submit(&mut self, transaction: Transaction) -> Outcome {
        self(transaction)
    }
}

/// The reason why a log has stopped writing.
#[derive(Clone, Debug)]
pub(crate) enum Ended {
    Closed,
    Fenced(StorageError),
    Failed(StorageError),
}

impl Ended {
    pub(crate) fn new(error: StorageError) -> Self {
        crate::log_limited!(error, %error, "the store has stopped writing; open it again");
        match error.kind {
            StorageErrorKind::Fenced => Self::Fenced(error),
            _ => Self::Failed(error),
        }
    }

    /// Returns the error for appends that arrive after the log has stopped.
    pub(crate) fn refusal(&self) -> AppendError {
        match self {
            Self::Closed => AppendError::Closed,
            Self::Fenced(error) => AppendError::Fenced(error.clone()),
            Self::Failed(error) => AppendError::Failed(error.clone()),
        }
    }
}

pub(crate) fn now_ms() -> u64 {
    treewarden_base::clock::wall_clock().as_millis() as u64
}
