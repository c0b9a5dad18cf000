//! The depth limit for serde's encoding traits.

use std::{any::type_name, fmt::Display};

use castaway::cast;
use serde::ser::{
    Error, Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant,
    SerializeTuple, SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

use super::{Limited, byte_vec, named, places::Step, proven::Key};

impl<T: Serialize + ?Sized> Serialize for Limited<'_, &T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let guard = self.depth.guard;
        let Some(key) = Key::of::<T>(guard.is_named) else {
            // Serde passes a tag as a `str`. The text of an owned value has another type.
            if let Ok(tag) = cast!(self.inner, &str) {
                guard.note_tag::<S::Error>(tag);
            }
            return self.inner.serialize(self.depth.limit(serializer));
        };

        let outer = guard.current_type.replace(key);
        let (place, proof) = (guard.place.get(), guard.proof.get());
        guard.look_up::<S::Error>(key);
        guard.note_json::<T, S::Error>();

        let serializer = self.depth.limit(serializer);
        let written = match cast!(self.inner, &Vec<u8>) {
            // `collect_seq` would have to copy the bytes.
            Ok(bytes) if serializer.takes_byte_vec(bytes.len()) => {
                byte_vec::serialize(bytes, serializer)
            }
            _ => self.inner.serialize(serializer),
        };

        guard.current_type.set(outer);
        if const { named::is_possible::<S::Error>() } {
            // An adjacent tag is a value of its own, but the content follows from its place.
            if !type_name::<T>().ends_with("::AdjacentlyTaggedEnumVariant") {
                guard.place.set(place);
            }
            guard.proof.set(proof);
        }
        written
    }
}

/// Forwards methods that write no nested value.
macro_rules! forward_leaves {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.note_leaf(stringify!($($type)*));
            self.inner.$method($($argument),*)
        }
    )*};
}

/// Forwards methods that start a container of nested values.
macro_rules! forward_containers {
    ($($method:ident($($argument:ident: $type:ty),*) -> $container:ident $(as $step:ident)? $(named $name:ident)? $(for $index:ident)?;)*) => {$(
        type $container = Limited<'g, S::$container>;

        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method(self, $($argument: $type),*) -> Result<Self::$container, S::Error> {
            $(self.depth.guard.step::<S::Error>(Step::$step);)?
            $(self.note_part($name);)?
            $(self.depth.guard.note_variant::<S::Error>($index);)?
            let depth = self.depth.enter(S::Error::custom)?;
            Ok(depth.limit(self.inner.$method($($argument),*)?))
        }
    )*};
}

type Name = &'static str;

impl<S: Serializer> Limited<'_, S> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_part(&self, name: Name) {
        self.depth.guard.note_part::<S::Error>(name);
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn note_leaf(&self, name: Name) {
        self.depth.guard.add_to_shape::<S::Error>(name, 1);
        self.depth.guard.check_place::<S::Error>(name);
    }

    #[inline]
    fn takes_byte_vec(&self, len: usize) -> bool {
        self.depth.guard.is_named::<S::Error>() && len >= byte_vec::BYTES_MIN
    }

    /// Refuses an empty value inside a `Some`. MessagePack writes it like `None`, so the receiver
    /// would silently get another value.
    #[inline]
    fn check_nil(&self) -> Result<(), S::Error> {
        if self.depth.is_in_some() && self.depth.guard.is_named {
            return Err(S::Error::custom(
                "a `Some` that contains `None`, `()` or a JSON null would arrive as `None`; use an \
                 enum instead of the `Option`",
            ));
        }
        Ok(())
    }
}

impl<'g, S: Serializer> Serializer for Limited<'g, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    forward_leaves! {
        serialize_i8(value: i8) serialize_i16(value: i16) serialize_i32(value: i32)
        serialize_i64(value: i64) serialize_i128(value: i128)
        serialize_u8(value: u8) serialize_u16(value: u16) serialize_u32(value: u32)
        serialize_u64(value: u64) serialize_u128(value: u128)
        serialize_f32(value: f32) serialize_f64(value: f64) serialize_bool(value: bool)
        serialize_char(value: char) serialize_bytes(value: &[u8])
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn serialize_str(self, value: &str) -> Result<S::Ok, S::Error> {
        self.note_leaf("&str");
        self.depth.guard.check_text::<S::Error>(value);
        self.inner.serialize_str(value)
    }

    #[inline]
    fn serialize_unit_variant(
        self,
        name: Name,
        index: u32,
        variant: Name,
    ) -> Result<S::Ok, S::Error> {
        self.note_part(variant);
        let guard = self.depth.guard;
        guard.note_variant::<S::Error>(index);
        // Serde writes the tags of all adjacently tagged enums through one helper type.
        if guard.is_named::<S::Error>() {
            guard.look_up::<S::Error>(guard.current_type.get().without(name).variant(index));
            guard.check_place::<S::Error>("end");
        }
        self.inner.serialize_unit_variant(name, index, variant)
    }

    #[inline]
    fn serialize_none(self) -> Result<S::Ok, S::Error> {
        self.note_leaf("None");
        self.check_nil()?;
        self.inner.serialize_none()
    }

    #[inline]
    fn serialize_unit(self) -> Result<S::Ok, S::Error> {
        self.depth.guard.check_place::<S::Error>("()");
        self.check_nil()?;
        self.inner.serialize_unit()
    }

    /// MessagePack would write an empty array, which an untagged enum takes for a sequence.
    #[inline]
    fn serialize_unit_struct(self, name: Name) -> Result<S::Ok, S::Error> {
        self.note_leaf(name);
        if self.depth.guard.is_named && !self.depth.is_in_some() {
            return self.inner.serialize_unit();
        }
        self.inner.serialize_unit_struct(name)
    }

    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        let depth = self.depth.enter(S::Error::custom)?;
        depth.guard.step::<S::Error>(Step::Some);
        depth.guard.some_level.set(Some(depth.level));
        let written = self.inner.serialize_some(&depth.limit(value));
        depth.guard.some_level.set(None);
        written
    }

    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.note_part(name);
        let depth = self.depth.enter(S::Error::custom)?;
        if self.depth.is_in_some() {
            depth.guard.some_level.set(Some(depth.level));
        }
        self.inner
            .serialize_newtype_struct(name, &depth.limit(value))
    }

    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: Name,
        index: u32,
        variant: Name,
        value: &T,
    ) -> Result<S::Ok, S::Error> {
        self.note_part(variant);
        self.depth.guard.note_variant::<S::Error>(index);
        let depth = self.depth.enter(S::Error::custom)?;
        self.inner
            .serialize_newtype_variant(name, index, variant, &depth.limit(value))
    }

    type SerializeMap = Limited<'g, S::SerializeMap>;

    #[inline]
    fn serialize_map(self, len: Option<usize>) -> Result<Self::SerializeMap, S::Error> {
        // Serde writes a struct with a flattened field as a map of unknown length. Its decoder accepts
        // any value, but shows that only if the flattened part is not empty.
        if len.is_none() {
            self.depth.guard.require_trial();
        }
        self.depth.guard.step::<S::Error>(Step::Map);
        let depth = self.depth.enter(S::Error::custom)?;
        Ok(depth.limit(self.inner.serialize_map(len)?))
    }

    forward_containers! {
        serialize_seq(len: Option<usize>) -> SerializeSeq as Sequence;
        serialize_tuple(len: usize) -> SerializeTuple as Tuple;
        serialize_tuple_struct(name: Name, len: usize) -> SerializeTupleStruct named name;
        serialize_struct(name: Name, len: usize) -> SerializeStruct named name;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeTupleVariant named variant for index;
        serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeStructVariant named variant for index;
    }

    #[inline]
    fn collect_seq<I: IntoIterator<Item: Serialize>>(self, items: I) -> Result<S::Ok, S::Error> {
        let mut items = items.into_iter();
        let (len, len_max) = items.size_hint();
        if byte_vec::is_slice::<I>() && self.takes_byte_vec(len) {
            return byte_vec::serialize(&byte_vec::collect(items), self);
        }

        let mut sequence = self.serialize_seq(len_max.filter(|max| *max == len))?;
        items.try_for_each(|item| sequence.serialize_element(&item))?;
        SerializeSeq::end(sequence)
    }

    #[inline]
    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.note_leaf("&str");
        self.inner.collect_str(value)
    }

    #[inline]
    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

/// Implements the traits of containers, whose methods each write one nested value.
macro_rules! containers {
    ($($container:ident { $($method:ident($($key:ident)?) $(=> $step:ident)?)* })*) => {$(
        impl<C: $container> $container for Limited<'_, C> {
            type Ok = C::Ok;
            type Error = C::Error;

            $(
                #[inline]
                fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), C::Error> {
                    $(self.depth.guard.note_part::<C::Error>($key);)?
                    $(self.depth.guard.step::<C::Error>(Step::$step);)?
                    self.inner.$method($($key,)? &self.depth.limit(value))
                }

                $(
                    /// Postcard identifies fields by their position, so it cannot omit one.
                    fn skip_field(&mut self, $key: Name) -> Result<(), C::Error> {
                        if self.depth.guard.is_named {
                            self.depth.guard.check_omitted::<C::Error>($key);
                            return self.inner.skip_field($key);
                        }
                        self.depth.guard.skipped_field.set(Some($key));
                        Err(C::Error::custom($key))
                    }
                )?
            )*

            #[inline]
            fn end(self) -> Result<C::Ok, C::Error> {
                self.depth.guard.check_place::<C::Error>("end");
                self.inner.end()
            }
        }
    )*};
}

containers! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() => Element }
    SerializeTupleStruct { serialize_field() => Element }
    SerializeTupleVariant { serialize_field() => Element }
    SerializeStruct { serialize_field(key) }
    SerializeStructVariant { serialize_field(key) }
}

impl<C: SerializeMap> SerializeMap for Limited<'_, C> {
    type Ok = C::Ok;
    type Error = C::Error;

    #[inline]
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), C::Error> {
        let guard = self.depth.guard;

        // A tagged enum adds its tag to the map that it contains, whose own keys can repeat it.
        if cast!(key, &str).is_ok() && guard.is_by_place::<C::Error>() {
            guard.require_trial();
        }

        guard.advance::<C::Error>(Key::flipped);
        let written = self.inner.serialize_key(&self.depth.limit(key));
        guard.advance::<C::Error>(Key::flipped);
        written
    }

    #[inline]
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), C::Error> {
        self.inner.serialize_value(&self.depth.limit(value))
    }

    #[inline]
    fn end(self) -> Result<C::Ok, C::Error> {
        self.depth.guard.check_place::<C::Error>("end");
        self.inner.end()
    }
}
