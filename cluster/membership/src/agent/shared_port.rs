//! A TCP port that links share with gossip streams. Connections are routed by their first bytes.

use std::io;

use tokio::sync::mpsc;
use treewarden_base::env::net::TcpStream;

use crate::datagram::GREETING;

/// Routes the gossip streams on a shared port to the agent.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct SharedPort(mpsc::Sender<TcpStream>);

impl SharedPort {
    /// Creates a router that sends gossip streams to this queue.
    pub fn new(conversations: mpsc::Sender<TcpStream>) -> Self {
        Self(conversations)
    }

    /// Returns the stream unless it is a gossip stream.
    ///
    /// This peeks at the first bytes without consuming them. The clients of both protocols send
    /// those bytes immediately.
    ///
    /// # Errors
    ///
    /// Returns an error for a gossip stream, which has been passed to the agent, or dropped if the
    /// queue is full. Also returns I/O errors.
    pub async fn sort(&self, stream: TcpStream) -> io::Result<TcpStream> {
        let mut first = [0; GREETING.len()];
        let length = stream.peek(&mut first).await?;
        if first[..length] != GREETING {
            return Ok(stream);
        }
        let said = match self.0.try_send(stream) {
            Ok(()) => "the connection is a gossip stream",
            Err(_) => "the connection is a gossip stream, and too many are queued",
        };
        Err(io::Error::other(said))
    }
}
