//! `treewarden nodes`.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use treewarden_test_support::{TempDir, free_port, soak, temp_dir, until_blocking};

use super::{Counter, treewarden};

struct Cluster {
    dir: TempDir,
    addresses: Vec<String>,
}

impl Cluster {
    fn new() -> Self {
        let dir = temp_dir();
        let addresses = Vec::new();
        let key = dir.path().join("gossip.key");
        fs::write(&key, "0123456789abcdef".repeat(4)).unwrap();
        fs::set_permissions(key, PermissionsExt::from_mode(0o600)).unwrap();
        Self { dir, addresses }
    }

    /// Starts a node with an empty data directory. Each letter of `voters` is a name.
    fn start(&mut self, name: &str, voters: &str) -> Counter {
        let seeds = &self.addresses;
        let own = format!("127.0.0.1:{}", free_port());
        let data_dir = self.dir.path().join(format!("{name}{}", seeds.len()));
        let file = data_dir.with_extension("toml");
        let voters: Vec<_> = voters.chars().collect();
        let settings = format!(
            "cluster = 'test'\nnode = {name:?}\nlisten = {own:?}\nseeds = {seeds:?}\n\
             key_file = 'gossip.key'\nplaintext_links_on_loopback = true\n\
             [consensus]\nvoters = {voters:?}\n"
        );
        fs::write(&file, settings).unwrap();
        self.addresses.push(own);
        let variables = vec![
            ("TREEWARDEN__NODE_FILE", file.display().to_string()),
            // Unoptimized nodes on a busy machine would keep losing sessions of the default length.
            ("TREEWARDEN__SESSION", "12s".into()),
        ];
        Counter::start(&data_dir, &variables)
    }
}

/// Runs `treewarden nodes` until it has the expected result. Before that, it may only refuse to
/// start, for example because the cluster has not yet noticed a change.
#[track_caller]
fn expect(at: &Counter, arguments: &str, code: i32, part: &str) {
    let arguments = format!("nodes {arguments} --yes --at {}", at.dashboard);
    until_blocking(part, || {
        let (found, text) = treewarden(&arguments, &Vec::new());
        let is_expected = found == Some(code) && text.contains(part);
        assert!(
            is_expected || text.contains("nothing was changed"),
            "{text}"
        );
        is_expected
    });
}

#[test]
fn cluster_tolerates_another_failure_after_each_replacement() {
    let mut cluster = Cluster::new();
    let [a, b, c] = ["a", "b", "c"].map(|name| cluster.start(name, "abc"));
    a.count_to(1);
    expect(&a, "remove x", 1, "check the name");
    expect(&a, "remove c", 1, "c is running");
    expect(&c, "remove c", 1, "needs 3 voters");

    // Under a new name, the replicas of a dead node are rebuilt only after a minute.
    let c = soak(Some(c), None);
    expect(&a, "replace c d", 1, "d is not a running member");
    let d = cluster.start("d", "abd");
    expect(
        c.as_ref().unwrap_or(&a),
        "replace c d",
        0,
        r#"voters = ["a", "b", "d"]"#,
    );
    drop(c);

    // Each majority now needs the voter and the replicas of d.
    drop(b);
    d.count_to(2);
    let b = cluster.start("b", "abd");
    expect(&d, "replace b", 0, "previous disk of b");

    drop(a);
    b.count_to(3);
}

#[test]
fn cluster_tolerates_a_failure_after_it_has_shrunk() {
    let mut cluster = Cluster::new();
    let (names, voters) = soak(("abcd", "bcd"), ("abcde", "abcde"));
    let start = |name: char| (name, cluster.start(&name.to_string(), voters));
    let mut nodes: Vec<_> = names.chars().map(start).collect();
    nodes[0].1.count_to(1);

    while nodes.len() > 3 {
        let (name, node) = nodes.remove(0);
        expect(
            &node,
            &format!("remove {name}"),
            0,
            "has no voter, replica or range",
        );
    }
    nodes.remove(0);
    nodes[0].1.count_to(2);
}
