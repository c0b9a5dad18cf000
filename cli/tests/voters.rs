//! Tests of `treewarden voters`, against running voters.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use treewarden_cluster::Node;
use treewarden_consensus::{Consensus, ConsensusConfig};
use treewarden_runtime::System;
use treewarden_supervisor::{Supervisor, Tree};
use treewarden_test_node as test_node;
use treewarden_test_support::{temp_dir, until_some};

use crate::common;

struct Said {
    code: i32,
    out: String,
    error: String,
}

fn voters(args: &[&str]) -> Said {
    let command = common::command().arg("voters").args(args).output().unwrap();
    Said {
        code: command.status.code().unwrap(),
        out: String::from_utf8(command.stdout).unwrap(),
        error: String::from_utf8(command.stderr).unwrap(),
    }
}

async fn said(args: Vec<String>) -> Said {
    let asked = tokio::task::spawn_blocking(move || {
        voters(&args.iter().map(String::as_str).collect::<Vec<_>>())
    });
    asked.await.unwrap()
}

/// A node that is configured with a list of voters.
struct Part {
    node: Arc<Node>,
    consensus: Consensus,
    tree: Tree,
}

impl Part {
    async fn start(name: &str, voters: &[&str], dir: &Path, seeds: &[&Self]) -> Self {
        let system = System::new(name);
        let config = test_node::config(name).seeds(seeds.iter().map(|seed| seed.node.local_addr()));
        let node = Arc::new(Node::start(&system, config).await.unwrap());
        let config = ConsensusConfig::new(voters.to_vec(), dir);
        let consensus = Consensus::new(node.clone(), config).unwrap();
        let tree = Supervisor::one_for_one("app").child(consensus.child());
        let tree = tree.start(&system).await.unwrap();
        Self {
            node,
            consensus,
            tree,
        }
    }

    async fn stop(self) {
        self.tree.shutdown().await;
        self.node.shutdown().await;
    }
}

/// Repeats a command until it has this exit code and prints `wanted`. Returns its output.
async fn until(args: &[String], code: i32, wanted: &str) -> String {
    until_some(&format!("{args:?} prints {wanted:?}"), async || {
        let said = said(args.to_vec()).await;
        if said.code == code && said.out.contains(wanted) {
            return Some(said.out);
        }
        eprintln!("{}{}", said.out, said.error);
        // Each attempt starts a process.
        tokio::time::sleep(Duration::from_millis(100)).await;
        None
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_shows_a_voter_and_recover_works_once_it_is_stopped() {
    let scratch = temp_dir();
    let dir = scratch.path().join("consensus");
    let file = scratch.path().join("node.toml");
    let settings = "cluster = \"test\"\nnode = \"a\"\n[consensus]\nvoters = [\"a\"]\n";
    std::fs::write(&file, settings).unwrap();
    let with_file = |words: &[&str]| {
        let file = file.display().to_string();
        let words = words.iter().map(|word| (*word).to_owned());
        words
            .chain(["--config".to_owned(), file])
            .collect::<Vec<_>>()
    };
    let part = Part::start("a", &["a"], &dir, &[]).await;
    let consensus = &part.consensus;
    let ttl = Duration::from_secs(600);
    let token = consensus.leases().acquire("job", "me", ttl).await.unwrap();
    consensus.put("k", "v").await.unwrap();

    let status = said(with_file(&["status"])).await;
    assert_eq!(status.code, 0, "{}{}", status.out, status.error);
    assert!(status.out.contains("a leads"), "{}", status.out);
    assert!(status.out.contains("1 lease, 1 entry"), "{}", status.out);
    let status = said(with_file(&["status", "--json"])).await;
    let json: Value = serde_json::from_str(&status.out).unwrap();
    assert_eq!(
        (&json["leader"], &json["is_well"]),
        (&"a".into(), &true.into())
    );
    let refused = said(with_file(&["add", "b"])).await;
    assert_eq!(refused.code, 1, "{}", refused.error);
    assert!(
        refused.error.contains("b can't be reached"),
        "{}",
        refused.error
    );

    let recover = ["recover", "--i-lost-the-majority"];
    let refused = said(with_file(&recover)).await;
    assert_eq!(refused.code, 2);
    assert!(
        refused.error.contains("its voter runs"),
        "{}",
        refused.error
    );
    part.stop().await;
    assert_eq!(said(with_file(&["status"])).await.code, 2, "nobody runs");
    assert_eq!(
        said(with_file(&["recover"])).await.code,
        2,
        "it was not confirmed"
    );
    let recovered = said(with_file(&recover)).await;
    assert_eq!(recovered.code, 0, "{}", recovered.error);
    assert!(
        recovered.out.contains("a is the only voter now"),
        "{}",
        recovered.out
    );

    let part = Part::start("a", &["a"], &dir, &[]).await;
    let leases = part.consensus.leases();
    assert_eq!(leases.acquire("job", "me", ttl).await, Ok(token));
    assert!(leases.acquire("other", "me", ttl).await.unwrap().0 >= token.0 + (1 << 32));
    assert!(part.consensus.get("k").await.unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_adds_replaces_and_removes_voters() {
    let scratch = temp_dir();
    let dir = |name: &str| scratch.path().join(name);
    let at = |place: &str, words: &[&str]| {
        let dir = dir(place).display().to_string();
        let words = words.iter().copied().chain(["--dir", &dir]);
        words.map(str::to_owned).collect::<Vec<_>>()
    };
    let a = Part::start("a", &["a"], &dir("a"), &[]).await;
    a.consensus.put("k", "v").await.unwrap();
    let all = ["a", "b", "c"];
    let b = Part::start("b", &all, &dir("b"), &[&a]).await;
    let c = Part::start("c", &all, &dir("c"), &[&a]).await;
    // Retry until the voter has discovered node b.
    until(&at("a", &["add", "b"]), 0, "  b  follows").await;
    let two = said(at("a", &["status"])).await;
    assert_eq!(two.code, 1, "an even number is worth a look: {}", two.out);
    until(&at("a", &["add", "c"]), 0, "  c  follows").await;
    let again = said(at("a", &["add", "c"])).await;
    assert_eq!(again.code, 1);
    assert!(again.error.contains("c votes already"), "{}", again.error);

    // Any voter accepts the command, even when the replaced voter c is down.
    c.stop().await;
    let d = Part::start("d", &["a", "b", "d"], &dir("d"), &[&a]).await;
    let voters = until(&at("b", &["replace", "c", "d"]), 0, "  d  follows").await;
    assert!(!voters.contains("  c  "), "{voters}");
    let entry = d.consensus.get("k").await.unwrap();
    assert_eq!(entry.unwrap().value, b"v");

    let gone = said(at("b", &["remove", "d"])).await;
    assert_eq!(gone.code, 0, "{}{}", gone.out, gone.error);
    assert!(!gone.out.contains("  d  "), "{}", gone.out);
    let nobody = said(at("b", &["remove", "d"])).await;
    assert_eq!(nobody.code, 1);
    assert!(nobody.error.contains("d doesn't vote"), "{}", nobody.error);
    for part in [a, b, d] {
        part.stop().await;
    }
}

#[test]
fn invalid_voters_arguments_exit_with_code_two() {
    let scratch = temp_dir();
    let file = scratch.path().join("node.toml");
    std::fs::write(&file, "cluster = \"test\"\nnode = \"a\"\n").unwrap();
    let dir = scratch.path().display().to_string();
    let file = file.display().to_string();
    for (args, complaint) in [
        (&[][..], "missing subcommand"),
        (&["status"], "no voter is selected"),
        (&["state", "--dir", &dir], "'status'"),
        (&["add", "--dir", &dir], "<NODE>"),
        (
            &["status", "now", "--dir", &dir],
            "unexpected argument 'now'",
        ),
        (&["status", "--dir", &dir, "--config", &file], "one of them"),
        (&["status", "--config", &file], "no section [consensus]"),
        (
            &["status", "--config", "/nowhere/node.toml"],
            "/nowhere/node.toml",
        ),
        (&["status", "--dir", &dir], "no voter runs"),
        (
            &["recover", "--i-lost-the-majority", "--dir", &dir],
            "no voter that has ever voted",
        ),
        (&["status", "--loud"], "--loud"),
    ] {
        let refused = voters(args);
        assert_eq!(refused.code, 2, "{args:?}: {}", refused.error);
        assert!(
            refused.error.contains(complaint),
            "{args:?}: {}",
            refused.error
        );
    }
    assert_eq!(voters(&["--help"]).code, 0);
}
