//! Pauses the word count's coordinator past its lease, just before it commits the result. Two nodes
//! then act as coordinator, and only one may commit.

use std::fs;

use serde_json::Value;
use treewarden_test_support::built;
use treewarden_test_support::run::{Run, survivors};
use treewarden_test_support::{free_port, skip, temp_dir, until_blocking, write_file};

use treewarden_test_support::process::{Process, installed, quoted};

use treewarden_test_support::http;

fn only_the_higher_token_commits(lease: &str) {
    let scratch = temp_dir();
    let words = (0..40_000).map(|number| format!("w{} ", number % 999));
    let input = write_file(
        scratch.path(),
        "in/text",
        words.collect::<String>().as_bytes(),
    );
    let flags = ["--chaos", "pause", "--lease", lease, "--json", "--input"].map(Into::into);
    let arguments = flags.into_iter().chain([input.into_os_string()]);
    let run = Run::start(&built("examples/cluster"), arguments);
    let mark = run.mark();
    let pid = run.pid();

    let output = run.finish();
    let told = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{told}{errors}");
    let report: Value = serde_json::from_str(told.lines().last().unwrap()).unwrap();
    assert_eq!(report["exact"], true, "{told}");
    // On a machine that is busy with other things there may be more.
    assert!(report["coordinators"].as_u64() >= Some(2), "{told}");
    assert!(report["results_refused"].as_u64() >= Some(1), "{told}");
    assert!(told.contains("is refused: its token is"), "{told}");

    assert_eq!(survivors(&mark), [0; 0], "no process is left");
    let ours = format!("treewarden-wordcount-{pid}-");
    let left = fs::read_dir(std::env::temp_dir()).unwrap().flatten();
    let left = left.filter(|entry| entry.file_name().to_string_lossy().starts_with(&ours));
    assert_eq!(left.count(), 0, "no folder is left");
}

#[test]
fn of_two_coordinators_only_the_one_with_the_higher_token_commits() {
    only_the_higher_token_commits("raft");
}

#[test]
fn only_the_higher_token_commits_without_a_lease() {
    only_the_higher_token_commits("none");
}

/// Returns whether etcd has a leader. Its port opens before that.
fn is_healthy(port: u16) -> bool {
    http::request(("127.0.0.1", port), "GET /health")
        .is_ok_and(|answer| answer.contains(r#""health":"true""#))
}

#[test]
fn only_the_higher_token_commits_with_an_etcd_lease() {
    let Some(etcd) = installed("/usr/bin/etcd") else {
        return skip("etcd");
    };
    let etcd = quoted(&etcd);
    let port = free_port();
    let peers = free_port();
    let server = format!(
        "{etcd} --data-dir $folder/data --listen-client-urls http://127.0.0.1:{port} --advertise-client-urls http://127.0.0.1:{port} \
         --listen-peer-urls http://127.0.0.1:{peers} --initial-advertise-peer-urls http://127.0.0.1:{peers} \
         --initial-cluster default=http://127.0.0.1:{peers}"
    );
    let _server = Process::start("true", &server, "KILL");
    until_blocking("etcd has a leader", || is_healthy(port));
    only_the_higher_token_commits(&format!("etcd=127.0.0.1:{port}"));
}
