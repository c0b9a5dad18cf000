//! Leases from etcd 3.4 or later, over its JSON gateway.
//!
//! Each lease is a key in a lease of etcd's own, which ends on the server. The token is the revision at which the key was made, above
//! [`TOKENS_FROM`](crate::TOKENS_FROM).
//!
//! | | |
//! |---|---|
//! | least ttl | a second; with the usual election timeout etcd makes it 2 s |
//! | parts of a second | rounded up |
//! | kept for longer than it was taken for | refused until it has run out |
//! | after a backup was restored | revisions fall, unless `etcdutl snapshot restore` was told `--bump-revision`. Raise them with [`Etcd::tokens_from`] |
//! | user and password | [`Access::password`]. The gateway takes no user from a client certificate |
//!
//! A user needs to read and write keys that begin with `treewarden/leases/`.

mod replies;

use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Value, json};
use treewarden_base::sync::MutexExt;

use crate::access::{Access, Secret};
use crate::http::{Call, Http, Reply};
use crate::provider::{Exchange, Failure, Provider, impl_lease, seconds};
use crate::session::{Answer, Entries, Request, impl_entries};
use crate::settings::SettingError;

/// Grants leases that are kept in etcd.
///
/// ```
/// use treewarden_leases::{Access, etcd::Etcd};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let leases = Etcd::new(Access::at("http://etcd-0:2379,http://etcd-1:2379"))?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Etcd {
    provider: Provider<Entries<Gateway>>,
}

impl_lease!(Etcd);
impl_entries!(Etcd, "revisions");

impl Etcd {
    /// Nothing is asked before the first lease.
    ///
    /// # Errors
    ///
    /// An address or a file that can't be used.
    pub fn new(access: Access) -> Result<Self, SettingError> {
        let gateway = Gateway {
            http: Http::new(access).map_err(SettingError::new)?,
            login: Mutex::default(),
        };
        Ok(Self {
            provider: Provider::new(Entries::new(gateway)),
        })
    }
}

#[derive(Debug)]
struct Gateway {
    http: Http,
    login: Mutex<Option<Login>>,
}

/// The token for a user and a password. Empty: the server wants none.
#[derive(Clone, PartialEq)]
struct Login(String);

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a login")
    }
}

impl Exchange for Gateway {
    type Request = Request<String>;
    type Answer = Answer<String>;

    async fn request(
        &self,
        key: &str,
        request: Request<String>,
        time: Duration,
    ) -> Result<Answer<String>, Failure> {
        let key = BASE64.encode(key);
        match request {
            Request::Read => {
                let reply = self.call("/v3/kv/range", json!({ "key": key }), time);
                replies::entry(&reply.await?)
            }
            Request::Open(ttl) => {
                let seconds = seconds(ttl, 1).to_string();
                let reply = self.call("/v3/lease/grant", json!({ "TTL": seconds }), time);
                replies::opened(&reply.await?)
            }
            Request::Create { owner, session } => {
                let value = BASE64.encode(owner);
                let body = json!({
                    "compare": [{ "key": key, "target": "CREATE", "create_revision": "0" }],
                    "success": [{ "request_put": { "key": key, "value": value, "lease": session } }],
                });
                replies::created(&self.call("/v3/kv/txn", body, time).await?)
            }
            Request::Renew { session, ttl } => {
                let body = json!({ "ID": session });
                let reply = self.call("/v3/lease/keepalive", body, time).await?;
                replies::renewed(&reply, seconds(ttl, 1))
            }
            Request::Close(session) | Request::Remove { session, .. } => {
                let body = json!({ "ID": session });
                replies::revoked(&self.call("/v3/lease/revoke", body, time).await?)
            }
        }
    }
}

impl Gateway {
    /// Makes a request, with a new login if the last one has run out.
    async fn call(&self, path: &str, body: Value, time: Duration) -> Result<Reply, Failure> {
        let token = self.log_in(time).await?;
        let reply = self.post(path, &body, &token, time).await?;
        if token.is_none() || !replies::wants_login(&reply) {
            return Ok(reply);
        }
        self.login
            .locked()
            .take_if(|login| Some(&login.0) == token.as_ref());
        let token = self.log_in(time).await?;
        self.post(path, &body, &token, time).await
    }

    async fn log_in(&self, time: Duration) -> Result<Option<String>, Failure> {
        let secret = &self.http.access.secret;
        let Secret::Password { user, password } = secret else {
            return secret.current_token().map_err(Failure::Lasting);
        };
        if let Some(login) = &*self.login.locked() {
            return Ok(Some(login.0.clone()));
        }
        let body = json!({ "name": user, "password": password });
        let reply = self
            .post("/v3/auth/authenticate", &body, &None, time)
            .await?;
        let login = replies::login(&reply)?;
        *self.login.locked() = Some(Login(login.clone()));
        Ok(Some(login))
    }

    async fn post(
        &self,
        path: &str,
        body: &Value,
        token: &Option<String>,
        time: Duration,
    ) -> Result<Reply, Failure> {
        let token = token.clone().filter(|token| !token.is_empty());
        let headers: Vec<_> = token
            .map(|token| ("authorization", token))
            .into_iter()
            .collect();
        let call = Call {
            method: "POST",
            path,
            headers: &headers,
            body: Some(body.clone()),
        };
        self.http.call(&call, time).await
    }
}
