//! Sends alerts to an address, when they begin and when they are over.
//!
//! | file | subject |
//! |---|---|
//! | `payload` | what is sent: the format of Alertmanager |
//! | `delivery` | what is done after an answer: the decisions |
//! | `shell` | the queue and the thread |

mod delivery;
mod payload;
mod shell;

pub use shell::{Webhook, WebhookCounts, WebhookError};
