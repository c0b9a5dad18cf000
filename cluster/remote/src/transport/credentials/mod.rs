//! The TLS credentials of a node: its cluster's certificate authority (CA), its certificate, and
//! its private key.
//!
//! The Web PKI is not used. Only certificates from the cluster's CA are trusted, and each is valid
//! for the one node that its URI names. Revocation is not checked, so use short-lived certificates
//! or replace the CA.

mod error;
mod reload;

use std::{
    fmt, io,
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};

use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{
    ClientConfig, InconsistentKeys, RootCertStore, ServerConfig,
    crypto::{CryptoProvider, ring},
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
    sign::CertifiedKey,
    version::TLS13,
};

pub use error::{CredentialsError, Part};

use super::{
    ends::{self, Ends, WallClock},
    identity::Identity,
    pem,
    tls::AnyNodeOfTheCluster,
};
use treewarden_base::{sync::MutexExt, text};

/// The TLS credentials of a node: the CA's certificates, the node's certificate and its private
/// key, verified against each other.
///
/// A node [reloads](Self::reload) credentials that were read from files. Clones share the result.
#[derive(Clone)]
pub struct Credentials {
    identity: Identity,
    files: Option<Arc<reload::Files>>,
    current: Arc<Mutex<Loaded>>,
}

/// One version of the credentials.
#[derive(Clone)]
pub(super) struct Loaded {
    starts_at: Option<Duration>,
    ends_at: Option<Duration>,
    pub(super) ends: Arc<Ends>,
    pub(super) client: Arc<ClientConfig>,
    pub(super) server: Arc<ServerConfig>,
}

impl Credentials {
    /// Reads `ca.pem`, `NODE.pem` and `NODE-key.pem` from a directory, as `treewarden certs`
    /// creates them.
    ///
    /// # Errors
    ///
    /// See [`CredentialsError`].
    pub fn from_dir(dir: impl AsRef<Path>, node: &str) -> Result<Self, CredentialsError> {
        let dir = dir.as_ref();
        Self::from_files(
            &dir.join("ca.pem"),
            &dir.join(format!("{node}.pem")),
            &dir.join(format!("{node}-key.pem")),
        )
    }

    /// Reads credentials from three PEM files.
    ///
    /// `authority` contains the certificates of the certificate authority (CA), or of several
    /// during a rotation. `certificate` contains the node's certificate and any intermediate
    /// certificates, in any order. `key` contains the node's private key. Other text and other PEM
    /// blocks are ignored. A world-readable private key is accepted with a warning.
    ///
    /// The files may contain several certificates and keys of the node. Of the certificates that are
    /// valid when the files are loaded, the one that expires last is used.
    ///
    /// # Errors
    ///
    /// See [`CredentialsError`].
    pub fn from_files(
        authority: &Path,
        certificate: &Path,
        key: &Path,
    ) -> Result<Self, CredentialsError> {
        let paths = [authority, certificate, key];
        let contents = read_all(paths)?;
        let mut credentials = Self::from_contents(paths, &contents)?;
        credentials.files = reload::Files::new(paths, contents).map(Arc::new);
        Ok(credentials)
    }

    fn from_contents(
        [authority, certificate, key]: [&Path; 3],
        contents: &[Vec<u8>; 3],
    ) -> Result<Self, CredentialsError> {
        let credentials = Self::from_pem(&contents[0], &contents[1], &contents[2]);
        if text::is_open_to_all(key) {
            tracing::warn!(file = %key.display(), "{}", text::SECRET_IS_OPEN);
        }
        credentials.map_err(|error| {
            error.in_file(|part| {
                let path = match part {
                    Part::Authority => authority,
                    Part::Certificate => certificate,
                    Part::Key => key,
                };
                path.to_owned()
            })
        })
    }

    /// Parses credentials from the contents of the three files of [`from_files`](Self::from_files).
    ///
    /// The text is read exactly as a file is: a byte order mark, any line endings and extra white
    /// space are accepted.
    ///
    /// # Errors
    ///
    /// See [`CredentialsError`].
    pub fn from_pem(
        authority: &[u8],
        certificate: &[u8],
        key: &[u8],
    ) -> Result<Self, CredentialsError> {
        let certificates = |pem, part| {
            pem::certificates(pem).map_err(|problem| CredentialsError::in_pem(part, problem))
        };
        let authority = certificates(authority, Part::Authority)?;
        let chain = certificates(certificate, Part::Certificate)?;
        let keys = pem::private_keys(key)
            .map_err(|problem| CredentialsError::in_pem(Part::Key, problem))?;
        Self::of_best_pair(authority, chain, keys)
    }

    /// Creates credentials from DER-encoded certificates and a DER-encoded key.
    ///
    /// # Errors
    ///
    /// See [`CredentialsError`].
    pub fn new(
        authority: Vec<CertificateDer<'static>>,
        chain: Vec<CertificateDer<'static>>,
        key: PrivateKeyDer<'static>,
    ) -> Result<Self, CredentialsError> {
        Self::of_best_pair(authority, chain, vec![key])
    }

    /// Creates credentials from one of `keys` and its certificate in `chain`. The first valid pair
    /// determines the node, and of that node's valid pairs, the one that expires last is used.
    fn of_best_pair(
        authority: Vec<CertificateDer<'static>>,
        chain: Vec<CertificateDer<'static>>,
        keys: Vec<PrivateKeyDer<'static>>,
    ) -> Result<Self, CredentialsError> {
        #[allow(deprecated, reason = "ring builds far faster than aws-lc")]
        let provider = Arc::new(ring::default_provider());
        let pairs = pairs(&provider, &chain, &keys)?;
        Identity::of_certificate(&pairs[0].chain[0]).map_err(CredentialsError::Identity)?;

        let mut roots = RootCertStore::empty();
        for certificate in authority {
            roots
                .add(certificate)
                .map_err(|error| CredentialsError::Authority(error.to_string()))?;
        }
        let roots = Arc::new(roots);

        // Verify the certificate as peers will, as both a server and a client. Otherwise the node
        // could join the cluster while all its links are refused.
        let server_verifier = AnyNodeOfTheCluster::new(roots.clone(), provider.clone());
        let client_verifier = WebPkiClientVerifier::builder_with_provider(roots, provider.clone())
            .build()
            .map_err(|error| CredentialsError::Authority(error.to_string()))?;
        let now = ends::now();
        let verify = |pair: &Pair<'_>| -> Result<Identity, CredentialsError> {
            let (own, intermediates) = (&pair.chain[0], &pair.chain[1..]);
            server_verifier
                .verify(own, intermediates, now)
                .and_then(|_| client_verifier.verify_client_cert(own, intermediates, now))
                .map_err(|error| CredentialsError::unacceptable(&error))?;
            Identity::of_certificate(own).map_err(CredentialsError::Identity)
        };

        // If no pair is valid, the error is that of the first one.
        let mut verdicts: Vec<_> = pairs.iter().map(verify).collect();
        let first = verdicts.iter().position(Result::is_ok).unwrap_or(0);
        let later_verdicts = verdicts.split_off(first + 1);
        let identity = verdicts.swap_remove(first)?;

        // A renewed certificate may follow one that is still valid.
        let expiries = Ends::new(server_verifier.clone(), identity.cluster.clone());
        let mut best = &pairs[first];
        for (pair, verdict) in pairs[first + 1..].iter().zip(later_verdicts) {
            let is_of_node = verdict.is_ok_and(|other| other == identity);
            if is_of_node && expiries.of(&pair.chain) > expiries.of(&best.chain) {
                best = pair;
            }
        }

        let Pair { key, chain } = best;
        let starts_at = ends::start_of(&chain[0]);
        let ends_at = expiries.of(chain);
        let client = client_config(&provider, server_verifier, chain, key)?;
        let server = server_config(&provider, client_verifier, chain.clone(), key.clone_key())?;
        let loaded = Loaded {
            starts_at,
            ends_at,
            ends: Arc::new(expiries),
            client: Arc::new(client),
            server: Arc::new(server),
        };
        Ok(Self {
            identity,
            files: None,
            current: Arc::new(Mutex::new(loaded)),
        })
    }

    pub(super) fn current(&self) -> Loaded {
        self.current.locked().clone()
    }

    /// Returns when the certificate has become valid, as the time since the Unix epoch, or `None`
    /// if that is unknown.
    #[must_use]
    pub fn starts_at(&self) -> Option<Duration> {
        self.current().starts_at
    }

    /// Returns when the certificate or one of its intermediates expires, as the time since the Unix
    /// epoch, or `None` if that is unknown. Other nodes refuse new links with this node after that.
    #[must_use]
    pub fn ends_at(&self) -> Option<Duration> {
        self.current().ends_at
    }

    /// Returns the expiry time of the certificate that `node` last presented on a link with these
    /// credentials, or `None` if there was no such link.
    #[doc(hidden)]
    #[must_use]
    pub fn end_of_node(&self, node: &str) -> Option<Duration> {
        self.current().ends.of_node(node)
    }

    /// Returns the node that the certificate was issued for.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.identity
    }
}

/// A private key and one of its certificates.
struct Pair<'k> {
    key: &'k PrivateKeyDer<'static>,
    /// The key's certificate, followed by all others as possible intermediates.
    chain: Vec<CertificateDer<'static>>,
}

/// Matches the keys to their certificates, in the order of the keys. Returns at least one pair.
fn pairs<'k>(
    provider: &CryptoProvider,
    certificates: &[CertificateDer<'static>],
    keys: &'k [PrivateKeyDer<'static>],
) -> Result<Vec<Pair<'k>>, CredentialsError> {
    let first = certificates
        .first()
        .ok_or(CredentialsError::NoCertificate)?;
    let mut pairs = Vec::new();
    let mut wrong = None;
    for key in keys {
        let signing = match provider.key_provider.load_private_key(key.clone_key()) {
            Ok(signing) => signing,
            Err(error) => {
                wrong.get_or_insert(error);
                continue;
            }
        };
        for (place, certificate) in certificates.iter().enumerate() {
            let certified = CertifiedKey::new(vec![certificate.clone()], signing.clone());
            if certified.keys_match().is_ok() {
                let mut chain = certificates.to_vec();
                chain[..=place].rotate_right(1);
                pairs.push(Pair { key, chain });
            }
        }
    }
    if !pairs.is_empty() {
        return Ok(pairs);
    }

    // If the certificate names no node, report that instead of the key mismatch.
    Identity::of_certificate(first).map_err(CredentialsError::Identity)?;
    let wrong = wrong.unwrap_or(InconsistentKeys::KeyMismatch.into());
    Err(CredentialsError::Tls(wrong))
}

fn client_config(
    provider: &Arc<CryptoProvider>,
    verifier: AnyNodeOfTheCluster,
    chain: &[CertificateDer<'static>],
    key: &PrivateKeyDer<'static>,
) -> Result<ClientConfig, CredentialsError> {
    ClientConfig::builder_with_details(provider.clone(), Arc::new(WallClock))
        .with_protocol_versions(&[&TLS13])
        .map_err(CredentialsError::Tls)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_client_auth_cert(chain.to_vec(), key.clone_key())
        .map_err(CredentialsError::Tls)
}

fn server_config(
    provider: &Arc<CryptoProvider>,
    verifier: Arc<dyn ClientCertVerifier>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<ServerConfig, CredentialsError> {
    let mut config = ServerConfig::builder_with_details(provider.clone(), Arc::new(WallClock))
        .with_protocol_versions(&[&TLS13])
        .map_err(CredentialsError::Tls)?
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain, key)
        .map_err(CredentialsError::Tls)?;
    // Links are long-lived, so resumption saves nothing, and tickets would be additional secrets.
    config.send_tls13_tickets = 0;
    Ok(config)
}

fn read_all(paths: [&Path; 3]) -> Result<[Vec<u8>; 3], CredentialsError> {
    let [authority, certificate, key] = paths.map(read);
    Ok([authority?, certificate?, key?])
}

fn read(path: &Path) -> Result<Vec<u8>, CredentialsError> {
    // The error quotes the path, which must not be a private key that was passed by mistake.
    if path.to_string_lossy().contains("-----BEGIN") {
        let remedy = "PEM text was given as a path; use Credentials::from_pem";
        return Err(CredentialsError::Read {
            path: "(not shown)".into(),
            source: io::Error::new(io::ErrorKind::InvalidInput, remedy),
        });
    }
    text::read_bytes(path, text::FILE_BYTES_MAX).map_err(|source| CredentialsError::Read {
        path: path.to_owned(),
        source,
    })
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Credentials({})", self.identity)
    }
}
