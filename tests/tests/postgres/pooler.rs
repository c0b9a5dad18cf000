//! PgBouncer in transaction mode: each transaction may get another connection to the server.

use std::net::TcpStream;
use std::process::Stdio;

use treewarden_persistence::Expected;
use treewarden_persistence::storage::Postgres;

use super::{append, open, payloads};
use treewarden_test_support::process::{installed, unprivileged};
use treewarden_test_support::{free_port, postgres::Server, skip, until_blocking};

/// Runs PgBouncer until the script's input ends.
const POOLER: &str = r#""$1" -q "$2" & read -r _; kill $!"#;

#[test]
fn a_pooler_may_give_each_transaction_another_connection() {
    let Some(server) = Server::shared() else {
        return;
    };
    let places = [
        "/usr/sbin/pgbouncer",
        "/usr/bin/pgbouncer",
        "/usr/local/bin/pgbouncer",
    ];
    let Some(pgbouncer) = places.into_iter().find_map(installed) else {
        return skip("pgbouncer");
    };
    let (port, directory) = (free_port(), server.directory().display());
    let settings = format!(
        "[databases]
         postgres = host={directory} port={} user=app
         [pgbouncer]
         listen_addr = 127.0.0.1
         listen_port = {port}
         unix_socket_dir =
         auth_type = any
         pool_mode = transaction
         default_pool_size = 2
         logfile = {directory}/pgbouncer.log\n",
        server.port
    );
    let settings: String = settings
        .lines()
        .map(|line| line.trim_start().to_owned() + "\n")
        .collect();
    let file = server.directory().join("pgbouncer.ini");
    std::fs::write(&file, settings).expect("a file");
    let mut pooler = unprivileged(POOLER)
        .args([pgbouncer, file])
        .stdin(Stdio::piped())
        .spawn()
        .expect("a shell");
    until_blocking("PgBouncer listens", || {
        assert_eq!(
            pooler.try_wait().expect("a status"),
            None,
            "PgBouncer has exited"
        );
        TcpStream::connect(("127.0.0.1", port)).is_ok()
    });

    // More stores than connections to the server.
    let with_rows = super::rows::Process::new(server.url_at(port), "pooled_rows");
    let storage = |at| {
        if at >= 4 {
            return with_rows.storage(true).store(format!("ranges/{at}"));
        }
        Postgres::at(server.url_at(port))
            .schema(&format!("pooled_{at}"))
            .file_length(64 << 10)
    };
    std::thread::scope(|scope| {
        for at in 0..6 {
            scope.spawn(move || {
                let store = open(storage(at));
                for last in 0..40 {
                    append(&store.journal("a"), Expected::At(last), &[at; 2000])
                        .expect("an append");
                }
                assert_eq!(payloads(&store.journal("a")), vec![[at; 2000]; 40]);
                store.close_blocking().expect("it closes");
                assert_eq!(payloads(&open(storage(at)).journal("a")).len(), 40);
            });
        }
    });
    drop(pooler.stdin.take());
    pooler.wait().expect("it ends");
}
