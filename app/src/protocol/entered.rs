//! Converts the JSON that an operator has entered, and refuses a field that its type would ignore.
//!
//! Inside `flatten`, `tag` and `untagged`, serde does not tell its decoder about an ignored field. So
//! each field is replaced in turn. It is ignored if the result stays the same.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use treewarden_persistence::actor::CodecError;

/// A struct with only optional fields ignores the second, and an enum with `other` the first.
const PROBES: [&str; 2] = [r#""$probe""#, r#"{"$probe": 0}"#];

/// Decodes JSON as some type, and returns its CBOR.
pub(crate) type Convert = fn(&str) -> Result<Vec<u8>, CodecError>;

/// Converts `json` to CBOR, and fails if the type ignores one of its fields, at any depth.
///
/// It takes quadratic time, which the size limit of an action's request bounds.
pub(crate) fn convert_entered(json: &str, convert: Convert) -> Result<Vec<u8>, CodecError> {
    let converted = convert(json).map_err(without_position)?;

    // A `HashMap` has another order each time, so the results are compared by their sorted bytes.
    let sorted = |mut bytes: Vec<u8>| {
        bytes.sort_unstable();
        bytes
    };
    let expected = sorted(converted.clone());

    let mut values = vec![json];
    while let Some(value) = values.pop() {
        // A value is an array, an object or neither. A parse as the wrong type fails, and then adds
        // nothing.
        let items: Vec<&RawValue> = serde_json::from_str(value).unwrap_or_default();
        values.extend(items.into_iter().map(RawValue::get));

        let fields: BTreeMap<String, &RawValue> = serde_json::from_str(value).unwrap_or_default();
        for (name, field) in fields {
            // The field is a slice of `json`, so its address gives its offset.
            let start = field.get().as_ptr().addr() - json.as_ptr().addr();
            let end = start + field.get().len();
            let changes_nothing = |probe| {
                let probed = convert(&[&json[..start], probe, &json[end..]].concat());

                // An error also shows that the type reads the field.
                probed.is_ok_and(|bytes| sorted(bytes) == expected)
            };
            if PROBES.into_iter().all(changes_nothing) {
                return Err(format!("unknown field `{name}`").into());
            }
            values.push(field.get());
        }
    }
    Ok(converted)
}

/// Each value is parsed separately, so its line and column are not those of the entered text.
fn without_position(error: CodecError) -> CodecError {
    let Some(json) = error.downcast_ref::<serde_json::Error>() else {
        return error;
    };
    let position = format!(" at line {} column {}", json.line(), json.column());
    json.to_string().trim_end_matches(&position).into()
}
