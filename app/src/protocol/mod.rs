//! Everything that an app stores in its journals or sends to another node.
//!
//! `tests/released/FORMATS.md` lists the formats. Records are CBOR with named fields, so the
//! names of fields and variants are fixed, and those of types are not. These quirks keep earlier
//! releases working, and each has a test in `tests.rs`:
//!
//! | Quirk | Reason |
//! |---|---|
//! | [`Request`] and [`names_in`] read CBOR by its prefixes | Decoding each one would be too slow. |
//! | [`Origin::Pipelined`] is a variant, not a field | Release 0.1.2 must refuse it, not ignore it. |
//! | A [`CallAttempt`] looks like a malformed call | Release 0.1.3 must refuse it, not ignore its ID. |
//! | [`Refusal::interrupted`] is a failure with a fixed text | Earlier releases retry only known codes. |
//! | A [`RangeError`] has a code and a fixed text | Earlier releases send and expect only that text. |
//! | [`QueueKind`] is a prefix of a journal's name | Journals, pauses and suspects store that name. |
//! | A [`Note`] is a `tried` event of the ID 0 | Earlier releases refuse unknown events. |
//! | A dead letter has its [`Sender`] in its reason | The event has no spare field. |
//! | A schedule stores an undecodable command | Release 0.1.2 would run the real one only once. |
//! | Internal timers have [overlong names](timer_names) | Handlers may use every shorter name. Level 3 stores [the parts](compact). |

mod activity;
mod answers;
pub(crate) mod broadcasts;
mod call_id;
mod cause_id;
mod causes;
pub(crate) mod command_history;
mod compact;
#[cfg(feature = "cron")]
pub(crate) mod cron;
mod decoders;
mod encoding;
pub(crate) mod entered;
pub(crate) mod exact;
pub(crate) mod feed;
mod holds;
mod idempotency_key;
pub(crate) mod inspection;
pub mod key_parts;
mod keys;
mod lanes;
mod lineage;
mod origin;
pub(crate) mod outline;
mod position;
mod progress;
mod queues;
pub(crate) mod records;
pub(crate) mod refusal;
mod remote;
#[cfg(feature = "cluster")]
pub(crate) mod replicas;
mod request;
mod selection;
mod senders;
mod service;
#[cfg(feature = "postgres")]
pub(crate) mod sql_inbox;
#[cfg(feature = "postgres")]
pub(crate) mod sql_owner;
pub(crate) mod subscriptions;
mod suspect;
#[cfg(test)]
mod tests;
mod timer;
mod timer_names;
mod trace;
mod variants;
mod view;
mod write_token;

pub use self::{
    activity::*, answers::*, idempotency_key::*, position::*, selection::*, view::*, write_token::*,
};
pub(crate) use self::{
    call_id::*, cause_id::*, causes::*, compact::*, decoders::*, encoding::*, holds::*, keys::*,
    lanes::*, lineage::*, origin::*, outline::*, progress::*, queues::*, records::*, refusal::*,
    remote::*, request::*, senders::*, service::*, suspect::*, timer::*, timer_names::*, trace::*,
};
