//! A PostgreSQL server on loopback. It stops and removes its directory when the test process exits.

use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::{Mutex, OnceLock};

use crate::process::unprivileged;
use crate::{free_port, skip};

/// The password of the role `app`.
pub const PASSWORD: &str = "s3cret";

/// Runs as the user of the server, which must not be root. Obeys lines until there are no more, and clears up then.
const KEEPER: &str = r#"
set -e
cd /
bin=$1
port=$2
directory=$(mktemp -d /tmp/treewarden-postgres.XXXXXX)
ctl() { "$bin/pg_ctl" -s -w -D "$directory/data" -l "$directory/log" "$@" >/dev/null 2>&1; }
trap 'ctl stop -m immediate || true; rm -rf "$directory"' EXIT
trap '' PIPE
echo "$3" >"$directory/password"
"$bin/initdb" -D "$directory/data" -U app --pwfile="$directory/password" --auth-local=trust --auth-host=scram-sha-256 \
    --encoding=UTF8 --no-locale --no-sync >/dev/null
cat >>"$directory/data/postgresql.conf" <<END
port = $port
listen_addresses = '127.0.0.1'
unix_socket_directories = '$directory'
max_connections = 60
END
ctl start
echo "$directory"
while read -r command; do
    # shellcheck disable=SC2086
    ctl $command && echo done || echo failed
done
"#;

/// A running server.
pub struct Server {
    bin: PathBuf,
    directory: PathBuf,
    /// The TCP port on 127.0.0.1.
    pub port: u16,
    keeper: Mutex<Keeper>,
}

struct Keeper {
    process: Child,
    answers: BufReader<ChildStdout>,
}

impl Server {
    /// Returns the server that most tests share. Calls [`skip`] if PostgreSQL is not installed.
    pub fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        match programs() {
            Some(_) => SHARED.get_or_init(Self::start).as_ref(),
            None => {
                skip("PostgreSQL");
                None
            }
        }
    }

    /// Starts a server that the test may stop. Calls [`skip`] if PostgreSQL is not installed.
    pub fn start() -> Option<Self> {
        let Some(bin) = programs() else {
            skip("PostgreSQL");
            return None;
        };
        let port = free_port();
        let mut process = unprivileged(KEEPER)
            .arg(&bin)
            .args([&port.to_string(), PASSWORD])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("a shell");
        let mut answers = BufReader::new(process.stdout.take().expect("it is piped"));
        let mut directory = String::new();
        answers.read_line(&mut directory).expect("an answer");
        assert!(!directory.is_empty(), "the server does not start");
        Some(Self {
            bin,
            directory: directory.trim_end().into(),
            port,
            keeper: Mutex::new(Keeper { process, answers }),
        })
    }

    /// The address of a database, over the socket in the directory of the server, without a password.
    pub fn url(&self) -> String {
        format!(
            "postgres://app@/postgres?host={}&port={}",
            self.directory.display(),
            self.port
        )
    }

    /// The same over a port of this machine, which may be another one than the server's own.
    pub fn url_at(&self, port: u16) -> String {
        format!("postgres://app:{PASSWORD}@127.0.0.1:{port}/postgres?sslmode=disable")
    }

    /// Starts, stops or restarts the server, as `pg_ctl` is told.
    pub fn control(&self, command: &str) {
        let mut keeper = self.keeper.lock().expect("no panic");
        let commands = keeper.process.stdin.as_mut().expect("it is piped");
        writeln!(commands, "{command}").expect("the keeper listens");
        let mut answer = String::new();
        keeper.answers.read_line(&mut answer).expect("an answer");
        assert_eq!(answer, "done\n", "pg_ctl {command}");
    }

    /// A program of PostgreSQL, connected to this server.
    pub fn program(&self, name: &str) -> Command {
        let mut command = Command::new(self.bin.join(name));
        command.args(["-d", &self.url()]);
        command
    }

    /// Runs statements as the owner of the server, and returns what they print.
    pub fn sql(&self, statements: &str) -> String {
        let mut psql = self.program("psql");
        let psql = psql.args([
            "-X",
            "-q",
            "-A",
            "-t",
            "-v",
            "ON_ERROR_STOP=1",
            "-c",
            statements,
        ]);
        let output = psql.output().expect("psql runs");
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{statements}: {said}");
        String::from_utf8_lossy(&output.stdout)
            .trim_end()
            .to_owned()
    }

    /// Returns the directory that holds the socket, the log and `data`.
    pub fn directory(&self) -> &Path {
        &self.directory
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        // Closes its input, so it stops the server and removes the directory.
        let _ = self.process.wait();
    }
}

/// Where the programs of the newest server are: Debian has them outside of the path.
pub fn programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql")
        .into_iter()
        .flatten();
    let versions = versions.flatten().map(|version| version.path().join("bin"));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut directories: Vec<PathBuf> = std::env::split_paths(&path).chain(versions).collect();
    directories.retain(|directory| {
        ["initdb", "pg_ctl", "psql", "pg_dump"]
            .iter()
            .all(|name| directory.join(name).exists())
    });
    directories.into_iter().max()
}
