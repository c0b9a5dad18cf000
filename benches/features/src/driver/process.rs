//! A child process that reads and prints lines.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use super::Failure;

/// A process that prints no line for this long has failed.
const LINE_TIMEOUT: Duration = Duration::from_secs(60);

/// A running process, which is killed on drop. It also exits when its input closes, so it cannot
/// outlive the driver.
pub(super) struct Process {
    child: Child,
    input: ChildStdin,
    lines: Receiver<String>,
}

impl Process {
    pub(super) fn start(command: &mut Command) -> Result<Process, Failure> {
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let input = child.stdin.take().expect("the input is a pipe");
        let output = child.stdout.take().expect("the output is a pipe");

        // A read from a pipe has no timeout, but a read from a channel has one.
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            let mut printed = BufReader::new(output).lines().map_while(Result::ok);
            printed.try_for_each(|line| sender.send(line))
        });
        Ok(Process {
            child,
            input,
            lines,
        })
    }

    pub(super) fn id(&self) -> u32 {
        self.child.id()
    }

    pub(super) fn write(&mut self, line: &str) -> Result<(), Failure> {
        Ok(self.input.write_all(format!("{line}\n").as_bytes())?)
    }

    pub(super) fn read(&mut self) -> Result<String, Failure> {
        match self.lines.recv_timeout(LINE_TIMEOUT) {
            Ok(line) => Ok(line),
            Err(RecvTimeoutError::Timeout) => {
                Err(format!("the process printed nothing within {LINE_TIMEOUT:?}").into())
            }
            Err(RecvTimeoutError::Disconnected) => {
                Err(format!("the process ended with {}", self.child.wait()?).into())
            }
        }
    }

    /// Reads a line that must be `expected`.
    pub(super) fn expect(&mut self, expected: &str) -> Result<(), Failure> {
        let line = self.read()?;
        if line != expected {
            return Err(format!("the process printed {line:?}, not {expected:?}").into());
        }
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
