//! Fast failure detection through refused TCP connections.
//!
//! A process holds its port for as long as it runs. A host that refuses a connection to that port
//! therefore shows that the process has exited, without a wait for the suspicion timeout. A host
//! that is cut off, dead or suspended does not respond, and the suspicion runs as usual.

use std::io;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::env::net::TcpStream;

use super::AgentHandle;
use crate::swim::NodeId;

/// The connect timeout. A reachable host responds sooner.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(1);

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
        let connected = timeout(ANSWER_TIME_MAX, TcpStream::connect(addr)).await;
        if matches!(connected, Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused) {
            self.note_refused(id).await;
        }
    }
}
