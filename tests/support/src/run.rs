//! [`Run`]: a program that a test starts and watches.
//!
//! All processes of a run inherit an environment variable. On Linux, those that a failed test leaves
//! can therefore be killed, even after their parent has exited.

use std::{
    ffi::OsStr,
    fs,
    io::{BufRead, BufReader, Read},
    path::Path,
    process::{Child, Command, ExitStatus, Output, Stdio},
    sync::{
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    thread,
    time::Instant,
};

use crate::DEADLINE;

/// The variable that marks the processes of a run.
const MARK: &str = "TREEWARDEN_TEST_RUN";

/// A running program. Dropping it kills the program.
#[derive(Debug)]
pub struct Run {
    child: Child,
    mark: String,
    /// The lines of its standard output, which a thread reads.
    lines: mpsc::Receiver<Vec<u8>>,
}

impl Run {
    /// Starts `program`, and captures its output.
    pub fn start<A: AsRef<OsStr>>(program: &str, arguments: impl IntoIterator<Item = A>) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let mark = format!("{}-{number}", std::process::id());
        let mut child = Command::new(program)
            .args(arguments)
            .env(MARK, &mark)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap_or_else(|error| panic!("{program} cannot be started: {error}"));
        let output = child.stdout.take().expect("the output is piped");
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
                // The test may stop reading early.
                if sender.send(line).is_err() {
                    break;
                }
            }
        });
        Self { child, mark, lines }
    }

    /// Reads the output until a line contains `text`, and returns that line.
    ///
    /// # Panics
    ///
    /// Panics if no such line arrives within the [`DEADLINE`].
    pub fn line_with(&mut self, text: &str) -> String {
        let deadline = Instant::now() + DEADLINE;
        let mut before = String::new();
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let Ok(line) = self.lines.recv_timeout(left) else {
                panic!("no line with {text:?} after\n{before}");
            };
            let line = String::from_utf8_lossy(&line).into_owned();
            if line.contains(text) {
                return line;
            }
            before.push_str(&line);
            before.push('\n');
        }
    }

    /// Sends a signal, such as `INT`, `TERM` or `KILL`.
    pub fn signal(&self, name: &str) {
        let status = Command::new("sh")
            .args(["-c", &format!("kill -{name} {}", self.child.id())])
            .status();
        assert!(status.is_ok_and(|status| status.success()), "kill -{name}");
    }

    /// Waits until the program exits, and returns its status and its remaining output.
    pub fn finish(mut self) -> Output {
        let mut errors = self.child.stderr.take().expect("the errors are piped");
        let errors = thread::spawn(move || {
            let mut text = Vec::new();
            let _ = errors.read_to_end(&mut text);
            text
        });
        let mut stdout = Vec::new();
        for line in &self.lines {
            stdout.extend_from_slice(&line);
            stdout.push(b'\n');
        }
        Output {
            status: self.wait(),
            stdout,
            stderr: errors.join().expect("reading does not panic"),
        }
    }

    /// Waits until the program exits.
    pub fn wait(&mut self) -> ExitStatus {
        self.child.wait().expect("the child is ours")
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        // A test that fails has not stopped the processes that the program has started.
        if thread::panicking() && cfg!(target_os = "linux") {
            for pid in survivors(&self.mark) {
                let kill = format!("kill -KILL {pid}");
                let _ = Command::new("sh").args(["-c", &kill]).status();
            }
        }
    }
}

/// Returns the IDs of the running processes that have this mark.
fn survivors(mark: &str) -> Vec<u32> {
    let entry = format!("{MARK}={mark}");
    let is_marked = |process: &Path| {
        // An unreadable process belongs to another user, so it is not part of the run.
        fs::read(process.join("environ")).is_ok_and(|variables| {
            variables
                .split(|&byte| byte == 0)
                .any(|v| v == entry.as_bytes())
        })
    };
    fs::read_dir("/proc")
        .expect("/proc can be read")
        .flatten()
        .filter(|process| is_marked(&process.path()))
        .filter_map(|process| process.file_name().to_str()?.parse().ok())
        .collect()
}
