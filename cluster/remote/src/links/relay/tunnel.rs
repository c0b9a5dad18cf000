//! A connection through a relay, which copies its bytes. TLS and the handshake run end to end, so
//! the target needs no support for relays, and the relay cannot read or forge messages.
//!
//! ```text
//! dialer                                 relay
//!   handshake with the link number 0  ->
//!   Monitor { boot, name of target }  ->  connects to that member
//!                                     <-  Ping
//! ```
//!
//! The request reuses frames that are harmless to a node without relays. Such a node refuses the
//! number 0 as outdated, or replies that it has no actor with that name.

use std::{
    net::SocketAddr,
    pin::pin,
    sync::atomic::{AtomicU64, Ordering},
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    time::timeout,
};
use treewarden_membership::swim::{BootUid, NodeId, NodeName};

use crate::{
    connection::handshake::{self, Call, Greeted},
    error::LinkError,
    frame::Frame,
    lane::Lane,
    links::{Shared, directory::Location},
    transport::{BINDING_BYTES, Connection, Reader, Writer},
};

/// The number of a tunnel or a probe. Links are numbered from 1, so it never replaces one.
pub(crate) const NOT_A_LINK: u64 = 0;
/// The maximum number of tunnels through one node.
pub(crate) const TUNNELS_MAX: usize = 256;
const BUFFER_BYTES: usize = 32 * 1024;

pub(super) fn locate(links: &Shared, node: &NodeId) -> Result<SocketAddr, LinkError> {
    match links.directory.locate(node) {
        Location::At(addr) => Ok(addr),
        Location::Unknown => Err(LinkError::Unlocated),
        Location::Down => Err(LinkError::NodeDown),
    }
}

/// Connects to a node, directly or through a relay. The caller applies a timeout.
pub(crate) async fn connect(
    links: &Shared,
    node: &NodeId,
    via: Option<&NodeId>,
) -> Result<Connection, LinkError> {
    // The target is located even if there is a relay, so that a node that is down fails as
    // `NodeDown`.
    let addr = locate(links, node)?;
    let transport = links.transport().ok_or(LinkError::ShutDown)?;
    let Some(relay) = via else {
        return Ok(transport.dial(addr).await?);
    };

    let opening = async {
        let connection = transport.dial(locate(links, relay)?).await?;
        let mut tunnel = greet(links, connection, relay).await?;

        // This frame only names the target, and `Ping` confirms the connection to it. See the
        // module documentation.
        let request = Frame::Monitor {
            number: node.boot.0,
            target: node.name.as_str(),
        };
        handshake::send(&mut tunnel.writer, &request).await?;
        match handshake::receive(&mut tunnel.reader, &mut tunnel.decoder).await? {
            Frame::Ping => Ok(tunnel),
            _ => Err(LinkError::Rules("it is not a relay")),
        }
    };
    // An error such as `NodeDown` must not be attributed to the target.
    let tunnel = opening.await.map_err(|why| {
        std::io::Error::other(format!("failed to connect through {}: {why}", relay.name))
    })?;

    // The relay's identity must not pass for the target's, which authenticates inside the tunnel.
    let tunnel = Connection {
        reader: tunnel.reader,
        writer: tunnel.writer,
        identity: None,
        binding: [0; BINDING_BYTES],
    };
    Ok(transport.dial_through(tunnel).await?)
}

/// Runs a handshake that starts no link.
pub(super) async fn greet(
    links: &Shared,
    connection: Connection,
    node: &NodeId,
) -> Result<Greeted, LinkError> {
    let call = Call {
        lane: Lane::Control,
        link: NOT_A_LINK,
    };
    handshake::dial(connection, &links.local(), node, call).await
}

/// Serves a tunnel until both ends have closed it, or one is silent. A probe closes the connection
/// instead of naming a target.
pub(crate) async fn serve(links: &Shared, mut near: Greeted) -> Result<(), LinkError> {
    let opening = async {
        let request = handshake::receive(&mut near.reader, &mut near.decoder).await?;
        let Frame::Monitor { number, target } = request else {
            return Err(LinkError::Rules("it named no target for its tunnel"));
        };
        let target = NodeId {
            name: NodeName::new(target).map_err(|_| LinkError::Unlocated)?,
            boot: BootUid(number),
        };
        let transport = links.transport().ok_or(LinkError::ShutDown)?;
        let far = transport.dial_for_relay(locate(links, &target)?).await?;
        handshake::send(&mut near.writer, &Frame::Ping).await?;
        Ok(far)
    };
    let far = timeout(links.config.connect_timeout, opening).await;
    let mut far = far.map_err(|_| LinkError::Silent)??;

    // A closed socket answers input with a reset, which discards the bytes that it has not sent.
    // The sockets therefore stay open until both directions have ended.
    let reads = AtomicU64::new(0);
    tokio::try_join!(
        copy(links, &mut near.reader, &mut far.writer, &reads),
        copy(links, &mut far.reader, &mut near.writer, &reads),
    )?;
    Ok(())
}

/// Copies one direction of a tunnel, and passes its end on. Fails only if an end is silent.
/// `reads` counts the reads of both directions.
async fn copy(
    links: &Shared,
    from: &mut Reader,
    to: &mut Writer,
    reads: &AtomicU64,
) -> Result<(), LinkError> {
    let silence_max = links.config.silence_max;
    let mut buffer = vec![0; BUFFER_BYTES];
    let mut is_writable = true;
    loop {
        let read = timeout(silence_max, from.read(&mut buffer)).await;
        let Ok(length @ 1..) = read.map_err(|_| LinkError::Silent)? else {
            // The direction ends whether or not the shutdown succeeds.
            let shutdown = timeout(silence_max, to.shutdown()).await;
            return shutdown.map(drop).map_err(|_| LinkError::Silent);
        };
        reads.fetch_add(1, Ordering::Relaxed);

        // Unread input also causes a reset, so it is discarded after a failed write.
        if !is_writable {
            continue;
        }

        // An acceptor may read nothing while it writes its replies, so a write can wait for as
        // long as the other direction makes progress.
        let mut writing = pin!(async {
            to.write_all(&buffer[..length]).await.is_ok() && to.flush().await.is_ok()
        });
        is_writable = loop {
            let reads_before = reads.load(Ordering::Relaxed);
            match timeout(silence_max, &mut writing).await {
                Ok(is_written) => break is_written,
                Err(_) if reads.load(Ordering::Relaxed) > reads_before => {}
                Err(_) => return Err(LinkError::Silent),
            }
        };
    }
}
