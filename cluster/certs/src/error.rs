//! Errors of `treewarden certs`.

use std::{io, path::PathBuf};

use treewarden_membership::datagram::KeyError;
use treewarden_remote::transport::{CredentialsError, IdentityError, Part};

/// The reason why certificates or keys could not be created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CertsError {
    /// A cluster or node name is not allowed in a certificate. Nothing was written.
    #[error("{0}")]
    Name(#[source] IdentityError),
    /// A node is named `ca` or ends in `-key`, so its files would collide with others. Nothing was
    /// written.
    #[error(
        "a node cannot be named \"ca\" or end in \"-key\", because its files would collide with those of the certificate authority or of another node"
    )]
    ReservedName,
    /// The directory belongs to another cluster. Nothing was written.
    #[error(
        "this directory belongs to the cluster {existing:?}, not {wanted:?}; use another directory"
    )]
    OtherCluster {
        /// The directory's cluster.
        existing: String,
        /// The requested cluster.
        wanted: String,
    },
    /// A file cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    Read {
        /// The file's path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// A file or directory cannot be written.
    #[error("cannot write {}: {source}", path.display())]
    Write {
        /// Its path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// A file does not contain the expected certificate or key.
    #[error("{0}")]
    Unusable(#[source] CredentialsError),
    /// A private key has an unsupported algorithm or encoding.
    #[error(
        "a private key must be ECDSA (P-256 or P-384), Ed25519 or RSA, in PKCS#8; convert it with `openssl pkcs8 -topk8 -nodes -in FILE -out NEW`"
    )]
    KeyForm,
    /// The CA's private key does not match its certificate.
    #[error(
        "ca-key.pem does not belong to ca.pem, so no node would trust its certificates; use the pair that was created together"
    )]
    OtherKey,
    /// A certificate cannot be issued, or the CA's certificate cannot be used.
    #[error("failed to issue a certificate: {0}")]
    Issue(#[source] rcgen::Error),
    /// The operating system provides no randomness for the gossip key.
    #[error("{0}")]
    Key(#[source] KeyError),
    /// The CA's name has several attributes of one type, such as `DC=example, DC=com`.
    #[error(
        "the name of the CA repeats an attribute, such as DC or OU, which is not supported; issue the node certificates with that CA's own tools"
    )]
    RepeatedAttribute,
}

impl CertsError {
    /// Adds the path of the file that contains the invalid part.
    pub(super) fn in_file(self, path_of: impl FnOnce(Part) -> PathBuf) -> Self {
        match self {
            Self::Unusable(CredentialsError::Unusable { part, problem, .. }) => {
                Self::Unusable(CredentialsError::Unusable {
                    path: Some(path_of(part)),
                    part,
                    problem,
                })
            }
            error => error,
        }
    }

    /// Returns whether the arguments or the existing files were invalid.
    #[must_use]
    pub fn is_of_input(&self) -> bool {
        !matches!(self, Self::Write { .. } | Self::Issue(_) | Self::Key(_))
    }
}
