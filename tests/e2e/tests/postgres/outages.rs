//! Restarts, broken connections, killed processes.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use treewarden_persistence::storage::Postgres;
use treewarden_persistence::{AppendError, Expected, Store, StoreOptions};
use treewarden_test_support::{this_test, until_blocking};

use super::proxy::{Cut, Proxy};
use super::server::Server;
use super::{append, open, payloads};

const WRITERS: usize = 8;

/// Appends the numbers 1, 2, 3 and so on to a journal, and passes each to `answered` once it is
/// acknowledged.
fn count(store: &Store, name: usize, is_over: impl Fn() -> bool, answered: impl Fn(u64)) {
    let journal = store.journal(name.to_string());
    let mut last = journal.last_sequence();
    while !is_over() {
        let payload = (last + 1).to_le_bytes().repeat(1 + (last % 60) as usize);
        last = append(&journal, Expected::At(last), &payload)
            .expect("an append")
            .sequence;
        answered(last);
    }
}

/// Asserts that a journal has each of these numbers once, and returns the last.
fn counted(store: &Store, name: usize) -> u64 {
    let found = payloads(&store.journal(name.to_string()));
    for (payload, number) in found.iter().zip(1u64..) {
        assert!(payload.chunks(8).all(|bytes| bytes == number.to_le_bytes()));
    }
    found.len() as u64
}

#[test]
fn appends_wait_during_a_server_restart_and_then_resume() {
    let Some(server) = Server::start() else {
        return;
    };
    let store = open(super::in_schema(&server, "restarted"));
    let is_over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let store = &store;
            let is_over = &is_over;
            scope.spawn(move || count(store, writer, || is_over.load(Ordering::Relaxed), |_| {}));
        }
        let wait_for_progress = || {
            let last = || store.journal("0").last_sequence();
            let before = last();
            until_blocking("more appends", || last() > before + 5);
        };
        for _ in 0..2 {
            wait_for_progress();
            server.crash();
            server.resume();
        }
        wait_for_progress();
        is_over.store(true, Ordering::Relaxed);
    });
    let answered: Vec<u64> = (0..WRITERS)
        .map(|writer| store.journal(writer.to_string()).last_sequence())
        .collect();
    assert!(answered.iter().all(|&last| last > 0));
    let verify_and_close = |store: Store| {
        for (writer, &last) in answered.iter().enumerate() {
            assert_eq!(counted(&store, writer), last);
        }
        store.close_blocking().expect("it closes");
    };
    // First over the pool whose connections broke, and then over new ones.
    verify_and_close(store);
    verify_and_close(open(super::in_schema(&server, "restarted")));
}

#[test]
fn an_append_whose_connection_breaks_is_written_once() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let store = open(
        Postgres::at(server.trusted_url_at(proxy.port))
            .schema("broken")
            .file_length(64 << 10),
    );
    for number in 0..24 {
        proxy.cut(if number % 3 == 0 {
            Cut::Before
        } else {
            Cut::After
        });
        let last = store.journal("0").last_sequence();
        append(
            &store.journal("0"),
            Expected::At(last),
            &(last + 1).to_le_bytes(),
        )
        .expect("an append");
    }
    assert!(proxy.broken.load(Ordering::Relaxed) >= 24);
    assert_eq!(counted(&store, 0), 24);
    store.close_blocking().expect("it closes");
    assert_eq!(counted(&open(super::in_schema(server, "broken")), 0), 24);
}

#[test]
fn long_outage_fails_the_store_with_an_unknown_outcome() {
    let Some(server) = Server::start() else {
        return;
    };
    let storage = super::in_schema(&server, "away").retry_timeout(Duration::from_millis(300));
    // Delay the seal, so that only this test's appends are written.
    let options = StoreOptions::new().seal_after(Duration::from_secs(60));
    let store = options.open_blocking(storage).expect("it opens");
    let journal = store.journal("0");
    append(&journal, Expected::At(0), &1u64.to_le_bytes()).expect("an append");
    server.crash();
    let unknown = append(&journal, Expected::At(1), &2u64.to_le_bytes());
    assert!(
        matches!(unknown, Err(AppendError::Unknown(_))),
        "{unknown:?}"
    );
    let failed = append(&journal, Expected::At(1), &2u64.to_le_bytes());
    assert!(matches!(failed, Err(AppendError::Failed(_))), "{failed:?}");
    server.resume();
    let store = open(super::in_schema(&server, "away"));
    assert!((1..=2).contains(&counted(&store, 0)));
    store.close_blocking().expect("it closes");
}

#[test]
fn loss_of_acknowledged_data_is_detected_at_the_next_append() {
    let Some(server) = Server::shared() else {
        return;
    };
    let append = |store: &Store, last: u64| {
        let payload = (last + 1).to_le_bytes();
        append(&store.journal("0"), Expected::At(last), &payload)
    };
    let forget = [
        // A standby that was behind by an append, and one that was behind by a claim.
        "DELETE FROM forgetful.chunk WHERE (file, at) = (
             SELECT id, at FROM forgetful.file JOIN forgetful.chunk ON file = id
             ORDER BY name DESC, at DESC LIMIT 1)",
        "UPDATE forgetful.log SET epoch = epoch - 1, stamp = 7",
    ];
    for (last, forget) in forget.into_iter().enumerate() {
        // Delay the seal, so that only this test's appends are written.
        let options = StoreOptions::new().seal_after(Duration::from_secs(600));
        let store = options
            .open_blocking(super::in_schema(server, "forgetful"))
            .expect("it opens");
        append(&store, last as u64).expect("an append");
        // The last bytes, which may be lost, are those of another journal.
        super::append(&store.journal("other"), Expected::Any, b"last").expect("an append");
        server.sql(forget);
        let error = append(&store, last as u64 + 1).expect_err("it was noticed");
        assert!(matches!(error, AppendError::Unknown(_)), "{error}");
        assert!(error.to_string().contains("has lost"), "{error}");
    }
    assert_eq!(counted(&open(super::in_schema(server, "forgetful")), 0), 2);
}

/// Appends until the process is killed, and prints each acknowledged append.
fn write_until_killed(url: &str) {
    let store = open(Postgres::at(url).schema("killed").file_length(256 << 10));
    std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let store = &store;
            let answered = move |last| {
                let line = format!("\n{writer} {last} answered\n");
                std::io::stdout()
                    .write_all(line.as_bytes())
                    .expect("the parent reads");
            };
            scope.spawn(move || count(store, writer, || false, answered));
        }
    });
}

#[test]
fn acknowledged_appends_survive_a_killed_process() {
    if let Ok(url) = std::env::var("TREEWARDEN_KILLED_STORE") {
        return write_until_killed(&url);
    }
    let Some(server) = Server::shared() else {
        return;
    };
    let kills =
        std::env::var("TREEWARDEN_KILLS").map_or(4, |kills| kills.parse().expect("a number"));
    let mut answered = [0; WRITERS];
    for kill in 0..kills {
        let mut child = this_test()
            .env("TREEWARDEN_KILLED_STORE", server.url())
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts");
        let mut lines = BufReader::new(child.stdout.take().expect("it is piped")).lines();
        // The last line may be cut off.
        let mut note = |line: String| {
            if let [writer, last, "answered"] = line.split(' ').collect::<Vec<_>>()[..] {
                let writer: usize = writer.parse().expect("a writer");
                answered[writer] = last.parse().expect("a number");
            }
        };
        // Kill the process at a different point each time.
        let before = 50 + 37 * kill % 100;
        lines
            .by_ref()
            .map_while(Result::ok)
            .take(before)
            .for_each(&mut note);
        child.kill().expect("it lives");
        lines.map_while(Result::ok).for_each(&mut note);
        child.wait().expect("it ends");
        let store = open(super::in_schema(server, "killed"));
        for (writer, &last) in answered.iter().enumerate() {
            let found = counted(&store, writer);
            assert!(found >= last, "writer {writer}: {found} of {last}");
        }
        store.close_blocking().expect("it closes");
    }
    assert!(
        answered.iter().all(|&last| last > 0),
        "otherwise this shows nothing"
    );
}
