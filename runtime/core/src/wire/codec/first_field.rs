//! Lets a unit variant or a unit struct gain its first named field in a later version.
//!
//! MessagePack writes a unit variant as a bare name and a unit struct as nil, but their versions
//! with fields as maps. These visitors accept either form for either version.

use std::fmt;

use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error, IgnoredAny, MapAccess, SeqAccess, Unexpected,
    VariantAccess, Visitor, value::StrDeserializer,
};

use super::Depth;

type Names = &'static [&'static str];

/// Gives a struct's visitor no fields. The deserializer has the type of the real one, so that the
/// visitor is not compiled a second time.
fn visit_no_fields<'de, V: Visitor<'de>, E: Error>(visitor: V) -> Result<V::Value, E> {
    const EMPTY_MAP: &[u8] = &[0x80];
    let mut empty = rmp_serde::Deserializer::from_read_ref(EMPTY_MAP).with_human_readable();
    empty
        .deserialize_struct("", &[], visitor)
        .map_err(E::custom)
}

/// Accepts a map or nil, and ignores the fields.
pub(super) struct IgnoredFields;

impl<'de> Visitor<'de> for IgnoredFields {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("no data, or named fields")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }

    /// A unit struct inside a `Some` is an empty sequence. The format rejects unread elements.
    fn visit_seq<A: SeqAccess<'de>>(self, _: A) -> Result<(), A::Error> {
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<(), A::Error> {
        IgnoredAny.visit_map(fields).map(drop)
    }
}

/// The visitor of a struct, which takes nil for a struct without fields.
pub(super) struct StructOrUnit<V>(pub(super) V);

impl<'de, V: Visitor<'de>> Visitor<'de> for StructOrUnit<V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.expecting(f)
    }

    #[cold]
    fn visit_none<E: Error>(self) -> Result<V::Value, E> {
        visit_no_fields(self.0)
    }

    #[inline(always)]
    fn visit_some<D: Deserializer<'de>>(self, fields: D) -> Result<V::Value, D::Error> {
        fields.deserialize_struct("", &[], self.0)
    }
}

/// The visitor of an enum, which takes a variant's name or a map from that name to its data.
pub(super) struct EitherForm<'g, V> {
    pub(super) visitor: V,
    pub(super) depth: Depth<'g>,
}

impl<'de, V: Visitor<'de>> Visitor<'de> for EitherForm<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.visitor.expecting(f)
    }

    #[inline]
    fn visit_str<E: Error>(self, name: &str) -> Result<V::Value, E> {
        let variant = Bare(StrDeserializer::new(name));
        self.visitor.visit_enum(self.depth.limit(variant))
    }

    #[inline(always)]
    fn visit_map<A: MapAccess<'de>>(self, entry: A) -> Result<V::Value, A::Error> {
        let depth = self.depth;
        self.visitor
            .visit_enum(depth.limit(WithData { entry, depth }))
    }
}

/// A variant that has arrived as a name.
struct Bare<'a, E>(StrDeserializer<'a, E>);

impl<'de, E: Error> EnumAccess<'de> for Bare<'_, E> {
    type Error = E;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), E> {
        Ok((seed.deserialize(self.0)?, self))
    }
}

impl<'de, E: Error> VariantAccess<'de> for Bare<'_, E> {
    type Error = E;

    fn unit_variant(self) -> Result<(), E> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, _: S) -> Result<S::Value, E> {
        Err(E::invalid_type(
            Unexpected::UnitVariant,
            &"a newtype variant",
        ))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, _: V) -> Result<V::Value, E> {
        Err(E::invalid_type(Unexpected::UnitVariant, &"a tuple variant"))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: Names, visitor: V) -> Result<V::Value, E> {
        visit_no_fields(visitor)
    }
}

/// A variant that has arrived as a map with one entry.
struct WithData<'g, A> {
    entry: A,
    depth: Depth<'g>,
}

impl<'de, A: MapAccess<'de>> EnumAccess<'de> for WithData<'_, A> {
    type Error = A::Error;
    type Variant = Self;

    #[inline]
    fn variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<(S::Value, Self), A::Error> {
        match self.entry.next_key_seed(seed)? {
            Some(variant) => Ok((variant, self)),
            None => Err(A::Error::invalid_length(0, &"one variant")),
        }
    }
}

impl<'de, A: MapAccess<'de>> VariantAccess<'de> for WithData<'_, A> {
    type Error = A::Error;

    fn unit_variant(mut self) -> Result<(), A::Error> {
        self.entry
            .next_value_seed(Fields(self.depth.limit(IgnoredFields)))
    }

    #[inline(always)]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<S::Value, A::Error> {
        self.entry.next_value_seed(seed)
    }

    #[inline(always)]
    fn tuple_variant<V: Visitor<'de>>(
        mut self,
        _: usize,
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.entry.next_value_seed(Fields(visitor))
    }

    #[inline(always)]
    fn struct_variant<V: Visitor<'de>>(
        mut self,
        _: Names,
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.entry.next_value_seed(Fields(visitor))
    }
}

/// The fields of a variant, as a map or a sequence.
struct Fields<V>(V);

impl<'de, V: Visitor<'de>> DeserializeSeed<'de> for Fields<V> {
    type Value = V::Value;

    #[inline(always)]
    fn deserialize<D: Deserializer<'de>>(self, fields: D) -> Result<V::Value, D::Error> {
        fields.deserialize_struct("", &[], self.0)
    }
}
