//! The driver's handle on its worker processes, which are copies of this program.

use std::process::{Child, Command, Stdio};
use std::{env, time::Duration};

use treewarden::cluster::{Node, node::Key};
use treewarden::prelude::Failure;

use crate::log;
use crate::worker::{CounterMsg, GROUP, KEY_VARIABLE};

/// The running worker processes. Dropping this value kills them.
pub(crate) struct Workers(Vec<Child>);

impl Workers {
    /// Starts three workers, and waits until their counters have joined the group.
    pub(crate) async fn start(driver: &Node, key: &Key) -> Result<Self, Failure> {
        let mut workers = Self(Vec::new());
        for name in ["w1", "w2", "w3"] {
            let child = Command::new(env::current_exe()?)
                .args(["--worker", name, &driver.local_addr().to_string()])
                .env(KEY_VARIABLE, key.to_hex())
                .stdin(Stdio::piped())
                .spawn()?;
            log(format!("started worker {name} as process {}", child.id()));
            workers.0.push(child);
        }

        for _ in 0..3000 {
            workers.check()?;
            let joined = driver.groups().members::<CounterMsg>(GROUP).len();
            if joined >= workers.0.len() {
                log(format!("counting on {joined} workers"));
                return Ok(workers);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Err(Failure::msg("the workers did not join within a minute"))
    }

    /// Kills a worker without warning, which is `SIGKILL` on Unix.
    pub(crate) fn kill_one(&mut self) -> Result<(), Failure> {
        self.0[0].kill()?;
        self.0[0].wait()?;
        self.check()
    }

    /// Logs and removes the workers that have exited. Fails if none is left.
    pub(crate) fn check(&mut self) -> Result<(), Failure> {
        self.0.retain_mut(|child| {
            let Ok(Some(status)) = child.try_wait() else {
                return true;
            };
            log(format!("process {} has exited ({status})", child.id()));
            false
        });
        if self.0.is_empty() {
            return Err(Failure::msg("failed to count: all workers have exited"));
        }
        Ok(())
    }
}

impl Drop for Workers {
    fn drop(&mut self) {
        for child in &mut self.0 {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
