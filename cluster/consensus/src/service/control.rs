//! The admin socket of a voter, which the `treewarden voters` commands use.
//!
//! It is a Unix socket in the voter's directory that only the voter's user can open. A command
//! therefore needs no node name or certificate, adds no member that could tip a majority, and works
//! during a network outage. A request and its response are one line of JSON each.

use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixListener;
use tokio::task::JoinSet;
use treewarden_base::task::erased;

use super::commands::COMMAND_TIMEOUT;
use super::handle::Consensus;
use super::report::Report;

const DIRECTORY: &str = "control";
const SOCKET: &str = "socket";
/// The longest socket path that all supported systems accept.
const PATH_BYTES_MAX: usize = 100;
const ORDER_BYTES_MAX: u64 = 4096;
/// How long a client has to send its request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const CLIENTS_MAX: usize = 16;

/// A command for a voter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Order {
    /// Reports the state of the store.
    Status,
    /// Adds a node as a voter.
    Add {
        /// The name of the node.
        node: String,
    },
    /// Removes a voter.
    Remove {
        /// The name of the node.
        node: String,
    },
    /// Replaces a voter with another node, or with the same node on a new disk. This is one step,
    /// so the store does not pass through an even number of voters.
    Replace {
        /// The node to remove.
        old: String,
        /// The node to add.
        new: String,
    },
}

/// The response of a voter. An error is a message for the operator. The store is unchanged unless
/// the message says otherwise.
pub type OrderAnswer = Result<Report, String>;

/// The reason why a command did not get a response.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ControlError {
    /// No voter is running with this directory on this machine.
    #[error("{}", no_voter(dir, source))]
    NoVoter {
        /// The directory.
        dir: PathBuf,
        /// The error of the operating system.
        source: io::Error,
    },
    /// The voter has stopped or runs an incompatible version. The command may have taken effect.
    #[error("the voter did not respond ({source}); check its status before you retry")]
    Lost {
        /// The cause.
        source: io::Error,
    },
}

fn no_voter(dir: &Path, error: &io::Error) -> String {
    let dir = dir.display();
    match error.kind() {
        io::ErrorKind::PermissionDenied => format!(
            "permission denied for the voter in {dir}; run this command as the voter's user"
        ),
        _ => format!(
            "no voter runs with the directory {dir} on this machine ({error}); run this command \
             on a voter's machine"
        ),
    }
}

/// Sends a command to the voter that runs with the directory `dir` on this machine.
///
/// This function blocks until the voter responds. Adding a voter includes sending it the whole
/// store.
///
/// # Errors
///
/// See [`ControlError`].
pub fn order(dir: &Path, order: &Order) -> Result<OrderAnswer, ControlError> {
    let no_voter = |source| ControlError::NoVoter {
        dir: dir.to_owned(),
        source,
    };
    let folder = dir.join(DIRECTORY);
    let (_open, path) = short(&folder).map_err(no_voter)?;
    let mut stream = UnixStream::connect(path).map_err(no_voter)?;
    let mut ask = || -> io::Result<OrderAnswer> {
        stream.set_read_timeout(Some(COMMAND_TIMEOUT + REQUEST_TIMEOUT))?;
        let mut line = serde_json::to_string(order)?;
        line.push('\n');
        stream.write_all(line.as_bytes())?;
        let mut answer = String::new();
        BufReader::new(&stream).read_line(&mut answer)?;
        if answer.is_empty() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(serde_json::from_str(&answer)?)
    };
    ask().map_err(|source| ControlError::Lost { source })
}

/// Returns the path of the socket. A path that is too long is replaced with one through the
/// returned open directory.
fn short(folder: &Path) -> io::Result<(Option<File>, PathBuf)> {
    let path = folder.join(SOCKET);
    if path.as_os_str().len() <= PATH_BYTES_MAX {
        return Ok((None, path));
    }
    let open = File::open(folder)?;
    let number = std::os::fd::AsRawFd::as_raw_fd(&open);
    let path = PathBuf::from(format!("/proc/self/fd/{number}/{SOCKET}"));
    Ok((Some(open), path))
}

/// Binds the socket. The caller must hold the lock on the voter's log.
pub(crate) fn listen(dir: &Path) -> io::Result<UnixListener> {
    let folder = dir.join(DIRECTORY);
    match DirBuilder::new().mode(0o700).create(&folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => fs::set_permissions(&folder, Permissions::from_mode(0o700))?,
    }
    let (_open, path) = short(&folder)?;
    match fs::remove_file(&path) {
        // A killed process leaves its socket behind.
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => UnixListener::bind(path),
    }
}

/// Serves commands until the future is dropped.
pub(crate) async fn serve(listener: UnixListener, consensus: Consensus) {
    let mut clients = JoinSet::new();
    loop {
        while clients.try_join_next().is_some() {}
        if clients.len() >= CLIENTS_MAX {
            clients.join_next().await;
        }
        match listener.accept().await {
            Ok((stream, _)) => {
                let consensus = consensus.clone();
                clients.spawn(erased(async move {
                    if let Err(error) = answer(stream, &consensus).await {
                        tracing::debug!(%error, "an admin client disconnected before the response");
                    }
                }));
            }
            Err(error) => {
                tracing::warn!(%error, "failed to accept a connection on the admin socket; retrying");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn answer(mut stream: tokio::net::UnixStream, consensus: &Consensus) -> io::Result<()> {
    let (from, mut to) = stream.split();
    let mut line = String::new();
    let mut limited = tokio::io::BufReader::new(from.take(ORDER_BYTES_MAX));
    tokio::time::timeout(REQUEST_TIMEOUT, limited.read_line(&mut line)).await??;
    let answer: OrderAnswer = match serde_json::from_str::<Order>(&line) {
        Ok(order) => {
            let obeyed =
                tokio::time::timeout(COMMAND_TIMEOUT, super::commands::execute(consensus, order));
            obeyed.await.unwrap_or_else(|_| {
                Err(format!(
                    "the command did not complete within {}s, and may still take effect; check \
                     the status",
                    COMMAND_TIMEOUT.as_secs()
                ))
            })
        }
        Err(error) => Err(format!(
            "the voter does not know this command ({error}); check that both have the same version"
        )),
    };
    let mut line = serde_json::to_string(&answer)?;
    line.push('\n');
    to.write_all(line.as_bytes()).await?;
    to.shutdown().await
}
