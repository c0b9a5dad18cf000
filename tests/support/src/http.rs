//! A blocking HTTP client that returns each response as the server has sent it.

use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};

use crate::DEADLINE;

/// Sends a request without a body, such as `GET /orders`.
pub fn request(address: impl ToSocketAddrs, method_and_path: &str) -> io::Result<String> {
    let headers = "host: localhost\r\nconnection: close\r\ncontent-length: 0";
    send(
        address,
        &format!("{method_and_path} HTTP/1.1\r\n{headers}\r\n\r\n"),
    )
}

/// Sends a complete request to a port on loopback. The request must close the connection.
pub fn exchange(port: u16, request: &str) -> io::Result<String> {
    send(("127.0.0.1", port), request)
}

/// Returns the status code of a response.
pub fn status(response: &str) -> Option<u16> {
    response.split(' ').nth(1)?.parse().ok()
}

fn send(address: impl ToSocketAddrs, request: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect(address)?;
    let mut response = String::new();
    stream.set_read_timeout(Some(DEADLINE))?;
    stream.write_all(request.as_bytes())?;
    stream.read_to_string(&mut response).map(|_| response)
}

/// Repeats a request to a loopback port until it succeeds, and returns the body of the response.
pub fn fetch(port: u16, method_and_path: &str) -> String {
    let mut response = String::new();
    crate::until_blocking(method_and_path, || {
        response = request(("127.0.0.1", port), method_and_path).unwrap_or_default();
        status(&response) == Some(200)
    });
    let (_head, body) = response.split_once("\r\n\r\n").expect("a whole response");
    body.to_owned()
}
