//! Kills replicas during commits and rollbacks, and compares the shop's table with the export.

use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU16, AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

use treewarden_test_support::postgres::Server;
use treewarden_test_support::{free_port, http, temp_dir, until_blocking};

const PURCHASES: u64 = 10_000;
const CLIENTS: usize = 8;
const KILLS: u64 = 4;

/// Dropping it kills the process.
struct Replica {
    child: Child,
    port: u16,
}

impl Replica {
    fn start(url: &str, dir: &std::path::Path) -> Self {
        // The dashboard takes the port after that of the probes.
        let is_followed_by_free = |port: &u16| TcpListener::bind(("127.0.0.1", port + 1)).is_ok();
        let operate = std::iter::repeat_with(free_port).find(is_followed_by_free);
        let port = free_port();
        let child = Command::new(env!("CARGO_BIN_EXE_loyalty"))
            .current_dir(dir)
            .env("TREEWARDEN__DATABASE_URL", url)
            .env("TREEWARDEN__CLUSTER", "postgres")
            .env("TREEWARDEN__LISTEN", format!("127.0.0.1:{port}"))
            .env(
                "TREEWARDEN__OPERATE",
                format!("127.0.0.1:{}", operate.unwrap()),
            )
            .env("TREEWARDEN__LOG", "warn")
            // Unoptimized processes on a busy machine would exceed the default.
            .env("TREEWARDEN__SESSION", "6s")
            .stdin(Stdio::null())
            .spawn()
            .unwrap();
        Self { child, port }
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Repeats a purchase until a replica has committed it, or rolled back every fifth one.
fn buy(ports: &[AtomicU16], id: u64) {
    let is_declined = id.is_multiple_of(5);
    let cents = if is_declined { 5000 } else { id % 1000 };
    let request = format!("PUT /purchases/{id}?customer=c{}&cents={cents}", id % 199);
    let mut ports = ports.iter().cycle().skip(id as usize % ports.len());
    until_blocking(&request, || {
        let port = ports.next().unwrap().load(Relaxed);
        let response = http::request(("127.0.0.1", port), &request).unwrap_or_default();
        http::status(&response) == Some(if is_declined { 402 } else { 200 })
    });
}

#[test]
fn totals_are_exact_after_kills_during_commits_and_rollbacks() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.trusted_url_at(server.port);
    let dir = temp_dir();
    let mut replicas = [(); 2].map(|()| Replica::start(&url, dir.path()));
    let ports = replicas
        .each_ref()
        .map(|replica| AtomicU16::new(replica.port));
    let next = AtomicU64::new(0);
    for round in 0..=KILLS {
        let end = PURCHASES * (round + 1) / (KILLS + 1);
        thread::scope(|scope| {
            let take = || next.try_update(Relaxed, Relaxed, |id| (id < end).then_some(id + 1));
            let ports = &ports;
            for _ in 0..CLIENTS {
                scope.spawn(move || {
                    while let Ok(id) = take() {
                        buy(ports, id);
                    }
                });
            }
            if round < KILLS {
                // Both the clients and the transfers are at work when the replica dies.
                until_blocking("the clients are halfway", || {
                    next.load(Relaxed) + 1000 > end
                });
                let victim = round as usize % 2;
                replicas[victim] = Replica::start(&url, dir.path());
                ports[victim].store(replicas[victim].port, Relaxed);
            }
        });
        until_blocking("the inbox is empty", || {
            thread::sleep(Duration::from_millis(250));
            server.sql("SELECT count(*) FROM treewarden.inbox") == "0"
        });
    }

    let compare = "SELECT count(*), sum(bought.count), count(*) FILTER (
            WHERE ((state->'purchases')::int, (state->'points')::int) = (bought.count, bought.sum))
        FROM (SELECT customer, count(*), sum(cents) FROM purchases GROUP BY 1) AS bought
        FULL JOIN members ON key = customer";
    until_blocking(
        "each member has the points of the committed purchases",
        || {
            thread::sleep(Duration::from_millis(250));
            server.sql(compare) == "199|8000|199"
        },
    );
}
