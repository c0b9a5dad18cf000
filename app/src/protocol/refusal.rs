//! [`Refusal`] and all its codes.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use treewarden_persistence::actor::CodecError;
use treewarden_runtime::AskError;

use super::{Attempted, Cause, Held};
use crate::base::CallError;

/// The reply of a command whose effects are durable, as CBOR, or the reason why it has none.
pub(crate) type Response = Result<Bytes, Refusal>;

/// The reason why a command has had no effect.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Refusal {
    /// An unknown code counts as [`REJECTED`].
    code: u16,
    pub(crate) cause: String,
}

/// The protocol marks an interruption with this cause. No handler's own failure has it.
const INTERRUPTED: &str = "a stop has interrupted the handler";
const REJECTED: u16 = 0;
const UNKNOWN_COMMAND: u16 = 1;
const KEY_REUSED: u16 = 2;
const OVERLOAD: u16 = 3;
const FAILED: u16 = 4;
const CANCELLED: u16 = 5;
const UNREADABLE: u16 = 6;
const LATE: u16 = 7;
/// The codes of refusals that only a message or a timer gets.
const PAUSED: u16 = 100;
const WAITING: u16 = 101;
const QUARANTINED: u16 = 102;
const LOOPING: u16 = 103;
const DECLINED: u16 = 104;
/// The distance from the cause is added to this.
const BLOCKED: u16 = 110;
/// The greatest distance of a refusal by a full backlog.
pub(crate) const DISTANCE_MAX: u8 = 6;

impl Refusal {
    fn new(code: u16, cause: String) -> Self {
        Self { code, cause }
    }

    /// The command was handled, but its effects are invalid and were discarded.
    pub(crate) fn rejected(cause: String) -> Self {
        Self::new(REJECTED, cause)
    }

    /// The owner cannot decode the request, probably because it runs another version.
    pub(crate) fn unknown_command(cause: String) -> Self {
        Self::new(UNKNOWN_COMMAND, cause)
    }

    /// The command that awaits a result or a reply does not decode with it.
    pub(crate) fn unfit(error: CodecError) -> Self {
        let cause = format!("the result does not fit the command that awaits it: {error}");
        Self::unknown_command(cause)
    }

    pub(crate) fn is_unknown(&self) -> bool {
        self.code == UNKNOWN_COMMAND
    }

    pub(crate) fn key_reused() -> Self {
        Self::new(KEY_REUSED, String::new())
    }

    /// The owner cannot accept the command now.
    pub(crate) fn overload(cause: String) -> Self {
        Self::new(OVERLOAD, cause)
    }

    /// The handler has returned an error or panicked.
    pub(crate) fn failed(cause: String) -> Self {
        Self::new(FAILED, cause)
    }

    /// A stop has cancelled the handler.
    pub(crate) fn interrupted() -> Self {
        Self::failed(INTERRUPTED.into())
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.code == FAILED && self.cause == INTERRUPTED
    }

    pub(crate) fn cancelled(cause: String) -> Self {
        Self::new(CANCELLED, cause)
    }

    /// The entity's stored data cannot be recovered.
    pub(crate) fn unreadable(cause: String) -> Self {
        Self::new(UNREADABLE, cause)
    }

    /// The deadline of a call has passed on the owner's wall clock.
    pub(crate) fn late() -> Self {
        Self::new(LATE, String::new())
    }

    pub(crate) fn is_late(&self) -> bool {
        self.code == LATE
    }

    pub(crate) fn paused() -> Self {
        Self::new(
            PAUSED,
            "an operator has paused the deliveries to this entity".into(),
        )
    }

    pub(crate) fn held(held: &Held) -> Self {
        let code = if held.is_quarantined {
            QUARANTINED
        } else {
            WAITING
        };
        Self::new(code, held.to_string())
    }

    /// A pipelined message must be sent again, once it is the oldest one.
    pub(crate) fn declined() -> Self {
        Self::new(DECLINED, String::new())
    }

    pub(crate) fn looping(cause: String) -> Self {
        Self::new(LOOPING, cause)
    }

    pub(crate) fn blocked(distance: u8, cause: String) -> Self {
        Self::new(BLOCKED + u16::from(distance), cause)
    }
}

impl From<Refusal> for CallError {
    fn from(Refusal { code, cause }: Refusal) -> Self {
        match code {
            UNKNOWN_COMMAND => Self::UnknownCommand(cause),
            KEY_REUSED => Self::KeyReused,
            OVERLOAD => Self::Busy(cause),
            CANCELLED => Self::Cancelled(cause),
            UNREADABLE => Self::Unreadable(cause),
            LATE => Self::Ask(AskError::Expired),
            FAILED => Self::Ask(AskError::CrashedWhileHandling),
            _ => Self::Rejected(cause),
        }
    }
}

impl From<Refusal> for Attempted {
    fn from(refusal: Refusal) -> Self {
        let cause = match refusal.code {
            PAUSED => return Self::Paused,
            DECLINED => return Self::NotStarted,
            LOOPING => Cause::Looping,
            WAITING => Cause::Waiting,
            QUARANTINED => Cause::Quarantined,
            code if (BLOCKED..=BLOCKED + u16::from(DISTANCE_MAX)).contains(&code) => {
                Cause::Blocked((code - BLOCKED) as u8)
            }
            OVERLOAD => Cause::Transient,
            _ => Cause::Certain,
        };
        Self::Failed(cause, refusal.cause, None)
    }
}
