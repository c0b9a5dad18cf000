//! A message between its sender and its handler, and the ways in which it ends.
//!
//! | file | subject |
//! |---|---|
//! | `envelope` | a message with its [context](crate::MessageContext) |
//! | `reply`, `receipt` | the answer to an ask; the outcome of a tell |
//! | `relay` | a request that makes several attempts |
//! | `error` | the errors of tells and asks |
//! | `dead_letter`, `suspect` | messages that were discarded; the message that crashed a handler |
//! | `scope` | what a thread knows about the handler that it is polling |
//! | `with_context` | a future whose asks inherit a given context |
//! | `coop` | when a sender yields to other tasks |

pub(crate) mod coop;
pub(crate) mod dead_letter;
pub(crate) mod envelope;
pub(crate) mod error;
pub(crate) mod receipt;
pub(crate) mod relay;
pub(crate) mod reply;
pub(crate) mod scope;
pub(crate) mod suspect;
pub(crate) mod with_context;
