//! The server process of a measurement, which is a second instance of this program.

use std::error::Error;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

/// A server process, which ends when this value is dropped.
pub struct Server {
    process: Child,
    /// The first line that the server printed.
    pub hello: String,
}

impl Server {
    /// Starts this program with `args`, and waits for its first line.
    pub fn start(args: &[&str]) -> Result<Self, Box<dyn Error>> {
        let mut process = Command::new(std::env::current_exe()?)
            .args(args)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let stdout = process.stdout.take().ok_or("the server has no output")?;
        let mut hello = String::new();
        BufReader::new(stdout).read_line(&mut hello)?;
        Ok(Self {
            process,
            hello: hello.trim().to_owned(),
        })
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Creates the runtime for either side. It has two workers regardless of the machine, unless
/// `TOKIO_WORKER_THREADS` is set.
pub fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    if std::env::var_os("TOKIO_WORKER_THREADS").is_none() {
        builder.worker_threads(2);
    }
    builder.enable_all().build()
}

/// Resolves when standard input is closed, which means that the parent process is gone.
pub async fn until_the_input_ends() {
    let _ =
        tokio::task::spawn_blocking(|| std::io::copy(&mut std::io::stdin(), &mut std::io::sink()))
            .await;
}
