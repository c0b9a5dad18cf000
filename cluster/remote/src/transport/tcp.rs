//! The plaintext TCP transport. It is restricted to loopback, because its traffic can be read in
//! transit.

use std::{io, net::SocketAddr};

use treewarden_base::env::net::{TcpListener, TcpStream};
use treewarden_membership::agent::{Closable, SharedPort};

use super::{Arriving, BINDING_BYTES, Boxed, Connection, Transport};

/// A plaintext TCP transport for processes on one machine.
#[derive(Debug)]
pub struct Tcp {
    listener: Closable<TcpListener>,
    shared: Option<SharedPort>,
}

impl Tcp {
    /// Creates a transport that accepts connections on `listener`, and connects only to loopback
    /// addresses.
    #[must_use]
    pub fn new(listener: tokio::net::TcpListener) -> Self {
        Self::on(TcpListener::Os(listener))
    }

    #[doc(hidden)]
    pub fn on(listener: TcpListener) -> Self {
        Self {
            listener: Closable::new(listener),
            shared: None,
        }
    }

    #[doc(hidden)]
    pub fn on_shared_port(self, port: SharedPort) -> Self {
        Self {
            shared: Some(port),
            ..self
        }
    }
}

impl Transport for Tcp {
    fn dial(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move {
            if !addr.ip().is_loopback() {
                return Err(io::Error::new(
                    io::ErrorKind::PermissionDenied,
                    format!(
                        "{addr} is not a loopback address, so plaintext links to it are not allowed"
                    ),
                ));
            }
            connection(TcpStream::connect(addr).await?)
        })
    }

    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>> {
        Box::pin(async move {
            let (stream, _) = self.listener.accept().await?;
            let shared = self.shared.clone();
            Ok(Box::new(Plain { stream, shared }) as Box<dyn Arriving>)
        })
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    fn close(&self) {
        self.listener.close();
    }
}

struct Plain {
    stream: TcpStream,
    shared: Option<SharedPort>,
}

impl Arriving for Plain {
    fn establish(self: Box<Self>) -> Boxed<'static, io::Result<Connection>> {
        Box::pin(async move {
            match self.shared {
                Some(port) => connection(port.sort(self.stream).await?),
                None => connection(self.stream),
            }
        })
    }

    fn turn_away(self: Box<Self>, goodbye: &[u8]) {
        // A new socket has buffer space for this. If not, the dialer just sees it closed.
        let _ = self.stream.try_write(goodbye);
    }
}

pub(super) fn connection(stream: TcpStream) -> io::Result<Connection> {
    // Frames are batched already; waiting for more to send would only delay them.
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.into_split();
    Ok(Connection {
        reader,
        writer,
        identity: None,
        binding: [0; BINDING_BYTES],
    })
}
