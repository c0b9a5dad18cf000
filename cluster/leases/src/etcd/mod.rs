//! Leases from etcd 3.4 or later.
//!
//! Each lease is a key that is attached to an etcd lease, which the server expires. The fencing
//! token is the key's creation revision plus [`TOKENS_FROM`](crate::TOKENS_FROM).
//!
//! # Limits
//!
//! - A TTL is rounded up to whole seconds. With the default election timeout, etcd raises it to at
//!   least 2 seconds.
//! - A renewal with a longer TTL is rejected until the lease has expired or has been released.
//! - Restoring a snapshot lowers revisions, unless `etcdutl snapshot restore` is given
//!   `--bump-revision`. Use [`Etcd::tokens_from`] to compensate.
//!
//! # Authentication
//!
//! Use [`Access::password`], [`Access::certificate`] or both. Without a password, etcd takes the
//! user name from the certificate's common name. The user needs read and write access to the key
//! prefix `treewarden/leases/`.
//!
//! With a client certificate, the provider uses gRPC. Otherwise, and behind a proxy that does not
//! support gRPC, it uses etcd's JSON gateway.

mod messages;
mod replies;
mod transport;

use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use treewarden_base::sync::MutexExt;

use crate::access::{Access, Secret};
use crate::http::Http;
use crate::provider::{Exchange, Failure, Provider, impl_lease, seconds};
use crate::session::{Answer, Entries, Request, impl_entries};
use crate::settings::SettingError;
use messages::{Authenticate, Grant, KeepAlive, Method, Range, Revoke, Txn};
use replies::Status;
use transport::Transport;

/// A lease provider that stores its leases in etcd.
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
    provider: Provider<Entries<Client>>,
}

impl_lease!(Etcd);
impl_entries!(Etcd, "revisions");

impl Etcd {
    /// Creates a provider. It connects when the first lease is requested.
    ///
    /// # Errors
    ///
    /// Returns an error if an address is invalid or a file is unusable.
    pub fn new(access: Access) -> Result<Self, SettingError> {
        let client = Client {
            transport: Transport::new(Http::new(access).map_err(SettingError::new)?),
            login: Mutex::default(),
        };
        Ok(Self {
            provider: Provider::new(Entries::new(client)),
        })
    }
}

#[derive(Debug)]
struct Client {
    transport: Transport,
    login: Mutex<Option<Login>>,
}

/// The token for a user and a password. It is empty if authentication is disabled.
struct Login(String);

impl fmt::Debug for Login {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a login")
    }
}

impl Exchange for Client {
    type Request = Request<i64>;
    type Answer = Answer<i64>;

    async fn request(
        &self,
        key: &str,
        request: Request<i64>,
        timeout: Duration,
    ) -> Result<Answer<i64>, Failure> {
        let key = key.into();
        match request {
            Request::Read => replies::entry(self.call(Range { key }, timeout).await?),
            Request::Open(ttl) => {
                let seconds = seconds(ttl, 1);
                Ok(Answer::Opened(
                    self.call(Grant { seconds }, timeout).await??.id,
                ))
            }
            Request::Create { owner, session } => {
                let create = Txn::create(key, owner.into(), session);
                replies::created(self.call(create, timeout).await?)
            }
            Request::Renew { session: id, ttl } => {
                replies::renewed(self.call(KeepAlive { id }, timeout).await?, seconds(ttl, 1))
            }
            Request::Close(id) | Request::Remove { session: id, .. } => {
                replies::revoked(self.call(Revoke { id }, timeout).await?)
            }
        }
    }
}

impl Client {
    /// Sends a request, and repeats it once with a new login if the old one has expired.
    async fn call<M: Method>(
        &self,
        request: M,
        timeout: Duration,
    ) -> Result<Result<M::Response, Status>, Failure> {
        let token = self.log_in(timeout).await?;
        let response = self.transport.call(&request, token.as_deref(), timeout);
        match (response.await?, token) {
            (Err(status), Some(old)) if status.needs_login(!old.is_empty()) => {
                self.login.locked().take_if(|login| login.0 == old);
                let token = self.log_in(timeout).await?;
                self.transport
                    .call(&request, token.as_deref(), timeout)
                    .await
            }
            (response, _) => Ok(response),
        }
    }

    async fn log_in(&self, timeout: Duration) -> Result<Option<String>, Failure> {
        let secret = &self.transport.http.access.secret;
        let Secret::Password { user, password } = secret else {
            return secret.current_token().map_err(Failure::Lasting);
        };
        if let Some(login) = &*self.login.locked() {
            return Ok(Some(login.0.clone()));
        }
        let name = user.clone();
        let password = password.clone();
        let request = Authenticate { name, password };
        let token = replies::login(self.transport.call(&request, None, timeout).await?)?;
        *self.login.locked() = Some(Login(token.clone()));
        Ok(Some(token))
    }
}
