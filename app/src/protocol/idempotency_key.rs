//! [`IdempotencyKey`], and its HTTP header.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;

use crate::base::CallError;

const BYTES_MAX: usize = 255;

/// An optional key that makes a [call](crate::Call::idempotency_key) safe to repeat.
///
/// As an axum extractor, it reads the `Idempotency-Key` header. The value can be a quoted string,
/// as the IETF draft specifies, or bare text. A request without the header has no key. A request
/// with a malformed, empty or repeated header, or with a key of more than 255 bytes, gets status
/// 400.
///
/// Text and `Option`s of text convert into it.
///
/// # Examples
///
/// [`App::run`](crate::App::run) shows the extractor.
///
/// ```
/// # use treewarden_app::IdempotencyKey;
/// # fn main() {
/// assert_eq!(IdempotencyKey::from("delivery-1").as_str(), Some("delivery-1"));
/// assert_eq!(IdempotencyKey::from(None::<String>).as_str(), None);
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IdempotencyKey(Option<String>);

impl IdempotencyKey {
    /// Returns the key, if there is one.
    #[must_use]
    pub fn as_str(&self) -> Option<&str> {
        self.0.as_deref()
    }

    pub(crate) fn checked(self) -> Result<Option<String>, CallError> {
        match self.0 {
            Some(key) if !(1..=BYTES_MAX).contains(&key.len()) => Err(CallError::InvalidKey(
                format!("it has {} bytes, and must have 1 to {BYTES_MAX}", key.len()),
            )),
            key => Ok(key),
        }
    }
}

impl From<String> for IdempotencyKey {
    fn from(key: String) -> Self {
        Self(Some(key))
    }
}

impl From<&String> for IdempotencyKey {
    fn from(key: &String) -> Self {
        key.clone().into()
    }
}

impl From<&str> for IdempotencyKey {
    fn from(key: &str) -> Self {
        key.to_owned().into()
    }
}

/// Converts the key of a [`Delivery`](crate::Delivery).
impl From<treewarden_resilience::IdempotencyKey> for IdempotencyKey {
    fn from(key: treewarden_resilience::IdempotencyKey) -> Self {
        key.to_string().into()
    }
}

impl<T: Into<Self>> From<Option<T>> for IdempotencyKey {
    fn from(key: Option<T>) -> Self {
        key.map_or(Self(None), Into::into)
    }
}

impl<S: Sync> FromRequestParts<S> for IdempotencyKey {
    type Rejection = CallError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, CallError> {
        let invalid = |cause: &str| CallError::InvalidKey(cause.into());
        let mut values = parts.headers.get_all("idempotency-key").iter();
        let Some(value) = values.next() else {
            return Ok(Self(None));
        };
        if values.next().is_some() {
            return Err(invalid("the request has more than one"));
        }
        let text = value.to_str();
        let text = text.map_err(|_| invalid("it must be printable ASCII"))?;
        let key = match text.trim().strip_prefix('"') {
            Some(quoted) => unquote(quoted).ok_or_else(|| invalid("its quotes are malformed"))?,
            None => text.trim().to_owned(),
        };
        Self::from(key).checked().map(Self)
    }
}

/// Parses a string of RFC 8941 after its opening quote. Parameters after the string are ignored.
fn unquote(quoted: &str) -> Option<String> {
    let mut text = String::new();
    let mut rest = quoted.chars();
    loop {
        match rest.next()? {
            '"' => return matches!(rest.next(), None | Some(';')).then_some(text),
            '\\' => text.push(rest.next().filter(|c| matches!(c, '"' | '\\'))?),
            c => text.push(c),
        }
    }
}
