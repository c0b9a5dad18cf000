//! Leases from the `Lease` objects of Kubernetes 1.14 or later.
//!
//! Kubernetes does not expire leases. Instead, a waiting owner takes a lease over once it has seen
//! the object unchanged for one TTL. After a holder crashes, a new process therefore waits for a
//! full TTL from its first request. Programs that follow the same rules, such as client-go's leader
//! election, can share a lease.
//!
//! The fencing token is derived from the `resourceVersion` plus [`TOKENS_FROM`], and is stored in
//! the annotation `treewarden/token`. Characters that an object's name cannot contain are escaped,
//! and the annotation `treewarden/lease` has the original name.
//!
//! # Limits
//!
//! - A TTL is rounded up to whole seconds.
//! - Restoring the cluster's etcd from a backup can lower tokens. Use [`Kubernetes::tokens_from`]
//!   to compensate.
//!
//! # Authentication
//!
//! Use the pod's service account, a token or a client certificate. The role needs `get`, `create`
//! and `update` on `leases` in the API group `coordination.k8s.io`.

mod names;
mod objects;

use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use serde_json::Value;
use treewarden_base::{clock, lease::Token, text};

use crate::access::Access;
use crate::http::{Call, Http, Reply};
use crate::provider::{Ask, Exchange, Failure, Provider, Server, TOKENS_FROM, impl_lease};
use crate::record::{self, Answer, Request, Sightings};
use crate::settings::SettingError;
use objects::Object;

/// The directory of a pod's service account.
const ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// A lease provider that stores its leases in `Lease` objects.
///
/// ```no_run
/// use treewarden_leases::kubernetes::Kubernetes;
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let leases = Kubernetes::in_cluster()?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Kubernetes {
    provider: Provider<Objects>,
}

impl_lease!(Kubernetes);

impl Kubernetes {
    /// Creates a provider for a namespace. It connects when the first lease is requested.
    ///
    /// # Errors
    ///
    /// Returns an error if an address or the namespace is invalid, if a file is unusable, or if
    /// `access` has a password.
    pub fn new(access: Access, namespace: impl Into<String>) -> Result<Self, SettingError> {
        let namespace = namespace.into();
        if !names::is_label(&namespace) {
            return Err(SettingError::new(format!(
                "invalid namespace {namespace:?}: use 1 to 63 of the characters a to z, 0 to 9 and -"
            )));
        }
        access.secret.check_no_password("Kubernetes")?;
        let objects = Objects {
            http: Http::new(access).map_err(SettingError::new)?,
            namespace,
            prefix: "treewarden-".into(),
            tokens_from: TOKENS_FROM,
            sightings: Mutex::default(),
        };
        Ok(Self {
            provider: Provider::new(objects),
        })
    }

    /// Creates a provider that uses this pod's namespace and service account.
    ///
    /// # Errors
    ///
    /// Returns an error if the process does not run in a pod, or if the pod has no service account.
    pub fn in_cluster() -> Result<Self, SettingError> {
        let variable = |name| std::env::var(name).ok();
        let host = variable("KUBERNETES_SERVICE_HOST");
        let port = variable("KUBERNETES_SERVICE_PORT");
        let (access, namespace) = in_pod(host, port, Path::new(ACCOUNT))?;
        Self::new(access, namespace)
    }

    /// Sets the prefix of the objects' names. The default is `treewarden-`.
    ///
    /// All processes that share leases need the same prefix.
    ///
    /// # Errors
    ///
    /// Returns an error if an object's name cannot start with `prefix`.
    pub fn prefix(mut self, prefix: impl Into<String>) -> Result<Self, SettingError> {
        let prefix = prefix.into();
        if !prefix.is_empty() && !names::is_prefix(&prefix) {
            return Err(SettingError::new(format!(
                "invalid prefix {prefix:?}: use up to 100 of the characters a to z, 0 to 9 and -, \
                 and do not start with -"
            )));
        }
        self.provider.server.prefix = prefix;
        Ok(self)
    }

    /// Sets the offset that is added to resource versions to form fencing tokens.
    ///
    /// The default is [`TOKENS_FROM`]. All processes that share leases need the same value. After
    /// restoring a backup, raise it by more than the versions fell.
    #[must_use]
    pub fn tokens_from(mut self, number: u64) -> Self {
        self.provider.server.tokens_from = number;
        self
    }
}

/// Returns the API server's address and the namespace from a pod's environment.
fn in_pod(
    host: Option<String>,
    port: Option<String>,
    account: &Path,
) -> Result<(Access, String), SettingError> {
    let (Some(host), Some(port)) = (host, port) else {
        return Err(SettingError::new(
            "not running in a pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set",
        ));
    };
    let host = if host.contains(':') {
        format!("[{host}]")
    } else {
        host
    };
    let file = account.join("namespace");
    let namespace = text::read(&file).map_err(|error| {
        let file = file.display();
        SettingError::new(format!(
            "the pod has no service account: failed to read {file}: {error}"
        ))
    })?;
    let access = Access::at(format!("https://{host}:{port}"))
        .authorities(account.join("ca.crt"))
        .token_file(account.join("token"));
    Ok((access, namespace.trim().to_owned()))
}

#[derive(Debug)]
struct Objects {
    http: Http,
    namespace: String,
    prefix: String,
    tokens_from: u64,
    sightings: Mutex<Sightings<Object>>,
}

impl Server for Objects {
    async fn acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        record::acquire(self, &self.sightings, ask, self.tokens_from).await
    }

    async fn release(&self, name: &str, owner: &str, token: Token) -> Result<(), Failure> {
        record::release(self, name, owner, token).await
    }
}

impl Exchange for Objects {
    type Request = Request<Object>;
    type Answer = Answer<Object>;

    async fn request(
        &self,
        name: &str,
        request: Request<Object>,
        time: Duration,
    ) -> Result<Answer<Object>, Failure> {
        let object = names::object(&self.prefix, name);
        match request {
            Request::Read => objects::read(&self.call("GET", &object, None, time).await?),
            Request::Create => {
                let body = objects::free(&object, &self.namespace, name);
                objects::created(&self.call("POST", "", Some(body), time).await?)
            }
            Request::Write { record, version } => {
                let body = version.with(&record, name, clock::now());
                objects::written(&self.call("PUT", &object, Some(body), time).await?)
            }
        }
    }
}

impl Objects {
    async fn call(
        &self,
        method: &'static str,
        object: &str,
        body: Option<Value>,
        time: Duration,
    ) -> Result<Reply, Failure> {
        let token = self.http.access.secret.current_token();
        let token = token.map_err(Failure::Lasting)?;
        let bearer = |token| ("authorization", format!("Bearer {token}"));
        let headers: Vec<_> = token.map(bearer).into_iter().collect();
        // Nothing in these names has to be escaped.
        let namespace = &self.namespace;
        let mut path = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases");
        if !object.is_empty() {
            path = format!("{path}/{object}");
        }
        let call = Call {
            method,
            path: &path,
            headers: &headers,
            body,
        };
        self.http.call(&call, time).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_account_and_namespace_are_read_from_the_pod() {
        let directory = treewarden_test_support::temp_dir();
        let account = directory.path();
        std::fs::write(account.join("namespace"), "shop\n").expect("a file");
        let found = in_pod(Some("fd00::1".into()), Some("443".into()), account);
        std::fs::remove_file(account.join("namespace")).expect("it exists");
        let (access, namespace) = found.expect("a pod");
        assert_eq!(
            (&*access.places, &*namespace),
            ("https://[fd00::1]:443", "shop")
        );
        assert!(format!("{access:?}").contains("token in"), "{access:?}");

        let elsewhere = in_pod(None, None, account).expect_err("no pod");
        assert!(
            elsewhere.to_string().contains("not running in a pod"),
            "{elsewhere}"
        );
        let without = in_pod(Some("a".into()), Some("1".into()), account).expect_err("no account");
        assert!(without.to_string().contains("service account"), "{without}");
    }
}
