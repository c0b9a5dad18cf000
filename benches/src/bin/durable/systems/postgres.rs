//! A private PostgreSQL server that stops when this process exits for any reason.

use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use crate::load::Outcome;

/// A script that runs the server until its standard input is closed. It runs as the server's user,
/// which must not be root. Only that user and root can reach the socket. The server has its default
/// settings, with checksums enabled as in the other stores that support them.
const KEEPER: &str = r#"
set -e
umask 077
bin=$1
home=$2/server
mkdir "$home"
cd "$home"
ctl() { "$bin/pg_ctl" -s -w -D "$home/data" -l "$home/log" "$@" >/dev/null; }
trap 'ctl stop -m immediate || true; cd /; rm -rf "$home"' EXIT
trap '' PIPE
"$bin/initdb" -D "$home/data" -U app --auth=trust --encoding=UTF8 --no-locale --data-checksums >/dev/null
cat >>"$home/data/postgresql.conf" <<END
listen_addresses = ''
unix_socket_directories = '$home'
END
ctl start || { cat "$home/log" >&2; exit 1; }
echo "$home"
read -r _ || true
"#;

pub(crate) struct Server {
    /// The directory of its socket.
    pub(crate) socket: PathBuf,
    keeper: Child,
}

impl Server {
    /// Starts a server with its data in `home`.
    ///
    /// # Errors
    ///
    /// Fails if PostgreSQL is not installed or does not start.
    pub(crate) fn start(home: &Path) -> Outcome<Self> {
        let bin = programs().ok_or("there is no PostgreSQL server on this machine")?;
        let is_root = fs::metadata(home)?.uid() == 0;
        let mut command = Command::new(if is_root { "runuser" } else { "sh" });
        if is_root {
            // The user `nobody` must be able to write to this directory.
            fs::set_permissions(home, Permissions::from_mode(0o1777))?;
            command.args(["-u", "nobody", "--", "sh"]);
        }
        let mut keeper = command
            .args(["-c", KEEPER, "sh"])
            .args([&bin, home])
            // A signal to our process group, such as Ctrl-C, must not interrupt the cleanup.
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let mut socket = String::new();
        if let Some(output) = keeper.stdout.take() {
            BufReader::new(output).read_line(&mut socket)?;
        }
        if socket.is_empty() {
            let status = keeper.wait()?;
            return Err(format!("PostgreSQL does not start: {status}").into());
        }
        let socket = socket.trim_end().into();
        Ok(Self { socket, keeper })
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Waiting closes the script's input, so it stops the server and removes the data.
        let _ = self.keeper.wait();
    }
}

/// Returns the binary directory of the newest server. On Debian it is not in `PATH`.
fn programs() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten();
    let versions = versions.flatten().map(|version| version.path().join("bin"));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let directories = std::env::split_paths(&path).chain(versions);
    let has_server =
        |directory: &PathBuf| ["initdb", "pg_ctl"].map(|name| directory.join(name).exists());
    let mut directories: Vec<_> = directories
        .filter(|directory| has_server(directory) == [true; 2])
        .collect();
    directories.sort();
    directories.pop()
}
