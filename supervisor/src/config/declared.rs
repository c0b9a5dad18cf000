//! Finds the fields that a type declares, including those that have no value.

use std::cell::Cell;

use serde::de::value::{Error, MapDeserializer};
use serde::de::{DeserializeOwned, Deserializer, Error as _, IntoDeserializer, Visitor};

/// Returns the field names of the struct at this path within `T`, or none if it is not a struct.
pub(super) fn fields<T: DeserializeOwned>(path: &[String]) -> &'static [&'static str] {
    let found = &Cell::default();
    // The probe has no values, so the result is always an error.
    drop(T::deserialize(Probe { path, found }));
    found.get()
}

struct Probe<'a> {
    path: &'a [String],
    found: &'a Cell<&'static [&'static str]>,
}

impl<'de> Deserializer<'de> for Probe<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let Some((name, path)) = self.path.split_first() else {
            return Err(Error::custom("the probe has ended"));
        };
        let entry = (name.as_str(), Probe { path, ..self });
        visitor.visit_map(MapDeserializer::new([entry].into_iter()))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if self.path.is_empty() {
            self.found.set(fields);
        }
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl IntoDeserializer<'_> for Probe<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;
    use std::time::Duration;

    use super::fields;

    #[test]
    fn fields_of_an_optional_section_are_found() {
        type Nested = Range<Option<Duration>>;
        assert_eq!(fields::<Nested>(&[]), ["start", "end"]);
        assert_eq!(fields::<Nested>(&["end".into()]), ["secs", "nanos"]);
        assert!(fields::<Nested>(&["other".into()]).is_empty());
    }
}
