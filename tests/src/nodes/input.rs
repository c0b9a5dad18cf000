//! The input of a node process: its settings and its commands.

use std::io::BufRead;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// What a node is told on its command line, as JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NodeSettings {
    /// Its name in the cluster `lab`.
    pub name: String,
    /// Where it listens.
    pub listen: SocketAddr,
    /// Where others may be.
    pub seeds: Vec<SocketAddr>,
    /// The folder of certificates and the gossip key.
    pub dir: PathBuf,
    /// How many parcels of each kind it sends to each other node in a second. None: no traffic.
    pub parcels_per_s: u32,
}

/// Lines of the standard input, read by a thread of their own.
pub(crate) fn orders() -> mpsc::Receiver<String> {
    let (sender, receiver) = mpsc::channel(16);
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines().map_while(Result::ok) {
            if sender.blocking_send(line).is_err() {
                return;
            }
        }
    });
    receiver
}
