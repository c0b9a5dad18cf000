//! The depth limit for serde's encoding traits.

use std::fmt::Display;

use serde::ser::{
    Error, Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant,
    SerializeTuple, SerializeTupleStruct, SerializeTupleVariant, Serializer,
};

use super::{Limited, proven::Key};

impl<T: Serialize + ?Sized> Serialize for Limited<'_, &T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let guard = self.depth.guard;
        let outer = guard.current_type.get();
        guard.note_type::<T>();
        let written = self.inner.serialize(self.depth.limit(serializer));
        guard.current_type.set(outer);
        written
    }
}

/// Forwards methods that write no nested value.
macro_rules! forward_leaves {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.note_part(stringify!($($type)*));
            self.inner.$method($($argument),*)
        }
    )*};
}

/// Forwards methods that start a container of nested values.
macro_rules! forward_containers {
    ($($method:ident($($argument:ident: $type:ty),*) -> $container:ident $(named $name:ident)? $(for $index:ident)?;)*) => {$(
        type $container = Limited<'g, S::$container>;

        #[cfg_attr(not(debug_assertions), inline(always))]
        fn $method(self, $($argument: $type),*) -> Result<Self::$container, S::Error> {
            $(self.note_part($name);)?
            $(self.depth.guard.note_variant($index);)?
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
        serialize_char(value: char) serialize_str(value: &str) serialize_bytes(value: &[u8])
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
        guard.note_variant(index);
        // Serde writes the tags of all adjacently tagged enums through one helper type.
        if guard.is_named {
            guard.look_up(guard.current_type.get().without(name).variant(index));
        }
        self.inner.serialize_unit_variant(name, index, variant)
    }

    #[inline]
    fn serialize_none(self) -> Result<S::Ok, S::Error> {
        self.note_part("None");
        self.check_nil()?;
        self.inner.serialize_none()
    }

    #[inline]
    fn serialize_unit(self) -> Result<S::Ok, S::Error> {
        self.check_nil()?;
        self.inner.serialize_unit()
    }

    /// MessagePack would write an empty array, which an untagged enum takes for a sequence.
    #[inline]
    fn serialize_unit_struct(self, name: Name) -> Result<S::Ok, S::Error> {
        self.note_part(name);
        if self.depth.guard.is_named && !self.depth.is_in_some() {
            return self.inner.serialize_unit();
        }
        self.inner.serialize_unit_struct(name)
    }

    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        let depth = self.depth.enter(S::Error::custom)?;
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
        self.depth.guard.note_variant(index);
        let depth = self.depth.enter(S::Error::custom)?;
        self.inner
            .serialize_newtype_variant(name, index, variant, &depth.limit(value))
    }

    type SerializeMap = Limited<'g, S::SerializeMap>;

    /// Serde writes a struct with a flattened field as a map of unknown length.
    #[inline]
    fn serialize_map(self, len: Option<usize>) -> Result<Self::SerializeMap, S::Error> {
        if len.is_none() {
            self.depth.guard.look_up(Key::FLATTENED);
        }
        let depth = self.depth.enter(S::Error::custom)?;
        Ok(depth.limit(self.inner.serialize_map(len)?))
    }

    forward_containers! {
        serialize_seq(len: Option<usize>) -> SerializeSeq;
        serialize_tuple(len: usize) -> SerializeTuple;
        serialize_tuple_struct(name: Name, len: usize) -> SerializeTupleStruct named name;
        serialize_struct(name: Name, len: usize) -> SerializeStruct named name;
        serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeTupleVariant named variant for index;
        serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize) -> SerializeStructVariant named variant for index;
    }

    #[inline]
    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.note_part("&str");
        self.inner.collect_str(value)
    }

    #[inline]
    fn is_human_readable(&self) -> bool {
        self.inner.is_human_readable()
    }
}

/// Implements the traits of containers, whose methods each write one nested value.
macro_rules! containers {
    ($($container:ident { $($method:ident($($key:ident)?))* })*) => {$(
        impl<C: $container> $container for Limited<'_, C> {
            type Ok = C::Ok;
            type Error = C::Error;

            $(
                #[inline]
                fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), C::Error> {
                    $(self.depth.guard.note_part::<C::Error>($key);)?
                    self.inner.$method($($key,)? &self.depth.limit(value))
                }

                $(
                    /// Postcard identifies fields by their position, so it cannot omit one.
                    fn skip_field(&mut self, $key: Name) -> Result<(), C::Error> {
                        if self.depth.guard.is_named {
                            let guard = self.depth.guard;
                            guard.look_up(guard.current_type.get().without($key));
                            return self.inner.skip_field($key);
                        }
                        self.depth.guard.skipped_field.set(Some($key));
                        Err(C::Error::custom($key))
                    }
                )?
            )*

            #[inline]
            fn end(self) -> Result<C::Ok, C::Error> {
                self.inner.end()
            }
        }
    )*};
}

containers! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() }
    SerializeTupleStruct { serialize_field() }
    SerializeTupleVariant { serialize_field() }
    SerializeStruct { serialize_field(key) }
    SerializeStructVariant { serialize_field(key) }
    SerializeMap { serialize_key() serialize_value() }
}
