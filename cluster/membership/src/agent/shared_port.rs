//! A port that links share with conversations of membership: what arrives is told apart by its first bytes.

use std::io;

use tokio::sync::mpsc;
use treewarden_base::env::net::TcpStream;

use crate::datagram::GREETING;

/// Where conversations of membership go.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct SharedPort(mpsc::Sender<TcpStream>);

impl SharedPort {
    /// Hands conversations of membership on to this queue.
    pub fn new(conversations: mpsc::Sender<TcpStream>) -> Self {
        Self(conversations)
    }

    /// Looks at the first bytes, which both kinds of caller send at once and unasked, and takes nothing out. Returns a stream that is not for
    /// membership.
    ///
    /// # Errors
    ///
    /// When it was for membership and has been handed on, or dropped because too many wait; and what the operating system says.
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
