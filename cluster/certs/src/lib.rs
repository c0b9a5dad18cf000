//! Creates a cluster's certificate authority (CA), node certificates and gossip key. The command
//! `treewarden certs` uses this crate.
//!
//! | File | Contents | Needed by |
//! |---|---|---|
//! | `cluster` | The cluster's name | This command, when nodes are added |
//! | `ca.pem` | The CA's certificate | Every node |
//! | `ca-key.pem` | The CA's private key | This command; never a node |
//! | `NODE.pem`, `NODE-key.pem` | A node's certificate and private key | That node only |
//! | `gossip.key` | The key that encrypts gossip, in hexadecimal | Every node |
//!
//! The certificates of one directory expire on as many different days as possible, so a forgotten
//! renewal does not stop the whole cluster at once.
//!
//! Existing files are never overwritten, so running the command again adds nodes. On Unix, only the
//! owner can read the private keys and a newly created directory.
//!
//! A cluster can also run without files. A [`ClusterSecret`] derives the gossip key and the
//! certificates from one secret that all nodes share.
//!
//! This CA is meant for development and small clusters. Any other CA can issue certificates of the
//! same form: one URI `treewarden://CLUSTER/NODE`, and both client and server authentication.

#![forbid(unsafe_code)]

mod error;
mod issuer;
mod secret;
mod spread;

use std::{
    collections::BTreeSet,
    fmt, fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PublicKeyData, SanType,
};
use time::{Duration, OffsetDateTime};
use treewarden_base::{clock::wall_clock, text};
use treewarden_membership::datagram::Key;
use treewarden_remote::transport::{CredentialsError, Identity, Part, PemProblem, pem};

pub use error::CertsError;
pub use secret::{ClusterSecret, SecretError};

/// A certificate and its private key, both in PEM encoding.
#[derive(Clone)]
pub struct Issued {
    /// The certificate.
    pub certificate: String,
    /// The private key. Secret.
    pub key: String,
}

impl fmt::Debug for Issued {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Issued")
    }
}

/// The certificate authority (CA) of one cluster.
#[derive(Debug)]
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    issued: Issued,
}

/// How far the start of a certificate's validity is backdated, to allow for slow clocks.
const CLOCK_SKEW: Duration = Duration::hours(1);

impl Authority {
    /// Creates a CA that is valid for `days`.
    ///
    /// # Errors
    ///
    /// Fails if the operating system provides no randomness.
    pub fn generate(cluster: &str, days: u32) -> Result<Self, CertsError> {
        let key = KeyPair::generate().map_err(CertsError::Issue)?;
        Self::self_signed(cluster, key, Validity::Days(days))
    }

    fn self_signed(cluster: &str, key: KeyPair, validity: Validity) -> Result<Self, CertsError> {
        let mut params = params(&format!("treewarden cluster {cluster}"), validity);
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let certificate = params.self_signed(&key).map_err(CertsError::Issue)?;
        let issued = Issued {
            certificate: certificate.pem(),
            key: key.serialize_pem(),
        };
        Ok(Self {
            issuer: Issuer::new(params, key),
            issued,
        })
    }

    /// Loads an existing CA. If there are several certificates, it uses the one that matches the
    /// key.
    ///
    /// # Errors
    ///
    /// Fails if the PEM data is invalid, if the key matches no certificate, or if the CA's name
    /// repeats an attribute.
    pub fn from_pem(issued: Issued) -> Result<Self, CertsError> {
        let key = private_key(&issued.key)?;
        let public = key.subject_public_key_info();
        let certificates = pem::certificates(issued.certificate.as_bytes())
            .map_err(|problem| unusable(Part::Authority, problem))?;
        let own = certificates
            .iter()
            .find(|certificate| certificate.windows(public.len()).any(|part| part == public))
            .ok_or(CertsError::OtherKey)?;

        let params = issuer::params(own)?;
        let issuer = Issuer::new(params, key);
        Ok(Self { issuer, issued })
    }

    /// Returns the CA's certificate and private key.
    #[must_use]
    pub fn issued(&self) -> &Issued {
        &self.issued
    }

    /// Issues a node certificate with a new key, valid for `days`.
    ///
    /// # Errors
    ///
    /// Fails if the operating system provides no randomness.
    pub fn issue(&self, identity: &Identity, days: u32) -> Result<Issued, CertsError> {
        let key = KeyPair::generate().map_err(CertsError::Issue)?;
        self.issue_for(identity, Validity::Days(days), &key)
    }

    fn issue_for(
        &self,
        identity: &Identity,
        validity: Validity,
        key: &KeyPair,
    ) -> Result<Issued, CertsError> {
        let mut params = params(&identity.node, validity);
        let uri = identity.uri().try_into().map_err(CertsError::Issue)?;
        params.subject_alt_names = vec![SanType::URI(uri)];
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // A node acts as both a TLS server and a TLS client.
        params.extended_key_usages = vec![
            ExtendedKeyUsagePurpose::ServerAuth,
            ExtendedKeyUsagePurpose::ClientAuth,
        ];
        let certificate = params
            .signed_by(key, &self.issuer)
            .map_err(CertsError::Issue)?;
        Ok(Issued {
            certificate: certificate.pem(),
            key: key.serialize_pem(),
        })
    }
}

fn unusable(part: Part, problem: PemProblem) -> CertsError {
    CertsError::Unusable(CredentialsError::Unusable {
        path: None,
        part,
        problem: Box::new(problem),
    })
}

fn private_key(pem: &str) -> Result<KeyPair, CertsError> {
    let keys = pem::private_keys(pem.as_bytes()).map_err(|problem| unusable(Part::Key, problem))?;
    keys.iter()
        .find_map(|key| KeyPair::try_from(key).ok())
        .ok_or(CertsError::KeyForm)
}

/// How long a certificate is valid.
#[derive(Clone, Copy)]
enum Validity {
    /// This number of days from now.
    Days(u32),
    /// At any time that a clock can show, which is from 1975 to 4096 in rcgen.
    Always,
}

fn params(common_name: &str, validity: Validity) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.remove(DnType::CommonName);
    params
        .distinguished_name
        .push(DnType::CommonName, common_name);
    if let Validity::Days(days) = validity {
        let now = OffsetDateTime::UNIX_EPOCH + wall_clock();
        params.not_before = now - CLOCK_SKEW;
        params.not_after = now.saturating_add(Duration::days(days.into()));
    }
    params
}

/// The files to create.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The directory. It is created if necessary.
    pub dir: PathBuf,
    /// The cluster's name. `None` uses the name recorded in the directory: in the file `cluster`,
    /// or else in the node certificates. Without either, the name is `dev`. A name that differs from
    /// the recorded one is rejected.
    pub cluster: Option<String>,
    /// The names of the nodes.
    pub nodes: Vec<String>,
    /// The validity of the node certificates. Each may be up to 10% shorter, so that they expire on
    /// different days. The CA is valid for ten times as long.
    pub days: u32,
}

/// The default name of a cluster.
const CLUSTER_DEFAULT: &str = "dev";

/// Creates the files of a [`Plan`] that do not exist yet, and returns their paths.
///
/// A node that has a certificate is skipped. If its key is missing, the function logs a warning. To
/// replace a lost key, remove the certificate too.
///
/// If `gossip.key` is missing beside node certificates, the function creates a new key and logs a
/// warning, because the running nodes do not have that key.
///
/// # Errors
///
/// Fails if a name is invalid, if a file that is needed to issue certificates is invalid, or if a
/// file cannot be written. It also fails if the directory has node certificates, but not the key of
/// their CA, or if `gossip.key` or the certificate of a node in the plan is empty. The files that
/// were written before the error are kept.
pub fn write(plan: &Plan) -> Result<Vec<PathBuf>, CertsError> {
    let in_dir = |name: &str| plan.dir.join(name);
    let recorded_name = match text::read(&in_dir("cluster")) {
        Ok(name) if name.trim().is_empty() => {
            let said = "it is empty; write the name of the cluster into it";
            return Err(CertsError::Read {
                path: in_dir("cluster"),
                source: io::Error::new(io::ErrorKind::InvalidData, said),
            });
        }
        Ok(name) => Some(name.trim().to_owned()),
        Err(error) => none_if_missing(&in_dir("cluster"), error)?,
    };

    // Each node certificate contains the name of the cluster, so a directory keeps its first name.
    let cluster = match (&recorded_name, &plan.cluster) {
        (Some(existing), Some(wanted)) if existing != wanted => {
            return Err(CertsError::OtherCluster {
                existing: existing.clone(),
                wanted: wanted.clone(),
            });
        }
        (Some(cluster), _) => cluster.clone(),
        (None, wanted) => cluster_of_certificates(&plan.dir, wanted.as_deref())?,
    };

    // All names are checked before the first file is written. That of the cluster is recorded even
    // if the plan has no nodes.
    Identity::new(&cluster, "node").map_err(CertsError::Name)?;
    let identities: Vec<Identity> = plan
        .nodes
        .iter()
        .map(|node| match node.as_str() {
            // The files of such a node would collide with those of the CA, or with another node's
            // key.
            node if node == "ca" || node.ends_with("-key") => Err(CertsError::ReservedName),
            node => Identity::new(&cluster, node).map_err(CertsError::Name),
        })
        .collect::<Result<_, _>>()?;

    // These files are skipped without being read, so an empty one would count as complete.
    check_not_empty(&in_dir("gossip.key"))?;
    for node in &plan.nodes {
        check_not_empty(&in_dir(&format!("{node}.pem")))?;
    }

    create_directory(&plan.dir).map_err(|source| CertsError::Write {
        path: plan.dir.clone(),
        source,
    })?;
    let mut written = Vec::new();
    let mut put = |name: &str, text: &str, access| -> Result<(), CertsError> {
        let path = in_dir(name);
        create(&path, text, access).map_err(|source| CertsError::Write {
            path: path.clone(),
            source,
        })?;
        written.push(path);
        Ok(())
    };

    let existing_ca = match read_if_there(&in_dir("ca.pem"))? {
        Some(certificate) => Some(Issued {
            certificate,
            key: read(&in_dir("ca-key.pem"))?,
        }),
        None => None,
    };
    let authority = match existing_ca {
        Some(issued) => Authority::from_pem(issued).map_err(|error| {
            error.in_file(|part| match part {
                Part::Key => in_dir("ca-key.pem"),
                Part::Authority | Part::Certificate => in_dir("ca.pem"),
            })
        })?,
        None => {
            let days = plan.days.saturating_mul(10);
            let authority = match read_if_there(&in_dir("ca-key.pem"))? {
                // The key is left from an interrupted run.
                Some(key) => {
                    let key = private_key(&key)
                        .map_err(|error| error.in_file(|_| in_dir("ca-key.pem")))?;
                    Authority::self_signed(&cluster, key, Validity::Days(days))?
                }
                // The key is written first, because a later run requires it once `ca.pem` exists.
                None => {
                    check_no_ca_is_lost(&plan.dir, &cluster)?;
                    let authority = Authority::generate(&cluster, days)?;
                    put("ca-key.pem", &authority.issued().key, Access::Owner)?;
                    authority
                }
            };
            put("ca.pem", &authority.issued().certificate, Access::Everybody)?;
            authority
        }
    };
    if recorded_name.is_none() {
        put("cluster", &format!("{cluster}\n"), Access::Everybody)?;
    }
    if !in_dir("gossip.key").exists() {
        let key = Key::generate().map_err(CertsError::Key)?;
        put("gossip.key", &format!("{}\n", key.to_hex()), Access::Owner)?;
        warn_if_gossip_key_is_lost(&plan.dir, &cluster);
    }

    // `spread` shortens a validity by up to a tenth, to avoid the day on which another certificate
    // of this directory expires.
    let mut spread = spread::Spread::of(&plan.dir);
    for identity in identities {
        let node = &identity.node;
        let key_file = format!("{node}-key.pem");
        if in_dir(&format!("{node}.pem")).exists() {
            warn_if_node_key_is_lost(&in_dir(&key_file));
            continue;
        }
        let days = spread.next(plan.days);
        let issued = match read_if_there(&in_dir(&key_file))? {
            // The key is left from an interrupted run, or its certificate was removed for renewal.
            Some(key) => {
                let key =
                    private_key(&key).map_err(|error| error.in_file(|_| in_dir(&key_file)))?;
                authority.issue_for(&identity, Validity::Days(days), &key)?
            }
            None => {
                let issued = authority.issue(&identity, days)?;
                put(&key_file, &issued.key, Access::Owner)?;
                issued
            }
        };
        put(
            &format!("{node}.pem"),
            &issued.certificate,
            Access::Everybody,
        )?;
    }
    Ok(written)
}

/// Returns the path and the DER encoding of each node certificate in `dir`. Unreadable files are
/// ignored.
fn node_certificates(dir: &Path) -> impl Iterator<Item = (PathBuf, Vec<u8>)> {
    let files = fs::read_dir(dir).into_iter().flatten().flatten();
    files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        let is_of_node = name != "ca.pem" && !name.ends_with("-key.pem");
        let path = (is_of_node && name.ends_with(".pem")).then(|| file.path())?;
        let bytes = text::read_bytes(&path, text::FILE_BYTES_MAX).ok()?;
        Some((path, pem::certificates(&bytes).ok()?.first()?.to_vec()))
    })
}

/// Returns the cluster that a node certificate names.
fn cluster_of(certificate: Vec<u8>) -> Option<String> {
    Some(Identity::of_certificate(&certificate.into()).ok()?.cluster)
}

/// Returns the path of one node certificate of the cluster, if `dir` has any.
fn any_certificate_of(dir: &Path, cluster: &str) -> Option<PathBuf> {
    node_certificates(dir).find_map(|(path, der)| (cluster_of(der)? == cluster).then_some(path))
}

/// Returns the cluster of the node certificates in `dir`, which must include the `wanted` one.
/// Without certificates, it returns the wanted cluster or the default.
fn cluster_of_certificates(dir: &Path, wanted: Option<&str>) -> Result<String, CertsError> {
    let clusters = node_certificates(dir).filter_map(|(_, der)| cluster_of(der));
    let distinct = Vec::from_iter(BTreeSet::from_iter(clusters));
    match (&distinct[..], wanted) {
        ([], _) => Ok(wanted.unwrap_or(CLUSTER_DEFAULT).to_owned()),
        ([existing, ..], Some(wanted)) if !distinct.iter().any(|cluster| cluster == wanted) => {
            Err(CertsError::OtherCluster {
                existing: existing.clone(),
                wanted: wanted.to_owned(),
            })
        }
        (_, Some(wanted)) => Ok(wanted.to_owned()),
        ([cluster], None) => Ok(cluster.clone()),
        (several, None) => {
            let said = format!(
                "it is missing, and the node certificates belong to several clusters ({}); specify \
                 the name of the cluster",
                several.join(", ")
            );
            Err(CertsError::Read {
                path: dir.join("cluster"),
                source: io::Error::new(io::ErrorKind::NotFound, said),
            })
        }
    }
}

/// Fails if the file is empty, which happens if a run is killed right after it creates the file.
fn check_not_empty(path: &Path) -> Result<(), CertsError> {
    if !fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() == 0) {
        return Ok(());
    }
    let said = "it is empty; restore it, or remove it so that a new one is created";
    Err(CertsError::Read {
        path: path.to_owned(),
        source: io::Error::new(io::ErrorKind::InvalidData, said),
    })
}

/// Logs a warning about a new gossip key if `dir` has a node certificate of the cluster.
///
/// This is not an error, because an operator may remove the key to replace it, or keep it elsewhere.
fn warn_if_gossip_key_is_lost(dir: &Path, cluster: &str) {
    if any_certificate_of(dir, cluster).is_some() {
        tracing::warn!(
            path = %dir.join("gossip.key").display(),
            "created a new gossip key beside existing node certificates; a node with this key cannot \
             join the nodes that use the previous one, so copy the file from one of them unless you \
             are replacing the key"
        );
    }
}

/// Logs a warning if the key of a node that has a certificate is missing.
///
/// This is not an error, because an operator may have moved the key to that node.
fn warn_if_node_key_is_lost(key: &Path) {
    if !key.exists() {
        tracing::warn!(
            path = %key.display(),
            "the private key of an existing node certificate is missing, and was not created; unless \
             the node has it, restore the key, or remove the certificate so that both are created"
        );
    }
}

/// Fails if `dir` has a node certificate of the cluster, which a new CA would make unusable.
fn check_no_ca_is_lost(dir: &Path, cluster: &str) -> Result<(), CertsError> {
    let Some(orphan) = any_certificate_of(dir, cluster) else {
        return Ok(());
    };
    let said = format!(
        "it is missing, and a new CA would not accept {}; restore ca.pem and ca-key.pem, or move \
         the node certificates away",
        orphan.display()
    );
    Err(CertsError::Read {
        path: dir.join("ca-key.pem"),
        source: io::Error::new(io::ErrorKind::NotFound, said),
    })
}

/// Creates a directory for its owner only. Missing parents get the usual permissions.
fn create_directory(path: &Path) -> io::Result<()> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Who may read a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    Owner,
    Everybody,
}

/// Creates a file with this content. Fails if the file already exists.
fn create(path: &Path, text: &str, access: Access) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    {
        use std::os::unix::fs::OpenOptionsExt;
        options.mode(match access {
            Access::Owner => 0o600,
            Access::Everybody => 0o644,
        });
    }
    #[cfg(not(unix))]
    let _ = access;
    let written = options.open(path)?.write_all(text.as_bytes());
    if written.is_err() {
        // The next run would mistake a partial file for a complete one.
        let _ = fs::remove_file(path);
    }
    written
}

/// Reads a file in PEM encoding.
fn read(path: &Path) -> Result<String, CertsError> {
    text::read_bytes(path, text::FILE_BYTES_MAX)
        .and_then(|bytes| text::decode_ascii(&bytes).map_err(io::Error::other))
        .map_err(|source| CertsError::Read {
            path: path.to_owned(),
            source,
        })
}

fn read_if_there(path: &Path) -> Result<Option<String>, CertsError> {
    match read(path) {
        Ok(text) => Ok(Some(text)),
        Err(CertsError::Read { source, .. }) => none_if_missing(path, source),
        Err(error) => Err(error),
    }
}

fn none_if_missing(path: &Path, error: io::Error) -> Result<Option<String>, CertsError> {
    match error.kind() {
        io::ErrorKind::NotFound => Ok(None),
        _ => Err(CertsError::Read {
            path: path.to_owned(),
            source: error,
        }),
    }
}

#[cfg(test)]
mod tests {
    use treewarden_remote::transport::Credentials;

    use super::*;

    #[test]
    fn run_that_has_written_only_the_key_of_the_ca_is_resumed() {
        let dir = std::env::temp_dir().join(format!("treewarden-certs-{}", std::process::id()));
        create_directory(&dir).unwrap();
        let key = KeyPair::generate().unwrap().serialize_pem();
        fs::write(dir.join("ca-key.pem"), &key).unwrap();

        // The second run loads the CA that the first one has completed.
        let outcomes = ["a", "b"].map(|node| {
            let written = write(&Plan {
                dir: dir.clone(),
                cluster: None,
                nodes: vec![node.to_owned()],
                days: 30,
            });
            written.is_ok() && Credentials::from_dir(&dir, node).is_ok()
        });
        let kept = read(&dir.join("ca-key.pem")).unwrap();
        fs::remove_dir_all(&dir).unwrap();
        assert_eq!(outcomes, [true, true]);
        assert_eq!(kept, key);
    }

    #[test]
    fn lost_ca_is_not_replaced_beside_its_certificates() {
        let dir = std::env::temp_dir().join(format!("treewarden-lost-{}", std::process::id()));
        let plan = Plan {
            dir: dir.clone(),
            cluster: None,
            nodes: vec!["a".to_owned()],
            days: 30,
        };
        write(&plan).unwrap();
        fs::remove_file(dir.join("ca.pem")).unwrap();
        fs::remove_file(dir.join("ca-key.pem")).unwrap();

        let written = write(&plan);
        let has_new_ca = dir.join("ca-key.pem").exists();
        fs::remove_dir_all(&dir).unwrap();
        assert!(written.unwrap_err().to_string().contains("a.pem"));
        assert!(!has_new_ca);
    }

    #[test]
    fn invalid_cluster_name_is_rejected_without_nodes() {
        let dir = std::env::temp_dir().join(format!("treewarden-name-{}", std::process::id()));
        let written = write(&Plan {
            dir: dir.clone(),
            cluster: Some("my cluster".to_owned()),
            nodes: Vec::new(),
            days: 30,
        });
        let was_created = fs::remove_dir_all(&dir).is_ok();
        assert!(matches!(written, Err(CertsError::Name(_))), "{written:?}");
        assert!(!was_created);
    }
}
