//! [`Stored`]: a versioned encoding for values that later releases must be able to read.

use std::error::Error;
use std::fmt;

use crate::abbreviated::Abbreviated;

/// A value that is stored in a named, versioned format.
///
/// You choose the names and versions, and the store writes them beside the bytes. Type names and
/// the order of variants can therefore change, and old versions can be converted when they are
/// read. For a serde type, derive the trait as `treewarden::Stored` (features `macros` and
/// `serde`).
///
/// An implementation by hand can use any format. For a recursive type, it should limit the nesting
/// depth, because decoding a very deep value can overflow the stack.
///
/// ```
/// use treewarden_persistence::actor::{CodecError, Stored};
///
/// #[derive(Debug, PartialEq)]
/// enum Account {
///     Opened,
///     Paid { cents: u64 },
/// }
///
/// impl Stored for Account {
///     fn format(&self) -> (&'static str, u32) {
///         match self {
///             Self::Opened => ("opened", 1),
///             Self::Paid { .. } => ("paid", 2),
///         }
///     }
///
///     fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
///         if let Self::Paid { cents } = self {
///             into.extend_from_slice(&cents.to_le_bytes());
///         }
///         Ok(())
///     }
///
///     fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError> {
///         Ok(match (name, version) {
///             ("opened", 1) => Self::Opened,
///             // Version 1 stored whole euros.
///             ("paid", 1) => Self::Paid { cents: 100 * u64::from(u32::from_le_bytes(bytes.try_into()?)) },
///             ("paid", 2) => Self::Paid { cents: u64::from_le_bytes(bytes.try_into()?) },
///             _ => return Err("unknown".into()),
///         })
///     }
/// }
///
/// assert_eq!(Account::decode("paid", 1, &[3, 0, 0, 0]).unwrap(), Account::Paid { cents: 300 });
/// ```
pub trait Stored: Sized {
    /// Returns the name and version of the format that [`encode`](Self::encode) writes for this
    /// value.
    fn format(&self) -> (&'static str, u32);

    /// Appends the encoded value to `into`.
    ///
    /// # Errors
    ///
    /// Fails if the value has no encoding. Nothing else of the same transaction is written then.
    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Decodes a value. It must accept every name and version that was ever written.
    ///
    /// # Errors
    ///
    /// Fails if the bytes cannot be decoded. An actor with such an event does not start.
    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError>;

    /// Decodes a value, and also returns the stored fields that it has ignored. Not part of the
    /// public API.
    #[doc(hidden)]
    fn decode_keeping(
        name: &str,
        version: u32,
        bytes: &[u8],
    ) -> Result<(Self, Option<UnknownFields>), CodecError> {
        Ok((Self::decode(name, version, bytes)?, None))
    }

    /// Whether the type declares fields that exist only in memory. Not part of the public API.
    #[doc(hidden)]
    const HAS_SKIPPED_FIELDS: bool = false;

    /// Encodes the value, and returns it as a recovery would. Not part of the public API.
    #[doc(hidden)]
    fn encode_and_decode(&self, into: &mut Vec<u8>) -> Result<Self, CodecError> {
        let (name, version) = self.format();
        let start = into.len();
        self.encode(into)?;
        Self::decode(name, version, &into[start..])
    }

    /// Returns a field that the bytes from which this value was decoded did not have. Not part of
    /// the public API.
    #[doc(hidden)]
    fn field_missing_in(&self, _version: u32, _bytes: &[u8]) -> Option<String> {
        None
    }
}

/// The fields of a stored value that its type does not know. Not part of the public API.
#[doc(hidden)]
pub struct UnknownFields {
    add: Box<AddFields>,
    /// The path of a field whose stored value is not `None`.
    with_value: Option<String>,
}

type AddFields = dyn Fn(&[u8]) -> Result<(Vec<u8>, UnknownFields), CodecError> + Send + Sync;

impl UnknownFields {
    #[cfg(feature = "serde")]
    pub(super) fn new(
        with_value: Option<String>,
        add: impl Fn(&[u8]) -> Result<(Vec<u8>, Self), CodecError> + Send + Sync + 'static,
    ) -> Self {
        let add = Box::new(add);
        Self { add, with_value }
    }

    /// Checks a value that is used once and then deleted, such as a stored command.
    ///
    /// # Errors
    ///
    /// Fails unless all these fields are `None`.
    pub fn check_empty(&self) -> Result<(), CodecError> {
        let Some(field) = &self.with_value else {
            return Ok(());
        };
        Err(format!(
            "it has the field `{}`, which this release does not know; deploy a release that has \
             the field, or keep the field with #[serde(default, skip_serializing)]",
            Abbreviated(field)
        )
        .into())
    }

    /// Returns the encoding of the next value with these fields, and the fields for the write after
    /// that one.
    ///
    /// # Errors
    ///
    /// Fails if that value has no place for one of the fields.
    pub fn add_to(&self, encoded: &[u8]) -> Result<(Vec<u8>, Self), CodecError> {
        (self.add)(encoded)
    }
}

impl fmt::Debug for UnknownFields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UnknownFields").finish_non_exhaustive()
    }
}

/// An error from encoding or decoding. Any standard error or string converts into it.
pub type CodecError = Box<dyn Error + Send + Sync>;

/// The empty value, for actors that have no state or no events.
impl Stored for () {
    fn format(&self) -> (&'static str, u32) {
        ("unit", 1)
    }

    fn encode(&self, _: &mut Vec<u8>) -> Result<(), CodecError> {
        Ok(())
    }

    fn decode(_: &str, _: u32, _: &[u8]) -> Result<Self, CodecError> {
        Ok(())
    }
}
