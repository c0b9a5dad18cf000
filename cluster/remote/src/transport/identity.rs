//! The node identity in a certificate: the URI `treewarden://CLUSTER/NODE` among its subject
//! alternative names.
//!
//! It is a URI instead of a DNS name, because a node is not a host. A node keeps its name when it
//! moves, and several nodes can run on one machine. SPIFFE names workloads in the same way.

use std::fmt;

use rustls_pki_types::CertificateDer;

const SCHEME: &str = "treewarden://";

/// The cluster and node that a certificate was issued for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    /// The name of the cluster.
    pub cluster: String,
    /// The name of the node.
    pub node: String,
}

impl Identity {
    /// Creates an identity. Each name must have 1 to 64 bytes of letters, digits and `-._~`, the
    /// unreserved URI characters of RFC 3986.
    ///
    /// # Errors
    ///
    /// Returns an error that identifies the invalid name.
    pub fn new(cluster: &str, node: &str) -> Result<Self, IdentityError> {
        for (what, name) in [("cluster", cluster), ("node", node)] {
            let is_unreserved = |c: u8| c.is_ascii_alphanumeric() || b"-._~".contains(&c);
            if name.is_empty() || name.len() > 64 || !name.bytes().all(is_unreserved) {
                return Err(IdentityError::Name {
                    what,
                    name: name.to_owned(),
                });
            }
        }
        Ok(Self {
            cluster: cluster.to_owned(),
            node: node.to_owned(),
        })
    }

    /// Returns the URI that a certificate for this identity contains.
    #[must_use]
    pub fn uri(&self) -> String {
        format!("{SCHEME}{}/{}", self.cluster, self.node)
    }

    fn from_uri(uri: &str) -> Option<Self> {
        let (cluster, node) = uri.strip_prefix(SCHEME)?.split_once('/')?;
        Self::new(cluster, node).ok()
    }

    /// Returns the node that a certificate names. This does not verify the certificate's chain.
    ///
    /// # Errors
    ///
    /// Returns an error if the certificate is malformed or does not name exactly one node.
    pub fn of_certificate(certificate: &CertificateDer<'_>) -> Result<Self, IdentityError> {
        let certificate =
            webpki::EndEntityCert::try_from(certificate).map_err(|_| IdentityError::Malformed)?;
        let mut nodes = certificate.valid_uri_names().filter_map(Self::from_uri);
        match (nodes.next(), nodes.next()) {
            (Some(node), None) => Ok(node),
            _ => Err(IdentityError::NotOneNode),
        }
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.uri())
    }
}

/// The reason why an identity could not be created or read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum IdentityError {
    /// A name is not valid in a certificate.
    #[error(
        "{name:?} cannot be the name of a {what} in a certificate: use 1 to 64 letters, digits and -._~"
    )]
    Name {
        /// `cluster` or `node`.
        what: &'static str,
        /// The name.
        name: String,
    },
    /// The certificate is malformed.
    #[error("the certificate is malformed")]
    Malformed,
    /// The certificate's subject alternative names do not include exactly one URI of the form
    /// `treewarden://CLUSTER/NODE`.
    #[error(
        "the certificate does not name one node: it needs one URI treewarden://CLUSTER/NODE among its subject alternative names"
    )]
    NotOneNode,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identity_round_trips_through_its_uri() {
        let identity = Identity::new("prod", "orders-1").unwrap();
        assert_eq!(identity.uri(), "treewarden://prod/orders-1");
        assert_eq!(Identity::from_uri(&identity.uri()), Some(identity));
        for foreign in [
            "https://prod/orders-1",
            "treewarden://prod",
            "treewarden:///a",
            "treewarden://prod/a/b",
            "treewarden://prod/a b",
        ] {
            assert_eq!(Identity::from_uri(foreign), None, "{foreign}");
        }
    }

    #[test]
    fn name_that_is_invalid_in_a_uri_is_rejected() {
        for name in ["", "a/b", "a b", "\u{e4}", &"n".repeat(65)] {
            assert!(Identity::new("prod", name).is_err(), "{name:?}");
            assert!(Identity::new(name, "node").is_err(), "{name:?}");
        }
    }
}
