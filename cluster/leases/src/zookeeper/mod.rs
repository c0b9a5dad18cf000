//! Leases from ZooKeeper 3.5 or later.
//!
//! Each lease is a persistent node below `/treewarden/leases`. Ephemeral nodes would be unsafe: a
//! server that has lost its leader keeps answering pings for a while, so a client can believe in a
//! session that has expired. Instead, the holder renews its lease by writing the node, which needs
//! a quorum. A waiting owner takes the lease over once it has seen the node unchanged for one TTL.
//! After a holder crashes, a new process therefore waits for a full TTL from its first request.
//!
//! The fencing token is derived from the transaction ID plus [`TOKENS_FROM`], and is stored in the
//! node.
//!
//! # Connecting
//!
//! The address is a connection string such as `zk-0:2181,zk-1:2181/shop`. Its optional chroot path
//! is the prefix of all nodes, and must already exist. The provider uses TLS if [`Access`] names a
//! CA file or a client certificate.
//!
//! With [`Access::password`], the provider uses the `digest` scheme, and only that user can access
//! the nodes. Otherwise any client can change them.
//!
//! # Limits
//!
//! - There is no minimum TTL, but below one second a slow disk on the server can end the lease.
//! - Restoring a backup can lower tokens. Use [`ZooKeeper::tokens_from`] to compensate.

mod connection;
mod node;
mod wire;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::timeout;
use treewarden_base::lease::Token;
use treewarden_base::task;

use crate::access::Access;
use crate::provider::{Ask, Exchange, Failure, Provider, Server, TOKENS_FROM, impl_lease};
use crate::record::{self, Answer, Request, Sightings, Stored};
use crate::settings::SettingError;
use connection::{Connection, Servers};
use node::Version;
use wire::{Operation, Refusal};

/// A lease provider that stores its leases in ZooKeeper.
///
/// ```
/// use treewarden_leases::{Access, zookeeper::ZooKeeper};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let leases = ZooKeeper::new(Access::at("zk-0:2181,zk-1:2181,zk-2:2181"))?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct ZooKeeper {
    provider: Provider<Nodes>,
}

impl_lease!(ZooKeeper);

impl ZooKeeper {
    /// Creates a provider. It connects when the first lease is requested.
    ///
    /// # Errors
    ///
    /// Returns an error if an address is invalid, a file is unusable, or the server does not
    /// support the kind of credentials.
    pub fn new(access: Access) -> Result<Self, SettingError> {
        let nodes = Nodes {
            servers: Arc::new(Servers::new(access).map_err(SettingError::new)?),
            current: Arc::default(),
            folder: "/treewarden/leases".into(),
            tokens_from: TOKENS_FROM,
            sightings: Mutex::default(),
        };
        Ok(Self {
            provider: Provider::new(nodes),
        })
    }

    /// Sets the parent node of the leases, relative to the chroot.
    ///
    /// The default is `/treewarden/leases`. The provider creates the node if it is missing. All
    /// processes that share leases need the same path.
    ///
    /// # Errors
    ///
    /// Returns an error if `path` is not a valid absolute path.
    pub fn folder(mut self, path: impl Into<String>) -> Result<Self, SettingError> {
        let path = path.into();
        if !is_path(&path) {
            return Err(SettingError::new(format!(
                "invalid ZooKeeper path {path:?}: it must start with a slash, not end with one, \
                 and have a node name after each slash"
            )));
        }
        self.provider.server.folder = path;
        Ok(self)
    }

    /// Sets the offset that is added to transaction IDs to form fencing tokens.
    ///
    /// The default is [`TOKENS_FROM`]. All processes that share leases need the same value. After
    /// restoring a backup, raise it by more than the IDs fell.
    #[must_use]
    pub fn tokens_from(mut self, number: u64) -> Self {
        self.provider.server.tokens_from = number;
        self
    }
}

/// Returns whether `path` can be the path of a node other than the root.
fn is_path(path: &str) -> bool {
    let is_name = |name: &str| !["", ".", ".."].contains(&name) && !name.contains(char::is_control);
    let names = path.strip_prefix('/');
    names.is_some_and(|names| names.split('/').all(is_name))
}

/// The connection, with the [number](Servers::current) of its member.
type Current = tokio::sync::Mutex<Option<(usize, Arc<Connection>)>>;

#[derive(Debug)]
struct Nodes {
    servers: Arc<Servers>,
    current: Arc<Current>,
    folder: String,
    tokens_from: u64,
    sightings: Mutex<Sightings<Version>>,
}

impl Server for Nodes {
    async fn acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        record::acquire(self, &self.sightings, ask, self.tokens_from).await
    }

    async fn release(&self, name: &str, owner: &str, token: Token) -> Result<(), Failure> {
        record::release(self, name, owner, token).await
    }
}

impl Exchange for Nodes {
    type Request = Request<Version>;
    type Answer = Answer<Version>;

    /// Executes one request on the node of the lease `name`. `time` is the timeout of each round
    /// trip.
    async fn request(
        &self,
        name: &str,
        request: Request<Version>,
        time: Duration,
    ) -> Result<Answer<Version>, Failure> {
        let path = format!(
            "{}{}/{}",
            self.servers.chroot,
            self.folder,
            node::name(name)
        );
        let path = &*path;

        // `?` returns a failure of the connection. The inner `Err` is an error code from the
        // server, which can be a normal outcome.
        match request {
            Request::Read => match self.call(Operation::Read { path }, time).await? {
                Ok(mut reply) => {
                    let data = reply.bytes()?;
                    let stat = reply.stat()?;
                    Ok(Answer::Stored(Some(Stored {
                        record: node::read(path, &data)?,
                        version: Version::of(&stat),
                        // Unlike the node's version, the transaction ID does not restart when the
                        // node is deleted.
                        revision: stat.modified as u64,
                    })))
                }
                Err(Refusal::NO_NODE) => Ok(Answer::Stored(None)),
                Err(refusal) => Err(refusal.failure(path)),
            },

            Request::Create => {
                self.create(path, &node::free(), time).await?;
                Ok(Answer::Created)
            }

            // The version makes this a compare-and-swap, so only one of two competing writes
            // succeeds.
            Request::Write { record, version } => {
                let data = node::write(&record);
                let operation = Operation::Write {
                    path,
                    data: &data,
                    version: version.number,
                };
                match self.call(operation, time).await? {
                    Ok(mut reply) => Ok(Answer::Written(Version::of(&reply.stat()?))),
                    // Another client has deleted or written the node since it was read.
                    Err(Refusal::NO_NODE | Refusal::BAD_VERSION) => Ok(Answer::Changed),
                    Err(refusal) => Err(refusal.failure(path)),
                }
            }
        }
    }
}

impl Nodes {
    /// Creates a node and its missing ancestors below the chroot.
    ///
    /// The chroot is never created. With a mistyped one, two groups of processes would each
    /// acquire the same lease.
    async fn create(&self, path: &str, data: &[u8], time: Duration) -> Result<(), Failure> {
        let chroot = &self.servers.chroot;
        let ancestor_ends = path
            .match_indices('/')
            .map(|(at, _)| at)
            .filter(|at| *at > chroot.len());
        let mut ancestors: Vec<&str> = ancestor_ends.map(|end| &path[..end]).collect();

        let is_owned = self.servers.has_user();
        let create = |path, data| Operation::Create {
            path,
            data,
            is_owned,
        };

        // The ancestors usually exist, so they are created only after the first attempt has failed.
        // The loop runs at most twice: `to_create` is empty only during the first attempt.
        let mut to_create = Vec::new();
        loop {
            match self.call(create(path, data), time).await? {
                // It does not matter which client created the node, because it is read next.
                Ok(_) | Err(Refusal::NODE_EXISTS) => return Ok(()),
                Err(Refusal::NO_NODE) if to_create.is_empty() => {
                    to_create = std::mem::take(&mut ancestors)
                }
                Err(refusal) => return Err(refusal.failure(path)),
            }

            // Parents come first. Another client may be creating the same nodes.
            for path in &to_create {
                match self.call(create(path, b""), time).await? {
                    Ok(_) | Err(Refusal::NODE_EXISTS) => {}

                    // Each parent below the chroot was just created or found, so the missing one is
                    // the chroot.
                    Err(Refusal::NO_NODE) if !chroot.is_empty() => {
                        return Err(Failure::Lasting(format!(
                            "the chroot {chroot} does not exist; correct the address, or run \
                             `zkCli.sh create {chroot}`"
                        )));
                    }
                    Err(refusal) => return Err(refusal.failure(path)),
                }
            }
        }
    }

    /// Sends one request, and reconnects first if necessary.
    async fn call(
        &self,
        operation: Operation<'_>,
        time: Duration,
    ) -> Result<Result<wire::Reply, Refusal>, Failure> {
        // A request that has waited for a failed member must not blame the next one.
        let member = self.servers.current();
        let answer = async {
            let connection = self.connection().await?;
            connection.call(&operation).await
        };
        let answer = timeout(time, answer).await;
        let why = match answer {
            Ok(Ok(reply)) => return Ok(reply),
            Ok(Err(why)) => why,
            Err(_) => format!("no answer within {time:?}"),
        };
        // The next request goes to another member.
        let place = self.servers.move_on(member);
        Err(Failure::passing(format!("{place}: {why}")))
    }

    /// Returns a connection to the current member.
    async fn connection(&self) -> Result<Arc<Connection>, String> {
        // A caller may stop polling its future without dropping it, so a task takes the lock. The
        // task ends when the caller gives up.
        let (servers, current) = (self.servers.clone(), self.current.clone());
        let (mut reply, connected) = oneshot::channel();
        task::spawn(async move {
            tokio::select! {
                // The caller may have given up just now.
                connection = connect(&servers, &current) => drop(reply.send(connection)),
                () = reply.closed() => {}
            }
        });
        let interrupted = |_| "the attempt to connect was interrupted".to_owned();
        connected.await.map_err(interrupted)?
    }
}

/// Returns the open connection to the current member, or opens one.
async fn connect(servers: &Servers, current: &Current) -> Result<Arc<Connection>, String> {
    // While one task connects, the others wait for the same connection.
    let mut current = current.lock().await;
    let member = servers.current();
    if let Some((connected, connection)) = current.take()
        && connected == member
        && !connection.is_closed()
    {
        *current = Some((connected, connection.clone()));
        return Ok(connection);
    }
    let connection = Arc::new(servers.connect(member).await?);
    *current = Some((member, connection.clone()));
    Ok(connection)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use futures_util::FutureExt;
    use futures_util::future::join_all;
    use treewarden_test_support::{free_port, soon};

    use super::*;

    #[tokio::test]
    async fn requests_that_fail_together_skip_only_their_member() {
        // The kernel accepts the connections of these listeners, and nothing responds.
        let frozen = [(); 3].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = frozen
            .each_ref()
            .map(|listener| listener.local_addr().unwrap().to_string());
        let leases = ZooKeeper::new(Access::at(addresses.join(","))).unwrap();
        let nodes = &leases.provider.server;
        let call = || nodes.call(Operation::Ping, Duration::from_millis(20));
        tokio::time::pause();
        for address in &addresses {
            for failed in join_all([call(), call(), call()]).await {
                let error = format!("{:?}", failed.err());
                assert!(error.contains(&format!("{address}:")), "{address}: {error}");
            }
        }
    }

    #[tokio::test]
    async fn caller_that_stops_polling_holds_up_no_other_caller() {
        let address = format!("127.0.0.1:{}", free_port());
        let leases = ZooKeeper::new(Access::at(address)).unwrap();
        let nodes = &leases.provider.server;
        let mut paused = Box::pin(nodes.connection());
        assert!(paused.as_mut().now_or_never().is_none());
        assert!(soon(nodes.connection()).await.is_err());
    }

    #[test]
    fn parent_must_be_a_valid_node_path() {
        let leases = || ZooKeeper::new(Access::at("a:1")).expect("a good address");
        for path in ["", "/", "a", "/a/", "/a//b", "/a/../b", "/a\n"] {
            leases().folder(path).expect_err(path);
        }
        leases().folder("/a/b").expect("a good path");
    }
}
