//! Remote actor references: tell, ask and monitor actors on other nodes over TCP and TLS.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! A node [exposes](Links::expose) actors under names. Other nodes hold a [`RemoteRef`] to a name
//! on one *boot* (process lifetime) of that node. Messages implement [`RemoteMessage`], which gives
//! their type a name and a version, and are encoded with MessagePack or postcard.
//!
//! # Guarantees
//!
//! * A tell is delivered **at most once**, and the messages of one sender stay in order.
//! * A *link* is one TCP connection, opened by the node that holds the references. It belongs to
//!   one boot of each node, so a message for one boot never reaches another.
//! * A full mailbox makes remote senders wait, as it does local ones. Flow control is
//!   [credit-based](Window), so a slow actor delays only its own senders.
//! * An ask does not start long after its deadline. A frame has the remaining time, and a link
//!   discards its frames after a pause or a partition of more than [`LinkConfig::silence_max`]. An ask
//!   is thus at most 10 seconds late by default, or 27 if it has waited for a new link. This assumes
//!   that the link is not congested, and that the monotonic clocks count each pause.
//! * Frames, queues, backlogs, channels, asks, handshakes and [nesting](DEPTH_MAX) are bounded.
//! * A message that is not delivered is returned to its sender, fails its ask, or is counted in a
//!   [`LinkCount`].
//!
//! # Limits
//!
//! Encryption is the job of the [transport]. The handshake proves that both ends have the cluster
//! key. With TLS, it also checks that each certificate was issued for the node that presents it.
//!
//! Messages are not stored. Only [`RemoteRef::deliver`] resends a message, until it is acknowledged
//! or its deadline passes.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]

mod acknowledged;
mod alarm;
mod auth;
mod channel;
mod coalescing;
mod codec;
mod config;
mod counters;
mod credit;
mod deliveries;
mod dial;
mod directory;
#[doc(hidden)]
pub mod endpoint;
mod error;
mod exposed;
pub mod frame;
mod handshake;
mod inbound;
mod lane;
mod large;
mod links;
mod message;
mod monitor;
mod numbered;
mod outbox;
mod peer;
mod pipe;
mod queue;
mod read_timeouts;
mod reference;
mod relay;
#[doc(hidden)]
pub mod repeatable;
mod shared_bytes;
mod ticket;
pub mod transport;
mod trial;

pub use acknowledged::{DeliveryError, RemoteDelivery};
pub use auth::{KEY_BYTES, LinkKeys};
pub use codec::{CodecError, Payload, from_message_pack, from_postcard};
pub use config::{LinkConfig, LinkConfigError};
#[doc(hidden)]
pub use counters::Refused;
pub use counters::{LinkCount, LinkCounters};
pub use credit::Window;
pub use directory::{Directory, Location};
pub use error::{ExposeError, RemoteAskError, RemoteTellError, UnknownTarget};
pub use frame::{OpenRefusal, Refusal};
pub use handshake::{PROTOCOL, PROTOCOL_MIN};
pub use lane::Lane;
#[doc(hidden)]
pub use links::Shared as LinksShared;
pub use links::{LinkIdentity, Links, LinksError};
pub use message::RemoteMessage;
pub use monitor::RemoteMonitor;
pub use reference::{RemoteAsk, RemoteRef, RemoteTell};
pub use shared_bytes::SharedBytes;

/// The deepest nesting of a message or a reply, in levels.
///
/// Each struct, tuple, sequence, map, `Some` and enum variant with data is one level. A deeper
/// value is refused by its sender, and by a receiver that gets it anyway. A value is also refused
/// if its levels need more than 1 MiB of stack, which only very large recursive types do.
pub const DEPTH_MAX: usize = treewarden_runtime::wire::codec::DEPTH_MAX;

/// The maximum length of the name under which an actor is exposed, in bytes.
pub const TARGET_BYTES_MAX: usize = 255;
