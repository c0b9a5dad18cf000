//! A minimal HTTP client. The load shares two cores with the servers, so it must be cheap.

use std::io::{self, Write};
use std::net::Ipv4Addr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

pub(crate) struct Connection {
    stream: TcpStream,
    buffer: Vec<u8>,
}

impl Connection {
    pub(crate) async fn open(port: u16) -> io::Result<Self> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        stream.set_nodelay(true)?;
        let buffer = Vec::with_capacity(1024);
        Ok(Self { stream, buffer })
    }

    /// Sends a `POST`, and returns the body of the response if its status is 200.
    pub(crate) async fn post(&mut self, path: &str) -> io::Result<Option<&str>> {
        self.post_with(path, "").await
    }

    /// Like [`post`](Self::post), with further headers. Each of them ends with a line break.
    pub(crate) async fn post_with(
        &mut self,
        path: &str,
        headers: &str,
    ) -> io::Result<Option<&str>> {
        self.buffer.clear();
        write!(
            self.buffer,
            "POST {path} HTTP/1.1\r\nhost: bench\r\n{headers}\r\n"
        )?;
        self.stream.write_all(&self.buffer).await?;
        self.buffer.clear();
        let body = loop {
            if self.stream.read_buf(&mut self.buffer).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            if let Some(body) = start_of_complete_body(&self.buffer) {
                break body;
            }
        };
        let is_ok = self.buffer.starts_with(b"HTTP/1.1 200");
        let body = str::from_utf8(&self.buffer[body..]).map_err(io::Error::other)?;
        Ok(is_ok.then_some(body))
    }
}

fn start_of_complete_body(response: &[u8]) -> Option<usize> {
    let (head, body) = str::from_utf8(response).ok()?.split_once("\r\n\r\n")?;
    let length = head.split_once("content-length: ")?.1.lines().next()?;
    (body.len() >= length.parse().ok()?).then_some(head.len() + 4)
}
