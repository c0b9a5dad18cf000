//! Gossip streams over TCP, the state machine's fallback when datagrams are lost.
//!
//! The two ends take turns. In each turn, one end sends packets, followed by an empty packet. The
//! stream ends when one end has nothing to send. At most [`CALLS_MAX`] outgoing and
//! [`ANSWERED_MAX`] incoming streams are open at a time. Each is limited to [`TURNS_MAX`] turns of
//! [`PACKETS_MAX`] packets, has a timeout, and carries packets no larger than datagrams.
//!
//! All packets are sealed with the same keys as datagrams. See [`SecureStream`]. Failures are only
//! counted. A member that a stream cannot reach either becomes suspect.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::env::net::{TcpListener, TcpStream};
use treewarden_base::task::reporting;

use super::run::Command;
use super::socket::Closable;
use crate::datagram::{
    Keyring, NONCE_BYTES, OPENING_BYTES, SEAL_BYTES, SecureStream, opening, read_opening,
};
use crate::swim::{PACKET_BYTES_MAX, StreamCall, canonical};

/// The maximum number of concurrent outgoing streams.
const CALLS_MAX: usize = 16;
/// The maximum number of concurrent incoming streams.
const ANSWERED_MAX: usize = 32;
/// The maximum number of turns on one stream.
const TURNS_MAX: usize = 16;
/// The maximum number of packets in one turn.
const PACKETS_MAX: usize = 64;
/// The timeout of an incoming stream.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// The delay before accepting again after an error of the listener.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The source of incoming gossip streams.
#[doc(hidden)]
#[derive(Debug)]
pub enum Incoming {
    /// This node accepts no gossip streams.
    None,
    /// A dedicated listener.
    Listener(TcpListener),
    /// A shared port, whose owner forwards the connections that begin with
    /// [`GREETING`](crate::datagram::GREETING).
    Handed(mpsc::Receiver<TcpStream>),
}

/// An [`Incoming`] that is in use.
enum Source {
    Listener(Closable<TcpListener>),
    Handed(mpsc::Receiver<TcpStream>),
}

impl Source {
    async fn next(&mut self) -> Option<TcpStream> {
        match self {
            Self::Handed(streams) => streams.recv().await,
            Self::Listener(listener) => loop {
                match listener.accept().await {
                    Ok((stream, _)) => return Some(stream),
                    Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
                }
            },
        }
    }
}

/// The state that all gossip streams of an agent share.
#[derive(Clone, Debug)]
struct Terms {
    cluster: Arc<str>,
    /// Weak, so that a stream does not keep the agent alive.
    commands: mpsc::WeakSender<Command>,
    refused: Arc<AtomicU64>,
}

/// The gossip streams of an agent. They are closed when this is dropped.
#[derive(Debug)]
pub(super) struct Streams {
    terms: Terms,
    calls: Arc<Semaphore>,
    tasks: JoinSet<()>,
    listener: Option<Closable<TcpListener>>,
}

impl Streams {
    /// Starts a task that accepts the streams from `incoming`. With [`Incoming::None`], the agent
    /// can still open outgoing streams.
    pub(super) fn start(
        incoming: Incoming,
        cluster: &str,
        commands: mpsc::WeakSender<Command>,
    ) -> Self {
        let terms = Terms {
            cluster: cluster.into(),
            commands,
            refused: Arc::default(),
        };

        // The agent keeps a handle to its own listener, to close the port without awaiting the
        // task. A shared port is not the agent's to close.
        let mut tasks = JoinSet::new();
        let (source, listener) = match incoming {
            Incoming::None => (None, None),
            Incoming::Handed(streams) => (Some(Source::Handed(streams)), None),
            Incoming::Listener(listener) => {
                let listener = Closable::new(listener);
                (Some(Source::Listener(listener.clone())), Some(listener))
            }
        };
        if let Some(source) = source {
            tasks.spawn(reporting(answer_all(source, terms.clone())));
        }

        Self {
            terms,
            calls: Arc::new(Semaphore::new(CALLS_MAX)),
            tasks,
            listener,
        }
    }

    /// Returns the agent's own listener, if it has one.
    pub(super) fn listener(&self) -> Option<Closable<TcpListener>> {
        self.listener.clone()
    }

    /// Opens an outgoing stream, unless too many are open.
    pub(super) fn call(&mut self, call: StreamCall, keyring: Option<Keyring>) {
        while self.tasks.try_join_next().is_some() {}
        let Ok(permit) = self.calls.clone().try_acquire_owned() else {
            return;
        };
        let terms = self.terms.clone();
        self.tasks.spawn(reporting(async move {
            let _permit = permit;
            let within = call.within;
            if let Ok(Err(error)) = timeout(within, place(call, keyring, &terms)).await {
                tracing::trace!(%error, "a member was not reached over a stream");
            }
        }));
    }

    /// Returns the number of incoming streams that were rejected or failed.
    pub(super) fn refused(&self) -> u64 {
        self.terms.refused.load(Ordering::Relaxed)
    }

    /// Closes all streams and the port.
    pub(super) async fn end(mut self) {
        self.tasks.shutdown().await;
    }
}

async fn answer_all(mut incoming: Source, terms: Terms) {
    let permits = Arc::new(Semaphore::new(ANSWERED_MAX));
    let mut tasks = JoinSet::new();
    while let Some(stream) = incoming.next().await {
        while tasks.try_join_next().is_some() {}
        let Ok(permit) = permits.clone().try_acquire_owned() else {
            terms.refused.fetch_add(1, Ordering::Relaxed);
            continue; // Close it unread. The peer still has its datagram probes.
        };
        let terms = terms.clone();
        tasks.spawn(reporting(async move {
            let _permit = permit;
            if let Ok(Err(error)) = timeout(ANSWER_WITHIN, answer(stream, &terms)).await {
                terms.refused.fetch_add(1, Ordering::Relaxed);
                tracing::debug!(%error, "an incoming gossip stream failed");
            }
        }));
    }
}

/// Runs the initiator's end of a stream.
async fn place(call: StreamCall, keyring: Option<Keyring>, terms: &Terms) -> io::Result<()> {
    let mut stream = TcpStream::connect(call.to).await?;
    stream.set_nodelay(true)?;
    let mine = nonce::<NONCE_BYTES>()?;
    stream.write_all(&opening(keyring.is_some(), &mine)).await?;
    let mut theirs = [0; NONCE_BYTES];
    stream.read_exact(&mut theirs).await?;
    let mut line = SecureStream::new(keyring, &terms.cluster, &mine, &theirs, true);
    let mut to_say = vec![call.packet];
    for _ in 0..TURNS_MAX {
        say(&mut stream, &mut line, &to_say).await?;
        let heard = hear(&mut stream, &mut line).await?;
        to_say = consult(terms, call.to, heard).await?;
        if to_say.is_empty() {
            break;
        }
    }
    Ok(())
}

/// Runs the responder's end of a stream.
async fn answer(mut stream: TcpStream, terms: &Terms) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let from = canonical(stream.peer_addr()?);
    let mut words = [0; OPENING_BYTES];
    stream.read_exact(&mut words).await?;
    let keyring = ask(terms, Command::Keyring).await?;
    let theirs = read_opening(&words, keyring.is_some()).map_err(io::Error::other)?;
    let mine = nonce::<NONCE_BYTES>()?;
    stream.write_all(&mine).await?;
    let mut line = SecureStream::new(keyring, &terms.cluster, &theirs, &mine, false);
    for _ in 0..TURNS_MAX {
        let heard = match hear(&mut stream, &mut line).await {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => break,
            heard => heard?,
        };
        let to_say = consult(terms, from, heard).await?;
        say(&mut stream, &mut line, &to_say).await?;
        if to_say.is_empty() {
            break;
        }
    }
    Ok(())
}

async fn say(
    stream: &mut TcpStream,
    line: &mut SecureStream,
    packets: &[Vec<u8>],
) -> io::Result<()> {
    let mut bytes = Vec::new();
    let end: &[u8] = &[];
    let packets = packets.iter().take(PACKETS_MAX).map(Vec::as_slice);
    for packet in packets.chain([end]) {
        let sealed = line.seal(packet, nonce()?);
        let length = u16::try_from(sealed.len()).map_err(io::Error::other)?;
        bytes.extend_from_slice(&length.to_le_bytes());
        bytes.extend_from_slice(&sealed);
    }
    stream.write_all(&bytes).await
}

async fn hear(stream: &mut TcpStream, line: &mut SecureStream) -> io::Result<Vec<Vec<u8>>> {
    let mut packets = Vec::new();
    while packets.len() <= PACKETS_MAX {
        let length = usize::from(stream.read_u16_le().await?);
        if length > PACKET_BYTES_MAX + SEAL_BYTES {
            return Err(io::Error::other("the packet exceeds the size limit"));
        }
        let mut sealed = vec![0; length];
        stream.read_exact(&mut sealed).await?;
        let packet = line.open(&sealed).map_err(io::Error::other)?;
        if packet.is_empty() {
            return Ok(packets);
        }
        packets.push(packet);
    }
    Err(io::Error::other(
        "the peer sent too many packets in one turn",
    ))
}

/// Passes received packets to the state machine, and returns its response packets.
async fn consult(
    terms: &Terms,
    from: SocketAddr,
    packets: Vec<Vec<u8>>,
) -> io::Result<Vec<Vec<u8>>> {
    ask(terms, |answer| Command::Heard(from, packets, answer)).await
}

async fn ask<R>(
    terms: &Terms,
    command: impl FnOnce(oneshot::Sender<R>) -> Command,
) -> io::Result<R> {
    let ended = || io::Error::other("the membership agent has stopped");
    let (answer, answered) = oneshot::channel();
    let commands = terms.commands.upgrade().ok_or_else(ended)?;
    commands.send(command(answer)).await.map_err(|_| ended())?;
    drop(commands);
    answered.await.map_err(|_| ended())
}

fn nonce<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|_| io::Error::other("no randomness"))?;
    Ok(bytes)
}
