//! What webhooks and OTLP have in common: TLS, the environment, failure logs and secrets.

use std::{
    env, io,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::Bytes,
    http::{HeaderMap, Uri},
    serve::Listener,
};
use opentelemetry_proto::tonic::{
    collector::metrics::v1::ExportMetricsServiceRequest, common::v1::any_value::Value,
};
use prost::Message;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tracing_subscriber::layer::SubscriberExt;
use treewarden_base::tls::{Identity, server};
use treewarden_operate::{
    Operate, Outcome,
    alerts::Webhook,
    logs::Logs,
    metrics::Push,
    traces::{Otlp, OtlpBuilder, Traces},
};
use treewarden_runtime::System;
use treewarden_test_support::{DEADLINE, temp_dir, until_async, until_some};

use crate::{
    common::{is_child, run_child, write},
    logs::Lines,
    webhook::notices,
};

/// Runs the current test with a private certificate, whose file the variables `trust` name.
fn run_with(trust: &[&str], variables: &[(&str, &str)]) {
    let dir = temp_dir();
    let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let certificate = write(&dir, "cert.pem", &made.cert.pem());
    write(&dir, "key.pem", &made.signing_key.serialize_pem());
    run_child(|test| {
        test.env_clear().env("CERTS", dir.path());
        test.envs(trust.iter().map(|name| (name, &certificate)))
            .envs(variables.iter().copied())
    });
}

struct Tls(TcpListener, TlsAcceptor);

impl Listener for Tls {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, SocketAddr) {
        loop {
            let (stream, addr) = Listener::accept(&mut self.0).await;
            if let Ok(stream) = self.1.accept(stream).await {
                return (stream, addr);
            }
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

/// An HTTPS server that records all requests.
struct Recorder {
    addr: SocketAddr,
    requests: Arc<Mutex<Vec<(Uri, HeaderMap, Bytes)>>>,
}

impl Recorder {
    async fn start() -> Self {
        let dir = PathBuf::from(env::var_os("CERTS").unwrap());
        let certificate = &dir.join("cert.pem");
        let key = &dir.join("key.pem");
        let config = server(Identity { certificate, key }).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let recorder = Self {
            addr: listener.local_addr().unwrap(),
            requests: Arc::default(),
        };
        let requests = recorder.requests.clone();
        let record = move |uri, headers, body| {
            requests.lock().unwrap().push((uri, headers, body));
            async {}
        };
        let listener = Tls(listener, Arc::new(config).into());
        tokio::spawn(axum::serve(listener, Router::new().fallback(record)).into_future());
        recorder
    }

    fn url(&self) -> String {
        format!("https://{}", self.addr)
    }

    async fn request_to(&self, target: &str) -> (HeaderMap, Bytes) {
        until_some(target, async || {
            let requests = self.requests.lock().unwrap();
            let found = requests.iter().find(|(uri, ..)| *uri == *target);
            found.map(|(_, headers, body)| (headers.clone(), body.clone()))
        })
        .await
    }
}

fn push(push: Push) {
    let operate = Operate::attach(&System::new("shop"));
    operate
        .requests("shop")
        .record(Outcome::Ok, Duration::from_millis(20));
    tokio::spawn(async move { operate.push_metrics(push).await });
}

async fn export_span(otlp: &Otlp) {
    let subscriber = tracing_subscriber::registry().with(Traces::new().keep(otlp.keep()));
    tracing::subscriber::with_default(subscriber, || {
        drop(tracing::info_span!("work", otel.kind = "server"))
    });
    let otlp = otlp.clone();
    assert!(
        tokio::task::spawn_blocking(move || otlp.flush(DEADLINE))
            .await
            .unwrap()
    );
}

fn otlp(endpoint: &str) -> OtlpBuilder {
    Otlp::builder("shop").endpoint(endpoint)
}

#[tokio::test]
async fn ca_in_ssl_cert_file_is_trusted_by_all_senders() {
    if !is_child() {
        return run_with(&["SSL_CERT_FILE"], &[]);
    }
    let server = Recorder::start().await;
    // Each URL is as it comes from a file.
    let url = format!("\u{feff}{}/base\r\n", server.url());
    let webhook = Webhook::start("shop", &url).unwrap();
    webhook.send(notices().remove(0));
    push(Push::new("shop").endpoint(&url).header("x-key", "k\n"));
    export_span(&otlp(&url).start().unwrap()).await;
    server.request_to("/base").await;
    server.request_to("/base/v1/traces").await;
    assert_eq!(server.request_to("/base/v1/metrics").await.0["x-key"], "k");
}

#[tokio::test]
async fn otlp_variables_apply_with_the_precedence_of_the_specification() {
    if !is_child() {
        return run_with(
            &["OTEL_EXPORTER_OTLP_CERTIFICATE"],
            &[
                ("OTEL_EXPORTER_OTLP_HEADERS", "general=a%20b=, both = env ,"),
                ("OTEL_EXPORTER_OTLP_METRICS_HEADERS", ""),
                ("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "traces=1"),
                ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"),
                ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "http/json"),
                ("OTEL_RESOURCE_ATTRIBUTES", "team=a%2Cb,service.name=other"),
            ],
        );
    }
    let server = Recorder::start().await;
    push(
        Push::new("shop")
            .endpoint(server.url())
            .header("both", "program"),
    );
    let (headers, body) = server.request_to("/v1/metrics").await;
    assert_eq!(headers["general"], "a b=");
    assert_eq!(
        headers.get_all("both").into_iter().collect::<Vec<_>>(),
        ["program"]
    );
    assert_eq!(headers["content-type"], "application/x-protobuf");
    let sent = ExportMetricsServiceRequest::decode(body)
        .unwrap()
        .resource_metrics
        .remove(0);
    let attributes = sent.resource.unwrap().attributes.into_iter();
    let attributes = attributes.map(|pair| (pair.key, pair.value.unwrap().value.unwrap()));
    let expected = [("service.name", "shop"), ("team", "a,b")];
    let expected = expected.map(|(key, value)| (key.to_owned(), Value::StringValue(value.into())));
    assert_eq!(attributes.collect::<Vec<_>>(), expected);
    let metrics = &sent.scope_metrics[0].metrics;
    assert!(metrics.len() > 10 && metrics.iter().all(|metric| metric.data.is_some()));

    export_span(&otlp(&server.url()).start().unwrap()).await;
    let (headers, body) = server.request_to("/v1/traces").await;
    assert!(headers["traces"] == "1" && !headers.contains_key("general"));
    assert_eq!(headers["content-type"], "application/json");
    assert!(String::from_utf8_lossy(&body).contains("a,b"));
}

#[tokio::test]
async fn invalid_otlp_variable_is_an_error_that_names_it() {
    if !is_child() {
        for (name, value) in [
            ("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"),
            ("OTEL_EXPORTER_OTLP_HEADERS", "Bearer s3cret"),
            ("OTEL_EXPORTER_OTLP_HEADERS", "Bearer s3cret=="),
            ("OTEL_EXPORTER_OTLP_CERTIFICATE", "missing.pem"),
        ] {
            run_with(&[], &[(name, value), ("INVALID", name)]);
        }
        return;
    }
    let operate = Operate::attach(&System::new("shop"));
    let endpoint = format!("http://{}", crate::common::reserved());
    let pushed = operate
        .push_metrics(Push::new("shop").endpoint(&endpoint))
        .await;
    for error in [
        pushed.unwrap_err().to_string(),
        otlp(&endpoint).start().unwrap_err().to_string(),
    ] {
        assert!(error.contains(&env::var("INVALID").unwrap()), "{error}");
        assert!(!error.contains("s3cret"), "{error}");
    }
}

#[tokio::test]
async fn untrusted_server_is_logged_once_with_the_cause_and_no_secret() {
    if !is_child() {
        return run_with(&[], &[("OTEL_EXPORTER_OTLP_HEADERS", "key=s3cret")]);
    }
    let lines = Lines::default();
    let logs = Logs::builder("shop").levels("debug").unwrap();
    let logs = logs.to(lines.clone()).install().unwrap();
    // A library's spans below the log level must cost nothing.
    assert!(tracing::trace_span!(target: "openraft::engine", "step").is_disabled());
    let server = Recorder::start().await;
    let url = format!("https://u:s3cret@{}/s3cret?s3cret", server.addr);
    let metrics = Push::new("shop")
        .endpoint(&url)
        .header("authorization", "s3cret");
    let webhook = Webhook::start("shop", &url).unwrap();
    let operate = Operate::attach(&System::new("shop"));
    let invalid = url.replace("https", "ftp");
    let mut text = format!(
        "{:?}",
        (
            (&metrics, otlp(&url), &webhook),
            Webhook::start("shop", &invalid),
            otlp(&invalid).start(),
            operate
                .push_metrics(Push::new("shop").endpoint(&invalid))
                .await,
            operate
                .push_metrics(metrics.clone().header("x", "s3cret\0"))
                .await,
        )
    );

    push(metrics);
    webhook.send(notices().remove(0));
    let traces = otlp(&url).timeout(Duration::from_secs(5)).start().unwrap();
    export_span(&traces).await;
    export_span(&traces).await;
    let mut log = Vec::new();
    until_async("all senders have failed", async || {
        log.extend(lines.take(&logs).iter().map(ToString::to_string));
        webhook.counts().repeated >= 2 && log.iter().any(|line| line.contains("send metrics"))
    })
    .await;
    for what in ["alerts", "metrics", "spans"] {
        let message = format!("failed to send {what} to {};", server.url());
        let found: Vec<_> = log.iter().filter(|line| line.contains(&message)).collect();
        assert!(
            found.len() == 1 && found[0].contains("UnknownIssuer"),
            "{what}: {log:#?}"
        );
    }

    // Its thread stops retrying, and reports what is lost.
    drop(webhook);
    until_async("the webhook's thread exits", async || {
        log.extend(lines.take(&logs).iter().map(ToString::to_string));
        log.iter()
            .any(|line| line.contains("the webhook was dropped"))
    })
    .await;
    text += &log.concat();
    assert!(!text.contains("s3cret"), "{text}");
    assert!(server.requests.lock().unwrap().is_empty());
}
