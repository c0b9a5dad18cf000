//! The OTLP configuration that traces and metrics share.
//!
//! It follows the OpenTelemetry specification: a setting in the program overrides the environment,
//! a variable for one signal overrides the general one, and an empty variable counts as unset.

use std::{fmt, time::Duration};

use percent_encoding::percent_decode_str;
use rustls::pki_types::{CertificateDer, pem::PemObject};
use ureq::{
    Agent,
    http::{HeaderMap, HeaderName, HeaderValue, Uri},
};

use crate::{
    client::{SecretUrl, client},
    text::trimmed,
};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Signal {
    Traces,
    Metrics,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Protocol {
    Protobuf,
    Json,
}

/// What the program has configured.
#[derive(Clone)]
pub(crate) struct Settings {
    pub(crate) service: String,
    pub(crate) node: Option<String>,
    pub(crate) endpoint: Option<SecretUrl>,
    pub(crate) headers: Vec<(String, String)>,
}

/// Where and how one signal is sent.
pub(crate) struct Exporter {
    pub(crate) url: SecretUrl,
    pub(crate) uri: Uri,
    pub(crate) headers: HeaderMap,
    /// `None` if the environment does not select one.
    pub(crate) protocol: Option<Protocol>,
    pub(crate) resource: Vec<(String, String)>,
    pub(crate) client: Agent,
}

/// An invalid setting. It contains no credentials.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Invalid {
    #[error("the endpoint {0} is not a URL like http://collector.internal:4318")]
    Endpoint(SecretUrl),
    #[error("{0}")]
    Other(String),
}

impl Settings {
    pub(crate) fn new(service: String) -> Self {
        Self {
            service,
            node: None,
            endpoint: None,
            headers: Vec::new(),
        }
    }

    /// Combines these settings with the environment.
    pub(crate) fn resolve(&self, signal: Signal, timeout: Duration) -> Result<Exporter, Invalid> {
        let url = self.url(signal);
        let uri = url.expose().ok_or_else(|| Invalid::Endpoint(url.clone()))?;
        Ok(Exporter {
            url,
            uri,
            headers: self.headers(signal).map_err(Invalid::Other)?,
            protocol: protocol(signal).map_err(Invalid::Other)?,
            resource: self.resource(),
            client: client(timeout, &roots(signal).map_err(Invalid::Other)?),
        })
    }

    fn url(&self, signal: Signal) -> SecretUrl {
        let path = match signal {
            Signal::Traces => "/v1/traces",
            Signal::Metrics => "/v1/metrics",
        };
        match (&self.endpoint, setting(signal, "ENDPOINT")) {
            (Some(endpoint), _) => endpoint.join(path),
            (None, Some((name, url))) if name == "OTEL_EXPORTER_OTLP_ENDPOINT" => {
                SecretUrl::new(&url).join(path)
            }
            // The endpoint of one signal is used as it is.
            (None, Some((_, url))) => SecretUrl::new(&url),
            (None, None) => SecretUrl::new("http://localhost:4318").join(path),
        }
    }

    fn headers(&self, signal: Signal) -> Result<HeaderMap, String> {
        let mut headers = HeaderMap::new();
        if let Some((name, list)) = secret_setting(signal, "HEADERS")? {
            let pairs = pairs(&list).ok_or_else(|| format!("{name} {NOT_PAIRS}"))?;
            headers = header_map(&pairs, &name)?;
        }
        headers.extend(header_map(&self.headers, "the program")?);
        Ok(headers)
    }

    fn resource(&self) -> Vec<(String, String)> {
        let list = variable("OTEL_RESOURCE_ATTRIBUTES").unwrap_or_default();
        let mut attributes = pairs(&list).unwrap_or_else(|| {
            tracing::warn!("OTEL_RESOURCE_ATTRIBUTES {NOT_PAIRS}; it is ignored");
            Vec::new()
        });
        attributes.push(("service.name".into(), self.service.clone()));
        attributes.extend(
            self.node
                .clone()
                .map(|node| ("service.instance.id".into(), node)),
        );
        // The last value of a key wins.
        let unique: std::collections::BTreeMap<_, _> = attributes.into_iter().collect();
        unique.into_iter().collect()
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings")
            .field("service", &self.service)
            .field("node", &self.node)
            .field("endpoint", &self.endpoint)
            .field("headers", &self.headers.len())
            .finish()
    }
}

const NOT_PAIRS: &str = "is not a list like key1=value1,key2=value2 with percent-encoded values";

fn variable(name: &str) -> Option<String> {
    let value = std::env::var_os(name)?;
    Some(trimmed(&value.to_string_lossy()).to_owned()).filter(|value| !value.is_empty())
}

/// Returns the names of the variable for this signal, and of the general one.
fn variable_names(signal: Signal, setting: &str) -> [String; 2] {
    let signal = match signal {
        Signal::Traces => "TRACES_",
        Signal::Metrics => "METRICS_",
    };
    [signal, ""].map(|signal| format!("OTEL_EXPORTER_OTLP_{signal}{setting}"))
}

/// Like [`setting`], for a secret that can also be in a file.
fn secret_setting(signal: Signal, setting: &str) -> Result<Option<(String, String)>, String> {
    for name in variable_names(signal, setting) {
        let value = treewarden_base::secret::read(&name, |name| variable(name).map(Into::into))?;
        if let Some(value) = value {
            return Ok(Some((name, value)));
        }
    }
    Ok(None)
}

/// Returns the name and value of the variable for this signal, or else of the general one.
fn setting(signal: Signal, setting: &str) -> Option<(String, String)> {
    variable_names(signal, setting)
        .into_iter()
        .find_map(|name| variable(&name).map(|value| (name, value)))
}

fn pairs(list: &str) -> Option<Vec<(String, String)>> {
    let decode = |text: &str| {
        Some(
            percent_decode_str(text.trim())
                .decode_utf8()
                .ok()?
                .into_owned(),
        )
    };
    let pair = |entry: &str| {
        let (key, value) = entry.split_once('=')?;
        Some((decode(key).filter(|key| !key.is_empty())?, decode(value)?))
    };
    let entries = list.split(',').filter(|entry| !entry.trim().is_empty());
    entries.map(pair).collect()
}

/// Errors give the header's position, because even a malformed name may contain a credential.
fn header_map(pairs: &[(String, String)], source: &str) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for (number, (name, value)) in (1..).zip(pairs) {
        let invalid = |part| format!("header {number} of {source} has an invalid {part}");
        let name = HeaderName::try_from(trimmed(name)).map_err(|_| invalid("name"))?;
        let mut value =
            HeaderValue::from_bytes(trimmed(value).as_bytes()).map_err(|_| invalid("value"))?;
        value.set_sensitive(true);
        headers.append(name, value);
    }
    Ok(headers)
}

fn protocol(signal: Signal) -> Result<Option<Protocol>, String> {
    let Some((name, value)) = setting(signal, "PROTOCOL") else {
        return Ok(None);
    };
    match &*value.to_ascii_lowercase() {
        "http/protobuf" => Ok(Some(Protocol::Protobuf)),
        "http/json" => Ok(Some(Protocol::Json)),
        _ => Err(format!(
            "{name} is {value:?}, which is not supported; use http/protobuf or http/json with the collector's HTTP port (usually 4318)"
        )),
    }
}

fn roots(signal: Signal) -> Result<Vec<CertificateDer<'static>>, String> {
    let Some((name, file)) = setting(signal, "CERTIFICATE") else {
        return Ok(Vec::new());
    };
    let failed = |cause: &dyn fmt::Display| format!("failed to read {file} ({name}): {cause}");
    let pem = treewarden_base::text::read(file.as_ref()).map_err(|error| failed(&error))?;
    let roots: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    match roots.map_err(|error| failed(&error))? {
        roots if roots.is_empty() => Err(failed(&"it contains no PEM certificate")),
        roots => Ok(roots),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_value_can_have_letters_beyond_ascii() {
        let pairs = [("x-tenant".to_owned(), "Zürich".to_owned())];
        let headers = header_map(&pairs, "the test").unwrap();
        assert_eq!(headers["x-tenant"].as_bytes(), "Zürich".as_bytes());
    }
}
