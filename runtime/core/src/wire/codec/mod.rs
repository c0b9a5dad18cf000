//! Encoding and decoding of user types, with a limit on nesting. This module uses postcard, and
//! [`named`] uses MessagePack.
//!
//! Serde recurses once for each level of a value and postcard sets no limit, so a deeply nested
//! value overflows the stack, which aborts the process. Use these functions instead of postcard's
//! for every type that a user defines. The bytes are the same.
//!
//! Each struct, tuple, sequence, map, `Some` and enum variant with data is one level. Encoding and
//! decoding count alike, so a value is refused where it is written, before it is sent or stored.

mod byte_vec;
mod de;
mod error;
mod first_field;
pub mod named;
mod places;
mod proven;
mod ser;
#[cfg(test)]
mod tests;
pub mod trial;

use std::cell::Cell;

use postcard::ser_flavors::Flavor;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

pub use self::error::{Error, describe};
use self::{places::Proof, proven::Key};
use super::Site;

/// The deepest nesting that is encoded or decoded.
pub const DEPTH_MAX: usize = 512;

/// The most stack that the levels of one value may use: half of a tokio worker's stack. Only very
/// large recursive types reach this before [`DEPTH_MAX`].
const STACK_BYTES_MAX: usize = 1 << 20;

/// The first levels are counted but not checked, which the compiler can optimize away for a
/// non-recursive type.
const UNCHECKED_LEVELS: usize = 8;

/// Encodes `value` into a new buffer.
pub fn to_vec<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, Error> {
    encode(value, Vec::new(), Purpose::Other)
}

/// Checks with a [`trial`] that `value` decodes as it is encoded.
///
/// # Errors
///
/// Returns the cause if the value fails to encode or fails its trial.
pub fn try_out<T: Serialize + DeserializeOwned + 'static>(value: &T) -> Result<(), String> {
    to_tried_vec(value)
        .map(drop)
        .map_err(|error| error.to_string())
}

/// Encodes `value` into a new buffer, unless it fails its [`trial`].
pub(crate) fn to_tried_vec<T: Serialize + DeserializeOwned + 'static>(
    value: &T,
) -> Result<Vec<u8>, Error> {
    trial::begin();
    let bytes = to_flavor(value, Vec::new())?;

    if trial::is_needed() {
        let decode = |bytes: &[u8]| -> Result<trial::Reencode, String> {
            let value: T = from_all_bytes(bytes).map_err(|error| error.to_string())?;
            Ok(Box::new(move || to_vec(&value).is_ok()))
        };
        let tried = trial::run(&bytes, Site::current(), decode);
        tried.map_err(|failed| Error::Named(failed.to_string().into()))?;
    }
    Ok(bytes)
}

/// Encodes a message into `output`, and records whether it [needs a trial](trial::is_needed).
#[inline]
pub fn to_flavor<T: Serialize + ?Sized, F: Flavor>(
    value: &T,
    output: F,
) -> Result<F::Output, Error> {
    encode(value, output, Purpose::Message).inspect_err(|_| trial::skip())
}

#[inline]
fn encode<T: Serialize + ?Sized, F: Flavor>(
    value: &T,
    output: F,
    purpose: Purpose,
) -> Result<F::Output, Error> {
    let guard = Guard {
        purpose,
        ..Guard::default()
    };
    let written = postcard::serialize_with_flavor(&guard.root().limit(value), output)
        .map_err(|error| guard.explain(error.into()))?;
    trial::note_variants(guard.variant_sum.get());
    Ok(written)
}

/// Decodes a value from the start of `bytes`, and ignores the rest.
#[inline]
pub fn from_bytes<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    take_from_bytes(bytes).map(|(value, _rest)| value)
}

/// Decodes bytes that must be exactly one value. Further bytes show that the writer had another
/// type, so the fields that were read may be wrong too.
#[inline]
pub fn from_all_bytes<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    match take_from_bytes(bytes)? {
        (value, []) => Ok(value),
        (_, rest) => Err(Error::Remainder(rest.len())),
    }
}

/// Decodes a value from the start of `bytes`, and returns it with the rest.
#[inline]
pub fn take_from_bytes<'de, T: Deserialize<'de>>(
    bytes: &'de [u8],
) -> Result<(T, &'de [u8]), Error> {
    let guard = Guard::default();
    let mut deserializer = postcard::Deserializer::from_bytes(bytes);
    match T::deserialize(guard.root().limit(&mut deserializer)) {
        Ok(value) => Ok((value, deserializer.finalize()?)),
        Err(error) => Err(guard.explain(error.into_inner().into())),
    }
}

/// What a value is encoded for.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Purpose {
    /// Its caller runs a [`trial`] if it needs one.
    Message,
    #[default]
    Other,
}

/// The state that all levels of one value share.
#[derive(Default)]
struct Guard {
    /// The stack address at the first checked level.
    stack_start: Cell<usize>,
    /// Postcard's errors carry no message, so the cause is recorded here.
    is_exceeded: Cell<bool>,
    /// The field that postcard was asked to omit.
    skipped_field: Cell<Option<&'static str>>,
    /// Whether the format is [`named`].
    is_named: bool,
    /// The level of the content of the `Some` that is being encoded. A flag in [`Depth`] would enlarge
    /// each stack frame, and so lower the nesting that an unoptimized build accepts.
    some_level: Cell<Option<usize>>,
    purpose: Purpose,
    /// The innermost type or variant that is being encoded.
    current_type: Cell<Key>,
    /// The place of the part that is being encoded in MessagePack.
    place: Cell<Key>,
    /// What that part needs, so that its message can skip the trial.
    proof: Cell<Proof>,
    /// The type or variant from which on the current part needs a proof of its place.
    outermost_unproven: Cell<Key>,
    /// A hash of the types of the value's parts, and of the names of its structs and fields. It is a
    /// sum, because a hash map has no fixed order.
    shape: Cell<u64>,
    /// The sum of the numbers of the value's variants.
    variant_sum: Cell<u64>,
    /// Whether an enum has failed to decode the number of its variant.
    lacks_variant: Cell<bool>,
}

impl Guard {
    #[inline]
    fn root(&self) -> Depth<'_> {
        Depth {
            guard: self,
            level: 0,
        }
    }

    /// Returns whether the format, whose error type is `E`, is [`named`]. For postcard, this is a
    /// constant.
    #[inline(always)]
    fn is_named<E>(&self) -> bool {
        (const { named::is_possible::<E>() }) && self.is_named
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_variant<E>(&self, index: u32) {
        let sum = self.variant_sum.get().wrapping_add(index.into());
        self.variant_sum.set(sum);

        let key = self.current_type.get().variant(index);
        self.current_type.set(key);
        self.look_up::<E>(key);
    }

    /// Adds a named part to the shape and to the place.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_part<E>(&self, name: &'static str) {
        self.add_to_shape::<E>(name, 1);
        self.advance::<E>(|place| place.then_name(name));
    }

    /// Adds `count` parts to the shape. Only MessagePack can decode a part as another type.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn add_to_shape<E>(&self, name: &'static str, count: usize) {
        // The hash reads only two bytes, so that it is cheap where the name is not a constant.
        if const { named::is_possible::<E>() }
            && let [first, .., last] | [first @ last] = *name.as_bytes()
        {
            let word = u64::from(first) << 16 | u64::from(last) << 8 | name.len() as u64;
            let hash = word.wrapping_mul(word).wrapping_mul(count as u64);
            self.shape.set(self.shape.get().wrapping_add(hash));
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn look_up<E>(&self, key: Key) {
        self.advance::<E>(|place| place.then_key(key));
        if self.purpose == Purpose::Message && !key.is_in_first_slot() {
            if const { named::is_possible::<E>() } {
                self.look_up_further(key);
            } else {
                trial::note_postcard_type(key);
            }
        }
    }

    #[cold]
    #[inline(never)]
    fn look_up_further(&self, key: Key) {
        if self.is_named {
            self.enter_unproven(key);
        } else {
            trial::note_postcard_type(key);
        }
    }

    #[inline(never)]
    fn allows(&self, level: usize) -> bool {
        let here = std::ptr::from_ref(&level).addr();
        if level == UNCHECKED_LEVELS + 1 {
            self.stack_start.set(here);
        }
        if level > places::LEVEL_MAX && self.is_named && self.proof.get() == Proof::None {
            self.require_trial();
        }
        let fits = level <= DEPTH_MAX && self.stack_start.get().abs_diff(here) <= STACK_BYTES_MAX;
        if !fits {
            self.is_exceeded.set(true);
        }
        fits
    }

    #[cold]
    fn explain(&self, error: Error) -> Error {
        if self.is_exceeded.get() {
            Error::TooDeep
        } else if let Some(field) = self.skipped_field.get() {
            Error::SkippedField(field)
        } else if self.lacks_variant.get() && error == Error::Rejected {
            Error::UnknownVariant
        } else {
            error
        }
    }
}

/// The position of a value inside the outermost value.
#[derive(Clone, Copy)]
struct Depth<'g> {
    guard: &'g Guard,
    level: usize,
}

impl<'g> Depth<'g> {
    /// Returns the next level, or an error made by `refuse` if that level exceeds the limit.
    #[inline]
    fn enter<E>(self, refuse: fn(Error) -> E) -> Result<Self, E> {
        let level = self.level + 1;
        if level > UNCHECKED_LEVELS && !self.guard.allows(level) {
            return Err(refuse(Error::TooDeep));
        }
        Ok(Self { level, ..self })
    }

    /// Returns whether the value is the content of a `Some`, apart from newtypes around it.
    #[inline]
    fn is_in_some(self) -> bool {
        self.guard.some_level.get() == Some(self.level)
    }

    #[inline]
    fn limit<T>(self, inner: T) -> Limited<'g, T> {
        Limited { inner, depth: self }
    }
}

/// Wraps any of serde's traits, and passes the depth on to everything that `inner` hands out.
struct Limited<'g, T> {
    inner: T,
    depth: Depth<'g>,
}
