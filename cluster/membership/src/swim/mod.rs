//! The SWIM membership protocol: members, their states and metadata, events and settings.
//!
//! SWIM (Das, Gupta and Motivala, 2002) detects failures. Lifeguard (Dadgar, Phillips and Currey,
//! 2018) keeps slow members from suspecting healthy ones. Anti-entropy repairs lost gossip.
//!
//! A suspicion that times out makes a member *unreachable*, which the member can always refute.
//! Only a [policy](crate::partition), an operator or the member's own leave makes it *down*, which
//! is final for that boot.
//!
//! Members trust each other, so any holder of the cluster key can forge updates. Sockets and
//! encryption are in [`agent`](crate::agent) and [`datagram`](crate::datagram).
//!
//! # Failure detection
//!
//! 1. **Probe.** In each interval, a member pings one other member from a shuffled list. Without a
//!    timely ack, it asks up to three others to ping the target. It identifies the target by name,
//!    so a relay sends only to members that it knows. Unless the target is already suspect, the
//!    ping is also repeated over a stream.
//! 2. **Suspect.** Without an ack by the end of the interval, the target becomes suspect, and the
//!    suspicion is gossiped. A relay that gets no ack sends a *nack*.
//! 3. **Confirm.** About 2K random members that receive the suspicion volunteer to probe the
//!    suspect next. A real failure is therefore confirmed quickly, and a false suspicion reaches
//!    its subject on several paths.
//! 4. **Time out.** A suspect that does not refute in time becomes unreachable. Each confirmation
//!    shortens the timeout.
//! 5. **Verify.** A member that receives *unreachable* treats it as *suspect* until the minimum
//!    timeout has also passed locally.
//!
//! A member with poor local health waits longer. Its counter increases with each nack that is
//! missing from a failed probe, each suspicion of itself and each pause. It decreases with each
//! successful probe.
//!
//! Flapping members cause most of the gossip in a cluster that has any. Four rules limit that,
//! without delaying updates about other members:
//!
//! - Updates about a flapping member are sent less often.
//! - An unreachable member suspects no others, because it could not receive their responses. When
//!   it learns that it was unreachable, it withdraws the suspicions that only it had.
//! - Contact must last for a while before a member rejoins.
//! - A member that was declared down tries one address at a time while it gets no response.
//!
//! # Differences from HashiCorp's memberlist
//!
//! - A member is a name with a boot, and incarnations have 48 bits. A restarted process cannot
//!   inherit the death of its predecessor.
//! - *Unreachable* and *down* are separate states. In memberlist, *dead* is both.
//! - Confirmed suspicions are shorter (alpha 1.5 instead of 4), because volunteers confirm them.
//!   Unconfirmed ones are equally long (beta 16 instead of 6).
//! - Local health scales the timeout as well as the interval, as in the Lifeguard paper.
//! - A verdict does not bind members that have not received the suspicion.
//! - Dead members are retried forever, so a partition heals without an operator.
//! - The number of retransmissions is rounded up after the multiplication. Among 10 members, an
//!   update is sent 5 times instead of 8.

mod address;
mod broadcasts;
mod candidacy;
mod claim;
mod config;
mod event;
mod health;
mod identity;
mod machine;
mod metadata;
mod notice;
mod notices;
mod seed_list;
mod suspicion;
mod table;
mod timers;
#[doc(hidden)]
pub mod wire;

#[doc(hidden)]
pub use address::canonical;
pub(crate) use address::for_ipv6_socket;
#[doc(hidden)]
pub use candidacy::Candidacy;
#[doc(hidden)]
pub use claim::{Claim, Update};
pub use claim::{DownReason, State};
pub(crate) use config::PACKET_BYTES_MAX;
pub use config::{Config, ConfigError, Lifeguard, PACKET_BYTES_MIN};
pub use event::{Event, MemberInfo, Stats};
#[doc(hidden)]
pub use event::{StreamCall, Transmit};
#[doc(hidden)]
pub use identity::Identity;
pub use identity::{BootUid, NAME_BYTES_MAX, NameError, NodeId, NodeName};
pub use machine::CommandError;
#[doc(hidden)]
pub use machine::{Machine, check_record};
pub use metadata::{CORDON, CUT_OFF, Metadata, MetadataError, RECORD_BYTES_MAX, Record};
pub use notice::{
    NOTICE_BYTES_MAX, NOTICE_NAME_BYTES_MAX, NOTICES_OF_ONES_OWN_MAX, Notice, NoticeError,
};
#[doc(hidden)]
pub use seed_list::Resolved;
/// The seeded pseudo-random number generator of the state machine.
#[doc(hidden)]
pub use treewarden_base::random::Random as Rng;
