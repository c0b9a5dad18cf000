//! The address of a service's dashboard, in every form that a log line or a browser shows.

use std::{net::IpAddr, str::FromStr};

use treewarden_base::text;
use ureq::http::uri::Authority;

/// The port of the dashboard if an address has neither a scheme nor a port.
const PORT: u16 = 9465;

/// A parsed address: `HOST:PORT`, `HOST`, `PORT`, or an HTTP or HTTPS URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// The URL without a final slash. It has a path if the dashboard is nested in an application.
    pub(super) base: String,
    pub(super) is_tls: bool,
    pub(super) is_loopback: bool,
    pub(super) port: u16,
}

/// The reason why a text is not an address. The message does not repeat the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The address has a user name or a password.
    #[error("an address cannot contain credentials; put the token in TREEWARDEN_TOKEN")]
    Credentials,
    /// The text has none of the accepted forms.
    #[error("expected HOST:PORT, http://HOST:PORT or https://HOST:PORT")]
    Syntax,
}

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(address: &str) -> Result<Self, AddressError> {
        let address = text::trim(address);
        if address.contains('@') {
            return Err(AddressError::Credentials);
        }

        // A URL without a port means the port of its scheme, as in a browser. A bare host means the
        // dashboard's default port.
        let (is_tls, rest, default_port) = match address.split_once("://") {
            None => (false, address, PORT),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => (false, rest, 80),
            Some((scheme, rest)) if scheme.eq_ignore_ascii_case("https") => (true, rest, 443),
            Some(_) => return Err(AddressError::Syntax),
        };

        // The query and the fragment of a copied URL select a view of the dashboard.
        let rest = rest.split(['?', '#']).next().unwrap_or_default();
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));

        // The colons inside `[::1]` do not start a port, and a number alone is a port.
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) if !authority.ends_with(']') => (host, port.parse()),
            None if authority.bytes().all(|byte| byte.is_ascii_digit()) => ("", authority.parse()),
            _ => (authority, Ok(default_port)),
        };
        let port: u16 = port.map_err(|_| AddressError::Syntax)?;

        // A service that listens on all interfaces logs the unspecified address.
        let host = match host {
            "" | "0.0.0.0" => "127.0.0.1",
            "[::]" => "[::1]",
            host => host,
        };
        let authority = format!("{host}:{port}");
        if authority.parse::<Authority>().is_err() || path.contains(char::is_whitespace) {
            return Err(AddressError::Syntax);
        }

        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let scheme = if is_tls { "https" } else { "http" };
        Ok(Self {
            base: format!("{scheme}://{authority}{}", path.trim_end_matches('/')),
            is_tls,
            port,
            is_loopback: host.eq_ignore_ascii_case("localhost")
                || ip.is_ok_and(|ip| ip.to_canonical().is_loopback()),
        })
    }
}

/// Returns an address for a message, with any credentials replaced by `***`.
pub fn redacted(address: &str) -> String {
    let Some((credentials, rest)) = address.rsplit_once('@') else {
        return address.to_owned();
    };
    match credentials.split_once("://") {
        Some((scheme, _)) if !scheme.contains(':') => format!("{scheme}://***@{rest}"),
        _ => format!("***@{rest}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_printed_form_of_an_address_is_accepted() {
        for (text, base, is_loopback) in [
            ("127.0.0.1:9465", "http://127.0.0.1:9465", true),
            (" http://127.0.0.1:1/\n", "http://127.0.0.1:1", true),
            ("http://0.0.0.0:1/", "http://127.0.0.1:1", true),
            ("HTTP://[::]:1/#tree", "http://[::1]:1", true),
            ("[::1]", "http://[::1]:9465", true),
            ("localhost", "http://localhost:9465", true),
            ("9475", "http://127.0.0.1:9475", true),
            ("10.0.0.1:1", "http://10.0.0.1:1", false),
            ("localhost.example:1", "http://localhost.example:1", false),
            (
                "https://a.example/ops/?x=1",
                "https://a.example:443/ops",
                false,
            ),
        ] {
            let address: Address = text.parse().expect(text);
            assert_eq!((&*address.base, address.is_loopback), (base, is_loopback));
        }
        for text in [
            "",
            "/app/mail",
            "a:b",
            "a:65536",
            "::1",
            "a b:1",
            "ftp://a:1",
            "http://",
        ] {
            assert_eq!(text.parse::<Address>(), Err(AddressError::Syntax), "{text}");
        }
    }

    #[test]
    fn credentials_are_rejected_and_never_shown() {
        for text in [
            "https://u:s3cret@a:1",
            "u:s3cret@a:1",
            "http://u:s3cret/@#@a:1",
        ] {
            assert_eq!(text.parse::<Address>(), Err(AddressError::Credentials));
            assert!(redacted(text).ends_with("***@a:1") && !redacted(text).contains("s3cret"));
        }
    }
}
