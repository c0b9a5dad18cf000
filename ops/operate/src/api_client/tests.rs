use std::{
    io::{BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    thread::{self, JoinHandle},
};

use treewarden_test_support::DEADLINE;

use super::*;

fn client(address: &str) -> Client {
    Client {
        address: address.parse().unwrap(),
        token: "s3cret".into(),
        timeout: DEADLINE,
        bytes_max: 1 << 20,
    }
}

/// Serves one request. The thread returns the request's head in lower case.
fn server(respond: impl FnOnce(&TcpStream) + Send + 'static) -> (Client, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let client = client(&listener.local_addr().unwrap().to_string());
    let server = thread::spawn(move || {
        let (stream, _) = listener.accept().unwrap();
        let lines = BufReader::new(&stream).lines().map_while(Result::ok);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        respond(&stream);
        head.join("\n").to_lowercase()
    });
    (client, server)
}

#[test]
fn a_read_carries_the_token_and_a_redirect_is_not_followed() {
    let other = TcpListener::bind("127.0.0.1:0").unwrap();
    other.set_nonblocking(true).unwrap();
    let location = format!("http://{}/", other.local_addr().unwrap());
    let redirect = format!("HTTP/1.1 307 x\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n");
    let (client, server) = server(move |mut stream| stream.write_all(redirect.as_bytes()).unwrap());
    let described = client.send("/api/state", None).unwrap().describe();
    assert!(
        described.starts_with("HTTP 307") && described.ends_with(&location),
        "{described}"
    );
    assert!(
        server
            .join()
            .unwrap()
            .contains("authorization: bearer s3cret")
    );
    assert_eq!(
        other.accept().unwrap_err().kind(),
        io::ErrorKind::WouldBlock
    );
}

#[test]
fn the_token_never_crosses_a_network_unencrypted() {
    assert_eq!(client("http://ops.example:1").token(), None);
    assert_eq!(client("https://ops.example:1").token(), Some("s3cret"));
}

#[test]
fn an_endless_response_hits_the_size_limit() {
    let (client, _) = server(|mut stream| {
        stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").unwrap();
        while stream.write_all(&[b'x'; 1 << 16]).is_ok() {}
    });
    let error = client.send("/", None).unwrap_err();
    assert_eq!(error.to_string(), "the response is larger than 1 MiB");
}

#[test]
fn a_trickling_response_hits_the_total_timeout() {
    let (mut client, _) = server(|mut stream| {
        let _ = stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n");
        while stream.write_all(b"x").is_ok() {
            thread::sleep(Duration::from_millis(10));
        }
    });
    client.timeout = Duration::from_millis(200);
    let error = client.send("/", None).unwrap_err();
    assert_eq!(error.to_string(), "no complete response within 200ms");
}
