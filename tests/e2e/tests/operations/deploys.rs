//! A rotation of all secrets and a rolling restart, under load.

use std::collections::BTreeSet;
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use treewarden_certs as certs;
use treewarden_test_support::{TempDir, free_port, temp_dir, until_blocking};

use super::{Counter, exchange};

pub(super) const NAMES: [&str; 3] = ["a", "b", "c"];

pub(super) struct Cluster {
    command: Vec<String>,
    dir: TempDir,
    http: [u16; 3],
    gossip: [String; 3],
}

impl Cluster {
    fn new() -> Self {
        Self::of(&[env!("CARGO_BIN_EXE_test_node"), "mailer"])
    }

    pub(super) fn of(command: &[&str]) -> Self {
        let cluster = Self {
            command: command.iter().map(ToString::to_string).collect(),
            dir: temp_dir(),
            http: NAMES.map(|_| free_port()),
            gossip: NAMES.map(|_| format!("127.0.0.1:{}", free_port())),
        };
        for generation in ["old", "new"] {
            let plan = certs::Plan {
                dir: cluster.path(generation),
                cluster: Some("test".into()),
                nodes: NAMES.map(Into::into).into(),
                days: 30,
            };
            certs::write(&plan).unwrap();
        }
        fs::write(cluster.path("outside"), "").unwrap();
        (0..3).for_each(|node| cluster.mount(node, &["old"], "old"));
        cluster
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Replaces the secrets of a node by swapping a symbolic link, as Kubernetes does.
    fn mount(&self, node: usize, trusted: &[&str], own: &str) {
        let name = NAMES[node];
        let version = self.path(&format!("{name}-{}-{own}", trusted.concat()));
        fs::create_dir(&version).unwrap();
        let join = |file: &str, generations: &[&str]| {
            let read =
                |generation: &&str| fs::read_to_string(self.path(generation).join(file)).unwrap();
            fs::write(
                version.join(file),
                generations.iter().map(read).collect::<String>(),
            )
            .unwrap();
        };
        join("ca.pem", trusted);
        join("gossip.key", trusted);
        join(&format!("{name}.pem"), &[own]);
        join(&format!("{name}-key.pem"), &[own]);
        std::os::unix::fs::symlink(&version, self.path("link")).unwrap();
        fs::rename(self.path("link"), self.path(&format!("{name}-secrets"))).unwrap();
    }

    pub(super) fn start(&self, node: usize) -> Counter {
        let name = NAMES[node];
        let own = &self.gossip[node];
        let seeds = &self.gossip;
        let settings = format!(
            "cluster = 'test'\nnode = {name:?}\nlisten = {own:?}\nseeds = {seeds:?}\n\
             key_file = '{name}-secrets/gossip.key'\ncerts = '{name}-secrets'\n\
             [consensus]\nvoters = {NAMES:?}\n"
        );
        let file = self.path(&format!("{name}.toml"));
        fs::write(&file, settings).unwrap();
        let variables = vec![
            ("OUTSIDE", self.path("outside").display().to_string()),
            ("TREEWARDEN__NODE_FILE", file.display().to_string()),
            ("TREEWARDEN__NOTICE", "1s".into()),
            // Unoptimized nodes on a busy machine would keep losing sessions of the default length.
            ("TREEWARDEN__SESSION", "12s".into()),
        ];
        Counter::start_program(&self.command, self.http[node], &self.path(name), &variables)
    }

    fn deliveries(&self) -> Vec<usize> {
        let text = fs::read_to_string(self.path("outside")).unwrap();
        let mut numbers: Vec<_> = text.lines().map(|line| line.parse().unwrap()).collect();
        numbers.sort_unstable();
        numbers
    }
}

fn until_logged(node: &Counter, text: &str, times: usize) {
    until_blocking(text, || {
        fs::read_to_string(&node.log).unwrap().matches(text).count() >= times
    });
}

pub(super) fn until_ready(node: &Counter) {
    let port = node.dashboard.rsplit(':').next().unwrap().parse().unwrap();
    let request = format!("GET /readyz HTTP/1.0\r\nhost: {}\r\n\r\n", node.dashboard);
    until_blocking("the node is ready", || {
        exchange(port, &request).is_ok_and(|response| response.starts_with("HTTP/1.0 200"))
    });
}

/// A load balancer that sends ten requests a second to the ready nodes, and never retries.
struct Load {
    unready: Arc<AtomicUsize>,
    running: mpsc::Sender<()>,
    responses: JoinHandle<Vec<std::io::Result<String>>>,
}

impl Load {
    fn start(ports: [u16; 3]) -> Self {
        let (running, stopped) = mpsc::channel();
        let unready = Arc::new(AtomicUsize::new(usize::MAX));
        let skipped = unready.clone();
        let responses = thread::spawn(move || {
            let mut requests = Vec::new();
            while stopped.recv_timeout(Duration::from_millis(100)) == Err(RecvTimeoutError::Timeout)
            {
                let number = requests.len();
                let port = ports[(number + usize::from(number % 3 == skipped.load(SeqCst))) % 3];
                let request = format!("POST /mails/{number} HTTP/1.1\r\nconnection: close\r\n\r\n");
                requests.push(thread::spawn(move || exchange(port, &request)));
            }
            requests
                .into_iter()
                .map(|request| request.join().unwrap())
                .collect()
        });
        Self {
            unready,
            running,
            responses,
        }
    }

    /// Checks that all requests have succeeded, and returns their number.
    fn finish(self) -> usize {
        drop(self.running);
        let responses = self.responses.join().unwrap();
        let failed = responses.iter().filter(|response| {
            !response
                .as_ref()
                .is_ok_and(|text| text.starts_with("HTTP/1.1 200"))
        });
        let failed: Vec<_> = failed.collect();
        assert!(failed.is_empty(), "{failed:#?}");
        responses.len()
    }
}

#[test]
fn rotation_of_all_secrets_fails_no_request() {
    let cluster = Cluster::new();
    let mut nodes = [0, 1, 2].map(|node| cluster.start(node));
    nodes.iter().for_each(until_ready);
    let load = Load::start(cluster.http);

    // This CA has not issued the certificate, and no other node has this key.
    cluster.mount(0, &["new"], "old");
    until_logged(&nodes[0], "failed to reload the certificates", 1);
    until_logged(&nodes[0], "would cut the node off", 1);
    let steps: [&[&str]; 3] = [&["old", "new"], &["new", "old"], &["new"]];
    for (step, trusted) in steps.into_iter().enumerate() {
        for (index, node) in nodes.iter().enumerate() {
            cluster.mount(index, trusted, trusted[0]);
            until_logged(node, "reloaded the certificates", step + 1);
            until_logged(node, "reloaded the gossip keys", step + 1);
        }
    }

    load.finish();

    // This node has only the new secrets, and the others started with the old ones.
    nodes[0].process.kill().unwrap();
    nodes[0].process.wait().unwrap();
    nodes[0] = cluster.start(0);
    until_ready(&nodes[0]);
}

#[test]
#[ignore = "it needs an optimized build; run `.ci/nightly rolling_restart`"]
fn rolling_restart_fails_no_request_and_repeats_no_delivery() {
    let cluster = Cluster::new();
    let mut nodes = [0, 1, 2].map(|node| cluster.start(node));
    nodes.iter().for_each(until_ready);
    let load = Load::start(cluster.http);
    for (index, node) in nodes.iter_mut().enumerate() {
        let mut stream = TcpStream::connect(("127.0.0.1", node.port)).unwrap();
        stream.write_all(b"GET /events HTTP/1.1\r\n\r\n").unwrap();
        stream.read_exact(&mut [0]).unwrap();
        load.unready.store(index, SeqCst);
        Command::new("sh")
            .args(["-c", &format!("kill {}", node.process.id())])
            .status()
            .unwrap();
        until_blocking("the node exits", || {
            node.process.try_wait().unwrap().is_some()
        });
        assert!(node.process.wait().unwrap().success());
        assert!(
            std::io::read_to_string(stream)
                .unwrap()
                .ends_with("0\r\n\r\n")
        );
        println!("{}", fs::read_to_string(&node.log).unwrap());
        *node = cluster.start(index);
        until_ready(node);
    }

    let requests = load.finish();
    until_blocking("all mails are sent", || {
        cluster
            .deliveries()
            .into_iter()
            .collect::<BTreeSet<_>>()
            .len()
            == requests
    });
    assert_eq!(cluster.deliveries(), (0..requests).collect::<Vec<_>>());
}
