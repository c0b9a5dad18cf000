//! Unary gRPC calls over HTTP/2, with just enough protobuf for etcd's requests.

use std::net::SocketAddr;

use bytes::{BufMut, Bytes, BytesMut};
use h2::client::SendRequest;
use tokio::net::TcpStream;

use crate::load::Outcome;

/// A connection. Clones share it.
#[derive(Clone)]
pub(crate) struct Connection {
    send: SendRequest<Bytes>,
    addr: SocketAddr,
}

impl Connection {
    pub(crate) async fn open(addr: SocketAddr) -> Outcome<Self> {
        let stream = TcpStream::connect(addr).await?;
        stream.set_nodelay(true)?;
        let (send, connection) = h2::client::Builder::new()
            .initial_window_size(1 << 20)
            .initial_connection_window_size(4 << 20)
            .handshake(stream)
            .await?;
        // The task ends when the server closes or the last clone is dropped. Calls report errors.
        tokio::spawn(async move { drop(connection.await) });
        Ok(Self { send, addr })
    }

    /// Sends `message`, and returns the response message.
    pub(crate) async fn call(&self, path: &str, message: &[u8]) -> Outcome<Vec<u8>> {
        let request = http::Request::post(format!("http://{}{path}", self.addr))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(())?;
        let mut send = self.send.clone().ready().await?;
        let (response, mut body) = send.send_request(request, false)?;
        let mut framed = BytesMut::with_capacity(5 + message.len());
        framed.put_u8(0);
        framed.put_u32(message.len() as u32);
        framed.put_slice(message);
        body.send_data(framed.freeze(), true)?;
        let response = response.await?;
        check(response.headers())?;
        let mut body = response.into_body();
        let mut answer = Vec::new();
        while let Some(piece) = body.data().await {
            let piece = piece?;
            body.flow_control().release_capacity(piece.len())?;
            answer.extend_from_slice(&piece);
        }
        if let Some(trailers) = body.trailers().await? {
            check(&trailers)?;
        }
        match answer.len() {
            0..5 => Err("an answer without a message".into()),
            _ => Ok(answer.split_off(5)),
        }
    }
}

fn check(headers: &http::HeaderMap) -> Outcome {
    match headers.get("grpc-status") {
        Some(status) if status != "0" => {
            let why = headers.get("grpc-message");
            Err(format!("gRPC status {status:?}: {why:?}").into())
        }
        _ => Ok(()),
    }
}

/// Encodes a varint field.
pub(crate) fn number(out: &mut Vec<u8>, field: u8, value: u64) {
    out.push(field << 3);
    varint(out, value);
}

/// Encodes a length-delimited field.
pub(crate) fn bytes(out: &mut Vec<u8>, field: u8, value: &[u8]) {
    out.push(field << 3 | 2);
    varint(out, value.len() as u64);
    out.extend_from_slice(value);
}

fn varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// The value of a protobuf field.
pub(crate) enum Field<'m> {
    Number(u64),
    Bytes(&'m [u8]),
}

/// Returns the field with the number `wanted`.
pub(crate) fn find(mut message: &[u8], wanted: u64) -> Option<Field<'_>> {
    while !message.is_empty() {
        let tag = read_varint(&mut message)?;
        let field = match tag & 7 {
            0 => Field::Number(read_varint(&mut message)?),
            2 => {
                let length = read_varint(&mut message)? as usize;
                let (bytes, rest) = message.split_at_checked(length)?;
                message = rest;
                Field::Bytes(bytes)
            }
            _ => return None,
        };
        if tag >> 3 == wanted {
            return Some(field);
        }
    }
    None
}

fn read_varint(message: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = message.split_first()?;
        *message = rest;
        value |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(value);
        }
    }
    None
}
