//! Servers that a test starts. Each stops and removes its directory when the test process exits.

use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Mutex;

use treewarden_base::sync::MutexExt;

/// Supervises one server. It reads `start` or the name of a signal from each line of its input.
/// The input also ends if the test process is killed, so the script always cleans up.
const SUPERVISOR: &str = r#"
set -e
cd /
folder=$(mktemp -d /tmp/treewarden-server.XXXXXX)
pid=
stop() { if [ -n "$pid" ]; then kill "-$1" "$pid" 2>/dev/null || true; wait "$pid" 2>/dev/null || true; pid=; fi; }
trap 'stop "$3"; rm -rf "$folder" || { sleep 1; rm -rf "$folder"; }' EXIT
trap '' PIPE
export folder
sh -ec "$1" >"$folder/log" 2>&1 || { cat "$folder/log" >&2; exit 1; }
echo "$folder"
while read -r command; do
    case $command in
        start) sh -c "exec $2" >>"$folder/log" 2>&1 </dev/null & pid=$! ;;
        *) stop "$command" ;;
    esac
    echo done
done
"#;

/// A server process that a test can crash and restart.
pub struct Process {
    crash_signal: &'static str,
    directory: PathBuf,
    supervisor: Mutex<Supervisor>,
}

struct Supervisor {
    process: Child,
    replies: BufReader<ChildStdout>,
}

impl Process {
    /// Runs the shell script `prepare`, and then starts the command `server`.
    ///
    /// Both find the server's directory in `$folder`. `crash_signal`, such as `KILL`, is the signal
    /// that stops the server.
    pub fn start(prepare: &str, server: &str, crash_signal: &'static str) -> Self {
        let mut process = unprivileged(SUPERVISOR)
            .args([prepare, server, crash_signal])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("failed to start a shell");
        let replies = BufReader::new(process.stdout.take().expect("it is piped"));
        let mut supervisor = Supervisor { process, replies };
        let directory = supervisor.reply();
        assert!(!directory.is_empty(), "failed to run: {prepare}");
        let started = Self {
            crash_signal,
            directory: directory.into(),
            supervisor: Mutex::new(supervisor),
        };
        started.set_running(true);
        started
    }

    /// Crashes the server, or starts it again without waiting until it is ready.
    pub fn set_running(&self, is_running: bool) {
        self.send(if is_running {
            "start"
        } else {
            self.crash_signal
        });
    }

    /// Sends a signal, such as `INT`, and waits until the server has exited.
    pub fn stop_with(&self, signal: &str) {
        self.send(signal);
    }

    /// Returns the server's directory. Its file `log` has the server's output.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    fn send(&self, command: &str) {
        let mut supervisor = self.supervisor.locked();
        let input = supervisor.process.stdin.as_mut().expect("it is piped");
        writeln!(input, "{command}").expect("the supervising shell has exited");
        assert_eq!(supervisor.reply(), "done");
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = std::fs::read_to_string(self.directory.join("log")).unwrap_or_default();
            let lines: Vec<_> = log.lines().collect();
            let tail = lines[lines.len().saturating_sub(10)..].join("\n");
            eprintln!("the server's log ends with:\n{tail}");
        }
    }
}

impl Supervisor {
    fn reply(&mut self) -> String {
        let mut line = String::new();
        self.replies
            .read_line(&mut line)
            .expect("the reply is text");
        line.trim_end().to_owned()
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // Waiting closes the script's input, so it stops the server and removes the directory.
        let _ = self.process.wait();
    }
}

/// Returns a shell that runs `script` as a user other than root, because some servers refuse root.
pub fn unprivileged(script: &str) -> Command {
    let is_root = std::fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0);
    let mut command = if is_root {
        let mut command = Command::new("runuser");
        command.args(["-u", "nobody", "--", "sh"]);
        command
    } else {
        Command::new("sh")
    };
    // In its own process group, the script survives Ctrl-C and can clean up.
    command.args(["-c", script, "sh"]).process_group(0);
    command
}

/// Returns the path of an installed file, if it exists.
///
/// `TREEWARDEN_SERVERS` can name a directory into which packages were unpacked.
pub fn installed(file: &str) -> Option<PathBuf> {
    let unpacked = std::env::var_os("TREEWARDEN_SERVERS").map(PathBuf::from);
    let roots = unpacked.into_iter().chain([PathBuf::from("/")]);
    let mut files = roots.map(|root| root.join(file.trim_start_matches('/')));
    files.find(|file| file.exists())
}

/// Quotes a path for a shell script.
pub fn quoted(path: &Path) -> String {
    format!("'{}'", path.display().to_string().replace('\'', r"'\''"))
}
