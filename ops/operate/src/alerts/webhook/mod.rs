//! Sends alerts to a webhook when they fire and when they resolve.

mod delivery;
mod payload;
mod shell;

pub use shell::{Webhook, WebhookCounts, WebhookError};
