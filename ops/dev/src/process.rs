//! [`Process`]: one run of a node, with the tasks that report its output, readiness and exit.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::process::{ChildStdin, Command};
use tokio::sync::mpsc::{self, Receiver, Sender};
use tokio::time::{sleep, timeout};
use treewarden_base::sync::MutexExt;

use crate::layout::Layout;
use crate::machine::Event;
use crate::{DevError, LocalCluster};

/// Longer lines are split.
const LINE_BYTES_MAX: u64 = 64 << 10;
/// How many typed lines may wait for a node to read them.
const INPUT_LINES_MAX: usize = 1024;
const PROBE_EVERY: Duration = Duration::from_millis(200);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the last output, in case a process outside the group holds the pipes.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

/// Dropping it kills the process group.
pub(crate) struct Process {
    group: Group,
    input: Sender<String>,
}

/// The ID of a process group, or `None` once the system may have reused it.
#[derive(Clone)]
struct Group(Arc<Mutex<Option<Pid>>>);

impl Group {
    fn signal(&self, signal: Signal) {
        if let Some(group) = *self.0.locked() {
            // It fails only if all processes of the group have exited.
            let _ = kill_process_group(group, signal);
        }
    }
}

impl Process {
    /// Starts the program as the node with this number. Its output, readiness and exit arrive as
    /// `events`.
    pub(crate) fn start(
        cluster: &LocalCluster,
        layout: &Layout,
        node: usize,
        events: &Sender<Event>,
    ) -> Result<Self, DevError> {
        let program = &cluster.program;
        let stdin = if cluster.has_input {
            Stdio::piped()
        } else {
            Stdio::null()
        };
        // Group 0 makes the node the leader of a new process group, whose ID is its process ID. A
        // signal to the group also reaches its children, and the terminal's Ctrl-C does not reach
        // it.
        let mut child = Command::new(&program[0])
            .args(&program[1..])
            .envs(layout.variables(node))
            .process_group(0)
            .stdin(stdin)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| DevError::Spawn {
                program: program[0].clone(),
                error,
            })?;
        let pid = child.id().and_then(|id| Pid::from_raw(id.cast_signed()));
        let group = Group(Arc::new(Mutex::new(pid)));

        let (input, lines) = mpsc::channel(INPUT_LINES_MAX);
        if let Some(stdin) = child.stdin.take() {
            tokio::spawn(write_lines(lines, stdin));
        }
        let stdout = child.stdout.take().expect("it is piped");
        let stderr = child.stderr.take().expect("it is piped");
        let outputs = [
            tokio::spawn(forward(stdout, node, events.clone())),
            tokio::spawn(forward(stderr, node, events.clone())),
        ];
        let probe = tokio::spawn(until_ready(
            layout.operate_port(node),
            layout.ready_file(node),
            node,
            events.clone(),
        ));

        // The exit is reported after the last output, which usually explains it.
        let events = events.clone();
        let own = group.clone();
        tokio::spawn(async move {
            let status = child.wait().await;
            // Otherwise the probe would continue, and could report the node's next run as ready.
            probe.abort();
            // A wrapper script may have left its children behind.
            own.signal(Signal::KILL);
            // The system may now reuse the ID of the group, so it must get no further signal.
            *own.0.locked() = None;
            for output in outputs {
                let _ = timeout(OUTPUT_TIMEOUT, output).await;
            }
            let status = status.map_or_else(|error| error.to_string(), |status| status.to_string());
            let _ = events.send(Event::Exited(node, status)).await;
        });

        Ok(Self { group, input })
    }

    /// Queues a line for the node's standard input. Returns `false` if the node has exited, or has
    /// too many unread lines.
    pub(crate) fn send(&self, line: String) -> bool {
        self.group.0.locked().is_some() && self.input.try_send(line + "\n").is_ok()
    }

    pub(crate) fn signal(&self, signal: Signal) {
        self.group.signal(signal);
    }

    /// Sends `SIGTERM`, and kills the process if it has not exited after `limit`.
    pub(crate) fn stop(&self, limit: Duration) {
        self.signal(Signal::TERM);
        let group = self.group.clone();
        tokio::spawn(async move {
            sleep(limit).await;
            group.signal(Signal::KILL);
        });
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
    }
}

async fn forward(output: impl AsyncRead + Unpin, node: usize, events: Sender<Event>) {
    let mut output = BufReader::new(output);
    let mut line = Vec::new();
    while let Ok(1..) = (&mut output)
        .take(LINE_BYTES_MAX)
        .read_until(b'\n', &mut line)
        .await
    {
        let text = String::from_utf8_lossy(&line).trim_end().to_owned();
        line.clear();
        if events.send(Event::Line(node, text)).await.is_err() {
            return;
        }
    }
}

async fn write_lines(mut lines: Receiver<String>, mut stdin: ChildStdin) {
    while let Some(line) = lines.recv().await {
        if stdin.write_all(line.as_bytes()).await.is_err() {
            return;
        }
    }
}

/// An app reports that it is ready on `port`, and any other node by creating `file`.
async fn until_ready(port: u16, file: PathBuf, node: usize, events: Sender<Event>) {
    while !file.exists() && !matches!(timeout(PROBE_TIMEOUT, is_ready(port)).await, Ok(Ok(true))) {
        sleep(PROBE_EVERY).await;
    }
    let _ = events.send(Event::Ready(node)).await;
}

async fn is_ready(port: u16) -> std::io::Result<bool> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    let request = b"GET /readyz HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\n\r\n";
    stream.write_all(request).await?;
    let mut status = [0; 12];
    stream.read_exact(&mut status).await?;
    Ok(&status == b"HTTP/1.1 200")
}
