//! Asks the page of a running service: HTTP to `treewarden-operate`, on this machine or through a tunnel; or over TLS, if the address begins with `https://`.
//! Then the authority is that in the file `TREEWARDEN_CA`, or one that this machine trusts, and `TREEWARDEN_TOKEN` says who may act.
//!
//! What comes from there may quote users, so characters that a terminal would obey are not written.

use std::{
    fmt::Write as _,
    io::{self, Read, Write},
    net::TcpStream,
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use crate::tls;
use tokio_rustls::rustls::{ClientConnection, StreamOwned, pki_types::ServerName};

/// Where the page is unless said otherwise.
pub const ADDR: &str = "127.0.0.1:9465";

/// An answer.
#[derive(Debug)]
pub struct Answer {
    /// The first line, for those who are no page.
    pub first_line: String,
    /// What follows the head.
    pub body: String,
}

/// Asks for something, or sends JSON. Fails when nothing comes for so long.
///
/// # Errors
///
/// What the operating system says.
pub fn request(
    addr: &str,
    target: &str,
    json: Option<&str>,
    patience: Duration,
) -> io::Result<Answer> {
    let (addr, is_tls) = match addr.strip_prefix("https://") {
        Some(addr) => (addr.trim_end_matches('/'), true),
        None => (addr, false),
    };
    let stream = TcpStream::connect(addr)?;
    stream.set_read_timeout(Some(patience))?;
    let (mut stream, token): (Box<dyn Stream>, _) = match is_tls {
        true => (Box::new(over_tls(stream, addr)?), token()),
        false => (Box::new(stream), String::new()),
    };
    // Version 1.0: the answer is in one piece, and ends with the connection.
    let request = match json {
        None => format!("GET {target} HTTP/1.0\r\nHost: {addr}\r\n\r\n"),
        Some(json) => format!(
            "POST {target} HTTP/1.0\r\nHost: {addr}\r\n{token}Content-Type: application/json\r\nTreewarden-Action: 1\r\nContent-Length: {}\r\n\r\n{json}",
            json.len()
        ),
    };
    stream.write_all(request.as_bytes())?;
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer)?;
    let answer = String::from_utf8_lossy(&answer);
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or((&answer, ""));
    let first_line: String = head.lines().next().unwrap_or("").chars().take(80).collect();
    Ok(Answer {
        first_line,
        body: body.into(),
    })
}

trait Stream: Read + Write {}

impl<S: Read + Write> Stream for S {}

fn over_tls(stream: TcpStream, addr: &str) -> io::Result<StreamOwned<ClientConnection, TcpStream>> {
    let wrong = |what: String| io::Error::new(io::ErrorKind::InvalidInput, what);
    let authorities = std::env::var_os("TREEWARDEN_CA").map(PathBuf::from);
    let config = tls::client(authorities.as_deref(), None)
        .map_err(|error| wrong(format!("cannot {error}")))?;
    let host = addr.rsplit_once(':').map_or(addr, |(host, _)| host);
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let name = ServerName::try_from(host.to_owned())
        .map_err(|error| wrong(format!("{host:?} is no name of a host: {error}")))?;
    let connection = ClientConnection::new(Arc::new(config), name).map_err(io::Error::other)?;
    Ok(StreamOwned::new(connection, stream))
}

/// A line of the head, or nothing.
fn token() -> String {
    let token = std::env::var("TREEWARDEN_TOKEN").unwrap_or_default();
    match token.trim() {
        "" => String::new(),
        // What is no part of a line cannot be one of the token.
        token => format!(
            "Authorization: Bearer {}\r\n",
            token.replace(char::is_control, "")
        ),
    }
}

/// As a value in a query.
pub fn encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        match byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte) {
            true => encoded.push(byte.into()),
            false => drop(write!(encoded, "%{byte:02X}")),
        }
    }
    encoded
}

/// A text in lines, without what a terminal would obey.
pub fn plain(text: &str) -> String {
    let printed = text.chars().map(|character| match character {
        '\n' => '\n',
        character if character.is_control() => ' ',
        character => character,
    });
    printed.collect()
}
