//! The errors of encoding and decoding. Postcard displays its errors only as names, such as `Pop`,
//! so they are converted to errors that state their cause.

use std::{convert::Infallible, fmt};

use postcard::{DecodeError, DeserializerError, SerializerError, UnexpectedEnd};

use super::{DEPTH_MAX, STACK_BYTES_MAX};

/// Why a value was not encoded or decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Error {
    /// The value has more than [`DEPTH_MAX`] levels, or its levels need too much stack.
    TooDeep,
    /// The output has no capacity for the value.
    OutputFull,
    /// The input ends within the value.
    CutOff,
    /// This many bytes of the input follow the value.
    Remainder(usize),
    /// The input contains an invalid item of this kind.
    Invalid(&'static str),
    /// The input has the number of a variant that the enum cannot decode.
    UnknownVariant,
    /// The type's `Serialize` or `Deserialize` failed. Postcard discards its message.
    Rejected,
    /// The type can be decoded only from a self-describing format.
    NeedsNames,
    /// A collection does not know its length, which postcard writes first.
    UnknownLength,
    /// `skip_serializing_if` has omitted this field, which postcard could not decode.
    SkippedField(&'static str),
    /// A trial, MessagePack, or the type's `Serialize` or `Deserialize`, failed with this message.
    Named(Box<str>),
}

/// The remedy for a type that postcard does not support.
const USE_THE_DERIVE: &str = "in a message, use `#[derive(treewarden::RemoteMessage)]`, whose encoding supports it; in a key or \
     a replicated state, use another type";

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooDeep => write!(
                f,
                "the value is nested too deeply: the limit is {DEPTH_MAX} levels and {} MiB of stack",
                STACK_BYTES_MAX >> 20
            ),
            Self::OutputFull => f.write_str("the encoded value exceeds its size limit"),
            Self::CutOff => f.write_str("the data ends before the value is complete"),
            Self::Remainder(bytes) => write!(f, "{bytes} bytes remain after the value"),
            Self::Invalid(item) => write!(f, "the data contains an invalid {item}"),
            Self::UnknownVariant => f.write_str(
                "the data has a variant that the enum lacks; if the enum uses `#[serde(skip)]`, \
                 declare skipped variants last",
            ),
            Self::Rejected => {
                f.write_str("the type's `Serialize` or `Deserialize` rejected the value")
            }
            Self::NeedsNames => write!(
                f,
                "postcard cannot decode a type that needs a self-describing format, such as a JSON \
                 value or a tagged or untagged enum; {USE_THE_DERIVE}"
            ),
            Self::UnknownLength => write!(
                f,
                "postcard cannot encode a collection of unknown length, such as a struct with \
                 `flatten`; {USE_THE_DERIVE}"
            ),
            Self::SkippedField(field) => write!(
                f,
                "postcard cannot omit the field `{field}` for `skip_serializing_if`; {USE_THE_DERIVE}"
            ),
            Self::Named(cause) => f.write_str(cause),
        }
    }
}

impl std::error::Error for Error {}

impl<Push, Finalize> From<SerializerError<Push, Finalize>> for Error {
    fn from(error: SerializerError<Push, Finalize>) -> Self {
        match error {
            SerializerError::PushError(_) | SerializerError::FinalizeError(_) => Self::OutputFull,
            SerializerError::SeqLengthUnknown => Self::UnknownLength,
            _ => Self::Rejected,
        }
    }
}

impl From<DeserializerError<UnexpectedEnd, Infallible>> for Error {
    fn from(error: DeserializerError<UnexpectedEnd, Infallible>) -> Self {
        match error {
            DeserializerError::Decode(DecodeError::Pop(_)) => Self::CutOff,
            DeserializerError::Decode(DecodeError::BadVarint) => Self::Invalid("integer"),
            DeserializerError::Decode(DecodeError::BadBool) => Self::Invalid("`bool`"),
            DeserializerError::Decode(DecodeError::BadOption) => Self::Invalid("`Option`"),
            DeserializerError::Decode(DecodeError::BadUtf8) => Self::Invalid("UTF-8 string"),
            DeserializerError::Decode(DecodeError::BadChar) => Self::Invalid("`char`"),
            DeserializerError::UnsupportedDeserAny
            | DeserializerError::UnsupportedDeserIdent
            | DeserializerError::UnsupportedDeserIgnoredAny => Self::NeedsNames,
            _ => Self::Rejected,
        }
    }
}

/// Returns the message for an error of postcard.
#[cold]
pub fn describe(error: impl Into<Error>) -> String {
    error.into().to_string()
}
