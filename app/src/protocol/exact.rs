//! Decodes JSON without changing its numbers.
//!
//! `serde_json` can be wrong in the last bit of a float, and passes a decimal type a float. Its
//! features against that would change the JSON of the whole program. So it only splits the text
//! here, and each number is parsed as the type that asks for it.

use std::any::type_name;
use std::fmt;

use serde::de::value::{MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Error as _, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_json::value::RawValue;
use serde_json::{Error, Result, Value};

const DEPTH_MAX: u8 = 128;

/// Decodes a value. A type that accepts any JSON, as decimal types do, gets a number as text if a
/// float would round it. If it refuses that, it gets the nearest float.
pub(crate) fn from_json<T: DeserializeOwned>(text: &str) -> Result<T> {
    let raw = serde_json::from_str(text)?;
    let decode = |rounds| {
        T::deserialize(Exact {
            raw,
            rounds,
            depth: 0,
            is_key: false,
        })
    };
    decode(false).or_else(|_| decode(true))
}

#[derive(Clone, Copy)]
struct Exact<'a> {
    raw: &'a RawValue,
    rounds: bool,
    depth: u8,
    /// The key of a map has quotes even if it is a number.
    is_key: bool,
}

type Entries<'a> = Vec<(Exact<'a>, Exact<'a>)>;

impl<'a> Exact<'a> {
    fn child(self, raw: &'a RawValue, is_key: bool) -> Self {
        let depth = self.depth + 1;
        Self {
            raw,
            depth,
            is_key,
            ..self
        }
    }

    fn entries(self) -> Result<MapDeserializer<'a, impl Iterator<Item = (Self, Self)>, Error>> {
        Ok(MapDeserializer::new(
            self.raw.deserialize_map(self)?.into_iter(),
        ))
    }

    /// Returns the text to parse. SQL writes a whole `numeric` with its scale, as in `5.00`.
    fn scalar(self) -> &'a str {
        let text = self
            .raw
            .get()
            .trim_matches(|letter| self.is_key && letter == '"');
        text.trim_end_matches('0').strip_suffix('.').unwrap_or(text)
    }

    fn first_byte(self) -> Result<u8> {
        if self.depth >= DEPTH_MAX {
            return Err(Error::custom("the JSON is nested too deeply"));
        }
        Ok(self.raw.get().as_bytes()[0])
    }

    /// Returns whether this is a number whose digits neither an integer nor a float keeps.
    fn would_round(self, float: f64) -> bool {
        let text = self.raw.get();
        let digits = |number: &str| number.replace('.', "").trim_end_matches('0').to_owned();
        !text.contains(['e', 'E']) && digits(text) != digits(&float.to_string())
    }
}

impl<'a> Visitor<'a> for Exact<'a> {
    type Value = Entries<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> std::result::Result<Entries<'a>, A::Error> {
        let mut entries = Vec::new();
        while let Some((key, value)) = map.next_entry()? {
            entries.push((self.child(key, true), self.child(value, false)));
        }
        Ok(entries)
    }
}

impl<'a> IntoDeserializer<'a, Error> for Exact<'a> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// Defines methods that parse the text. `serde_json` reports a value of another type.
macro_rules! parse {
    ($($method:ident $visit:ident)*) => {$(
        fn $method<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
            let text = self.scalar();
            match text.parse() {
                Ok(value) if !text.parse().is_ok_and(f64::is_infinite) => visitor.$visit(value),
                _ => self.raw.$method(visitor),
            }
        }
    )*};
}

/// Defines methods for types that contain no floats.
macro_rules! delegate {
    ($($method:ident)*) => {$(
        fn $method<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
            self.raw.$method(visitor)
        }
    )*};
}

impl<'a> Deserializer<'a> for Exact<'a> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        let text = self.raw.get();
        let is_integer = text.parse::<u64>().is_ok() || text.parse::<i64>().is_ok();
        // A `Value` would accept the text, but its number would then be a string.
        let rounds = self.rounds || type_name::<V::Value>() == type_name::<Value>();

        match (self.first_byte()?, text.parse::<f64>()) {
            (b'{', _) => self.entries()?.deserialize_any(visitor),
            (b'[', _) => {
                let items: Vec<&RawValue> = serde_json::from_str(text)?;
                let items = items.into_iter().map(|item| self.child(item, false));
                SeqDeserializer::new(items).deserialize_any(visitor)
            }
            _ if is_integer => self.raw.deserialize_any(visitor),
            (_, Ok(float)) if !rounds && self.would_round(float) => visitor.visit_str(text),
            (_, Ok(float)) if float.is_finite() => visitor.visit_f64(float),
            _ => self.raw.deserialize_any(visitor),
        }
    }

    fn deserialize_f32<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.scalar().parse::<f32>() {
            Ok(float) if float.is_finite() => visitor.visit_f32(float),
            Ok(_) => Err(Error::custom("the number is out of range for an f32")),
            Err(_) => self.raw.deserialize_f32(visitor),
        }
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value> {
        match self.raw.get() {
            "null" => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        if name.starts_with("$serde_json") {
            return self.raw.deserialize_newtype_struct(name, visitor);
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'a>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        if self.first_byte()? != b'{' {
            return self.raw.deserialize_enum(name, variants, visitor);
        }
        let mut entries = self.entries()?;
        let value = visitor.visit_enum(MapAccessDeserializer::new(&mut entries))?;
        entries.end().map(|()| value)
    }

    parse! {
        deserialize_bool visit_bool deserialize_f64 visit_f64
        deserialize_i8 visit_i8 deserialize_i16 visit_i16 deserialize_i32 visit_i32
        deserialize_i64 visit_i64 deserialize_i128 visit_i128
        deserialize_u8 visit_u8 deserialize_u16 visit_u16 deserialize_u32 visit_u32
        deserialize_u64 visit_u64 deserialize_u128 visit_u128
    }

    delegate! {
        deserialize_char deserialize_str deserialize_string deserialize_bytes deserialize_byte_buf
        deserialize_identifier deserialize_ignored_any
    }

    forward_to_deserialize_any! {
        <V: Visitor<'a>> unit unit_struct seq tuple tuple_struct map struct
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(tag = "type")]
    enum Tagged {
        Point { x: f64 },
    }

    /// Accepts any JSON, as a decimal type does.
    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(untagged)]
    enum Decimal {
        Float(f64),
        Digits(String),
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(deny_unknown_fields)]
    enum Command {
        Unit,
        Pair(i8, Option<char>),
        Named { wide: u128, text: String },
        Map(BTreeMap<u32, Vec<Command>>),
        Tagged(Tagged),
        Json(Value),
        Float(f64),
    }

    #[test]
    fn floats_keep_their_last_bit() {
        for float in (1..1000).map(|number| f64::from(number) / 7.0 + 0.5) {
            assert_eq!(from_json::<f64>(&float.to_string()).unwrap(), float);
            assert_eq!(from_json::<Value>(&float.to_string()).unwrap(), float);
        }
    }

    #[test]
    fn number_is_accepted_if_its_type_can_hold_it() {
        assert_eq!(
            from_json::<(u64, u64, f32)>("[50.00, 100, 0.10]").unwrap(),
            (50, 100, 0.1)
        );
        assert!(from_json::<u64>("5.10").is_err());
        assert!(from_json::<f32>("1e39").is_err());
    }

    #[test]
    fn decimal_keeps_its_digits_beside_floats() {
        let long = "0.33333333333333333333";
        let decoded: (Decimal, Decimal, f64, Value) =
            from_json(&format!("[{long}, 19.90, {long}, {long}]")).unwrap();
        let third = 1.0 / 3.0;
        assert_eq!(
            decoded,
            (
                Decimal::Digits(long.into()),
                Decimal::Float(19.9),
                third,
                third.into()
            )
        );

        let tagged = from_json::<Tagged>(&format!(r#"{{"type": "Point", "x": {long}}}"#));
        assert_eq!(tagged.unwrap(), Tagged::Point { x: third });
    }

    #[test]
    fn other_values_decode_or_fail_as_in_serde_json() {
        let deep = format!(r#"{{"Json": {}{}}}"#, "[".repeat(999), "]".repeat(999));
        for text in [
            r#" "Unit" "#,
            r#"{"Unit": null}"#,
            r#"{"Unit": null, "Float": 1}"#,
            r#"{"Pair": [-1, null]}"#,
            r#"{"Pair": [1, "\n", 2]}"#,
            r#"{"Pair": [128, "a"]}"#,
            r#"{"Pair": ["1", "a"]}"#,
            r#"{"Named": {"wide": 99999999999999999999999, "text": "\"é"}}"#,
            r#"{"Named": [1, "a"]}"#,
            r#"{"Named": [1, 0.33333333333333333333]}"#,
            r#"{"Named": {"wide": 1, "text": "", "more": 1}}"#,
            r#"{"Map": {"7": ["Unit", {"Map": {}}]}}"#,
            r#"{"Tagged": {"x": 2, "type": "Point"}}"#,
            r#"{"Json": {"1": [true, null, -3, 1.5, "2"]}}"#,
            r#"{"Float": 1e999}"#,
            "{}",
            &deep,
        ] {
            let expected = serde_json::from_str::<Command>(text).ok();
            assert_eq!(from_json(text).ok(), expected, "{text}");
        }
    }
}
