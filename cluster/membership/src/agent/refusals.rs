//! Fast failure detection through refused TCP connections.
//!
//! A process holds its port for as long as it runs. A host that refuses a connection to that port
//! therefore shows that the process has exited, without a wait for the suspicion timeout. A host
//! that is cut off, dead or suspended does not respond, and the suspicion runs as usual.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::env::net::TcpStream;
use treewarden_base::task;

use super::AgentHandle;
use super::run::Command;
use crate::swim::NodeId;

/// The connect timeout. A reachable host responds sooner.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(1);

/// The maximum number of sockets that wait for the hosts of absent seeds.
const PORT_CHECKS_MAX: usize = 256;

impl AgentHandle {
    /// Connects to the boot's stream address, and reports a refused connection to the agent. The
    /// attempt takes at most a second.
    #[doc(hidden)]
    pub async fn look_whether_gone(&self, id: NodeId) {
        let member = self.member(id.name.as_str());
        let Some(member) = member.filter(|member| member.id == id) else {
            return;
        };
        let Some(addr) = member.record.metadata.stream_addr else {
            return;
        };
        if is_refused(addr).await {
            self.note_refused(id).await;
        }
    }
}

async fn is_refused(addr: SocketAddr) -> bool {
    let connected = timeout(ANSWER_TIME_MAX, TcpStream::connect(addr)).await;
    matches!(connected, Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused)
}

/// Checks the ports of absent seeds for the driver.
pub(super) struct PortChecks {
    commands: mpsc::WeakSender<Command>,
    running: JoinSet<()>,
}

impl PortChecks {
    pub(super) fn new(commands: mpsc::WeakSender<Command>) -> Self {
        Self {
            commands,
            running: JoinSet::new(),
        }
    }

    /// Connects to a seed in the background, and reports a refusal to the driver.
    pub(super) fn start(&mut self, addr: SocketAddr, now: Duration) {
        while self.running.try_join_next().is_some() {}
        if self.running.len() >= PORT_CHECKS_MAX {
            return;
        }

        let commands = self.commands.clone();
        self.running.spawn(task::erased(async move {
            if is_refused(addr).await
                && let Some(commands) = commands.upgrade()
            {
                let _ = commands.send(Command::Vacant(addr, now)).await; // The agent may have stopped.
            }
        }));
    }
}
