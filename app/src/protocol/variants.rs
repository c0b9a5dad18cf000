//! Asks the `Deserialize` implementation of a command for its variants and their arguments.
//!
//! A decoder reports an unknown name only in the text of its error. This probe gets the same facts
//! from the calls that the implementation makes.

use std::fmt::Display;

use serde::de::value::StrDeserializer;
use serde::de::{DeserializeOwned, DeserializeSeed, EnumAccess, Error, VariantAccess, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};

/// What an enum knows about one name. It is also the error with which the probe ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{self:?}")]
pub(crate) enum Variant {
    Unknown,
    /// The variant has arguments with these names and aliases.
    Arguments(&'static [&'static str]),
    /// The variant has no named arguments, or the type is not an externally tagged enum.
    Other,
}

impl Variant {
    #[cold]
    pub(crate) fn of<C: DeserializeOwned>(name: &str) -> Self {
        let probed = C::deserialize(Probe(Some(name)));
        probed.err().unwrap_or(Self::Other)
    }
}

impl Error for Variant {
    fn custom<T: Display>(_: T) -> Self {
        Self::Other
    }

    fn unknown_variant(_: &str, _: &'static [&'static str]) -> Self {
        Self::Unknown
    }
}

/// It has the name of the variant, until the enum has read that.
struct Probe<'a>(Option<&'a str>);

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Variant;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Variant> {
        Err(Variant::Other)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Variant> {
        visitor.visit_enum(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        _: V,
    ) -> Result<V::Value, Variant> {
        Err(self
            .0
            .map_or(Variant::Arguments(fields), |_| Variant::Other))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct newtype_struct seq tuple tuple_struct map identifier ignored_any
    }
}

impl<'de> EnumAccess<'de> for Probe<'_> {
    type Error = Variant;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Variant> {
        let name = StrDeserializer::<Variant>::new(self.0.ok_or(Variant::Other)?);
        Ok((seed.deserialize(name)?, Self(None)))
    }
}

impl<'de> VariantAccess<'de> for Probe<'_> {
    type Error = Variant;

    fn unit_variant(self) -> Result<(), Variant> {
        Err(Variant::Other)
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Variant> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, _: V) -> Result<V::Value, Variant> {
        Err(Variant::Other)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        _: V,
    ) -> Result<V::Value, Variant> {
        Err(Variant::Arguments(fields))
    }
}
