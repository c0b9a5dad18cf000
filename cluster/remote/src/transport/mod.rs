//! The [`Credentials`] and transports of links: TLS between machines, or plain TCP on loopback.
//!
//! A transport moves bytes, and reports which node the peer's certificate was issued for. The link
//! [handshake](crate) decides whether the peer is allowed and has the cluster key. It is tied to
//! the TLS session of the connection.
//!
//! A transport has no timeouts of its own; its caller applies them.

mod credentials;
mod delay_line;
// Public only so that the `treewarden` command can read a certificate's expiry time.
#[doc(hidden)]
pub mod ends;
mod gated;
mod identity;
// Public only for the `treewarden` command.
#[doc(hidden)]
pub mod pem;
mod tcp;
mod tls;

use std::{fmt, future::Future, io, net::SocketAddr, pin::Pin};

use tokio::io::{AsyncRead, AsyncWrite};

pub use credentials::{Credentials, CredentialsError, Part};
#[doc(hidden)]
pub use gated::GatedLinks;
pub use identity::{Identity, IdentityError};
pub use pem::PemProblem;
#[doc(hidden)]
pub use tcp::Tcp;
#[doc(hidden)]
pub use tls::Tls;
pub(crate) use tls::{Blame, blames};
pub use treewarden_membership::agent::Gate;
#[doc(hidden)]
pub use treewarden_membership::agent::{Direction, Impairment};

/// A boxed future. Transports are called only a few times for each connection, so the allocation
/// does not matter.
#[doc(hidden)]
pub type Boxed<'t, T> = Pin<Box<dyn Future<Output = T> + Send + 't>>;

/// Opens and accepts connections between nodes.
///
/// Its futures must be cancel safe: dropping one affects only the connection that it was
/// establishing.
#[doc(hidden)]
pub trait Transport: fmt::Debug + Send + Sync {
    /// Connects to the node that listens at `addr`.
    fn dial(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>>;

    /// Returns the next incoming connection, before any bytes are exchanged.
    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>>;

    /// Returns the listening address.
    ///
    /// # Errors
    ///
    /// Returns the operating system's error.
    fn local_addr(&self) -> io::Result<SocketAddr>;

    /// Stops listening immediately, so that a restarted node can bind the same address.
    ///
    /// Open connections are not affected. The default does nothing, and the address is then
    /// released a moment later, when the transport is dropped.
    fn close(&self) {}

    /// Connects without encryption, for a relay that passes on the bytes of another node.
    #[doc(hidden)]
    fn dial_for_relay(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        self.dial(addr)
    }

    /// Adds what [`dial_for_relay`](Self::dial_for_relay) has left out, at the start of a tunnel.
    #[doc(hidden)]
    fn dial_through(&self, tunnel: Connection) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async { Ok(tunnel) })
    }
}

/// An incoming connection that has not been established yet.
#[doc(hidden)]
pub trait Arriving: Send {
    /// Establishes the connection, for example by running the TLS handshake.
    fn establish(self: Box<Self>) -> Boxed<'static, io::Result<Connection>>;

    /// Closes the connection immediately. Sends `goodbye` first if that is possible without
    /// waiting.
    fn turn_away(self: Box<Self>, goodbye: &[u8]);
}

/// The reading half of a connection.
#[doc(hidden)]
pub type Reader = Box<dyn AsyncRead + Send + Unpin>;
/// The writing half of a connection.
#[doc(hidden)]
pub type Writer = Box<dyn AsyncWrite + Send + Unpin>;

/// The length of a [`Connection::binding`] in bytes.
#[doc(hidden)]
pub const BINDING_BYTES: usize = 32;

/// A bidirectional byte stream to another node.
#[doc(hidden)]
pub struct Connection {
    /// The reading half.
    pub reader: Reader,
    /// The writing half.
    pub writer: Writer,
    /// The node that the peer's certificate was issued for, or `None` without TLS.
    pub identity: Option<Identity>,
    /// A secret that only the two ends of this connection know (`tls-exporter` of RFC 9266), so
    /// that a proof cannot be replayed on another connection. It is all zeros without TLS.
    pub binding: [u8; BINDING_BYTES],
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Connection")
            .field("identity", &self.identity)
            .finish_non_exhaustive()
    }
}
