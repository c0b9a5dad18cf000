//! The lease of whoever coordinates: [`LeaseKind`] is what a person asks for, [`Right`] what a node is told, [`Grant`] what the launcher keeps for it.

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

/// For how long a server is asked for a lease, to see whether it can be used.
const TRIAL_TTL: Duration = Duration::from_secs(10);

/// What a person can ask for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LeaseKind {
    /// Gossip alone decides who coordinates.
    #[default]
    None,
    /// The nodes agree on it.
    Raft,
    /// A server grants it.
    Server(Server),
}

/// A server that grants leases, with its address.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Server {
    /// etcd.
    Etcd(String),
    /// PostgreSQL. The address may have a password.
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

/// Nobody grants leases by that name, or an address is missing or makes no sense.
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
        // What stands behind may be a secret.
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
    /// Sends nothing yet.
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
    /// Its name, another one for each word count: several may share a server.
    pub name: String,
    from: Grantor,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Grantor {
    /// The store of these nodes, each of which writes to a folder in `dir`.
    Raft {
        voters: Vec<String>,
        dir: PathBuf,
    },
    Server(Server),
}

impl Right {
    /// Who grants the lease, and a child for the node's tree, if the node has a part in that.
    ///
    /// # Errors
    ///
    /// The addresses make no sense.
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

/// What there has to be so that nodes get their lease. Dropped when they have ended.
#[derive(Debug)]
pub struct Grant {
    /// What nodes are told; `None`: they need no lease.
    pub right: Option<Right>,
    _folder: Option<Folder>,
}

impl Grant {
    /// For a cluster of these nodes. A server is asked once, to see whether it grants leases.
    ///
    /// # Errors
    ///
    /// No folder can be made, or the server grants nothing.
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

/// How many of so many nodes vote: as many as there can be, and never two or four, which bear no more losses than one or three.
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

/// Nodes would get no lease. Nothing was started.
#[derive(Debug)]
pub enum GrantError {
    /// There is no place for what the voters write.
    Folder(io::Error),
    /// The address makes no sense.
    Address(Failure),
    /// The server was asked, and this is what came.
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

/// A folder that is removed with all that is in it.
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
    fn an_address_is_checked_and_what_is_wrong_says_no_password() {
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
