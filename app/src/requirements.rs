//! The bounds that `#[entity]` checks first, so that the compiler's first error names the fix. This
//! module is not part of the public API.

use std::fmt::Display;
use std::str::FromStr;

use serde::Serialize;
use serde::de::DeserializeOwned;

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
