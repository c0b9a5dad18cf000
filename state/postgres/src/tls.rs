//! The TLS options of an address: when to encrypt, what to verify, and which files to use.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio_postgres::config::SslMode;
use tokio_postgres_rustls::MakeRustlsConnect;
use tokio_rustls::rustls::client::ResolvesClientCert;
use treewarden_base::tls::{self, Identity};

use crate::AddressError;
use crate::error::warn_once;
use crate::parameters::Parameters;
use crate::verifier::{Check, SystemRoots, Verifier};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    /// The default: `Prefer` on loopback, and `VerifyFull` elsewhere.
    ByDistance,
    Disable,
    Allow,
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

#[derive(Clone, Debug)]
enum Roots {
    /// `root.crt` in libpq's directory, if that file exists, and the system's trust store.
    Default,
    System,
    File(PathBuf),
}

#[derive(Clone, Debug)]
pub(crate) struct Tls {
    mode: Mode,
    /// Whether `mode` verifies as little as it does in libpq.
    is_libpq: bool,
    roots: Roots,
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    sends_sni: bool,
    /// Whether the handshake starts without a request for TLS.
    is_direct: bool,
    /// libpq's directory of default files, usually `~/.postgresql`.
    directory: Option<PathBuf>,
    system_roots: Arc<SystemRoots>,
}

impl Tls {
    /// Validates the TLS parameters, without reading any file. `directory` contains libpq's default
    /// files, and is `None` if its location is unknown.
    pub(crate) fn new(
        parameters: &Parameters,
        directory: Option<PathBuf>,
    ) -> Result<Self, AddressError> {
        let is_libpq = parameters.flag("uselibpqcompat")?.unwrap_or(false);
        let roots = match parameters.get("sslrootcert") {
            None => Roots::Default,
            Some("system") => Roots::System,
            Some(file) => Roots::File(file.into()),
        };

        // Anyone can get a certificate from a public CA, so libpq always checks its host name.
        let needs_name = is_libpq && matches!(roots, Roots::System);
        let mode = match parameters.get("sslmode") {
            Some("verify-full") => Mode::VerifyFull,
            None if needs_name => Mode::VerifyFull,
            Some(_) if needs_name => {
                return Err(AddressError::new(
                    "sslrootcert=system needs sslmode=verify-full",
                ));
            }
            Some("disable") => Mode::Disable,
            Some("allow") => Mode::Allow,
            Some("prefer") => Mode::Prefer,
            None if is_libpq => Mode::Prefer,
            // An address that names a CA expects a server with a certificate.
            None if !matches!(roots, Roots::Default) => Mode::VerifyFull,
            None => Mode::ByDistance,
            Some("require") => Mode::Require,
            Some("verify-ca") => Mode::VerifyCa,
            Some(_) => {
                return Err(AddressError::new(
                    "sslmode must be disable, allow, prefer, require, verify-ca or verify-full",
                ));
            }
        };

        Ok(Self {
            mode,
            // `allow` accepts plaintext from any server, so stricter checks would protect nothing.
            is_libpq: is_libpq || mode == Mode::Allow,
            roots,
            certificate: parameters.get("sslcert").map(PathBuf::from),
            key: parameters.get("sslkey").map(PathBuf::from),
            sends_sni: parameters.flag("sslsni")?.unwrap_or(true),
            is_direct: parameters.get("sslnegotiation") == Some("direct"),
            directory,
            system_roots: Arc::default(),
        })
    }

    /// Returns the ways to connect to one server over TCP, in the order in which to try them.
    pub(crate) fn attempts(&self, ip: IpAddr) -> &'static [SslMode] {
        match self.mode {
            Mode::ByDistance if ip.to_canonical().is_loopback() => &[SslMode::Prefer],
            Mode::ByDistance => &[SslMode::Require],
            Mode::Disable => &[SslMode::Disable],
            Mode::Allow => &[SslMode::Disable, SslMode::Prefer],
            Mode::Prefer if self.is_libpq => &[SslMode::Prefer, SslMode::Disable],
            Mode::Prefer => &[SslMode::Prefer],
            Mode::Require | Mode::VerifyCa | Mode::VerifyFull => &[SslMode::Require],
        }
    }

    pub(crate) fn is_stricter_than_libpq(&self) -> bool {
        !self.is_libpq && self.mode != Mode::VerifyFull
    }

    /// Reads the certificate and key files, and returns a connector that uses them.
    pub(crate) fn connector(&self) -> Result<MakeRustlsConnect, String> {
        let (verifier, identity) = match self.mode {
            Mode::Disable => (Verifier::new(Check::Nothing, Vec::new(), None), None),
            _ => (self.verifier()?, self.identity()?),
        };
        let builder = tls::client_builder().dangerous();
        let builder = builder.with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = match identity {
            Some(identity) => builder.with_client_cert_resolver(identity),
            None => builder.with_no_client_auth(),
        };
        config.enable_sni = self.sends_sni;
        if self.is_direct {
            config.alpn_protocols = vec![b"postgresql".to_vec()];
        }
        Ok(MakeRustlsConnect::new(config))
    }

    /// Decides how much of the server's certificate to verify, and reads the root certificate file.
    fn verifier(&self) -> Result<Verifier, String> {
        let file = match &self.roots {
            Roots::Default => self.default_file("root.crt"),
            Roots::System => None,
            Roots::File(file) => Some(file.clone()),
        };

        // Only libpq's rules allow less than a full verification.
        let check = match (self.mode, &file) {
            (Mode::VerifyFull, _) => Check::ChainAndName,
            _ if !self.is_libpq => Check::ChainAndName,
            // In libpq, a root certificate file turns on the check of the chain in every mode.
            (_, Some(_)) => Check::Chain,
            (Mode::VerifyCa, None) => {
                return Err("sslmode=verify-ca needs the CA's certificate; set \
                            sslrootcert=FILE or PGSSLROOTCERT"
                    .into());
            }
            (_, None) => Check::Nothing,
        };

        let trusted = file.as_deref().map(tls::certificates).transpose();
        let trusted = match trusted.map_err(failed) {
            // The system's trust store still verifies the server.
            Err(error) if check == Check::ChainAndName && matches!(self.roots, Roots::Default) => {
                warn_once(format!("ignoring a default file: {error}"));
                Vec::new()
            }
            trusted => trusted?.unwrap_or_default(),
        };

        // An explicit file replaces the system's trust store, whereas the default file adds to it.
        let uses_system = check == Check::ChainAndName && !matches!(self.roots, Roots::File(_));
        let system = uses_system.then(|| self.system_roots.clone());
        Ok(Verifier::new(check, trusted, system))
    }

    fn identity(&self) -> Result<Option<Arc<dyn ResolvesClientCert>>, String> {
        let load = |certificate: &Path| {
            let key = self.key.clone();
            let Some(key) = &key.or_else(|| self.default_file("postgresql.key")) else {
                return Err(format!(
                    "the client certificate {} has no private key; set sslkey=FILE or PGSSLKEY",
                    certificate.display()
                ));
            };
            Identity { certificate, key }.load().map_err(failed)
        };
        if let Some(certificate) = &self.certificate {
            return load(certificate).map(Some);
        }
        // The default certificate may be meant for another server, so this one may not need it.
        let default = self.default_file("postgresql.crt");
        let warn = |error: &String| warn_once(format!("ignoring a default file: {error}"));
        Ok(default.and_then(|certificate| load(&certificate).inspect_err(warn).ok()))
    }

    fn default_file(&self, name: &str) -> Option<PathBuf> {
        let file = self.directory.as_ref()?.join(name);
        file.exists().then_some(file)
    }
}

fn failed(operation: String) -> String {
    format!("failed to {operation}")
}
