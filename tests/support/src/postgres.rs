//! A PostgreSQL server on loopback. It stops and removes its directory when the test process exits.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;

use crate::process::{Process, installed, quoted, unprivileged};
use crate::{free_port, skip, until_blocking};

/// The password of the superuser `app`.
pub const PASSWORD: &str = "s3cret";

/// A running server.
pub struct Server {
    /// The TCP port on 127.0.0.1.
    pub port: u16,
    bin: PathBuf,
    process: Process,
}

impl Server {
    /// Returns the server that most tests share. Calls [`skip`] if PostgreSQL is not installed.
    pub fn shared() -> Option<&'static Self> {
        static SHARED: OnceLock<Server> = OnceLock::new();
        let bin = programs_or_skip()?;
        Some(SHARED.get_or_init(|| Self::start_from(bin)))
    }

    /// Starts a server that the test may stop. Calls [`skip`] if PostgreSQL is not installed.
    pub fn start() -> Option<Self> {
        programs_or_skip().map(Self::start_from)
    }

    fn start_from(bin: PathBuf) -> Self {
        let programs = quoted(&bin);
        let prepare = format!(
            "{programs}/initdb -D $folder/data -U app -A trust -E UTF8 --no-locale --no-sync \
                 --wal-segsize=1 >/dev/null
             printf '%s\\n' 'local all all trust' 'host all trusted 127.0.0.1/32 trust' \
                 'host all all 127.0.0.1/32 scram-sha-256' 'local replication all trust' \
                 >$folder/data/pg_hba.conf"
        );
        let server = Self::launch(bin, &prepare);
        server.wait_until_ready();
        server.sql(&format!(
            "SET password_encryption = 'scram-sha-256'; ALTER ROLE app PASSWORD '{PASSWORD}';
             CREATE ROLE trusted SUPERUSER LOGIN"
        ));
        server
    }

    fn launch(bin: PathBuf, prepare: &str) -> Self {
        let programs = quoted(&bin);
        let port = free_port();
        let server = format!(
            "{programs}/postgres -D $folder/data -h 127.0.0.1 -p {port} -k $folder -N 100 -B 16MB"
        );
        // After SIGKILL, the server's children would keep its shared memory and block a restart.
        let process = Process::start(prepare, &server, "QUIT");
        Self { port, bin, process }
    }

    /// Copies the server's files, as a standby has them whose replication stops now. The copy
    /// replaces an earlier one.
    pub fn take_copy(&self) {
        let programs = quoted(&self.bin);
        let folder = quoted(self.directory());
        run(&format!(
            "rm -rf {folder}/copy
             {programs}/pg_basebackup -d '{}' -D {folder}/copy -c fast --no-sync",
            self.url()
        ));
    }

    /// Crashes the server, and promotes the [copy](Self::take_copy) at the same address. All commits
    /// since the copy are lost.
    pub fn fail_over_to_copy(&self) {
        self.start_copy("touch data/standby.signal");
        assert_eq!(self.sql("SELECT pg_promote()"), "t");
    }

    /// Like [`fail_over_to_copy`](Self::fail_over_to_copy), as if a snapshot of the disk were
    /// restored. The server keeps its identity and its timeline.
    pub fn revert_to_copy(&self) {
        self.start_copy("");
    }

    fn start_copy(&self, prepare: &str) {
        self.crash();
        let folder = quoted(self.directory());
        run(&format!(
            "cd {folder}; rm -rf data; mv copy data; {prepare}"
        ));
        self.resume();
    }

    /// Returns a URL that uses the server's Unix socket and needs no password.
    pub fn url(&self) -> String {
        let directory = self.directory().display();
        let port = self.port;
        format!("postgres://app@/postgres?host={directory}&port={port}")
    }

    /// Returns a URL with a password for a loopback port, which can be that of a proxy.
    pub fn url_at(&self, port: u16) -> String {
        format!("postgres://app:{PASSWORD}@127.0.0.1:{port}/postgres?sslmode=disable")
    }

    /// Like [`url_at`](Self::url_at), but for a superuser without a password. It suits tests that
    /// connect often, because SCRAM is slow in a debug build.
    pub fn trusted_url_at(&self, port: u16) -> String {
        format!("postgres://trusted@127.0.0.1:{port}/postgres?sslmode=disable")
    }

    /// Stops the server without a checkpoint, so that it must recover at its next start.
    pub fn crash(&self) {
        self.process.set_running(false);
    }

    /// Shuts the server down cleanly.
    pub fn stop(&self) {
        self.process.stop_with("INT");
    }

    /// Starts the stopped server, and waits until it accepts connections.
    pub fn resume(&self) {
        self.process.set_running(true);
        self.wait_until_ready();
    }

    fn wait_until_ready(&self) {
        // The last line of this file is the status, which `pg_ctl` also polls.
        let file = self.directory().join("data/postmaster.pid");
        until_blocking("PostgreSQL accepts connections", || {
            fs::read_to_string(&file).is_ok_and(|text| text.trim_end().ends_with("\nready"))
        });
    }

    /// Writes a file into the data directory, with access for the server's user only.
    pub fn write(&self, name: &str, contents: &str) {
        let file = self.directory().join("data").join(name);
        let owner = fs::metadata(self.directory()).expect("it exists").uid();
        fs::write(&file, contents).expect(name);
        fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).expect(name);
        chown(&file, Some(owner), None).expect(name);
    }

    /// Returns a command for a client program, such as `pg_dump`, that connects to this server.
    pub fn program(&self, name: &str) -> Command {
        let mut command = Command::new(self.bin.join(name));
        command.args(["-d", &self.url()]);
        command
    }

    /// Runs statements as the superuser, and returns their output.
    pub fn sql(&self, statements: &str) -> String {
        let mut psql = self.program("psql");
        psql.args(["-XqAt", "-v", "ON_ERROR_STOP=1", "-c", statements]);
        let output = psql.output().expect("failed to start psql");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{statements}: {errors}");
        let rows = String::from_utf8_lossy(&output.stdout);
        rows.trim_end().to_owned()
    }

    /// Runs a statement without output in a transaction that keeps its snapshot and its locks.
    pub fn begin(&self, statement: &str) -> OpenTransaction {
        let mut command = self.program("psql");
        command.args(["-XqAt", "-v", "ON_ERROR_STOP=1"]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut transaction = OpenTransaction(command.spawn().expect("failed to start psql"));

        let input = transaction.0.stdin.as_mut().expect("it is piped");
        let script = format!("BEGIN ISOLATION LEVEL REPEATABLE READ; {statement}; SELECT 'open';");
        writeln!(input, "{script}").expect("psql has exited");

        let mut reply = String::new();
        let output = transaction.0.stdout.as_mut().expect("it is piped");
        BufReader::new(output).read_line(&mut reply).expect("text");
        assert_eq!(reply, "open\n", "{statement}");
        transaction
    }

    /// Returns the directory that holds the socket, the log and `data`.
    pub fn directory(&self) -> &Path {
        self.process.directory()
    }
}

/// A transaction that is rolled back when it is dropped.
pub struct OpenTransaction(Child);

impl Drop for OpenTransaction {
    fn drop(&mut self) {
        // Waiting closes the input, so psql exits.
        let _ = self.0.wait();
    }
}

/// Runs a shell script as the server's user.
fn run(script: &str) {
    let output = unprivileged(&format!("set -e; cd /; {script}")).output();
    let output = output.expect("failed to start a shell");
    assert!(output.status.success(), "{script}: {output:?}");
}

fn programs_or_skip() -> Option<PathBuf> {
    let bin = programs();
    if bin.is_none() {
        skip("PostgreSQL");
    }
    bin
}

/// Returns the directory of PostgreSQL's programs. Debian installs them outside the `PATH`.
pub fn programs() -> Option<PathBuf> {
    let versions = installed("/usr/lib/postgresql").and_then(|root| fs::read_dir(root).ok());
    let versions = versions.into_iter().flatten().flatten();
    let versions = versions.map(|version| version.path().join("bin"));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let directories = std::env::split_paths(&path).chain(versions);
    let names = ["initdb", "postgres", "psql", "pg_dump"];
    let is_complete = |directory: &PathBuf| names.iter().all(|name| directory.join(name).exists());
    directories.filter(is_complete).max()
}
