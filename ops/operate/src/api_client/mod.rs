//! A blocking client for the dashboard API of a running service.
//!
//! Experiments and the `treewarden` command share it. It connects directly, whatever the proxy
//! variables say, and follows no redirects, so the token only reaches the given address.

mod address;
#[cfg(test)]
mod tests;

use std::{fmt::Write as _, io, path::Path, sync::Arc, time::Duration};

use serde_json::Value;
use treewarden_base::{secret, text};
use ureq::{
    Agent,
    http::{Request, StatusCode, header},
    tls::{Certificate, PemItem, RootCerts, TlsConfig},
};

pub use address::{Address, AddressError, redacted};

use crate::{http::TOKEN_VARIABLE, token_file};

/// The default address of the dashboard.
pub const ADDR: &str = "127.0.0.1:9465";

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: u64 = 256 << 20;
/// The number of characters of an unexpected response that a message quotes.
const QUOTED_MAX: usize = 300;

/// A response of any status.
#[derive(Debug)]
pub struct Response {
    /// The HTTP status.
    pub status: StatusCode,
    /// The body, with invalid UTF-8 replaced.
    pub body: String,
    /// The remedy for a redirect or a missing token.
    hint: Option<String>,
}

impl Response {
    /// Returns the body as JSON, or `null` if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }

    /// Describes a response that the caller did not expect, on one line.
    pub fn describe(&self) -> String {
        let json = self.json();
        let is_message = self.status.is_client_error() && !self.body.starts_with('<');
        let message = json["error"].as_str();
        let message = message.or(is_message.then_some(&self.body)).unwrap_or("");
        let mut line = format!("HTTP {}", self.status);
        if !message.trim().is_empty() {
            line.extend(": ".chars().chain(message.trim().chars().take(QUOTED_MAX)));
        }
        line.extend(self.hint.iter().map(|hint| format!("; {hint}")));
        plain(&line).replace('\n', " ")
    }

    /// Returns the result of an action: the service's report, or the reason for its refusal.
    pub fn outcome(&self) -> Result<String, String> {
        let json = self.json();
        match (json["done"].as_str(), json["error"].as_str()) {
            (Some(done), _) => Ok(plain(done)),
            (None, Some(why)) if self.hint.is_none() => Err(plain(why)),
            (None, _) => Err(self.describe()),
        }
    }
}

/// Sends a GET request, or a POST request if there is a JSON body. `timeout` covers all of it.
///
/// The token in `TREEWARDEN_TOKEN` is sent over TLS and to loopback addresses. Without one, a
/// loopback address gets the token that a service of this user has generated for its port. For TLS,
/// the file in `TREEWARDEN_CA` replaces the system's certificate authorities.
///
/// # Errors
///
/// Fails if the address is invalid, or if no complete response of at most 256 MiB arrives in time.
pub fn request(
    addr: &str,
    target: &str,
    json: Option<&str>,
    timeout: Duration,
) -> io::Result<Response> {
    Client::new(addr, timeout)?.send(target, json)
}

/// Returns the URL that signs a browser in to the dashboard, without checking it. It has the token
/// that [`request`] would send, in its fragment, which a browser sends to no server.
///
/// # Errors
///
/// Fails if the address is invalid, or if the file with the token cannot be read.
pub fn link(addr: &str) -> io::Result<String> {
    let client = Client::new(addr, CONNECT_TIMEOUT)?;
    let base = &client.address.base;
    Ok(match client.token() {
        Some(token) => format!("{base}/#token={}", encoded(token)),
        None => format!("{base}/"),
    })
}

struct Client {
    address: Address,
    /// Empty if there is none.
    token: String,
    timeout: Duration,
    bytes_max: u64,
}

impl Client {
    fn new(addr: &str, timeout: Duration) -> io::Result<Self> {
        let invalid = |error: String| io::Error::new(io::ErrorKind::InvalidInput, error);
        let mut address: Address = addr.parse().map_err(|error| invalid(format!("{error}")))?;

        let given = secret::read(TOKEN_VARIABLE, |name| std::env::var_os(name)).map_err(invalid)?;
        let token = match given.filter(|token| !token.is_empty()) {
            None if address.is_loopback => {
                // Another user can listen at the same port of `::1`, which the name may mean too.
                address.base = (address.base).replacen("http://localhost:", "http://127.0.0.1:", 1);
                token_file::read(address.port)
            }
            given => given,
        };

        Ok(Self {
            address,
            token: text::trim(&token.unwrap_or_default()).replace(char::is_control, ""),
            timeout,
            bytes_max: RESPONSE_BYTES_MAX,
        })
    }

    /// Sends a GET request, or a POST request if `json` is given. `target` is the path and the
    /// query. An error status is returned as a response, with a hint for a redirect or status 401.
    fn send(&self, target: &str, json: Option<&str>) -> io::Result<Response> {
        let agent = self.agent()?;
        let mut request = Request::builder().uri(format!("{}{target}", self.address.base));
        if let Some(token) = self.token() {
            request = request.header(
                header::AUTHORIZATION,
                format!("Bearer {token}").into_bytes(),
            );
        }

        let response = match json {
            None => agent.run(request.body(()).map_err(io::Error::other)?),
            Some(json) => {
                // The server requires `Treewarden-Action`, which a cross-origin page cannot send
                // without a CORS preflight.
                let request = request
                    .method("POST")
                    .header(header::CONTENT_TYPE, "application/json")
                    .header("Treewarden-Action", "1");
                agent.run(request.body(json).map_err(io::Error::other)?)
            }
        };

        let (head, body) = response.map_err(|error| self.error(error))?.into_parts();
        let body = body.into_with_config().limit(self.bytes_max).read_to_vec();
        let body = body.map_err(|error| self.error(error))?;

        let location = head.headers.get(header::LOCATION);
        let hint = match location.and_then(|location| location.to_str().ok()) {
            Some(location) if head.status.is_redirection() => Some(format!(
                "redirects are not followed, and this one leads to {}",
                redacted(location)
            )),
            _ if head.status == StatusCode::UNAUTHORIZED => Some(self.token_hint().to_owned()),
            _ => None,
        };

        Ok(Response {
            status: head.status,
            body: String::from_utf8_lossy(&body).into_owned(),
            hint,
        })
    }

    /// Returns the token, unless it would cross a network unencrypted.
    fn token(&self) -> Option<&str> {
        let is_private = self.address.is_tls || self.address.is_loopback;
        (is_private && !self.token.is_empty()).then_some(&self.token)
    }

    fn token_hint(&self) -> &'static str {
        match self.token() {
            Some(_) => "check the token in TREEWARDEN_TOKEN, or set it to the service's token",
            None if self.token.is_empty() => {
                "run this command as the service's user on its machine, or put the service's token \
                 in TREEWARDEN_TOKEN"
            }
            None => "the token is only sent to https:// and loopback addresses",
        }
    }

    fn agent(&self) -> io::Result<Agent> {
        let roots = match std::env::var_os("TREEWARDEN_CA").filter(|file| !file.is_empty()) {
            _ if !self.address.is_tls => Vec::new(),
            Some(file) => authorities_in(file.as_ref())?,
            None => system_authorities(),
        };
        #[allow(deprecated, reason = "ring builds far faster than aws-lc")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let tls = TlsConfig::builder()
            .unversioned_rustls_crypto_provider(provider)
            .root_certs(RootCerts::Specific(Arc::new(roots)));
        let config = Agent::config_builder()
            .user_agent(concat!("treewarden/", env!("CARGO_PKG_VERSION")))
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_global(Some(self.timeout))
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            .proxy(None)
            .tls_config(tls.build());
        Ok(config.build().new_agent())
    }

    fn error(&self, error: ureq::Error) -> io::Error {
        let timed_out = |what: &str, timeout| {
            let timeout = treewarden_base::duration::print(timeout);
            io::Error::new(io::ErrorKind::TimedOut, format!("{what} within {timeout}"))
        };
        match error {
            ureq::Error::Timeout(ureq::Timeout::Connect) => {
                timed_out("no connection", CONNECT_TIMEOUT)
            }
            ureq::Error::Timeout(_) => timed_out("no complete response", self.timeout),
            ureq::Error::BodyExceedsLimit(_) => io::Error::other(format!(
                "the response is larger than {} MiB",
                self.bytes_max >> 20
            )),
            other => other.into_io(),
        }
    }
}

fn system_authorities() -> Vec<Certificate<'static>> {
    let found = rustls_native_certs::load_native_certs().certs;
    let found = found
        .iter()
        .map(|der| Certificate::from_der(der).to_owned());
    found.collect()
}

fn authorities_in(file: &Path) -> io::Result<Vec<Certificate<'static>>> {
    let failed = |cause: &dyn std::fmt::Display| {
        let file = file.display();
        let message = format!("failed to read the certificates in {file} (TREEWARDEN_CA): {cause}");
        io::Error::new(io::ErrorKind::InvalidInput, message)
    };
    let bytes = text::read_bytes(file, text::FILE_BYTES_MAX).map_err(|error| failed(&error))?;
    let pem = text::decode_ascii(&bytes).map_err(|error| failed(&error))?;
    let mut certificates = Vec::new();
    for item in ureq::tls::parse_pem(pem.as_bytes()) {
        if let PemItem::Certificate(certificate) = item.map_err(|error| failed(&error))? {
            certificates.push(certificate);
        }
    }
    if certificates.is_empty() {
        Err(failed(&"the file has none"))
    } else {
        Ok(certificates)
    }
}

/// Percent-encodes a value for a query string.
pub fn encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(byte.into());
        } else {
            let _ = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
}

/// Replaces control characters other than line feeds, so that a text cannot control a terminal.
pub fn plain(text: &str) -> String {
    text.replace(|c: char| c.is_control() && c != '\n', " ")
}
