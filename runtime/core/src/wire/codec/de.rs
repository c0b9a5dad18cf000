//! The depth limit for serde's decoding traits.

use std::{any::type_name, fmt};

use serde::de::{
    DeserializeSeed, Deserializer, EnumAccess, Error, MapAccess, SeqAccess, VariantAccess, Visitor,
};

use super::{
    Limited, byte_vec,
    first_field::{EitherForm, IgnoredFields, StructOrUnit},
    named, trial,
};

type Name = &'static str;

/// The name of the enums that `#[actor]` generates. All their variants have named fields, so they can
/// take the format's own path, which is faster.
const METHODS: Name = "$methods";

/// Forwards methods whose visitor gets no nested value.
macro_rules! forward_leaves {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, Self::Error> {
            self.inner.$method($($argument,)* visitor).map_err(Noted)
        }
    )*};
}

/// Forwards methods whose visitor can get nested values.
macro_rules! forward_containers {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, Self::Error> {
            self.inner.$method($($argument,)* self.depth.limit(visitor)).map_err(Noted)
        }
    )*};
}

/// Forwards the methods with which a self-describing format passes a leaf to any visitor.
macro_rules! forward_visits {
    ($($method:ident($($value:ident: $type:ty)?))*) => {$(
        #[inline]
        fn $method<E: Error>(self $(, $value: $type)?) -> Result<V::Value, E> {
            self.inner.$method($($value)?)
        }
    )*};
}

/// An error of which a trial learns even if a decoder recovers from it, as that of an untagged enum
/// does. Serde's buffer cannot be wrapped, but it uses the error type of its source.
#[derive(Debug)]
pub(super) struct Noted<E>(E);

impl<E> Noted<E> {
    #[inline]
    pub(super) fn into_inner(self) -> E {
        self.0
    }
}

impl<E: fmt::Display> fmt::Display for Noted<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<E: Error> std::error::Error for Noted<E> {}

impl<E: Error> Error for Noted<E> {
    #[cold]
    fn custom<T: fmt::Display>(message: T) -> Self {
        trial::note_choice();
        Self(E::custom(message))
    }
}

/// Tells a trial that the format with the error type `E` fails here, if that format is postcard.
#[inline]
fn note_unsupported_by_postcard<E>() {
    if const { !named::is_possible::<E>() } {
        trial::note_any();
    }
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for Limited<'_, D> {
    type Error = Noted<D::Error>;

    forward_leaves! {
        deserialize_bool()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_f32() deserialize_f64() deserialize_char() deserialize_str()
        deserialize_string() deserialize_bytes() deserialize_byte_buf() deserialize_unit()
    }

    forward_containers! {
        deserialize_option()
        deserialize_map()
        deserialize_tuple(len: usize)
        deserialize_newtype_struct(name: &'static str)
        deserialize_tuple_struct(name: &'static str, len: usize)
    }

    #[inline]
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        trial::note_visitor_of_any(type_name::<V>());
        let visitor = self.depth.limit(visitor);
        self.inner.deserialize_any(visitor).map_err(Noted)
    }

    #[inline]
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        let decoded = if byte_vec::is_visitor::<V>() && self.depth.guard.is_named::<D::Error>() {
            byte_vec::deserialize(self)
        } else {
            self.inner.deserialize_seq(self.depth.limit(visitor))
        };
        decoded.map_err(Noted)
    }

    #[inline]
    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        note_unsupported_by_postcard::<D::Error>();
        self.inner.deserialize_identifier(visitor).map_err(Noted)
    }

    #[inline]
    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Self::Error> {
        note_unsupported_by_postcard::<D::Error>();
        self.inner
            .deserialize_ignored_any(self.depth.limit(visitor))
            .map_err(Noted)
    }

    #[inline]
    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        name: Name,
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        if const { named::is_possible::<D::Error>() } {
            self.inner
                .deserialize_struct(name, &[], self.depth.limit(IgnoredFields))
                .map_err(Noted)?;
            visitor.visit_unit()
        } else {
            self.inner
                .deserialize_unit_struct(name, visitor)
                .map_err(Noted)
        }
    }

    #[inline]
    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: Name,
        fields: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        let visitor = self.depth.limit(visitor);
        if const { named::is_possible::<D::Error>() } {
            // Only an option can test for nil without consuming another value.
            self.inner.deserialize_option(StructOrUnit(visitor))
        } else {
            self.inner.deserialize_struct(name, fields, visitor)
        }
        .map_err(Noted)
    }

    #[inline]
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: Name,
        variants: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, Self::Error> {
        let depth = self.depth;
        if const { named::is_possible::<D::Error>() } && name != METHODS {
            self.inner.deserialize_map(EitherForm { visitor, depth })
        } else {
            self.inner
                .deserialize_enum(name, variants, depth.limit(visitor))
        }
        .map_err(Noted)
    }

    #[inline]
    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

impl<'de, V: Visitor<'de>> Visitor<'de> for Limited<'_, V> {
    type Value = V::Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.inner.expecting(f)
    }

    forward_visits! {
        visit_none() visit_unit() visit_bool(value: bool)
        visit_i64(value: i64) visit_u64(value: u64) visit_f32(value: f32) visit_f64(value: f64)
        visit_str(value: &str) visit_borrowed_str(value: &'de str)
        visit_bytes(value: &[u8]) visit_borrowed_bytes(value: &'de [u8])
    }

    #[inline]
    fn visit_some<D: Deserializer<'de>>(self, value: D) -> Result<V::Value, D::Error> {
        let depth = self.depth.enter(D::Error::custom)?;
        self.inner
            .visit_some(depth.limit(value))
            .map_err(Noted::into_inner)
    }

    #[inline]
    fn visit_newtype_struct<D: Deserializer<'de>>(self, value: D) -> Result<V::Value, D::Error> {
        let depth = self.depth.enter(D::Error::custom)?;
        self.inner
            .visit_newtype_struct(depth.limit(value))
            .map_err(Noted::into_inner)
    }

    #[inline]
    fn visit_seq<A: SeqAccess<'de>>(self, elements: A) -> Result<V::Value, A::Error> {
        let depth = self.depth.enter(A::Error::custom)?;
        self.inner.visit_seq(depth.limit(elements))
    }

    #[inline]
    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<V::Value, A::Error> {
        let depth = self.depth.enter(A::Error::custom)?;
        self.inner.visit_map(depth.limit(entries))
    }

    /// The variant counts as a level only if it has data.
    #[inline]
    fn visit_enum<A: EnumAccess<'de>>(self, variant: A) -> Result<V::Value, A::Error> {
        self.inner.visit_enum(self.depth.limit(variant))
    }
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for Limited<'_, S> {
    type Value = S::Value;

    #[inline]
    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<S::Value, D::Error> {
        self.inner
            .deserialize(self.depth.limit(value))
            .map_err(Noted::into_inner)
    }
}

impl<'de, A: SeqAccess<'de>> SeqAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, A::Error> {
        self.inner.next_element_seed(self.depth.limit(seed))
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, A::Error> {
        self.inner.next_key_seed(self.depth.limit(seed))
    }

    #[inline]
    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.inner.next_value_seed(self.depth.limit(seed))
    }

    #[inline]
    fn size_hint(&self) -> Option<usize> {
        self.inner.size_hint()
    }
}

impl<'de, 'g, A: EnumAccess<'de>> EnumAccess<'de> for Limited<'g, A> {
    type Error = A::Error;
    type Variant = Limited<'g, A::Variant>;

    #[inline]
    fn variant_seed<S: DeserializeSeed<'de>>(
        self,
        seed: S,
    ) -> Result<(S::Value, Self::Variant), A::Error> {
        let (tag, data) = self.inner.variant_seed(seed).inspect_err(|_| {
            self.depth.guard.lacks_variant.set(true);
            note_unsupported_by_postcard::<A::Error>();
        })?;
        Ok((tag, self.depth.limit(data)))
    }
}

impl<'de, A: VariantAccess<'de>> VariantAccess<'de> for Limited<'_, A> {
    type Error = A::Error;

    #[inline]
    fn unit_variant(self) -> Result<(), A::Error> {
        self.inner.unit_variant()
    }

    #[inline]
    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, A::Error> {
        let depth = self.depth.enter(A::Error::custom)?;
        self.inner.newtype_variant_seed(depth.limit(seed))
    }

    #[inline]
    fn tuple_variant<V: Visitor<'de>>(self, len: usize, visitor: V) -> Result<V::Value, A::Error> {
        self.inner.tuple_variant(len, self.depth.limit(visitor))
    }

    #[inline]
    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [Name],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.inner.struct_variant(fields, self.depth.limit(visitor))
    }
}
