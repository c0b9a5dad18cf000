//! The blocking HTTP client for webhooks and OTLP, and the URLs that it sends to.

use std::{fmt, sync::Arc, time::Duration};

use rustls::pki_types::CertificateDer;
use ureq::{
    Agent,
    http::Uri,
    tls::{Certificate, RootCerts, TlsConfig},
};

/// Creates a client whose requests time out after `timeout`.
///
/// It trusts Mozilla's roots, those of the operating system (or `SSL_CERT_FILE` and
/// `SSL_CERT_DIR`), and `extra_roots`. It treats every status as a response, and does not follow
/// redirects, because they could send credentials to another server.
pub(crate) fn client(timeout: Duration, extra_roots: &[CertificateDer<'static>]) -> Agent {
    let system = rustls_native_certs::load_native_certs();
    if let Some(error) = system.errors.first() {
        tracing::warn!(%error, "failed to load CA certificates of the system; check SSL_CERT_FILE and SSL_CERT_DIR");
    }
    let roots = webpki_root_certs::TLS_SERVER_ROOT_CERTS.iter();
    let roots = roots.chain(&system.certs).chain(extra_roots);
    let roots = roots.map(|root| Certificate::from_der(root).to_owned());
    #[allow(deprecated, reason = "ring builds far faster than aws-lc")]
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .root_certs(RootCerts::Specific(Arc::new(roots.collect())));
    let config = Agent::config_builder()
        .timeout_global(Some(timeout))
        .http_status_as_error(false)
        .max_redirects(0)
        .max_redirects_will_error(false)
        .tls_config(tls.build())
        .build();
    config.new_agent()
}

/// Describes why a request failed, without its URL.
pub(crate) fn describe(error: &ureq::Error) -> String {
    let text = error.to_string();
    match error {
        ureq::Error::BadUri(_) => "the URL is invalid".to_owned(),
        _ if text.contains("UnknownIssuer") => {
            format!("{text}; add the server's CA to the system's roots or to SSL_CERT_FILE")
        }
        _ => text,
    }
}

/// A URL that may contain credentials in its user information, path or query.
///
/// `Display` and `Debug` show only its scheme, host and port.
#[derive(Clone)]
pub(crate) struct SecretUrl(String);

impl SecretUrl {
    pub(crate) fn new(text: &str) -> Self {
        Self(crate::text::trimmed(text).to_owned())
    }

    /// Appends `path`, which starts with a slash, to the URL's path.
    #[cfg(feature = "otlp")]
    pub(crate) fn join(&self, path: &str) -> Self {
        let (base, query) = self.0.split_at(self.0.find('?').unwrap_or(self.0.len()));
        Self(format!("{}{path}{query}", base.trim_end_matches('/')))
    }

    /// Returns the complete URL, or `None` if it is not a valid HTTP or HTTPS URL.
    pub(crate) fn expose(&self) -> Option<Uri> {
        let uri = self.0.parse::<Uri>().ok()?;
        let has_host = uri.host().is_some_and(|host| !host.is_empty());
        (has_host && matches!(uri.scheme_str(), Some("http" | "https"))).then_some(uri)
    }

    /// Returns the scheme and the host with its port, if they cannot be part of a credential.
    fn origin(&self) -> Option<(&str, &str)> {
        let (scheme, rest) = self.0.split_once("://")?;
        let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
        let host = authority.rsplit('@').next()?;
        let port = host.rsplit(']').next()?.split_once(':');
        let is_port = |port: &str| port.bytes().all(|byte| byte.is_ascii_digit());
        // An `@` in the path may end a password that contains a slash.
        let is_safe = scheme.bytes().all(|byte| byte.is_ascii_alphabetic())
            && !path.contains('@')
            && !host.contains(char::is_whitespace)
            && port.is_none_or(|(_, port)| is_port(port));
        is_safe.then_some((scheme, host))
    }
}

impl fmt::Display for SecretUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.origin() {
            Some((scheme, host)) => write!(f, "{scheme}://{host}"),
            None => f.write_str("<redacted>"),
        }
    }
}

impl fmt::Debug for SecretUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Logs the first failure of a series with its cause, and the success that ends the series.
#[derive(Debug)]
pub(crate) struct FailureLog {
    /// What is sent, such as `alerts`.
    what: &'static str,
    url: SecretUrl,
    is_failing: bool,
}

impl FailureLog {
    pub(crate) fn new(what: &'static str, url: SecretUrl) -> Self {
        Self {
            what,
            url,
            is_failing: false,
        }
    }

    /// Records the result of a request: the cause of its failure, or `None` for a success.
    pub(crate) fn record(&mut self, failure: Option<&str>) {
        let Self { what, url, .. } = &*self;
        match (failure, self.is_failing) {
            (Some(error), false) => tracing::warn!(
                error,
                "failed to send {what} to {url}; further failures are not logged until a request succeeds"
            ),
            (None, true) => tracing::info!("sending {what} to {url} works again"),
            _ => {}
        }
        self.is_failing = failure.is_some();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_shows_only_its_origin_even_if_it_is_malformed() {
        for (url, shown) in [
            ("https://u:s3cret@host:8/s3cret?s3cret", "https://host:8"),
            ("\u{feff} http://[::1]:8/s3cret\r\n", "http://[::1]:8"),
            ("ftp://host#s3cret", "ftp://host"),
            ("http://u:s3cret/x@host", "<redacted>"),
            ("http://u:s3cret", "<redacted>"),
            ("http://host s3cret", "<redacted>"),
            ("u:s3cret@host/?to=http://x", "<redacted>"),
            ("s3cret", "<redacted>"),
        ] {
            assert_eq!(format!("{:?}", SecretUrl::new(url)), shown);
        }
    }
}
