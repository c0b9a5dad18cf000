//! The messages between nodes, other than the [`Request`](super::Request) to an entity.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::AppendError;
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

const UNKNOWN_SERVICE: &str = "the owner's version does not have";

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
    /// The owner runs a release without the service.
    UnknownService,
    /// The store was closed during the call, usually because the range has moved.
    StoreClosed,
    /// The call or its reply was lost with a link or a node.
    Interrupted,
    Other,
}

impl RangeError {
    /// Reads the error in a reply. It travels as text, so these two texts are part of the protocol.
    pub(crate) fn new(range: Range, cause: String) -> Self {
        let kind = match &cause {
            it if it.contains(UNKNOWN_SERVICE) => RangeErrorKind::UnknownService,
            it if it.contains(&AppendError::Closed.to_string()) => RangeErrorKind::StoreClosed,
            _ => RangeErrorKind::Other,
        };
        Self { range, cause, kind }
    }

    /// Describes a call without a reply.
    pub(crate) fn unanswered(range: Range, error: AskError) -> Self {
        let kind = match error {
            AskError::Disconnected | AskError::NoReply | AskError::CrashedBeforeHandling => {
                RangeErrorKind::Interrupted
            }
            _ => RangeErrorKind::Other,
        };
        let cause = error.to_string();
        Self { range, cause, kind }
    }

    /// Returns the reply to a call of a service that this release does not have.
    pub(crate) fn unknown_service(service: &str) -> String {
        format!("{UNKNOWN_SERVICE} {service:?}")
    }
}

impl RangeErrorKind {
    pub(crate) fn matches(self, error: &Failure) -> bool {
        error
            .downcast_ref()
            .is_some_and(|it: &RangeError| it.kind == self)
    }
}

/// Requests the receiver's time since 1970.
#[derive(Serialize, Deserialize)]
pub(crate) struct ReadClock(pub(crate) Reply<Duration>);

impl RemoteMessage for ReadClock {
    const NAME: &'static str = "treewarden/app/clock";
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
