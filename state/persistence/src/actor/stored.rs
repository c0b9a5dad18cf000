//! [`Stored`]: values that are written today and read years later.

use std::error::Error;

/// A value with a format that has a name and a version.
///
/// Names and versions are chosen by you, and written beside the bytes. So the order of variants and the names of types can change, and old
/// versions are converted while they are read. How the bytes are made is up to you: by hand, or with any format of serde.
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
///             // Once these were whole euros.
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
    /// The name and version of the format in which [`encode`](Self::encode) writes this value.
    fn format(&self) -> (&'static str, u32);

    /// Adds the bytes of this value to `into`.
    ///
    /// # Errors
    ///
    /// If it cannot be written. Nothing of what was to be written together is written then.
    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError>;

    /// Reads a value of any name and version that was ever written.
    ///
    /// # Errors
    ///
    /// If it cannot be read. An actor does not start without one of its events.
    fn decode(name: &str, version: u32, bytes: &[u8]) -> Result<Self, CodecError>;
}

/// Why a value was not written or read: any standard error, or a text.
pub type CodecError = Box<dyn Error + Send + Sync>;

/// A state that is never written: an actor with it has no snapshots.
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
