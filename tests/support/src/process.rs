//! Servers that a test starts. Each stops and removes its directory when the test process exits.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Mutex;

/// Prepares a folder, and starts and ends the server in it, as it is told line by line. Clears up when there are no more.
const KEEPER: &str = r#"
set -e
cd /
folder=$(mktemp -d /tmp/treewarden-leases.XXXXXX)
pid=
end() { if [ -n "$pid" ]; then kill "-$1" "$pid" 2>/dev/null || true; wait "$pid" 2>/dev/null || true; pid=; fi; }
trap 'end KILL; rm -rf "$folder" || { sleep 1; rm -rf "$folder"; }' EXIT
trap '' PIPE
export folder
sh -c "$1" >"$folder/log" 2>&1 || { cat "$folder/log" >&2; exit 1; }
echo ready
while read -r command; do
    case $command in
        start) sh -c "exec $2" >>"$folder/log" 2>&1 </dev/null & pid=$! ;;
        *) end "$command" ;;
    esac
    echo done
done
"#;

/// A server process that a test can crash and restart.
pub struct Process {
    /// What ends the server as a crash does.
    signal: &'static str,
    keeper: Mutex<Keeper>,
}

struct Keeper {
    process: Child,
    answers: BufReader<ChildStdout>,
}

impl Process {
    /// Starts a server. Both scripts find its folder in `$folder`.
    pub fn start(prepare: &str, server: &str, signal: &'static str) -> Self {
        let mut process = unprivileged(KEEPER)
            .args([prepare, server])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("a shell");
        let mut answers = BufReader::new(process.stdout.take().expect("it is piped"));
        let mut folder = String::new();
        answers.read_line(&mut folder).expect("an answer");
        assert!(
            !folder.is_empty(),
            "the server can't be prepared: {prepare}"
        );
        let started = Self {
            signal,
            keeper: Mutex::new(Keeper { process, answers }),
        };
        started.set_running(true);
        started
    }

    /// Ends the server as a crash does, or starts it again. It takes a moment until it answers.
    pub fn set_running(&self, is_running: bool) {
        let mut keeper = self.keeper.lock().expect("no panic");
        let commands = keeper.process.stdin.as_mut().expect("it is piped");
        let command = match is_running {
            true => "start",
            false => self.signal,
        };
        writeln!(commands, "{command}").expect("the keeper listens");
        let mut answer = String::new();
        keeper.answers.read_line(&mut answer).expect("an answer");
        assert_eq!(answer, "done\n");
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        // Closes its input, so it ends the server and removes the folder.
        let _ = self.process.wait();
    }
}

/// A shell that runs this script as somebody who is not root, because servers refuse to run as root.
pub fn unprivileged(script: &str) -> Command {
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

/// A file of an installed package. `TREEWARDEN_SERVERS` may name a folder into which packages were unpacked.
pub fn installed(file: &str) -> Option<PathBuf> {
    let unpacked = std::env::var_os("TREEWARDEN_SERVERS").map(PathBuf::from);
    let roots = unpacked.into_iter().chain([PathBuf::from("/")]);
    let mut files = roots.map(|root| root.join(file.trim_start_matches('/')));
    files.find(|file| file.exists())
}

/// Where the programs of the newest PostgreSQL are: Debian has them outside of the path.
pub fn postgres_programs() -> Option<PathBuf> {
    let versions = std::fs::read_dir(installed("/usr/lib/postgresql")?).ok()?;
    let programs = versions.flatten().map(|version| version.path().join("bin"));
    programs.filter(|bin| bin.join("initdb").exists()).max()
}

/// A path in a script.
pub fn quoted(path: &Path) -> String {
    format!("'{}'", path.display())
}
