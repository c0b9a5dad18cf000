//! Writes a `Vec<u8>` or a `[u8]` as a MessagePack binary instead of a list of numbers.
//!
//! MessagePack's decoder accepts a binary for any sequence. The buffer that serde uses for `tag`,
//! `untagged` and `flatten` does not, and the encoder cannot see that buffer. A vector is therefore
//! a list until a [trial] has shown that the vector at its [place](super::places) is not buffered.

use std::{any::type_name, fmt};

use castaway::cast;
use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{self, SeqAccess, Visitor, value::SeqAccessDeserializer},
    ser::{self, Impossible},
};

use super::{
    Depth, Limited,
    places::{LEVEL_MAX, Proof, Step},
    trial,
};

/// The shortest vector that becomes a binary. A shorter one gains too little to be worth a trial.
pub(super) const BYTES_MIN: usize = 32;

/// Returns whether `I` is how a vector or a slice of bytes calls `collect_seq`.
#[inline(always)]
pub(super) fn is_slice<I>() -> bool {
    matches!(type_name::<I>(), "&alloc::vec::Vec<u8>" | "&[u8]")
}

/// Copies the items of an iterator that [`is_slice`]. The compiler turns this into a `memcpy`.
pub(super) fn collect(bytes: impl Iterator<Item: Serialize>) -> Vec<u8> {
    let values = bytes.map(|byte| {
        byte.serialize(OnlyByte)
            .expect("the caller has checked the type")
    });
    values.collect()
}

/// Writes a vector of at least [`BYTES_MIN`] bytes.
pub(super) fn serialize<S: Serializer>(
    bytes: &[u8],
    serializer: Limited<'_, S>,
) -> Result<S::Ok, S::Error> {
    // Both forms have the same depth and shape.
    let depth = serializer.depth.enter(<S::Error as ser::Error>::custom)?;
    depth.guard.add_to_shape::<S::Error>("u8", bytes.len());

    if is_binary::<S::Error>(depth) {
        serializer.inner.serialize_bytes(bytes)
    } else {
        trial::note_encoded_list(bytes);
        serializer.inner.collect_seq(bytes)
    }
}

/// Returns whether the current place takes a binary. If that is unknown, a trial finds out.
fn is_binary<E>(depth: Depth<'_>) -> bool {
    let guard = depth.guard;
    guard.step::<E>(Step::Sequence);
    guard.check_place::<E>("bytes");
    if guard.proof.get() == Proof::None || depth.level > LEVEL_MAX {
        return false;
    }

    let [binary, list] =
        [Step::Binary, Step::List].map(|form| guard.place.get().then(form as usize));
    let is_binary = binary.is_proven();
    if !is_binary && !list.is_proven() {
        trial::note_byte_vec(binary, list);
    }
    is_binary
}

/// Returns whether `V` is serde's own visitor of a `Vec<u8>`, which [`deserialize`] can replace.
#[inline]
pub(super) fn is_visitor<'de, V: Visitor<'de>>() -> bool {
    let value = None::<V::Value>;
    cast!(&value, &Option<Vec<u8>>).is_ok() && type_name::<V>().starts_with("serde_core::")
}

/// Reads either form for a visitor that [`is_visitor`], which would push each byte separately.
pub(super) fn deserialize<'de, T, D: Deserializer<'de>>(
    deserializer: Limited<'_, D>,
) -> Result<T, D::Error> {
    deserializer.depth.enter(<D::Error as de::Error>::custom)?;
    let bytes = deserializer.inner.deserialize_any(BinaryOrList)?;

    let mut value = None::<T>;
    if let Ok(value) = cast!(&mut value, &mut Option<Vec<u8>>) {
        *value = Some(bytes);
    }
    Ok(value.expect("the caller has checked the type"))
}

struct BinaryOrList;

impl<'de> Visitor<'de> for BinaryOrList {
    type Value = Vec<u8>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a sequence")
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Vec<u8>, E> {
        Ok(bytes.to_vec())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Vec<u8>, A::Error> {
        let bytes = Vec::deserialize(SeqAccessDeserializer::new(list))?;
        if bytes.len() >= BYTES_MIN {
            trial::note_decoded_list(&bytes);
        }
        Ok(bytes)
    }
}

/// Returns the value of a `u8`. It is compiled for the items of every sequence, so it must not visit
/// nested values, as the serializer of a real format would.
struct OnlyByte;

/// Implements methods that refuse their value.
macro_rules! refuse {
    ($($method:ident$(<$nested:ident>)?($($type:ty),*) $(-> $container:ident)?;)*) => {$(
        $(type $container = Impossible<u8, fmt::Error>;)?

        fn $method$(<$nested: Serialize + ?Sized>)?(self, $(_: $type),*) -> Result<refuse!(@ok $($container)?), fmt::Error> {
            Err(fmt::Error)
        }
    )*};
    (@ok) => { u8 };
    (@ok $container:ident) => { Self::$container };
}

type Name = &'static str;

impl Serializer for OnlyByte {
    type Ok = u8;
    type Error = fmt::Error;

    #[inline]
    fn serialize_u8(self, byte: u8) -> Result<u8, fmt::Error> {
        Ok(byte)
    }

    refuse! {
        serialize_i8(i8); serialize_i16(i16); serialize_i32(i32); serialize_i64(i64);
        serialize_u16(u16); serialize_u32(u32); serialize_u64(u64);
        serialize_f32(f32); serialize_f64(f64); serialize_bool(bool);
        serialize_char(char); serialize_str(&str); serialize_bytes(&[u8]);
        serialize_none(); serialize_some<T>(&T);
        serialize_unit(); serialize_unit_struct(Name); serialize_unit_variant(Name, u32, Name);
        serialize_newtype_struct<T>(Name, &T); serialize_newtype_variant<T>(Name, u32, Name, &T);
        serialize_seq(Option<usize>) -> SerializeSeq;
        serialize_map(Option<usize>) -> SerializeMap;
        serialize_tuple(usize) -> SerializeTuple;
        serialize_tuple_struct(Name, usize) -> SerializeTupleStruct;
        serialize_tuple_variant(Name, u32, Name, usize) -> SerializeTupleVariant;
        serialize_struct(Name, usize) -> SerializeStruct;
        serialize_struct_variant(Name, u32, Name, usize) -> SerializeStructVariant;
    }
}
