//! The dashboard over TLS: only clients with the token can run actions from another machine.

use std::{net::SocketAddr, sync::Arc};

use rcgen::generate_simple_self_signed;
use serde_json::json;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::{TlsConnector, rustls::pki_types::ServerName};
use treewarden_base::tls::client;
use treewarden_operate::{Listen, Operate};
use treewarden_runtime::System;
use treewarden_test_support::{TempDir, temp_dir};

use crate::common::shop;

const TOKEN: &str = "0123456789abcdef";

struct Files(TempDir);

impl Files {
    /// Creates a certificate for `localhost`, and its key.
    fn new() -> Self {
        let files = Self(temp_dir());
        let made = generate_simple_self_signed(["localhost".to_owned()]).expect("it signs");
        std::fs::write(files.0.path().join("page.pem"), made.cert.pem()).expect("there is room");
        let key = made.signing_key.serialize_pem();
        std::fs::write(files.0.path().join("page-key.pem"), key).expect("there is room");
        files
    }

    /// Returns a configuration that serves the dashboard over TLS on a free loopback port.
    fn listen(&self) -> Listen {
        let anywhere = SocketAddr::from(([127, 0, 0, 1], 0));
        let listen = Listen::from(anywhere).page(anywhere);
        listen.tls(
            self.0.path().join("page.pem"),
            self.0.path().join("page-key.pem"),
        )
    }
}

/// Posts an action from a client that trusts the certificate, and returns the status.
async fn order(files: &Files, page: SocketAddr, head: &str) -> String {
    let config = client(Some(&files.0.path().join("page.pem")), None).expect("it is one");
    let stream = TcpStream::connect(page).await.expect("somebody listens");
    let name = ServerName::try_from("localhost").expect("it is a name");
    let connector = TlsConnector::from(Arc::new(config));
    let mut stream = connector
        .connect(name, stream)
        .await
        .expect("they come to terms");
    let body = json!({ "path": "/app/mail", "verb": "restart", "by": "eve" }).to_string();
    let length = body.len();
    let request = format!(
        "POST /api/actions HTTP/1.1\r\nTreewarden-Action: 1\r\nAuthorization: Bearer {TOKEN}\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n{head}\r\n{body}"
    );
    stream
        .write_all(request.as_bytes())
        .await
        .expect("it is read");
    let mut answer = String::new();
    stream
        .read_to_string(&mut answer)
        .await
        .expect("it is text");
    answer.split(' ').nth(1).unwrap_or_default().to_owned()
}

#[tokio::test]
async fn actions_work_over_tls_and_plaintext_gets_no_response() {
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    let files = Files::new();
    let server = operate.serve(files.listen().host("ops.example.com").token(TOKEN));
    let page = server.expect("there are ports").page_addr();
    let page = page.expect("there is a page");
    let own = format!("Host: localhost:{}\r\n", page.port());
    assert_eq!(order(&files, page, &own).await, "200");
    assert_eq!(
        order(&files, page, "Host: evil.example\r\n").await,
        "421",
        "another name"
    );
    // A plaintext request gets no HTTP response.
    let mut plain = TcpStream::connect(page).await.expect("somebody listens");
    let request = format!("GET / HTTP/1.1\r\n{own}\r\n");
    plain
        .write_all(request.as_bytes())
        .await
        .expect("it is read");
    let mut answer = Vec::new();
    let _ = plain.read_to_end(&mut answer).await;
    assert!(!answer.starts_with(b"HTTP"), "{answer:?}");
}

#[tokio::test]
async fn replaced_certificate_is_used_once_its_key_matches() {
    let system = System::new("test");
    let _tree = shop(&system).await;
    let served = Files::new();
    let old = Files::new();
    let new = Files::new();
    let copy = |from: &Files, file| {
        std::fs::copy(from.0.path().join(file), served.0.path().join(file)).unwrap()
    };
    copy(&old, "page.pem");
    copy(&old, "page-key.pem");
    let server = Operate::attach(&system)
        .serve(served.listen().token(TOKEN))
        .unwrap();
    let page = server.page_addr().unwrap();
    let host = format!("Host: localhost:{}\r\n", page.port());
    copy(&new, "page.pem");
    assert_eq!(order(&old, page, &host).await, "200");
    copy(&new, "page-key.pem");
    assert_eq!(order(&new, page, &host).await, "200");
}

#[tokio::test]
async fn unusable_certificate_is_named_and_nothing_listens() {
    let operate = Operate::attach(&System::new("test"));
    let anywhere = SocketAddr::from(([127, 0, 0, 1], 0));
    let listen = Listen::from(anywhere).tls("gone.pem", "gone-key.pem");
    let error = operate.serve(listen).expect_err("it is not there");
    let text = error.to_string();
    assert!(
        text.contains("gone.pem") && text.contains("Listen::tls"),
        "{text}"
    );
}
