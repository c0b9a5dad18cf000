//! Remote actor references: tell, ask and monitor actors on other nodes over TCP and TLS.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! This is the layer below `treewarden::cluster`. To call an actor on another node, start there,
//! with the client that `#[treewarden::actor(remote = "..")]` generates.
//!
//! A node exposes actors under names. Other nodes hold a [`RemoteRef`] to a name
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
//!   that neither the link nor its decoding is congested, and that the monotonic clocks count each pause.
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
//!
#![doc = include_str!("../docs/messages.md")]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![forbid(unsafe_code)]

mod codec;
mod config;
mod connection;
mod counters;
mod credit;
mod error;
#[doc(hidden)]
pub mod frame;
mod inbound;
mod lane;
mod links;
mod message;
mod outbound;
mod reference;
pub mod transport;

pub use codec::shared_bytes::SharedBytes;
pub use codec::{CodecError, DEPTH_MAX, Payload, from_message_pack, from_postcard};
pub use config::{LinkConfig, LinkConfigError, TARGET_BYTES_MAX};
#[doc(hidden)]
pub use connection::{auth::LinkKeys, handshake::PROTOCOL};
#[doc(hidden)]
pub use counters::Refused;
pub use counters::{LinkCount, LinkCounters};
pub use credit::Window;
pub use error::{ExposeError, RemoteAskError, RemoteTellError, UnknownTarget};
#[doc(inline)]
pub use frame::{OpenRefusal, Refusal};
#[doc(hidden)]
pub use inbound::endpoint;
#[doc(hidden)]
pub use inbound::overdraft::Overdraft;
pub use lane::Lane;
pub use links::LinksError;
#[doc(hidden)]
pub use links::Shared as LinksShared;
#[doc(hidden)]
pub use links::directory::{Directory, Location};
#[doc(hidden)]
pub use links::status::LinkStatus;
#[doc(hidden)]
pub use links::{LinkIdentity, Links};
pub use message::RemoteMessage;
pub use outbound::monitor::RemoteMonitor;
#[doc(hidden)]
pub use outbound::peer::Awaiting;
pub use reference::acknowledged::{DeliveryError, RemoteDelivery};
pub use reference::{RemoteAsk, RemoteRef, RemoteTell};
#[doc(hidden)]
pub use reference::{link_wait::LinkWait, packed::Packed, repeatable};
