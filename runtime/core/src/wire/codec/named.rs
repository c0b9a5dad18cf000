//! The self-describing encoding: MessagePack, with the names of fields and variants.
//!
//! Types use their human-readable form. Serde buffers the content of tagged enums and flattened
//! structs, and always reads that form from the buffer, so a compact `IpAddr` or UUID would not
//! decode there.

use std::{cell::Cell, fmt::Display, io::Write};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_base::local::LocalExt;

use super::{Error, Guard, Purpose, places::Proof, trial};
use crate::{
    message::{error::AskError, scope},
    wire::Site,
};

thread_local! {
    /// Whether this thread is inside [`to_writer`] or [`from_bytes`].
    static IS_IN_USE: Cell<bool> = const { Cell::new(false) };
}

/// Encodes a message into `output`, and records whether it [needs a trial](trial::is_needed).
#[inline]
pub fn to_writer<T: Serialize + ?Sized>(value: &T, output: impl Write) -> Result<(), Error> {
    encode(value, output, Purpose::Message).inspect_err(|_| trial::skip())
}

/// Encodes `value` into a new buffer.
pub fn to_vec<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    encode(value, &mut bytes, Purpose::Other)?;
    Ok(bytes)
}

/// Encodes `value` into a new buffer, unless it fails its [`trial`].
pub(crate) fn to_tried_vec<T: Serialize + DeserializeOwned + 'static>(
    value: &T,
) -> Result<Vec<u8>, Error> {
    trial::begin();
    let mut bytes = Vec::new();
    to_writer(value, &mut bytes)?;

    if trial::is_needed() {
        let decode = |bytes: &[u8]| -> Result<trial::Reencode, String> {
            let value: T = from_bytes(bytes).map_err(|error| error.to_string())?;
            Ok(Box::new(move || to_vec(&value).is_ok()))
        };
        trial::run(&bytes, Site::current(), decode).map_err(failed)?;
    }
    Ok(bytes)
}

#[inline]
fn encode<T: Serialize + ?Sized>(
    value: &T,
    output: impl Write,
    purpose: Purpose,
) -> Result<(), Error> {
    let _in_use = InUse::begin();
    let guard = Guard { purpose, ..guard() };
    if purpose == Purpose::Message {
        guard.proof.set(Proof::OfType);
    }
    let mut serializer = rmp_serde::Serializer::new(output)
        .with_struct_map()
        .with_human_readable();
    let value = guard.root().limit(value);
    value.serialize(&mut serializer).map_err(failed)?;
    trial::note_names(guard.shape.get());
    Ok(())
}

/// Decodes a value from the start of `bytes`.
#[inline]
pub fn from_bytes<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    let _in_use = InUse::begin();
    let guard = guard();
    let mut deserializer = rmp_serde::Deserializer::from_read_ref(bytes).with_human_readable();

    // A missing field is noticed after the message's reply has been decoded. The asker must then
    // learn that the request was not handled.
    let decode = || T::deserialize(guard.root().limit(&mut deserializer));
    scope::discarding(AskError::Incompatible, decode).map_err(failed)
}

/// Returns whether this thread is encoding or decoding a value with this module.
pub(in crate::wire) fn is_in_use() -> bool {
    IS_IN_USE.load()
}

/// Returns `false` if a format with the error type `E` cannot be MessagePack. Checking this constant
/// first keeps the compiler from generating MessagePack code for each reply of a postcard message.
pub(in crate::wire) const fn is_possible<E>() -> bool {
    size_of::<E>() == size_of::<rmp_serde::encode::Error>()
        || size_of::<E>() == size_of::<rmp_serde::decode::Error>()
}

#[inline]
fn guard() -> Guard {
    Guard {
        is_named: true,
        ..Guard::default()
    }
}

#[cold]
fn failed(error: impl Display) -> Error {
    Error::Named(error.to_string().into())
}

/// Sets [`IS_IN_USE`] until it is dropped.
struct InUse {
    before: bool,
}

impl InUse {
    #[inline]
    fn begin() -> Self {
        Self {
            before: IS_IN_USE.swap(true),
        }
    }
}

impl Drop for InUse {
    #[inline]
    fn drop(&mut self) {
        IS_IN_USE.store(self.before);
    }
}
