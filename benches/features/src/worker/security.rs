//! Starts nodes on loopback, with or without TLS.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use treewarden::cluster::node::Key;
use treewarden::cluster::transport::{Credentials, Identity};
use treewarden::cluster::{Node, NodeConfig};
use treewarden::runtime::System;
use treewarden_certs::{Authority, Issued};

/// The address of every server in this program.
pub(crate) const ANY_PORT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

const CLUSTER: &str = "features";
const CERTIFICATE_DAYS: u32 = 1;

/// The kind of links that all nodes of a cluster use.
#[derive(Serialize, Deserialize)]
pub(crate) enum Security {
    Plaintext,
    /// The certificate authority (CA) of the cluster, in PEM.
    Tls {
        certificate: String,
        key: String,
    },
}

impl Security {
    pub(crate) fn new(has_tls: bool) -> Security {
        if !has_tls {
            return Security::Plaintext;
        }
        let authority = Authority::generate(CLUSTER, CERTIFICATE_DAYS).unwrap();
        let Issued { certificate, key } = authority.issued().clone();
        Security::Tls { certificate, key }
    }

    /// Starts a node with a system of its own.
    pub(crate) async fn start_node(&self, name: &str, seed: Option<SocketAddr>) -> Arc<Node> {
        let config = self.config(name).seeds(seed);
        Arc::new(Node::start(&System::new(name), config).await.unwrap())
    }

    fn config(&self, name: &str) -> NodeConfig {
        let config = NodeConfig::new(CLUSTER, name)
            .listen(ANY_PORT)
            .key(Key::from_bytes([7; 32]));
        let Security::Tls { certificate, key } = self else {
            return config.plaintext_links_on_loopback();
        };

        let authority = Issued {
            certificate: certificate.clone(),
            key: key.clone(),
        };
        let authority = Authority::from_pem(authority).unwrap();
        let identity = Identity::new(CLUSTER, name).unwrap();
        let own = authority.issue(&identity, CERTIFICATE_DAYS).unwrap();
        let credentials = Credentials::from_pem(
            certificate.as_bytes(),
            own.certificate.as_bytes(),
            own.key.as_bytes(),
        );
        config.credentials(credentials.unwrap())
    }
}
