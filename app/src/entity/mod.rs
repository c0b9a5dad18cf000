//! What a program's code uses: entities, their clients and contexts, outboxes and activities.
//!
//! Every entity type is hosted with string keys and one message type, `Request`, whose command is
//! encoded in every deployment. A command that cannot be encoded therefore fails in a single process
//! as it would in a cluster, and nodes of different versions can exchange the commands they share.

pub(crate) mod activities;
mod client;
mod context;
mod draft;
mod durable;
mod options;
mod outboxes;
mod replies;
mod returned;
mod schedules;
mod slots;
mod transient;

pub use self::{
    activities::*, client::*, context::*, durable::*, options::*, outboxes::*, returned::*,
    transient::*,
};
pub(crate) use self::{draft::*, slots::*};
