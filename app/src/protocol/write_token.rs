//! [`WriteToken`]. It names the ranges that were written, and no position in their logs.
//!
//! A token is created after its write is durable. A read model that catches up with those ranges at
//! any later time therefore has the write, whichever node, release or store then has them.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::fmt;
use std::str::FromStr;

use axum::extract::{FromRequestParts, Query};
use axum::http::request::Parts;
use axum::response::{IntoResponse, IntoResponseParts, Response, ResponseParts};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::base::{RANGES, Range, ReadModelError};

const HEADER: &str = "write-token";
/// The start of the text, which identifies its format.
const FORMAT: &str = "w1";

/// Makes a later query wait until its read model has a write. [`Call::with_token`] returns it.
///
/// It converts to and from a short text, which is valid on every node and does not expire. The
/// default stands for no write.
///
/// As part of an axum response, it sets the header `Write-Token`. As an extractor, it reads that
/// header and the query parameter `write_token`. Both are optional, and can have several tokens with
/// commas between them. A request with an invalid token gets status 400.
///
/// [`Call::with_token`]: crate::Call::with_token
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteToken(pub(crate) BTreeSet<Range>);

impl WriteToken {
    pub(crate) fn of(key: &String) -> Self {
        Self([Range::of(key)].into())
    }

    /// Adds the writes of another token.
    pub fn merge(&mut self, other: &Self) {
        self.0.extend(other.0.iter().copied());
    }
}

impl fmt::Display for WriteToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(FORMAT)?;
        self.0.iter().try_for_each(|range| write!(f, "-{range}"))
    }
}

impl FromStr for WriteToken {
    type Err = ReadModelError;

    fn from_str(text: &str) -> Result<Self, ReadModelError> {
        let mut ranges = BTreeSet::new();
        for token in text
            .split(',')
            .map(str::trim)
            .filter(|part| !part.is_empty())
        {
            let mut parts = token.split('-');
            if parts.next() != Some(FORMAT) {
                return Err(ReadModelError::InvalidToken);
            }
            for part in parts {
                let range = part.parse().ok().filter(|range| *range < RANGES);
                ranges.insert(Range(range.ok_or(ReadModelError::InvalidToken)?));
            }
        }
        Ok(Self(ranges))
    }
}

impl Serialize for WriteToken {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.to_string())
    }
}

impl<'de> Deserialize<'de> for WriteToken {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

impl IntoResponse for WriteToken {
    fn into_response(self) -> Response {
        (self, ()).into_response()
    }
}

impl IntoResponseParts for WriteToken {
    type Error = Infallible;

    fn into_response_parts(self, mut parts: ResponseParts) -> Result<ResponseParts, Infallible> {
        let value = self.to_string().try_into().expect("a token is ASCII");
        parts.headers_mut().append(HEADER, value);
        Ok(parts)
    }
}

impl<S: Sync> FromRequestParts<S> for WriteToken {
    type Rejection = ReadModelError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ReadModelError> {
        #[derive(Deserialize)]
        struct Parameters {
            #[serde(default)]
            write_token: WriteToken,
        }
        let parameters = Query::<Parameters>::try_from_uri(&parts.uri);
        let Query(parameters) = parameters.map_err(|_| ReadModelError::InvalidToken)?;
        let mut token = parameters.write_token;
        for value in parts.headers.get_all(HEADER) {
            let text = value.to_str().map_err(|_| ReadModelError::InvalidToken)?;
            token.merge(&text.parse()?);
        }
        Ok(token)
    }
}
