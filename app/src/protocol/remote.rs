//! The messages between nodes, other than the [`Request`](super::Request) to an entity.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::storage::StorageError;
use treewarden_persistence::{AppendError, OpenError, ReadError, SnapshotError};
use treewarden_runtime::{AskError, Failure, Reply};

use crate::base::Range;

#[cfg(feature = "cluster")]
pub(crate) use treewarden_cluster::remote::RemoteMessage;

#[cfg(not(feature = "cluster"))]
pub(crate) trait RemoteMessage {
    const NAME: &'static str;
    const VERSION: u32;
}

/// A call of a [service](super::service) on the owner of a range.
#[derive(Serialize, Deserialize)]
pub(crate) struct RangeCall {
    pub(crate) service: String,
    pub(crate) request: Bytes,
    pub(crate) reply: Reply<Result<Bytes, String>>,
}

impl RemoteMessage for RangeCall {
    const NAME: &'static str = "treewarden/app/range-call";
    const VERSION: u32 = 1;
}

/// The codes with which the error in a reply starts. An unknown code counts as [`OTHER`].
const OTHER: &str = "#0 ";
const UNKNOWN_SERVICE: &str = "#1 ";
const STORE_CLOSED: &str = "#2 ";
const UNAVAILABLE: &str = "#3 ";
/// The texts that follow two of these codes. Only the code decides the kind of an error.
const UNKNOWN_SERVICE_TEXT: &str = "the owner's version does not have";
const STORE_CLOSED_TEXT: &str = "the store is closed; nothing was written";

/// The failure of a [`RangeCall`].
#[derive(Debug, thiserror::Error)]
#[error("range {range}: {cause}")]
pub(crate) struct RangeError {
    range: Range,
    cause: String,
    kind: RangeErrorKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RangeErrorKind {
    /// The owner runs a version of the program without the service, such as that of a read model.
    UnknownService,
    /// The store was closed during the call, usually because the range has moved.
    StoreClosed,
    /// The call or its reply was lost with a link or a node.
    Interrupted,
    /// The range has had no owner in time, or the database of its store is unavailable.
    Unavailable,
    Other,
}

impl RangeError {
    /// Reads the error in a reply.
    pub(crate) fn new(range: Range, reply: String) -> Self {
        let coded = reply.split_at_checked(OTHER.len());
        let (kind, cause) = match coded.filter(|(code, _)| code.starts_with('#')) {
            Some((UNKNOWN_SERVICE, cause)) => (RangeErrorKind::UnknownService, cause),
            Some((STORE_CLOSED, cause)) => (RangeErrorKind::StoreClosed, cause),
            Some((UNAVAILABLE, cause)) => (RangeErrorKind::Unavailable, cause),
            Some((_, cause)) => (RangeErrorKind::Other, cause),
            None => (RangeErrorKind::Other, &*reply),
        };
        let cause = cause.to_owned();
        Self { range, cause, kind }
    }

    /// Describes a reply that does not decode.
    pub(crate) fn undecodable(range: Range, error: CodecError) -> Self {
        Self {
            range,
            cause: error.to_string(),
            kind: RangeErrorKind::Other,
        }
    }

    /// Describes a call without a reply.
    pub(crate) fn unanswered(range: Range, error: AskError) -> Self {
        let kind = match error {
            AskError::Disconnected | AskError::NoReply | AskError::CrashedBeforeHandling => {
                RangeErrorKind::Interrupted
            }
            AskError::Dead | AskError::Refused => RangeErrorKind::Unavailable,
            _ => RangeErrorKind::Other,
        };
        let cause = error.to_string();
        Self { range, cause, kind }
    }

    /// Returns the reply to a call of a service that this program does not have.
    pub(crate) fn unknown_service(service: &str) -> String {
        format!("{UNKNOWN_SERVICE}{UNKNOWN_SERVICE_TEXT} {service:?}")
    }

    /// Returns the reply to a call that has failed.
    pub(crate) fn failed(error: &Failure, is_store_closed: bool) -> String {
        let is_closed = |cause: &(dyn Error + 'static)| {
            matches!(cause.downcast_ref(), Some(AppendError::Closed))
        };
        if error.chain().any(is_closed) {
            format!("{STORE_CLOSED}{STORE_CLOSED_TEXT}")
        } else if is_store_closed {
            format!("{STORE_CLOSED}{STORE_CLOSED_TEXT} ({error:#})")
        } else if is_outage(error) {
            format!("{UNAVAILABLE}{error:#}")
        } else {
            format!("{OTHER}{error:#}")
        }
    }
}

/// Returns whether the cause of a failure is an unavailable database.
pub(crate) fn is_outage(error: &Failure) -> bool {
    error.chain().any(|cause| {
        let snapshot = cause.downcast_ref::<SnapshotError>();
        let read = snapshot.map(|snapshot| &snapshot.error);
        match (cause.downcast_ref(), read.or(cause.downcast_ref())) {
            (Some(OpenError::Storage(error)), _) | (_, Some(ReadError::Storage(error))) => {
                error.is_outage()
            }
            _ => cause.downcast_ref().is_some_and(StorageError::is_outage),
        }
    })
}

impl RangeErrorKind {
    pub(crate) fn matches(self, error: &Failure) -> bool {
        error
            .downcast_ref()
            .is_some_and(|error: &RangeError| error.kind == self)
    }
}

/// Requests the receiver's time since 1970.
#[derive(Serialize, Deserialize)]
pub(crate) struct ReadClock(pub(crate) Reply<Duration>);

impl RemoteMessage for ReadClock {
    const NAME: &'static str = "treewarden/app/clock";
    const VERSION: u32 = 1;
}

/// Asks whether the receiver has a session, and passes a check of the database now.
#[derive(Serialize, Deserialize)]
pub(crate) struct CheckDatabase(pub(crate) Reply<bool>);

impl RemoteMessage for CheckDatabase {
    const NAME: &'static str = "treewarden/app/check-database";
    const VERSION: u32 = 1;
}

/// Requests the receiver's report, as JSON.
#[derive(Serialize, Deserialize)]
pub(crate) struct ReadReport(pub(crate) Reply<String>);

impl RemoteMessage for ReadReport {
    const NAME: &'static str = "treewarden/app/report";
    const VERSION: u32 = 1;
}

/// A [`Suspect`](super::Suspect) as CBOR, which has aborted or may kill the owner of this range.
#[derive(Serialize, Deserialize)]
pub(crate) struct Notice(pub(crate) Range, pub(crate) Bytes, pub(crate) Reply<()>);

impl RemoteMessage for Notice {
    const NAME: &'static str = "treewarden/app/abort-notice";
    const VERSION: u32 = 1;
}
