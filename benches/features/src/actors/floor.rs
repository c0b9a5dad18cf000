//! The floor of the remote rows: MessagePack with field names on one TCP connection. It has no actor
//! and no flow control.

use std::net::SocketAddr;

use tokio::io::{AsyncReadExt, AsyncWriteExt, BufStream};
use tokio::net::{TcpListener, TcpStream};

use super::payload::Payload;
use crate::worker::job::spawn;
use crate::worker::security::ANY_PORT;

const BUFFER_BYTES: usize = 64 * 1024;

// A frame begins with eight bytes: the length of its body, and then one of these verbs.
const PUT: u8 = 0;
const ECHO: u8 = 1;
const TAKE: u8 = 2;

/// Starts the server, and returns its address.
pub(crate) async fn listen() -> SocketAddr {
    let listener = TcpListener::bind(ANY_PORT).await.unwrap();
    let address = listener.local_addr().unwrap();
    spawn(Box::pin(async move {
        loop {
            let (socket, _) = listener.accept().await.unwrap();
            spawn(Box::pin(Wire::new(socket).serve()));
        }
    }));
    address
}

/// One end of a connection. The client's end has the methods of a [`Sink`](super::Sink).
pub(crate) struct Wire {
    stream: BufStream<TcpStream>,
    /// The body of the last frame that was received.
    body: Vec<u8>,
}

impl Wire {
    pub(crate) async fn connect(address: SocketAddr) -> Wire {
        Wire::new(TcpStream::connect(address).await.unwrap())
    }

    pub(crate) async fn put(&mut self, load: Payload) {
        self.send(PUT, &encode(&load)).await;
    }

    pub(crate) async fn echo(&mut self, load: Payload) -> Payload {
        self.send(ECHO, &encode(&load)).await;
        assert_eq!(self.receive().await, Some(ECHO));
        decode(&self.body)
    }

    pub(crate) async fn take(&mut self) -> u64 {
        self.send(TAKE, &[]).await;
        assert_eq!(self.receive().await, Some(TAKE));
        u64::from_le_bytes(self.body.as_slice().try_into().unwrap())
    }

    fn new(socket: TcpStream) -> Wire {
        socket.set_nodelay(true).unwrap();
        let stream = BufStream::with_capacity(BUFFER_BYTES, BUFFER_BYTES, socket);
        Wire {
            stream,
            body: Vec::new(),
        }
    }

    async fn serve(mut self) {
        let mut total = 0_u64;
        while let Some(verb) = self.receive().await {
            let reply = match verb {
                PUT => {
                    total += decode(&self.body).weight();
                    continue;
                }
                ECHO => encode(&decode(&self.body)),
                _ => std::mem::take(&mut total).to_le_bytes().to_vec(),
            };
            self.send(verb, &reply).await;
        }
    }

    async fn send(&mut self, verb: u8, body: &[u8]) {
        let head = ((body.len() as u64) << 8) | u64::from(verb);
        self.stream.write_u64(head).await.unwrap();
        self.stream.write_all(body).await.unwrap();

        // Puts share their writes, as tells do.
        if verb != PUT {
            self.stream.flush().await.unwrap();
        }
    }

    /// Reads a frame, and returns its verb. Returns `None` when the connection has closed.
    async fn receive(&mut self) -> Option<u8> {
        let head = self.stream.read_u64().await.ok()?;
        self.body.resize((head >> 8) as usize, 0);
        self.stream.read_exact(&mut self.body).await.ok()?;
        Some(head as u8)
    }
}

fn encode(load: &Payload) -> Vec<u8> {
    rmp_serde::to_vec_named(load).unwrap()
}

fn decode(bytes: &[u8]) -> Payload {
    rmp_serde::from_slice(bytes).unwrap()
}
