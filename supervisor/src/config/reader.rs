//! A serde deserializer for a document that has environment variables in it.
//!
//! A variable has no type of its own, so the requested type decides how it is read. A string gets
//! the text exactly as it was written, and any other type gets the text read as TOML.

use std::slice;

use serde::de::{
    DeserializeSeed, Deserializer, Error as _, MapAccess, Visitor, value::MapAccessDeserializer,
};
use toml::de::Error;
use treewarden_base::config::{Field, Place, Value};

#[derive(Clone, Copy)]
pub(super) struct Reader<'d> {
    pub(super) field: &'d Field,
    /// The variables whose usual reading was rejected, and that get the other one.
    pub(super) flipped: &'d [Place],
}

/// Returns the variables in a field, which may be one itself.
pub(super) fn variables_in(field: &Field) -> Vec<Place> {
    match (&field.place, &field.text) {
        (Place::Variable(_), Some(_)) => vec![field.place.clone()],
        _ => field.children().iter().flat_map(variables_in).collect(),
    }
}

impl<'d> Reader<'d> {
    /// Returns the text of a variable if it is read as written. `usually` is the first choice.
    fn as_written(self, usually: bool) -> Option<&'d str> {
        let is_variable = matches!(self.field.place, Place::Variable(_));
        let is_flipped = self.flipped.contains(&self.field.place);
        let text = self.field.text.as_deref();
        text.filter(|_| is_variable && usually != is_flipped)
    }

    /// Returns the entries of a table that contains variables. `toml` reads all other values.
    fn entries(self) -> Option<Entries<'d>> {
        let Value::Table(fields) = &self.field.value else {
            return None;
        };
        let has_variables = self.field.text.is_none() && !variables_in(self.field).is_empty();
        has_variables.then(|| Entries {
            fields: fields.iter(),
            current: self,
        })
    }
}

fn to_toml(field: &Field) -> Result<toml::Value, Error> {
    Ok(match &field.value {
        Value::String(text) => toml::Value::String(text.clone()),
        Value::Integer(number) => toml::Value::Integer(
            i64::try_from(*number)
                .map_err(|_| Error::custom(format_args!("{number} is too large for TOML")))?,
        ),
        Value::Float(number) => toml::Value::Float(*number),
        Value::Boolean(is) => toml::Value::Boolean(*is),
        Value::Datetime(time) => toml::Value::Datetime(*time),
        Value::Array(items) => {
            toml::Value::Array(items.iter().map(to_toml).collect::<Result<_, _>>()?)
        }
        Value::Table(fields) => {
            let fields = fields.iter();
            let fields = fields.map(|field| Ok((field.name.clone(), to_toml(field)?)));
            toml::Value::Table(fields.collect::<Result<_, Error>>()?)
        }
    })
}

/// Implements the methods for types that read a variable as TOML.
macro_rules! as_toml {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, Error> {
            match self.entries() {
                Some(entries) => MapAccessDeserializer::new(entries).$method($($argument,)* visitor),
                None => to_toml(self.field)?.$method($($argument,)* visitor),
            }
        }
    )*};
}

/// Implements the methods for types that read a variable as it was written.
macro_rules! as_written {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match self.as_written(true) {
                Some(text) => visitor.visit_str(text),
                None => to_toml(self.field)?.$method(visitor),
            }
        }
    )*};
}

impl<'de> Deserializer<'de> for Reader<'_> {
    type Error = Error;

    /// Flattened structs and untagged enums do not name a type, so the text's form decides.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let is_text = matches!(self.field.value, Value::String(_) | Value::Datetime(_));
        match (self.as_written(is_text), self.entries()) {
            (Some(text), _) => visitor.visit_str(text),
            (None, Some(entries)) => visitor.visit_map(entries),
            (None, None) => to_toml(self.field)?.deserialize_any(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        // `toml` rejects a table that names more than one variant.
        match self.entries().filter(|entries| entries.fields.len() == 1) {
            Some(entries) => visitor.visit_enum(MapAccessDeserializer::new(entries)),
            None => to_toml(self.field)?.deserialize_enum(name, variants, visitor),
        }
    }

    as_written! { deserialize_str deserialize_string deserialize_char deserialize_identifier }

    as_toml! {
        deserialize_bool() deserialize_f32() deserialize_f64()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64() deserialize_u128()
        deserialize_bytes() deserialize_byte_buf() deserialize_unit() deserialize_ignored_any()
        deserialize_seq() deserialize_map()
        deserialize_unit_struct(name: &'static str)
        deserialize_tuple(length: usize)
        deserialize_tuple_struct(name: &'static str, length: usize)
        deserialize_struct(name: &'static str, fields: &'static [&'static str])
    }
}

struct Entries<'d> {
    fields: slice::Iter<'d, Field>,
    /// The value of the key that was returned last.
    current: Reader<'d>,
}

impl<'de> MapAccess<'de> for Entries<'_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        let Some(field) = self.fields.next() else {
            return Ok(None);
        };
        self.current.field = field;
        seed.deserialize(toml::Value::String(field.name.clone()))
            .map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(self.current)
    }
}
