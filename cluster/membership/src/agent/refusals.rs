//! Looks whether a suspected process is gone: its host says so, if it is there itself.
//!
//! A process holds its port as long as it lives. So a host that refuses a connection there tells that the process has ended, and nobody has to
//! wait until it does not answer for long enough. A host that is cut off, dead or asleep says nothing, and the suspicion takes its course.

use std::io;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::env::net::TcpStream;

use super::AgentHandle;
use crate::swim::NodeId;

/// A host that is there answers sooner.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(1);

impl AgentHandle {
    /// Tells the agent if the host of that boot refuses connections to it. Takes a second at most.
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
