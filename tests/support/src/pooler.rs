//! PgBouncer on loopback, in transaction mode.

use std::net::TcpStream;
use std::process::{Child, Stdio};

use crate::process::{installed, unprivileged};
use crate::{free_port, postgres::Server, skip, until_blocking};

/// Runs PgBouncer until the script's input ends.
const POOLER: &str = r#""$1" -q "$2" & read -r _; kill $!"#;

/// A running pooler.
pub struct Pooler {
    /// The TCP port on 127.0.0.1.
    pub port: u16,
    script: Child,
}

impl Pooler {
    /// Starts a pooler with two connections as `role`. Calls [`skip`] if PgBouncer is not installed.
    pub fn start(server: &Server, role: &str) -> Option<Self> {
        Self::with_connections(server, role, 2)
    }

    /// Like [`start`](Self::start), with up to this many connections to the server.
    pub fn with_connections(server: &Server, role: &str, connections: usize) -> Option<Self> {
        Self::with_setting(server, role, connections, "")
    }

    /// Like [`with_connections`](Self::with_connections), with a further line of configuration.
    pub fn with_setting(
        server: &Server,
        role: &str,
        connections: usize,
        setting: &str,
    ) -> Option<Self> {
        let places = [
            "/usr/sbin/pgbouncer",
            "/usr/bin/pgbouncer",
            "/usr/local/bin/pgbouncer",
        ];
        let Some(pgbouncer) = places.into_iter().find_map(installed) else {
            skip("pgbouncer");
            return None;
        };

        let port = free_port();
        let directory = server.directory().display();
        let settings = format!(
            "[databases]
             postgres = host={directory} port={} user={role}
             [pgbouncer]
             listen_addr = 127.0.0.1
             listen_port = {port}
             unix_socket_dir =
             auth_type = any
             pool_mode = transaction
             default_pool_size = {connections}
             {setting}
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
        Some(Self {
            port,
            script: pooler,
        })
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        // This closes the script's input first.
        let _ = self.script.wait();
    }
}
