//! Turns each line of a process's output into a log event.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncRead, BufReader};
use tokio::process::Child;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use treewarden_base::task;

use super::Readiness;

/// The maximum length of a line, in bytes. Longer lines are truncated.
const LINE_BYTES_MAX: usize = 8 * 1024;

/// How long to keep reading after the process has exited. Its output is already in the pipe.
const REST: Duration = Duration::from_millis(500);

/// The tasks that read the output of one process. Dropping this aborts them.
pub(super) struct Lines {
    readers: JoinSet<()>,
    was_ready: Arc<Notify>,
}

#[derive(Clone, Copy)]
enum Stream {
    Stdout,
    Stderr,
}

impl Lines {
    /// Starts a reader for each output stream that is piped.
    pub(super) fn of(child: &mut Child, path: &Arc<str>, ready_when: Option<Readiness>) -> Self {
        let was_ready = Arc::new(Notify::new());
        let mut readers = JoinSet::new();
        if let Some(stdout) = child.stdout.take() {
            let told = (ready_when.clone(), was_ready.clone());
            readers.spawn(task::erased(read(
                stdout,
                Stream::Stdout,
                path.clone(),
                told,
            )));
        }
        if let Some(stderr) = child.stderr.take() {
            let told = (ready_when, was_ready.clone());
            readers.spawn(task::erased(read(
                stderr,
                Stream::Stderr,
                path.clone(),
                told,
            )));
        }
        Lines { readers, was_ready }
    }

    /// Waits for a line that reports that the process is ready.
    pub(super) async fn ready(&self) {
        self.was_ready.notified().await;
    }

    /// Reads the remaining output after the process has exited. Returns whether a readiness line
    /// was read that `ready` has not yet reported.
    pub(super) async fn finish(&mut self) -> bool {
        let all = async { while self.readers.join_next().await.is_some() {} };
        // A process that inherited a pipe and left the group may keep the pipe open.
        let _ = tokio::time::timeout(REST, all).await;
        self.ready().now_or_never().is_some()
    }
}

async fn read(
    stream: impl AsyncRead + Unpin,
    which: Stream,
    path: Arc<str>,
    (ready_when, was_ready): (Option<Readiness>, Arc<Notify>),
) {
    let mut stream = BufReader::new(stream);
    let mut line = Vec::new();
    while let Ok(Some(cut)) = next_line(&mut stream, &mut line).await {
        let text = String::from_utf8_lossy(&line);
        match which {
            Stream::Stdout => tracing::info!(%path, cut_bytes = cut, "{text}"),
            Stream::Stderr => tracing::warn!(%path, cut_bytes = cut, "{text}"),
        }
        if ready_when.as_ref().is_some_and(|is_ready| is_ready(&text)) {
            was_ready.notify_one();
        }
    }
}

/// Reads the next line into `line`, without its line ending. Returns the number of truncated bytes,
/// or `None` at the end of the stream.
async fn next_line(
    stream: &mut (impl AsyncBufRead + Unpin),
    line: &mut Vec<u8>,
) -> std::io::Result<Option<usize>> {
    line.clear();
    let mut cut = 0;
    let mut any = false;
    loop {
        let buffer = stream.fill_buf().await?;
        if buffer.is_empty() {
            return Ok(any.then_some(cut));
        }
        any = true;
        let end = buffer.iter().position(|&byte| byte == b'\n');
        let part = &buffer[..end.unwrap_or(buffer.len())];
        let fits = part.len().min(LINE_BYTES_MAX - line.len());
        line.extend_from_slice(&part[..fits]);
        cut += part.len() - fits;
        let used = part.len() + usize::from(end.is_some());
        stream.consume(used);
        if end.is_some() {
            if line.last() == Some(&b'\r') {
                line.pop();
            }
            return Ok(Some(cut));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn lines_are_found_and_bounded() {
        let long = "x".repeat(3 * LINE_BYTES_MAX);
        let text = format!("one\r\n\n{long}\nlast without an end");
        // Use a small buffer, so that lines span several reads.
        let mut stream = BufReader::with_capacity(7, text.as_bytes());
        let mut line = Vec::new();
        let mut found = Vec::new();
        while let Some(cut) = next_line(&mut stream, &mut line).await.unwrap() {
            found.push((line.len(), cut));
        }
        let last = "last without an end".len();
        let expected = [
            (3, 0),
            (0, 0),
            (LINE_BYTES_MAX, 2 * LINE_BYTES_MAX),
            (last, 0),
        ];
        assert_eq!(found, expected);
    }
}
