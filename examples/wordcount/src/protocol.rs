//! The protocol between the launcher and a node process, over the node's standard input and output.
//!
//! The node receives one [`Settings`] followed by [`Control`]s, and sends [`Event`]s. It stops when
//! its input is closed for any reason, so it never outlives its launcher. Each message is a frame:
//! a four-byte little-endian length, followed by that many bytes in postcard encoding.
//!
//! For the protocol between nodes, see [`messages`](super::messages).

use std::{
    fmt,
    io::{self, Read, Write},
    net::SocketAddr,
    os::unix::ffi::{OsStrExt, OsStringExt},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::io::{AsyncRead, AsyncReadExt};

use super::{blob::Blob, chaos::Chaos, leases::Right};

/// Maximum frame size. Only a word of this length would need a larger frame.
const FRAME_BYTES_MAX: u32 = 1 << 30;

/// A node's configuration.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Settings {
    /// The node's name in the cluster.
    pub name: String,
    /// The listen address for UDP and TCP.
    pub listen: SocketAddr,
    /// The addresses through which the node joins the cluster.
    pub seeds: Vec<SocketAddr>,
    /// The node's keys and certificates.
    pub secrets: Secrets,
    /// Whether links are unencrypted.
    pub is_plaintext: bool,
    /// Extra delay that a worker adds to each chunk.
    pub pace: Duration,
    /// The number of workers.
    pub workers: u32,
    /// The job to run while this node is the coordinator.
    pub job: Job,
    /// The lease that the coordinator needs, if any.
    pub lease: Option<Right>,
}

/// A command from the launcher to a running node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Control {
    /// Block traffic with the nodes at these addresses, in addition to those already blocked.
    Cut(Vec<SocketAddr>),
    /// Unblock all traffic.
    Heal,
    /// Crash the worker with this number. Workers are numbered from 1.
    Crash(u32),
    /// Resume the [halted](Event::Halt) coordinator.
    GoOn,
}

/// A node's keys and certificates. They are sent over its standard input and never stored on disk.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Secrets {
    /// The secret that all nodes of the cluster share.
    pub gossip_key: [u8; 32],
    /// The certificate of the cluster's authority, in PEM encoding.
    pub authority: String,
    /// The certificate of the node.
    pub certificate: String,
    /// The private key of the node.
    pub private_key: String,
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secrets")
    }
}

/// The description of a word count job.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job {
    files: Vec<Blob>,
    /// The total size of the files.
    pub input_bytes: u64,
    /// The number of nodes to wait for, including the coordinator's own.
    pub nodes: u32,
    /// The faults to inject.
    pub chaos: Chaos,
}

impl Job {
    /// Creates a job that counts the words of `files`.
    pub fn new(files: &[PathBuf], input_bytes: u64, nodes: u32, chaos: Chaos) -> Self {
        let files = files
            .iter()
            .map(|path| path.as_os_str().as_bytes().to_vec());
        Self {
            files: files.map(Blob::from).collect(),
            input_bytes,
            nodes,
            chaos,
        }
    }

    /// Returns the files to count. Paths are sent as bytes, because they need not be UTF-8.
    pub fn files(&self) -> Vec<PathBuf> {
        let path = |bytes: &Blob| std::ffi::OsString::from_vec(bytes.to_vec()).into();
        self.files.iter().map(path).collect()
    }
}

/// One node's view of another node's membership state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Standing {
    /// The node has joined.
    Joined,
    /// The node is reachable again.
    Back,
    /// The node is unreachable, but might still be alive.
    Unreachable,
    /// The node has been permanently declared down.
    Down,
    /// The node left gracefully.
    Left,
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Joined => "joined",
            Self::Back => "back",
            Self::Unreachable => "unreachable",
            Self::Down => "down",
            Self::Left => "left",
        })
    }
}

/// An event that a node reports to the launcher.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Event {
    /// The node is listening, and can be a seed for others.
    Listening(SocketAddr),
    /// The node's view of another node has changed.
    Member {
        /// The name of the other node.
        name: String,
        /// The other node's new state.
        standing: Standing,
    },
    /// One of its workers crashed, and was restarted.
    Restarted {
        /// The name of the worker.
        worker: String,
        /// The number of the new incarnation.
        incarnation: u64,
        /// The exit reason of the previous incarnation.
        reason: String,
    },
    /// A coordinator's term has started. Results with a lower epoch are rejected from now on.
    Office {
        /// The epoch of its term, or the token of its lease.
        epoch: u64,
    },
    /// A coordinator starts work. The first one starts with all nodes, and a successor with the
    /// remaining nodes.
    Begun {
        /// How many workers there are.
        workers: u32,
        /// The number of chunks that the nodes counted for earlier coordinators, or `None` for the
        /// first coordinator.
        found: Option<u64>,
    },
    /// The coordinator reports its progress.
    Progress {
        /// The bytes of input counted so far.
        bytes: u64,
    },
    /// The coordinator asks the launcher to kill a node.
    Kill {
        /// Its name.
        name: String,
        /// How many chunks are on it.
        chunks: usize,
    },
    /// The coordinator asks the launcher to cut a node off from the others.
    Cut {
        /// Its name.
        name: String,
        /// How many chunks are on it.
        chunks: usize,
    },
    /// The coordinator has reassigned the chunks of a dead or unreachable node.
    Moved {
        /// The node's name.
        name: String,
        /// The number of reassigned chunks.
        chunks: usize,
    },
    /// The coordinator has the result, and asks the launcher to pause its process. It submits
    /// nothing until it is resumed, and then does not check whether it is still the coordinator.
    Halt {
        /// The coordinator's epoch.
        epoch: u64,
    },
    /// The coordinator has counted all input. The result follows.
    Counted {
        /// The coordinator's epoch, which is the fencing token of the result.
        epoch: u64,
        /// How many chunks there were.
        chunks: u64,
        /// The number of redeliveries by this coordinator.
        redeliveries: u64,
        /// The number of chunks whose counts were reused from earlier coordinators.
        taken_over: u64,
        /// The size of the input.
        bytes: u64,
    },
    /// A piece of the result, from [`Tally::encode`](super::tally::Tally::encode).
    Result(Blob),
    /// The coordinator has sent the whole result.
    Done,
    /// The node has failed and is exiting.
    Failed(String),
}

/// The callback through which a node reports events. It blocks at [`Event::Halt`].
pub type EventSink = Arc<dyn Fn(Event) + Send + Sync>;

/// A frame is invalid, or the stream has failed. No part of the frame is returned.
#[derive(Debug)]
#[non_exhaustive]
pub enum ProtocolError {
    /// Reading or writing failed, or the stream ended within a frame.
    Io(io::Error),
    /// A frame is longer than is allowed.
    TooLong(u32),
    /// A message cannot be encoded or decoded.
    Malformed(Box<dyn std::error::Error + Send + Sync>),
}

impl fmt::Display for ProtocolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => write!(f, "the stream broke: {error}"),
            Self::TooLong(bytes) => write!(f, "a frame of {bytes} bytes is longer than is allowed"),
            Self::Malformed(error) => write!(f, "a frame cannot be decoded: {error:?}"),
        }
    }
}

impl std::error::Error for ProtocolError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Io(error) => Some(error),
            Self::Malformed(error) => Some(&**error),
            Self::TooLong(_) => None,
        }
    }
}

impl From<io::Error> for ProtocolError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

/// Encodes a message as a frame.
///
/// # Errors
///
/// Fails if the message is too long.
pub fn encode<T: Serialize>(message: &T) -> Result<Vec<u8>, ProtocolError> {
    let body = postcard::to_vec(message).map_err(|error| ProtocolError::Malformed(error.into()))?;
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
    if length > FRAME_BYTES_MAX {
        return Err(ProtocolError::TooLong(length));
    }
    let mut frame = Vec::with_capacity(4 + body.len());
    frame.extend_from_slice(&length.to_le_bytes());
    frame.extend_from_slice(&body);
    Ok(frame)
}

/// Writes one frame, and blocks until the stream has accepted it.
///
/// # Errors
///
/// Fails if the message is too long, or if the stream is closed.
pub fn write<T: Serialize>(out: &mut impl Write, message: &T) -> Result<(), ProtocolError> {
    out.write_all(&encode(message)?)?;
    Ok(out.flush()?)
}

/// Reads one frame, and blocks until it has arrived.
///
/// # Errors
///
/// Fails if the stream ends, or if the frame is invalid.
pub fn read<T: DeserializeOwned>(input: &mut impl Read) -> Result<T, ProtocolError> {
    let mut length = [0; 4];
    input.read_exact(&mut length)?;
    let length = checked_length(length)?;
    let mut body = Vec::new();
    Read::take(input, length.into()).read_to_end(&mut body)?;
    decode(length, &body)
}

/// Reads one frame, or returns `None` at the end of the stream. Not cancel safe: part of a frame
/// may have been consumed.
///
/// # Errors
///
/// Fails if the stream ends within a frame, or if the frame is invalid.
pub async fn read_async<T: DeserializeOwned>(
    input: &mut (impl AsyncRead + Unpin),
) -> Result<Option<T>, ProtocolError> {
    let mut length = [0; 4];
    if input.read(&mut length[..1]).await? == 0 {
        return Ok(None);
    }
    input.read_exact(&mut length[1..]).await?;
    let length = checked_length(length)?;
    let mut body = Vec::new();
    input.take(length.into()).read_to_end(&mut body).await?;
    decode(length, &body).map(Some)
}

fn checked_length(length: [u8; 4]) -> Result<u32, ProtocolError> {
    match u32::from_le_bytes(length) {
        length @ ..=FRAME_BYTES_MAX => Ok(length),
        length => Err(ProtocolError::TooLong(length)),
    }
}

fn decode<T: DeserializeOwned>(length: u32, body: &[u8]) -> Result<T, ProtocolError> {
    if body.len() != length as usize {
        return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
    }
    postcard::from_bytes(body).map_err(|error| ProtocolError::Malformed(error.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_round_trip_with_non_utf8_paths() {
        let odd = PathBuf::from(std::ffi::OsString::from_vec(b"/a/\xff".to_vec()));
        let job = Job::new(std::slice::from_ref(&odd), 7, 3, Chaos::All);
        let settings = Settings {
            name: "node-1".into(),
            listen: "127.0.0.1:0".parse().unwrap(),
            seeds: vec![],
            secrets: Secrets::default(),
            is_plaintext: false,
            pace: Duration::ZERO,
            workers: 2,
            job,
            lease: None,
        };
        let frame = encode(&settings).unwrap();
        let again: Settings = read(&mut &frame[..]).unwrap();
        assert_eq!(again.job.files(), [odd]);
        assert_eq!(again.listen, settings.listen);
    }

    #[tokio::test]
    async fn events_are_read_in_order_until_the_end_of_the_stream() {
        let mut stream = Vec::new();
        write(&mut stream, &Event::Progress { bytes: 1 }).unwrap();
        write(&mut stream, &Event::Result(vec![1, 2, 3].into())).unwrap();
        let mut input = &stream[..];
        let first = read_async(&mut input).await.unwrap();
        assert!(matches!(first, Some(Event::Progress { bytes: 1 })));
        let second = read_async(&mut input).await.unwrap();
        assert!(matches!(second, Some(Event::Result(blob)) if *blob == [1, 2, 3]));
        assert!(read_async::<Event>(&mut input).await.unwrap().is_none());
    }

    #[tokio::test]
    async fn truncated_or_invalid_frames_are_errors() {
        let frame = encode(&Event::Progress { bytes: 300 }).unwrap();
        for cut in 1..frame.len() {
            let mut input = &frame[..cut];
            assert!(read_async::<Event>(&mut input).await.is_err(), "{cut}");
            assert!(read::<Event>(&mut &frame[..cut]).is_err(), "{cut}");
        }
        let error = read::<Event>(&mut &b"what is this?"[..]).unwrap_err();
        assert!(matches!(error, ProtocolError::TooLong(_)), "{error}");
        let error = read::<Event>(&mut &[1, 0, 0, 0, 99][..]).unwrap_err();
        assert!(matches!(error, ProtocolError::Malformed(_)), "{error}");
    }
}
