//! The coordinator's lease. [`LeaseKind`] is the user's choice of backend, [`Right`] is the lease
//! configuration sent to a node, and [`Grant`] holds the launcher's resources for it.

use std::{
    fmt, fs, io,
    path::PathBuf,
    str::FromStr,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde::{Deserialize, Serialize};
use treewarden::{
    cluster::Node,
    consensus::{Consensus, ConsensusConfig},
    lease::{Lease, LeaseError},
    leases::{Access, etcd::Etcd, postgres::Postgres},
    runtime::Failure,
    supervisor::Child,
};

/// TTL of the trial lease that checks whether a server is usable.
const TRIAL_TTL: Duration = Duration::from_secs(10);

/// The value of `--lease`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LeaseKind {
    /// Gossip alone decides who coordinates.
    #[default]
    None,
    /// The nodes grant the lease through Raft.
    Raft,
    /// An external server grants the lease.
    Server(Server),
}

/// A server that grants leases, with its address.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Server {
    /// etcd.
    Etcd(String),
    /// PostgreSQL. The address may contain a password.
    Postgres(String),
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Etcd(_) => "Etcd(..)",
            Self::Postgres(_) => "Postgres(..)",
        })
    }
}

/// The lease backend is unknown, or its address is missing or invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownLease(String);

impl fmt::Display for UnknownLease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for LeaseKind {
    type Err = UnknownLease;

    fn from_str(text: &str) -> Result<Self, UnknownLease> {
        // The address may contain a password, so errors must not include it.
        let (kind, address) = match text.split_once('=') {
            Some((kind, address)) => (kind, Some(address)),
            None => (text, None),
        };
        let server = match (kind, address) {
            ("none", None) => return Ok(Self::None),
            ("raft", None) => return Ok(Self::Raft),
            ("etcd", Some(address)) if address.contains("://") => Server::Etcd(address.to_owned()),
            ("etcd", Some(address)) => Server::Etcd(format!("http://{address}")),
            ("postgres", Some(url)) => Server::Postgres(url.to_owned()),
            ("etcd" | "postgres", None) => {
                return Err(UnknownLease(format!(
                    "--lease {kind} needs an address: etcd=HOST:PORT or postgres=URL"
                )));
            }
            _ => {
                let kind = kind.split("://").next().unwrap_or_default();
                return Err(UnknownLease(format!(
                    "--lease must be none, raft, etcd=HOST:PORT or postgres=URL, not {kind:?}"
                )));
            }
        };
        let connected = server.connect();
        connected.map_err(|error| UnknownLease(format!("--lease {kind}: {error}")))?;
        Ok(Self::Server(server))
    }
}

impl Server {
    /// Creates the client without contacting the server.
    fn connect(&self) -> Result<Arc<dyn Lease>, Failure> {
        Ok(match self {
            Self::Etcd(address) => Arc::new(Etcd::new(Access::at(address))?),
            Self::Postgres(url) => Arc::new(Postgres::new(url)?),
        })
    }
}

/// The lease that a node needs to coordinate.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Right {
    /// The lease name. It is unique to each run, because several runs may share a server.
    pub name: String,
    from: Grantor,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Grantor {
    /// A Raft store on these voters, each of which writes to a subdirectory of `dir`.
    Raft {
        voters: Vec<String>,
        dir: PathBuf,
    },
    Server(Server),
}

impl Right {
    /// Returns the lease backend and, for Raft, a child to add to the node's tree.
    ///
    /// # Errors
    ///
    /// Fails if the addresses are invalid.
    pub fn connect(&self, node: &Arc<Node>) -> Result<(Arc<dyn Lease>, Option<Child>), Failure> {
        match &self.from {
            Grantor::Server(server) => Ok((server.connect()?, None)),
            Grantor::Raft { voters, dir } => {
                let dir = dir.join(node.id().name.as_str());
                let config = ConsensusConfig::new(voters, dir);
                let consensus = Consensus::new(node.clone(), config)?;
                Ok((consensus.leases(), Some(consensus.child())))
            }
        }
    }
}

/// The resources that the nodes need to acquire the lease. Drop it after the nodes have exited.
#[derive(Debug)]
pub struct Grant {
    /// The lease configuration for the nodes, or `None` if they need no lease.
    pub right: Option<Right>,
    _folder: Option<Folder>,
}

impl Grant {
    /// Prepares the lease for a cluster of `nodes`. If the backend is a server, checks it by
    /// acquiring and releasing the lease once.
    ///
    /// # Errors
    ///
    /// Fails if the directory cannot be created, or if the server does not grant the lease.
    pub async fn prepare(kind: &LeaseKind, nodes: Vec<String>) -> Result<Self, GrantError> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let run = format!(
            "{}-{}",
            std::process::id(),
            now.unwrap_or_default().as_millis()
        );
        let name = format!("singleton/wordcount/{run}");
        let mut folder = None;
        let from = match kind {
            LeaseKind::None => None,
            LeaseKind::Raft => {
                let dir = Folder::new(&run).map_err(GrantError::Folder)?;
                let voting = voters(nodes.len());
                let voters = nodes.into_iter().take(voting).collect();
                let from = Grantor::Raft {
                    voters,
                    dir: dir.0.clone(),
                };
                folder = Some(dir);
                Some(from)
            }
            LeaseKind::Server(server) => {
                try_out(server, &name).await?;
                Some(Grantor::Server(server.clone()))
            }
        };
        Ok(Self {
            right: from.map(|from| Right { name, from }),
            _folder: folder,
        })
    }
}

/// Returns the number of voters: as many as possible, up to five. It is never two or four, which
/// tolerate no more failures than one or three.
fn voters(nodes: usize) -> usize {
    match nodes {
        5.. => 5,
        3..=4 => 3,
        _ => nodes.min(1),
    }
}

async fn try_out(server: &Server, name: &str) -> Result<(), GrantError> {
    let leases = server.connect().map_err(GrantError::Address)?;
    let token = leases.acquire(name, "launcher", TRIAL_TTL).await;
    let released = match token {
        Ok(token) => leases.release(name, "launcher", token).await,
        Err(error) => Err(error),
    };
    released.map_err(GrantError::Server)
}

/// The nodes would be unable to acquire the lease. Nothing was started.
#[derive(Debug)]
pub enum GrantError {
    /// The voters' data directory could not be created.
    Folder(io::Error),
    /// The server address is invalid.
    Address(Failure),
    /// The server failed to grant or release the trial lease.
    Server(LeaseError),
}

impl fmt::Display for GrantError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(error) => write!(
                f,
                "no folder for the voters in {}: {error}",
                std::env::temp_dir().display()
            ),
            Self::Address(error) => write!(f, "--lease: {error}"),
            Self::Server(error) => write!(
                f,
                "--lease: the server grants nothing: {error}; --lease raft needs no server"
            ),
        }
    }
}

impl std::error::Error for GrantError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Folder(error) => Some(error),
            Self::Address(_) => None,
            Self::Server(error) => Some(error),
        }
    }
}

/// A temporary directory that is removed with its contents on drop.
#[derive(Debug)]
struct Folder(PathBuf);

impl Folder {
    fn new(run: &str) -> io::Result<Self> {
        let path = std::env::temp_dir().join(format!("treewarden-wordcount-{run}"));
        fs::create_dir(&path)?;
        Ok(Self(path))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voters_are_an_odd_number() {
        let voters: Vec<_> = (1..=7).map(voters).collect();
        assert_eq!(voters, [1, 1, 3, 3, 5, 5, 5]);
    }

    #[test]
    fn address_is_validated_without_leaking_the_password() {
        let wrong = |text: &str| text.parse::<LeaseKind>().unwrap_err().to_string();
        assert!(wrong("etcd").contains("etcd=HOST:PORT"));
        assert!(wrong("etcd=").contains("--lease etcd"));
        for text in ["postgres=app:s3cret", "postgres://app:s3cret@db/shop"] {
            let said = wrong(text);
            assert!(
                said.contains("postgres") && !said.contains("s3cret"),
                "{said}"
            );
        }
        let server = "postgres=postgres://app:s3cret@localhost/shop";
        let kind: LeaseKind = server.parse().unwrap();
        assert!(!format!("{kind:?}").contains("s3cret"));
    }
}
