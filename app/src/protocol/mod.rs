//! Everything that an app stores in its journals or sends to another node.
//!
//! `tests/released/FORMATS.md` lists the formats. Records are CBOR with named fields, so the
//! names of fields and variants are fixed, and those of types are not. These quirks are part
//! of the formats, and `tests.rs` has their tests:
//!
//! | Quirk | Detail |
//! |---|---|
//! | [`Request`] and [`names_in`] read CBOR by its prefixes | Decoding each one would be too slow. |
//! | A [`CallAttempt`] has a fixed layout | It starts like the headers of a call with a key. |
//! | [`Refusal::interrupted`] has no code of its own | It is a failure with a fixed text. |
//! | A [`RangeError`] is a text | A code at its start decides its kind. |
//! | [`QueueKind`] is a prefix of a journal's name | Journals, pauses and suspects store that name. |
//! | A [`Note`] is a `tried` event of the ID 0 | A queued record has no spare field. |
//! | A dead letter has its [`Sender`] in its reason | The event has no spare field. |
//! | A schedule stores an undecodable command | The real one is in the field `schedule`. |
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
mod known_types;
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
mod retrier;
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
    known_types::*, lanes::*, lineage::*, origin::*, outline::*, progress::*, queues::*,
    records::*, refusal::*, remote::*, request::*, retrier::*, senders::*, service::*, suspect::*,
    timer::*, timer_names::*, trace::*,
};
