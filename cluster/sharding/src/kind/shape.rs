//! A fingerprint of the structure of a message: its variants, field names and field types.
//!
//! Postcard is not self-describing, so one version of a type can decode the bytes of another as a
//! different value. Between versions, the sender therefore adds the shape of its message, and the
//! receiver compares that with the shape of what it has decoded.
//!
//! The fingerprint is part of the wire format. It covers neither values nor the names of types, and
//! does not depend on the order of a collection's elements.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use serde::{Serialize, ser};
use treewarden_base::random::mix;
use treewarden_cluster::remote::DEPTH_MAX;

/// Returns the shape of a value. A `Reply` has a fixed shape, because it refuses to be serialized
/// outside an encoder.
pub(super) fn of(value: &impl Serialize) -> u64 {
    // A message whose serializer panics is refused by its encoder.
    catch_unwind(AssertUnwindSafe(|| Shape::default().of_part(value))).unwrap_or(0)
}

#[derive(Clone, Copy, Default)]
struct Shape {
    hash: u64,
    depth: usize,
}

#[derive(Debug, thiserror::Error)]
#[error("the value has no shape")]
struct Opaque;

impl ser::Error for Opaque {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

impl Shape {
    fn with(self, number: u64) -> Self {
        let hash = mix(self.hash.rotate_left(1) ^ number);
        Self { hash, ..self }
    }

    fn named(self, name: &str) -> Self {
        let start = self.with(name.len() as u64);
        name.bytes().map(u64::from).fold(start, Self::with)
    }

    fn of_part<T: Serialize + ?Sized>(self, part: &T) -> u64 {
        let depth = self.depth + 1;
        if depth > 2 * DEPTH_MAX {
            0
        } else {
            part.serialize(Self { hash: 0, depth }).unwrap_or(0)
        }
    }

    fn then<T: Serialize + ?Sized>(self, part: &T) -> Self {
        self.with(self.of_part(part))
    }

    fn add_unordered<T: Serialize + ?Sized>(&mut self, role: &str, part: &T) -> Result<(), Opaque> {
        let part = Self { hash: 0, ..*self }.named(role).then(part);
        self.hash = self.hash.wrapping_add(part.hash);
        Ok(())
    }
}

macro_rules! primitives {
    ($($method:ident($type:ty) $name:literal),*) => {$(
        fn $method(self, _: $type) -> Result<u64, Opaque> {
            Ok(self.named($name).hash)
        }
    )*};
}

impl ser::Serializer for Shape {
    type Ok = u64;
    type Error = Opaque;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    primitives! {
        serialize_bool(bool) "bool", serialize_char(char) "char", serialize_str(&str) "str",
        serialize_i8(i8) "i8", serialize_i16(i16) "i16", serialize_i32(i32) "i32",
        serialize_i64(i64) "i64", serialize_i128(i128) "i128", serialize_f32(f32) "f32",
        serialize_u8(u8) "u8", serialize_u16(u16) "u16", serialize_u32(u32) "u32",
        serialize_u64(u64) "u64", serialize_u128(u128) "u128", serialize_f64(f64) "f64",
        serialize_bytes(&[u8]) "bytes", serialize_unit_struct(&'static str) "unit"
    }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn serialize_unit(self) -> Result<u64, Opaque> {
        Ok(self.named("unit").hash)
    }

    fn serialize_none(self) -> Result<u64, Opaque> {
        Ok(self.named("none").hash)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<u64, Opaque> {
        Ok(self.named("some").then(value).hash)
    }

    fn serialize_unit_variant(self, _: &str, _: u32, variant: &str) -> Result<u64, Opaque> {
        Ok(self.named(variant).hash)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &str,
        value: &T,
    ) -> Result<u64, Opaque> {
        Ok(self.of_part(value))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        variant: &str,
        value: &T,
    ) -> Result<u64, Opaque> {
        Ok(self.named(variant).then(value).hash)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Opaque> {
        Ok(self.named("sequence"))
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Opaque> {
        Ok(self.named("tuple"))
    }

    fn serialize_tuple_struct(self, _: &str, _: usize) -> Result<Self, Opaque> {
        Ok(self.named("tuple"))
    }

    fn serialize_tuple_variant(
        self,
        _: &str,
        _: u32,
        variant: &str,
        _: usize,
    ) -> Result<Self, Opaque> {
        Ok(self.named(variant))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Opaque> {
        Ok(self.named("map"))
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Self, Opaque> {
        Ok(self.named("struct"))
    }

    fn serialize_struct_variant(
        self,
        _: &str,
        _: u32,
        variant: &str,
        _: usize,
    ) -> Result<Self, Opaque> {
        Ok(self.named(variant))
    }
}

macro_rules! compound {
    ($name:ident { $($methods:tt)* }) => {
        impl ser::$name for Shape {
            type Ok = u64;
            type Error = Opaque;

            $($methods)*

            fn end(self) -> Result<u64, Opaque> {
                Ok(self.hash)
            }
        }
    };
    ($name:ident, $method:ident($($field:ident)?)) => {
        compound!($name {
            fn $method<T: Serialize + ?Sized>(
                &mut self,
                $($field: &'static str,)?
                value: &T,
            ) -> Result<(), Opaque> {
                *self = self$(.named($field))?.then(value);
                Ok(())
            }
        });
    };
}

compound!(SerializeTuple, serialize_element());
compound!(SerializeTupleStruct, serialize_field());
compound!(SerializeTupleVariant, serialize_field());
compound!(SerializeStruct, serialize_field(name));
compound!(SerializeStructVariant, serialize_field(name));
compound!(SerializeSeq {
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Opaque> {
        self.add_unordered("", value)
    }
});
compound!(SerializeMap {
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Opaque> {
        self.add_unordered("k", key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Opaque> {
        self.add_unordered("v", value)
    }
});

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};
    use std::sync::mpsc;

    use treewarden_runtime::Reply;

    use super::*;

    #[derive(Serialize)]
    enum Old {
        Move { from: u64, to: u64 },
        Add(u64),
        Take(u64),
        Ask(Reply<u8>),
    }

    #[derive(Serialize)]
    enum New {
        Move { to: u64, from: u64 },
        Add(i64),
        Take(u64),
    }

    #[test]
    fn only_the_same_structure_has_the_same_shape() {
        assert_eq!(of(&Old::Take(1)), of(&New::Take(2)));
        assert_eq!(of(&[Some(1), None][..].to_vec()), of(&vec![None, Some(2)]));
        let shapes = [
            of(&Old::Move { from: 1, to: 2 }),
            of(&New::Move { from: 1, to: 2 }),
            of(&Old::Add(2)),
            of(&New::Add(2)),
            of(&Old::Take(2)),
            of(&(1_u8, 1_u16)),
            of(&(1_u16, 1_u8)),
            of(&BTreeMap::from([(1_u8, 1_u16)])),
            of(&BTreeMap::from([(1_u16, 1_u8)])),
        ];
        assert_eq!(BTreeSet::from(shapes).len(), shapes.len());
    }

    #[test]
    fn a_shape_stays_the_same_across_releases() {
        assert_eq!(
            of(&(Old::Move { from: 1, to: 2 }, vec![Some("")])),
            10_922_490_754_269_819_011
        );
    }

    #[test]
    fn a_reply_stays_in_its_message() {
        let (sender, answers) = mpsc::channel();
        let message = Old::Ask(Reply::from_fn(move |answer| sender.send(answer).unwrap()));
        of(&message);
        let Old::Ask(reply) = message else {
            unreachable!()
        };
        reply.send(7);
        assert_eq!(answers.try_recv(), Ok(Ok(7)));
    }
}
