//! TLS configurations for clients of external servers, and for our own HTTPS listeners.
//!
//! PEM files can be in any encoding that [`text`] reads. An error is a verb phrase with its cause,
//! such as "read the certificates in ca.pem: ...", so the caller prefixes it with "failed to". It
//! never quotes a file's contents.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::ResolvesClientCert;
use tokio_rustls::rustls::crypto::{CryptoProvider, ring};
use tokio_rustls::rustls::pki_types::pem::{self, PemObject};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{self, CertificateError, ServerConfig, WantsVerifier};
use tokio_rustls::rustls::{ClientConfig, ConfigBuilder, RootCertStore};

use crate::text;

/// The parser's own errors can quote a line of a private key.
const NOT_PEM: &str = "it is not valid PEM";

/// The files of a certificate and its private key.
#[derive(Clone, Copy, Debug)]
pub struct Identity<'f> {
    /// The certificate, followed by any intermediate certificates.
    pub certificate: &'f Path,
    /// The private key.
    pub key: &'f Path,
}

impl Identity<'_> {
    /// Reads the files as a client certificate.
    ///
    /// # Errors
    ///
    /// Returns an error if a file is unusable, or if the key does not match the certificate.
    pub fn load(self) -> Result<Arc<dyn ResolvesClientCert>, String> {
        let chain = certificates(self.certificate)?;
        let key = private_key(self.key)?;
        let key = provider().key_provider.load_private_key(key);
        let certified = CertifiedKey::new(chain, key.map_err(|error| self.mismatch(&error))?);
        match certified.keys_match() {
            // rustls cannot parse X.509 version 1 certificates, which many servers accept.
            Ok(()) | Err(rustls::Error::InvalidCertificate(CertificateError::Other(_))) => {
                Ok(Arc::new(SingleCertAndKey::from(certified)))
            }
            Err(error) => Err(self.mismatch(&error)),
        }
    }

    fn mismatch(self, error: &rustls::Error) -> String {
        let certificate = self.certificate.display();
        let key = self.key.display();
        format!("use the certificate in {certificate} with the key in {key}: {error}")
    }
}

/// Returns a client configuration that verifies the server's certificate and host name.
///
/// It trusts the certificates in the file `authorities`, or else the system's trust store.
///
/// # Errors
///
/// Returns an error if a file is unusable.
pub fn client(
    authorities: Option<&Path>,
    identity: Option<Identity<'_>>,
) -> Result<ClientConfig, String> {
    let roots = authorities.map_or_else(|| Ok(system_roots()), roots)?;
    let builder = client_builder().with_root_certificates(roots);
    Ok(match identity {
        Some(identity) => builder.with_client_cert_resolver(identity.load()?),
        None => builder.with_no_client_auth(),
    })
}

/// Returns the cryptography provider. rustls deprecates it because it has no post-quantum algorithms.
#[must_use]
#[allow(deprecated, reason = "ring builds far faster than aws-lc")]
pub fn provider() -> CryptoProvider {
    ring::default_provider()
}

/// Returns a builder that does not depend on the process's default cryptography provider.
#[must_use]
pub fn client_builder() -> ConfigBuilder<ClientConfig, WantsVerifier> {
    ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default TLS versions")
}

/// Returns a server configuration that does not request client certificates.
///
/// # Errors
///
/// Returns an error if a file is unusable, or if the key does not match the certificate.
pub fn server(identity: Identity<'_>) -> Result<ServerConfig, String> {
    let chain = certificates(identity.certificate)?;
    let key = private_key(identity.key)?;
    ServerConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default TLS versions")
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(|error| identity.mismatch(&error))
}

/// Loads the system's trust store. If there is none, the result is empty and handshakes fail.
#[must_use]
pub fn system_roots() -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots
}

fn roots(file: &Path) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(file)? {
        let added = roots.add(certificate);
        added.map_err(|error| format!("trust the certificates in {}: {error}", file.display()))?;
    }
    Ok(roots)
}

/// Reads the certificates in a PEM file.
///
/// # Errors
///
/// Returns an error if the file is unreadable, is malformed or contains no certificate.
pub fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let failed = |cause: &str| format!("read the certificates in {}: {cause}", file.display());
    let text = read_pem(file).map_err(|error| failed(&error))?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    match found {
        Ok(found) if found.is_empty() => Err(failed("it contains no PEM certificate")),
        Ok(found) => Ok(found),
        Err(_) => Err(failed(NOT_PEM)),
    }
}

fn private_key(file: &Path) -> Result<PrivateKeyDer<'static>, String> {
    let failed = |cause: &str| format!("read the private key in {}: {cause}", file.display());
    let text = read_pem(file).map_err(|error| failed(&error))?;
    PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|error| match error {
        _ if text.contains("ENCRYPTED") => {
            failed("it is encrypted; decrypt it with `openssl pkey`")
        }
        pem::Error::NoItemsFound => failed("it contains no PEM private key"),
        _ => failed(NOT_PEM),
    })
}

/// Removes indentation, and the byte order marks that concatenating files leaves between blocks.
fn read_pem(file: &Path) -> Result<String, String> {
    let bytes = text::read_bytes(file, text::FILE_BYTES_MAX).map_err(|error| error.to_string())?;
    let text = text::decode_ascii(&bytes).map_err(|error| error.to_string())?;
    let is_padding = |c: char| c.is_whitespace() || c == '\u{feff}';
    let lines = text.lines().map(|line| line.trim_matches(is_padding));
    Ok(lines.flat_map(|line| [line, "\n"]).collect())
}
