//! Turns each line of a process's output into a log event.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::Child;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use treewarden_base::task;
use treewarden_runtime::Panic;
use treewarden_runtime::plumbing::contain;

use super::Readiness;

/// The maximum length of a line, in bytes. Longer lines are truncated.
const LINE_BYTES_MAX: usize = 8 * 1024;

/// How long to keep reading after the process has exited. Its output is already in the pipe.
const REST: Duration = Duration::from_millis(500);

/// The tasks that read the output of one process. Dropping this aborts them.
pub(super) struct Lines {
    readers: JoinSet<()>,
    check: Arc<ReadinessCheck>,
}

/// The result of the readiness condition: it has accepted a line, or it has panicked.
type Verdict = Result<(), Panic>;

/// The readiness condition of one process, which the readers of both streams share.
struct ReadinessCheck {
    is_ready: Option<Readiness>,
    verdict: OnceLock<Verdict>,
    /// Notified once, when `verdict` is set.
    decided: Notify,
}

impl ReadinessCheck {
    /// Passes a line to the condition, unless there already is a verdict.
    fn inspect(&self, line: &str) {
        let (Some(is_ready), None) = (&self.is_ready, self.verdict.get()) else {
            return;
        };
        let verdict = match contain(|| is_ready(line)) {
            Ok(false) => return,
            Ok(true) => Ok(()),
            Err(panic) => Err(panic),
        };
        if self.verdict.set(verdict).is_ok() {
            self.decided.notify_one();
        }
    }
}

#[derive(Clone, Copy)]
enum Stream {
    Stdout,
    Stderr,
}

impl Lines {
    /// Starts a reader for each output stream that is piped.
    pub(super) fn of(child: &mut Child, path: &Arc<str>, ready_when: Option<Readiness>) -> Self {
        let check = Arc::new(ReadinessCheck {
            is_ready: ready_when,
            verdict: OnceLock::new(),
            decided: Notify::new(),
        });
        let mut readers = JoinSet::new();
        if let Some(stdout) = child.stdout.take() {
            let reader = read(stdout, Stream::Stdout, path.clone(), check.clone());
            readers.spawn(task::erased(reader));
        }
        if let Some(stderr) = child.stderr.take() {
            let reader = read(stderr, Stream::Stderr, path.clone(), check.clone());
            readers.spawn(task::erased(reader));
        }
        Lines { readers, check }
    }

    /// Waits for the verdict of the readiness condition. Only one call returns.
    pub(super) async fn verdict(&self) -> Verdict {
        self.check.decided.notified().await;
        let verdict = self.check.verdict.get().cloned();
        verdict.expect("the verdict is set before the notification")
    }

    /// Reads the remaining output after the process has exited. Returns the verdict of the
    /// readiness condition, if there is one.
    pub(super) async fn finish(&mut self) -> Option<Verdict> {
        let all = async { while self.readers.join_next().await.is_some() {} };
        // A process that inherited a pipe and left the group may keep the pipe open.
        let _ = tokio::time::timeout(REST, all).await;
        self.check.verdict.get().cloned()
    }
}

async fn read(
    stream: impl AsyncRead + Unpin,
    which: Stream,
    path: Arc<str>,
    check: Arc<ReadinessCheck>,
) {
    let mut stream = LineReader::new(BufReader::new(stream));
    let mut line = Vec::new();
    while let Ok(Some(cut)) = stream.next_line(&mut line).await {
        let text = String::from_utf8_lossy(&line);
        match which {
            Stream::Stdout => tracing::info!(%path, cut_bytes = cut, "{text}"),
            Stream::Stderr => tracing::warn!(%path, cut_bytes = cut, "{text}"),
        }
        check.inspect(&text);
    }
}

/// Splits a stream into lines that end with `\n`, `\r\n` or `\r`.
struct LineReader<R> {
    stream: R,
    /// Whether the last byte was a `\r`, so that a following `\n` belongs to the same line ending.
    is_after_return: bool,
}

impl<R: AsyncBufRead + Unpin> LineReader<R> {
    fn new(stream: R) -> Self {
        LineReader {
            stream,
            is_after_return: false,
        }
    }

    /// Reads the next line into `line`, without its line ending. Returns the number of truncated
    /// bytes, or `None` at the end of the stream.
    async fn next_line(&mut self, line: &mut Vec<u8>) -> std::io::Result<Option<usize>> {
        line.clear();
        let mut cut = 0;
        loop {
            let buffer = self.stream.fill_buf().await?;
            if buffer.is_empty() {
                return Ok((!line.is_empty()).then_some(cut));
            }
            if std::mem::take(&mut self.is_after_return) && buffer[0] == b'\n' {
                self.stream.consume(1);
                continue;
            }

            let end = buffer.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            let part = &buffer[..end.unwrap_or(buffer.len())];
            let fits = part.len().min(LINE_BYTES_MAX - line.len());
            line.extend_from_slice(&part[..fits]);
            cut += part.len() - fits;

            self.is_after_return = end.is_some_and(|end| buffer[end] == b'\r');
            let used = part.len() + usize::from(end.is_some());
            self.stream.consume(used);
            if end.is_some() {
                return Ok(Some(cut));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn lines_are_found_and_bounded() {
        let long = "x".repeat(3 * LINE_BYTES_MAX);
        let text = format!("one\r\n\n1%\r{long}\nlast without an end");
        // Use a small buffer, so that lines span several reads.
        let mut stream = LineReader::new(BufReader::with_capacity(4, text.as_bytes()));
        let mut line = Vec::new();
        let mut found = Vec::new();
        while let Some(cut) = stream.next_line(&mut line).await.unwrap() {
            found.push((line.len(), cut));
        }
        let last = "last without an end".len();
        let expected = [
            (3, 0),
            (0, 0),
            (2, 0),
            (LINE_BYTES_MAX, 2 * LINE_BYTES_MAX),
            (last, 0),
        ];
        assert_eq!(found, expected);
    }
}
