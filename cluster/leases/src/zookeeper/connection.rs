//! A connection to one ZooKeeper server.
//!
//! A task pipelines the requests, and matches the responses, which arrive in the same order. It
//! ends when the last user of the connection is dropped.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;
use treewarden_base::task;

use super::wire::{self, FRAME_MAX, LOGIN, Operation, PING, Refusal, Reply};
use crate::access::{Access, Secret};

const PORT: u16 = 2181;
/// No state depends on the session, so it may expire at any time.
const SESSION: Duration = Duration::from_secs(10);
/// The capacity of the request queue.
const WAITING_MAX: usize = 64;

type Answer = Result<Reply, Refusal>;

/// The members of a server.
#[derive(Debug)]
pub(super) struct Servers {
    access: Access,
    members: Vec<(String, u16)>,
    /// The prefix of all paths. It is empty, or the path of a node that must already exist.
    pub(super) chroot: String,
    /// The number of failovers. Its remainder selects the current member.
    failovers: AtomicUsize,
}

/// One connection that concurrent requests share.
#[derive(Debug)]
pub(super) struct Connection {
    requests: mpsc::Sender<Sent>,
    last: AtomicI32,
}

struct Sent {
    number: i32,
    frame: Vec<u8>,
    answer: oneshot::Sender<Answer>,
}

impl Servers {
    pub(super) fn new(access: Access) -> Result<Self, String> {
        let (places, chroot) = split_chroot(access.checked_places()?)?;
        let places = places.split(',').map(str::trim);
        let places = places.filter(|place| !place.is_empty());
        let members: Vec<_> = places.map(member).collect::<Result<_, _>>()?;
        if members.is_empty() {
            return Err("no address was given for the server".into());
        }
        if access.has_tls_files() {
            access.tls()?;
        }
        if access.secret.current_token()?.is_some() {
            return Err("ZooKeeper does not support tokens; give a user and a password".into());
        }
        Ok(Self {
            chroot: chroot.to_owned(),
            access,
            members,
            failovers: AtomicUsize::new(0),
        })
    }

    pub(super) fn has_user(&self) -> bool {
        matches!(self.access.secret, Secret::Password { .. })
    }

    /// Returns the number of failovers so far, which identifies the current member.
    pub(super) fn current(&self) -> usize {
        self.failovers.load(Ordering::Relaxed)
    }

    /// Selects the member after one that has failed, and returns the address of the failed one.
    pub(super) fn move_on(&self, failed: usize) -> String {
        // Concurrent requests fail together. If each selected another member, they could skip the
        // healthy ones.
        let next = failed.wrapping_add(1);
        let relaxed = Ordering::Relaxed;
        let _ = self
            .failovers
            .compare_exchange(failed, next, relaxed, relaxed);
        let (host, port) = &self.members[failed % self.members.len()];
        format!("{host}:{port}")
    }

    pub(super) async fn connect(&self, member: usize) -> Result<Connection, String> {
        let (host, port) = &self.members[member % self.members.len()];
        let stream = TcpStream::connect((&**host, *port)).await;
        let stream = stream.map_err(|error| format!("failed to connect: {error}"))?;
        // Requests are small, and a caller waits for each one.
        let _ = stream.set_nodelay(true);
        if !self.access.has_tls_files() {
            return self.begin(stream).await;
        }
        let config = Arc::new(self.access.tls()?);
        let name = ServerName::try_from(host.clone()).map_err(|error| error.to_string())?;
        let stream = TlsConnector::from(config).connect(name, stream).await;
        let stream = stream.map_err(|error| format!("the TLS handshake failed: {error}"))?;
        self.begin(stream).await
    }

    /// Opens a session and authenticates.
    async fn begin<S>(&self, mut stream: S) -> Result<Connection, String>
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let failed = |error: std::io::Error| format!("the server closed the connection: {error}");
        let hello = wire::hello(SESSION);
        stream.write_all(&hello).await.map_err(failed)?;
        let session = wire::welcome(read(&mut stream).await.map_err(failed)?)?;
        if let Secret::Password { user, password } = &self.access.secret {
            let login = Operation::Login { user, password }.encode(LOGIN);
            stream.write_all(&login).await.map_err(failed)?;
            let answer = wire::reply(read(&mut stream).await.map_err(failed)?);
            if !matches!(answer, Some((LOGIN, Ok(_)))) {
                return Err("the server rejected the user or the password".into());
            }
        }
        let (requests, waiting) = mpsc::channel(WAITING_MAX);
        task::detach(serve(stream, waiting, session / 3));
        Ok(Connection {
            requests,
            last: AtomicI32::new(0),
        })
    }
}

impl Connection {
    pub(super) fn is_closed(&self) -> bool {
        self.requests.is_closed()
    }

    /// Sends a request. If the connection closes, the server may or may not have executed it.
    pub(super) async fn call(&self, operation: &Operation<'_>) -> Result<Answer, String> {
        // Negative numbers are reserved.
        let number = self.last.fetch_add(1, Ordering::Relaxed) & i32::MAX;
        let (answer, answered) = oneshot::channel();
        let sent = Sent {
            number,
            frame: operation.encode(number),
            answer,
        };
        let ended = "the connection was closed";
        self.requests.send(sent).await.map_err(|_| ended)?;
        let answer = task::reply_unless_closed(answered, self.requests.closed()).await;
        answer.ok_or_else(|| ended.into())
    }
}

/// Sends requests and delivers responses until either side closes the connection.
///
/// A ping is sent after `idle` without traffic. No error is returned: the end of this task drops
/// the reply channels, which fails all pending calls.
async fn serve<S>(stream: S, mut requests: mpsc::Receiver<Sent>, idle: Duration)
where
    S: AsyncRead + AsyncWrite,
{
    let (mut incoming, mut outgoing) = tokio::io::split(stream);
    let mut buffer = BytesMut::new();

    // ZooKeeper responds in the order of the requests, so a queue is enough to match them.
    let mut pending: VecDeque<Sent> = VecDeque::new();

    loop {
        tokio::select! {
            read = incoming.read_buf(&mut buffer) => {
                // A read of 0 bytes means that the server has closed the connection.
                if !matches!(read, Ok(1..)) || !answer(&mut buffer, &mut pending) {
                    return;
                }
            }

            sent = requests.recv() => {
                // `None` means that the `Connection` was dropped.
                let Some(mut sent) = sent else { return };
                let frame = std::mem::take(&mut sent.frame);
                pending.push_back(sent);
                if outgoing.write_all(&frame).await.is_err() || outgoing.flush().await.is_err() {
                    return;
                }
            }

            // The server expires a session that stays silent. A ping is not added to `pending`,
            // because `answer` skips its response.
            () = sleep(idle) => {
                let ping = Operation::Ping.encode(PING);
                if outgoing.write_all(&ping).await.is_err() || outgoing.flush().await.is_err() {
                    return;
                }
            }
        }
    }
}

/// Delivers the buffered responses. Returns `false` if they do not match the requests.
fn answer(buffer: &mut BytesMut, pending: &mut VecDeque<Sent>) -> bool {
    while let Some(length) = buffer.first_chunk().copied().map(u32::from_be_bytes) {
        let length = length as usize;
        if length > FRAME_MAX {
            return false;
        }
        if buffer.len() < 4 + length {
            return true;
        }
        buffer.advance(4);
        match wire::reply(buffer.split_to(length).freeze()) {
            // These are pings and watch events.
            Some((..0, _)) => {}
            Some((number, answer)) => match pending.pop_front() {
                // The caller may have timed out.
                Some(sent) if sent.number == number => drop(sent.answer.send(answer)),
                _ => return false,
            },
            None => return false,
        }
    }
    true
}

async fn read<S: AsyncRead + Unpin>(stream: &mut S) -> std::io::Result<Bytes> {
    let length = stream.read_u32().await? as usize;
    if length > FRAME_MAX {
        return Err(std::io::Error::other("the server is not ZooKeeper"));
    }
    let mut frame = vec![0; length];
    stream.read_exact(&mut frame).await?;
    Ok(frame.into())
}

/// Splits a connection string such as `a:2181,b:2181/shop` into its hosts and its chroot.
fn split_chroot(address: &str) -> Result<(&str, &str), String> {
    match address.split_at(address.find('/').unwrap_or(address.len())) {
        (hosts, "" | "/") => Ok((hosts, "")),
        (hosts, chroot) if super::is_path(chroot) && !chroot.contains(',') => Ok((hosts, chroot)),
        _ => Err(format!(
            "invalid ZooKeeper address {address:?}: write host:port,host:port/chroot, without a \
             scheme or a trailing slash, and with the optional chroot only at the end"
        )),
    }
}

fn member(place: &str) -> Result<(String, u16), String> {
    let refused = || format!("invalid ZooKeeper address {place:?}: write host:port");
    let (host, port) = match place
        .strip_prefix('[')
        .and_then(|rest| rest.split_once(']'))
    {
        Some((host, port)) => (host, port.strip_prefix(':')),
        None => match place.split_once(':') {
            Some((host, port)) => (host, Some(port)),
            None => (place, None),
        },
    };
    let port = port.map_or(Ok(PORT), |port| port.parse().map_err(|_| refused()))?;
    if host.is_empty() {
        Err(refused())
    } else {
        Ok((host.to_owned(), port))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_a_host_with_an_optional_port() {
        assert_eq!(member("a"), Ok(("a".into(), 2181)));
        assert_eq!(member("a:1"), Ok(("a".into(), 1)));
        assert_eq!(member("[::1]:1"), Ok(("::1".into(), 1)));
        for place in [":1", "a:b", "::1"] {
            member(place).expect_err(place);
        }
    }

    #[test]
    fn chroot_follows_the_last_host() {
        assert_eq!(split_chroot("a:1,b/x/y"), Ok(("a:1,b", "/x/y")));
        assert_eq!(split_chroot("a:1/"), Ok(("a:1", "")));
        assert_eq!(split_chroot("a:1"), Ok(("a:1", "")));
        for address in ["http://a", "a:1/x/", "a:1/x/..", "a:1/x,b:1/x"] {
            split_chroot(address).expect_err(address);
        }
    }
}
