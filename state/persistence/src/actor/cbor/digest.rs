//! Compares values that need not implement `PartialEq`, by hashing what they serialize.
//!
//! A digest covers what CBOR omits: each `Some`, the types of numbers, and the names of types. It
//! ignores the order within sequences and maps, because a decoded `HashSet` has another order.
//! Digests are never stored.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use serde::de::value::Error;
use serde::ser::{self, Serialize, Serializer};

/// Returns the digest of a value, without allocating.
pub(super) fn digest<T: Serialize + ?Sized>(value: &T) -> Result<u64, Error> {
    value.serialize(&mut Digester::Plain)
}

/// Returns the sorted names of the fields and variants that a value contains.
pub fn names<T: Serialize + ?Sized>(value: &T) -> Vec<&'static str> {
    let mut names = Vec::new();
    // A value that fails to serialize still has the names that came before the failure.
    drop(value.serialize(&mut Digester::Names(&mut names)));
    names
}

/// The parts of a value by their paths, for error messages. A path has no indexes.
#[derive(Default)]
pub(super) struct Trace {
    digests: BTreeMap<Vec<String>, u64>,
    /// The paths of the values that serde cannot decode from its internal buffer.
    pub(super) unbufferable: BTreeSet<String>,
    path: Vec<String>,
    last_text: String,
    /// Whether the next value has asked if it should use its compact form.
    is_compact: Cell<bool>,
}

impl Trace {
    pub(super) fn of<T: Serialize + ?Sized>(value: &T) -> Self {
        let mut trace = Self::default();
        // An incomplete trace only makes an error message less precise.
        drop(value.serialize(&mut Digester::Tracing(&mut trace)));
        trace
    }

    /// Returns the deepest path at which two values differ.
    pub(super) fn difference(&self, other: &Self) -> Option<String> {
        let paths = other.digests.keys().chain(self.digests.keys());
        let differing = paths.filter(|path| self.digests.get(*path) != other.digests.get(*path));
        Some(differing.max_by_key(|path| path.len())?.join("."))
    }

    #[cold]
    fn note(&mut self, kind: Kind) {
        let is_compact = self.is_compact.take() && matches!(kind, Kind::Variant | Kind::Tuple);
        if is_compact || matches!(kind, Kind::Unit | Kind::I128 | Kind::U128) {
            self.unbufferable.insert(self.path.join("."));
        }
    }
}

#[derive(Clone, Copy)]
enum Kind {
    Bool,
    Char,
    I8,
    I16,
    I32,
    I64,
    I128,
    U8,
    U16,
    U32,
    U64,
    U128,
    F32,
    F64,
    Text,
    Bytes,
    None,
    Some,
    Unit,
    Struct,
    Variant,
    Sequence,
    Tuple,
    Map,
}

#[inline]
fn mix(hash: u64, word: u64) -> u64 {
    let seeded = hash.rotate_left(23) ^ word ^ 0x243f_6a88_85a3_08d3;
    let product = u128::from(seeded) * 0x9e37_79b9_7f4a_7c15;
    product as u64 ^ (product >> 64) as u64
}

#[inline]
fn mix_bytes(hash: u64, bytes: &[u8]) -> u64 {
    let (words, rest) = bytes.as_chunks();
    let words = words.iter().map(|word| u64::from_le_bytes(*word));
    let rest = rest
        .iter()
        .fold(1, |word, byte| word << 8 | u64::from(*byte));
    mix(words.fold(hash, mix), rest)
}

/// One serializer has all three modes, so that each type is compiled for it only once.
enum Digester<'t> {
    Plain,
    Names(&'t mut Vec<&'static str>),
    Tracing(&'t mut Trace),
}

impl<'t> Digester<'t> {
    /// Returns the initial hash of a value.
    #[inline]
    fn start(&mut self, kind: Kind) -> u64 {
        if let Self::Tracing(trace) = self {
            trace.note(kind);
        }
        mix(0, kind as u64)
    }

    /// Starts a field or a variant.
    fn enter(&mut self, name: &'static str) {
        match self {
            Self::Plain => {}
            Self::Names(names) => {
                if let Err(at) = names.binary_search(&name) {
                    names.insert(at, name);
                }
            }
            Self::Tracing(trace) => trace.path.push(name.into()),
        }
    }

    /// Starts the value of a map's entry, whose key has just been serialized.
    fn enter_entry(&mut self) {
        if let Self::Tracing(trace) = self {
            let key = std::mem::replace(&mut trace.last_text, "?".into());
            trace.path.push(key);
        }
    }

    fn leave(&mut self, hash: u64) {
        if let Self::Tracing(trace) = self {
            let sum = trace.digests.entry(trace.path.clone()).or_default();
            *sum = sum.wrapping_add(hash);
            trace.path.pop();
            trace.last_text = "?".into();
        }
    }

    fn compound(&mut self, kind: Kind, name: &str) -> Compound<'_, 't> {
        Compound {
            hash: mix_bytes(self.start(kind), name.as_bytes()),
            digester: self,
            kind,
            key: 0,
        }
    }

    fn variant(&mut self, name: &str, variant: &'static str) -> Compound<'_, 't> {
        let mut compound = self.compound(Kind::Variant, name);
        compound.hash = mix_bytes(compound.hash, variant.as_bytes());
        compound.digester.enter(variant);
        compound
    }
}

struct Compound<'d, 't> {
    digester: &'d mut Digester<'t>,
    kind: Kind,
    hash: u64,
    /// The digest of the current key of a map.
    key: u64,
}

impl Compound<'_, '_> {
    fn add<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<u64, Error> {
        let part = mix(self.key, value.serialize(&mut *self.digester)?);
        self.hash = match self.kind {
            Kind::Sequence | Kind::Map => self.hash.wrapping_add(part),
            _ => mix(self.hash, part),
        };
        Ok(part)
    }

    fn finish(self) -> u64 {
        if matches!(self.kind, Kind::Variant) {
            self.digester.leave(self.hash);
        }
        self.hash
    }

    fn only<T: Serialize + ?Sized>(mut self, value: &T) -> Result<u64, Error> {
        self.add(value)?;
        Ok(self.finish())
    }
}

macro_rules! scalars {
    ($value:ident => $bytes:expr; $($method:ident($ty:ty) $kind:ident),*) => {$(
        #[inline]
        fn $method(self, $value: $ty) -> Result<u64, Error> {
            Ok(mix_bytes(self.start(Kind::$kind), $bytes))
        }
    )*};
}

type Name = &'static str;

impl<'d, 't> Serializer for &'d mut Digester<'t> {
    type Ok = u64;
    type Error = Error;
    type SerializeSeq = Compound<'d, 't>;
    type SerializeTuple = Compound<'d, 't>;
    type SerializeTupleStruct = Compound<'d, 't>;
    type SerializeTupleVariant = Compound<'d, 't>;
    type SerializeMap = Compound<'d, 't>;
    type SerializeStruct = Compound<'d, 't>;
    type SerializeStructVariant = Compound<'d, 't>;

    scalars!(value => &value.to_le_bytes();
        serialize_i8(i8) I8, serialize_i16(i16) I16, serialize_i32(i32) I32,
        serialize_i64(i64) I64, serialize_i128(i128) I128,
        serialize_u8(u8) U8, serialize_u16(u16) U16, serialize_u32(u32) U32,
        serialize_u64(u64) U64, serialize_u128(u128) U128);
    scalars!(value => &u32::from(value).to_le_bytes();
        serialize_bool(bool) Bool, serialize_char(char) Char);
    scalars!(value => &float_bytes(value); serialize_f32(f32) F32, serialize_f64(f64) F64);
    scalars!(value => value; serialize_bytes(&[u8]) Bytes);

    fn serialize_str(self, value: &str) -> Result<u64, Error> {
        if let Digester::Tracing(trace) = self {
            trace.last_text = value.chars().take(64).collect();
        }
        Ok(mix_bytes(self.start(Kind::Text), value.as_bytes()))
    }

    fn serialize_none(self) -> Result<u64, Error> {
        Ok(self.start(Kind::None))
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<u64, Error> {
        self.compound(Kind::Some, "").only(value)
    }

    fn serialize_unit(self) -> Result<u64, Error> {
        Ok(self.start(Kind::Unit))
    }

    fn serialize_unit_struct(self, name: Name) -> Result<u64, Error> {
        Ok(self.compound(Kind::Unit, name).finish())
    }

    fn serialize_unit_variant(self, name: Name, _: u32, variant: Name) -> Result<u64, Error> {
        Ok(self.variant(name, variant).finish())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: Name,
        value: &T,
    ) -> Result<u64, Error> {
        self.compound(Kind::Struct, name).only(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: Name,
        _: u32,
        variant: Name,
        value: &T,
    ) -> Result<u64, Error> {
        self.variant(name, variant).only(value)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Compound<'d, 't>, Error> {
        Ok(self.compound(Kind::Sequence, ""))
    }

    fn serialize_tuple(self, _: usize) -> Result<Compound<'d, 't>, Error> {
        Ok(self.compound(Kind::Tuple, ""))
    }

    fn serialize_tuple_struct(self, name: Name, _: usize) -> Result<Compound<'d, 't>, Error> {
        Ok(self.compound(Kind::Tuple, name))
    }

    fn serialize_tuple_variant(
        self,
        name: Name,
        _: u32,
        variant: Name,
        _: usize,
    ) -> Result<Compound<'d, 't>, Error> {
        Ok(self.variant(name, variant))
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Compound<'d, 't>, Error> {
        Ok(self.compound(Kind::Map, ""))
    }

    fn serialize_struct(self, name: Name, _: usize) -> Result<Compound<'d, 't>, Error> {
        Ok(self.compound(Kind::Struct, name))
    }

    fn serialize_struct_variant(
        self,
        name: Name,
        _: u32,
        variant: Name,
        _: usize,
    ) -> Result<Compound<'d, 't>, Error> {
        Ok(self.variant(name, variant))
    }

    fn is_human_readable(&self) -> bool {
        if let Digester::Tracing(trace) = self {
            trace.is_compact.set(true);
        }
        false
    }
}

/// All NaNs count as one value, because a conversion between float types may change their bits.
fn float_bytes(value: impl Into<f64>) -> [u8; 8] {
    let value = value.into();
    (if value.is_nan() { f64::NAN } else { value }).to_le_bytes()
}

macro_rules! unnamed_parts {
    ($($of:ident::$method:ident),*) => {$(
        impl ser::$of for Compound<'_, '_> {
            type Ok = u64;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
                self.add(value).map(drop)
            }

            fn end(self) -> Result<u64, Error> {
                Ok(self.finish())
            }
        }
    )*};
}

unnamed_parts!(
    SerializeSeq::serialize_element,
    SerializeTuple::serialize_element,
    SerializeTupleStruct::serialize_field,
    SerializeTupleVariant::serialize_field
);

macro_rules! named_parts {
    ($($of:ident),*) => {$(
        impl ser::$of for Compound<'_, '_> {
            type Ok = u64;
            type Error = Error;

            fn serialize_field<T>(&mut self, name: Name, value: &T) -> Result<(), Error>
            where
                T: Serialize + ?Sized,
            {
                self.key = mix_bytes(0, name.as_bytes());
                self.digester.enter(name);
                ser::SerializeMap::serialize_value(self, value)
            }

            fn end(self) -> Result<u64, Error> {
                Ok(self.finish())
            }
        }
    )*};
}

named_parts!(SerializeStruct, SerializeStructVariant);

impl ser::SerializeMap for Compound<'_, '_> {
    type Ok = u64;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        self.key = key.serialize(&mut *self.digester)?;
        self.digester.enter_entry();
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        let part = self.add(value)?;
        self.digester.leave(part);
        Ok(())
    }

    fn end(self) -> Result<u64, Error> {
        Ok(self.finish())
    }
}
