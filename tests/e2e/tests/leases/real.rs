//! A real Consul and a real kube-apiserver. `.ci/steps/kubernetes-and-consul` installs both and runs
//! these tests, which take minutes because Consul's shortest TTL is 10 seconds.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::process::Command;
use tokio::time::{Instant, sleep};
use treewarden_base::lease::{Lease, LeaseError};
use treewarden_leases::Access;
use treewarden_leases::conformance::{self, Subject};
use treewarden_leases::consul::{self, Consul};
use treewarden_leases::kubernetes::Kubernetes;

use super::fixture::{Coming, eventually};
use treewarden_test_support::free_port;
use treewarden_test_support::process::{Process, quoted};

fn variable(name: &str) -> String {
    std::env::var(name)
        .unwrap_or_else(|_| panic!("{name} is set by .ci/steps/kubernetes-and-consul"))
}

async fn output(command: &mut Command) -> String {
    let output = command.output().await.expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).expect("it prints text")
}

struct ConsulAgent {
    process: Process,
    http: u16,
    gossip: u16,
}

impl ConsulAgent {
    /// Starts a server, which is stopped as by a crash, or a client of `server`, which leaves.
    async fn start(server: Option<&Self>) -> Self {
        let http = free_port();
        let gossip = free_port();
        let config = json!({
            "node_name": format!("agent-{http}"),
            "bind_addr": "127.0.0.1",
            "client_addr": "127.0.0.1",
            "disable_update_check": true,
            "disable_host_node_id": true,
            "connect": { "enabled": false },
            "performance": { "raft_multiplier": 1 },
            "limits": { "http_max_conns_per_client": 2000 },
            "server": server.is_none(),
            "bootstrap": server.is_none(),
            "retry_join": server.map(|server| format!("127.0.0.1:{}", server.gossip)).into_iter().collect::<Vec<_>>(),
            "ports": {
                "http": http, "serf_lan": gossip, "server": free_port(),
                "dns": -1, "grpc": -1, "serf_wan": -1,
            },
        });
        let program = quoted(Path::new(&variable("TREEWARDEN_CONSUL")));
        let process = Process::start(
            &format!("echo '{config}' >$folder/agent.json"),
            &format!("{program} agent -config-file $folder/agent.json -data-dir $folder/data"),
            if server.is_none() { "KILL" } else { "TERM" },
        );
        let agent = Self {
            process,
            http,
            gossip,
        };
        eventually(&*agent.client(), &format!("started {http}")).await;
        agent
    }

    async fn call(&self, method: &str, path: &str, body: &Value) -> Value {
        let url = format!("http://127.0.0.1:{}/v1/{path}", self.http);
        let mut curl = Command::new("curl");
        curl.args(["--noproxy", "*", "-fsS", "-X", method, &url]);
        let reply = output(curl.args(["-d", &body.to_string()])).await;
        serde_json::from_str(&reply).expect("the reply is JSON")
    }
}

impl Subject for ConsulAgent {
    fn client(&self) -> Arc<dyn Lease> {
        let access = Access::at(format!("http://127.0.0.1:{}", self.http));
        Arc::new(Consul::new(access).expect("a good address"))
    }

    fn ttl(&self) -> Duration {
        Duration::from_secs(10)
    }

    fn ttl_max(&self) -> Duration {
        consul::TTL_MAX
    }

    fn slack(&self) -> Duration {
        // Consul doubles the TTL and adds the lock delay. The rest is for a loaded machine.
        2 * self.ttl() + Duration::from_secs(5)
    }

    fn set_running(&self, is_running: bool) -> Coming<'_, bool> {
        self.process.set_running(is_running);
        Box::pin(async { true })
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        let key = format!("treewarden/leases/{name}");
        Box::pin(async move {
            let delete = json!([{ "KV": { "Verb": "delete", "Key": key } }]);
            self.call("PUT", "txn", &delete).await["Errors"].is_null()
        })
    }
}

#[tokio::test]
#[ignore = "it needs Consul: run .ci/steps/kubernetes-and-consul"]
async fn consul_conforms() {
    conformance::run(&ConsulAgent::start(None).await).await;
}

#[tokio::test]
#[ignore = "it needs Consul: run .ci/steps/kubernetes-and-consul"]
async fn longest_consul_lease_outlasts_the_departure_of_its_agent() {
    let server = ConsulAgent::start(None).await;
    let agent = ConsulAgent::start(Some(&server)).await;
    let holder = agent.client();
    let rival = server.client();
    let ttl = consul::TTL_MAX;
    let asked = Instant::now();
    let first = holder.acquire("a", "holder", ttl).await.expect("a lease");
    let kept = holder.acquire("a", "holder", ttl).await;
    assert_eq!(kept, Ok(first));

    // Consul ends the sessions of an agent that leaves, whatever their TTL is.
    agent.process.set_running(false);
    let path = format!("session/node/agent-{}", agent.http);
    while server.call("GET", &path, &Value::Null).await != json!([]) {
        assert!(asked.elapsed() < ttl, "the session did not end early");
        sleep(Duration::from_millis(200)).await;
    }
    let second = loop {
        match rival.acquire("a", "rival", ttl).await {
            Ok(token) => break token,
            Err(error) => assert_eq!(error, LeaseError::Held),
        }
        assert!(asked.elapsed() < 5 * ttl, "the lease is never free");
        sleep(Duration::from_millis(200)).await;
    };
    assert!(asked.elapsed() >= ttl, "two holders: {:?}", asked.elapsed());
    assert!(second > first);
}

/// The server of the script, accessed with the rights of the role in the book.
struct ApiServer;

impl Subject for ApiServer {
    fn client(&self) -> Arc<dyn Lease> {
        let access = Access::at(variable("TREEWARDEN_KUBERNETES"))
            .authorities(variable("TREEWARDEN_KUBERNETES_CA"))
            .token_file(variable("TREEWARDEN_KUBERNETES_TOKEN"));
        Arc::new(Kubernetes::new(access, "shop").expect("a good address"))
    }

    fn ttl(&self) -> Duration {
        Duration::from_secs(3)
    }

    fn delete<'s>(&'s self, name: &'s str) -> Coming<'s, bool> {
        let kubectl = async |arguments: &[&str]| {
            let server = format!("--server={}", variable("TREEWARDEN_KUBERNETES"));
            output(Command::new("kubectl").arg(server).args(arguments)).await
        };
        Box::pin(async move {
            let all = kubectl(&["get", "leases", "-o", "json"]).await;
            let all: Value = serde_json::from_str(&all).expect("it prints JSON");
            let mut items = all["items"].as_array().expect("a list").iter();
            let lease =
                items.find(|item| item["metadata"]["annotations"]["treewarden/lease"] == name);
            let object = lease.and_then(|lease| lease["metadata"]["name"].as_str());
            kubectl(&["delete", "lease", object.expect("the lease exists")]).await;
            true
        })
    }
}

#[tokio::test]
#[ignore = "it needs kube-apiserver: run .ci/steps/kubernetes-and-consul"]
async fn kubernetes_conforms() {
    conformance::run(&ApiServer).await;
}
