//! Leases from Consul 1.7 or later.
//!
//! Each lease is a locked key in a session of its own, which ends on the server. The token is the index at which the key was locked, above
//! [`TOKENS_FROM`](crate::TOKENS_FROM).
//!
//! | | |
//! |---|---|
//! | least ttl | 10 s; shorter ones become 10 s |
//! | greatest ttl | 60 s; longer ones are refused. See [`TTL_MAX`] |
//! | after a crash | the next owner waits for the ttl, which Consul may double, and for the lock delay, which is another ttl |
//! | kept for longer than it was taken for | refused until it has run out |
//! | lock delay | kept in the servers' memory: a server that restarts from a snapshot during the delay forgets it |
//! | health checks | none: they would end a session before its ttl. The lock delay covers the agents that leave |
//! | after a snapshot was restored | indexes fall. Raise them with [`Consul::tokens_from`] |
//! | authentication | [`Access::token`] or [`Access::token_file`] |
//!
//! The token needs `key_prefix "treewarden/leases/" { policy = "write" }` and `session_prefix "" { policy = "write" }`.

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

/// Consul refuses sessions with less, in seconds.
const TTL_MIN: u64 = 10;

/// The longest TTL that Consul can protect. A request for a longer one is refused.
///
/// Consul ends a session before its TTL when the session's agent leaves the cluster. The holder
/// does not know that, so only the session's lock delay keeps other owners from taking the lease,
/// and Consul limits that delay to 60 seconds.
pub const TTL_MAX: Duration = Duration::from_secs(60);

/// Grants leases that are kept in Consul.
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
    /// Nothing is asked before the first lease.
    ///
    /// # Errors
    ///
    /// An address or a file that can't be used.
    pub fn new(access: Access) -> Result<Self, SettingError> {
        access.secret.check_no_password("Consul")?;
        let agent = Agent(Http::new(access).map_err(SettingError::new)?);
        Ok(Self {
            provider: Provider::new(Entries::new(agent)).checking_ttl(check_ttl),
        })
    }
}

fn check_ttl(ttl: Duration) -> Result<(), String> {
    match ttl <= TTL_MAX {
        true => Ok(()),
        false => Err(format!(
            "a TTL of {ttl:?} is too long for Consul: its lock delay protects a lease for at most \
             {TTL_MAX:?} after the holder's agent has left; use at most {TTL_MAX:?} and renew the lease"
        )),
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
        // A key stays text in a transaction; in a path, the server would tidy it up.
        let transaction = |operation: Value| json!([{ "KV": operation }]);
        match request {
            Request::Read => {
                let body = transaction(json!({ "Verb": "get", "Key": key }));
                replies::entry(&self.put("/v1/txn?consistent", Some(body), time).await?)
            }
            Request::Open(ttl) => {
                let seconds = seconds(ttl, TTL_MIN);
                let body = json!({
                    "Name": "treewarden",
                    "TTL": format!("{seconds}s"),
                    "LockDelay": format!("{seconds}s"),
                    "Behavior": "delete",
                    "NodeChecks": [],
                });
                replies::opened(&self.put("/v1/session/create", Some(body), time).await?)
            }
            Request::Create { owner, session } => {
                let value = BASE64.encode(owner);
                let lock =
                    json!({ "Verb": "lock", "Key": key, "Value": value, "Session": session });
                replies::created(&self.put("/v1/txn", Some(transaction(lock)), time).await?)
            }
            Request::Renew { session, ttl } => {
                let path = format!("/v1/session/renew/{session}");
                let reply = self.put(&path, None, time).await?;
                replies::renewed(&reply, seconds(ttl, TTL_MIN))
            }
            Request::Close(session) => self.close(&session, time).await,
            Request::Remove { session, revision } => {
                // A session that ends with a key in it would start the lock delay.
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
