//! The input of a node process: its settings and its commands.

use std::io::BufRead;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// The settings of a node, passed as JSON on its command line.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NodeSettings {
    /// The node's name in the cluster `lab`.
    pub name: String,
    /// The listen address.
    pub listen: SocketAddr,
    /// The addresses of the seed nodes.
    pub seeds: Vec<SocketAddr>,
    /// The directory of the certificates and the gossip key.
    pub dir: PathBuf,
    /// The number of parcels of each kind per peer and second. 0 disables the traffic.
    pub parcels_per_s: u32,
}

/// Lines of the standard input, read by a thread of their own.
pub fn orders() -> mpsc::Receiver<String> {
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
