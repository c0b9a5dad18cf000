//! TLS for connections to servers that somebody else runs: with the certificates that this machine trusts, or those in a file; and for servers of our
//! own that everybody may call.
//!
//! Certificates are always checked, with the name of the server.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::WantsClientCert;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{self, ServerConfig};
use tokio_rustls::rustls::{ClientConfig, ConfigBuilder, RootCertStore};

/// The files by which this machine shows who it is.
#[derive(Clone, Copy, Debug)]
pub struct Identity<'f> {
    /// Its certificate, and those between it and the authority.
    pub certificate: &'f Path,
    /// The private key of the certificate.
    pub key: &'f Path,
}

/// Settings for a connection. `authorities` is a file with certificates to trust instead of those that this machine trusts.
///
/// # Errors
///
/// Which file can't be used, and why.
pub fn client(
    authorities: Option<&Path>,
    identity: Option<Identity<'_>>,
) -> Result<ClientConfig, String> {
    let config = with_roots(roots(authorities)?)?;
    let Some(Identity { certificate, key }) = identity else {
        return Ok(config.with_no_client_auth());
    };
    let secret = private_key(key)?;
    config
        .with_client_auth_cert(certificates(certificate)?, secret)
        .map_err(|error| not_together(certificate, key, &error))
}

/// Settings for a server that shows who it is, and asks nobody for a certificate.
///
/// # Errors
///
/// Which file can't be used, and why.
pub fn server(identity: Identity<'_>) -> Result<ServerConfig, String> {
    let Identity { certificate, key } = identity;
    let (chain, secret) = (certificates(certificate)?, private_key(key)?);
    ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .with_no_client_auth()
        .with_single_cert(chain, secret)
        .map_err(|error| not_together(certificate, key, &error))
}

fn private_key(file: &Path) -> Result<PrivateKeyDer<'static>, String> {
    PrivateKeyDer::from_pem_file(file)
        .map_err(|error| format!("read the private key in {}: {error}", file.display()))
}

fn not_together(certificate: &Path, key: &Path, error: &rustls::Error) -> String {
    let (certificate, key) = (certificate.display(), key.display());
    format!("use the certificate in {certificate} with the key in {key}: {error}")
}

/// Settings that trust nobody, for connections that aren't encrypted.
///
/// # Errors
///
/// None that is known.
pub fn without_roots() -> Result<ClientConfig, String> {
    Ok(with_roots(RootCertStore::empty())?.with_no_client_auth())
}

fn with_roots(
    roots: RootCertStore,
) -> Result<ConfigBuilder<ClientConfig, WantsClientCert>, String> {
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?;
    Ok(config.with_root_certificates(roots))
}

fn roots(authorities: Option<&Path>) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    match authorities {
        Some(file) => {
            for certificate in certificates(file)? {
                roots.add(certificate).map_err(|error| {
                    format!("trust the certificates in {}: {error}", file.display())
                })?;
            }
        }
        // A machine without certificates trusts no server, and the handshake says so.
        None => {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        }
    }
    Ok(roots)
}

fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let failed = |error: &dyn std::fmt::Display| {
        format!("read the certificates in {}: {error}", file.display())
    };
    let found = CertificateDer::pem_file_iter(file).map_err(|error| failed(&error))?;
    let found: Result<Vec<_>, _> = found.collect();
    let found = found.map_err(|error| failed(&error))?;
    match found.is_empty() {
        true => Err(failed(&"there are none")),
        false => Ok(found),
    }
}
