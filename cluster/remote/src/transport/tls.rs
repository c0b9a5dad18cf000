//! The TCP transport with mutual TLS 1.3. Both ends must present a certificate from the cluster's
//! CA.
//!
//! Both ends check the node name in the certificate after the TLS handshake, before the link
//! carries any message. Node names are not host names, so the usual host name verification does not
//! apply.

use std::{
    io,
    net::SocketAddr,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use tokio::io::{AsyncRead, AsyncWrite, BufReader, ReadBuf};
use tokio_rustls::{
    TlsAcceptor, TlsConnector, TlsStream,
    rustls::{
        self, DigitallySignedStruct, RootCertStore, SignatureScheme,
        client::{
            danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
            verify_server_cert_signed_by_trust_anchor,
        },
        crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature},
        server::ParsedCertificate,
    },
};
use treewarden_base::env::net::{TcpListener, TcpStream};

use treewarden_membership::agent::{Closable, SharedPort};

use super::{
    Arriving, BINDING_BYTES, Boxed, Connection, Transport,
    credentials::Credentials,
    ends::Ends,
    identity::{Identity, IdentityError},
};

/// Label of the exporter of RFC 9266.
const EXPORTER_LABEL: &[u8] = b"EXPORTER-Channel-Binding";

/// A placeholder for the server name that a TLS client must provide. It is never checked.
const SERVER_NAME: &str = "node.treewarden.invalid";

/// A TCP transport with mutual TLS.
#[derive(Debug)]
pub struct Tls {
    listener: Closable<TcpListener>,
    credentials: Credentials,
    shared: Option<SharedPort>,
}

impl Tls {
    /// Creates a transport that accepts connections on `listener`, and authenticates with
    /// `credentials` as both client and server.
    #[must_use]
    pub fn new(listener: tokio::net::TcpListener, credentials: Credentials) -> Self {
        Self::on(TcpListener::Os(listener), credentials)
    }

    #[doc(hidden)]
    pub fn on(listener: TcpListener, credentials: Credentials) -> Self {
        Self {
            listener: Closable::new(listener),
            credentials,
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

    async fn connect(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    ) -> io::Result<Connection> {
        let name = ServerName::try_from(SERVER_NAME).map_err(io::Error::other)?;
        let connector = TlsConnector::from(self.credentials.current().client);
        let stream = connector.connect(name, stream).await?;
        connection(TlsStream::Client(stream), &self.credentials.current().ends)
    }
}

impl Transport for Tls {
    fn dial(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move {
            let stream = TcpStream::connect(addr).await?;
            stream.set_nodelay(true)?;
            self.connect(read_ahead(stream)).await
        })
    }

    fn dial_for_relay(&self, addr: SocketAddr) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(async move { super::tcp::connection(TcpStream::connect(addr).await?) })
    }

    fn dial_through(&self, tunnel: Connection) -> Boxed<'_, io::Result<Connection>> {
        Box::pin(self.connect(tokio::io::join(tunnel.reader, tunnel.writer)))
    }

    fn accept(&self) -> Boxed<'_, io::Result<Box<dyn Arriving>>> {
        Box::pin(async move {
            let (stream, _) = self.listener.accept().await?;
            let acceptor = TlsAcceptor::from(self.credentials.current().server);
            let shared = self.shared.clone();
            let ends = self.credentials.current().ends;
            Ok(Box::new(Unproven {
                stream,
                acceptor,
                shared,
                ends,
            }) as Box<dyn Arriving>)
        })
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    fn close(&self) {
        self.listener.close();
    }
}

/// An incoming connection before its TLS handshake.
struct Unproven {
    stream: TcpStream,
    acceptor: TlsAcceptor,
    shared: Option<SharedPort>,
    ends: Arc<Ends>,
}

impl Arriving for Unproven {
    fn establish(self: Box<Self>) -> Boxed<'static, io::Result<Connection>> {
        Box::pin(async move {
            self.stream.set_nodelay(true)?;
            let stream = match self.shared {
                Some(port) => port.sort(self.stream).await?,
                None => self.stream,
            };
            let stream = self.acceptor.accept(read_ahead(stream)).await?;
            connection(TlsStream::Server(stream), &self.ends)
        })
    }

    fn turn_away(self: Box<Self>, _goodbye: &[u8]) {
        // Nothing can be sent before the TLS handshake, so the dialer sees the connection closed.
    }
}

/// How much is read from the socket at once, in bytes. TLS itself would read 4 KiB at a time, a
/// quarter of a record.
const READ_AHEAD_BYTES: usize = 64 * 1024;

type ReadAhead = BufReader<TcpStream>;

fn read_ahead(stream: TcpStream) -> ReadAhead {
    BufReader::with_capacity(READ_AHEAD_BYTES, stream)
}

/// A reader that returns all available TLS records in one read.
struct Records<R>(R);

impl<R: AsyncRead + Unpin> AsyncRead for Records<R> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        loop {
            let so_far = buf.filled().len();
            let polled = Pin::new(&mut self.0).poll_read(cx, buf);
            let has_read = so_far > before;
            let has_more = buf.filled().len() > so_far;
            match polled {
                Poll::Ready(Ok(())) if has_more && buf.remaining() > 0 => {}
                // An end of stream or an error is reported again by the next read.
                _ if has_read => return Poll::Ready(Ok(())),
                polled => return polled,
            }
        }
    }
}

/// Converts a stream whose TLS handshake has finished into a connection, with the peer's identity
/// from its certificate.
fn connection(
    stream: TlsStream<impl AsyncRead + AsyncWrite + Send + Unpin + 'static>,
    ends: &Ends,
) -> io::Result<Connection> {
    let (_, session) = stream.get_ref();
    let chain = session.peer_certificates().unwrap_or_default();
    let certificate = chain
        .first()
        .ok_or(rustls::Error::NoCertificatesPresented)
        .map_err(io::Error::other)?;
    let identity = Identity::of_certificate(certificate).map_err(io::Error::other)?;

    // The chain is stored so that this node can report when the peer's certificate expires.
    ends.note(&identity, chain);

    // Both ends derive this value, which ties the link's handshake to this TLS session.
    let binding = match &stream {
        TlsStream::Client(end) => {
            let (_, session) = end.get_ref();
            session.export_keying_material([0; BINDING_BYTES], EXPORTER_LABEL, None)
        }
        TlsStream::Server(end) => {
            let (_, session) = end.get_ref();
            session.export_keying_material([0; BINDING_BYTES], EXPORTER_LABEL, None)
        }
    }
    .map_err(io::Error::other)?;

    let (reader, writer) = tokio::io::split(stream);
    Ok(Connection {
        reader: Box::new(Records(reader)),
        writer: Box::new(writer),
        identity: Some(identity),
        binding,
    })
}

/// The side whose certificate made a connection fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Blame {
    /// The peer's certificate is missing, expired, from another CA or names no node, or the peer
    /// does not use TLS.
    Them,
    /// The peer has rejected this node's certificate.
    Us,
}

/// Returns the side whose certificate caused `error`, or `None` if the cause was something else.
pub(crate) fn blames(error: &io::Error) -> Option<Blame> {
    let inner = error.get_ref()?;
    if inner.is::<IdentityError>() {
        return Some(Blame::Them);
    }
    match inner.downcast_ref::<rustls::Error>()? {
        // A modified or replayed record is not a certificate problem.
        rustls::Error::DecryptError
        | rustls::Error::AlertReceived(rustls::AlertDescription::BadRecordMac) => None,
        rustls::Error::AlertReceived(_) => Some(Blame::Us),
        _ => Some(Blame::Them),
    }
}

/// Verifies only that a certificate was issued by the cluster's CA. The link handshake checks the
/// node name.
#[derive(Clone, Debug)]
pub(super) struct AnyNodeOfTheCluster {
    roots: Arc<RootCertStore>,
    provider: Arc<CryptoProvider>,
}

impl AnyNodeOfTheCluster {
    pub(super) fn new(roots: Arc<RootCertStore>, provider: Arc<CryptoProvider>) -> Self {
        Self { roots, provider }
    }

    pub(super) fn verify(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(certificate)?,
            &self.roots,
            intermediates,
            now,
            self.provider.signature_verification_algorithms.all,
        )
    }
}

impl ServerCertVerifier for AnyNodeOfTheCluster {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.verify(end_entity, intermediates, now)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, cert, dss, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, cert, dss, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider
            .signature_verification_algorithms
            .supported_schemes()
    }
}
