//! A lease server that runs in the test process ([`Desk`]), and its [`Client`] for the nodes.
//!
//! Each request uses a new connection, so a node needs no recovery after a partition.

use std::fmt::Display;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::time::Duration;

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{sleep, timeout};
use treewarden::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden::leases::memory::Memory;

/// The server closes a connection that has not completed its request within this time.
const SILENCE_MAX: Duration = Duration::from_secs(5);

#[derive(Debug, Serialize, Deserialize)]
enum Question {
    Acquire {
        name: String,
        owner: String,
        ttl: Duration,
    },
    Release {
        name: String,
        owner: String,
        token: u64,
    },
}

#[derive(Debug, Serialize, Deserialize)]
enum Answer {
    /// Success, with the fencing token of the acquired or released lease.
    Done(u64),
    Held,
    Unavailable(String),
}

/// A lease server for any client. Dropping it stops the server.
#[derive(Debug)]
pub struct Desk {
    address: SocketAddr,
    task: JoinHandle<()>,
}

impl Desk {
    /// Grants leases at this listener.
    ///
    /// # Errors
    ///
    /// Fails if the listener cannot be set up for tokio.
    pub fn open(listener: TcpListener) -> io::Result<Self> {
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let leases = Memory::new();
        let task = tokio::spawn(async move {
            let mut talks = JoinSet::new();
            loop {
                match listener.accept().await {
                    Ok((stream, _)) => {
                        let talk = answer(stream, leases.clone());
                        talks.spawn(async move { drop(timeout(SILENCE_MAX, talk).await) });
                    }
                    // The connection closed before it was accepted, or no descriptor is free.
                    Err(_) => sleep(Duration::from_millis(10)).await,
                }
                while talks.try_join_next().is_some() {}
            }
        });
        Ok(Self { address, task })
    }

    /// Returns the server's address.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Desk {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn answer(mut stream: TcpStream, leases: Memory) -> io::Result<()> {
    let done = match receive(&mut stream).await? {
        Question::Acquire { name, owner, ttl } => leases.acquire(&name, &owner, ttl).await,
        Question::Release { name, owner, token } => {
            let released = leases.release(&name, &owner, Token(token)).await;
            released.map(|()| Token(token))
        }
    };
    let answer = match done {
        Ok(Token(token)) => Answer::Done(token),
        Err(LeaseError::Held) => Answer::Held,
        Err(error) => Answer::Unavailable(error.to_string()),
    };
    send(&mut stream, &answer).await
}

/// Sends a message as JSON, and marks its end by closing this direction of the connection.
async fn send(stream: &mut TcpStream, message: &impl Serialize) -> io::Result<()> {
    let bytes = serde_json::to_vec(message)?;
    stream.write_all(&bytes).await?;
    stream.shutdown().await
}

async fn receive<T: DeserializeOwned>(stream: &mut TcpStream) -> io::Result<T> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).await?;
    Ok(serde_json::from_slice(&bytes)?)
}

/// A client of the [`Desk`] at this address.
#[derive(Debug)]
pub struct Client(pub SocketAddr);

impl Client {
    async fn ask(&self, question: Question) -> Result<Token, LeaseError> {
        let connected = TcpStream::connect(self.0).await;
        let mut stream = connected.map_err(|error| LeaseError::Unavailable {
            why: format!("{}: {error}", self.0),
        })?;
        send(&mut stream, &question).await.map_err(unknown)?;
        match receive(&mut stream).await.map_err(unknown)? {
            Answer::Done(token) => Ok(Token(token)),
            Answer::Held => Err(LeaseError::Held),
            Answer::Unavailable(why) => Err(LeaseError::Unavailable { why }),
        }
    }
}

fn unknown(why: impl Display) -> LeaseError {
    LeaseError::Unknown {
        why: why.to_string(),
    }
}

impl Lease for Client {
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        let name = name.to_owned();
        let owner = owner.to_owned();
        Box::pin(self.ask(Question::Acquire { name, owner, ttl }))
    }

    fn release<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        Token(token): Token,
    ) -> LeaseFuture<'l, ()> {
        let name = name.to_owned();
        let owner = owner.to_owned();
        let question = Question::Release { name, owner, token };
        Box::pin(async move { self.ask(question).await.map(drop) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TTL: Duration = Duration::from_secs(60);

    #[tokio::test]
    async fn desk_grants_exclusive_leases_and_fails_once_dropped() {
        let desk = Desk::open(TcpListener::bind("127.0.0.1:0").unwrap()).unwrap();
        let a = Client(desk.address());
        let b = Client(desk.address());
        let token = a.acquire("work", "a", TTL).await.unwrap();
        assert_eq!(a.acquire("work", "a", TTL).await, Ok(token));
        assert_eq!(b.acquire("work", "b", TTL).await, Err(LeaseError::Held));
        a.release("work", "a", token).await.unwrap();
        assert!(b.acquire("work", "b", TTL).await.unwrap() > token);
        drop(desk);
        tokio::task::yield_now().await;
        let gone = b.acquire("work", "b", TTL).await;
        assert!(gone.is_err(), "{gone:?}");
    }
}
