//! The certificate authority (CA) and the gossip key of the replicas, and their certificates.
//!
//! No type here implements `Debug`, and no error quotes a stored value.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use treewarden_base::clock::wall_clock;
use treewarden_base::text;
use treewarden_certs::{Authority, Issued};
use treewarden_cluster::Node;
use treewarden_cluster::node::Key;
use treewarden_cluster::transport::{Credentials, Identity};
use treewarden_persistence::storage::cluster_table::{Request, SECRETS, Verb};
use treewarden_runtime::Failure;
use treewarden_supervisor::Child;

use super::authority::request;
use super::batches::{Batches, POLL_DELAY};
use crate::base::AppError;
use crate::protocol::replicas::StoredSecrets;

const AUTHORITY_DAYS: u32 = 36_500;
const CERTIFICATE_DAYS: u32 = 365;
const RENEW_AFTER: Duration = Duration::from_secs(180 * 24 * 3600);
const CHECK_EVERY: Duration = Duration::from_secs(10);

impl StoredSecrets {
    fn generate(app: &str) -> Result<Vec<u8>, Failure> {
        let issued = Authority::generate(app, AUTHORITY_DAYS)?.issued().clone();
        let gossip_key = Key::generate()?.to_hex();
        Ok(serde_json::to_vec(&Self {
            ca: issued.certificate,
            ca_key: issued.key,
            gossip_key,
        })?)
    }

    fn parse(self) -> Result<Secrets, Failure> {
        Ok(Secrets {
            authority: Authority::from_pem(Issued {
                certificate: self.ca,
                key: self.ca_key,
            })?,
            key: Key::from_hex(self.gossip_key.trim())?,
            in_database: None,
        })
    }
}

pub(super) struct Secrets {
    authority: Authority,
    pub(super) key: Key,
    /// The revision and the value of the key, unless the secrets are from files.
    in_database: Option<(u64, Vec<u8>)>,
}

/// Returns a request that has no effect if the database has secrets.
fn create(value: Vec<u8>) -> Request {
    Request {
        value,
        ..request(Verb::Write, SECRETS, None)
    }
}

impl Secrets {
    pub(super) fn from_dir(dir: &Path) -> Result<Self, AppError> {
        let invalid = |path: &Path, error: String| {
            AppError::Invalid(format!(
                "failed to use {} for cluster_secrets: {error}; `treewarden certs` creates the files",
                path.display()
            ))
        };
        let read = |name| {
            let path = dir.join(name);
            text::read(&path).map_err(|error| invalid(&path, error.to_string()))
        };
        let stored = StoredSecrets {
            ca: read("ca.pem")?,
            ca_key: read("ca-key.pem")?,
            gossip_key: read("gossip.key")?,
        };
        stored
            .parse()
            .map_err(|error| invalid(dir, error.to_string()))
    }

    /// Every replica offers new secrets, and all of them use the first that were stored.
    pub(super) async fn from_database(app: &str, batches: &Batches) -> Result<Self, AppError> {
        let generated = StoredSecrets::generate(app).map_err(AppError::invalid)?;
        let created = batches.send(create(generated)).await;

        // The outcome of the write does not matter if any replica has stored its secrets.
        let entry = batches.send(request(Verb::Read, SECRETS, None)).await?;
        if entry.is_none() {
            created?;
        }

        let secrets = entry.and_then(|entry| {
            let stored: StoredSecrets = serde_json::from_slice(&entry.value).ok()?;
            let in_database = Some((entry.revision, entry.value));
            Some(Self {
                in_database,
                ..stored.parse().ok()?
            })
        });
        secrets.ok_or_else(|| {
            AppError::OtherData(format!(
                "the cluster's secrets in the table cluster_entry are damaged; run `treewarden \
                 store take-over URL --app {app} --cluster postgres`"
            ))
        })
    }

    pub(super) fn issue(&self, cluster: &str, node: &str) -> Result<Credentials, AppError> {
        let issue = || -> Result<_, Failure> {
            let own = self
                .authority
                .issue(&Identity::new(cluster, node)?, CERTIFICATE_DAYS)?;
            let ca = &self.authority.issued().certificate;
            Ok(Credentials::from_pem(
                ca.as_bytes(),
                own.certificate.as_bytes(),
                own.key.as_bytes(),
            )?)
        };
        issue().map_err(|error| {
            AppError::Invalid(format!(
                "failed to issue the certificate of this replica: {error}"
            ))
        })
    }

    /// Returns the child that renews the certificate, and stores the secrets again if they are lost.
    pub(super) fn child(
        self,
        node: Arc<Node>,
        credentials: Credentials,
        batches: Batches,
    ) -> Child {
        let parts = Arc::new((self, node, credentials, batches));
        Child::future("$secrets", move || {
            let parts = parts.clone();
            async move {
                let (secrets, node, credentials, batches) = &*parts;
                secrets.maintain(node, credentials, batches).await;
            }
        })
    }

    async fn maintain(&self, node: &Node, credentials: &Credentials, batches: &Batches) {
        let identity = credentials.identity();
        loop {
            sleep(CHECK_EVERY).await;
            // A certificate from the future was issued while the clock was wrong.
            let age = credentials
                .starts_at()
                .and_then(|uptime| wall_clock().checked_sub(uptime));
            if age.is_none_or(|age| age >= RENEW_AFTER) {
                match self.issue(&identity.cluster, &identity.node) {
                    Ok(renewed) => node.renew_credentials(&renewed).await,
                    Err(error) => tracing::warn!(target: "treewarden::app", "{error}; retrying"),
                }
            }
            if let Some((revision, value)) = &self.in_database
                && let read = request(Verb::Read, SECRETS, Some(*revision))
                && let Ok([]) = batches.send_within(POLL_DELAY, read).await.as_deref()
            {
                // The next round repeats this after an error.
                let _ = batches.send(create(value.clone())).await;
            }
        }
    }
}
