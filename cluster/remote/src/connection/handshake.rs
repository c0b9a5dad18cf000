//! The link handshake, in which two nodes check each other's identity and prove that they have the
//! cluster key.
//!
//! ```text
//! dialer                                  acceptor
//!   Hello { protocols, cluster, who, whom,
//!           number, lane, limit,
//!           challenge }                 ->
//!                                       <-  Welcome { protocol, limit, challenge } + proof,
//!                                           or Refuse
//!   Confirm { proof }, or Refuse        ->
//!                                       <-  nothing, or Refuse
//! ```
//!
//! Its frames are limited to [`HANDSHAKE_FRAME_BYTES_MAX`], and the whole handshake to the
//! [`connect_timeout`](crate::LinkConfig::connect_timeout). A refusal is sent to the peer if
//! possible, and both nodes count it. Refusals are not authenticated, because an attacker who can
//! forge one could also cut the connection.
//!
//! Under TLS, each certificate must name the node that its side claims to be. The proofs cover the
//! TLS session, so they are valid only for this connection. Without TLS, an attacker who eavesdrops
//! or connects learns only the cluster and node names from `Hello` and `Welcome`. See
//! [`auth`](super::auth) for the guarantees of the proofs.

use std::time::Duration;

use tokio::{
    io::AsyncWriteExt,
    time::{Instant, timeout},
};

use super::{
    auth::{LinkKeys, Side, random},
    pipe::{StopReceiver, stopped},
};
use crate::{
    error::LinkError,
    frame::{self, Decoder, Frame, HANDSHAKE_FRAME_BYTES_MAX, Hello, Refusal, Welcome},
    lane::Lane,
    transport::{BINDING_BYTES, Connection, Identity, Reader, Writer},
};
use treewarden_membership::swim::{BootUid, NodeId, NodeName};

/// The version of the link protocol. A peer that does not support it is refused.
pub const PROTOCOL: u8 = 3;

/// This node's identity, keys and limits for a handshake.
#[derive(Clone, Debug)]
pub(crate) struct Local {
    pub(crate) id: NodeId,
    pub(crate) cluster: String,
    pub(crate) keys: LinkKeys,
    pub(crate) message_bytes_max: usize,
    pub(crate) timeout: Duration,
}

/// A connection that has completed the handshake.
pub(crate) struct Greeted {
    pub(crate) reader: Reader,
    pub(crate) writer: Writer,
    /// May already contain bytes that arrived after the handshake.
    pub(crate) decoder: Decoder,
    /// The largest message or reply that the peer accepts, in bytes.
    pub(crate) message_bytes_max: usize,
    /// The peer has sent all its messages after this time.
    pub(crate) opened_at: Instant,
}

/// The dialer of an incoming link.
pub(crate) struct Caller {
    pub(crate) id: NodeId,
    pub(crate) call: Call,
}

impl Caller {
    /// Returns the key that identifies the dialer's link.
    pub(crate) fn key(&self) -> (NodeId, Lane) {
        (self.id.clone(), self.call.lane)
    }
}

/// Identifies a link among those between two boots.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Call {
    pub(crate) lane: Lane,
    /// The number of the link among those of the dialing boot.
    pub(crate) link: u64,
}

/// Runs the dialer's side of the handshake.
pub(crate) async fn dial(
    connection: Connection,
    local: &Local,
    to: &NodeId,
    call: Call,
) -> Result<Greeted, LinkError> {
    within(local.timeout, dial_untimed(connection, local, to, call)).await
}

/// Runs the acceptor's side of the handshake. `judge` decides whether to admit a dialer that has
/// proven the key.
pub(crate) async fn accept(
    connection: Connection,
    local: &Local,
    stop: &mut StopReceiver,
    judge: impl Fn(&Caller) -> Result<(), Refusal>,
) -> Result<(Greeted, Caller), LinkError> {
    within(
        local.timeout,
        accept_untimed(connection, local, stop, judge),
    )
    .await
}

async fn within<T>(
    limit: Duration,
    handshake: impl Future<Output = Result<T, LinkError>>,
) -> Result<T, LinkError> {
    match timeout(limit, handshake).await {
        Ok(result) => result,
        Err(_) => Err(LinkError::Refused(Refusal::TooSlow)),
    }
}

async fn dial_untimed(
    mut connection: Connection,
    local: &Local,
    to: &NodeId,
    call: Call,
) -> Result<Greeted, LinkError> {
    // The certificate is checked first, so that a wrong node does not receive the `Hello`.
    let certificate_check = speaks_for(
        connection.identity.as_ref(),
        &local.cluster,
        to.name.as_str(),
    );
    if let Err(reason) = certificate_check {
        return Err(refuse(connection.writer, reason).await);
    }
    let hello = Hello {
        protocol_min: PROTOCOL,
        protocol_max: PROTOCOL,
        cluster: &local.cluster,
        from_name: local.id.name.as_str(),
        from_boot: local.id.boot.0,
        to_name: to.name.as_str(),
        to_boot: to.boot.0,
        link: call.link,
        lane: call.lane,
        message_bytes_max: local.message_bytes_max as u32,
        challenge: random()?,
    };

    // Both proofs cover these bytes, so that neither side's claims can be altered in transit.
    let hello_bytes = encoded(&hello);
    send(&mut connection.writer, &Frame::Hello(hello)).await?;

    let mut decoder = Decoder::new();
    let answer = match receive(&mut connection.reader, &mut decoder).await? {
        Frame::Welcome { body, proof } => {
            let transcript = transcript(&connection.binding, &hello_bytes, body);
            match postcard::from_bytes::<Welcome>(body) {
                Err(_) => Err(Refusal::NotAHandshake),
                Ok(_) if !local.keys.verify(Side::Acceptor, &transcript, proof) => {
                    Err(Refusal::WrongKey)
                }
                Ok(welcome) if welcome.protocol != PROTOCOL => Err(Refusal::WrongProtocol),
                Ok(welcome) => Ok((welcome, transcript)),
            }
        }
        Frame::Refuse { reason } => return Err(LinkError::WasRefused(reason)),
        _ => Err(Refusal::NotAHandshake),
    };
    let (welcome, transcript) = match answer {
        Ok(answer) => answer,
        Err(reason) => return Err(refuse(connection.writer, reason).await),
    };
    let proof = local.keys.prove(Side::Dialer, &transcript, random()?);

    // This time must precede all messages of the peer, so it is taken before the send.
    let opened_at = Instant::now();
    send(&mut connection.writer, &Frame::Confirm { proof: &proof }).await?;

    // The acceptor does not reply to a valid `Confirm`. A refusal arrives as the link's first
    // frame.
    Ok(Greeted {
        reader: connection.reader,
        writer: connection.writer,
        decoder,
        message_bytes_max: welcome.message_bytes_max as usize,
        opened_at,
    })
}

async fn accept_untimed(
    mut connection: Connection,
    local: &Local,
    stop: &mut StopReceiver,
    judge: impl Fn(&Caller) -> Result<(), Refusal>,
) -> Result<(Greeted, Caller), LinkError> {
    // A shutdown ends only this first wait. After the `Welcome`, the dialer sends messages, and must
    // learn from a refusal that none was read.
    let mut decoder = Decoder::new();
    let first = tokio::select! {
        biased;
        first = receive(&mut connection.reader, &mut decoder) => first,
        _ = stopped(stop) => return Err(refuse(connection.writer, Refusal::Busy).await),
    };
    let judged = match first {
        Ok(Frame::Hello(hello)) => {
            judge_hello(&hello, local, connection.identity.as_ref()).map(|caller| (caller, hello))
        }
        // A peer that sends something else gets a refusal. After an I/O error, none could be sent.
        Ok(_) | Err(LinkError::Frame(_)) => Err(Refusal::NotAHandshake),
        Err(error) => return Err(error),
    };
    let (caller, hello) = match judged {
        Ok(judged) => judged,
        Err(reason) => return Err(refuse(connection.writer, reason).await),
    };
    let hello_bytes = encoded(&hello);
    let message_bytes_max = hello.message_bytes_max as usize;

    let welcome = Welcome {
        protocol: PROTOCOL,
        message_bytes_max: local.message_bytes_max as u32,
        challenge: random()?,
    };
    let body = encoded(&welcome);
    let transcript = transcript(&connection.binding, &hello_bytes, &body);
    // The proof is an authentication tag, whose cipher needs a fresh nonce.
    let proof = local.keys.prove(Side::Acceptor, &transcript, random()?);
    let frame = Frame::Welcome {
        body: &body,
        proof: &proof,
    };

    // The dialer can send messages as soon as it has the `Welcome`. This time must precede all of
    // them, so it is taken before the send.
    let opened_at = Instant::now();
    send(&mut connection.writer, &frame).await?;

    let confirmed = match receive(&mut connection.reader, &mut decoder).await {
        Ok(Frame::Confirm { proof }) => {
            if local.keys.verify(Side::Dialer, &transcript, proof) {
                // `judge` runs only after the proof, so that a dialer without the key learns
                // nothing about the membership.
                judge(&caller)
            } else {
                Err(Refusal::WrongKey)
            }
        }
        Ok(Frame::Refuse { reason }) => return Err(LinkError::WasRefused(reason)),
        Ok(_) | Err(LinkError::Frame(_)) => Err(Refusal::NotAHandshake),
        Err(error) => return Err(error),
    };
    if let Err(reason) = confirmed {
        return Err(refuse(connection.writer, reason).await);
    }
    let greeted = Greeted {
        reader: connection.reader,
        writer: connection.writer,
        decoder,
        message_bytes_max,
        opened_at,
    };
    Ok((greeted, caller))
}

/// Checks the claims of a `Hello`, before the dialer has proven the key.
fn judge_hello(
    hello: &Hello<'_>,
    local: &Local,
    identity: Option<&Identity>,
) -> Result<Caller, Refusal> {
    if !(hello.protocol_min..=hello.protocol_max).contains(&PROTOCOL) {
        return Err(Refusal::WrongProtocol);
    }
    if hello.cluster != local.cluster {
        return Err(Refusal::WrongCluster);
    }
    if hello.to_name != local.id.name.as_str() || hello.to_boot != local.id.boot.0 {
        return Err(Refusal::WrongNode);
    }
    speaks_for(identity, &local.cluster, hello.from_name)?;
    let name = NodeName::new(hello.from_name).map_err(|_| Refusal::NotAHandshake)?;
    Ok(Caller {
        id: NodeId {
            name,
            boot: BootUid(hello.from_boot),
        },
        call: Call {
            lane: hello.lane,
            link: hello.link,
        },
    })
}

/// Concatenates the channel binding and the handshake data of both sides. `hello` has a length
/// prefix, so that its boundary with `welcome` is unambiguous.
fn transcript(binding: &[u8; BINDING_BYTES], hello: &[u8], welcome: &[u8]) -> Vec<u8> {
    let length = (hello.len() as u64).to_le_bytes();
    [binding.as_slice(), &length, hello, welcome].concat()
}

/// Checks that the peer's certificate, if there is one, names this cluster and node.
fn speaks_for(identity: Option<&Identity>, cluster: &str, node: &str) -> Result<(), Refusal> {
    match identity {
        Some(identity) if identity.cluster != cluster || identity.node != node => {
            Err(Refusal::WrongCertificate)
        }
        _ => Ok(()),
    }
}

fn encoded(value: &impl serde::Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("handshakes are plain data")
}

/// Sends a refusal on a best-effort basis, and returns the corresponding error.
pub(crate) async fn refuse(mut writer: Writer, reason: Refusal) -> LinkError {
    // The link is refused whether or not the frame can be sent.
    if send(&mut writer, &Frame::Refuse { reason }).await.is_ok() {
        let _ = writer.shutdown().await;
    }
    LinkError::Refused(reason)
}

pub(crate) async fn send(writer: &mut Writer, frame: &Frame<'_>) -> Result<(), LinkError> {
    let mut bytes = Vec::new();
    frame::encode(&mut bytes, frame);
    writer.write_all(&bytes).await?;
    Ok(writer.flush().await?)
}

pub(crate) async fn receive<'d>(
    reader: &mut Reader,
    decoder: &'d mut Decoder,
) -> Result<Frame<'d>, LinkError> {
    while !decoder.is_ready(HANDSHAKE_FRAME_BYTES_MAX)? {
        if decoder.read_from(reader).await? == 0 {
            return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into());
        }
    }
    let frame = decoder.next(HANDSHAKE_FRAME_BYTES_MAX)?;
    Ok(frame.expect("it was ready"))
}
