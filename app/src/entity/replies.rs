//! Converts the entity's state within a reply, if its owner runs the previous or the next release.
//!
//! A reply has no version on the wire. So only a reply that does not decode is converted, and only
//! if exactly one neighboring version of the state makes it decode.

use std::any::Any;

use ciborium::Value;
use treewarden_persistence::actor::{Stored, cbor};

use super::DurableEntity;

const SPARED_MAX: u32 = 6;

/// Decodes a state of the version at this distance from the current one, and encodes it again.
type Convert = fn(i32, &[u8]) -> Option<Vec<u8>>;

/// The [`Convert`] of an entity type. Only a state-stored entity has a stored state.
pub(super) fn convert<E: DurableEntity>(distance: i32, bytes: &[u8]) -> Option<Vec<u8>> {
    let state: &dyn Any = &E::default();
    let (name, version) = state.downcast_ref::<E::Event>()?.format();
    let state = E::Event::decode(name, version.checked_add_signed(distance)?, bytes).ok()?;
    let mut bytes = Vec::new();
    state.encode(&mut bytes).ok()?;
    Some(bytes)
}

/// Returns the only conversion of a reply that `decodes` accepts.
#[cold]
pub(super) fn converted(
    reply: &[u8],
    convert: Convert,
    decodes: fn(&[u8]) -> bool,
) -> Option<Vec<u8>> {
    let mut candidates = [-1, 1].into_iter().filter_map(|distance| {
        // A struct that contains the state can have the same fields, so outer levels are spared in turn.
        (0..=SPARED_MAX).find_map(|spared| {
            let mut value = cbor::decode(reply).ok()?;
            convert_within(&mut value, &|bytes| convert(distance, bytes), spared);
            encoded(&value).filter(|bytes| decodes(bytes))
        })
    });
    candidates.next().filter(|_| candidates.next().is_none())
}

/// Converts each outermost state below `spared` levels. The decoder has bounded the depth.
fn convert_within(value: &mut Value, convert: &dyn Fn(&[u8]) -> Option<Vec<u8>>, spared: u32) {
    let below = spared.saturating_sub(1);
    if spared == 0
        && let Some(state) = encoded(value).and_then(|bytes| cbor::decode(&convert(&bytes)?).ok())
    {
        *value = state;
    } else if let Value::Array(items) = value {
        for item in items {
            convert_within(item, convert, below);
        }
    } else if let Value::Map(entries) = value {
        for (_, item) in entries {
            convert_within(item, convert, below);
        }
    }
}

fn encoded(value: &Value) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    cbor::encode(value, &mut bytes).ok()?;
    Some(bytes)
}
