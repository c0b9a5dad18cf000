//! Leases from Consul 1.7 or later.
//!
//! Each lease is a key that is locked by a dedicated session, which the server expires. The fencing
//! token is the index at which the key was locked, plus [`TOKENS_FROM`](crate::TOKENS_FROM).
//!
//! # Limits
//!
//! - A TTL below 10 seconds is raised to 10 seconds, and a TTL above [`TTL_MAX`] is rejected.
//! - After a holder crashes, the next owner waits for up to three TTLs. Consul may double the
//!   session's TTL, and the lock delay adds another one.
//! - A renewal with a longer TTL is rejected until the lease has expired or has been released.
//! - Consul keeps lock delays in memory. A server that restarts from a snapshot forgets them.
//! - Sessions have no health checks, which could end them before their TTL. The lock delay covers
//!   agents that leave the cluster.
//! - Restoring a snapshot lowers indexes. Use [`Consul::tokens_from`] to compensate.
//!
//! # Authentication
//!
//! Use [`Access::token`] or [`Access::token_file`]. The ACL token needs `key_prefix
//! "treewarden/leases/" { policy = "write" }` and `session_prefix "" { policy = "write" }`.

mod replies;

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::{Value, json};

use crate::access::Access;
use crate::http::{Call, Http, Reply};
use crate::provider::{Exchange, Failure, Provider, impl_lease, seconds};
use crate::session::{Answer, Entries, Request, impl_entries};
use crate::settings::SettingError;

/// Consul's minimum session TTL, in seconds.
const TTL_MIN: u64 = 10;

/// The longest TTL that Consul can protect. A request for a longer one is refused.
///
/// Consul ends a session before its TTL when the session's agent leaves the cluster. The holder
/// does not know that, so only the session's lock delay keeps other owners from taking the lease,
/// and Consul limits that delay to 60 seconds.
pub const TTL_MAX: Duration = Duration::from_secs(60);

/// A lease provider that stores its leases in Consul.
///
/// ```
/// use treewarden_leases::{Access, consul::Consul};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let leases = Consul::new(Access::at("http://127.0.0.1:8500").token("s3cret"))?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Consul {
    provider: Provider<Entries<Agent>>,
}

impl_lease!(Consul);
impl_entries!(Consul, "indexes");

impl Consul {
    /// Creates a provider. It connects when the first lease is requested.
    ///
    /// # Errors
    ///
    /// Returns an error if an address is invalid, a file is unusable, or the server does not
    /// support the kind of credentials.
    pub fn new(access: Access) -> Result<Self, SettingError> {
        access.secret.check_no_password("Consul")?;
        let agent = Agent(Http::new(access).map_err(SettingError::new)?);
        Ok(Self {
            provider: Provider::new(Entries::new(agent)).checking_ttl(check_ttl),
        })
    }
}

fn check_ttl(ttl: Duration) -> Result<(), String> {
    if ttl <= TTL_MAX {
        Ok(())
    } else {
        Err(format!(
            "a TTL of {ttl:?} is too long for Consul: its lock delay protects a lease for at most \
             {TTL_MAX:?} after the holder's agent has left; use at most {TTL_MAX:?} and renew the lease"
        ))
    }
}

#[derive(Debug)]
struct Agent(Http);

impl Exchange for Agent {
    type Request = Request<String>;
    type Answer = Answer<String>;

    async fn request(
        &self,
        key: &str,
        request: Request<String>,
        time: Duration,
    ) -> Result<Answer<String>, Failure> {
        // A transaction preserves the key exactly, whereas Consul would normalize it in a URL path.
        let transaction = |operation: Value| json!([{ "KV": operation }]);

        match request {
            // `consistent` makes the leader confirm its leadership. A deposed leader may still
            // renew sessions, so a renewal is only valid after such a read.
            Request::Read => {
                let body = transaction(json!({ "Verb": "get", "Key": key }));
                replies::entry(&self.put("/v1/txn?consistent", Some(body), time).await?)
            }

            // Without node checks, the health of a Consul agent cannot end the session early.
            Request::Open(ttl) => {
                let seconds = seconds(ttl, TTL_MIN);
                let body = json!({
                    "Name": "treewarden",
                    "TTL": format!("{seconds}s"),
                    // Consul ends a session early if its agent leaves the cluster. The delay then
                    // keeps other owners out for as long as the holder may rely on the lease.
                    "LockDelay": format!("{seconds}s"),
                    // The key is deleted with its session, which is how a lease expires.
                    "Behavior": "delete",
                    "NodeChecks": [],
                });
                replies::opened(&self.put("/v1/session/create", Some(body), time).await?)
            }

            Request::Create { owner, session } => {
                // The transaction API takes values in Base64.
                let value = BASE64.encode(owner);
                let lock =
                    json!({ "Verb": "lock", "Key": key, "Value": value, "Session": session });
                replies::created(&self.put("/v1/txn", Some(transaction(lock)), time).await?)
            }

            Request::Renew { session, ttl } => {
                let path = format!("/v1/session/renew/{session}");
                let reply = self.put(&path, None, time).await?;

                // A renewal cannot change a session's TTL, so the reply is checked against the
                // requested one.
                replies::renewed(&reply, seconds(ttl, TTL_MIN))
            }

            Request::Close(session) => self.close(&session, time).await,
            Request::Remove { session, revision } => {
                // A session that ends with a key in it would start the lock delay, so the key is
                // deleted first. The revision protects a key that a later owner has locked.
                let delete = json!({ "Verb": "delete-cas", "Key": key, "Index": revision });
                replies::removed(&self.put("/v1/txn", Some(transaction(delete)), time).await?)?;
                self.close(&session, time).await
            }
        }
    }
}

impl Agent {
    async fn close(&self, session: &str, time: Duration) -> Result<Answer<String>, Failure> {
        let path = format!("/v1/session/destroy/{session}");
        replies::closed(&self.put(&path, None, time).await?)
    }

    async fn put(&self, path: &str, body: Option<Value>, time: Duration) -> Result<Reply, Failure> {
        let token = self.0.access.secret.current_token();
        let token = token.map_err(Failure::Lasting)?;
        let headers: Vec<_> = token
            .map(|token| ("x-consul-token", token))
            .into_iter()
            .collect();
        let call = Call {
            method: "PUT",
            path,
            headers: &headers,
            body,
        };
        self.0.call(&call, time).await
    }
}
