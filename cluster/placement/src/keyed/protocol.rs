//! The messages between the coordinator and the hosts of a keyed set, and their names.

use serde::{Deserialize, Serialize};
use treewarden_cluster::{
    Node,
    internal::{BUCKET_PREFIX, BUCKETS},
    membership::NodeId,
    remote::{Lane, RemoteMessage, RemoteRef},
};
use treewarden_runtime::Reply;

/// A set of buckets, with one bit for each.
pub(super) type Buckets = u128;

const _: () = assert!(Buckets::BITS as usize == BUCKETS);

/// Returns the buckets of a set in ascending order.
pub(super) fn each(buckets: Buckets) -> impl Iterator<Item = usize> {
    (0..BUCKETS).filter(move |bucket| buckets & only(*bucket) != 0)
}

pub(super) fn only(bucket: usize) -> Buckets {
    1 << bucket
}

/// Its order is `None` if the sender only checks that the receiver has the same version.
#[derive(Serialize, Deserialize)]
pub(super) struct Request(pub(super) Option<Order>, pub(super) Reply<Report>);

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/keyed";
    const VERSION: u32 = 2;
}

/// Asks a host to pass an order on to a node to which the coordinator has no link.
#[derive(Serialize, Deserialize)]
pub(super) struct Forward {
    pub(super) to: NodeId,
    pub(super) order: Order,
    pub(super) reply: Reply<Outcome>,
}

impl RemoteMessage for Forward {
    const NAME: &'static str = "treewarden/keyed-forward";
    const VERSION: u32 = 2;
}

/// The result of sending an order.
#[derive(Serialize, Deserialize)]
pub(super) enum Outcome {
    Reported(Report),
    /// The order may have taken effect.
    Unknown,
}

/// The state that a host should have.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Order {
    /// The revision of the host's last report. With any other value, the host only reports. Each
    /// order raises the revision, so a delayed order cannot take effect after a later one.
    pub(super) revision: Option<u64>,
    /// The buckets for which the host accepts calls. It closes all others.
    pub(super) open: Buckets,
    /// The other hosts that may still run actors of this host's buckets.
    pub(super) predecessors: Vec<Predecessor>,
    /// The buckets that another host has open too, so that no heir will claim them.
    pub(super) duplicates: Buckets,
    /// The buckets that no host has had.
    pub(super) unused: Buckets,
    /// The greatest epoch that a host has reported.
    pub(super) epoch: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Predecessor {
    pub(super) node: NodeId,
    pub(super) revision: u64,
    pub(super) buckets: Buckets,
}

/// The state that a host has.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) revision: u64,
    /// Whether the host may run actors.
    pub(super) is_serving: bool,
    /// The buckets that accept calls.
    pub(super) open: Buckets,
    /// The open buckets, and the closed ones whose actors have not all stopped.
    pub(super) running: Buckets,
    /// The buckets that have actors.
    pub(super) in_use: Buckets,
    /// The closed buckets that no heir has claimed, and that the host can open again.
    pub(super) unclaimed: Buckets,
    /// The greatest epoch of its buckets.
    pub(super) epoch: u64,
}

/// Returns the name under which each host of the keyed set `name` serves requests.
pub(super) fn host_target(name: &str) -> String {
    format!("{BUCKET_PREFIX}{name}")
}

/// Returns the name under which each host of the keyed set `name` serves a [`Forward`].
pub(super) fn forward_target(name: &str) -> String {
    format!("~forward/{name}")
}

pub(super) fn host_on(node: &Node, there: &NodeId, name: &str) -> RemoteRef<Request> {
    node.remote(there, &host_target(name)).on(Lane::Control)
}

/// Returns the name of the singleton for which only the host on this node is a candidate.
pub(super) fn host_singleton(name: &str, node: &NodeId) -> String {
    format!("~{name}@{}", node.name)
}
