//! Tests of the resolution of seed names and files, with a fake resolver.

use std::{
    collections::HashMap,
    io,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_test_support::{TempDir, temp_dir};

use super::{
    Seed,
    lookup::{Found, Lookup, ResolveFuture, Resolver},
};

/// A resolver for the names that the test has set. It never responds for `mute:7946`.
#[derive(Debug, Default)]
struct Names(Mutex<HashMap<&'static str, Vec<SocketAddr>>>);

impl Names {
    fn say(&self, name: &'static str, addrs: impl IntoIterator<Item = u16>) {
        let addrs = addrs.into_iter().map(addr).collect();
        self.0.lock().unwrap().insert(name, addrs);
    }

    fn forget(&self, name: &str) {
        self.0.lock().unwrap().remove(name);
    }
}

impl Resolver for Names {
    fn resolve<'r>(&'r self, host_and_port: &'r str) -> ResolveFuture<'r> {
        Box::pin(async move {
            if host_and_port == "mute:7946" {
                std::future::pending::<()>().await;
            }
            let known = self.0.lock().unwrap().get(host_and_port).cloned();
            known.ok_or_else(|| io::ErrorKind::NotFound.into())
        })
    }
}

fn addr(last: u16) -> SocketAddr {
    let [high, low] = last.to_be_bytes();
    ([10, 0, high, low], 7946).into()
}

fn found(addrs: impl IntoIterator<Item = u16>, failed: u64) -> (Vec<SocketAddr>, u64) {
    (addrs.into_iter().map(addr).collect(), failed)
}

/// Returns the addresses and the number of failures.
async fn look(lookup: &mut Lookup) -> (Vec<SocketAddr>, u64) {
    let Found { addrs, failed, .. } = lookup.look().await;
    (addrs, failed)
}

fn lookup<const N: usize>(seeds: [&str; N]) -> (Arc<Names>, Lookup) {
    let names = Arc::new(Names::default());
    names.say("headless:7946", [1, 2, 3]);
    let seeds = seeds.map(|text| text.parse().unwrap()).into();
    (names.clone(), Lookup::new(seeds, names))
}

/// The path of a seed file in a temporary directory.
struct Scratch(
    PathBuf,
    #[expect(dead_code, reason = "it is removed on drop")] TempDir,
);

impl Scratch {
    fn new(name: &str) -> Self {
        let directory = temp_dir();
        Self(directory.path().join(name), directory)
    }

    fn lookup(&self) -> (Arc<Names>, Lookup) {
        let (names, _) = lookup([]);
        (
            names.clone(),
            Lookup::new(vec![Seed::File(self.0.clone())], names),
        )
    }
}

#[tokio::test]
async fn name_that_has_listed_several_nodes_stays_a_changing_one() {
    let (names, mut lookup) = lookup(["headless:7946", "one:7946", "nowhere:7946"]);
    names.say("one:7946", [9]);
    let first = lookup.look().await;
    assert_eq!(first.changing, [1, 2, 3].map(addr));
    assert_eq!(first.unresolved, 1);

    names.say("headless:7946", [3]);
    assert_eq!(lookup.look().await.changing, [addr(3)]);
}

#[tokio::test]
async fn failed_name_does_not_affect_the_other_seeds() {
    let (_, mut lookup) = lookup([
        "nowhere:1",
        "headless:7946",
        "10.0.0.3:7946",
        "10.0.0.4:7946",
    ]);
    assert_eq!(look(&mut lookup).await, found([1, 2, 3, 4], 1), "each once");
}

#[tokio::test(start_paused = true)]
async fn hanging_name_times_out_and_other_seeds_resolve() {
    let (_, mut lookup) = lookup(["mute:7946", "headless:7946"]);
    let looked = tokio::time::timeout(Duration::from_secs(60), look(&mut lookup)).await;
    assert_eq!(looked, Ok(found([1, 2, 3], 1)));
}

#[tokio::test]
async fn addresses_are_replaced_on_success_and_kept_on_failure() {
    let (names, mut lookup) = lookup(["headless:7946", "10.0.0.9:7946"]);
    assert_eq!(look(&mut lookup).await, found([1, 2, 3, 9], 0));
    names.say("headless:7946", [3, 4]);
    assert_eq!(look(&mut lookup).await, found([3, 4, 9], 0));
    names.forget("headless:7946");
    for _ in 0..2 {
        assert_eq!(look(&mut lookup).await, found([3, 4, 9], 1));
    }
    names.say("headless:7946", []);
    assert_eq!(look(&mut lookup).await, found([9], 0));
}

#[tokio::test]
async fn addresses_beyond_the_limit_are_counted() {
    let (names, mut lookup) = lookup(["headless:7946"]);
    names.say("headless:7946", 0..1030);
    assert_eq!(look(&mut lookup).await, found(0..1024, 6));
}

#[tokio::test]
async fn seed_file_is_resolved_and_invalid_entries_are_counted() {
    let file = Scratch::new("list");
    let (_, mut lookup) = file.lookup();
    assert_eq!(
        look(&mut lookup).await,
        found([], 1),
        "it need not exist yet"
    );
    let text = "# the first rack\n10.0.0.9:7946, headless:7946\nnonsense file:other\n";
    std::fs::write(&file.0, text).unwrap();
    assert_eq!(look(&mut lookup).await, found([9, 1, 2, 3], 2));
    std::fs::write(&file.0, "10.0.0.8:7946").unwrap();
    assert_eq!(look(&mut lookup).await, found([8], 0));
    std::fs::write(&file.0, "x".repeat(256 * 1024 + 1)).unwrap();
    assert_eq!(
        look(&mut lookup).await,
        found([8], 1),
        "it is too long, and what was read last holds on"
    );
}

#[tokio::test]
async fn seed_file_accepts_common_encodings_and_line_endings() {
    let file = Scratch::new("saved");
    let (_, mut lookup) = file.lookup();
    let text = "# rack 1\n10.0.0.1:7946\n10.0.0.2:7946\n";
    let utf16 = format!("\u{feff}{text}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    let latin = [b"# Z\xfcrich\n", text.as_bytes()].concat();
    for bytes in [
        text.into(),
        text.replace('\n', "\r\n").into(),
        text.replace('\n', "\r").into(),
        text.trim_end().into(),
        text.replace("1:7946\n", "1:7946,\u{a0}").into(),
        format!("\u{feff}{text}\u{feff}{text}").into(),
        utf16,
        latin,
    ] {
        std::fs::write(&file.0, &bytes).unwrap();
        let text = String::from_utf8_lossy(&bytes);
        assert_eq!(look(&mut lookup).await, found([1, 2], 0), "{text:?}");
    }
}

/// A pipe without a writer simulates a file system that hangs.
#[cfg(target_os = "linux")]
#[tokio::test(start_paused = true)]
async fn hanging_file_blocks_no_other_seed_and_uses_one_thread() {
    let file = Scratch::new("pipe");
    let made = std::process::Command::new("mkfifo").arg(&file.0).status();
    assert!(made.expect("failed to start mkfifo").success());
    let (names, _) = lookup([]);
    let seeds = vec![
        Seed::File(file.0.clone()),
        Seed::Host("headless:7946".to_owned()),
    ];
    let mut lookup = Lookup::new(seeds, names);
    for _ in 0..3 {
        assert_eq!(look(&mut lookup).await, found([1, 2, 3], 1));
        assert_eq!(lookup.reads_running(), 1);
    }
    // Lets the thread end.
    std::fs::write(&file.0, "").unwrap();
}
