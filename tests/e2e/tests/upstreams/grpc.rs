//! A server of gRPC's reference implementation, in `grpc_server.py`.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tonic::transport::Channel;
use tonic::{Code, Request, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use tower::Layer;
use treewarden::classify;
use treewarden::layers::{DependencyLayer, Rejection};
use treewarden::resilience::breaker::State;
use treewarden::resilience::retry::Idempotency;
use treewarden_test_support::{DEADLINE, skip};

use super::dependency;

/// Debian's interpreter, which finds the package `python3-grpcio`.
const PYTHON: &str = "/usr/bin/python3";
const PUSHBACK: &str = "grpc-retry-pushback-ms";

struct Server {
    process: Child,
    channel: Channel,
}

impl Server {
    async fn start() -> Option<Self> {
        let import = Command::new(PYTHON).args(["-c", "import grpc"]).output();
        if !import.is_ok_and(|output| output.status.success()) {
            skip("python3-grpcio");
            return None;
        }

        let mut command = Command::new(PYTHON);
        command.args(["-c", include_str!("grpc_server.py")]);
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let port = output.lines().next().unwrap().unwrap();

        let channel = Channel::from_shared(format!("http://127.0.0.1:{port}")).unwrap();
        let channel = channel.connect().await.unwrap();
        Some(Self { process, channel })
    }

    async fn check(&self, command: &str) -> Result<i32, Status> {
        let mut client = HealthClient::new(self.channel.clone());
        Ok(client.check(request(command)).await?.into_inner().status)
    }

    /// Calls the server with retries. Returns the number of its effects, whether the error admits
    /// a possible effect, and the delay that a gateway sends to its client.
    async fn call(&self, idempotency: Idempotency, command: &str) -> (i32, bool, Option<String>) {
        let dependency = dependency(DEADLINE);
        let call = dependency.run(idempotency, classify::grpc, |_| self.check(command));
        let failure = call.await.unwrap_err();

        let maybe_handled = failure.maybe_handled;
        let forwarded = Status::from(Rejection::from(failure));
        let delay = forwarded.metadata().get(PUSHBACK);
        let delay = delay.map(|delay| delay.to_str().unwrap().to_owned());
        (self.check("effects").await.unwrap(), maybe_handled, delay)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn request(command: &str) -> Request<HealthCheckRequest> {
    Request::new(HealthCheckRequest {
        service: command.to_owned(),
    })
}

#[tokio::test]
async fn status_without_a_declared_refusal_is_never_called_safe() {
    let Some(server) = Server::start().await else {
        return;
    };

    for code in [
        Code::Cancelled,
        Code::Unknown,
        Code::DeadlineExceeded,
        Code::ResourceExhausted,
        Code::OutOfRange,
        Code::Internal,
        Code::Unavailable,
        Code::DataLoss,
    ] {
        let code = code as i32;
        let plain = format!("handle {code} none");
        let outcome = server.call(Idempotency::No, &plain).await;
        assert_eq!(outcome, (1, true, None), "{plain}");

        // A negative or invalid delay stops even an idempotent call, and the gateway's client too.
        for delay in ["-1", "never"] {
            let forbidding = format!("handle {code} {delay}");
            let outcome = server.call(Idempotency::Natural, &forbidding).await;
            assert_eq!(outcome, (1, true, Some("-1".into())), "{forbidding}");
        }
    }

    for code in [Code::Unavailable, Code::ResourceExhausted] {
        let refusal = format!("refuse {} 20", code as i32);
        let outcome = server.call(Idempotency::No, &refusal).await;
        assert_eq!(outcome, (0, false, Some("20".into())), "{refusal}");
    }
}

#[tokio::test]
async fn server_stream_outlasts_the_timeout_of_its_attempt() {
    let Some(server) = Server::start().await else {
        return;
    };
    let layer = DependencyLayer::grpc(dependency(Duration::from_secs(3)));
    let mut client = HealthClient::new(layer.layer(server.channel.clone()));

    let mut events = client.watch(request("")).await.unwrap().into_inner();
    let mut count = 0;
    while events.message().await.unwrap().is_some() {
        count += 1;
    }
    assert_eq!(count, 10);
}

#[tokio::test]
async fn callers_own_timeout_is_a_timeout_that_spares_the_breaker() {
    let Some(server) = Server::start().await else {
        return;
    };
    let dependency = dependency(DEADLINE);
    let layer = DependencyLayer::grpc(dependency.clone());
    let mut client = HealthClient::new(layer.layer(server.channel.clone()));

    for _ in 0..40 {
        let mut hurried = request("slow");
        hurried.set_timeout(Duration::from_millis(20));
        let code = client.check(hurried).await.unwrap_err().code();
        assert!(
            matches!(code, Code::DeadlineExceeded | Code::Cancelled),
            "{code}"
        );
    }
    assert_eq!(dependency.breaker().state(), State::Closed);
    client.check(request("slow")).await.unwrap();
}
