//! Writes any serde value as JSON that `jsonb` accepts.
//!
//! The result is that of `serde_json`, except where that would fail, lose data or be refused:
//!
//! | Value | Form |
//! |---|---|
//! | A NUL in a text | `␀` (U+2400) |
//! | NaN and the infinities | `"NaN"`, `"Infinity"` and `"-Infinity"`, which cast to `float8` |
//! | A map key that is not a text | Its JSON as a text |
//! | Bytes | `"\\x0a1b"`, which casts to `bytea` |

use std::fmt::{Debug, Display, Write};

use serde::de::value::Error;
use serde::ser::{self, Error as _, Serialize, Serializer};

use crate::protocol::hex;

/// The server parses recursively, and a `jsonb` has at most 256 MiB.
const DEPTH_MAX: usize = 256;
const BYTES_MAX: usize = 32 << 20;

pub(super) const NUL: char = '␀';

type Written = Result<(), Error>;

pub(super) fn to_json<T: Serialize>(value: &T) -> Result<String, String> {
    let mut json = Json::default();
    value
        .serialize(&mut json)
        .map_err(|error| error.to_string())?;
    json.finish()
}

#[derive(Default)]
struct Json {
    text: String,
    /// The closing bracket of each open array or object.
    open: Vec<char>,
}

impl Json {
    fn finish(self) -> Result<String, String> {
        if self.text.len() > BYTES_MAX {
            return Err(format!("its JSON has more than {BYTES_MAX} bytes"));
        }
        Ok(self.text)
    }

    fn plain(&mut self, value: &dyn Display) -> Written {
        write!(self.text, "{value}").map_err(Error::custom)
    }

    fn float(&mut self, value: f64, shortest: &dyn Debug) -> Written {
        match value {
            f64::INFINITY => self.string("Infinity"),
            f64::NEG_INFINITY => self.string("-Infinity"),
            _ if value.is_nan() => self.string("NaN"),
            _ => self.plain(&format_args!("{shortest:?}")),
        }
    }

    fn string(&mut self, text: &str) -> Written {
        self.text.push('"');
        for character in text.chars() {
            match character {
                '\0' => self.text.push(NUL),
                '"' | '\\' => self.text.extend(['\\', character]),
                ..' ' => self.plain(&format_args!("\\u{:04x}", u32::from(character)))?,
                _ => self.text.push(character),
            }
        }
        self.plain(&'"')
    }

    fn begin(&mut self, [opening, closing]: [char; 2]) -> Result<&mut Self, Error> {
        if self.open.len() == DEPTH_MAX {
            return Err(Error::custom(format_args!(
                "it is nested more than {DEPTH_MAX} levels deep"
            )));
        }
        self.text.push(opening);
        self.open.push(closing);
        Ok(self)
    }

    fn close(&mut self, levels: usize) -> Written {
        for _ in 0..levels {
            self.text.extend(self.open.pop());
        }
        Ok(())
    }

    /// Starts an item of an array or an object.
    fn item(&mut self) -> &mut Self {
        if !self.text.ends_with(['[', '{']) {
            self.text.push(',');
        }
        self
    }

    fn field(&mut self, name: &str) -> Result<&mut Self, Error> {
        self.item().string(name)?;
        self.text.push(':');
        Ok(self)
    }

    fn variant(&mut self, name: &str) -> Result<&mut Self, Error> {
        self.begin(OBJECT)?.field(name)
    }

    /// Turns the value that was written from `start` on into the key of an object.
    fn end_key(&mut self, start: usize) -> Written {
        if !self.text[start..].starts_with('"') {
            let key = self.text.split_off(start);
            self.string(&key)?;
        }
        // The escapes double with each map that is part of a key.
        if self.text.len() > BYTES_MAX {
            return Err(Error::custom("its JSON is too large"));
        }
        self.plain(&':')
    }
}

const ARRAY: [char; 2] = ['[', ']'];
const OBJECT: [char; 2] = ['{', '}'];

macro_rules! plain {
    ($($method:ident: $type:ty),*) => {$(
        fn $method(self, value: $type) -> Written {
            self.plain(&value)
        }
    )*};
}

impl Serializer for &mut Json {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    plain! {
        serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64,
        serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64,
        serialize_i128: i128, serialize_u128: u128, serialize_bool: bool
    }

    fn serialize_f32(self, value: f32) -> Written {
        self.float(value.into(), &value)
    }

    fn serialize_f64(self, value: f64) -> Written {
        self.float(value, &value)
    }

    fn serialize_char(self, value: char) -> Written {
        self.string(value.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, value: &str) -> Written {
        self.string(value)
    }

    fn serialize_bytes(self, value: &[u8]) -> Written {
        self.string(&format!("\\x{}", hex(value.iter().copied())))
    }

    fn serialize_none(self) -> Written {
        self.serialize_unit()
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Written {
        self.plain(&"null")
    }

    fn serialize_unit_struct(self, _: &str) -> Written {
        self.serialize_unit()
    }

    fn serialize_unit_variant(self, _: &str, _: u32, name: &str) -> Written {
        self.string(name)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Written {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T>(self, _: &str, _: u32, name: &str, value: &T) -> Written
    where
        T: Serialize + ?Sized,
    {
        value.serialize(self.variant(name)?)?;
        self.close(1)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Error> {
        self.begin(ARRAY)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Error> {
        self.begin(ARRAY)
    }

    fn serialize_tuple_struct(self, _: &str, _: usize) -> Result<Self, Error> {
        self.begin(ARRAY)
    }

    fn serialize_tuple_variant(self, _: &str, _: u32, name: &str, _: usize) -> Result<Self, Error> {
        self.variant(name)?.begin(ARRAY)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Error> {
        self.begin(OBJECT)
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Self, Error> {
        self.begin(OBJECT)
    }

    fn serialize_struct_variant(
        self,
        _: &str,
        _: u32,
        name: &str,
        _: usize,
    ) -> Result<Self, Error> {
        self.variant(name)?.begin(OBJECT)
    }
}

/// Implements one of serde's traits for an array or a struct, which has `$levels` open brackets.
macro_rules! compound {
    ($($trait:ident::$method:ident($($name:ident)?) closes $levels:literal;)*) => {$(
        impl ser::$trait for &mut Json {
            type Ok = ();
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &str,)? value: &T) -> Written {
                value.serialize(compound!(self $($name)?))
            }

            fn end(self) -> Written {
                self.close($levels)
            }
        }
    )*};
    ($json:ident) => { $json.item() };
    ($json:ident $name:ident) => { $json.field($name)? };
}

compound! {
    SerializeSeq::serialize_element() closes 1;
    SerializeTuple::serialize_element() closes 1;
    SerializeTupleStruct::serialize_field() closes 1;
    SerializeTupleVariant::serialize_field() closes 2;
    SerializeStruct::serialize_field(name) closes 1;
    SerializeStructVariant::serialize_field(name) closes 2;
}

impl ser::SerializeMap for &mut Json {
    type Ok = ();
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Written {
        let start = self.item().text.len();
        key.serialize(&mut **self)?;
        self.end_key(start)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Written {
        value.serialize(&mut **self)
    }

    fn end(self) -> Written {
        self.close(1)
    }
}
