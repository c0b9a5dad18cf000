//! A PostgreSQL server of our own: in a directory that is removed with it, and ended with this process however that ends.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, OnceLock};

use treewarden_persistence::storage::Postgres;

pub(crate) const PASSWORD: &str = "s3cret";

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

pub(crate) struct Server {
    bin: PathBuf,
    directory: PathBuf,
    pub(crate) port: u16,
    keeper: Mutex<Keeper>,
}

struct Keeper {
    process: Child,
    answers: BufReader<ChildStdout>,
}

impl Server {
    /// The server that most tests share. `None`, and a line that says so, if there is no PostgreSQL on this machine.
    pub(crate) fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Option<Server>> = OnceLock::new();
        SHARED.get_or_init(Self::start).as_ref()
    }

    /// One that a test may stop.
    pub(crate) fn start() -> Option<Self> {
        let Some(bin) = programs() else {
            skipped("PostgreSQL server");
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
    pub(crate) fn url(&self) -> String {
        format!(
            "postgres://app@/postgres?host={}&port={}",
            self.directory.display(),
            self.port
        )
    }

    /// The same over a port of this machine, which may be another one than the server's own.
    pub(crate) fn url_at(&self, port: u16) -> String {
        format!("postgres://app:{PASSWORD}@127.0.0.1:{port}/postgres?sslmode=disable")
    }

    /// A schema of its own, with short files.
    pub(crate) fn storage(&self, schema: &str) -> Postgres {
        Postgres::at(self.url())
            .schema(schema)
            .file_length(64 << 10)
    }

    /// Starts, stops or restarts the server, as `pg_ctl` is told.
    pub(crate) fn control(&self, command: &str) {
        let mut keeper = self.keeper.lock().expect("no panic");
        let commands = keeper.process.stdin.as_mut().expect("it is piped");
        writeln!(commands, "{command}").expect("the keeper listens");
        let mut answer = String::new();
        keeper.answers.read_line(&mut answer).expect("an answer");
        assert_eq!(answer, "done\n", "pg_ctl {command}");
    }

    /// A program of PostgreSQL, connected to this server.
    pub(crate) fn program(&self, name: &str) -> Command {
        let mut command = Command::new(self.bin.join(name));
        command.args(["-d", &self.url()]);
        command
    }

    /// Runs statements as the owner of the server, and returns what they print.
    pub(crate) fn sql(&self, statements: &str) -> String {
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

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }
}

/// Says why a test shows nothing here, also where the output of tests that pass is hidden.
pub(crate) fn skipped(missing: &str) {
    let line = format!("skipped: there is no {missing} on this machine\n");
    // Nobody to hear it is no reason to fail.
    let _ = std::io::stderr().write_all(line.as_bytes());
}

/// A port that stays free while its server starts or restarts: each is given out once, and lies below those that the system chooses.
pub(crate) fn free_port() -> u16 {
    const FIRST: u32 = 10_000;
    const PORTS: u32 = 20_000;
    static TRIED: AtomicU32 = AtomicU32::new(0);
    // Other runs on this machine begin elsewhere.
    let begin = std::process::id() % PORTS * 67;
    loop {
        let tried = TRIED.fetch_add(1, Ordering::Relaxed);
        assert!(tried < PORTS, "no port is free");
        let port = (FIRST + (begin + tried) % PORTS) as u16;
        if TcpListener::bind(("127.0.0.1", port)).is_ok() {
            return port;
        }
    }
}

/// A shell that runs this script as somebody who is not root, because servers refuse to run as root.
pub(crate) fn unprivileged(script: &str) -> Command {
    let is_root = std::fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0);
    let mut command = match is_root {
        true => {
            let mut command = Command::new("runuser");
            command.args(["-u", "nobody", "--", "sh"]);
            command
        }
        false => Command::new("sh"),
    };
    // What ends a whole group of processes, as a terminal does, must not keep it from clearing up.
    command.args(["-c", script, "sh"]).process_group(0);
    command
}

impl Drop for Keeper {
    fn drop(&mut self) {
        // Closes its input, so it stops the server and removes the directory.
        let _ = self.process.wait();
    }
}

/// Where the programs of the newest server are: Debian has them outside of the path.
fn programs() -> Option<PathBuf> {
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
