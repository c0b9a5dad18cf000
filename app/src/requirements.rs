//! The bounds that `#[entity]` checks first, so that the compiler's first error names the fix, and
//! its choice of how to show a state. This module is not part of the public API.

use std::fmt::{Debug, Display};
use std::str::FromStr;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_entities::admin::payload_json;
use treewarden_persistence::actor::cbor;

#[diagnostic::on_unimplemented(
    message = "a reply is sent between processes, so `{Self}` must implement `Serialize` and \
               `Deserialize`",
    label = "derive both for each type in this reply",
    note = "instead of an error such as `anyhow::Error`, return an enum of your own or a `String`"
)]
pub trait EntityReply {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned> EntityReply for T {}

#[diagnostic::on_unimplemented(
    message = "a key is stored as text, so `{Self}` must implement `Display` and `FromStr`",
    label = "use a `String`, a number, or a struct of your own that implements both"
)]
pub trait EntityKey {}

#[diagnostic::do_not_recommend]
impl<T: Display + FromStr> EntityKey for T {}

/// A state. Method resolution of `(&&&Shown(state)).text()` selects the first implementation below
/// whose bound holds.
pub struct Shown<'a, T>(pub &'a T);

pub trait AsText {
    fn text(&self) -> Option<String>;
}

impl<T: Serialize> AsText for &&Shown<'_, T> {
    fn text(&self) -> Option<String> {
        let mut bytes = Vec::new();
        Some(match cbor::encode(self.0, &mut bytes) {
            Ok(()) => payload_json(&bytes),
            Err(error) => format!("failed to encode the state: {error}"),
        })
    }
}

impl<T: Debug> AsText for &Shown<'_, T> {
    fn text(&self) -> Option<String> {
        Some(format!("{:?}", self.0))
    }
}

impl<T> AsText for Shown<'_, T> {
    fn text(&self) -> Option<String> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::needless_borrow, reason = "`#[entity]` generates this call")]
    fn state_is_shown_as_json_or_else_in_its_debug_form() {
        #[derive(Debug, Serialize)]
        struct Cart {
            items: u8,
        }
        #[derive(Debug)]
        struct OnlyDebug;
        struct Opaque;

        let cart = Cart { items: 2 };
        assert_eq!((&&&Shown(&cart)).text().unwrap(), r#"{"items":2}"#);
        assert_eq!((&&&Shown(&OnlyDebug)).text().unwrap(), "OnlyDebug");
        assert_eq!((&&&Shown(&Opaque)).text(), None);
    }
}
