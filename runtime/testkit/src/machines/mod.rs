//! Simulated machines, for `TestCluster` and Treewarden's own simulations. This module is not part of
//! the public API.
//!
//! | File | Subject |
//! |---|---|
//! | `network`, `socket` | Packets in flight, and the sockets at their ends |
//! | `process` | A process without threads or disks, which runs in rounds of virtual time |

pub mod network;
pub mod process;
pub mod socket;
